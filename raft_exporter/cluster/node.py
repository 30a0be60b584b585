"""What the node beside this sidecar reports about itself: its id, role, leader and telemetry.

``ClusterState`` updates this record from the evidence. The node is usually also a ``Member``, which has the
evidence for the failure detector.
"""

from dataclasses import dataclass, field
from typing import Final

from raft_exporter.cluster.evidence import (
    NodeStatus,
    RequestServed,
    Role,
    ServerOpinion,
    TelemetryHeard,
    Timed,
    Timer,
)
from raft_exporter.cluster.states import NEVER

LATE_VALID: Final = 10.0
"""Seconds after its request for which a late answer of the node's API is used.

That bridges the time until the next answer if each request takes up to 4 s.
"""
_MIN_PAUSE: Final = 3.0
"""Seconds for which a sign of life of the node must be missing before the sidecar draws a conclusion.

The limit has three uses:

- The main loop counts as hung after this long without activity in the telemetry. With a long
  HeartbeatTimeout, the limit is higher: see :meth:`Node.main_loop_stopped`.
- After this long without contact with a leader, a follower's idle main loop does not count as hung.
- The process counts as ended after its API port has been closed, and its telemetry silent, for this long.
"""
_SAMPLE_VALID: Final = 15.0
"""Seconds for which the latest samples of a timer stay valid, so that the next scrape gets them."""
_STEP_DOWN: Final = 10.0
"""Seconds within which a leader that steps down names its successor.

A new term and a new leader id within this time count as one leader change.
"""


@dataclass(slots=True)
class Node:
    """The node beside this sidecar, as it reports itself.

    Times are in seconds of the sidecar's monotonic clock.
    """

    id: str | None = None
    address: str = ""
    left_address: str = ""
    """The address at which the node still runs, after the Raft configuration gave its id a different one."""
    introduced_at: float = NEVER
    """When a source last reported the node's id. The observer reports it each time it connects."""
    status: NodeStatus | None = None
    status_at: float = NEVER
    sealed_at: float = NEVER
    """When the node last reported that it is sealed."""
    closed_since: float | None = None
    """Since when the node's API port refuses connections, after it had answered before. None: it does not."""
    opinion: ServerOpinion = field(default_factory=ServerOpinion)
    committed_at: float = NEVER
    """When the node's commit index last grew."""
    settled_at: float = NEVER
    """When the node last had no log entry that waited for its commit."""
    previous_commit_at: float = NEVER
    """When the commit index grew for the second-to-last time. ``committed_at`` is the last time."""
    applied_at: float = NEVER
    """When the node's applied index last grew. Without that index, this is the time of the last status."""
    telemetry_at: float = NEVER
    main_loop_at: float = NEVER
    """The last sign of the main loop in the telemetry."""
    main_loop_seen_at: float = NEVER
    """When the main loop last worked, according to telemetry that shows the exact time.

    The server's in-memory metrics do not set this field, because they only have totals for intervals of 10 s.
    """
    snapshot: tuple[float, float] = (NEVER, NEVER)
    """Two times from the telemetry that show whether the node is installing a snapshot.

    The first time is when the main loop last worked. If the main loop was installing a snapshot at that
    moment, the second time is a deadline: without newer telemetry, the installation counts as running until
    then. Otherwise, the second time is :data:`NEVER`.
    """
    requested_at: float = NEVER
    """When a source last reported whether this node, as the leader, serves API requests."""
    unserved_since: float | None = None
    """Since when this node, as the leader, has failed to serve API requests. None while it serves them."""
    role: Role = Role.UNKNOWN
    leader_id: str = ""
    leader_address: str = ""
    leader_since: float = NEVER
    leader_reported_at: float = NEVER
    """When a source last reported who the leader is, or that there is none."""
    leader_contact_at: float = NEVER
    """When the node last had contact with its leader or, if it leads, when its main loop last answered."""
    had_leader_at: float = NEVER
    """When the node's status last named a leader. Up to that time, its Raft configuration was current."""
    led_at: float = NEVER
    """When the node last reported that it leads."""
    leader_heartbeat_at: float = NEVER
    """The last heartbeat from a leader in the telemetry, which does not name the leader."""
    all_follow_since: float | None = None
    """Since when all running voters report that they do not lead. None if any voter may lead."""
    leader_changes_total: int = 0
    elections_total: int = 0
    timers: dict[Timer, tuple[int, float]] = field(default_factory=dict)
    """The number of samples of each timer, and their sum."""
    timed_at: float = NEVER
    """When a source last reported a timer, even one without new samples."""
    _latest: dict[Timer, tuple[float, float]] = field(default_factory=dict)
    """The time and the mean of the latest samples of each timer."""
    _known_role: Role = Role.UNKNOWN
    """The last role other than unknown."""
    _last_leader_id: str = ""
    _former_leader_id: str = ""
    _last_leader_term: int | None = None
    _new_term_at: float = NEVER
    """When the term last changed while the node still named the same leader."""

    @property
    def introduced(self) -> bool:
        """Whether a source has reported the id since this sidecar started."""
        return self.introduced_at > NEVER

    @property
    def is_late(self) -> bool:
        """Whether the status came from late answers of the API, and has not been lost since."""
        return self.status is not None and self.status.late_by > 0 and self.status_at > NEVER

    def main_loop_stopped(self, heartbeat_timeout: float, now: float, *, others: int) -> bool:
        """Return whether the node's telemetry still arrives, but shows no more activity of the main loop.

        ``others`` is the number of other members. The result is false if the telemetry has never shown the
        main loop.

        A healthy follower that has lost its leader can have an idle main loop until the next election. So on
        a follower, a pause of the main loop is measured only up to the last contact with the leader.
        """
        leads = self.role is Role.LEADER
        heard_at = max(self.leader_heartbeat_at, self.leader_contact_at)
        if self.main_loop_at == NEVER or (not leads and now - heard_at >= _MIN_PAUSE):
            return False
        # ``longest`` is the longest normal pause between two signs of the main loop in the telemetry. A
        # leader with followers gives such a sign once per HeartbeatTimeout. On any other node, the pause can
        # be a second longer.
        longest = heartbeat_timeout + (0.25 if leads and others else 1)
        until = self.telemetry_at if leads else min(self.telemetry_at, heard_at)
        return until - self.main_loop_at >= max(_MIN_PAUSE, longest)

    def has_ended(self, now: float) -> bool:
        """Return whether the node's process has ended: its API port is closed, and it sends no telemetry.

        The Raft port does not count here, because a proxy can keep accepting its connections.
        """
        if self.closed_since is None:
            return False
        return min(now - self.closed_since, now - self.telemetry_at) >= _MIN_PAUSE

    def add_status(self, status: NodeStatus, at: float) -> None:
        """Record the status that the node reported at the time ``at``, in place of its previous one."""
        if (status.last_log_index or 0) <= (status.commit_index or 0):
            self.settled_at = at
        applied = self.status.applied_index if self.status else None
        if status.applied_index is None or (applied is not None and status.applied_index > applied):
            self.applied_at = at
        self.status, self.status_at, self.sealed_at, self.closed_since = status, at, NEVER, None
        if status.role is Role.FOLLOWER:
            self.unserved_since = None
        elif status.role is Role.LEADER:
            self.led_at = at

    def add_opinion(self, opinion: ServerOpinion, _: float) -> None:
        """Record what the node's server reports besides Raft, such as its autopilot's view of the members."""
        self.opinion = opinion

    def add_telemetry(self, heard: TelemetryHeard, now: float) -> None:
        """Record that the node's telemetry still arrives."""
        self.telemetry_at = max(self.telemetry_at, now - heard.age)

    def add_timer(self, timed: Timed, now: float) -> None:
        """Add the samples of a timer."""
        self.timed_at = now
        if timed.count:
            count, total = self.timers.get(timed.timer, (0, 0.0))
            self.timers[timed.timer] = count + timed.count, total + timed.total
            self._latest[timed.timer] = now, timed.total / timed.count

    def latest(self, timer: Timer, now: float) -> float | None:
        """Return the mean of the latest samples of a timer, or None if they are old."""
        at, mean = self._latest.get(timer, (NEVER, None))
        return mean if now - at < _SAMPLE_VALID else None

    def add_request(self, request: RequestServed, now: float) -> None:
        """Record whether this node, as the leader, has served an API request."""
        self.requested_at = now
        self.unserved_since = None if request.served else now - request.age - request.waiting

    @property
    def has_leader(self) -> bool:
        """Whether the node's last status or observation named a leader."""
        return bool(self.leader_id or self.leader_address)

    @property
    def is_standby(self) -> bool:
        """Whether the node's server is a standby.

        A standby serves no writes itself, even if its Raft leads.
        """
        return self.status is not None and self.status.standby

    @property
    def finds_no_active(self) -> bool:
        """Whether the node's server is a standby that reaches no active server.

        The node can still get heartbeats from a Raft leader that fails to become active. Such a leader serves
        no client, so its heartbeats do not count.
        """
        return self.status is not None and self.status.standby and self.status.leader_id == ""

    @property
    def leader_term(self) -> int | None:
        """The term of the last known leader."""
        return self._last_leader_term

    def leader_before(self, at: float) -> str:
        """Return the id of the member that led at the time ``at``, as far as the last two leaders show.

        The result is the previous leader if the present one took over after ``at``, and otherwise the last
        known one.
        """
        return self._former_leader_id if self.leader_id and self.leader_since > at else self._last_leader_id

    def set_all_follow(self, all_follow: bool, now: float) -> None:
        """Set whether all voters that run report that they do not lead."""
        if not all_follow or self.all_follow_since is None:
            self.all_follow_since = now if all_follow else None

    def set_role(self, role: Role) -> bool:
        """Set the role, and return whether it changed."""
        if role is self.role:
            return False
        if role not in {Role.UNKNOWN, self._known_role}:
            # An election can be over between two reports. So a follower that is the leader in the next report
            # has held an election too.
            has_won = (self._known_role, role) == (Role.FOLLOWER, Role.LEADER)
            self.elections_total += role is Role.CANDIDATE or has_won
            self._known_role = role
        self.role = role
        return True

    def set_leader(self, leader_id: str, address: str, at: float, term: int | None = None) -> bool:
        """Set the leader, with an empty id for none, and return whether it changed."""
        if leader_id and address and self._last_leader_id == address:
            # The leader was known only by its address. Learning its id is not a leader change.
            self._last_leader_id = leader_id
        self.leader_address = address
        self.leader_reported_at = max(self.leader_reported_at, at)
        if leader_id and leader_id != self._last_leader_id:
            self._former_leader_id = self._last_leader_id
        if leader_id:
            self._count_leader_change(leader_id, term, at)
        if leader_id == self.leader_id:
            return False
        self.leader_id = leader_id
        self.leader_since = at
        return True

    def _count_leader_change(self, leader_id: str, term: int | None, at: float) -> None:
        """Count a new leader, or a new term of the same leader.

        Regaining contact with the same leader in the same term does not count.
        """
        same_id = leader_id == self._last_leader_id
        if term is None or self._last_leader_term is None:
            # Without both terms, only a new leader id shows a change. But an active Vault that steps down
            # reports the new term first, which has already been counted as a change. So a new id that follows
            # within _STEP_DOWN seconds is not counted again.
            changed = not same_id and at - self._new_term_at >= _STEP_DOWN
        else:
            changed = term != self._last_leader_term  # a term has at most one leader
            self._new_term_at = at if changed and same_id else self._new_term_at
        self.leader_changes_total += changed and self._last_leader_id != ""
        self._last_leader_id = leader_id
        if term is not None or not same_id:
            self._last_leader_term = term
