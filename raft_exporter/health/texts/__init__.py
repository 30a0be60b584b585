"""Writes what a person reads about a problem.

Each sidecar writes the texts itself, because the log has only the names of checks and causes. So no text from
another host reaches a notification.
"""
