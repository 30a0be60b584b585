"""The command ``status --node``: one look at a cluster through a server's API, without a sidecar.

It shows only what the autopilot reports, and detects nothing by itself.
"""
