"""What a sidecar uses, and what it costs the servers."""
