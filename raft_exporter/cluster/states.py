"""The states of a member, and the reasons for them.

The failure detector (``rules.py``) assigns one state and one reason to each member. docs/glossary.md explains
the states.
"""

from enum import StrEnum
from typing import Final

from msgspec import Struct

NEVER: Final = float("-inf")
"""The time of an event that has not happened. It is earlier than any other time."""


class State(StrEnum):
    """The state of a member."""

    UNKNOWN = "unknown"
    ONLINE = "online"
    SUSPECT = "suspect"
    STALLED = "stalled"
    ASYMMETRIC = "asymmetric"
    RECOVERING = "recovering"
    """The member was offline and answers again, but not yet for long enough to be online."""
    OFFLINE = "offline"


class Reason(StrEnum):
    """The reason for the state of a member. :data:`REASONS` explains each."""

    NO_EVIDENCE = "no_evidence"
    JOINED = "joined"
    RESTORED = "restored"
    ISOLATED = "isolated"
    FRESH = "fresh"
    INSTALLING_SNAPSHOT = "installing_snapshot"
    REFUSED = "refused"
    PROCESS_GONE = "process_gone"
    RECOVERING = "recovering"
    MAIN_LOOP_SILENT = "main_loop_silent"
    PROCESS_SILENT = "process_silent"
    BAD_ANSWER = "bad_answer"
    HEARD_BY_OTHERS = "heard_by_others"
    SILENT = "silent"
    SILENT_FOR_ALL = "silent_for_all"


DOWN: Final = {State.OFFLINE, State.STALLED, State.RECOVERING}
"""The states of a member that has failed, or has not recovered yet."""

REASONS: Final = {
    Reason.NO_EVIDENCE: "no data yet",
    Reason.JOINED: "joined the cluster recently",
    Reason.RESTORED: "state from before this sidecar restarted",
    Reason.ISOLATED: "the server beside this sidecar can't reach a majority of the voters",
    Reason.FRESH: "recent contact",
    Reason.INSTALLING_SNAPSHOT: "installing a snapshot",
    Reason.REFUSED: "the Raft port refuses connections",
    Reason.PROCESS_GONE: "its own sidecar reports that it is down",
    Reason.RECOVERING: "responding again, but not yet for long enough",
    Reason.MAIN_LOOP_SILENT: "the process answers, but its Raft main loop does not",
    Reason.PROCESS_SILENT: "the host answers, but the process does not",
    Reason.BAD_ANSWER: "another service answers at its address",
    Reason.HEARD_BY_OTHERS: "running, but unreachable from this node",
    Reason.SILENT: "no recent contact",
    Reason.SILENT_FOR_ALL: "unreachable from all nodes",
}
"""Explains a member's state in a sentence such as ``n2 is offline: the Raft port refuses connections``."""


class Detected(Struct, frozen=True):
    """The failure detector's result for one member: its state, the reason, and since when it has that state.

    ``since`` is in seconds of the sidecar's monotonic clock. Overrides do not change this result.
    """

    state: State
    reason: Reason
    since: float
    down: bool = False
    """The member went offline and has not been online since."""
    restored: bool = False
    """The state was loaded from the database at the start, and no evidence confirms or contradicts it yet."""

    @classmethod
    def unknown(cls, now: float) -> Detected:
        """Return the state of a member without evidence, valid from ``now``."""
        return cls(state=State.UNKNOWN, reason=Reason.NO_EVIDENCE, since=now)
