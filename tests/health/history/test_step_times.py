"""The mean times of the steps of a write in the last minute."""

import pytest

from raft_exporter.cluster.evidence import StepTimes, Timer
from raft_exporter.health.history.step_times import StepHistory


class Node:
    """A node whose counters get two samples every five seconds."""

    def __init__(self):
        self.history, self.now = StepHistory(), 0
        self.timers, self.trips = {}, {}

    def play(self, seconds, timers=None, *, leader="n1", round_trip=None):
        def add(counters, key, value):
            count, total = counters.get(key, (0, 0.0))
            counters[key] = count + 2, total + 2 * value

        for _ in range(seconds // 5):
            self.now += 5
            for timer, value in (timers or {}).items():
                add(self.timers, timer, value)
            if round_trip:
                add(self.trips, leader, round_trip)
            self.history.update(self.now, self.timers, leader, self.trips.get(leader, (0, 0.0)))
        return self.history.times


def test_a_new_history_has_no_times_and_is_due_every_five_seconds():
    history = StepHistory()
    assert (history.times, history.is_due(0)) == (StepTimes(), True)
    history.update(100, {}, None, (0, 0.0))
    assert (history.times, history.is_due(104), history.is_due(105)) == (StepTimes(), False, True)


def test_each_step_has_its_own_mean_to_a_tenth_of_a_millisecond():
    timers = {Timer.STORE_LOGS: 0.00123, Timer.APPEND: 0.3, Timer.MAIN_THREAD: 0.1}
    times = Node().play(10, timers, round_trip=0.02)
    assert times == StepTimes(store=0.0012, append=0.3, busy=0.1, to_leader=0.02)


@pytest.mark.parametrize(("main", "fsm"), [(0.9, 0.2), (0.2, 0.9)])
def test_the_busier_thread_counts(main, fsm):
    assert Node().play(10, {Timer.MAIN_THREAD: main, Timer.FSM_THREAD: fsm}).busy == 0.9


def test_a_mean_covers_the_last_minute():
    node = Node()
    node.play(5)
    assert node.play(5, {Timer.STORE_LOGS: 0.5}).store == 0.5
    node.play(120, {Timer.STORE_LOGS: 0.5})
    assert node.play(30, {Timer.STORE_LOGS: 0.1}).store == 0.3
    assert node.play(55).store == 0.1
    assert node.play(5).store is None


def test_the_round_trip_to_a_new_leader_is_measured_afresh():
    node = Node()
    node.trips["n2"] = 100, 300.0
    node.play(60, round_trip=0.5)
    assert node.play(5, leader="n2", round_trip=0.001).to_leader is None
    assert node.play(5, leader="n2", round_trip=0.001).to_leader == 0.001
