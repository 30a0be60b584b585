"""Compares the notifications of the new core with those of today's, on simulations and on the recordings.

Both cores run in the same sidecars, and the same judges rate them. See docs/development/new-core.md.
"""
