"""Decides which problems a person hears of.

An incident notifies once, and again if it becomes graver, or needs another first step.
"""

from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from raft_exporter.cluster.observation import Entries, Sight, Symptom
from raft_exporter.health.alert_timers import HELD, NEW_STEP, SURELY_SCRAPED
from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.checks.leader import LEADER_STALLED, OF_PROBES
from raft_exporter.health.checks.members import NOT_APPLYING
from raft_exporter.health.checks.node import DISK_FULL, NODE_ISOLATED
from raft_exporter.health.moment.faults import Kind
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.moment.writes import WORKING
from raft_exporter.health.past import Past
from raft_exporter.health.problems.consequences import explains
from raft_exporter.health.problems.present import LINKS, RISK, WRITES, PresentProblem, is_only_blind

_OF_CLUSTER: Final = {WRITES, RISK, LINKS}

type Labels = tuple[str, str, tuple[str, ...], bool]
"""What tells the alerts apart: the check, the member, the missing voters, and ``worsened``."""


class Alert(NamedTuple):
    """An open alert. It outlasts its problem by a minute, so that a relapse sends nothing."""

    opened: PresentProblem
    """The problem that has given it its labels."""
    worsened: bool
    """Whether it follows an open alert that has the same labels, and a milder effect."""
    since: int
    is_proven: bool
    """False while it is a suspicion, which Prometheus can overrule."""
    latest: PresentProblem
    """The last problem for which it has stood. That one gives it its texts."""
    latest_since: int
    own_at: int
    """When the problem of its labels was last present."""
    needed_at: int
    """When its subject last had a problem, or nothing showed the end of that problem."""

    @property
    def labels(self) -> Labels:
        """The labels, which stay the same while the alert is open."""
        return *self.opened.key, self.opened.missing, self.worsened

    def stays_for(self, now: int) -> float:
        """Return the seconds for which it surely stays open. A new alert may replace it."""
        return max((self.own_at if self.needed_at == now else self.needed_at) + HELD - now, 0.0)

    @property
    def is_surely_sent(self) -> bool:
        """Prometheus may never scrape a short suspicion."""
        return self.is_proven or self.needed_at - self.since >= SURELY_SCRAPED


def next_alerts(
    alerts: Sequence[Alert], problems: Sequence[PresentProblem], moment: ClusterMoment, past: Past
) -> tuple[Alert, ...]:
    """Return the open alerts one second later, the oldest first."""
    now = past.now
    # Several hosts can have a problem with one subject. The one that an alert has named comes first.
    named = {alert.opened.key for alert in alerts}
    by_subject = sorted(problems, key=lambda each: (not each.is_muted, each.key in named))
    present = {problem.subject: problem for problem in by_subject}
    alerts = [alert for alert in alerts if not _is_muted(alert.opened, present.get(alert.opened.subject))]
    problems = [problem for problem in problems if not problem.is_muted]
    updated = (_updated(each, alerts, present.get(each.opened.subject), moment, past) for each in alerts)
    result = [alert for alert in updated if now - alert.needed_at < _held_for(alert, alerts)]
    for problem in problems:
        if problem.is_due and not _is_covered(problem, result, problems, moment, now):
            labels = *problem.key, problem.missing, False
            worsened = any(alert.labels == labels for alert in result)
            is_proven = moment.is_proven or problem.local is not None
            result.append(Alert(problem, worsened, now, is_proven, problem, now, now, now))
    return tuple(result)


def older_alerts(problems: Iterable[PresentProblem], now: int) -> tuple[Alert, ...]:
    """Return the alerts of problems that were last seen before ``now``. Nothing has shown their end since."""
    by_subject = {problem.subject: problem for problem in problems if not problem.is_muted}
    return tuple(Alert(each, False, now, True, each, now, now, now) for each in by_subject.values())


def _is_muted(opened: PresentProblem, present: PresentProblem | None) -> bool:
    """Return whether a mute ends an alert at once. A muted leader does not end the page about a quorum."""
    if present is None or not present.is_muted:
        return False
    return present.key == opened.key or present.peer == opened.peer != ""


def _updated(
    alert: Alert, alerts: Sequence[Alert], problem: PresentProblem | None, moment: ClusterMoment, past: Past
) -> Alert:
    """Of the alerts about one subject, only one goes on: that of the present problem, or else the newest."""
    now = past.now
    rivals = [each for each in alerts if each.opened.subject == alert.opened.subject]
    own = [each for each in rivals if problem and problem.is_told_by(each.opened)]
    if (own or rivals)[-1] is not alert:
        return alert._replace(needed_at=alert.own_at)
    if problem is None:
        may_last = _may_last(alert.latest, moment) and not _is_accepted(alert.latest, moment, past)
        return alert._replace(needed_at=now) if may_last else alert
    goes_on = problem.is_told_by(alert.latest) and alert.needed_at == now - 1
    return alert._replace(
        is_proven=alert.is_proven or (problem.is_due and moment.is_proven),
        latest=problem,
        latest_since=alert.latest_since if goes_on else now,
        own_at=now if own else alert.own_at,
        needed_at=now,
    )


def _is_accepted(problem: PresentProblem, moment: ClusterMoment, past: Past) -> bool:
    """Return whether a person has accepted a loss of data since it began. Its witness may be dead."""
    spans = (span for node in moment.witnesses.row for span in past.of(Symptom.LOSS_ACCEPTED, node).spans)
    return problem.check is DATA_LOST and any(span.start > problem.since for span in spans)


def _may_last(problem: PresentProblem, moment: ClusterMoment) -> bool:
    """Return whether a problem may be missing only because its evidence is. Less evidence repairs nothing."""
    if problem.local:
        return _may_last_locally(problem, problem.local[0], moment)
    if problem.cause in OF_PROBES and moment.lacks_probes:
        return True
    if problem.check is LEADER_STALLED and moment.leader == problem.peer and moment.is_unheard(problem.peer):
        return True
    if any(_is_unseen(peer, problem, moment) for peer in problem.faulty):
        return any(peer in moment.witnesses.voters for peer in problem.faulty)
    is_hidden = problem.subject in _OF_CLUSTER or problem.subject in moment.faults
    return is_hidden and moment.writes.work not in WORKING


def _is_unseen(peer: str, problem: PresentProblem, moment: ClusterMoment) -> bool:
    """Return whether the sidecars lack what would show the fault of a member."""
    sight, witnesses = moment.sights.get(peer), moment.witnesses
    if sight is not Sight.WELL:
        return sight in {Sight.UNKNOWN, Sight.SUSPECT}
    if problem.cause is NOT_APPLYING:  # only its own API shows that
        return peer not in witnesses.seen or peer in witnesses.showing(Symptom.API_LOST)
    lacks_log = all(view.entries is Entries.UNKNOWN for view in witnesses.views_of(peer).values())
    match dict(problem.kinds).get(peer):
        case Kind.CATCHING_UP | Kind.NO_ENTRIES:
            return lacks_log
        case Kind.STALLED:  # a TLS probe does not show a stall
            return lacks_log and _is_silent(peer, moment)
        case Kind.FULL_DISK:
            return peer in witnesses.row and DISK_FULL.name in witnesses.row[peer].seen.cannot_tell
    return False


def _may_last_locally(problem: PresentProblem, node: str, moment: ClusterMoment) -> bool:
    """Return the same for a fault that the sidecar of ``node`` was the last to see."""
    detection, witnesses = problem.check.detection, moment.witnesses
    entry = witnesses.row.get(node)
    has_new_leader = detection.of_leader and moment.leader not in {node, "", None}
    # A sidecar that does not know the members still speaks for its own node and its data.
    is_own = problem.peer == node or problem.check.meaning.about_data
    has_left = not moment.sights.keys() >= {node, problem.peer or node} if moment.sights else not is_own
    if entry is None or detection.ends_with_sidecar or has_new_leader or has_left:
        return False
    if not entry.is_fresh or problem.check.name in entry.seen.cannot_tell:
        return True
    # Only the sidecar beside a server tells the others that the server is in another cluster.
    runs = moment.sights.get(problem.peer) in {Sight.WELL, Sight.UNKNOWN, Sight.RECOVERING}
    return problem.check.meaning.about_data and runs and _is_silent(problem.peer, moment)


def _is_silent(peer: str, moment: ClusterMoment) -> bool:
    """Return whether a member's sidecar has reported, and has stopped doing so."""
    return peer in moment.witnesses.row and peer not in moment.witnesses.seen


def _held_for(alert: Alert, alerts: Sequence[Alert]) -> float:
    """Alertmanager holds back the page about a risk beside a lost quorum, and could send it afterwards."""
    is_inhibited = alert.opened.subject == RISK and any(
        each.opened.gravity is Gravity.NO_QUORUM for each in alerts
    )
    return HELD if alert.opened.check.delivery.is_held and not is_inhibited else 1


def _is_covered(
    problem: PresentProblem,
    alerts: Sequence[Alert],
    problems: Sequence[PresentProblem],
    moment: ClusterMoment,
    now: int,
) -> bool:
    """Return whether a person needs no message about a problem that is due."""
    same = [alert for alert in alerts if alert.opened.subject == problem.subject]
    if any(problem.is_told_by(alert.opened) for alert in same):
        return True
    if problem.check is NODE_ISOLATED:
        return False  # the graver problem beside it is only a suspicion, which may never reach a person
    if any(alert.opened.gravity >= problem.gravity for alert in same):
        # A repair passes through other problems. Only one that lasts is worth another first step.
        return not any(each.needed_at == now and now - each.latest_since >= NEW_STEP for each in same)
    about_data = (alert for alert in alerts if alert.opened.check.meaning.about_data)
    if any(alert.needed_at == now and explains(alert.opened.key, problem.key) for alert in about_data):
        return True  # the usual advice can destroy what is left of the data
    if problem.local and is_only_blind(moment):
        alerts = [alert for alert in alerts if alert.opened.subject != WRITES]
        problems = [each for each in problems if each.subject != WRITES]
    graver = [alert for alert in alerts if alert.opened.gravity > max(problem.gravity, Gravity.WORK)]
    if problem.gravity is Gravity.AT_RISK:
        return any(now - each.needed_at < (NEW_STEP if each.is_surely_sent else 1) for each in graver)
    if problem.gravity is Gravity.WORK and (graver or any(each.gravity > Gravity.WORK for each in problems)):
        return True
    others = (*(alert.opened for alert in alerts), *problems)
    return problem.gravity <= Gravity.WORK and any(explains(each.key, problem.key) for each in others)
