"""Finds what is wrong with the cluster, as one sidecar sees it. The folder ``checks`` has all checks."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Report
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.health.assessment import Assessment, assess
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import HealthCheck, Need, Problem, Seen, Subject, problems, summary_of
from raft_exporter.health.checks.members import (
    PEER_FLAPPING,
    PEER_OFFLINE,
    PEER_STALLED,
    PEER_UNREACHABLE,
    REPLICATION_STALLED,
)
from raft_exporter.health.checks.node import DISK_FULL, NODE_ISOLATED, NODE_REMOVED
from raft_exporter.health.checks.quorum import LEADER_STALLED, NO_LEADER, QUORUM_AT_RISK, TWO_CLUSTERS
from raft_exporter.health.logs import LogHistory
from raft_exporter.health.trends import SidecarStatus, Trends
from raft_exporter.health.voters import Troubles, voters_of

_START: Final = 60.0
"""Seconds after which a cluster is no longer starting, even if not all voters were online yet."""

_NEED_ONE_SIDECAR: Final = {check.name: check for check in CHECKS if check.needs_one_sidecar}
_NEEDED_BY: Final = {
    need: [each for each in CHECKS if need in each.needs] for check in CHECKS for need in check.needs
}

_LOST: Final = {
    each.name
    for each in (PEER_OFFLINE, PEER_STALLED, LEADER_STALLED, REPLICATION_STALLED, PEER_FLAPPING, DISK_FULL)
}
"""The checks of members that put the quorum at risk."""

_Key = tuple[str, str]
"""The name of a check, and the id of the member that it is about."""

_NOTHING: Final = SidecarStatus()


class HealthChecks:
    """The problems of the cluster: first they are confirmed, then active, and then their alert ends."""

    def __init__(self) -> None:
        self._active: dict[_Key, Problem] = {}
        self._confirming: tuple[Problem, ...] = ()
        self._ending: dict[_Key, tuple[Problem, float]] = {}
        self._true: dict[tuple[str, str, bool], tuple[Problem, float]] = {}
        """All problems whose condition was true lately, and when it was last true.

        The last part of the key is whether another sidecar reported it.
        """
        self._alerted: set[_Key] = set()
        """The active checks for which there was an alert."""
        self._blind: dict[Need, list[HealthCheck]] = {}
        self._started = False
        self._blinded_by: HealthCheck | None = None
        """The check that keeps this sidecar from judging the cluster."""
        self._trends = Trends()
        self.sidecar = _NOTHING
        """What the sidecar last reported about itself."""

    @property
    def free_disk(self) -> int | None:
        """The free bytes on the disk of the node's data."""
        return self.sidecar.free_disk

    @property
    def log(self) -> LogHistory:
        """The logs of the members in the last minute."""
        return self._trends.log

    @property
    def active(self) -> Sequence[Problem]:
        """The active checks, the most important first."""
        return tuple(self._active.values())

    @property
    def confirming(self) -> Sequence[Problem]:
        """What is wrong, but not yet for long enough for an active check."""
        return self._confirming

    @property
    def ending(self) -> Sequence[tuple[Problem, float]]:
        """What is solved, although there is still an alert, and when that ends."""
        return tuple(each for each in self._ending.values() if self._replacement(each[0]) is None)

    @property
    def blind(self) -> Mapping[Need, Sequence[HealthCheck]]:
        """What the sidecar can't see at the moment, and the checks that can't work without it."""
        return self._blind

    def report(self, state: ClusterState, now: float) -> Report | None:
        """Return the report for the other sidecars, with the active checks that this sidecar detected."""
        own = {key: problem for key, problem in self._active.items() if not problem.reported}
        causes = tuple((*key, problem.cause.name) for key, problem in own.items() if problem.cause)
        report = state.report(now, tuple(own))
        return report and replace(report, causes=causes, commit_seconds=self._trends.usual_commit)

    def assessment(self, state: ClusterState, now: float) -> Assessment:
        """Return all conclusions about the cluster at the observed time ``now``."""
        voters = voters_of(state, self.log, self._troubles(state, now), now)
        return assess(state, voters, self.active, self._confirming, now, node_error=self.sidecar.node_error)

    def update(
        self, state: ClusterState, now: float, sidecar: SidecarStatus = _NOTHING
    ) -> tuple[list[Problem], list[Problem]]:
        """Check the cluster at the observed time ``now``. Return the checks that were raised and cleared.

        A check is cleared when its condition has been false for one HeartbeatTimeout.
        """
        self._trends.update(state, now, sidecar)
        self.sidecar, self._blinded_by = sidecar, _blinded_by(state)
        troubles = self._troubles(state, now)
        voters = voters_of(state, self.log, troubles, now)
        without_entries = {*troubles.without_entries, *troubles.full_disk}
        seen = Seen(state, now, sidecar, self._trends, voters, without_entries, troubles.full_disk)
        self._observe(state, now, seen)
        self._started |= now - state.started_at >= _START or _has_run(state)
        self._blind = _blind(seen) if self._started else {}
        self._alerted |= {(problem.check.name, problem.peer) for problem in self.agreed(state, now)}
        before, self._active = self._active, {}
        found = sorted(self._true.values(), key=_importance)
        for problem, at in found:
            key = problem.check.name, problem.peer
            wait = problem.raise_after + (0.0 if key in before else problem.hold)
            lasts = self._started and now - problem.since >= wait
            if lasts and (at == now or key in before):  # a condition that has just ended raises no check
                self._active.setdefault(key, problem)
        self._confirming = tuple(
            each._replace(raise_after=each.raise_after + each.hold)
            for each, _ in found
            if each.check.evident and not each.reported and (each.check.name, each.peer) not in self._active
        )
        cleared = {key: problem for key, problem in before.items() if key not in self._active}
        self._ending |= {
            key: (problem, now + 60 * problem.check.keep_minutes)
            for key, problem in cleared.items()
            if key in self._alerted
        }
        self._ending = {
            key: (problem, ends_at)
            for key, (problem, ends_at) in self._ending.items()
            if ends_at > now and key not in self._active
        }
        self._alerted &= self._active.keys()
        raised = [each for key, each in self._active.items() if key not in before]
        return raised, [each._replace(replaced_by=self._replacement(each) or "") for each in cleared.values()]

    def agreed(self, state: ClusterState, now: float) -> list[Problem]:
        """Return the active checks for which there should be an alert, as the Prometheus rules decide it.

        Most sidecars must have detected the problem, or this one if only one can.
        """
        if not self._active:
            return []
        reports = [each.report.checks for each in state.reports.credible(state.thresholds, now).values()]
        muted = {*state.overrides, *state.reports.muted(now)}
        excused = muted and not any(name in _LOST and peer not in muted for name, peer in self._active)
        agreed = []
        for (name, peer), problem in self._active.items():
            if problem.reported or peer in muted or (excused and name == QUORUM_AT_RISK.name):
                continue
            votes = 1 + sum((name, peer) in checks for checks in reports)
            if problem.check.needs_one_sidecar or votes > (1 + len(reports)) / 2:
                agreed.append(problem)
        return agreed

    def _troubles(self, state: ClusterState, now: float) -> Troubles:
        def members(check: HealthCheck) -> set[str]:
            return {peer for name, peer in self._active if name == check.name}

        reports = state.reports.credible(state.thresholds, now) if state.node.has_leader else {}
        return Troubles(
            without_entries=members(REPLICATION_STALLED),
            full_disk=members(DISK_FULL),
            partitioned=members(PEER_UNREACHABLE),
            without_leader={
                peer
                for peer, each in reports.items()
                if (NO_LEADER.name, "") in each.report.checks and not each.report.has_leader
            },
        )

    def _replacement(self, problem: Problem) -> str | None:
        """Return the name of the check that a problem has turned into, or None if there is none."""
        if self._blinded_by is not None and problem.check.subject is not Subject.NODE:
            return self._blinded_by.name  # the sidecar does not know whether it is solved
        present = (*self._active.values(), *self._confirming)
        return next((each.check.name for each in present if each.replaces(problem)), None)

    def _observe(self, state: ClusterState, now: float, seen: Seen) -> None:
        """Update since when the condition of each check has been true."""
        for problem in _find(seen):
            key = (problem.check.name, problem.peer, problem.reported)
            known, _ = self._true.get(key, (problem, now))
            since = problem.since if problem.progress > known.progress else min(problem.since, known.since)
            progress = max(problem.progress, known.progress)
            self._true[key] = problem._replace(since=since, progress=progress), now
        is_whole = not seen.failing and not any(each.absence for each in seen.voters.values())
        for key, (problem, at) in list(self._true.items()):
            gone = problem.peer not in {"", state.node.id, *state.members}
            # Otherwise, the short failures of a rolling restart would add up to a long one.
            over = problem.check.evident and at < now and is_whole and key[:2] not in self._active
            if gone or over or now - at >= state.thresholds.heartbeat_timeout:
                del self._true[key]


def _find(seen: Seen) -> Iterator[Problem]:
    """Yield every problem whose condition is true."""
    if seen.state.current_members is None:
        yield from _reported(seen.state, seen.now)
    speaks_for_cluster = seen.state.speaks_for_cluster
    for check in CHECKS:
        if speaks_for_cluster or check.subject is Subject.NODE or check is TWO_CLUSTERS:
            yield from problems(check, seen)


def _blinded_by(state: ClusterState) -> HealthCheck | None:
    if state.current_members is not None:
        return NODE_REMOVED
    if state.identities.is_outsider:
        return TWO_CLUSTERS
    return NODE_ISOLATED if state.isolated else None


def _blind(seen: Seen) -> dict[Need, list[HealthCheck]]:
    return {need: checks for need, checks in _NEEDED_BY.items() if not need.is_met(seen)}


def _reported(state: ClusterState, now: float) -> Iterator[Problem]:
    """Yield the problems that only other sidecars can detect."""
    for reporter, received in state.reports.credible(state.thresholds, now).items():
        for name, peer in received.report.checks:
            check = _NEED_ONE_SIDECAR.get(name)
            known = peer == reporter or (check is not None and check.subject is not Subject.NODE)
            if check is not None and known and peer in {"", *state.members}:
                named = (each for each in check.causes if (name, peer, each.name) in received.report.causes)
                cause = next(named, None)
                summary = summary_of(check, cause, state.names().get(peer, ""))
                yield Problem(check, now, 0.0, summary, peer, reported=True, cause=cause)


def _importance(item: tuple[Problem, float]) -> tuple[int, str, bool]:
    problem, _ = item
    return CHECKS.index(problem.check), problem.peer, problem.reported


def _has_run(state: ClusterState) -> bool:
    """Return whether the cluster has run before: all voters are online, or this sidecar restarted."""
    voters = state.members.voters
    online = bool(voters) and all(member.detected.state is State.ONLINE for member in voters)
    return online or bool(state.members.remembered)
