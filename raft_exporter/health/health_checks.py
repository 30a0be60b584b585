"""Runs the health checks of one sidecar, and asks for the verdict. The folder ``checks`` has all checks."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Assessment, Report, ReportedVoter
from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.alerts import Alert, AlertHistory, Cleared
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import HealthCheck, Key, Need, Problem, Seen, Subject, problems
from raft_exporter.health.checks.members import COMMIT_STALLED, PEER_UNREACHABLE, REPLICATION_STALLED
from raft_exporter.health.checks.needs import WORKING_CODE
from raft_exporter.health.checks.node import DISK_FULL, NODE_ISOLATED, NODE_REMOVED
from raft_exporter.health.checks.quorum import NO_LEADER, QUORUM_LOST, TWO_CLUSTERS
from raft_exporter.health.logs import LogHistory
from raft_exporter.health.published import Published, Sight, sight_of, suspected_loss
from raft_exporter.health.reservation import Reservation, own_overrides
from raft_exporter.health.trends import SidecarStatus, Trends
from raft_exporter.health.verdict import OwnView, Verdict, judge
from raft_exporter.health.voters import Standing, Troubles, Voter, voters_of

_START: Final = 60.0
"""Seconds after which a cluster is no longer starting, even if not all voters were online yet."""

_NEEDED_BY: Final = {
    need: [each for each in CHECKS if need in each.needs] for check in CHECKS for need in check.needs
}
_NOTHING: Final = SidecarStatus()


class HealthChecks:
    """The problems that this sidecar finds by itself: first they are being confirmed, and then active."""

    def __init__(self) -> None:
        self._active: dict[Key, Problem] = {}
        self._confirming: dict[Key, Problem] = {}
        self._true: dict[Key, tuple[Problem, float]] = {}
        """All problems whose condition was true lately, and when it was last true."""
        self._blind: dict[Need, list[HealthCheck]] = {}
        self._started = False
        self._compared_at = NEVER
        self._trends = Trends()
        self.errors: dict[str, Exception] = {}
        """The exception of each check that failed in the last update. The other checks go on."""
        self.history = AlertHistory()
        self.published = Published()
        self.reservation = Reservation()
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
        """The active checks of this sidecar that are not turned off, the most important first."""
        return [each for each in self._active.values() if each.check.name not in self.sidecar.disabled]

    @property
    def blind(self) -> Mapping[Need, Sequence[HealthCheck]]:
        """What the sidecar can't see at the moment, and the checks that can't work without it."""
        blind = self._blind | {WORKING_CODE: [each for each in CHECKS if each.name in self.errors]}
        wanted = {
            need: [each for each in of if each.name not in self.sidecar.disabled]
            for need, of in blind.items()
        }
        return {need: checks for need, checks in wanted.items() if checks}

    def report(self, state: ClusterState, now: float) -> Report | None:
        """Return the report for the other sidecars. None while the id of the node is unknown."""
        return None if state.node.id is None else self._report(state, self.voters(state, now), now)

    def voters(self, state: ClusterState, now: float) -> dict[str, Voter]:
        """Return the standing of each voter for this sidecar alone."""
        return voters_of(state, self.log, self._troubles(state, now), now)

    def verdict(self, state: ClusterState, now: float) -> Verdict:
        """Return what the sidecars together know about the cluster at the observed time ``now``."""
        voters = self.voters(state, now)
        report, found = self._report(state, voters, now), self._confirming | self._active
        own = OwnView(report, voters, found, self.sidecar, self.errors.keys() - self.sidecar.disabled)
        return judge(state, own, self.history.since, now)

    def sight(self, state: ClusterState, verdict: Verdict) -> Sight:
        """Return how much this sidecar knows about its cluster."""
        return sight_of(state, verdict, started=self._started)

    def update(
        self, state: ClusterState, now: float, sidecar: SidecarStatus = _NOTHING
    ) -> tuple[list[Alert], list[Cleared]]:
        """Check the cluster at the observed time ``now``. Return the agreed problems that began and ended."""
        self.sidecar, self.errors = sidecar, {}
        try:
            before = self._active.keys()
            self._check(state, now)
            self.reservation.update(state, now)
            # Reports arrive twice per T, so the verdict changes no more often unless a check here does.
            is_due = now - self._compared_at >= state.thresholds.unit / 2 or before != self._active.keys()
            return self._compare(state, now) if is_due else ([], [])
        except Exception as error:  # all sidecars see the same cluster, so they would all end together
            self.errors = {each.name: error for each in CHECKS}
            return [], []

    def _check(self, state: ClusterState, now: float) -> None:
        """Update the checks. One is cleared when its condition has been false for one HeartbeatTimeout."""
        self._trends.update(state, now, self.sidecar)
        troubles = self._troubles(state, now)
        seen = Seen(
            state,
            now,
            self.sidecar,
            self._trends,
            voters_of(state, self.log, troubles, now),
            without_entries={*troubles.without_entries, *troubles.full_disk},
            full_disk=troubles.full_disk,
            commits_nothing=(COMMIT_STALLED.name, "") in self._active,
        )
        self._observe(seen)
        self._started |= now - state.started_at >= _START or _has_run(state)
        self._blind = {need: of for need, of in _NEEDED_BY.items() if self._started and not need.is_met(seen)}
        before, self._active, self._confirming = self._active, {}, {}
        for problem, at in sorted(self._true.values(), key=_importance):
            wait = problem.raise_after + (0.0 if problem.key in before else problem.hold)
            lasts = self._started and now - problem.since >= wait
            if lasts and (
                at == now or problem.key in before
            ):  # a condition that has just ended raises no check
                self._active[problem.key] = problem
            elif problem.check.evident:
                self._confirming[problem.key] = problem._replace(
                    raise_after=problem.raise_after + problem.hold
                )

    def _compare(self, state: ClusterState, now: float) -> tuple[list[Alert], list[Cleared]]:
        reports = (each.report for each in state.reports.latest().values())
        is_quiet = not any(
            each.checks or (each.assessment and each.assessment.confirming) for each in reports
        )
        is_quiet = is_quiet and self.history.is_empty and not (self._true or self.published.problems)
        silent = state.members.keys() - {state.node.id, *state.reports.credible(state.thresholds, now)}
        if silent or not is_quiet or state.has_just_woken(now):
            self.published.troubled_at = now
        if is_quiet:
            return [], []  # the usual case costs no verdict
        verdict, self._compared_at = self.verdict(state, now), now
        isolated = self._active.get((NODE_ISOLATED.name, state.node.id or ""))
        since = isolated.since if isolated and QUORUM_LOST.name not in self.sidecar.disabled else None
        lost = None if since is None else suspected_loss(state, self.sidecar, since)
        self.published.update(verdict, self.sight(state, verdict), lost, now)
        blinded_by = _blinded_by(state, verdict)
        return self.history.update(verdict.alerts, verdict.suspected, verdict.confirming, blinded_by, now)

    def _report(self, state: ClusterState, voters: Mapping[str, Voter], now: float) -> Report:
        assessment = Assessment(
            leader=leadership(state, now).id or "",
            voters=tuple(
                ReportedVoter(peer, each.standing, each.absence or "", each.confirms)
                for peer, each in voters.items()
                if not (state.has_just_woken(now) and each.standing is Standing.COUNTS)
            ),
            confirming=tuple(self._confirming),
            blind=tuple(sorted({*self.errors, *(each.name for of in self._blind.values() for each in of)})),
            disabled=tuple(sorted(self.sidecar.disabled)),
            overrides=own_overrides(state),
            reserved=self.reservation.member,
            api_expired=self.sidecar.api_expired,
        )
        return replace(
            state.report(now) or Report("", (), isolated=state.isolated),
            checks=tuple(self._active),
            causes=tuple((*key, each.cause.name) for key, each in self._active.items() if each.cause),
            commit_seconds=self._trends.usual_commit,
            assessment=assessment,
        )

    def _troubles(self, state: ClusterState, now: float) -> Troubles:
        credible = state.reports.credible(state.thresholds, now)
        reports = {peer: each.report for peer, each in credible.items()}

        def members(check: HealthCheck) -> set[str]:
            keys = (*self._active, *(self.history.active if check.needs_one_sidecar else ()))
            return {peer for name, peer in keys if name == check.name}

        return Troubles(
            without_entries=members(REPLICATION_STALLED),
            full_disk=members(DISK_FULL),
            partitioned=members(PEER_UNREACHABLE),
            without_leader={
                peer
                for peer, each in reports.items()
                if state.node.has_leader and (NO_LEADER.name, "") in each.checks and not each.has_leader
            },
        )

    def _observe(self, seen: Seen) -> None:
        """Update since when the condition of each check has been true."""
        state, now = seen.state, seen.now
        for problem in self._find(seen):
            known, _ = self._true.get(problem.key, (problem, now))
            since = problem.since if problem.progress > known.progress else min(problem.since, known.since)
            progress = max(problem.progress, known.progress)
            self._true[problem.key] = problem._replace(since=since, progress=progress), now
        is_whole = not seen.failing and not any(each.absence for each in seen.voters.values())
        for key, (problem, at) in list(self._true.items()):
            gone = problem.peer not in {"", state.node.id, *state.members}
            # Otherwise, the short failures of a rolling restart would add up to a long one.
            over = problem.check.evident and at < now and is_whole and key not in self._active
            if gone or over or now - at >= state.thresholds.heartbeat_timeout:
                del self._true[key]

    def _find(self, seen: Seen) -> Iterator[Problem]:
        """Yield every problem whose condition is true."""
        speaks_for_cluster = seen.state.speaks_for_cluster
        for check in CHECKS:
            if speaks_for_cluster or check.subject is Subject.NODE or check is TWO_CLUSTERS:
                try:
                    yield from problems(check, seen)
                except Exception as error:
                    self.errors[check.name] = error


def _blinded_by(state: ClusterState, verdict: Verdict) -> str:
    """Return the check that keeps this sidecar from judging the cluster, or an empty text."""
    if state.current_members is not None:
        return NODE_REMOVED.name
    if state.identities.is_outsider:
        return TWO_CLUSTERS.name
    return NODE_ISOLATED.name if verdict.alone else ""


def _importance(item: tuple[Problem, float]) -> tuple[int, str]:
    problem, _ = item
    return CHECKS.index(problem.check), problem.peer


def _has_run(state: ClusterState) -> bool:
    """Return whether the cluster has run before: all voters are online, or this sidecar restarted."""
    voters = state.members.voters
    online = bool(voters) and all(member.detected.state is State.ONLINE for member in voters)
    return online or bool(state.members.remembered)
