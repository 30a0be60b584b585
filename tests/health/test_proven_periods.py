"""The record of writes claims only what the sidecars have seen."""

import pytest

from raft_exporter.cluster.evidence import RequestServed
from raft_exporter.health.history.write_periods import impact, union, without
from tests.cluster.story import examples
from tests.health.sidecars import Sidecars


def inferred(sidecars):
    return [period for story in sidecars.stories.values() for period in story.health.writes.inferred]


def recorded(fault, **settings):
    """Return the impact of a fault from second 30 to 60. It is a dictionary of attributes of the cluster."""
    sidecars = Sidecars(**settings)
    healthy = {name: getattr(sidecars, name) for name in fault}
    while sidecars.now < 80:
        vars(sidecars).update(fault if 30 <= sidecars.now < 60 else healthy)
        sidecars.run(0.5)
    return impact(inferred(sidecars), 5.0, 80.0)


@examples(
    "fault, is_proven",
    {
        "two processes are killed": ({"dead": {"n1", "n2"}, "leader": ""}, True),
        "the leader serves no requests": (
            {"evidence": {"n1": [RequestServed(served=False, waiting=10.0)], "n2": [], "n3": []}},
            True,
        ),
        "two hosts lose power": ({"dead": {"n1", "n2"}, "stopped": {"n1", "n2"}, "leader": ""}, False),
        "all sidecars stop": ({"stopped": {"n1", "n2", "n3"}}, False),
        "the sidecar of an idle leader stops": ({"stopped": {"n1"}}, False),
    },
)
def test_an_outage_is_blocked_or_unknown(fault, is_proven):
    found = recorded(fault)
    assert without([(36.0, 57.0)], union([*found.blocked, *found.unknown])) == []
    assert (bool(found.blocked), without(found.blocked, [(29.0, 64.0)])) == (is_proven, [])


@examples("fault", {"a dead follower": {"dead": {"n3"}}, "the leader's sidecar": {"stopped": {"n1"}}})
def test_a_cluster_that_commits_has_no_interruption(fault):
    assert recorded(fault, writes=True) == ([], [])


@pytest.mark.slow
@examples(
    "dead, behind",
    {"both followers": (set(), {"n2", "n3"}), "the last follower": ({"n3"}, {"n2"})},
)
def test_the_time_until_a_majority_counts_as_stalled_is_not_proven(dead, behind):
    sidecars = Sidecars(writes=True)
    sidecars.dead = dead
    while sidecars.now < 90:
        sidecars.without_entries = behind if sidecars.now >= 60 else set()
        sidecars.run(0.5)
    found = impact(inferred(sidecars), 5.0, 90.0)
    assert found.blocked
    assert without([(68.0, 85.0)], union([*found.blocked, *found.unknown])) == []
    assert without(found.unknown, [(55.0, 90.0)]) == []
