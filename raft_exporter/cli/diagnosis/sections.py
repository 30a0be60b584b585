"""The first three parts of the output of ``doctor``: the answer, the changes, and the log."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from rich.console import RenderableType
from rich.styled import Styled

from raft_exporter.cli.diagnosis.context import ClusterContext
from raft_exporter.cli.diagnosis.log_lines import ServerLog
from raft_exporter.cli.diagnosis.service import ServerProcess
from raft_exporter.cluster.names import listed
from raft_exporter.cluster.states import DOWN
from raft_exporter.health.inputs.templates import for_system
from raft_exporter.views.changes import NOW, Change, past_problems
from raft_exporter.views.terminal.problems import EffectLine, Paragraph, problems
from raft_exporter.views.times import duration, short_time

_PAST_PROBLEMS: Final = 3


def answer(context: ClusterContext, system: str, now: float) -> Iterator[RenderableType]:
    """Yield the effect, the present and the recent problems, and the hosts to look at."""
    health, past = context.health, past_problems(context.events or (), now)
    present = {(each.check, each.peer) for each in (*health.checks, *health.confirming, *health.ending)}
    yield EffectLine(health)
    yield from problems(health)
    for event in [each for each in past if (each.check, each.peer) not in present][:_PAST_PROBLEMS]:
        yield Paragraph(f"ended {duration(max(now - event.at, 0))} ago: {event.text}")
    peers = {peer for _, peer in present} or {each.peer for each in past}
    others = (each for each in context.members if not each.own)
    if hosts := [each.name for each in others if each.id in peers or each.judged_state in DOWN]:
        yield for_system(f"To see what happened to {listed(hosts)}, run raft-exporter doctor there.", system)


def process_state(process: ServerProcess | None, now: float) -> Iterator[RenderableType]:
    """Yield what is unusual about the process."""
    if process and process.is_paused:
        yield Paragraph(
            f"The server process is paused. To resume it: kill -CONT {process.folder.name}", "bold"
        )
    elif process and process.listens is False:
        yield Paragraph(
            f"On this host, the server process has run for {duration(now - process.started_at)}, and does "
            "not listen yet. If it is loading its data, a restart makes it start over.",
            "bold",
        )


def changes_section(changes: Sequence[Change], unread: Sequence[str]) -> Iterator[RenderableType]:
    """Yield the changes, and what can't be read."""
    if changes or unread:
        yield Styled("What has changed:", "bold")
    for change in changes:
        yield Paragraph(
            f"{'now' if change.at == NOW else short_time(change.at):14}  {change.text}", indented=True
        )
    if unread:
        yield Paragraph(f"Can't read {listed([*dict.fromkeys(unread)])}.", "dim", indented=True)


def log_section(log: ServerLog, *, has_problem: bool) -> Iterator[RenderableType]:
    """Yield the excerpt of a log that has lines."""
    crash, last, before_restart, frequent = log.excerpt
    written = f", last written at {short_time(last[-1].at)}" if last[-1].at else ""
    yield Styled(f"The end of the server log ({log.source}){written}.", "bold")
    if not has_problem:
        yield "Even a healthy server logs some errors."
    if log.timed_out:
        yield "Reading it timed out, so lines or a crash can be missing."
    yield Styled("It can contain secrets. To share this output, add --no-log.", "bold")
    if crash:
        yield f"The last crash{f', at {short_time(crash.at)}' if crash.at else ''}:"
        yield f"  {crash.text}"
    parts = {
        "Before the last start:": [line.text for line in before_restart if line != crash],
        "The last different lines:": [line.text for line in last],
        "Other recent errors and warnings:": [f"{count}x {line.text}" for line, count in frequent],
    }
    for title, lines in parts.items():
        if lines:
            yield title
            yield from (f"  {line}" for line in lines)
