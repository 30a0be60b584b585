"""The judge that compares two plays of an incident can fail, and allows for the timers of the sidecars."""

import pytest

from bench.shared.simulator.raft import Cluster
from bench.shared.simulator.world import World
from bench.simulation.random_faults import Fault, FaultKind, end_of, script_of
from bench.simulation.twice import play_twice
from lab.judges.belief import Heard
from lab.judges.repetition import Play, differences
from tests.bench.settings import PROBE, THREE

LOST_QUORUM = [THREE, PROBE, *(Fault(FaultKind.KILL, (node,), (5, 45)) for node in ("n1", "n2"))]


def play(start, *, alert="RaftQuorumLost", title="n1 is down.", fires=20, after="40 s", counted=40):
    labels, began = {"alertname": alert}, start + fires
    heard = [
        Heard(began + 1, labels, firing=True, summary=title, began=began),
        Heard(
            start + 90,
            labels,
            firing=False,
            resolution=f"Writes work again, after {after}.",
            ended=start + 70,
        ),
    ]
    return Play(start, start + 300, heard, {"counter": counted})


@pytest.mark.parametrize(
    ("second", "subjects"),
    [
        ({}, []),
        ({"fires": 30, "after": "45 s", "counted": 48}, []),
        ({"fires": 50}, ["RaftQuorumLost fires"]),
        ({"title": "n1 is sealed."}, ["RaftQuorumLost fires"]),
        ({"after": "17 min 20 s"}, ["RaftQuorumLost is resolved"]),
        ({"counted": 80}, ["counter"]),
        (
            {"alert": "RaftLeaderChurn"},
            ["RaftLeaderChurn fires", "RaftQuorumLost fires", "RaftQuorumLost is resolved"],
        ),
    ],
)
def test_two_plays_may_differ_only_by_some_seconds(second, subjects):
    assert [text.partition(":")[0] for text in differences(play(0), play(1000, **second))] == subjects


def test_raft_repeats_itself_with_higher_terms_and_indexes():
    raft = Cluster(World(script_of(LOST_QUORUM, 60, 1))).play(60).repeated(60)
    for at in (3, 20, 58):
        first, second = raft.state("n3", at), raft.state("n3", at + 60)
        assert (first.role, first.leader) == (second.role, second.leader)
        assert first.term < second.term
        assert raft.log("n3", at) < raft.log("n3", at + 60)
    assert raft.committing[:240] == raft.committing[240:480]


@pytest.mark.slow
def test_a_lost_quorum_gets_the_same_notifications_and_figures_the_second_time():
    assert list(play_twice(1, LOST_QUORUM, end_of(LOST_QUORUM))) == []
