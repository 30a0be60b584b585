"""Computes the cluster state as one frozen value, which has the types of ``api_types.py``."""

from collections.abc import Mapping
from operator import itemgetter

from msgspec.structs import replace

from raft_exporter import __version__
from raft_exporter.cluster import readings
from raft_exporter.cluster.evidence import Role, Sign
from raft_exporter.cluster.leadership import leadership, role_of
from raft_exporter.cluster.links import observed_links
from raft_exporter.cluster.member import age
from raft_exporter.cluster.override import IGNORE
from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, Reason, State
from raft_exporter.config.schema import DEFAULT_LISTEN
from raft_exporter.health.advice.restart import restart_advice
from raft_exporter.health.checks import past_summary
from raft_exporter.health.checks.check import Need
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.problems.consequences import is_form, main_problem
from raft_exporter.health.problems.folds import folds_of, repetitions
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.texts.held_stops import held_stops_of
from raft_exporter.health.texts.remote import reaches_only_api
from raft_exporter.health.texts.wording import state_of_writes
from raft_exporter.health.verdict.failure_tolerance import Quorum
from raft_exporter.health.verdict.status import OK, headline
from raft_exporter.health.verdict.verdict import QUORUM_IS_LOST, Verdict
from raft_exporter.views.api_types import (
    BlindSpot,
    CheckView,
    ClusterView,
    HealthView,
    LinkView,
    MemberView,
    NodeView,
    OverrideView,
    QuorumView,
    ReporterView,
    SilenceView,
)
from raft_exporter.views.discovery import RUNBOOK_PATH
from raft_exporter.views.failed_writes import failed_writes
from raft_exporter.views.times import duration


def cluster_view(
    state: ClusterState,
    now: float,
    wall: float,
    health: HealthChecks | None = None,
    system: str | None = None,
    *,
    runbook: str = f"http://127.0.0.1{DEFAULT_LISTEN}{RUNBOOK_PATH}",
) -> ClusterView:
    """Return the cluster state in the form that the API returns, with the members sorted by name.

    ``now`` is the time of the sidecar's monotonic clock, and ``wall`` the same moment as a Unix time.
    """
    names, checks = dict(state.names()), health or HealthChecks()
    verdict = checks.verdict(state, now)
    mutes = {
        mute.override.peer: OverrideView(
            IGNORE, mute.override.reason, mute.author, mute.until - now, mute.override.until_online
        )
        for mute in state.mutes.active(now)
    }
    refusals = {
        peer: _refusal(state, checks, verdict, peer, now)
        for peer in state.muted(now)
        if peer in names and checks.maintenance.is_reserved_for(state, peer, now)
    }
    members = (
        replace(
            _with_standing(member_view(state, peer, name, now, wall), state, verdict),
            muted_by=mutes.get(peer),
            reserved=peer in refusals and not refusals[peer],
            restart_refusal=refusals.get(peer, ""),
            empty=(peer, Sign.NOT_JOINED) in verdict.inputs.signs,
        )
        for peer, name in sorted(names.items(), key=itemgetter(1))
    )
    return ClusterView(
        version=__version__,
        node=replace(
            node_view(state, now, system),
            server_dir=checks.sidecar.server_dir or None,
            data_dir=checks.sidecar.data_dir or None,
            data_owner=checks.sidecar.data_owner or None,
            auto_unseal=checks.sidecar.auto_unseal,
            in_pod=bool(checks.sidecar.namespace),
        ),
        quorum=quorum_view(
            verdict.quorum, state.configuration.index if state.configuration else None, state.roster.size
        ),
        members=tuple(members),
        reporters=_reporters(state, names, now),
        thresholds_seconds=state.thresholds.thresholds(),
        health=HealthView(OK, ()) if health is None else _health_view(state, health, verdict, now, runbook),
        at=wall,
        resumed_at=None if state.resumed_at == NEVER else wall - (now - state.resumed_at),
    )


def quorum_view(quorum: Quorum | None, configuration_index: int | None, expected: int = 0) -> QuorumView:
    """Convert a quorum to its form in the API. ``quorum`` is None if no member is known."""
    if quorum is None:
        return QuorumView(None, None, None, None, configuration_index)
    return QuorumView(
        voters=quorum.voters,
        quorum=quorum.quorum,
        voters_online=quorum.voters_online,
        voters_unknown=quorum.voters_unknown,
        failure_tolerance=quorum.failure_tolerance,
        configuration_index=configuration_index,
        lost=quorum.lost,
        expected_voters=expected or None,
    )


def _refusal(state: ClusterState, health: HealthChecks, verdict: Verdict, peer: str, now: float) -> str:
    """Return why a member must not restart now. Empty if it may."""
    advice = restart_advice(state, health, peer, now, verdict)
    return "" if advice.safe else " ".join((f"Do not restart {advice.name} now.", *advice.reasons))


def _with_standing(member: MemberView, state: ClusterState, verdict: Verdict) -> MemberView:
    """Return a member's API record with what the sidecars together know about it.

    That is the member's role, whether the cluster can rely on it, and what happens if it fails.
    """
    voter, role, leader = verdict.voters.get(member.id), member.role, verdict.leader
    if not member.own and leader is not None:
        is_away = member.judged_state is State.OFFLINE and not (voter and voter.takes_part)
        role = Role.UNKNOWN if is_away else Role.LEADER if member.id == leader else Role.FOLLOWER
    if_it_fails = verdict.if_it_fails(member.id)
    return replace(
        member,
        role=role,
        if_it_fails=if_it_fails,
        needed_for_quorum=if_it_fails == QUORUM_IS_LOST,
        standing=None if voter is None else voter.standing,
        cause="" if voter is None else voter.why,
        process_runs=verdict.reports.process_runs(member.id),
    )


def _health_view(
    state: ClusterState, health: HealthChecks, verdict: Verdict, now: float, runbook: str
) -> HealthView:
    status = health.status(verdict)
    current, missing = (*verdict.problems, *verdict.pending), verdict.missing
    keys = [problem.key for problem in current]
    incidents = {key: main_problem(key, keys, missing) for key in keys}
    folds = folds_of(current, incidents, is_blocked=verdict.writes is False)
    repeated = repetitions(current, incidents, folds)

    def view(problem: Problem) -> CheckView:
        check, whole, since = problem.check, problem.part_of, max(now - problem.since, 0.0)
        recorded = health.episodes.open.get(problem.key, problem)
        alerted = recorded.alerted_for(now)
        return CheckView(
            check=check.name,
            severity=check.severity,
            peer=problem.peer or None,
            summary=problem.summary,
            action=f"Solve {whole[0]} first." if whole and is_form(problem.key, whole) else problem.step,
            since_seconds=since,
            muted=problem.muted,
            runbook_url=f"{runbook}#{check.alert.lower()}",
            active_in_seconds=problem.active_in,
            effect=problem.effect,
            part_of=whole[0] if whole else "",
            incident=" ".join(incidents.get(problem.key, ())).strip(),
            title=problem.title,
            text=problem.text,
            unverified=problem.phase is Phase.UNVERIFIED,
            notifies_in_seconds=problem.waits_for,
            # If a problem ends and returns while its alert keeps firing, the alert is older than the problem.
            # So limit the alert's age to the problem's age.
            alerted_seconds=alerted and min(alerted, since),
            alerts=recorded.alerts_until(now),
            fold=folds.get(problem.key, ""),
            repeats_cause=problem.key in repeated,
        )

    ending = (
        replace(
            view(series.problem),
            summary=past_summary(series.problem.check.name, series.problem.name),
            ends_in_seconds=max(series.held_until + series.problem.check.delivery.keep_firing - now, 0.0),
            incident="",
            title="",
            text="",
            notifies_in_seconds=0.0,
        )
        for series in health.series.values()
        if series.has_ended
        and series.resolution
        and not series.is_suspicion
        and series.problem.key not in keys
        # While writes still fail, or may, do not show an earlier problem of the same outage as solved.
        if verdict.writes and series.problem.peer not in verdict.moment.faults
    )
    blind = (
        BlindSpot(
            need.name,
            need.text,
            setting_for(need, state, health.sidecar.advice),
            tuple(check.name for check in checks),
        )
        for need, checks in health.missing_sources(verdict).items()
    )
    only_api = reaches_only_api(state, now, is_remote=health.sidecar.is_remote)
    suspected = None if only_api else verdict.suspected
    return HealthView(
        status=status.word,
        effect=status.effect,
        headline=headline(status.word, verdict.problems, verdict.pending),
        checks=tuple(map(view, verdict.problems)),
        unknown=status.doubt.text,
        confirming=tuple(map(view, verdict.pending)),
        ending=tuple(ending),
        writes=verdict.writes,
        blind=tuple(blind),
        unknown_check=status.doubt.check,
        leader=verdict.leader,
        has_leader=verdict.has_leader,
        alone=verdict.alone,
        suspected=view(_with_contacts(suspected, state, now)) if suspected else None,
        failed_writes=failed_writes(verdict),
        write_latency_seconds=verdict.latency,
        writes_text=str(state_of_writes(verdict.moment)),
        reaches_only_api=only_api,
        held_stops=held_stops_of(state, now, health.sidecar.unix_time),
    )


def _with_contacts(problem: Problem, state: ClusterState, now: float) -> Problem:
    """Return a problem whose text begins with the last contact with each member, the oldest first.

    The times help the operator to find the cause: if the hosts were lost one after the other, it can't be a
    single network cut.
    """
    members = (state.members[peer] for peer in problem.members if peer in state.members)
    ages = [(member.contact_age(now) or 0.0, state.name_of(member.server.id)) for member in members]
    lost = ", ".join(f"{name} {duration(ago)} ago" for ago, name in sorted(ages, reverse=True) if ago)
    return replace(problem, text=f"Last contact: {lost}. {problem.text}") if lost else problem


def setting_for(need: Need, state: ClusterState, advice: Mapping[str, str]) -> str:
    """Return the advice on which setting gives the sidecar a missing kind of evidence (``need``).

    ``advice`` has texts for this particular set-up, by ``need.name``, and these take precedence. The default
    text comes from ``need``, which can have a separate one for a sidecar that does not use the node's API.
    """
    usual = need.setting if "node" in state.inputs.up else need.without_api or need.setting
    return advice.get(need.name, usual)


def node_view(state: ClusterState, now: float, system: str | None = None) -> NodeView:
    """Return the state of the node beside this sidecar, in the form that the API returns."""
    node, status, own = state.node, state.recent_status(now), state.own
    if own is not None:
        term, last_log_index = readings.term(state, own, now), readings.last_log_index(own, now)
    else:  # a node that is not in the configuration has only a status
        term, last_log_index = (status.term, status.last_log_index) if status else (None, None)
    leader = leadership(state, now)
    return NodeView(
        id=node.id,
        address=node.address or None,
        up=_is_up(state, now),
        role=state.role(now),
        term=term,
        leader=leader.id,
        leader_address=leader.address,
        leader_silence_seconds=readings.leader_silence(state, now),
        main_loop_silence_seconds=readings.main_loop_silence(own, now) if own else None,
        isolated=state.isolated,
        last_log_index=last_log_index,
        commit_index=status.committed if status else None,
        applied_index=status.applied_index if status else None,
        has_leader=leader.exists,
        system=system,
        reports_members=state.configuration is not None,
        removed=state.was_removed,
        protocol_version=node.status.protocol_version if node.status else None,
    )


def _is_up(state: ClusterState, now: float) -> bool:
    """Return whether the node is up, by its status, or by the probe if no source reports a status."""
    if state.node.status is not None:
        return state.node_up(now)
    if state.own is None:
        return False
    answered_at = max(state.own.evidence.main_loop_at, state.own.evidence.process_at)
    return now - answered_at < state.thresholds.suspect_after


def member_view(state: ClusterState, peer: str, name: str, now: float, wall: float) -> MemberView:
    """Return the state of the member with this id and name, in the form that the API returns."""
    member, override = state.members[peer], state.overrides.get(peer)
    detected, evidence, heard_at = member.detected, member.evidence, member.heard_at
    # ``heard_at`` is the time for which the member's term and log index are shown. A process at the Raft port
    # that closes a probe's connection without an answer may still store log entries. So that also counts as a
    # contact here.
    heard_at = max(heard_at, evidence.opaque_at)
    is_away = detected.state is State.OFFLINE or detected.reason is Reason.ISOLATED
    return MemberView(
        id=peer,
        name=name,
        address=member.server.address,
        suffrage=member.server.suffrage,
        removed=member.removed,
        own=peer == state.node.id,
        role=role_of(state, peer, now),
        state=state.shown_state(peer),
        judged_state=detected.state,
        reason=detected.reason,
        since_seconds=max(now - detected.since, 0.0),
        away_seconds=age(evidence.contact_at, now) if is_away else None,
        flapping=member.is_flapping(now),
        restored=detected.restored,
        override=OverrideView(
            state=override.state,
            reason=override.reason,
            author=override.author,
            expires_in_seconds=max(override.expires_at - wall, 0.0),
            until_online=override.until_online,
        )
        if override
        else None,
        silence_seconds=SilenceView(
            heartbeat=readings.heartbeat_silence(state, member, now),
            raft=readings.main_loop_silence(member, now),
            sidecar=age(member.sidecar_at, now),
            report=age(evidence.reported_at, now),
            any=member.without_contact(now),
        ),
        term=readings.term(state, member, heard_at),
        last_log_index=readings.last_log_index(member, heard_at),
        sealed=state.is_sealed(peer, now),
        starting=state.is_starting(peer, now),
        abandoned=member.abandoned,
        raft_id=member.answered_id,
        server_version=readings.server_version(state, peer, now),
    )


def _reporters(state: ClusterState, names: dict[str, str], now: float) -> tuple[ReporterView, ...]:
    """Return which members each node reaches: for this node and each sidecar that has reported, by name."""
    received = state.reports.latest()
    own = state.report(now)
    if own is not None:
        received[own.reporter] = ReceivedReport.of(own, state.thresholds, now)
    credible, links = state.reports.credible(state.thresholds, now).keys(), observed_links(state, now)
    return tuple(
        ReporterView(
            id=reporter,
            age_seconds=max(now - latest.at, 0.0),
            isolated=latest.report.isolated,
            credible=reporter in credible or (reporter == state.node.id and not state.isolated),
            links={
                peer: LinkView(link.state, link.seconds + max(now - link.at, 0.0))
                for peer, link in sorted(links[reporter].items())
            },
            recent=now - latest.at < state.thresholds.gone_after,
        )
        for reporter, latest in sorted(received.items(), key=lambda item: names.get(item[0], item[0]))
    )
