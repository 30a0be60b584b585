"""Finds the members that work in Raft, although some connections to them fail.

Raft only needs the connections that the leader opens. So replication can work while a firewall blocks the
other direction, the gossip, or the requests that followers forward to the leader.

The findings belong to two checks. ``peer_unreachable`` (``members.py``) is the ticket about single
connections. ``leader_unresponsive`` (``leader.py``) is the page if most servers can't reach the leader.
"""

from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.checks import causes
from raft_exporter.health.checks.check import Cause, CheckInput, Finding
from raft_exporter.health.inputs.signs import Failure, signs_of
from raft_exporter.health.inputs.templates import IF_SAFE
from raft_exporter.health.voters import links, participation
from raft_exporter.health.write_sentences import WriteEffect

LOOPBACK: Final = Cause(
    "loopback",
    "Do not restart {member} or change the leader. Check that the other voters work. Then {remove_peer}. "
    f"Stop it {IF_SAFE}, copy its data to a safe place, and let it rejoin empty, with its real address.",
    "{member} has a loopback address in the Raft configuration, so other hosts can't connect to it.",
)
ONE_WAY: Final = Cause(
    "one_way",
    "Check the firewalls and routes to the Raft port of {member}. raft-exporter doctor fails on the host "
    "that can't connect.",
    "{member} is running, but another node can't connect to it.",
)
GOSSIP: Final = Cause(
    "gossip",
    "Open {gossip_port} for TCP and UDP between {member} and the other servers, and"
    " compare their gossip keys.",
    "Raft reaches {member}, but gossip does not, so requests to it may fail.",
)
CANT_FORWARD: Final = Cause(
    "cant_forward",
    "Send clients to the other servers. Then repair the gossip: open {gossip_port} for TCP and UDP, and "
    f"compare the keys. As a last resort, restart {{member}} {IF_SAFE}.",
    "{member} can't forward requests to the leader.",
)
"""The cause for a member that can't forward requests to the leader, and has also failed in gossip.

Such a member gets this cause instead of ``GOSSIP``. The text names the failed requests first, because they
were observed. The gossip failure is only a possible reason for them.
"""
GOSSIP_OF_LEADER: Final = Cause(
    "gossip",
    GOSSIP.step,
    "Gossip can't reach the leader {member}, so the other servers can't forward to it.",
    blocks_writes=None,
    restart_helps=False,
)
"""The cause for a leader that has failed in gossip. Servers forward only to a leader that gossip reaches."""
PORT_OF_LEADER: Final = Cause(
    "port_of_leader",
    "Open the firewalls for the Raft port of {member}: the other servers forward requests to it. Until then, "
    "send clients to it directly, or transfer leadership.",
    "Most servers can't connect to the Raft port of the leader {member}.",
    effect=WriteEffect.FORWARDED_MAY_FAIL,
    restart_helps=False,
)
"""The cause for a leader whose Raft port most servers can't connect to, so that they can't forward writes.

No failover ends this, because the leader opens the connections for heartbeats and entries itself.
"""
NO_FORWARDING: Final = Cause(
    "no_forwarding",
    "The leader itself works: send clients to {member} for now. {check_forwarding}",
    "Not all servers can forward requests to the leader {member}.",
    blames_member=False,
)
NOT_FORWARDED: Final = Cause(
    NO_FORWARDING.name,
    NO_FORWARDING.step,
    "Most servers can't forward requests to the leader {member}.",
    restart_helps=False,
)
NOT_IN_GOSSIP: Final = Cause(
    "not_in_gossip",
    "On {member}, {join_gossip}. If that fails, open {gossip_port} for TCP and UDP. Later, add {retry_join} "
    "to all servers.",
    "The leader {member} is absent from the gossip of other servers.",
    restart_helps=False,
)
BLOCKED: Final = Cause(
    "blocked_links",
    "Find the failed links with raft-exporter status --details. Then check the firewalls for the Raft port.",
    "Some servers can't connect to the Raft port of others.",
)
"""The cause of a page that failed links explain. ``failed_links.py`` writes its precise texts.

The texts here are for a sidecar that knows the problem only from a report.
"""
CANT_CONNECT: Final = Cause(
    "cant_connect",
    "On {member}, check the firewall and the routes for outgoing connections to the Raft port.",
    "{member} can't connect to the Raft port of any other server.",
)
MAY_BLOCK_ELECTION: Final = Cause(
    CANT_CONNECT.name,
    f"{CANT_CONNECT.step} Do not restart {{others}} until that is fixed.",
    CANT_CONNECT.summary,
    effect=WriteEffect.ONE_MORE_MAY_STOP,
    restart_helps=False,
)
"""The cause of ``quorum_at_risk`` if one of three voters can't open connections.

That voter still stores entries and votes, but can't win an election. If its log or its term is ahead when the
leader fails, it refuses its vote to the only other candidate.
"""
VOTERS_UNREACHABLE: Final = Cause(
    "voters_unreachable",
    "Find the unreachable voters with raft-exporter status. Then check their network and power.",
    "Some voters are unreachable, and the cluster has no leader.",
)
"""The cause of ``no_leader`` while the hosts of some voters do not answer, as when a zone is cut off."""
LARGE_PACKETS: Final = Cause(
    "large_packets",
    "Test the network between the servers with large packets: ping -M do -s 1472 (the MTU minus 28). If only "
    "small pings work, correct the MTU. Otherwise, run raft-exporter doctor on each server.",
    "Several servers seem hung, and one host may be losing large packets.",
)
"""The cause of a page that ``large_packets.py`` explains. That module has the texts that name the host."""
OF_NETWORK: Final = (BLOCKED, LARGE_PACKETS)
"""The causes that ``failed_links.py`` can give to each page about the quorum or a missing leader."""
SYMPTOMS: Final = (ONE_WAY, GOSSIP, CANT_FORWARD, NO_FORWARDING)
"""The causes that only say that connections fail, and not where."""
CAUSES: Final = (LOOPBACK, *SYMPTOMS, NOT_IN_GOSSIP, CANT_CONNECT)
_NOT_CONNECTABLE: Final[dict[str, Cause]] = {
    sign: causes.BY_SIGN[sign] for sign in signs_of(Failure.CONNECTIONS)
}

_UNREACHABLE_AFTER: Final = 10.0
"""The minimum delay of the page, in seconds, if most servers can't connect to the leader."""
_GOSSIP_AFTER: Final = 20.0
"""Seconds for which a follower must have failed in gossip before its ticket fires."""
_RECONNECT: Final = 25.0
"""Seconds that a follower gets to connect to a new leader."""
_FIRST_TEST: Final = 40.0
"""Seconds after the start of a server or its sidecar in which the first forwarded request can still hang.

Until then, a follower that reports no failure does not prove that its forwarding works.
"""
_REJOIN: Final = 35.0
"""Seconds that gossip gets to find a member again after its return. Gossip retries every 30 s."""


def broken(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding for each working member to which some connection fails, with the cause.

    There are three kinds of findings:

    - A follower has failed in gossip. For the leader, ``leader_unresponsive`` reports that instead.
    - Other nodes can't connect to a member.
    - This node can't forward requests to the leader. This finding is left out if there is a better
      explanation: a finding of the second kind, or a gossip failure of this node.
    """
    explained = [*_with_known_cause(inputs)]
    in_gossip = [peer for peer in failed_in_gossip(inputs) if peer != inputs.leader.id]
    for peer in in_gossip:
        cause = CANT_FORWARD if (peer, Sign.REQUESTS_FAIL) in inputs.signs else GOSSIP
        yield Finding(peer=peer, raise_after=_GOSSIP_AFTER, cause=cause)
    yield from explained
    if not explained and inputs.state.node.id not in in_gossip:
        yield from _no_forwarding(inputs)


def _no_forwarding(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding about the leader if the leader works, but this node can't forward requests to it."""
    opinion, leader = inputs.state.recent_opinion(inputs.now), inputs.leader.id
    if opinion.cannot_forward and leader and _works(inputs, leader):
        effect = "fail" if opinion.requests_fail else "get a redirect"
        detail = f"Requests to {inputs.name(inputs.state.node.id or '')} {effect}."
        cause = NOT_IN_GOSSIP if leader in opinion.absent_from_gossip else NO_FORWARDING
        yield Finding(peer=leader, extra_wait=_RECONNECT, cause=cause, detail=detail)


def not_forwarded(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding about a working leader if at least half of the voters can't forward requests to it.

    Voters that are down count too, because they forward nothing.
    """
    failing = {peer for peer, sign in inputs.signs if sign == Sign.REQUESTS_FAIL and peer in inputs.voters}
    if not failing:
        return
    others = [voter.server.id for voter in inputs.state.members.voters if voter.server.id not in failing]
    # The leader can advertise an address that no member has, so that its id is unknown. If all voters but one
    # fail to forward, the remaining one must be the leader.
    leader = others[0] if len(others) == 1 and inputs.leader.exists else inputs.voter_input.any_leader
    most_fail = 2 * len(failing | _down(inputs)) >= len(failing) + len(others)
    if leader in others and most_fail and _works(inputs, leader):
        detail = f"Requests to {inputs.state.names_of(failing)} fail."
        absent = inputs.state.recent_opinion(inputs.now).absent_from_gossip
        cause = NOT_FORWARDED if {leader, *failing}.isdisjoint(absent) else NOT_IN_GOSSIP
        yield Finding(peer=leader, raise_after=_RECONNECT, cause=cause, detail=detail)


def _down(inputs: CheckInput) -> set[str]:
    """Return the voters that are offline, and so forward nothing.

    The other sidecars must agree: behind a firewall, all voters look offline.
    """
    reports = inputs.voter_input.credible.values()
    working = {voter.peer for each in reports for voter in each.assessment.voters if voter.takes_part}
    offline = {each.server.id for each in inputs.state.members.voters if each.detected.state is State.OFFLINE}
    return offline - working if reports else set()


def most_reach_leader(inputs: CheckInput, finding: Finding) -> bool:
    """Return whether there is proof that enough followers reach the leader of an earlier finding again.

    Only then may the page end. A follower that is down, or whose sidecar does not report, proves nothing.
    """
    voters = [member.server.id for member in inputs.state.members.voters]
    if finding.cause is PORT_OF_LEADER:
        reaching = sum(peer == finding.peer or _connects(inputs, peer, finding.peer) for peer in voters)
        return 2 * reaching >= len(voters)
    return 2 * sum(peer == finding.peer or _forwards(inputs, peer) for peer in voters) > len(voters)


def _connects(inputs: CheckInput, follower: str, leader: str) -> bool:
    """Return whether a follower's sidecar can connect to the leader's Raft port."""
    if follower == inputs.state.node.id:
        member = inputs.state.members[leader]
        return (
            not member.never_connected and member.unconnected_for(inputs.state.thresholds, inputs.now) is None
        )
    received = inputs.voter_input.credible.get(follower)
    contact = received.members.get(leader) if received else None
    return contact is not None and not contact.never_connected and contact.unconnected is None


def _forwards(inputs: CheckInput, follower: str) -> bool:
    """Return whether a follower's sidecar has had time to test the forwarding, and reports no failure."""
    if follower == inputs.state.node.id:
        has_tested = inputs.status is not None and inputs.now - inputs.state.started_at >= _FIRST_TEST
    elif received := inputs.voter_input.credible.get(follower):
        has_tested = bool(received.leader) and (received.assessment.uptime or _FIRST_TEST) >= _FIRST_TEST
    else:
        return False
    was_away = follower in inputs.absent or inputs.state.members[follower].failed_since(
        inputs.now - _FIRST_TEST
    )
    return has_tested and not was_away and (follower, Sign.REQUESTS_FAIL) not in inputs.signs


def _works(inputs: CheckInput, leader: str) -> bool:
    """Return whether the leader works, so that failed requests must be a fault of the forwarding.

    The leader must be online and count for a majority. Its own sidecar must not report
    ``leader_unresponsive`` with a cause other than the forwarding.
    """
    voter, received = inputs.voters.get(leader), inputs.voter_input.credible.get(leader)
    if voter is None or not voter.takes_part or leader in inputs.failing:
        return False
    if received is None or (key := ("leader_unresponsive", leader)) not in received.report.checks:
        return True
    return any((*key, cause.name) in received.report.causes for cause in (NOT_FORWARDED, NOT_IN_GOSSIP))


def _with_known_cause(inputs: CheckInput) -> Iterator[Finding]:
    """Yield the members that others can't connect to.

    The evidence is a loopback address in the Raft configuration, a failed probe, or another observation, such
    as a failed DNS lookup.
    """
    state = inputs.state
    yield from (Finding(peer=peer, cause=LOOPBACK) for peer in sorted(state.identities.at_loopback))
    yield from _failed_connections(inputs)
    for peer, sign in inputs.signs:
        member = state.members.get(peer)
        if sign in _NOT_CONNECTABLE and member and not member.detected.down:
            yield Finding(
                peer,
                extra_wait=_RECONNECT,
                cause=_NOT_CONNECTABLE[sign],
                detail=causes.details(inputs, [peer]),
            )


def can_tell(inputs: CheckInput, finding: Finding) -> bool:
    """Return whether the data source that showed an earlier finding still works.

    If the finding is about gossip or about forwarded requests, that source is the node's API. The node must
    then have sent a status lately. For any other finding, the answer is yes.
    """
    of_server = GOSSIP, CANT_FORWARD, GOSSIP_OF_LEADER, NO_FORWARDING, NOT_FORWARDED, NOT_IN_GOSSIP
    return inputs.status is not None or finding.cause not in of_server


def _failed_connections(inputs: CheckInput) -> Iterator[Finding]:
    """Yield the members that work, although this sidecar can't connect to them."""
    state = inputs.state
    if any(
        participation.may_be_blocked_here(inputs.voter_input, member) for member in inputs.failing.values()
    ):
        yield _one_way(inputs, inputs.leader.id or "")
        return
    for peer, member in state.members.items():
        # The member is online because its heartbeats arrive, but its host has stopped answering the probes.
        # The missing answers matter, because a follower forwards writes to the Raft port of its leader.
        evidence = member.evidence
        if peer in inputs.failing or member is state.own:
            continue
        has_answered_before = evidence.host_at > NEVER
        is_cut = inputs.now - max(evidence.host_at, evidence.armed_at) >= state.thresholds.alone_after
        if has_answered_before and is_cut and evidence.unanswered:
            yield _one_way(inputs, peer)
    # Also report the members that look failed from here, but are known to work. Skip that if this node has no
    # leader: the firewall is then in front of this node, and the other members are not to blame.
    if inputs.leader.exists is not False:
        for peer, member in inputs.failing.items():
            if inputs.is_refuted(peer) or participation.runs_but_refuses(inputs.voter_input, member):
                yield _one_way(inputs, peer)


def _one_way(inputs: CheckInput, peer: str) -> Finding:
    own = inputs.name(inputs.state.node.id or "")
    return Finding(
        peer=peer, cause=causes.observed(inputs, peer) or ONE_WAY, detail=f"Connections from {own} fail."
    )


def unreachable_leader(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding about a working leader if a majority of the voters can't connect to it.

    Voters that are down count toward that majority.
    """
    state, thresholds = inputs.state, inputs.state.thresholds
    leader = inputs.voter_input.any_leader or ""
    if leader not in inputs.voters or not inputs.voters[leader].takes_part:
        return
    reports = state.reports.credible(thresholds, inputs.now)
    if leader in reports and reports[leader].denies_leading:
        # The supposed leader's own sidecar says that it does not lead. This node may hang, and keep naming
        # its last leader.
        return
    contacts = (received.members.get(leader) for received in reports.values())
    own = state.members[leader].unconnected_for(thresholds, inputs.now)
    if own is None and not any(contact and contact.unconnected is not None for contact in contacts):
        # Neither this sidecar nor any recent report shows a failed connection to the leader. The count below
        # also uses older reports, which alone prove nothing.
        return
    recent = {state.node.id, *reports}
    failing = {
        follower: seconds
        for follower, targets in links.failed_connections(inputs.voter_input).items()
        if follower in inputs.voters
        and (follower in recent or not inputs.voters[follower].absence)
        and (seconds := targets.get(leader)) is not None
    }
    down = _down(inputs) if failing.keys() - inputs.absent else set()
    if inputs.quorum is not None and len(failing.keys() | down) >= inputs.quorum.quorum:
        # Wait for a possible failover. If the leader can't open connections either, the followers replace it
        # within this time, and no page is needed.
        wait = max(_UNREACHABLE_AFTER, 4 * thresholds.heartbeat_timeout)
        # Date the finding back to when the connections began to fail, but by half of ``wait`` at most. With a
        # wait of 10 s, the finding must then last for at least 5 s more. The reason is that a reported
        # failure can be out of date: after a partition is repaired, a report can arrive before its sidecar
        # has probed the leader again.
        since = max(inputs.now - min(*failing.values(), wait / 2), state.node.leader_since)
        yield Finding(peer=leader, since=since, raise_after=wait, cause=PORT_OF_LEADER)


def failed_in_gossip(inputs: CheckInput) -> list[str]:
    """Return the members that are online in Raft, but that this node's gossip regards as failed.

    If gossip regards all other members as failed, and there are at least two, the fault is at this node. The
    result is then this node. The result is empty while gossip may still be looking for a member that has just
    returned.
    """
    state, own = inputs.state, inputs.state.own
    if own is None or inputs.status is None or not state.node.opinion.failed_in_gossip:
        return []
    others = {
        peer for peer, member in state.members.items() if member is not own and peer not in inputs.failing
    }
    failed = others.intersection(state.node.opinion.failed_in_gossip)
    involved = (own, *(state.members[peer] for peer in failed))
    if any(
        member.transitions[State.ONLINE] > 1 and inputs.now - member.returned_at < _REJOIN
        for member in involved
    ):
        return []
    return [own.server.id] if len(failed) > 1 and failed == others else sorted(failed)
