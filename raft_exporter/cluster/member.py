"""One member of the cluster: its evidence, its counters and its detected state.

``ClusterState`` passes each piece of evidence to the member that it is about. :meth:`Member.detect` adds what
the other sidecars report, and runs the failure detector. :meth:`Member.report` returns the member's row in
this sidecar's own report.
"""

from collections import Counter, deque
from typing import Final

from msgspec import Struct, field
from msgspec.structs import replace

from raft_exporter.cluster.addresses import is_portless
from raft_exporter.cluster.evidence import (
    HeartbeatsAnswered,
    MemberLog,
    NodeStatus,
    Outcome,
    ProbeKind,
    ProbeResult,
    ReportedMember,
    Server,
    Sign,
    Suffrage,
)
from raft_exporter.cluster.facts import MemberEvidence, probe_unanswered
from raft_exporter.cluster.histogram import Histogram
from raft_exporter.cluster.recent_probes import RecentProbes
from raft_exporter.cluster.reports import ReportSummary
from raft_exporter.cluster.rules import detect
from raft_exporter.cluster.saved_state import RememberedMember
from raft_exporter.cluster.states import NEVER, Detected, Reason, State
from raft_exporter.cluster.thresholds import Thresholds

_FLAPPING: Final = 4
"""How often a member must go offline within :data:`FLAPPING_SECONDS` to be flapping.

The flapping ends when the member has not failed for a third of that time, which is five minutes.
"""

_FLAPPING_SLOWLY: Final = 5
"""A second limit for flapping: how often a member must go offline within 45 minutes.

The limit is five, so that three rolling restarts and one reboot do not count as flapping.

This flapping ends when the member has not failed for 1.5 times the average interval between its failures. For
example, after five failures that were 10 minutes apart, it ends 15 minutes after the last one.
"""

FLAPPING_SECONDS = 900.0

_DAY: Final = 86_400.0

_DETECTION: Final = 5.0
"""Seconds by which the last sign of a closed port can precede the state ``offline`` that it causes."""

_PROBED_LOG: Final = 2.0
"""Seconds for which a probed log index takes precedence over a lower one that the node reports itself."""


class HeartbeatSource(Struct, frozen=True):
    """The state of the source that reports this node's heartbeats: the observer, or the telemetry.

    Missing heartbeats count against a member only while the source is ``up``. ``lag`` is the number of
    seconds since the source last sent anything, so heartbeats from that time may not have been reported yet.
    ``leads_since`` is the time at which the node became the leader. It is :data:`NEVER` if the node does not
    lead, or if the source has not reported an answered heartbeat yet.
    """

    up: bool
    lag: float = 0.0
    leads_since: float = NEVER


class Transition(Struct, frozen=True):
    """A change of a member's state, with the evidence that led to it.

    ``before`` is None if the member has joined, and ``after`` is None if it has left.
    """

    server: Server
    before: Detected | None
    after: Detected | None
    evidence: MemberEvidence | None = None
    name: str = ""
    """The short name of the member."""

    @property
    def peer(self) -> str:
        """The id of the member."""
        return self.server.id


class ProbeRecord(Struct):
    """The outcomes of the probes of one kind since this sidecar started."""

    total: int = 0
    failures: Counter[Outcome] = field(default_factory=Counter)
    durations: Histogram = field(default_factory=Histogram)
    recent: RecentProbes = field(default_factory=RecentProbes)


class Member:
    """One member of the cluster. All times are in seconds of the sidecar's monotonic clock.

    Counters never decrease. A new address resets the evidence, but not the counters.
    """

    def __init__(self, server: Server, now: float, grace: float | None = None) -> None:
        self.server = server
        self.host_name = ""
        """The name of the member's host or pod, according to its sidecar."""
        self.grace_until = NEVER if grace is None else now + grace
        self.heartbeats = Histogram()
        self.heartbeats_total = 0
        self.heartbeat_failures_total = 0
        self.probes: dict[ProbeKind, ProbeRecord] = {kind: ProbeRecord() for kind in ProbeKind}
        self.transitions: Counter[State] = Counter()
        self.removed = False
        """Whether the cluster removed the member while it was offline.

        Such a member stays in the cluster state, so that alerts can name it.
        """
        self.abandoned = False
        """Whether a recovery with ``peers.json`` removed the member.

        If that member starts with its old data, it can form a second cluster.
        """
        self.is_replaced = False
        """Whether a new voter has joined since this member failed."""
        self.knew_removal_at = NEVER
        """When the server last regarded itself as removed, according to a sidecar without a usable report."""
        self.starting_at = NEVER
        """When the member's own sidecar last reported that the server has not finished starting."""
        self.port_answered = False
        """Whether a probe of any sidecar has ever got a reaction from the member's Raft port.

        The port reacts if it answers the probe, or if it accepts the connection and then closes it.
        """
        self.has_sidecar = False
        """Whether this sidecar has ever received a report from the member's own sidecar."""
        self.detected = Detected.unknown(now)
        self.returned_at = now
        """When the member last returned to the state ``online``.

        A return counts only if the member was in other states for at least T. T is the HeartbeatTimeout,
        limited to between 0.3 and 1 s.
        """
        self.moved_at = NEVER
        """When the member came back at a different address.

        A pod can restart at a new address so quickly that it is never detected as down.
        """
        self._left_at = NEVER
        """When the member last stopped being online."""
        self._failures: deque[float] = deque(maxlen=_FLAPPING_SLOWLY)
        """The last times at which the member went offline. The first stop in a maintenance is left out."""
        self._failed_at = NEVER
        """When the member last went offline, even in a maintenance."""
        self._maintenance: float | None = None
        """The maintenance in which the member last went offline, identified by its ``set_at``.

        None if the member was not in maintenance then.
        """
        self.restored_contact_at = NEVER
        """The last contact with the member before this sidecar restarted.

        It is shown, but is not evidence.
        """
        self._stalled_before_restart = False
        """Whether :meth:`had_stalled` was true before this sidecar restarted, until the member is online."""
        self._reset(now, contact_at=NEVER)

    def _reset(self, now: float, contact_at: float) -> None:
        self.term: int | None = None
        self.term_at = NEVER
        """When ``term`` was reported."""
        self.last_log_index: int | None = None
        self.log_at = NEVER
        """When ``last_log_index`` was reported."""
        self.log_changed_at = NEVER
        """When the present value of ``last_log_index`` was first reported."""
        self.log_grew_after = NEVER
        """When a lower index than ``last_log_index`` was last reported. The log has grown after that time."""
        self.is_log_relayed = False
        """Whether ``last_log_index`` comes from the leader's autopilot."""
        self.certificate_lifetime: float | None = None
        self.certificate_end: float | None = None
        """When the member's certificate expires. None if it has none, or if that is unknown."""
        self.evidence = MemberEvidence(
            armed_at=now,
            grace_until=self.grace_until,
            contact_at=contact_at,
            portless=is_portless(self.server.address),
        )
        """The input of the failure detector. :meth:`detect` completes it from the other sidecars' reports."""
        self.probe_sign: Sign | None = None
        """Why the last probe failed, such as a failed DNS lookup. None if that is unknown."""
        self.other_id = ""
        """The id of a different node that answered the last probe of the member's address, or empty."""
        self.sidecar_at = NEVER
        """When the member's own sidecar last returned a report."""
        self.has_silent_sidecar = False
        """Whether the member's own sidecar has reported before, but did not answer the last request."""
        self.sidecar_times_out = False
        """Whether that request got no answer in time. A sidecar that is stopped refuses it instead."""
        self.answered_id = ""
        """The id in the answer to a probe, if the member is only known by its address."""
        self.own_log_at = NEVER
        """When the member's own sidecar last read the log index from its node."""
        self.answered_at = NEVER
        """When the member last answered a probe of its Raft port."""
        self.sealed_at = NEVER
        """When the member's own sidecar last answered "my server is sealed" instead of sending a report."""
        self.unreported_ticket_at = NEVER
        """When the member's sidecar last had an open alert, but no report that could name it."""
        self.not_joined_at = NEVER
        """When the member's own sidecar last answered "my server has no data" instead of sending a report."""
        self.emptied_at = NEVER
        """When the sidecar on the member's host last reported a server without data, under another id."""
        self.ended_at = NEVER
        """When the member's own sidecar last saw the process gone.

        That reveals a restart that was too quick for this sidecar's probes.
        """
        self.heartbeat_failed_at = NEVER
        """When the heartbeats from this node, as the leader, to the member began to fail.

        After any sidecar has had contact with the member again, the next failed heartbeat sets a new time.
        """
        self._probe_failed = False
        self._connected_at = NEVER
        self._probed_log_at = self._refused_at = self._own_sidecar_contact_at = NEVER
        self._first_bad_answer_at = NEVER

    def move(self, server: Server, now: float) -> None:
        """Give the member a new address, and reset the evidence and any restored state of the old address."""
        self.server, self.moved_at = server, now
        self._reset(now, self.evidence.contact_at)
        if self.detected.restored:
            self.detected = Detected.unknown(now)

    def is_flapping(self, now: float) -> bool:
        """Return whether the member keeps going offline: four times in 15 minutes, or five times in 45."""
        return self._flaps_quickly(now) or self._keeps_failing(_FLAPPING_SLOWLY, 3 * FLAPPING_SECONDS, now)

    def _flaps_quickly(self, now: float) -> bool:
        if len(self._failures) < _FLAPPING:
            return False
        first, last = self._failures[-_FLAPPING], self._failures[-1]
        return last - first < FLAPPING_SECONDS and now - last < FLAPPING_SECONDS / 3

    def fails_daily(self, now: float) -> bool:
        """Return whether the member went offline four times within a day, and that series may still go on.

        The series is over when the member has not failed for one and a half times its average interval.
        """
        return self._keeps_failing(_FLAPPING, _DAY, now)

    def _keeps_failing(self, times: int, within: float, now: float) -> bool:
        if len(self._failures) < times:
            return False
        first, last = self._failures[-times], self._failures[-1]
        return last - first < within and now - last < 1.5 * (last - first) / (times - 1)

    def failed_since(self, at: float) -> bool:
        """Return whether the member may have restarted after the time ``at``.

        That is the case if it went offline, refused a probe, changed its address, or was still new in the
        cluster.
        """
        return max(self.last_failure_at, self._refused_at, self.moved_at, self.grace_until) > at

    @property
    def stopped_at(self) -> float:
        """When there was last a sign that the member's process had ended: a closed port, or a new address."""
        return max(self._refused_at, self.moved_at, self.ended_at)

    @property
    def failed_with_closed_port(self) -> bool:
        """Whether the member's Raft port was closed in its last failure, so that its process had ended."""
        return max(self._refused_at, self.ended_at) >= self._failed_at - _DETECTION > NEVER

    @property
    def last_failure_at(self) -> float:
        """When the member last went offline, or :data:`NEVER` if it has not."""
        return max((*self._failures, self._failed_at))

    @property
    def first_failure_at(self) -> float:
        """When the oldest of the member's last four failures began, or :data:`NEVER` without a failure."""
        return min(list(self._failures)[-_FLAPPING:], default=NEVER)

    def had_stalled(self, thresholds: Thresholds) -> bool:
        """Return whether the member's main loop hung while its process ran, and has not worked since.

        A main loop also pauses briefly during a normal shutdown. So the hang counts only if it has lasted for
        ``gone_after`` seconds.
        """
        has_lasted = NEVER < self.evidence.stalled_since <= self.heard_at - thresholds.gone_after
        return has_lasted or self._stalled_before_restart

    def remember(self, thresholds: Thresholds, now: float) -> RememberedMember:
        """Return what is stored for the next start of the sidecar."""
        return RememberedMember(
            server=self.server,
            state=self.detected.state,
            reason=self.detected.reason,
            state_for=now - self.detected.since,
            contact_age=self.contact_age(now),
            down=self.detected.down,
            failures=tuple(now - at for at in self._failures),
            flapping=self.is_flapping(now),
            host_name=self.host_name,
            is_replaced=self.is_replaced,
            port_answered=self.port_answered,
            has_sidecar=self.has_sidecar,
            had_stalled=self.had_stalled(thresholds),
        )

    def restore(self, remembered: RememberedMember, age: float, now: float) -> None:
        """Restore the member from a record that was stored ``age`` seconds ago.

        A member that was offline stays offline until new evidence contradicts that, and any other member is
        unknown. The stored state is ignored if this sidecar has already had contact with the member.
        """
        self.host_name = self.host_name or remembered.host_name
        self.has_sidecar |= remembered.has_sidecar
        if remembered.has_answered:
            self.note_port_answered()
        if self.evidence.contact_at > NEVER:
            return
        offline = remembered.state is State.OFFLINE
        self.detected = Detected(
            state=State.OFFLINE if offline else State.UNKNOWN,
            reason=Reason.RESTORED,
            since=now - age - remembered.state_for if offline else now,
            down=offline or remembered.down,
            restored=offline,
        )
        self.is_replaced, self._stalled_before_restart = remembered.is_replaced, remembered.had_stalled
        # A database of an earlier version lacks the times of the failures, and has only the flag
        # ``flapping``.
        failures = remembered.failures or (0.0,) * _FLAPPING * remembered.flapping
        self._failures.extend(now - age - failure_age for failure_age in failures)
        if remembered.contact_age is not None:
            self.restored_contact_at = now - age - remembered.contact_age

    @property
    def was_never_reached(self) -> bool:
        """Whether the probes fail and have never connected, and the member's sidecar has never reported."""
        return (
            self._probe_failed and not self.port_answered and self._connected_at == self.sidecar_at == NEVER
        )

    def note_port_answered(self) -> None:
        """Record that the member's Raft port has answered a probe, so that a later timeout counts against it.

        A silent port that has never answered may only be waiting for a request in a different protocol.
        """
        if not self.port_answered:
            self.port_answered = True
            self.evidence.opaque_at = self.evidence.vouched_at = NEVER

    def restart_watch(self, now: float) -> None:
        """Start the member's time without contact again at ``now``, and forget the unanswered probes.

        Call this after a pause of the sidecar or an isolation of its node, when silence was not the member's
        fault.
        """
        self.evidence.armed_at = now
        self.evidence.unanswered = 0

    def count_heartbeats(self, heartbeats: HeartbeatsAnswered) -> None:
        """Count answered heartbeats."""
        self.heartbeats_total += heartbeats.count
        self.heartbeats.merge(heartbeats.buckets, heartbeats.total)

    def add_heartbeat(self, at: float, thresholds: Thresholds, *, forgeable: bool) -> None:
        """Record a heartbeat between this node and the member as a contact at the time ``at``."""
        self.evidence.heartbeat_at = max(self.evidence.heartbeat_at, at)
        self._add_process_contact(self.evidence.heartbeat_at, thresholds, forgeable=forgeable)

    def add_failed_heartbeat(self, at: float) -> None:
        """Record that a heartbeat from this node to the member failed. Only the first one in a row counts."""
        if not self._heartbeats_fail:
            self.heartbeat_failed_at = at

    def add_stranger(self) -> None:
        """Record that a different server has the member's address, and discard the heartbeats from there."""
        self.evidence.path_proven = True
        self.evidence.heartbeat_at = self.evidence.vouched_at = self.evidence.opaque_at = NEVER

    def add_status(self, status: NodeStatus, at: float, thresholds: Thresholds) -> None:
        """Record a status that this node has sent, as a contact with it, with its term and its log index."""
        answered_at = at + status.late_by  # even a late answer shows that the process runs
        self.evidence.status_at, self.evidence.disconnected_at = answered_at, NEVER
        self._add_process_contact(answered_at, thresholds, forgeable=status.forgeable)
        if status.term is not None:
            self.term, self.term_at = status.term, at
        if status.log_index is not None:
            self.add_own_log(status.log_index, None, at)

    def add_process(self, at: float, thresholds: Thresholds) -> None:
        """Record a contact with this node that other members prove, although it sends no status."""
        self.evidence.process_at = max(self.evidence.process_at, at)
        self._add_process_contact(at, thresholds, forgeable=False)

    def add_disconnect(self, at: float) -> None:
        """Record that this node's process has closed its connection to the sidecar.

        This counts only for a member without a port. With a port, the probes show whether the process runs.
        """
        if self.evidence.portless and self.evidence.disconnected_at == NEVER:
            self.evidence.disconnected_at = self._refused_at = at

    def add_main_loop(self, at: float) -> None:
        """Record that the member's main loop worked at the time ``at``, as telemetry or a commit shows."""
        self.evidence.main_loop_at = max(self.evidence.main_loop_at, at)

    def add_log(self, last_log_index: int, at: float, *, is_relayed: bool = False) -> None:
        """Record the member's last log index at the time ``at``, unless a newer reading is known.

        ``is_relayed`` means that the index comes from the leader's autopilot. The autopilot can count
        differently from the member. So a different index from a different source does not count as a change
        of the log.
        """
        if at < self.log_at:
            return
        if self.last_log_index is None:
            self.log_changed_at = at
        elif is_relayed == self.is_log_relayed and last_log_index != self.last_log_index:
            self.log_changed_at = at
            if last_log_index > self.last_log_index:
                self.log_grew_after = self.log_at
        self.last_log_index, self.log_at, self.is_log_relayed = last_log_index, at, is_relayed

    def add_relayed_log(self, log: MemberLog, now: float, thresholds: Thresholds) -> None:
        """Record the member's log index as the leader's autopilot reports it.

        The autopilot's index is ignored while the member's own sidecar reports the index.

        When the member stops reporting to the leader, the autopilot keeps repeating the last index. Normally,
        a repeated index is recorded as the member's present index. But a member that has restarted in the
        meantime may have lost its data. For example, the leader learned n2's index at 12:00, and n2 restarted
        at 12:01. The index is then recorded with the time 12:00, so that it says nothing about n2's new
        process.
        """
        if now - self.own_log_at < thresholds.gone_after:
            # The member's own sidecar reports the log index, so ignore the autopilot's index. The autopilot's
            # index is older, and can be the applied index instead of the last one in the log.
            return
        at, index = now - log.age, log.last_log_index
        if log.repeated_for or self.detected.state is State.OFFLINE:
            index = max(index, self.last_log_index or 0)
        if self.failed_since(at - log.repeated_for):
            at -= log.repeated_for
        self.add_log(index, at, is_relayed=True)

    def add_own_report(self, row: ReportedMember, at: float) -> None:
        """Record when the member's own sidecar last had contact with the member, from that sidecar's report.

        ``row`` is the report's entry about the member, and ``at`` is the time of the report. The failure
        detector ignores most evidence from the sidecar of an isolated node, but this contact still counts.
        """
        if row.heartbeat is not None:
            self._own_sidecar_contact_at = max(self._own_sidecar_contact_at, at - row.heartbeat)

    def add_own_log(self, last_log_index: int, term: int | None, at: float) -> None:
        """Record the last log index and the term that the member itself reported at the time ``at``."""
        if term is not None and at >= self.log_at:
            self.term, self.term_at = term, at
        # Some nodes report their commit index in place of their last log index, and the commit index can be
        # lower. So a lower index is ignored if a probe has returned the log index within the last 2 s.
        if last_log_index >= (self.last_log_index or 0) or at - self._probed_log_at >= _PROBED_LOG:
            self.add_log(last_log_index, at)
        self.own_log_at = max(self.own_log_at, at)

    def add_probe(self, result: ProbeResult, now: float, thresholds: Thresholds) -> None:
        """Count a probe and use its outcome as evidence."""
        at = now - result.age
        record = self.probes[result.kind]
        record.total += 1
        record.recent.add(result.round_trip, now)
        if result.round_trip is not None:
            record.durations.observe(result.round_trip)
        if result.outcome is not Outcome.OK:
            record.failures[result.outcome] += 1
        host_at = NEVER if result.host_age is None else at - result.host_age
        if result.kind is ProbeKind.SIDECAR:
            # This result is from a request to the member's sidecar. An answer shows that the host is up, but
            # not that a probe of the Raft port has arrived there. So its time goes into sidecar_host_at, and
            # not into host_at.
            if host_at - self.evidence.sidecar_host_at >= thresholds.suspect_after:
                self.evidence.sidecar_host_since = host_at
            self.evidence.sidecar_host_at = max(self.evidence.sidecar_host_at, host_at)
            if result.outcome is Outcome.OK:
                self.sidecar_at, self.has_sidecar = at, True
            # That sidecar may know of a maintenance or a fault, so a restart must wait for its report.
            self.has_sidecar |= result.other_version
            is_silent = result.outcome in {Outcome.REFUSED, Outcome.TIMEOUT}
            self.has_silent_sidecar = is_silent and self.sidecar_at > NEVER
            self.sidecar_times_out = self.has_silent_sidecar and result.outcome is Outcome.TIMEOUT
            self.sealed_at = at if result.sealed else NEVER
            self.unreported_ticket_at = at if result.has_ticket else NEVER
            self.not_joined_at = at if result.not_joined else NEVER
            self.knew_removal_at = at if result.knows_removal else self.knew_removal_at
            return
        # A probed member has a port. If its Raft address lacks one, the port comes from the setting
        # ``peers``.
        self.evidence.portless, self.evidence.disconnected_at = False, NEVER
        self.evidence.host_at = max(self.evidence.host_at, host_at)
        if result.outcome is not Outcome.REFUSED:
            self._connected_at = max(self._connected_at, host_at)
        self.other_id = result.other_id
        self.probe_sign = result.sign
        if result.new_ip and self._probe_failed:  # a new IP without a failure is only round-robin DNS
            self.moved_at = at
        self._probe_failed = result.outcome is not Outcome.OK
        if result.outcome in {Outcome.OK, Outcome.BAD_ANSWER}:
            self.note_port_answered()
        elif _is_ignored(result) and not self.port_answered:
            # This probe has timed out at an open port that has never answered. The probe's protocol is only a
            # guess, so the port may just be waiting for a different one. Record the outcome ``BAD_ANSWER``
            # instead of ``TIMEOUT``, which would make the member look hung.
            result = replace(result, outcome=Outcome.BAD_ANSWER)
        if self._probe_failed:
            self._add_failure(result, at, thresholds)
        else:
            self._add_answer(result, at, thresholds)

    def detect(
        self,
        thresholds: Thresholds,
        now: float,
        heartbeats: HeartbeatSource,
        reports: ReportSummary,
        *,
        isolated: bool,
        reporters_needed: int,
        maintenance: float | None = None,
    ) -> Transition | None:
        """Run the failure detector for the member, and return the transition if its state has changed.

        ``reports`` summarizes what the other sidecars report about the member. ``isolated`` and
        ``reporters_needed`` are the fields of :class:`MemberEvidence`. ``maintenance`` is the ``set_at`` of
        the member's present maintenance, or None.
        """
        evidence = self.evidence
        # A member that was offline must answer for rise_span without a gap before it is online again. If the
        # contacts that other sidecars report have a gap of suspect_after, that time starts again.
        heard_after = reports.reported_at - evidence.reported_at
        answered_after = reports.reported_main_loop_at - evidence.reported_main_loop_at
        if evidence.portless:
            # A member without a port gets no probes, so its main loop can be idle and show no activity. Only
            # a gap in the contacts restarts such a member's recovery, and a gap in its main loop's activity
            # does not.
            answered_after = 0.0
        if max(heard_after, answered_after) >= thresholds.suspect_after:
            evidence.reported_since = reports.reported_at
        evidence.reported_at = max(evidence.reported_at, reports.reported_at)
        evidence.reported_main_loop_at = max(evidence.reported_main_loop_at, reports.reported_main_loop_at)
        if evidence.portless and not self._awaits(heartbeats):
            # This sidecar can neither probe the member nor expect its heartbeats. So the contacts that other
            # sidecars report count as its own.
            evidence.contact_at = max(evidence.contact_at, evidence.reported_at)
        self.ended_at = max(self.ended_at, reports.reported_closed_at)
        self._end_stall()
        complete = replace(
            evidence,
            heartbeat_at=evidence.heartbeat_at + heartbeats.lag,
            heartbeats_expected=heartbeats.up,
            installing_snapshot=reports.installing_snapshot,
            main_loop_stopped=evidence.main_loop_stopped or reports.main_loop_stopped,
            isolated=isolated,
            silent_reporters=reports.silent_reporters,
            reported_unanswered_at=reports.reported_unanswered_at,
            reported_closed_at=reports.reported_closed_at,
            reported_host_at=reports.reported_host_at,
            reporters_needed=reporters_needed,
            awaited_since=self._awaited_since(heartbeats),
            reported_missing=reports.reported_missing,
        )
        before, self.detected = self.detected, detect(complete, thresholds, self.detected, now)
        has_stopped = self.detected.reason is Reason.MAIN_LOOP_SILENT and self.main_loop_heard_at > NEVER
        if has_stopped and evidence.stalled_since == NEVER:
            evidence.stalled_since = now
        if self.detected.state is before.state:
            return None
        if self.detected.state is State.ONLINE:
            self.is_replaced = self._stalled_before_restart = False
        # A member that goes from the state ``recovering`` back to ``offline`` is still in the same failure,
        # which is counted once.
        if (before.state, self.detected.state) != (State.RECOVERING, State.OFFLINE):
            self.transitions[self.detected.state] += 1
        if self.detected.down and not before.down:
            # The first stop in a maintenance is planned, and does not count as flapping. A second one does.
            if maintenance in {None, self._maintenance}:
                self._failures.append(now)
            self._failed_at, self._maintenance = now, maintenance
        if before.state is State.ONLINE:
            self._left_at = now
        elif self.detected.state is State.ONLINE and now - self._left_at >= thresholds.unit:
            self.returned_at = now
        return Transition(self.server, before, self.detected, complete)

    def _end_stall(self) -> None:
        """Clear ``stalled_since``, the start of the main loop's hang, if the hang is proven to be over.

        Each of these events proves that, if it happened after the hang began:

        - A sidecar has seen the member's main loop work.
        - The member's log index has changed.
        - The process has ended or moved to a new address, and a sidecar has had contact with the member
          since.
        """
        evidence = self.evidence
        has_worked = max(self.main_loop_heard_at, self.log_changed_at) > evidence.stalled_since
        is_new_process = evidence.stalled_since < self.stopped_at < self.heard_at
        if has_worked or is_new_process:
            evidence.stalled_since = NEVER

    def report(
        self, thresholds: Thresholds, now: float, heartbeats: HeartbeatSource, reported_at: float = NEVER
    ) -> ReportedMember | None:
        """Return the member's row in this sidecar's report: what this sidecar has observed, as ages.

        There is a row only if this sidecar has had recent contact with the member, or has expected a contact
        in vain. Otherwise, the result is None. For example, a sidecar that neither probes n2 nor expects its
        heartbeats has no contact even with a healthy n2. A row from that sidecar would wrongly confirm that
        n2 has failed.

        ``reported_at`` is the last contact that the member's own sidecar has reported. The row passes it on
        to sidecars that can't reach the member's host.

        The row leaves out evidence from before this sidecar began to watch the member (``armed_at``). This
        sidecar may have been paused since then for an unknown time, so the age of such evidence is unknown.
        """
        evidence = self.evidence
        heard_at = max(
            evidence.heartbeat_at + heartbeats.lag, evidence.status_at, evidence.process_at, reported_at
        )
        heard_at, main_loop_at, host_at = (
            at if at >= evidence.armed_at else NEVER
            for at in (heard_at, evidence.main_loop_at, self._host_at)
        )
        # The last sign of a hung main loop is reported even if it is from before this sidecar began to watch
        # the member (armed_at), because the hang can have begun before this sidecar started.
        if evidence.main_loop_stopped:
            main_loop_at = evidence.main_loop_at
        other_process = evidence.bad_answers and evidence.path_proven
        failed = evidence.unanswered or other_process or evidence.refusals or self._awaits(heartbeats)
        has_contact = now - max(heard_at, main_loop_at) < thresholds.suspect_after
        if not (has_contact or failed or self._is_own_fault):
            return None
        is_frozen = self._is_own_fault and self.detected.reason is Reason.PROCESS_SILENT
        ignores_probe = evidence.asks_main_loop and probe_unanswered(evidence, thresholds)
        # Unless the probed port is known to be the member's, this sidecar could be probing a wrong address.
        # It then reports refusals only after suspect_after without any contact with the member. Its own
        # failure detector has a similar rule (Facts.port).
        reliable = evidence.is_own_port or now - heard_at >= thresholds.suspect_after
        return ReportedMember(
            peer=self.server.id,
            silence=min(self.without_contact(now), now - self._awaited_since(heartbeats)),
            heartbeat=age(heard_at, now),
            raft=age(main_loop_at, now),
            refusals=evidence.refusals if reliable else 0,
            refused_for=evidence.last_refusal_at - evidence.first_refusal_at if evidence.refusals else 0.0,
            host=age(host_at, now),
            unanswered=evidence.main_loop_stopped or is_frozen or ignores_probe,
            unconnected=self.unconnected_for(thresholds, now),
            never_connected=self.never_connected,
            port_answered=self.port_answered,
            gone=self._is_own_fault and self.detected.reason is Reason.PROCESS_GONE,
        )

    def unconnected_for(self, thresholds: Thresholds, now: float) -> float | None:
        """Return the seconds for which the probes have failed to connect. None if they connect."""
        seconds = max(now - max(self._connected_at, self.evidence.armed_at), 0.0)
        is_refused = self._refused_at > self._connected_at
        is_silent = self.evidence.unanswered > 0 and seconds >= thresholds.host_fresh
        return seconds if self._probe_failed and (is_refused or is_silent) else None

    @property
    def never_connected(self) -> bool:
        """Whether no probe has ever connected to the member.

        In that case, a firewall may be blocking the sidecar's probes, although the member works.
        """
        return self._connected_at == NEVER

    def is_unreachable(self, thresholds: Thresholds, now: float, heartbeats: HeartbeatSource) -> bool:
        """Return whether the member and its host have not answered lately, although they should have."""
        silence = min(self.without_contact(now), now - self.evidence.heartbeat_at - heartbeats.lag)
        return (
            (self._probe_failed or self._expects(heartbeats))
            and silence >= thresholds.suspect_after
            and now - self._host_at >= thresholds.host_fresh
        )

    def would_hear(self, thresholds: Thresholds, now: float, heartbeats: HeartbeatSource) -> bool:
        """Return whether this sidecar would see the member's heartbeats if its process were running."""
        return self._expects(heartbeats) and self.unconnected_for(thresholds, now) is None

    def may_be_succeeded(self, thresholds: Thresholds, at: float) -> bool:
        """Return whether this member, the last known leader, may have been replaced by the time ``at``.

        Telemetry does not name the sender of a heartbeat. If this leader's heartbeats have paused for long
        enough for an election, and its process answers no probe, a new heartbeat can be from its successor.
        """
        evidence = self.evidence
        paused = NEVER < evidence.heartbeat_at <= at - thresholds.heartbeat_timeout / 2
        return paused and not evidence.asks_main_loop and probe_unanswered(evidence, thresholds)

    @property
    def main_loop_heard_at(self) -> float:
        """When any sidecar last had a sign of the member's main loop."""
        return max(self.evidence.main_loop_at, self.evidence.reported_main_loop_at)

    @property
    def heard_at(self) -> float:
        """When any sidecar last had contact with the member's process."""
        return max(self.evidence.contact_at, self.evidence.reported_at)

    @property
    def speaks_raft(self) -> bool:
        """Whether the member's port answers the Raft probe, so that probes test its main loop."""
        evidence = self.evidence
        return (
            self.port_answered and max(evidence.opaque_at, evidence.vouched_at, evidence.process_at) == NEVER
        )

    def ignores_probe(self, thresholds: Thresholds) -> bool:
        """Return whether a probe is still unanswered, although the member's main loop works.

        Two things must be true. The member's host has received the probe. And other evidence shows that the
        main loop worked at least ``suspect_after`` after the probe was sent. The member then does not hang:
        its port probably speaks a different protocol from the probe.
        """
        evidence = self.evidence
        worked_after = self.main_loop_heard_at - evidence.asked_at >= thresholds.suspect_after
        return worked_after and evidence.unanswered > 0 and evidence.host_at > evidence.asked_at

    @property
    def hangs(self) -> bool:
        """Whether the member's process exists, but either that process or its main loop does not answer."""
        return self.detected.reason in {Reason.PROCESS_SILENT, Reason.MAIN_LOOP_SILENT}

    @property
    def is_voter(self) -> bool:
        """Whether the member is a voter in the Raft configuration. A removed member is not."""
        return self.server.suffrage is Suffrage.VOTER and not self.removed

    def contact_age(self, now: float) -> float | None:
        """Return the seconds since the last contact, also before a restart of this sidecar. None: never."""
        return age(max(self.evidence.contact_at, self.restored_contact_at), now)

    def without_contact(self, now: float) -> float:
        """Return the seconds since this sidecar last had contact with the member, or began to watch it."""
        return max(now - max(self.evidence.contact_at, self.evidence.armed_at), 0.0)

    def failed_for(self, now: float) -> float:
        """Return the seconds since the member's last contact or last state change, whichever was first."""
        return max(self.without_contact(now), now - self.detected.since)

    def has_failed(self, thresholds: Thresholds, now: float) -> bool:
        """Return whether the member is neither online nor unknown, and has failed for ``suspect_after``.

        The delay excludes a server that leaves gracefully: it stops just before the sidecar sees its removal.
        """
        failed = self.detected.state not in {State.ONLINE, State.UNKNOWN}
        return failed and self.failed_for(now) >= thresholds.suspect_after

    @property
    def is_probed(self) -> bool:
        """Whether this sidecar has ever probed the member's Raft port."""
        return any(self.probes[kind].total for kind in ProbeKind if kind is not ProbeKind.SIDECAR)

    @property
    def _host_at(self) -> float:
        return max(self.evidence.host_at, self.evidence.sidecar_host_at)

    @property
    def _heartbeats_fail(self) -> bool:
        evidence = self.evidence
        return self.heartbeat_failed_at > max(evidence.contact_at, evidence.reported_at, evidence.armed_at)

    @property
    def _is_own_fault(self) -> bool:
        """Whether the member is this sidecar's own node, has no Raft port to probe, and is failing.

        Failing means that its state is ``suspect``, ``stalled`` or ``offline``. No other sidecar can tell
        whether the process of such a member has ended or is frozen. So this sidecar puts that in its report.
        """
        evidence = self.evidence
        is_own = evidence.portless and max(evidence.status_at, evidence.disconnected_at) > NEVER
        return is_own and self.detected.state in {State.SUSPECT, State.STALLED, State.OFFLINE}

    def _expects(self, heartbeats: HeartbeatSource) -> bool:
        """Return whether this sidecar can expect to see heartbeats between its node and the member.

        That is so if it has already seen such a heartbeat since the last leader change, and the data source
        of the heartbeats is up.
        """
        return heartbeats.up and self.evidence.heartbeat_at > NEVER

    def _awaited_since(self, heartbeats: HeartbeatSource) -> float:
        """Return since when this node, as the leader, expects the member to answer its heartbeats.

        This applies only to another member that has no Raft port to probe. In all other cases, the result is
        :data:`NEVER`.

        A new leader expects an answer even from a member that has never given one. But missing answers prove
        nothing if the data source reports no heartbeats at all. So the source must first have reported an
        answer from any member, or a failed heartbeat to this member.
        """
        if not self.evidence.portless or self.evidence.status_at > NEVER:
            return NEVER
        if heartbeats.leads_since > NEVER:
            return heartbeats.leads_since
        return self.heartbeat_failed_at if self._heartbeats_fail else NEVER

    def _awaits(self, heartbeats: HeartbeatSource) -> bool:
        return self._expects(heartbeats) or self._awaited_since(heartbeats) > NEVER

    def _add_answer(self, result: ProbeResult, at: float, thresholds: Thresholds) -> None:
        evidence = self.evidence
        waited = result.round_trip or 0.0
        late = waited >= thresholds.suspect_after
        # If the answer took suspect_after or longer, record the contact at the time when the probe was sent.
        # The member may have stopped since it received that probe.
        if late:
            evidence.asked_at = at
            at -= waited
        if result.kind is ProbeKind.RAFT:
            evidence.main_loop_at = max(evidence.main_loop_at, at)
        else:
            evidence.process_at = max(evidence.process_at, at)
        self.answered_at = max(self.answered_at, at)
        evidence.unanswered = int(late)
        evidence.bad_answers = 0
        evidence.path_proven = True
        evidence.opaque_at = evidence.vouched_at = NEVER
        self.answered_id = result.answered_id or self.answered_id
        self._reset_refusals()
        if result.term is not None:
            self.term, self.term_at = result.term, at
            if result.last_log_index is not None:
                self.add_log(result.last_log_index, at)
                self._probed_log_at = at
            self.certificate_end = None if result.certificate_left is None else at + result.certificate_left
            self.certificate_lifetime = result.certificate_lifetime
        self._add_contact(at, thresholds)

    def _add_failure(self, result: ProbeResult, at: float, thresholds: Thresholds) -> None:
        evidence = self.evidence
        match result.outcome:
            case Outcome.TIMEOUT:
                evidence.asks_main_loop = result.kind is ProbeKind.RAFT and evidence.opaque_at == NEVER
                evidence.unanswered += 1
                evidence.bad_answers = 0
                if result.waiting is not None:
                    evidence.asked_at = at - result.waiting
                elif evidence.unanswered == 1:
                    # The probe could not connect, so it has no time at which it was sent. Use the time of
                    # this first timeout instead. Only an answer of the member's host after that time shows
                    # that the host is up.
                    evidence.asked_at = at
                if result.host_age is not None:
                    # The probe has connected, so the port is open, and earlier refusals are outdated. This
                    # timeout does not interrupt the member's recovery (its run of contacts without a gap),
                    # because a node with a busy main loop still answers heartbeats. If the whole process
                    # hangs, the heartbeats stop, and that gap interrupts the recovery.
                    self._reset_refusals()
                    return
            case Outcome.BAD_ANSWER:
                evidence.bad_answers += 1
                evidence.unanswered = 0
                self._reset_refusals()
                if evidence.bad_answers == 1:
                    self._first_bad_answer_at = at
                if result.kind is ProbeKind.RAFT and not result.other_id and self._add_opaque(at, thresholds):
                    return
            case Outcome.REFUSED:
                evidence.opaque_at = NEVER
                self._refused_at = at
                evidence.unanswered = evidence.bad_answers = 0
                evidence.refusals += 1
                if evidence.refusals == 1:
                    evidence.first_refusal_at = at
                evidence.last_refusal_at = at
            case _:
                return
        # A failed probe interrupts the member's recovery (its run of contacts without a gap) only if the
        # probed port is known to be the member's.
        if evidence.is_own_port:
            evidence.run_first_at = NEVER

    def _add_opaque(self, at: float, thresholds: Thresholds) -> bool:
        """Record that the Raft port closed a probe without an answer. Return whether that is a contact.

        The process that closed the probe can be the member itself, if its port requires TLS. It can also be a
        proxy in front of a dead member. So the closed probe counts as a contact only if a report or a status
        shows that the member runs. That evidence must be younger than ``gone_after``, and newer than the last
        refused probe.
        """
        evidence = self.evidence
        own_at = max(evidence.status_at, evidence.process_at)
        alive_at = max(evidence.reported_at, own_at, self._own_sidecar_contact_at)
        if alive_at - self._first_bad_answer_at >= thresholds.suspect_after:
            # The member runs, but its port now rejects the probes, for example after a new certificate.
            evidence.path_proven = False
        if evidence.path_proven:
            return False
        evidence.opaque_at = at
        if alive_at <= self._refused_at or at - alive_at >= thresholds.gone_after:
            return False
        evidence.vouched_at = at
        self._add_contact(at, thresholds)
        return True

    def _add_process_contact(self, at: float, thresholds: Thresholds, *, forgeable: bool) -> None:
        """Record a contact with the member other than a probe: a heartbeat, or a status of this node.

        If the member runs after its port has refused a probe, the refusal came from elsewhere, such as a
        firewall. So the contact cancels the recorded refusals. Heartbeats are reported with a delay, so the
        contact must be more than half a ``refusal_span`` later than the first refusal.

        ``forgeable`` means that any local process can have sent the evidence of the contact. Such a contact
        cancels the refusals only if the probed port is not known to be the member's.
        """
        evidence = self.evidence
        contradicts = not (forgeable and evidence.is_own_port)
        if evidence.refusals and contradicts and at - evidence.first_refusal_at > thresholds.refusal_span / 2:
            evidence.path_proven, evidence.vouched_at = False, NEVER
            self._reset_refusals()
        self._add_contact(at, thresholds)

    def _add_contact(self, at: float, thresholds: Thresholds) -> None:
        evidence = self.evidence
        evidence.contact_at = max(evidence.contact_at, at)
        if evidence.run_first_at == NEVER or at - evidence.run_last_at >= thresholds.suspect_after:
            evidence.run_first_at = evidence.run_last_at = at
        evidence.run_last_at = max(at, evidence.run_last_at)

    def _reset_refusals(self) -> None:
        self.evidence.refusals = 0
        self.evidence.first_refusal_at = self.evidence.last_refusal_at = NEVER


def _is_ignored(result: ProbeResult) -> bool:
    """Return whether a probe whose protocol was only a guess has connected, and then timed out.

    The member need not hang: its port may be waiting for a request in a different protocol.
    """
    return result.guessed and result.outcome is Outcome.TIMEOUT and result.host_age is not None


def age(at: float, now: float) -> float | None:
    """Return the seconds since ``at``, or None if it is :data:`NEVER`."""
    return None if at == NEVER else max(now - at, 0.0)
