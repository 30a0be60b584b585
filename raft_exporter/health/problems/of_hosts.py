"""The problems that single sidecars see, such as a full disk or lost data. One witness is enough for them."""

from collections.abc import Iterator
from math import inf
from typing import Final

from raft_exporter.cluster.observation import LocalFault, Sight
from raft_exporter.cluster.observation_log import Log
from raft_exporter.health.alert_timers import TICKET_WAIT
from raft_exporter.health.alerts.gravity import Gravity, gravity_of
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.certificates import SIDECAR_CERTIFICATE
from raft_exporter.health.checks.check import HealthCheck
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.past import Past, Topic, local_condition
from raft_exporter.health.problems.of_members import restart_left
from raft_exporter.health.problems.present import PresentProblem, cause_named, is_only_blind

_LOCAL: Final = {check.name: check for check in CHECKS if check.condition}
"""The checks for which one witness is enough. A sidecar of another version may name further ones."""


def find(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    """Yield the problems. If several sidecars see one, the one whose wait ends first counts."""
    found: dict[tuple[str, str], PresentProblem] = {}
    for problem in _all(moment, past):
        earlier = found.setdefault(problem.key, problem)
        if (problem.is_muted, max(problem.due_in, 0)) < (earlier.is_muted, max(earlier.due_in, 0)):
            found[problem.key] = problem
    return iter(found.values())


def left_behind(log: Log, moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    """Yield the confirmed faults that a sidecar still saw when it went silent, before the ``past`` begins.

    Other sidecars must have seen its server run since. Otherwise, the server's failure has its own alert, or
    the whole log is outdated. A loss of data is left out, because the log forgets that a person has
    accepted it.
    """
    last = {process.node: stream for process, stream in log.streams.items() if stream.start <= past.now}
    running = (node for node, sight in moment.sights.items() if sight in {Sight.WELL, Sight.UNKNOWN})
    row = moment.witnesses.row
    silent = {node: row[node] for node in running if node in row and not row[node].is_fresh}
    checks = _LOCAL.keys() - {DATA_LOST.name}
    for node, entry in silent.items():
        for fault in sorted(each for each in entry.seen.faults if each.check in checks):
            since = last[node].end - fault.wait
            if (earlier := last[node].entry_at(since)) and fault in earlier.seen.faults:
                yield _problem(node, fault, moment, past)._replace(since=since)


def _all(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    for node, entry in moment.witnesses.row.items():
        for fault in sorted(each for each in entry.seen.faults if entry.is_fresh and each.check in _LOCAL):
            yield _problem(node, fault, moment, past)


def _problem(node: str, fault: LocalFault, moment: ClusterMoment, past: Past) -> PresentProblem:
    check = _LOCAL[fault.check]
    gravity, seen = gravity_of(check), past.of(*local_condition(node, fault)).episode()
    due_in = fault.wait - seen.total
    if gravity is Gravity.WORK:
        # An outage can cause such a fault, as a server without a leader can't check a token.
        after_page = seen if is_only_blind(moment) else seen.since(past.of(Topic.PAGED).end)
        due_in = fault.wait + TICKET_WAIT - after_page.total
    is_disabled = check.name in moment.witnesses.row[node].seen.settings.disabled
    restart_in = restart_left(fault.peer, moment, past) if check.is_muted_by_maintenance else -inf
    return PresentProblem(
        _subject(check, fault),
        check,
        gravity,
        seen.start,
        max(due_in, restart_in + TICKET_WAIT),
        fault.peer,
        cause=cause_named(check, fault.cause),
        local=(node, fault),
        active_in=fault.wait - seen.total,
        restart_in=restart_in,
        is_muted=is_disabled,
        is_disabled=is_disabled,
    )


def _subject(check: HealthCheck, fault: LocalFault) -> str:
    """The hosts share some repairs, such as a new token, so one alert is enough."""
    if check is SIDECAR_CERTIFICATE:
        # A ticket about a CA can be open for months, and must hide neither a certificate nor another CA.
        return f"{check.name} {fault.cause} {fault.attempt}"
    return check.name if check.delivery.is_shared else f"{check.name} of {fault.peer}"
