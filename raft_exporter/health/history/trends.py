"""All histories of one cluster, in one object.

``pipeline.py`` calls :meth:`Trends.update` before it runs the health checks, which then read the histories
here. This is the only module of its folder that reads the cluster state.
"""

from collections import deque
from math import inf
from typing import Final

from raft_exporter.cluster.evidence import ProbeKind, Role, Sign, Timer
from raft_exporter.cluster.histogram import Histogram
from raft_exporter.cluster.leadership import Leadership, is_leaderless, leadership, may_have_restarted
from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.history.bad_time import BadTime
from raft_exporter.health.history.commit_times import CommitTimes
from raft_exporter.health.history.disk_space import DiskHistory
from raft_exporter.health.history.elections import Elections
from raft_exporter.health.history.entry_rate import EntryRate
from raft_exporter.health.history.expired_certificates import ExpiredCertificates
from raft_exporter.health.history.interruptions import Interruptions
from raft_exporter.health.history.log_lag import TRAILING_LOGS, LogHistory, LogPositions
from raft_exporter.health.history.outages import Outage
from raft_exporter.health.history.own_proofs import OwnProofs
from raft_exporter.health.history.probed_writes import ProbedWrites, VoterProbe, counted
from raft_exporter.health.history.rejoin import Rejoin
from raft_exporter.health.history.slow_followers import SlowFollowers
from raft_exporter.health.history.slow_writes import SlowWrites
from raft_exporter.health.history.snapshots import SnapshotWatch
from raft_exporter.health.history.state_machine import ApplyProgress
from raft_exporter.health.history.step_times import StepHistory
from raft_exporter.health.history.voter_counts import VoterCounts
from raft_exporter.health.history.write_record import WriteRecord
from raft_exporter.health.inputs.certificates import CertificateHistory
from raft_exporter.health.inputs.limits import Limits
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.signs import MEANINGS

CHURN: Final = 900.0
"""The window, in seconds, in which leader changes are counted."""

_AROUND_OUTAGE: Final = 10.0
"""Seconds before and after an outage in which a leader change still belongs to it."""

_DROPPING: Final = 60.0
"""Seconds for which the problem lasts after the Go observer has reported dropped observations."""

_RECENT: Final = 600.0
"""Seconds for which a single error of the database counts as a problem."""

_REFUSE_CLIENTS: Final = tuple(sign for sign, meaning in MEANINGS.items() if meaning.refuses_clients)


class Growth:
    """Remembers when a counter grew."""

    def __init__(self) -> None:
        self._value = 0
        self._times: deque[float] = deque()

    def record(self, value: int, now: float) -> None:
        """Record the counter's present ``value``."""
        if value > self._value:
            self._times.append(now)
        self._value = value

    def within(self, seconds: float, value: int, now: float) -> int:
        """Record the counter's present ``value``. Return how often it has grown in the last ``seconds``."""
        self.record(value, now)
        while self._times and now - self._times[0] >= seconds:
            self._times.popleft()
        return len(self._times)

    def forget(self, start: float, end: float) -> None:
        """Forget the growth between two times."""
        self._times = deque(at for at in self._times if not start <= at <= end)


class Trends:
    """All trends of one cluster, as of the last :meth:`update`."""

    def __init__(self) -> None:
        self.log = LogHistory()
        self.followers = SlowFollowers()
        self.entries = EntryRate()
        self.leader_changes = 0
        """How often the leader changed in the last 15 minutes."""
        self.elections = Elections()
        self.interruptions = Interruptions()
        self.rejoin = Rejoin()
        self.voters = VoterCounts()
        self.dropped = 0
        """How often the observer has reported dropped observations in the last minute."""
        self.store_errors = 0
        """How often the database has failed in the last ten minutes."""
        self.state_machine = ApplyProgress()
        self.proofs = OwnProofs()
        self._outage_paged_at = NEVER
        self.slow_writes = SlowWrites()
        self.bad_time = BadTime()
        self.steps = StepHistory()
        self.snapshots = SnapshotWatch()
        self.slow_commits = ""
        """A sentence about slow commits, or an empty text if they are not slow."""
        self.disk = ""
        """A sentence about a disk that is nearly full or filling up, or an empty text."""
        self._leader_changes, self._dropped, self._store_errors = Growth(), Growth(), Growth()
        self._commits = CommitTimes()
        self._disk = DiskHistory()
        self.disk_full_at = NEVER
        """When the disk was last full."""
        self.certificate_change: Sign | None = None
        """How the node's certificate differs from the last one with which the node had a leader.

        None if there is no difference that matters.
        """
        self._certificates = CertificateHistory()
        self.expired = ExpiredCertificates()

    @property
    def usual_commit(self) -> float | None:
        """The usual seconds of a commit while this node leads. None if it has not led."""
        return self._commits.usual

    @property
    def commit_time(self) -> float | None:
        """The seconds of a commit in the latest period in which this node led. None if it has not led."""
        return self._commits.latest

    @property
    def recurring_since(self) -> float | None:
        """Since when writes keep stopping, by the number of the interruptions or by their total time."""
        starts = self.interruptions.recurring_since, self.bad_time.blocked.since
        return min((since for since in starts if since is not None), default=None)

    @property
    def can_judge_disk(self) -> bool:
        """Whether the disk was measured for long enough to trust an empty ``disk``."""
        return self._disk.can_judge

    def update(
        self,
        state: ClusterState,
        now: float,
        sidecar: SidecarStatus,
        writes: WriteRecord,
        *,
        paged_at: float = NEVER,
        outage_paged_at: float = NEVER,
    ) -> None:
        """Update all histories at the time ``now``.

        ``paged_at`` is when a check other than ``no_leader`` last paged for an outage: see
        :meth:`Interruptions.update`. ``outage_paged_at`` is the same for any check.
        """
        self._count_leader_changes(state, now, writes.outages.last, outage_paged_at)
        self.voters.update(len(state.members.voters), now)
        self.dropped = self._dropped.within(_DROPPING, state.inputs.dropped, now)
        self.store_errors = self._store_errors.within(_RECENT, sidecar.store_errors, now)
        self._update_commits(state, sidecar.limits, now)
        self._update_snapshots(state, sidecar, now)
        self.disk = self._disk.problem(sidecar.free_disk, now, self.snapshots.needs, sidecar.limits)
        self.disk_full_at = now if sidecar.disk_is_full else self.disk_full_at
        status = state.recent_status(now)
        pending, applied = (status.fsm_pending, status.applied_index or 0) if status else (None, 0)
        self.state_machine.update(pending, applied, now)
        self.proofs.snapshots_unread = sidecar.snapshots_unread
        self._update_proofs(state, sidecar, now)
        if sidecar.profile.raft_uses_api_certificate:
            has_leader = status is not None and state.node.has_leader
            self.certificate_change = self._certificates.change(
                sidecar.api_certificate, has_leader=has_leader
            )
        self._update_expired(state, sidecar, now)
        leader = leadership(state, now)
        unserved_since = _unserved_since(state, leader, now)
        starts = unserved_since, writes.probes.interrupted_since
        self.interruptions.update(
            min((start for start in starts if start is not None), default=None),
            now,
            len(state.members.voters),
            paged_at=paged_at,
            quick_at=writes.quick_at if unserved_since is None else inf,
        )
        self._update_members(state, leader, writes.probes, now)
        self._outage_paged_at = max(self._outage_paged_at, outage_paged_at)
        self.slow_writes.update(writes.latest, paged_at=self._outage_paged_at)
        self.bad_time.update(
            writes,
            now,
            woke_at=state.woke_at,
            paged_at=self._outage_paged_at,
            warned_at=NEVER if self.slow_writes.since is None else now,
        )
        if self.steps.is_due(now):
            self._update_steps(state, leader.id, now)

    def _update_expired(self, state: ClusterState, sidecar: SidecarStatus, now: float) -> None:
        reports, voters, own = _reports_of_voters(state, now), len(state.members.voters), state.own
        expired = [peer for peer, each in reports.items() if (peer, Sign.EXPIRED) in each.assessment.signs]
        silent = voters - len(reports)
        if own is not None and own.is_voter:
            silent -= 1
            expired += [own.server.id] if Sign.EXPIRED in {sidecar.api_sign, own.probe_sign} else []
        self.expired.update(expired, silent, voters, sidecar, now)

    def _update_proofs(self, state: ClusterState, sidecar: SidecarStatus, now: float) -> None:
        own, status = state.own, state.recent_status(now)
        is_stopped = state.is_own_node_sealed(now) or state.is_api_closed
        self.proofs.add_stop(now if is_stopped or own is None else own.stopped_at)
        # A pause of the sidecar can hide a restart of its server. The end of an isolation counts too.
        self.proofs.add_stop(state.resumed_at)
        self.proofs.add_probe(sidecar.write_probe, now)
        if own is not None and status is not None:
            self.proofs.add_status(status, state.node, own, self.state_machine.stuck_since or now)

    def _update_commits(self, state: ClusterState, limits: Limits, now: float) -> None:
        """Update ``slow_commits``.

        Commits that are only slower than usual count if the operator has set up telemetry or the observer.
        Each sidecar gets the timers from its server's API, and those must stay silent if the leadership
        moves to a distant region.
        """
        reported = (received.report.commit_seconds for received in state.reports.latest().values())
        before = max((seconds for seconds in reported if seconds is not None), default=None)
        up, (count, total) = state.inputs.up, state.node.timers.get(Timer.COMMIT, (0, 0.0))
        has_only_api = "node" in up and not (up.get("telemetry") or up.get("observer"))
        self.slow_commits = self._commits.problem(
            count, total, now, before, compares=not has_only_api, limits=limits
        )

    def _update_snapshots(self, state: ClusterState, sidecar: SidecarStatus, now: float) -> None:
        own, status = state.own, state.recent_status(now)
        term = own.term if own and now - own.term_at < state.thresholds.gone_after else None
        self.snapshots.update_terms(sidecar.snapshot, term, status.snapshot_index if status else None)
        reports = state.reports.credible(state.thresholds, now).values()
        sizes = (received.assessment.database_size for received in reports)
        reported = (size for size in sizes if size is not None)
        self.snapshots.update_room(sidecar, state.recent_opinion(now).free_pages, reported)

    def _update_steps(self, state: ClusterState, leader: str | None, now: float) -> None:
        member = state.members.get(leader or "")
        fetches = member.probes[ProbeKind.SIDECAR].durations if member else Histogram()
        self.steps.update(now, state.node.timers, leader, (sum(fetches.buckets), fetches.total))

    def _count_leader_changes(
        self, state: ClusterState, now: float, outage: Outage | None, outage_paged_at: float
    ) -> None:
        """Update ``leader_changes``, without the changes that a page has explained.

        Otherwise, a ticket about frequent leader changes would follow the repair. For example, the disks of
        all servers are full, and the leader changes six times during that outage.
        """
        changes = self._leader_changes
        # While this node is isolated, the count of leader changes is not updated. If the node's counter has
        # grown in that time, that counts as one change when the isolation ends.
        if state.isolated:
            return
        changes.record(state.node.leader_changes_total, now)
        if self.recurring_since is not None:
            changes.forget(NEVER, now)
        elif outage and outage_paged_at >= outage.start:
            changes.forget(outage.start - _AROUND_OUTAGE, outage.end + _AROUND_OUTAGE)
        self.leader_changes = changes.within(CHURN, state.node.leader_changes_total, now)

    def _update_members(
        self, state: ClusterState, leader: Leadership, probes: ProbedWrites, now: float
    ) -> None:
        node = state.node
        restarted = bool(leader.exists) and may_have_restarted(state, leader.id, now)
        self.elections.count_changes(node.leader_changes_total, now)
        opinion = state.recent_opinion(now)
        # A leader that is active by its own report serves the clients that reach it directly. So it counts as
        # serving even if the requests through this node fail.
        serves = not opinion.requests_fail or state.reports.leader(state.thresholds, now) is not None
        if probes.fail and probes.worked is None:
            serves = False
        self.elections.update(leader, node.leader_since, now, may_have_restarted=restarted, serves=serves)
        reports = state.reports.credible(state.thresholds, now)
        named = (received.leader for received in reports.values())
        self.rejoin.update(
            now, is_leaderless=is_leaderless(state, leader, now), others_have_leader=any(named)
        )
        # After a late heartbeat, the node can name a former leader. That leader's last entries will never be
        # replicated, so the other logs must not be compared with its log.
        has_stepped_down = leader.id in reports and reports[leader.id].denies_leading
        logs = LogPositions(
            members=state.members,
            leader=None if has_stepped_down else leader.id,
            status=state.recent_status(now),
            has_no_snapshot=node.status is not None and node.status.snapshot_index == 0,
            trailing_logs=node.opinion.trailing_logs or TRAILING_LOGS,
        )
        self.log.update(logs, now)
        writes_are_slow = probes.struggle or bool(self.slow_commits)
        self.followers.update(state.members, self.log, now, writes_are_slow=writes_are_slow)
        self.entries.update(self.log.last_index, now, writes_struggle=writes_are_slow or probes.fail)


def probed_writes(state: ClusterState, sidecar: SidecarStatus, now: float) -> ProbedWrites:
    """Return what the write probes of all voters' sidecars show."""
    if state.was_removed or state.identities.is_outsider:
        return ProbedWrites()
    voters = [voter.server.id for voter in state.members.voters]
    reports = _reports_of_voters(state, now)
    probes: list[VoterProbe | None] = []
    if state.node.id in voters:
        leads, is_out = state.role(now) is Role.LEADER, state.is_api_down or state.isolated
        own, refuses = sidecar.write_probe, sidecar.api_sign in _REFUSE_CLIENTS
        probes.append(
            VoterProbe.of(own, now, leads=leads, is_out=is_out, refuses_clients=refuses) if own else None
        )
    for peer, received in reports.items():
        report, probe = received.report, received.assessment.write_probe
        leads, is_out = report.leads, report.api_down or report.sealed or report.isolated
        refuses = any((peer, sign) in received.assessment.signs for sign in _REFUSE_CLIENTS)
        probes.append(
            VoterProbe.of(probe, received.at, leads=leads, is_out=is_out, refuses_clients=refuses)
            if probe
            else None
        )
    leader = leadership(state, now)
    is_named = leader.exists or any(received.leader for received in reports.values())
    is_missed = leader.exists is False or any(each.assessment.leaderless for each in reports.values())
    return counted(probes, len(voters), is_leaderless=is_missed and not is_named, limits=sidecar.limits)


def _reports_of_voters(state: ClusterState, now: float) -> dict[str, ReceivedReport]:
    """Return the recent reports of the other voters. A node outside the cluster ignores them."""
    if state.was_removed or state.identities.is_outsider:
        return {}
    voters = {voter.server.id for voter in state.members.voters}
    return {
        peer: received
        for peer, received in state.reports.latest().items()
        if peer in voters and now - received.at < state.thresholds.gone_after
    }


def _unserved_since(state: ClusterState, leader: Leadership, now: float) -> float | None:
    """Return since when no leader serves, without regard to the write probes. None if a leader may serve.

    If a leader pauses, the followers keep naming it until their election timeout, which can be 10 s. So a
    leader that does not answer counts like a missing one.
    """
    if not state.speaks_for_cluster or state.has_just_woken(now):
        return None
    reported = state.reports.leader(state.thresholds, now)
    # A paused server does not tell its own sidecar that it still leads. So if the leader is unknown, use the
    # leader that the node named last.
    last_named = state.node.leader_id if leader.exists is None else ""
    member = state.members.get(leader.id or reported or last_named)
    if member is None:
        return now if leader.exists is False else None
    is_silent = member.detected.state in {State.SUSPECT, State.OFFLINE} and member.server.id != reported
    if member.detected.state is State.STALLED or is_silent:
        # The interruption began earlier than ``now``, because the failure detector needs ``suspect_after`` to
        # notice that the leader does not answer.
        return now - state.thresholds.suspect_after
    return None
