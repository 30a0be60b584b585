"""Decides whether a member may be restarted now without a risk for the quorum."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.health.assessment import REMOVED, Assessment
from raft_exporter.health.checks.causes import EXPIRED
from raft_exporter.health.checks.check import Problem, Restart
from raft_exporter.health.checks.needs import LOGS
from raft_exporter.health.health_checks import HealthChecks
from raft_exporter.health.voters import UNSEEN_LOG, Standing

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


def restart_advice(state: ClusterState, health: HealthChecks, peer: str, now: float) -> RestartAdvice:
    """Return whether the member ``peer`` may be restarted at the observed time ``now``."""
    assessment = health.assessment(state, now)
    reasons = tuple(_reasons(state, health, assessment, peer, now))
    name, first = state.names()[peer], _with(Restart.FIRST, health.active)
    return RestartAdvice(
        id=peer,
        name=name,
        safe=not reasons,
        reasons=reasons,
        leader=peer == assessment.leader,
        away_seconds=_TRAILING_LOGS / health.log.growth if health.log.growth else None,
        urgent=first.action(name) if first is not None and first.peer == peer else "",
    )


def _with(restart: Restart, problems: Iterable[Problem]) -> Problem | None:
    return next((problem for problem in problems if problem.restart is restart), None)


def _reasons(
    state: ClusterState, health: HealthChecks, assessment: Assessment, peer: str, now: float
) -> Iterator[str]:
    """Yield why the member must not be restarted now."""
    if state.current_members is not None:
        if peer != state.node.id:
            yield REMOVED
        return
    if not state.speaks_for_cluster:
        why = (
            "is in another cluster than most voters"
            if state.identities.is_outsider
            else "reaches no majority of the voters"
        )
        yield f"This node {why}. Ask the sidecar of another node."
        return
    first = _with(Restart.FIRST, health.active)
    if first is None and _with(Restart.FIRST, health.confirming) is not None:
        yield "The leader may be stalled. Ask again in a few seconds."
        return
    if first is not None:
        if first.peer == peer:
            return  # the cluster accepts no writes until then
        yield f"{first.summary} Restart it first."
    yield from _overrides(state, peer)
    member = state.members[peer]
    if not member.is_voter or member.detected.state in {State.OFFLINE, State.STALLED}:
        return  # the quorum does not depend on it
    if expired := [each for each in health.active if each.cause is EXPIRED]:
        yield f"{expired[0].summary} A server that restarts can't connect again."
    elif leadership(state, now).exists is False:
        yield "The cluster has no leader."
    elif risk := list(_risk(state, health, assessment, peer)):
        yield from risk
    elif (problem := _with(Restart.NO_OTHER, health.active)) and assessment.voters[peer].absence is None:
        yield problem.summary


def _overrides(state: ClusterState, peer: str) -> Iterator[str]:
    own, names = state.overrides.get(peer), state.names()
    for other, override in state.overrides.items():
        # If several members wait for their maintenance, the first one is next.
        if other != peer and other in names and (own is None or override.set_at < own.set_at):
            yield f"{names[other]} has an override ({override.state}): {override.reason}."


def _risk(state: ClusterState, health: HealthChecks, assessment: Assessment, peer: str) -> Iterator[str]:
    """Yield why the other voters can't do without this one."""
    quorum, names = assessment.quorum, state.names()
    if quorum is None:
        yield assessment.unknown
        return
    others = [each.server.id for each in state.members.voters if each.server.id != peer]
    doubts = {each: text for each in others if (text := _doubt(state, assessment, each))}
    unseen = [each for each in others if each not in doubts and health.log.behind.get(each) is None]
    # Clusters of five or more voters must still be able to lose one more.
    reserve = 1 if quorum.voters >= 5 else 0
    spare = len(others) - len(doubts) - quorum.quorum
    if spare < reserve:
        yield from (f"{names[each]} {text}." for each, text in doubts.items())
        lost = "the cluster has no quorum" if spare < 0 else "the next failure loses the quorum"
        yield f"While {names[peer]} restarts, {lost}."
    elif spare - len(unseen) < reserve:
        how = " Run raft-exporter doctor: it names the missing setting." if LOGS in health.blind else ""
        yield f"The sidecar can't see the log of {state.names_of(unseen)}, so it may be behind.{how}"


def _doubt(state: ClusterState, assessment: Assessment, peer: str) -> str:
    """Return why a voter can't replace another one now, or an empty text."""
    voter, member = assessment.voters[peer], state.members[peer]
    if voter.standing is not Standing.COUNTS and voter is not UNSEEN_LOG:
        return voter.cause
    return "has not answered the last probe" if member.evidence.unanswered or member.evidence.refusals else ""
