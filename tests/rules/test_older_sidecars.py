"""Sidecars of earlier releases have no verdict. For them, the recording rules count the votes."""

import pytest

from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Subject
from tests.rules.scenario import OLDER, Scenario

pytestmark = pytest.mark.lab

ON = {0: 0, 60: 1}


@pytest.fixture
def scenario():
    return Scenario(version=OLDER, step=10)


def test_a_minority_raises_no_alert_that_needs_a_majority(scenario, run):
    cluster = scenario.cluster()
    for check in CHECKS:
        if not check.needs_one_sidecar:
            cluster.report(check.name, "" if check.subject is Subject.CLUSTER else "n3", n1=ON)
    scenario.firing(120)
    run(scenario)


def test_the_votes_of_each_cluster_are_counted_separately_without_isolated_sidecars(scenario, run):
    orders, billing = scenario.cluster(size=5), scenario.cluster("billing", size=5, port=9641)
    for cluster in (orders, billing):
        cluster.report("peer_offline", "n5", n1=ON, n2=ON)
    for node in ("n4", "n5"):
        orders.isolate(node, 30)
    scenario.fires(120, "RaftPeerOffline", orders.alert("peer_offline", "n5"))
    run(scenario)


def test_an_override_counts_until_its_end_while_its_sidecar_does_not_answer(scenario, run):
    """The operator sets it on the host that is then restarted."""
    cluster = scenario.cluster()
    cluster.override("n3", "n3", 20, 400)
    cluster.stop("n3", range(50, 600))
    cluster.report("peer_offline", "n3", n1=ON, n2=ON)
    cluster.report("quorum_at_risk", n1=ON, n2=ON)
    for at in range(60, 400, 30):
        scenario.firing(at)
    scenario.firing(430, "RaftPeerOffline", "RaftQuorumAtRisk")
    run(scenario)


@pytest.mark.parametrize("check", ["peer_offline", "follower_lagging"])
def test_the_quorum_is_at_risk_if_another_member_fails_during_planned_work(check, scenario, run):
    cluster = scenario.cluster(size=5)
    cluster.override("n1", "n5", 20, 1000)
    cluster.report("quorum_at_risk", n1=ON, n2=ON, n3=ON)
    cluster.report(check, "n4", **{node: {120: 1} for node in ("n1", "n2", "n3")})
    scenario.fires(110, "RaftQuorumAtRisk")
    scenario.fires(140, "RaftQuorumAtRisk", cluster.alert("quorum_at_risk"))
    run(scenario)


@pytest.mark.parametrize("has_start", [False, True])
@pytest.mark.parametrize(
    ("check", "alert"), [("quorum_lost", "RaftQuorumLost"), ("voters_missing", "RaftVotersMissing")]
)
def test_a_sidecar_of_the_first_version_raises_its_alerts_and_is_named_as_late(check, alert, has_start, run):
    scenario = Scenario(version="0.1.0", step=15)
    cluster = scenario.cluster()
    for node in ("n1", "n2"):
        cluster.set(node, "raft_health_check", {0: 0, 30: 1, 300: 0}, check=check)
        if has_start:
            cluster.set(node, "raft_health_check_since_timestamp_seconds", {30: 25, 300: None}, check=check)
    scenario.firing(285, alert, "RaftExporterOutdated")
    scenario.firing(450, "RaftExporterOutdated")
    run(scenario)


def test_without_the_recording_rules_an_older_sidecar_is_named_as_silent(scenario, run):
    scenario.rules = scenario.rules[1:]
    scenario.cluster(size=1).report("quorum_lost", n1=ON)
    found = {'{alertname="RaftExporterOutdated", instance="n1:19641"}': 1}
    scenario.query(250, "group by (alertname, instance) (ALERTS)", found)
    run(scenario)
