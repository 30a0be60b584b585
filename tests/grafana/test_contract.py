"""The dashboards use existing metrics, and every metric is on a dashboard or listed as an exception."""

from grafana.states import ROLE_NUMBERS, STATE_NUMBERS
from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.states import State
from raft_exporter.views.metrics import METRICS, MetricType
from tests.grafana.queries import load, names, queries
from tests.grafana.tree import selectors

LABELS = {
    f"{metric.name}{suffix}": {*metric.labels, *(["le"] if suffix == "_bucket" else [])}
    for metric in METRICS
    for suffix in (("_bucket", "_sum", "_count") if metric.kind is MetricType.HISTOGRAM else ("",))
}
TARGET = {"cluster", "namespace", "job", "instance"}
OTHERS = {"up": TARGET, "ALERTS": {"alertname", "alertstate", "severity", "check"}}


def used(query):
    return {selector.name for selector, _ in selectors(query.expr)}


ON_NO_PANEL = {
    "raft_peer_heartbeats_total",  # the histogram has the same count
    "raft_peer_state",  # the panels show the detected state
    "raft_peer_override",  # the panels show when it expires
    "raft_peer_override_active",
    "raft_peer_abandoned",  # and the step for such a member
    "raft_node_cluster_info",  # it is for queries that compare clusters
    "raft_cluster_share",  # these eight are for the alert rules
    "raft_cluster_away",
    "raft_cluster_alone",
    "raft_cluster_acceptance",
    "raft_cluster_empty",
    "raft_cluster_identity",
    "raft_cluster_repair",
    "raft_cluster_leader_term",
    "raft_exporter_certificate_expiry_timestamp_seconds",  # its ticket is in the list of problems
    "raft_exporter_api_requests_total",  # it is for a comparison with the limits of the server
    "raft_peer_transitions_total",  # it draws the marks of the state changes
    "raft_health_check_blind",  # raft-exporter doctor explains it
    "raft_exporter_internal_errors_total",  # its alert is on the panel of the problems
    "raft_exporter_log_messages_total",
    "raft_exporter_log_messages_suppressed_total",
}


def test_every_metric_of_a_query_exists(dashboard):
    for query in queries(dashboard):
        unknown = used(query) - set(LABELS) - set(OTHERS)
        assert unknown == set(), f"{query.panel} {query.ref}"


def test_every_selected_label_exists(dashboard):
    for query in queries(dashboard):
        for selector, _ in selectors(query.expr):
            labels = (LABELS | OTHERS)[selector.name] | TARGET
            assert {one.name for one in selector.matchers.matchers} <= labels, query


def test_every_metric_is_on_a_panel_or_an_exception():
    on_panels = [query for name in names() for query in queries(load(name)) if query.origin == "panel"]
    drawn = {metric for query in on_panels for metric in used(query)}
    missing = {
        metric.name
        for metric in METRICS
        if drawn.isdisjoint(f"{metric.name}{suffix}" for suffix in ("", "_bucket", "_sum"))
    }
    assert missing == ON_NO_PANEL


def test_every_state_and_role_has_a_number():
    assert set(STATE_NUMBERS) == {str(state) for state in State}
    assert set(ROLE_NUMBERS) == {str(role) for role in Role}
