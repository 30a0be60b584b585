"""What the health checks need besides the cluster state: the sidecar's status, and its system's wording."""
