"""The rules about the notifications at the receiver: each one must need a person."""

from enum import IntEnum
from itertools import permutations
from math import inf

from lab.judges.belief import OUTAGES
from lab.judges.counting import COUNTING, adds_up_steps, is_true
from lab.judges.history import Rule, Step
from lab.judges.incident import NEW_STEP, says_writes_may_stop
from raft_exporter.health.checks import CHECKS

PAUSE = 15.0
"""Seconds for which writes can pause in routine work."""
LATE = 20.0
"""Seconds after a repair: until the sidecars trust it, a scrape, and an evaluation."""
_CATCHING_UP = 15.0
"""Seconds between the start of a server and the end of its absence for the sidecars."""
_APART = 10.0
"""Seconds between two faults that are not one incident."""

_HANDOVER = 75.0
"""Seconds in which a page must end after the next one has come: a minute without a relapse, and a scrape."""

_BLAMING = {check.alert for check in CHECKS if check.meaning.lowers_tolerance} | {"RaftStateUnknown"}
_ABOUT_DATA = {check.alert for check in CHECKS if check.meaning.about_data}
"""No other alert covers these."""
_TOKEN_EXPIRES = "RaftTokenExpiring", "RaftTokenRefused"
"""A warning, and the failure that it announces. The step shortens the days between them to a minute."""


class _Effect(IntEnum):
    """What a notification says about writes, from the mildest."""

    TICKET = 0
    AT_RISK = 1
    MAY_STOP = 2
    OUTAGE = 3
    NO_QUORUM = 4


def needless(history, away):
    """Yield the rule, the alert and the reason for each needless notification.

    ``away`` are the times in which a server was stopped or impaired, or in which writes through it failed.
    """
    sent = [each for each in history.alerts if each.notified < inf and not is_of_several_steps(history, each)]
    sent = [each for each in sent if not _misses_other_sidecars(history, each)]
    for alert in sent:
        step = history.step_at(alert.began)
        spans = (*away, *history.broken_links, *history.unreachable)
        faults = [each for each in spans if each.overlaps(step.began, alert.notified)]
        late = max((each.ended for each in faults), default=inf) + LATE + history.longer_scrape
        if _is_of_routine_work(history, step, alert, faults):
            yield Rule.NEEDS_A_PERSON, alert, "this is routine work"
        elif alert.name in COUNTING:
            if not is_true(history, alert):
                yield Rule.NEEDS_A_PERSON, alert, "that has not happened often enough"
        elif alert.notified > late and _is_of_absence(alert):
            yield Rule.NOT_AFTER_THE_REPAIR, alert, "all servers were back"
        elif _blames(alert) and alert.member not in {each.name for each in faults}:
            yield Rule.NEEDS_A_PERSON, alert, f"{alert.member} works"
    # That a fault keeps returning is news.
    for first, second in permutations([each for each in sent if each.name not in COUNTING], 2):
        if (
            not second.is_resumed
            and _repeats(history, first, second)
            and not _takes_over(history, first, second)
            and not _has_new_step(history, first, second)
        ):
            yield Rule.ONLY_ONCE, second, f"{first.name} had notified about the same fault"


def is_of_several_steps(history, alert):
    """Return whether an alert fires only because the steps follow each other so closely."""
    return alert.name in COUNTING and adds_up_steps(history, alert)


def _misses_other_sidecars(history, alert):
    """The only sidecar of a cluster can't see through TLS. No repair of a server ends that fault."""
    lone = (each.name for each in history.lone_sidecars if each.overlaps(alert.began, alert.began))
    return alert.name == "RaftStateUnknown" and alert.member in lone


def _is_of_routine_work(history, step, alert, faults):
    """The fault of an open ticket is no reason for another notification."""
    for work in history.beside_tickets:
        if work.overlaps(alert.began, alert.began):
            step, faults = Step(step.name, work.began), [each for each in faults if each.name != work.name]
    return step.routine and not _exceeds_routine(history, step, alert, faults)


def _exceeds_routine(history, step, alert, faults):
    blocked = [each for each in history.blocked() if each.overlaps(step.began, alert.notified)]
    return any(each.ended - each.began > history.restart_time - _CATCHING_UP for each in faults) or any(
        each.ended - each.began > PAUSE for each in blocked
    )


def _is_of_absence(alert):
    return alert.name in {*OUTAGES, *_BLAMING, "RaftQuorumAtRisk"}


def _blames(alert):
    return alert.name in _BLAMING and bool(alert.member)


def _effect(alert):
    if says_writes_may_stop(alert.summary):
        return _Effect.MAY_STOP
    if alert.name in OUTAGES:
        return _Effect.NO_QUORUM if alert.name == "RaftQuorumLost" else _Effect.OUTAGE
    return _Effect.AT_RISK if alert.severity == "critical" else _Effect.TICKET


def _is_of_failed_sidecar(history, alert):
    """A sidecar that stops or loses its token has a fault of its own, before or after another one."""
    faults = {"RaftExporterDown": history.stopped_sidecars, "RaftTokenRefused": history.revoked_tokens}
    failed = (each for each in faults.get(alert.name, ()) if each.overlaps(alert.began - LATE, alert.began))
    return alert.member in {each.name for each in failed}


def _takes_over(history, first, second):
    """Return whether the second page replaces one that will expire, because all sidecars forgot it.

    That is a known limit: see docs/development/wrong-reports.md.
    """
    forgetful = {each.name for each in history.lost_stores if first.began < each.began < second.began}
    statuses = next((each.statuses for each in reversed(history.polls) if each.began < second.notified), {})
    are_blind = set(statuses.values()) == {"unknown"} and statuses.keys() <= forgetful
    return second.name == "RaftWritesUnknown" and are_blind


def _has_new_step(history, first, second):
    """Return whether the second page has another first step, so that the person needs it.

    That is so if it replaces the first page, whose cause has ended, or says that Prometheus has gone blind.
    """
    is_other = second.severity == "critical" and (second.name, second.peer) != (first.name, first.peer)
    replaces = (
        first.began + NEW_STEP <= second.began + history.longer_scrape
        and first.ended <= second.notified + _HANDOVER + history.longer_scrape
    )
    return is_other and (replaces or second.name == "RaftNoReporters")


def _repeats(history, first, second):
    """Return whether the second alert notified beside the first, with no new fault or worse effect."""
    if not first.notified <= second.notified < first.ended or _effect(second) > _effect(first):
        return False
    if second.name in _ABOUT_DATA - {first.name}:
        return False
    if (first.name, second.name) == _TOKEN_EXPIRES or any(
        _is_of_failed_sidecar(history, each) for each in (first, second)
    ):
        return False
    if first.notified == second.notified and (_effect(first), first.name) <= (_effect(second), second.name):
        return False
    is_same_step = history.step_at(first.began) is history.step_at(second.began)
    is_same_member = not first.peer or set(second.peer.split(",")) <= {"", *first.peer.split(",")}
    # A further fault just before the first alert is too young to be its cause.
    began = [each.began for each in history.absences if each.overlaps(first.began, second.notified)]
    since = max(first.began - PAUSE, min(began, default=inf) + _APART)
    new_faults = [at for at in began if min(since, first.began) < at < second.notified]
    return is_same_step and is_same_member and not new_faults
