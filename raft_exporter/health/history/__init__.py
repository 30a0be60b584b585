"""How logs, elections, commits and disks change over time."""
