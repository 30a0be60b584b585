"""How logs, elections, commits and disks change over time.

The cluster state describes one moment. Some health checks need a trend instead, such as a follower that does
not catch up. Each module here keeps one such history, and ``trends.py`` feeds them all.
"""
