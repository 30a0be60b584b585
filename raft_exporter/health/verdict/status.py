"""Decides the status of the cluster in one word: ok, warning, critical or unknown.

``ok`` needs proof, so it is not enough that no check fails. If the proof is missing, the status has a
"doubt": a text that says why the sidecar can't tell. The command ``health`` and the views show the
result.
"""

from collections.abc import Collection, Iterator, Sequence, Set
from typing import Final, NamedTuple, Protocol

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.roster import FAULT_TOLERANT
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks.causes import MAY_LEAD, SEALED
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.checks.members import VOTERS_MISSING
from raft_exporter.health.checks.node import (
    KNOWS_REMOVAL,
    NODE_ISOLATED,
    NODE_REMOVED,
    STATE_UNKNOWN,
    TEST_ALERT,
    why_not_initialized,
)
from raft_exporter.health.checks.volume import VOLUME_MISSING
from raft_exporter.health.checks.writes_unknown import ALL_SEALED, WRITES_UNKNOWN
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.templates import TemplateContext, for_system
from raft_exporter.health.maintenance import in_maintenance
from raft_exporter.health.moment.writes import Obstacle
from raft_exporter.health.outages import last_outage
from raft_exporter.health.past import Topic
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.texts.remote import CANT_JUDGE, reaches_only_api
from raft_exporter.health.texts.volume_first import REPAIR_VOLUME
from raft_exporter.health.verdict.effect import EFFECT_NUMBERS, Effect
from raft_exporter.health.verdict.standing import Standing
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.write_sentences import unknown_because

OK: Final = "ok"
UNKNOWN: Final = "unknown"
CONFIRMING: Final = "confirming"
MUTED: Final = "muted"

REMOVED: Final = "The cluster has removed this node. Run raft-exporter health on a member."
_NOT_A_MEMBER: Final = "This server is not a member of the cluster."
_MAYBE_NOT_A_MEMBER: Final = (
    "The sidecar can't find this server among the members, so it may have been removed. Run raft-exporter "
    "doctor."
)
ALONE: Final = "finds no working majority, and too few other sidecars report"
JUST_WOKEN: Final = "This sidecar has just started, or was paused or cut off. Ask again in a few seconds."
_UNPROVEN_LEADER: Final = "This sidecar has only just found a leader. Ask again in a few seconds."
_SUSPECTED: Final = (
    "Writes may be blocked: no write probe works, and too few other sidecars report to confirm that. Try a "
    "write through another server, and run raft-exporter doctor."
)
_ASK_OTHERS: Final = "The other sidecars know the cluster: run raft-exporter health beside another server."
"""The advice at a new sidecar that does not know the members, although the other sidecars contact it.

This sidecar lacks their addresses, so it can't ask them about the cluster.
"""
_LONG_OUTAGE: Final = 20
_LASTING: Final = 5
"""After an outage of ``_LONG_OUTAGE`` seconds, writes must work for ``_LASTING`` to prove that it is over."""
_NEW_SIDECAR: Final = 30.0
"""Seconds for which a sidecar counts as just started.

If all sidecars restart together, they need this long to report again, and to detect again a problem that
existed before.
"""


class _Listed(Protocol):
    """Anything with the field ``muted``: a ``Problem``, or the view of a problem in the API."""

    @property
    def muted(self) -> bool: ...


class Doubt(NamedTuple):
    """Why the sidecar can't tell whether the cluster is well.

    ``text`` is the explanation for the operator. Sometimes a problem already says the same, such as
    ``state_unknown``. ``check`` is then the name of that problem's check, so that a view can show only one of
    the two.
    """

    text: str = ""
    check: str = ""


class HealthStatus(NamedTuple):
    """The cluster's status in one word, why it may be unknown, and the effect of all problems.

    ``word`` is the first of these that applies:

    1. ``critical``: writes fail, or there is a critical problem.
    2. ``unknown``: the sidecar can't tell whether writes work.
    3. ``warning``: there is a problem of that severity.
    4. ``unknown``: the sidecar has another doubt, such as a voter whose state it can't see.
    5. ``ok``.
    """

    word: str
    doubt: Doubt
    effect: Effect


def status_of(verdict: Verdict, failed_checks: Collection[str]) -> HealthStatus:
    """Return the status of the cluster. ``failed_checks`` are the checks with an internal error."""
    state, sidecar, now = verdict.inputs.state, verdict.inputs.sidecar, verdict.inputs.now
    severities = _severities(sidecar, verdict)
    about_writes = next(_doubts_about_writes(state, sidecar, verdict, now), None)
    doubt = about_writes or next(_other_doubts(state, sidecar, verdict, now, failed_checks), None)
    if verdict.writes is False or Severity.CRITICAL in severities:
        word = str(Severity.CRITICAL)
    elif severities and not about_writes:
        word = str(Severity.WARNING)
    else:
        word = UNKNOWN if doubt else OK
    planned, vacant = in_maintenance(state, now), state.roster.vacancies.keys()
    effect = _effect_of(verdict, planned, vacant, doubts_writes=bool(about_writes), has_doubt=bool(doubt))
    text, check = doubt or Doubt()
    return HealthStatus(word, Doubt(for_system(text, sidecar.instance), check), effect)


def _severities(sidecar: SidecarStatus, verdict: Verdict) -> set[Severity]:
    """Return the severities of the problems that count for the status: all but muted ones and the test alert.

    If reports are turned off, no other sidecar can confirm that writes fail. A suspected outage then counts
    too.
    """
    problems = verdict.problems if sidecar.uses_reports else verdict.active
    return {
        problem.check.severity
        for problem in problems
        if not problem.muted and problem.check is not TEST_ALERT
    }


def headline(word: str, problems: Sequence[_Listed], pending: Sequence[_Listed]) -> str:
    """Return the status ``word``, or a more precise word in place of ``ok``.

    The status "ok" becomes "confirming" if a problem is pending, and not muted. Otherwise, it becomes "muted"
    if any problem is muted.
    """
    if word != OK:
        return word
    if any(not problem.muted for problem in pending):
        return CONFIRMING
    return MUTED if any(problem.muted for problem in (*problems, *pending)) else OK


def _doubts_about_writes(
    state: ClusterState, sidecar: SidecarStatus, verdict: Verdict, now: float
) -> Iterator[Doubt]:
    """Yield why the sidecar can't tell whether writes work, the best explanation first."""
    if reaches_only_api(state, now, is_remote=sidecar.is_remote):
        yield Doubt(CANT_JUDGE)
    if state.was_removed:
        yield _removed(state, sidecar)
    yield from (
        _doubt(problem)
        for problem in verdict.pending
        if problem.check.affects_writes or problem.cause is MAY_LEAD
    )
    if verdict.quorum is None:
        yield _unknown_members(state, sidecar, verdict, now)
    if verdict.alone:
        yield Doubt(
            f"This sidecar can't tell whether the cluster works: its node {ALONE}. The quorum may be lost. "
            "Run raft-exporter health on the hosts of the other voters. If they can't return, run "
            "raft-exporter recovery-plan."
        )
    if verdict.moment.writes.obstacle is Obstacle.ONE_PROBE_FAILS:
        yield Doubt(_SUSPECTED)
    outage = last_outage(verdict.past)
    if verdict.writes and outage.total >= _LONG_OUTAGE and outage.calm < _LASTING:
        yield Doubt(_UNPROVEN_LEADER)
    if verdict.writes is None:
        yield from (
            Doubt(problem.summary, problem.check.name)
            for problem in verdict.problems
            if problem.check.affects_writes
        )
        if not _has_all_possible_proof(state, verdict, now):
            yield from _unknown_voters(state, verdict)
            lacks = "the leader commits and is reachable" if verdict.has_leader else "there is a leader"
            yield Doubt(unknown_because(lacks))


def _removed(state: ClusterState, sidecar: SidecarStatus) -> Doubt:
    """Return why a sidecar can't judge the cluster: the cluster has removed its node.

    If the server itself reports its removal, it can't return with its data, and the text adds the advice for
    that.
    """
    if sidecar.node_failure != KNOWS_REMOVAL.name:
        return Doubt(REMOVED)
    about = TemplateContext.of(state.members, state.name_of, sidecar, [""])
    return Doubt(f"{REMOVED} If that confirms it: {about.step(KNOWS_REMOVAL.step)}")


def _unknown_members(state: ClusterState, sidecar: SidecarStatus, verdict: Verdict, now: float) -> Doubt:
    """Return why the status is unknown at a sidecar that does not know the members of its cluster.

    One reason is a sealed server. There are two texts for it:

    - If another sidecar reports this server as down, the text refers the operator to the other sidecars.
    - Otherwise, the whole cluster could be sealed, and the text is that of RaftWritesUnknown for sealed
      servers. Only Prometheus or the other sidecars can confirm that suspicion.
    """
    about = TemplateContext.of(state.members, state.name_of, sidecar, [""])
    if sidecar.missing_volume:
        return Doubt(about.text(f"{VOLUME_MISSING.summary} {REPAIR_VOLUME} {{start_if_down}}"))
    if sidecar.has_not_joined:
        cause = why_not_initialized(state, sidecar, now)
        return Doubt(about.text(f"{cause.summary} {cause.step}"))
    if sidecar.node_failure == KNOWS_REMOVAL.name:
        return Doubt(about.text(f"{KNOWS_REMOVAL.summary} {KNOWS_REMOVAL.step} {_ASK_OTHERS}"))
    if sidecar.is_sealed:
        if sidecar.introduction.is_down:
            return Doubt(about.text(f"{SEALED.summary} {SEALED.step} {_ASK_OTHERS}"))
        return Doubt(about.text(f"{WRITES_UNKNOWN.stated_effect} {ALL_SEALED.summary} {ALL_SEALED.step}"))
    error = sidecar.node_error
    text = f"The sidecar does not know the members of the cluster{error and ': '}{error}."
    if sidecar.introduction.is_down:
        text += f" {_ASK_OTHERS}"
    elif sidecar.profile.has_seal and not error:
        text += f" That needs a leader, so check the other servers. {sidecar.profile.unseal_too}"
    return Doubt(text, _ticket(verdict))


def _has_all_possible_proof(state: ClusterState, verdict: Verdict, now: float) -> bool:
    """Return whether a quorum of voters works, in a set-up that never shows a leader, such as probes alone.

    Such a set-up can never prove more, so the unknown leader does not make the status unknown.
    """
    shows_leader = state.node.leader_reported_at > NEVER or state.role(now) is not Role.UNKNOWN
    if shows_leader or verdict.has_leader is not None or state.is_api_down or verdict.quorum is None:
        return False
    return sum(voter.takes_part for voter in verdict.voters.values()) >= verdict.quorum.quorum


def _other_doubts(
    state: ClusterState,
    sidecar: SidecarStatus,
    verdict: Verdict,
    now: float,
    failed_checks: Collection[str],
) -> Iterator[Doubt]:
    """Yield the reasons, other than about writes, why the sidecar can't call the cluster ``ok``."""
    if failed_checks:
        yield Doubt(f"These checks have failed with an internal error: {', '.join(sorted(failed_checks))}.")
    if state.is_member is False:
        yield Doubt(_NOT_A_MEMBER, NODE_REMOVED.name)
    elif state.node.id is None and state.configuration is not None:
        yield Doubt(_MAYBE_NOT_A_MEMBER)
    yield from _unknown_voters(state, verdict)
    # If the sidecar has not seen the cluster healthy, it does not know how old a pending problem is. That
    # problem may have paged long ago, so the status must not be ``ok``.
    was_well = _was_well(verdict)
    if not was_well:
        yield from (
            _doubt(problem) for problem in verdict.pending if problem.pages or problem.check is NODE_ISOLATED
        )
    if state.has_just_woken(now):
        yield Doubt(JUST_WOKEN)
    if verdict.has_only_late_answers:
        yield Doubt("The servers' APIs answer late, so this state may be outdated. Look for overload.")
    yield from _missing_sidecars(state, verdict)
    yield from _unreported_tickets(state, now)
    if not (verdict.problems or (verdict.pending and was_well)):
        yield from _unexplained_risks(state, verdict, verdict.inputs.trends.followers.briefly_behind(), now)
    if not (verdict.problems or verdict.pending or state.muted(now)):
        yield from _too_few_voters(state, sidecar)
    yield from _unknown_failures(state, now)


def _was_well(verdict: Verdict) -> bool:
    """Return whether the log has seen the pending problems begin, in a cluster without a recent page."""
    seen_from = verdict.writer.observed(verdict.past.of(Topic.WORKING).start)
    has_page = any(alert.opened.gravity > Gravity.WORK for alert in verdict.writer.second.alerts)
    members = (peer for problem in verdict.pending for peer in problem.members)
    have_worked = all(verdict.past.of(Topic.WELL, peer).spans for peer in members)
    return not has_page and have_worked and all(problem.since > seen_from for problem in verdict.pending)


def _unknown_voters(state: ClusterState, verdict: Verdict) -> Iterator[Doubt]:
    def is_unknown(peer: str) -> bool:
        if peer in verdict.voters and peer not in state.overrides:
            return verdict.voters[peer].is_unknown
        return state.shown_state(peer) is State.UNKNOWN

    if verdict.quorum and verdict.quorum.voters_unknown:
        yield Doubt(
            f"The state of {state.names_of(filter(is_unknown, state.members))} is unknown.", _ticket(verdict)
        )


def _missing_sidecars(state: ClusterState, verdict: Verdict) -> Iterator[Doubt]:
    """Yield why the status is unknown if a voter's sidecar is silent, and all others have just started.

    The new sidecars have forgotten any problem that the silent one had found.
    """
    reports = verdict.reports.recent
    voters = (member.server.id for member in state.members.voters if member.has_sidecar)
    missing = [peer for peer in voters if peer not in reports]
    uptimes = (received.assessment.uptime for received in reports.values())
    if missing and all(uptime is not None and uptime < _NEW_SIDECAR for uptime in uptimes):
        yield Doubt(
            f"The sidecars have just restarted, and there is no report from {state.names_of(missing)} yet. "
            "Ask again in half a minute."
        )


def _unreported_tickets(state: ClusterState, now: float) -> Iterator[Doubt]:
    """Yield a doubt if a voter's sidecar has an open alert, but can't report it without its node's id."""
    voters = state.members.voters
    if peers := [
        each.server.id for each in voters if now - each.unreported_ticket_at < state.thresholds.gone_after
    ]:
        yield Doubt(
            f"The sidecar on {state.names_of(peers)} has an open alert. Run raft-exporter doctor there."
        )


def _unexplained_risks(
    state: ClusterState, verdict: Verdict, briefly_behind: Collection[str], now: float
) -> Iterator[Doubt]:
    """Yield a doubt for each lost or endangered voter, if the cluster can't tolerate another failure.

    The caller uses this while no problem fires. The status is then ``unknown`` instead of ``ok``. A voter
    that is only ``briefly_behind`` is exempt, because any burst of writes can cause that.
    """
    if verdict.quorum and verdict.quorum.failure_tolerance == 0:
        for peer, voter in verdict.voters.items():
            if peer in briefly_behind and voter.takes_part and not voter.absence:
                continue
            if voter.standing in {Standing.AT_RISK, Standing.LOST} and peer not in state.muted(now):
                yield Doubt(f"{state.name_of(peer)} {voter.why}, so one more failure may stop writes.")


def _too_few_voters(state: ClusterState, sidecar: SidecarStatus) -> Iterator[Doubt]:
    """Yield why the status is not ``ok`` if too few voters remain to tolerate a failure.

    The health checks report that only later.
    """
    voters, expected = len(state.members.voters), state.roster.size
    if voters < FAULT_TOLERANT <= expected and VOTERS_MISSING.name not in sidecar.disabled:
        yield Doubt(
            f"The cluster has {voters} of {expected} expected voters, so one more failure stops writes."
        )


def _unknown_failures(state: ClusterState, now: float) -> Iterator[Doubt]:
    """Yield a doubt for each failed voter that the cluster removed before this sidecar started.

    The sidecar knows that the voter is not replaced yet, but can't see the state of that server. So the
    status is ``unknown`` instead of ``ok``.
    """
    for peer, seat in state.roster.vacancies.items():
        if seat.failed and peer not in state.members and peer not in state.muted(now):
            text = f"{seat.name} was removed after a failure, and this sidecar can't see it."
            yield Doubt(f"{text} Run raft-exporter health on another host.", VOTERS_MISSING.name)


def _doubt(pending: Problem) -> Doubt:
    return Doubt(
        pending.summary + ("" if pending.muted else " This is not confirmed yet."), pending.check.name
    )


def _ticket(verdict: Verdict) -> str:
    """Return the value for ``Doubt.check`` in a doubt about members whose state is unknown.

    If the check ``state_unknown`` fires at this sidecar, its problem says the same as the doubt. The result
    is then that check's name. Otherwise, it is empty.
    """
    fires = any(
        problem.check is STATE_UNKNOWN and problem.peer == verdict.writer.own for problem in verdict.problems
    )
    return STATE_UNKNOWN.name if fires else ""


def _effect_of(
    verdict: Verdict,
    in_maintenance: Set[str],
    vacant: Set[str],
    *,
    doubts_writes: bool,
    has_doubt: bool,
) -> Effect:
    """Return the worst effect of any problem. Muted and pending problems count, although they do not notify.

    ``in_maintenance`` are the members with a maintenance, and ``vacant`` the voters that have left without a
    replacement. ``doubts_writes`` is whether the sidecar can't tell if writes work. ``has_doubt`` is whether
    it lacks any proof that the cluster is healthy.
    """
    if verdict.writes is False:
        return Effect.WRITES_BLOCKED
    if any(problem.check.meaning.about_data for problem in verdict.problems):
        return Effect.AT_RISK  # that is known, and matters more than whether writes work
    # A page that says "Writes still work" must not stand below "Unknown", as on a node that was removed.
    is_paged = any(problem.pages and problem.notifies for problem in verdict.problems)
    if doubts_writes and not (verdict.writes and is_paged):
        return Effect.UNKNOWN
    problems = (each for each in (*verdict.problems, *verdict.pending) if each.check is not TEST_ALERT)
    effects = (_of_problem(problem, verdict, in_maintenance) for problem in problems)
    # A server that leaves the cluster when it stops causes no problem at first, but its seat is vacant.
    is_away = not in_maintenance.isdisjoint(vacant)
    calm = Effect.UNKNOWN if has_doubt else Effect.RESTARTING if is_away else Effect.HEALTHY
    return min(effects, key=EFFECT_NUMBERS.__getitem__, default=calm)


def _of_problem(problem: Problem, verdict: Verdict, in_maintenance: Set[str]) -> Effect:
    is_planned = problem.muted and bool(in_maintenance) and set(problem.members) <= in_maintenance
    if (problem.waits_for or is_planned) and not problem.abandoned:
        return Effect.RESTARTING
    # An override keeps a missing voter from raising ``quorum_at_risk``. But the cluster is still at risk if
    # it has no failure tolerance left.
    has_no_spare = verdict.quorum is not None and verdict.quorum.failure_tolerance == 0
    is_muted_risk = problem.muted and problem.peer in verdict.missing and has_no_spare
    is_risk = problem.check.severity is Severity.CRITICAL or is_muted_risk
    return Effect.AT_RISK if is_risk else Effect.NEEDS_ATTENTION
