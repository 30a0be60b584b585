"""Derives from the faults of a round what was true. The rules of ``lab.judges`` then judge its pages."""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from itertools import groupby, pairwise
from math import inf
from typing import Final

from lab.judges.belief import Effect, Heard, Times, too_hopeful, untrue
from lab.judges.history import Alert, History, Rule, Step
from lab.judges.needed import needless
from lab.raftnodes.expected_states import World, changes, expected
from lab.raftnodes.fault_kinds import NODES, Fault, Kind
from lab.timeline import Span
from raft_exporter.cluster.states import State
from tests.chaos.verdict import MARGIN, Violation

_PAGED_AFTER: Final = 12.0
"""Seconds after which a lost quorum must have caused a page, with the accelerated rules."""
_DELAY: Final = 2.0 + MARGIN
"""Seconds for a scrape, an evaluation and ``group_wait``."""
_NEVER: Final = frozenset({"RaftSplitBrain", "RaftNoReporters"})
"""No fault of the schedule justifies these alerts."""


def wrong_pages(
    faults: Sequence[Fault], heard: Sequence[Heard], failed_writes: Times = ()
) -> Iterator[Violation]:
    """Yield the pages that are missing, untrue or needless. All faults have ended."""
    lost = _times(faults, lambda world: _spare_voters(world, _certainly_down) < 0)
    due = [(began + _PAGED_AFTER, ended) for began, ended in lost]
    for began, ended in too_hopeful(heard, Effect.BLOCKED, due):
        yield Violation(Rule.PAGE_FOLLOWS, began, f"no page about the lost quorum for {ended - began:.0f} s")
    for message, why in _untrue(faults, heard, failed_writes):
        yield Violation(Rule.LAST_MESSAGE_IS_TRUE, message.at, f"{why}: {message}")
    away = [Span(each.host, each.began, each.ended) for each in faults]
    alerts = [_alert(message, heard) for message in heard if message.firing]
    history = History(steps=[Step("round", -inf, routine=False)], absences=away, alerts=alerts)
    for rule, alert, why in needless(history, away):
        yield Violation(rule, alert.notified, f"{alert.name}, but {why}")


def _untrue(
    faults: Sequence[Fault], heard: Sequence[Heard], failed_writes: Times
) -> Iterator[tuple[Heard, str]]:
    """A failed write proves an outage, but not that the quorum is lost."""
    lost = _times(faults, lambda world: _spare_voters(world, _possibly_down) < 0)
    of_quorum = [each for each in heard if each.name in {"RaftQuorumLost", "RaftQuorumAtRisk"}]
    others = [each for each in heard if each not in of_quorum]
    yield from untrue(of_quorum, lost, _times(faults, _may_be_at_risk), _DELAY)
    # The writer goes straight to the leader, so it does not notice that no server could forward a request.
    unresponsive = {each.labels.get("peer") for each in others if each.name == "RaftLeaderUnresponsive"}
    closed = [(f.began, f.ended) for f in faults if f.kind is Kind.REJECTED_PORT and f.host in unresponsive]
    yield from untrue(others, [*lost, *failed_writes], closed, _DELAY)
    yield from ((each, "no fault causes that") for each in others if each.firing and each.name in _NEVER)


def _alert(message: Heard, heard: Sequence[Heard]) -> Alert:
    ends = (each.at for each in heard if each.labels == message.labels and not each.firing)
    ended = min((at for at in ends if at > message.at), default=inf)
    peer = message.labels.get("peer") or message.labels.get("missing", "")
    return Alert(message.name, message.at, ended, severity="critical", peer=peer, notified=message.at)


def _times(faults: Sequence[Fault], is_true: Callable[[World], bool]) -> list[tuple[float, float]]:
    """Return the times in which something is true."""
    periods = groupby(pairwise(sorted(changes(faults))), lambda period: is_true(World(faults, period[0])))
    runs = (list(run) for holds, run in periods if holds)
    return [(run[0][0], run[-1][1]) for run in runs]


def _may_be_at_risk(world: World) -> bool:
    """One end of a broken link can be the leader. The other end is then online, but stores no entries."""
    return _spare_voters(world, _possibly_down) - any(map(world.broken_link, world.voters)) <= 0


def _spare_voters(world: World, is_down: Callable[[frozenset[str]], bool]) -> int:
    """Return the failure tolerance that most sidecars report, or -1 if no node reaches a majority."""
    if all(world.isolated(each) or world.dead(each) for each in NODES):
        return -1
    votes = Counter(
        member
        for member in world.voters
        for reporter in NODES
        if is_down(expected(world, reporter, member).states)
    )
    down = sum(count > len(NODES) // 2 for count in votes.values())
    return len(world.voters) - down - world.quorum


def _possibly_down(states: frozenset[str]) -> bool:
    return bool(states & {State.OFFLINE, State.STALLED})


def _certainly_down(states: frozenset[str]) -> bool:
    return states <= {State.OFFLINE, State.STALLED}
