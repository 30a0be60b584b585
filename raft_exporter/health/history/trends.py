"""All histories of one cluster, in one object.

``pipeline.py`` calls :meth:`Trends.update` before it runs the health checks, which then read the histories
here. This is the only module of its folder that reads the cluster state.
"""

from collections import deque
from typing import Final

from raft_exporter.cluster.evidence import ProbeKind, Sign, Timer
from raft_exporter.cluster.histogram import Histogram
from raft_exporter.cluster.leadership import Leadership, leadership
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.history.commit_times import CommitTimes
from raft_exporter.health.history.disk_space import DiskHistory
from raft_exporter.health.history.entry_rate import EntryRate
from raft_exporter.health.history.log_lag import TRAILING_LOGS, LogHistory, LogPositions
from raft_exporter.health.history.own_proofs import OwnProofs
from raft_exporter.health.history.slow_followers import SlowFollowers
from raft_exporter.health.history.slow_writes import SlowWrites, present_latency
from raft_exporter.health.history.snapshots import SnapshotWatch
from raft_exporter.health.history.state_machine import ApplyProgress
from raft_exporter.health.history.step_times import StepHistory
from raft_exporter.health.inputs.certificates import CertificateHistory
from raft_exporter.health.inputs.limits import Limits
from raft_exporter.health.inputs.sidecar_status import SidecarStatus

_DROPPING: Final = 60.0
"""Seconds for which the problem lasts after the Go observer has reported dropped observations."""

_RECENT: Final = 600.0
"""Seconds for which a single error of the database counts as a problem."""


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


class Trends:
    """All trends of one cluster, as of the last :meth:`update`."""

    def __init__(self) -> None:
        self.log = LogHistory()
        self.followers = SlowFollowers()
        self.entries = EntryRate()
        self.dropped = 0
        """How often the observer has reported dropped observations in the last minute."""
        self.store_errors = 0
        """How often the database has failed in the last ten minutes."""
        self.state_machine = ApplyProgress()
        self.proofs = OwnProofs()
        self.slow_writes = SlowWrites()
        self.steps = StepHistory()
        self.snapshots = SnapshotWatch()
        self.slow_commits = ""
        """A sentence about slow commits, or an empty text if they are not slow."""
        self.disk = ""
        """A sentence about a disk that is nearly full or filling up, or an empty text."""
        self._dropped, self._store_errors = Growth(), Growth()
        self._commits = CommitTimes()
        self._disk = DiskHistory()
        self.disk_full_at = NEVER
        """When the disk was last full."""
        self.certificate_change: Sign | None = None
        """How the node's certificate differs from the last one with which the node had a leader.

        None if there is no difference that matters.
        """
        self._certificates = CertificateHistory()

    @property
    def usual_commit(self) -> float | None:
        """The usual seconds of a commit while this node leads. None if it has not led."""
        return self._commits.usual

    @property
    def commit_time(self) -> float | None:
        """The seconds of a commit in the latest period in which this node led. None if it has not led."""
        return self._commits.latest

    @property
    def can_judge_disk(self) -> bool:
        """Whether the disk was measured for long enough to trust an empty ``disk``."""
        return self._disk.can_judge

    def update(
        self, state: ClusterState, now: float, sidecar: SidecarStatus, *, writes_struggle: bool
    ) -> None:
        """Update all histories at the time ``now``. ``writes_struggle`` if they are slow or blocked."""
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
        leader, struggle = leadership(state, now), writes_struggle or bool(self.slow_commits)
        self._update_logs(state, leader, now)
        self.followers.update(state.members, self.log, now, writes_are_slow=struggle)
        self.entries.update(self.log.last_index, now, writes_struggle=struggle)
        self.slow_writes.update(present_latency(state, sidecar, now), now, are_slow=writes_struggle)
        if self.steps.is_due(now):
            self._update_steps(state, leader.id, now)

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

    def _update_logs(self, state: ClusterState, leader: Leadership, now: float) -> None:
        node, reports = state.node, state.reports.credible(state.thresholds, now)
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
