"""What the checks need besides the cluster state: the sidecar's status, and the words of its system."""
