"""Which interruptions of the writes count as recurring."""

import pytest


def recurring(pattern, voters=3):
    """Play seconds of an interruption and seconds of work in turn. Return the seconds in which they recur."""
    window, now, found = Interruptions(), 0, []
    for position, seconds in enumerate(pattern):
        since = None if position % 2 else now
        for _ in range(seconds):
            now += 1
            window.update(since, now, voters)
            found += [now] * (window.recurring_since is not None)
    return found


@pytest.mark.parametrize(("voters", "first"), [(1, 40), (3, 78), (4, 97), (5, 116), (9, 116)])
def test_they_recur_when_a_rolling_restart_no_longer_explains_them(voters, first):
    assert recurring([11, 8] * 12, voters)[0] == first


def test_they_recur_until_a_minute_has_passed_without_one():
    found = recurring([11, 8] * 5 + [3, 58] * 3 + [3, 200])
    assert found == list(range(78, 95 + 3 * 61 + 3 + 60))


@pytest.mark.parametrize(
    ("pattern", "voters"),
    [
        ([30, 8] * 3, 3),
        ([30, 8] * 4, 3),
        ([30, 8] * 6, 5),
        ([3, 20] * 20, 3),
        ([1, 2] * 50, 3),
        ([200, 15] + [3, 15] * 4, 3),
        ([20, 1] * 10, 3),
        ([30, 70] * 10, 3),
    ],
    ids=[
        *("three reboots", "and a slow return", "five reboots and a slow return", "little of the time"),
        *("too short to count", "elections after a long outage", "one outage that flickers", "far apart"),
    ],
)
def test_others_do_not(pattern, voters):
    assert recurring(pattern, voters) == []


@pytest.mark.parametrize(("paged_at", "recur"), [(-1, True), (45, False)])
def test_interruptions_for_which_another_check_has_paged_raise_no_second_page(paged_at, recur):
    window = Interruptions()
    for now in range(1, 95):
        since = now - now % 19 if now % 19 < 11 else None
        window.update(since, now, 3, paged_at=paged_at if now > paged_at else -1)
    assert (window.recurring_since is not None) is recur


@pytest.mark.parametrize(("quick_at", "recur"), [(lambda now: now - now % 5 - 1, True), (lambda _: 0, False)])
def test_only_a_quick_write_separates_two_interruptions_of_the_probes(quick_at, recur):
    window = Interruptions()
    for now in range(5, 100):
        window.update(now - now % 5 if now % 5 < 3 else None, now, 3, quick_at=quick_at(now))
    assert (window.recurring_since is not None) is recur


def test_an_interruption_that_began_before_another_page_does_not_count_even_if_it_ends_later():
    window = Interruptions()
    for now in range(1, 95):
        window.update(now - now % 19 if now % 19 < 11 else None, now, 3, paged_at=5 if now > 5 else -1)
    assert window.recurring_since is None
