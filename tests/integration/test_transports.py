"""The faults of a Go service on each transport. Its sidecars have no key, and no setting for the port."""

import time
from contextlib import closing

import pytest
from msgspec import json
from msgspec.structs import replace

from lab.home import QUICK, Home
from raft_exporter.demo.cluster import until
from raft_exporter.health.history.write_periods import impact
from raft_exporter.views.api_responses import WritePeriods
from tests.integration.scrape import PATIENCE, problems, until_each, until_healthy, until_probed, until_state

pytestmark = pytest.mark.lab

DOWN = {"offline", "stalled"}


@pytest.fixture(scope="module", params=["plain", "tls", "shared"])
def transport(request):
    return request.param


@pytest.fixture(scope="module")
def running(transport, tmp_path_factory, raftnodes):
    with closing(Home(tmp_path_factory.mktemp(transport))) as home:
        yield home.cluster(replace(QUICK, transport=transport, store="bolt"))


@pytest.fixture
def cluster(running):
    """The tests of a transport share a cluster, and each one repairs its fault."""
    until_healthy(running)
    until_each("no problem", running.sidecars, lambda view: not problems(view))
    return running


def until_problem(sidecars, check, peer):
    until_each(f"{check} of {peer}", sidecars, lambda view: problems(view).get(check) == peer)


def blocked_since(cluster, since):
    """Return the periods without writes that a report would have."""
    found = [
        json.decode(cluster.leader().request("GET", f"{each.url}/api/v1/writes").content, type=WritePeriods)
        for each in cluster.sidecars.values()
    ]
    periods, measured = (
        [p for each in found for p in getattr(each, name)] for name in ("periods", "measured")
    )
    return impact(periods, since, time.time(), measured).blocked


def test_an_idle_cluster_has_no_problem(cluster):
    def check(_, metrics):
        assert not DOWN & set(metrics.states.values())

    until_probed(cluster.sidecars, cluster.nodes, 24, check)
    assert [problems(view) for view in cluster.views().values()] == [{}] * 3


def test_a_hung_disk_of_the_leader_pages_and_the_report_has_its_time(cluster):
    leader = cluster.leader()
    leader.fault("log", "stall")
    began = time.time()
    assert not leader.put("key", "value", 0.2)
    until_problem(cluster.sidecars, "leader_stalled", leader.id)
    until_probed(cluster.sidecars, [leader.id], 8)
    leader.fault("log", "release")
    ended = time.time()
    until_healthy(cluster)
    ((start, end),) = blocked_since(cluster, began - 2)
    assert (start - began, end - ended) == pytest.approx((0, 0), abs=2)


def test_a_hung_disk_of_a_follower_is_stalled(cluster):
    leader, victim = cluster.leader(), cluster.followers()[0]
    victim.fault("log", "stall")
    assert leader.put("key", "value")
    until_state(cluster.sidecars, victim.id, "stalled")
    victim.fault("log", "release")


def test_a_killed_leader_is_offline_and_the_report_has_the_election(cluster):
    leader, began = cluster.leader(), time.time()
    leader.kill()
    until_state(cluster.sidecars, leader.id, "offline")
    cluster.leader()
    (start, _), *_ = until("a gap", lambda: blocked_since(cluster, began - 2), PATIENCE)
    leader.start()
    assert start == pytest.approx(began, abs=2)


def test_a_frozen_follower_is_offline(cluster):
    victim = cluster.followers()[0]
    victim.freeze()
    until_state(cluster.sidecars, victim.id, "offline")
    victim.thaw()


def test_a_follower_that_is_cut_off_is_offline_for_the_others(cluster):
    victim = cluster.followers()[0]
    cluster.cut_off([victim])
    until_state(dict(cluster.others(victim)), victim.id, "offline")
    cluster.cut_off([])


def test_a_follower_knows_who_is_online(cluster):
    asked, victim = cluster.followers()

    def view():
        answer = asked.ask("/members")
        return answer["Stale"], {each["ID"]: each["State"] for each in answer["Members"]}

    online = dict.fromkeys(cluster.nodes, "online")
    until("all are online", lambda: view() == (False, online), PATIENCE)
    victim.kill()
    until("one is offline", lambda: view() == (False, online | {victim.id: "offline"}), PATIENCE)
    victim.start()
    cluster.sidecars[asked.id].stop()
    until("the view is stale", lambda: view() == (True, dict.fromkeys(online, "unknown")), PATIENCE)
    cluster.sidecars[asked.id].start()


@pytest.mark.parametrize("transport", ["shared"], indirect=True)
def test_a_blocked_state_machine_pages_although_no_entry_waits(cluster):
    leader = cluster.leader()
    leader.fault("fsm", "stall")
    assert not leader.put("key", "value", 0.2)
    until_problem(cluster.sidecars, "apply_stalled", leader.id)
    assert leader.ask("/stats")["fsm_pending"] == "0"
    leader.fault("fsm", "release")
