"""What is wrong with the cluster, what it means, and what to do. Like ``cluster``, it does no I/O.

``pipeline.py`` runs the folders in this order: inputs, history, voters, checks, problems, verdict, alerts.
``maintenance`` and ``absences`` decide which alerts wait. ``advice`` answers questions from the result.
"""
