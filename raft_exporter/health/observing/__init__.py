"""Reduces all that one sidecar knows to one coarse observation, which goes into the log.

``observer.py`` puts it together.
"""
