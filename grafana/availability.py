"""The share of time in which a cluster accepted writes, its outages, and the time that is unknown.

Each moment comes from the write probe if it can tell, and otherwise from the health checks.
"""

from typing import Final, NamedTuple

from grafana_foundation_sdk.builders.table import Panel as Table

from grafana import panels, promql, states, tables
from grafana.panels import Built, Size, Words
from grafana.promql import named, of
from grafana.tables import Column

_STEP: Final = 5
"""Seconds between two samples: the usual scrape interval."""
_FLEET_STEP: Final = 15
_DATA_POINTS: Final = 10_000
"""Keeps ``$__rate_interval`` short in a long time range. The figures are instant queries."""

_COUNTER: Final = of("raft_cluster_writes_blocked_seconds_total")
# irate() also has a value for a sidecar that has stopped. After a restart, its first value is too low,
# because it spans the downtime. The difference exists only if the sidecar answers now, and did 15 s ago.
_COUNTING: Final = f"{_COUNTER} - {_COUNTER} offset 15s"
_MEASURED: Final = f"quantile by (cluster) (0.5, irate({_COUNTER}{promql.RATE_INTERVAL}) and {_COUNTING})"
"""The blocked share of the last scrape interval, according to the write probe.

The median ignores a sidecar that is only cut off, but uses the only survivor of a power failure. The share
can exceed 1, because a sidecar adds the first seconds of an outage when it detects that outage.
"""
# If Prometheus itself was down, it repeats the last sample of each series for five minutes.
# This needs a metric that is not NaN in an outage, because VictoriaMetrics does not store NaN.
_SCRAPED: Final = f"on (cluster) count_over_time({of('raft_node_isolated')}[70s])"
_BLOCKED: Final = f"(({_MEASURED} or 1 - {promql.WRITES}) and {_SCRAPED})"
"""The same share, or else 1 or 0 from the health checks. There is no series while it is unknown."""
_IS_KNOWN: Final = f"((group by (cluster) ({_COUNTING}) or {promql.WRITES}) and {_SCRAPED})"
_NOT_KNOWN: Final = "no sidecar knew"
_SOURCE: Final = "The write probe measures this. Without the probe, it comes from the health checks."


class Figure(NamedTuple):
    """A number about the time range."""

    title: str
    description: str
    expression: str
    unit: str
    decimals: int | None = None


def _outages(window: str) -> str:
    """Return the number of outages. Each has two changes, unless the time range cuts off its start or end.

    Rounding up adds one missing change. So the state at the end matters only if the range also begins in an
    outage, and a shorter expression is enough for it. The full one would exceed the length of a query.
    """
    changes = f"changes(sgn({_MEASURED} or 1 - {promql.WRITES}){window})"  # a repeated sample adds no outage
    return f"ceil(({changes} + last_over_time((1 - {promql.ANY_WRITES}){window})) / 2)"


def _figures(step: int) -> tuple[Figure, ...]:
    window = f"[$__range:{step}s]"
    known = f"(count_over_time({_IS_KNOWN}{window}) or on (cluster) 0 * {promql.KNOWN})"
    return (
        Figure(
            "Availability",
            "Share of the known time in which the cluster accepted writes. Unknown time does not count. "
            f"{_SOURCE}",
            f"clamp_min(1 - avg_over_time({_BLOCKED}{window}), 0)",
            "percentunit",
            3,
        ),
        Figure(
            "Outages",
            "How often writes were blocked in the time range. An outage that has not ended counts. Outages "
            "that are less than two scrapes apart can count as one.",
            _outages(window),
            "none",
        ),
        Figure(
            "Time blocked",
            f"Time in which the cluster accepted no writes. {_SOURCE}",
            f"round({step} * sum_over_time({_BLOCKED}{window}))",
            "dthms",
        ),
        Figure(
            "Time unknown",
            "Time in which no sidecar knew whether the cluster accepted writes: none answered, they were "
            "confirming a fault, or the cluster was not monitored.",
            f"{step} * (scalar(count_over_time(vector(1){window})) - {known})",
            "dthms",
        ),
    )


def of_cluster() -> tuple[Built, ...]:
    """Return the figures of one cluster."""
    numbers = []
    for figure in _figures(_STEP):
        words = Words(figure.title, figure.description, _NOT_KNOWN)
        number = panels.number(words, Size(6, 3), figure.expression, unit=figure.unit)
        number.max_data_points(_DATA_POINTS)
        numbers.append(number if figure.decimals is None else number.decimals(figure.decimals))
    return tuple(numbers)


def writes_over_time() -> Built:
    """Return the strip of the writes of one cluster."""
    writes = f"(1 - sgn{_BLOCKED} or on (cluster) {states.UNKNOWN_WRITES} * {promql.KNOWN})"
    history = panels.timeline(
        Words(
            "Writes over time",
            "A step is blocked, or else unknown, if that was true at any time in it. Outages are rounded "
            "up to whole scrapes and steps, so Time blocked is more exact. Without the write probe, an "
            "election is usually unknown.",
            _NOT_KNOWN,
        ),
        Size(24, 4),
        (f"min(min_over_time({writes}[$__interval:{_STEP}s])) or vector({states.UNKNOWN_WRITES})", "writes"),
        mappings=states.writes(),
    )
    return history.interval(f"{2 * _STEP}s")


def of_fleet() -> Table:
    """Return a table with the figures of each cluster."""
    table = tables.rows(
        Words(
            "Availability of each cluster",
            "Share of the known time in which each cluster accepted writes, in the time range. It has one "
            f"sample every {_FLEET_STEP} s. For a long time range, select only a few clusters.",
            _NOT_KNOWN,
        ),
        Size(24, tables.HEIGHT),
        *(
            Column(named(each.expression), each.title, each.unit, decimals=each.decimals)
            for each in _figures(_FLEET_STEP)
        ),
        labels={"cluster": "Cluster", "namespace": "Namespace"},
        sort_by="Availability",
    )
    return tables.unlabelled(table.max_data_points(_DATA_POINTS))
