"""The judge of starts and durations can fail, and allows what is true."""

import pytest

from bench.shared.simulator.invariants import Invariant
from bench.shared.simulator.raft import Cluster
from bench.shared.simulator.world import World
from bench.simulation.figures import wrong_figures
from bench.simulation.operators import Answers
from bench.simulation.random_faults import Fault, FaultKind, script_of
from lab.judges.belief import Heard
from lab.judges.durations import Age, is_close, seconds_in, true_ages, wrong_lengths, wrong_periods
from tests.bench.settings import PROBE, THREE, slow_disks

APART, CLOSE = [(100, 140), (170, 230)], [(100, 140), (145, 230)]


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("20 s. n1 is still down.", (20, 20)),
        ("2 min 33 s.", (153, 153)),
        ("1 h 2 min.", (3720, 3720)),
        ("less than a minute.", (0, 60)),
        ("about 70 seconds.", (60, 70)),
        ("about 4 minutes.", (180, 240)),
        ("That was the last of 2 outages.", None),
    ],
)
def test_a_duration_in_words_is_a_range_of_seconds(text, seconds):
    assert seconds_in(text) == seconds


@pytest.mark.parametrize(
    ("stated", "true", "is_right"), [(30, 20, True), (31, 20, False), (270, 300, True), (269, 300, False)]
)
def test_a_figure_may_be_wrong_by_ten_seconds_or_a_tenth(stated, true, is_right):
    assert is_close((stated, stated), (true, true)) is is_right


@pytest.mark.parametrize(
    ("outages", "age", "is_right"),
    [
        (APART, Age(200, 30), True),
        (APART, Age(200, 100), False),
        (APART, Age(175, 75), True),
        (CLOSE, Age(200, 55), True),
        (CLOSE, Age(200, 100), True),
        (APART, Age(220, 5), False),
        (APART, Age(220, 5, watched_since=215), True),
        ([(100, 140), (160, 162)], Age(180, 80), True),
    ],
)
def test_an_age_counts_from_the_start_of_the_latest_outage(outages, age, is_right):
    assert any(is_close((age.seconds, age.seconds), each) for each in true_ages(age, outages)) is is_right


@pytest.mark.parametrize(
    ("outages", "after", "is_right"),
    [
        (APART, "1 min 2 s. That was the last of 2 outages", True),
        (APART, "2 min 10 s", False),
        (APART, "40 s", False),
        (APART, "about 80 seconds", True),
        (APART, "about 90 seconds", False),
        (CLOSE, "2 min 10 s", True),
        (CLOSE, "1 min 25 s", True),
        ([], "40 s", False),
    ],
)
def test_a_resolved_message_states_the_length_of_the_last_outage(outages, after, is_right):
    text = f"Writes work again, after {after}."
    message = Heard(280, {"alertname": "RaftQuorumLost"}, firing=False, resolution=text, ended=260)
    assert (not list(wrong_lengths([message], outages, 11))) is is_right


@pytest.mark.parametrize(
    ("blocked", "unknown", "wrong"),
    [
        (APART, [], []),
        ([(100, 140)], [(165, 235)], []),
        ([(100, 140)], [], ["only 0 s of the outage from 170 to 230 s"]),
        ([(100, 230)], [], ["blocked from 100 to 230 s, but only 100 s of that are true"]),
    ],
)
def test_a_report_has_each_outage_and_no_more(blocked, unknown, wrong):
    assert list(wrong_periods(blocked, unknown, APART, APART)) == wrong


@pytest.mark.parametrize(
    ("write_seconds", "counted", "is_right"),
    [(10, 40, True), (10, 0, False), (3, 0, True), (3, 40, True), (1.6, 0, True), (1.6, 40, False)],
)
def test_writes_of_two_to_five_seconds_may_count_as_blocked(write_seconds, counted, is_right):
    world = World(script_of([THREE, PROBE, slow_disks(write_seconds, (5, 45))], 50, 1))
    history = Answers(Cluster(world).play(50))
    history.ended = 50
    history.blocked_seconds |= {"n1": [(50, counted)], "n2": [(50, counted)], "n3": [(50, 500)]}
    found = {each.invariant for each in wrong_figures(world, history)}
    assert (Invariant.WRONG_COUNTER not in found) is is_right


def test_a_view_that_dates_an_outage_wrongly_breaks_an_invariant():
    faults = [THREE, *(Fault(FaultKind.KILL, (node,), (5, 45)) for node in ("n1", "n2"))]
    world = World(script_of(faults, 50, 1))
    history = Answers(Cluster(world).play(50))
    history.ages += [("n3", "quorum_lost", Age(30, 24)), ("n3", "quorum_lost", Age(40, 5))]
    found = [each.text for each in wrong_figures(world, history) if each.invariant is Invariant.WRONG_START]
    assert found == ["n3 at 40.0 s: quorum_lost for 5 s, not 35 s"]
