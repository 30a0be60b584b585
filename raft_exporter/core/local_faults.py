"""Runs the checks for faults that only one sidecar can see, such as its server's disk or its own token."""

from typing import Final

from raft_exporter.core.observation import LocalFault
from raft_exporter.health.checks import CHECKS, data_lost, members, node, quorum
from raft_exporter.health.checks.check import CheckInput, Finding, HealthCheck, Subject

_LOCAL: Final = (
    *(data_lost.DATA_LOST, quorum.TWO_CLUSTERS),
    *(members.VOTERS_MISSING, members.FOLLOWER_LAGGING, members.TERM_TOO_HIGH, members.CERTIFICATE_EXPIRING),
    # An isolation follows from the members' views.
    *(each for each in CHECKS if each.subject is Subject.NODE and each is not node.NODE_ISOLATED),
)


def local_faults(inputs: CheckInput, own: str) -> dict[LocalFault, Finding]:
    """Return each fault with its details, which stay on this host. ``own`` is the id of this node."""
    found = {}
    for check in _LOCAL:
        is_of_node = check.subject is Subject.NODE
        if is_of_node or check.meaning.about_data or inputs.state.speaks_for_cluster:
            for finding in check.condition(inputs):  # the last finding about a member is the most precise
                found[check.name, own if is_of_node else finding.peer] = check, finding
    return {_fault(inputs, check, peer, finding): finding for (_, peer), (check, finding) in found.items()}


def cannot_tell(inputs: CheckInput) -> frozenset[str]:
    """Return the names of the checks that would not find their fault at present, even if it exists."""
    return frozenset(check.name for check in _LOCAL if not _can_tell(inputs, check))


def _fault(inputs: CheckInput, check: HealthCheck, peer: str, finding: Finding) -> LocalFault:
    wait = check.raise_after(inputs.state.thresholds) if finding.raise_after is None else finding.raise_after
    cause = finding.cause.name if finding.cause else ""
    return LocalFault(check.name, peer, cause, wait + finding.extra_wait, finding.progress)


def _can_tell(inputs: CheckInput, check: HealthCheck) -> bool:
    detection = check.detection
    is_warm = inputs.now - inputs.state.started_at >= detection.warm_up
    if not is_warm and not (detection.is_warm and detection.is_warm(inputs)):
        return False
    return (
        check.subject is not Subject.NODE or not detection.can_tell or detection.can_tell(inputs, Finding())
    )
