"""The texts of the problems, as labels that a query adds. They are those of the alerts.

Value mappings can't do this: Grafana sizes a wrapped row by the value, not by the text that it shows.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final, NamedTuple

import yaml

from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Severity

NO_PROBLEM: Final = "no_problem"
CANNOT_TELL: Final = "cannot_tell"
NO_ANSWER: Final = "no_answer"
ABANDONED: Final = "abandoned"
"""The label ``step`` of a member without which the cluster was recovered."""
ENDING: Final = "ending"
"""The label ``step`` of an alert that fires although its problem is not reported."""

_RULES: Final = Path(__file__).parents[1] / "rules" / "raft.rules.in"
_TEMPLATE: Final = re.compile(r"\{\{ range.*|\{\{.*?\}\} ")
_MEMBER: Final = "$1"
_SOLVED: Final = {
    "RaftNoReporters": "No sidecar answered Prometheus.",
    "RaftExporterDown": f"The sidecar of {_MEMBER} did not answer Prometheus.",
}


class Problem(NamedTuple):
    """A kind of row. ``name`` is its label ``check``, and ``section`` its anchor in the runbook."""

    name: str
    section: str
    severity: str
    summary: str
    step: str
    solved: str = ""
    """The summary while only its alert remains, which is for ``keep_minutes``."""
    keep_minutes: int = 0


def _other_alerts() -> Iterator[Problem]:
    """Yield the alerts that are no health checks, and that send a notification."""
    for group in yaml.safe_load(_RULES.read_text(encoding="utf-8"))["groups"]:
        for rule in group["rules"]:
            if rule.get("severity") in set(Severity):
                summary, step = (
                    _TEMPLATE.sub("", rule[key]).replace("MEMBER", _MEMBER)
                    for key in ("summary", "description")
                )
                name, keep = rule["alert"], int(rule.get("keep_firing_for", "0m").removesuffix("m"))
                yield Problem(
                    name, name.lower(), rule["severity"], summary, step, _SOLVED.get(name, ""), keep
                )


PROBLEMS: Final = (
    *(
        Problem(
            check.name,
            check.alert.lower(),
            check.severity,
            check.headline.format(member=_MEMBER),
            check.step(None, _MEMBER),
            check.solved.format(member=_MEMBER),
            check.keep_minutes,
        )
        for check in CHECKS
    ),
    *_other_alerts(),
    Problem(NO_PROBLEM, "alerts", "ok", "No problems.", ""),
    Problem(
        CANNOT_TELL,
        "raftstateunknown",
        "unknown",
        "The sidecars can't tell whether the cluster accepts writes.",
        "If this lasts longer than an election, run raft-exporter health on a host of the cluster.",
    ),
    Problem(
        NO_ANSWER,
        "raftnoreporters",
        "unknown",
        "No selected sidecar with a vote answers.",
        "Check the variables of the dashboard, and the targets of Prometheus.",
    ),
)


def _steps() -> Iterator[tuple[str, str]]:
    """Yield each first step with a pattern for ``check/step``. The general ones come first."""
    yield from ((f"{each.name}/[^/]*", each.step) for each in PROBLEMS)
    for check in CHECKS:
        yield from ((f"{check.name}/{cause.name}", check.step(cause, _MEMBER)) for cause in check.causes)
        if check.abandoned_action:
            yield f"{check.name}/{ABANDONED}", check.step(None, _MEMBER, abandoned=True)
    for each in PROBLEMS:
        if each.solved:
            wait = f"If the sidecars answer, wait: the alert ends within {each.keep_minutes} min."
            yield f"{each.name}/{ENDING}", wait


_OWN_SUMMARIES: Final = {
    f"{check.name}/{cause.name}": cause.summary.format(member=_MEMBER)
    for check in CHECKS
    for cause in check.causes
    if cause.summary
}


def _summaries() -> Iterator[tuple[str, str]]:
    """Yield each summary in the same way."""
    yield from ((f"{each.name}/[^/]*", each.summary) for each in PROBLEMS)
    yield from _OWN_SUMMARIES.items()
    yield from (
        (f"{each.name}/{ENDING}", f"{each.solved} Its alert still fires.") for each in PROBLEMS if each.solved
    )


def _set(expression: str, target: str, source: str, texts: Iterable[tuple[str, str]], rest: str = "") -> str:
    """Set a label to the text whose pattern matches the label ``source``, up to its ``rest``."""
    patterns: dict[str, list[str]] = {}
    for pattern, text in texts:
        # The last match counts, so a text moves to the place of its last pattern.
        patterns[text] = [*patterns.pop(text, []), pattern]
    for text, each in patterns.items():
        expression = (
            f'label_replace({expression}, "{target}", "{text}", "{source}", "(?:{"|".join(each)}){rest}")'
        )
    return expression


def classified(rows: str) -> str:
    """Add the labels ``severity`` and ``runbook`` to series with ``check``."""
    rows = _set(rows, "severity", "check", ((each.name, each.severity) for each in PROBLEMS))
    return _set(rows, "runbook", "check", ((each.name, each.section) for each in PROBLEMS))


def described(rows: str) -> str:
    """Add the whole text as ``problem`` to series with ``check``, ``step``, ``member`` and ``cause``."""
    rows = f'label_join({rows}, "key", "/", "check", "step", "member")'
    rows = _set(rows, "advice", "key", _steps(), "/(.*)")
    rows = _set(rows, "problem", "key", _summaries(), "/(.*)")
    # These causes repeat the summary. That of no_leader is about the node of one sidecar.
    rows = _set(rows, "cause", "key", ((each, "") for each in (*_OWN_SUMMARIES, "no_leader/[^/]*")), "/.*")
    rows = f'label_replace({rows}, "problem", "", "cause", ".+ is (offline|recovering): .+")'
    rows = f'label_join({rows}, "problem", " ", "problem", "cause")'
    rows = f'label_replace({rows}, "problem", "$1", "problem", " *(.*?) *")'
    # One column: Grafana measures only one wrapped cell of a row, and cuts off the others.
    rows = rf'label_replace({rows}, "advice", "\nFirst step: $1", "advice", "(.+)")'
    return f'label_join({rows}, "problem", "", "problem", "advice")'
