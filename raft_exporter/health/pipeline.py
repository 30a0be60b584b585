"""Runs the steps of ``health`` in order, and keeps their state between two updates.

The sidecar calls :meth:`HealthChecks.update` with the cluster state. Each update does this:

1. It adds the write probes to the record of writes, updates the histories, and rates each voter.
2. It runs the checks. Their findings become this sidecar's problems, and enter its report.
3. It counts the reports of all sidecars, including its own. The result is the verdict, which completes the
   entry in the record of writes.
4. It adds mutes, waits and texts to the problems of the verdict. The result is the notices.
5. It updates the list of the open alerts, and records each problem in the ledger.

The views and the restart advice read the results from :class:`HealthChecks`.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Assessment, Report, ReportedVoter
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.absences import Absences
from raft_exporter.health.alerts.alert_input import AlertInput
from raft_exporter.health.alerts.effect import Effect
from raft_exporter.health.alerts.notifications import Notices, loss_by_isolation, notices_of
from raft_exporter.health.alerts.open_alerts import OpenAlerts
from raft_exporter.health.alerts.repair import Repairs
from raft_exporter.health.alerts.resolution import with_resolution
from raft_exporter.health.alerts.status import HealthStatus, status_of
from raft_exporter.health.alerts.witness import Witness, witness_of
from raft_exporter.health.checks import BY_NAME, CHECKS
from raft_exporter.health.checks.check import CheckInput, HealthCheck, Need
from raft_exporter.health.checks.leader import LEADER_UNRESPONSIVE, NO_LEADER, RECURRING
from raft_exporter.health.checks.members import (
    COMMIT_STALLED,
    FOLLOWER_LAGGING,
    PEER_UNREACHABLE,
    REPLICATION_STALLED,
)
from raft_exporter.health.checks.needs import WORKING_CODE, has_lost_its_sidecar
from raft_exporter.health.checks.node import DISK_FULL, NODE_ISOLATED, NODE_REMOVED
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST, TWO_CLUSTERS
from raft_exporter.health.checks.writes_unknown import OWN_PROBE_FAILS, WRITES_UNKNOWN
from raft_exporter.health.history.entry_rate import EntryRate
from raft_exporter.health.history.log_lag import LogHistory
from raft_exporter.health.history.trends import Trends, probed_writes
from raft_exporter.health.history.write_periods import SAMPLE_INTERVAL
from raft_exporter.health.history.write_record import WriteRecord
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.maintenance import Maintenance, muted_members, own_overrides
from raft_exporter.health.problems.earlier_starts import EarlierStarts, StoredProblems
from raft_exporter.health.problems.findings import Findings
from raft_exporter.health.problems.problem import Phase, Problem, WhyCantTell
from raft_exporter.health.verdict.ledger import Ledger
from raft_exporter.health.verdict.verdict import Verdict, judge
from raft_exporter.health.verdict.vote import Vote
from raft_exporter.health.verdict.write_meter import WriteMeter
from raft_exporter.health.voters.cause_signs import ObservedSigns, all_signs, own_signs
from raft_exporter.health.voters.dropouts import Dropouts
from raft_exporter.health.voters.standing import (
    MemberFaults,
    Standing,
    Voter,
    applies_nothing,
    not_applying,
    voters_of,
)
from raft_exporter.health.voters.voter_input import VoterInput

_NOTHING: Final = SidecarStatus()
_DISSENT_AFTER: Final = 60.0
"""Seconds that the other sidecars get to confirm a problem that fires here. Then it counts as outvoted."""
_JUST_SUSPECTED: Final = 20.0
"""Seconds after its own suspicion of an outage in which a sidecar with few reports overrules no other one."""
_JUST_CRITICAL: Final = 20.0
"""Seconds after the end of a critical problem in which the cluster does not count as healthy yet.

A problem that becomes pending in this time may belong to the same incident. So a pending critical problem
then keeps the status from being ``ok``.
"""


class HealthChecks:
    """The health of the cluster at one sidecar. Only :meth:`update` and :meth:`fail` change it."""

    def __init__(self) -> None:
        self.findings = Findings()
        self.ledger = Ledger()
        self.earlier_starts = EarlierStarts()
        self.exported = OpenAlerts()
        self.repairs = Repairs()
        self.maintenance = Maintenance()
        self.absences = Absences()
        self._dropouts = Dropouts()
        self.sidecar = _NOTHING
        """The sidecar's own status, such as its free disk space and its settings, as of the last update."""
        self.writes = WriteRecord()
        self.effect = Effect.UNKNOWN
        """The effect of all problems together, according to the last verdict."""
        self._meter = WriteMeter()
        self._trends = Trends()
        self._last: tuple[Verdict | None, dict[str, Override]] = None, {}
        """The verdict of the last update, and the overrides that were active then."""
        self._updated_at = self._critical_at = NEVER
        self._was_well = False
        """Whether this sidecar saw the cluster free of critical problems before its pending problems began.

        If it did, the pending problems are new, and the status can still be ``ok``. If it did not, as just
        after its start, a problem that is only pending here may have paged long ago through other sidecars.
        The status must then not be ``ok``.
        """

    @property
    def errors(self) -> Mapping[str, Exception]:
        """The exception of each check that had an internal error in the last update, by the check's name."""
        return self.findings.cant_tell.errors

    @property
    def recent_store_errors(self) -> int:
        """How many errors of the database are recent enough to raise ``store_failing``."""
        return self._trends.store_errors

    @property
    def entries(self) -> EntryRate:
        """How many entries Raft adds per second."""
        return self._trends.entries

    @property
    def log(self) -> LogHistory:
        """The history of the members' log positions in the last minute."""
        return self._trends.log

    @property
    def active(self) -> Sequence[Problem]:
        """The problems of enabled checks that fire at this sidecar, whether the others agree or not."""
        return [
            problem
            for problem in self.findings.firing.values()
            if problem.check.name not in self.sidecar.disabled
        ]

    @property
    def missing_sources(self) -> Mapping[Need, Sequence[HealthCheck]]:
        """What the sidecar can't see at the moment, and the checks that can't work without it."""
        failed = {WORKING_CODE: [check for check in CHECKS if check.name in self.errors]}
        wanted = {
            need: [check for check in checks if check.name not in self.sidecar.disabled]
            for need, checks in (self.findings.cant_tell.missing_sources | failed).items()
        }
        return {need: checks for need, checks in wanted.items() if checks}

    def is_due(self, state: ClusterState, now: float) -> bool:
        """Return whether :meth:`update` should run although no member has changed its state.

        While a member is down, the failure detector runs up to ten times per T (the HeartbeatTimeout, from
        0.3 to 1 s). The checks normally run only about twice per T. They keep the detector's rate for the
        second in which a pending problem is due to fire.
        """
        is_expiring = any(
            0 <= now - problem.since - problem.raise_after < 1 for problem in self.findings.pending.values()
        )
        return is_expiring or now - self._updated_at >= 0.45 * state.thresholds.unit

    def update(
        self, state: ClusterState, now: float, sidecar: SidecarStatus = _NOTHING
    ) -> tuple[list[Problem], list[Problem]]:
        """Check the cluster at the time ``now``. Return the problems that began and ended."""
        self.sidecar, self._updated_at = sidecar, now
        try:
            self.writes.measure(probed_writes(state, sidecar, now))
            self._trends.update(
                state,
                now,
                sidecar,
                self.writes,
                paged_at=self.ledger.last_fired(_has_own_page, now),
                outage_paged_at=self.ledger.last_fired(_pages_for_outage, now),
            )
            inputs = self.check_input(state, now)
            self.findings.update(inputs, self.ledger.open)
            self.maintenance.update(inputs)
            self._dropouts.update(
                inputs.voter_input, inputs.voters, self.log, state.started_at, is_isolated=state.isolated
            )
            self.absences.update(inputs, self.findings.firing, self.ledger.fired.values())
            inference, stuck_since = self.writes.latest.inference, self._trends.state_machine.stuck_since
            for period in self._meter.update(state, now, inference=inference, stuck_since=stuck_since):
                self.writes.observe(period, self._unix_offset)
            began, ended = self._enter_verdict(inputs)
            ended = [
                replace(each, since=self.earlier_starts.start_of(each.key, each.since)) for each in ended
            ]
            self.earlier_starts.keep_only({*self.ledger.current, *self.findings.true_conditions}, now)
        # A bug must not end the process. All sidecars see the same cluster, so they would all hit the bug,
        # and exit together.
        except Exception as error:
            self.fail(error)
            return [], []
        return began, ended

    def fail(self, error: Exception) -> None:
        """Record that the whole evaluation has failed. Until the next update, no check can tell."""
        self.findings.cant_tell.errors = dict.fromkeys(BY_NAME, error)
        self.effect = Effect.UNKNOWN

    def report(self, state: ClusterState, now: float) -> Report | None:
        """Return the report for the other sidecars. None while the id of the node is unknown."""
        return None if state.node.id is None else self._report(state, self.voters(state, now), now)

    def voters(self, state: ClusterState, now: float) -> dict[str, Voter]:
        """Return whether the cluster can rely on each voter, as this sidecar sees it before the vote."""
        voter_input = VoterInput.of(state, now)
        return voters_of(voter_input, self.log, self._faults(voter_input))

    def signs(self, state: ClusterState, now: float) -> ObservedSigns:
        """Return what any sidecar observes about why members fail, such as a failed DNS lookup."""
        return all_signs(VoterInput.of(state, now), self.sidecar, self._trends)

    def verdict(self, state: ClusterState, now: float) -> Verdict:
        """Return what the sidecars together know about the cluster at the time ``now``."""
        voters = self.voters(state, now)
        vote = Vote(state, self._report(state, voters, now), now)
        probes = probed_writes(state, self.sidecar, now)
        return judge(
            state,
            vote,
            voters,
            self.findings,
            self.ledger,
            probes=probes,
            record=self.writes,
            trends=self._trends,
        )

    def recent_verdict(self, state: ClusterState, now: float) -> Verdict:
        """Return what the sidecars agree on about the cluster, reusing the last update's result if possible.

        A new verdict is computed if an override has changed, or if the last one is older than T (the
        HeartbeatTimeout, from 0.3 to 1 s). This saves work for callers that need no newer verdict, such as a
        scrape.
        """
        last, overrides = self._last
        is_recent = last and 0 < now - last.vote.now <= state.thresholds.unit and overrides == state.overrides
        return last if last and is_recent else self.verdict(state, now)

    def notices(self, state: ClusterState, verdict: Verdict, now: float) -> Notices:
        """Return the problems that the sidecars agree on, with their texts and whether they are muted."""
        return notices_of(state, self.sidecar, verdict, self.absences, now)

    def status(self, state: ClusterState, verdict: Verdict, notices: Notices, now: float) -> HealthStatus:
        """Return the cluster's status in one word, the effect of its problems, and why it may be unknown."""
        failed = self.errors.keys() - self.sidecar.disabled
        # A new leader can resolve a critical problem before this sidecar has detected that the old leader is
        # down. For that moment, the cluster would look healthy. So a leader that was elected just after a
        # critical problem counts as unproven for ``suspect_after``.
        is_new = now - state.node.leader_since < state.thresholds.suspect_after
        has_ended_page = is_new and now - self._critical_at < _JUST_CRITICAL
        return status_of(
            state,
            self.sidecar,
            verdict,
            notices,
            now,
            failed_checks=failed,
            was_well=self._was_well,
            briefly_behind=self._trends.followers.briefly_behind(),
            has_unproven_leader=has_ended_page or self._trends.elections.has_unproven_leader,
        )

    def witness(self, state: ClusterState, verdict: Verdict) -> Witness:
        """Return how well this sidecar can judge its cluster, as the value of ``raft_cluster_witness``."""
        suspicions = (each for each in self.exported.series.values() if each.is_of_lone_sidecar)
        has_suspected = any(verdict.vote.now - each.fired_at < _JUST_SUSPECTED for each in suspicions)
        return witness_of(state, verdict, started=self.findings.has_started, has_suspected=has_suspected)

    def ending(self) -> list[Problem]:
        """Return the problems that are solved, although their alerts still fire."""
        return [
            problem
            for key, problem in self.ledger.resolved.items()
            if problem.alerts and key in self.exported.series
            if not problem.replaced_by and key not in self.ledger.pending_or_suspected
        ]

    def start_of(self, problem: Problem) -> float:
        """Return when a problem began, even if that was before a restart of this sidecar.

        For a problem that blocks writes, that is the start of the outage.
        """
        return self.earlier_starts.start_of(problem.key, self.observed_start_of(problem))

    def observed_start_of(self, problem: Problem) -> float:
        """Return when a problem, or its outage, began according to the evidence of this process."""
        is_outage = problem.check.affects_writes and problem.phase in {Phase.FIRING, Phase.UNVERIFIED}
        outages = (
            self.writes.outages.since(problem.since) if is_outage and problem.cause is not RECURRING else []
        )
        return outages[-1].start if outages else problem.since

    def remember_problems(self, wall: float, now: float) -> StoredProblems:
        """Return the starts of the problems, for the next start of the sidecar."""
        starts = {key: self.start_of(problem) for key, problem in self.ledger.current.items()}
        return self.earlier_starts.remember(starts, wall, now)

    def unmuted(self, state: ClusterState) -> list[Problem]:
        """Return the ``active`` problems that no override of this sidecar mutes."""
        overrides = own_overrides(state)
        return [problem for problem in self.active if problem.peer not in muted_members(problem, overrides)]

    def outvoted(self, now: float) -> list[Problem]:
        """Return the problems of this sidecar that the others have not confirmed for a minute."""
        agreed = {*self.exported.series, *self.ledger.fired}
        return [
            problem
            for problem in self.active
            if problem.key not in agreed and now - problem.since >= problem.raise_after + _DISSENT_AFTER
        ]

    @property
    def _unix_offset(self) -> float:
        """The seconds by which the Unix time is ahead of the sidecar's clock. 0 if that time is unknown."""
        return self.sidecar.unix_time - self._updated_at if self.sidecar.unix_time else 0.0

    def check_input(self, state: ClusterState, now: float) -> CheckInput:
        """Return the input of the checks at the time ``now``."""
        voter_input = VoterInput.of(state, now)
        faults = self._faults(voter_input)
        return CheckInput(
            state,
            now,
            voter_input,
            self.sidecar,
            self._trends,
            self.writes,
            voters_of(voter_input, self.log, faults),
            faults,
            commits_nothing=(COMMIT_STALLED.name, "") in self.findings.firing,
            outage_is_named=any(problem.check.affects_writes for problem in self.ledger.fired.values()),
            other_outage_at=self.ledger.last_fired(_besides_unresponsive, now),
            outage_page_at=self.exported.outage_at,
            doubts_writes=(WRITES_UNKNOWN.name, "") in self.findings.firing.keys() & self.exported.series,
            was_unresponsive=(LEADER_UNRESPONSIVE.name, state.node.id) in self.findings.firing,
        )

    def _faults(self, voter_input: VoterInput) -> MemberFaults:
        """Return the faults that keep the cluster from relying on a voter, such as a full disk.

        Most of them are problems from the previous update.
        """

        def members(check: HealthCheck) -> set[str]:
            of_others = self.ledger.open if check.needs_one_sidecar else {}
            found = (*self.findings.firing.items(), *of_others.items())
            return {peer for (name, peer), problem in found if name == check.name and problem.blames_member}

        return MemberFaults(
            absent=self.findings.absent,
            without_entries=members(REPLICATION_STALLED),
            lagging=members(FOLLOWER_LAGGING),
            full_disk=members(DISK_FULL),
            partitioned=members(PEER_UNREACHABLE),
            cannot_connect=voter_input.own_id in self.findings.links.diagnosis.outgoing,
            raft_uses_api_certificate=self.sidecar.profile.raft_uses_api_certificate,
            not_applying=not_applying(voter_input, self._trends),
            unverified={
                problem.peer
                for problem in self.ledger.open.values()
                if problem.phase is Phase.UNVERIFIED and problem.check.meaning.lowers_tolerance
            },
        )

    def _enter_verdict(self, inputs: CheckInput) -> tuple[list[Problem], list[Problem]]:
        """Compute what the sidecars agree on, and update the record of writes, alerts and problem records.

        Return the problems that have begun to fire, and those that have ended.
        """
        state, now = inputs.state, inputs.now
        is_sure = QUORUM_AT_RISK.name not in self.findings.cant_tell.checks and not state.isolated
        if self._is_quiet(state) and state.is_calm(now) and now - self.writes.latest.at < SAMPLE_INTERVAL:
            self._was_well, self._last = is_sure, (None, {})
            # In a healthy cluster, the only use of a verdict is an entry in the record of writes every
            # ``SAMPLE_INTERVAL``. Skipping the other verdicts saves CPU.
            return [], []
        verdict = self.verdict(state, now)
        self._last = verdict, dict(state.overrides)
        self.writes.enter(
            verdict.writes,
            self._unix_offset,
            woke_at=state.woke_at,
            reported_starts=_outage_starts(state, verdict),
            can_judge=_can_judge_writes(state, verdict),
        )
        notices = self.notices(state, verdict, now)
        witness = self.witness(state, verdict)
        lost = self._loss_by_isolation(state, now)
        self.exported.update(
            AlertInput.of(state, verdict, notices, witness=witness, lost=lost, writes=self.writes)
        )
        self.exported.conclude(lambda series: with_resolution(series, inputs, verdict))
        self.repairs.update(verdict, self.ledger.resolved, now)
        if any(problem.pages for problem in (*notices.problems, *notices.suspected)):
            self._critical_at = now
        is_well = is_sure and not verdict.alone and now - self._critical_at >= _JUST_CRITICAL
        self._was_well = is_well and (self._was_well or not _may_page(verdict, notices))
        self.effect = self.status(state, verdict, notices, now).effect
        # The problem of a disabled check is missing from the notifications, but the restart advice needs it.
        # So it is recorded in the ledger as muted. Such a problem has no texts, and so causes no event.
        agreed = {problem.key: replace(problem, muted=True) for problem in verdict.problems}
        agreed |= {problem.key: self._with_alert(problem) for problem in notices.problems}
        pending = (*notices.pending, *notices.suspected)
        excused = state.muted(now) & {*inputs.absent, *state.roster.vacancies}
        began, ended = self.ledger.enter(
            [*agreed.values()], pending, _cut_off_by(state, verdict), now, excused=excused
        )
        return _with_texts(began), _with_texts(ended)

    def _with_alert(self, problem: Problem) -> Problem:
        """Return a problem with its own open alert, if it has one."""
        series = self.exported.series.get(problem.key)
        return replace(problem, alerts={series.since: series.opened}) if series else problem

    def _is_quiet(self, state: ClusterState) -> bool:
        """Return whether no sidecar has a problem or had one lately, and the write probes show no outage."""
        if self.findings.firing or self.findings.pending or self.exported.series or not self.ledger.is_empty:
            return False
        if self.writes.is_interrupted:
            return False
        return not any(
            received.report.checks or received.assessment.confirming or received.assessment.unverified
            for received in state.reports.latest().values()
        )

    def _loss_by_isolation(self, state: ClusterState, now: float) -> Problem | None:
        """Return a suspected ``quorum_lost`` problem while this node is isolated, or else None.

        The sidecar of an isolated node can't tell whether it is cut off, or whether the other voters are
        down.
        """
        isolation = self.findings.firing.get((NODE_ISOLATED.name, state.node.id or ""))
        if isolation is None or QUORUM_LOST.name in self.sidecar.disabled:
            return None
        return loss_by_isolation(state, self.sidecar, self.writes.latest, isolation.since, now)

    def _report(self, state: ClusterState, voters: Mapping[str, Voter], now: float) -> Report:
        # Leave out the checks that have failed with an internal error. Their last result would keep the
        # problem firing at the other sidecars after a repair.
        firing = {key: problem for key, problem in self.findings.firing.items() if key[0] not in self.errors}
        return replace(
            state.report(now) or Report("", (), isolated=state.isolated),
            checks=tuple(firing),
            causes=tuple((*key, problem.cause.name) for key, problem in firing.items() if problem.cause),
            commit_seconds=self._trends.usual_commit,
            assessment=self._assessment(state, voters, now),
        )

    def _assessment(self, state: ClusterState, voters: Mapping[str, Voter], now: float) -> Assessment:
        """Return the part of the report with this sidecar's conclusions, besides its firing problems.

        Just after a start, a pause or an isolation, the evidence can be old. The sidecar then reports that it
        can't tell for any check, and does not report that any voter counts.
        """
        findings, voter_input, has_just_woken = (
            self.findings,
            VoterInput.of(state, now),
            state.has_just_woken(now),
        )
        reasons = (
            dict.fromkeys(BY_NAME, WhyCantTell.WARMING_UP) if has_just_woken else findings.cant_tell.checks
        )
        at_risk = findings.firing.get((QUORUM_AT_RISK.name, ""))
        fresh = {voter_input.own_id or "", *voter_input.reports_within(state.thresholds.suspect_after)}
        return Assessment(
            # The vote takes this leader as proof that writes work, and a late status is too old for that.
            leader="" if state.node.is_late else voter_input.leader.id or "",
            leaderless=voter_input.is_leaderless,
            voters=tuple(
                ReportedVoter(peer, voter.standing, voter.absence or "", voter.takes_part)
                for peer, voter in voters.items()
                if not (has_just_woken and voter.standing is Standing.COUNTS)
            ),
            confirming=tuple(key for key in findings.pending if key[0] not in self.errors),
            abstains=tuple(sorted(name for name, why in reasons.items() if why is WhyCantTell.NO_SOURCE)),
            cant_tell=tuple(
                sorted(name for name, why in reasons.items() if why is not WhyCantTell.NO_SOURCE)
            ),
            cant_tell_members=tuple(sorted(findings.cant_tell.members)),
            unverified=self.ledger.reported_unverified(fresh),
            resolved=self.ledger.reported_resolved(),
            disabled=tuple(sorted(self.sidecar.disabled)),
            overrides=own_overrides(state),
            reserved=self.maintenance.reserved,
            restarted=self.maintenance.restarted,
            uptime=now - state.started_at,
            signs=tuple(own_signs(voter_input, self.sidecar, self._trends)),
            applies_nothing=applies_nothing(voter_input, self._trends),
            at_risk=tuple(at_risk.members) if at_risk else (),
            absences=self.absences.report(now),
            misses_leader=has_lost_its_sidecar(state, voter_input.leader.id, now),
            told=self.exported.told,
            outage_age=self.writes.outages.reported_age(now),
            restart_time=self.sidecar.restart_time,
            write_probe=self.sidecar.write_probe,
            step_times=self._trends.steps.times,
            gaps=self._dropouts.report(now),
            database_size=self._trends.snapshots.database_size,
            forwarded_age=state.node.forwarded_age(now),
            proofs=self._trends.proofs.report(now),
            history=state.history.report(now),
            expected_voters=state.roster.configured or 0,
            waiting=tuple(
                (*key, seconds)
                for key, problem in findings.firing.items()
                if (seconds := self.absences.wait_of(problem, now))
            ),
        )


def _besides_unresponsive(problem: Problem) -> bool:
    """Return whether a problem says that writes fail or may fail, and is not ``leader_unresponsive``."""
    return problem.check.affects_writes and problem.check is not LEADER_UNRESPONSIVE


def _can_judge_writes(state: ClusterState, verdict: Verdict) -> bool:
    """Return whether an unknown state of writes is a fact about the cluster, and not only about this host.

    That is not so if this node is cut off or removed, or if it is down and no other sidecar reports. Nor is
    it so while this node's API answers late, as on a busy host.
    """
    is_down = state.own is not None and state.own.detected.state is State.OFFLINE
    is_unheard = is_down and len(verdict.vote.recent) == 1
    return not (_cut_off_by(state, verdict) or is_unheard or state.node.is_late)


def _outage_starts(state: ClusterState, verdict: Verdict) -> Iterator[float]:
    """Yield the start of the latest outage according to each other sidecar that knows it."""
    for peer, received in verdict.vote.fresh.items():
        if peer != state.node.id and (age := received.assessment.outage_age) is not None:
            yield received.at - age


def _pages_for_outage(problem: Problem) -> bool:
    """Return whether a problem pages because writes fail, even if only this sidecar's probe shows that."""
    return (problem.check.affects_writes or problem.cause is OWN_PROBE_FAILS) and problem.pages


def _has_own_page(problem: Problem) -> bool:
    """Return whether a problem is an outage whose alert is not RaftNoLeader, such as a stalled leader.

    ``node_isolated`` counts too if this sidecar has found it, because it can raise RaftQuorumLost.
    """
    if problem.check is NODE_ISOLATED:
        return problem.own
    return problem.check.affects_writes and problem.check is not NO_LEADER


def _may_page(verdict: Verdict, notices: Notices) -> bool:
    """Return whether the cluster is in a state that may soon lead to a page.

    That is so if a critical problem is pending, if a node is isolated, or if a voter is at risk while the
    failure tolerance is 0.
    """
    is_pending = any(problem.pages for problem in notices.pending)
    is_isolated = any(problem.check is NODE_ISOLATED for problem in (*verdict.problems, *verdict.pending))
    is_at_risk = any(voter.standing is Standing.AT_RISK for voter in verdict.voters.values())
    has_no_spare = verdict.quorum is not None and verdict.quorum.failure_tolerance == 0
    return is_pending or is_isolated or (is_at_risk and has_no_spare)


def _with_texts(problems: Sequence[Problem]) -> list[Problem]:
    return [problem for problem in problems if problem.summary]


def _cut_off_by(state: ClusterState, verdict: Verdict) -> str:
    """Return the name of the check that explains why this sidecar can't judge the cluster.

    The node was removed, is in another cluster, or finds no majority while too few other sidecars report.
    Empty if the sidecar can judge.
    """
    if state.was_removed:
        return NODE_REMOVED.name
    if state.identities.is_outsider:
        return TWO_CLUSTERS.name
    return NODE_ISOLATED.name if verdict.alone else ""
