"""Consistency of the rules with the health checks, the metrics and the runbook."""

import json
import re
from collections import Counter
from datetime import timedelta

import pytest
import yaml
from promql_parser import AggregateExpr, Call, MatrixSelector, SubqueryExpr, parse

from generators.reference.metrics import QUERIES
from raft_exporter.cli.site_rules import PLACE
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks import CHECKS
from raft_exporter.runtime.packaged_files import rules_text
from raft_exporter.views.metrics import METRICS, MetricType
from rules import check_alerts
from rules.__main__ import files
from tests.cli.commands import printed
from tests.rules import rulebook
from tests.rules.rulebook import ALERTS, GROUPS, RECORDED, RULES, every, selectors

LABELS = {metric.name: {*metric.labels} for metric in METRICS} | {"up": {"name"}}
LABELS["ALERTS"] = {"alertname", "alertstate", "term"}
LABELS |= dict.fromkeys(RECORDED, frozenset()) | {"raft:alert": LABELS["raft_cluster_alert"]}

every_alert = pytest.mark.parametrize("rule", ALERTS.values(), ids=lambda rule: rule.name)
every_rule = pytest.mark.parametrize("rule", RULES, ids=lambda rule: rule.name)


def test_the_generated_parts_are_up_to_date():
    assert [path for path, text in files().items() if path.read_text() != text] == []


@every_alert
def test_an_alert_is_plain(rule):
    expression = rule.source["expr"]
    subqueries = every(SubqueryExpr, rule.expression)
    ranges = [each.range for each in (*subqueries, *every(MatrixSelector, rule.expression))]
    assert max(ranges, default=timedelta()) <= timedelta(hours=1)
    assert not (subqueries and "check" in rule.source["labels"])
    # It still works alone if it reads another alert only to stay silent.
    needed = re.sub(r"(?m)^( *)unless on .*\n(\1 .*\n)*", "", expression)
    assert set(re.findall(r'alertname="(\w+)"', needed)) <= {rule.name}
    assert not any(re.search(r"{{[^}]*\bquery\b", text) for text in rule.source["annotations"].values())


def test_a_rule_can_be_copied_out_of_the_file():
    assert not any(isinstance(each, yaml.AliasToken) for each in yaml.scan(rules_text()))


def test_only_the_checks_that_one_sidecar_cannot_decide_have_a_join():
    joined = {check.alert for check in CHECKS if " on (" in ALERTS[check.alert].source["expr"]}
    with_suspicions = {"RaftQuorumLost", "RaftNoLeader", "RaftWritesUnknown", "RaftNodeIsolated"}
    of_blind_sidecars = {"RaftSourceDown", "RaftTokenRefused", "RaftStateUnknown"}
    with_known_data = {"RaftDataLost", "RaftNotInConfiguration"}
    with_counts = {"RaftQuorumAtRisk", "RaftVotersMissing"}
    assert joined == with_suspicions | of_blind_sidecars | with_known_data | with_counts


def test_more_checks_get_another_group(monkeypatch):
    monkeypatch.setattr(check_alerts, "CHECKS", [CHECKS[0]] * 21)
    sizes = {group["name"]: len(group["rules"]) for group in yaml.safe_load(check_alerts.groups())}
    assert sizes == {"raft.pager": 20, "raft.pager2": 2}  # one rule is raft:alert


@every_rule
def test_rules_read_only_what_a_sidecar_exports_or_a_rule_records(rule):
    assert {each.name for each in selectors(rule.expression)} <= LABELS.keys()


@every_rule
def test_rules_read_existing_series_and_labels(rule):
    for selector in selectors(rule.expression):
        labels = {each.name for each in selector.matchers.matchers}
        assert labels <= LABELS[selector.name]


@every_rule
def test_rules_keep_the_labels_of_the_cluster(rule):
    for aggregation in every(AggregateExpr, rule.expression):
        assert aggregation.modifier.labels[:2] == ["cluster", "namespace"]


@every_alert
def test_alerts_have_texts_and_a_runbook_link(rule):
    annotations = rule.source["annotations"]
    of_checks = {"resolution"} if "raft_title" in rule.source["labels"] else set()
    assert set(annotations) == {"summary", "description", "runbook_url", "dashboard_url", *of_checks}
    assert re.fullmatch(r"Raft([A-Z][a-z]+)+", rule.name)
    assert annotations["summary"].removesuffix("{{end}}").rstrip("`)}").endswith(".")
    assert PLACE in annotations["summary"]
    assert re.search(rf"/page/runbook.html#{rule.name.lower()}\b", annotations["runbook_url"])
    assert rule.source["labels"]["severity"] in {"critical", "warning", "info"}


@pytest.mark.parametrize("query", QUERIES.values())
def test_the_documented_queries_read_existing_metrics(query):
    histograms = (metric.name for metric in METRICS if metric.kind is MetricType.HISTOGRAM)
    parts = {f"{name}_{part}" for name in histograms for part in ("bucket", "sum", "count")}
    assert {each.name for each in selectors(parse(query))} <= LABELS.keys() | parts


def test_each_group_has_a_name_of_its_own_and_at_most_twenty_rules():
    """Mimir accepts no more."""
    assert len({group["name"] for group in GROUPS}) == len(GROUPS)
    assert max(len(group["rules"]) for group in GROUPS) <= 20


def test_the_rules_for_managed_services_use_only_what_all_of_them_accept():
    text = printed("rules", "--for", "managed")
    groups = yaml.safe_load(text)["groups"]
    assert {group["interval"] for group in groups} == {"1m"}
    names = [rule.get("alert") or rule["record"] for group in groups for rule in group["rules"]]
    assert names == [rule.name for rule in RULES]
    assert not re.search("keep_firing_for|externalLabels", json.dumps(groups))
    assert not any(isinstance(each, yaml.AliasToken) for each in yaml.scan(text))


@pytest.mark.parametrize(
    "check", [each for each in CHECKS if not each.meaning.doubts_writes], ids=lambda each: each.name
)
def test_each_weight_above_a_suspicion_raises_the_alert(check):
    expression = rulebook.ALERTS[check.alert].source["expr"]
    weights = re.findall(r"raft_cluster_alert\{[^}]*\}(?:\[\w+\]\))? >= (\d+)", expression)
    assert set(map(int, weights)) == {Witness.STARTING}


def test_only_the_suspicions_often_read_a_series_of_a_healthy_cluster():
    """Each such selector adds about 7 % to the CPU time of the rules."""
    of_problems = {"ALERTS", "raft_cluster_alert", "raft_cluster_away", "raft_cluster_repair"}
    of_problems |= RECORDED - {"raft:known_data"}
    fast = (rule for group in GROUPS if group["interval"] == "5s" for rule in group["rules"])
    read = [
        (rule.get("alert") or rule["record"], selector.name)
        for rule in fast
        for selector in selectors(parse(rule["expr"]))
        if selector.name not in of_problems
    ]
    readers = "RaftQuorumLost", "RaftNoLeader", "RaftWritesUnknown"
    assert read == [(name, "raft_cluster_witness") for name in readers]


@every_rule
def test_each_pattern_of_label_replace_matches_a_missing_label(rule):
    """Otherwise, VictoriaMetrics 1.79 adds an empty label, and the rule fails with duplicate series."""
    calls = (each for each in every(Call, rule.expression) if each.func.name == "label_replace")
    assert [each.args[-1].val for each in calls if not re.fullmatch(each.args[-1].val, "")] == []


def test_the_header_explains_each_range_that_several_rules_use():
    header = rules_text().partition("groups:")[0]
    used = Counter(each for rule in RULES for each in {*re.findall(r"\[(\d+[smh])\]", rule.source["expr"])})
    explained = {each.replace(" ", "") for each in re.findall(r"(?m)^#   (\d+ ?[smh]) ", header)}
    assert {each for each, rules in used.items() if rules > 1} <= explained
