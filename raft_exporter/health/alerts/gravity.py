"""Decides whether a problem is the same as an alert that a person has got, is covered by it, or is news.

The alerts are rows of the type ``Told``, so the answers are the same for this sidecar's alerts and for those
in a report. ``open_alerts.py`` adds the times.
"""

from enum import IntEnum

from raft_exporter.cluster.evidence import Told
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import HealthCheck, Severity, Subject
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST, STILL_COMMITS
from raft_exporter.health.problems.consequences import explains
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.write_sentences import WriteEffect


class Gravity(IntEnum):
    """What a problem means for writes. The numbers are part of the report."""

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


def gravity_of(check: HealthCheck, effect: str = "") -> Gravity:
    """Return the gravity of a problem. ``effect`` is its sentence about writes."""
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
    still_commits = check is QUORUM_LOST and effect == STILL_COMMITS.effect
    if effect == WriteEffect.MAY_STOP or still_commits:
        return Gravity.MAY_STOP
    return Gravity.NO_QUORUM if check is QUORUM_LOST else Gravity.OUTAGE


def told_as(problem: Problem) -> Told:
    """Return the row of the alert that a problem would get by itself."""
    gravity = gravity_of(problem.check, problem.effect)
    if diagnosis := problem.present.diagnosis:
        gravity = min(gravity, Gravity.OUTAGE)  # healthy voters only seem lost, and can still elect a leader
    return Told(problem.check.name, problem.peer, problem.missing_ids, gravity, diagnosis=diagnosis)


def is_about(alert: Told, problem: Told) -> bool:
    """Return whether an alert goes on with a problem, and shows its text.

    That is so for the alert's own problem, and if the same outage or risk has moved to another member, as
    when leaders hang in turn. A further missing voter is news.
    """
    if alert.check != problem.check:
        return False
    if alert.gravity >= Gravity.AT_RISK and has_moved(alert, problem):
        return True
    return alert.peer == problem.peer and set(problem.missing) <= set(alert.missing)


def has_moved(alert: Told, problem: Told) -> bool:
    """Return whether a problem of the alert's check is about none of the members in the alert's labels."""
    both_name_voters = bool(alert.missing and problem.missing)
    return alert.peer != problem.peer or (both_name_voters and set(alert.missing).isdisjoint(problem.missing))


def covers(alert: Told, problem: Told) -> bool:
    """Return whether a person who has got ``alert`` needs no message about another problem beside it."""
    if alert.check == problem.check:
        return BY_NAME[alert.check].delivery.is_shared and alert.peer != problem.peer
    if alert.gravity >= Gravity.MAY_STOP and problem.gravity > Gravity.INDEPENDENT:
        return problem.gravity <= alert.gravity
    return explains(alert.key, problem.key)
