"""Prepares the texts of problems for use as label values.

Each new label value starts a new series in Prometheus. So the texts are kept short, and change rarely.
"""

import re
from collections.abc import Callable, Iterable
from typing import Final

from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alerts.open_alerts import Labels
from raft_exporter.health.alerts.series import LABEL_LENGTH, AlertSeries
from raft_exporter.views.text_format import Sample

LOOKBACK: Final = 300.0
"""Seconds for which Prometheus keeps using the last value of a series that has no staleness marker.

That marker is missing if the series ended while Prometheus was restarting.
"""
_STEADY: Final = 600.0
"""Seconds for which the exported text of a problem stays the same if only the numbers in it change."""
_FIGURE: Final = re.compile(
    r"(?<![^\s(])(?!(?:\d+ of (?:its )?)?\d+ voters)(?<!voters, and has )\d+(?:\.\d+)?(?=[.,)]?(?:\s|\Z))"
)
"""Matches a number that can change in a text, such as the 2 in "2 GiB".

It does not match a number in a name such as vault-2 or in an address, or a count of voters.
"""


class SteadyTexts:
    """Keeps the exported text of each problem the same for a while, if only the numbers in it change.

    Each new label value would start a new series in Prometheus.
    """

    def __init__(self, state: ClusterState) -> None:
        self._state = state
        self._shown: dict[tuple[Labels, str], tuple[str, float]] = {}

    def of(self, texts: dict[Labels, str], now: float) -> dict[Labels, str]:
        """Return the problems' ``texts``, shortened to fit into label values.

        If only the numbers in a text change, such as "2 GiB" to "3 GiB", the earlier text is returned until
        it is ``_STEADY`` seconds old at the time ``now``.
        """
        before, self._shown = self._shown, {}
        # The texts are compared without their numbers. But a number that is a member's name stays in the
        # text, because a text about another member is a real change.
        names = set(self._state.names().values()) if texts else set()
        for key, text in texts.items():
            form = key, _FIGURE.sub(lambda found: found[0] if found[0] in names else "", text)
            shown, at = before.get(form, ("", NEVER))
            self._shown[form] = (shown, at) if now - at < _STEADY else (short(text), now)
        return {key: text for (key, _), (text, _) in self._shown.items()}


class EndedSeries:
    """Keeps exporting a series with the value 0 for ``LOOKBACK`` seconds after it has ended.

    Its alert then ends in time, even if Prometheus was restarting when the series disappeared.
    """

    def __init__(self) -> None:
        self._active_at: dict[tuple[str, ...], float] = {}

    def keep(self, wanted: Callable[[tuple[str, ...]], bool]) -> None:
        """Keep only the series whose label values ``wanted`` accepts. The others get no 0 when they end."""
        self._active_at = {labels: at for labels, at in self._active_at.items() if wanted(labels)}

    def added_to(self, samples: Iterable[Sample], now: float) -> list[Sample]:
        """Return the samples of a scrape, plus a 0 for each series that has ended lately."""
        values = dict(samples)
        active_at = self._active_at | {labels: now for labels, value in values.items() if value}
        self._active_at = {labels: at for labels, at in active_at.items() if now - at < LOOKBACK}
        return [(labels, values.get(labels, 0)) for labels in dict.fromkeys([*values, *self._active_at])]


def missing_label(series: AlertSeries) -> str:
    """Return the value of the label that lists the ids of the missing voters.

    Alertmanager identifies an alert by its labels. So if n3 is missing instead of n2, that is a new alert,
    and a new notification is sent.
    """
    return short(",".join(series.missing))


def worsened_label(series: AlertSeries) -> str:
    """Return the value of the label that tells a page from the earlier one, whose effect was milder."""
    return "true" if series.worsened else ""


def short(text: str) -> str:
    """Return a text that fits into a label."""
    return text if len(text) <= LABEL_LENGTH else f"{text[: LABEL_LENGTH - 3]}..."
