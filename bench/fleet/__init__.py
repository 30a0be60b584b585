"""What the alert rules cost Prometheus."""
