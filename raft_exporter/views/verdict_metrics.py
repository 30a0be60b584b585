"""The metrics that the alert rules read."""

from __future__ import annotations

import textwrap
from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.health.alerts import Alert
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import HealthCheck, Subject
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST
from raft_exporter.health.health_checks import HealthChecks
from raft_exporter.health.published import Sight
from raft_exporter.health.verdict import Verdict
from raft_exporter.views import metrics
from raft_exporter.views.problem_labels import LENGTH, EndedSeries, SteadyTexts, short
from raft_exporter.views.text_format import Family, Sample

_DISSENT: Final = 0.5
"""The weight of a problem that the other sidecars do not confirm. It raises no alert of its check."""
_DISSENT_AFTER: Final = 60.0
"""Seconds in which the other sidecars can still confirm it."""
_DOWN: Final = {State.OFFLINE, State.STALLED, State.RECOVERING}


class VerdictMetrics:
    """The verdict of one sidecar as gauges."""

    def __init__(self, state: ClusterState, health: HealthChecks) -> None:
        self._state, self._health = state, health
        self._texts = SteadyTexts(state)
        self._ended_alerts, self._ended_terms = EndedSeries(), EndedSeries()

    def collect(self, verdict: Verdict, term: int | None, url: str, now: float) -> Iterator[Family]:
        """Yield the metrics. ``term`` is that of the node, ``url`` the address that the scraper has used."""
        state, sight = self._state, self._health.sight(self._state, verdict)
        own, names = state.node.id or "", state.names()
        node = own, short(names.get(own, own))
        members = {} if sight is Sight.NO_MEMBER else state.members
        present = [peer for peer, each in members.items() if not each.removed]
        muted = state.muted(now)
        peers: list[Sample] = [
            ((peer, short(names[peer]), self._override(peer)), peer not in muted) for peer in present
        ]
        terms = [(node, term)] if own and term and state.role(now) is Role.LEADER else []
        if sight <= Sight.ALONE:  # a 0 would say that the problem is solved
            self._ended_alerts.keep(lambda labels: BY_NAME[labels[0]].subject is Subject.NODE)
        for metric, samples in (
            (metrics.ALERT, self._ended_alerts.added_to(self._alerts(sight, now), now)),
            (metrics.WITNESS, [(node, int(sight))]),
            (metrics.PEER, peers),
            (metrics.LEADER_TERM, self._ended_terms.added_to(terms, now)),
        ):
            yield metric, [((*labels, url), value) for labels, value in samples]
        yield metrics.SHARE, [((), 1 / len(present) if present else 0)]

    def _alerts(self, sight: Sight, now: float) -> Iterator[Sample]:
        published = self._health.published.problems
        texts = self._texts.of({key: each.alert.summary for key, each in published.items()}, now)
        for key, (alert, weight, *_) in published.items():
            step, *rest = textwrap.wrap(alert.step, LENGTH, break_on_hyphens=False)
            more = short(" ".join([*rest, self._where(alert)]).strip())
            yield (*_about(alert.check, alert.peer, short(alert.name)), texts[key], step, more), weight
        agreed = {*published, *self._health.history.active}
        for each in self._health.active if sight >= Sight.FEW_REPORTS else ():
            if each.key not in agreed and now - each.since >= each.raise_after + _DISSENT_AFTER:
                yield (*_about(each.check, each.peer, self._name(each.peer)), "", "", ""), _DISSENT

    def _where(self, alert: Alert) -> str:
        """Return the address to go to, or the members that are down."""
        members = self._state.members
        if alert.peer in members:
            return f"Address: {members[alert.peer].server.address}."
        if alert.check in {QUORUM_LOST, QUORUM_AT_RISK}:
            # An isolated sidecar can't tell that a member is down.
            for word, states in (("Down", _DOWN), ("Unreachable", {State.UNKNOWN})):
                found = (peer for peer in sorted(members) if members[peer].detected.state in states)
                if listed := [f"{self._name(peer)} at {members[peer].server.address}" for peer in found]:
                    return f"{word}: {', '.join(listed)}."
        return ""

    def _name(self, peer: str) -> str:
        return short(self._state.names().get(peer, peer))

    def _override(self, peer: str) -> str:
        override = self._state.overrides.get(peer)
        return override.state if override else ""


def _about(check: HealthCheck, peer: str, name: str) -> tuple[str, ...]:
    return check.name, peer, name, check.severity, check.alert.lower()
