"""Applies the rules of ``lab.judges.bad_time`` to a simulation, and the same rules to the sidecars' views."""

from collections.abc import Iterator, Sequence
from typing import Final

from bench.shared.simulator.invariants import Invariant, Violation, common_to
from bench.shared.simulator.raft import STEP
from bench.shared.simulator.spans import Spans
from bench.shared.simulator.world import World
from bench.simulation.operators import Answers
from lab.judges.bad_time import false_outages, untold
from lab.judges.belief import Heard
from lab.judges.emergencies import UNKNOWN_FOR

_PROVEN_AFTER: Final = 20.0
"""Seconds after an outage in which a view may still state it: two probes, and their reports."""
_NOTICED: Final = 10.0


def slow_or_blocked(world: World, outages: Spans) -> Spans:
    """Return the bad times. Only the write probe shows slow disks, so they count only with it."""
    script = world.script
    return outages.joined(Spans(span for span, _ in script.slow_disks if script.has_probes))


def without_token(world: World) -> Spans:
    """Return when no sidecar has a valid token for a cluster that shows little without one."""
    script = world.script
    refused = [Spans(script.token_refused[node]) for node in script.sidecars]
    return common_to(refused, len(refused)) if script.is_secured else Spans()


def proven_writes(world: World, history: Answers, outages: Spans) -> Spans:
    """Return when the sidecars of all voters run, and each one's write probe works quickly."""
    script, whole = world.script, Spans([(0.0, len(history.committing) * STEP)])
    if not script.write_probe or script.plain_sidecars or script.only_sidecar or script.without_reports:
        return Spans()
    disturbed = [*slow_or_blocked(world, outages), *script.slow_links]
    disturbed += (span for links in (script.cut, script.bursts) for spans in links.values() for span in spans)
    disturbed += (rule.span for rule in script.firewalls if not rule.spares_open)
    for node in script.nodes:
        disturbed += (*script.api_closed[node], *script.token_refused[node], *world.not_running(node))
        disturbed += (*script.process_down[node], *script.process_frozen[node], *script.main_loop_hung[node])
    return whole.without(Spans((start, end + _PROVEN_AFTER) for start, end in disturbed))


def wrong_messages(
    world: World, heard: Sequence[Heard], outages: Spans, proven: Spans, delay: float
) -> Iterator[Violation]:
    """Yield each bad time that notifies nobody, and each message about an outage that did not happen."""
    for text in untold(heard, list(slow_or_blocked(world, outages)), list(outages), delay):
        yield Violation(Invariant.SILENT_BAD_TIME, text)
    for message in false_outages(heard, list(proven), delay):
        yield Violation(Invariant.FALSE_OUTAGE, f"at {message.at:.0f} s: {message}")


def wrong_views(world: World, history: Answers, outages: Spans, proven: Spans) -> Iterator[Violation]:
    """Yield each sidecar that denies proven writes, or claims writes after a minute without any evidence."""
    unseen = outages.common(without_token(world))
    unproven = Spans((start + UNKNOWN_FOR + _NOTICED, end) for start, end in unseen)
    for node, answers in history.answers.items():
        denials = [each.at for each in answers if each.calls_blocked and each.at in proven]
        claims = [each.at for each in answers if each.writes and each.at in unproven]
        for invariant, times in ((Invariant.FALSE_OUTAGE, denials), (Invariant.FALSE_WRITES, claims)):
            if times:
                yield Violation(invariant, f"{node}, {times[0]:.1f} to {times[-1]:.1f} s")
