"""Decides what a person hears, from a log of what all sidecars have observed.

    evidence -> observation -> log -> moment -> past -> problems -> alerts -> series

Each layer after the log is a pure function of the ones before it. So sidecars with the same log say the same,
and a new sidecar only replays the log. The sidecar does not run this core yet: ``health`` decides, and the
replay and the simulation run both. docs/development/new-core.md has the design, and the comparison.
"""
