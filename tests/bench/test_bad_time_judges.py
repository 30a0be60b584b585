"""The rules about bad times, with made-up messages, and the faults that ``bad-times`` adds."""

import pytest

from bench.shared.simulator.script import Service
from bench.shared.simulator.world import World
from bench.simulation.random_faults import Bursts, Fault, FaultKind, script_of
from lab.judges.bad_time import false_outages, filled_at, untold
from lab.judges.belief import Heard
from tests.bench.settings import THREE, sparing_firewall


def bursts(seconds, period, until=900):
    return [(start, start + seconds) for start in range(0, until, period)]


def message(at, severity="warning", **texts):
    labels = {"alertname": "RaftNoLeader", "severity": severity}
    return Heard(at, labels, "resolution" not in texts, began=at - 5, **texts)


@pytest.mark.parametrize(
    ("bad", "at"),
    [
        ([(10, 500)], 190),
        (bursts(30, 60), 330),
        (bursts(20, 120, until=9000), None),
        ([(0, 170), (2000, 2170)], None),
    ],
)
def test_only_the_bad_seconds_of_fifteen_minutes_add_up(bad, at):
    assert filled_at(bad, 180) == at


@pytest.mark.parametrize(
    ("blocked", "heard", "missing"),
    [
        (bursts(22, 60), [], ["no notification"]),
        (bursts(22, 60), [message(600)], []),
        (bursts(22, 60), [message(800)], ["no notification"]),
        (bursts(12, 60), [], []),
        (bursts(36, 60), [message(400)], ["no page"]),
        (bursts(36, 60), [message(400), message(600, "critical")], []),
    ],
)
def test_three_bad_minutes_need_a_notification_and_five_blocked_ones_a_page(blocked, heard, missing):
    assert [text.rpartition(" and ")[2] for text in untold(heard, blocked, blocked, delay=11)] == [
        f"{each} followed" for each in missing
    ]


def test_slow_writes_need_no_page():
    assert not list(untold([message(100)], [(0, 900)], [], delay=11))


@pytest.mark.parametrize(
    ("texts", "proven", "is_false"),
    [
        ({"summary": "Writes are blocked. Most servers can't connect."}, [(0, 900)], True),
        ({"description": "No writes are possible."}, [(0, 900)], True),
        ({"resolution": "Writes work again, after about 90 seconds."}, [(0, 900)], True),
        ({"summary": "Writes work, but may stop."}, [(0, 900)], False),
        ({"summary": "Writes are blocked."}, [(0, 280), (290, 900)], False),
    ],
)
def test_no_message_may_state_an_outage_while_the_probes_work(texts, proven, is_false):
    assert bool(list(false_outages([message(300, "critical", **texts)], proven, delay=11))) is is_false


def test_a_fault_in_bursts_ends_with_its_span():
    fault = Fault(FaultKind.HANG, ("n1",), (10, 135), bursts=Bursts(20, 60))
    assert script_of([fault], 200, 1).main_loop_hung["n1"] == [(10, 30), (70, 90), (130, 135)]


def test_a_sparing_firewall_keeps_the_leaders_connections_until_a_restart():
    faults = [THREE, *sparing_firewall("n1 n2 n3", (10, 100)), Fault(FaultKind.KILL, ("n3",), (50, 60))]
    world = World(script_of(faults, 200, 1))
    assert not world.connect("n2", "n1", Service.RAFT, 20, timeout=2).open
    assert [world.reaches(source, "n3", 20) for source in ("n1", "n2")] == [True, False]
    assert [world.reaches("n1", "n3", at) for at in (70, 110)] == [False, True]
    assert world.has_quorum(20)
    assert not world.has_quorum(20, without="n1")
