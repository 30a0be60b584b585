"""The alerts in Prometheus: each one fires and resolves, and its texts are correct."""

import pytest

from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Subject
from tests.rules.scenario import WITHOUT_DETAILS, Scenario, other, sidecar_down

pytestmark = pytest.mark.lab

ON = {60: 1, 360: 0, 660: None}
"""A problem from 60 to 360 s."""
FOR_EVER = range(120, 10**6)


def test_the_alert_of_each_check_fires_and_resolves(scenario, run):
    """Each has a cluster of its own, because some alerts do not begin beside others."""
    for check in CHECKS:
        cluster = scenario.cluster(check.name, size=2, names="web-")
        peer = "" if check.subject is Subject.CLUSTER else "n2"
        cluster.report(check.name, peer, n1=ON, **({} if check.condition else {"n2": ON}))
        scenario.fires(
            300, check.alert, cluster.alert(check.name, peer, cluster=check.name, place=check.name)
        )
    scenario.firing(55)
    scenario.firing(480)
    run(scenario)


def test_an_alert_fires_with_the_first_scrape_and_ends_with_the_first_zero(run):
    scenario = Scenario()
    scenario.cluster().report("no_leader", n1=ON)
    for at, firing in ((55, []), (60, ["RaftNoLeader"]), (355, ["RaftNoLeader"]), (360, [])):
        scenario.firing(at, *firing)
    run(scenario)


def test_a_new_text_is_no_new_alert(run):
    scenario = Scenario()
    cluster = scenario.cluster()
    cluster.report("peer_offline", "n3", n1={60: 1, 120: 0}, n2=ON)
    scenario.fires(115, "RaftPeerOffline", cluster.alert("peer_offline", "n3"))
    scenario.fires(
        120, "RaftPeerOffline", cluster.alert("peer_offline", "n3", text="Other. Step. More.", via="n2")
    )
    scenario.query(120, "max(ALERTS_FOR_STATE)", {"{}": 60})
    run(scenario)


@pytest.mark.parametrize("check", ["quorum_at_risk", "leader_stalled", "peer_offline"])
def test_a_sidecar_of_the_last_release_raises_an_alert_with_its_level_3(check, run):
    scenario = Scenario()
    cluster, peer = scenario.cluster(), "" if check == "quorum_at_risk" else "n2"
    cluster.sight("n3", 3)
    cluster.report(check, peer, weight=3.4, n3=1)
    expected = cluster.alert(check, peer, via="n3")
    scenario.fires(5, next(each.alert for each in CHECKS if each.name == check), expected)
    run(scenario)


def test_one_sidecar_that_is_cut_off_pages_nothing(scenario, run):
    scenario.cluster().isolate("n3", 60)
    scenario.firing(600, "RaftNodeIsolated")
    run(scenario)


def test_writes_are_unknown_exactly_if_no_sidecar_knows_more(run):
    scenario, paged = Scenario(), {}
    for own in (Witness.ALONE, Witness.STARTING):
        for best in Witness:
            cluster = scenario.cluster(f"{own}-{best}", size=2)
            cluster.sight("n1", own)
            cluster.sight("n2", {0: best, 60: Witness.MOST_REPORTS})
            cluster.report("writes_unknown", weight=own + 0.3, n1=1)
            paged |= {f'{{cluster="{own}-{best}"}}': 1} if best <= own else {}
    scenario.query(55, 'group by (cluster) (ALERTS{alertname="RaftWritesUnknown"})', paged)
    scenario.firing(105)
    run(scenario)


@pytest.mark.parametrize("silent", [["n2"], ["n2", "n3"]])
def test_each_sidecar_that_only_prometheus_misses_is_reported_but_no_retired_target(silent, run):
    scenario = Scenario()
    cluster = scenario.cluster()
    cluster.add_dead_target("retired")
    for node in silent:
        cluster.stop(node, FOR_EVER)
    found = {f'{{alertname="RaftExporterDown", instance="{node}:19641"}}': 1 for node in silent}
    scenario.query(300, 'group by (alertname, instance) (ALERTS{alertstate="firing"})', found)
    run(scenario)


def test_the_page_about_another_missing_voter_is_a_new_alert(run):
    scenario = Scenario()
    cluster = scenario.cluster()
    for missing, weights in (("n2", {60: 4.3, 120: 0}), ("n3", {120: 4.3})):
        cluster.set("n1", "raft_cluster_alert", weights, raft_check="quorum_at_risk", raft_missing=missing)
    for at, missing, since in ((115, "n2", 60), (120, "n3", 120)):
        scenario.query(at, "max by (missing) (ALERTS_FOR_STATE)", {f'{{missing="{missing}"}}': since})
    run(scenario)


def test_if_every_sidecar_that_answers_is_alone_the_quorum_is_lost(scenario, run):
    """Two of three hosts lose their power."""
    cluster = scenario.cluster()
    for node in ("n1", "n2"):
        cluster.stop(node, range(120, 480))
    cluster.isolate("n3", 125, 485)
    scenario.firing(120)
    scenario.firing(420, "RaftQuorumLost")
    scenario.firing(660)
    run(scenario)


@pytest.mark.parametrize("sight", [Witness.STARTING, Witness.NO_MEMBER])
def test_a_sidecar_that_knows_nothing_hides_no_lost_quorum(sight, run):
    scenario = Scenario()
    cluster = scenario.cluster()
    cluster.end("n1", 60)
    cluster.sight("n2", sight)
    cluster.isolate("n3", 65)
    scenario.firing(200, "RaftQuorumLost")
    run(scenario)


def test_the_sidecar_of_a_removed_node_does_not_hide_that_all_others_are_down(scenario, run):
    cluster = scenario.cluster()
    cluster.sight("n3", Witness.NO_MEMBER)
    for node in ("n1", "n2"):
        cluster.end(node, 120)
    scenario.firing(420, "RaftNoReporters")
    run(scenario)


def test_a_page_for_blocked_writes_stays_while_no_sidecar_answers(scenario, run):
    cluster = scenario.cluster()
    cluster.report("quorum_lost", **{node: {60: 1, 900: None} for node in cluster.nodes})
    for node in cluster.nodes:
        cluster.stop(node, range(180, 900))
    for at in range(360, 900, 60):
        scenario.fires(at, "RaftQuorumLost", cluster.alert("quorum_lost", text=WITHOUT_DETAILS, via=""))
    scenario.firing(840, "RaftQuorumLost", "RaftNoReporters")
    scenario.firing(1080)
    run(scenario)


def test_a_solved_problem_does_not_return_when_no_sidecar_answers(scenario, run):
    """n2 was replaced during the problem, so its series has not ended with a 0."""
    cluster = scenario.cluster()
    cluster.report("quorum_lost", n1=ON, n2={60: 1, 240: None}, n3=ON)
    for node in cluster.nodes:
        cluster.stop(node, range(900, 2000))
    scenario.firing(1200, "RaftNoReporters")
    run(scenario)


def test_a_page_about_a_leader_ends_after_its_host_is_gone(scenario, run):
    cluster = scenario.cluster()
    cluster.report("leader_unresponsive", "n1", n1={60: 1})
    cluster.stop("n1", range(240, 2000))
    scenario.firing(180, "RaftLeaderUnresponsive")
    scenario.firing(480, "RaftExporterDown")
    run(scenario)


def test_two_leaders_in_one_term_are_a_split_brain(scenario, run):
    cluster = scenario.cluster()
    cluster.lead("n1", 7)
    cluster.lead("n2", {120: 7, 360: 0})
    text = "Check whether two clusters share this label. If not, stop all writes."
    expected = other(
        "RaftSplitBrain",
        "The data may diverge. Two nodes are leader in the same term.",
        text,
        severity="critical",
        term="7",
    )
    scenario.firing(120)  # one scrape can mix the times before and after an election
    scenario.fires(300, "RaftSplitBrain", expected)
    scenario.firing(480)
    run(scenario.ignore_links())


def test_a_failover_is_no_stale_leader(scenario, run):
    cluster = scenario.cluster()
    cluster.lead("n1", {0: 6, 165: 0})
    cluster.lead("n2", {120: 7})
    for at in (180, 240):
        scenario.firing(at)
    run(scenario)


@pytest.mark.parametrize("overridden", [False, True])
def test_a_sidecar_that_does_not_answer_is_reported_unless_its_member_has_an_override(
    overridden, scenario, run
):
    cluster = scenario.cluster(names="web-")
    cluster.stop("n2", range(120, 420))
    if overridden:
        cluster.override("n1", "n2", 0, 900)
    scenario.fires(175, "RaftExporterDown")
    scenario.fires(360, "RaftExporterDown", *([] if overridden else [sidecar_down("n2", "web-n2")]))
    scenario.fires(540, "RaftExporterDown")
    run(scenario.ignore_links())


def test_a_sidecar_that_never_started_is_reported(scenario, run):
    scenario.cluster().stop("n2", range(2000))
    scenario.fires(300, "RaftExporterDown", sidecar_down("n2", "n2:19641", peer="", via=""))
    run(scenario)


def test_a_sidecar_that_never_started_is_reported_beside_a_known_one_that_is_down(scenario, run):
    cluster = scenario.cluster()
    cluster.stop("n2", range(2000))
    cluster.stop("n3", range(240, 2000))
    unknown = sidecar_down("n2", "n2:19641", peer="", via="")
    scenario.fires(240, "RaftExporterDown", unknown)
    scenario.fires(420, "RaftExporterDown", unknown, sidecar_down("n3"))
    run(scenario)


def test_other_targets_and_hosts_that_left_the_cluster_raise_no_alert(scenario, run):
    cluster = scenario.cluster()
    scenario.add("up", {"cluster": "orders", "job": "raft", "instance": "web:80"}, 0)
    for node in ("n1", "n2"):
        cluster.member(node, "n3", {0: 1, 120: None})
    cluster.stop("n3", FOR_EVER)
    for at in range(120, 900, 60):
        scenario.firing(at)
    run(scenario)


def test_a_member_without_a_sidecar_is_reported(scenario, run):
    scenario.cluster().member("n1", "n4", {0: 1, 780: None})
    texts = "n4 has no sidecar in Prometheus.", "Add its sidecar to the scrape targets."
    scenario.firing(540)
    scenario.fires(
        720, "RaftReporterMissing", other("RaftReporterMissing", *texts, severity="info", peer="n4")
    )
    scenario.firing(900)
    run(scenario)


def test_the_value_for_an_unconfirmed_problem_in_the_last_release_raises_nothing(scenario, run):
    """A sidecar of 0.11.0 exports 0.5 for such a problem."""
    for check in CHECKS:
        peer = "" if check.subject is Subject.CLUSTER else "n2"
        scenario.cluster(check.name, size=2).report(check.name, peer, weight=0.5, n1=1)
    scenario.firing(120)
    scenario.firing(360)
    run(scenario)


def test_an_override_is_reported_after_a_day_also_if_the_sidecar_restarts(run):
    scenario = Scenario(step=240)
    cluster = scenario.cluster(size=2)
    cluster.override("n1", "n2", 0, 88_000)
    texts = "n2 is muted.", "A maintenance or an override mutes its alerts."
    active = other("RaftOverrideActive", *texts, peer="n2", severity="info", state="ignore")
    cluster.stop("n1", range(1200, 1300))
    scenario.fires(960, "RaftOverrideActive", active)
    scenario.firing(86_160, "RaftOverrideActive")
    scenario.firing(87_840, "RaftOverrideActive", "RaftOverrideTooOld")
    scenario.firing(89_280)
    run(scenario)


def test_an_alert_names_a_sidecar_that_does_not_know_its_node(scenario, run):
    cluster = scenario.cluster()
    cluster.report("source_down", n2=ON)
    scenario.fires(300, "RaftSourceDown", cluster.alert("source_down", via="n2"))
    run(scenario)


def test_each_server_that_has_never_joined_gets_an_alert_with_its_host_name(scenario, run):
    cluster, expected = scenario.cluster(), []
    texts = {"raft_title": "Title.", "raft_text": "Text.", "raft_step": "Step.", "raft_more": "More."}
    for node in ("n2", "n3"):
        labels = {"raft_check": "source_down", "raft_member": node, "raft_url": f"http://{node}:19641"}
        cluster.set(node, "raft_cluster_alert", 4.4, **labels, **texts)
        expected.append(cluster.alert("source_down", via=node, name=node))
    scenario.fires(60, "RaftSourceDown", *expected)
    run(scenario)


def test_an_internal_error_opens_one_ticket_without_any_verdict(scenario, run):
    cluster, alert = scenario.cluster(), "RaftExporterInternalError"
    for node in cluster.nodes:
        errors = {0: 0, 120: 4, 180: 9} if node == "n2" else 3
        cluster.set(node, "raft_exporter_internal_errors_total", errors, raft_url=f"http://{node}:19641")
    title = "A sidecar has an internal error. Alerts may be missing or outdated."
    text = "Read the log of the sidecar at n2:19641, and check the cluster by hand."
    scenario.firing(110)
    scenario.fires(240, alert, other(alert, title, text, via="n2"))
    scenario.firing(660, alert)
    scenario.firing(900)
    run(scenario)


def each_alone(scenario, expected, ids):
    """Add clusters of one with the same label. Their sidecars export these ids from second 120 on."""
    for number, raft_id in enumerate(ids):
        cluster = scenario.cluster(size=1, ids=f"c{number}-")
        cluster.set(cluster.nodes[0], "raft_cluster_alone", {120: expected}, raft_id=raft_id)


def test_servers_that_are_each_alone_page_if_the_cluster_should_be_larger(scenario, run):
    each_alone(scenario, 3, "abc")
    text = (
        "Each is the only voter of its cluster. Send all clients to one server. Copy the data directories of "
        "the others, and then let them join it with empty ones."
    )
    title = "The data diverges. The servers are in separate clusters."
    scenario.firing(60)
    scenario.fires(240, "RaftSplitBrain", other("RaftSplitBrain", title, text, severity="critical"))
    run(scenario.ignore_links())


def test_split_brain_stays_while_its_sidecars_restart_and_no_milder_page_begins(run):
    scenario = Scenario()
    cluster = scenario.cluster()
    for node in cluster.nodes:
        cluster.set(node, "raft_cluster_alone", {60: 3, 300: None}, raft_id=node)
    cluster.report("quorum_at_risk", n1={90: 1, 300: None})
    scenario.firing(500, "RaftSplitBrain")
    scenario.firing(520, "RaftSplitBrain")
    scenario.firing(570)
    run(scenario)


def test_a_single_server_that_gets_a_new_id_does_not_page(scenario, run):
    cluster = scenario.cluster(size=1)
    cluster.set("n1", "raft_cluster_alone", {0: 3, 120: None}, raft_id="a")
    cluster.set("n1", "raft_cluster_alone", {120: 3}, raft_id="b")
    scenario.firing(240)
    run(scenario)


def test_without_an_expected_size_they_are_a_ticket_that_says_so(scenario, run):
    each_alone(scenario, 1, "abc")
    text = (
        "If they should form one cluster, their data diverges: send all clients to one server. Copy the data "
        "directories of the others, and then let them join it with empty ones. Otherwise, give each its "
        "own label."
    )
    title = "3 servers are each alone in a separate cluster."
    scenario.firing(600, "RaftTooManyReporters")
    scenario.fires(
        600, "RaftTooManyReporters", other("RaftTooManyReporters", title, text, severity="warning")
    )
    run(scenario.ignore_links())


def test_sidecars_of_one_cluster_that_know_no_members_are_not_alone(scenario, run):
    cluster = scenario.cluster()
    for node in cluster.nodes:
        cluster.set(node, "raft_cluster_alone", 3, raft_id="a")
    scenario.firing(600)
    run(scenario)
