"""Finishes the agreed problems: their texts, and whether they are muted.

A report has only the names of checks and causes. So no text of another host reaches a notification.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Report
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.alerts import Alert
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import HealthCheck, Key, Problem, Subject, summary_of
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.vote import ABOUT_ALL, Agreed, Vote, is_most
from raft_exporter.health.voters import Voter

_UNCONFIRMED: Final = "No other sidecar confirms this. If only this node is cut off, the cluster works."


class Texts(Struct, frozen=True):
    """What the texts depend on. ``own`` and ``report`` have the problems of this sidecar."""

    state: ClusterState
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
            title=check.headline.format(member=name or "a node without id"),
            summary=problem.summary,
            step=check.step(cause, name or "this node", abandoned=problem.abandoned),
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
        about = members.values() if check.subject is Subject.CLUSTER else [members[peer]]
        return Problem(
            check,
            self.since.get((check.name, peer), self.now),
            0.0 if agreed.is_active else check.raise_after(self.state.thresholds),
            summary_of(check, cause, self.state.names().get(peer, "")),
            peer,
            abandoned=bool(check.abandoned_action) and any(each.abandoned for each in about),
            cause=cause,
        )

    def _is_muted(self, check: HealthCheck, peer: str) -> bool:
        """Return whether an override at any sidecar covers the member, or all voters that are missing."""
        muted = self.state.muted(self.now)
        if check is QUORUM_AT_RISK:
            missing = {peer for peer, each in self.voters.items() if each.absence}
            return not muted.isdisjoint(self.voters) and missing <= muted
        return peer in muted


def _has_disabled(report: Report, check: HealthCheck) -> bool:
    return report.assessment is not None and check.name in report.assessment.disabled


def _unconfirmed(alert: Alert) -> Alert:
    title, summary = (f"{each} {_UNCONFIRMED}" for each in (alert.title, alert.summary))
    return alert._replace(title=title, summary=summary, blocks_writes=None)
