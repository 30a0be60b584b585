"""The alerts with the target labels and the service discovery of other sites."""

import pytest
from msgspec.structs import replace

from raft_exporter.health.checks.causes import SEALED
from raft_exporter.views.metrics import METRICS
from tests.cli.commands import printed
from tests.rules.expected import BY_NAME, alert, no_reporters, offline, other
from tests.rules.scenario import Scenario

pytestmark = pytest.mark.slow

ON = {0: 0, 30: 1}
LOST = BY_NAME["quorum_lost"]
OURS = {label for metric in METRICS for label in metric.labels} | {"term", "severity"}
TARGETS = {
    "of each host": dict.fromkeys(OURS, "host-{node}"),
    "with our values": {
        "role": "leader",
        "state": "offline",
        "peer": "n1",
        "name": "web-n1",
        "version": "0.1.0",
    }
    | {"check": "quorum_lost", "suffrage": "removed", "id": "n1"},
}


def lead(cluster, term, leader=0):
    for number, node in enumerate(cluster.nodes):
        cluster.set(node, "raft_node_role", number == leader, role="leader")
        cluster.set(node, "raft_node_role", number != leader, role="follower")
        cluster.set(node, "raft_node_term", term)


@pytest.mark.parametrize("names", ["", "web-"])
@pytest.mark.parametrize("target", TARGETS)
def test_target_labels_with_the_names_of_ours_change_no_alert(target, names, run):
    scenario = Scenario(seconds=120, target=TARGETS[target])
    cluster = scenario.cluster(names=names, size=5)
    lead(cluster, 7)
    cluster.set("n4", "raft_node_role", {0: 0, 60: 1}, role="leader")
    cluster.set("n4", "raft_node_term", 6)
    cluster.vote("peer_offline", "n2", n1=ON, n3=ON, n4=ON)
    cluster.vote("quorum_at_risk", n1=ON, n3=ON, n4=ON)
    cluster.vote("peer_offline", "n5", n1=ON, n3=ON, n4=ON)
    cluster.override("n3", "n5", 0, 1000)
    cluster.set("n3", "raft_exporter_build_info", 1, version="0.2.0")
    cluster.set("n3", "raft_cluster_check_cause", 1, check="peer_offline", peer="n2", cause="It is sealed.")
    cluster.set("n3", "raft_cluster_check_cause", 1, check="quorum_at_risk", cause="Lost: n2.")
    for peer in cluster.nodes:
        cluster.set("n1", "raft_peer_state", peer == "n2", peer=peer, state="offline")
        cluster.set("n1", "raft_peer_state", peer != "n2", peer=peer, state="online")
    cluster.stop("n2", range(30, 200))
    n2, n4, n5 = (f"{names}{peer}" for peer in ("n2", "n4", "n5"))
    sidecar = {"peer": "n2", "instance": "n2:19641", "job": "raft"}
    expected = {
        "RaftPeerOffline": offline("n2", n2, cause="It is sealed. "),
        "RaftQuorumAtRisk": alert(BY_NAME["quorum_at_risk"], f" Down: {n2} at n2:7000.", "Lost: n2. "),
        "RaftStaleLeader": other(
            f"{n4} still leads in an older term.",
            f"It may serve old data. Restart {n4}.",
            "raftstaleleader",
            peer="n4",
        ),
        "RaftExporterDown": other(
            f"The sidecar of {n2} does not answer Prometheus.",
            "Check whether the sidecar n2:19641 runs.",
            "raftexporterdown",
            **sidecar,
        ),
        "RaftOverrideActive": other(
            f"{n5} has an override.",
            f"The override ignore mutes the alerts of {n5}.",
            "raftoverrideactive",
            peer="n5",
            state="ignore",
            severity="info",
        ),
    }
    for name, each in expected.items():
        scenario.fires(120, name, each)
    scenario.firing(120, *expected)
    run(scenario)


@pytest.mark.parametrize("target", [{}, TARGETS["of each host"]], ids=["no labels", "labels like ours"])
def test_the_first_step_is_that_of_the_sidecar_that_knows_the_cause(target, run):
    scenario, check = Scenario(seconds=60, target=target), BY_NAME["peer_offline"]
    cluster = scenario.cluster()
    cluster.vote("peer_offline", "n2", n1=ON, n3=ON)
    about = {"check": "peer_offline", "peer": "n2"}
    cluster.set("n1", "raft_cluster_check_cause", 1, **about, cause="It is sealed.", step="sealed")
    cluster.set(
        "n3", "raft_cluster_check_cause", 1, **about, cause="It is silent.", step="of_a_later_version"
    )
    expected = alert(replace(check, action=SEALED.action), cause="It is sealed. ", peer="n2", name="n2")
    scenario.fires(60, "RaftPeerOffline", expected)
    run(scenario)


def test_a_sidecar_that_ends_soon_after_its_node_got_a_new_id_is_missed(run):
    scenario = Scenario(seconds=240)
    cluster = scenario.cluster()
    cluster.set("n2", "raft_node_info", {0: 1, 30: None}, id="wiped")
    cluster.stop("n2", range(90, 300))
    texts = "The sidecar of n2 does not answer Prometheus.", "Check whether the sidecar n2:19641 runs."
    expected = other(*texts, "raftexporterdown", peer="n2", instance="n2:19641", job="raft")
    scenario.fires(240, "RaftExporterDown", expected)
    run(scenario)


def test_clusters_with_the_same_name_in_two_namespaces_are_separate(run):
    scenario = Scenario(seconds=120)
    first, second = (scenario.cluster("vault", namespace=name) for name in ("a", "b"))
    for cluster in (first, second):
        lead(cluster, 7)
    second.vote("quorum_lost", n1=ON, n2=ON)
    scenario.fires(30, "RaftQuorumLost", alert(LOST, cluster="vault", namespace="b", place="b/vault"))
    scenario.firing(120, "RaftQuorumLost")
    run(scenario)


@pytest.mark.parametrize(
    ("name", "place", "labels"),
    [("vault", "west/vault", {"external_cluster": "west"}), ("west", "west", {}), ("", "west/Raft", {})],
)
def test_an_alert_names_the_external_label_cluster(name, place, labels, run):
    scenario = Scenario(seconds=30)
    scenario.external = {"cluster": "west"}
    scenario.cluster(name).vote("quorum_lost", n1=ON, n2=ON)
    scenario.fires(30, "RaftQuorumLost", alert(LOST, cluster=name, place=place, **labels))
    run(scenario)


@pytest.mark.parametrize("ids", ["n", "b"])
@pytest.mark.parametrize(
    ("fault", "expected"),
    [
        ("none", []),
        ("nodes", ["RaftQuorumLost"]),
        ("one host", ["RaftExporterDown"]),
        ("all hosts", ["RaftQuorumUnknown", "RaftExporterDown"]),
        ("two pods", ["RaftQuorumUnknown", "RaftNodeIsolated"]),
    ],
)
def test_two_clusters_with_one_label_hide_no_lost_quorum_and_are_no_split_brain(fault, expected, ids, run):
    scenario = Scenario(seconds=330, step=15)
    cluster, larger = scenario.cluster(), scenario.cluster(size=5, ids=ids, port=9641)
    lead(cluster, 7)
    lead(larger, 7 if fault == "none" else 9, leader=1)
    if fault == "nodes":
        cluster.vote("quorum_lost", n1=ON, n2=ON, n3=ON)
    for node in {"one host": ["n3"], "all hosts": cluster.nodes}.get(fault, []):
        cluster.stop(node, range(30, 400))
    if fault == "two pods":
        cluster.set("n1", "raft_node_isolated", ON)
        cluster.vote("node_isolated", "n1", n1=ON)
        for node in ("n2", "n3"):
            cluster.end(node, 30)
    scenario.firing(25)
    scenario.firing(330, "RaftTooManyReporters", *expected)
    run(scenario)


def test_a_cluster_that_shrinks_is_not_taken_for_two_clusters(run_in_any_order):
    """The members leave the configuration some seconds before their sidecars lose their votes."""
    scenario = Scenario(seconds=150)
    cluster = scenario.cluster(size=5)
    for node in cluster.nodes:
        cluster.set(node, "raft_cluster_members", {0: 5, 60: 3}, suffrage="voter")
    for node in ("n4", "n5"):
        cluster.stop(node, range(70, 200))
    for at in (90, 125):
        scenario.fires(at, "RaftQuorumUnknown")
    run_in_any_order(scenario)


def test_two_jobs_for_the_same_sidecars_are_one_cluster_and_hide_no_split_brain(run):
    scenario = Scenario(seconds=90)
    for job in ("raft", "pods"):
        cluster = scenario.cluster(job=job)
        lead(cluster, 7)
        cluster.set("n2", "raft_node_role", ON, role="leader")
    scenario.firing(90, "RaftSplitBrain")
    run(scenario)


@pytest.mark.parametrize("down_for", [0, 5, 100])
def test_a_cluster_whose_targets_are_gone_pages_and_its_alerts_stay(down_for, run_in_any_order):
    scenario = Scenario(seconds=500)
    cluster = scenario.cluster(names="web-")
    scenario.cluster("billing", port=9641)
    cluster.vote("peer_offline", "n3", n1=ON, n2=ON)
    for node in cluster.nodes:
        cluster.stop(node, range(60, 600))
        cluster.end(node, 60 + down_for)
    scenario.fires(115, "RaftNoReporters")
    scenario.fires(500, "RaftNoReporters", no_reporters(via=""))
    scenario.fires(500, "RaftPeerOffline", offline("n3", "web-n3", via="", address=False))
    scenario.firing(500, "RaftNoReporters", "RaftPeerOffline")
    run_in_any_order(scenario)


def test_the_alert_of_a_removed_cluster_ends_after_a_day(run):
    scenario = Scenario(seconds=88_320, step=240)
    cluster = scenario.cluster(size=1)
    cluster.end("n1", 960)
    scenario.firing(86_400, "RaftNoReporters")
    scenario.firing(88_320)
    run(scenario)


@pytest.mark.parametrize("labels", [{"name": "shop"}, {"namespace": "shop"}])
def test_a_cluster_that_gets_other_labels_causes_no_alert(labels, run_in_any_order):
    scenario = Scenario(seconds=500)
    before, after = scenario.cluster(), scenario.cluster(**labels)
    for node in before.nodes:
        before.end(node, 60)
        after.begin(node, 75)
    for at in (130, 500):
        scenario.firing(at)
    run_in_any_order(scenario)


@pytest.mark.parametrize("stopped_at", [60, 420])
def test_the_sidecar_of_a_replaced_host_with_the_same_id_has_no_lasting_alert(stopped_at, run_in_any_order):
    scenario = Scenario(seconds=660, step=15)
    cluster, new = scenario.cluster(), scenario.cluster(port=9641)
    for node, at in (("n1", 1000), ("n2", 1000), ("n3", 90)):
        new.begin(node, at)
    cluster.stop("n3", range(stopped_at, 700))
    scenario.firing(410, *(["RaftTooManyReporters"] if stopped_at > 410 else []))
    scenario.firing(660)
    run_in_any_order(scenario)


def test_an_isolated_sidecar_names_the_members_that_it_does_not_reach(run):
    scenario = Scenario(seconds=60)
    cluster = scenario.cluster()
    cluster.set("n3", "raft_node_isolated", ON)
    cluster.vote("node_isolated", "n3", n3=ON)
    cluster.set("n3", "raft_exporter_https", 1)
    for node in ("n1", "n2"):
        cluster.end(node, 30)
        cluster.set("n3", "raft_peer_state", ON, peer=node, state="unknown")
    expected = alert(LOST, " Unreachable: n1 at n1:7000, n2 at n2:7000.", via="n3")
    texts = expected["exp_annotations"]
    texts |= {name: text.replace("http:", "https:") for name, text in texts.items()}
    scenario.fires(60, "RaftQuorumLost", expected)
    run(scenario)


def test_a_sidecar_without_health_checks_is_reported(run):
    scenario = Scenario(seconds=250)
    for name in ("orders", "billing"):
        cluster = scenario.cluster(name, size=1)
        cluster.set("n1", "raft_exporter_build_info", 1, version="0.1.0")
    cluster.set("n1", "raft_health_check", 0, check="node_isolated", peer="n1")
    summary = "The sidecar n1:19641 is too old for these rules. Its problems raise no alerts."
    text = "Upgrade the sidecar, or load the rules of its version."
    expected = other(summary, text, "raftexporteroutdated", job="raft", instance="n1:19641")
    scenario.fires(250, "RaftExporterOutdated", expected)
    run(scenario)


def test_the_options_change_labels_selectors_and_links(run, tmp_path):
    scenario = Scenario(seconds=90)
    odd = 'a: {{ .x }} # "b" `c` %s \\'
    options = {
        "--cluster-label": "raft_cluster",
        "--keep-label": "cluster",
        "--selector": r'{job=~"raft|x\\.y", note!="a: # \" (cluster, up"}',
        "--alert-label": f"team={odd}",
        "--runbook-url": "https://wiki.example/raft",
        "--grafana-url": "https://grafana.example/sub/",
    }
    scenario.rules = [tmp_path / "rules.yml"]
    scenario.rules[0].write_text(printed("rules", *(part for pair in options.items() for part in pair)))
    scenario.cluster("east", raft_cluster="billing", port=9641)
    scenario.cluster("east", raft_cluster="other", job="other", port=9642).vote("quorum_lost", n1=ON, n2=ON)
    name = 'a&b "c"'
    scenario.cluster("east", raft_cluster=name, namespace="x").vote("peer_offline", "n3", n1=ON, n2=ON)
    expected = offline("n3", cluster="east", raft_cluster=name, team=odd, place=f"east/{name}")
    expected["exp_annotations"] |= {
        "runbook_url": "https://wiki.example/raft#raftpeeroffline",
        "dashboard_url": "https://grafana.example/sub/d/raft-cluster?from=now-1h&var-cluster=a%26b+%22c%22",
    }
    scenario.fires(90, "RaftPeerOffline", expected)
    scenario.firing(90, "RaftPeerOffline")
    run(scenario)
