"""Who should be a voter."""

import pytest

from raft_exporter.cluster.evidence import ReportedRoster, Seat, ServerOpinion
from raft_exporter.cluster.roster import Roster
from tests.cluster.story import examples

DAY = 86_400.0


def seats(names):
    return [Seat(name, name, f"{name}:7000") for name in names]


def after(*history, configured=None, opinion=None):
    """Return the roster after these voters, one letter each. A number is so many seconds without a change."""
    roster, now, voters = Roster(configured), 0.0, ""
    for step in history:
        voters, now = (step, now + 60.0) if isinstance(step, str) else (voters, now + step)
        roster.update(seats(voters), (), opinion or ServerOpinion(), now)
    return roster


@examples(
    "history, size, vacant",
    {
        "a voter leaves": (("abc", "ab"), 3, "c"),
        "time removes no seat": (("abc", "ab", 400 * DAY), 3, "c"),
        "it returns": (("abc", "ab", "abc"), 3, ""),
        "it is replaced": (("abc", "ab", "abd"), 3, ""),
        "a new voter fills the newest seat": (("abcde", "abcd", "abc", "abcf"), 5, "e"),
        "a voter that returns fills its own seat": (("abcde", "abcd", "abc", "abcd"), 5, "e"),
        "3, 6, 3": (("abc", "abcdef", DAY / 2, "bcdef", "cdef", "def"), 3, ""),
        "3, 6, 3 that is rolled back": (("abc", "abcd", "abcde", 7200.0, "abcdef", "abc"), 3, ""),
        "3, 4, 3": (("abc", "abcd", DAY / 2, "bcd"), 3, ""),
        "3, 4, 3 on each day": (("abc", "abcd", "bcd", DAY, "bcde", "cde"), 3, ""),
        "four at the first start": (("abcd", "abc"), 4, "d"),
        "six at the first start": (("abcdef", "abcde"), 6, "f"),
        "four for a day": (("abc", "abcd", DAY, "bcd"), 4, "a"),
        "a replacement does not restart the day": (
            ("abc", "abcde", DAY / 2, "abcdef", "bcdef", DAY / 2, "cdef"),
            5,
            "b",
        ),
        "five for a day": (("abc", "abcde", DAY, "abc"), 5, "de"),
        "five at the first start": (("abcde", "abcd"), 5, "e"),
        "1, 2, 1": (("a", "ab", "a"), 2, "b"),
    },
)
def test_the_size_and_the_vacant_seats(history, size, vacant):
    roster = after(*history)
    assert (roster.size, "".join(roster.vacancies)) == (size, vacant)


@pytest.mark.parametrize("new", [Seat("x", "x", "d:7000"), Seat("x", "d", "x:7000")], ids=["address", "name"])
def test_a_new_voter_takes_the_seat_with_its_address_or_name(new):
    roster = after("abcde", "abcd", "abc")
    roster.update([*seats("abc"), new], (), ServerOpinion(), 999.0)
    assert list(roster.vacancies) == ["e"]


@pytest.mark.parametrize("dead", "de", ids=["it failed last", "it failed first"])
def test_a_new_voter_takes_the_seat_of_a_failed_one_last(dead):
    roster, failed = after("abcde", "abcd", "abc"), Seat(dead, dead, failed=True)
    roster.update(seats("abcx"), [failed], ServerOpinion(), 999.0)
    assert roster.vacancies == {dead: failed}
    roster.update(seats("abcxy"), [failed], ServerOpinion(), 999.0)
    assert roster.vacancies == {}


def test_the_setting_accepts_a_smaller_size_also_after_it_is_removed():
    roster = after("abcde", "abc")
    for roster.configured in (3, None):
        roster.update(seats("abc"), (), ServerOpinion(), 999.0)
        assert (roster.size, roster.vacancies) == (3, {})


def test_a_larger_setting_and_bootstrap_expect_are_not_stored():
    for roster in (
        after("abc", 60.0, configured=9),
        after("abc", 60.0, opinion=ServerOpinion(expected_voters=9)),
    ):
        assert (roster.size, roster.remember().size) == (9, 3)


def test_a_voter_that_leaves_while_the_sidecar_is_stopped_is_missed():
    roster = Roster()
    roster.restore(after("abc", 60.0).remember(), 0.0)
    roster.update(seats("ab"), (), ServerOpinion(), 1.0)
    assert list(roster.vacancies) == ["c"]


def test_restarts_of_the_sidecar_do_not_restart_the_day():
    roster = Roster()
    roster.restore(after("abc", "abcde", DAY / 2).remember(), 0.0)
    roster.update(seats("abcde"), (), ServerOpinion(), DAY / 2)
    assert roster.size == 5


def test_another_cluster_gets_a_new_roster():
    roster = after("abcde", opinion=ServerOpinion(cluster_id="old"))
    roster.update(seats("a"), (), ServerOpinion(cluster_id="new"), 999.0)
    assert (roster.size, roster.vacancies) == (1, {})


def test_only_a_new_roster_is_that_of_most_reports():
    most, other = after("abc", "ab").report(), ReportedRoster(9)
    new, old = after("ab"), after("ab", 60.0)
    for roster in (new, old):
        roster.adopt([other, most, most])
    assert (new.size, new.vacancies, new.is_adopted) == (3, {"c": Seat("c", "c")}, True)
    assert (old.size, old.vacancies, old.is_adopted) == (2, {}, False)


def test_a_new_roster_is_neither_reported_nor_stored():
    assert (after("abc").report(), after("abc").remember()) == (None, None)
