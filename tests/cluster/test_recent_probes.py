"""The probes of the last minutes."""

import pytest

from raft_exporter.cluster.recent_probes import ProbeCounts, RecentProbes


def test_slow_and_repeated_answers_are_late_until_their_minute_is_too_old():
    probes = RecentProbes()
    for at, round_trip in ((0, 0.25), (1, 0.5), (2, None), (60, 0.25), (61, 0.25)):
        probes.add(round_trip, at)
    assert probes.counts(179) == ProbeCounts(answered=4, late=2, failed=1, seconds=1.25)
    assert probes.counts(180) == ProbeCounts(answered=2, late=1, seconds=0.5)


@pytest.mark.parametrize(("answered", "late", "is_unusual"), [(4, 4, False), (50, 5, True), (60, 5, False)])
def test_only_many_late_answers_are_unusual(answered, late, is_unusual):
    assert ProbeCounts(answered, late).is_unusual is is_unusual
