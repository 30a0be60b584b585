"""The texts of problems as label values. Each new text is a new series, so they are short and steady."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import Final

from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alerts.notifications import what_is_wrong
from raft_exporter.health.alerts.prometheus_series import LABEL_LENGTH
from raft_exporter.health.checks.check import Key
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.templates import TemplateContext
from raft_exporter.health.problems.problem import Problem
from raft_exporter.views.text_format import Sample

LOOKBACK: Final = 300.0
"""Seconds for which Prometheus uses the last value of a series that ended while it restarted."""
_STEADY: Final = 600.0
"""Seconds for which a text stays if only its figures change."""
_FIGURE: Final = re.compile(
    r"(?<![^\s(])(?!(?:\d+ of (?:its )?)?\d+ voters)(?<!voters, and has )\d+(?:\.\d+)?(?=[.,)]?(?:\s|\Z))"
)
"""A separate number, such as the 2 in "2 GiB". Not in vault-2 or in an address, and not a count of voters."""


class SteadyTexts:
    """Keeps the text of each problem for a while, if only its figures change."""

    def __init__(self, state: ClusterState) -> None:
        self._state = state
        self._shown: dict[tuple[Key, str], tuple[str, float]] = {}
        self._causes: dict[tuple[object, ...], str] = {}
        """The causes of the last scrape in words. Wording them again would be a fifth of its cost."""

    def of(self, texts: dict[Key, str], now: float) -> dict[Key, str]:
        """Return the texts to export at the observed time ``now``."""
        before, self._shown = self._shown, {}
        names = set(self._state.names().values()) if texts else set()  # a name can be a number
        for key, text in texts.items():
            form = key, _FIGURE.sub(lambda found: found[0] if found[0] in names else "", text)
            known, at = before.get(form, ("", NEVER))
            self._shown[form] = (known, at) if now - at < _STEADY else (short(text), now)
        return {key: text for (key, _), (text, _) in self._shown.items()}

    def causes(self, problems: Iterable[Problem], sidecar: SidecarStatus, now: float) -> list[Sample]:
        """Return a sample for each problem with a known cause, or with details."""
        details, steps = {}, {}
        worded, self._causes = self._causes, {}
        for problem in problems:
            form = problem.key, problem.cause, problem.missing, *map(self._state.name_of, problem.members)
            if form not in worded:
                about = TemplateContext.of(self._state.members, self._state.name_of, sidecar, problem.members)
                worded[form] = what_is_wrong(problem, about).removesuffix(about.text(problem.check.summary))
            cause = self._causes[form] = worded[form]
            if (text := " ".join(f"{cause} {problem.detail}".split())) or problem.cause:
                step = problem.cause.name if problem.cause else ""
                details[problem.key], steps[problem.key] = (
                    text,
                    sidecar.profile.released_steps.get(step, step),
                )
        return [((*key, text, steps[key]), 1) for key, text in self.of(details, now).items()]


class EndedSeries:
    """Adds a 0 for each series that ended lately, so that its alert ends also if Prometheus restarts."""

    def __init__(self) -> None:
        self._active_at: dict[tuple[str, ...], float] = {}

    def keep(self, wanted: Callable[[tuple[str, ...]], bool]) -> None:
        """Forget the series whose labels are not wanted."""
        self._active_at = {labels: at for labels, at in self._active_at.items() if wanted(labels)}

    def added_to(self, samples: Iterable[Sample], now: float) -> list[Sample]:
        """Return the samples of a scrape, and the zeros."""
        values = dict(samples)
        seen = self._active_at | {labels: now for labels, value in values.items() if value}
        self._active_at = {labels: at for labels, at in seen.items() if now - at < LOOKBACK}
        return [(labels, values.get(labels, 0)) for labels in dict.fromkeys([*values, *self._active_at])]


def missing_label(problem: Problem) -> str:
    """Return the label that makes the page about another missing voter a new alert."""
    return short(",".join(problem.missing_ids))


def short(text: str) -> str:
    """Return a text that fits into a label."""
    return text if len(text) <= LABEL_LENGTH else f"{text[: LABEL_LENGTH - 3]}..."
