"""The simulation's count of the notifications."""

import pytest

from bench.shared.simulator.invariants import Invariant
from bench.shared.simulator.raft import STEP
from bench.shared.simulator.spans import Spans
from bench.shared.simulator.world import World
from bench.simulation.command import check, run
from bench.simulation.needed import endless_alerts, history_of, needless_notifications
from bench.simulation.random_faults import Fault, FaultKind, script_of
from lab.delivery.setups import FASTEST, deliver
from lab.judges.belief import first_messages
from tests.bench.settings import RESTART_TIME, THREE
from tests.cluster.story import examples
from tests.lab.exports import exported


def opened(history, label):
    return [each.labels[label] for each in first_messages(deliver(history.exports).heard)]


@examples(
    "away, problems, broken",
    {
        "one ticket": (120, [("peer_offline", "n3", 60, 125)], []),
        "routine": (35, [("quorum_at_risk", "", 30, 40)], [Invariant.NEEDLESS]),
        "a healthy member": (120, [("peer_offline", "n2", 60, 125)], [Invariant.NEEDLESS]),
        "twice": (
            120,
            [("peer_offline", "n3", 20, 125), ("token_refused", "n3", 60, 125)],
            [Invariant.SECOND_NOTIFICATION],
        ),
        "late": (120, [("peer_offline", "n3", 145, 180)], [Invariant.LATE_NOTIFICATION]),
        "endless": (120, [("peer_offline", "n3", 60, 300)], [Invariant.ENDLESS]),
    },
)
def test_each_notification_needs_a_person(away, problems, broken):
    world = World(script_of([THREE, RESTART_TIME, Fault(FaultKind.KILL, ("n3",), (10, away))], 300, 1))
    history, (raised, heard) = history_of(world, ["n1"] * round(300 / STEP)), deliver(exported(*problems))
    found = *needless_notifications(history, heard, FASTEST), *endless_alerts(history, raised, Spans())
    assert [each.invariant for each in found] == broken


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "nodes", "ticket"),
    [
        (FaultKind.ISOLATE, ("n1",), "RaftPeerOffline"),
        (FaultKind.CUT_LINK, ("n1", "n3"), "RaftPartialPartition"),
    ],
)
def test_a_network_fault_in_a_cluster_of_five_opens_one_ticket(kind, nodes, ticket):
    """The sidecars of this seed share a secret. Without one, each end of a cut link names the other."""
    _, history = run(720067, [Fault(FaultKind.WRITES, ()), Fault(kind, nodes, (6.63, 80))], until=80)
    assert opened(history, "alertname") == [ticket]


@pytest.mark.slow
@pytest.mark.parametrize(("settings", "sent"), [([RESTART_TIME], []), ([], ["n2"])])
def test_only_the_restart_time_makes_reboots_silent(settings, sent):
    reboots = [Fault(FaultKind.POWER_OFF, ("n2",), (20, 48)), Fault(FaultKind.POWER_OFF, ("n3",), (60, 88))]
    world, history = run(1, [THREE, *settings, *reboots], until=110)
    assert opened(history, "missing") == sent
    assert check(world, history) == []
