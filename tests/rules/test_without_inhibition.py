"""One incident raises one alert, even if its sidecars can't know of each other. No inhibit rule is needed."""

from typing import get_args

import pytest

from raft_exporter.cli.site_rules import RuleEngine
from raft_exporter.health.alerts.witness import Witness
from tests.cli.commands import printed
from tests.rules.scenario import Scenario

pytestmark = pytest.mark.lab

ON = {120: 1}


def story(*options, step=15):
    scenario = Scenario(step)
    scenario.rules = [printed("rules", *options)]
    return scenario


def report(cluster, node, check, values, **labels):
    labels = {f"raft_{name}": value for name, value in labels.items()}
    cluster.set(node, "raft_cluster_alert", values, raft_check=check, **labels)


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


def test_two_clusters_hide_nothing_if_only_suspected_or_in_another_cluster(run):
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
    cluster.away("n3", 120, 480)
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
    cluster.away("n3", 120)
    scenario.firing(300, "RaftQuorumAtRisk", "RaftExporterDown")
    run(scenario)


def test_both_sides_of_an_isolation_raise_one_ticket(run):
    scenario = story()
    cluster = scenario.cluster(size=5)
    cluster.isolate("n5", 120)
    cluster.report("peer_offline", "n5", n1={180: 1})
    cluster.away("n5", 180)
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


@pytest.mark.parametrize(("lost_at", "beside"), [(120, []), (180, ["RaftWritesUnknown"])])
def test_a_lost_quorum_keeps_a_milder_page_from_beginning_but_does_not_end_it(lost_at, beside, run):
    scenario = story()
    cluster = scenario.cluster(size=1)
    cluster.sight("n1", Witness.STARTING)
    report(cluster, "n1", "writes_unknown", {120: 2.3})
    cluster.report("quorum_lost", n1={lost_at: 1})
    scenario.firing(300, "RaftQuorumLost", *beside)
    run(scenario)
