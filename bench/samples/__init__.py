"""Counts the samples that a real cluster sends to Prometheus."""
