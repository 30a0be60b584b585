"""Turns the findings of the checks into the problems of one sidecar, and records what it can't tell."""
