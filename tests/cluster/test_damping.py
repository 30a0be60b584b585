"""Members recover slowly, and a member that fails again and again is flapping."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from raft_exporter.cluster.evidence import Outcome
from raft_exporter.cluster.states import State
from tests.cluster.story import (
    Story,
    answered,
    cannot_reach,
    examples,
    leading,
    probe,
    reaches,
    refused,
    unanswered,
    unreachable,
)


def crash(story):
    """Refuse probes until the member is offline. Return how long that took."""
    began = story.now
    while story.state("n3") is not State.OFFLINE:
        assert story.now - began < 10
        story.detect(refused("n3"), at=round(story.now + 0.25, 6))
    return round(story.now - began, 6)


def come_back(story):
    """Answer probes until the member is online. Return how long that took."""
    began = story.now + 0.5
    while story.state("n3") is not State.ONLINE:
        assert story.now - began < 100
        story.detect(probe("n3"), at=round(story.now + 0.5, 6))
    return round(story.now - began, 6)


def test_recovery_needs_contacts_over_three_h(story):
    crash(story)
    assert come_back(story) == 3.0
    rare = Story()
    crash(rare)
    changes = rare.repeat(20.0, probe("n3"), every=1.5)
    assert [state for _, state in changes] == [State.RECOVERING, State.ONLINE]
    assert changes[1][0] - rare.table.members["n3"].evidence.run_first_at == 3.0


def test_recovery_takes_equally_long_after_repeated_failures(story):
    story.repeat(2.0, probe("n3"))
    down, up = [], []
    for _ in range(8):
        down.append(crash(story))
        up.append(come_back(story))
        story.repeat(story.now + 2.0, probe("n3"))
    assert down == [0.75] * 8
    assert up == [3.0] * 8


def test_four_failures_in_fifteen_minutes_are_flapping(story):
    falls = []
    for _ in range(4):
        story.repeat(story.now + 2.0, probe("n3"))
        crash(story)
        falls.append((story.now, story.flapping("n3")))
        come_back(story)
    assert [flapping for _, flapping in falls] == [False, False, False, True]
    last = falls[-1][0]
    story.take(probe("n3"), at=last + 299.9)
    assert story.flapping("n3")
    story.take(probe("n3"), at=last + 300.0)
    assert not story.flapping("n3")


@pytest.mark.slow
@pytest.mark.parametrize(("pause", "flapping"), [(360.0, True), (700.0, False)])
def test_a_slow_crash_loop_is_flapping_without_a_break_from_its_fifth_failure(story, pause, flapping):
    before_each_crash = []
    for _ in range(7):
        story.repeat(story.now + pause, probe("n3"))
        before_each_crash.append(story.flapping("n3"))
        crash(story)
        come_back(story)
    assert before_each_crash == [False] * 5 + [flapping] * 2
    story.take(probe("n3"), at=story.now + 600)
    assert not story.flapping("n3")


@pytest.mark.parametrize(("pause", "flapping"), [(280.0, True), (300.0, False)])
def test_rare_failures_are_not_flapping(story, pause, flapping):
    for _ in range(4):
        story.repeat(story.now + pause, probe("n3"))
        crash(story)
        come_back(story)
    assert story.flapping("n3") is flapping


@examples(
    "gap",
    {
        "a gap of two H": [],
        "a refusal": [refused("n3")],
        "a timeout": [unreachable("n3")],
    },
)
def test_recovery_restarts_after_a_failure_or_a_gap(story, gap):
    crash(story)
    seen = set()
    for _ in range(6):
        seen |= {state for _, state in story.repeat(story.now + 3.0, probe("n3"))}
        story.detect(*gap, at=story.now + (0.1 if gap else 2.0))
        seen.add(story.state("n3"))
    assert State.RECOVERING in seen
    assert State.ONLINE not in seen
    assert story.table.members["n3"].transitions[State.OFFLINE] == 1, "it never recovered"


def test_local_errors_do_not_delay_a_recovery(story):
    crash(story)
    changes = story.repeat(4.75, probe("n3"), probe("n3", Outcome.LOCAL_ERROR, host_age=None))
    assert changes == [(1.25, State.RECOVERING), (4.25, State.ONLINE)]


# answers at the limit of suspect_after

GAPS = st.lists(st.floats(0.05, 1.9), min_size=5, max_size=40)
NOISE = st.sampled_from(
    [
        None,
        unreachable("n3"),
        unanswered("n3"),
        unanswered("n3", host_age=5.0),
        reaches("n2", "n3"),
        cannot_reach("n2", "n3"),
    ]
)


@pytest.mark.slow
@settings(max_examples=60)
@given(GAPS, NOISE)
def test_a_member_that_answers_within_two_h_stays_online(gaps, noise):
    story = Story()
    story.detect(probe("n3"), probe("n2"), at=1.0)
    for gap in gaps:
        end, now = story.now + gap, story.now
        while now + 0.1 < end:
            now += 0.1
            assert story.detect(*([noise] if noise else []), at=now)["n3"] == "online"
        assert story.detect(probe("n3"), probe("n2"), at=end)["n3"] == "online"
    assert story.table.members["n3"].transitions == {State.ONLINE: 1}


@pytest.mark.slow
@settings(max_examples=60)
@given(st.lists(st.tuples(st.integers(1, 6), st.floats(0.05, 0.59), st.booleans()), min_size=3, max_size=15))
def test_a_member_that_never_recovers_has_failed_once(bursts):
    """The member repeatedly sends up to six answers over less than 3 H."""
    story = Story()
    crash(story)
    for count, step, refuses in bursts:
        for _ in range(count):
            assert story.detect(probe("n3"), at=story.now + step)["n3"] in {"offline", "recovering"}
        for _ in range(25):
            story.take(refused("n3") if refuses else unreachable("n3"), at=story.now + 0.1)
            assert story.detect()["n3"] in {"offline", "recovering", "suspect"}
    assert story.table.members["n3"].transitions[State.OFFLINE] == 1


@pytest.mark.parametrize("astray", [probe("n3", Outcome.BAD_ANSWER), unreachable("n3"), refused("n3")])
def test_a_probe_that_never_reached_a_member_does_not_delay_its_recovery(story, astray):
    """Another process uses the configured address, so the member recovers by its heartbeats alone."""
    story.take(leading(), at=0.1)
    story.repeat(20.1, leading(), probe("n2"), unreachable("n3"))
    assert story.state("n3") is State.OFFLINE
    heard = answered("n3", age=0.05)
    assert story.repeat(30.1, leading(), probe("n2"), astray, heard) == [
        (20.6, State.RECOVERING),
        (23.6, State.ONLINE),
    ]
