"""The alerts of raft-exporter beside other published alert rules."""
