"""Turns the sidecars' agreed verdict into what people get: pages, tickets, and the cluster's status.

``notifications`` adds mutes, waits and texts to the problems. ``open_alerts`` decides which of them get
an alert, and for how long. ``status`` and ``effect`` sum up the cluster in one word.
"""
