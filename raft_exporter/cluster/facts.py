"""The facts about one member: the conditions that the failure detector's rules test.

``member.py`` collects a member's evidence in :class:`MemberEvidence`, mostly as the times of the last events.
:class:`Facts` compares these times with the thresholds, and ``rules.py`` turns the facts into a state.

A probe is a request to the member's Raft port. A contact is any sign that the member's process runs, such as
a heartbeat or an answered probe. A member without a port (``portless``) can't be probed.
"""

from enum import Enum, auto
from functools import cached_property

from msgspec import Struct

from raft_exporter.cluster.states import NEVER, Detected, Reason, State
from raft_exporter.cluster.thresholds import Thresholds


class MemberEvidence(Struct):
    """The evidence about one member, from which the failure detector derives its state.

    Times are in seconds of the sidecar's monotonic clock, or :data:`NEVER` if the event has not happened.
    """

    armed_at: float
    """When this sidecar began to watch the member. The time without contact never starts earlier.

    The watch starts again when the member's address changes, and after a pause of the sidecar or an isolation
    of its node.
    """
    grace_until: float = NEVER
    """Until when a member that has just joined stays unknown while there is no contact with it."""
    heartbeat_at: float = NEVER
    """The last heartbeat: the member answered this node as a follower, or contacted it as the leader."""
    heartbeats_expected: bool = True
    """The data source of the heartbeats is up, so missing heartbeats count against the member."""
    status_at: float = NEVER
    """When the member last sent its status. Only the node beside this sidecar sends one."""
    process_at: float = NEVER
    """The last answered TLS or TCP probe. It proves that the process is up, but not its main loop."""
    main_loop_at: float = NEVER
    """When the member's main loop last worked, as an answered Raft probe, telemetry or a commit shows."""
    opaque_at: float = NEVER
    """When a process at the member's Raft port last closed a probe without an answer.

    A port that admits only cluster members does that, but so can a proxy in front of a dead member.
    """
    vouched_at: float = NEVER
    """When a probe last counted as a contact, although the Raft port closed it without an answer.

    A port that requires TLS closes probes in this way, but so can a proxy in front of a dead member. So such
    a probe counts only if other evidence shows that the member runs.
    """
    contact_at: float = NEVER
    """This sidecar's last contact of any kind with the member. It survives a reset of the other evidence."""
    host_at: float = NEVER
    """The last answer of the member's host to a probe of its Raft port."""
    sidecar_host_at: float = NEVER
    """The last answer of the member's host to a request to its sidecar."""
    sidecar_host_since: float = NEVER
    """Since when the member's host has answered the requests to its sidecar without a gap."""
    asked_at: float = NEVER
    """When this sidecar sent the probe that the member has not answered yet."""
    asks_main_loop: bool = True
    """Whether the unanswered probe is a Raft probe, which only the member's main loop can answer."""
    main_loop_stopped: bool = False
    """The member's telemetry continues without a sign of the main loop. Only its own sidecar sees this."""
    stalled_since: float = NEVER
    """Since when the member's main loop hangs.

    Missing evidence does not reset this time. Only proof of progress or of a restart does: see
    ``Member._end_stall``.
    """
    unanswered: int = 0
    """The number of consecutive probes that timed out."""
    bad_answers: int = 0
    """The number of consecutive probes that got an invalid answer, or the answer of a different node."""
    refusals: int = 0
    """The number of refused probes since the last contact."""
    first_refusal_at: float = NEVER
    last_refusal_at: float = NEVER
    path_proven: bool = False
    """Whether probes of this address are known to reach the member. If so, a refusal means that it is down.

    An answered probe sets the field to true. It becomes false again if the member has a heartbeat after a
    refused probe. The member runs in that case, so the refusal came from elsewhere, such as a firewall.
    """
    installing_snapshot: bool = False
    """The member reports that it installs a snapshot."""
    run_first_at: float = NEVER
    """The start of the present run of contacts without a failure or a gap. :data:`NEVER` after a failure."""
    run_last_at: float = NEVER
    """The last contact in the present run of contacts, which began at ``run_first_at``.

    A member that was offline is online again only after a run that lasts ``rise_span``.
    """
    isolated: bool = False
    """The node beside this sidecar reaches no majority of the voters, so a silent member proves nothing."""
    reported_at: float = NEVER
    """The last contact with the member that another sidecar has reported.

    Only credible reports count: those that are recent, and not from an isolated node.
    """
    reported_since: float = NEVER
    """Since when other sidecars have had contact with the member without a gap."""
    reported_main_loop_at: float = NEVER
    """When the member last answered another sidecar's Raft probe, according to a credible report.

    A report is credible if it is recent, and not from an isolated node.
    """
    reported_host_at: float = NEVER
    """When the member's host last answered another sidecar, according to a credible report.

    A report is credible if it is recent, and not from an isolated node.
    """
    reported_unanswered_at: float = NEVER
    """When another sidecar last reported that the member does not answer, although its host does."""
    reported_closed_at: float = NEVER
    """When the member's own sidecar last reported that the member's Raft port is closed."""
    reported_stalled: bool = False
    """Another sidecar has seen the member stalled for longer than a frozen process can be."""
    unwatched_at: float = NEVER
    """The last time at which the member was ``stalled``, and no sidecar was able to observe its process.

    A process whose main loop hangs answers no Raft probe. Only two sidecars can then see that the process
    still runs: the member's own sidecar gets its status, and the leader's sidecar sees it answer heartbeats.
    This time is updated while neither of the two can provide that evidence.
    """
    silent_reporters: int = 0
    """How many other sidecars report that they have lost contact with the member.

    The member's own sidecar does not count. Neither does an old report, or one from an isolated node.
    """
    reporters_needed: int = 1
    """How many other sidecars must have lost contact with the member to confirm its failure.

    With that many reporters, a silent member is offline after ``gone_after``. With fewer, it is offline only
    after ``alone_after``.
    """
    portless: bool = False
    """The member's Raft address has no port, as on a message bus, so this sidecar can't probe it.

    ``awaited_since``, ``disconnected_at`` and ``reported_missing`` apply only to such a member.
    """
    awaited_since: float = NEVER
    """For a member without a port: since when this node leads, and expects answers to its heartbeats."""
    disconnected_at: float = NEVER
    """For this node, if it has no port: when its process closed the connection to this sidecar."""
    reported_missing: bool = False
    """For a member without a Raft port: another sidecar expects contact with the member, and has none."""

    @property
    def is_own_port(self) -> bool:
        """Whether the probed port is known to be that of the member, so that a refusal is reliable."""
        return self.path_proven or self.vouched_at > NEVER


class PortState(Enum):
    """Whether a member's Raft port refuses connections."""

    UNKNOWN = auto()
    """No refused probe counts as evidence. The port can be open, or unreachable."""
    REFUSES = auto()
    """The port has refused a connection. The server may only be restarting."""
    CLOSED = auto()
    """The port has refused at least two connections, ``refusal_span`` or more apart."""


class Contact(Enum):
    """Who has had contact with the process of a member lately."""

    NONE = auto()
    OTHERS = auto()
    """Only other sidecars have had contact. While this node is isolated, their reports do not count."""
    HERE = auto()


class Facts:
    """The facts about one member at the time ``now``. ``previous`` is its last detected state.

    A data source that has gone silent proves nothing about the member. So a missing answer counts only if a
    probe was sent, or a heartbeat was due.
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
        """Whether the member joined less than ``join_grace`` ago, and has never answered."""
        return self._contact_at == NEVER and self._now < self.evidence.grace_until

    @cached_property
    def port(self) -> PortState:
        """Whether the member's Raft port is closed, according to the probes that it has refused.

        If the probed port is known to be the member's, the refusals count at once.

        Otherwise, this sidecar may be probing a wrong address. The refusals then count only if no sidecar has
        had contact with the member for ``suspect_after``. For example, all probes of n2 have been refused
        from the start, but n2 answers heartbeats. The result for n2 is ``UNKNOWN``.
        """
        e, t = self.evidence, self._limits
        silent = self._now - max(self._heard_at, e.reported_at) >= t.suspect_after
        if not e.refusals or not (e.is_own_port or silent):
            return PortState.UNKNOWN
        span = e.last_refusal_at - e.first_refusal_at
        confirmed = e.refusals > 1 and span >= t.refusal_span
        # A refusal is stale after suspect_after plus half a refusal_span. The reason for the extra time: a
        # contact that comes up to half a refusal_span after a refusal does not cancel the refusal. The
        # refusal must keep counting until that contact is older than suspect_after too.
        stale = self._now - e.last_refusal_at >= t.suspect_after + t.refusal_span / 2
        # A stale refusal still counts if a later refusal has confirmed that the port is closed, and this
        # sidecar would have noticed the member's return. It can have missed the return in three cases: this
        # node is isolated, another sidecar has had contact since the refusal, or this sidecar was paused.
        may_have_returned = e.isolated or max(e.reported_at, e.armed_at) > e.last_refusal_at
        if stale and (may_have_returned or not confirmed):
            return PortState.UNKNOWN
        return PortState.CLOSED if confirmed else PortState.REFUSES

    @cached_property
    def is_reported_closed(self) -> bool:
        """Whether the member's own sidecar confirms this sidecar's failed probes.

        That sidecar has reported a closed Raft port after this sidecar's last contact with the member.
        """
        e = self.evidence
        failed = e.refusals or e.unanswered or e.bad_answers
        return bool(failed) and e.reported_closed_at > self._contact_at

    @cached_property
    def is_disconnected(self) -> bool:
        """Whether the member is this node, has closed its connection to the sidecar, and is silent since."""
        return self.evidence.disconnected_at > self.evidence.reported_at

    @cached_property
    def is_gone(self) -> bool:
        """Whether the member has no Raft port to probe, and its process has ended.

        The process counts as ended if the member's own sidecar has lost its connection to the Go observer in
        that process, and no sidecar has contact with the member.

        But a service can also stop only its observer, and keep running. So the lost connection is ignored if
        other sidecars still had contact with the member ``alone_after`` after the loss.
        """
        e, t = self.evidence, self._limits
        if not e.portless or self.is_heard:
            return False
        has_ended = e.reported_at < e.disconnected_at + t.alone_after and e.disconnected_at > NEVER
        return e.reported_closed_at > NEVER or (has_ended and self._contact_age_of_all >= self._report_valid)

    @cached_property
    def contact(self) -> Contact:
        """Which sidecars have had contact with the member's process within ``suspect_after``."""
        if self._now - self._contact_at < self._limits.suspect_after:
            return Contact.HERE
        heard = self._now - self.evidence.reported_at < self._report_valid
        return Contact.OTHERS if heard and not self.evidence.isolated else Contact.NONE

    @cached_property
    def is_heard(self) -> bool:
        """Whether any sidecar has had contact with the member lately, even while this node is isolated."""
        is_reported = self._now - self.evidence.reported_at < self._report_valid
        return is_reported or self._now - self._contact_at < self._limits.suspect_after

    @cached_property
    def is_heard_by_others(self) -> bool:
        """Whether the member has no Raft port to probe, and other sidecars' reports show that it runs.

        Two things must be true. Another sidecar has had recent contact with the member, while this one has
        not. And each sidecar that expects contact with the member has that contact.
        """
        e = self.evidence
        is_missed = self.is_missed or e.reported_missing
        return e.portless and self.contact is Contact.OTHERS and not is_missed

    @cached_property
    def has_recovered(self) -> bool:
        """Whether the member may be online. After being offline, it must first answer for ``rise_span``."""
        e, t = self.evidence, self._limits
        if not self.must_recover:
            return True
        if self.contact is Contact.OTHERS:
            return e.reported_at - e.reported_since >= t.rise_span
        return NEVER < e.run_first_at <= e.run_last_at - t.rise_span

    @cached_property
    def must_recover(self) -> bool:
        """Whether the member was offline, and has to answer for ``rise_span`` before it is online again.

        The member skips that wait if its Raft port has already been giving invalid answers for ``rise_span``.
        Those answers show that its process has run for that long. This happens with TLS if the server starts
        before its sidecar.
        """
        before = self.previous
        was_opaque = (before.state, before.reason) == (State.UNKNOWN, Reason.BAD_ANSWER)
        return before.down and not (was_opaque and self._now - before.since >= self._limits.rise_span)

    @cached_property
    def hangs(self) -> bool:
        """Whether the member's host receives a probe, but no sidecar gets an answer from its Raft port.

        The member does not hang if other sidecars get answers. In that case, only this sidecar's connection
        is waiting for a lost packet.

        A member that is already ``stalled`` counts as hung until it answers a probe. No new proof is needed
        that its host receives the probe, because a new connection may not have delivered its probe yet.

        A member without a Raft port can't be probed. It hangs if its process stays connected to its own
        sidecar, but no sidecar has contact with the member.
        """
        e, t = self.evidence, self._limits
        if e.portless:
            is_connected = e.status_at > NEVER and self._contact_age_of_all >= self._report_valid
            return not self.is_heard and (is_connected or e.reported_unanswered_at > NEVER)
        answered_at = max(e.main_loop_at, e.process_at, e.opaque_at, e.reported_main_loop_at)
        if self.previous.state is State.STALLED:
            return self._now - answered_at >= t.suspect_after
        silence = self._now - max(answered_at, e.armed_at)
        # Another sidecar can report that the member's host answers, but its process does not. That report
        # counts as proof of a hang only after gone_after without an answer. At that time, the silent member
        # would otherwise become offline.
        reported = silence >= t.gone_after and e.reported_unanswered_at > answered_at
        return silence >= t.suspect_after and (reported or probe_unanswered(e, t))

    @cached_property
    def main_loop_hangs(self) -> bool:
        """Whether the member's main loop hangs, according to the Raft probes or to the member's telemetry.

        A hang that was once detected lasts until the main loop works again, even if the data source that
        showed the hang fails. For example, the API of a server with a hung disk stops answering after a few
        minutes, while its Raft port still accepts connections.
        """
        e = self.evidence
        answered_at = max(e.main_loop_at, e.reported_main_loop_at)
        is_shown = e.main_loop_stopped or e.stalled_since > NEVER
        stopped = is_shown and NEVER < answered_at <= self._now - self._limits.suspect_after
        return stopped or (self.hangs and e.asks_main_loop)

    @cached_property
    def host_answers(self) -> bool:
        """Whether the member's host has answered any sidecar within ``host_fresh``.

        A member without a port gets no probe that its host could answer. That host counts as up if the
        member's own sidecar, which runs there, sees the process hang.
        """
        is_reported = self.evidence.portless and self.hangs
        return is_reported or self._now - self._host_at < self._limits.host_fresh

    @cached_property
    def is_frozen_for_long(self) -> bool:
        """Whether a hung member counts as offline: it already is, or it has hung for ``stall_after``."""
        return self.previous.state is State.OFFLINE or self._contact_age_of_all >= self._limits.stall_after

    @cached_property
    def is_unwatched_stall(self) -> bool:
        """Whether the member's main loop hung while its process ran, and no sidecar can see that process now.

        A hung main loop and a frozen process both leave the Raft probes unanswered. Only two sidecars have
        other signs of the process: the member's own gets its status, and the leader's sees it answer
        heartbeats. If neither reports, the member looks frozen, and would become offline. This fact keeps the
        member in the state ``stalled``.
        """
        e = self.evidence
        if self.previous.state is not State.STALLED or self._now - e.unwatched_at >= self._limits.gone_after:
            return False
        return e.reported_stalled or max(e.contact_at, e.reported_at) > self.previous.since

    @cached_property
    def link_is_broken(self) -> bool:
        """Whether this sidecar has lacked contact with the member for longer than packet loss explains."""
        e, t = self.evidence, self._limits
        # If the member's host still answers this sidecar, the link works, and TCP is probably resending a
        # lost packet. So wait for alone_after, which is longer than gone_after.
        host_answers = self._now - max(e.host_at, e.sidecar_host_at) < t.host_fresh
        return self._contact_age >= (t.alone_after if host_answers else t.gone_after)

    @cached_property
    def is_silent_for_all(self) -> bool:
        """Whether this sidecar's probes get no answer, and no sidecar has had contact for long enough.

        The time without contact must be ``gone_after`` if enough other sidecars confirm the failure, and
        otherwise ``alone_after``.
        """
        e, t = self.evidence, self._limits
        asked = bool(e.unanswered) or self.has_other_process
        confirmed = e.silent_reporters >= e.reporters_needed
        return asked and self._contact_age_of_all >= (t.gone_after if confirmed else t.alone_after)

    @cached_property
    def is_silent_for_leader(self) -> bool:
        """Whether a member without a Raft port has not answered the leader's heartbeats for ``gone_after``.

        Such a member can't be probed, so only the leader contacts it. Therefore, no second sidecar has to
        confirm what the leader's sidecar sees. The cause can't be the leader's own network, because a leader
        that is cut off steps down.
        """
        e, limit = self.evidence, self._limits.gone_after
        asked = NEVER < e.awaited_since <= self._now - limit or e.silent_reporters > 0
        return e.portless and asked and self._contact_age_of_all >= limit

    @cached_property
    def is_asked(self) -> bool:
        """Whether this sidecar has waited at least ``suspect_after`` for a contact with the member.

        A shorter silence says nothing about the member. The wait begins at the latest of these times:

        - the last contact with the member
        - when this sidecar began to watch the member (``armed_at``)
        - when this node began to expect answers to its heartbeats (``awaited_since``)
        """
        since = max(self._contact_at, self.evidence.armed_at, self.evidence.awaited_since)
        return self._now - since >= self._limits.suspect_after

    @cached_property
    def is_expected(self) -> bool:
        """Whether this sidecar expects contact with the member.

        That is the case if a probe is unanswered, if heartbeats are due, or if the member has been sending
        its status.
        """
        e = self.evidence
        heartbeats = (e.heartbeats_expected and e.heartbeat_at > NEVER) or e.awaited_since > NEVER
        return bool(e.unanswered) or heartbeats or e.status_at > NEVER

    @cached_property
    def has_other_process(self) -> bool:
        """Whether a different process answers at an address where this member answered before."""
        return bool(self.evidence.bad_answers) and self.evidence.path_proven

    @cached_property
    def is_opaque(self) -> bool:
        """Whether a process at the Raft port closes the probes without an answer. It may be the member."""
        return self._now - self.evidence.opaque_at < self._limits.suspect_after

    @cached_property
    def is_missed(self) -> bool:
        """Whether this sidecar expects contact with the member, and has had none for ``suspect_after``."""
        return self.is_asked and (self.has_other_process or self.is_expected or bool(self.evidence.refusals))

    @cached_property
    def _report_valid(self) -> float:
        """The seconds for which a contact in another sidecar's report counts as recent.

        Normally, that is ``suspect_after``. For a member without a Raft port, it is longer by T (the
        HeartbeatTimeout, from 0.3 to 1 s). The Go observer reports the contacts with such a member, and it
        can take up to T to pass a contact to its sidecar.
        """
        return self._limits.suspect_after + (self._limits.unit if self.evidence.portless else 0.0)

    @cached_property
    def _heard_at(self) -> float:
        """When this sidecar last saw that the member's process runs, apart from answered Raft probes.

        Heartbeats, a status, and TLS or TCP probes count. They can all continue while the main loop hangs.
        """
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
        """The seconds since this sidecar last had contact with the member, or began to watch it."""
        return self._now - max(self._contact_at, self.evidence.contact_at, self.evidence.armed_at)

    @cached_property
    def _contact_age_of_all(self) -> float:
        """The seconds since any sidecar had contact with the member, or since this one began to watch it."""
        return min(self._contact_age, self._now - self.evidence.reported_at)


def probe_unanswered(e: MemberEvidence, thresholds: Thresholds) -> bool:
    """Return whether a probe has reached the member's host, and the process does not answer it.

    The probe counts as having reached the host in two cases:

    - The host has sent a TCP acknowledgement after the probe was sent.
    - The host has kept answering the requests to its sidecar for ``suspect_after`` since the probe was sent.
      A single answer is not enough: it shows that the host is up, but not that the probe has arrived.
    """
    sidecar_answers = e.sidecar_host_at - max(e.asked_at, e.sidecar_host_since) >= thresholds.suspect_after
    return e.unanswered > 0 and (e.host_at > e.asked_at or sidecar_answers)
