"""Settings of a simulated cluster that several tests use."""

from bench.simulation.random_faults import Fault, FaultKind

THREE, RESTART_TIME = Fault(FaultKind.THREE_VOTERS, ()), Fault(FaultKind.RESTART_TIME, ())
PROBE = Fault(FaultKind.WRITE_PROBE, ())


def slow_disks(seconds, span):
    return Fault(FaultKind.SLOW_DISKS, ("n1", "n2", "n3"), span, seconds=seconds)
