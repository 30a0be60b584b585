"""The alerts with the target labels and the service discovery of other sites."""

import pytest

from raft_exporter.views.metrics import METRICS
from tests.cli.commands import printed
from tests.rules.conftest import SITES, find_promtool
from tests.rules.scenario import WITHOUT_DETAILS, Scenario, other, sidecar_down

pytestmark = pytest.mark.lab

ON = {120: 1}
OURS = {label for metric in METRICS for label in metric.labels if not label.startswith("raft_")}
TARGETS = {
    "of each host": dict.fromkeys(OURS | {"term", "severity"}, "host-{node}"),
    "with our values": {"role": "leader", "state": "offline", "peer": "n1", "name": "web-n1", "id": "n1"}
    | {"check": "quorum_lost", "suffrage": "removed"},
}
ALL_SITES = SITES | {"60 s, added label": {"step": 60, "adds_label": True}}


@pytest.fixture(params=ALL_SITES)
def scenario(request):
    """Return the scenarios of all tests, and a slow one with an added label."""
    return Scenario(**ALL_SITES[request.param])


@pytest.fixture(params=["installed", pytest.param("Prometheus 3", marks=pytest.mark.part("other"))])
def promtool(request):
    """Return promtool. The nightly tier has the second version in all other files."""
    return find_promtool(request.param)


@pytest.fixture
def adds_label(pytestconfig):
    """Return whether the engine adds a label in the tests that choose their own interval."""
    return pytestconfig.getoption("--slow-engine")


@pytest.mark.parametrize("names", ["", "web-"])
@pytest.mark.parametrize("target", TARGETS)
def test_target_labels_with_the_names_of_ours_change_no_alert(target, names, scenario, run):
    scenario.target = TARGETS[target]
    cluster = scenario.cluster(names=names, size=5)
    cluster.lead("n1", 7)
    cluster.lead("n4", {120: 6})
    cluster.report("peer_offline", "n2", n1=ON, n3=ON, n4=ON)
    cluster.report("quorum_at_risk", n1=ON, n3=ON, n4=ON)
    cluster.override("n3", "n5", 0, 1000)
    cluster.stop("n2", range(120, 600))
    stale = (
        f"{names}n4 is still leader of an older term.",
        "It may serve stale data. Restart it if raft-exporter safe-to-restart allows it.",
    )
    override = f"{names}n5 is muted.", "A maintenance or an override mutes its alerts."
    expected = {
        "RaftPeerOffline": cluster.alert("peer_offline", "n2"),
        "RaftQuorumAtRisk": cluster.alert("quorum_at_risk"),
        "RaftStaleLeader": other("RaftStaleLeader", *stale, peer="n4", via="n4"),
        "RaftExporterDown": sidecar_down("n2", f"{names}n2"),
        "RaftOverrideActive": other(
            "RaftOverrideActive", *override, peer="n5", state="ignore", severity="info", via="n3"
        ),
    }
    for name, each in expected.items():
        scenario.fires(300, name, each)
    scenario.firing(300, *expected)
    run(scenario.ignore_links())


def test_a_sidecar_that_ends_soon_after_its_node_got_a_new_id_is_missed(adds_label, run):
    scenario = Scenario(adds_label=adds_label)
    cluster = scenario.cluster()
    cluster.set("n2", "raft_cluster_witness", {0: 4, 30: None}, raft_peer="wiped")
    cluster.stop("n2", range(90, 300))
    scenario.fires(240, "RaftExporterDown", sidecar_down("n2"))
    run(scenario.ignore_links())


def test_clusters_with_the_same_name_in_two_namespaces_are_separate(scenario, run):
    first, second = (scenario.cluster("vault", namespace=name) for name in ("a", "b"))
    for cluster in (first, second):
        cluster.lead("n1", 7)
    second.report("quorum_lost", n1=ON, n2=ON)
    expected = second.alert("quorum_lost", cluster="vault", namespace="b", place="b/vault")
    scenario.fires(180, "RaftQuorumLost", expected)
    scenario.firing(480, "RaftQuorumLost")
    run(scenario)


@pytest.mark.parametrize(
    ("external", "name", "place", "labels"),
    [
        ("west", "vault", "west/vault", {"external_cluster": "west"}),
        ("west", "west", "west", {}),
        ("west", "", "west/Raft", {}),
        ("", "", "Raft", {}),
    ],
)
def test_an_alert_names_the_external_label_cluster(external, name, place, labels, *, adds_label, run):
    scenario = Scenario(adds_label=adds_label)
    scenario.external = {"cluster": external} if external else {}
    cluster = scenario.cluster(name)
    cluster.report("quorum_lost", n1=ON)
    scenario.fires(120, "RaftQuorumLost", cluster.alert("quorum_lost", cluster=name, place=place, **labels))
    run(scenario)


@pytest.mark.parametrize("ids", ["n", "b"])
@pytest.mark.parametrize(
    ("fault", "expected"),
    [
        ("none", []),
        ("nodes", ["RaftQuorumLost"]),
        ("one host", ["RaftExporterDown"]),
        ("all hosts", ["RaftQuorumUnknown"]),
        ("two pods", ["RaftQuorumUnknown", "RaftNodeIsolated"]),
    ],
)
def test_two_clusters_with_one_label_hide_no_lost_quorum_and_are_no_split_brain(
    fault, expected, ids, scenario, run
):
    cluster, larger = scenario.cluster(), scenario.cluster(size=5, ids=ids, port=9641)
    cluster.lead("n1", 7)
    larger.lead(f"{ids}2", 7 if fault == "none" else 9)
    if fault == "nodes":
        cluster.report("quorum_lost", n1=ON, n2=ON, n3=ON)
    for node in {"one host": ["n3"], "all hosts": cluster.nodes}.get(fault, []):
        cluster.stop(node, range(420, 900))
    if fault == "two pods":
        cluster.isolate("n1", 420)
        for node in ("n2", "n3"):
            cluster.end(node, 420)
    if ids == "n":  # each id still has a sidecar, in the other cluster
        expected = [alert for alert in expected if alert != "RaftExporterDown"]
    scenario.firing(115)
    scenario.firing(720, "RaftTooManyReporters", *expected)
    run(scenario)


def test_a_cluster_that_shrinks_is_not_taken_for_two_clusters(scenario, run):
    """The members leave the configuration some seconds before their sidecars stop."""
    cluster = scenario.cluster(size=5)
    for node in ("n1", "n2", "n3"):
        cluster.size(node, {0: 5, 120: 3})
    for node in ("n4", "n5"):
        cluster.stop(node, range(190, 600))
    for at in (240, 300):
        scenario.fires(at, "RaftQuorumUnknown")
    run(scenario)


@pytest.mark.parametrize("sizes", [(3, 1), (1, 3)], ids=["shrinks", "grows"])
def test_scrapes_from_before_and_after_a_change_of_size_are_not_taken_for_two_clusters(sizes, scenario, run):
    """The rules sample the shares at 300 s, when they total five thirds. Two targets are down later."""
    cluster, (before, after) = scenario.cluster(), sizes
    cluster.size("n1", {0: before, 290 if after == 1 else 305: after})
    for node in ("n2", "n3"):
        cluster.begin(node, 0 if after == 1 else 290)
        cluster.stop(node, range(305, 900))
    for name in ("RaftQuorumUnknown", "RaftTooManyReporters"):
        scenario.fires(720, name)
    run(scenario)


def test_two_jobs_for_the_same_sidecars_are_one_cluster_and_hide_no_split_brain(scenario, run):
    for job in ("raft", "pods"):
        cluster = scenario.cluster(job=job)
        cluster.lead("n1", 7)
        cluster.lead("n2", {120: 7})
    scenario.firing(420, "RaftSplitBrain")
    run(scenario)


@pytest.mark.parametrize("down_for", [0, 5, 100])
def test_a_cluster_whose_targets_are_gone_pages_and_its_tickets_end(down_for, scenario, run):
    cluster = scenario.cluster(names="web-")
    scenario.cluster("billing", port=9641)
    cluster.report("peer_offline", "n3", n1=ON, n2=ON)
    for node in cluster.nodes:
        cluster.stop(node, range(240, 900))
        cluster.end(node, 240 + down_for)
    text = (
        "The cluster's state is unknown. Check that "
        "its hosts or pods are up, and that Prometheus can reach them. With TLS, run sudo raft-exporter "
        "doctor there: the certificates may have expired. If it was removed on purpose, remove "
        "its targets, and silence its alerts for two hours."
    )
    summary = "Not monitored. Prometheus can't scrape any sidecar."
    scenario.fires(295, "RaftNoReporters")
    scenario.fires(
        720, "RaftNoReporters", other("RaftNoReporters", summary, text, severity="critical", via="")
    )
    scenario.firing(720, "RaftNoReporters")
    run(scenario)


def test_the_alert_of_a_removed_cluster_ends_after_an_hour(adds_label, run):
    scenario = Scenario(step=240, adds_label=adds_label)
    scenario.cluster(size=1).end("n1", 960)
    scenario.firing(4080, "RaftNoReporters")
    scenario.firing(5040)
    run(scenario)


@pytest.mark.parametrize("labels", [{"name": "shop"}, {"namespace": "shop"}])
def test_a_cluster_that_gets_other_labels_causes_no_alert(labels, scenario, run):
    before, after = scenario.cluster(), scenario.cluster(**labels)
    for node in before.nodes:
        before.end(node, 120)
        after.begin(node, 135)
    for at in (240, 600):
        scenario.firing(at)
    run(scenario)


@pytest.mark.parametrize("stopped_at", [60, 600])
def test_the_sidecar_of_a_replaced_host_with_the_same_id_has_no_lasting_alert(stopped_at, scenario, run):
    cluster, new = scenario.cluster(), scenario.cluster(port=9641)
    for node, at in (("n1", 2000), ("n2", 2000), ("n3", 90)):
        new.begin(node, at)
    cluster.stop("n3", range(stopped_at, 2000))
    scenario.firing(540, *(["RaftTooManyReporters"] if stopped_at > 540 else []))
    scenario.firing(840)
    run(scenario)


def test_the_options_change_labels_selectors_and_links(scenario, run):
    odd = 'a: {{ .x }} # "b" `c` %s \\'
    options = (
        *("--cluster-label", "raft_name", "--keep-label", "cluster", "--alert-label", f"team={odd}"),
        *("--selector", r"{job=~`raft|x\.y`}", "--selector", r"""note!='a: # " (cluster, up'"""),
        *("--runbook-url", "https://wiki.example/R&D/Ü (a)?pageId=12#top"),
        *("--grafana-url", "https://grafana.example/sub/?orgId=2"),
    )
    scenario.rules = [printed("rules", *options)]
    name = 'a&b "c"'
    scenario.cluster("east", raft_name="billing", port=9641)
    scenario.cluster("east", raft_name=name, job="other", port=9642).report("quorum_lost", n1=ON, n2=ON)
    cluster = scenario.cluster("east", raft_name=name, namespace="x")
    cluster.report("peer_offline", "n3", n1=ON, n2=ON)
    expected = cluster.alert(
        "peer_offline", "n3", cluster="east", raft_name=name, team=odd, place=f"east/{name}"
    )
    expected["exp_annotations"] |= {
        "runbook_url": "https://wiki.example/R&D/%C3%9C%20(a)?pageId=12#raftpeeroffline",
        "dashboard_url": "https://grafana.example/sub/d/raft-cluster?orgId=2&from=now-1h&var-cluster=a%26b+%22c%22",
    }
    scenario.fires(240, "RaftPeerOffline", expected)
    scenario.firing(240, "RaftPeerOffline")
    run(scenario)


def test_a_page_goes_on_while_its_sidecar_only_suspects_the_same_problem(run):
    """The sidecar is alone for 45 s. It drops its series without a 0, and exports one with another text."""
    scenario = Scenario()
    cluster = scenario.cluster()
    cluster.sight("n1", {0: 4, 30: 1, 75: 4})
    for title, weights in (("Proven.", {0: 4.3, 30: None, 75: 4.3}), ("Suspected.", {30: 1.3, 75: None})):
        cluster.set("n1", "raft_cluster_alert", weights, raft_check="quorum_at_risk", raft_title=title)
    for at in (25, 30, 70, 75):
        scenario.firing(at, "RaftQuorumAtRisk")
    run(scenario)


def test_a_severity_changes_the_label_of_its_alert(scenario, run):
    scenario.rules = [printed("rules", "--severity", "RaftPeerOffline=critical")]
    cluster = scenario.cluster()
    cluster.report("peer_offline", "n3", n1=ON, n2=ON)
    scenario.fires(180, "RaftPeerOffline", cluster.alert("peer_offline", "n3", severity="critical"))
    run(scenario)


def test_the_rules_for_managed_services_hold_a_page_without_keep_firing_for(adds_label, run):
    scenario = Scenario(step=60, adds_label=adds_label)
    scenario.rules = [printed("rules", "--for", "managed")]
    cluster = scenario.cluster()
    cluster.report("quorum_lost", n1=ON)
    for node in cluster.nodes:
        cluster.stop(node, range(300, 900))
    scenario.fires(120, "RaftQuorumLost", cluster.alert("quorum_lost"))
    for at in range(300, 900, 60):
        scenario.fires(at, "RaftQuorumLost", cluster.alert("quorum_lost", text=WITHOUT_DETAILS, via=""))
    run(scenario)
