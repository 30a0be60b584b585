"""What the sidecar keeps: the SQLite database with members, overrides and events, and the recent evidence.

``store.py`` decides when to write, and ``database.py`` has the SQL. ``overrides.py`` manages the overrides,
and ``event_recorder.py`` the event log. ``evidence_log.py`` keeps the evidence in memory for ``rehearse``.
"""
