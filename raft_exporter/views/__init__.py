"""Presents the cluster state and the verdict: as metrics, as JSON, and as text.

The views read from ``cluster`` and ``health``, and decide nothing. ``web`` serves them, and ``cli`` prints
them.
"""
