"""What is known about a member. The evidence comes from the sources, and the rules use only the facts."""

from __future__ import annotations

from enum import Enum, auto
from functools import cached_property

from msgspec import Struct

from raft_exporter.cluster.states import NEVER, Detected, Reason, State
from raft_exporter.cluster.thresholds import Thresholds


class MemberEvidence(Struct):
    """The evidence about one member. Times are in seconds of the observed clock, or :data:`NEVER`."""

    armed_at: float
    """Start of the time without contact: the member became known, was reset, or isolation ended."""
    grace_until: float = NEVER
    """Until when a new member is unknown if there was no contact yet."""
    heartbeat_at: float = NEVER
    """The last heartbeat: a follower answered this node, or the leader contacted this node."""
    heartbeats_expected: bool = True
    """The source would report a later heartbeat, so missing heartbeats count against the member."""
    status_at: float = NEVER
    """The last status of this node. Other members have none."""
    process_at: float = NEVER
    """The last answered TLS or TCP probe. It proves that the process is up, but not its main loop."""
    main_loop_at: float = NEVER
    """The last answered Raft probe. It proves that the main loop runs."""
    opaque_at: float = NEVER
    """When a process last closed a probe without an answer, as at a port that needs a server's key."""
    vouched_at: float = NEVER
    """The last such time at which other evidence showed that this process is the member."""
    contact_at: float = NEVER
    """The last direct contact of any kind, even if its evidence was reset later."""
    host_at: float = NEVER
    """The last answer of the member's host to a probe of its Raft port."""
    sidecar_host_at: float = NEVER
    """The last answer of the member's host to a request to its sidecar."""
    sidecar_host_since: float = NEVER
    """The first of these answers without a gap."""
    asked_at: float = NEVER
    """When the unanswered probe was sent."""
    asks_main_loop: bool = True
    """The unanswered probe is a Raft probe."""
    main_loop_stopped: bool = False
    """Its telemetry continues without a sign of the main loop. Only its own sidecar knows this."""
    stalled_since: float = NEVER
    """Since when its main loop hangs. Only proof ends that: see ``Member._end_stall``."""
    unanswered: int = 0
    """Probes in a row that timed out."""
    bad_answers: int = 0
    """Probes in a row with an answer that is not from this member."""
    refusals: int = 0
    """Refused probes since the last contact."""
    first_refusal_at: float = NEVER
    last_refusal_at: float = NEVER
    path_proven: bool = False
    """A probe reached this member before, and no later heartbeat contradicted a refusal."""
    installing_snapshot: bool = False
    """The member reports that it installs a snapshot."""
    run_first_at: float = NEVER
    """The first of the contacts in a row, without a failure or a gap. :data:`NEVER` after a failure."""
    run_last_at: float = NEVER
    isolated: bool = False
    """This node reaches no majority of the voters."""
    reported_at: float = NEVER
    """The last contact that a credible report of another sidecar contained."""
    reported_since: float = NEVER
    """Since when other sidecars have had contact without a gap."""
    reported_main_loop_at: float = NEVER
    """The last answered Raft probe that a credible report contained."""
    reported_host_at: float = NEVER
    """The last answer of the member's host that a credible report contained."""
    reported_unanswered_at: float = NEVER
    """When another sidecar last reported that it does not answer, although its host does."""
    reported_closed_at: float = NEVER
    """When its own sidecar last reported that its Raft port is closed."""
    reported_stalled: bool = False
    """Another sidecar reports that it has been stalled for some time."""
    unwatched_at: float = NEVER
    """When it was last stalled, and no sidecar was in a position to hear its process."""
    silent_reporters: int = 0
    """Credible reporters without contact to the member. The member's own sidecar does not count."""
    reporters_needed: int = 1
    """The number of such reporters that confirms a failure in full."""
    portless: bool = False
    """Its Raft address has no port, so this sidecar can't probe it. Only then, the following fields count."""
    awaited_since: float = NEVER
    """Since when this node leads, and would know of an answer to its heartbeats."""
    disconnected_at: float = NEVER
    """When the process of this node closed the connection to its sidecar. Other members have none."""
    reported_missing: bool = False
    """A credible reporter should have contact with it, and has none."""

    @property
    def is_own_port(self) -> bool:
        """Whether the probed port is known to be that of the member, so that a refusal is reliable."""
        return self.path_proven or self.vouched_at > NEVER


class PortState(Enum):
    """What the Raft port of a member does."""

    UNKNOWN = auto()
    """It does not refuse connections. It can be open, or out of reach."""
    REFUSES = auto()
    """It refused a connection. This can be a restart."""
    CLOSED = auto()
    """It refuses all connections."""


class Contact(Enum):
    """Who has had contact with the process of a member lately."""

    NONE = auto()
    OTHERS = auto()
    """Only other sidecars. Their reports do not count on an isolated node."""
    HERE = auto()


class Facts:
    """The facts about one member at the observed time ``now``. ``previous`` is the last result.

    Each fact is derived from the evidence alone, with its own times. A source that has gone silent proves
    nothing: a missing answer counts only after a question.
    """

    def __init__(
        self, evidence: MemberEvidence, thresholds: Thresholds, previous: Detected, now: float
    ) -> None:
        self.evidence = evidence
        self.previous = previous
        self._limits = thresholds
        self._now = now

    @cached_property
    def is_starting(self) -> bool:
        """It joined a short time ago, and has never answered."""
        return self._contact_at == NEVER and self._now < self.evidence.grace_until

    @cached_property
    def port(self) -> PortState:
        """Whether its Raft port is closed.

        A refusal is newer than any contact, because a contact resets the refusals. If no probe ever reached
        the member, its address can be wrong. Then a recent heartbeat counts more.
        """
        e, t = self.evidence, self._limits
        silent = self._now - max(self._heard_at, e.reported_at) >= t.suspect_after
        if not e.refusals or not (e.is_own_port or silent):
            return PortState.UNKNOWN
        span = e.last_refusal_at - e.first_refusal_at
        confirmed = e.refusals > 1 and span >= t.refusal_span
        # A contact up to half a refusal_span after the refusal does not contradict it.
        stale = self._now - e.last_refusal_at >= t.suspect_after + t.refusal_span / 2
        if stale and (not confirmed or e.isolated or max(e.reported_at, e.armed_at) > e.last_refusal_at):
            return PortState.UNKNOWN  # while isolated or paused, it does not notice that the member returned
        return PortState.CLOSED if confirmed else PortState.REFUSES

    @cached_property
    def is_reported_closed(self) -> bool:
        """After our last contact, its own sidecar reported a closed Raft port, and our probes fail, too."""
        e = self.evidence
        failed = e.refusals or e.unanswered or e.bad_answers
        return bool(failed) and e.reported_closed_at > self._contact_at

    @cached_property
    def is_disconnected(self) -> bool:
        """It is this node, its process has closed the connection, and no sidecar has had contact since."""
        return self.evidence.disconnected_at > self.evidence.reported_at

    @cached_property
    def is_gone(self) -> bool:
        """It has no port, its own sidecar has lost the connection to its process, and no sidecar hears it.

        A service can also stop only its observer. Then the heartbeats go on for longer than in a shutdown.
        """
        e, t = self.evidence, self._limits
        if not e.portless or self.is_heard:
            return False
        has_ended = e.reported_at < e.disconnected_at + t.alone_after and e.disconnected_at > NEVER
        return e.reported_closed_at > NEVER or (has_ended and self._contact_age_of_all >= self._report_valid)

    @cached_property
    def contact(self) -> Contact:
        """Who has had contact with its process within ``suspect_after``."""
        if self._now - self._contact_at < self._limits.suspect_after:
            return Contact.HERE
        heard = self._now - self.evidence.reported_at < self._report_valid
        return Contact.OTHERS if heard and not self.evidence.isolated else Contact.NONE

    @cached_property
    def is_heard(self) -> bool:
        """Any sidecar has had contact with its process lately."""
        is_reported = self._now - self.evidence.reported_at < self._report_valid
        return is_reported or self._now - self._contact_at < self._limits.suspect_after

    @cached_property
    def is_heard_by_others(self) -> bool:
        """It has no port, other sidecars have contact with it, and none misses it."""
        e = self.evidence
        is_missed = self.is_missed or e.reported_missing
        return e.portless and self.contact is Contact.OTHERS and not is_missed

    @cached_property
    def has_recovered(self) -> bool:
        """After it was offline, it has answered for long enough."""
        e, t = self.evidence, self._limits
        if not self.must_recover:
            return True
        if self.contact is Contact.OTHERS:
            return e.reported_at - e.reported_since >= t.rise_span
        return NEVER < e.run_first_at <= e.run_last_at - t.rise_span

    @cached_property
    def must_recover(self) -> bool:
        """It was offline, and has not been online since.

        It is exempt if it has rejected our probes for ``rise_span``, as with TLS before its sidecar starts.
        """
        before = self.previous
        was_opaque = (before.state, before.reason) == (State.UNKNOWN, Reason.BAD_ANSWER)
        return before.down and not (was_opaque and self._now - before.since >= self._limits.rise_span)

    @cached_property
    def hangs(self) -> bool:
        """A probe of any sidecar reached its host, and no sidecar gets an answer from its port.

        If other sidecars get answers, the connection of this sidecar waits for a lost packet instead. A
        stalled member stays stalled until a probe is answered: a new connection may still wait for its first
        packet.

        Without a port, it hangs if its process stays connected to its own sidecar, and no sidecar hears it.
        """
        e, t = self.evidence, self._limits
        if e.portless:
            is_connected = e.status_at > NEVER and self._contact_age_of_all >= self._report_valid
            return not self.is_heard and (is_connected or e.reported_unanswered_at > NEVER)
        answered_at = max(e.main_loop_at, e.process_at, e.opaque_at, e.reported_main_loop_at)
        if self.previous.state is State.STALLED:
            return self._now - answered_at >= t.suspect_after
        silence = self._now - max(answered_at, e.armed_at)
        # The report of another sidecar decides only when the member would count as offline.
        reported = silence >= t.gone_after and e.reported_unanswered_at > answered_at
        return silence >= t.suspect_after and (reported or probe_unanswered(e, t))

    @cached_property
    def main_loop_hangs(self) -> bool:
        """Its main loop answers no probe, or its telemetry shows that it hangs, or it has not worked since.

        The last case matters when the source of the evidence fails too. For example, the API of a server
        with a hung disk stops answering after a few minutes, while its Raft port still accepts connections.
        """
        e = self.evidence
        answered_at = max(e.main_loop_at, e.reported_main_loop_at)
        is_shown = e.main_loop_stopped or e.stalled_since > NEVER
        stopped = is_shown and NEVER < answered_at <= self._now - self._limits.suspect_after
        return stopped or (self.hangs and e.asks_main_loop)

    @cached_property
    def host_answers(self) -> bool:
        """Any sidecar has had an answer of its host lately. Without a port, its own sidecar shows a hang."""
        is_reported = self.evidence.portless and self.hangs
        return is_reported or self._now - self._host_at < self._limits.host_fresh

    @cached_property
    def is_frozen_for_long(self) -> bool:
        """It has hung for so long that it counts as offline."""
        return self.previous.state is State.OFFLINE or self._contact_age_of_all >= self._limits.stall_after

    @cached_property
    def is_unwatched_stall(self) -> bool:
        """Its process ran while its main loop hung, and the sidecars that could hear it are gone."""
        e = self.evidence
        if self.previous.state is not State.STALLED or self._now - e.unwatched_at >= self._limits.gone_after:
            return False
        return e.reported_stalled or max(e.contact_at, e.reported_at) > self.previous.since

    @cached_property
    def link_is_broken(self) -> bool:
        """Only this sidecar has no contact, for longer than after a lost packet or a network failure."""
        e, t = self.evidence, self._limits
        # If its host still answers this sidecar, a packet was probably lost, and is sent again.
        host_answers = self._now - max(e.host_at, e.sidecar_host_at) < t.host_fresh
        return self._contact_age >= (t.alone_after if host_answers else t.gone_after)

    @cached_property
    def is_silent_for_all(self) -> bool:
        """No sidecar has had contact for long enough, although this one asks."""
        e, t = self.evidence, self._limits
        asked = bool(e.unanswered) or self.is_replaced
        confirmed = e.silent_reporters >= e.reporters_needed
        return asked and self._contact_age_of_all >= (t.gone_after if confirmed else t.alone_after)

    @cached_property
    def is_silent_for_leader(self) -> bool:
        """It has no port, answers no heartbeats, and no sidecar has had contact for long enough.

        One reporter is enough: only the leader asks it, and a leader that is cut off steps down.
        """
        e, limit = self.evidence, self._limits.gone_after
        asked = NEVER < e.awaited_since <= self._now - limit or e.silent_reporters > 0
        return e.portless and asked and self._contact_age_of_all >= limit

    @cached_property
    def is_asked(self) -> bool:
        """There has been time for a contact, since this sidecar watches the member or the leader changed."""
        since = max(self._contact_at, self.evidence.armed_at, self.evidence.awaited_since)
        return self._now - since >= self._limits.suspect_after

    @cached_property
    def is_expected(self) -> bool:
        """A source should have contact with it: a probe waits, a heartbeat is due, or it sent a status."""
        e = self.evidence
        heartbeats = (e.heartbeats_expected and e.heartbeat_at > NEVER) or e.awaited_since > NEVER
        return bool(e.unanswered) or heartbeats or e.status_at > NEVER

    @cached_property
    def is_replaced(self) -> bool:
        """Another process answers at an address where this member answered before."""
        return bool(self.evidence.bad_answers) and self.evidence.path_proven

    @cached_property
    def is_opaque(self) -> bool:
        """A process closes our probes without an answer. It may be the member."""
        return self._now - self.evidence.opaque_at < self._limits.suspect_after

    @cached_property
    def is_missed(self) -> bool:
        """This sidecar should have had contact with it, and has none."""
        return self.is_asked and (self.is_replaced or self.is_expected or bool(self.evidence.refusals))

    @cached_property
    def _report_valid(self) -> float:
        """The seconds for which a reported contact is recent.

        Without probes, each contact waits up to T in the observer before a sidecar can report it.
        """
        return self._limits.suspect_after + (self._limits.unit if self.evidence.portless else 0.0)

    @cached_property
    def _heard_at(self) -> float:
        """The time of the last sign of the process that does not depend on its main loop."""
        e = self.evidence
        return max(e.heartbeat_at, e.status_at, e.process_at, e.vouched_at)

    @cached_property
    def _contact_at(self) -> float:
        return max(self._heard_at, self.evidence.main_loop_at)

    @cached_property
    def _host_at(self) -> float:
        """The last answer of the member's host to any sidecar."""
        return max(self.evidence.host_at, self.evidence.sidecar_host_at, self.evidence.reported_host_at)

    @cached_property
    def _contact_age(self) -> float:
        return self._now - max(self._contact_at, self.evidence.contact_at, self.evidence.armed_at)

    @cached_property
    def _contact_age_of_all(self) -> float:
        return min(self._contact_age, self._now - self.evidence.reported_at)


def probe_unanswered(e: MemberEvidence, thresholds: Thresholds) -> bool:
    """Return whether a probe is not answered, although the member's host answered after it was sent.

    An answer of its sidecar does not prove that the probe arrived, so it has to answer for some time.
    """
    sidecar_answers = e.sidecar_host_at - max(e.asked_at, e.sidecar_host_since) >= thresholds.suspect_after
    return e.unanswered > 0 and (e.host_at > e.asked_at or sidecar_answers)
