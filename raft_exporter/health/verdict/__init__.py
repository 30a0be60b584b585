"""What the sidecars agree on, and for how long a problem stays."""
