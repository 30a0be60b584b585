"""Each kind of fault on a real cluster of five hosts. ``make chaos`` combines them."""

import time
from contextlib import ExitStack

import pytest

from lab.programs import find
from lab.raftnodes.expected_states import World, expected
from lab.raftnodes.fault_kinds import LINK_FAULTS, NODES, SIDECAR_FAULTS, Fault, Kind
from lab.raftnodes.namespace_cluster import NamespaceCluster
from raft_exporter.demo.cluster import until
from raft_exporter.demo.writer import DemoWriter
from tests.chaos import verdict
from tests.chaos.reader import Reader
from tests.chaos.timeline import Timeline

pytestmark = pytest.mark.lab

PATIENCE = 40.0
"""Seconds to wait for an expected report on a busy machine. A false "offline" fails at any time."""

CASES = {
    # The kind, the affected nodes (0 is the leader), and the least duration in seconds.
    "follower killed": (Kind.KILL, [1], 3),
    "three of five killed": (Kind.KILL, [2, 3, 4], 3),
    "host without power": (Kind.POWER_OFF, [1], 0),
    "leader frozen": (Kind.FREEZE, [0], 6),
    "sidecar frozen": (Kind.SIDECAR_FREEZE, [2], 8),
    "log store of the leader hangs": (Kind.HUNG_STORE, [0], 7),
    "log store of a follower hangs": (Kind.HUNG_STORE, [3], 7),
    "broken link": (Kind.BROKEN_LINK, [1], 8),
    "link cut in one direction": (Kind.ONE_WAY_CUT, [2], 8),
    "two isolated together": (Kind.PARTITION, [3], 8),
    "leader isolated": (Kind.ISOLATION, [0], 8),
    "packet loss everywhere": (Kind.LOSS, [0, 1, 2, 3, 4], 10),
}


@pytest.fixture(scope="module")
def watched(namespaces, tmp_path_factory):
    find("raftnode")
    timeline = Timeline()
    with NamespaceCluster(tmp_path_factory.mktemp("chaos"), timeout=1.0, monitored=False) as cluster:
        reader = Reader(cluster.hosts, 0.2, timeline.add)
        reader.start()
        try:
            yield cluster, timeline
        finally:
            reader.stop()


def as_expected(faults, timeline, since):
    """Return whether the latest report of each running sidecar is right, and newer than ``since``."""
    world = World(faults, time.monotonic())
    for reporter, report in timeline.latest.copy().items():
        if world.has(reporter, *SIDECAR_FAULTS):
            continue
        right = all(report.states[each] in expected(world, reporter, each).states for each in NODES)
        if report.at < since or not right or report.isolated != world.isolated(reporter):
            return False
        if world.has(report.leader, Kind.ISOLATION):
            return False
    return True


@pytest.mark.parametrize("case", CASES)
def test_each_sidecar_reports_what_it_can_know(watched, case):
    (cluster, timeline), (kind, positions, seconds) = watched, CASES[case]
    until("all members are online", timeline.healthy, PATIENCE)
    timeline.start_round()
    leader = cluster.leader().id
    order = sorted(NODES, key=lambda each: each != leader)
    faults = [Fault(kind, order[each], order[-1] if kind in LINK_FAULTS else "", 0.0) for each in positions]
    with ExitStack() as stack:
        if kind is Kind.HUNG_STORE:
            stack.enter_context(DemoWriter(cluster.nodes.values()))
        for fault in faults:
            cluster.begin(fault)
            stack.callback(cluster.end, fault)
        until(case, lambda: as_expected(faults, timeline, faults[-1].began + seconds), PATIENCE)
    settled = time.monotonic() + 2
    until("the recovery", lambda: as_expected(faults, timeline, settled) and timeline.healthy(), PATIENCE)
    assert list(verdict.wrong_states(faults, timeline.states, time.monotonic(), PATIENCE)) == []
    logs = {node: sidecar.log.read_text() for node, sidecar in cluster.sidecars.items()}
    assert list(verdict.crashes(faults, logs, 0.0)) == []
    if kind is Kind.SIDECAR_FREEZE:
        reported = {span.value for spans in timeline.states.values() for span in spans}
        assert reported.isdisjoint({"stalled", "asymmetric", "offline"})
