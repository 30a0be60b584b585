"""The writes of the last hour, for the strip on the status page."""

from typing import Final

from raft_exporter.health.history.write_periods import impact, union, without
from raft_exporter.health.outages import WriteRecord
from raft_exporter.views.api_types import RecentWrites

_HOUR: Final = 3600.0


def recent_writes(record: WriteRecord, wall: float) -> tuple[RecentWrites, ...]:
    """Return when writes were accepted or blocked in the hour before ``wall``, oldest first.

    The spans are computed as for an incident report. In the gaps between them, the answer is unknown.
    """
    since = wall - _HOUR
    periods = [period for period in record.inferred if period.end > since]
    measured = [period for period in record.measured if period.end > since]
    blocked, unknown = impact(periods, since, wall, measured)
    spans = {"blocked": blocked, "accepted": without([(since, wall)], union([*blocked, *unknown]))}
    return tuple(sorted(RecentWrites(*span, state) for state, found in spans.items() for span in found))
