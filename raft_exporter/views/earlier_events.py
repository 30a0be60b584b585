"""Estimates from the event logs when writes were blocked, for bundles from before version 0.4.0.

Those bundles have no history of the writes, so the incident report has only their events.
"""

from collections.abc import Mapping, Sequence
from typing import Final

from raft_exporter.health.checks import ABOUT_WRITES
from raft_exporter.health.checks.leader import APPLY_STALLED, LEADER_UNRESPONSIVE
from raft_exporter.health.checks.members import COMMIT_STALLED
from raft_exporter.health.history.write_periods import Span, union
from raft_exporter.views.api_responses import Event
from raft_exporter.views.periods import Period

_ONE_SIDECAR: Final = {LEADER_UNRESPONSIVE.name, APPLY_STALLED.name, COMMIT_STALLED.name}
"""The outages that only the leader's sidecar has in stored events that lack ``blocks_writes``."""


def blocked(events: Mapping[str, Sequence[Event]], periods: Mapping[str, Sequence[Period]]) -> list[Span]:
    """Return when the cluster accepted no writes. ``events`` and ``periods`` are keyed by sidecar.

    An outage in the events of a single sidecar counts if its event has ``blocks_writes``, or if it is a
    problem that the other sidecars can't detect. Any other outage, and the time without a leader before an
    election, counts only while most sidecars report one at the same time.
    """
    certain, changes = [], []
    for reporter, own in events.items():
        stops = [period for period in periods[reporter] if period.raised.check in ABOUT_WRITES]
        stops = [period for period in stops if period.raised.blocks_writes is not False]
        elections = [(event.at - event.leaderless_for, event.at) for event in own if event.leaderless_for]
        certain += [
            period.span
            for period in stops
            if period.raised.blocks_writes or period.raised.check in _ONE_SIDECAR
        ]
        for start, end in union([period.span for period in stops] + elections):
            changes += [(start, 1), (end, -1)]
    count, began = 0, None
    for at, change in sorted(changes):
        count += change
        if 2 * count > len(events):
            began = at if began is None else began
        elif began is not None:
            certain.append((began, at))
            began = None
    return union(certain)
