"""The API responses about events, overrides and diagnostics. Server and client both use them."""

from collections.abc import Iterable
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.override import Override
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.storage.events import Entry
from raft_exporter.views.api_types import ClusterView
from raft_exporter.views.wording import sentence

MAX_EVENTS: Final = 1000
"""The maximum number of events in one response."""
NOT_USED: Final = "not used"
"""The text of a line of ``doctor`` about an optional feature that is not configured."""


class Fault(Struct, frozen=True):
    """The response to a request that has failed. ``error`` says why."""

    error: str


class Event(Entry, frozen=True, omit_defaults=True):
    """An entry of the event log, with a description for people."""

    text: str = ""

    @classmethod
    def of(cls, entry: Entry) -> Event:
        """Create the event for an entry."""
        facts = {name: getattr(entry, name) for name in entry.__struct_fields__}
        return cls(**facts, text=sentence(entry))


def named_events(entries: Iterable[Entry], view: ClusterView) -> tuple[Event, ...]:
    """Return the events with the present names. A sidecar can learn a name after a member's first events."""
    names = {member.id: member.name for member in view.members if member.name != member.id}
    return tuple(Event.of(replace(entry, name=names.get(entry.peer or "", entry.name))) for entry in entries)


class Events(Struct, frozen=True):
    """A part of the sidecar's event log, oldest first.

    ``latest`` is the number of the newest event in the whole log, or 0 if the log is empty.
    """

    entries: tuple[Event, ...]
    latest: int


class WritePeriods(Struct, frozen=True):
    """The periods in which writes to the cluster worked or were blocked, oldest first.

    For any time outside of these periods, the sidecar has no evidence.
    """

    periods: tuple[WritePeriod, ...]
    measured: tuple[WritePeriod, ...] = ()
    """Periods of working or blocked writes that were measured directly, and are more exact than ``periods``.

    They come from the write probes, or from the observer that is embedded in a Go service.
    """


class Uptime(Struct, frozen=True):
    """How long the sidecar has been running."""

    seconds: float


class ActiveOverride(Struct, frozen=True):
    """An operator's setting that mutes the alerts of the member ``peer``, or forces its shown ``state``.

    ``set_at`` and ``expires_at`` are Unix times in seconds.
    """

    peer: str
    state: str
    reason: str
    author: str
    set_at: float
    expires_at: float
    expires_in_seconds: float
    node: str
    until_online: bool | None = None
    """Whether the override is a maintenance, which also ends when the member is back.

    Null if the sidecar is too old to report this.
    """

    @classmethod
    def of(cls, override: Override, wall: float) -> ActiveOverride:
        """Create the response for an override at the Unix time ``wall``."""
        return cls(
            peer=override.peer,
            state=override.state,
            reason=override.reason,
            author=override.author,
            set_at=override.set_at,
            expires_at=override.expires_at,
            expires_in_seconds=max(override.expires_at - wall, 0.0),
            node=override.node,
            until_online=override.until_online,
        )


class ActiveOverrides(Struct, frozen=True, omit_defaults=True):
    """All overrides that are in effect. An override mutes a member's alerts, or forces its shown state."""

    overrides: tuple[ActiveOverride, ...]
    elsewhere: tuple[ActiveOverride, ...] = ()
    """The overrides that only another sidecar has. They mute their members here too.

    The field ``node`` of each one names that sidecar's node.
    """


class OverrideSet(Struct, frozen=True, omit_defaults=True):
    """The response after an override was set.

    The override is active. If ``stored`` is false, it is not in the database, and is lost when this sidecar
    restarts.
    """

    override: ActiveOverride
    stored: bool
    store_error: str = ""
    """Why the database can't be written. Empty if the override is stored, or if there is no database."""


class AcceptanceState(Struct, frozen=True):
    """The names of the members whose sidecars do not report the last acceptance of a loss of data."""

    lacking: tuple[str, ...]


class LossAccepted(Struct, frozen=True):
    """The response after a loss of data was accepted or announced."""

    until: float | None
    """The Unix time until which a loss is announced. Null without an announcement."""
    lacking: tuple[str, ...]
    """The names of the other members whose sidecars do not report the acceptance yet."""
    stored: bool
    store_error: str = ""
    found: bool = True
    """Whether the loss is announced, or was found here. Otherwise, only Prometheus can know of it."""


class OverrideCleared(Struct, frozen=True, omit_defaults=True):
    """The response after the override of the member ``peer`` was cleared.

    If ``stored`` is false, the database does not have this change, and the override can return when the
    sidecar restarts.
    """

    peer: str
    stored: bool
    store_error: str = ""


PLAIN_PORT: Final = "sidecar port"
"""The name of the check that notes a port without TLS."""


class Check(Struct, frozen=True):
    """One check of the sidecar's set-up, which ``doctor`` prints as one line.

    ``ok`` is null for an optional feature that is not used. ``hint`` says how to fix the fault, or how to add
    the feature.
    """

    name: str
    ok: bool | None
    text: str
    hint: str = ""


class TroubledServer(Struct, frozen=True):
    """A server whose log may show the cause of a problem. It runs on the sidecar's ``host``."""

    host: str
    command: str = ""
    """How the server's command line begins. Empty if the program is unknown."""
    container: str = ""
    """The usual name of the server's container in a pod."""


class WriteLoad(Struct, frozen=True):
    """The load on the cluster while writes are slow or fail. Rates are per second, and null if unknown."""

    entries: float | None = None
    """The Raft entries that the cluster adds at present."""
    usual_entries: float | None = None
    request: str = ""
    """The server's most frequent kind of request. Empty unless it leads, and its metrics show that."""
    requests: float = 0.0


class Checkup(Struct, frozen=True, omit_defaults=True):
    """The results of all checks of the sidecar's set-up, as ``doctor`` prints them.

    ``troubled`` names the server whose log may show the cause of a problem. It is missing while the server
    works, or if it is on another host.
    """

    checks: tuple[Check, ...]
    troubled: TroubledServer | None = None
    network: str = ""
    """A warning in one sentence if members answer far more slowly than usual. Otherwise, it is empty."""
    server: TroubledServer | None = None
    """Where to find the server's log, even while the server works. Missing if it is on another host."""
    load: WriteLoad | None = None
    """Missing while writes are quick, and while the cluster has no leader."""
