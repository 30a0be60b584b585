"""The part of the cluster state that is stored for the next start of the sidecar.

With it, a member that was offline is still offline after the sidecar restarts. ``ClusterState.remember``
creates these records, ``storage`` keeps them, and ``ClusterState.restore`` reads them.
"""

from collections.abc import Iterable
from typing import Final, Self

from msgspec import Struct

from raft_exporter.cluster.evidence import Server
from raft_exporter.cluster.mutes import Mute
from raft_exporter.cluster.states import Reason, State

MAX_AGE: Final = 3600.0
"""The age in seconds above which a stored state is ignored."""


class RememberedMember(Struct, frozen=True):
    """One member and its detected state, as stored. Times are ages in seconds at the moment of storing."""

    server: Server
    state: State
    reason: Reason
    state_for: float
    contact_age: float | None = None
    down: bool = False
    failures: tuple[float, ...] = ()
    """The ages of the last times at which the member went offline, for the detection of flapping."""
    flapping: bool = False
    mutes: tuple[Mute, ...] = ()
    host_name: str = ""
    is_replaced: bool = False
    port_answered: bool | None = None
    """Whether the member's Raft port has ever answered. None in a database of version 0.4.0 or older."""
    has_sidecar: bool = False
    leaderless_for: float | None = None
    """Only for the sidecar's own node: the seconds since it last had a leader. None before version 0.8.0."""
    had_stalled: bool = False
    """Whether the member's main loop had hung, and has not worked since."""

    @property
    def has_answered(self) -> bool:
        """Whether the member's Raft port has ever answered.

        An old database lacks ``port_answered``. Any stored contact then counts as an answer.
        """
        return self.contact_age is not None if self.port_answered is None else self.port_answered


class Memory(Struct, frozen=True):
    """The members as the sidecar of ``node`` knew them. ``node`` is None if it did not know its id."""

    node: str | None
    members: tuple[RememberedMember, ...]

    @classmethod
    def of_servers(cls, node: str, servers: Iterable[Server]) -> Self:
        """Return a memory that has only the members' ids and addresses."""
        return cls(
            node, tuple(RememberedMember(each, State.UNKNOWN, Reason.RESTORED, 0.0) for each in servers)
        )
