"""Which member a sidecar belongs to, according to the other sidecars, while it does not know its node's id.

For example, the sealed server of a new pod does not report its id. The other sidecars then name the member
that they expect at that address (``sources/sidecars/introductions.py``).
"""

from msgspec import Struct


class PresumedMember(Struct, frozen=True):
    """The member that the other sidecars expect on this host.

    This sidecar uses the presumed member only to label and mute the alerts about its own node. The sidecar
    still has no report.
    """

    id: str = ""
    name: str = ""
    is_down: bool = False
    """The other sidecars report the member as down, so they notify about it."""
    is_muted: bool = False
    """The member has an override that is not a maintenance."""
