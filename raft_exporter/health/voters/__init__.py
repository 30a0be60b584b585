"""Whether the cluster can rely on each voter, as this sidecar sees it, and the resulting failure tolerance.

``voter_input.py`` reads the cluster state, ``standing.py`` gives each voter a standing, and
``failure_tolerance.py`` counts the standings. The other modules provide evidence for that. The health checks
read the result, and the sidecar's report carries the standings to the others.
"""
