"""The checks of the node beside the sidecar, and of the sidecar itself."""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.states import DOWN, Reason, State
from raft_exporter.health.checks.check import Check, Found, Seen, Severity, Subject, after, in_words, seconds
from raft_exporter.health.checks.needs import DISK, SNAPSHOTS

_W: Final = Severity.WARNING

_UNSAVED: Final = 100_000
"""Log entries since the last snapshot: more than ten times what hashicorp/raft and its products expect."""

NODE_ISOLATED: Final = Check(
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


NODE_REMOVED: Final = Check(
    "node_removed",
    "RaftNotInConfiguration",
    _W,
    after(60),
    "{member} runs, but it is not a member of the cluster.",
    "{member} ran, but it was not a member of the cluster.",
    "Check the list of members on another server. Then stop {member}, or let it join the cluster again with "
    "an empty data directory.",
    lambda seen: [Found()] if seen.status and seen.state.is_member is False else [],
    Subject.NODE,
    evident=True,
)


def _address_changed(seen: Seen) -> Iterator[Found]:
    own, address = seen.state.own, seen.state.node.address
    # With a leader, the others do reach this node. Then the address is only written in another way.
    if own is not None and seen.leader.exists is False and _differ(address, own.server.address):
        yield Found(f"The node has the address {address}, the others use {own.server.address}.")


def _differ(address: str, other: str) -> bool:
    """Return whether two addresses are different ones. A name can stand for any IP address."""
    (host, _, port), (other_host, _, other_port) = address.rpartition(":"), other.rpartition(":")
    if not address or port != other_port:
        return bool(address)
    return host.lower() != other_host.lower() and _is_ip(host) == _is_ip(other_host)


def _is_ip(host: str) -> bool:
    try:
        ipaddress.ip_address(host.strip("[]"))
    except ValueError:
        return False
    return True


ADDRESS_CHANGED: Final = Check(
    "address_changed",
    "RaftAddressChanged",
    _W,
    after(15),
    "{member} has another address than in the Raft configuration.",
    "{member} had another address than in the Raft configuration.",
    "Give {member} its old address, or add it to the cluster again with the new one.",
    _address_changed,
    Subject.NODE,
)


def _log_growing(seen: Seen) -> Iterator[Found]:
    status = seen.status
    if status is None or status.last_log_index is None or status.snapshot_index is None:
        return
    entries = status.last_log_index - status.snapshot_index
    if entries > _UNSAVED:
        summary = f"The log has grown by {entries} entries since the last snapshot."
        yield Found(summary, progress=status.snapshot_index)


LOG_GROWING: Final = Check(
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
DISK_FULL: Final = Check(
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
    replaces=("disk_full_soon",),
)
DISK_FULL_SOON: Final = Check(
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


def _source_down(seen: Seen) -> Iterator[Found]:
    own, down = seen.state.own, _down_sources(seen)
    is_gone = seen.state.current_members is not None or (own is not None and own.detected.state in DOWN)
    if down and not is_gone:  # then its sources are, too
        why = f": {seen.sidecar.node_error}" if seen.sidecar.node_error else ""
        yield Found(f"The sidecar is not connected to its source {', '.join(down)}{why}.")


SOURCE_DOWN: Final = Check(
    "source_down",
    "RaftSourceDown",
    _W,
    seconds(60),
    "The sidecar of {member} is not connected to one of its sources.",
    "The sidecar of {member} was not connected to one of its sources.",
    "Run raft-exporter doctor on the host of {member}.",
    _source_down,
    Subject.NODE,
)
TOKEN_REFUSED: Final = Check(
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


TOKEN_EXPIRING: Final = Check(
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
    if _down_sources(seen) or seen.state.current_members is not None:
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
    }
    if unknown:
        others = [f"{peer} answers as {each.other_id}" for peer, each in unknown.items() if each.other_id]
        why = f": {', '.join(others)}" if others else ""
        yield Found(f"The state of {seen.state.names_of(unknown)} is unknown{why}.")


STATE_UNKNOWN: Final = Check(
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
OBSERVATIONS_DROPPED: Final = Check(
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
RELOAD_FAILED: Final = Check(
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
STORE_FAILING: Final = Check(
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
TEST_ALERT: Final = Check(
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
