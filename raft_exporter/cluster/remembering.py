"""Creates what the database keeps of the cluster state, and restores it after a restart."""

from msgspec.structs import replace

from raft_exporter.cluster.evidence import MembersNamed
from raft_exporter.cluster.knowledge import Knowledge
from raft_exporter.cluster.member import age
from raft_exporter.cluster.member_list import drop_departed, update_members
from raft_exporter.cluster.saved_state import MAX_AGE, Memory


def remember(state: Knowledge, now: float) -> Memory:
    """Return what is stored for the next start of the sidecar."""
    members = tuple(
        replace(
            member.remember(state.thresholds, now),
            mutes=state.mutes.remember(peer, now),
            leaderless_for=age(state.node.had_leader_at, now) if member is state.own else None,
        )
        for peer, member in state.members.items()
    )
    return Memory(node=state.node.id, members=members)


def restore(state: Knowledge, memory: Memory, age: float, now: float) -> bool:
    """Restore the state that was stored ``age`` seconds ago, and return whether it was used.

    A state that is older than an hour, from the future, or from another node is ignored. A member is
    restored only if it still has the same address. Until a source reports the members, the stored ones
    apply.
    """
    if not 0 <= age <= MAX_AGE or state.node.id not in {None, memory.node}:
        return False
    state.members.restore(memory, age, now)
    state.mutes.restore((mute for member in memory.members for mute in member.mutes), now - age)
    if state.node.id is None:
        state.node.id = memory.node
        for server in state.members.remembered:
            if server.id == memory.node:
                state.node.address = server.address
    for stored in memory.members:
        if stored.leaderless_for is not None:
            state.node.had_leader_at = max(state.node.had_leader_at, now - age - stored.leaderless_for)
    update_members(state, now)
    # The stored members include voters that were removed while offline. The roster lists them as having
    # left, so they are marked as removed again.
    if state.configuration is None:
        drop_departed(state, state.other_voters & state.roster.vacancies.keys(), now)
    return True


def take_introduction(state: Knowledge, introduction: MembersNamed, now: float) -> None:
    """Use another sidecar's members in place of the stored ones, which this sidecar lacks.

    Without a leader, Vault names neither its id nor the members. A sidecar that starts without its database
    during an outage could otherwise fetch no report, and so not get its past from the others.
    """
    if state.node.id is None and not state.knows_members:
        restore(state, Memory.of_servers(introduction.node, introduction.servers), 0.0, now)
