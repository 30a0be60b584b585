"""Overrides: an operator sets the state that is shown for a member, or mutes its alerts.

Times are Unix times in seconds.
"""

from __future__ import annotations

from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.states import State

IGNORE: Final = "ignore"
"""Not a state: the detected state is shown, but the member raises no alert."""

FORCED: Final = (*(str(state) for state in State), IGNORE)
"""The possible values of an override."""

MAX_SECONDS: Final = 30 * 86400.0
DEFAULT_SECONDS: Final = 3600.0
MAX_TEXT: Final = 500
"""Maximum number of characters of a reason or an author."""


class Override(Struct, frozen=True, order=True, omit_defaults=True):
    """One override of one member.

    ``state`` is one of :data:`FORCED`, or empty to clear the previous override. The fields are in the order
    of precedence: the greatest ``set_at`` wins, then the greatest ``node``, and so on.
    """

    set_at: float
    node: str
    state: str
    expires_at: float
    author: str
    reason: str
    peer: str
    until_online: bool = False
    """It ends when the member was down and is online again."""
    ends_at: float | None = None
    """Another end, because a clock was wrong. 0 if it has ended. It is never sent."""

    @property
    def shared(self) -> Override:
        """The override as all sidecars have it."""
        return self if self.ends_at is None else replace(self, ends_at=None)

    @property
    def end(self) -> float:
        """When it ends, by the clock of this sidecar. Only a maintenance can end after ``expires_at``."""
        if self.ends_at is None:
            return self.expires_at
        return self.ends_at if self.until_online else min(self.expires_at, self.ends_at)

    @property
    def cleared(self) -> bool:
        """Whether it is a tombstone."""
        return not self.state

    def as_sent(self, wall: float) -> Override:
        """Return it for the other sidecars. Once it has ended, one with a slower clock must not start it.

        The tombstone replaces older overrides, but not this one where it is still active.
        """
        return self.shared if self.is_active(wall) else replace(self.shared, state="", expires_at=self.set_at)

    def is_active(self, wall: float) -> bool:
        """Return whether it is active at the Unix time ``wall``."""
        return bool(self.state) and wall < self.end
