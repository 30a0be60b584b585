"""What one sidecar sees at one moment. Each value is coarse, so that an observation rarely changes."""

from enum import StrEnum, auto
from typing import Final, NamedTuple

from raft_exporter.cluster.evidence import Sign


class Position(StrEnum):
    """The place of a member in the cluster."""

    VOTER = auto()
    NON_VOTER = auto()
    VACANT = auto()
    """A former voter that no new voter has replaced yet."""


class Sight(StrEnum):
    """What the failure detector shows about a member's server."""

    WELL = auto()
    UNKNOWN = auto()
    UNREACHABLE = auto()
    """It does not answer, but neither do most voters. So the observer may be the one that is cut off."""
    SUSPECT = auto()
    DOWN = auto()
    """Its host answers, and its server is stopped or sealed."""
    GONE = auto()
    """Its host does not answer."""
    FROZEN = auto()
    STALLED = auto()
    """Its process runs, but its main loop hangs."""
    RECOVERING = auto()


class Entries(StrEnum):
    """How a member's log follows the leader's."""

    KEEPS_UP = auto()
    UNKNOWN = auto()
    CATCHING_UP = auto()
    """It has returned or joined, and is still behind."""
    NOT_GROWING = auto()


class Crashes(StrEnum):
    """How often a member has gone offline, not counting rolling restarts."""

    RARELY = auto()
    DAILY = auto()
    OFTEN = auto()


class SeenMember(NamedTuple):
    """What one sidecar sees of one member."""

    seat: Position = Position.VOTER
    sight: Sight = Sight.WELL
    entries: Entries = Entries.KEEPS_UP
    cause: str = ""
    """The name of the cause for its ``sight`` or its ``entries``, if the evidence shows one."""
    refuses_probes: bool = False
    """New connections from this host to its Raft port fail."""
    crashes: Crashes = Crashes.RARELY
    has_sidecar: bool = True
    """Its sidecar has reported at some time."""
    abandoned: bool = False
    """The cluster was recovered without it."""


class Probe(StrEnum):
    """The result of the write probes through the observer's own server."""

    NONE = auto()
    """The probe is off, or proves nothing about writes."""
    QUICK = auto()
    SLOW = auto()
    WAITING = auto()
    """The last write has worked. The present one has taken over 2 s, and may still succeed."""
    LATE = auto()
    """Writes succeed, but only after their clients have given up."""
    FAILS = auto()


class Symptom(StrEnum):
    """Something that a sidecar sees at a server, and that is no ``Sign`` of the failure detector."""

    COMMITS = auto()
    """It has lately seen a commit."""
    SEALED = auto()
    NEEDS_KEYS = auto()
    """It is sealed, and waits for a person."""
    API_LOST = auto()
    """Its API does not answer its sidecar, or rejects the token."""
    NOT_FOLLOWING = auto()
    NOT_SERVING = auto()
    """It leads, and does not answer requests."""
    NOT_COMMITTING = auto()
    NOT_APPLYING = auto()
    SLOW_COMMITS = auto()
    FULL_DISK = auto()
    CANNOT_FORWARD = auto()
    """It can't forward requests to the leader, but may redirect them."""
    FAILED_IN_GOSSIP = auto()
    ABSENT_FROM_GOSSIP = auto()
    AT_LOOPBACK = auto()
    LOSES_PACKETS = auto()
    """Its host may be losing large packets, which makes healthy servers seem hung."""


class LocalFault(NamedTuple):
    """A fault that only this sidecar can see, such as an expiring token. It is due after ``wait`` seconds.

    With another ``attempt``, such as the next snapshot, the wait begins again.
    """

    check: str
    peer: str = ""
    cause: str = ""
    wait: float = 0.0
    attempt: float = 0.0


class ObservedSettings(NamedTuple):
    """The settings of a sidecar and its server on which a decision depends. Times are in seconds."""

    heartbeat_timeout: float = 1.0
    grace: float = 15.0
    """How long any member may be away without a notification."""
    restart_time: float = 0.0
    has_seal: bool = False
    disabled: frozenset[str] = frozenset()
    """The names of the checks that are turned off."""


type Condition = tuple[str, str]
"""Something that is true at some times: a topic, and the id of a member or an empty text."""
type SignAt = tuple[str, Sign | Symptom]
"""The id of a member, and what a sidecar sees at that member."""

UNNAMED: Final = "?"
"""Stands for a leader whose id no source shows."""


class SidecarObservation(NamedTuple):
    """All that one sidecar tells the others."""

    members: frozendict[str, SeenMember] = frozendict()
    """Empty if the sidecar does not know the members, or its server is not one of them."""
    hears: frozenset[str] = frozenset()
    """The members whose sidecars' observations arrive here."""
    leader: str | None = None
    """Empty if the server has no leader, and None if the sidecar can't tell."""
    term: int = 0
    probe: Probe = Probe.NONE
    signs: frozenset[SignAt] = frozenset()
    faults: frozenset[LocalFault] = frozenset()
    cannot_tell: frozenset[str] = frozenset()
    """The checks of local faults for which the sidecar lacks evidence at present."""
    why_blind: str = ""
    """The name of the cause, if the sidecar can't see a leader or a commit."""
    overridden: frozenset[str] = frozenset()
    in_maintenance: frozenset[str] = frozenset()
    settings: ObservedSettings = ObservedSettings()
    minutes: frozendict[Condition, int] = frozendict()
    """For how long each fault has lasted that may be older than the log."""
