"""Every query is valid PromQL for one cluster, several clusters and none."""

import promql_parser
import pytest

from tests.grafana.queries import load, names, panels, queries
from tests.grafana.tree import nodes, selectors

LONGEST_QUERY = 1500
CHOICES = {
    "nothing chosen": {},
    "one cluster": {"cluster": "orders"},
    "several": {"cluster": "(orders|stock)", "job": "(a|b)", "instance": "(10\\\\.0\\\\.0\\\\.1:19641|b)"},
}


@pytest.mark.parametrize("choice", CHOICES)
def test_every_query_parses(dashboard, choice):
    found = queries(dashboard, **CHOICES[choice])
    assert found
    for query in found:
        promql_parser.parse(query.expr)
        assert "$cluster" not in query.expr
        assert "$__" not in query.expr


def test_no_query_is_too_long_to_read(dashboard):
    # The variables stay as they are in the file.
    unfilled = {name: f"${name}" for name in ("cluster", "namespace", "job", "instance")}
    unfilled |= {name: f"$__{name}" for name in ("rate_interval", "range", "interval")}
    lengths = {(query.panel, query.ref): len(query.expr) for query in queries(dashboard, **unfilled)}
    assert {query: length for query, length in lengths.items() if length > LONGEST_QUERY} == {}


def test_every_selector_has_the_cluster_variable(dashboard):
    for query in queries(dashboard, cluster="orders"):
        if query.panel in {"cluster", "sidecar"}:
            continue
        for selector, _ in selectors(query.expr):
            scope = [one.value for one in selector.matchers.matchers if one.name == "cluster"]
            assert scope == ["orders"], query


def variable(dashboard, name):
    (found,) = [one for one in load(dashboard)["templating"]["list"] if one["name"] == name]
    return found


def test_cluster_dashboard_shows_one_cluster():
    cluster = variable("raft-cluster", "cluster")
    assert not cluster["includeAll"]
    assert not cluster["multi"]
    assert "current" not in cluster


@pytest.mark.parametrize("name", sorted(set(names()) - {"raft-cluster"}))
def test_all_includes_series_without_cluster_label(name):
    cluster = variable(name, "cluster")
    assert cluster["includeAll"]
    assert cluster["current"]["value"] == ["$__all"]
    # .* also matches a missing label, .+ does not.
    assert cluster["allValue"] == ".*"


def test_aggregations_keep_the_cluster_label(dashboard):
    totals = {"number", "stat"}
    for panel in panels(dashboard):
        for target in panel.get("targets", []):
            for node in _aggregations(target["expr"]):
                labels = node.modifier.labels if node.modifier else []
                kept = node.modifier and (
                    "cluster" in labels or node.modifier.type is promql_parser.AggModifierType.Without
                )
                assert kept or panel["type"] in totals or _of_all(panel, labels), (panel["title"], str(node))


def _of_all(panel, labels):
    """Return whether a query is an intended total, or has the cluster in another label."""
    totals = {"Clusters by failure tolerance", "Writes over time"}
    # One row stands for all clusters without a problem.
    if panel["title"] in {"Problems", "Clusters with reduced failure tolerance"} and not labels:
        return True
    return panel["title"] in totals or labels == ["threshold"]


def _aggregations(expression):
    for name, duration in (("$__rate_interval", "1m"), ("$__range", "1h"), ("$__interval", "15s")):
        expression = expression.replace(name, duration)
    return [node for node, _ in nodes(expression) if isinstance(node, promql_parser.AggregateExpr)]
