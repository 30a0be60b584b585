"""One process of a sidecar in a replay: the product's own conclusions, fed with recorded input."""

from contextlib import suppress

import msgspec
from msgspec.structs import replace

from lab.delivery.exports import Reader
from lab.recordings.recording import Arrived
from raft_exporter.cluster.evidence import OtherReport, Outcome, ProbeKind, ProbeResult, SidecarPaused
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.conclusions import Conclusions
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.advice.restart import restart_advice
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.others import own_report
from raft_exporter.sources.sidecars.report import decode
from raft_exporter.storage.database import Stored
from raft_exporter.storage.event_recorder import EventRecorder
from raft_exporter.storage.events import EventLog
from raft_exporter.storage.evidence_log import Accepted, Adopted, Circumstances, Detection, Overridden, Took
from raft_exporter.storage.store import MAX_EVENTS
from raft_exporter.views.cluster_view import cluster_view

_TOKEN = Secret("the-token-of-the-operators")
_SILENT_AFTER = 1.5
"""Seconds without a record after which a process has ended, or is paused. It detects twice a second."""


class ReplayedSidecar:
    """``began`` is its first record, and ``time`` that moment in the lab.

    ``fields`` has the first values of its status and its circumstances. ``answering`` returns the sidecar
    that answers on a host at a time, by the host's name or address.
    """

    def __init__(self, began, time, fields, answering):
        self._answering = answering
        self._at = self._now = began.at
        self._time, self._wall_offset = time, began.wall - began.at
        self._fields, self._probed_at = dict(fields), began.at
        self._circumstances = msgspec.convert(fields, Circumstances)
        self._status = None
        self.state = ClusterState(
            Thresholds.of(began.heartbeat_timeout, began.policy), began.static, began.at
        )
        events = EventRecorder(EventLog(MAX_EVENTS), self._wall, lambda _: None)
        self._conclusions = Conclusions(
            self.state, events, now=lambda: self._now, wall=self._wall, monotonic=lambda: self._now
        )
        self._health = self._conclusions.health
        self._reader = Reader(self.state, self._health)

    def answers_at(self, time):
        """Return whether the process runs at a time of the lab, and let its clock show that time."""
        self._now = self._at + min(max(time - self._time, 0.0), self.state.thresholds.unit)
        return time - self._time < _SILENT_AFTER

    def feed(self, time, record):
        """Replay a record that has this time in the lab."""
        left_out = (time - self._time) - (record.at - self._at)
        self._time, self._at, self._now = time, record.at, record.at
        match record:
            case Took(evidence=SidecarPaused()):
                self._take(SidecarPaused(max(left_out, 0.0)))
            case Took(evidence=ProbeResult(kind=ProbeKind.SIDECAR, outcome=Outcome.BAD_ANSWER) as result):
                self._take(replace(result, has_ticket=self._has_ticket(result.peer)))
            case Took(evidence=evidence):
                self._take(evidence)
            case Arrived():
                self._fetch(record)
            case Detection():
                self._detect(record)
            case Adopted(at, heartbeat_timeout, policy, static):
                self.state.adopt(Thresholds.of(heartbeat_timeout, policy), static, at)

    def restore(self, stored):
        self._conclusions.restore(stored, self._circumstances.cluster, self._now)

    def database(self, before):
        """Return the content of the database when the process ends. It keeps what the process can't renew."""
        self._now, known = self._at, self._circumstances
        stored = self._conclusions.to_store(known.cluster, has_secret=known.has_secret)
        before = before or Stored()
        kept = ("memory", "memory_at") if stored.memory is None else ()
        kept += tuple(name for name in ("history", "observations") if getattr(stored, name) is None)
        return replace(stored, **{name: getattr(before, name) for name in kept})

    def scrape(self):
        return self._reader.scrape(self._now)

    def view(self):
        """Return the answer of /api/v1/cluster."""
        view = cluster_view(self.state, self._now, self._wall(), self._health, self._circumstances.system)
        return msgspec.to_builtins(view)

    def restart_advice(self):
        """Return the answer of ``safe-to-restart`` about each voter."""
        verdict, voters = self._health.verdict(self.state, self._now), self.state.members.voters
        return [
            restart_advice(self.state, self._health, each.server.id, self._now, verdict) for each in voters
        ]

    def report(self, *, is_whole):
        """Return the body of the report. None while the node's id is unknown."""
        report = self._health.report(self.state, self._now, is_whole=is_whole)
        entries = self._conclusions.overrides.entries()
        return report and own_report(report, entries, self._token, self._wall())

    def unnamed_node(self):
        return self._conclusions.unnamed_node()

    @property
    def _token(self):
        return _TOKEN if self._circumstances.has_token else None

    def _wall(self):
        return self._now + self._wall_offset

    def _take(self, evidence):
        self._conclusions.take(evidence, self._now)

    def _has_ticket(self, peer):
        with suppress(KeyError):
            other = self._answering(self.state.members[peer].server.address, self._time)
            return bool(other and other.state.node.id is None and other.unnamed_node().has_ticket)
        return False

    def _fetch(self, arrived):
        """The sender had a report in the real run. It can lack one here if the replay has restarted it."""
        peer, sender = arrived.peer, self._answering(arrived.sender, self._time)
        result = ProbeResult(peer, ProbeKind.SIDECAR, Outcome.OK, host_age=0.0)
        if not (body := sender and sender.report(is_whole=peer not in self.state.observations.complete)):
            self._take(replace(result, outcome=Outcome.BAD_ANSWER if sender else Outcome.REFUSED))
            return
        is_proved = self._circumstances.has_secret or self._circumstances.has_token
        message = decode(body, self._wall(), self._token, proved=is_proved)
        if message.report.reporter != peer:
            self._take(OtherReport(peer, message.report))
            return
        self._take(replace(result, round_trip=arrived.age))
        self._take(replace(message.report, age=arrived.age))
        if not self.state.is_foreign(message.report):
            self._conclusions.overrides.take(message.overrides, fresh=message.fresh)

    def _detect(self, detection):
        self._wall_offset = detection.wall - detection.at
        if changes := detection.changes:
            self._fields |= changes
            self._circumstances, self._status = msgspec.convert(self._fields, Circumstances), None
            self._probed_at = detection.at if "write_probe" in changes else self._probed_at
        state, known = self.state, self._circumstances
        state.inputs.up, state.inputs.api_refuses = dict(known.sources), known.api_refuses
        state.inputs.dropped, state.roster.configured = known.dropped, known.expected_voters
        if known.host_name:
            state.set_host_name(known.host_name)
        for decision in detection.decisions:
            match decision:
                case Overridden(override):
                    self._conclusions.overrides.take([override])
                case Accepted(author, reason, announces):
                    self._conclusions.acceptances.accept(author, reason, announces=announces)
        self._conclusions.detect(detection.at, self._present_status)
        if errors := self._health.errors:
            raise next(iter(errors.values()))

    def _present_status(self):
        if self._status is None:
            status = msgspec.convert(self._fields, SidecarStatus)
            seal, in_pod = status.auto_unseal, bool(status.namespace)
            profile = profile_of(*self._circumstances.wording, auto_unseal=seal, in_pod=in_pod)
            self._status = replace(status, profile=profile)
        probe, later = self._status.write_probe, self._now - self._probed_at
        if probe is not None:
            worked = None if probe.worked is None else probe.worked + later
            probe = replace(probe, lasted=probe.lasted and probe.lasted + later, worked=worked)
        return replace(self._status, unix_time=self._wall(), write_probe=probe)
