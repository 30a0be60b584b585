"""Evidence from the node's telemetry: statsd packets and Prometheus metrics.

hashicorp/raft reports successful heartbeats, and the activity of its main loop, only through go-metrics.
``statsd.py`` receives these metrics as packets, and ``node_api/metrics_endpoint.py`` scrapes them. Both pass
what they find to ``heartbeats.py``, which turns it into evidence.
"""
