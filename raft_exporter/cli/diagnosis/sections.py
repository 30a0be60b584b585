"""The first two parts of the output of ``doctor``: what is wrong, and what has changed lately."""

import socket
from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Final

from msgspec.structs import replace
from rich.console import RenderableType

from raft_exporter.cli.diagnosis import pod
from raft_exporter.cli.diagnosis.context import ClusterContext, OtherSidecar
from raft_exporter.cli.diagnosis.own_steps import without_self_references
from raft_exporter.cli.diagnosis.process_lines import LONG_START
from raft_exporter.cli.diagnosis.service import ServerProcess
from raft_exporter.cluster.names import listed
from raft_exporter.cluster.states import DOWN
from raft_exporter.health.checks import ABOUT_WRITES
from raft_exporter.health.checks.node import STATE_UNKNOWN
from raft_exporter.health.checks.slow_writes import COMMIT_SLOW
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
from raft_exporter.health.inputs.templates import for_system
from raft_exporter.health.verdict.effect import Effect
from raft_exporter.health.verdict.status import UNKNOWN
from raft_exporter.views.api_types import HealthView
from raft_exporter.views.changes import NOW, Change, past_problems
from raft_exporter.views.problems import problem_texts
from raft_exporter.views.recovery import data_losses
from raft_exporter.views.terminal.problems import EffectLine, Paragraph, problems
from raft_exporter.views.times import duration, short_time

_PAST_PROBLEMS: Final = 3
_FAULT: Final = "bold yellow"
_DOUBTS: Final = {STATE_UNKNOWN.name, WRITES_UNKNOWN.name}
"""The problems that only say that something is unknown."""


def answer(
    context: ClusterContext,
    system: str,
    now: float,
    facts: Sequence[RenderableType],
    *,
    fault: str,
    is_brief: bool,
) -> Iterator[RenderableType]:
    """Yield the cluster's state in one line, its present and recent problems, and the hosts to look at.

    ``facts`` stand directly below the first problem. ``fault`` sums up this host's faults, if it has any.
    With ``is_brief``, the recent problems are left out while there is a present one.
    """
    if context.has_lost_data:
        yield from _lost_data(context, facts, fault)
        return
    own, elsewhere = context.health, context.elsewhere
    past = past_problems(context.events or (), now)
    views = context.healths
    present = {
        (each.check, each.peer) for view in views for each in (*view.checks, *view.confirming, *view.ending)
    }
    # A healthy cluster is no good news about a server that is outside it.
    yield from _first_line(own if views[-1].effect == Effect.HEALTHY else views[-1], context, fault)
    first = next((view for view in reversed(views) if any(problem_texts(view))), None)
    if elsewhere and context.is_no_member and elsewhere.health.writes is not False:
        # The members only miss a voter. This sidecar knows why, and its failed writes follow from that.
        yield from _problems(replace(own, failed_writes=None, unknown=""), context, facts)
        yield from _of_other_sidecar(elsewhere, context, None)
    else:
        if elsewhere:
            yield from _of_other_sidecar(elsewhere, context, facts)
            yield "This sidecar reports:"
        yield from _problems(own, context, facts if first is own else None)
    has_problem = any(view.checks or view.confirming or view.suspected for view in views)
    recent = (
        [] if is_brief and has_problem else [each for each in past if (each.check, each.peer) not in present]
    )
    for event in recent[:_PAST_PROBLEMS]:
        # Say "ended" only if that is certain. A sidecar also drops a problem when it loses sight of the
        # cluster, or when another problem hides the first one.
        word = "last seen" if event.replaced_by or own.unknown or has_problem else "ended"
        yield Paragraph(f"{word} {duration(max(now - event.at, 0))} ago: {event.text}")
    yield from () if first else facts
    peers = {peer for _, peer in present} or {each.peer for each in past}
    others = (each for each in context.members if not each.own)
    affected = [each for each in others if each.id in peers or each.judged_state in DOWN]
    if context.namespace:
        steps = [each.action for view in views for each in view.checks]
        yield from pod.describe_commands(affected, context.namespace, steps)
        yield from pod.new_pod(socket.gethostname(), context.namespace, now)
    elif hosts := [each.name for each in affected]:
        yield for_system(
            f"To see what happened to {listed(hosts)}, run sudo raft-exporter doctor there.", system
        )


def _first_line(health: HealthView, context: ClusterContext, fault: str) -> Iterator[RenderableType]:
    """Yield the effect on the cluster. If that is unknown, what is known leads instead."""
    is_unknown = health.effect == Effect.UNKNOWN or (not health.effect and health.status == UNKNOWN)
    problems = (each for view in context.healths for each in (*view.checks, *view.confirming))
    if not is_unknown or health.suspected or (health.alone and health.failed_writes):
        yield EffectLine(health)
    elif context.is_removed or context.is_no_member:
        yield Paragraph("! This server is not in the cluster", _FAULT)
    elif fault:
        yield Paragraph(f"! {fault}", _FAULT)
    elif all(each.check in _DOUBTS for each in problems):
        yield EffectLine(health)


def _of_other_sidecar(
    other: OtherSidecar, context: ClusterContext, facts: Sequence[RenderableType] | None
) -> Iterator[RenderableType]:
    yield f"This sidecar can't judge the cluster. {other.name}'s sidecar reports:"
    yield from _problems(other.health, context, facts) if any(problem_texts(other.health)) else ["no problem"]


def _lost_data(
    context: ClusterContext, facts: Sequence[RenderableType], fault: str
) -> Iterator[RenderableType]:
    """Yield only the problem of the lost data. The steps of the others can destroy what is left."""
    health = next(filter(data_losses, context.healths))
    yield from _first_line(health, context, fault)
    yield from _problems(HealthView(health.status, tuple(data_losses(health))), context, facts)


def _problems(
    health: HealthView, context: ClusterContext, facts: Sequence[RenderableType] | None
) -> list[RenderableType]:
    """Return the problems with their steps. The ``facts`` stand between the first problem and its step.

    ``facts`` is None if other problems come before these.
    """
    health = _outage_once(health)
    if context.own_names:
        others = {each.name for each in context.members if not each.own}
        health = without_self_references(health, context.own_names - others, others)
    if facts is None:
        return [*problems(health)]
    parts = [*problems(health, sets_first_step_apart=not context.caution)]
    has_step = any(each.step for each in islice(problem_texts(health), 1))
    title: list[RenderableType] = ["First step:"] if context.caution or (facts and has_step) else []
    if context.caution:
        title += [Paragraph(context.caution, indented=True), *(["After that:"] if has_step else [])]
    return [*parts[:1], *facts, *title, *parts[1:]]


def _outage_once(health: HealthView) -> HealthView:
    """Leave out the failed write probes and the slow writes, if a problem says that writes are blocked."""
    if health.writes is not False or not any(each.check in ABOUT_WRITES for each in health.checks):
        return health
    checks = tuple(each for each in health.checks if each.check != COMMIT_SLOW.name)
    return replace(health, failed_writes=None, checks=checks)


def process_state(process: ServerProcess | None, now: float) -> Iterator[str]:
    """Yield a line if the server's process is paused, or does not listen on a port yet.

    A start that has taken long gets a line from ``process_lines.py`` instead.
    """
    if process and process.is_paused:
        yield f"The server process is paused. To resume it: kill -CONT {process.folder.name}"
    elif process and process.listens is False and now - process.started_at < LONG_START:
        yield (
            f"The server process has run for {duration(now - process.started_at)}, and does not listen yet. "
            "If it is loading its data, a restart makes it start over."
        )


def changes_section(changes: Sequence[Change], unread: Sequence[str]) -> Iterator[RenderableType]:
    """Yield the section "What has changed" of ``doctor``, with a note about what it could not read."""
    if changes or unread:
        yield "What has changed:"
    for change in changes:
        yield Paragraph(
            f"{'now' if change.at == NOW else short_time(change.at):14}  {change.text}", indented=True
        )
    if unread:
        yield Paragraph(f"Can't read {listed([*dict.fromkeys(unread)])}.", "dim", indented=True)
