"""When writes have been slow for long enough to be a problem."""

import pytest

from raft_exporter.health.history.slow_writes import SlowWrites

NO_PAGE = float("-inf")


class Window:
    """Plays entries of the record of writes, one every two seconds."""

    def __init__(self):
        self.slow, self.now = SlowWrites(), 0.0

    def play(self, seconds, state, latency=None, *, pages=False, is_on=True):
        for _ in range(seconds // 2):
            self.now += 2
            failing_since = 0.0 if state is WriteState.BLOCKED else None
            probes = ProbedWrites(is_on=is_on, latency=latency, failing_since=failing_since)
            writes = Writes(at=self.now, state=state, probes=probes)
            self.slow.update(writes, paged_at=self.now if pages else NO_PAGE)
        return self

    def quick(self, seconds):
        return self.play(seconds, WriteState.GOOD, 0.02)

    def slowly(self, seconds, latency=1.6):
        return self.play(seconds, WriteState.SLOW, latency)

    def failing(self, seconds, *, pages=False):
        return self.play(seconds, WriteState.BLOCKED, pages=pages)

    @property
    def is_slow(self):
        return self.slow.since is not None


def test_ninety_slow_seconds_are_a_problem_since_the_first_one():
    window = Window().quick(200).slowly(88)
    assert not window.is_slow
    assert window.slowly(2).slow.since == 200


def test_the_slow_seconds_need_not_be_in_a_row_but_must_be_within_three_minutes():
    assert Window().slowly(50).quick(80).slowly(40).is_slow
    assert not Window().slowly(50).quick(110).slowly(60).is_slow


def test_the_problem_ends_when_a_quarter_of_the_window_is_slow():
    window = Window().slowly(200).quick(134)
    assert window.is_slow
    assert not window.quick(2).is_slow


def test_failed_writes_count_as_slow_but_only_a_slow_write_begins_the_problem():
    assert not Window().slowly(60).failing(36).quick(10).is_slow
    assert Window().slowly(60).failing(36).slowly(2).is_slow


def test_the_time_before_a_page_does_not_count():
    assert not Window().slowly(80).failing(40).failing(20, pages=True).slowly(80).is_slow


@pytest.mark.parametrize(("state", "goes_on"), [(WriteState.GOOD, False), (WriteState.SLOW, True)])
def test_an_open_problem_lasts_through_an_outage_and_the_first_write_after_it_decides(state, goes_on):
    window = Window().slowly(120).failing(300, pages=True)
    assert (window.is_slow, window.slow.latency) == (True, None)
    assert window.play(2, state, 1.0).is_slow is goes_on


def test_probes_that_can_not_tell_end_nothing_but_turning_them_off_does():
    window = Window().slowly(100).play(400, WriteState.GOOD)
    assert window.is_slow
    assert not window.play(2, WriteState.GOOD, is_on=False).is_slow


def test_the_usual_latency_needs_twenty_quick_seconds_and_ignores_slow_ones():
    assert Window().quick(18).slowly(10).quick(100).slow.usual is None
    slow = Window().quick(20).slowly(600, 1.0).slowly(30, 2.0).slow
    assert (slow.usual, slow.latency) == (0.02, 2.0)


def test_a_page_does_not_end_the_problem():
    window = Window().quick(10).slowly(90)
    window.slow.update(Writes(at=window.now, probes=ProbedWrites(is_on=True)), paged_at=window.now)
    assert window.is_slow


def test_a_page_covers_the_time_before_it():
    slow = Window().failing(10, pages=True).slow
    assert (slow.is_covered(5), slow.is_covered(15), SlowWrites().is_covered(5)) == (True, False, False)


def test_more_frequent_entries_do_not_make_the_usual_latency_known_sooner():
    slow = SlowWrites()
    for at in range(15):
        slow.update(
            Writes(at=at, state=WriteState.GOOD, probes=ProbedWrites(is_on=True, latency=0.02)),
            paged_at=NO_PAGE,
        )
    assert slow.usual is None


def test_the_usual_latency_is_that_of_the_last_hour():
    assert Window().quick(2400).play(2000, WriteState.GOOD, 0.0).slow.usual == 0.0


def test_the_problem_begins_with_the_whole_of_its_first_slow_stretch():
    window = Window().quick(10)
    window.now += 2
    assert window.slowly(90).slow.since == 10
