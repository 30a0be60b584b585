"""What ``test-alert`` reads from Prometheus and Alertmanager, and what it concludes."""
