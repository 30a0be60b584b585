"""Whether a restart is safe, and how to recover a lost quorum."""
