"""Consistency of the rules with the health checks, the metrics and the runbook."""

import re
from pathlib import Path

import pytest
from promql_parser import AggregateExpr, BinaryExpr, parse

from raft_exporter.cli.site_rules import PLACE
from raft_exporter.health.checks import CHECKS
from raft_exporter.views.metrics import METRICS
from rules.__main__ import FILE, SOURCE, document, recording_rules
from rules.__main__ import RULES as RULES_FILE
from tests.rules.rulebook import ALERTS, GROUPS, RECORDS, RULES, every, matched, selectors

DOCS = Path(__file__).parents[2] / "docs"
LABELS = {metric.name: {*metric.labels} for metric in METRICS} | {"up": {"name"}}
MAX_LINES = 300

every_rule = pytest.mark.parametrize("rule", RULES, ids=lambda rule: rule.name)
every_alert = pytest.mark.parametrize("rule", ALERTS.values(), ids=lambda rule: rule.name)


def test_the_generated_rules_are_up_to_date():
    assert FILE.read_text() == document()
    assert RULES_FILE.read_text() == recording_rules()


def test_the_rules_are_short():
    assert len(SOURCE.read_text().splitlines()) <= MAX_LINES


def test_the_fastest_rules_read_only_problems_and_overrides_of_the_sidecars():
    """Each series costs time also while nothing is wrong. Then these have one per cluster."""
    fastest = [rule["expr"] for group in GROUPS if group["interval"] == "2s" for rule in group["rules"]]
    read = {selector.name for each in fastest for selector in selectors(parse(each))}
    assert read & LABELS.keys() == {
        "raft_cluster_check_active",
        "raft_peer_name",
        "raft_peer_override_end_timestamp_seconds",
    }


def test_one_vote_is_enough_for_the_checks_that_only_one_sidecar_can_make():
    expression = RECORDS["cluster:raft_health_check:ratio"].source["expr"]
    (names,) = re.findall(r'check=~"([\w|]+)"', expression)
    assert names.split("|") == [check.name for check in CHECKS if check.needs_one_sidecar]


@every_rule
def test_rules_read_existing_series_and_labels(rule):
    texts = " ".join(rule.source.get("annotations", {}).values())
    queries = [
        re.sub(r"%(\[\d])?q", '""', re.sub(r"%(\[\d])?s", 'cluster=""', each))
        for each in re.findall(r"printf `([^`]+)`", texts)
    ]
    for expression in (rule.expression, *map(parse, queries)):
        for selector in selectors(expression):
            labels = {each.name.removeprefix("exported_") for each in selector.matchers.matchers} - {
                "cluster"
            }
            assert selector.name in RECORDS or labels <= LABELS[selector.name or ""]


@every_rule
def test_rules_keep_the_labels_of_the_cluster(rule):
    for aggregation in every(AggregateExpr, rule.expression):
        assert aggregation.modifier is not None
        assert aggregation.modifier.labels[:2] == ["cluster", "namespace"]
    for operation in every(BinaryExpr, rule.expression):
        labels = matched(operation)
        # One rule looks for the same sidecar under other labels.
        assert (
            labels is None
            or labels >= {"cluster", "namespace"}
            or labels == {"instance", "id", "exported_id"}
        )


def test_rules_read_the_clock_of_a_sidecar_only_for_the_end_of_an_override():
    found = [rule.name for rule in RULES if re.search("(end|expiry)_timestamp", rule.source["expr"])]
    assert found == ["instance_peer:raft_override_expiry:last", "raft_peer_override_end_timestamp_seconds"]


def test_each_alert_of_the_sidecars_that_have_only_zeros_is_recorded_once():
    released = (Path(__file__).parents[1] / "upgrade/released/407e67b/surface.txt").read_text()
    patterns = re.findall(r'raft_health_check\{check=~"([^"]+)"', RULES_FILE.read_text())
    for check in CHECKS:
        expected = f"alert {check.alert} " in released
        assert sum(bool(re.fullmatch(each, check.name)) for each in patterns) == expected, check.name


@every_alert
def test_alerts_have_texts_and_a_runbook_link(rule):
    annotations = rule.source["annotations"]
    assert set(annotations) == {"summary", "description", "runbook_url", "dashboard_url"}
    assert re.fullmatch(r"Raft([A-Z][a-z]+)+", rule.name)
    assert annotations["summary"].endswith(".")
    assert all(PLACE in annotations[each] for each in ("summary", "description"))
    assert f"/page/runbook.html#{rule.name.lower()}{{{{" in annotations["runbook_url"]
    assert rule.source["labels"]["severity"] in {"critical", "warning", "info"}


def test_documentation_lists_all_recorded_series():
    text = (DOCS / "development" / "rules.md").read_text()
    assert re.findall(r"^\| `(\w+:\w+:\w+)` \|", text, re.MULTILINE) == [
        each for each in RECORDS if each not in LABELS
    ]


def test_each_group_has_a_name_of_its_own_and_at_most_twenty_rules():
    """Mimir accepts no more."""
    assert len({group["name"] for group in GROUPS}) == len(GROUPS)
    assert max(len(group["rules"]) for group in GROUPS) <= 20
