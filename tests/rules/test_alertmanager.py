"""Routes and inhibitions of the example configuration for Alertmanager."""

import subprocess
from itertools import permutations

import pytest

from lab.alertmanager_example import CONFIG, MATCHER, SETTINGS, inhibits, matches
from lab.programs import find
from raft_exporter.health.alert_timers import HELD, OUTAGE_HELD
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.problems.inhibition import is_inhibited
from tests.rules import rulebook

RECEIVERS = {"critical": "pager", "warning": "ticket", "info": "none"}
ALERTS = {name: rule.source for name, rule in rulebook.ALERTS.items()}

every_alert = pytest.mark.parametrize("name", ALERTS)


@pytest.fixture(scope="module")
def amtool():
    return find("amtool")


def run(*command):
    result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=30)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def receiver(amtool, **labels):
    arguments = [f"{name}={value}" for name, value in labels.items()]
    return run(amtool, "config", "routes", "test", f"--config.file={CONFIG}", *arguments).strip()


def labels_of(name, *, cluster="orders", peer="n1"):
    """Return possible labels of an alert."""
    return {
        "alertname": name,
        "severity": ALERTS[name]["labels"]["severity"],
        "cluster": cluster,
        "peer": peer,
    }


def inhibited_by(name):
    return {other for other in ALERTS if inhibits(labels_of(name), labels_of(other))}


@pytest.mark.lab
def test_configuration_is_valid(amtool):
    assert "SUCCESS" in run(amtool, "check-config", str(CONFIG))


@pytest.mark.lab
@every_alert
def test_severity_selects_the_receiver(amtool, name):
    labels = labels_of(name)
    assert receiver(amtool, **labels) == RECEIVERS[labels["severity"]]


@pytest.mark.lab
def test_alerts_of_other_systems_are_not_routed(amtool):
    assert receiver(amtool, alertname="NodeDown", severity="critical", cluster="orders") == "none"


def test_alerts_in_the_configuration_exist():
    matchers = [matcher for route in SETTINGS["route"]["routes"] for matcher in route["matchers"]]
    for rule in SETTINGS["inhibit_rules"]:
        matchers += [*rule["source_matchers"], *rule["target_matchers"]]
    patterns = {
        match[3] for each in matchers if (match := MATCHER.fullmatch(each)) and match[1] == "alertname"
    }
    assert {name for pattern in patterns - {"Raft.+"} for name in pattern.split("|")} <= set(ALERTS)


def test_lost_quorum_inhibits_consequences_in_the_same_cluster():
    of_members = {
        name
        for name in ALERTS
        if name not in {"RaftQuorumLost", "RaftSplitBrain", "RaftTwoClusters", "RaftTestAlert"}
    }
    notifying = {name for name in of_members if ALERTS[name]["labels"]["severity"] != "info"}
    causes = {"RaftPeerFlapping", "RaftAddressChanged", "RaftSealFailing"}
    unrelated = {
        *("RaftDiskFullSoon", "RaftLogGrowing", "RaftClockDiffers", "RaftObservationsDropped"),
        *("RaftExporterCertificateExpiring", "RaftExporterReloadFailed", "RaftExporterStoreFailing"),
        *("RaftExporterInternalError", "RaftOverrideTooOld", "RaftTooManyReporters"),
    }
    assert inhibited_by("RaftQuorumLost") == notifying - causes - unrelated
    assert not any(
        inhibits(labels_of("RaftQuorumLost"), labels_of(name, cluster="billing")) for name in ALERTS
    )


def test_an_unresponsive_leader_is_one_notification():
    assert {"RaftSourceDown", "RaftQuorumAtRisk"} <= inhibited_by("RaftLeaderUnresponsive")
    assert "RaftLeaderUnresponsive" in inhibited_by("RaftNoLeader")


@pytest.mark.parametrize("ticket", ["RaftReplicationStalled", "RaftFollowerLagging"])
def test_a_leader_whose_hung_disk_lacks_the_last_entry_opens_no_ticket_beside_its_page(ticket):
    page = labels_of("RaftLeaderUnresponsive")
    assert inhibits(page, labels_of(ticket))
    assert not inhibits(page, labels_of(ticket, peer="n2"))


def test_a_stalled_leader_hides_the_ticket_about_its_own_api_only():
    assert "RaftSourceDown" in inhibited_by("RaftLeaderStalled")
    assert not inhibits(labels_of("RaftLeaderStalled"), labels_of("RaftSourceDown", peer="n2"))


def test_offline_member_inhibits_consequences_for_the_same_member():
    inhibited = inhibited_by("RaftPeerOffline")
    assert {"RaftFollowerLagging", "RaftSourceDown", "RaftNodeStalled", "RaftPartialPartition"} <= inhibited
    assert not inhibited & {name for name, rule in ALERTS.items() if rule["labels"]["severity"] == "critical"}
    of_others = {
        name for name in ALERTS if inhibits(labels_of("RaftPeerOffline"), labels_of(name, peer="n2"))
    }
    assert of_others == {"RaftVotersMissing"}
    assert not any(
        inhibits(labels_of("RaftPeerOffline"), labels_of(name, cluster="billing")) for name in ALERTS
    )


@pytest.mark.parametrize(
    ("cause", "effect"),
    [
        ("RaftPeerOffline", "RaftNodeIsolated"),
        ("RaftPartialPartition", "RaftReplicationStalled"),
        ("RaftPartialPartition", "RaftFollowerLagging"),
    ],
)
def test_a_network_fault_opens_one_ticket_for_its_member(cause, effect):
    assert inhibits(labels_of(cause), labels_of(effect))
    assert not inhibits(labels_of(effect), labels_of(cause))
    assert not inhibits(labels_of(cause), labels_of(effect, peer="n2"))


def test_each_member_has_its_own_ticket():
    """Prometheus repeats resolved alerts, and Alertmanager then sends their whole group again."""
    shared, route = (each for each in SETTINGS["route"]["routes"] if each["receiver"] == "ticket")
    assert matches(shared["matchers"], labels_of("RaftTokenRefused"))
    assert {"peer", "instance"}.isdisjoint(shared["group_by"])
    assert {"alertname", "peer", "instance"} <= set(route["group_by"])


def test_the_page_for_a_missing_voter_inhibits_its_tickets_but_no_page():
    inhibited = inhibited_by("RaftQuorumAtRisk")
    assert {"RaftPeerOffline", "RaftVotersMissing", "RaftNodeIsolated"} <= inhibited
    assert {ALERTS[name]["labels"]["severity"] for name in inhibited} == {"warning"}


@pytest.mark.parametrize("ticket", ["RaftExporterDown", "RaftSourceDown"])
@pytest.mark.parametrize(("peer", "is_hidden"), [("n3", True), ("", True), ("n2", False)])
def test_a_missing_voter_does_not_hide_the_sidecar_of_another_member(ticket, peer, is_hidden):
    firing = labels_of("RaftQuorumAtRisk", peer=""), labels_of("RaftPeerOffline", peer="n3")
    assert any(inhibits(each, labels_of(ticket, peer=peer)) for each in firing) == is_hidden


@pytest.mark.parametrize("peer", ["n1", "n2"])
def test_the_sidecar_knows_what_alertmanager_inhibits(peer):
    for inhibiting, hidden in permutations(BY_NAME.values(), 2):
        expected = inhibits(labels_of(inhibiting.alert), labels_of(hidden.alert, peer=peer))
        assert is_inhibited((hidden.name, peer), (inhibiting.name, "n1")) == expected


def test_another_missing_voter_pages_again():
    page = labels_of("RaftQuorumAtRisk")
    (route,) = (each for each in SETTINGS["route"]["routes"] if matches(each["matchers"], page))
    assert "missing" in ALERTS["RaftQuorumAtRisk"]["labels"].keys() & route["group_by"]


@pytest.mark.parametrize(
    ("first", "second", "is_hidden"), [("n1", "", True), ("n1", "n2", False), ("", "n1", False)]
)
def test_a_page_that_names_a_voter_hides_only_one_that_names_none(first, second, is_hidden):
    page = labels_of("RaftQuorumAtRisk")
    assert inhibits(page | {"missing": first}, page | {"missing": second}) == is_hidden


def test_sidecar_down_inhibits_nothing():
    assert inhibited_by("RaftExporterDown") == set()


@every_alert
def test_alerts_do_not_inhibit_each_other(name):
    assert not {other for other in inhibited_by(name) if name in inhibited_by(other)}


@every_alert
def test_inhibitions_work_without_cluster_label(name):
    assert {
        other for other in ALERTS if inhibits(labels_of(name, cluster=""), labels_of(other, cluster=""))
    } == inhibited_by(name)


@every_alert
def test_inhibiting_alert_stays_active_at_least_as_long(name):
    """Otherwise, Alertmanager would send the inhibited alert at the end of the incident."""
    shorter = {other for other in inhibited_by(name) if held(name) + seconds_kept(name) < seconds_kept(other)}
    assert shorter == set()


def held(name):
    """Return the seconds for which a sidecar exports a problem that has notified after its end."""
    check = BY_NAME.get(ALERTS[name]["labels"].get("check"))
    return 0 if check is None else OUTAGE_HELD if check.affects_writes else HELD


def seconds_kept(name):
    """Return keep_firing_for in seconds."""
    return int(ALERTS[name].get("keep_firing_for", "0s").removesuffix("s"))


@pytest.mark.parametrize("label", ["cluster", "namespace", "external_cluster"])
def test_clusters_that_differ_in_one_label_are_neither_grouped_nor_inhibit_each_other(label):
    route = SETTINGS["route"]
    assert all(label in each.get("group_by", route["group_by"]) for each in route["routes"])
    assert all(label in each["equal"] for each in SETTINGS["inhibit_rules"])
