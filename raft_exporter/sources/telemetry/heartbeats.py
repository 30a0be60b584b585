"""Collects what the node's telemetry shows, and turns it into evidence at regular intervals.

The statsd receiver and the Prometheus scraper add heartbeats, state changes and timers to :class:`Telemetry`.
``node_sources.py`` calls :meth:`Telemetry.update` ten times per second, which passes them to the cluster
state. Telemetry names no leader, but the node's role follows from whether it sends or receives heartbeats.
"""

from collections import deque
from collections.abc import Callable, Collection, Mapping, Sequence
from enum import Enum
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import (
    Evidence,
    HeartbeatsAnswered,
    LeaderHeard,
    MainLoopWorked,
    NodeStatus,
    Role,
    RoleChanged,
    TelemetryHeard,
    Timed,
    Timer,
)
from raft_exporter.cluster.histogram import Histogram
from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.cluster.states import NEVER
from raft_exporter.sources.telemetry.main_loop import MainLoop, Signs
from raft_exporter.sources.telemetry.timers import Percentiles

SOURCE: Final = "telemetry"
PEER_REASONS: Final = ("unknown_peer", "ambiguous_peer")
"""The reasons to reject a valid heartbeat: no member has this name, or more than one."""
_ROLE_EXPIRY: Final = 10.0
"""Seconds without a proof after which the node's role is unknown: twice Consul's default HeartbeatTimeout."""
_LEADER_HEARTBEATS: Final = 3
"""How many heartbeats in a row a leader must receive from another leader before it counts as a follower.

Fewer prove nothing: a former leader that comes back sends one or two heartbeats to its successor.
"""
_OLD_HEARTBEAT_SECONDS: Final = 1.0
"""Seconds after the node became a candidate in which a received heartbeat does not make it a follower.

Such a heartbeat can still be from the previous term, for example after a pause of the process.
"""
_MAX_CHANGES: Final = 16
"""The most role changes that are kept between two updates. If there are more, the latest ones are kept."""


class Form(Enum):
    """How a telemetry sink spells a peer's id. Each value lists the characters that become ``_``."""

    EXACT = ""
    STATSD = ": "
    PROMETHEUS = " .=-/"


class _Answers(Struct):
    """The heartbeats that one peer has answered since the last update."""

    histogram: Histogram
    count: int = 0
    at: float = NEVER


class Telemetry:
    """Collects the telemetry of this node, and passes it to ``take`` as evidence at each :meth:`update`.

    ``members`` returns the ids of the members. Heartbeats of other ids are rejected. ``reports_role`` returns
    whether telemetry is the only source of the node's state, and so has to report the role.

    The methods' argument ``at`` is the time of an event, on the clock that :meth:`update` uses. For one
    scrape or packet, call :meth:`heartbeat` first, then :meth:`state`, then :meth:`leader_heard`.
    """

    def __init__(
        self,
        take: Callable[[Evidence], None],
        members: Callable[[], Collection[str]],
        reports_role: Callable[[], bool],
        inputs: InputCounters,
    ) -> None:
        self._take = take
        self._members = members
        self._reports_role = reports_role
        self._inputs = inputs
        self._member_ids: tuple[str, ...] | None = None
        self._ids: dict[Form, dict[str, str | None]] = {form: {} for form in Form}
        """Maps a member's id as a telemetry sink spells it (see :class:`Form`) to the real id.

        The value is None if the ids of two members have the same spelling.
        """
        self._answers: dict[str, _Answers] = {}
        self.percentiles = Percentiles()
        self._timers: dict[Timer, tuple[int, float]] = {}
        self._role = Role.UNKNOWN
        self._role_at = NEVER
        self._entered = False
        """Whether the role comes from a metric such as ``raft.state.leader``, and not from heartbeats."""
        self._contradictions = 0
        """The number of successive heartbeats that contradict the role."""
        self._changes: deque[tuple[Role, float]] = deque(maxlen=_MAX_CHANGES)
        self._leader_at = NEVER
        self.heard_at = NEVER
        """The time of the latest Raft metric."""
        self._main_loop = MainLoop()
        self._reported_leader_at = self._reported_heard_at = self._reported_main_loop_at = NEVER
        self.forgeable = False
        """Whether telemetry can arrive over UDP, where any local process can forge it."""
        for reason in PEER_REASONS:
            inputs.rejected.setdefault((SOURCE, reason), 0)

    def heartbeat(self, peer: str, seconds: float, at: float) -> None:
        """Add a heartbeat of a statsd packet that ``peer`` answered after ``seconds``."""
        if answers := self._answered(peer, 1, at, Form.STATSD):
            answers.histogram.observe(seconds)

    def heartbeats(
        self, peer: str, count: int, total: float, buckets: Sequence[int], at: float, *, form: Form
    ) -> None:
        """Add ``count`` answered heartbeats, the last at ``at``. Their round trips sum to ``total`` seconds.

        ``buckets`` has one number for each of :data:`~raft_exporter.cluster.histogram.BOUNDS`, and one for
        higher values.
        """
        if answers := self._answered(peer, count, at, form):
            answers.histogram.merge(buckets, total)

    def timed(self, totals: Mapping[Timer, tuple[int, float]]) -> None:
        """Add samples of timers."""
        for timer, (count, total) in totals.items():
            count_before, sum_before = self._timers.get(timer, (0, 0.0))
            self._timers[timer] = count_before + count, sum_before + total

    def main_loop(self, signs: Signs, at: float) -> None:
        """Record the samples of the main loop's metrics in one scrape or packet with Raft metrics."""
        self._main_loop.add(signs, at)

    def leader_heard(self, at: float) -> None:
        """Add a heartbeat that this node received from a leader."""
        self.heard(at)
        self._leader_at = max(self._leader_at, at)
        if self._role is Role.FOLLOWER:
            self._role_at, self._contradictions = at, 0
            return
        if self._role is Role.CANDIDATE and at - self._role_at < _OLD_HEARTBEAT_SECONDS:
            return
        self._contradictions += 1
        if self._role is not Role.LEADER or self._contradictions >= _LEADER_HEARTBEATS:
            self._set_role(Role.FOLLOWER, at, entered=False)

    def state(self, role: Role, at: float) -> None:
        """Add that the node entered the state ``role``."""
        self.heard(at)
        self._main_loop.worked(at)
        self._set_role(role, at, entered=True)
        self._changes.append((role, at))

    def heard(self, at: float) -> None:
        """Record that a Raft metric has arrived. After a gap of over 10 s, the role is unknown again."""
        if at - self.heard_at > _ROLE_EXPIRY:
            self._set_role(Role.UNKNOWN, at, entered=False)
        self.heard_at = max(self.heard_at, at)

    def update(self, now: float) -> None:
        """Pass the telemetry that has arrived since the last update to ``take``, as evidence.

        The node's role is passed before the heartbeats, because the cluster state uses a heartbeat only if it
        fits that role.
        """
        self._update_members()
        is_new = self.heard_at > self._reported_heard_at
        if is_new and self._reports_role():
            # Report each change of the role before the status. An election can be over between two updates,
            # so the status alone would not show it.
            for role, at in self._changes:
                self._take(RoleChanged(role, age=max(now - at, 0.0)))
            self._take(self._status(now))
        self._changes.clear()
        answers, self._answers = self._answers, {}
        for peer, each in answers.items():
            self._take(
                HeartbeatsAnswered(
                    peer=peer,
                    count=each.count,
                    total=each.histogram.total,
                    buckets=tuple(each.histogram.buckets),
                    age=max(now - each.at, 0.0),
                    forgeable=self.forgeable,
                )
            )
        timers, self._timers = self._timers, {}
        for timer, (count, total) in timers.items():
            self._take(Timed(timer, count, total))
        if self._leader_at > self._reported_leader_at:
            self._reported_leader_at = self._leader_at
            self._take(LeaderHeard(age=max(now - self._leader_at, 0.0), forgeable=self.forgeable))
        if self._main_loop.at > self._reported_main_loop_at:
            self._reported_main_loop_at = self._main_loop.at
            age, snapshot = max(now - self._main_loop.at, 0.0), self._main_loop.installs_snapshot
            self._take(MainLoopWorked(age, self.forgeable, installs_snapshot=snapshot))
        if is_new:
            self._reported_heard_at = self.heard_at
            self._take(TelemetryHeard(age=max(now - self.heard_at, 0.0)))

    def role(self, now: float) -> Role:
        """Return the node's role, or unknown if the telemetry has stopped proving it."""
        is_alive = now - self.heard_at <= _ROLE_EXPIRY
        is_proven = is_alive and (self._entered or now - self._role_at <= _ROLE_EXPIRY)
        return self._role if is_proven else Role.UNKNOWN

    def _status(self, now: float) -> NodeStatus:
        return NodeStatus(
            role=self.role(now),
            age=max(now - self.heard_at, 0.0),
            heartbeats=False,
            forgeable=self.forgeable,
        )

    def _answered(self, peer: str, count: int, at: float, form: Form) -> _Answers | None:
        """Count answered heartbeats. Return None if ``peer`` is not a member."""
        self.heard(at)
        member = self._member(peer, form)
        if member is None or count <= 0:
            return None
        answers = self._answers.get(member)
        if answers is None:
            answers = self._answers[member] = _Answers(Histogram())
        answers.count += count
        answers.at = max(answers.at, at)
        self._prove_leader(count, at)
        return answers

    def _prove_leader(self, count: int, at: float) -> None:
        """Infer that the node is the leader, because peers have answered ``count`` of its heartbeats.

        Only a leader sends heartbeats. But a leader that has just stepped down can still get one late answer
        from each peer. So a follower or a candidate counts as the leader only after more answers than there
        are members: in a cluster of three, after the fourth answer.
        """
        if self._role is Role.LEADER:
            self._role_at, self._contradictions = at, 0
            return
        self._contradictions += count
        if self._role is Role.UNKNOWN or self._contradictions > len(self._member_ids or ()):
            self._set_role(Role.LEADER, at, entered=False)

    def _set_role(self, role: Role, at: float, *, entered: bool) -> None:
        self._role, self._role_at, self._entered, self._contradictions = role, at, entered, 0

    def _member(self, name: str, form: Form) -> str | None:
        if self._member_ids is None:
            self._update_members()
        ids = self._ids[form]
        member = ids.get(name)
        if member is None:
            self._inputs.rejected[SOURCE, "ambiguous_peer" if name in ids else "unknown_peer"] += 1
        return member

    def _update_members(self) -> None:
        members = tuple(self._members())
        if members == self._member_ids:
            return
        self._member_ids = members
        for form, ids in self._ids.items():
            table = str.maketrans(dict.fromkeys(form.value, "_"))
            ids.clear()
            for member in members:
                name = member.translate(table)
                ids[name] = None if name in ids else member
