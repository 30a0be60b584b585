"""Decides what is wrong with the cluster, what that means, and what to do about it.

The input is the state of the members from ``cluster``. The views and the direct alerts read the result. Like
``cluster``, this package does no I/O and reads no clock.

``pipeline.py`` runs the folders in this order: inputs, history, voters, checks, problems, verdict, alerts.
``maintenance`` and ``absences`` decide which alerts are muted or delayed during a restart. ``advice`` uses
the result to answer whether a restart is safe, and how to recover a lost quorum. ``alert_timers`` has the
times in the life of an alert.
"""
