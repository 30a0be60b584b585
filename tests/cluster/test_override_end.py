"""The end of an override by the clock of one sidecar."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.override import Override

OVERRIDE = Override(10.0, "n1", "ignore", 70.0, "ann", "disk swap", "n2")


@pytest.mark.parametrize(("ends_at", "end"), [(None, 70.0), (40.0, 40.0), (90.0, 70.0), (0.0, 0.0)])
def test_an_override_can_end_earlier_here_but_is_shared_unchanged(ends_at, end):
    override = replace(OVERRIDE, ends_at=ends_at)
    assert (override.end, override.is_active(end), override.shared) == (end, False, OVERRIDE)


def test_an_override_that_has_ended_is_sent_as_a_tombstone_of_the_same_age():
    assert OVERRIDE.as_sent(69.0) == OVERRIDE
    ended = OVERRIDE.as_sent(70.0)
    assert (ended.cleared, ended.set_at, ended.is_active(20.0)) == (True, OVERRIDE.set_at, False)
