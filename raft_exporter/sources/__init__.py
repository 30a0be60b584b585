"""The sources of evidence: each folder converts one source's data to the records of ``cluster/evidence.py``.

- ``observer``: the stream of the Go module inside a service.
- ``probe``: requests to the Raft ports of all members.
- ``node_api``: the HTTP API of the node beside this sidecar.
- ``telemetry``: that node's go-metrics, by statsd or from a Prometheus endpoint.
- ``sidecars``: the reports of the other sidecars.

A source only reports what it observes. The failure detector in ``cluster`` decides the members' states.
"""
