"""Connects the layers of ``health`` for one sidecar.

The sidecar calls :meth:`HealthChecks.update` with the cluster state. Each update adds this sidecar's
observation to the log, plays the log up to the present, and renews the series of the alerts. The views and
the restart advice read the verdict.
"""

from collections.abc import Mapping, Sequence
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Assessment, Report
from raft_exporter.cluster.observation import LogExcerpt
from raft_exporter.cluster.observation_log import Author
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alerts.open_alerts import Labels
from raft_exporter.health.alerts.series import AlertSeries, next_series, witness_of
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks import BY_NAME, CHECKS
from raft_exporter.health.checks.check import CheckInput, HealthCheck, Need
from raft_exporter.health.checks.needs import LEADERS_REPORT, WORKING_CODE
from raft_exporter.health.episodes import Episodes
from raft_exporter.health.history.trends import Trends
from raft_exporter.health.history.write_meter import WriteMeter
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.maintenance import Maintenance, own_overrides
from raft_exporter.health.moment.writes import WORKING, Work
from raft_exporter.health.observing.cause_signs import own_signs
from raft_exporter.health.observing.local_faults import LocalResults, run_checks
from raft_exporter.health.observing.observer import observe
from raft_exporter.health.observing.starts import known_starts
from raft_exporter.health.observing.voter_input import VoterInput
from raft_exporter.health.outages import WriteRecord
from raft_exporter.health.past import Past
from raft_exporter.health.playback import Playback, Second
from raft_exporter.health.problems import start_left
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.texts.wording import Writer
from raft_exporter.health.verdict.effect import Effect
from raft_exporter.health.verdict.status import HealthStatus, status_of
from raft_exporter.health.verdict.verdict import Verdict

_NOTHING: Final = SidecarStatus()
_NEEDED_BY: Final = {
    need: [other for other in CHECKS if need in other.detection.needs]
    for check in CHECKS
    for need in check.detection.needs
} | {LEADERS_REPORT: [check for check in CHECKS if check.detection.of_leader]}


class HealthChecks:
    """The health of the cluster at one sidecar. Only :meth:`update` and :meth:`fail` change it."""

    def __init__(self) -> None:
        self.sidecar = _NOTHING
        """The sidecar's own status, such as its free disk space and its settings, as of the last update."""
        self.trends = Trends()
        self.maintenance = Maintenance()
        self.writes = WriteRecord()
        self.episodes = Episodes()
        self.second = self._preview = Second(Past(0, 0))
        """The last whole second of the log. The alerts follow from it, and the views from the next one."""
        self.series: dict[Labels, AlertSeries] = {}
        self.effect = Effect.UNKNOWN
        """The effect of all problems together, as of the last update."""
        self._playback, self._meter = Playback(), WriteMeter()
        self._local = LocalResults({}, frozenset(), {})
        self._author: Author | None = None
        self._updated_at = NEVER

    @property
    def errors(self) -> Mapping[str, Exception]:
        """The exception of each check that had an internal error in the last update, by the check's name."""
        return self._local.errors

    def is_due(self, state: ClusterState, now: float) -> bool:
        """Return whether :meth:`update` should run although no member has changed its state.

        That is about twice per T (the HeartbeatTimeout, from 0.3 to 1 s).
        """
        return now - self._updated_at >= 0.45 * state.thresholds.unit

    def update(
        self, state: ClusterState, now: float, sidecar: SidecarStatus = _NOTHING
    ) -> tuple[list[Problem], list[Problem]]:
        """Check the cluster at the time ``now``. Return the problems that began and ended."""
        self.sidecar, self._updated_at = sidecar, now
        try:
            return self._update(state, now)
        # A bug must not end the process. All sidecars see the same cluster, so they would all hit the bug,
        # and exit together.
        except Exception as error:
            self.fail(error)
            return [], []

    def fail(self, error: Exception) -> None:
        """Record that the whole evaluation has failed. Until the next update, no check can tell."""
        self._local, self.effect = self._local._replace(errors=dict.fromkeys(BY_NAME, error)), Effect.UNKNOWN

    def report(self, state: ClusterState, now: float, *, is_whole: bool = False) -> Report | None:
        """Return the report for the other sidecars. None while the id of the node is unknown.

        The report has the recent changes of the log, or the whole log.
        """
        if state.node.id is None:
            return None
        return replace(self._report(state, now), observations=self.excerpt(state, now, is_whole=is_whole))

    def excerpt(self, state: ClusterState, now: float, *, is_whole: bool) -> LogExcerpt:
        """Return the recent changes of the log, or the whole log."""
        return state.observations.excerpt(self._author, now + state.paused_for, is_whole=is_whole)

    def verdict(self, state: ClusterState, now: float) -> Verdict:
        """Return what the sidecars together know about the cluster at the time ``now``."""
        return self._verdict(self._inputs(state, now))

    def status(self, verdict: Verdict) -> HealthStatus:
        """Return the cluster's status in one word, the effect of its problems, and why it may be unknown."""
        return status_of(verdict, self.errors.keys() - self.sidecar.disabled)

    def witness(self, state: ClusterState) -> Witness:
        """Return how well this sidecar can judge its cluster, as the value of ``raft_cluster_witness``."""
        is_outside = state.is_member is False or state.was_removed or state.identities.is_outsider
        return witness_of(self.second, is_member=not is_outside)

    def missing_sources(self, verdict: Verdict) -> Mapping[Need, Sequence[HealthCheck]]:
        """Return what the sidecar can't see at the moment, and the checks that can't work without it."""
        has_started = bool(verdict.moment.witnesses.seen) and start_left(verdict.past) <= 0
        missing = {
            need: checks
            for need, checks in _NEEDED_BY.items()
            if has_started and not need.is_met(verdict.inputs)
        }
        missing[WORKING_CODE] = [check for check in CHECKS if check.name in self.errors]
        wanted = {
            need: [check for check in checks if check.name not in self.sidecar.disabled]
            for need, checks in missing.items()
        }
        return {need: checks for need, checks in wanted.items() if checks}

    def _update(self, state: ClusterState, now: float) -> tuple[list[Problem], list[Problem]]:
        writes = self._preview.moment.writes
        struggle = writes.is_hesitating or writes.work in {Work.SLOW, Work.BLOCKED}
        self.trends.update(state, now, self.sidecar, writes_struggle=struggle)
        inputs = self._inputs(state, now)
        self._observe(inputs)
        before, log, time = self.second, state.observations, now + state.paused_for
        shown = self._preview.moment
        self.second = self._playback.until(log, time)
        self._preview = self._playback.preview(log, time)
        if self.second is not before:
            log.forget({self._own(state), *state.members}, time)
            writer = Writer(self.second, inputs, self._own(state), self._local.faults)
            self.series = next_series(self.series, writer, self.witness(state))
            self._record_writes(inputs, min(self.second.now - before.now, 2))
        self.maintenance.update(inputs, self._preview.moment)
        is_calm = self.effect is Effect.HEALTHY and not (self._preview.problems or self.episodes.open)
        if is_calm and self._preview.moment is shown and (self.second is before or self.second.now % 2):
            return [], []  # to save CPU time, an unchanged healthy cluster gets a verdict only every 2 s
        verdict = self._verdict(inputs)
        self.effect = self.status(verdict).effect
        return self.episodes.update(verdict)

    def _observe(self, inputs: CheckInput) -> None:
        """Add what this sidecar sees to the log."""
        state, own = inputs.state, self._own(inputs.state)
        # After a start, the sources have not all answered yet.
        if inputs.now - state.started_at < state.thresholds.unit:
            return
        if self._author is None or self._author.node != own:
            # The time tells this process from the earlier ones.
            self._author = Author(own, round(1000 * (inputs.sidecar.unix_time or inputs.now)))
        self._local, log, time = run_checks(inputs, own), state.observations, inputs.now + state.paused_for
        seen = replace(
            observe(inputs, own),
            hears=log.heard(time) | {own},
            faults=frozenset(self._local.faults),
            cannot_tell=self._local.cannot_tell,
            began=(*self.second.past.old_starts, *known_starts(inputs)),
        )
        log.add(self._author, seen, time)

    def _record_writes(self, inputs: CheckInput, seconds: int) -> None:
        state, moment, past = inputs.state, self.second.moment, self.second.past
        offset = round(self.sidecar.unix_time - inputs.now, 1) if self.sidecar.unix_time else 0.0
        self.writes.follow(past, offset - state.paused_for)
        if self.sidecar.write_probe or moment.probes:
            self.writes.count(past, seconds)
        is_proven = (
            moment.is_proven and moment.writes.work is not Work.UNKNOWN and not moment.writes.is_assumed
        )
        work = moment.writes.work in WORKING if is_proven else None
        stuck_since = self.trends.state_machine.stuck_since
        for period in self._meter.update(state, inputs.now, work=work, stuck_since=stuck_since):
            self.writes.observe(period, offset)

    def _own(self, state: ClusterState) -> str:
        return state.node.id or self.sidecar.introduction.id

    def _inputs(self, state: ClusterState, now: float) -> CheckInput:
        return CheckInput(state, now, VoterInput.of(state, now), self.sidecar, self.trends)

    def _verdict(self, inputs: CheckInput) -> Verdict:
        writer = Writer(self._preview, inputs, self._own(inputs.state), self._local.faults)
        return Verdict(writer, lambda: self._report(inputs.state, inputs.now))

    def _report(self, state: ClusterState, now: float) -> Report:
        voter_input, sidecar, trends = VoterInput.of(state, now), self.sidecar, self.trends
        assessment = Assessment(
            leader="" if state.node.is_late else voter_input.leader.id or "",
            leaderless=voter_input.is_leaderless,
            disabled=tuple(sorted(sidecar.disabled)),
            overrides=own_overrides(state),
            reserved=self.maintenance.reserved,
            restarted=self.maintenance.restarted,
            uptime=now - state.started_at,
            signs=tuple(own_signs(voter_input, sidecar, trends)),
            restart_time=sidecar.restart_time,
            write_probe=sidecar.write_probe,
            step_times=trends.steps.times,
            database_size=trends.snapshots.database_size,
            proofs=trends.proofs.report(now),
            history=state.history.report(now),
            expected_voters=state.roster.configured or 0,
        )
        report = state.report(now) or Report("", (), isolated=state.isolated)
        return replace(report, commit_seconds=trends.usual_commit, assessment=assessment)
