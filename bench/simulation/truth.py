"""The faults of a simulated cluster over time, and for how long they excuse a report after their end."""

import itertools
from collections.abc import Callable, Iterable
from functools import cache
from typing import Final

from bench.shared.simulator.script import NODES, Service, T
from bench.shared.simulator.spans import Span, Spans
from bench.shared.simulator.world import World
from lab.raftnodes import expected_states
from lab.raftnodes.fault_kinds import Fault, Kind
from raft_exporter.cluster.states import State

_STALL_AFTER: Final = 10 * T
"""Seconds after which a frozen process counts as offline."""
_GONE_AFTER: Final = 5 * T
"""Seconds without contact after which a live member may be reported as offline."""
_RECOVERY: Final = 4 * T
"""Seconds after a failure in which a member still counts as offline."""
_NOTICED_AFTER: Final = 4 * T
"""Seconds after which a sidecar knows that it is cut off. Until then, it can report what was true before."""
_REACTION: Final = 1.0
"""Seconds that a sidecar needs to notice that a member answers again. Until then, it can report a failure."""


def _between(edges: Iterable[float]) -> list[Span]:
    return list(itertools.pairwise(sorted(edges)))


class _Moment(expected_states.World):
    """The cluster at one time. The simulation knows exactly since when each member is silent."""

    def __init__(
        self, faults: list[Fault], at: float, exact: Callable[[str, float], frozenset[State]]
    ) -> None:
        super().__init__(faults, at, NODES)
        self._exact = exact

    def condition(self, host: str) -> frozenset[State]:
        condition = super().condition(host)
        return self._exact(host, self._at) if State.STALLED in condition else condition


class Truth:
    """The truth about the cluster of a world."""

    def __init__(self, world: World) -> None:
        self._world = world
        script = world.script
        self._frozen = {node: Spans(script.process_frozen[node]) for node in NODES}
        self._hung = {node: Spans(script.main_loop_hung[node]) for node in NODES}
        self._dead_host = {node: world.host_down[node].joined(world.host_paused[node]) for node in NODES}
        self._cut = {way: Spans(spans) for way, spans in script.cut.items()}
        self._lossy = {way: Spans(spans) for way, spans in script.bursts.items()}
        faults = [
            Fault(kind, node, "", *span)
            for kind, spans in (
                (Kind.KILL, world.down[Service.RAFT]),
                (Kind.FREEZE, self._frozen),
                (Kind.HUNG_STORE, self._hung),
                (Kind.POWER_OFF, self._dead_host),
                (Kind.SIDECAR_KILL, world.down[Service.SIDECAR]),
                (Kind.SIDECAR_FREEZE, world.paused[Service.SIDECAR]),
            )
            for node in NODES
            for span in spans[node]
        ]
        faults += [Fault(Kind.ONE_WAY_CUT, *way, *span) for way, spans in self._cut.items() for span in spans]
        self.at = cache(lambda at: _Moment(faults, at, self._stalled))
        """The cluster at a time."""
        self.periods = self._periods()
        """The times between two changes."""
        edges = {edge for period in self.periods for edge in period}
        silences = [span for node in NODES for span in (*self._mute(node), *self._frozen[node])]
        offline = {start + _STALL_AFTER for start, _ in silences}
        self.periods = _between(edges | {edge for edge in offline if edge < world.until})

    def expected(self, observer: str, target: str, period: Span) -> frozenset[State]:
        """Return the states that ``observer`` should report about ``target`` at the end of a long period."""
        at = sum(period) / 2
        if self._has_no_members(observer, at):
            return frozenset({State.UNKNOWN})
        return expected_states.true_states(self.at(at), observer, target)

    def _has_no_members(self, observer: str, at: float) -> bool:
        """Return whether a sidecar has started without a store, and its node has not run since then."""
        world = self._world
        dead = world.down[Service.RAFT][observer]
        starts = (end for _, end in world.down[Service.SIDECAR][observer])
        return not world.script.has_store and any(start <= at < dead.over(start) for start in starts)

    def lossy(self, node: str, at: float) -> bool:
        """Return whether the links of a node lose packets, or everything is slow."""
        script = self._world.script
        return bool(script.jitter or script.slow) or any(
            at in spans for way, spans in self._lossy.items() if node in way
        )

    def offline(self, target: str) -> Spans:
        """Return when a sidecar may start to report ``target`` as offline."""
        hung, frozen = self._hung[target], self._frozen[target]
        mute = self._mute(target).joined(hung)
        # While its main loop hangs, nothing shows that a member has returned.
        silent = Spans((start, hung.over(end)) for start, end in self._cut_off(target))
        # A process that is frozen before its first answer has not returned yet.
        allowed = [(start, mute.over(end)) for start, end in self._world.down[Service.RAFT][target]]
        for spans, after in ((silent, _GONE_AFTER), (frozen, _STALL_AFTER - _REACTION)):
            for start, end in spans:
                since = mute.starts[mute.begun(start) - 1]
                allowed.append((max(start, since + after), end))
        return Spans((start, end + _REACTION) for start, end in allowed)

    def outdated(self, observer: str, target: str) -> Spans:
        """Return when ``observer`` may report ``target`` as offline, because it was cut off or paused lately.

        The target must have been silent before.
        """
        mute, paused = self._mute(target), self._world.paused[Service.SIDECAR][observer]
        cut_off = [(start, start, start + _NOTICED_AFTER) for start, _ in self._unreached(observer)]
        resumed = [(start, end, end + _REACTION) for start, end in paused]
        return Spans((begin, end) for before, begin, end in [*cut_off, *resumed] if before in mute)

    def returned(self, observer: str, at: float) -> bool:
        """Return whether a sidecar restarted or was isolated lately. It then starts to observe anew."""
        away = self._world.not_running(observer).joined(self._unreached(observer))
        return any(start < at <= end + _STALL_AFTER for start, end in away)

    def _mute(self, target: str) -> Spans:
        """Return when a node is away, and the time in which it returns."""
        return Spans((start, end + _REACTION) for start, end in self._away(target))

    def _away(self, node: str) -> Spans:
        """Return when a node sends nothing to a majority."""
        return self._cut_off(node).joined(self._frozen[node]).joined(self._world.down[Service.RAFT][node])

    def _cut_off(self, node: str) -> Spans:
        """Return when the host of a node is down, or does not reach a majority."""
        return self._dead_host[node].joined(self._unreached(node))

    def incidents(self, observer: str, target: str, problem: State) -> Spans:
        """Return when ``observer`` should report this problem of ``target``.

        After it was isolated, it reports a frozen process as stalled before it reports it as offline.
        """

        def is_incident(period: Span) -> bool:
            expected = self.expected(observer, target, period)
            returned = self.at(period[0] - 0.01).isolated(observer)
            also = State.OFFLINE if returned and problem is State.STALLED else problem
            return not expected.isdisjoint({problem, also})

        return Spans(filter(is_incident, self.periods))

    def _periods(self) -> list[Span]:
        world = self._world
        edges = {0.0, world.until}
        for node in NODES:
            for spans in (
                world.down[Service.RAFT][node],
                world.down[Service.SIDECAR][node],
                world.paused[Service.MAIN_LOOP][node],
                world.paused[Service.SIDECAR][node],
                self._frozen[node],
                self._dead_host[node],
            ):
                edges.update(edge for span in spans for edge in span)
        for links in (self._cut, self._lossy):
            edges.update(edge for spans in links.values() for span in spans for edge in span)
        return _between(edge for edge in edges if edge <= world.until)

    def _stalled(self, node: str, at: float) -> frozenset[State]:
        """Return the states of a node that stalls. If it had not recovered before, it can stay offline."""
        stalls, mute = self._frozen[node].joined(self._hung[node]), self._mute(node)
        since = stalls.starts[stalls.begun(at) - 1]
        if any(start < since < end + _RECOVERY for start, end in self._away(node)):
            return frozenset({State.STALLED, State.OFFLINE})
        for_long = at in self._frozen[node] and at - mute.starts[mute.begun(at) - 1] >= _STALL_AFTER
        return frozenset({State.OFFLINE if for_long else State.STALLED})

    def _unreached(self, node: str) -> Spans:
        return Spans(period for period in self.periods if self.at(period[0]).isolated(node))
