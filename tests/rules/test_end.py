"""How an alert ends, and whether the model of the rules agrees with promtool."""

import random

import pytest

from lab.delivery.exports import Scrape, Series, Texts
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks import BY_NAME
from tests.rules.model import as_the_model_expects
from tests.rules.scenario import Scenario, other

NEVER = 10**6


@pytest.mark.parametrize(
    ("repair", "firing"),
    [
        (None, ["RaftNoLeader", "RaftPartialPartition", "RaftQuorumAtRisk"]),
        (1, ["RaftQuorumAtRisk"]),
        (2, []),
    ],
)
def test_a_repair_ends_only_the_consequences_that_a_silent_sidecar_has_reported(run, repair, firing):
    scenario = Scenario()
    cluster = scenario.cluster()
    cluster.report("no_leader", n3=1)
    cluster.report("quorum_at_risk", n3=1)
    cluster.report("peer_unreachable", "n2", n3=1)
    cluster.report("seal_failing", "n3", n3=1)
    cluster.report("disk_full", "n1", n1=1)
    cluster.stop("n3", range(20, NEVER))
    cluster.repair("n2", {40: repair})
    # The last sample of RaftQuorumAtRisk counts for 75 s, unless it has the text for the end.
    scenario.firing(45, *{"RaftDiskFull", "RaftSealFailing", "RaftQuorumAtRisk", *firing})
    scenario.query(95, 'count(ALERTS{alertname="RaftQuorumAtRisk"})', {} if repair == 2 else {"{}": 1})
    run(scenario)


@pytest.mark.parametrize("check", ["voters_missing", "no_leader", "quorum_at_risk"])
def test_the_last_sample_of_a_removed_host_does_not_begin_an_alert_again_when_a_repair_expires(run, check):
    scenario = Scenario()
    cluster = scenario.cluster()
    cluster.report(check, n3=1)
    cluster.stop("n3", range(20, NEVER))
    cluster.repair("n2", {0: 2, 100: None})
    scenario.firing(15, BY_NAME[check].alert)
    scenario.query(130, f'ALERTS{{check="{check}"}}', {})
    run(scenario)


def test_a_repair_ends_a_page_at_once_if_its_sidecar_has_died_after_the_end_of_the_problem(run):
    scenario = Scenario()
    cluster = scenario.cluster()
    cluster.set("n3", "raft_cluster_alert", 4.06, raft_check="quorum_at_risk", raft_resolution="Ended.")
    cluster.repair("n2", 2)
    cluster.stop("n3", range(20, NEVER))
    scenario.firing(15, "RaftQuorumAtRisk")
    scenario.firing(20)
    run(scenario)


@pytest.mark.parametrize("check", ["no_leader", "quorum_at_risk"])
def test_a_suspicion_does_not_replace_the_proof_that_its_sidecar_has_dropped(run, check):
    """The others still seem to judge the cluster, so they overrule the suspicion."""
    scenario = Scenario()
    cluster = scenario.cluster()
    cluster.sight("n3", {0: Witness.MOST_REPORTS, 20: Witness.ALONE})
    cluster.set("n3", "raft_cluster_alert", {0: 4.4, 20: None}, raft_check=check, raft_title="Proven.")
    cluster.set("n3", "raft_cluster_alert", {20: 1.4}, raft_check=check, raft_title="Suspected.")
    for at in (20, 60, 220):
        scenario.firing(at, BY_NAME[check].alert)
    scenario.firing(230)
    run(scenario)


def test_an_earlier_repair_does_not_end_the_page_of_a_sidecar_that_is_newly_alone(run):
    scenario = Scenario()
    cluster = scenario.cluster()
    cluster.repair("n2", 2)
    cluster.report("quorum_at_risk", n3={0: 1, 20: None})
    cluster.sight("n3", {0: Witness.MOST_REPORTS, 20: Witness.ALONE})
    scenario.firing(85, "RaftQuorumAtRisk")
    scenario.firing(100)
    run(scenario)


@pytest.mark.parametrize("was_overruled", [False, True])
def test_a_suspicion_that_has_ended_gives_its_text_only_to_a_firing_alert(run, was_overruled):
    scenario = Scenario()
    cluster = scenario.cluster()
    cluster.isolate("n1", 10, 40)
    for node in () if was_overruled else ("n2", "n3"):
        cluster.stop(node, range(10, 40))
    texts = {"raft_title": "Title.", "raft_step": "Look.", "raft_resolution": "Writes work again."}
    cluster.set("n1", "raft_cluster_alert", {40: 1.05, 60: 0}, raft_check="quorum_lost", **texts)
    alert = other("RaftQuorumLost", "Title.", "Look.", via="", check="quorum_lost", severity="critical")
    alert["exp_annotations"]["resolution"] = "orders: Writes work again."
    scenario.fires(70, "RaftQuorumLost", *[alert] * (not was_overruled))
    scenario.firing(80)
    run(scenario)


def random_scrapes(rng, times):
    """Return the scrapes of a sidecar that changes now and then. No real one is that erratic."""
    checks = "quorum_lost", "no_leader", "writes_unknown", "quorum_at_risk", "peer_offline", "seal_failing"
    peers = {"peer_offline": "n2", "seal_failing": "n1"}
    series = [
        Series(check, peers.get(check, ""), texts=Texts(resolution=text))
        for check in checks
        for text in ("", "Ended.")
    ]
    scrape = Scrape(int(Witness.STARTING), {})
    for now in times:
        if now and rng.random() < 0.1:
            weights = {
                each: rng.choice((0, 0, 0, 0, 0, 1.3, 2.3, 4.3)) for each in series if rng.random() < 0.7
            }
            scrape = rng.choice(
                (None, Scrape(int(rng.choice(list(Witness))), weights, rng.choice((0, 0, 1, 2))))
            )
        yield scrape


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_the_model_raises_the_same_alerts_as_promtool(run, seed):
    rng, times = random.Random(seed), range(0, 900, 11)  # no sample is at the edge of a range
    scrapes = {node: dict(zip(times, random_scrapes(rng, times), strict=True)) for node in ("n1", "n2")}
    run(as_the_model_expects(scrapes, times))


def test_the_model_keeps_the_last_sample_of_a_lone_sidecar_as_long_as_promtool(run):
    times = range(0, 200, 11)
    at_risk = Scrape(int(max(Witness)), {Series("quorum_at_risk"): 2.3})
    alone, repaired = Scrape(int(Witness.ALONE), {}), Scrape(int(max(Witness)), {}, repair=2)
    scrapes = {
        "n1": {at: at_risk if at < 50 else alone for at in times},
        "n2": dict.fromkeys(times, repaired),
    }
    run(as_the_model_expects(scrapes, times))


def test_the_model_keeps_alerts_through_lost_scrapes_as_long_as_promtool(run):
    times = range(0, 900, 11)
    failing = Scrape(int(max(Witness)), {Series("quorum_at_risk"): 4.3, Series("seal_failing", "n1"): 4.3})
    restarted = Scrape(int(max(Witness)), {})
    seen = {at: failing if at < 50 else None if at < 500 else restarted for at in times}
    run(as_the_model_expects({"n1": seen}, times))
