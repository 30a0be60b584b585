"""How often an adapter sends costly requests: rarely while all is well, and at once after a change.

Vault writes most requests to its audit log, so they must be rare. But during an election, their answers are
needed quickly. A member can also be down for days, so the fast pace lasts only for a while after each change.
"""

from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Server
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.sources.telemetry.heartbeats import SOURCE as TELEMETRY

_AFTER_CHANGE: Final = 5
"""The number of polls after a change in a healthy cluster in which all costly requests are sent.

One poll is not enough, because some answers show the change only a second or two later.
"""
_TROUBLE: Final = 30
"""The number of polls after a change in an unhealthy cluster in which all costly requests are sent.

These polls last longer than an election.
"""
_WATCHFUL: Final = 120
"""The number of polls after a change in an unhealthy cluster during which costly requests stay frequent.

In the first ``_TROUBLE`` of these polls, the requests are sent every time. In the rest, they are sent at
least once in ``_WATCHFUL_PAUSE`` polls.
"""
_WATCHFUL_PAUSE: Final = 5
"""The most polls between two costly requests of the same kind, after a change in an unhealthy cluster.

This limit ends ``_WATCHFUL`` polls after the last change.
"""
_RECENT: Final = 15.0
"""The maximum age, in seconds, of the last proof in the telemetry that the node's main loop works.

With an older proof, the telemetry does not count as showing the main loop (``Situation.sees_main_loop``).
"""


class ReportingLeader(Struct, frozen=True):
    """Another member that led ``age`` seconds ago according to its own sidecar, with its log index then."""

    address: str
    log_index: int
    age: float

    @classmethod
    def of(cls, state: ClusterState, now: float) -> ReportingLeader | None:
        """Return the member whose sidecar reports that it leads, or None.

        The report counts only if that sidecar can connect to the Raft ports of this node and of a majority of
        the voters.
        """
        leader = state.reports.leader(state.thresholds, now) or ""
        received = state.reports.own_report(leader, state.thresholds, now)
        if received is None or received.report.leader != leader or (log := received.report.log) is None:
            return None
        rows, voters = received.report.members, {voter.server.id for voter in state.members.voters}
        reached = {leader, *(row.peer for row in rows if row.unconnected is None and not row.never_connected)}
        if state.node.id not in reached or len(reached & voters) < majority(len(voters)):
            return None
        return cls(state.members[leader].server.address, log.index, now - received.at + log.age)


class Situation(Struct, frozen=True):
    """What the sidecar knows from its other sources, so that an adapter can skip or hasten requests.

    The defaults mean that it knows nothing.
    """

    summary: object = None
    """A value that is only compared between polls, to notice a change in the cluster.

    It has each member's state, and the leader and the members that each other sidecar reports. After a
    change, the adapter sends its costly requests more often.
    """
    is_well: bool = False
    """All members are online, and this node and the other sidecars' recent reports name the same leader."""
    sees_logs: bool = False
    """Each online member's own sidecar reports its log position, so the autopilot is not needed for that."""
    sees_main_loop: bool = False
    """Whether the telemetry shows that the node's main loop works, so the API's metrics are not needed.

    If the sidecar listens for telemetry, this is also true for the first 15 s after its start.
    """
    probe_works: bool = False
    """The write probe of this sidecar works, which shows that the server serves requests."""
    own_id: str | None = None
    servers: tuple[Server, ...] = ()
    """The members, from any source."""
    offline: frozenset[str] = frozenset()
    """The members that are ``offline`` for this sidecar, or that only other nodes reach (``asymmetric``)."""
    reporting_leader: ReportingLeader | None = None

    @classmethod
    def of(cls, state: ClusterState, now: float, *, probe_works: bool = False) -> Situation:
        """Collect what the sidecar knows at the time ``now``, for deciding which API requests are needed."""
        states = {peer: member.detected.state for peer, member in state.members.items()}
        online = [state.members[peer] for peer, detected in states.items() if detected is State.ONLINE]
        reports = {
            peer: (
                received.report.leader,
                received.report.configuration and received.report.configuration.servers,
            )
            for peer, received in state.reports.credible(state.thresholds, now).items()
        }
        leaders = {state.node.leader_id, *(leader for leader, _ in reports.values())}
        awaited_since = state.started_at if TELEMETRY in state.inputs.up else NEVER
        return cls(
            summary=(states, reports),
            is_well=len(online) == len(states) and len(leaders) == 1,
            sees_logs=all(now - member.own_log_at < state.thresholds.gone_after for member in online),
            sees_main_loop=now - max(state.node.main_loop_seen_at, awaited_since) < _RECENT,
            probe_works=probe_works,
            own_id=state.node.id,
            reporting_leader=ReportingLeader.of(state, now),
            offline=frozenset(
                peer for peer, detected in states.items() if detected in {State.OFFLINE, State.ASYMMETRIC}
            ),
            servers=tuple(member.server for member in state.members.values() if not member.removed),
        )


class Pace:
    """Decides in each poll which of the costly requests are due."""

    def __init__(self) -> None:
        self._poll = self._changed_at = 0
        self._summary: object = None
        self._longest = 1.0
        """The present upper limit for the pause of costly requests, in polls.

        It is low after a change in the cluster, and infinite otherwise.
        """
        self._asked_at: dict[str, float] = {}

    def begin(self, summary: object, *, is_well: bool, backs_off: bool) -> None:
        """Begin a poll, and decide how often the costly requests are sent at present.

        ``summary`` describes the cluster. If it differs from the previous poll's, the requests become more
        frequent for a while, and for longer unless the cluster ``is_well``. ``backs_off`` means that the
        server is overloaded. A change then shortens the pauses to five polls instead of one.
        """
        self._poll += 1
        if summary != self._summary:
            self._summary, self._changed_at = summary, self._poll
        age = self._poll - self._changed_at
        if age < (_AFTER_CHANGE if is_well else _TROUBLE):
            self._longest = _WATCHFUL_PAUSE if backs_off else 1
        elif age < _WATCHFUL and not is_well and not backs_off:
            self._longest = _WATCHFUL_PAUSE
        else:
            self._longest = float("inf")

    def is_due(self, request: str, pause: int, *, hurries: bool = True) -> bool:
        """Return whether to send ``request`` in this poll, and if so, count it as sent.

        A request is due ``pause`` polls after it was last sent. After a change in the cluster, that pause is
        shortened for a while. Pass ``hurries=False`` to always keep the full pause.
        """
        if self._poll - self._asked_at.get(request, NEVER) < min(pause, self._longest if hurries else pause):
            return False
        self._asked_at[request] = self._poll
        return True
