"""All servers lose their data, and their sidecars lose their memory with it."""

import pytest

from raft_exporter.health.alerts.witness import Witness
from tests.cli.commands import printed
from tests.rules.rulebook import ALERTS
from tests.rules.scenario import Scenario

pytestmark = pytest.mark.lab

LOST, BACK, INITIALIZED, ACCEPTED = 300, 360, 720, 1200
"""The old pods end, the new ones start, the cluster gets new data, and a person accepts that."""
EMPTY, DATA_LOST = "RaftServersEmpty", "RaftDataLost"


def pods(scenario, *identity, port, start=0, end=None, **labels):
    """Add the pods of one cluster for some time. ``identity`` has each id, and when it is exported."""
    cluster = scenario.cluster(port=port, **labels)
    for node in cluster.nodes:
        for name, values in identity:
            cluster.set(node, "raft_cluster_identity", values, raft_id=name)
        cluster.begin(node, start)
        if end:
            cluster.end(node, end)
    return cluster


def wiped(scenario, initialized=INITIALIZED):
    old = pods(scenario, ("old", 1), port=1, end=LOST)
    new = pods(scenario, ("new", {initialized: 1}), port=2, start=BACK)
    for node in new.nodes:
        new.set(node, "raft_cluster_empty", {0: 1, initialized: None})
        new.sight(node, {0: Witness.STARTING, initialized: Witness.MOST_REPORTS})
    return old, new


@pytest.fixture
def slow():
    return Scenario(30)


@pytest.mark.parametrize(
    "options", [[], ['--selector=job="raft"'], ["--for=victoriametrics"], ["--for=managed"]]
)
def test_empty_servers_page_and_then_the_new_data_until_a_person_accepts_it(slow, run, options):
    slow.rules = [printed("rules", *options)]
    _, new = wiped(slow)
    new.report("source_down", "n1", n1={BACK + 90: 1, INITIALIZED: 0})
    new.report("token_refused", "n1", n1={INITIALIZED + 90: 1, ACCEPTED - 60: 0})
    new.set("n2", "raft_cluster_acceptance", {ACCEPTED: 0, ACCEPTED + 300: None})
    slow.firing(BACK - 30)
    for at in (BACK + 30, INITIALIZED - 30):
        slow.firing(at, EMPTY)
    for at in (INITIALIZED + 120, ACCEPTED - 30):
        slow.firing(at, DATA_LOST)
    for at in (ACCEPTED + 30, ACCEPTED + 600):
        slow.firing(at)
    run(slow)


def test_only_a_fault_that_outlasts_the_loss_gets_its_ticket(slow, run):
    """A sidecar holds the series of a repaired fault for a minute."""
    _, new = wiped(slow)
    new.report("token_refused", "n1", n1={INITIALIZED + 90: 1, ACCEPTED + 60: 0})
    new.report("source_down", "n3", n3={INITIALIZED + 90: 1})
    new.set("n2", "raft_cluster_acceptance", {ACCEPTED: 0})
    slow.query(ACCEPTED + 300, 'count_over_time(ALERTS{alertname="RaftTokenRefused"}[1h])', {})
    slow.query(ACCEPTED + 210, 'count(ALERTS{alertname="RaftSourceDown"})', {"{}": 1})
    run(slow)


def test_the_first_steps_are_the_volumes(slow, run):
    wiped(slow)
    for at, alert in ((BACK + 60, EMPTY), (INITIALIZED + 60, DATA_LOST)):
        slow.query(at, f'count(ALERTS{{alertname="{alert}", severity="critical", raft_url=""}})', {"{}": 1})
    run(slow)
    steps = {name: ALERTS[name].source["annotations"]["description"] for name in (EMPTY, DATA_LOST)}
    assert steps[EMPTY].startswith("Find the old volumes")
    assert "delete no volume" in steps[DATA_LOST]


def test_the_page_outlasts_the_memory_of_the_rules_and_a_restart_of_the_new_pods(run):
    scenario = Scenario(60)
    pods(scenario, ("old", 1), port=1, end=LOST)
    pods(scenario, ("new", 1), port=2, start=BACK, end=4800)
    pods(scenario, ("new", {4980: 1}), port=3, start=4860)
    firing = f'ALERTS{{alertname="{DATA_LOST}", alertstate="firing"}}'
    scenario.query(5400, f"sum(count_over_time({firing}[2h]))", {"{}": (5400 - BACK) // 60 + 1})
    run(scenario)


def test_the_old_volumes_end_the_page(slow, run):
    pods(slow, ("old", 1), port=1, end=LOST)
    pods(slow, ("new", 1), port=2, start=BACK, end=INITIALIZED)
    pods(slow, ("old", 1), port=3, start=INITIALIZED)
    slow.firing(INITIALIZED - 30, DATA_LOST)
    slow.firing(INITIALIZED + 30)
    run(slow)


def never_pages(scenario, until=ACCEPTED):
    scenario.query(until, f'count_over_time(ALERTS{{alertname=~"{EMPTY}|{DATA_LOST}"}}[3h])', {})
    return scenario


def test_a_first_installation_does_not_page(slow, run):
    cluster = pods(slow, ("new", {INITIALIZED: 1}), port=1)
    for node in cluster.nodes:
        cluster.set(node, "raft_cluster_empty", {0: 1, INITIALIZED: None})
    run(never_pages(slow))


def test_replaced_pods_do_not_page_even_if_one_is_empty_or_a_key_is_new(slow, run):
    pods(slow, ("k1", 1), ("k2", 1), port=1, end=LOST)
    new = pods(slow, ("k2", {INITIALIZED: 1}), ("k3", {INITIALIZED: 1}), port=2, start=BACK)
    new.set("n3", "raft_cluster_empty", {0: 1, INITIALIZED: None})
    run(never_pages(slow))


def test_two_clusters_that_share_a_label_do_not_page(slow, run):
    first, second = pods(slow, ("a", 1), port=1), pods(slow, ("b", 1), port=2, start=LOST, ids="m")
    for cluster, outage in ((first, range(BACK, INITIALIZED)), (second, range(INITIALIZED, ACCEPTED))):
        for node in cluster.nodes:
            cluster.stop(node, outage)
    run(never_pages(slow))


@pytest.mark.parametrize("initialized", [INITIALIZED, 4200])
def test_an_announced_loss_does_not_page_although_the_new_sidecars_lack_the_announcement(run, initialized):
    scenario = Scenario(60)
    old, _ = wiped(scenario, initialized)
    old.set("n1", "raft_cluster_acceptance", {120: 7320})
    run(never_pages(scenario, 4500))


@pytest.mark.parametrize("until", [0, 240], ids=["accepted", "expired"])
def test_an_earlier_acceptance_does_not_cover_the_next_loss(slow, run, until):
    old, _ = wiped(slow)
    old.set("n1", "raft_cluster_acceptance", {120: until})
    slow.firing(BACK + 30, EMPTY)
    run(slow)
