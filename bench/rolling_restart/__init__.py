"""Measures how long a rolling restart of real servers takes."""
