"""Finishes the agreed problems: their texts, and whether they are muted.

A report has only the names of checks and causes. So no text of another host reaches a notification.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Report
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.about import About
from raft_exporter.health.alerts import Alert
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import NO_WRITES, HealthCheck, Key, Problem, Subject
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.health.checks.quorum import LEADER_DEPOSED, QUORUM_AT_RISK, QUORUM_LOST, TWO_CLUSTERS
from raft_exporter.health.trends import SidecarStatus
from raft_exporter.health.vote import ABOUT_ALL, Agreed, Vote, is_most
from raft_exporter.health.voters import Quorum, Voter

_UNCONFIRMED: Final = "No other sidecar confirms this. If only this node is cut off, the cluster works."


class Texts(Struct, frozen=True):
    """What the texts depend on. ``own`` and ``report`` have the problems of this sidecar."""

    state: ClusterState
    sidecar: SidecarStatus
    vote: Vote
    voters: Mapping[str, Voter]
    own: Mapping[Key, Problem]
    report: Report
    since: Mapping[Key, float]
    now: float

    def alert(self, agreed: Agreed) -> Alert | None:
        """Return the finished problem. None if its check is turned off, unless it is about the writes."""
        check, reports = agreed.check, self.vote.reports_of(agreed.sidecars)
        is_off = _has_disabled(self.report, check) or all(_has_disabled(each, check) for each in reports)
        if is_off and not check.stops_writes:
            return None
        own = self.own.get((check.name, agreed.peer))
        problem = own or self._reported(agreed)
        name, cause = self.state.names().get(problem.peer, problem.peer), problem.cause
        blocks_writes = check.stops_writes and (cause is None or cause.blocks_writes)
        if blocks_writes is None and is_most(len(agreed.sidecars), len(self.state.members.voters)):
            blocks_writes = True
        return Alert(
            check=check,
            peer=problem.peer,
            name=name,
            cause=cause,
            title=f"{problem.summary} {check.effect}".strip(),
            summary=f"{problem.summary} {problem.detail}".strip(),
            step=check.step_for(cause, self._about(problem.members), abandoned=problem.abandoned),
            text=problem.detail,
            since=problem.since,
            raise_after=problem.raise_after,
            own=own is not None,
            blocks_writes=blocks_writes,
            muted=is_off or self._is_muted(check, problem.peer),
        )

    def suspected(self) -> list[Alert]:
        """Return the active checks of this sidecar that need the votes of others, which it does not have."""
        own = frozenset({self.report.reporter})
        found = (Agreed(BY_NAME[name], peer, own, is_active=True) for name, peer in self.report.checks)
        alerts = (self.alert(each) for each in found if not each.check.needs_one_sidecar)
        return [_unconfirmed(each) if each.check.name in ABOUT_ALL else each for each in alerts if each]

    def _reported(self, agreed: Agreed) -> Problem:
        """Return a problem that only other sidecars have, with the cause that most of them name."""
        check, peer, members = agreed.check, agreed.peer, self.state.members
        named = Counter(
            each[2]
            for report in self.vote.reports_of(agreed.sidecars)
            for each in report.causes
            if each[:2] == (check.name, peer)
        )
        cause = max(
            (each for each in check.causes if named[each.name]),
            key=lambda each: named[each.name],
            default=None,
        )
        about = [] if check.subject is Subject.CLUSTER else [peer]
        if check in {QUORUM_LOST, QUORUM_AT_RISK}:
            about = [each for each, voter in self.voters.items() if voter.absence]
        summary = check.text(cause, self._about(about))
        if about and not (peer or cause):
            summary = f"{self._about(about).text('{member} {is} unavailable.')} {summary}"
        return Problem(
            check,
            self.since.get((check.name, peer), self.now),
            0.0 if agreed.is_active else check.raise_after(self.state.thresholds),
            summary,
            peer,
            abandoned=bool(check.abandoned_step) and any(members[each].abandoned for each in about),
            cause=cause,
            members=about,
        )

    def _about(self, members: Collection[str]) -> About:
        return About.of(self.state, self.sidecar, members)

    def _is_muted(self, check: HealthCheck, peer: str) -> bool:
        """Return whether an override at any sidecar covers the member, or all voters that are missing."""
        muted = self.state.muted(self.now)
        if check is QUORUM_AT_RISK:
            missing = {peer for peer, each in self.voters.items() if each.absence}
            return not muted.isdisjoint(self.voters) and missing <= muted
        return peer in muted


def with_writes(alert: Alert, quorum: Quorum | None, *, writes: bool | None) -> Alert:
    """Return a problem whose text says whether writes work, unless its title is about that."""
    if alert.check.stops_writes or alert.check in {TEST_ALERT, LEADER_DEPOSED, TWO_CLUSTERS}:
        return alert
    sentence = "It is unknown whether writes work." if writes is None else NO_WRITES
    if writes and quorum:
        fewer = f", with {quorum.voters_online} of {quorum.voters} voters"
        sentence = f"Writes still work{fewer if quorum.voters_online < quorum.voters else ''}."
    return alert._replace(text=f"{alert.text} {sentence}".strip())


def _has_disabled(report: Report, check: HealthCheck) -> bool:
    return report.assessment is not None and check.name in report.assessment.disabled


def _unconfirmed(alert: Alert) -> Alert:
    summary, text = (f"{each} {_UNCONFIRMED}".strip() for each in (alert.summary, alert.text))
    title = f"{alert.title.removesuffix(NO_WRITES)}Writes may be blocked."
    return alert._replace(title=title, summary=summary, text=text, blocks_writes=None)
