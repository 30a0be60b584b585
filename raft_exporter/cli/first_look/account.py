"""What the servers of a cluster report about its members, in the same form for each system."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple

NO_LEADER: Final = "the server reports that it has no leader"


class ListedServer(NamedTuple):
    """One member. The autopilot reports ``healthy`` and the fields after it, which are None without it."""

    name: str
    role: str
    address: str
    healthy: bool | None = None
    contact_seconds: float | None = None
    last_index: int | None = None
    version: str | None = None


class Account(NamedTuple):
    """The members of a cluster. ``fault`` says why the autopilot has not reported them.

    With a fault, the members are those of one server's Raft configuration, or there are none.
    """

    members: Sequence[ListedServer] = ()
    failure_tolerance: int | None = None
    fault: str = ""
