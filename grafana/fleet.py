"""Raft / Fleet: the problems of all clusters. It stays readable with a thousand clusters."""

from __future__ import annotations

from collections.abc import Iterator

from grafana_foundation_sdk.builders.dashboard import Dashboard
from grafana_foundation_sdk.builders.table import Panel as Table

from grafana import palette, panels, promql, states, tables
from grafana.layout import collapsed, dashboard
from grafana.panels import Built, Size, Words
from grafana.problems import problems
from grafana.promql import copied, member, named, of
from grafana.tables import Column

_TO_CLUSTER = "/d/raft-cluster?${datasource:queryparam}&var-cluster=${__value.raw}&${__url_time_range}"
_TO_NAMESPACE = _TO_CLUSTER.replace("${__value.raw}", "${__data.fields.Cluster}&var-namespace=${__value.raw}")
_STEPS = 30
"""Steps of a panel over time. With a thousand clusters, a query needs some milliseconds for each."""


def build() -> Dashboard:
    """Build the dashboard."""
    begun = dashboard(
        "fleet",
        "All Raft clusters: their problems, and which have the lowest failure tolerance. Click a cluster for "
        "details.",
    )
    begun.with_panel(_with_links(problems(Size(24, 7))))
    for number in _numbers():
        begun.with_panel(number)
    begun.with_panel(_table())
    return begun.with_row(collapsed("History", _by_tolerance(), _leader_changes(), _reduced_tolerance()))


def _numbers() -> Iterator[Built]:
    tolerance = promql.FAILURE_TOLERANCE
    words = Words(
        "Clusters",
        "Clusters with a sidecar that answered in the last hour.",
        "no sidecar answered in the last hour",
    )
    yield panels.number(words, Size(6, 4), f"count({promql.KNOWN})")
    for title, description, expression in (
        (
            "Quorum lost",
            "Clusters with fewer voters online than a quorum needs. They accept no writes.",
            f"sum({tolerance} < bool 0)",
        ),
        (
            "At risk",
            "Clusters of more than one voter that lose the quorum with the next failure.",
            f"sum(({tolerance} == bool 0) * ({promql.VOTERS} > bool 1))",
        ),
        (
            "No data",
            "Clusters without a sidecar that answers. Their state is unknown.",
            f"sum(0 * group by (cluster) ({tolerance}) or {promql.KNOWN})",
        ),
    ):
        words = Words(title, description, "no sidecar answers")
        yield panels.number(words, Size(6, 4), expression, mappings=states.none_is_good())


def _table() -> Built:
    leader = copied(promql.LEADER, "leader", "peer")
    named_leader = f"{member(leader, remembered=False)} or on (cluster) {copied(leader, 'peer', 'member')}"
    table = tables.rows(
        Words(
            "All clusters",
            "The lowest failure tolerance first, then blocked writes. Click a cluster for details.",
            "no sidecar answered in the last hour",
        ),
        Size(24, 10),
        Column(named(promql.TOLERANCE_OR_NO_DATA), "Failure tolerance", mappings=states.tolerance()),
        Column(named(f"({promql.WRITES})"), "Writes", mappings=states.yes_no(yes="accepted", no="blocked")),
        Column(named(f"({promql.WRITES_BLOCKED_SINCE})"), "Blocked since", unit="dateTimeFromNow"),
        Column(named(f"max by (cluster, member) ({named_leader})"), ""),
        Column(named(f"count by (cluster) ({promql.SIDECAR_DOWN})"), "Sidecars down"),
        labels={"cluster": "Cluster", "namespace": "Namespace", "member": "Leader"},
        sort_by="Failure tolerance",
        then_by="Writes",
    )
    return tables.unlabelled(_with_links(table))


def _with_links(table: Table) -> Table:
    tables.linked(table, "Namespace", "Show the cluster of this namespace", _TO_NAMESPACE)
    return tables.linked(table, "Cluster", "Show this cluster", _TO_CLUSTER)


def _by_tolerance() -> Built:
    groups = {
        -1: ("quorum lost", palette.BAD),
        0: ("failure tolerance 0", palette.IN_DANGER),
        1: ("failure tolerance 1 or more", palette.GOOD),
    }
    counts = f'count_values("tolerance", sgn({promql.LOWEST_FAILURE_TOLERANCE}))'
    for sign, (text, _) in groups.items():
        counts = f'label_replace({counts}, "tolerance", "{text}", "tolerance", "{sign}")'
    panel = panels.bars(
        Words(
            "Clusters by failure tolerance",
            "Number of clusters that have lost their quorum, lose it with the next failure, or tolerate more "
            "failures. The lowest failure tolerance in each interval counts.",
            "no sidecar answered in this time range",
        ),
        Size(12, 8),
        (counts, "{{tolerance}}"),
        unit="none",
    )
    return panels.with_colours(panel.decimals(0).max_data_points(_STEPS), dict(groups.values()))


def _leader_changes() -> Built:
    changes = f"increase({of('raft_node_leader_changes_total')}[$__rate_interval])"
    return panels.bars(
        Words(
            "Leader changes",
            "Number of new leaders per cluster. Highest count of all sidecars.",
            "no leader changes",
        ),
        Size(12, 8),
        (f"max by (cluster) ({changes}) > 0", "cluster {{cluster}}"),
        unit="none",
    ).max_data_points(_STEPS)


def _reduced_tolerance() -> Built:
    return panels.samples(
        Words(
            "Clusters with reduced failure tolerance",
            "Lowest failure tolerance in each interval, of the clusters in which a voter was unknown or not "
            "online at some time of the range. Gap: no credible sidecar answered.",
            "all voters of all clusters were online",
        ),
        Size(24, 8),
        (promql.REDUCED_FAILURE_TOLERANCE, "cluster {{cluster}}"),
        mappings=states.tolerance(),
    ).max_data_points(_STEPS)
