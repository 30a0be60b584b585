"""What the servers of a cluster report about its members, in the same form for each system."""

from collections.abc import Sequence
from typing import Final, NamedTuple

NO_LEADER: Final = "the server reports that it has no leader"


class ListedServer(NamedTuple):
    """One member. ``healthy`` and the fields after it come from the autopilot, and are None without it."""

    name: str
    role: str
    address: str
    healthy: bool | None = None
    contact_seconds: float | None = None
    last_index: int | None = None
    version: str | None = None


class AutopilotState(NamedTuple):
    """The autopilot state: the members and the failure tolerance, as the autopilot reports them.

    If the autopilot has not reported them, ``fault`` says why. ``members`` then comes from one server's Raft
    configuration, or is empty.
    """

    members: Sequence[ListedServer] = ()
    failure_tolerance: int | None = None
    fault: str = ""
