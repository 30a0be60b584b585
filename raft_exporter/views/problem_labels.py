"""The texts of problems as label values. Each new text is a new series, so they are short and steady."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterable
from typing import Final

from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alerts import Alert
from raft_exporter.health.checks.check import Key, Problem
from raft_exporter.views.text_format import Sample

_LENGTH: Final = 200
"""In characters. A label value above the limit of a scrape job fails the whole scrape."""
_STEADY: Final = 600.0
"""Seconds for which a text stays if only its figures change."""
_FIGURE: Final = re.compile(r"(?<![^\s(])\d+(?:\.\d+)?(?=[.,)]?(?:\s|\Z))")
"""A separate number, such as the 2 in "2 of 3", but not in vault-2 or in an address."""


class ProblemLabels:
    """Makes the samples of ``raft_cluster_check_cause`` and ``raft_cluster_alert``."""

    def __init__(self, state: ClusterState) -> None:
        self._state = state
        self._causes, self._alerts = _SteadyTexts(state), _SteadyTexts(state)

    def causes(self, problems: Iterable[Problem], now: float) -> list[Sample]:
        """Return a sample for each problem with a known cause, or with details in its summary."""
        details, steps = {}, {}
        for each in problems:
            usual = each.check.summary.format(
                member=self._state.names().get(each.peer, each.peer) or "this node"
            )
            if (text := each.summary.removeprefix(usual).strip()) or each.cause:
                details[each.key], steps[each.key] = text, each.cause.name if each.cause else ""
        return [((*key, text, steps[key]), 1) for key, text in self._causes.of(details, now).items()]

    def alerts(self, alerts: list[Alert], now: float) -> list[Sample]:
        """Return a sample for each problem of the verdict."""
        texts = self._alerts.of({each.key: each.summary for each in alerts}, now)
        samples: list[Sample] = []
        for each in alerts:
            step, *rest = textwrap.wrap(each.step, _LENGTH, break_on_hyphens=False)
            cause = each.cause.name if each.cause else ""
            samples.append(
                ((*each.key, _short(each.name), cause, texts[each.key], step, _short(" ".join(rest))), 1)
            )
        return samples


class _SteadyTexts:
    """Keeps the text of each problem for a while, if only its figures change."""

    def __init__(self, state: ClusterState) -> None:
        self._state = state
        self._shown: dict[tuple[Key, str], tuple[str, float]] = {}

    def of(self, texts: dict[Key, str], now: float) -> dict[Key, str]:
        before, self._shown = self._shown, {}
        names = set(self._state.names().values()) if texts else set()  # a name can be a number
        for key, text in texts.items():
            form = key, _FIGURE.sub(lambda found: found[0] if found[0] in names else "", text)
            known, at = before.get(form, ("", NEVER))
            self._shown[form] = (known, at) if now - at < _STEADY else (_short(text), now)
        return {key: text for (key, _), (text, _) in self._shown.items()}


def _short(text: str) -> str:
    return text if len(text) <= _LENGTH else f"{text[: _LENGTH - 3]}..."
