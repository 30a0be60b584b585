"""The alerts while sidecars go silent and return, and over the life of a cluster."""

import pytest

from raft_exporter.health.alerts.witness import Witness
from tests.cli.commands import printed
from tests.rules.scenario import Scenario, sidecar_down

pytestmark = pytest.mark.lab

HOUR, NEVER = 3600, 10**6
PAGES = 'group by (cluster) (ALERTS{alertstate="firing", severity="critical"})'


def each_cluster(*names):
    return {f'{{cluster="{name}"}}': 1 for name in names}


def test_two_days_in_the_life_of_a_cluster(run):
    """It is created, renamed, has all hosts replaced, is unmonitored for 30 hours, and is removed."""
    scenario = Scenario(step=240)
    created, renamed = scenario.cluster("new"), scenario.cluster()
    replaced = scenario.cluster(ids="m")
    for old, new in zip(created.nodes, replaced.nodes, strict=True):
        created.begin(old, HOUR)
        created.sight(old, {0: Witness.STARTING, HOUR + 240: Witness.MOST_REPORTS})
        created.end(old, 3 * HOUR)
        renamed.begin(old, 3 * HOUR)
        renamed.end(old, 6 * HOUR)
        replaced.begin(new, 6 * HOUR)
        replaced.stop(new, range(10 * HOUR, 40 * HOUR))
        replaced.end(new, 45 * HOUR)
    renamed.stop("n2", range(3 * HOUR + 480, 5 * HOUR))
    scenario.firing(3 * HOUR + 960, "RaftExporterDown")
    scenario.query(5 * HOUR - 240, 'group by (peer) (ALERTS{severity="warning"})', {'{peer="n2"}': 1})
    for at in range(720, 48 * HOUR, HOUR // 3):
        is_blind = 10 * HOUR < at < 40 * HOUR or 45 * HOUR < at < 46 * HOUR
        if 3 * HOUR < at < 5 * HOUR:
            scenario.query(at, PAGES, {})
        else:
            scenario.firing(at, *["RaftNoReporters"] * is_blind)
    run(scenario)


@pytest.mark.parametrize(
    ("step", "engine", "marks_stale"),
    [(15, "prometheus", True), (60, "prometheus", True), (15, "prometheus", False), (60, "managed", False)],
)
def test_a_page_lasts_until_no_reporters_takes_over(step, engine, marks_stale, run):
    """It lasts for three minutes, because their groups can be evaluated a minute apart."""
    scenario = Scenario(step=step)
    scenario.rules, scenario.marks_stale = [printed("rules", "--for", engine)], marks_stale
    checks = ("no_leader", "quorum_at_risk", "leader_stalled", "writes_unknown")
    for check in checks:
        cluster = scenario.cluster(check, size=1)
        cluster.report(check, n1=1)
        cluster.end("n1", 61)
    for at in range(60, 241, step):
        scenario.query(at, 'group by (cluster) (ALERTS{check!=""})', each_cluster(*checks))
    for at in range(60, 420, step):
        scenario.query(at, PAGES, each_cluster(*checks))
    scenario.firing(420, "RaftNoReporters")
    run(scenario)


def test_a_page_has_no_gap_while_new_sidecars_need_a_minute_to_find_the_problem(run):
    scenario, names = Scenario(), []
    for check, witness in (("quorum_lost", 1), ("writes_unknown", 2), ("quorum_at_risk", 4)):
        for back_at in (65, 115, 300):
            names.append(f"{check}-{back_at}")
            cluster = scenario.cluster(names[-1], size=1, port=len(names))
            cluster.stop("n1", range(60, back_at))
            cluster.sight("n1", {0: witness, back_at: Witness.STARTING, back_at + 70: witness})
            cluster.report(check, weight=witness + 0.3, n1={0: 1, 60: None, back_at + 70: 1})
    for at in range(0, 400, 5):
        scenario.query(at, PAGES, each_cluster(*names))
    run(scenario)


def test_failed_scrapes_do_not_raise_a_suspicion_that_was_overruled(run):
    """The sidecar restarts with its host, so its series does not end with a 0."""
    scenario = Scenario()
    cluster = scenario.cluster()
    for check in ("quorum_lost", "no_leader", "writes_unknown"):
        cluster.report(check, weight=1.3, n3={0: 1, 30: None})
    for node in cluster.nodes:
        cluster.stop(node, range(60, 90))
    scenario.firing(85)
    run(scenario)


def test_a_page_about_a_member_does_not_return_when_the_sidecars_stop(scenario, run):
    cluster = scenario.cluster()
    cluster.report("leader_stalled", "n3", **{node: {0: 1, 180: 0} for node in cluster.nodes})
    for node in cluster.nodes:
        cluster.stop(node, range(300, NEVER))
    scenario.firing(120, "RaftLeaderStalled")
    for at in (300, 360, 420):
        scenario.fires(at, "RaftLeaderStalled")
    run(scenario)


def test_with_an_agent_on_each_host_the_last_samples_of_dead_hosts_expire(run):
    scenario = Scenario()
    scenario.marks_stale, scenario.target = False, {"host": "{node}"}
    lost, blind, failover = (
        scenario.cluster(name, ids=name[0], instance="localhost:19641")
        for name in ("lost", "blind", "failover")
    )
    lost.isolate("l3", 65)
    blind.isolate("b3", 0)
    failover.lead("f1", 6)
    failover.lead("f2", {65: 7})
    for cluster, dead in ((lost, ["l1", "l2"]), (blind, blind.nodes), (failover, ["f1"])):
        for node in dead:
            cluster.end(node, 61)
    scenario.query(145, PAGES, {})
    scenario.query(150, PAGES, each_cluster("lost"))
    scenario.query(200, 'group by (cluster) (ALERTS{alertname="RaftNoReporters"})', each_cluster("blind"))
    scenario.firing(200, "RaftQuorumLost", "RaftNodeIsolated", "RaftNoReporters")
    run(scenario)


def test_no_sidecar_counts_as_silent_while_no_target_of_its_cluster_has_a_new_sample(run):
    """Prometheus was down. The recorded series would outlast the first scrapes, and allow a false page."""
    scenario = Scenario(step=15)
    scenario.marks_stale = False
    for name, dead in (("all", ("n1", "n2", "n3")), ("one", ("n1",))):
        cluster = scenario.cluster(name)
        for node in dead:
            cluster.end(node, 61)
    scenario.query(180, "max by (cluster) (raft:sidecar_silent)", {'{cluster="one"}': 60})
    run(scenario)


def test_a_sidecar_that_is_down_opens_no_tickets_about_the_others(run):
    scenario = Scenario()
    stopped, behind_firewall = scenario.cluster("stopped"), scenario.cluster("firewall", port=2)
    stopped.stop("n3", range(30, NEVER))
    for cluster in (stopped, behind_firewall):
        cluster.report("state_unknown", "n1", n1={90: 1})
    for at in (90, 300):
        scenario.query(
            at, 'group by (cluster) (ALERTS{alertname="RaftStateUnknown"})', each_cluster("firewall")
        )
    scenario.query(300, 'group by (cluster) (ALERTS{alertname="RaftExporterDown"})', each_cluster("stopped"))
    run(scenario)


def test_a_sidecar_that_never_answered_is_named_by_its_pod(run):
    scenario = Scenario(step=60)
    scenario.cluster(pod="vault-{node}").stop("n2", range(NEVER))
    scenario.fires(120, "RaftExporterDown", sidecar_down("n2", "vault-n2", peer="", via=""))
    run(scenario)


def test_an_added_namespace_applies_where_the_target_has_none_also_in_alerts_that_stay(run):
    scenario = Scenario(step=240)
    options = ("--alert-label=namespace=team.a", "--alert-label=cluster=unused", "--alert-label=job=raft")
    scenario.rules = [printed("rules", *options)]
    for port, namespace in enumerate(("", "team.a", "other")):
        cluster = scenario.cluster(size=1, namespace=namespace, port=port)
        cluster.report("quorum_lost", n1={0: 1, 480: None})
        cluster.stop("n1", range(480, 2 * HOUR))
    for at, alert in ((240, "RaftQuorumLost"), (6000, "RaftQuorumLost"), (6000, "RaftNoReporters")):
        query = f'count by (namespace) (ALERTS{{alertname="{alert}", cluster="orders", job="raft"}})'
        scenario.query(at, query, {'{namespace="team.a"}': 2, '{namespace="other"}': 1})
    scenario.firing(2 * HOUR + 480)
    run(scenario)


def test_the_rules_for_victoriametrics_query_the_best_text(run):
    scenario = Scenario(step=60)
    scenario.rules = [printed("rules", "--for=victoriametrics", '--selector=job!="%s`"')]
    cluster = scenario.cluster()
    cluster.report("peer_offline", "n3", n1={0: 1, 120: 0}, n2=1)
    later = cluster.alert("peer_offline", "n3", text="Other. Step. More.", via="n2")
    scenario.fires(60, "RaftPeerOffline", cluster.alert("peer_offline", "n3"))
    scenario.fires(120, "RaftPeerOffline", later)
    run(scenario)


def test_the_page_of_a_sidecar_that_is_not_alone_outlasts_it(run):
    scenario, paging = Scenario(step=15), []
    for check in ("leader_stalled", "no_leader", "quorum_at_risk"):
        for weight in (1.3, 2.3, 3.3, 4.3):
            name = f"{check}-{weight}"
            cluster = scenario.cluster(name, size=1)
            cluster.report(check, weight=weight, n1=1)
            cluster.end("n1", 61)
            paging += [name] * (weight > 2)
    scenario.query(240, 'group by (cluster) (ALERTS{check!=""})', each_cluster(*paging))
    run(scenario)
