"""Runs the checks for faults that only single sidecars see, such as a server's disk or a sidecar's token."""

from typing import NamedTuple

from raft_exporter.cluster.observation import LocalFault
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import CheckInput, Finding, HealthCheck, Subject


class LocalResults(NamedTuple):
    """What the checks have found at this sidecar."""

    faults: dict[LocalFault, Finding]
    """Each fault with its details, which stay on this host."""
    cannot_tell: frozenset[str]
    """The names of the checks that would not find their fault at present, even if it exists."""
    errors: dict[str, Exception]
    """The exception of each check that has failed. The other checks go on."""


def run_checks(inputs: CheckInput, own: str) -> LocalResults:
    """Run each check that has a condition. ``own`` is the id of this node.

    A node that is isolated, removed, in another cluster or not initialized can't judge the others.
    """
    judges_cluster = inputs.state.speaks_for_cluster and not inputs.is_never_initialized
    faults: dict[LocalFault, Finding] = {}
    cannot_tell, errors = set(), {}
    for check in CHECKS:
        if check.condition is None:
            continue
        is_of_node = check.subject is Subject.NODE
        if not (is_of_node or check.meaning.about_data or judges_cluster):
            cannot_tell.add(check.name)
            continue
        try:
            # The last finding about a member is the most precise one.
            found = {own if is_of_node else finding.peer: finding for finding in check.condition(inputs)}
            faults |= {_fault(inputs, check, peer, finding): finding for peer, finding in found.items()}
            if not _can_tell(inputs, check):
                cannot_tell.add(check.name)
        except Exception as error:
            errors[check.name] = error
    return LocalResults(faults, frozenset({*cannot_tell, *errors}), errors)


def _fault(inputs: CheckInput, check: HealthCheck, peer: str, finding: Finding) -> LocalFault:
    wait = check.raise_after(inputs.state.thresholds) if finding.raise_after is None else finding.raise_after
    cause = finding.cause.name if finding.cause else ""
    return LocalFault(check.name, peer, cause, wait + finding.extra_wait, float(finding.progress))


def _can_tell(inputs: CheckInput, check: HealthCheck) -> bool:
    detection = check.detection
    is_warm = inputs.now - inputs.state.started_at >= detection.warm_up
    if not is_warm and not (detection.is_warm and detection.is_warm(inputs)):
        return False
    return not detection.can_tell or detection.can_tell(inputs)
