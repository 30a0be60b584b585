"""The alerts in Prometheus: each one fires and resolves, and its texts are correct."""

import pytest
from msgspec.structs import replace

from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Subject
from tests.rules.expected import BY_NAME, alert, no_reporters, offline, other
from tests.rules.scenario import Scenario

pytestmark = pytest.mark.slow

ON = {0: 0.0, 30: 1.0, 300: 0.0}
"""A check that is active from 30 to 300 s."""


@pytest.mark.parametrize("check", CHECKS, ids=lambda check: check.name)
def test_an_alert_fires_if_enough_sidecars_report_its_check(check, scenario, run):
    cluster = scenario.cluster(names="web-")
    member = {} if check.subject is Subject.CLUSTER else {"peer": "n3", "name": "web-n3"}
    if check.needs_one_sidecar:
        cluster.vote(check.name, member.get("peer", ""), n3=ON)
    else:
        cluster.vote(check.name, member.get("peer", ""), n1=ON, n2=ON, n3=0)
    scenario.fires(25, check.alert)
    scenario.fires(30, check.alert, alert(check, **member))
    scenario.fires(295, check.alert, alert(check, **member))
    scenario.fires(300 + 60 * check.keep_minutes + 5, check.alert)
    run(scenario)


@pytest.mark.parametrize(
    "check", [check for check in CHECKS if not check.one_sidecar], ids=lambda each: each.name
)
def test_an_alert_does_not_fire_if_few_sidecars_report_its_check(check, scenario, cluster, run):
    of_node = check.subject is Subject.NODE
    cluster.vote(
        check.name, "" if check.subject is Subject.CLUSTER else "n3", n1=0 if of_node else ON, n2=0, n3=0
    )
    for at in (30, 100, 300):
        scenario.fires(at, check.alert)
    run(scenario)


def test_an_alert_names_the_members_that_are_down(scenario, run):
    cluster = scenario.cluster(names="web-")
    cluster.vote("quorum_lost", n1=ON, n2=ON, n3=ON)
    for peer in ("n2", "n3"):
        cluster.set("n1", "raft_peer_state", 1, peer=peer, state="offline")
    cluster.set("n1", "raft_peer_state", 0, peer="n1", state="offline")
    scenario.fires(
        60, "RaftQuorumLost", alert(BY_NAME["quorum_lost"], " Down: web-n2 at n2:7000, web-n3 at n3:7000.")
    )
    run(scenario)


def test_a_member_that_fails_before_its_name_is_recorded_has_one_alert(scenario, cluster, run):
    member = {"peer": "n4", "name": "web-n4"}
    for node in cluster.nodes:
        cluster.vote("peer_offline", "n4", **{node: {100: 1}})
        cluster.set(node, "raft_peer_name", {100: 1}, **member)
        cluster.set(node, "raft_peer_info", {100: 1}, suffrage="voter", address="n4:7000", **member)
    scenario.fires(110, "RaftPeerOffline", offline("n4", "web-n4"))
    run(scenario)


def test_without_a_cluster_label_the_texts_name_no_cluster(scenario, run):
    scenario.cluster("").vote("peer_offline", "n3", n1=ON, n2=ON, n3=0)
    scenario.fires(60, "RaftPeerOffline", offline("n3", cluster="", place="Raft"))
    run(scenario)


def test_the_votes_of_each_cluster_are_counted_separately(scenario, run):
    scenario.cluster("orders").vote("peer_offline", "n3", n1=ON, n2=ON, n3=0)
    scenario.cluster("billing", size=5).vote("peer_offline", "n3", n1=ON, n2=ON, n3=0, n4=0, n5=0)
    scenario.fires(60, "RaftPeerOffline", offline("n3"))
    run(scenario)


def test_an_alert_stays_while_a_quarter_of_the_sidecars_reports_its_check(scenario, run):
    cluster = scenario.cluster(size=5)
    early, late = {0: 0, 30: 1, 60: 0}, {0: 0, 30: 1, 400: 0}
    cluster.vote("peer_offline", "n5", n1=early, n2=late, n3=late, n4=0, n5=0)
    scenario.fires(395, "RaftPeerOffline", offline("n5"))
    scenario.fires(525, "RaftPeerOffline")
    run(scenario)


def test_a_restart_of_a_sidecar_neither_starts_nor_ends_an_alert(scenario, cluster, run_in_any_order):
    for node, outage in (("n1", range(100, 130)), ("n2", range(130, 160)), ("n3", range(160, 190))):
        restarted = {0: 0, 30: 1, outage.start: 0, outage.stop + 20: 1}
        cluster.vote("peer_offline", "n3", **{node: restarted})
        cluster.stop(node, outage)
    for at in range(30, 600, 5):
        scenario.fires(at, "RaftPeerOffline", offline("n3", via="n2" if 100 <= at < 130 else "n1"))
    for name in ("RaftExporterDown", "RaftNoReporters", "RaftQuorumLost"):
        scenario.fires(165, name)
    run_in_any_order(scenario)


def test_a_member_that_the_cluster_removed_stays_offline_until_the_sidecars_forget_it(scenario, run):
    cluster = scenario.cluster(names="web-")
    votes = {0: 0, 30: 1, 300: None}
    cluster.vote("peer_offline", "n3", n1=votes, n2=votes)
    cluster.stop("n3", range(10, 601))
    for node in ("n1", "n2"):
        member = {"peer": "n3", "name": "web-n3", "address": "n3:7000"}
        cluster.set(node, "raft_peer_info", {0: 1, 100: None}, suffrage="voter", **member)
        cluster.set(node, "raft_peer_info", {100: 1, 300: None}, suffrage="removed", **member)
    for at in range(30, 300, 5):
        scenario.fires(at, "RaftPeerOffline", offline("n3", "web-n3"))
    scenario.fires(435, "RaftPeerOffline")
    run(scenario)


def test_if_every_sidecar_that_answers_is_isolated_the_quorum_is_lost(scenario, cluster, run_in_any_order):
    """Two of three hosts lose their power."""
    cluster.stop("n1", range(60, 300))
    cluster.stop("n2", range(60, 300))
    cluster.set("n3", "raft_node_isolated", {0: 0, 65: 1, 305: 0})
    cluster.vote("node_isolated", "n3", n3={0: 0, 75: 1, 305: 0})
    cluster.vote("peer_offline", "n1", n1=0, n2=0, n3=0)
    scenario.fires(70, "RaftQuorumLost")
    scenario.fires(75, "RaftQuorumLost", alert(BY_NAME["quorum_lost"], via="n3"))
    scenario.fires(295, "RaftQuorumLost", alert(BY_NAME["quorum_lost"], via="n3"))
    scenario.fires(490, "RaftQuorumLost")
    scenario.fires(290, "RaftPeerOffline")
    run_in_any_order(scenario)


def test_an_isolated_minority_has_no_vote(scenario, run):
    cluster = scenario.cluster(size=5)
    for node in ("n4", "n5"):
        cluster.set(node, "raft_node_isolated", {0: 0, 30: 1})
        cluster.vote("node_isolated", node, **{node: {0: 0, 45: 1}})
        cluster.vote("peer_offline", node, n1=ON, n2=ON, n3=0, n4=0, n5=0)
    isolated = [alert(BY_NAME["node_isolated"], peer=node, name=node) for node in ("n4", "n5")]
    scenario.fires(60, "RaftPeerOffline", offline("n4"), offline("n5"))
    scenario.fires(60, "RaftNodeIsolated", *isolated)
    scenario.fires(60, "RaftQuorumLost")
    run(scenario)


def test_sidecars_that_know_no_cluster_have_no_vote(scenario, cluster, run):
    cluster.vote("quorum_lost", n1=ON, n2=0, n3=0)
    cluster.set("n2", "raft_cluster_quorum", float("nan"))
    cluster.set("n3", "raft_node_in_configuration", 0)
    scenario.fires(60, "RaftQuorumLost", alert(BY_NAME["quorum_lost"]))
    run(scenario)


def test_while_no_sidecar_answers_active_alerts_stay(run_in_any_order):
    scenario = Scenario(seconds=900)
    cluster = scenario.cluster(names="web-")
    cluster.vote("peer_offline", "n3", n1={0: 0, 30: 1}, n2={0: 0, 30: 1}, n3={0: 0, 30: 1})
    for node in cluster.nodes:
        cluster.stop(node, range(100, 700))
    for at in range(30, 900, 10):
        scenario.fires(at, "RaftPeerOffline", offline("n3", "web-n3", address=not 100 <= at < 700))
    down = no_reporters()
    scenario.fires(155, "RaftNoReporters")
    scenario.fires(165, "RaftNoReporters", down)
    scenario.fires(890, "RaftNoReporters")
    run_in_any_order(scenario)


def test_a_problem_of_one_sidecar_stays_until_that_sidecar_answers_again(scenario, cluster, run_in_any_order):
    cluster.vote("disk_full", "n3", n3={30: 1, 60: None})
    cluster.stop("n3", range(60, 400))
    scenario.fires(395, "RaftDiskFull", alert(BY_NAME["disk_full"], peer="n3", name="n3"))
    scenario.fires(470, "RaftDiskFull")
    run_in_any_order(scenario)


def test_active_alerts_stay_while_all_sidecars_are_isolated(scenario, cluster, run_in_any_order):
    """Isolated sidecars report no problems of other members."""
    votes = {0: 0, 30: 1, 60: 0, 360: None}
    cluster.vote("peer_offline", "n3", n1=votes, n2=votes, n3=votes)
    for node in cluster.nodes:
        cluster.set(node, "raft_node_isolated", {0: 0, 60: 1, 400: 0})
    scenario.fires(395, "RaftPeerOffline", offline("n3"))
    scenario.fires(530, "RaftPeerOffline")
    run_in_any_order(scenario)


def test_two_leaders_in_one_term_are_a_split_brain(scenario, cluster, run):
    for node, term in (("n1", 7), ("n2", {0: 6, 60: 7, 120: 8})):
        cluster.set(node, "raft_node_role", 1, role="leader")
        cluster.set(node, "raft_node_term", term)
    text = "Check whether two clusters have the same label. Otherwise, stop all writes."
    expected = other(
        "Two nodes lead in the same term.", text, "raftsplitbrain", severity="critical", term="7"
    )
    scenario.fires(65, "RaftSplitBrain")  # one scrape can mix the times before and after an election
    scenario.fires(70, "RaftSplitBrain", expected)
    scenario.fires(185, "RaftSplitBrain")
    run(scenario)


def test_a_second_leader_in_an_older_term_is_stale(scenario, cluster, run):
    cluster.set("n1", "raft_node_role", {0: 1, 120: 0}, role="leader")
    cluster.set("n1", "raft_node_term", 6)
    cluster.set("n2", "raft_node_role", {0: 0, 30: 1}, role="leader")
    cluster.set("n2", "raft_node_term", 7)
    text = "It may serve old data. Restart n1."
    expected = other("n1 still leads in an older term.", text, "raftstaleleader", peer="n1")
    scenario.fires(55, "RaftStaleLeader")
    scenario.fires(60, "RaftStaleLeader", expected)
    scenario.fires(185, "RaftStaleLeader")
    run(scenario)


@pytest.mark.parametrize("overridden", [False, True])
def test_a_sidecar_that_does_not_answer_is_reported_unless_its_member_has_an_override(
    scenario, cluster, run_in_any_order, overridden
):
    cluster.stop("n2", range(60, 300))
    if overridden:
        cluster.override("n1", "n2", 0, 600)
    text = "Check whether the sidecar n2:19641 runs."
    labels = {"peer": "n2", "instance": "n2:19641", "job": "raft"}
    summary = "The sidecar of n2 does not answer Prometheus."
    expected = other(summary, text, "raftexporterdown", **labels)
    scenario.fires(115, "RaftExporterDown")
    scenario.fires(120, "RaftExporterDown", *([] if overridden else [expected]))
    scenario.fires(365, "RaftExporterDown")
    run_in_any_order(scenario)


def test_a_member_without_a_sidecar_is_reported(run):
    scenario = Scenario(seconds=800)
    cluster = scenario.cluster()
    cluster.set("n1", "raft_peer_info", {0: 1, 700: None}, peer="n4", address="n4:7000", suffrage="voter")
    text = "Its vote is missing. Add the sidecar to the targets."
    expected = other(
        "Prometheus scrapes no sidecar of n4.", text, "raftreportermissing", severity="info", peer="n4"
    )
    scenario.fires(595, "RaftReporterMissing")
    scenario.fires(600, "RaftReporterMissing", expected)
    scenario.fires(705, "RaftReporterMissing")
    run(scenario)


def test_a_problem_that_only_some_sidecars_report_is_a_disagreement(scenario, run):
    scenario.cluster(size=4).vote("peer_offline", "n3", n1={0: 0, 30: 1, 400: 0}, n2=0, n3=0, n4=0)
    labels = {"severity": "info", "check": "peer_offline", "peer": "n3"}
    summary = "Only some sidecars report the problem peer_offline."
    expected = other(
        summary, "25% of the sidecars report it.", "raftreportersdisagree", address=False, **labels
    )
    scenario.fires(325, "RaftReportersDisagree")
    scenario.fires(330, "RaftReportersDisagree", expected)
    scenario.fires(405, "RaftReportersDisagree")
    run(scenario)


def test_an_override_is_reported_after_a_day_also_if_the_sidecar_restarts(run):
    scenario = Scenario(seconds=100_000, step=60)
    cluster = scenario.cluster()
    cluster.override("n1", "n2", 0, 93_000)
    cluster.stop("n1", range(600, 720))
    labels = {"peer": "n2", "severity": "info", "state": "ignore"}
    text = "The override ignore mutes the alerts of n2."
    active = other("n2 has an override.", text, "raftoverrideactive", **labels)
    text = "It mutes the alerts of n2. Clear it, if the work is done."
    old = other("n2 has had an override for more than a day.", text, "raftoverridetooold", peer="n2")
    scenario.fires(0, "RaftOverrideActive", active)
    scenario.fires(86_340, "RaftOverrideTooOld")
    scenario.fires(86_400, "RaftOverrideTooOld", old)
    scenario.fires(93_600, "RaftOverrideTooOld")
    scenario.fires(93_600, "RaftOverrideActive")
    run(scenario)


def down(cluster, member, at, sidecars, check="peer_offline"):
    """Let these sidecars detect that a member is down, and that the quorum is at risk."""
    votes = {node: {0: 0, at: 1} for node in sidecars.split()}
    cluster.vote(check, member, **votes)
    cluster.vote("quorum_at_risk", **votes)


@pytest.mark.parametrize("overridden", [False, True])
def test_an_override_at_one_sidecar_mutes_its_member(scenario, cluster, run, overridden):
    if overridden:
        cluster.override("n1", "n3", 20, 1000)
    down(cluster, "n3", 60, "n2 n3" if overridden else "n1 n2 n3")
    for at in range(0, 600, 60):
        fires = at >= 60 and not overridden
        scenario.fires(at, "RaftPeerOffline", *([offline("n3")] if fires else []))
        scenario.fires(at, "RaftQuorumAtRisk", *([alert(BY_NAME["quorum_at_risk"])] if fires else []))
        scenario.fires(at, "RaftReportersDisagree")
    run(scenario)


def test_an_override_counts_until_its_end_while_its_sidecar_does_not_answer(
    scenario, cluster, run_in_any_order
):
    """The operator sets it on the host that is then restarted."""
    cluster.override("n3", "n3", 20, 400)
    cluster.stop("n3", range(60, 600))
    down(cluster, "n3", 75, "n1 n2")
    scenario.fires(395, "RaftPeerOffline")
    scenario.fires(395, "RaftQuorumAtRisk")
    scenario.fires(395, "RaftExporterDown")
    scenario.fires(405, "RaftPeerOffline", offline("n3"))
    scenario.fires(405, "RaftQuorumAtRisk", alert(BY_NAME["quorum_at_risk"]))
    run_in_any_order(scenario)


def test_an_override_that_was_cleared_does_not_return_while_a_sidecar_does_not_answer(
    scenario, cluster, run_in_any_order
):
    cluster.override("n1", "n2", 20, 1000, cleared=200)
    cluster.override("n3", "n2", 20, 1000)
    cluster.stop("n3", range(60, 600))
    down(cluster, "n2", 75, "n1 n2")
    scenario.fires(195, "RaftPeerOffline")
    scenario.fires(200, "RaftPeerOffline", offline("n2"))
    run_in_any_order(scenario)


@pytest.mark.parametrize("check", ["peer_offline", "peer_stalled", "peer_flapping", "replication_stalled"])
def test_the_quorum_is_at_risk_if_another_member_fails_during_planned_work(scenario, run, check):
    cluster = scenario.cluster(size=5)
    cluster.override("n1", "n5", 20, 1000)
    cluster.vote("peer_offline", "n5", n2=ON, n3=ON, n4=ON)
    cluster.vote("certificate_expiring", "n2", n1=ON, n2=ON, n3=ON)
    down(cluster, "n4", 100, "n1 n2 n3", check)
    scenario.fires(95, "RaftQuorumAtRisk")
    scenario.fires(100, "RaftQuorumAtRisk", alert(BY_NAME["quorum_at_risk"]))
    scenario.fires(100, "RaftPeerOffline", *([offline("n4")] if check == "peer_offline" else []))
    run(scenario)


def test_an_override_of_the_last_member_does_not_mute_a_lost_quorum(scenario, cluster, run_in_any_order):
    """Its sidecar exports 0 for the checks of its own node."""
    cluster.override("n3", "n3", 20, 1000)
    cluster.stop("n1", range(60, 600))
    cluster.stop("n2", range(60, 600))
    cluster.set("n3", "raft_node_isolated", {0: 0, 65: 1})
    scenario.fires(60, "RaftQuorumLost")
    scenario.fires(70, "RaftQuorumLost", alert(BY_NAME["quorum_lost"], via="n3"))
    run_in_any_order(scenario)


def test_an_override_of_another_member_does_not_shorten_the_wait_for_a_lost_quorum(scenario, cluster, run):
    cluster.override("n3", "n1", 20, 1000)
    cluster.stop("n1", range(60, 600))
    cluster.stop("n2", range(60, 600))
    cluster.set("n3", "raft_node_isolated", {0: 0, 65: 1})
    cluster.vote("node_isolated", "n3", n3={0: 0, 80: 1})
    scenario.fires(75, "RaftQuorumLost")
    scenario.fires(80, "RaftQuorumLost", alert(BY_NAME["quorum_lost"], via="n3"))
    run(scenario)


def test_a_sidecar_that_knows_no_members_and_is_not_isolated_proves_no_lost_quorum(
    scenario, cluster, run_in_any_order
):
    cluster.stop("n1", range(60, 600))
    cluster.set("n2", "raft_cluster_quorum", float("nan"))
    cluster.set("n3", "raft_node_isolated", {0: 0, 65: 1})
    cluster.vote("node_isolated", "n3", n3={0: 0, 75: 1})
    for name in ("RaftQuorumLost", "RaftNoReporters"):
        scenario.fires(200, name)
    run_in_any_order(scenario)


@pytest.mark.parametrize("isolated", [0, 1])
def test_the_sidecar_of_a_removed_node_hides_no_lost_quorum(scenario, cluster, run_in_any_order, isolated):
    cluster.stop("n1", range(60, 600))
    cluster.set("n2", "raft_node_in_configuration", 0)
    cluster.set("n2", "raft_node_isolated", isolated)
    cluster.set("n3", "raft_node_isolated", {0: 0, 65: 1})
    cluster.vote("node_isolated", "n3", n3={0: 0, 75: 1})
    scenario.fires(200, "RaftQuorumLost", alert(BY_NAME["quorum_lost"], via="n2"))
    run_in_any_order(scenario)


def test_the_sidecar_of_a_removed_node_does_not_hide_that_all_others_are_down(scenario, cluster, run):
    cluster.set("n3", "raft_node_in_configuration", 0)
    for node in ("n1", "n2"):
        cluster.stop(node, range(60, 600))
    expected = no_reporters(via="n3")
    scenario.fires(200, "RaftNoReporters", expected)
    run(scenario)


def test_a_host_that_left_the_cluster_has_no_alerts_although_it_stays_a_target(
    scenario, cluster, run_in_any_order
):
    for node in ("n1", "n2"):
        cluster.set(node, "raft_peer_info", {0: 1, 60: None}, peer="n3", address="n3:7000", suffrage="voter")
    cluster.vote("disk_full_soon", "n3", n3=ON)
    cluster.stop("n3", range(60, 700))
    scenario.fires(50, "RaftDiskFullSoon", alert(BY_NAME["disk_full_soon"], peer="n3", name="n3"))
    for at in range(60, 600, 20):
        scenario.fires(at, "RaftExporterDown")
    scenario.fires(200, "RaftDiskFullSoon")
    run_in_any_order(scenario)


def test_the_old_members_of_a_removed_node_are_in_no_alert(run):
    scenario = Scenario(seconds=900)
    cluster = scenario.cluster()
    cluster.set("n3", "raft_node_in_configuration", 0)
    cluster.set("n3", "raft_peer_info", 1, peer="old", address="old:7000", suffrage="voter")
    cluster.set("n3", "raft_peer_state", 1, peer="old", state="offline")
    cluster.vote("quorum_at_risk", n1=ON, n2=ON)
    scenario.fires(60, "RaftQuorumAtRisk", alert(BY_NAME["quorum_at_risk"]))
    scenario.fires(800, "RaftReporterMissing")
    run(scenario)


def test_no_alert_advises_to_start_a_member_after_a_recovery_without_it(scenario, cluster, run):
    cluster.set("n1", "raft_peer_abandoned", 1, peer="n3")
    for name, peer in (("peer_offline", "n3"), ("quorum_at_risk", "")):
        check = BY_NAME[name]
        cluster.vote(name, peer, n1=ON, n2=ON)
        scenario.fires(
            60, check.alert, alert(replace(check, action=check.abandoned_action), peer=peer, name=peer)
        )
    run(scenario)


def test_an_alert_names_a_sidecar_that_does_not_know_its_node(scenario, cluster, run):
    cluster.vote("source_down", n2=ON)
    expected = alert(BY_NAME["source_down"], " Sidecar: n2:19641.")
    scenario.fires(60, "RaftSourceDown", expected)
    run(scenario)


def test_a_removed_node_with_an_override_proves_no_lost_quorum(scenario, cluster, run):
    cluster.override("n3", "n3", 20, 1000)
    cluster.set("n3", "raft_node_in_configuration", 0)
    cluster.stop("n1", range(60, 600))
    cluster.stop("n2", range(60, 600))
    scenario.fires(200, "RaftQuorumLost")
    run(scenario)


def test_an_override_that_a_sidecar_lost_in_a_restart_ends_after_two_minutes(scenario, cluster, run):
    expiry = "raft_peer_override_end_timestamp_seconds"
    cluster.set("n1", expiry, {20: 1000, 100: None}, peer="n3")
    cluster.stop("n1", range(100, 110))
    down(cluster, "n3", 60, "n2 n3")
    scenario.fires(105, "RaftPeerOffline")
    scenario.fires(220, "RaftPeerOffline", offline("n3"))
    run(scenario)


def test_an_override_does_not_mute_a_lost_quorum(scenario, cluster, run):
    for peer in cluster.nodes:
        cluster.override("n1", peer, 0, 1000)
    cluster.vote("quorum_lost", n1=ON, n2=ON)
    scenario.fires(30, "RaftQuorumLost", alert(BY_NAME["quorum_lost"]))
    run(scenario)


@pytest.mark.parametrize("version", ["0.1.0", "0.2.0"])
def test_the_metrics_with_zeros_count_only_for_older_sidecars(version, scenario, cluster, run):
    for node in cluster.nodes:
        cluster.set(node, "raft_exporter_build_info", 1, version=version)
        cluster.set(node, "raft_health_check", {0: 0, 30: 1, 400: 0}, check="peer_offline", peer="n3")
    cluster.set("n1", "raft_peer_override_expiry_timestamp_seconds", {0: 0, 100: 9000, 250: 0}, peer="n3")
    offline = [alert(BY_NAME["peer_offline"], peer="n3", name="n3")] if version == "0.1.0" else []
    for at, expected in ((25, []), (95, offline), (245, []), (320, offline), (600, [])):
        scenario.fires(at, "RaftPeerOffline", *expected)
    run(scenario)


@pytest.mark.parametrize("has_start", [False, True])
@pytest.mark.parametrize("name", ["quorum_lost", "voters_missing"])
def test_each_check_of_an_older_sidecar_has_one_vote(name, has_start, scenario, cluster, run):
    for node in ("n1", "n2"):
        cluster.set(node, "raft_exporter_build_info", 1, version="0.1.0")
        cluster.set(node, "raft_health_check", ON, check=name)
        if has_start:
            cluster.set(node, "raft_health_check_since_timestamp_seconds", {30: 25, 300: None}, check=name)
    scenario.fires(295, BY_NAME[name].alert, alert(BY_NAME[name]))
    scenario.fires(600, BY_NAME[name].alert)
    run(scenario)
