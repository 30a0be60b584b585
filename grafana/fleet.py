"""Raft / Fleet: blocked writes and problems of all clusters. It stays readable with a thousand clusters."""

from collections.abc import Iterator

from grafana_foundation_sdk.builders.dashboard import Dashboard
from grafana_foundation_sdk.builders.table import Panel as Table

from grafana import availability, palette, panels, promql, states, tables
from grafana.layout import collapsed, dashboard
from grafana.panels import Built, Size, Words
from grafana.problems import problems
from grafana.promql import copied, label, named, of, where
from grafana.tables import Column

_TO_CLUSTER = "/d/raft-cluster?${datasource:queryparam}&var-cluster=${__value.raw}&${__url_time_range}"
_TO_NAMESPACE = _TO_CLUSTER.replace("${__value.raw}", "${__data.fields.Cluster}&var-namespace=${__value.raw}")
_CLUSTERS = f"({promql.KNOWN} or group by (cluster) ({promql.alerts(where('alertname', 'RaftNoReporters'))}))"
_TARGETS = f"group by (cluster) ({of('raft_up')})"
_STEPS = 30
"""Steps of a panel over time. With a thousand clusters, a query needs some milliseconds for each."""


def build() -> Dashboard:
    """Build the dashboard."""
    begun = dashboard(
        "fleet",
        "All Raft clusters: whether they accept writes, their problems and their availability.",
    )
    for number in _numbers():
        begun.with_panel(number)
    begun.with_panel(_table())
    begun.with_panel(_with_links(problems(Size(24, 8))))
    begun.with_row(collapsed("Availability", _with_links(availability.of_fleet())))
    return begun.with_row(collapsed("History", _by_tolerance(), _leader_changes(), _reduced_tolerance()))


def _numbers() -> Iterator[Built]:
    tolerance = promql.FAILURE_TOLERANCE
    for title, description, expression, colour in (
        (
            "Writes blocked",
            "Clusters that accept no writes, for any reason.",
            f"sum(1 - {promql.WRITES})",
            palette.OUTAGE,
        ),
        (
            "Quorum lost",
            "Clusters with fewer voters online than a quorum needs. They accept no writes.",
            f"sum({tolerance} < bool 0)",
            palette.OUTAGE,
        ),
        (
            "At risk",
            "Clusters with several voters in which one more failure stops writes.",
            f"sum(({tolerance} == bool 0) * ({promql.VOTERS} > bool 1))",
            palette.IN_DANGER,
        ),
        (
            "Unknown",
            "No sidecar knows whether these clusters accept writes, for example because none answers.",
            f"sum(0 * {promql.WRITES} or {_CLUSTERS})",
            palette.STATES["unknown"],
        ),
    ):
        words = Words(title, description, "no sidecar knows")
        yield panels.number(words, Size(5, 3), expression, mappings=states.count(colour))
    words = Words(
        "Clusters", "Clusters with a sidecar that answered in the last hour, or with an alert.", "none known"
    )
    yield panels.number(words, Size(4, 3), f"count({_CLUSTERS})")


def _table() -> Built:
    # With a thousand clusters, raft_peer_name is a second faster than raft_peer_info.
    names = f"topk by (cluster, peer) (1, {of('raft_peer_name')})"
    latest = promql.LATEST_LEADER
    leader = f"{latest} * on (cluster, peer) group_left (name) {names} or on (cluster) {latest}"
    named_leader = copied(copied(leader, "peer", "member"), "name", "member")
    none = label(of("raft_up"), "member", states.DASH)
    table = tables.rows(
        Words(
            "All clusters",
            "Blocked writes first, then unknown ones, then the lowest failure tolerance. Click a cluster "
            "for details.",
            "no sidecar answered in the last hour",
        ),
        Size(24, 6),
        Column(
            named(f"{promql.WRITES} or {states.UNKNOWN_WRITES} * {_CLUSTERS}"),
            "Writes",
            mappings=states.writes(),
            width=90,
        ),
        Column(named(promql.BLOCKED_FOR), "Blocked for", unit="dthms", width=100),
        Column(named(promql.FAILURE_TOLERANCE), "Failure tolerance", mappings=states.tolerance(), width=150),
        Column(
            named(f"group by (cluster, member) ({named_leader} or on (cluster) {none})"),
            "",
        ),
        Column(named(f"count by (cluster) ({promql.SIDECAR_DOWN})"), "Sidecars down", width=120),
        Column(
            named(f"{promql.EFFECT} or {states.UNKNOWN_WRITES} * {_CLUSTERS}"),
            "Effect",
            mappings=states.effects(),
            width=150,
        ),
        labels={"cluster": "Cluster", "namespace": "Namespace", "member": "Leader"},
        widths={"Leader": tables.NAME_WIDTH},
        keys=named(_TARGETS),
        first=("Cluster", "Namespace", "Effect", "Writes", "Blocked for", "Failure tolerance"),
        sort_by="Writes",
        then_by=("Failure tolerance",),
    )
    return tables.unlabelled(_with_links(table))


def _with_links(table: Table) -> Table:
    tables.linked(table, "Namespace", "Show the cluster of this namespace", _TO_NAMESPACE)
    return tables.linked(table, "Cluster", "Show this cluster", _TO_CLUSTER)


def _by_tolerance() -> Built:
    groups = {
        -1: ("quorum lost", palette.OUTAGE),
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
    return panels.with_colours(panel, dict(groups.values()))


def _leader_changes() -> Built:
    return panels.bars(
        Words(
            "Leader changes",
            "Number of new leaders per cluster, as counted by each new leader's sidecar.",
            "No selected sidecar reported that its node became the leader.",
        ),
        Size(12, 8),
        (promql.LEADER_CHANGES, "cluster {{cluster}}"),
        unit="none",
    )


def _reduced_tolerance() -> Built:
    return panels.samples(
        Words(
            "Clusters with reduced failure tolerance",
            "Lowest failure tolerance in each interval, of the clusters in which a voter was unknown or not "
            "online at some time of the range. Gap: no sidecar had a verdict.",
            "nothing reported",
        ),
        Size(24, 8),
        (promql.REDUCED_FAILURE_TOLERANCE, "cluster {{cluster}}"),
        (promql.ALWAYS_ONLINE, "other clusters"),
        mappings=states.reduced_tolerance(),
    ).max_data_points(_STEPS)
