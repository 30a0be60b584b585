"""The list of what a person was told. It decides each page and each ticket.

Everything on the list is exported, and everything that is exported is meant to be sent. So the sidecar does
not need to know what Alertmanager does. The sidecars put their lists into their reports, and take over each
other's labels, so that Alertmanager sees one alert.

- A problem that an open alert is about only renews that alert, and its text.
- A problem that an open alert covers sends nothing. ``gravity.py`` says which alert covers which problem.
- A page about an outage goes on with each critical problem that has the same diagnosis, and so the same step.
- If the problem of a page has ended or moved to another member, its first step no longer helps. A problem
  that then goes on for ``NEW_STEP`` gets its own page.
- Any other problem gets an alert: a page at once, and a ticket after ``TICKET_WAIT``. A page about a risk
  waits up to ``SETTLED`` while an outage is being confirmed.
- An alert ends when its problem has been over for ``HELD``.

A sidecar that is alone can't know what the others have told. Its alert about the cluster is a *suspicion*,
which Prometheus can overrule. So a suspicion covers no proven page. While a suspicion fires, it suppresses
the milder alerts. These must not be held, or they would be sent after the repair.

docs/development/architecture.md has an example, under "The life of an alert".
"""

from collections.abc import Callable, Iterable, Sequence
from math import inf
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Told
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alert_timers import (
    EVALUATION,
    HELD,
    NEW_STEP,
    SETTLED,
    SLOWEST_SCRAPE,
    TICKET_WAIT,
    USUAL_SCRAPE,
    WAIT_FOR_DETAILS,
)
from raft_exporter.health.alerts.alert_input import AlertInput
from raft_exporter.health.alerts.gravity import Gravity, covers, has_moved, is_about, told_as
from raft_exporter.health.alerts.series import AlertSeries, is_suspected
from raft_exporter.health.alerts.weight import TextRank, Weight
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks.check import Key, Subject
from raft_exporter.health.checks.leader import RECURRING
from raft_exporter.health.checks.node import NODE_ISOLATED
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST
from raft_exporter.health.problems.consequences import explains
from raft_exporter.health.problems.problem import Phase, Problem

_STILL_INHIBITS: Final = USUAL_SCRAPE + QUORUM_LOST.delivery.keep_firing
"""Seconds for which RaftQuorumLost can still fire after its series has ended."""
_COVERED: Final = inf
"""The wait of a problem that is no news."""


class OpenAlerts:
    """The open alerts of the cluster. For each verdict, call :meth:`update`, and then :meth:`conclude`."""

    def __init__(self) -> None:
        self.series: dict[Key, AlertSeries] = {}
        """Each open alert, by the check and the member in its labels."""
        self.outage_at = NEVER
        """When the alert of an outage was last open. What counts past failures leaves that time out."""
        self._waiting: dict[Key, float] = {}
        """For each problem that is news, but has no alert yet: since when it waits."""
        self._doubted_at = NEVER
        """When writes last failed, or were not known to work, or a covered problem said so."""

    @property
    def told(self) -> tuple[Told, ...]:
        """The open alerts, for the report."""
        return tuple(each.told for each in self.series.values())

    def update(self, inputs: AlertInput) -> None:
        """Renew, open and end the alerts."""
        now, waited, self._waiting = inputs.now, self._waiting, {}
        for problem, level in self._renew(inputs):
            told, wait = self._next_alert(problem, level, inputs)
            since = waited.get(problem.key, now)
            if now - since >= wait:
                self._open(told, problem, level, inputs)
            elif wait < _COVERED:
                self._waiting[problem.key] = since
            if problem.check.is_about_writes and problem.pages:
                self._doubted_at = now
        # When a mute ends, the member may be back already, and the problem about to end.
        self._waiting |= {problem.key: now + SETTLED for problem, _ in inputs.problems if problem.muted}
        self._hold(inputs)
        if any(each.problem.check.affects_writes for each in self.series.values()):
            self.outage_at = now

    def conclude(self, resolution: Callable[[AlertSeries], AlertSeries]) -> None:
        """Give each alert the text for its last message."""
        self.series = {key: resolution(each) for key, each in self.series.items()}

    def _renew(self, inputs: AlertInput) -> list[tuple[Problem, Witness]]:
        """Renew the alerts whose problem goes on, and mark the others as ended.

        Return the problems that may need a new alert.
        """
        before, renewed, news = self.series, set(), []
        self.series = {key: each.ended() for key, each in before.items() if _is_held(each, inputs)}
        for problem, level in inputs.problems:
            own = told_as(problem)
            alerts = [each for each in before.values() if is_about(each.told, own)]
            if problem.muted:
                for shown in (each for each in alerts if each.problem.key == problem.key):
                    self.series.pop(shown.told.key, None)
                continue
            # Of several alerts, as for two leaders, that of the same member goes on, or else the newest one.
            alert = max(alerts, key=lambda each: (each.told.key == problem.key, each.since), default=None)
            if alert and alert.told.key not in renewed:
                renewed.add(alert.told.key)
                self.series[alert.told.key] = alert.renewed(problem, level, inputs.now)
            is_news = not alert or has_moved(alert.told, own) or inputs.is_graver(own, alert.told)
            if is_news and problem.notifies:
                news.append((problem, level))
        for key, alert in before.items():
            if key not in renewed and (symptom := _further_symptom(alert.told, inputs)):
                self.series[key] = alert.continued(*symptom, inputs.now)
        return news

    def _next_alert(self, problem: Problem, level: Witness, inputs: AlertInput) -> tuple[Told, float]:
        """Return the alert that a problem would get, and for how long it must go on until then."""
        own = told_as(problem)
        sent = [each for each in (*self.told, *inputs.reported) if not each.is_suspicion]
        same = [each for each in (*self.told, *sent) if is_about(each, own)]
        unchanged = [each for each in same if not inputs.is_graver(own, each)]
        if adopted := next((each for each in unchanged if not has_moved(each, own)), None):
            return adopted, _wait_for_details(problem)
        if any(_has_given_step(each, own) for each in sent):
            return own, _COVERED
        if unchanged and _is_outweighed(own, sent):
            # It has moved during a graver incident, whose repair passes through other problems.
            return own, self._page_wait(problem, inputs, is_covered=True)
        if unchanged:
            # The problem has moved to another member. The time that it has waited for a restart counts.
            return own, 0.0 if inputs.now - problem.since >= NEW_STEP else NEW_STEP
        if same:
            return replace(own, worsened=True), SETTLED
        # What overrules one suspicion of this sidecar overrules the other one too.
        alerts = (*sent, *self.told) if is_suspected(problem, level) else sent
        is_covered = any(covers(each, own) for each in alerts)
        if problem.pages:
            return own, self._page_wait(problem, inputs, is_covered=is_covered)
        is_needless = is_covered or self._yields(problem, [each for each, _ in inputs.problems])
        return own, _COVERED if is_needless else _ticket_wait(problem, inputs.coming)

    def _page_wait(self, page: Problem, inputs: AlertInput, *, is_covered: bool) -> float:
        own = told_as(page)
        # For example, n1 and n3 hang in turn while they lead. They do not count for five more minutes, but
        # the person has nothing more to do. Only a further failure pages.
        if page.last_failure_at is not None and page.last_failure_at < self.outage_at:
            return _COVERED
        if not is_covered:
            # An election goes on. If it fails, its page follows within seconds, and covers the risk.
            may_be_outage = own.gravity == Gravity.AT_RISK and _expects_cover(page, inputs.coming)
            return max(_wait_for_details(page), SETTLED if may_be_outage else 0.0)
        if any(_has_valid_step(each) and covers(each.told, own) for each in self.series.values()):
            return _COVERED
        is_outdated = own.gravity == Gravity.AT_RISK and inputs.writes.latest.work is False
        return _COVERED if is_outdated else NEW_STEP

    def _yields(self, ticket: Problem, beside: Sequence[Problem]) -> bool:
        """Return whether a ticket is needless although no alert that was surely sent covers it."""
        own = told_as(ticket)
        # Either the quorum is really lost, or this node is cut off. Both are told, the second also by the
        # ticket about the isolation.
        is_lost = any(each.is_of_lone_sidecar and covers(each.told, own) for each in self.series.values())
        if is_lost and ticket.check is not NODE_ISOLATED:
            return True
        # Several hosts have the same ticket, and the first one is about to be sent.
        if any(covers(told_as(each), own) for each in beside if each.key in self._waiting):
            return True
        causes = (each for each in beside if each.notifies and not each.check.is_about_writes)
        return any(explains(each.key, ticket.key) for each in causes)

    def _open(self, told: Told, problem: Problem, level: Witness, inputs: AlertInput) -> None:
        told = replace(told, is_suspicion=is_suspected(problem, level))
        problem, now = replace(problem, missing_ids=told.missing), inputs.now
        alerts = (*self.told, *(inputs.reported if inputs.is_new else ()))
        # An inhibit rule has RaftQuorumLost as its source, even if that was proven.
        suppressing = (each for each in alerts if each.is_suspicion or each.check == QUORUM_LOST.name)
        is_alone = inputs.witness <= Witness.ALONE
        self.series[told.key] = AlertSeries(
            told,
            problem,
            Weight(level, TextRank.of(problem)),
            since=now,
            fired_at=now,
            began_in_doubt=is_alone or told.is_suspicion or _is_outweighed(told, suppressing),
            was_found_here=problem.own,
        )

    def _hold(self, inputs: AlertInput) -> None:
        """Decide until when each alert stays if its problem does not fire again.

        A page about an outage or a risk also stays until writes have worked for ``HELD``. They often fail
        again during a repair, or the cause vanishes with its only witness. The person must hear no repair
        then.
        """
        now, writes, alerts = inputs.now, inputs.writes, (*self.told, *inputs.reported)
        failed_at = now if writes.latest.work is False else writes.outages.measured_until
        self._doubted_at = max(self._doubted_at, failed_at, writes.unproven.lacked_at)
        for key, series in self.series.items():
            delivery, held_until, calm_at = series.problem.check.delivery, series.fired_at, NEVER
            is_outweighed = series.began_in_doubt and _is_outweighed(series.told, alerts)
            outweighed_at = now if is_outweighed else series.outweighed_at
            may_be_unsent = series.fired_at < outweighed_at + _STILL_INHIBITS
            if delivery.is_held and not may_be_unsent:
                held = HELD - delivery.keep_firing
                # Recurring outages have already waited for a calm minute, and only need their last scrape.
                after_end = USUAL_SCRAPE + EVALUATION if series.problem.cause is RECURRING else held
                # No scrape may miss an alert, however short its problem was.
                held_until = max(series.fired_at + after_end, series.since + SLOWEST_SCRAPE)
                if series.told.gravity >= Gravity.AT_RISK and not self._has_successor(series):
                    calm_at = self._doubted_at + held
            # A successor ends the wait for calm, but an alert that was sent directly to Alertmanager can't be
            # shortened. So that wait extends the series only a few seconds at a time.
            held_until = max(held_until, min(calm_at, now + EVALUATION))
            self.series[key] = series._replace(
                held_until=held_until, ends_at=max(held_until, calm_at), outweighed_at=outweighed_at
            )

    def _has_successor(self, page: AlertSeries) -> bool:
        """Return whether another page now stands for the incident of a page about an outage.

        A page about a risk has none: the voter may still be missing when the outage is over.
        """
        if page.told.gravity <= Gravity.AT_RISK:
            return False
        alerts = self.series.values()
        outages_fired = [each.fired_at for each in alerts if each.told.gravity > Gravity.AT_RISK]
        risks_began = [each.since for each in alerts if each.told.gravity == Gravity.AT_RISK]
        return any(at > page.fired_at for at in (*outages_fired, *risks_began))


def _expects_cover(problem: Problem, coming: Iterable[Problem]) -> bool:
    """Return whether one of the problems that may get an alert later would cover this one."""
    return any(not each.muted and covers(told_as(each), told_as(problem)) for each in coming)


def _ticket_wait(ticket: Problem, coming: Iterable[Problem]) -> float:
    """Return for how long a ticket waits. ``coming`` are the problems that may get an alert later."""
    expects_cover = _expects_cover(ticket, coming)
    # The ticket of a node that is cut off lets that of the other sidecars arrive first.
    is_cut_off = ticket.check is NODE_ISOLATED
    wait = 2 * TICKET_WAIT if expects_cover else TICKET_WAIT + (SETTLED if is_cut_off else 0.0)
    return max(wait, _wait_for_details(ticket))


def _is_outweighed(alert: Told, others: Iterable[Told]) -> bool:
    """Return whether one of the other alerts is graver, and covers this one."""
    return any(other.gravity > alert.gravity and covers(other, alert) for other in others)


def _has_given_step(alert: Told, problem: Told) -> bool:
    """Return whether a page about an outage has given the first step for the fault behind a problem.

    For example, n1 loses large packets. The cluster has no leader, then healthy voters seem hung so that the
    quorum seems lost, and then only n1 is missing. The person has one thing to do, and gets one page.
    """
    is_sent_outage = alert.gravity >= Gravity.OUTAGE and not alert.is_suspicion
    return is_sent_outage and bool(alert.diagnosis) and alert.diagnosis == problem.diagnosis


def _further_symptom(alert: Told, inputs: AlertInput) -> tuple[Problem, Witness] | None:
    """Return the most urgent critical problem whose step a page has given. None without one."""
    pages = (found for found in inputs.problems if found[0].pages)
    return next((found for found in pages if _has_given_step(alert, told_as(found[0]))), None)


def _has_valid_step(series: AlertSeries) -> bool:
    """Return whether an alert was surely sent, and its first step is still the right one."""
    problem = series.problem
    is_sure = not (series.told.is_suspicion or series.is_of_lone_sidecar)
    return is_sure and problem.phase is Phase.FIRING and problem.part_of is None


def _is_held(series: AlertSeries, inputs: AlertInput) -> bool:
    """Return whether an alert stays open even if its problem has ended.

    Usually, it stays until its ``held_until``. The exception is a sidecar that can't judge the cluster: its
    node is not a member, or it finds no majority and lacks the other sidecars' reports. Such a sidecar can't
    tell whether a problem of the cluster has ended. So it holds only the alerts about its own node, and its
    suspicions. The rules keep the others open until a sidecar can judge again.
    """
    can_judge = inputs.witness > Witness.ALONE or series.problem.check.subject is Subject.NODE
    return (can_judge or series.is_of_lone_sidecar) and inputs.now < series.held_until


def _wait_for_details(problem: Problem) -> float:
    """Return for how long this sidecar leaves an alert to a better informed one.

    Alertmanager sends a ticket with its first text. If only one sidecar can detect the problem, only that one
    knows the details.

    RaftQuorumAtRisk is the only page that can wait: if this sidecar has never known the missing voter, its
    alert would lack that voter's label.
    """
    if problem.check is QUORUM_AT_RISK:
        return 0.0 if problem.own or problem.members or problem.missing_ids else WAIT_FOR_DETAILS
    is_relayed = problem.check.needs_one_sidecar and not problem.own and problem.phase is Phase.FIRING
    return TICKET_WAIT + WAIT_FOR_DETAILS if is_relayed and not problem.pages else 0.0
