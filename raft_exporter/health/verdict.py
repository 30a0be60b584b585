"""The verdict: what the sidecars together know about their cluster. Everything else only shows it."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Report
from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.alerts import Alert, with_parts
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.causes import MAY_LEAD
from raft_exporter.health.checks.check import Key, Problem, Severity
from raft_exporter.health.checks.node import STATE_UNKNOWN, TEST_ALERT
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.health.texts import Texts, with_writes
from raft_exporter.health.trends import SidecarStatus
from raft_exporter.health.vote import ABOUT_ALL, Vote
from raft_exporter.health.voters import Quorum, Standing, Voter, quorum_of

OK: Final = "ok"
"""The status if the sidecars know that nothing is wrong."""
UNKNOWN: Final = "unknown"
"""The status if no problem is confirmed, but the sidecar can't tell whether the cluster is well."""

QUORUM_IS_LOST: Final = "The quorum is lost."
REMOVED: Final = "The cluster has removed this node. Ask the sidecar of a member, and stop this one."
ALONE: Final = "finds no working majority, and too few other sidecars report"

_UNPROVEN: Final = Voter(Standing.UNKNOWN, "may be down, or cut off from this node")
_ORDER: Final = {check.name: position for position, check in enumerate(CHECKS)}


class OwnView(Struct, frozen=True):
    """What this sidecar has found by itself. ``report`` is what it tells the others."""

    report: Report
    voters: Mapping[str, Voter]
    problems: Mapping[Key, Problem]
    """The active checks, and those that are being confirmed."""
    sidecar: SidecarStatus
    failed_checks: Collection[str] = ()
    """The checks that have raised an exception."""


class Verdict(Struct, frozen=True, kw_only=True):
    """The state of the cluster at one moment. Sidecars with the same reports have the same verdict."""

    status: str
    """Critical while writes are blocked, else the highest severity that is not muted, or unknown, or ok."""
    leader: str | None
    has_leader: bool | None
    writes: bool | None
    """Whether clients can write through most servers. None if the sidecar can't tell."""
    quorum: Quorum | None
    """None if the members are unknown."""
    voters: Mapping[str, Voter]
    """The voters, and the removed members that are not replaced yet."""
    alerts: tuple[Alert, ...]
    """The agreed problems, the most important first."""
    confirming: tuple[Alert, ...]
    """What is wrong, but not yet for long enough."""
    alone: bool
    """It looks as if no majority works, but too few other sidecars report to confirm it."""
    suspected: tuple[Alert, ...]
    """The problems that this sidecar has found while it is ``alone``."""
    notifications: tuple[Alert, ...]
    """What this sidecar sends to Alertmanager."""
    unknown: str
    """Why the sidecar can't tell whether the cluster is well, or an empty text."""
    unknown_check: str
    """The check whose summary has the same content as ``unknown``, or an empty text."""
    vote: Vote

    def if_it_fails(self, state: ClusterState, peer: str) -> str:
        """Return the effect in one sentence. It is empty if the member has failed, or if it is unknown."""
        member, quorum = state.members[peer], self.quorum
        if quorum is None or quorum.lost or self.writes is False or self.alone:
            return ""
        if member.removed or {member.detected.state, state.shown_state(peer)} != {State.ONLINE}:
            return ""
        if not member.is_voter:
            return "Writes continue."
        others = {other: each for other, each in self.voters.items() if other != peer}
        if sum(each.standing is not Standing.LOST for each in others.values()) < quorum.quorum:
            return QUORUM_IS_LOST
        counting = (other for other, each in others.items() if each.standing is Standing.COUNTS)
        shown = (state.shown_state(other) if other in state.overrides else State.ONLINE for other in counting)
        if sum(each is State.ONLINE for each in shown) < quorum.quorum:
            return ""
        return "Writes stop until a new leader is elected." if peer == self.leader else "Writes continue."


def judge(state: ClusterState, own: OwnView, since: Mapping[Key, float], now: float) -> Verdict:
    """Return the verdict at the observed time ``now``. ``since`` has the start of the known problems."""
    vote = Vote(state, own.report, now)
    voters = vote.voters(own.voters)
    quorum = quorum_of(state, voters, now)
    agreed = sorted(vote.problems(), key=lambda each: (_ORDER[each.check.name], each.peer))
    unproven = [each for each in agreed if each.check.name in ABOUT_ALL and not vote.proves(each.sidecars)]
    alone = not vote.witnesses or (bool(unproven) and vote.leader is None)
    if quorum is not None and quorum.lost and not vote.proves_no_quorum():
        doubtful = (peer for peer, each in voters.items() if each.standing is Standing.LOST)
        voters |= {peer: _UNPROVEN for peer in doubtful if not vote.is_down(peer)}
        quorum, alone = quorum_of(state, voters, now), True

    texts = Texts(state, own.sidecar, vote, voters, own.problems, own.report, since, now)
    is_lost = quorum is not None and quorum.lost
    agreed = [each for each in agreed if each not in unproven and (is_lost or each.check is not QUORUM_LOST)]
    certain = [each for each in agreed if each.check.needs_one_sidecar or not alone]
    alerts = with_parts([alert for each in certain if each.is_active and (alert := texts.alert(each))])
    confirming = tuple(alert for each in certain if not each.is_active and (alert := texts.alert(each)))
    suspected = with_parts(texts.suspected()) if alone else ()

    has_leader = _has_leader(state, vote, (*alerts, *confirming), now) if not alone else None
    stopping = [each for each in alerts if each.check.stops_writes]
    pending = [each for each in confirming if each.check.stops_writes]
    writes: bool | None = None
    if any(each.blocks_writes for each in stopping):
        writes = False
    elif quorum is not None and has_leader and not (stopping or pending):
        writes = _confirm_writes(vote, voters, quorum) or None

    alerts = tuple(with_writes(each, quorum, writes=writes) for each in alerts)

    unconfirmed = next(iter(pending), None) or next(
        (each for each in confirming if each.cause is MAY_LEAD), None
    )
    unclear = unconfirmed or next((each for each in stopping if each.muted and writes is None), None)
    unknown = _unknown(state, own, voters, quorum, unclear, alone=alone)
    severities = {each.check.severity for each in alerts if not each.muted and each.check is not TEST_ALERT}
    severities |= {Severity.CRITICAL} if writes is False else set()
    same = unclear or next(
        (each for each in alerts if each.check is STATE_UNKNOWN and each.own and not alone), None
    )
    # A sidecar that has never had a report is the only one that can notify.
    is_only_sidecar = all(each.sidecar_at == NEVER for each in state.members.values())
    sent = (*(suspected if is_only_sidecar else ()), *alerts)
    return Verdict(
        status=next((str(each) for each in Severity if each in severities), UNKNOWN if unknown else OK),
        leader=None if alone else vote.leader,
        has_leader=has_leader,
        writes=writes,
        quorum=quorum,
        voters=voters,
        alerts=alerts,
        confirming=confirming,
        alone=alone,
        suspected=suspected,
        notifications=tuple(each for each in sent if each.own and each.notifies),
        unknown=unknown,
        unknown_check=same.check.name if same else "",
        vote=vote,
    )


def _has_leader(state: ClusterState, vote: Vote, problems: Sequence[Alert], now: float) -> bool | None:
    if vote.leader is not None:
        return True
    if any(each.check.name in ABOUT_ALL for each in problems):
        return False
    return leadership(state, now).exists or None  # telemetry shows a leader without its name


def _confirm_writes(vote: Vote, voters: Mapping[str, Voter], quorum: Quorum) -> bool:
    """Return whether the leader can commit, and nothing suggests that most servers can't forward to it."""
    confirming = {peer for peer, each in voters.items() if each.confirms}
    if vote.leader is None or vote.leader not in voters:
        return len(confirming) >= quorum.quorum
    cut_off = vote.cannot_connect(vote.leader)
    unheard = confirming - {vote.leader, *vote.witnesses}
    may_not_forward = bool(cut_off) and len(cut_off | unheard) >= quorum.quorum
    return vote.leader in confirming and len(confirming) >= quorum.quorum and not may_not_forward


def _unknown(
    state: ClusterState,
    own: OwnView,
    voters: Mapping[str, Voter],
    quorum: Quorum | None,
    unclear: Alert | None,
    *,
    alone: bool,
) -> str:
    """Return why the sidecar can't tell whether the cluster is well, or an empty text."""
    if state.current_members is not None:
        return REMOVED
    if unclear is not None:
        return unclear.summary + ("" if unclear.muted else " This is not confirmed yet.")
    if quorum is None:
        error = own.sidecar.node_error
        return f"The sidecar does not know the members of the cluster{error and ': '}{error}."
    if alone:
        return (
            f"This sidecar can't tell whether the cluster works: its node {ALONE}. Run raft-exporter health "
            "on the hosts of the other voters."
        )
    if own.failed_checks:
        return f"These checks have failed with an internal error: {', '.join(sorted(own.failed_checks))}."
    unknown = [
        peer
        for peer in state.members
        if (
            voters[peer].is_unknown
            if peer in voters and peer not in state.overrides
            else state.shown_state(peer) is State.UNKNOWN
        )
    ]
    return f"The state of {state.names_of(unknown)} is unknown." if quorum.voters_unknown else ""
