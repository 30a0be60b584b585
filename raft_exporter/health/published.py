"""The problems that Prometheus gets, each with a weight. The alert rules only compare these weights.

A problem raises its alert if it weighs more than the sight of each sidecar that answers. So a sidecar that is
cut off raises nothing while the others answer, and reports a lost quorum if they don't.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import IntEnum
from typing import Final, NamedTuple

from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.about import About
from raft_exporter.health.alerts import Alert, held_until
from raft_exporter.health.checks.causes import HOST_SILENT
from raft_exporter.health.checks.check import Key, Subject
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.health.parts import is_part
from raft_exporter.health.trends import SidecarStatus
from raft_exporter.health.verdict import Verdict
from raft_exporter.health.vote import ABOUT_ALL

_DELIVERED: Final = 30.0
"""Seconds after which a problem has probably notified. If it becomes a part then, it is not resolved."""
_UNMUTED: Final = 10.0
"""Seconds after an override in which a problem is not new: its member may be back already."""
WATCH: Final = 3900.0
"""Seconds after any trouble in which a sidecar exports its veto. The rules hold an alert for an hour."""
_ISOLATED: Final = "No sidecar that Prometheus scrapes can reach a majority of the voters."


class Sight(IntEnum):
    """How much a sidecar knows about its cluster."""

    NO_MEMBER = 0
    ALONE = 1
    STARTING = 2
    FEW_REPORTS = 3
    MOST_REPORTS = 4


def sight_of(state: ClusterState, verdict: Verdict, *, started: bool) -> Sight:
    """Return the sight of this sidecar. Before it has ``started``, it raises no checks."""
    if state.is_member is False or state.current_members is not None or state.identities.is_outsider:
        return Sight.NO_MEMBER
    if verdict.quorum is None or not started:
        return Sight.STARTING
    if verdict.alone:
        return Sight.ALONE
    has_most = len(verdict.vote.witnesses.keys() & verdict.voters.keys()) >= majority(verdict.quorum.voters)
    return Sight.MOST_REPORTS if has_most else Sight.FEW_REPORTS


class Weighted(NamedTuple):
    """A problem that Prometheus gets from the observed time ``since``. It was last true ``at``."""

    alert: Alert
    weight: float
    since: float
    at: float


class Published:
    """The problems that notify, and those that have just ended."""

    def __init__(self) -> None:
        self.problems: dict[Key, Weighted] = {}
        self.troubled_at = NEVER
        """When any sidecar last had a problem, a report was missing, or this sidecar started."""
        self._muted_at: dict[Key, float] = {}

    def is_watchful(self, sight: Sight, now: float) -> bool:
        """Return whether any sidecar of the cluster may export a problem, or the rules may hold one."""
        return sight < Sight.MOST_REPORTS or now - self.troubled_at < WATCH

    def update(self, verdict: Verdict, sight: Sight, lost: Alert | None, now: float) -> None:
        """Take the problems of a verdict. ``lost`` is the lost quorum that an isolated node suspects."""
        self._muted_at = {key: at for key, at in self._muted_at.items() if now - at < _UNMUTED}
        kept = {
            key: each
            for key, each in self.problems.items()
            if now < held_until(each.alert.check, each.since, each.at)
            and (sight > Sight.ALONE or each.alert.check.subject is Subject.NODE)
        }
        for alert, level in _present(verdict, sight, lost):
            known = self.problems.get(alert.key)
            if alert.muted:
                kept.pop(alert.key, None)
                self._muted_at[alert.key] = now
            elif known or (alert.notifies and alert.key not in self._muted_at):
                # Of two sidecars with the same sight, the one that knows more has the better text.
                weight = level + (1 + 2 * alert.own + (alert.cause is not None)) / 10
                kept[alert.key] = Weighted(alert, weight, known.since if known else now, now)
        self.problems = {key: each for key, each in kept.items() if not _is_new_part(each, kept.values())}


def _is_new_part(part: Weighted, others: Iterable[Weighted]) -> bool:
    """A whole with less sight can be outvoted, so it hides nothing."""
    return any(
        is_part(part.alert.key, each.alert.key)
        and each.since - part.since < _DELIVERED
        and int(each.weight) >= int(part.weight)
        for each in others
    )


def _present(verdict: Verdict, sight: Sight, lost: Alert | None) -> Iterator[tuple[Alert, Sight]]:
    """Yield each problem with the sight that it rests on. Some need no votes, or are already proven."""
    for each in verdict.alerts:
        if each.check.needs_one_sidecar or each.check.name in ABOUT_ALL:
            yield each, Sight.MOST_REPORTS
        elif sight is not Sight.NO_MEMBER:
            yield each, sight
    if sight is Sight.ALONE:
        if lost is not None:
            yield lost, sight
        yield from ((each, sight) for each in verdict.suspected if each.check.name in ABOUT_ALL)


def suspected_loss(state: ClusterState, sidecar: SidecarStatus, since: float) -> Alert:
    """Return the lost quorum that an isolation means, unless another sidecar knows better."""
    missing = [each.server.id for each in state.members.voters if each.detected.state is not State.ONLINE]
    about = About.of(state, sidecar, missing)
    (cause,) = (each for each in QUORUM_LOST.causes if each.name == HOST_SILENT.name)
    summary, step = QUORUM_LOST.text(cause, about), QUORUM_LOST.step_for(cause, about)
    title = f"{summary} {QUORUM_LOST.effect}"
    return Alert(QUORUM_LOST, "", "", None, title, summary, step, since, 0.0, own=True, text=_ISOLATED)
