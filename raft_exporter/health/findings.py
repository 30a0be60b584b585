"""Runs the checks on the evidence of one sidecar, and measures for how long each condition is true."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.checks import ABOUT_WRITES, BY_NAME, CHECKS, importance
from raft_exporter.health.checks.check import Finding, HealthCheck, Key, Need, Seen, Subject
from raft_exporter.health.checks.members import PEER_OFFLINE
from raft_exporter.health.checks.needs import LEADERS_REPORT
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, TWO_CLUSTERS, WRITES_UNKNOWN
from raft_exporter.health.problem import Phase, Problem
from raft_exporter.health.settling import Settling
from raft_exporter.health.unseen import UnseenMembers
from raft_exporter.health.voters import Absence

_START: Final = 60.0
"""Seconds after which a cluster is no longer starting, even if not all voters were online yet."""
_OUTAGES: Final = {QUORUM_AT_RISK.name, PEER_OFFLINE.name, *ABOUT_WRITES}
"""If one of these fires at another sidecar, that sidecar has already waited for the cluster to start."""

_SLOW_CHECKS: Final = [check for check in CHECKS if check.warm_up]
_NEEDED_BY: Final = {
    need: [other for other in CHECKS if need in other.needs] for check in CHECKS for need in check.needs
} | {LEADERS_REPORT: [check for check in CHECKS if check.of_leader and check.needs_one_sidecar]}


class Findings:
    """What this sidecar finds by itself, and what it can't tell. Both go into its report."""

    def __init__(self) -> None:
        self.firing: dict[Key, Problem] = {}
        self.pending: dict[Key, Problem] = {}
        """Only the problems of checks that are shown before they fire."""
        self.blind: dict[Need, list[HealthCheck]] = {}
        """The checks that lack a source."""
        self.unsure: set[str] = set(BY_NAME)
        """The checks whose problem may exist, because the sidecar has not watched for long enough."""
        self.unseen: set[str] = set()
        """The members that the sidecar can't judge."""
        self.absent: dict[str, Absence] = {}
        """The voters that are missing."""
        self.errors: dict[str, Exception] = {}
        """The exception of each check that failed in the last update. The other checks go on."""
        self.has_started = False
        """Whether the cluster has had time to start. Until then, problems stay pending."""
        self._true: dict[Key, tuple[Finding, float, float]] = {}
        """Each condition that was true lately, with the first and the last time."""
        self._settling = Settling()
        self._cold_at = dict.fromkeys(BY_NAME, NEVER)
        """When each check was last warming up."""
        self._whole_at = NEVER
        """When all members were last online."""
        self._unseen = UnseenMembers()

    def update(self, seen: Seen) -> None:
        """Run all checks."""
        state, self.errors = seen.state, {}
        self._add_true_conditions(seen)
        self._drop_false_conditions(seen)
        self.has_started |= seen.now - state.started_at >= _START or _has_run(state)
        self.blind = {
            need: checks for need, checks in _NEEDED_BY.items() if self.has_started and not need.is_met(seen)
        }
        self._update_phases(seen)
        self._update_unsure(seen)
        self.unseen = self._unseen.update(seen)
        self.absent = {peer: voter.absence for peer, voter in seen.voters.items() if voter.absence}

    def _run_checks(self, seen: Seen) -> Iterator[tuple[Key, Finding]]:
        judges_cluster = seen.state.speaks_for_cluster and not seen.is_never_initialized
        for check in CHECKS:
            is_about_node = check.subject is Subject.NODE
            if judges_cluster or is_about_node or check is TWO_CLUSTERS:
                try:
                    for finding in check.condition(seen):
                        peer = (seen.state.node.id or "") if is_about_node else finding.peer
                        yield (check.name, peer), finding
                except Exception as error:
                    self.errors[check.name] = error

    def _add_true_conditions(self, seen: Seen) -> None:
        for key, finding in self._run_checks(seen):
            since = seen.now if finding.since is None else finding.since
            earlier, earlier_since, _ = self._true.get(key, (finding, since, NEVER))
            if finding.progress > earlier.progress:
                self._true[key] = finding, since, seen.now
            else:
                self._true[key] = (
                    finding._replace(progress=earlier.progress),
                    min(since, earlier_since),
                    seen.now,
                )

    def _drop_false_conditions(self, seen: Seen) -> None:
        """Forget each condition that has been false for one HeartbeatTimeout."""
        state, known = seen.state, {"", seen.state.node.id, *seen.state.members}
        for key, (_, _, true_at) in list(self._true.items()):
            name, peer = key
            false_for = seen.now - true_at
            # Otherwise, the short failures of a rolling restart would add up to a long one.
            is_over = BY_NAME[name].evident and false_for > 0 and seen.is_whole and key not in self.firing
            if peer not in known or is_over or false_for >= state.thresholds.heartbeat_timeout:
                del self._true[key]

    def _update_phases(self, seen: Seen) -> None:
        fired, self.firing, self.pending = self.firing, {}, {}
        for key in sorted(self._true, key=importance):
            (finding, since, true_at), check = self._true[key], BY_NAME[key[0]]
            wait = (
                check.raise_after(seen.state.thresholds)
                if finding.raise_after is None
                else finding.raise_after
            )
            may_fire = true_at == seen.now and (self.has_started or check is WRITES_UNKNOWN)
            lasted = seen.now - since
            if (key in fired and lasted >= wait) or (may_fire and lasted >= wait + finding.hold):
                self.firing[key] = _problem(key, finding, Phase.FIRING, since, wait)
            elif check.evident:
                self.pending[key] = _problem(key, finding, Phase.PENDING, since, wait + finding.hold)
        self.firing = self._settling.settled(self.firing, fired, seen)

    def _update_unsure(self, seen: Seen) -> None:
        if self._is_warming_up(seen):
            self._cold_at = dict.fromkeys(BY_NAME, seen.now)
        for check in _SLOW_CHECKS:
            if seen.now - seen.state.started_at <= check.warm_up and not (
                check.is_warm and check.is_warm(seen)
            ):
                self._cold_at[check.name] = seen.now
        # A condition that was true during the warm-up can be much older than this sidecar knows.
        maybe_older = {
            name
            for (name, peer), (_, since, _) in self._true.items()
            if (name, peer) not in self.firing and (since <= self._cold_at[name] or not self.has_started)
        }
        self.unsure = {name for name, at in self._cold_at.items() if at == seen.now} | maybe_older

    def _is_warming_up(self, seen: Seen) -> bool:
        """Return whether a fault from before the last start, pause or isolation could still be unnoticed."""
        state, limits = seen.state, seen.state.thresholds
        if seen.is_whole and not state.has_just_woken(seen.now):
            self._whole_at = seen.now
        slowest_detection = limits.alone_after + 2 * limits.suspect_after
        return self._whole_at <= state.woke_at and seen.now - state.woke_at < slowest_detection


def _problem(key: Key, finding: Finding, phase: Phase, since: float, raise_after: float) -> Problem:
    check, peer = BY_NAME[key[0]], key[1]
    return Problem(
        check=check,
        peer=peer,
        phase=phase,
        since=since,
        raise_after=raise_after,
        cause=finding.cause,
        members=finding.members if check.subject is Subject.CLUSTER else (peer,),
        missing=finding.missing,
        detail=finding.detail,
        abandoned=finding.abandoned,
        own=True,
        blocks_writes=check.blocks_writes(finding.cause),
    )


def _has_run(state: ClusterState) -> bool:
    """Return whether the cluster has run before: for this sidecar, its predecessor, or another one."""
    voters = state.members.voters
    are_online = bool(voters) and all(member.detected.state is State.ONLINE for member in voters)
    others = state.reports.latest().values()
    has_fired = any(name in _OUTAGES for received in others for name, _ in received.report.checks)
    return are_online or bool(state.members.remembered) or has_fired
