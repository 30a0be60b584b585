"""Turns the changes of a host into facts, and prints the strongest facts for ``doctor``."""

from collections.abc import Iterator, Sequence

from rich.console import RenderableType

from raft_exporter.cli.diagnosis.host import EDITED
from raft_exporter.cli.diagnosis.restarts import GAVE_UP, OOM_KILL, STARTED
from raft_exporter.views.changes import NOW, Change
from raft_exporter.views.host_facts import Fact, FactKind
from raft_exporter.views.terminal.problems import Paragraph
from raft_exporter.views.times import short_time


def facts_of(changes: Sequence[Change], now: float) -> Iterator[Fact]:
    """Yield a fact for each change of the host. A start is none: the stop or the boot before it says more."""
    for change in changes:
        at, text = change.at, change.text
        if at == NOW:
            yield Fact(FactKind.STATE, text, now, now)
        elif change.is_fault:
            yield Fact(FactKind.EXIT, text, at, at, rank={OOM_KILL: 0, GAVE_UP: 2}.get(text, 1))
        elif not text.startswith(STARTED):
            rank = 0 if change.is_major else 1 if text.endswith(EDITED) else 2
            yield Fact(FactKind.CHANGE, text, at, at, rank=rank)


def facts_section(facts: Sequence[Fact]) -> list[RenderableType]:
    """Return the lines that ``doctor`` prints below the problem. There are none without a fact."""
    times = ("now" if each.kind is FactKind.STATE else short_time(each.first) for each in facts)
    lines = (
        Paragraph(f"{when:14}  {each.words}", "bold", indented=True)
        for when, each in zip(times, facts, strict=True)
    )
    return ["Found on this host:", *lines] if facts else []
