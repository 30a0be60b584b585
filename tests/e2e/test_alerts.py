"""Tests of the alerts with real nodes, sidecars, Prometheus, Alertmanager and the shipped configuration.

Each scenario breaks its own cluster, and returns the alerts that must be received once. All run at the same
time with one Prometheus. One cluster has no label ``cluster``.
"""

import threading
import time

import pytest

from lab.alert_log import ReceivedAlert
from lab.raftnodes.cluster import Settings
from tests.e2e.accelerated_sidecar import SPEED
from tests.e2e.runner import AT_RISK, Scenario, run_scenarios

pytestmark = pytest.mark.lab

QUORUM_LOST = ReceivedAlert("pager", "RaftQuorumLost")

_LOOP = 300.0
"""The duration of the crash loop in seconds, before it is divided like the durations of the rules."""
_UP, _DOWN = 2.5, 0.5
"""Seconds in which the process runs and is down: 15 H and 3 H."""


def frozen_leader(run):
    """Freeze the leader. It is first stalled and then offline, but only one alert is sent."""
    victim = run.cluster.leader()
    victim.freeze()
    expected = {AT_RISK}
    run.until_received(*expected)
    run.until_state("offline", victim, by=[each for each in run.cluster.nodes if each != victim.id])
    victim.thaw()
    run.until_resolved()
    return expected


def stalled_leader_store(run):
    """Block the log store of the leader. It stays leader, but commits nothing."""
    leader = run.cluster.leader()
    leader.fault("log", "stall")
    assert not leader.put("key", "value"), "the write succeeded although the store is stalled"
    alert = ReceivedAlert("pager", "RaftLeaderStalled", leader.id)
    run.until_received(alert)
    leader.fault("log", "release")
    run.until_resolved()
    return {alert}


def loss_of_quorum(run):
    """Kill two of three nodes. Only one page is sent, and no ticket for the members."""
    victims = run.cluster.followers()
    for victim in victims:
        victim.kill()
    run.until_received(QUORUM_LOST)
    others = [each for each in run.cluster.nodes if each not in {victim.id for victim in victims}]
    run.until_state("offline", *victims, by=others)
    for victim in victims:
        victim.start()
    run.until_resolved()
    return {QUORUM_LOST}


def crash_loop(run):
    """Restart a follower for five minutes. While it is down, the cluster tolerates no further failure."""
    run.ignored = "RaftLeaderChurn"  # with such short timeouts, a busy machine changes the leader often
    victim = run.cluster.followers()[0]
    pace = threading.Event()
    end = time.monotonic() + _LOOP / SPEED
    while time.monotonic() < end:
        victim.kill()
        pace.wait(_DOWN)
        victim.start()
        pace.wait(_UP)
    expected = {AT_RISK}
    run.until_received(*expected)
    run.until_resolved()
    return expected


def override_during_a_fault(run):
    """Ignore an offline member with an override. Its alerts are resolved before it returns."""
    victim = run.cluster.followers()[0]
    victim.kill()
    expected = {AT_RISK}
    run.until_received(*expected)
    client = run.cluster.sidecars[run.cluster.leader().id].client
    client.set_override(victim.id, "ignore", 3600.0, "eve", "disk swap")
    run.until_resolved()
    assert not victim.running
    victim.start()
    run.until_online()
    client.clear_override(victim.id, "eve", "done")
    return expected


SCENARIOS = (
    Scenario("", frozen_leader),
    Scenario("stalled", stalled_leader_store),
    Scenario("lost", loss_of_quorum),
    Scenario("crashing", crash_loop, settings=Settings("167ms", "167ms", "167ms", store="bolt")),
    Scenario("override", override_during_a_fault),
)


@pytest.fixture(scope="module")
def results(alerting_parts, tmp_path_factory):
    return run_scenarios(tmp_path_factory.mktemp("scenarios"), SCENARIOS)


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda scenario: scenario.run.__name__)
def test_each_expected_alert_fires_and_resolves_once_and_no_other_alert_fires(scenario, results):
    expected, alert_log = results[scenario.cluster]
    alert_log.check_each_fired_once(expected.result())
