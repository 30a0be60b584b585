"""Turns the findings of the checks into the problems of one sidecar, and records what it can't tell.

The sidecar reports both to the others, and ``verdict`` counts the reports. This folder also says which
problems belong to one incident (``consequences`` and ``folds``).
"""
