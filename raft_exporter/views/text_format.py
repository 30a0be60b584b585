"""Writes metrics in the Prometheus text format and in OpenMetrics.

prometheus-client does the same, but needs five to eight times as much CPU for a scrape.
"""

from collections.abc import Iterable
from functools import lru_cache
from itertools import accumulate
from typing import Final, NamedTuple, TypeAlias

from raft_exporter.cluster.histogram import BOUNDS, Histogram
from raft_exporter.views.metrics import Metric, MetricType

CONTENT_TYPE: Final = "text/plain; version=0.0.4; charset=utf-8"
OPENMETRICS: Final = "application/openmetrics-text"
OPENMETRICS_CONTENT_TYPE: Final = f"{OPENMETRICS}; version=1.0.0; charset=utf-8"


class Buckets(NamedTuple):
    """A histogram, and the upper bounds of the buckets to export. Each exported bucket adds one series."""

    histogram: Histogram
    bounds: tuple[float, ...]


_Labels: TypeAlias = tuple[str, ...]
Sample: TypeAlias = tuple[_Labels, float | Buckets | None]
"""The label values and the value of a series. None is an unknown value."""
Family: TypeAlias = tuple[Metric, Iterable[Sample]]
_Row: TypeAlias = tuple[_Labels, tuple[float, ...] | None]
"""The label values of a sample, and its bounds if it is a histogram."""

_POSITIONS: Final = {bound: position for position, bound in enumerate(BOUNDS)}


def render(families: Iterable[Family], *, openmetrics: bool = False) -> str:
    """Return the text of all metric families."""
    layout: list[Metric | _Row] = []
    numbers: list[float | str] = []
    for metric, samples in families:
        layout.append(metric)
        for labels, value in samples:
            if isinstance(value, Buckets):
                layout.append((labels, value.bounds))
                numbers += _numbers(*value)
            else:
                layout.append((labels, None))
                numbers.append("NaN" if value is None else value + 0)  # True becomes 1
    return _template(tuple(layout), openmetrics) % tuple(numbers)


@lru_cache(maxsize=2)
def _template(layout: tuple[Metric | _Row, ...], openmetrics: bool) -> str:
    """Return the text of a scrape, with ``%s`` in place of each value.

    ``layout`` has each metric, followed by a row for each of its samples. The result is cached, because most
    scrapes have the same series.
    """
    lines = []
    for each in layout:
        if isinstance(each, Metric):
            metric = each
            lines.append(_header(metric, openmetrics).replace("%", "%%"))
        else:
            lines += [f"{series.replace('%', '%%')} %s\n" for series in _all_series(metric, *each)]
    return "".join(lines) + ("# EOF\n" if openmetrics else "")


def _header(metric: Metric, openmetrics: bool) -> str:
    name, kind, text = metric.name, str(metric.kind), metric.help.replace("\\", r"\\").replace("\n", r"\n")
    if openmetrics:
        name, text = metric.family, text.replace('"', r"\"")
    elif metric.kind is MetricType.INFO:
        kind = "gauge"
    return f"# HELP {name} {text}\n# TYPE {name} {kind}\n"


def _numbers(histogram: Histogram, bounds: tuple[float, ...]) -> tuple[float, ...]:
    """Return the values of the buckets, of +Inf, of ``_count`` and of ``_sum``."""
    counts = list(accumulate(histogram.buckets))
    return (*[counts[_POSITIONS[bound]] for bound in bounds], counts[-1], counts[-1], histogram.total)


def _series(name: str, names: tuple[str, ...], labels: _Labels) -> str:
    """Return the name and the labels of a series."""
    if not names:
        return name
    pairs = ",".join(f'{each}="{value}"' for each, value in zip(names, map(_escape, labels), strict=True))
    return f"{name}{{{pairs}}}"


def _all_series(metric: Metric, labels: _Labels, bounds: tuple[float, ...] | None) -> list[str]:
    """Return the series of one sample. A histogram has several."""
    name, names = metric.name, metric.labels
    if bounds is None:
        return [_series(name, names, labels)]
    buckets = [_series(f"{name}_bucket", (*names, "le"), (*labels, str(le))) for le in (*bounds, "+Inf")]
    return [*buckets, _series(f"{name}_count", names, labels), _series(f"{name}_sum", names, labels)]


def _escape(value: str) -> str:
    return value.replace("\\", r"\\").replace("\n", r"\n").replace('"', r"\"")
