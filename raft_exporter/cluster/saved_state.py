"""The part of the cluster state that is stored for the next start of the sidecar."""

from __future__ import annotations

from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Server
from raft_exporter.cluster.mutes import Mute
from raft_exporter.cluster.states import Reason, State

MAX_AGE: Final = 3600.0
"""Seconds: an older memory is not used."""


class RememberedMember(Struct, frozen=True):
    """One member and its detected state. Times are ages in seconds."""

    server: Server
    state: State
    reason: Reason
    state_for: float
    contact_age: float | None = None
    down: bool = False
    failures: tuple[float, ...] = ()
    """When it went offline lately."""
    flapping: bool = False
    mutes: tuple[Mute, ...] = ()
    host_name: str = ""
    is_replaced: bool = False
    port_answered: bool | None = None
    """None in a database of version 0.4.0 or older."""
    has_sidecar: bool = False
    leaderless_for: float | None = None
    """For the sidecar's own node: since when it has had no leader. None before version 0.8.0."""

    @property
    def has_answered(self) -> bool:
        """Whether its Raft port has answered. Without ``port_answered``, any contact counts."""
        return self.contact_age is not None if self.port_answered is None else self.port_answered


class Memory(Struct, frozen=True):
    """The members as the sidecar of ``node`` knew them. ``node`` is None if it did not know its id."""

    node: str | None
    members: tuple[RememberedMember, ...]
