"""Overrides: an operator sets the state that is shown for a member, or mutes its alerts.

``storage`` keeps the overrides, and the sidecars exchange them in their reports. A maintenance is an override
that ends after one restart. Unlike elsewhere in ``cluster``, times are Unix times in seconds.
"""

from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.states import State

IGNORE: Final = "ignore"
"""The value of an override that only mutes: the detected state is shown, but the member raises no alert."""

FORCED: Final = (*(str(state) for state in State), IGNORE)
"""The possible values of an override."""

MAX_SECONDS: Final = 30 * 86400.0
DEFAULT_SECONDS: Final = 3600.0
MAX_TEXT: Final = 500
"""Maximum number of characters of a reason or an author."""


class Override(Struct, frozen=True, order=True, omit_defaults=True):
    """An operator's setting that mutes the alerts of one member, or forces the state that is shown for it.

    ``state`` is the forced state, ``ignore`` to only mute, or empty to clear the previous override. ``peer``
    is the member's id. ``set_at`` and ``expires_at`` are Unix times.

    If a member has several overrides, the fields decide in their order: the greatest ``set_at`` wins, then
    the greatest ``node``, and so on.
    """

    set_at: float
    node: str
    state: str
    expires_at: float
    author: str
    reason: str
    peer: str
    until_online: bool = False
    """The override is a maintenance: it ends when the member has been down and is online again."""
    ends_at: float | None = None
    """The Unix time at which this sidecar ends the override, if that differs from ``expires_at``.

    The times differ if the override was set on a host whose clock is ahead, or if this host's clock has
    jumped. The value is None if no correction is needed, and 0 once the override has ended. Reports to other
    sidecars never contain it.
    """

    @property
    def shared(self) -> Override:
        """The override without this sidecar's own ``ends_at``, so that it is equal at all sidecars."""
        return self if self.ends_at is None else replace(self, ends_at=None)

    @property
    def end(self) -> float:
        """The Unix time at which the override ends at this sidecar.

        That is ``expires_at``, unless ``ends_at`` corrects it for a wrong clock. The correction can shorten
        any override, but can extend only a maintenance.
        """
        if self.ends_at is None:
            return self.expires_at
        return self.ends_at if self.until_online else min(self.expires_at, self.ends_at)

    @property
    def cleared(self) -> bool:
        """Whether this entry is a tombstone, which only clears the member's previous override."""
        return not self.state

    def as_sent(self, wall: float) -> Override:
        """Return the override as this sidecar sends it in its report at the Unix time ``wall``.

        An active override is sent without ``ends_at``. One that has ended is sent as a tombstone: an entry
        with an empty ``state``. Otherwise, a sidecar whose clock is behind would take the override as still
        active.

        At the receiving sidecar, the tombstone replaces any older override of the member. If the receiver
        already has the override that the tombstone stands for, it keeps that override until it expires there.
        """
        return self.shared if self.is_active(wall) else replace(self.shared, state="", expires_at=self.set_at)

    def is_active(self, wall: float) -> bool:
        """Return whether the override is in effect at the Unix time ``wall``."""
        return bool(self.state) and wall < self.end
