"""The time from a fault until its notification."""
