"""What the other sidecars tell a sidecar that does not know its node, such as that of a new, sealed pod."""

from __future__ import annotations

from msgspec import Struct


class PresumedMember(Struct, frozen=True):
    """The member that the other sidecars expect on this host.

    It only labels and mutes the problems of this node. The sidecar still has no report, and no vote.
    """

    id: str = ""
    name: str = ""
    is_down: bool = False
    """The other sidecars report the member as down, so they notify about it."""
    is_muted: bool = False
    """It has an override that is not a maintenance."""
