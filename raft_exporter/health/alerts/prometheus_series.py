"""Decides which problems are exported as ``raft_cluster_alert``, with which value, and for how long.

The input is the notices: the problems of the verdict with their mutes and texts. The metrics and the direct
alerts to Alertmanager both read the resulting series.

A series can outlast its problem, and is then "held". For how long follows from two goals:

- An alert that Alertmanager has sent stays for a while, so that a relapse sends no second notification.
- An alert that Alertmanager has not sent must end before the alert that inhibits it. Otherwise, Alertmanager
  would send it after the repair.

The sidecar can't ask Alertmanager what it has sent. It predicts that from the inhibit rules in
``problems/inhibit_rules.py``, and from the times in ``health/alert_timers.py``. ``weight.py`` explains the
value of a series. docs/development/architecture.md draws its states, under "The life of an alert".
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence, Set
from typing import Final, NamedTuple

from msgspec.structs import replace

from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.absences import FIRST_REPORTS
from raft_exporter.health.alert_timers import (
    EVALUATION,
    EXPORTER_DOWN_EVALUATION,
    GROUP_WAIT,
    HELD,
    MUTED_HELD,
    OUTAGE_HELD,
    QUIET_AFTER_MUTE,
    QUIET_AFTER_OUTAGE,
    RESOLVED_WITHIN,
    SHORTEST_OUTAGE_ALERT,
    WAIT_FOR_DETAILS,
)
from raft_exporter.health.alerts.notifications import Notices
from raft_exporter.health.alerts.relapse import awaits_relapse_until
from raft_exporter.health.alerts.resolution import TEST_ENDED, resolution_of
from raft_exporter.health.alerts.weight import TextRank, Weight
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks.check import CheckInput, Key, Subject
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.checks.writes_unknown import OWN_PROBE_FAILS, WRITES_UNKNOWN
from raft_exporter.health.history.write_periods import Span
from raft_exporter.health.history.write_record import WriteRecord
from raft_exporter.health.problems.inhibition import INHIBITING, is_inhibited, is_part
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.verdict.vote import is_most

LABEL_LENGTH: Final = 200
"""The maximum length of a label value, in characters.

A value above the limit of a scrape job makes the whole scrape fail.
"""
LAST_STEP: Final = "Run raft-exporter health on a host of the cluster to see the present state."
"""The advice in an alert whose problem has ended. The dashboards recognize such an alert by this text."""


class AlertSeries(NamedTuple):
    """One series of ``raft_cluster_alert``, which exports one problem.

    The series can outlast its problem, and is then "held". All times are seconds of the sidecar's monotonic
    clock.
    """

    problem: Problem
    weight: Weight
    """The value of the series: how much this sidecar knows, and how good its text is."""
    since: float
    """When the sidecar began to export the series."""
    fired_at: float
    """When the problem last fired. The time stands still while the series outlasts its problem."""
    held_until: float = NEVER
    """When the sidecar stops exporting the series, unless the problem is still firing then."""
    inhibited_at: float = NEVER
    """When another alert last inhibited this one. ``NEVER`` if none has."""
    has_lasted: bool = False
    """Whether the problem has fired for ``GROUP_WAIT`` seconds in a row without being inhibited.

    For a ticket, this becomes False again when another alert inhibits it.
    """
    doubted_at: float = NEVER
    """The last time at which writes failed, or were not known to work.

    Writes can go on failing after the problem has ended. For example, ``leader_stalled`` ends when the leader
    is killed, but writes still fail during the election. This time stops advancing ``OUTAGE_HELD`` seconds
    after the problem's end.
    """
    resolution: str = ""
    """The text for the resolved notification. Empty if there is none yet."""

    @property
    def last_doubt(self) -> float:
        """When the outage ended, as far as the sidecar knows.

        That is the later of two times: when the problem last fired, and when writes were last in doubt.
        """
        return max(self.fired_at, self.doubted_at)

    @property
    def has_ended(self) -> bool:
        """Whether the problem has ended, although its series is still exported."""
        return self.problem.phase is Phase.RESOLVED

    @property
    def is_suspicion(self) -> bool:
        """Whether the series is only a suspicion, which a better informed sidecar can overrule.

        That is so if this sidecar found no working majority, and too few other sidecars reported to confirm
        that.
        """
        return self.weight.level < Witness.STARTING

    @property
    def is_delivered(self) -> bool:
        """Whether Alertmanager has presumably sent the alert, or is about to.

        That is so for a page that was never inhibited, and for any alert that has fired uninhibited for
        ``GROUP_WAIT``.
        """
        return self.has_lasted or (self.problem.pages and self.inhibited_at == NEVER)


class ExportedAlerts:
    """The series of ``raft_cluster_alert``: the problems that notify, and those that have just ended.

    The metrics and the direct alerts both read them here. For each verdict, call :meth:`update`, and then
    :meth:`conclude`.
    """

    def __init__(self) -> None:
        self.series: dict[Key, AlertSeries] = {}
        self.fires_until: dict[Key, float] = {}
        """When each alert stops firing in Prometheus, unless its problem goes on.

        That is the end of its series, plus the ``keep_firing_for`` of its rule. So an entry can outlast its
        series.
        """
        self._notified: dict[Key, Span] = {}
        """For each alert whose notification may still be open: when it began, and its ``fires_until``.

        One notification can cover two series, if the second begins before the resolved message is sent.
        """
        self._muted_at: dict[Key, float] = {}
        """When each problem was last muted, if that was within the last ``QUIET_AFTER_MUTE`` seconds."""
        self._relayed_since: dict[Key, float] = {}
        """For each problem whose alert this sidecar delays: when the delay began.

        The sidecar delays an alert if only another sidecar knows its details. See :func:`_awaits_details`.
        """
        self.outage_at = NEVER
        """When this sidecar last exported the alert of an outage, apart from the wait for a relapse."""
        self._blind_at: float | None = None
        """When this sidecar was last blind: it was starting, or lacked the reports of most voters."""
        self._missed: Set[Key] = set()
        """The inhibiting alerts that this sidecar has missed, and knows only from the others' reports.

        The sidecar needs them to predict which of its own alerts Alertmanager inhibits. It misses an alert
        while it is starting, or while it lacks the reports of most voters. An entry is dropped when no report
        lists the alert any more.

        An alert that begins at any other time needs no entry: this sidecar either raises that alert too, or
        overrules it.
        """

    def update(
        self,
        notices: Notices,
        witness: Witness,
        lost: Problem | None,
        now: float,
        *,
        writes: WriteRecord,
        others: Set[Key],
        departed: Sequence[tuple[str, ...]] = (),
    ) -> None:
        """Start, continue or end each alert series, according to the present problems in ``notices``.

        - ``witness`` rates how much this sidecar knows about the cluster.
        - ``lost`` is the ``quorum_lost`` that this sidecar suspects while its node is isolated.
        - ``others`` are the alerts that fire because of other sidecars, and that can inhibit alerts. They
          come from the reports: see :meth:`inhibiting`.
        - ``departed`` has, from each report, the ids in the label ``missing`` of that sidecar's
          RaftQuorumAtRisk: see :meth:`departed`.
        """
        if self._blind_at is None or witness < Witness.MOST_REPORTS:
            self._blind_at = now
        self._missed = others if now - self._blind_at < FIRST_REPORTS else self._missed & others
        self._muted_at = {key: at for key, at in self._muted_at.items() if now - at < QUIET_AFTER_MUTE}
        relayed = (problem.key for problem in notices.problems if _awaits_details(problem, notices))
        self._relayed_since = {key: self._relayed_since.get(key, now) for key in relayed}
        # First mark each series that may outlast its problem as ended. The loop below then revives those
        # whose problem goes on.
        kept = {key: _ended(series) for key, series in self.series.items() if _is_held(series, witness, now)}
        for problem, level in _levels(notices, witness, lost):
            if problem.muted:
                kept.pop(problem.key, None)
                kept |= self._still_inhibiting(problem.key, now)
                self._muted_at[problem.key] = now
            elif series := self._series(problem, level, departed, now):
                kept[problem.key] = series
        # Drop each new series that is only a consequence of another series, which notifies in its place. For
        # each remaining series, note whether another alert inhibits it. That decides for how long the series
        # is exported after its problem has ended.
        present = {key: series for key, series in kept.items() if not _is_new_part(key, kept)}
        firing = {*present, *self.inhibiting(now), *self._missed}
        present = {key: _with_inhibition(series, firing, now) for key, series in present.items()}
        self.series = {
            key: series._replace(held_until=_held_until(series, present, notices))
            for key, series in present.items()
        }
        if any(each.problem.check.affects_writes and now <= each.held_until for each in self.series.values()):
            self.outage_at = now
        self.fires_until = {key: until for key, until in self.fires_until.items() if until > now}
        for key, series in self.series.items():
            until = awaits_relapse_until(series.problem, notices, writes) if series.is_delivered else NEVER
            self.fires_until[key] = max(series.held_until, until) + series.problem.check.delivery.keep_firing
            # The wait for a relapse can end early, but an alert that was sent directly to Alertmanager can't
            # be shortened. So the series is extended only a few seconds at a time.
            self.series[key] = series._replace(
                held_until=max(series.held_until, min(until, now + EVALUATION))
            )
        self._note_notifications(now)

    def conclude(self, inputs: CheckInput, verdict: Verdict) -> None:
        """Finish the series after :meth:`update`: note whether writes work, and add the resolution texts."""
        series = {key: _with_doubt(each, verdict, inputs.now) for key, each in self.series.items()}
        self.series = {key: self._with_texts(each, inputs, verdict) for key, each in series.items()}

    @property
    def has_page(self) -> bool:
        """Whether this sidecar exports a page, even one whose problem has ended. The test alert is none."""
        return any(
            each.problem.pages and each.problem.check is not TEST_ALERT for each in self.series.values()
        )

    def has_suspected(self, now: float) -> bool:
        """Return whether this sidecar has lately suspected an outage that too few others confirmed.

        "Lately" means within the last ``OUTAGE_HELD`` seconds.
        """
        suspicions = (each for each in self.series.values() if each.is_suspicion)
        return any(now - each.fired_at < OUTAGE_HELD for each in suspicions)

    def inhibiting(self, now: float) -> tuple[Key, ...]:
        """Return the alerts that fire because of this sidecar, and that can inhibit others.

        They go into the report, so that a new sidecar knows which of its alerts are inhibited.
        """
        firing = (key for key, until in self.fires_until.items() if until > now or key in self.series)
        return tuple(key for key in firing if key[0] in INHIBITING)

    def departed(self, state: ClusterState) -> tuple[str, ...]:
        """Return the voters that this sidecar's RaftQuorumAtRisk names, if one of them has left the cluster.

        The ids are those in the alert's label ``missing``. The result is empty if they are all still voters.

        The ids go into the report. A sidecar that starts later may never have known the voter that has left.
        It takes the ids from the report, so that its alert has the same label, and does not page again.
        """
        page = self.series.get((QUORUM_AT_RISK.name, ""))
        if page is None or page.is_suspicion:
            return ()
        voters = {member.server.id for member in state.members.voters}
        return () if voters.issuperset(page.problem.missing_ids) else page.problem.missing_ids

    def for_alertmanager(self, state: ClusterState) -> list[AlertSeries]:
        """Return the series that this sidecar sends directly to Alertmanager, without Prometheus."""
        return [series for series in self.series.values() if _is_sent_directly(series, state)]

    def _with_texts(self, series: AlertSeries, inputs: CheckInput, verdict: Verdict) -> AlertSeries:
        """Return a series with its resolution text, and without statements that may be outdated on arrival.

        Alertmanager sends an inhibited alert, or its end, only after the inhibiting alert has ended. By then,
        writes may work again. So an inhibited series has no resolution, and does not say that writes fail.
        """
        problem = series.problem
        if series.inhibited_at == inputs.now:
            return series._replace(problem=replace(problem, text=problem.lasting_text), resolution="")
        # The series of the test alert ends at once with the test, so it needs the text for its resolved
        # notification from the start.
        if problem.check is TEST_ALERT:
            return series._replace(resolution=TEST_ENDED)
        alerted_at, _ = self._notified[problem.key]
        resolution = resolution_of(problem, alerted_at, inputs, verdict) if series.has_ended else ""
        is_repaired = bool(resolution and verdict.writes.work)
        weight = Weight(series.weight.level, TextRank.REPAIRED) if is_repaired else series.weight
        return series._replace(resolution=resolution, weight=weight)

    def _still_inhibiting(self, muted: Key, now: float) -> dict[Key, AlertSeries]:
        """Return the series of a problem that was just muted, by its key, if it must still be exported.

        A series usually ends as soon as its problem is muted. The exception is an alert that Alertmanager has
        sent, and that can inhibit other alerts. It stays for ``MUTED_HELD`` seconds, so that the inhibited
        alerts end first, and are not sent. For any other series, the result is empty.
        """
        series = self.series.get(muted)
        if series is None or not series.is_delivered or muted[0] not in INHIBITING:
            return {}
        return {muted: series} if now - series.fired_at < MUTED_HELD else {}

    def _series(
        self, problem: Problem, level: Witness, departed: Sequence[tuple[str, ...]], now: float
    ) -> AlertSeries | None:
        """Return the new or continued series of a problem that is not muted. None if it does not get one.

        ``level`` says how much this sidecar knows, and is the whole part of the series' value. An existing
        series goes on with its labels, unless the problem names a further missing voter: that starts a new
        alert.
        """
        weight = Weight(level, TextRank.of(problem))
        earlier = self.series.get(problem.key)
        # A page that Alertmanager has already sent keeps its series.
        is_over = self._follows_from_outage(problem, now) and not (earlier and earlier.is_delivered)
        if problem.waits_for or is_over:
            return None
        if earlier and set(problem.missing_ids) <= set(earlier.problem.missing_ids):
            return earlier._replace(
                problem=_with_labels_of(earlier.problem, problem), weight=weight, fired_at=now
            )
        # A new alert is delayed in two cases. If only another sidecar knows the details, this one waits for
        # ``WAIT_FOR_DETAILS``, so that Prometheus gets the better text first. If the problem was muted until
        # just now, it waits for ``QUIET_AFTER_MUTE``.
        is_due = now - self._relayed_since.get(problem.key, NEVER) >= WAIT_FOR_DETAILS
        if problem.notifies and is_due and problem.key not in self._muted_at:
            return AlertSeries(_with_earlier_label(problem, departed), weight, now, now)
        return None

    def _follows_from_outage(self, problem: Problem, now: float) -> bool:
        """Return whether a ``quorum_at_risk`` is only what remains of an outage that has paged.

        The operator has nothing more to do then, so it gets no series. There are two cases:

        - The outage has just ended, and the voters are on their way back.
        - The voters work, and have not gone offline since that page. For example, n1 and n3 hang in turn
          while they lead. They do not count for five more minutes, but only a further failure pages.
        """
        if problem.last_failure_at is not None:
            return problem.last_failure_at < self.outage_at
        return problem.is_rejoining and now - self.outage_at < QUIET_AFTER_OUTAGE

    def _note_notifications(self, now: float) -> None:
        """Continue the notification of each series, or begin a new one if the last has surely resolved."""
        still_open = {key: span for key, span in self._notified.items() if now - span[1] < RESOLVED_WITHIN}
        self._notified = still_open | {
            key: (still_open[key][0] if key in still_open else series.since, self.fires_until[key])
            for key, series in self.series.items()
        }


def _with_inhibition(series: AlertSeries, firing: Set[Key], now: float) -> AlertSeries:
    """Update ``inhibited_at`` and ``has_lasted`` of a series. ``firing`` are the alerts that fire."""
    if any(is_inhibited(series.problem.key, other) for other in firing):
        # A ticket that becomes inhibited no longer counts as sent. The real delay of its notification is
        # ``group_wait`` plus a scrape and a rule evaluation, so the inhibiting alert may have reached
        # Alertmanager before the ticket was sent.
        return series._replace(inhibited_at=now, has_lasted=series.has_lasted and series.problem.pages)
    has_lasted = series.fired_at - max(series.since, series.inhibited_at) >= GROUP_WAIT
    return series._replace(has_lasted=True) if has_lasted else series


def _with_earlier_label(problem: Problem, departed: Sequence[tuple[str, ...]]) -> Problem:
    """Return a ``quorum_at_risk`` with the label ``missing`` that the other sidecars already export.

    A new sidecar knows only the departed voters that are not replaced yet. For example, n2 and n3 have left,
    and n2 has been replaced. With only n3 in its label, the alert would be a new one, and would page again.

    ``departed`` has the ids in the label of each sidecar. Other problems are returned unchanged.
    """
    if problem.check is not QUORUM_AT_RISK:
        return problem
    earlier = (ids for ids in departed if set(problem.missing_ids) < set(ids))
    return replace(problem, missing_ids=min(earlier, default=problem.missing_ids))


def _with_doubt(series: AlertSeries, verdict: Verdict, now: float) -> AlertSeries:
    """Return the series with ``doubted_at`` set to ``now`` if writes are not known to work.

    That keeps the alert of an outage exported while writes may still fail. Some set-ups can never prove that
    writes work. So ``doubted_at`` advances only for ``OUTAGE_HELD`` seconds after the problem has ended.
    """
    is_open = not verdict.writes.work and now - series.fired_at < OUTAGE_HELD
    return series._replace(doubted_at=now) if is_open else series


def _held_until(series: AlertSeries, present: Mapping[Key, AlertSeries], notices: Notices) -> float:
    """Return until when a series is exported if its problem does not fire again.

    - If its check has ``is_held=False``, it ends with its problem.
    - If Alertmanager has not sent it, it ends with its problem too, or it would be sent after the repair.
      :func:`_inhibited_ticket_held_until` has one exception.
    - An alert that is not about writes stays for ``HELD``, plus the ``held_longer`` of its check.
    - An outage stays for ``OUTAGE_HELD`` after writes work again. It also stays for
      ``SHORTEST_OUTAGE_ALERT`` in total, unless another page is waiting for its end.

    For example, the quorum is lost for 6 s, and its alert is exported for 60 s. But if a voter is still down,
    the alert ends about 20 s after the outage, so that RaftQuorumAtRisk can page.
    """
    check = series.problem.check
    if not check.delivery.is_held:
        return series.fired_at
    if not series.is_delivered:
        return max(series.fired_at, _inhibited_ticket_held_until(series, present))
    if not check.is_about_writes:
        return series.fired_at + HELD + check.delivery.held_longer
    is_next_due = any(
        each.pages and each.notifies and not each.check.affects_writes for each in notices.problems
    )
    after_repair = series.last_doubt + OUTAGE_HELD
    if is_next_due:
        return after_repair
    return max(after_repair, series.since + SHORTEST_OUTAGE_ALERT)


def _inhibited_ticket_held_until(series: AlertSeries, present: Mapping[Key, AlertSeries]) -> float:
    """Return until when to export a ticket that is inhibited, and that itself inhibits other alerts.

    For example, the page RaftQuorumAtRisk inhibits the ticket RaftPeerOffline, which inhibits
    RaftExporterDown. After the repair, the three must end in reverse order, or Alertmanager would send one of
    them. So RaftPeerOffline ends at the earlier of two times:

    - 30 s after the repair, because RaftExporterDown needs that long to end.
    - 30 s before RaftQuorumAtRisk ends.

    The result is ``NEVER`` for any other alert, and for a ticket that has fired for less than ``GROUP_WAIT``.
    Such an alert ends with its problem.
    """
    key = series.problem.key
    if series.problem.pages or key[0] not in INHIBITING or series.fired_at - series.since < GROUP_WAIT:
        return NEVER
    inhibiting = (other.held_until for other in present.values() if is_inhibited(key, other.problem.key))
    return min(series.fired_at + EXPORTER_DOWN_EVALUATION, max(inhibiting, default=NEVER) - GROUP_WAIT)


def _is_sent_directly(series: AlertSeries, state: ClusterState) -> bool:
    """Return whether this sidecar sends a series directly to Alertmanager, without Prometheus.

    Usually, only the sidecars that have found a problem send it. They know its details, and Alertmanager
    keeps only the text that it got last. There are three special cases:

    - If no sidecar can tell whether a problem has ended (it is "unverified"), each sidecar sends it.
    - A problem that this sidecar only suspects is sent only if no other sidecar has ever answered. Without
      Prometheus, nothing would overrule a wrong suspicion.
    - ``writes_unknown`` is sent only if the sidecars of most voters have that problem. If its cause is this
      sidecar's write probe, it counts as a suspicion.
    """
    problem = series.problem
    is_only_sidecar = all(member.sidecar_at == NEVER for member in state.members.values())
    if problem.cause is OWN_PROBE_FAILS:
        return is_only_sidecar
    if problem.check is WRITES_UNKNOWN:
        return state.knows_members and is_most(len(problem.sidecars), len(state.members.voters))
    if series.is_suspicion:
        is_mere_isolation = not problem.sidecars
        return is_only_sidecar and not (is_mere_isolation or series.has_ended)
    # ``own`` means that this sidecar has found the problem itself, and ``sidecars`` are those that have voted
    # for it. The two can differ, because a vote for ``quorum_lost`` can count as a vote for ``no_leader``. So
    # ``no_leader`` can fire although no sidecar has found it itself. The sidecars that have voted for it must
    # then send it.
    return problem.own or state.node.id in problem.sidecars or problem.phase is Phase.UNVERIFIED


def _awaits_details(problem: Problem, notices: Notices) -> bool:
    """Return whether this sidecar delays an alert, so that a better informed sidecar exports it first.

    Alertmanager sends a ticket with its first text. If only one sidecar can detect the problem, only that one
    knows the details, so the others wait for ``WAIT_FOR_DETAILS`` seconds.

    A ticket that inhibits another one does not wait.

    RaftQuorumAtRisk is the only page that can wait: if this sidecar has never known the missing voter, its
    alert would lack that voter's label.
    """
    if problem.check is QUORUM_AT_RISK:
        return not (problem.own or problem.members or problem.missing_ids)
    is_relayed = problem.check.needs_one_sidecar and not problem.own and problem.phase is Phase.FIRING
    if not is_relayed or not problem.notifies or problem.pages:
        return False
    return not any(is_inhibited(other.key, problem.key) for other in notices.problems if other.notifies)


def _with_labels_of(first: Problem, problem: Problem) -> Problem:
    """Return ``problem`` with the labels that its alert had at the start, in ``first``.

    With different labels, it would be a new alert, and Alertmanager would send it again.
    """
    return replace(problem, missing_ids=first.missing_ids, peer_label=first.peer_label, name=first.name)


def _is_held(series: AlertSeries, witness: Witness, now: float) -> bool:
    """Return whether a series is still exported even if its problem has ended.

    Usually, a series stays until its ``held_until``. The exception is a sidecar that can't judge the cluster:
    its node is not a member, or it finds no majority and lacks the other sidecars' reports. Such a sidecar
    can't tell whether a problem of the cluster has ended. So it holds only the series about its own node, and
    those of outages that it merely suspects.
    """
    can_judge = witness > Witness.ALONE or series.problem.check.subject is Subject.NODE
    return (can_judge or series.is_suspicion) and now < series.held_until


def _ended(series: AlertSeries) -> AlertSeries:
    """Return a series as it is exported after its problem has ended.

    An alert keeps firing for a while after its problem has ended. So the series keeps its title, but its
    advice becomes ``LAST_STEP``.

    The series also gets a lower value. The alert rule takes its text from the sidecar with the highest value,
    and should prefer a sidecar that still has the problem.
    """
    text = series.problem.text if series.has_ended else _if_it_persists(series.problem)
    problem = replace(series.problem, phase=Phase.RESOLVED, text=text, lasting_text=text, step=LAST_STEP)
    return series._replace(problem=problem, weight=Weight(series.weight.level, TextRank.ENDED))


def _if_it_persists(problem: Problem) -> str:
    """Return the text for an outage's alert that is still exported after the outage has ended.

    The text is the beginning of the advice, in case writes still fail. If an outage comes and goes, its only
    page can be sent during a pause, with this text. So the text must still say what to do. The text has as
    many whole sentences as fit into one label. For other problems, the text is empty.
    """
    if not problem.check.is_about_writes:
        return ""
    # The advice for an unverified problem needs no such prefix. It already begins with a condition, such as
    # "Check whether the problem persists. If it does:".
    condition = "" if problem.phase is Phase.UNVERIFIED else "If writes still fail: "
    sentences, end, _ = f"{condition}{problem.step} "[:LABEL_LENGTH].rpartition(". ")
    return f"{sentences}{end}".strip()


def _is_new_part(key: Key, series: dict[Key, AlertSeries]) -> bool:
    """Return whether a series is dropped because it is a consequence of another one, which notifies instead.

    A consequence is not dropped in two cases:

    - The consequence began at least ``GROUP_WAIT`` before the main series. It has then notified, and dropping
      it would report it as resolved.
    - The main series has a lower level, which says how much the sidecar knows. The rules could then reject
      the main series, and neither series would notify.
    """
    part = series[key]
    return any(
        is_part(key, other)
        and whole.since - part.since < GROUP_WAIT
        and whole.weight.level >= part.weight.level
        for other, whole in series.items()
    )


def _levels(notices: Notices, witness: Witness, lost: Problem | None) -> Iterator[tuple[Problem, Witness]]:
    """Yield each problem that may be exported, with the level that says how much this sidecar knows.

    The level becomes the whole part of the series' value.

    - A problem on which the sidecars agree usually gets ``witness``, the level of this sidecar.
    - It gets the highest level if one sidecar is enough to raise it. So does an agreed ``quorum_lost`` or
      ``no_leader``, because the verdict has already proven it.
    - A problem that this sidecar only suspects is exported only if it is about an outage. It gets ``witness``
      too.
    """
    for problem in notices.problems:
        if problem.check.needs_one_sidecar or problem.check.meaning.claims_no_majority:
            yield problem, Witness.MOST_REPORTS
        elif witness is not Witness.NO_MEMBER:
            yield problem, witness
    if witness is Witness.ALONE and lost is not None:
        yield lost, witness
    for problem in notices.suspected if witness is not Witness.NO_MEMBER else ():
        if problem.check is WRITES_UNKNOWN or (
            witness is Witness.ALONE and problem.check.meaning.claims_no_majority
        ):
            yield problem, witness
