"""Settings of a simulated cluster that several tests use."""

from bench.simulation.random_faults import Fault, FaultKind

THREE, RESTART_TIME = Fault(FaultKind.THREE_VOTERS, ()), Fault(FaultKind.RESTART_TIME, ())
