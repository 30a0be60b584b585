"""The simulation's model of the alerts, and its count of the notifications."""

import pytest

from bench.shared.simulator.invariants import Invariant
from bench.shared.simulator.raft import STEP
from bench.shared.simulator.spans import Spans
from bench.shared.simulator.world import World
from bench.simulation.alerts import Labels, firing, notifications
from bench.simulation.command import check, run
from bench.simulation.needed import needless_notifications
from bench.simulation.operators import Answers, Scrape, Series
from bench.simulation.random_faults import Fault, FaultKind, script_of
from tests.cluster.story import examples

AT_RISK = Labels("RaftQuorumAtRisk", "critical", missing="n3")
OFFLINE = Labels("RaftPeerOffline", "warning", peer="n3")
THREE, RESTART_TIME = Fault(FaultKind.THREE_VOTERS, ()), Fault(FaultKind.RESTART_TIME, ())


def scrapes(*problems):
    """Return the scrapes of one sidecar. Each problem is a check, its member, its beginning and its end."""

    def weights(now):
        return {Series(name, peer, "", ()): 4 * (began <= now < end) for name, peer, began, end in problems}

    return {now: [Scrape(4, "n1", weights(now))] for now in range(5, 300, 5)}


def test_a_page_goes_on_while_no_sidecar_answers():
    seen = scrapes(("quorum_at_risk", "", 20, 100)) | {50: [], 55: []}
    assert [list(spans) for spans in firing(seen).values()] == [[(20, 100)]]


@examples(
    "alerts, sent",
    {
        "a ticket waits": ({OFFLINE: (20, 100)}, [(OFFLINE, 50)]),
        "a short ticket": ({OFFLINE: (20, 45)}, []),
        "a page covers its ticket": ({AT_RISK: (20, 100), OFFLINE: (20, 100)}, [(AT_RISK, 21)]),
        "a ticket outlasts it": ({AT_RISK: (20, 60), OFFLINE: (20, 100)}, [(AT_RISK, 21), (OFFLINE, 80)]),
    },
)
def test_alertmanager_waits_and_inhibits_as_its_file_says(alerts, sent):
    found = notifications({labels: Spans([span]) for labels, span in alerts.items()})
    assert [(each.labels, each.at) for each in found] == sent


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
        "late": (120, [("peer_offline", "n3", 115, 180)], [Invariant.LATE_NOTIFICATION]),
        "endless": (120, [("peer_offline", "n3", 60, 300)], [Invariant.ENDLESS]),
    },
)
def test_each_notification_needs_a_person(away, problems, broken):
    world = World(script_of([THREE, RESTART_TIME, Fault(FaultKind.KILL, ("n3",), (10, away))], 300, 1))
    history = Answers(["n1"] * round(300 / STEP))
    history.scrapes = scrapes(*problems)
    assert [each.invariant for each in needless_notifications(world, history)] == broken


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "nodes", "ticket"),
    [
        (FaultKind.ISOLATE, ("n1",), "RaftPeerOffline"),
        (FaultKind.CUT_LINK, ("n1", "n3"), "RaftPartialPartition"),
    ],
)
def test_a_network_fault_in_a_cluster_of_five_opens_one_ticket(kind, nodes, ticket):
    _, history = run(720066, [Fault(FaultKind.WRITES, ()), Fault(kind, nodes, (6.63, 80))], until=80)
    assert [each.labels.alertname for each in notifications(firing(history.scrapes))] == [ticket]


@pytest.mark.slow
@pytest.mark.parametrize(("settings", "sent"), [([RESTART_TIME], []), ([], ["n2", "n3"])])
def test_only_the_restart_time_makes_reboots_silent(settings, sent):
    reboots = [Fault(FaultKind.POWER_OFF, ("n2",), (20, 48)), Fault(FaultKind.POWER_OFF, ("n3",), (60, 88))]
    world, history = run(1, [THREE, *settings, *reboots], until=110)
    assert [each.labels.missing for each in notifications(firing(history.scrapes))] == sent
    assert check(world, history) == []
