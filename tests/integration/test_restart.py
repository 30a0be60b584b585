"""The stored state of a sidecar survives restarts and kill -9."""

import random
import sqlite3
import time
from contextlib import closing

import msgspec
import pytest

from lab.raftnodes.answers import member_states
from raft_exporter.demo.cluster import until
from tests.integration.scrape import PATIENCE, member, scrape, until_healthy, until_state

pytestmark = pytest.mark.lab

KILLS = 5
SEED = 1


def kill_and_start(sidecar):
    sidecar.kill()
    sidecar.start()
    until(f"the {sidecar.name} serves", sidecar.view, PATIENCE)


def committed(database):
    """Return the stored events by number. Another connection sees only committed ones."""
    with closing(sqlite3.connect(f"file:{database}?mode=ro", uri=True)) as connection:
        return dict(connection.execute("SELECT id, CAST(value AS BLOB) FROM journal"))


def starts(database):
    return sum(msgspec.json.decode(each)["kind"] == "started" for each in committed(database).values())


def overrides(sidecar):
    return {each.peer: each.reason for each in sidecar.client.overrides().overrides}


def test_kill_9_at_a_random_time_loses_no_data_and_causes_no_false_reports(cluster):
    rng = random.Random(SEED)
    node = cluster.followers()[0].id
    sidecar, database = cluster.sidecars[node], cluster.home / f"{node}.db"
    expected = {}
    before = {}
    for kill in range(KILLS):
        peer = rng.choice(sorted(cluster.nodes))
        if rng.random() < 0.7:
            answer = sidecar.client.set_override(peer, "ignore", 3600.0, "test", f"kill {kill}")
            assert answer.stored
            expected[peer] = f"kill {kill}"
        elif peer in expected:
            assert sidecar.client.clear_override(peer, "test", "done").stored
            del expected[peer]
        time.sleep(rng.uniform(0, 0.4))  # kill the sidecar at a random time
        before |= committed(database)
        kill_and_start(sidecar)
        until("the start is stored", lambda: starts(database) == kill + 2, PATIENCE)  # noqa: B023
        assert overrides(sidecar) == expected
        after = committed(database)
        assert before.items() <= after.items()
    until_state(cluster.sidecars, node, "online")
    until_healthy(cluster)
    events = [msgspec.json.decode(each) for each in committed(database).values()]
    assert sum(each["kind"] == "started" for each in events) == KILLS + 1
    assert {each.get("after") for each in events} <= {None, "online", "unknown"}
    for each in cluster.sidecars.values():
        assert set(scrape(each).failure_transitions(cluster.nodes).values()) == {0}


def test_restarted_sidecars_know_all_members_and_that_one_is_offline(cluster):
    victim, other = cluster.followers()
    own, sidecar = cluster.sidecars[victim.id], cluster.sidecars[other.id]
    victim.kill()
    until_state(cluster.sidecars, victim.id, "offline")
    since = member(sidecar.cluster(), victim.id).since_seconds
    kill_and_start(sidecar)
    metrics = until_state({other.id: sidecar}, victim.id, "offline")[other.id]
    assert metrics.value("raft_peer_transitions_total", peer=victim.id, to="offline") == 0
    assert member(sidecar.cluster(), victim.id).since_seconds > since
    kill_and_start(own)
    expected = dict.fromkeys(cluster.nodes, "online") | {victim.id: "offline"}
    until("the sidecar without a node reports all members", lambda: member_states(own) == expected, PATIENCE)
    victim.start()
    until_healthy(cluster)


def test_overrides_are_set_and_cleared_on_all_sidecars(cluster):
    first, second, third = cluster.sidecars.values()
    first.client.set_override("n1", "offline", 3600.0, "eve", "disk swap")
    everywhere = [{"n1": "disk swap"}] * 3
    until(
        "all sidecars have the override",
        lambda: [overrides(each) for each in cluster.sidecars.values()] == everywhere,
        PATIENCE,
    )
    for sidecar in cluster.sidecars.values():
        metrics = scrape(sidecar)
        assert metrics.states["n1"] == "offline"
        assert metrics.active_label("state", "raft_peer_judged_state", peer="n1") == "online"
        assert metrics.value("raft_peer_override", peer="n1", state="offline") == 1
        assert metrics.value("raft_cluster_voters_online") == 2
    # Two operators set an override on two sidecars at the same time.
    second.client.set_override("n2", "ignore", 3600.0, "eve", "by one")
    third.client.set_override("n2", "ignore", 3600.0, "eve", "by another")
    third.client.clear_override("n1", "eve", "done")

    def agree():
        found = [overrides(sidecar) for sidecar in cluster.sidecars.values()]
        return found[0] == found[1] == found[2] and found[0].keys() == {"n2"}

    until("all sidecars have the same override", agree, PATIENCE)
    kinds = [entry.kind for entry in first.client.events(0, 100, "n1").entries]
    assert kinds[-2:] == ["override_set", "override_cleared"]
