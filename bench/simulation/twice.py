"""Plays an incident twice to the same sidecars, with a repair and a long calm between.

Raft does exactly the same both times, so the same nodes lead. Only the packets and timers of the sidecars
differ. ``lab.judges.repetition`` compares the two plays.
"""

from collections.abc import Iterator, Sequence
from math import ceil
from typing import Final

from msgspec.structs import replace

from bench.shared.simulator.invariants import Invariant, Violation
from bench.shared.simulator.raft import Cluster
from bench.shared.simulator.spans import Span, Spans
from bench.shared.simulator.world import World
from bench.simulation.figures import counted_seconds
from bench.simulation.operators import Answers, ask
from bench.simulation.random_faults import Fault, FaultKind, script_of
from bench.simulation.report_periods import report_periods
from lab.delivery.setups import deliver
from lab.judges.counting import MEMORY
from lab.judges.repetition import Play, differences

_CALM: Final = MEMORY + 60.0
"""Seconds without a fault before each play. That is longer than any window in which sidecars count events."""
_WARM_UP: Final = 120.0
"""The sidecars run only for so many seconds of the first calm, which saves CPU time."""
_REST: Final = 180.0
"""Seconds after the operators' last question that still belong to a play, so that its alerts end."""
_ONLY_ONCE: Final = {FaultKind.MAINTENANCE, FaultKind.CLOCK_STEP}
"""A script has one maintenance for each node, and no repair of a clock. So these faults are left out."""


def seconds_of_plays(until: float) -> float:
    """Return for how long the sidecars run, if the operators stop asking ``until`` seconds into a play."""
    return 2 * _period(until) - _CALM + _WARM_UP


def play_twice(seed: int, faults: Sequence[Fault], until: float) -> Iterator[Violation]:
    """Yield what differs between two plays of these faults. ``until`` is as in a single simulation."""
    period, kept = _period(until), [fault for fault in faults if fault.kind not in _ONLY_ONCE]
    starts = _CALM, _CALM + period
    raft = Cluster(World(script_of(_later(kept, starts[:1]), period, seed))).play(period)
    script = script_of(_later(kept, starts), 2 * period, seed)
    for node in script.sidecars:
        script.sidecar_down[node].append((0.0, _CALM - _WARM_UP))
    world, asked = World(script), Spans((start, start + until) for start in starts)
    history = ask(world, 2 * period, raft=raft.repeated(period), only=asked)
    first, second = (_play(world, history, (start, start + period - _CALM)) for start in starts)
    for text in differences(first, second):
        yield Violation(Invariant.REMEMBERED, text)


def _period(until: float) -> float:
    """Return the length of a calm and a play in whole minutes, so that the scrapes repeat too."""
    return 60.0 * ceil((_CALM + until + _REST) / 60)


def _later(faults: Sequence[Fault], starts: Sequence[float]) -> list[Fault]:
    """Return the settings once, and each other fault once for each start of a play."""
    timed = [fault for fault in faults if fault.span[1]]
    return [
        *(fault for fault in faults if fault not in timed),
        *(replace(each, span=(at + each.span[0], at + each.span[1])) for at in starts for each in timed),
    ]


def _play(world: World, history: Answers, span: Span) -> Play:
    """Return the notifications and figures of the play in a span of time."""
    blocked, _ = report_periods(history.health, span)
    figures = {"blocked in the report": Spans(blocked).total()}
    if (counted := counted_seconds(world, history, span)) is not None:
        figures["counter of blocked seconds"] = counted
    for _, what, age in history.ages:
        if span[0] <= age.at < span[1]:
            name = f"highest age of {what}"
            figures[name] = max(figures.get(name, 0.0), age.seconds)
    return Play(*span, deliver(history.exports).heard, figures)
