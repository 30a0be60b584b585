"""The one ``kubectl`` command at the end of an alert's advice, if the servers run in pods.

``config/profiles.yml`` has the words for pods. This module chooses the command that shows the cause, or that
does what the advice says. The choice needs no access to the Kubernetes API: the sidecar knows its own
namespace, and each member's host name is the name of its pod.
"""

from typing import Final

from raft_exporter.cluster.addresses import host_of, ip_of, is_dns_label
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks import causes
from raft_exporter.health.checks.leader import LEADER_STALLED
from raft_exporter.health.checks.members import COMMIT_STALLED
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.health.checks.slow_writes import COMMIT_SLOW
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.texts.isolation import NETWORK_OR_POWER
from raft_exporter.health.texts.member_causes import LEFT, OFFLINE

BEFORE_COMMAND: Final = " Run: "
DESCRIBE: Final = "kubectl describe pod {pod} -n {namespace}"
DOCTOR: Final = "kubectl exec {pod} -n {namespace} -c raft-exporter -- raft-exporter doctor"
_LOGS: Final = "kubectl logs {pod} -n {namespace} --tail=30"
"""The command that shows the server log. Without ``-c``, kubectl takes the first container: the server."""
_UNSEAL: Final = "kubectl exec -it {pod} -n {namespace} -- {unseal}"
_DELETE: Final = "kubectl delete pod {pod} -n {namespace} --now"
"""The command that kills a stalled leader's pod.

It omits ``--force``, with which the old process could keep running beside the new one.
"""

_POD_MAY_BE_GONE: Final = {
    cause.name
    for cause in (
        *(causes.HOST_SILENT, causes.NO_POD, causes.UNRESOLVED, causes.REPLACED),
        *(causes.SCALED_DOWN, causes.STOPPED_AFTER_STALL, NETWORK_OR_POWER, OFFLINE, LEFT),
    )
}
"""The causes that can mean that the member's pod is not running.

``kubectl exec`` and ``kubectl logs`` can then fail, and the pod's events show more.
"""
_SERVER_EXITS: Final = {causes.REFUSED.name, causes.CRASHES.name, causes.PROXY.name, causes.API_CLOSED.name}

_STEP_LENGTH: Final = 336
"""The length in characters up to which an alert's advice always fits into the two labels that carry it.

The text is split between words, so a long name at the split can leave part of the first label unused.
"""


def with_pod_command(
    step: str, problem: Problem, state: ClusterState, sidecar: SidecarStatus, leader: str
) -> str:
    """Return an alert's advice (``step``) with the ``kubectl`` command for the problem's pod at its end.

    If the result could be too long for the labels, which would cut off the command, the command comes first.
    Outside of a pod, the step is returned unchanged.
    """
    if problem.check is TEST_ALERT or not is_dns_label(sidecar.namespace):
        return step
    if not is_dns_label(pod := _pod_of(problem, state, sidecar, leader)):
        return step
    template = _template(problem, sidecar)
    command = template.format(pod=pod, namespace=sidecar.namespace, unseal=sidecar.profile.unseal_command)
    at_end = f"{step}{BEFORE_COMMAND}{command}"
    return at_end if len(at_end) <= _STEP_LENGTH else f"Run {command} first. {step}"


def _template(problem: Problem, sidecar: SidecarStatus) -> str:
    cause = problem.cause.name if problem.cause else ""
    if problem.phase is Phase.UNVERIFIED or not problem.members:
        return DOCTOR
    if problem.check is LEADER_STALLED:
        return _DELETE
    if cause == causes.SEALED.name:
        return _UNSEAL if sidecar.profile.unseal_command else _LOGS
    if cause in _SERVER_EXITS:
        return _LOGS
    if cause in _POD_MAY_BE_GONE or (problem.check.meaning.about_voters and not cause):
        return DESCRIBE
    return DOCTOR


def _pod_of(problem: Problem, state: ClusterState, sidecar: SidecarStatus, leader: str) -> str:
    """Return the pod of the first member that a problem is about, or else that of this sidecar."""
    members = problem.members or ([leader] if problem.check in {COMMIT_SLOW, COMMIT_STALLED} else [])
    peers = [peer for peer in members if peer and peer != state.node.id]
    if not peers:
        return sidecar.host
    peer = min(peers, key=state.name_of)
    member = state.members.get(peer)
    if member is None:
        return state.name_of(peer)
    return pod_name(member.host_name, member.server.address) or state.name_of(peer)


def pod_name(host_name: str, address: str) -> str:
    """Return a member's pod: its host name, or the first label of a DNS name such as db-0.db-internal."""
    return host_name or ("" if ip_of(address) else host_of(address).partition(".")[0])
