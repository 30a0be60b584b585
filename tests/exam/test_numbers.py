"""The comparison of the numbers of a sidecar with the answers of the servers."""

from dataclasses import replace
from math import nan

import pytest

from generators.reference.metrics import OF_GO_SERVICE
from raft_exporter.sources.node_api.registry import SYSTEMS
from raft_exporter.views.metrics import METRICS
from tests.exam.answers import Answer
from tests.exam.numbers import COMPARISONS, NOT_COMPARED, Look, Moment, Scrape, untrue

VOTERS = dict.fromkeys("abc", True)
USUAL = {
    "raft_peer_info": [({"peer": each, "address": f"{each}:1", "suffrage": "voter"}, 1) for each in VOTERS],
    "process_start_time_seconds": [({}, 1)],
}


def answers(at, leader, term, index, **changed):
    usual = Answer(at, True, leader=leader, term=term, last_log_index=index, members=VOTERS, sealed=False)
    return {
        each: replace(usual, role="leader" if each == leader else "follower") for each in VOTERS
    } | changed


def after_failover(name, value, *, calm, **labels):
    """Return what is untrue at the sidecar of b, which took over from a. Unless it is ``calm``, a is dead."""

    def moment(at, index):
        found = answers(at, "b", 4, index, **({} if calm else {"a": Answer(at, runs=False)}))
        found["b"] = replace(found["b"], candidacies=1, victories=1, version="1.2")
        return Moment(found, {"b": Scrape(at, USUAL | {name: [(labels, value)]})})

    earlier = Moment(answers(0, "a", 3, 100), {"b": Scrape(0, USUAL)}, answers(-3, "a", 3, 90))
    return list(untrue(Look("b", moment(60, 200), moment(90, 220), earlier, {} if calm else {"a": 20}, calm)))


@pytest.mark.parametrize(
    ("name", "labels", "calm", "true", "wrong"),
    [
        ("raft_node_leader_silence_seconds", {}, True, 0.5, 60),
        ("raft_node_term", {}, True, 4, 3),
        ("raft_node_last_log_index", {}, True, 210, 221),
        ("raft_node_role", {"role": "follower"}, True, 0, 1),
        ("raft_node_leader_info", {"address": "a:1"}, True, nan, 1),
        ("raft_node_leader_changes_total", {}, True, 1, 2),
        ("raft_node_elections_total", {}, True, 1, 0),
        ("raft_node_sealed", {}, True, 0, 1),
        ("raft_node_version_info", {"version": "1.1"}, True, nan, 1),
        ("raft_cluster_members", {"suffrage": "voter"}, True, 3, 2),
        ("raft_cluster_voters_online", {}, False, 2, 3),
        ("raft_peer_term", {"peer": "a"}, True, 4, 3),
        ("raft_peer_last_log_index", {"peer": "a"}, False, 130, 0),
        ("raft_peer_silence_seconds", {"peer": "a", "source": "any"}, False, 70, 1),
        ("raft_peer_judged_state", {"peer": "a", "state": "online"}, False, 0, 1),
        ("raft_peer_judged_state_age_seconds", {"peer": "a"}, False, 68, 500),
    ],
)
def test_a_number_must_be_true_or_nan(name, labels, calm, true, wrong):
    assert after_failover(name, true, calm=calm, **labels) == []
    assert after_failover(name, nan, calm=calm, **labels) == []
    assert [each.partition("{")[0] for each in after_failover(name, wrong, calm=calm, **labels)] == [name]


def test_each_metric_is_compared_or_has_a_reason():
    exempt = tuple(start for starts in NOT_COMPARED.values() for start in starts)
    assert {each.name for each in METRICS if not each.name.startswith(exempt)} == COMPARISONS.keys()


def test_the_systems_name_only_metrics_that_exist():
    named = {name for each in SYSTEMS.values() for name in each.exports} | OF_GO_SERVICE.keys()
    assert named <= {each.name for each in METRICS}
