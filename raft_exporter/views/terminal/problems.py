"""Problems in the terminal, wrapped at its width."""

import re
import textwrap
from collections.abc import Iterator
from typing import Final

from rich.console import Console, ConsoleOptions, RenderResult
from rich.text import Text

from raft_exporter.health.checks.check import Severity
from raft_exporter.health.texts.pod_command import BEFORE_COMMAND
from raft_exporter.health.verdict.effect import EFFECT_LABELS, Effect
from raft_exporter.views.api_types import HealthView
from raft_exporter.views.colours import EFFECT_COLOURS
from raft_exporter.views.problems import MEASURED, MUTED, SUSPECTED, ProblemText, problem_texts
from raft_exporter.views.terminal.plain_text import plain

_STYLES: Final = {
    Severity.CRITICAL: "bold",
    Severity.WARNING: "yellow",
    "confirming": "yellow",
    "unknown": "yellow",
    "stopping": "bold yellow",
    "solved": "green",
    "ended": "yellow",
    MUTED: "dim",
    SUSPECTED: "bold red",
    MEASURED: "bold red",
}
_INDENT: Final = "  "
_LATER: Final = re.compile(r"(?<=\.) (?=(?:Then|Next|Later|After|Only then|As a last|Without a)\b)")
"""The place before a sentence of the advice that is no longer its first step."""


class Paragraph:
    """A text that is wrapped with a hanging indent. With ``indented``, the first line is indented too."""

    def __init__(self, text: str, style: str = "", *, indented: bool = False) -> None:
        self._text = text
        self._style = style
        self._indented = indented

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Render with the width of the console. In a pipe, the text stays one line."""
        text = Text(plain(self._text, options.encoding), self._style)
        width = options.max_width - len(_INDENT)
        lines = [text] if options.no_wrap else text.wrap(console, max(width, 1))
        for number, line in enumerate(lines):
            yield Text.assemble(_INDENT if number or self._indented else "", line)


class ShellCommand:
    """An indented command that can be pasted. If it needs several lines, they end with a backslash."""

    def __init__(self, command: str) -> None:
        self._command = command

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Render with the width of the console. In a pipe, the command stays one line."""
        command = plain(self._command, options.encoding)
        width = len(command) if options.no_wrap else max(options.max_width - len(_INDENT) - 2, 1)
        lines = textwrap.wrap(command, width, break_long_words=False, break_on_hyphens=False)
        yield Text(_INDENT + f" \\\n{_INDENT}".join(lines))


class RelatedProblems:
    """The paragraph "Also:", with the other problems of an incident."""

    def __init__(self, problem: ProblemText) -> None:
        self._problem = problem

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Render the paragraph. A terminal gets no repetitions. A pipe gets each problem, for scripts."""
        if text := self._problem.news if options.is_terminal else self._problem.related:
            yield Paragraph(text, "dim", indented=True)


class EffectLine:
    """The line that sums up the cluster, such as "✓ Healthy", in the colour of that effect.

    The line is left out if the effect is not one that this command knows.
    """

    def __init__(self, health: HealthView) -> None:
        self._effect, self._label = health.effect, EFFECT_LABELS.get(health.effect)
        if health.alone and (failed := health.failed_writes):
            self._effect, self._label = Effect.WRITES_BLOCKED, f"✕ Writes through {failed.through} fail"
        elif health.suspected:
            self._effect, self._label = Effect.AT_RISK, "? Writes may be blocked"

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Render the line. Without Unicode, it has no symbol."""
        if label := self._label:
            ink = "#FFFFFF" if self._effect in {Effect.WRITES_BLOCKED, Effect.HEALTHY} else "#000000"
            text = label.partition(" ")[2] if options.ascii_only else label
            yield Text.assemble(
                (plain(text, options.encoding), f"bold {ink} on {EFFECT_COLOURS[self._effect]}")
            )


def first_and_later(advice: str) -> tuple[str, str]:
    """Split an advice into its first step and the rest, such as "Unseal n3." and "Then read its log."."""
    first, *later = _LATER.split(advice, maxsplit=1)
    return first, "".join(later)


def problems(
    health: HealthView, *, verdict: str = "", sets_first_step_apart: bool = False
) -> Iterator[Paragraph | ShellCommand | RelatedProblems]:
    """Yield a paragraph for each incident, followed by the advice on what to do. Only an outage is red.

    Each paragraph begins with a label (its stage), such as "warning:". If the caller has already printed such
    a word, it passes the word as ``verdict``, and paragraphs of that stage get no label. A problem whose
    members may only be restarting then loses its label "waiting:" too, but its text still says "may be a
    restart".

    With ``sets_first_step_apart``, the later steps of the first advice get a paragraph of their own.
    """
    styles = _STYLES | ({Severity.CRITICAL: "bold red"} if health.writes is False else {})
    for number, each in enumerate(problem_texts(health)):
        stage, style = ("waiting", "") if each.waits else (each.stage, styles[each.stage])
        yield Paragraph(each.text if each.stage == verdict else f"{stage}: {each.text}", style)
        step, _, command = each.step.partition(BEFORE_COMMAND)
        advice = f"{step} Run:" if command else step
        first, later = first_and_later(advice) if sets_first_step_apart and not number else (advice, "")
        if first:
            yield Paragraph(first, indented=True)
        if later:
            yield Paragraph(later)
        if command:
            yield ShellCommand(command)
        if each.parts:
            yield RelatedProblems(each)
