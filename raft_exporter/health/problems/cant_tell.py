"""Finds the checks and members for which this sidecar can't tell whether there is a problem, and why.

A problem that is missing from a report normally counts as a vote that it has ended. That would be wrong if
the sidecar has just started, or has lost the data source that showed the problem. So its report also lists
what it can't tell, and ``verdict/ballot.py`` reads that list.
"""

from collections.abc import Iterable, Mapping
from typing import Final

from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.checks import BY_NAME, CHECKS
from raft_exporter.health.checks.check import CheckInput, Finding, HealthCheck, Key, Need, Subject
from raft_exporter.health.checks.needs import LEADERS_REPORT
from raft_exporter.health.problems.problem import Phase, Problem, WhyCantTell
from raft_exporter.health.problems.unobserved_members import UnobservedMembers

_SLOW_CHECKS: Final = [check for check in CHECKS if check.detection.warm_up]
_OF_QUORUM: Final = {
    check.name for check in CHECKS if check.meaning.claims_no_majority or check.meaning.about_voters
}
_NEEDED_BY: Final = {
    need: [other for other in CHECKS if need in other.detection.needs]
    for check in CHECKS
    for need in check.detection.needs
} | {LEADERS_REPORT: [check for check in CHECKS if check.detection.of_leader and check.needs_one_sidecar]}

_OWN_PROBLEM: Final = {State.OFFLINE, State.STALLED, State.ASYMMETRIC}
"""The member states that raise a problem by themselves, such as ``peer_offline``.

A problem normally stays open if the sidecar loses the data source that showed it. If the member is in one of
these states, the earlier problem can end, because the problem about the state replaces it.
"""


class CantTell:
    """The checks and the members for which this sidecar can't tell whether there is a problem."""

    def __init__(self) -> None:
        self.missing_sources: dict[Need, list[HealthCheck]] = {}
        """Each kind of evidence for which the sidecar has no data source, with the checks that need it."""
        self.errors: dict[str, Exception] = {}
        """The exception of each check that failed in the last update. The other checks go on."""
        self.members: set[str] = set()
        """The members that may have a fault which the sidecar can't observe."""
        self._checks = dict.fromkeys(BY_NAME, WhyCantTell.WARMING_UP)
        self._cold_at = dict.fromkeys(BY_NAME, NEVER)
        """When each check last had no result because the sidecar had not watched for long enough."""
        self._whole_at = NEVER
        """When all members were last online."""
        self._unobserved = UnobservedMembers()

    @property
    def checks(self) -> dict[str, WhyCantTell]:
        """The checks for which the sidecar can't tell, by name, each with the reason."""
        return self._checks | dict.fromkeys(self.errors, WhyCantTell.INTERNAL_ERROR)

    def update(
        self,
        inputs: CheckInput,
        waiting: Mapping[Key, float],
        silent: Iterable[Problem],
        *,
        has_started: bool,
    ) -> None:
        """Find the checks and the members about which the sidecar can't tell at present.

        ``waiting`` has the problems whose condition is true but that do not fire yet, each with its start.
        ``silent`` are the open problems that do not fire at this sidecar, and that its vote could resolve.
        ``has_started`` is whether the cluster has had time to start.
        """
        self.missing_sources = {
            need: checks for need, checks in _NEEDED_BY.items() if has_started and not need.is_met(inputs)
        }
        self._checks = {
            check.name: WhyCantTell.NO_SOURCE for checks in self.missing_sources.values() for check in checks
        }
        self._checks |= dict.fromkeys(self._warming_up(inputs, waiting, has_started), WhyCantTell.WARMING_UP)
        self.members = self._unobserved.update(inputs)
        for problem in silent:
            if _has_lost_source(problem, inputs):
                self._checks[problem.check.name] = WhyCantTell.SOURCE_LOST
                if problem.check.meaning.is_stall and problem.peer == inputs.state.node.id:
                    # The problem is a stall of this sidecar's own node. The other sidecars learn of that
                    # stall only from the data source that this sidecar has lost. So list the node among the
                    # members that this sidecar can't judge.
                    self.members.add(problem.peer)
            elif (
                problem.check.detection.can_tell
                and problem.phase is Phase.UNVERIFIED
                and problem.key in waiting
            ):
                # The problem was unverified because its data source was lost. The source is back, and the
                # condition is true again, but has not lasted long enough to fire. Report "can't tell" until
                # it fires, so that the problem is not resolved in between.
                self._checks[problem.check.name] = WhyCantTell.WARMING_UP

    def _warming_up(self, inputs: CheckInput, waiting: Mapping[Key, float], has_started: bool) -> set[str]:
        """Return the names of the checks that have no result yet, because the sidecar needs more time."""
        if self._may_have_missed_fault(inputs):
            self._cold_at = dict.fromkeys(BY_NAME, inputs.now)
        for check in _SLOW_CHECKS:
            if inputs.now - inputs.state.started_at <= check.detection.warm_up and not (
                check.detection.is_warm and check.detection.is_warm(inputs)
            ):
                self._cold_at[check.name] = inputs.now
        # If a condition was already true during the warm-up, it may have begun long before this sidecar saw
        # it, and its problem may be firing elsewhere. So the sidecar keeps reporting that it can't tell for
        # this check, until the problem fires here too or the condition ends.
        maybe_older = {
            name for (name, _), since in waiting.items() if since <= self._cold_at[name] or not has_started
        }
        without_members = set() if inputs.state.knows_members else _OF_QUORUM
        return (
            {name for name, at in self._cold_at.items() if at == inputs.now} | maybe_older | without_members
        )

    def _may_have_missed_fault(self, inputs: CheckInput) -> bool:
        """Return whether the sidecar has watched too briefly to have detected a fault that already existed.

        The sidecar begins to watch when it starts, and again after a pause or an isolation. From then on, the
        result is True until it has seen all members online, or until the time that the slowest kind of
        failure detection takes has passed.
        """
        state, limits = inputs.state, inputs.state.thresholds
        if inputs.is_whole and not state.has_just_woken(inputs.now):
            self._whole_at = inputs.now
        slowest_detection = limits.alone_after + 2 * limits.suspect_after
        return self._whole_at <= state.woke_at and inputs.now - state.woke_at < slowest_detection


def _has_lost_source(problem: Problem, inputs: CheckInput) -> bool:
    """Return whether this sidecar lacks the data source that would show the end of a problem."""
    check, state = problem.check, inputs.state
    if check.detection.can_tell is None:
        return False
    if check.subject is Subject.MEMBER and (
        problem.peer not in state.members or state.members[problem.peer].detected.state in _OWN_PROBLEM
    ):
        return False
    return not check.detection.can_tell(inputs, Finding(problem.peer, cause=problem.cause))
