"""Measures how soon the sidecars report the faults of real servers."""
