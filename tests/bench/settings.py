"""Settings of a simulated cluster that several tests use."""

from bench.shared.simulator.script import Service
from bench.simulation.random_faults import Fault, FaultKind

THREE, RESTART_TIME = Fault(FaultKind.THREE_VOTERS, ()), Fault(FaultKind.RESTART_TIME, ())
PROBE = Fault(FaultKind.WRITE_PROBE, ())


def slow_disks(seconds, span):
    return Fault(FaultKind.SLOW_DISKS, ("n1", "n2", "n3"), span, seconds=seconds)


def sparing_firewall(hosts, span):
    """Return a rule on each of these hosts that drops new connections to its Raft port."""
    rules = ((host, *(other for other in ("n1", "n2", "n3") if other != host)) for host in hosts.split())
    return [
        Fault(FaultKind.SPARING_FIREWALL, nodes, span, (Service.RAFT,), directions=("in",)) for nodes in rules
    ]
