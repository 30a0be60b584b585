"""The dashboards follow the rules of Grafana's dashboard-linter.

See https://github.com/grafana/dashboard-linter/tree/main/docs/rules. Some of its rules are limited to a few
panel types. These tests include all. test_queries.py checks that all queries are valid PromQL, and
test_panels.py that all panels have a title and a description.
"""

from datetime import timedelta

import pytest
from promql_parser import BinaryExpr, Call, MatchOp, MatrixSelector

from tests.grafana.queries import panels, queries
from tests.grafana.tree import nodes, selectors

UNITS = {
    "none",
    "bytes",
    "percentunit",
    "s",
    "ops",
    "dthms",
    "dateTimeAsIsoNoDateIfToday",
    "suffix: min blocked",
    "suffix:s",
    "suffix:s ago",
}
"""Units that the dashboards use."""
OF_ALL_SIDECARS = {
    "raft_cluster_witness",
    "raft_cluster_failure_tolerance",
    "raft_up",
    "raft_node_version_info",
}


def variables(dashboard, kind):
    return [one for one in dashboard["templating"]["list"] if one["type"] == kind]


def of_panels(dashboard, **chosen):
    return [query for query in queries(dashboard, **chosen) if query.origin == "panel"]


def is_rate(node):
    return isinstance(node, Call) and node.func.name in {"rate", "irate", "increase"}


def is_difference(node):
    return isinstance(node, BinaryExpr) and str(node.op) == "-" and node.rhs.offset is not None


def test_dashboard_is_not_editable(dashboard):
    assert dashboard["editable"] is False


def test_one_variable_selects_the_data_source_of_all_panels(dashboard):
    (one,) = variables(dashboard, "datasource")
    assert (one["name"], one["label"], one["query"]) == ("datasource", "Data source", "prometheus")
    for panel in panels(dashboard):
        assert panel["targets"], panel["title"]
        for item in (panel, *panel["targets"]):
            assert item["datasource"] == {"type": "prometheus", "uid": "${datasource}"}, panel["title"]


@pytest.mark.parametrize("label", ["job", "instance"])
def test_every_selector_has_the_variable(dashboard, label):
    (one,) = [each for each in variables(dashboard, "query") if each["name"] == label]
    assert (one["datasource"]["uid"], one["label"]) == ("${datasource}", label.title())
    everything = {"job": ".+", "instance": ".*"}  # the linter wants .+ for both: see grafana/variables.py
    assert (one["multi"], one["allValue"]) == (True, everything[label])
    for query in of_panels(dashboard, **{label: "chosen"}):
        for selector, _ in selectors(query.expr):
            found = [(each.op, each.value) for each in selector.matchers.matchers if each.name == label]
            # Alerts are about clusters. A statement about all sidecars must not depend on the selection.
            of_all = label == "instance" and selector.name in OF_ALL_SIDECARS
            optional = selector.name == "ALERTS" or of_all
            assert found == [(MatchOp.Re, "chosen")] or (optional and not found), query


def test_variables_are_reloaded_when_the_time_range_changes(dashboard):
    assert {one["refresh"] for one in variables(dashboard, "query")} == {2}


def test_panels_have_known_units(dashboard):
    for panel in panels(dashboard):
        given = {panel["fieldConfig"]["defaults"]["unit"]}
        for override in panel["fieldConfig"]["overrides"]:
            given |= {one["value"] for one in override["properties"] if one["id"] == "unit"}
        assert given <= UNITS, panel["title"]


def test_rates_use_the_rate_interval(dashboard):
    for query in of_panels(dashboard, rate_interval="9001s"):
        for node, above in nodes(query.expr):
            if isinstance(node, MatrixSelector) and is_rate(above[-1]):
                assert node.range == timedelta(seconds=9001), query


def test_counters_are_shown_as_rates_or_differences(dashboard):
    for query in of_panels(dashboard):
        for selector, above in selectors(query.expr):
            if selector.name.endswith("_total") and not is_difference(above[-1]):
                assert isinstance(above[-1], MatrixSelector), query
                assert is_rate(above[-2]), query
