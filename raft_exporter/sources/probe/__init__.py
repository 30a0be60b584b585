"""Evidence from probes: harmless requests to the Raft ports of all members.

``source.py`` runs one prober for each member, and ``prober.py`` has the loop that they share.
``raft_probe.py`` sends a Raft request, which tests the member's main loop. ``tls_probe.py`` is for ports that
admit only members, and tests only the process.
"""
