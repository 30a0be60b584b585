"""Puts the problems from the API into words, so that all commands and the report show the same text."""

from collections.abc import Iterable, Iterator
from typing import Final

from msgspec import Struct

from raft_exporter.health.checks import ending_word
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.checks.node import NODE_ISOLATED
from raft_exporter.health.problems.folds import RELATED
from raft_exporter.health.write_sentences import have_failed
from raft_exporter.views.api_types import CheckView, HealthView
from raft_exporter.views.times import duration

MUTED: Final = "muted"
SUSPECTED: Final = "suspected"
MEASURED: Final = "measured"


class ProblemText(Struct, frozen=True):
    """One entry in a list of problems.

    An entry can also say why the status is unknown, or since when the write probes fail.

    ``stage`` is the word before the text: the severity of an active problem, or a word such as "confirming"
    or "solved". ``step`` is the advice on what to do. A problem that is still being confirmed has no advice,
    because it can end by itself.
    """

    stage: str
    text: str
    step: str = ""
    parts: tuple[CheckView, ...] = ()
    """The other problems of the same incident."""
    waits: bool = False
    """Whether the problem does not notify yet, because its members may only be restarting."""

    @property
    def related(self) -> str:
        """A sentence with all ``parts``, or an empty text."""
        return _also(self.parts)

    @property
    def news(self) -> str:
        """Like ``related``, but without the parts that only repeat ``text``."""
        return _also(part for part in self.parts if not part.repeats_cause)


def problem_texts(health: HealthView) -> Iterator[ProblemText]:
    """Yield the entries of the list of problems.

    They come in this order: failed write probes, a suspected outage, active problems, problems that are being
    confirmed, solved problems, the reason why the status is unknown, and the stops that systemd holds back.
    """
    if failed := health.failed_writes:
        yield ProblemText(MEASURED, have_failed(failed.through, duration(failed.since_seconds)))
    if outage := health.suspected:
        yield ProblemText(SUSPECTED, _text(outage, f"for {duration(outage.since_seconds)}"), outage.action)
    for check in _listed(health.checks, health):
        stage = MUTED if check.muted else check.severity
        times = f"for {duration(check.since_seconds)}{_wait(check)}"
        yield ProblemText(stage, _text(check, times), check.action, _parts(check, health), bool(_wait(check)))
    for check in _listed(health.confirming, health):
        times = f"for {duration(check.since_seconds)}, alert in {duration(_alert_in(check))}"
        yield ProblemText("confirming", _text(check, times), parts=_parts(check, health))
    for check in health.ending:
        times = f"its alert ends in {duration(check.ends_in_seconds)}"
        yield ProblemText(ending_word(check.check), f"{check.summary} ({check.check}, {times})")
    if health.unknown and not (health.unknown_check or health.suspected):
        yield ProblemText("unknown", health.unknown)
    if stops := health.held_stops:
        yield ProblemText("stopping", stops.summary, stops.action)


def _listed(checks: Iterable[CheckView], health: HealthView) -> Iterator[CheckView]:
    """Yield the problems that get an entry of their own. A suspected outage replaces ``node_isolated``."""
    replaced = NODE_ISOLATED.name if health.suspected else ""
    return (each for each in checks if not each.fold and each.check != replaced)


def _wait(check: CheckView) -> str:
    if check.muted or not check.notifies_in_seconds:
        return ""
    what = "pages" if check.severity is Severity.CRITICAL else "ticket"
    return f", may be a restart: {what} in {duration(check.notifies_in_seconds)}"


def _alert_in(check: CheckView) -> float:
    return max(check.active_in_seconds, check.notifies_in_seconds)


def _text(check: CheckView, times: str) -> str:
    """Return the title and the text of a problem's notification, with the check's name in brackets.

    ``times`` is a phrase such as "for 3m20s", which goes into the brackets too. In an old bundle, a
    problem has no title. The problem's summary and effect then replace the title and the text.
    """
    words = f"{check.title} {check.text}" if check.title else f"{check.summary} {check.effect}"
    return f"{words.strip()} ({check.check}, {times})"


def _parts(check: CheckView, health: HealthView) -> tuple[CheckView, ...]:
    parts = (each for each in (*health.checks, *health.confirming) if each.incident == check.incident)
    return tuple(each for each in parts if each.fold == RELATED)


def _also(parts: Iterable[CheckView]) -> str:
    text = " ".join(part.summary for part in parts)
    return text and f"Also: {text}"
