"""Writes metrics in the Prometheus text format and in OpenMetrics.

prometheus-client does the same, but needs five to eight times as much CPU for a scrape.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache
from itertools import accumulate
from operator import itemgetter
from typing import Final, TypeAlias

from raft_exporter.cluster.histogram import BOUNDS, Histogram
from raft_exporter.views.metrics import Kind, Metric

CONTENT_TYPE: Final = "text/plain; version=0.0.4; charset=utf-8"
OPENMETRICS: Final = "application/openmetrics-text"
OPENMETRICS_CONTENT_TYPE: Final = f"{OPENMETRICS}; version=1.0.0; charset=utf-8"

Sample: TypeAlias = tuple[tuple[str, ...], float | Histogram | None]
"""The label values and the value of a series. None is an unknown value."""
Family: TypeAlias = tuple[Metric, Iterable[Sample]]

_BOUNDS: Final = (0.001, 0.005, 0.025, 0.1, 0.5, 2.5)
"""The upper bounds of the buckets, which are some of a histogram's. Each one costs a series per member."""
_COUNTS: Final = itemgetter(*map(BOUNDS.index, _BOUNDS), -1, -1)
"""Selects the cumulative counts of these buckets, of +Inf, and of all values."""
_LE: Final = (*map(str, _BOUNDS), "+Inf")


def render(families: Iterable[Family], *, openmetrics: bool = False) -> str:
    """Return the text of all metric families."""
    lines: list[str] = []
    for metric, samples in families:
        lines.append(_header(metric, openmetrics))
        if not (found := list(samples)):
            continue
        labels, values = zip(*found, strict=True)
        numbers: list[object]
        if metric.kind is Kind.HISTOGRAM:
            numbers = [number for each in values for number in _numbers(each)]
        else:
            numbers = ["NaN" if each is None else each + 0 for each in values]
        lines.append(_template(metric, labels) % tuple(numbers))
    if openmetrics:
        lines.append("# EOF\n")
    return "".join(lines)


@lru_cache(maxsize=1 << 10)
def _header(metric: Metric, openmetrics: bool) -> str:
    name, kind, text = metric.name, str(metric.kind), metric.help.replace("\\", r"\\").replace("\n", r"\n")
    if openmetrics:
        name, text = metric.family, text.replace('"', r"\"")
    elif metric.kind is Kind.INFO:
        kind = "gauge"
    return f"# HELP {name} {text}\n# TYPE {name} {kind}\n"


@lru_cache(maxsize=1 << 8)
def _template(metric: Metric, labels: tuple[tuple[str, ...], ...]) -> str:
    """Return the lines of a family with ``%s`` for each value. Most are the same in the next scrape."""
    if metric.kind is Kind.HISTOGRAM:
        series = [line for each in labels for line in _histogram_series(metric.name, metric.labels, each)]
    else:
        series = [_series(metric.name, metric.labels, each) for each in labels]
    return "".join(f"{each.replace('%', '%%')} %s\n" for each in series)


def _numbers(histogram: Histogram) -> tuple[float, ...]:
    return (*_COUNTS(list(accumulate(histogram.buckets))), histogram.total)


def _series(name: str, names: tuple[str, ...], labels: tuple[str, ...]) -> str:
    """Return the name and the labels of a series."""
    if not names:
        return name
    pairs = ",".join(f'{each}="{value}"' for each, value in zip(names, map(_escape, labels), strict=True))
    return f"{name}{{{pairs}}}"


def _histogram_series(name: str, names: tuple[str, ...], labels: tuple[str, ...]) -> tuple[str, ...]:
    buckets = [_series(f"{name}_bucket", (*names, "le"), (*labels, bound)) for bound in _LE]
    return (*buckets, _series(f"{name}_count", names, labels), _series(f"{name}_sum", names, labels))


def _escape(value: str) -> str:
    return value.replace("\\", r"\\").replace("\n", r"\n").replace('"', r"\"")
