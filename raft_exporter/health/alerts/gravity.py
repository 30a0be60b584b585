"""How grave a problem is. An open alert covers the milder problems, and a graver one pages again."""

from enum import IntEnum

from raft_exporter.health.checks.check import HealthCheck, Severity, Subject
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST


class Gravity(IntEnum):
    """What a problem means for writes."""

    INDEPENDENT = 0
    """The problem has nothing to do with the work of the members, like an expiring token."""
    WORK = 1
    """A member or the cluster does not work well, and a ticket is enough."""
    AT_RISK = 2
    UNKNOWN = 3
    """Nothing shows whether writes work."""
    MAY_STOP = 4
    """The fault usually stops writes, but they still work."""
    OUTAGE = 5
    NO_QUORUM = 6
    """No election can end the outage."""


def gravity_of(check: HealthCheck) -> Gravity:
    """Return the usual gravity of a check's problem."""
    if check.severity is Severity.WARNING:
        meaning = check.meaning
        is_of_work = meaning.lowers_tolerance or meaning.caused_by_restart or check.subject is Subject.CLUSTER
        return Gravity.WORK if is_of_work else Gravity.INDEPENDENT
    if check is QUORUM_AT_RISK:
        return Gravity.AT_RISK
    if check.meaning.doubts_writes:
        return Gravity.UNKNOWN
    if not check.affects_writes:
        return Gravity.INDEPENDENT
    return Gravity.NO_QUORUM if check is QUORUM_LOST else Gravity.OUTAGE
