"""Writes that are bad only now and then still notify: the long window of the record of writes."""

import pytest

from raft_exporter.cluster.evidence import WriteResult
from raft_exporter.health.outages import WriteRecord
from tests.health.probing import alerts, raised
from tests.health.sidecars import ProbingSidecars

NEVER_TOLD = -1e9
TICKET, PAGE = ("commit_slow", ""), ("no_leader", "")


def blocked(since):
    return ProbedWrites(is_on=True, failing_since=since, interrupted_since=since)


def waiting(since):
    return ProbedWrites(is_on=True, interrupted_since=since)


def slow(_):
    return ProbedWrites(is_on=True, are_slow=True)


class Played:
    """A window that gets one measurement each second."""

    def __init__(self):
        self.window, self.record, self.now = BadTime(), WriteRecord(), 0
        self.record.latest = Writes(inference=Inference(work=True))
        self.times = {"woke_at": 0, "paged_at": NEVER_TOLD, "warned_at": NEVER_TOLD}

    def play(self, seconds, fault=lambda _: ProbedWrites(is_on=True)):
        began = self.now
        for self.now in range(began + 1, began + seconds + 1):
            self.record.measure(fault(began))
            self.window.update(self.record, self.now, **self.times)
        return self

    def each_minute(self, minutes, seconds, fault):
        for _ in range(minutes):
            self.play(seconds, fault).play(60 - seconds)
        return self

    @property
    def problems(self):
        return self.window.slow_or_blocked.since is not None, self.window.blocked.since is not None


@pytest.mark.parametrize(
    ("minutes", "seconds", "fault", "ticket_and_page"),
    [
        (8, 22, blocked, (False, False)),
        (9, 22, blocked, (True, False)),
        (13, 22, blocked, (True, False)),
        (14, 22, blocked, (True, True)),
        (60, 11, blocked, (False, False)),
        (30, 25, waiting, (True, False)),
        (30, 25, slow, (True, False)),
        (5, 27, blocked, (False, False)),  # each leader of five voters loses its power
    ],
)
def test_three_bad_minutes_of_fifteen_are_a_ticket_and_five_blocked_ones_a_page(
    minutes, seconds, fault, ticket_and_page
):
    assert Played().each_minute(minutes, seconds, fault).problems == ticket_and_page


def test_the_page_ends_after_two_calm_minutes_and_the_ticket_after_five():
    played = Played().each_minute(14, 22, blocked).play(22, blocked)
    assert played.play(119).problems == (True, True)
    assert played.play(1).problems == (True, False)
    assert played.play(179).problems == (True, False)
    assert played.play(1).problems == (False, False)
    assert played.each_minute(8, 22, blocked).problems == (False, False)  # the count has begun again


def test_the_ticket_waits_for_the_end_of_an_outage_because_that_may_still_page():
    played = Played().each_minute(8, 22, blocked)
    assert played.play(30, blocked).problems == (False, False)
    assert played.play(1).problems == (True, False)


@pytest.mark.parametrize(("told", "expected"), [("paged_at", (False, False)), ("warned_at", (False, True))])
def test_the_time_that_another_notification_has_covered_does_not_count(told, expected):
    played = Played().each_minute(4, 40, blocked)
    played.times[told] = played.now + 200
    assert played.play(200, blocked).play(10).problems == expected


def test_an_outage_counts_only_since_the_sidecar_has_watched():
    assert Played().play(10, lambda _: blocked(-600)).play(1).problems == (False, False)


def test_slow_probes_do_not_count_while_nothing_shows_that_the_leader_commits():
    played = Played()
    played.record.latest = Writes()
    assert played.each_minute(15, 30, slow).problems == (False, False)


def test_the_figure_has_only_the_part_of_a_bad_time_that_is_in_the_window():
    tally = Tally(limit=180, calm=900)
    tally.update(0, 400, told_at=NEVER_TOLD)
    tally.update(None, 1060, told_at=NEVER_TOLD)
    assert (tally.seconds, tally.in_words) == (240, "4 of the last 15 minutes")


def outages(sidecars, count):
    for _ in range(count):
        sidecars.all_probes(WriteResult.FAILED).run(32).all_probes(WriteResult.WORKED).run(58)
    return sidecars


@pytest.mark.slow
def test_an_outage_every_ninety_seconds_opens_a_ticket_and_later_pages():
    sidecars = outages(ProbingSidecars(), 5)
    assert raised(sidecars) == set()
    assert alerts(outages(sidecars, 1)) == {TICKET}
    ticket = sidecars["n2"].series[TICKET].problem
    assert (ticket.title, ticket.text) == (
        "Writes keep slowing down or stopping.",
        "They were slow or blocked for 3 of the last 15 minutes. Writes still work.",
    )
    assert alerts(outages(sidecars, 4)) == {TICKET, PAGE}
    page = sidecars["n2"].series[PAGE].problem
    assert page.title.startswith("Writes fail or hang much of the time.")
    assert page.text == "Writes were blocked for 5 of the last 15 minutes."
    assert alerts(sidecars.run(140)) == {TICKET}
    assert alerts(sidecars.run(170)) == set()


def test_a_problem_begins_with_the_first_counted_time_and_outlasts_a_later_page():
    tally = Tally(limit=180, calm=900)
    assert tally.seconds == 0
    tally.update(100, 200, told_at=NEVER_TOLD)
    tally.update(300, 380, told_at=NEVER_TOLD)
    assert tally.since == 100
    tally.update(None, 400, told_at=390)
    assert (tally.since, tally.seconds) == (100, 180)


def test_an_outage_that_has_paged_does_not_count_even_if_it_outlasts_the_page():
    tally = Tally(limit=180, calm=900)
    tally.update(0, 300, told_at=100)
    assert (tally.since, tally.seconds) == (None, 0)
