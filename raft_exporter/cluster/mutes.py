"""Mutes: the overrides that another sidecar has, but that this sidecar has not accepted as its own.

Sidecars share overrides only if they have the same operators' token. Otherwise, a report just lists the muted
members. Such a mute silences the member's alerts here too, but does not change the state that is shown.
"""

from collections.abc import Collection, Iterable

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Report, ReportedOverride
from raft_exporter.cluster.override import IGNORE, Override


class Mute(Struct, frozen=True):
    """An override that was set at another sidecar. ``holder`` is the id of that sidecar's node."""

    holder: str
    override: ReportedOverride
    until: float
    """The time at which the mute expires. In the database, this is the number of seconds left."""
    finished: bool = False
    """The override is a maintenance whose restart is over, although the other sidecar still reports it."""

    @property
    def author(self) -> str:
        """The operator who set the override, or a placeholder if the report does not name one."""
        return self.override.author or "an operator"

    def as_override(self, now: float, wall: float) -> Override:
        """Return this mute from another sidecar as an override that silences alerts, but forces no state.

        ``wall`` is the Unix time that corresponds to ``now``.
        """
        return Override(
            set_at=self.override.set_at,
            node=self.holder,
            state=IGNORE,
            expires_at=wall + self.until - now,
            author=self.author,
            reason=self.override.reason,
            peer=self.override.peer,
            until_online=self.override.until_online,
        )


class Mutes:
    """The overrides that only other sidecars have, from their last reports. They mute alerts here too.

    Such a mute lasts until it expires, even if no further report arrives: the host of the sidecar that has
    the override may be powered off.
    """

    def __init__(self) -> None:
        self._mutes: list[Mute] = []

    def take(self, report: Report, members: Collection[str], now: float) -> None:
        """Replace the mutes of the sidecar that has sent a report."""
        if not (self._mutes or report.muted):
            return
        described = (
            {override.peer: override for override in report.assessment.overrides} if report.assessment else {}
        )
        finished = {mute.override for mute in self._mutes if mute.finished}
        self._mutes = [mute for mute in self._mutes if mute.holder != report.reporter and mute.until > now]
        for peer, seconds in dict(report.muted).items():
            if peer in members:
                override = described.get(peer) or ReportedOverride(peer, 0.0)
                self._mutes.append(
                    Mute(report.reporter, override, now - report.age + seconds, override in finished)
                )

    def active(self, now: float) -> list[Mute]:
        """Return the mutes that are in effect."""
        return [mute for mute in self._mutes if now < mute.until and not mute.finished]

    def finish(self, maintenances: Collection[tuple[str, float]]) -> None:
        """End the mutes that belong to finished maintenances.

        ``maintenances`` has a pair for each finished one: the member's id, and the time at which it was set.
        """
        self._mutes = [
            replace(mute, finished=True)
            if (mute.override.peer, mute.override.set_at) in maintenances
            else mute
            for mute in self._mutes
        ]

    def remember(self, peer: str, now: float) -> tuple[Mute, ...]:
        """Return the mutes of a member as they are stored, with the seconds left in ``until``."""
        return tuple(
            replace(mute, until=mute.until - now) for mute in self._mutes if mute.override.peer == peer
        )

    def restore(self, stored: Iterable[Mute], stored_at: float) -> None:
        """Restore the mutes (other sidecars' overrides) that were stored at the time ``stored_at``."""
        self._mutes = [replace(mute, until=stored_at + mute.until) for mute in stored]
