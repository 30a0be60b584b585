"""The share of time in which a cluster accepted writes, its outages, and the time that is unknown."""

from __future__ import annotations

from typing import Final, NamedTuple

from grafana_foundation_sdk.builders.table import Panel as Table

from grafana import panels, promql, states, tables
from grafana.panels import Built, Size, Words
from grafana.promql import named, of
from grafana.tables import Column

_STEP: Final = 5
"""Seconds between two samples: the usual scrape interval."""
_FLEET_STEP: Final = 15
# If Prometheus itself was down, it repeats the last sample of each series for five minutes.
_WRITES: Final = (
    f"({promql.WRITES} and on (cluster) count_over_time({of('raft_cluster_writes_possible')}[70s]))"
)
_NOT_KNOWN: Final = "no sidecar knew"


class Figure(NamedTuple):
    """A number about the time range."""

    title: str
    description: str
    expression: str
    unit: str
    decimals: int | None = None


def _figures(step: int) -> tuple[Figure, ...]:
    window = f"[$__range:{step}s]"
    blocked = f"(1 - {_WRITES}){window}"
    repeated = f"(1 - {promql.WRITES}){window}"  # a repeated sample adds no outage
    known = f"(count_over_time({_WRITES}{window}) or on (cluster) 0 * {promql.KNOWN})"
    return (
        Figure(
            "Availability",
            "Share of the known time in which the cluster accepted writes. Unknown time does not count.",
            f"avg_over_time({_WRITES}{window})",
            "percentunit",
            3,
        ),
        Figure(
            "Outages",
            "How often writes were blocked in the time range. An outage that has not ended counts.",
            f"resets({repeated}) + last_over_time({repeated})",
            "none",
        ),
        Figure(
            "Time blocked",
            "Time in which the sidecars reported that the cluster accepted no writes.",
            f"{step} * sum_over_time({blocked})",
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
        numbers.append(number if figure.decimals is None else number.decimals(figure.decimals))
    return tuple(numbers)


def writes_over_time() -> Built:
    """Return the strip of the writes of one cluster."""
    writes = f"({_WRITES} or on (cluster) {states.UNKNOWN_WRITES} * {promql.KNOWN})"
    history = panels.timeline(
        Words(
            "Writes over time",
            "A step is blocked, or else unknown, if that was true at any time in it. An election is usually "
            "unknown. Hover over an outage to see its start and duration.",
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
    return tables.unlabelled(table)
