"""The parts of ``test-alert`` that query Prometheus and Alertmanager, and check their configuration."""
