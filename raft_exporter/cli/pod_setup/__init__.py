"""The parts of ``setup-pods``, which adds the sidecar to the values of a Helm chart.

The command only reads and writes files. It contacts neither Kubernetes nor the servers.
"""
