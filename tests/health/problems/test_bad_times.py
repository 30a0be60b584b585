"""Writes that are bad only now and then, or that nothing shows. All sidecars observe the same."""

import pytest

from raft_exporter.cluster.observation import Probe, Symptom
from raft_exporter.health.past import Past, conditions_of
from raft_exporter.health.playback import Second
from tests.cluster.story import examples
from tests.health.hosts import NODES, moment_of, seen

TICKET, PAGE, UNKNOWN = "commit_slow", "no_leader", "writes_unknown"


def all_see(voters=3, **fields):
    nodes = [f"n{number + 1}" for number in range(voters)]
    return moment_of(**dict.fromkeys(nodes, seen(nodes=nodes, **fields)))


QUICK, SLOW, WAITING, LATE, FAILS = (
    all_see(probe=each) for each in (Probe.QUICK, Probe.SLOW, Probe.WAITING, Probe.LATE, Probe.FAILS)
)
ELECTION = all_see(leader="")


class Timeline:
    """``sent`` has the check of each alert, and the second in which it first opened."""

    def __init__(self, healthy=QUICK):
        self.second, self.sent = Second(Past(-20, -20)), {}
        self.play((20, healthy))

    def play(self, *stretches, times=1):
        for seconds, moment in stretches * times:
            conditions = conditions_of(moment)
            for _ in range(seconds):
                self.second = self.second.then(moment, conditions)
                self.sent = dict.fromkeys(self.open, self.second.now) | self.sent
        return self

    @property
    def open(self):
        return {alert.opened.check.name for alert in self.second.alerts}


@examples(
    "times, seconds, fault, sent",
    {
        "a few short outages": (6, 27, FAILS, set()),
        "three bad minutes": (7, 27, FAILS, {TICKET}),
        "under five blocked minutes": (8, 27, FAILS, {TICKET}),
        "five blocked minutes": (9, 27, FAILS, {TICKET, PAGE}),
        "little of the time": (20, 12, FAILS, set()),
        "slow": (20, 25, SLOW, {TICKET}),
    },
)
def test_three_bad_minutes_of_fifteen_are_a_ticket_and_five_blocked_ones_a_page(times, seconds, fault, sent):
    assert Timeline().play((seconds, fault), (90 - seconds, QUICK), times=times).sent.keys() == sent


@pytest.mark.parametrize(("outages", "alert", "calm"), [(10, PAGE, 120), (7, TICKET, 300)])
def test_the_page_ends_after_two_calm_minutes_and_the_ticket_after_five(outages, alert, calm):
    timeline = Timeline().play((63, QUICK), (27, FAILS), times=outages)
    assert timeline.play((calm - 1, QUICK)).open == {alert}
    assert timeline.play((1, QUICK)).open == set()


def test_the_time_of_an_outage_that_has_paged_does_not_count():
    assert Timeline().play((400, FAILS), (100, QUICK), (10, FAILS)).sent == {"leader_unresponsive": 36}


@pytest.mark.parametrize(("voters", "pauses"), [(1, 3), (3, 5), (4, 6), (5, 7), (9, 7)])
def test_pauses_page_when_a_rolling_restart_no_longer_explains_them(voters, pauses):
    works, stops = all_see(voters), all_see(voters, leader="")
    timeline = Timeline(works).play((4, stops), (11, works), times=pauses - 1)
    assert not timeline.sent
    assert timeline.play((4, stops)).open == {PAGE}


@examples(
    "paused, working, times",
    {"little of the time": (3, 20, 20), "too short to count": (1, 12, 50), "far apart": (25, 70, 6)},
)
def test_other_pauses_do_not_page(paused, working, times):
    assert PAGE not in Timeline().play((paused, WAITING), (working, QUICK), times=times).sent


@examples(
    "stretches, sent",
    {
        "each write takes 4 s": (((2, WAITING), (3, SLOW)), {TICKET}),
        "and some take over 5 s": (((2, WAITING), (3, SLOW)) * 6 + ((3, WAITING), (2, LATE)), {TICKET}),
        "quick writes between the pauses": (((3, WAITING), (3, SLOW), (5, QUICK)), {PAGE}),
        "elections between slow writes": (((4, ELECTION), (11, SLOW)), {PAGE}),
    },
)
def test_writes_that_stay_slow_are_no_series_of_pauses(stretches, sent):
    times = 300 // sum(seconds for seconds, _ in stretches)
    assert Timeline().play(*stretches, times=times).sent.keys() == sent


def test_ninety_slow_seconds_in_three_minutes_are_a_ticket():
    assert Timeline().play((100, SLOW)).sent == {TICKET: 91}
    assert Timeline().play((50, SLOW), (80, QUICK), (41, SLOW)).open == {TICKET}
    assert not Timeline().play((50, SLOW), (110, QUICK), (60, SLOW)).sent


def test_the_slow_time_before_a_page_does_not_count():
    assert TICKET not in Timeline().play((80, SLOW), (60, FAILS), (80, SLOW)).sent


def without_token(*signs, **fields):
    return all_see(signs=[(node, sign) for node in NODES for sign in (Symptom.API_LOST, *signs)], **fields)


def test_a_minute_after_the_last_commit_it_pages_that_nothing_shows_writes():
    """A commit counts for ten seconds."""
    blind, commits = without_token(), without_token(Symptom.COMMITS)
    assert Timeline(commits).play((40, blind), (10, commits), (60, blind)).sent == {UNKNOWN: 101}


def test_probes_that_begin_to_fail_do_not_postpone_the_page_about_a_rejected_token():
    timeline = Timeline().play((40, without_token()), (20, without_token(probe=Probe.FAILS)))
    assert timeline.sent == {"leader_unresponsive": 51}
