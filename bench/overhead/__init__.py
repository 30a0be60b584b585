"""What the check of strangers adds to a request, and the evidence log to a run of the health checks."""
