"""Which end of a maintenance means that systemd has forced a stop."""

import pytest

from raft_exporter.cluster.held_stops import FORCED_STOP, is_forced_stop
from raft_exporter.cluster.override import Override


@pytest.mark.parametrize(
    ("author", "reason", "is_forced"),
    [
        ("systemd", FORCED_STOP, True),
        ("systemd", "not safe in time", True),
        ("systemd", "the stop was cancelled", False),
        ("ann", "not safe in time", False),
    ],
)
def test_only_systemd_stops_a_server_after_a_refusal(author, reason, is_forced):
    cleared = Override(1.0, "n1", "", 2.0, author, reason, "n1")
    assert is_forced_stop(cleared) is is_forced
