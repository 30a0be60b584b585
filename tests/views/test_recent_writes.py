"""The strip of the writes has only what the sidecar has evidence for."""

from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.health.outages import WriteRecord
from raft_exporter.views.api_types import RecentWrites
from raft_exporter.views.recent_writes import recent_writes


def test_it_has_the_last_hour_and_leaves_out_unknown_time():
    record = WriteRecord()
    assert recent_writes(record, 4000) == ()
    periods = (0, 100, False), (110, 1000, True), (1010, 1300, False), (2000, 3999, True)
    record.restore(WritePeriod(*each) for each in periods)
    assert recent_writes(record, 4000) == (
        RecentWrites(400, 1000, "accepted"),
        RecentWrites(1010, 1300, "blocked"),
        RecentWrites(2000, 4000, "accepted"),
    )
