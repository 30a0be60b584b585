"""The present and the usual rate of Raft's entries."""

import pytest

from raft_exporter.health.history.entry_rate import EntryRate
from tests.health.sidecars import Sidecars


def play(*phases):
    """Each phase has its seconds, its entries per second, and whether writes struggle."""
    rate, now, index = EntryRate(), 0, 0
    for seconds, entries, struggle in phases:
        for _ in range(seconds):
            now, index = now + 1, index + (entries or 0)
            rate.update(None if entries is None else index, now, writes_struggle=struggle)
    return rate.present, rate.usual


def test_a_flood_that_slows_writes_never_becomes_usual():
    assert play((100, 2, False), (1000, 300, True)) == (300, 2)


def test_a_new_sidecar_knows_no_usual_rate():
    assert play((30, 2, False)) == (2, None)


def test_a_follower_measures_the_rate_of_the_cluster():
    assert Sidecars(writes=True).run(8)["n2"].health.trends.entries.present == 2


def test_an_unknown_log_has_no_present_rate():
    assert play((100, 2, False), (1, None, False)) == (None, 2)


def test_the_rate_is_measured_again_after_an_unknown_log():
    assert play((100, 2, False), (5, None, False), (11, 7, False)) == (7, 2)


@pytest.mark.parametrize("entries", [0, -1], ids=["idle", "a shortened log"])
def test_a_log_that_does_not_grow_has_the_rate_zero(entries):
    assert play((100, entries, False)) == (0, 0)


def test_the_usual_rate_forgets_what_is_older_than_six_hours():
    rate, index = EntryRate(), 0
    for now in range(0, 11 * 3600, 10):
        index += 20 if now < 7 * 3600 else 50
        rate.update(index, now, writes_struggle=False)
    assert rate.usual == 5
