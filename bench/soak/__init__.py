"""Measures the memory of sidecars during hours of faults."""
