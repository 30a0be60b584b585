"""The rules and queries of docs/availability.md, and the documented query for the failure tolerance."""

import json
import re
import subprocess
from pathlib import Path

import pytest
import yaml

from generators.reference.metrics import QUERIES
from lab.programs import find
from tests.grafana.promtool import evaluate
from tests.grafana.queries import load, queries

pytestmark = pytest.mark.lab  # they need promtool

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs" / "availability.md").read_text()
RULES = (ROOT / "deploy" / "examples" / "objective.yml").read_text()
AVAILABILITY, UNKNOWN, BUDGET = re.findall(r"(?m)^1 - .*", PAGE)
(TOLERANCE,) = (query for meaning, query in QUERIES.items() if meaning.startswith("No further voter"))
COUNTER = "raft_cluster_writes_blocked_seconds_total"
NODES = ("n1", "n2", "n3")
INTERVAL = 15
BEGIN, END = 7 * 3600, 10 * 3600
"""The second at which the fault begins, when all windows are full, and that of the last sample."""
FIRING = 'count(ALERTS{alertname="RaftErrorBudgetBurn", cluster="prod", severity="warning"}) or vector(0)'

# Each fault returns a sidecar's blocked seconds at a second after its start, or None without a series.


def outage(duration):
    return lambda _node, second: min(max(second, 0), duration)


def survivor(node, second):
    """Two hosts are off for ten minutes. Their sidecars then count from zero."""
    if node == "n2":
        return outage(600)(node, second)
    return None if 0 <= second < 600 else 0


def cut_off(node, second):
    return outage(600)(node, second) if node == "n1" else 0


def one_sidecar_down(node, second):
    return None if node == "n1" and second >= 0 else 0


def blind(_node, second):
    return None if second >= 0 else 0


def blind_for_an_hour(_node, second):
    return None if 0 <= second < 3600 else 0


def every_half_hour(_node, second):
    """Writes stop for 24 s twice an hour, which is too little for the window of one hour."""
    periods, rest = divmod(second + BEGIN, 1800)
    return 24 * periods + max(rest - 1776, 0)


@pytest.fixture
def check(tmp_path):
    """Load the documented rules, and check that each query has its value at a second after the fault.

    The fault begins ``begin`` seconds after the rules were loaded.
    """

    def run(fault, *expected, begin=BEGIN):
        def series(node):
            samples = [fault(node, second - begin) for second in range(0, END + 1, INTERVAL)]
            labels = f'{{cluster="prod", job="raft", instance="{node}"}}'
            for metric, text in {COUNTER: "{}", "raft_up": "1", "raft_node_isolated": "0"}.items():
                values = " ".join("stale" if each is None else text.format(each) for each in samples)
                yield {"series": metric + labels, "values": values}

        test = {
            "interval": f"{INTERVAL}s",
            "input_series": [each for node in NODES for each in series(node)],
            "promql_expr_test": [
                {"expr": f"sum({query})", "eval_time": f"{begin + at}s", "exp_samples": [{"value": value}]}
                for query, at, value in expected
            ],
        }
        (tmp_path / "objective.yml").write_text(RULES)
        file = {"rule_files": ["objective.yml"], "evaluation_interval": f"{INTERVAL}s", "tests": [test]}
        (tmp_path / "test.yml").write_text(json.dumps(file))
        command = [find("promtool"), "test", "rules", str(tmp_path / "test.yml")]
        result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=120)
        assert result.returncode == 0, result.stdout + result.stderr

    return run


@pytest.mark.parametrize(
    ("fault", "firing"),
    [
        pytest.param(outage(0), {0: 0, 600: 0}, id="healthy"),
        pytest.param(outage(30), {45: 0, 300: 0}, id="a failover"),
        pytest.param(outage(120), {45: 0, 75: 1, 300: 1, 435: 0}, id="two minutes"),
        pytest.param(survivor, {0: 0, 75: 1, 600: 1, 1800: 1, 2430: 0}, id="two hosts are off"),
        pytest.param(cut_off, {300: 0, 600: 0}, id="one sidecar is cut off"),
        pytest.param(one_sidecar_down, {600: 0}, id="one sidecar is down"),
        pytest.param(blind, {-15: 0, 75: 1, END - BEGIN: 1}, id="all series end"),
        pytest.param(lambda *_: None, {0: 1}, id="no write probe"),
        pytest.param(every_half_hour, {600: 1}, id="a slow burn"),
    ],
)
def test_the_alert_fires_if_writes_are_blocked_or_unknown_for_too_long(check, fault, firing):
    check(fault, *((FIRING, at, value) for at, value in firing.items()))


NEVER_FIRED = "absent(last_over_time(ALERTS[1h]))"


@pytest.mark.parametrize("first_scrape", [0, 15, 90])
def test_loading_the_rules_opens_no_ticket_and_spends_no_budget(check, first_scrape):
    def healthy(_node, second):
        return None if second < first_scrape else 0

    check(healthy, (NEVER_FIRED, 900, 1), (BUDGET, 900, 1), begin=0)


def test_the_limits_of_the_alert_also_hold_just_after_the_rules_were_loaded(check):
    check(outage(30), (NEVER_FIRED, 900, 1), begin=180)
    check(outage(120), (FIRING, 45, 0), (FIRING, 75, 1), begin=180)
    check(lambda *_: None, (FIRING, 120, 0), (FIRING, 180, 1), begin=0)


def test_the_alert_has_a_summary_and_a_description():
    (alert,) = (each for each in yaml.safe_load(RULES)["groups"][0]["rules"] if "alert" in each)
    assert alert["annotations"].keys() == {"summary", "description"}


def availabilities():
    """Return each query for the availability in the last hour."""

    def panel(dashboard, title):
        return next(each.expr for each in queries(load(dashboard), range="1h") if each.panel == title)

    (documented,) = (query for meaning, query in QUERIES.items() if meaning.startswith("The availability"))
    return (
        panel("raft-cluster", "Availability"),
        panel("raft-fleet", "Availability of each cluster"),
        documented.replace("30d", "1h"),
        AVAILABILITY.replace("30d", "1h"),
    )


def outage_and_then_blind(node, second):
    """The example of the page: three minutes are blocked, and ten are unknown."""
    return None if 600 <= second < 1185 else outage(180)(node, second)


@pytest.mark.parametrize(
    ("fault", "availability"),
    [(outage(30), 119 / 120), (survivor, 50 / 60), (cut_off, 1), (outage_and_then_blind, 47 / 50)],
    ids=["a failover", "two hosts are off", "one sidecar is cut off", "unknown time"],
)
def test_the_dashboards_the_metrics_page_and_the_objective_give_the_same_availability(
    check, fault, availability
):
    # 0.001 of an hour is less than a quarter of a scrape interval.
    check(
        fault,
        *((f"abs(({query}) - {availability}) < bool 0.001", 3002, 1) for query in availabilities()),
        begin=900,
    )


@pytest.mark.parametrize(
    ("fault", "bad", "unknown"), [(outage(0), 0, 0), (survivor, 10, 0), (blind_for_an_hour, 60, 60)]
)
def test_the_figures_count_the_bad_and_the_unknown_minutes(check, fault, bad, unknown):
    minutes, at = END // 60, END - BEGIN
    check(
        fault,
        (f"abs((1 - ({BUDGET})) * 43.2 - {bad}) < bool 1", at, 1),
        (f"abs((1 - ({AVAILABILITY})) * {minutes - unknown} - {bad - unknown}) < bool 1", at, 1),
        (f"abs(({UNKNOWN}) * {minutes} - {unknown}) < bool 1", at, 1),
    )


def test_the_readme_has_the_query_for_the_failure_tolerance():
    assert f"`{TOLERANCE}`" in (ROOT / "README.md").read_text()


@pytest.mark.parametrize(
    ("tolerances", "is_listed"),
    [
        pytest.param(("1", "1", "1"), False, id="healthy"),
        pytest.param(("1", "1", "NaN"), False, id="one sidecar can't tell"),
        pytest.param(("0", "0", "NaN"), True, id="one voter is down"),
        pytest.param(("NaN",), True, id="two hosts are off"),
        pytest.param(("_",), True, id="a database that does not store NaN"),
    ],
)
def test_the_query_lists_each_cluster_that_is_not_proven_to_tolerate_a_failure(
    tmp_path, tolerances, is_listed
):
    database = {
        f'{metric}{{cluster="prod", instance="n{number}"}}': value
        for number, tolerance in enumerate(tolerances)
        for metric, value in (("raft_up", "1"), ("raft_cluster_failure_tolerance", tolerance))
    }
    found = evaluate(find("promtool"), tmp_path, TOLERANCE, database, interval="15s", at="0s")
    assert [each.labels for each in found] == [{"cluster": "prod"}] * is_listed
