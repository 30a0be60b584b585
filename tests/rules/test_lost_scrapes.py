"""A lost scrape is no repair, and hides no blindness."""

import pytest

from raft_exporter.health.alerts.witness import Witness
from tests.cli.commands import printed
from tests.rules.scenario import Scenario

pytestmark = pytest.mark.lab

STEP, NEVER = 60, 10**6
LOST = range(240, 4200)
"""The scrapes fail for more than an hour, which is the longest range."""
FOUND_AGAIN = LOST.stop + 120
"""A restarted sidecar needs 90 s for a ticket, and the next scrape shows it."""
CERTIFICATE, TICKET = "sidecar_certificate", "RaftExporterCertificateExpiring"
SITES = {
    "default": ([], {}),
    "selector": (['--selector=job="raft"'], {}),
    "cluster label": (["--cluster-label=raft_name"], {"raft_name": "shop"}),
    "alert labels": (["--alert-label=namespace=db", "--alert-label=team=storage"], {}),
    "victoriametrics": (["--for=victoriametrics"], {}),
    "managed": (["--for=managed"], {}),
}
"""The options of the rules, and the labels of the targets."""


@pytest.fixture(params=SITES)
def site(request):
    """Return a scenario with the rules of each site."""
    scenario = Scenario(STEP)
    options, scenario.target = SITES[request.param]
    scenario.rules = [printed("rules", *options)]
    return scenario


def fires_once(scenario, alert, since, until):
    """Expect that one alert of this name fires at each evaluation up to ``until``, with the same labels."""
    firing = f'ALERTS{{alertname="{alert}", alertstate="firing"}}'
    evaluations = (until - since) // scenario.step + 1
    scenario.query(until, f"count(count_over_time({firing}[1d]))", {"{}": 1})
    scenario.query(until, f"sum(count_over_time({firing}[1d]))", {"{}": evaluations})


def test_the_tickets_about_a_node_and_its_sidecar_stay_until_that_has_restarted_and_judged(site, run):
    cluster, solved = site.cluster(names="web-"), FOUND_AGAIN + STEP
    cluster.report(CERTIFICATE, "n3", n3={120: 1, LOST.start: None, FOUND_AGAIN: 1, solved: 0})
    cluster.stop("n3", LOST)
    fires_once(site, TICKET, 120, solved - STEP)
    fires_once(site, "RaftExporterDown", LOST.start + 60, LOST.stop - STEP)
    site.firing(solved)
    run(site)


def test_a_ticket_stays_if_old_samples_linger_as_after_a_restart_of_prometheus(run):
    scenario = Scenario(STEP)
    scenario.marks_stale = False
    cluster = scenario.cluster()
    for title, weights in (("Due.", {60: 4.3, 120: 0}), ("Expired.", {120: 4.3})):
        labels = {"raft_check": CERTIFICATE, "raft_peer": "n3", "raft_member": "n3", "raft_title": title}
        cluster.set("n3", "raft_cluster_alert", weights, **labels)
    for node in cluster.nodes:
        cluster.stop(node, LOST)
    fires_once(scenario, TICKET, 60, 900)
    run(scenario)


def test_a_page_stays_until_the_sidecars_have_restarted_and_judged(site, run):
    cluster, solved = site.cluster(names="web-"), FOUND_AGAIN + STEP
    weights = {120: 4.3, LOST.start: None, FOUND_AGAIN: 4.3, solved: 0}
    stalled = {"raft_peer": "n2", "raft_member": "web-n2", "raft_worsened": "true"}
    cluster.set("n1", "raft_cluster_alert", weights, raft_check="leader_stalled", **stalled)
    cluster.set("n1", "raft_cluster_alert", weights, raft_check="quorum_at_risk", raft_missing="n3")
    cluster.set("n1", "raft_cluster_alert", weights, raft_check="no_leader")
    for node in cluster.nodes:
        cluster.stop(node, LOST)
    pages = "RaftLeaderStalled", "RaftQuorumAtRisk", "RaftNoLeader"
    for page in pages:
        fires_once(site, page, 120, solved - STEP)
    site.firing(LOST.stop - STEP, "RaftNoReporters", *pages)
    site.firing(solved)
    run(site)


def test_a_graver_effect_is_a_new_alert(site, run):
    cluster = site.cluster()
    for worsened, weights in (("", {120: 4.3, 360: 0}), ("true", {240: 4.3})):
        labels = {"raft_check": "leader_stalled", "raft_peer": "n2", "raft_worsened": worsened}
        cluster.set("n1", "raft_cluster_alert", weights, **labels)
    for at, count in ((180, 1), (240, 2), (360, 1)):
        site.query(at, "count(ALERTS)", {"{}": count})
    site.query(360, 'max(ALERTS_FOR_STATE{worsened="true"})', {"{}": 240})
    run(site)


def test_no_reporters_fires_beside_a_lost_quorum(site, run):
    cluster = site.cluster()
    cluster.report("quorum_lost", n1={120: 1})
    for node in cluster.nodes:
        cluster.stop(node, range(240, NEVER))
    site.firing(360, "RaftQuorumLost", "RaftNoReporters")
    run(site)


def test_a_dead_host_raises_one_alert(site, run):
    cluster = site.cluster()
    cluster.stop("n3", range(120, NEVER))
    cluster.away("n3", 120)
    cluster.report("quorum_at_risk", n1={180: 1}, n2={180: 1})
    site.query(600, "count(count_over_time(ALERTS[1d]))", {"{}": 1})
    site.firing(600, "RaftQuorumAtRisk")
    run(site)


def test_a_page_stays_while_the_only_sidecar_that_answers_is_alone(scenario, run):
    cluster = scenario.cluster()
    cluster.report("quorum_at_risk", n1={120: 1, 240: None})
    cluster.sight("n1", {0: Witness.MOST_REPORTS, 240: Witness.ALONE})
    for node in ("n2", "n3"):
        cluster.end(node, 240)
    fires_once(scenario, "RaftQuorumAtRisk", 120, 600)
    run(scenario)


def test_only_the_sidecar_of_a_node_can_end_its_ticket(scenario, run):
    cluster = scenario.cluster()
    cluster.report(CERTIFICATE, "n3", n3={120: 1}, n1={120: 1, 300: 0})
    cluster.stop("n3", range(240, NEVER))
    fires_once(scenario, TICKET, 120, 600)
    run(scenario)


def test_the_alerts_end_if_the_sidecars_return_without_the_problems(scenario, run):
    cluster = scenario.cluster()
    cluster.report(CERTIFICATE, "n3", n3={120: 1, 240: None})
    cluster.report("quorum_at_risk", n1={120: 1, 240: None})
    for node in cluster.nodes:
        cluster.stop(node, range(240, 600))
    scenario.firing(660, TICKET, "RaftQuorumAtRisk", "RaftNoReporters")
    scenario.firing(780)
    run(scenario)


@pytest.mark.parametrize("removed_at", [240, 600])
def test_the_alerts_of_removed_targets_end(removed_at, site, run):
    cluster = site.cluster()
    cluster.report(CERTIFICATE, "n3", n3={120: 1})
    cluster.report("quorum_at_risk", n1={120: 1})
    for node in cluster.nodes:
        cluster.stop(node, range(240, NEVER))
        cluster.end(node, removed_at)
    site.firing(removed_at - STEP, TICKET, "RaftQuorumAtRisk", *["RaftNoReporters"] * (removed_at > 240))
    site.firing(removed_at + 240, "RaftNoReporters")
    run(site)


def test_the_target_of_a_replaced_host_keeps_no_ticket_of_its_successor(run):
    scenario = Scenario(STEP)
    old, new = scenario.cluster(size=1), scenario.cluster(size=1, port=9641)
    old.report(CERTIFICATE, "n1", n1={120: 1})
    old.stop("n1", range(240, NEVER))
    new.begin("n1", 480)
    fires_once(scenario, TICKET, 120, 420)
    scenario.fires(720, TICKET)
    run(scenario)


@pytest.mark.parametrize("down_since", [0, 120])
def test_the_ticket_about_a_sidecar_stays_if_all_others_go_down(down_since, site, run):
    cluster = site.cluster()
    for node, since in (("n1", 360), ("n2", 360), ("n3", down_since)):
        cluster.stop(node, range(since, NEVER))
    fires_once(site, "RaftExporterDown", down_since + 60, 720)
    site.firing(720, "RaftExporterDown", "RaftNoReporters")
    run(site)


def test_the_ticket_about_a_sidecar_stays_if_its_server_goes_away(scenario, run):
    cluster = scenario.cluster()
    cluster.stop("n3", range(120, NEVER))
    cluster.away("n3", 300)
    fires_once(scenario, "RaftExporterDown", 180, 600)
    run(scenario)


def test_rules_for_other_targets_in_the_same_engine_keep_no_alert(run):
    scenario = Scenario(STEP)
    others = printed("rules", '--selector=job="web"', "--alert-label=team=web")
    scenario.rules = [printed("rules", '--selector=job="raft"'), others.replace("name: raft.", "name: web.")]
    cluster = scenario.cluster()
    cluster.report("quorum_at_risk", n1={120: 1, 360: None})
    cluster.stop("n3", range(120, NEVER))
    cluster.away("n3", 120)
    fires_once(scenario, "RaftQuorumAtRisk", 120, 300)
    scenario.firing(600)
    run(scenario)


def test_an_alert_keeps_its_last_text_and_link(scenario, run):
    cluster = scenario.cluster()
    cluster.report("leader_stalled", "n2", n1={120: 1})
    for node in cluster.nodes:
        cluster.stop(node, range(240, NEVER))
    scenario.fires(600, "RaftLeaderStalled", cluster.alert("leader_stalled", "n2"))
    run(scenario)


def test_the_old_report_of_a_dead_sidecar_begins_no_alert(run):
    """The others have reported the member as away, until it was removed."""
    scenario = Scenario(STEP)
    cluster = scenario.cluster()
    cluster.isolate("n3", 120)
    cluster.away("n3", 120, 900)
    cluster.stop("n3", range(240, NEVER))
    scenario.query(1080, 'count_over_time(ALERTS{alertname="RaftNodeIsolated"}[1h])', {})
    run(scenario)


def test_a_ruler_that_cannot_read_its_own_series_pages_for_real_faults_only(run):
    scenario = Scenario(15)
    scenario.rules = [scenario.rules[0].replace("record: raft:", "record: lost:").replace("ALERTS", "LOST")]
    cut_off, outage = scenario.cluster("cut"), scenario.cluster("outage", port=1)
    for cluster in (cut_off, outage):
        cluster.isolate("n3", 60)
    for check in ("no_leader", "writes_unknown"):
        cut_off.report(check, weight=1.3, n3={60: 1})
    for node in ("n1", "n2"):
        outage.stop(node, range(60, NEVER))
    scenario.cluster("risk", port=2).report("quorum_at_risk", n1={60: 1})
    pages = {'{cluster="outage", check="quorum_lost"}': 1, '{cluster="risk", check="quorum_at_risk"}': 1}
    scenario.query(60, 'group by (cluster, check) (ALERTS{severity="critical"})', pages)
    scenario.query(300, 'group by (cluster, check) (count_over_time(ALERTS{severity="critical"}[1h]))', pages)
    run(scenario)


def test_without_the_recording_rules_a_ticket_ends_with_its_last_sample(run):
    scenario = Scenario(STEP)
    scenario.rules = [printed("rules", "--alerts-only")]
    cluster = scenario.cluster()
    cluster.report(CERTIFICATE, "n3", n3={120: 1})
    cluster.stop("n3", range(240, NEVER))
    scenario.firing(300, TICKET, "RaftExporterDown")
    scenario.firing(420, "RaftExporterDown")
    run(scenario)
