"""Merges the overrides from all sidecars, so that all end up with the same ones.

For each member, the latest override wins (a last-writer-wins register). So the order in which they arrive
does not matter. A cleared override stays as a tombstone. Times are Unix times in seconds, and much of this
module deals with clocks that are wrong or that jump.
"""

import math
from collections.abc import Collection, Iterable
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.override import MAX_SECONDS, Override

_TOMBSTONE_SECONDS: Final = MAX_SECONDS + 86400.0
"""Seconds for which an override, or the record of a cleared one (tombstone), is kept after it was set.

That is a day more than the longest duration of an override. So all older overrides of the same member have
expired by then, and can't take effect again.
"""

_MAX_AHEAD: Final = 86400.0
"""Sidecars refuse an override whose ``set_at`` is more than this many seconds ahead of their clock."""
_STEP: Final = 1.0
"""A jump or an error of the clock is ignored if it is at most this many seconds."""
_JUST_SET: Final = 60.0
"""The age in seconds up to which an override counts as just set.

This matters if a member's active override comes from a clock that is more than a day ahead. By its
``set_at``, that override would win over all new ones. So an override that was just set replaces it anyway.
"""


class Overrides:
    """The overrides of one cluster: the latest one of each member."""

    def __init__(self, entries: Iterable[Override] = ()) -> None:
        self._entries: dict[str, Override] = {}
        self._offset: float | None = None
        """The Unix time minus the monotonic time. A change shows that the clock has jumped."""
        self.merge(entries)

    def merge(self, entries: Iterable[Override], wall: float = math.inf) -> list[Override]:
        """Add overrides from another sidecar or from the database, and return those that were new.

        ``wall`` is the present Unix time. An override from a sidecar whose clock is ahead would last too long
        here, so it is limited to its intended duration. For example, an override for 1 hour from a clock that
        is 3 hours ahead ends 1 hour after ``wall``.
        """
        new: dict[str, Override] = {}
        for each in entries:
            if each.peer not in self._entries or _replaces(each, self._entries[each.peer], wall):
                seconds = each.expires_at - each.set_at
                too_long = seconds > 0 and each.end > wall + seconds + _STEP
                entry = replace(each, ends_at=wall + seconds) if too_long else each
                self._entries[each.peer] = new[each.peer] = entry
        return list(new.values())

    def advance(self, wall: float, monotonic: float, node: str) -> None:
        """Mark the overrides that have ended, and correct the others if the Unix time ``wall`` has jumped.

        If the clock jumps back by an hour, the end of each override moves back by an hour too, so that its
        remaining time stays the same. If the clock jumps ahead, most overrides keep their end, and so expire
        sooner. Two kinds keep their remaining time instead:

        - A maintenance that was started at this ``node``, because its operator relies on the reservation.
        - An override whose end this sidecar has already corrected for a wrong clock.
        """
        offset = wall - monotonic
        step = 0.0 if self._offset is None else offset - self._offset
        if self._offset is None or abs(step) > _STEP:
            self._offset = offset
        for peer, each in self._entries.items():
            if each.cleared or each.ends_at == 0:
                continue
            keeps_duration = each.ends_at is not None or (each.until_online and each.node == node)
            moves = step < -_STEP or (step > _STEP and keeps_duration)
            entry = replace(each, ends_at=each.end + step) if moves else each
            self._entries[peer] = entry if entry.is_active(wall) else replace(each, ends_at=0.0)

    def next_time(self, peer: str, wall: float) -> float:
        """Return ``set_at`` for a new override of ``peer``.

        The result is later than the ``set_at`` of the present override, even if that override came from a
        clock that is ahead. Otherwise, the new override would lose the merge.
        """
        present = self._entries.get(peer)
        if present is None or present.set_at > wall + _MAX_AHEAD:
            return wall
        return max(wall, present.set_at + 0.001)

    def active(self, wall: float) -> dict[str, Override]:
        """Return the overrides that are active at the Unix time ``wall``, by the member's id.

        Each ``expires_at`` is the override's end by the clock of this sidecar.
        """
        return {peer: as_it_applies(each) for peer, each in self._entries.items() if each.is_active(wall)}

    def entries(self) -> tuple[Override, ...]:
        """Return all overrides, including the tombstones that record a cleared one."""
        return tuple(self._entries[peer] for peer in sorted(self._entries))

    def drop(self, wall: float, members: Collection[str] | None) -> bool:
        """Remove old overrides and those of servers that are not in ``members`` (None: keep all).

        Return whether any was removed.
        """
        dropped = [
            peer
            for peer, each in self._entries.items()
            if wall - each.set_at > _TOMBSTONE_SECONDS or (members is not None and peer not in members)
        ]
        for peer in dropped:
            del self._entries[peer]
        return bool(dropped)


def as_it_applies(override: Override) -> Override:
    """Return an override whose ``expires_at`` is its end by the clock of this sidecar."""
    return replace(override, expires_at=override.end, ends_at=None) if override.ends_at else override.shared


def _replaces(new: Override, present: Override, wall: float) -> bool:
    """Return whether the override ``new`` wins over the ``present`` one of the same member."""
    if present.set_at > wall + _MAX_AHEAD >= new.set_at:
        # The present override comes from a clock that is so far ahead that the other sidecars refuse it. By
        # its ``set_at``, it would win over every new override. So let the new one win if the present one has
        # ended, or if the new one was just set.
        return not present.is_active(wall) or new.set_at > wall - _JUST_SET
    # Test for equality first. Otherwise, equal overrides would be ordered by ends_at, which is None.
    return new.shared != present.shared and new.shared > present.shared
