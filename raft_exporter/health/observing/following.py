"""Whether this node, which leads, reaches each member.

A voter can answer all probes and still be useless to the cluster, for example if the other servers reject its
certificate. The leader's view decides if the member's own sidecar can't tell.
"""

from typing import Final

from raft_exporter.cluster.member import Member
from raft_exporter.cluster.states import State
from raft_exporter.health.inputs.signs import Failure, signs_of
from raft_exporter.health.observing.voter_input import VoterInput

_OPINION_AGE: Final = 35.0
"""Seconds after a member's return in which the leader's autopilot may still describe it as it was before."""
_UNTRUSTED: Final = signs_of(Failure.UNTRUSTED_CERTIFICATE)
_INVALID: Final = signs_of(Failure.INVALID_CERTIFICATE)


def is_missed_here(voter_input: VoterInput, member: Member) -> bool:
    """Return whether this node, which leads, does not reach a member."""
    if _is_out_of_reach(voter_input, member) or _returned_with_bad_certificate(voter_input, member):
        return True
    is_unhealthy = voter_input.autopilot.get(member.server.id) is False
    return is_unhealthy and not _has_just_returned(member, voter_input.now)


def _returned_with_bad_certificate(voter_input: VoterInput, member: Member) -> bool:
    """Return whether a member has restarted with a certificate that keeps it out of the cluster.

    That is so if the member's state has been ``unknown`` since it stopped, its own sidecar rejects its
    certificate, and one of the following holds:

    - The certificate is invalid. The other servers then reject it too.
    - The certificate is only untrusted, and the leader's autopilot does not regard the member as healthy. The
      autopilot is needed here because the sidecar's own settings can make a good certificate untrusted.
    """
    peer, last_seen_at = member.server.id, member.evidence.reported_at
    if member.detected.state is not State.UNKNOWN or not member.failed_since(last_seen_at - _OPINION_AGE):
        return False
    signs = certificate_signs(voter_input, peer)
    return not signs.isdisjoint(_INVALID) or (bool(signs) and not voter_input.autopilot.get(peer, False))


def certificate_signs(voter_input: VoterInput, peer: str) -> set[str]:
    """Return what another member's sidecar reports as wrong with its own node's certificate."""
    received = voter_input.reports_within(voter_input.thresholds.suspect_after).get(peer)
    if received is None:
        return set()
    return {sign for about, sign in received.assessment.signs if about == peer} & {*_INVALID, *_UNTRUSTED}


def _has_just_returned(member: Member, now: float) -> bool:
    return member.detected.state is State.ONLINE and now - member.returned_at < _OPINION_AGE


def _is_out_of_reach(voter_input: VoterInput, member: Member) -> bool:
    """Return whether this node, as the leader, can't reach a member that is not offline.

    That is so in two cases:

    - The member's state is ``asymmetric``: this node can't reach it, but another node can.
    - The member's state has been ``suspect`` (silent, but not confirmed as failed) for ``alone_after``. This
      case is for a sidecar without probes, where a member that answers no heartbeats stays ``suspect``.
    """
    is_silent = (
        member.detected.state is State.SUSPECT
        and member.failed_for(voter_input.now) >= voter_input.thresholds.alone_after
    )
    return is_silent or member.detected.state is State.ASYMMETRIC
