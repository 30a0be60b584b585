"""The causes for members that work in Raft, although some connections to them fail.

Raft only needs the connections that the leader opens. So replication can work while a firewall blocks the
other direction, the gossip, or the requests that followers forward to the leader.
"""

from typing import Final

from raft_exporter.cluster.states import State
from raft_exporter.health.checks.check import Cause, CheckInput
from raft_exporter.health.inputs.templates import IF_SAFE
from raft_exporter.health.write_sentences import WriteEffect

LOOPBACK: Final = Cause(
    "loopback",
    "Do not restart {member} or change the leader. Check that the other voters work. Then {remove_peer}. "
    f"Stop it {IF_SAFE}, copy its data to a safe place, and let it rejoin empty, with its real address.",
    "{member} has a loopback address in the Raft configuration, so other hosts can't connect to it.",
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
CANT_CONNECT: Final = Cause(
    "cant_connect",
    "On {member}, check the firewall and the routes for outgoing connections to the Raft port.",
    "{member} can't connect to the Raft port of any other server.",
)
LARGE_PACKETS: Final = Cause(
    "large_packets",
    "Test the network between the servers with large packets: ping -M do -s 1472 (the MTU minus 28). If only "
    "small pings work, correct the MTU. Otherwise, run raft-exporter doctor on each server.",
    "Several servers seem hung, and one host may be losing large packets.",
)
"""The cause of a page that ``large_packets.py`` explains. That module has the texts that name the host."""

_REJOIN: Final = 35.0
"""Seconds that gossip gets to find a member again after its return. Gossip retries every 30 s."""


def failed_in_gossip(inputs: CheckInput) -> list[str]:
    """Return the members that are online in Raft, but that this node's gossip regards as failed.

    If gossip regards all other members as failed, and there are at least two, the fault is at this node. The
    result is then this node. The result is empty while gossip may still be looking for a member that has just
    returned. The last opinion of a running node holds while its API is silent.
    """
    state, own = inputs.state, inputs.state.own
    if own is None or own.server.id in inputs.failing or not state.node.opinion.failed_in_gossip:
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
