"""Compares the starts and durations that the sidecars state with the outages of the simulated cluster.

``lab.judges.durations`` has the rules. ``pager.py`` applies them to the resolved messages.
"""

from collections.abc import Iterator, Sequence
from statistics import median

from bench.shared.simulator.invariants import Invariant, Violation, common_to
from bench.shared.simulator.raft import STEP, History
from bench.shared.simulator.script import CLIENT_TIMEOUT
from bench.shared.simulator.spans import Span, Spans
from bench.shared.simulator.world import World
from bench.simulation.advice import NOTICED
from bench.simulation.operators import OWN_WRITES, Answers
from bench.simulation.pager import effects_of
from bench.simulation.report_periods import report_periods
from bench.simulation.write_probe import write_through
from lab.judges.durations import in_words, is_close, true_ages, wrong_periods
from raft_exporter.cluster.evidence import WriteResult
from raft_exporter.health.inputs.write_probe import INTERVAL, SLOW_AFTER


def wrong_figures(world: World, history: Answers) -> Iterator[Violation]:
    """Yield each wrong figure in the views, the counter of blocked seconds, and the report."""
    script, outages = world.script, effects_of(world, history.committing).outages
    through = {node: _failing_through(world, history.raft, node) for node in script.members}
    # Writes also count as blocked while they fail through most voters, although one voter still takes them.
    through_most = outages.joined(common_to([through[node] for node in script.nodes], script.majority))
    allowed = through_most.joined(Spans(span for span, seconds in script.slow_disks if seconds >= SLOW_AFTER))
    yield from _wrong_ages(world, history, [outages, through_most], through)
    whole = 0.0, len(history.committing) * STEP
    if (counted := counted_seconds(world, history, (0.0, history.ended))) is not None:
        # A single sidecar can't tell an outage from the failure of its own server.
        most = allowed.joined(through[script.only_sidecar]) if script.only_sidecar else allowed
        least = outages.without(_without_probes(world, whole)).without(_between_probes(world))
        if not is_close((counted, counted), (least.total(), most.total())):
            text = f"{counted:.0f} s, but writes were blocked for {outages.total():.0f} s"
            yield Violation(Invariant.WRONG_COUNTER, text)
    if script.only_sidecar:
        allowed = allowed.joined(through[script.only_sidecar])
    blocked, unknown = report_periods(history.health, (0.0, history.ended))
    for text in wrong_periods(blocked, unknown, list(outages), list(allowed)):
        yield Violation(Invariant.WRONG_PERIOD, text)


def counted_seconds(world: World, history: Answers, span: Span) -> float | None:
    """Return the increase of the counter of blocked seconds, by the median sidecar that ran throughout.

    None if no such sidecar exports the counter.
    """
    increases = []
    for node, samples in history.blocked_seconds.items():
        if not world.not_running(node).common(Spans([span])):
            first, last = (max((value for at, value in samples if at <= edge), default=0.0) for edge in span)
            increases.append(last - first)
    return median(increases) if increases else None


def _wrong_ages(
    world: World, history: Answers, truths: Sequence[Spans], through: dict[str, Spans]
) -> Iterator[Violation]:
    """Yield the first wrong age of each kind. Other judges find an outage that is stated without any.

    A sidecar that has just started or continued first needs the reports of the others.
    """
    waking = {
        node: Spans((end, end + NOTICED) for _, end in world.not_running(node))
        for node in world.script.sidecars
    }
    named = set()
    for node, what, age in history.ages:
        if what in named or age.at in waking[node]:
            continue
        possible = [*truths, through[node]] if what == OWN_WRITES else truths
        true = [each for outages in possible for each in true_ages(age, list(outages))]
        if true and not any(is_close((age.seconds, age.seconds), each) for each in true):
            named.add(what)
            text = f"{node} at {age.at:.1f} s: {what} for {age.seconds:.0f} s, not {in_words(true)}"
            yield Violation(Invariant.WRONG_START, text)


def _failing_through(world: World, raft: History, node: str) -> Spans:
    """Return when a client of one node's server gets no write through in time."""
    times = (step * STEP for step in range(1, len(raft.committing)))  # step 0 elects the first leader
    return Spans(
        (at, at + STEP)
        for at in times
        if write_through(world, raft, node, at) is not WriteResult.WORKED
        or world.write_seconds(at) > CLIENT_TIMEOUT
    )


def _between_probes(world: World) -> Spans:
    """Return the start of each burst of slow disks after the first. No probe may be under way then.

    The tolerance allows for that once, but ten bursts can hide 50 s.
    """
    return Spans((start, start + INTERVAL) for (start, _), _ in world.script.slow_disks[1:])


def _without_probes(world: World, whole: Span) -> Spans:
    """Return when no sidecar has a write probe that can tell. The counter then stands still."""
    script, blind = world.script, Spans([whole])
    for node in set(script.sidecars) - script.plain_sidecars:
        faults = Spans([*script.api_closed[node], *script.token_refused[node], *world.not_running(node)])
        blind = blind.common(faults)
    return blind
