"""Replays recorded evidence, with the recorded thresholds or with others.

The replay uses the same cluster state and failure detector as the sidecar, with the recorded times.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Final

import msgspec
from msgspec import Struct

from raft_exporter.cluster.evidence import NodeIdentity
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Detected, State
from raft_exporter.cluster.thresholds import Policy, Thresholds
from raft_exporter.runtime.errors import StoreError
from raft_exporter.storage.evidence_log import Adopted, Began, Detection, Record, Restored, Took
from raft_exporter.views.api_types import MemberView
from raft_exporter.views.cluster_view import member_view

_KNOWN: Final = frozenset(State) - {State.UNKNOWN}


class Settings(Struct, frozen=True):
    """The values that a replay uses in place of the recorded ones.

    ``thresholds`` has the changed thresholds by name. ``heartbeat_timeout`` is in seconds, and None keeps the
    recorded HeartbeatTimeout.
    """

    thresholds: dict[str, float] = {}
    heartbeat_timeout: float | None = None

    def apply(self, heartbeat_timeout: float, policy: Policy) -> Thresholds:
        """Return the recorded thresholds with these changes."""
        changed = msgspec.structs.replace(policy, **self.thresholds)
        if self.heartbeat_timeout is not None:
            heartbeat_timeout = self.heartbeat_timeout
        return Thresholds.of(heartbeat_timeout, changed)


AS_RECORDED: Final = Settings()


class StateChange(Struct, frozen=True):
    """A change of one member's detected state during a replay.

    - ``at`` is the time on the replay's clock, and ``wall`` is the same moment as a Unix time.
    - ``before`` is None if the member has just joined. It is also None if the sidecar had restarted, and had
      loaded the member's state "offline" from its database.
    - ``after`` is None if the member has left the cluster.
    - ``silent_for`` is the number of seconds since the last contact, or None if there was no contact.
    """

    at: float
    wall: float
    peer: str
    before: Detected | None
    after: Detected | None
    silent_for: float | None


class Replay:
    """Feeds records to a cluster state and collects the changes of the detected states."""

    def __init__(self, settings: Settings = AS_RECORDED) -> None:
        self.thresholds: Thresholds | None = None
        """The thresholds with which the replay began. None until the first record has been replayed."""
        self.records = 0
        self.at = 0.0
        """The replay's time at the latest record, in seconds. It continues from one recording to the next."""
        self.ends: list[float] = []
        """The times of the replay at which one recording ended and the next one began."""
        self.policies: list[Thresholds] = []
        """The distinct thresholds with which the recordings began."""
        self._offset = 0.0
        self.changes: list[StateChange] = []
        self.members: dict[str, MemberView] = {}
        """Each member that has occurred, with its latest name, by id."""
        self.began = self.ended = 0.0
        """The Unix times of the first record, and of the last run of the failure detector."""
        self._settings = settings
        self._state: ClusterState | None = None
        self._restored: set[str] = set()

    def feed(self, record: Record) -> None:
        """Replay one record. Raise StoreError if a sidecar can't have recorded it."""
        try:
            self._feed(record)
        except (ArithmeticError, LookupError, TypeError, ValueError) as error:
            raise StoreError(
                f"expected evidence that a sidecar recorded, got something else: {error}"
            ) from error

    def _feed(self, record: Record) -> None:
        state = self._state
        if isinstance(record, Began):
            self._begin(record)
        elif state is None or record.at + self._offset < self.at:
            raise StoreError("expected evidence in chronological order, from the start of a recording")
        else:
            self._apply(record, state)
        self.at = record.at + self._offset
        self.records += 1

    def _begin(self, record: Began) -> None:
        thresholds = self._settings.apply(record.heartbeat_timeout, record.policy)
        if self._state is None:
            self.thresholds, self.began = thresholds, record.wall
        else:
            self.ends.append(self.at)
            self._offset = self.at + 1 - record.at
        if thresholds not in self.policies:
            self.policies.append(thresholds)
        self._state, self._restored = ClusterState(thresholds, record.static, record.at), set()
        self.ended = record.wall

    def name_of(self, peer: str) -> str:
        """Return the name of a member."""
        return self.members[peer].name if peer in self.members else peer

    def keep_last(self, seconds: float) -> None:
        """Keep only the members' state changes in the last ``seconds`` of the replay."""
        self.began = max(self.began, self.ended - seconds)
        self.changes = [each for each in self.changes if each.wall >= self.began]

    def _apply(self, record: Record, state: ClusterState) -> None:
        match record:
            case Took(at, evidence):
                if isinstance(evidence, NodeIdentity) and self._settings.heartbeat_timeout is not None:
                    evidence = msgspec.structs.replace(evidence, heartbeat_timeout=None)
                state.take(evidence, at)
            case Detection(at, wall):
                self._judge(state, at, wall)
            case Restored(at, memory, age):
                state.restore(memory, age, at)
            case Adopted(at, heartbeat_timeout, policy, static):
                state.adopt(self._settings.apply(heartbeat_timeout, policy), static, at)

    def _judge(self, state: ClusterState, at: float, wall: float) -> None:
        self.ended = wall
        for peer, member in state.members.items():
            if peer not in self.members or self.members[peer].name != state.name_of(peer):
                self.members[peer] = member_view(state, peer, state.name_of(peer), at, wall)
            if member.detected.restored and peer not in self._restored:
                self._restored.add(peer)
                age = member.contact_age(at)
                self.changes.append(StateChange(at + self._offset, wall, peer, None, member.detected, age))
        for each in state.detect(at):
            if each.before is None and each.after is not None and each.after.restored:
                continue  # the loop above has added the change of a restored member
            changed = state.members.get(each.peer)
            age = None if changed is None else changed.contact_age(at)
            self.changes.append(StateChange(at + self._offset, wall, each.peer, each.before, each.after, age))


def replay(records: Iterable[Record], settings: Settings = AS_RECORDED) -> Replay:
    """Replay all records."""
    result = Replay(settings)
    for record in records:
        result.feed(record)
    return result


@dataclass(slots=True)
class Summary:
    """Sums up the state changes of one member in a replay. Times are in seconds."""

    flips: int = 0
    """The number of state changes, without those from or to ``unknown``."""
    detected_after: list[float | None] = field(default_factory=list)
    """How long each detection of "offline" took, in seconds since the last contact with the member.

    An entry is None if there had been no contact.
    """
    offline_seconds: float = 0.0


def summaries(replayed: Replay) -> dict[str, Summary]:
    """Return a summary for each member."""
    found: dict[str, Summary] = {}
    offline_since: dict[str, float] = {}

    def offline_for(began: float, until: float) -> float:
        return min([until, *(end for end in replayed.ends if end >= began)]) - began

    for each in replayed.changes:
        summary = found.setdefault(each.peer, Summary())
        before, after = (detected and detected.state for detected in (each.before, each.after))
        if each.peer in offline_since:
            summary.offline_seconds += offline_for(offline_since.pop(each.peer), each.at)
        if after is State.OFFLINE:
            offline_since[each.peer] = each.at
            if before is not None:
                summary.detected_after.append(each.silent_for)
        summary.flips += before in _KNOWN and after in _KNOWN
    for peer, began in offline_since.items():
        found[peer].offline_seconds += offline_for(began, replayed.at)
    return found


class Changes(Struct, frozen=True):
    """The state change of one member at one time, with the ``recorded`` and with the ``other`` thresholds.

    A field is None if those thresholds caused no change at that time.
    """

    wall: float
    peer: str
    recorded: StateChange | None
    other: StateChange | None


def side_by_side(recorded: Replay, other: Replay) -> Iterator[Changes]:
    """Merge the changes of two replays of the same evidence, in the order of time."""
    left = {(each.at, each.peer): each for each in recorded.changes}
    right = {(each.at, each.peer): each for each in other.changes}
    for key in sorted(left.keys() | right.keys()):
        change = left.get(key) or right[key]
        yield Changes(change.wall, change.peer, left.get(key), right.get(key))
