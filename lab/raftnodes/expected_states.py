"""What a sidecar must report about a member while a set of faults is active.

The tests of real clusters, the campaign and the simulation all use :func:`true_states`. :func:`expected` adds
how soon a real sidecar must report it, and what it can't know. Times are for a HeartbeatTimeout of 1 s.
"""

from collections.abc import Iterable, Sequence
from typing import Final

from msgspec import Struct

from lab.raftnodes.fault_kinds import LINK_FAULTS, NODES, SIDECAR_FAULTS, Fault, Kind
from raft_exporter.cluster.states import State
from raft_exporter.cluster.thresholds import Thresholds

ABSENT: Final = "absent"
"""The sidecar does not list the member."""

ANY: Final = frozenset({*map(str, State), ABSENT})
NOT_OFFLINE: Final = ANY - {State.OFFLINE}

_THRESHOLDS: Final = Thresholds.of(1.0)
_REFUSED: Final = 1.0
_STALLED: Final = 2.2
_SILENT: Final = _THRESHOLDS.gone_after + 0.5
_ISOLATED: Final = _THRESHOLDS.host_fresh + 1.0
_ONLINE: Final = 5.0
"""All sidecars must agree 5 s after the last change."""
_MEMBERSHIP: Final = 3.0
_LONG_FREEZE: Final = _THRESHOLDS.stall_after - 1.0
"""After this time, a frozen node may also be offline."""
_PAUSES: Final = (Kind.FREEZE, Kind.HUNG_STORE)
"""The faults of a process that continues when they end."""
_CONTINUED: Final = 1.5
"""Seconds after which a node that continues knows whether its leader still contacts it.

Until then, hashicorp/raft counts a heartbeat that has waited as a new contact.
"""
_DELAYS_ENTRIES: Final = frozenset(
    {
        Kind.KILL,
        Kind.POWER_OFF,
        Kind.SLOW_STORE,
        Kind.REJECTED_PORT,
        Kind.LOSS,
        Kind.ISOLATION,
        *_PAUSES,
        *LINK_FAULTS,
    }
)
_RESENT: Final = 10.24
"""Seconds after such a fault until the leader sends entries again: its transport timeout or its backoff."""


class Expected(Struct, frozen=True):
    """The correct states, and after how many seconds at the latest the sidecar must report one of them."""

    states: frozenset[str]
    within: float = 0.0


class World:
    """The true state of the cluster at a monotonic time."""

    def __init__(self, faults: Iterable[Fault], at: float, nodes: Sequence[str] = NODES) -> None:
        self.nodes = nodes
        past = [fault for fault in faults if fault.began <= at]
        active = [fault for fault in past if at < fault.ended]
        self.had_removal = any(fault.kind is Kind.REMOVAL for fault in past)
        self._began = {(fault.kind, fault.host): fault.began for fault in active}
        self._at = at
        self._cuts = {
            cut
            for fault in active
            for cut in ((fault.host, fault.other), (fault.other, fault.host))
            if fault.kind is Kind.BROKEN_LINK or (fault.kind is Kind.ONE_WAY_CUT and cut[0] == fault.host)
        }
        self._sides = [
            {fault.host, fault.other}
            for fault in active
            if fault.kind in {Kind.ISOLATION, Kind.PARTITION, Kind.POWER_OFF}
        ]
        self._continued = {
            fault.host
            for fault in past
            if fault.kind in _PAUSES and fault.ended <= at < fault.ended + _CONTINUED
        }
        self._behind = {
            host
            for fault in past
            if fault.kind in _DELAYS_ENTRIES and at < fault.ended + _RESENT
            for host in (fault.host, fault.other)
        }
        self._refused_while_frozen = {
            fault.host
            for fault in past
            if fault.kind is Kind.REJECTED_PORT
            and fault.ended > self._began.get((Kind.FREEZE, fault.host), float("inf"))
        }
        self.voters = [each for each in self.nodes if not self.has(each, Kind.REMOVAL)]
        self.quorum = len(self.voters) // 2 + 1

    def has(self, host: str, *kinds: Kind) -> bool:
        """Return whether one of these faults affects the host."""
        return any((kind, host) in self._began for kind in kinds)

    def dead(self, host: str) -> bool:
        """Return whether the process of the node does not run."""
        return self.has(host, Kind.KILL, Kind.POWER_OFF)

    def passes(self, source: str, target: str) -> bool:
        """Return whether frames from ``source`` arrive at ``target``."""
        return (source, target) not in self._cuts and all(
            (source in side) == (target in side) for side in self._sides
        )

    def linked(self, one: str, other: str) -> bool:
        """Return whether the hosts can exchange data. TCP needs both directions."""
        return one == other or (self.passes(one, other) and self.passes(other, one))

    def isolated(self, host: str) -> bool:
        """Return whether the host reaches no majority of the voters."""
        return sum(self.linked(host, each) for each in self.voters) < self.quorum

    def broken_link(self, host: str) -> bool:
        """Return whether a single link of the host is cut."""
        return any(host in cut for cut in self._cuts)

    def others(self, reporter: str, member: str) -> list[str]:
        """Return the hosts whose reports about the member reach the reporter, and are credible."""
        return [
            each
            for each in self.nodes
            if each not in {reporter, member}
            and self.linked(each, reporter)
            and not self.isolated(each)
            and not self.has(each, *SIDECAR_FAULTS)
        ]

    def reported_by_another(self, reporter: str, member: str) -> bool:
        """Return whether another sidecar can report contact with the host of the member."""
        return any(self.linked(each, member) for each in self.others(reporter, member))

    def commits(self) -> bool:
        """Return whether a majority of healthy nodes can commit entries."""
        healthy = [
            each
            for each in self.nodes
            if not self.isolated(each)
            and not self.dead(each)
            and not self.has(each, Kind.FREEZE, Kind.HUNG_STORE, Kind.REJECTED_PORT, Kind.REMOVAL)
        ]
        return len(healthy) >= self.quorum

    def long_frozen(self, host: str) -> bool:
        """Return whether the process has been frozen for so long that it may be offline."""
        return self._at >= self._began.get((Kind.FREEZE, host), float("inf")) + _LONG_FREEZE

    def condition(self, host: str) -> frozenset[State]:
        """Return the state of a member for a sidecar that reaches its host."""
        if self.dead(host):
            return frozenset({State.OFFLINE})
        if self.long_frozen(host):
            return frozenset({State.STALLED, State.OFFLINE})
        return frozenset({State.STALLED if self.has(host, *_PAUSES) else State.ONLINE})

    def has_not_returned(self, host: str) -> bool:
        """Return whether its port refused connections, and its process has been frozen since then."""
        return host in self._refused_while_frozen

    def has_continued(self, host: str) -> bool:
        """Return whether the process was paused until a moment ago."""
        return host in self._continued

    def is_up_to_date(self, host: str) -> bool:
        """Return whether the node must have the latest entries, and so the latest configuration."""
        return not self.isolated(host) and host not in self._behind


def changes(faults: Sequence[Fault]) -> set[float]:
    """Return the times at which expected states can change."""
    times: set[float] = set()
    removal = any(fault.kind is Kind.REMOVAL for fault in faults)
    for fault in faults:
        times |= {fault.began, fault.ended}
        if removal and fault.kind in _DELAYS_ENTRIES:
            times.add(fault.ended + _RESENT)
        if fault.kind is Kind.FREEZE:
            times.add(fault.began + _LONG_FREEZE)
        if fault.kind in _PAUSES:
            times.add(fault.ended + _CONTINUED)
    return times


def true_states(world: World, reporter: str, member: str) -> frozenset[State]:
    """Return the states that are right for the sidecar of ``reporter``, once the faults have lasted."""
    condition = world.condition(member)
    if world.linked(reporter, member):
        return condition
    if world.isolated(reporter):
        return condition & {State.OFFLINE} | {State.UNKNOWN}
    if not world.reported_by_another(reporter, member):
        return frozenset({State.OFFLINE})
    return frozenset({State.ASYMMETRIC}) if State.ONLINE in condition else condition


def expected(world: World, reporter: str, member: str) -> Expected:
    """Return what the sidecar of ``reporter`` must report about ``member``."""
    unsure = Expected(ANY if _may_be_offline(world, reporter, member) else NOT_OFFLINE, _ONLINE)
    if world.has(reporter, Kind.NO_DNS, *SIDECAR_FAULTS):
        return unsure
    if world.has(member, Kind.REMOVAL):
        return _removed(world, reporter, member)
    within = (_reached if world.linked(reporter, member) else _not_reached)(world, reporter, member)
    if within is None or (world.isolated(reporter) and world.had_removal):
        return unsure  # an isolated node may not know that a removed member was added again
    found = Expected(true_states(world, reporter, member), within)
    if reporter != member and world.has_not_returned(member):
        found = Expected(found.states | {State.OFFLINE}, within)
    if world.has(reporter, Kind.LOSS) or world.has(member, Kind.LOSS, Kind.SLOW_CPU):
        if found.states & {State.ONLINE, State.ASYMMETRIC}:
            return unsure
        return Expected(found.states | {State.SUSPECT}, 2 * found.within)
    return found


def _removed(world: World, reporter: str, member: str) -> Expected:
    if not world.is_up_to_date(reporter) or not world.commits():
        return Expected(ANY)
    # A member that had failed stays visible.
    kept = frozenset() if world.linked(reporter, member) else frozenset({State.SUSPECT, State.OFFLINE})
    return Expected(frozenset({ABSENT}) | kept, _MEMBERSHIP)


def _may_be_offline(world: World, reporter: str, member: str) -> bool:
    if world.dead(member) or world.has(member, Kind.REJECTED_PORT) or world.long_frozen(member):
        return True
    return (
        not world.linked(reporter, member)
        and not world.isolated(reporter)
        and not world.reported_by_another(reporter, member)
    )


def _reached(world: World, reporter: str, member: str) -> float | None:
    """Return the seconds until the sidecar knows the true state, or None if it need not know it."""
    if world.dead(member):
        return _REFUSED
    if reporter != member and (world.isolated(reporter) or world.has(member, Kind.REJECTED_PORT)):
        return None
    if world.has(member, Kind.FREEZE):
        return _STALLED
    if world.has(member, Kind.HUNG_STORE):
        # Without new entries, the node does not use its store, and does not hang.
        writes = world.commits() and not (
            world.isolated(member) or world.broken_link(member) or world.has(member, Kind.REJECTED_PORT)
        )
        return _STALLED + 1 if writes else None
    return _ONLINE


def _not_reached(world: World, reporter: str, member: str) -> float | None:
    if world.has_continued(reporter):
        return None
    if world.has(member, Kind.REJECTED_PORT):
        return None  # if the link is cut in one direction only, the refusals still arrive
    if world.isolated(reporter):
        return None if world.dead(member) else _ISOLATED
    if world.has(member, Kind.FREEZE, Kind.HUNG_STORE) and not world.isolated(member):
        return None
    if world.dead(member) or not world.reported_by_another(reporter, member):
        confirmed = len(world.others(reporter, member)) >= (len(world.nodes) - 1) // 2
        return _SILENT if confirmed else _THRESHOLDS.alone_after
    return _SILENT
