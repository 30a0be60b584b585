"""What happened in an examination. All times are Unix times, and a span that continues ends at infinity."""

from collections import defaultdict
from dataclasses import dataclass, field
from enum import StrEnum
from math import inf

from lab.judges.belief import Heard
from lab.judges.blame import Blockade
from lab.timeline import Span
from lab.writer import WRITE_INTERVAL, WRITE_TIMEOUT, Write
from raft_exporter.demo.receiver import Notification

RESTART_TIME = 45.0
"""Seconds. By default, the examination sets this in place of the five minutes of the docs."""
SCRAPE_INTERVAL = 5
"""Seconds. The limits of the rules allow for this interval."""


class Rule(StrEnum):
    NO_FALSE_PAGE = "No false page"
    NEEDS_A_PERSON = "A notification needs a person"
    ONLY_ONCE = "One cause notifies once"
    NOT_AFTER_THE_REPAIR = "Nothing new after the repair"
    NOT_AFTER_THE_ALL_CLEAR = "Nothing comes again after its all-clear"
    OUR_RECEIVERS = "Our alerts reach only our receivers"
    NO_FALSE_REPORT = "No false report"
    RIGHT_BLAME = "The server at fault is named, and no other"
    TEXTS_AGREE = "No text contradicts the evidence"
    FAULT_IS_NAMED = "The fault is named"
    NO_SILENT_OUTAGE = "No silent outage"
    PAGE_FOLLOWS = "A page follows"
    PAGE_STAYS = "The page stays"
    LAST_MESSAGE_IS_TRUE = "What the pager last heard is true"
    TICKET_STAYS = "The ticket stays"
    OK_IS_TRUE = "Ok is true"
    TOLERANCE_IS_TRUE = "The failure tolerance is true"
    SAFE_IS_SAFE = "Safe is safe"
    ADVICE_WORKS = "The advice works"
    EVERYTHING_ENDS = "Everything ends"
    NUMBERS_ARE_TRUE = "A number is true, or NaN"


@dataclass
class Step(Span):
    """A step. ``tolerance`` is the smallest failure tolerance that its cluster has without a fault."""

    routine: bool = True
    tolerance: int = 1
    splits: bool = False
    """It starts a second cluster."""


@dataclass
class Alert(Span):
    """An alert in Alertmanager, and the time at which the receiver was ``notified``."""

    severity: str = "warning"
    peer: str = ""
    """The id of its member. Several are separated by commas."""
    member: str = ""
    """The name of the server with the id ``peer``."""
    summary: str = ""
    description: str = ""
    notified: float = inf
    is_resumed: bool = False
    """The receiver has not heard of the end of an equal alert, so it has got no message about this one."""
    latest_text: str = ""
    """Its present summary and description. A repeated notification has them."""


@dataclass
class Message:
    """A notification that the receiver got about firing alerts."""

    at: float
    receiver: str
    alert: str


@dataclass
class Promise(Span):
    """The operator did what raft-exporter allowed or advised. Writes must resume within ``limit`` seconds."""

    rule: Rule = Rule.SAFE_IS_SAFE
    limit: float = 0.0


@dataclass
class Readback:
    """The ``values`` of keys after an advice, and the ``writes`` that were acknowledged before the fault."""

    at: float
    writes: list[Write]
    values: dict[str, int]
    announced: float = 0
    """The number of writes that the advice said can be lost."""


@dataclass
class Replication:
    """One reading of the Raft logs of the ``members``."""

    at: float
    members: set[str]
    missing: set[str]
    """The members that store no entries."""
    catching_up: set[str]
    """The servers that have just started, or receive a snapshot."""
    removed: set[str] = field(default_factory=set)
    """The missing members that are not in the leader's configuration."""


@dataclass
class Poll:
    """The health status of each sidecar that answered, by the name of its server."""

    began: float
    ended: float
    statuses: dict[str, str]


@dataclass
class RestartAnswer:
    """What the sidecar of ``asked`` says about a restart of ``about``. A yes has no ``reasons``."""

    at: float
    asked: str
    about: str
    reasons: str


@dataclass
class History:
    writes: list[Write] = field(default_factory=list)
    """In the order of their ends."""
    idle: list[Span] = field(default_factory=list)
    """The times before a fault in which the writer had already stopped. They are no part of its pause."""
    without_clients: list[Span] = field(default_factory=list)
    """The whole times in which the writer was stopped. If no log grows then, that shows no fault."""
    steps: list[Step] = field(default_factory=list)
    alerts: list[Alert] = field(default_factory=list)
    messages: list[Message] = field(default_factory=list)
    notifications: list[Notification] = field(default_factory=list)
    """The calls of the webhooks, as they arrived."""
    heard: list[Heard] = field(default_factory=list)
    """Each alert in each notification, firing or resolved, with its texts."""
    leaders: list[Span] = field(default_factory=list)
    """Each moment at which most servers began to name another leader."""
    promises: list[Promise] = field(default_factory=list)
    readbacks: list[Readback] = field(default_factory=list)
    absences: list[Span] = field(default_factory=list)
    """The times in which the examination stopped or impaired a server."""
    crashes: list[Span] = field(default_factory=list)
    """Each kill of a server that crashes several times in one absence."""
    deaths: list[Span] = field(default_factory=list)
    """The absences in which a server's process did not run, as far as that is known."""
    broken_links: list[Span] = field(default_factory=list)
    """The times in which two followers could not reach each other, and so could not elect each other."""
    unreachable: list[Span] = field(default_factory=list)
    """The times in which one other server could not connect to a server. A ticket may name it."""
    blockades: list[Blockade] = field(default_factory=list)
    """The times in which firewalls broke links, with the hosts that are at fault."""
    lost_stores: list[Span] = field(default_factory=list)
    """When a sidecar was restarted without its database."""
    stopped_sidecars: list[Span] = field(default_factory=list)
    """The times in which a sidecar was stopped as a further fault."""
    lone_sidecars: list[Span] = field(default_factory=list)
    """The times in which only this server had a sidecar, and Prometheus had no other target."""
    unnoticed_repairs: list[Span] = field(default_factory=list)
    """The first seconds of working writes after an outage, if a known limit keeps them from the sidecars."""
    revoked_tokens: list[Span] = field(default_factory=list)
    """The times in which a sidecar's token was revoked as a further fault."""
    maintenances: list[Span] = field(default_factory=list)
    """The times in which a server may be away without a page."""
    faults: list[Span] = field(default_factory=list)
    """The faults that must cause a notification."""
    refusals: list[Span] = field(default_factory=list)
    """The times in which ``safe-to-restart`` gave no yes."""
    restart_answers: list[RestartAnswer] = field(default_factory=list)
    bad_advice: list[Span] = field(default_factory=list)
    """The advice that could not be followed."""
    untrue: list[Span] = field(default_factory=list)
    """The numbers of the sidecars that contradicted the servers."""
    rests: list[Span] = field(default_factory=list)
    """The times in which the cluster was healthy, and the examination waited for the end of the alerts."""
    opinions: list[tuple[float, frozenset[str]]] = field(default_factory=list)
    """The servers that most sidecars reported as online, every few seconds."""
    blames: list[Span] = field(default_factory=list)
    """Each moment at which most sidecars reported a server as stalled or offline."""
    contradictions: list[Span] = field(default_factory=list)
    """Each moment at which a text of a sidecar contradicted the rest of its answer."""
    denials: list[Span] = field(default_factory=list)
    """Each moment at which the sidecar of a server said that no writes are possible."""
    unnamed: list[Span] = field(default_factory=list)
    """The faults whose health check most sidecars did not report."""
    polls: list[Poll] = field(default_factory=list)
    replication: list[Replication] = field(default_factory=list)
    uninitialized: list[Span] = field(default_factory=list)
    """The times in which no server had the data of a cluster."""
    beside_tickets: list[Span] = field(default_factory=list)
    """The times of routine work in which a server has an open ticket."""
    restart_time: float = RESTART_TIME
    scrape_interval: float = SCRAPE_INTERVAL

    def step_at(self, time):
        """Return the last step that began before this time. It includes the wait after it."""
        return next((each for each in reversed(self.steps) if each.began <= time), Step("start", -inf))

    def messages_of(self, step):
        """Return the notifications of a step, and of the wait after it."""
        return [each for each in self.messages if self.step_at(each.at) is step]

    @property
    def longer_wait(self):
        """Seconds that the restart time adds to the limits of the rules. They allow for the default one."""
        return max(self.restart_time - RESTART_TIME, 0.0)

    @property
    def longer_scrape(self):
        """Seconds that the scrape interval adds to the limits for the start and the end of an alert."""
        return max(self.scrape_interval - SCRAPE_INTERVAL, 0.0)

    def writes_since(self, time):
        """Return the writes that began after this time."""
        writes = self.writes
        first = len(writes)
        while first and writes[first - 1].ended >= time:
            first -= 1
        return [each for each in writes[first:] if each.began >= time]

    def blocked(self):
        """Return the times between acknowledged writes in which a write failed."""
        return _gaps("", self.writes)

    def failures(self):
        """Return the same as :meth:`blocked` for each server by itself."""
        by_server = defaultdict(list)
        for write in self.writes:
            by_server[write.name].append(write)
        return [gap for name, writes in by_server.items() for gap in _gaps(name, writes)]

    def wait_for_write(self, since):
        """Return whether a write was acknowledged since that time, and for how long writes failed before.

        Only the time of the writer's attempts counts, so a machine that pauses adds nothing.
        """
        failing = defaultdict(float)
        for write in self.writes_since(since):
            if write.acknowledged:
                return True, max(failing.values(), default=0.0)
            failing[write.name] += min(write.ended - write.began, WRITE_TIMEOUT) + WRITE_INTERVAL
        return False, max(failing.values(), default=0.0)


def _gaps(name, writes):
    """A write that is slow, but acknowledged, also ends a gap."""
    gaps, last, failed = [], None, False
    for write in writes:
        last = write.began if last is None else last
        if write.acknowledged:
            if failed or write.ended - max(write.began, last) > WRITE_TIMEOUT / 2:
                gaps.append(Span(name, last, write.ended))
            last = write.ended
        failed = not write.acknowledged
    if failed:
        gaps.append(Span(name, last, writes[-1].ended))
    return gaps
