"""The checks of the node beside the sidecar, and of the sidecar itself.

No other sidecar can detect these problems, so one witness is enough for an alert.
"""

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.addresses import differ
from raft_exporter.cluster.evidence import Role, Sign
from raft_exporter.cluster.names import listed
from raft_exporter.cluster.observation import Entries, SidecarObservation, Symptom
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import DOWN, Reason, State
from raft_exporter.health.checks import causes, snapshots, volume
from raft_exporter.health.checks.certificates import EXPIRED_CLIENT_CERTIFICATE
from raft_exporter.health.checks.check import (
    Cause,
    CheckDelivery,
    CheckDetection,
    CheckInput,
    CheckMeaning,
    Finding,
    HealthCheck,
    Restart,
    Severity,
    Subject,
    after,
    seconds,
)
from raft_exporter.health.checks.needs import DISK, SNAPSHOTS, has_disk, has_status
from raft_exporter.health.history.log_lag import CAUGHT_UP, has_recent_log
from raft_exporter.health.inputs.durations import expiry
from raft_exporter.health.inputs.sidecar_status import CLOCK_DIFFERENCE, LoginFailure, SidecarStatus
from raft_exporter.health.inputs.signs import NO_INIT, Failure, signs_of
from raft_exporter.health.inputs.templates import IF_SAFE

_UNSAVED: Final = 100_000
"""The number of log entries since the last snapshot above which a node seems to take no snapshots.

This number is more than ten times what hashicorp/raft and its products expect.
"""
_LARGE_DATA: Final = 100 * 2**20
"""The size in bytes from which a part of the Raft data may be what fills a disk."""
_DATA_PARTS: Final = {
    "log": "The Raft log (raft.db or wal) takes",
    "snapshots": "The snapshots take",
    "state": "The server's database takes",
}


NODE_ISOLATED: Final = HealthCheck(
    name="node_isolated",
    alert="RaftNodeIsolated",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    summary="{member} can't reach a majority of the voters.",
    solved="{member} could not reach a majority of the voters.",
    step="Check network and power: open the console of the other voters. If a host is off, {boot}. "
    "Otherwise, repair their network to {member}.",
    subject=Subject.NODE,
    show_pending=True,
    detection=CheckDetection(ends_with_sidecar=True),
    meaning=CheckMeaning(lowers_tolerance=True, caused_by_restart=True, member_is_out=True),
    delivery=CheckDelivery(
        # If this ticket were still exported after its problem, it would outlast the page that suppresses it,
        # and be sent after the repair.
        is_held=False,
    ),
)


_NOT_FORMED: Final = Cause(
    "not_formed",
    "Check that the other servers can reach the Raft port of {member}. A new cluster also needs "
    "bootstrap_expect servers with the same setting, datacenter and region. {list_gossip}",
    "{member} has not formed or joined a cluster yet.",
)
_UNLISTED: Final = replace(
    causes.UNLISTED,
    name="wrong_configuration",
    step="Check the node id of {member}, and undo any change of it. After a peers.json with a wrong id, "
    f"stop the server {IF_SAFE}, copy its data to a safe place, empty its directory, {{rejoin}}.",
)
_CANT_REJOIN: Final = Cause(
    "cant_rejoin",
    "Stop {member}, and copy its data to a safe place. Then, to make it a member again, empty its "
    "directory, {rejoin}. A join with the old data does nothing.",
)
"""The leader's Raft configuration lacks this server. It has no vote, so its stop needs no permission."""
_OTHER_REGION: Final = Cause(
    "other_region",
    f"To make {{member}} a member, stop it {IF_SAFE}, and copy its data to a safe place. Then correct its "
    "region, and let it join with an empty directory: data from another region can overwrite the cluster's "
    "data.",
    "{member} is running in another region.",
)
_NEW_IN_OTHER_REGION: Final = Cause(
    "new_in_other_region",
    "Check the setting region on {member}. To join that cluster, it needs the same region, and a new start. "
    "A new region instead needs bootstrap_expect servers of its own.",
    _NOT_FORMED.summary,
)
"""The cause for a server that has never been a member. It may be the first one of a new region."""


def in_regions(regions: tuple[str, str]) -> str:
    """Return the sentence that names a server's region, and that of the cluster."""
    return f"It is in the region {regions[0]}, and the cluster is in {regions[1]}."


def _has_wrong_configuration(inputs: CheckInput) -> bool:
    """Return whether this node's Raft configuration has another id at its address, and lacks its leader.

    Such a configuration comes from a wrong ``peers.json`` or a changed id, and not from a removal. A leader
    replaces it only if the logs differ, or when the members change.
    """
    node, members = inputs.state.node, inputs.state.members
    addresses = {member.server.address for member in members.values() if not member.removed}
    is_here = not addresses.isdisjoint({node.address, node.opinion.address} - {""})
    return is_here and inputs.state.own is None and inputs.leader.id not in members


def _node_removed(inputs: CheckInput) -> Iterator[Finding]:
    opinion = inputs.state.node.opinion
    regions = inputs.state.recent_opinion(inputs.now).regions
    if regions and inputs.state.had_data:
        yield Finding(cause=_OTHER_REGION, detail=in_regions(regions))
    elif inputs.voter_input.emptied:
        yield Finding(cause=causes.EMPTIED)
    elif regions:
        yield Finding(cause=_NEW_IN_OTHER_REGION, detail=in_regions(regions))
    elif inputs.status and opinion.has_no_members:
        expects = f"Its bootstrap_expect is {opinion.expected_voters}." if opinion.expected_voters else ""
        yield Finding(cause=_NOT_FORMED, detail=expects)
    elif inputs.status and inputs.state.is_member is False:
        of_removal = None if inputs.sidecar.profile.rejoins_with_data else _CANT_REJOIN
        yield Finding(cause=_UNLISTED if _has_wrong_configuration(inputs) else of_removal)


NODE_REMOVED: Final = HealthCheck(
    name="node_removed",
    alert="RaftNotInConfiguration",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    raise_after=after(60),
    summary="{member} is running, but is not a member of the cluster.",
    solved="{member} was not a member of the cluster.",
    step="Check whether {member} should be a member. If so, let it rejoin, and keep its data: without it, a "
    "server in bootstrap mode starts a second cluster. Otherwise, or after a recovery without it, stop it.",
    condition=_node_removed,
    subject=Subject.NODE,
    show_pending=True,
    causes=(_NOT_FORMED, _UNLISTED, _CANT_REJOIN, _OTHER_REGION, _NEW_IN_OTHER_REGION, causes.EMPTIED),
    detection=CheckDetection(ends_with_sidecar=True),
    meaning=CheckMeaning(caused_by_restart=True),
    delivery=CheckDelivery(
        # The service discovery endpoint /sd lists only members. So Prometheus does not scrape this sidecar
        # until its node has rejoined. If the alert were still exported after the node has rejoined,
        # Prometheus would see it for the first time then, and would raise it after the repair.
        is_held=False,
    ),
)


_ID_TWICE: Final = Cause(
    "id_twice",
    f"Compare the node ids at both addresses. Next, stop the newer of two servers with one id {IF_SAFE}. "
    "Copy its data directory to a safe place. Give it its own id and an empty directory. Then let the older "
    "one rejoin.",
    "Another server may have the same id as {member}.",
)


def _address_changed(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if this node uses a different address from the one in the Raft configuration."""
    node, own = inputs.state.node, inputs.state.own
    address = node.opinion.address or node.address
    if (
        own is None
        or own.server.id in inputs.state.identities.at_loopback
        or not differ(address, own.server.address)
    ):
        return
    detail = f"It uses {address}, but the Raft configuration has {own.server.address}."
    # Two different addresses can mean the same host, such as a name and its IP address. So report the
    # difference only with a further sign of a fault. For example, this node has no leader. Or it is the
    # leader, and its own sidecar's probes of the configured address fail.
    leads_unreachable = inputs.state.role(inputs.now) is Role.LEADER and (
        own.evidence.unanswered or own.evidence.refusals
    )
    if node.left_address == address:
        yield Finding(cause=_ID_TWICE, detail=detail)
    elif inputs.leader.exists is False or leads_unreachable or causes.new_address(inputs, own.server.id):
        yield Finding(detail=detail)


ADDRESS_CHANGED: Final = HealthCheck(
    name="address_changed",
    alert="RaftAddressChanged",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    raise_after=after(15),
    summary="{member} is running at a new address.",
    solved="{member} had a new address, or was missing its data volume.",
    step="Give {member} its old address back, or add it to the cluster again with the new one.",
    condition=lambda inputs: [*_address_changed(inputs)] or volume.missing_volume(inputs),
    subject=Subject.NODE,
    causes=(_ID_TWICE, *volume.CAUSES),
    detection=CheckDetection(can_tell=has_status),
    meaning=CheckMeaning(caused_by_restart=True),
)


def _unsaved_entries(inputs: CheckInput) -> int | None:
    status = inputs.status
    if status is None or status.last_log_index is None or status.snapshot_index is None:
        return None
    return status.last_log_index - status.snapshot_index


def _log_growing(inputs: CheckInput) -> Iterator[Finding]:
    status, entries = inputs.status, _unsaved_entries(inputs) or 0
    if deleted := snapshots.deleted(inputs):
        yield deleted
    elif status and entries > max(_UNSAVED, 2 * (inputs.state.node.opinion.snapshot_threshold or 0)):
        detail = f"Its log has grown by {entries} entries since the last one."
        yield Finding(progress=status.snapshot_index or 0, detail=detail)


LOG_GROWING: Final = HealthCheck(
    name="log_growing",
    alert="RaftLogGrowing",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(600),
    summary="{member} is not taking snapshots.",
    solved="{member} was not taking snapshots.",
    step=f"{causes.SEE_LOG} Look for failed snapshots, and check the free disk space.",
    condition=_log_growing,
    causes=(snapshots.SNAPSHOTS_DELETED,),
    subject=Subject.NODE,
    detection=CheckDetection(
        needs=(SNAPSHOTS,), can_tell=lambda inputs: _unsaved_entries(inputs) is not None
    ),
)


def _largest_data(inputs: CheckInput) -> str:
    """Return a sentence about the largest part of the node's Raft data. Empty if all parts are small."""
    sizes = inputs.sidecar.data_bytes
    part = max(sizes, key=sizes.__getitem__, default="")
    return f"{_DATA_PARTS[part]} {sizes[part] // 2**20} MiB." if sizes.get(part, 0) >= _LARGE_DATA else ""


def _disk_full_soon(inputs: CheckInput) -> Iterator[Finding]:
    if no_room := snapshots.no_room(inputs):
        yield no_room
    elif inputs.trends.disk:
        yield Finding(detail=f"{inputs.trends.disk} {_largest_data(inputs)}".strip())


DISK_FULL: Final = HealthCheck(
    name="disk_full",
    alert="RaftDiskFull",
    severity=Severity.WARNING,
    restart=Restart.NOT_COUNTED,
    raise_after=seconds(5),
    summary="{member}'s disk is full.",
    solved="{member}'s disk was full.",
    step=causes.FULL_DISK.step,
    condition=lambda inputs: [Finding(detail=_largest_data(inputs))] if inputs.sidecar.disk_is_full else [],
    subject=Subject.NODE,
    show_pending=True,
    detection=CheckDetection(needs=(DISK,), can_tell=has_disk),
    meaning=CheckMeaning(lowers_tolerance=True),
)
DISK_FULL_SOON: Final = HealthCheck(
    name="disk_full_soon",
    alert="RaftDiskFullSoon",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(60),
    summary="{member} is running out of disk space.",
    solved="{member} was running out of disk space.",
    step="Free up disk space on {member}. A server stops when its disk is full.",
    condition=_disk_full_soon,
    causes=(snapshots.NO_ROOM,),
    subject=Subject.NODE,
    detection=CheckDetection(
        needs=(DISK,),
        can_tell=has_disk,
        warm_up=900.0,
        is_warm=lambda inputs: inputs.trends.can_judge_disk or inputs.sidecar.free_disk is None,
    ),
)


NEW_CREDENTIALS: Final = (
    "New credentials need a restart: if all voters work, restart one standby without a yes, and the next "
    "server only after that one is back."
)

SEAL_FAILING: Final = HealthCheck(
    name="seal_failing",
    alert="RaftSealFailing",
    severity=Severity.WARNING,
    restart=Restart.NO_OTHER,
    raise_after=seconds(30),
    summary="{member} can't use its auto-unseal backend.",
    solved="{member} could not use its auto-unseal backend.",
    step=f"{causes.SEE_LOG} Then restore access to the seal. Until then, snapshots fail, and a server stays "
    f"down after a restart. {NEW_CREDENTIALS}",
    condition=lambda inputs: [Finding()] if inputs.state.recent_opinion(inputs.now).seal_fails else [],
    subject=Subject.NODE,
    show_pending=True,
    detection=CheckDetection(can_tell=has_status, of_leader=True, warm_up=65.0),
)


def _down_sources(inputs: CheckInput) -> list[str]:
    return [source for source, up in inputs.state.inputs.up.items() if up is False]


_SOURCES: Final = {"node": "the server's API", "observer": "the observer", "telemetry": "the telemetry"}
KNOWS_REMOVAL: Final = Cause(
    "removed",
    f"Stop the server only {IF_SAFE}: it may still vote. Then copy its data directory to a safe place. "
    "To make it a member again, empty the directory, {rejoin}.",
    "{member} was removed from the cluster.",
)
_NOT_INITIALIZED: Final = Cause(
    "not_initialized",
    f"{{join}} {NO_INIT} After a failed join, run raft-exporter doctor there.",
    "{member} {has} no data, and {has} not joined the cluster.",
)
_API_FAILURES: Final = {
    "sealed": causes.SEALED,
    "removed": KNOWS_REMOVAL,
    "tls": Cause(
        "tls", "On {member}, check the API certificate, and the files in the sidecar's node.api.tls."
    ),
}


def is_emptied(state: ClusterState, sidecar: SidecarStatus, now: float) -> bool:
    """Return whether this node had data, and now runs without any.

    A sidecar without a database has no memory of the data, but the others may expect a member on its host.
    """
    if sidecar.has_not_joined:
        return state.had_data or bool(sidecar.introduction.id)
    return state.has_lost_data(now)


def why_not_initialized(state: ClusterState, sidecar: SidecarStatus, now: float) -> Cause:
    """Return the cause for this node, which answers that it has no data: it has lost its data, or is new."""
    return causes.EMPTIED if is_emptied(state, sidecar, now) else _NOT_INITIALIZED


_BAD_CERTIFICATES: Final[dict[Sign | None, Cause]] = {
    sign: replace(
        causes.BY_SIGN[sign],
        step=f"{_API_FAILURES['tls'].step} If the certificate is wrong, replace it, and reload the server.",
    )
    for sign in signs_of(Failure.UNTRUSTED_CERTIFICATE)
}


_REJECTED_BY_SERVERS: Final[dict[Sign | None, Cause]] = {
    sign: replace(causes.BY_SIGN[sign], name=f"rejected_{sign}")
    for sign in signs_of(Failure.UNTRUSTED_CERTIFICATE)
}


def servers_reject_certificates(inputs: CheckInput) -> bool:
    """Return whether the servers seem to reject each other's certificates.

    Call this if the sidecar does not trust its server's certificate. That alone may only mean that the
    sidecar's CA file is old. It means more if another server has no leader, although its certificate is
    trusted.
    """
    leaderless = (peer for peer, each in inputs.voter_input.credible.items() if each.assessment.leaderless)
    has_witness = any(causes.observed(inputs, peer) is None for peer in leaderless)
    return has_witness and inputs.sidecar.profile.raft_uses_api_certificate


_VOTES_WITHOUT_API: Final = Cause(
    "votes_without_api",
    "Run raft-exporter doctor on {member} to see the log, and compare the API's port with node.api.url. "
    f"As a last resort, restart the server {IF_SAFE}.",
    "{member} still votes, but its API is closed.",
)


def _votes_without_api(inputs: CheckInput) -> bool:
    """Return whether this node still works as a voter, or leads, although its API refuses connections."""
    state, own = inputs.state, inputs.state.own
    is_online = own is not None and own.is_voter and own.detected.state is State.ONLINE
    has_log = own is not None and has_recent_log(own, inputs.now)
    return state.is_api_closed and is_online and (has_log or state.closed_api.takes_part(inputs.now))


_NAME_SERVER: Final = Cause(
    "name_server",
    "Repair the name server, or the network to it, and test with getent hosts on {member}. Until then, "
    "restart no server or sidecar, because it could not find the others.",
    "The name server is failing.",
)
"""The cause while most Raft addresses get no answer in DNS. Open connections work, but new ones fail.

The summary names no host, so that the problems of all sidecars have one title, and are shown as one.
"""
_NAME_SERVER_AFTER: Final = 30.0
"""Seconds for which the name server must fail before its ticket opens. A single name gets the same time."""


def _source_down(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if the sidecar gets no data from a source, although its server is not down."""
    own, down = inputs.state.own, _down_sources(inputs)
    is_down = inputs.sidecar.introduction.is_down if own is None else own.detected.state in DOWN
    if is_down or inputs.state.was_removed:
        # A server that is down or removed has an alert of its own.
        return
    if expired := inputs.sidecar.expired_api_file:
        yield Finding(cause=EXPIRED_CLIENT_CERTIFICATE, detail=expired.when(inputs.sidecar.unix_time))
    elif cause := _BAD_CERTIFICATES.get(inputs.sidecar.api_sign):
        if servers_reject_certificates(inputs):
            cause = _REJECTED_BY_SERVERS[inputs.sidecar.api_sign]
        yield Finding(cause=cause, detail="Its sidecar does not accept it for the API.")
    elif _votes_without_api(inputs):
        yield Finding(cause=_VOTES_WITHOUT_API)
    elif inputs.sidecar.name_server_fails and not inputs.state.isolated:
        # A host that is cut off reaches no name server either, and has an alert of its own.
        yield Finding(cause=_NAME_SERVER, raise_after=_NAME_SERVER_AFTER)
    elif down and inputs.sidecar.has_not_joined:
        yield Finding(cause=why_not_initialized(inputs.state, inputs.sidecar, inputs.now))
    elif down:
        cause = _API_FAILURES.get(inputs.sidecar.node_failure)
        why = f" ({inputs.sidecar.node_error})" if inputs.sidecar.node_error else ""
        detail = f"The source is {listed([_SOURCES.get(source, source) for source in down])}{why}."
        detail = "" if cause and cause.summary else detail
        yield Finding(cause=cause, detail=detail, extra_wait=_for_restart(inputs))


def _for_restart(inputs: CheckInput) -> float:
    """Return the rest of the restart time for a server that is sealed or down, and has not told its id."""
    is_down = inputs.sidecar.is_sealed or inputs.sidecar.node_failure == "refused"
    left = inputs.sidecar.restart_time - SOURCE_DOWN.raise_after(inputs.state.thresholds)
    return max(left, 0.0) if is_down and inputs.state.node.id is None else 0.0


SOURCE_DOWN: Final[HealthCheck] = HealthCheck(
    name="source_down",
    alert="RaftSourceDown",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(60),
    summary="The sidecar on {member} gets no data from a source.",
    solved="The sidecar on {member} got no data from a source.",
    step="Run raft-exporter doctor on {member}.",
    condition=_source_down,
    subject=Subject.NODE,
    causes=(
        *_API_FAILURES.values(),
        *(_NOT_INITIALIZED, causes.EMPTIED),
        *_BAD_CERTIFICATES.values(),
        *_REJECTED_BY_SERVERS.values(),
        EXPIRED_CLIENT_CERTIFICATE,
        _VOTES_WITHOUT_API,
        _NAME_SERVER,
    ),
    detection=CheckDetection(ends_with_sidecar=True, may_lack_id=True),
    meaning=CheckMeaning(caused_by_restart=True),
    delivery=CheckDelivery(is_shared=True),
)


def _token_file(inputs: CheckInput) -> str:
    return f" The file is {inputs.sidecar.token_file}." if inputs.sidecar.token_file else ""


def _may_lack_tokens(inputs: CheckInput) -> bool:
    """Return whether this server may reject a valid token, because it does not have the cluster's data.

    Tokens are a part of that data. So a new token does not help a server that is behind, or that is in
    another cluster. Those faults have alerts of their own.
    """
    own, log = inputs.state.node.id or "", inputs.trends.log
    if (
        inputs.state.identities.is_outsider
        or inputs.sidecar.introduction.is_down
        or inputs.voter_input.emptied
    ):
        return True
    if log.is_catching_up(own) or (log.behind.get(own) or 0.0) > CAUGHT_UP:
        return True
    # If the whole host has rebooted, this sidecar is new too, and does not know that its server was away. So
    # also ask whether another sidecar reports this server as catching up.
    views = (seen.members[own] for seen in inputs.others.values() if own in seen.members)
    return any(view.entries is Entries.CATCHING_UP for view in views)


WHETHER_RESTORED: Final = (
    "whether a snapshot was restored: that replaces all tokens, so the servers and their clients may need "
    "new ones too. Then renew node.api.token_file on all hosts (raft-exporter setup --replace token), or fix "
    "node.api.login."
)
"""The advice if all servers reject the token. It completes the sentence "Check ..."."""
REFUSED_BY_ALL: Final = Cause(
    "refused_by_all", f"Check {WHETHER_RESTORED}", "All servers reject the sidecars' token."
)

_IF_IT_WORKED: Final = (
    "If the login has worked before, check whether the cluster was restored or initialized again."
)
OF_LOGIN: Final[dict[LoginFailure | None, Cause]] = {
    LoginFailure.NO_ROLE: Cause(
        "no_role",
        f"Create the role and its policy, with the commands that setup-pods prints. {_IF_IT_WORKED}",
        "The sidecars' login role does not exist.",
    ),
    LoginFailure.REFUSED: Cause(
        "login_refused",
        "Check that the auth method and the sidecars' role exist, and that the role allows their service "
        f"account. {_IF_IT_WORKED}",
        "The sidecar on {member} can't log in.",
    ),
}


def all_refuse_token(inputs: CheckInput) -> bool:
    """Return whether the cluster has several voters, and each one that runs rejects its sidecar's token.

    That has one cause, such as a restored snapshot or an expired token, and is no fault of any host.
    """
    running = [peer for peer in inputs.voters if inputs.state.members[peer].detected.state not in DOWN]
    return len(running) > 1 and all((peer, Sign.TOKEN_REFUSED) in inputs.signs for peer in running)


def _token_refused(inputs: CheckInput) -> Iterator[Finding]:
    if not inputs.sidecar.refused_token or _may_lack_tokens(inputs):
        return
    if cause := OF_LOGIN.get(inputs.sidecar.login_failure):
        yield Finding(cause=cause, detail=inputs.sidecar.refused_token)
    elif all_refuse_token(inputs):
        yield Finding(cause=REFUSED_BY_ALL, detail=f"{inputs.sidecar.refused_token}{_token_file(inputs)}")
    else:
        cluster = "" if inputs.state.knows_members else inputs.state.node.opinion.cluster_id
        other = f" If it works on other servers, this one may be in a separate cluster: {cluster}."
        yield Finding(detail=f"{inputs.sidecar.refused_token}{_token_file(inputs)}{other if cluster else ''}")


TOKEN_REFUSED: Final = HealthCheck(
    name="token_refused",
    alert="RaftTokenRefused",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(60),
    summary="{member} rejects its sidecar's token.",
    solved="{member} rejected its sidecar's token.",
    step="On {member}, write a new token to node.api.token_file (raft-exporter setup --replace token), or "
    "fix node.api.login.",
    condition=_token_refused,
    causes=(REFUSED_BY_ALL, *OF_LOGIN.values()),
    subject=Subject.NODE,
    detection=CheckDetection(ends_with_sidecar=True, may_lack_id=True),
    meaning=CheckMeaning(caused_by_restart=True),
    delivery=CheckDelivery(is_shared=True),
)


def _token_expiring(inputs: CheckInput) -> Iterator[Finding]:
    left = inputs.sidecar.token_ends_in
    if left is not None:
        yield Finding(detail=f"Its token {expiry(left)}, and can't be renewed.{_token_file(inputs)}")


TOKEN_EXPIRING: Final = HealthCheck(
    name="token_expiring",
    alert="RaftTokenExpiring",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(60),
    summary="The sidecar on {member} needs a new token.",
    solved="The sidecar's token on {member} was about to expire.",
    step="On {member}, write a new token to node.api.token_file (raft-exporter setup --replace token).",
    condition=_token_expiring,
    subject=Subject.NODE,
    detection=CheckDetection(ends_with_sidecar=True),
    delivery=CheckDelivery(is_shared=True),
)


_SIDECAR_SILENT: Final = Cause(
    "sidecar_silent",
    "Start the other sidecar if it has stopped. Otherwise, check the firewall between it and {member}.",
    "The sidecar on {member} gets no reports from another one, so it can't see all members.",
)


_PARTLY_ENCRYPTED: Final = Cause(
    "partly_encrypted",
    "On each host without TLS, run setup again, with the join file of a host that has TLS.",
    "Only some sidecars use TLS, so the one on {member} can't see all members.",
)
_CONVERSION_TIME: Final = 3600.0
"""Seconds for which a cluster may get TLS host by host, before a ticket says that the work is unfinished."""


def _is_unexplained(inputs: CheckInput, peer: str) -> bool:
    """Return whether the probes leave a member's state unknown, and no other check reports the reason."""
    member = inputs.state.members[peer]
    if member.detected.state is not State.UNKNOWN:
        return False
    if member.detected.reason not in {Reason.NO_EVIDENCE, Reason.BAD_ANSWER}:
        return False
    if member.removed or not member.is_probed:
        return False
    # ``peer_unreachable`` already reports a name that does not resolve, a loopback address, and a voter that
    # does not follow the leader.
    has_wrong_address = member.probe_sign is Sign.UNRESOLVED or peer in inputs.state.identities.at_loopback
    if has_wrong_address or any(
        (peer, Symptom.NOT_FOLLOWING) in seen.signs for seen in inputs.others.values()
    ):
        return False
    # If the member's API is down, the member's own sidecar reports that as ``source_down``.
    return not _reports_api_down(inputs, peer)


def _reports_api_down(inputs: CheckInput, peer: str) -> bool:
    """Return whether the member's own sidecar has a ticket about its API, or is confirming one."""
    seen = inputs.others.get(peer, SidecarObservation())
    return (peer, Symptom.API_LOST) in seen.signs and any(
        each.check == SOURCE_DOWN.name for each in seen.faults
    )


def _state_unknown(inputs: CheckInput) -> Iterator[Finding]:
    if _down_sources(inputs) or inputs.state.was_removed or inputs.state.node.opinion.has_no_members:
        return  # another check reports why the members are not visible
    if not inputs.state.knows_members:
        yield Finding(detail="It does not know the members of the cluster.")
        return
    unknown = {peer: member for peer, member in inputs.failing.items() if _is_unexplained(inputs, peer)}
    # One such member is enough for the longer wait, because the next one's sidecar restarts meanwhile.
    if converting := unknown.keys() & inputs.sidecar.other_scheme:
        detail = f"It gets no reports from {inputs.state.names_of(converting)}."
        yield Finding(cause=_PARTLY_ENCRYPTED, detail=detail, raise_after=_CONVERSION_TIME)
    elif unknown and all(member.has_silent_sidecar for member in unknown.values()):
        yield Finding(cause=_SIDECAR_SILENT, detail=f"It is the one on {inputs.state.names_of(unknown)}.")
    elif unknown:
        others = [
            f"{inputs.name(peer)} answers as {member.other_id}"
            for peer, member in unknown.items()
            if member.other_id
        ]
        why = f": {', '.join(others)}" if others else ""
        signs = (
            f" {inputs.about(peer).text(cause.summary)}"
            for peer in unknown
            if (cause := causes.observed(inputs, peer))
        )
        yield Finding(
            detail=f"The state of {inputs.state.names_of(unknown)} is unknown{why}.{next(signs, '')}"
        )


STATE_UNKNOWN: Final = HealthCheck(
    name="state_unknown",
    alert="RaftStateUnknown",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(60),
    summary="The sidecar on {member} can't see all members.",
    solved="The sidecar on {member} could not see all members.",
    step="Run raft-exporter doctor on {member}. It names the missing or wrong setting.",
    condition=_state_unknown,
    causes=(_SIDECAR_SILENT, _PARTLY_ENCRYPTED),
    subject=Subject.NODE,
    detection=CheckDetection(ends_with_sidecar=True, may_lack_id=True),
    meaning=CheckMeaning(caused_by_restart=True),
    delivery=CheckDelivery(
        # End this alert together with its problem. Its Prometheus rule is suppressed while RaftExporterDown
        # fires. If the series were still exported when RaftExporterDown ends, the alert would start then,
        # after the repair.
        is_held=False,
        is_shared=True,
    ),
)


def _other_clocks(inputs: CheckInput) -> list[float]:
    """Return by how many seconds each other sidecar's clock is ahead.

    Only sidecars with a recent report count, and not those of isolated nodes.
    """
    reporting = inputs.state.reports.credible(inputs.state.thresholds, inputs.now)
    return [ahead for peer, ahead in inputs.sidecar.clocks.items() if peer in reporting]


def _clock_differs(inputs: CheckInput) -> Iterator[Finding]:
    """Yield this node if its clock differs from the clocks of most other hosts.

    With only two hosts, both sidecars report the problem.
    """
    others = _other_clocks(inputs)
    differing = [ahead for ahead in others if abs(ahead) >= CLOCK_DIFFERENCE]
    if 2 * len(differing) > len(others):
        ahead = min(differing, key=abs)
        how = f"{abs(ahead):.0f} s {'behind' if ahead > 0 else 'ahead of'}"
        yield Finding(detail=f"It is {how} the other hosts.")


CLOCK_DIFFERS: Final = HealthCheck(
    name="clock_differs",
    alert="RaftClockDiffers",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(60),
    summary="The clock on {member} is out of sync.",
    solved="The clock on {member} was out of sync.",
    step="Check time synchronization on {member}, for example with timedatectl. Tokens, leases and "
    "certificates expire at the wrong time there.",
    condition=_clock_differs,
    subject=Subject.NODE,
    detection=CheckDetection(can_tell=lambda inputs: bool(_other_clocks(inputs))),
)
OBSERVATIONS_DROPPED: Final = HealthCheck(
    name="observations_dropped",
    alert="RaftObservationsDropped",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(300),
    summary="The observer on {member} is dropping observations.",
    solved="The observer on {member} dropped observations.",
    step="Give the sidecar on {member} more CPU time.",
    condition=lambda inputs: [Finding()] if inputs.trends.dropped else [],
    subject=Subject.NODE,
    detection=CheckDetection(ends_with_sidecar=True),
)
RELOAD_FAILED: Final = HealthCheck(
    name="reload_failed",
    alert="RaftExporterReloadFailed",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(0),
    summary="The sidecar on {member} failed to reload its configuration.",
    solved="The sidecar on {member} had failed to reload its configuration.",
    step="Read the error in the sidecar's log on {member}, and fix that file. Until then, the old settings "
    "apply.",
    condition=lambda inputs: [Finding()] if inputs.sidecar.reload_failed else [],
    subject=Subject.NODE,
    detection=CheckDetection(ends_with_sidecar=True),
)
STORE_FAILING: Final = HealthCheck(
    name="store_failing",
    alert="RaftExporterStoreFailing",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(0),
    summary="The sidecar on {member} can't use its database.",
    solved="The sidecar on {member} could not use its database.",
    step="On {member}, check the free disk space, and the permissions of the database file.",
    condition=lambda inputs: [Finding()] if inputs.trends.store_errors else [],
    subject=Subject.NODE,
    detection=CheckDetection(ends_with_sidecar=True),
)
TEST_ALERT: Final = HealthCheck(
    name="test_alert",
    alert="RaftTestAlert",
    severity=Severity.CRITICAL,
    restart=Restart.ANY,
    raise_after=seconds(0),
    summary="This is a test. Nothing is wrong.",
    solved="This was a test. Nothing was wrong.",
    step="No action is needed. Someone ran raft-exporter test-alert on {member}.",
    condition=lambda inputs: [Finding()] if inputs.sidecar.test_alert else [],
    subject=Subject.NODE,
    detection=CheckDetection(ends_with_sidecar=True),
    delivery=CheckDelivery(omits_writes_sentence=True, is_held=False),
)
