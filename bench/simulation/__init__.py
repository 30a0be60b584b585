"""Invariants of simulated clusters with random faults."""
