"""What one sidecar sees at one moment. Each value is coarse, so that an observation rarely changes."""

from enum import StrEnum, auto
from typing import Annotated, Final

from msgspec import Meta, Struct

from raft_exporter.cluster.limits import MAX_ENTRIES, Age, Count, Id, Name, Rows

MAX_CHANGES: Final = 600
"""The most changes that the log keeps of one process."""
MAX_STREAMS: Final = 100
"""The most processes whose observations the log keeps."""
MAX_AGE: Final = 1e9
"""The most seconds between two times of a stream. With that limit, each time can be shown as a date."""

Names = Annotated[frozenset[Name], Meta(max_length=MAX_ENTRIES)]
Time = Annotated[float, Meta(ge=-1e12, le=1e12)]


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
    LAGS = auto()
    """It stores entries, but is some seconds behind."""
    CATCHING_UP = auto()
    """It has returned or joined, and is still behind."""
    NOT_GROWING = auto()


class Crashes(StrEnum):
    """How often a member has gone offline, not counting rolling restarts."""

    RARELY = auto()
    DAILY = auto()
    OFTEN = auto()


class SeenMember(Struct, frozen=True, omit_defaults=True):
    """What one sidecar sees of one member."""

    seat: Position = Position.VOTER
    sight: Sight = Sight.WELL
    entries: Entries = Entries.KEEPS_UP
    cause: Name = ""
    """The name of the cause for its ``sight`` or its ``entries``, if the evidence shows one."""
    refuses_probes: bool = False
    """New connections from this host to its Raft port fail."""
    has_just_stopped: bool = False
    """Its process has ended in the last seconds. A quick restart may not change its ``sight``."""
    crashes: Crashes = Crashes.RARELY
    has_sidecar: bool = True
    """Its sidecar has reported at some time."""
    abandoned: bool = False
    """The cluster was recovered without it."""
    is_out_of_service: bool = False
    """An operator has given it a maintenance, or an override other than ``online``."""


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
    PROBE_REFUSED = auto()
    """The write probe is on, but can't tell, as when the server rejects its token."""
    PROBE_UNRECEIVED = auto()
    """Its write probe fails without reaching it."""
    LOSS_ACCEPTED = auto()
    """A person has accepted a loss of data in the last seconds, at any sidecar."""
    UNHEARD = auto()
    """Its sidecar has seen neither its main loop work nor a commit, since that sidecar started."""
    LEADER_LOST = auto()
    """Its source has named a leader before, and now can't tell whether there is one."""
    JUST_WOKEN = auto()
    """Its sidecar has just started, or was paused or isolated. What it sees may be from before."""
    FAILED_IN_GOSSIP = auto()
    ABSENT_FROM_GOSSIP = auto()
    AT_LOOPBACK = auto()
    LOSES_PACKETS = auto()
    """Its host may be losing large packets, which makes healthy servers seem hung."""


class LocalFault(Struct, frozen=True, order=True, omit_defaults=True):
    """A fault that only this sidecar can see, such as an expiring token. It is due after ``wait`` seconds.

    With another ``attempt``, such as the next snapshot, the wait begins again.
    """

    check: Id
    peer: Name = ""
    cause: Name = ""
    wait: Age = 0.0
    attempt: float = 0.0


class ObservedSettings(Struct, frozen=True, omit_defaults=True):
    """The settings of a sidecar and its server on which a decision depends. Times are in seconds."""

    election: Age = 5.5
    """How long a healthy cluster may need to elect a leader."""
    grace: Age = 15.0
    """How long any member may be away without a notification."""
    restart_time: Age = 0.0
    has_seal: bool = False
    disabled: Names = frozenset()
    """The names of the checks that are turned off."""


type Condition = tuple[str, str]
"""Something that is true at some times: a topic, and the id of a member or an empty text."""
SignAt = tuple[Name, Name]
"""The id of a member, and the ``Sign`` or ``Symptom`` that a sidecar sees at that member."""

UNNAMED: Final = "?"
"""Stands for a leader whose id no source shows."""


class SidecarObservation(Struct, frozen=True, omit_defaults=True):
    """All that one sidecar tells the others."""

    members: frozendict[Id, SeenMember] = frozendict()
    """Empty if the sidecar does not know the members, or its server is not one of them."""
    hears: Names = frozenset()
    """The members whose sidecars' observations arrive here."""
    leader: Name | None = None
    """Empty if the server has no leader, and None if the sidecar can't tell."""
    term: Count = 0
    probe: Probe = Probe.NONE
    signs: Annotated[frozenset[SignAt], Meta(max_length=MAX_ENTRIES)] = frozenset()
    faults: Annotated[frozenset[LocalFault], Meta(max_length=MAX_ENTRIES)] = frozenset()
    cannot_tell: Names = frozenset()
    """The checks of local faults for which the sidecar lacks evidence at present."""
    why_blind: Name = ""
    """The name of the cause, if the sidecar can't see a leader or a commit."""
    overridden: Names = frozenset()
    in_maintenance: Names = frozenset()
    settings: ObservedSettings = ObservedSettings()
    began: Rows[tuple[Name, str, Time]] = ()
    """The topic, the subject and the start of each fault that may be older than the log."""


class LogChange(Struct, frozen=True):
    """From the time ``at`` on, a sidecar has seen something else. None: it was paused, and saw nothing."""

    at: Time
    seen: SidecarObservation | None

    @property
    def entries(self) -> int:
        """The size of this change: the number of its member views, signs, faults and so on."""
        if (seen := self.seen) is None:
            return 1
        of_members = seen.members, seen.hears, seen.overridden, seen.in_maintenance
        others = seen.signs, seen.faults, seen.cannot_tell, seen.settings.disabled, seen.began
        return 1 + sum(map(len, (*of_members, *others)))


class StreamExcerpt(Struct, frozen=True, omit_defaults=True):
    """The latest changes that one ``process`` of the sidecar of a ``node`` has observed.

    The times are those of that process. It has confirmed its last change at the time ``until``, which was
    ``age`` seconds before the excerpt was made.
    """

    node: Id
    process: Count
    until: Time
    age: Annotated[float, Meta(ge=0, le=MAX_AGE)] = 0.0
    after: Time | None = None
    """The time of the last change that is left out. A reader that lacks it asks for the whole log."""
    changes: Annotated[tuple[LogChange, ...], Meta(max_length=MAX_CHANGES)] = ()


class LogExcerpt(Struct, frozen=True, omit_defaults=True):
    """The part of a sidecar's log that goes into a report, or into the database."""

    streams: Annotated[tuple[StreamExcerpt, ...], Meta(max_length=MAX_STREAMS)] = ()
    is_whole: bool = False
