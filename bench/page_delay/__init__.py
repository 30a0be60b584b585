"""Compares the time from a fault to its page with that of another version."""
