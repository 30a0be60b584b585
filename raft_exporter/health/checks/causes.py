"""Finds out why a member is missing, and has the first step for each cause.

This module has the causes that several checks share, and the functions that choose one from the evidence. An
observation carries only the name of a cause, and each sidecar makes the texts from these templates.
"""

from collections.abc import Collection
from itertools import takewhile
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.addresses import differ, host_of
from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.roster import FAULT_TOLERANT
from raft_exporter.cluster.states import Reason
from raft_exporter.health.checks.check import Cause, CheckInput
from raft_exporter.health.history.log_lag import CATCH_UP_TIME
from raft_exporter.health.inputs.signs import CHECK_VOLUME, MEANINGS, NO_INIT, Failure, signs_of
from raft_exporter.health.inputs.templates import IF_SAFE
from raft_exporter.health.observing import participation
from raft_exporter.health.observing.cause_signs import without_name_server

SEE_LOG: Final = "Run raft-exporter doctor on {member} to see the log."
"""The advice in an alert if the cause of the problem is unknown."""
_SEE_LOGS: Final = "Run raft-exporter doctor on {member} and on the leader to see their logs."
KEEP_DATA: Final = "Do not remove members or delete data."
ACCEPT_SIZE: Final = "To accept a smaller cluster, set cluster.expected_voters on all hosts."
_HANG: Final = "for overload, a pause, low memory or a hung disk"

REFUSED: Final = Cause("refused", "{start}", "{member} {is} down.")
FIREWALL: Final = Cause(
    "firewall",
    "Check the firewalls between the servers, and the listen address of {member}.",
    "{member} {is} running, but {its} Raft port refuses connections.",
)
SEALED: Final = Cause(
    "sealed",
    "{unseal} Then run raft-exporter doctor there to see why {they} {is} sealed.",
    "{member} {is} sealed.",
)
HOST_SILENT: Final = Cause(
    "host_silent",
    "Ping {member} from another server, and check power and network. If a host is off, {boot}. "
    "Otherwise, run raft-exporter doctor there.",
    "{member} {is} unreachable.",
)
OLD_ADDRESS: Final = "Give {member} {its} old address back."
MOVED: Final = Cause(
    "moved",
    f"{OLD_ADDRESS} As a last resort, stop {{it}} {IF_SAFE}. Copy {{its}} data directory to a safe place. "
    "Remove {it} from the cluster, and let {it} rejoin with an empty one.",
    "{member} {is} running at a new address.",
)
FROZEN: Final = Cause(
    "frozen",
    f"Run raft-exporter doctor on {{member}}, and check {_HANG}. Then restart {{it}} {IF_SAFE}.",
    "{member} {is} hung.",
)
FROZEN_WITHOUT_LEADER: Final = replace(
    FROZEN,
    step="Run raft-exporter doctor on {member} to see why. Then copy the data, and restart {it} "
    f"{IF_SAFE}.",
)
STARTING: Final = Cause(
    "starting",
    "Do not restart {member}: the start would begin again. Run raft-exporter doctor there to see whether the "
    "start makes progress, and when systemd will end it.",
    "{member} {has} not finished starting.",
)
STOPPED_AFTER_STALL: Final = Cause(
    "stopped_after_stall",
    "Keep {member} stopped until {its} disk works. Run raft-exporter doctor there to see the cause. Next, "
    "repair it. {start_if_down}",
    "{member} had stalled, and {is} down.",
)
"""The cause for a member that hung (state ``stalled``), and has been down since then.

The page about a stalled leader tells the operator to kill it, and to keep it stopped. The next page, about
the missing voter, must not tell the operator to start it again.
"""
MAY_LEAD: Final = Cause(
    "may_lead",
    "Try a write. If it hangs and the log on {member} shows that it is the leader, run kill -9 on that "
    f"process. Otherwise, check the host {_HANG}.",
    "{member} {is} hung, and may be the leader. If so, no writes are possible.",
)
PROXY: Final = Cause(
    "proxy",
    "Check whether {member} {is} running, and start {it} if not.",
    "A proxy or another program answers in place of {member}.",
)
API_CLOSED: Final = Cause(
    "api_closed",
    f"{SEE_LOG} {{start_if_down}}",
    "{member} {has} a closed API, and may be down.",
)
"""The cause for a member whose Raft port closes the probes, while nothing shows that the member runs.

A port with TLS does that, and so does a proxy in front of a dead server.
"""
STRANGER: Final = Cause(
    "stranger",
    "Find out which server has the address of {member}. If it is a replacement, let it join, and remove the "
    "old member. Otherwise, give it a different address, and start the member.",
    "Another node answers in place of {member}.",
)
OTHER_CLUSTER: Final = Cause(
    "other_cluster",
    "Keep all data directories: either side may have your data. Compare raft-exporter status on {member} and "
    "on another server. Then take the side without your data out of the load balancer.",
    "A server of another cluster answers in place of {member}.",
)
BY_SIGN: Final = {sign: Cause(sign.value, row.step, row.summary) for sign, row in MEANINGS.items()}
EMPTIED: Final = BY_SIGN[Sign.NOT_JOINED]
"""The cause for a server that runs without data, although it had some, as each member had."""
EMPTIED_WITHOUT_LEADER: Final = Cause(
    EMPTIED.name,
    f"{CHECK_VOLUME} After a fix, restart {{it}}. {NO_INIT} If the data is gone, run raft-exporter "
    "recovery-plan.",
    EMPTIED.summary,
)
REMOVED: Final = BY_SIGN[Sign.REMOVED]
UNLISTED: Final = BY_SIGN[Sign.UNLISTED]
UNRESOLVED: Final = BY_SIGN[Sign.UNRESOLVED]
NO_POD: Final = Cause(
    "no_pod",
    "Find out why Kubernetes does not run {member}. If {they} {is} running, check the DNS record.",
    "{member} {is} probably not running.",
)
"""The cause for a member in Kubernetes whose name does not resolve, while other members' names do.

There, a name resolves only while its pod runs. If other names resolve, the DNS itself works.
"""
SCALED_DOWN: Final = Cause(
    "scaled_down",
    "Check whether the StatefulSet was scaled down. If so, remove {member} from Raft: for {one}, "
    "{remove_peer}. Otherwise, find out why Kubernetes does not run {it}.",
    "{member} {is} probably not running, and still {has} a vote.",
)
"""The cause for the pods with the highest numbers. A StatefulSet deletes those when it shrinks."""
OF_API_CERTIFICATE: Final = {
    sign: Cause(
        f"api_{sign}",
        "Renew the API certificate on {member}, and reload the server. Then check the other servers.",
        MEANINGS[sign].summary,
    )
    for sign in signs_of(Failure.INVALID_CERTIFICATE)
}
"""The causes for an invalid certificate that only the API uses, and not Raft.

The key is the observation (``Sign``) that shows what is wrong, such as an expired certificate.
"""
REPLACED: Final = Cause(
    "replaced",
    "Check whether {one} is gone for good. If so, {remove_peer}. Otherwise, start it.",
    "{member} {is} offline, and may have been replaced.",
)
RETURNING: Final = Cause(
    "returning",
    "Wait a minute. If the problem returns, run raft-exporter doctor on {member} to see the log.",
    "{member} {is} recovering.",
    is_recovery=True,
)
FULL_DISK: Final = Cause(
    "full_disk",
    "Free up disk space on {member}. {start_if_down} Restart a server that then stores nothing: one at a "
    "time{with_keys}.",
    "{member} {has} a full disk.",
)
DISK_WAS_FULL: Final = Cause(
    Sign.DISK_WAS_FULL.value,
    "Wait a minute. If that continues, restart {member}: one server at a time{with_keys}. Some log stores do "
    "not recover by themselves.",
    "{member} had a full disk, and {has} stored nothing since.",
)
NO_ENTRIES: Final = Cause(
    "no_entries",
    "On {member}, check for a full or hung disk (df, iostat -x 1), and for the loss of large packets "
    "(ping -M do -s 1472 to the leader). If both look fine, run raft-exporter doctor there to check for "
    "overload.",
    "{member} {is} not receiving log entries.",
)
CRASHES: Final = Cause(
    "crashes",
    "Run raft-exporter doctor on {member} to see the log, and to look for overload. {start_if_down}",
    "{member} {keeps} going offline.",
)
SNAPSHOT: Final = Cause(
    "snapshot",
    "Wait until {member} {has} caught up. If you restart {it}, the snapshot transfer starts over.",
    "{member} {is} probably installing a snapshot.",
    is_recovery=True,
)
BEHIND: Final = Cause(
    "behind",
    f"{_SEE_LOGS} If they show a transfer, wait. Otherwise, check the disk (iostat -x 1) and the network.",
    "{member} {is} back, but {has} not caught up.",
    is_recovery=True,
)
LOG_UNKNOWN: Final = Cause(
    "log_unknown",
    "Run raft-exporter doctor on {member}: it shows why the sidecar can't read the log, and whether the "
    "server receives a snapshot. If it does, wait.",
    "{member} {is} back, but nothing shows that {they} {has} caught up.",
    is_recovery=True,
)
SNAPSHOT_LOOP: Final = Cause(
    "snapshot_loop",
    "Keep {member} running. The leader truncates its log before each transfer is done. {trailing_logs}",
    "{member} can't catch up, and {is} probably stuck in a snapshot loop.",
)
NOT_FOLLOWING: Final = Cause(
    "not_following",
    f"{_SEE_LOGS} Then check the network between them, and check for overload.",
    "{member} {is} not following the leader.",
)
"""The cause for a member that does not follow the leader, if no evidence shows why."""
CATCHING_UP: Final = (BEHIND, LOG_UNKNOWN, SNAPSHOT, SNAPSHOT_LOOP)
"""The causes of a member that is back but still behind. :func:`why_behind` chooses one."""

OBSERVED: Final = (*BY_SIGN.values(), *OF_API_CERTIFICATE.values(), NO_POD)
"""The causes that a sidecar observes directly, such as a failed DNS lookup.

:func:`observed` returns one of them.
"""

OFFLINE: Final = (
    *(REFUSED, SEALED, HOST_SILENT, MOVED, FROZEN, PROXY, STRANGER, OTHER_CLUSTER, RETURNING),
    *(MAY_LEAD, FIREWALL, REPLACED, SCALED_DOWN, STOPPED_AFTER_STALL, STARTING, API_CLOSED, *OBSERVED),
)
"""The causes of a member that is offline, or on its way back. :func:`why_offline` chooses most of them."""
LOST: Final = (*OFFLINE, *CATCHING_UP, FULL_DISK, DISK_WAS_FULL, NO_ENTRIES, CRASHES, NOT_FOLLOWING)
"""The causes of a member that the cluster can't rely on."""

_BY_REASON: Final = {
    Reason.REFUSED: REFUSED,
    Reason.PROCESS_GONE: REFUSED,
    Reason.PROCESS_SILENT: FROZEN,
    Reason.SILENT_FOR_ALL: HOST_SILENT,
}


def with_copy_first(cause: Cause) -> Cause:
    """Return a cause whose step restarts a server, for a cluster without a leader.

    A server that then fails to read its data can't get it from the others.
    """
    return replace(cause, step=f"{cause.step} Before a restart, copy the data directory.")


def of_failure(failure: Failure) -> tuple[Cause, ...]:
    """Return the directly observed causes of one kind of failure, such as an invalid certificate.

    Decisions should use this instead of naming single causes. A new cause of that kind is then treated alike.
    """
    return tuple(BY_SIGN[sign] for sign in signs_of(failure))


def observed(inputs: CheckInput, peer: str) -> Cause | None:
    """Return the cause that any sidecar directly observes at this member, such as a failed DNS lookup."""
    sign = next((sign for sign in BY_SIGN if (peer, sign) in inputs.signs), None)
    if sign is None:
        return None
    if sign is Sign.UNRESOLVED and inputs.sidecar.namespace and _other_names_resolve(inputs):
        return NO_POD
    member = inputs.state.members.get(peer)
    is_at_raft_port = member is not None and member.probe_sign is sign
    # An invalid certificate affects Raft only if Raft uses it too, or if the probe saw it at the Raft port.
    if inputs.sidecar.profile.raft_uses_api_certificate or is_at_raft_port:
        return BY_SIGN[sign]
    return OF_API_CERTIFICATE.get(sign, BY_SIGN[sign])


def _other_names_resolve(inputs: CheckInput) -> bool:
    return any((peer, Sign.UNRESOLVED) not in inputs.signs for peer in inputs.state.members)


def details(inputs: CheckInput, peers: Collection[str]) -> str:
    """Return up to two sentences about these members: a new address, a name that fails in DNS, or a crash.

    A failing name server comes first, because no member can return until it is repaired.
    """
    sentences = []
    if hosts := without_name_server(inputs.signs) & inputs.state.members.keys():
        sentences.append(f"The name server is failing on {inputs.state.names_of(hosts)}, so repair that too.")
    for peer in sorted(inputs.state.members.keys() & peers, key=inputs.name):
        if address := new_address(inputs, peer):
            whose = "Its" if len(peers) == 1 else f"{inputs.name(peer)}'s"
            sentences.append(f"{whose} new address is {address}.")
        elif observers := inputs.signs.get((peer, Sign.UNRESOLVED)):
            host = host_of(inputs.state.members[peer].server.address)
            sentences.append(f"{host} does not resolve on {inputs.state.names_of(observers)}.")
    return " ".join([*sentences, *crash_sentences(inputs, peers)][:2])


def crash_sentences(inputs: CheckInput, peers: Collection[str]) -> list[str]:
    """Return a sentence about those of these members that keep going offline with a closed Raft port.

    Only they may have crashed. A server that is paused or lacks CPU time goes offline with an open port.
    """
    members = ((peer, each) for peer, each in inputs.state.members.items() if peer in peers)
    closed = [peer for peer, each in members if each.is_flapping(inputs.now) and each.failed_with_closed_port]
    text = "{member} closed {its} Raft port, so look for a panic or an OOM kill."
    return [inputs.about(*closed).text(text)] if closed else []


def why_offline(inputs: CheckInput, peer: str) -> Cause | None:
    """Return why a member is in the state ``offline``."""
    state = inputs.state
    if (peer, Sign.REMOVED) in inputs.signs:
        return REMOVED  # such a server also calls itself sealed, but no key unseals it
    if (peer, Sign.NOT_JOINED) in inputs.signs:
        return EMPTIED  # such a server may answer with a new id, but is no stranger
    if state.is_sealed(peer, inputs.now):
        return SEALED
    if new_address(inputs, peer):
        return MOVED
    if state.identities.other_id(peer):
        stranger = state.identities.strangers.get(peer)
        return OTHER_CLUSTER if stranger is not None and stranger.in_other_cluster else STRANGER
    cause = observed(inputs, peer) or _by_probe(inputs, peer)
    may_be_gone = cause in {None, REFUSED, STOPPED_AFTER_STALL, HOST_SILENT, UNRESOLVED, NO_POD}
    if may_be_gone and _is_replaced(inputs, peer):
        return REPLACED
    return SCALED_DOWN if cause is NO_POD and peer in _after_last_pod(inputs) else cause


def _after_last_pod(inputs: CheckInput) -> list[str]:
    """Return the voters without a pod that follow the last one with a pod, if the others can remove them."""
    # db-10 follows db-9.
    hosts = {member.server.id: host_of(member.server.address) for member in inputs.state.members.voters}
    ordered = sorted(hosts, key=lambda peer: (len(hosts[peer]), hosts[peer]), reverse=True)
    last = [*takewhile(lambda peer: (peer, Sign.UNRESOLVED) in inputs.signs, ordered)]
    return last if inputs.voter_input.any_leader and len(hosts) - len(last) >= FAULT_TOLERANT else []


def _is_replaced(inputs: CheckInput, peer: str) -> bool:
    """Return whether a new voter seems to have replaced a failed member that is still in the configuration.

    That is so if the new voter has joined since the failure, and the cluster has more voters than it should.
    The cluster must also have a quorum, because the step is to remove the old member, and only a leader can
    do that.
    """
    is_surplus = bool(inputs.voter_input.any_leader) and len(inputs.voters) > inputs.state.roster.size
    return is_surplus and (peer, Sign.REPLACED) in inputs.signs and inputs.state.members[peer].is_voter


def _by_probe(inputs: CheckInput, peer: str) -> Cause | None:
    """Return what the result of the probes says about an offline member."""
    state, member = inputs.state, inputs.state.members[peer]
    if member.evidence.bad_answers or (member is state.own and state.identities.has_proxy):
        # A probe gets a wrong answer (``BAD_ANSWER``) in two cases: a proxy answers at the member's address,
        # or the server is sealed. If the servers can be sealed, only the member's own sidecar can tell which.
        # The caller has already handled a member that is reported as sealed. So if that sidecar reports, the
        # cause is a proxy. If it does not, the cause is unknown.
        is_told = member is state.own or state.reports.own_report(peer, state.thresholds, inputs.now)
        if inputs.sidecar.profile.has_seal:
            return PROXY if is_told else None
        # A port that has never answered the Raft probe may be the member's own, and only require TLS.
        return PROXY if member.evidence.path_proven else API_CLOSED
    if may_lead(inputs, peer):
        return MAY_LEAD
    if participation.runs_but_refuses(inputs.voter_input, member):
        return FIREWALL
    if member.evidence.portless and member.detected.reason is Reason.SILENT_FOR_ALL:
        # The member's Raft address has no port to probe, so missing heartbeats are the only evidence. They do
        # not show whether the host is down, so the cause is unknown.
        return None
    return by_reason(inputs, peer)


def by_reason(inputs: CheckInput, peer: str) -> Cause | None:
    """Return the cause that follows from the reason for a member's state, such as a refused connection.

    A member whose main loop hung before its process ended or froze gets the cause ``STOPPED_AFTER_STALL``.
    The usual advice would be to start or restart the member, but its disk must be repaired first.
    """
    member = inputs.state.members[peer]
    cause, had_stalled = _BY_REASON.get(member.detected.reason), member.had_stalled(inputs.state.thresholds)
    return STOPPED_AFTER_STALL if had_stalled and cause is not HOST_SILENT else cause


def new_address(inputs: CheckInput, peer: str) -> str:
    """Return the address at which a member runs, if it differs from the Raft configuration. Else empty."""
    address = dict(inputs.state.recent_opinion(inputs.now).moved).get(peer, "")
    return address if differ(address, inputs.state.members[peer].server.address) else ""


def may_lead(inputs: CheckInput, peer: str) -> bool:
    """Return whether a hung voter may be the leader, while this node can't tell who leads.

    The voter is not the leader in two cases:

    - Another sidecar names a different leader, or reports none.
    - Any log has changed since the voter began to hang. That shows a failover, because a new leader adds an
      entry.
    """
    member = inputs.state.members[peer]
    if inputs.leader.exists is not None or not (member.is_voter and member.hangs):
        return False
    if any(
        each.leader not in {"", peer} or each.assessment.leaderless
        for each in inputs.voter_input.credible.values()
    ):
        # The reports show that the member no longer leads. The sidecar beside a hung server can learn of a
        # failover only in this way.
        return False
    since = max(member.answered_at, member.evidence.armed_at) + inputs.state.thresholds.suspect_after
    return not participation.any_log_changed(inputs.voter_input, since)


def why_behind(inputs: CheckInput, peer: str) -> Cause | None:
    """Return why a member that has returned is still behind. None if it has caught up since its return."""
    log = inputs.trends.log
    if new_address(inputs, peer):
        return MOVED
    if peer not in log.returning:
        return None
    member, back_for = inputs.state.members[peer], log.returns_for(peer, inputs.now)
    if (peer, Sign.NEEDS_SNAPSHOT) not in inputs.signs:
        is_unknown = member.detected.reason is Reason.FRESH and log.has_lost_log(member, inputs.now)
        return observed(inputs, peer) or (LOG_UNKNOWN if is_unknown else BEHIND)
    if back_for <= CATCH_UP_TIME:
        return SNAPSHOT
    # If the member's log has grown since its return, the member has completed a snapshot transfer. It is
    # still behind, so it probably needs one snapshot after another.
    if member.log_grew_after > inputs.now - back_for:
        return SNAPSHOT_LOOP
    return SNAPSHOT if member.detected.reason is Reason.INSTALLING_SNAPSHOT else BEHIND
