"""The rules of ``raft-exporter rules --without-inhibition``."""

import subprocess
from pathlib import Path
from typing import get_args

import pytest
import yaml

from generators.chart_exceptions import exceptions
from lab.monitoring import MINIMAL_ROUTES
from lab.programs import find
from raft_exporter.cli.site_rules import RuleEngine
from raft_exporter.cli.without_inhibition import EXCEPTIONS, need_inhibition
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.problems.inhibit_rules import INHIBIT_RULES
from raft_exporter.health.problems.inhibition import is_inhibited
from tests.cli.commands import printed
from tests.rules.scenario import Scenario

OPTION, ON = "--without-inhibition", {120: 1}


def alerts(*options):
    groups = yaml.safe_load(printed("rules", *options))["groups"]
    return {rule["alert"]: rule for group in groups for rule in group["rules"]}


def story(*options, step=15):
    scenario = Scenario(step)
    scenario.rules = [printed("rules", OPTION, *options)]
    return scenario


def report(cluster, node, check, values, **labels):
    labels = {f"raft_{name}": value for name, value in labels.items()}
    cluster.set(node, "raft_cluster_alert", values, raft_check=check, **labels)


def test_only_the_expressions_differ_and_they_show_the_form():
    forms = alerts(), alerts(OPTION)
    queries = [{name: rule.pop("expr") for name, rule in each.items()} for each in forms]
    assert forms[0] == forms[1]
    assert list(map(need_inhibition, queries)) == [True, False]


def test_each_hidden_ticket_is_marked_by_the_sidecar_or_has_an_exception():
    rules, check_of = alerts(OPTION), {check.alert: check.name for check in CHECKS}
    for row in INHIBIT_RULES:
        source = check_of.get(row.alert, row.alert)
        for name in (each for each in row.inhibits if rules[each]["labels"]["severity"] == "warning"):
            if not any(f'"{each}"' in EXCEPTIONS.get(name, "") for each in (source, row.alert)):
                assert is_inhibited((check_of[name], "n1"), (source, "n1")), (row.alert, name)
                assert "raft_part_of" in rules[name]["expr"]


def test_the_file_of_the_chart_is_up_to_date():
    file = Path(__file__).parents[2] / "deploy/helm/raft-exporter/files/without-inhibition.yml"
    assert file.read_text() == exceptions(), "run make generate"


@pytest.mark.lab
def test_the_routes_are_valid():
    subprocess.run([find("amtool"), "check-config", MINIMAL_ROUTES], check=True, timeout=30)


@pytest.mark.parametrize("engine", get_args(RuleEngine))
def test_two_clusters_hide_the_quorum_at_risk_for_as_long_as_they_fire(engine, run):
    scenario = story(f"--for={engine}", step=60)
    scenario.rules = [scenario.rules[0].replace("ALERTS", "NOT_STORED")]
    cluster = scenario.cluster()
    cluster.report("two_clusters", "n3", n1={120: 1, 240: None, 360: 1, 480: 0})
    cluster.report("quorum_at_risk", n2=ON)
    for at in range(120, 480, 60):
        scenario.firing(at, "RaftTwoClusters")
    scenario.firing(480, "RaftQuorumAtRisk")
    run(scenario)


def test_two_clusters_hide_nothing_if_outvoted_or_in_another_cluster(run):
    scenario = story()
    cluster = scenario.cluster()
    cluster.report("two_clusters", "n3", weight=1.3, n1=ON)
    cluster.report("quorum_at_risk", n2=ON)
    scenario.cluster("users").report("two_clusters", "n3", n1=ON)
    scenario.firing(120, "RaftTwoClusters", "RaftQuorumAtRisk")
    run(scenario)


@pytest.mark.parametrize("options", [[], ['--selector=job="raft"', "--alert-label=namespace=db"]])
def test_a_dead_host_raises_one_alert_and_its_ticket_fires_if_it_outlasts_the_page(options, run):
    scenario = story(*options)
    cluster = scenario.cluster()
    cluster.stop("n3", range(120, 900))
    report(cluster, "n1", "quorum_at_risk", {120: 4.3, 360: 0}, missing="n3")
    report(cluster, "n1", "peer_offline", {120: 4.3, 360: 0}, peer="n3", part_of="quorum_at_risk")
    report(cluster, "n1", "peer_offline", {360: 4.3, 480: 0}, peer="n3")
    scenario.firing(300, "RaftQuorumAtRisk")
    scenario.firing(450, "RaftPeerOffline")
    scenario.firing(600, "RaftExporterDown")
    run(scenario)


def test_a_page_does_not_hide_the_dead_sidecar_of_another_member(run):
    scenario = story()
    cluster = scenario.cluster()
    cluster.stop("n2", range(120, 900))
    report(cluster, "n1", "quorum_at_risk", {120: 4.3}, missing="n3")
    report(cluster, "n1", "peer_offline", {120: 4.3}, peer="n3", part_of="quorum_at_risk")
    scenario.firing(300, "RaftQuorumAtRisk", "RaftExporterDown")
    run(scenario)


def test_both_sides_of_an_isolation_raise_one_ticket(run):
    scenario = story()
    cluster = scenario.cluster(size=5)
    cluster.isolate("n5", 120)
    cluster.report("peer_offline", "n5", n1={180: 1})
    scenario.firing(150, "RaftNodeIsolated")
    scenario.firing(180, "RaftPeerOffline")
    run(scenario)


@pytest.mark.parametrize(("blind", "alert"), [(1, "RaftTokenRefused"), (3, "RaftWritesUnknown")])
def test_a_page_that_prometheus_overrules_hides_no_ticket(blind, alert, run):
    scenario = story()
    cluster = scenario.cluster()
    for node in cluster.nodes[:blind]:
        cluster.sight(node, Witness.STARTING)
        report(cluster, node, "writes_unknown", {120: 2.3})
        report(cluster, node, "token_refused", {120: 4.3}, peer=node)
    scenario.firing(180, alert)
    run(scenario)


@pytest.mark.parametrize(("is_lost", "alert"), [(1, "RaftQuorumLost"), (0, "RaftNoReporters")])
def test_the_loss_of_all_hosts_raises_one_page(is_lost, alert, run):
    scenario = story()
    cluster = scenario.cluster()
    cluster.report("quorum_lost", n1={120: is_lost})
    for node in cluster.nodes:
        cluster.stop(node, range(180, 900))
    scenario.firing(600, alert)
    run(scenario)


def test_a_page_that_names_the_missing_voter_hides_one_that_names_none(run):
    scenario = story()
    cluster = scenario.cluster()
    report(cluster, "n1", "quorum_at_risk", {120: 4.3, 240: 0}, missing="n3")
    report(cluster, "n2", "quorum_at_risk", {120: 4.3})
    scenario.query(180, "count by (missing) (ALERTS)", {'{missing="n3"}': 1})
    scenario.firing(240, "RaftQuorumAtRisk")
    run(scenario)
