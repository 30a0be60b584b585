"""The event log: changes of members, leaders, problems and overrides, and starts of the sidecar.

``event_recorder.py`` adds the events, the API and the status page show them, and the database stores them.
"""

import math
import re
from collections import deque
from collections.abc import Iterable
from enum import StrEnum
from typing import Final, Self

import msgspec
from msgspec import Struct

from raft_exporter.cluster.facts import MemberEvidence
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.states import NEVER, Reason, State
from raft_exporter.health.problems.problem import OpenedAlert

_KIND: Final = re.compile(r"[a-z0-9_]{1,64}")


class EntryKind(StrEnum):
    """The kind of an event. A later release may add kinds, so a reader must accept unknown ones."""

    # Add no kind while 0.11.0 is the last release: its commands and its database refuse an unknown one.

    STARTED = "started"
    """The sidecar started."""
    STATE = "state"
    """The state of a member changed."""
    JOINED = "joined"
    LEFT = "left"
    ISOLATED = "isolated"
    """This node no longer reaches a majority of the voters."""
    REJOINED = "rejoined"
    """This node reaches a majority again."""
    CHECK_RAISED = "check_raised"
    """A health check became active."""
    CHECK_CLEARED = "check_cleared"
    """A health check is no longer active."""
    OVERRIDE_SET = "override_set"
    """An override was set. Or a person has accepted a loss of data: the event then has only a ``summary``."""
    OVERRIDE_CLEARED = "override_cleared"
    OVERRIDE_EXPIRED = "override_expired"

    @classmethod
    def _missing_(cls, value: object) -> Self | None:
        """Return a kind of a later release. It keeps its text, but is no member of this enumeration."""
        if not isinstance(value, str) or not _KIND.fullmatch(value):
            return None
        kind = str.__new__(cls, value)
        kind._name_, kind._value_ = value.upper(), value
        return kind

    @property
    def is_known(self) -> bool:
        """Whether this release knows what an event of this kind means."""
        return self.name in EntryKind.__members__


class LastState(Struct, frozen=True):
    """The detected state of a member when the sidecar stopped, and for how many ``seconds`` it had lasted."""

    peer: str
    state: State
    seconds: float


class LastRun(Struct, frozen=True):
    """The end of the sidecar's previous run: the last Unix time of which it has a record, and the members."""

    until: float
    members: tuple[LastState, ...]


class Entry(Struct, frozen=True, omit_defaults=True):
    """One entry of the sidecar's event log, at the Unix time ``at``.

    If a member's state has changed, ``evidence`` has what the sidecar knew about it then. Its times are ages
    in seconds.
    """

    id: int
    at: float
    kind: EntryKind
    peer: str | None = None
    before: State | None = None
    after: State | None = None
    reason: Reason | None = None
    before_for: float | None = None
    """How long the member was in the state ``before``, or how long a solved problem lasted, in seconds."""
    override: Override | None = None
    evidence: dict[str, bool | int | float] = {}
    name: str | None = None
    """The name of the member, if it differs from its id."""
    check: str | None = None
    """The name of the health check."""
    summary: str | None = None
    """The summary of the health check."""
    leads: bool = False
    """Whether the event says that the member is the new leader. Such an event has the ``kind`` ``state``."""
    leaderless_for: float | None = None
    """For a new leader: the seconds for which this node had no working leader before it."""
    replaced_by: str | None = None
    """For a problem that has turned into another problem instead of being solved: the new health check.

    The value is ``override`` if an override has muted the problem, and its members still fail.
    """
    blocks_writes: bool | None = None
    """For a problem that has begun: whether the sidecars agree that it blocks writes.

    Null if too few sidecars detect the problem to decide that.
    """
    alerted_for: float | None = None
    """For a problem that has ended: how many seconds before its end it began to alert. Null if it did not."""
    sealed: bool = False
    """Whether the event says that the member's server is sealed. Such an event has the ``kind`` ``state``."""
    address: str | None = None
    """For a member whose Raft address has changed: the new address. The event has the ``kind`` ``state``."""
    alerts: tuple[OpenedAlert, ...] = ()
    """For a problem that has ended: each alert that it got, oldest first."""
    last_run: LastRun | None = None
    """For the start of the sidecar: how its previous run ended, if the database has that."""
    new_pod: bool = False
    """For the start of the sidecar: whether it is the first one in its Kubernetes pod."""


class EventLog:
    """The latest events, at most ``limit``. Their numbers continue after a restart."""

    def __init__(self, limit: int) -> None:
        self._entries: deque[Entry] = deque(maxlen=limit)
        self._next = 1

    @property
    def first_id(self) -> int:
        """The number of the oldest event in memory, or else of the next one."""
        return self._entries[0].id if self._entries else self._next

    def restore(self, entries: Iterable[Entry]) -> None:
        """Add the events from the database, oldest first.

        If the database was loaded late, this log can already have new events. The stored events are then left
        out. In both cases, the next event gets a higher id than all stored ones.
        """
        late = bool(self._entries)
        for entry in entries:
            if not late:
                self._entries.append(entry)
            self._next = max(self._next, entry.id + 1)

    def add(self, entry: Entry) -> Entry:
        """Add an event and return it with its number."""
        entry = msgspec.structs.replace(entry, id=self._next)
        self._next += 1
        self._entries.append(entry)
        return entry

    def after(
        self, last_id: int, limit: int, peer: str | None = None, before: float = math.inf
    ) -> list[Entry]:
        """Return the latest ``limit`` events with an id between ``last_id`` and ``before``, oldest first."""
        found: list[Entry] = []
        for entry in reversed(self._entries):
            if entry.id <= last_id or len(found) == limit:
                break
            if entry.id < before and peer in {None, entry.peer}:
                found.append(entry)
        found.reverse()
        return found


def evidence_ages(evidence: MemberEvidence, now: float) -> dict[str, bool | int | float]:
    """Return a member's evidence for an event: times become ages at ``now``, and ``NEVER`` is left out."""
    fields: dict[str, bool | int | float] = {}
    for name in evidence.__struct_fields__:
        value = getattr(evidence, name)
        if not name.endswith(("_at", "_since", "_until")):
            fields[name] = value
        elif value != NEVER:
            fields[name] = round(now - value, 6)
    return fields
