"""The metrics that the alert rules read, above all ``raft_cluster_alert`` and ``raft_cluster_witness``.

``health/alerts/open_alerts.py`` decides which alert series exist. This module adds their labels.
"""

import textwrap
from collections.abc import Callable, Iterator
from functools import lru_cache
from typing import Final

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.history import ANNOUNCED_FOR
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.alerts.repair import Repair, ending_repair
from raft_exporter.health.alerts.series import LABEL_LENGTH, repair_of
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import HealthCheck, Severity, Subject, is_never_initialized
from raft_exporter.health.moment.faults import Kind
from raft_exporter.health.past import SETTLED, Topic
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.problems.of_members import restart_left
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.views import metrics
from raft_exporter.views.problem_labels import EndedSeries, SteadyTexts, missing_label, short, worsened_label
from raft_exporter.views.text_format import Family, Sample

_RESTARTS: Final = {Kind.RECOVERING, Kind.CATCHING_UP, Kind.CRASHES}

_WATCHED, _MUTED, _AWAY = 1, 0, -1
"""The values of ``raft_cluster_peer``."""
_EXPORTED_IDS: Final = 4
"""Nomad gets a new key each month. One id in common is enough to recognize the data."""


class VerdictMetrics:
    """Exports the alerts and what the sidecar knows, as the gauges that the alert rules read."""

    def __init__(
        self, state: ClusterState, health: HealthChecks, better_url: Callable[[], str] = str
    ) -> None:
        self._state, self._health, self._better_url = state, health, better_url
        self._titles, self._texts, self._resolutions = (SteadyTexts(state) for _ in range(3))
        self._ended_alerts, self._ended_terms, self._ended_away = (EndedSeries() for _ in range(3))

    def collect(self, verdict: Verdict, term: int | None, url: str, now: float) -> Iterator[Family]:
        """Yield the metrics. ``term`` is the node's term, and ``url`` the address that the scraper used."""
        state, witness = self._state, self._health.witness(self._state)
        own, names = state.node.id or "", state.names()
        introduced = self._health.sidecar.introduction
        node = (own, short(names.get(own, own))) if own else (introduced.id, short(introduced.name))
        members = {} if witness is Witness.NO_MEMBER else state.members
        present = [peer for peer, member in members.items() if not member.removed]
        left = {peer: restart_left(peer, verdict.moment, verdict.past) for peer in state.expected}
        waiting = {peer: seconds for peer, seconds in left.items() if seconds > 0}
        values = dict.fromkeys(present if witness is Witness.ALONE else _away(verdict), _AWAY)
        values |= dict.fromkeys(state.muted(now), _MUTED)
        peers: list[Sample] = [
            ((peer, short(state.name_of(peer)), self._override(peer)), values.get(peer, _WATCHED))
            for peer in present
        ]
        leads = own and state.role(now) is Role.LEADER
        terms = [((own, short(state.name_of(own))), term)] if leads and term else []
        # Notifications link to a sidecar, whose URL is a label of each alert series. If that URL changes, a
        # new series starts. Add the label before ``added_to`` looks for ended series, so that the series with
        # the old URL gets a final 0.
        link = self._better_url()
        alerts = [((*labels, link), value) for labels, value in self._alerts(now)]
        # An alert series that has ended is usually exported as 0 for a while, which means "solved". A sidecar
        # that can't judge the cluster does not know that, so it drops most such series without a 0. If it
        # still raises the alert of that check and member, the 0 only ends an old text.
        if witness <= Witness.ALONE:
            raised = {labels[:2] for labels, value in alerts if value >= Witness.STARTING}
            self._ended_alerts.keep(lambda old: old[:2] in raised or self._may_end_alone(BY_NAME[old[0]]))
        with_zeros = self._ended_alerts.added_to(alerts, now)
        yield metrics.ALERT, [((*labels, other or url), value) for (*labels, other), value in with_zeros]
        for metric, samples in (
            (metrics.WITNESS, [(node, int(witness))]),
            (metrics.PEER, peers),
            (metrics.LEADER_TERM, self._ended_terms.added_to(terms, now)),
        ):
            yield metric, [((*labels, url), value) for labels, value in samples]
        yield (
            metrics.WAIT,
            [((peer, short(state.name_of(peer))), round(left)) for peer, left in waiting.items()],
        )
        away = [peer for peer in present if values.get(peer) == _AWAY and witness is Witness.MOST_REPORTS]
        yield metrics.AWAY, self._ended_away.added_to((((peer,), 1) for peer in away), now)
        repair = repair_of(self._health.second) or 0
        yield metrics.REPAIR, [((each.name.lower(),), int(each)) for each in Repair if each <= repair]
        yield metrics.SHARE, [((), 1 / len(members) if present and state.knows_members else 0)]
        yield from self._data(now)
        yield metrics.ALONE, self._alone(now)

    def _data(self, now: float) -> Iterator[Family]:
        """Yield what Prometheus needs to notice a loss of the data that no sidecar remembers."""
        state, history = self._state, self._state.history
        yield metrics.IDENTITY, [((short(each),), 1) for each in history.identity.ids[:_EXPORTED_IDS]]
        yield metrics.EMPTY, [((), 1)] if is_never_initialized(state, self._health.sidecar, now) else []
        acceptance = history.recent_acceptance(now)
        until = acceptance.set_at + ANNOUNCED_FOR if acceptance and acceptance.announces else 0
        yield metrics.ACCEPTANCE, [((), round(until))] if acceptance else []

    def _may_end_alone(self, check: HealthCheck) -> bool:
        """Return whether a sidecar that can't judge the cluster may export a 0 ("solved") for this check.

        The sidecar may do so in two cases:

        - The check is about the sidecar's own node.
        - The node turns out to belong to another cluster, and the check is only a warning. A critical check
          gets no 0, because that would interrupt its alert.
        """
        is_withdrawn = self._state.identities.is_outsider and check.severity is Severity.WARNING
        return check.subject is Subject.NODE or is_withdrawn

    def _alone(self, now: float) -> list[Sample]:
        """Return the sample of ``raft_cluster_alone`` if this server seems to be a cluster by itself.

        The server seems so in two cases:

        - It is the only member, and it is the leader.
        - Its members are unknown, and it rejects the sidecar's token. A server that was initialized
          separately does not know the token of the real cluster.
        """
        state = self._state
        cluster_id = state.recent_opinion(now).cluster_id
        if state.knows_members:
            is_alone = len(state.members) == 1 and state.role(now) is Role.LEADER
        else:
            is_alone = bool(cluster_id and self._health.sidecar.refused_token)
        return [((short(cluster_id or state.node.id or ""),), state.roster.size or 1)] if is_alone else []

    def _alerts(self, now: float) -> Iterator[tuple[tuple[str, ...], float]]:
        """Yield the samples of ``raft_cluster_alert``, without the label that has the sidecar's URL."""
        exported = self._health.series
        titles = self._titles.of({key: series.problem.title for key, series in exported.items()}, now)
        texts = self._texts.of({key: series.problem.text for key, series in exported.items()}, now)
        resolutions = self._resolutions.of({key: each.resolution for key, each in exported.items()}, now)
        for key, series in exported.items():
            problem = series.problem
            words = titles[key], texts[key], *_in_two_labels(problem.step), resolutions[key]
            about = _about(problem.check, problem.peer, short(problem.name))
            yield (*about, *words, missing_label(series), worsened_label(series)), series.weight.value

    def _override(self, peer: str) -> str:
        override = self._state.overrides.get(peer)
        return override.state if override else ""


def ending_labels(check: HealthCheck) -> tuple[str, str]:
    """Return ``raft_subject`` and ``raft_repair``. They tell the rules how a silent sidecar's alert ends."""
    repair = ending_repair(check)
    return check.subject.name.lower(), repair.name.lower() if repair else "none"


@lru_cache
def _in_two_labels(step: str) -> tuple[str, str]:
    """Split an alert's advice between two words, into the labels ``raft_step`` and ``raft_more``."""
    first, *rest = textwrap.wrap(step, LABEL_LENGTH, break_on_hyphens=False)
    return first, short(" ".join(rest))


def _about(check: HealthCheck, peer: str, name: str) -> tuple[str, ...]:
    return check.name, peer, name, check.severity, check.alert.lower(), *ending_labels(check)


def _away(verdict: Verdict) -> Iterator[str]:
    """Yield the members whose silent sidecar needs no ticket of its own, because their server is away.

    The server may be restarting, has just returned, or has a problem that notifies. A sidecar that is alone
    can't tell, and leaves that ticket to the others.
    """
    yield from (
        peer for peer, fault in verdict.moment.faults.items() if fault.is_lost or fault.kind in _RESTARTS
    )
    yield from (peer for peer in verdict.moment.sights if verdict.past.of(Topic.STOPPED, peer).calm < SETTLED)
