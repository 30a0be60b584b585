"""Collects the input for one update of the open alerts: the problems, and what the others have told."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from raft_exporter.cluster.evidence import Told
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.absences import FIRST_REPORTS
from raft_exporter.health.alerts.gravity import Gravity, told_as
from raft_exporter.health.alerts.held_stops import with_held_stops
from raft_exporter.health.alerts.notifications import Notices
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks import BY_NAME, importance
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
from raft_exporter.health.history.write_record import WriteRecord
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.verdict.verdict import Verdict


class AlertInput(NamedTuple):
    """What a sidecar knows at the time ``now``, besides its own list."""

    now: float
    problems: Sequence[tuple[Problem, Witness]]
    """The problems that may get an alert, with their :func:`levels`, the most urgent first."""
    coming: Sequence[Problem]
    """The problems that are pending, or that wait for a restart."""
    reported: Sequence[Told]
    """The alerts in the reports of the other sidecars."""
    witness: Witness
    writes: WriteRecord
    is_new: bool
    """Whether the sidecar has just begun to watch, and so has overruled no suspicion of another one."""

    @classmethod
    def of(
        cls,
        state: ClusterState,
        verdict: Verdict,
        notices: Notices,
        *,
        witness: Witness,
        lost: Problem | None,
        writes: WriteRecord,
    ) -> AlertInput:
        """``lost`` is the ``quorum_lost`` that this sidecar suspects while its node is isolated."""
        found = {
            problem.key: (with_held_stops(problem, notices.held_stops), level)
            for problem, level in levels(notices, witness, lost)
        }
        coming = [*notices.pending, *(each for each in notices.problems if each.waits_for)]
        reported = [each for each in verdict.vote.told_besides(state.node.id) if _is_known(each, state)]
        now, problems = verdict.vote.now, sorted(found.values(), key=_urgency)
        return cls(
            now, problems, coming, reported, witness, writes, is_new=now - state.woke_at < FIRST_REPORTS
        )

    def is_graver(self, problem: Told, alert: Told) -> bool:
        """Return whether the problem of an alert has got worse: writes worked then, and now they fail.

        A sidecar that is alone has no proof that writes fail. It is enough that it sees no commit any more.
        """
        is_blocked = self.writes.latest.work is False or problem.gravity == Gravity.NO_QUORUM
        return is_blocked and problem.gravity > alert.gravity


def levels(notices: Notices, witness: Witness, lost: Problem | None) -> Iterator[tuple[Problem, Witness]]:
    """Yield each problem that may get an alert, with the level that says how much this sidecar knows.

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


def _urgency(found: tuple[Problem, Witness]) -> tuple[int, tuple[int, str]]:
    return -told_as(found[0]).gravity, importance(found[0].key)


def _is_known(alert: Told, state: ClusterState) -> bool:
    """Return whether an alert in a report is of a check of this version, and about a known member."""
    return alert.check in BY_NAME and (not alert.peer or alert.peer in state.members)
