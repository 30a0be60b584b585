"""The checks of the node beside the sidecar, and of the sidecar itself."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.addresses import differ
from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.states import DOWN, Reason, State
from raft_exporter.health.checks.check import (
    Cause,
    Found,
    HealthCheck,
    Seen,
    Severity,
    Subject,
    after,
    in_words,
    seconds,
)
from raft_exporter.health.checks.needs import DISK, SNAPSHOTS

_W: Final = Severity.WARNING

_UNSAVED: Final = 100_000
"""Log entries since the last snapshot: more than ten times what hashicorp/raft and its products expect."""

_CLOCK_DIFFERENCE: Final = 10.0
"""Seconds. The sidecars know the difference to within a second or two."""

NODE_ISOLATED: Final = HealthCheck(
    "node_isolated",
    "RaftNodeIsolated",
    _W,
    after(10),
    "{member} does not reach a majority of the voters.",
    "{member} did not reach a majority of the voters.",
    "Check the network of its host. Or check whether the other voters are down.",
    lambda seen: [Found()] if seen.state.isolated and seen.state.current_members is None else [],
    Subject.NODE,
    evident=True,
)


_NOT_FORMED: Final = Cause(
    "not_formed",
    "List the gossip members on each server (consul members, nomad server members). The cluster forms when "
    "it has bootstrap_expect servers with the same setting, and the same datacenter or region.",
    "{member} has no leader: it has not formed or joined a cluster yet.",
)


def _node_removed(seen: Seen) -> Iterator[Found]:
    opinion = seen.state.node.opinion
    if seen.status and opinion.has_no_members:
        name = f"The server at {opinion.address}" if opinion.address else "This server"
        expects = f" Its bootstrap_expect is {opinion.expected_voters}." if opinion.expected_voters else ""
        yield Found(_NOT_FORMED.summary.format(member=name) + expects, cause=_NOT_FORMED)
    elif seen.status and seen.state.is_member is False:
        yield Found()


NODE_REMOVED: Final = HealthCheck(
    "node_removed",
    "RaftNotInConfiguration",
    _W,
    after(60),
    "{member} runs, but it is not a member of the cluster.",
    "{member} ran, but it was not a member of the cluster.",
    "Check the list of members on another server. If {member} should be one, let it join again, and keep its "
    "data: without it, a server in bootstrap mode starts a second cluster. If not, or after a recovery with "
    "peers.json, stop it.",
    _node_removed,
    Subject.NODE,
    evident=True,
    causes=(_NOT_FORMED,),
)


_ID_TWICE: Final = Cause(
    "id_twice",
    "Compare the node id of {member} with that of the server at the other address. If they are the same, "
    "stop the newer server, give it its own id, and move its data directory to a safe place. Then let "
    "{member} join again.",
    "The Raft configuration has the id of {member} at the address of another server.",
)


def _address_changed(seen: Seen) -> Iterator[Found]:
    node, own = seen.state.node, seen.state.own
    address = node.opinion.address or node.address
    if (
        own is None
        or own.server.id in seen.state.identities.at_loopback
        or not differ(address, own.server.address)
    ):
        return
    summary = f"The node has the address {address}, the others use {own.server.address}."
    # If a leader reaches this node, also itself, the address is only written in another way.
    leads_unreachable = seen.state.role(seen.now) is Role.LEADER and (
        own.evidence.unanswered or own.evidence.refusals
    )
    if node.left_address == address:
        yield Found(f"Another server may have the same id. {summary}", cause=_ID_TWICE)
    elif seen.leader.exists is False or leads_unreachable:
        yield Found(summary)


ADDRESS_CHANGED: Final = HealthCheck(
    "address_changed",
    "RaftAddressChanged",
    _W,
    after(15),
    "{member} has another address than in the Raft configuration.",
    "{member} had another address than in the Raft configuration.",
    "Give {member} its old address, or add it to the cluster again with the new one.",
    _address_changed,
    Subject.NODE,
    causes=(_ID_TWICE,),
)


def _log_growing(seen: Seen) -> Iterator[Found]:
    status = seen.status
    if status is None or status.last_log_index is None or status.snapshot_index is None:
        return
    entries = status.last_log_index - status.snapshot_index
    if entries > _UNSAVED:
        summary = f"The log has grown by {entries} entries since the last snapshot."
        yield Found(summary, progress=status.snapshot_index)


LOG_GROWING: Final = HealthCheck(
    "log_growing",
    "RaftLogGrowing",
    _W,
    seconds(600),
    "{member} takes no snapshots, and its log grows.",
    "{member} took no snapshots, and its log grew.",
    "Look for failed snapshots in the log of {member}, and check its free disk space.",
    _log_growing,
    Subject.NODE,
    needs=(SNAPSHOTS,),
)
DISK_FULL: Final = HealthCheck(
    "disk_full",
    "RaftDiskFull",
    _W,
    seconds(5),
    "The disk of {member} is full.",
    "The disk of {member} was full.",
    "Free disk space on the host of {member}, then check in its log that the node stores entries again.",
    lambda seen: [Found()] if seen.disk_is_full else [],
    Subject.NODE,
    evident=True,
    needs=(DISK,),
)
DISK_FULL_SOON: Final = HealthCheck(
    "disk_full_soon",
    "RaftDiskFullSoon",
    _W,
    seconds(60),
    "The disk of {member} will soon be full.",
    "The disk of {member} would soon be full.",
    "Free disk space on the host of {member}. A node stops when its disk is full.",
    lambda seen: [Found(seen.trends.disk)] if seen.trends.disk else [],
    Subject.NODE,
    needs=(DISK,),
)


def _down_sources(seen: Seen) -> list[str]:
    return [source for source, up in seen.state.inputs.up.items() if up is False]


_API_FAILURES: Final = {
    "sealed": Cause("sealed", "Unseal {member}, if it is meant to be a member."),
    "not_initialized": Cause(
        "not_initialized",
        "Read in the log of {member} why it does not join. Do not initialize it if the cluster exists: that "
        "starts a second one.",
    ),
    "tls": Cause(
        "tls", "Check the certificate of the API of {member}, and the files in node.api.tls of its sidecar."
    ),
}


def _source_down(seen: Seen) -> Iterator[Found]:
    own, down = seen.state.own, _down_sources(seen)
    is_gone = seen.state.current_members is not None or (own is not None and own.detected.state in DOWN)
    if down and not is_gone:  # then its sources are, too
        why = f": {seen.sidecar.node_error}" if seen.sidecar.node_error else ""
        yield Found(
            f"The sidecar is not connected to its source {', '.join(down)}{why}.",
            cause=_API_FAILURES.get(seen.sidecar.node_failure),
        )


SOURCE_DOWN: Final = HealthCheck(
    "source_down",
    "RaftSourceDown",
    _W,
    seconds(60),
    "The sidecar of {member} is not connected to one of its sources.",
    "The sidecar of {member} was not connected to one of its sources.",
    "Run raft-exporter doctor on the host of {member}.",
    _source_down,
    Subject.NODE,
    causes=tuple(_API_FAILURES.values()),
)
TOKEN_REFUSED: Final = HealthCheck(
    "token_refused",
    "RaftTokenRefused",
    _W,
    seconds(60),
    "The API of {member} refuses the token of its sidecar.",
    "The API of {member} refused the token of its sidecar.",
    "Write a new token to the file of the sidecar (node.api.token_file), or correct its login "
    "(node.api.login).",
    lambda seen: [Found(seen.sidecar.refused_token)] if seen.sidecar.refused_token else [],
    Subject.NODE,
)


def _token_expiring(seen: Seen) -> Iterator[Found]:
    left = seen.sidecar.token_ends_in
    if left is not None:
        when = f"ends in {in_words(left)}" if left > 0 else "has ended"
        yield Found(f"The token of the sidecar {when}, and can't be renewed.")


TOKEN_EXPIRING: Final = HealthCheck(
    "token_expiring",
    "RaftTokenExpiring",
    _W,
    seconds(60),
    "The token of the sidecar of {member} ends soon, and can't be renewed.",
    "The token of the sidecar of {member} was about to end, and could not be renewed.",
    "Create a new token, and write it to the file of the sidecar (node.api.token_file).",
    _token_expiring,
    Subject.NODE,
)


def _state_unknown(seen: Seen) -> Iterator[Found]:
    if (
        _down_sources(seen)
        or seen.state.current_members is not None
        or seen.state.node.opinion.has_no_members
    ):
        return  # this is the cause
    if not seen.state.knows_members:
        yield Found("The sidecar does not know the members of the cluster.")
        return
    unknown = {
        peer: member
        for peer, member in seen.failing.items()
        if member.detected.state is State.UNKNOWN
        and member.detected.reason in {Reason.NO_EVIDENCE, Reason.BAD_ANSWER}
        and member.is_probed
        and not member.removed
        and peer not in seen.state.identities.at_loopback
    }
    if unknown:
        others = [f"{peer} answers as {each.other_id}" for peer, each in unknown.items() if each.other_id]
        why = f": {', '.join(others)}" if others else ""
        yield Found(f"The state of {seen.state.names_of(unknown)} is unknown{why}.")


STATE_UNKNOWN: Final = HealthCheck(
    "state_unknown",
    "RaftStateUnknown",
    _W,
    seconds(60),
    "The sidecar of {member} can't tell the state of all members.",
    "The sidecar of {member} could not tell the state of all members.",
    "Run raft-exporter doctor on the host of {member}. It names the missing or wrong setting.",
    _state_unknown,
    Subject.NODE,
)


def _clock_differs(seen: Seen) -> Iterator[Found]:
    """Yield this node if its clock differs from that of most hosts. Of two hosts, both differ."""
    state = seen.state
    reporting = state.reports.credible(state.thresholds, seen.now)
    others = [ahead for peer, ahead in seen.sidecar.clocks.items() if peer in reporting]
    differing = [ahead for ahead in others if abs(ahead) >= _CLOCK_DIFFERENCE]
    if 2 * len(differing) > len(others):
        ahead, name = min(differing, key=abs), seen.name(state.node.id or "")
        how = f"{abs(ahead):.0f} s {'behind' if ahead > 0 else 'ahead of'}"
        yield Found(f"The clock of {name} is {how} those of the other hosts.")


CLOCK_DIFFERS: Final = HealthCheck(
    "clock_differs",
    "RaftClockDiffers",
    _W,
    seconds(60),
    "The clock of {member} differs from those of the other hosts.",
    "The clock of {member} differed from those of the other hosts.",
    "Check the time synchronization on the host of {member}, for example with timedatectl. Tokens, leases "
    "and certificates end at the wrong time there.",
    _clock_differs,
    Subject.NODE,
)
OBSERVATIONS_DROPPED: Final = HealthCheck(
    "observations_dropped",
    "RaftObservationsDropped",
    _W,
    seconds(300),
    "The observer of {member} drops observations.",
    "The observer of {member} dropped observations.",
    "Give the sidecar of {member} more CPU time.",
    lambda seen: [Found()] if seen.trends.dropped else [],
    Subject.NODE,
)
RELOAD_FAILED: Final = HealthCheck(
    "reload_failed",
    "RaftExporterReloadFailed",
    _W,
    seconds(0),
    "The sidecar of {member} could not load its new configuration.",
    "The sidecar of {member} could not load its new configuration.",
    "Run raft-exporter check-config on the host of {member}, and correct the errors.",
    lambda seen: [Found()] if seen.sidecar.reload_failed else [],
    Subject.NODE,
)
STORE_FAILING: Final = HealthCheck(
    "store_failing",
    "RaftExporterStoreFailing",
    _W,
    seconds(0),
    "The sidecar of {member} can't read or write its database.",
    "The sidecar of {member} could not read or write its database.",
    "Check free disk space and permissions of the database of the sidecar.",
    lambda seen: [Found()] if seen.trends.store_errors else [],
    Subject.NODE,
)
TEST_ALERT: Final = HealthCheck(
    "test_alert",
    "RaftTestAlert",
    Severity.CRITICAL,
    seconds(0),
    "This is a test. Nothing is wrong.",
    "This was a test. Nothing was wrong.",
    "Do nothing. Someone on the host of {member} ran raft-exporter test-alert.",
    lambda seen: [Found()] if seen.sidecar.test_alert else [],
    Subject.NODE,
)
