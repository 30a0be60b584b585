"""Keeps the list of members in line with the node's id and its Raft configuration."""

from raft_exporter.cluster.addresses import differ
from raft_exporter.cluster.evidence import (
    Configuration,
    NodeIdentity,
    Server,
)
from raft_exporter.cluster.knowledge import Knowledge
from raft_exporter.cluster.mutes import Mutes
from raft_exporter.cluster.roster import Roster
from raft_exporter.cluster.states import NEVER
from raft_exporter.cluster.thresholds import Thresholds


def take_identity(state: Knowledge, identity: NodeIdentity, now: float) -> None:
    """Use the node's id and address. A new id may belong to another cluster."""
    node = state.node
    if not identity.id:
        node.address = identity.address
        update_members(state, now)
        return
    if identity.id != node.id:
        if node.id is not None:
            state.members.forget_restored(now)
            state.mutes, state.roster = Mutes(), Roster(state.roster.configured, has_new_id=True)
            state.is_of_former_id = True
        elif state.configuration is None and node.address != identity.id:
            # Until now, the node was listed by its address. Dropping that entry is not a removal.
            state.members.pop(node.address, None)
        state.reachable_since = NEVER
        node.address, state.remaining_members, state.departed = "", None, set()
    node.id = identity.id
    node.address = identity.address or node.address  # some sources know only the id
    node.introduced_at = now
    if identity.heartbeat_timeout is not None:
        state.reported_heartbeat_timeout = identity.heartbeat_timeout
        state.thresholds = Thresholds.of(identity.heartbeat_timeout, state.thresholds.policy)
    update_members(state, now)


def take_configuration(state: Knowledge, configuration: Configuration, now: float) -> None:
    """Use the Raft configuration that the node reports."""
    if not configuration.servers:
        return  # the node is not bootstrapped yet
    node = state.node
    # A node without a leader may have restarted, and its log can have an older configuration than the one
    # that this sidecar knows. So the reported configuration is held until the node has a leader.
    state.held_configuration = configuration if state.configuration and state.lacks_leader(now) else None
    if state.held_configuration is not None:
        return
    previous, state.configuration, state.departed = state.configuration, configuration, set()
    state.is_of_former_id = False
    # The new configuration can list this node's id with a different address, while the node still runs at
    # its old one. In that case, record the old address in left_address.
    was_here = state.own is not None and node.opinion.address in {
        state.own.server.address,
        node.left_address,
    }
    new = next((server.address for server in configuration.servers if server.id == node.id), "")
    node.left_address = node.opinion.address if was_here and differ(new, node.opinion.address) else ""
    if previous is None or configuration.servers != previous.servers:
        # The servers in the configuration have changed. An isolated node normally has to reach a majority
        # for a while before its isolation ends. If it reaches a majority of the new voters, skip that
        # wait: the cause is the new configuration, and not a network that may fail again.
        state.reachable_since = NEVER
    update_members(state, now, grace=None if previous is None else state.thresholds.join_grace)


def trust_own_configuration(state: Knowledge, at: float) -> None:
    """Forget the removals of members that this sidecar has concluded from other sidecars' reports.

    Call this when the node has a leader. The node's own Raft configuration is then up to date.
    """
    state.remaining_members, state.node.had_leader_at = None, at
    if state.departed and state.configuration is not None:
        state.departed = set()
        update_members(state, at)


def drop_departed(state: Knowledge, peers: set[str], now: float) -> None:
    """Treat these voters as removed, unless the sidecar's own settings list the members."""
    if peers and (state.configuration is not None or not state.static):
        state.departed |= peers
        state.roster.vacate(peers)
        update_members(state, now)


def update_members(state: Knowledge, now: float, grace: float | None = None) -> None:
    """Update the members from the Raft configuration, else the static members, else the stored ones.

    ``grace`` is the time that a new member has to start, as in :meth:`Members.change`.
    """
    configured: set[str] = set()
    left: set[str] = set()
    if state.configuration is not None:
        if state.configuration.needs_leader:
            # A member that is removed on purpose can look as if it had failed first. ``left`` collects
            # the members for which that is possible, so that their removal does not count as a failure.
            #
            # The server reports its Raft configuration only while there is a leader. A leader that
            # removes itself stops at once, and only the next leader reports the removal.
            left = {state.node.leader_before(now - state.thresholds.suspect_after)}
            # A follower stops at once when it is removed, and a busy leader reports the removal seconds
            # later. So a member that failed less than ``join_grace`` ago may have left on purpose too.
            limit = state.thresholds.join_grace
            left |= {peer for peer, member in state.members.items() if member.failed_for(now) < limit}
        servers = state.configuration.servers
        configured = {server.id for server in state.static}
    else:
        servers = state.static or state.members.remembered
        own, address = state.node.id, state.node.address
        if own is not None and all(server.id != own for server in servers):
            servers = (Server(id=own, address=address), *servers)
        elif own is None and address and all(server.address != address for server in servers):
            # The node is listed by its address until a source reports its id.
            servers = (Server(id=address, address=address), *servers)
    servers = tuple(server for server in servers if server.id not in state.departed)
    state.members.change(
        servers, state.node.id, state.thresholds, now, grace=grace, configured=configured, left=left
    )
    state.identities.set_servers(servers, state.static)
