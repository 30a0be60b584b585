"""Whether a member may be restarted now. A yes needs proof in the verdict that the quorum stays."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.names import readable
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.causes import EXPIRED
from raft_exporter.health.checks.check import Restart
from raft_exporter.health.checks.needs import LOGS
from raft_exporter.health.checks.node import SEAL_FAILING
from raft_exporter.health.health_checks import HealthChecks
from raft_exporter.health.notify import worded
from raft_exporter.health.problem import Problem
from raft_exporter.health.status import ALONE, JUST_WOKEN, REMOVED
from raft_exporter.health.verdict import Verdict
from raft_exporter.health.voters import UNSEEN_LOG, Absence, Standing

_TRAILING_LOGS: Final = 10_240
"""The log entries that hashicorp/raft keeps after a snapshot (``Config.TrailingLogs``)."""


class RestartAdvice(Struct, frozen=True):
    """Whether a member may be restarted now, and the reasons if not."""

    id: str
    name: str
    safe: bool
    reasons: tuple[str, ...]
    leader: bool
    """It leads the cluster, so restart it last: the election of another leader interrupts the writes."""
    away_seconds: float | None
    """How long it can be away before it needs a snapshot to catch up. Null: there is no limit now."""
    urgent: str = ""
    """What to do if it comes before all other members, because it is a leader that blocks the writes."""
    reserved: bool | None = None
    """Whether most sidecars have reserved the next restart for it. It needs an override for that."""
    not_reserved: str = ""
    """Why they have not."""
    address: str = ""

    @property
    def readable_name(self) -> str:
        """How a text names the member."""
        return readable(self.name, self.address)


def restart_advice(
    state: ClusterState, health: HealthChecks, peer: str, now: float, verdict: Verdict | None = None
) -> RestartAdvice:
    """Return whether the member ``peer`` may be restarted at the observed time ``now``."""
    verdict = verdict or health.verdict(state, now)
    not_reserved = _why_not_reserved(state, health, peer, now)
    waiting = () if not not_reserved else tuple(_overrides(state, health, peer, now))
    is_early = state.has_just_woken(now)
    reasons = (JUST_WOKEN,) if is_early else tuple(_reasons(state, health, verdict, peer, waiting))
    first, kept = _with(Restart.FIRST, verdict.problems), state.node.opinion.trailing_logs or _TRAILING_LOGS
    return RestartAdvice(
        id=peer,
        name=state.unique_name(peer),
        safe=not reasons,
        reasons=reasons,
        leader=peer == verdict.leader,
        away_seconds=kept / health.log.growth if health.log.growth else None,
        urgent=worded(first, state, health.sidecar).step if first is not None and first.peer == peer else "",
        reserved=not not_reserved,
        not_reserved=not_reserved,
        address=state.members[peer].server.address,
    )


def _with(restart: Restart, problems: Iterable[Problem]) -> Problem | None:
    return next((problem for problem in problems if problem.restart is restart), None)


def _summary(problem: Problem, state: ClusterState, health: HealthChecks) -> str:
    return worded(problem, state, health.sidecar).summary


def _why_not_reserved(state: ClusterState, health: HealthChecks, peer: str, now: float) -> str:
    if peer not in health.reservation.waiting(state, now):
        return "The restart is not reserved: the member is not in maintenance."
    voters = {member.server.id for member in state.members.voters}
    supporters = health.reservation.supporters(state, peer, now)
    if len(supporters) >= majority(len(voters)):
        return ""
    silent = voters - {state.node.id, *state.reports.credible(state.thresholds, now)}
    why = f" There is no report from the sidecar of {state.names_of(silent)}." if silent else ""
    return f"The restart is not reserved: that needs the sidecars of {majority(len(voters))} voters.{why}"


def _overrides(state: ClusterState, health: HealthChecks, peer: str, now: float) -> Iterator[str]:
    """Yield the other members that may be stopped at any moment."""
    for other in health.reservation.waiting(state, now):
        if other != peer:
            override = state.overrides.get(other)
            what = f"({override.state}): {override.reason}" if override else "at another sidecar"
            yield f"{state.name_of(other)} has an override {what}."


def _reasons(
    state: ClusterState, health: HealthChecks, verdict: Verdict, peer: str, waiting: Iterable[str]
) -> Iterator[str]:
    """Yield why the member must not be restarted now. ``waiting`` are the reasons of other overrides."""
    if state.was_removed:
        if peer != state.node.id:
            yield REMOVED
        return
    if verdict.alone and not verdict.vote.is_down(peer):
        why = "is in another cluster than most voters" if state.identities.is_outsider else ALONE
        yield f"This node {why}. Ask the sidecar of another node."
        return
    if any(BY_NAME[name].restart is not Restart.ANY for name in health.errors):
        yield "A health check has failed with an internal error. Ask the sidecar of another node."
        return
    first = _with(Restart.FIRST, verdict.problems)
    if first is None and _with(Restart.FIRST, verdict.pending) is not None:
        yield "The leader may be stalled. Ask again in a few seconds."
        return
    if first is None or first.peer != peer:
        yield from () if first is None else (f"{_summary(first, state, health)} Restart it first.",)
        yield from waiting
    seals = [problem for problem in (*verdict.problems, *verdict.pending) if problem.check is SEAL_FAILING]
    if seals and not verdict.vote.is_down(peer):
        yield f"{_summary(seals[0], state, health)} A server that restarts can't unseal."
    if state.members[peer].is_voter:
        yield from _reasons_of_voter(
            state, health, verdict, peer, is_first=first is not None and first.peer == peer
        )


def _reasons_of_voter(
    state: ClusterState, health: HealthChecks, verdict: Verdict, peer: str, *, is_first: bool
) -> Iterator[str]:
    voter = verdict.voters[peer]
    is_lost = voter.standing is Standing.LOST
    # Until it is known whether writes work, a voter that only refuses connections may just have been elected.
    is_settled = verdict.writes is not None or verdict.vote.is_down(peer)
    is_unused = is_settled and verdict.vote.is_proven_lost(peer)
    if is_lost and voter.absence is Absence.CATCHING_UP:
        yield f"{state.name_of(peer)} is probably installing a snapshot. A restart would make it start over."
    elif is_lost and voter.absence is not Absence.RECOVERING and is_unused:
        return  # the quorum does not depend on it
    elif expired := [problem for problem in verdict.problems if problem.cause is EXPIRED]:
        yield f"{_summary(expired[0], state, health)} A server that restarts can't reconnect."
    elif verdict.has_leader is False:
        yield "The cluster has no leader."
    elif risk := list(_risk(state, health, verdict, peer, keeps_reserve=not (is_lost or is_first))):
        yield from risk
    elif not (is_lost or is_first or voter.absence):
        forbidding = (
            problem
            for problem in verdict.problems
            if problem.restart is Restart.NO_OTHER or problem.blocks_writes
        )
        yield from [_summary(problem, state, health) for problem in forbidding if problem.peer != peer][:1]


def _risk(
    state: ClusterState, health: HealthChecks, verdict: Verdict, peer: str, *, keeps_reserve: bool
) -> Iterator[str]:
    """Yield why the other voters can't do without this one."""
    quorum = verdict.quorum
    if quorum is None:
        yield "The sidecar does not know the members of the cluster."
        return
    others = [member.server.id for member in state.members.voters if member.server.id != peer]
    doubts = {other: text for other in others if (text := _doubt(state, verdict, other, peer))}
    counting = [other for other in others if other not in doubts]
    # While the writes are blocked, there are no new entries.
    unseen = [
        other for other in counting if health.log.behind.get(other) is None and verdict.writes is not False
    ]
    # Clusters of five or more voters must still be able to lose one more.
    reserve = 1 if quorum.voters >= 5 and keeps_reserve else 0
    spare = len(counting) - quorum.quorum
    if spare < reserve:
        yield from (f"{state.name_of(other)} {text}." for other, text in doubts.items())
        lost = "the cluster has no quorum" if spare < 0 else "one more failure stops writes"
        yield f"While {state.name_of(peer)} restarts, {lost}."
    elif spare - len(unseen) < reserve:
        how = " Run raft-exporter doctor: it names the missing setting." if LOGS in health.blind else ""
        yield f"The sidecar can't see the log of {state.names_of(unseen)}, so it may be behind.{how}"
    elif all(len(verdict.vote.known_to(other).intersection(counting)) < quorum.quorum for other in counting):
        yield (
            f"The sidecar can't tell whether {state.names_of(counting)} reach each other: it has no "
            "report from them that shows it. Ask the sidecar of one of them."
        )


def _doubt(state: ClusterState, verdict: Verdict, peer: str, restarted: str) -> str:
    """Return why a voter can't replace the ``restarted`` one now, or an empty text."""
    voter, member = verdict.voters[peer], state.members[peer]
    if voter.standing is not Standing.COUNTS and voter != UNSEEN_LOG:
        return voter.why
    if member.evidence.unanswered or member.evidence.refusals:
        return "has not answered the last probe"
    cut_off = {
        reporter for reporter in verdict.vote.cannot_connect(peer) if verdict.voters[reporter].takes_part
    } - {restarted}
    return f"is unreachable from {state.names_of(cut_off)}" if cut_off else ""
