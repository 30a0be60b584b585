"""What doctor shows about the network."""

from itertools import cycle, islice

import pytest

from raft_exporter.cluster.evidence import Outcome, ProbeKind, ProbeResult
from raft_exporter.views.diagnostics import checkup
from tests.views.states import around, table

FAST = [0.001]
LOSSY = [0.001, 0.201, None, 0.601]


def answer(state, peer, round_trips, *, since=0, seconds=60, kind=ProbeKind.RAFT):
    for at, trip in enumerate(islice(cycle(round_trips), seconds), since):
        state.take(ProbeResult(peer, kind, Outcome.OK if trip else Outcome.TIMEOUT, round_trip=trip), at)


def shown(state, now=60):
    found = checkup(state, around(), now)
    return found.network, {each.name: (each.ok, each.text) for each in found.checks if "network" in each.name}


@pytest.fixture
def state():
    return table("n1", "n2", "n3")


def test_a_lossy_member_is_named_and_fails_no_check(state):
    for peer, round_trips in (("n1", FAST), ("n2", FAST), ("n3", LOSSY)):
        answer(state, peer, round_trips)
    warning, checks = shown(state)
    assert warning.startswith("Answers from n3 are often late: check both ends for packet loss")
    counted = "(at best 1.0 ms); of 60 probes in the last 3 minutes,"
    assert checks == {
        "network to n2": (True, f"round trip 1.0 ms {counted} 0 failed and 0 were late"),
        "network to n3": (None, f"round trip 267.7 ms {counted} 15 failed and 30 were late"),
    }


@pytest.mark.parametrize("kind", ProbeKind)
def test_the_lossy_host_suspects_itself(state, kind):
    for peer in ("n2", "n3"):
        answer(state, peer, [None])
        answer(state, peer, LOSSY, kind=kind)
    assert "check this host for packet loss" in shown(state)[0]


@pytest.mark.parametrize(
    "round_trips",
    [[0.15], FAST * 10 + [None] * 40, FAST * 5 + [None] * 50 + [50.0]],
    ids=["a distant member", "a reboot", "one pause"],
)
def test_these_are_not_unusual(state, round_trips):
    answer(state, "n2", round_trips)
    assert shown(state)[0] == ""


def test_only_the_last_minutes_count(state):
    answer(state, "n2", LOSSY)
    answer(state, "n3", LOSSY)
    answer(state, "n2", [None], since=60, seconds=180)
    text = "of 180 probes in the last 3 minutes, 180 failed and 0 were late"
    assert shown(state, 239) == ("", {"network to n2": (None, text)})


def test_probes_that_fail_now_and_then_are_unusual(state):
    answer(state, "n2", [*FAST * 4, None])
    assert shown(state)[0].startswith("Answers from n2 are often late")
