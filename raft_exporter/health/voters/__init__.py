"""Whether each voter counts for this sidecar, and the failure tolerance that follows."""
