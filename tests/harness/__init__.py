"""Simulated hosts, their faults, and what each sidecar must report. The processes are those of the demo."""
