"""Decides whether a commit refutes a lost quorum.

The sidecars count the voters with new connections, but Raft keeps its open ones. So behind a new firewall,
most voters can seem to be gone while they keep committing. ``verdict.py`` asks this module once, and the
record of writes carries the answer to all texts and views. The answer removes and delays no page, because the
next election would fail.
"""

from typing import Final

from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.history.probed_writes import ProbedWrites
from raft_exporter.health.history.writes import RECENT_COMMIT
from raft_exporter.health.inputs.write_probe import SLOW_AFTER

_ANSWERING: Final = frozenset({State.ONLINE, State.RECOVERING})


def refutes_lost_quorum(state: ClusterState, probes: ProbedWrites, now: float) -> bool:
    """Return whether an entry was lately committed at a time when too few voters were online for a majority.

    A sidecar can learn of a commit after it has noticed a crash that followed. So a voter counts only if it
    left the state ``online`` at least 2 s before the commit. For example, n2 and n3 are offline from 10 s. A
    commit at 11 s proves nothing, and one at 13 s proves a quorum until 28 s.

    The end of a real outage must not look like this. So a voter that answers again is not gone, and the
    probes get 2 s after an election to notice the voters that have returned.
    """
    # Some commit indexes also count the entries that wait for a majority, and a state machine can still be
    # applying old entries. So only both indexes together show a commit.
    at_node = min(state.node.committed_at, state.node.applied_at)
    committed_at = max(at_node, probes.worked[1] if probes.worked else NEVER)
    if now - committed_at >= RECENT_COMMIT or committed_at - state.node.leader_since < SLOW_AFTER:
        return False
    detected = [voter.detected for voter in state.members.voters]
    gone = sum(each.state not in _ANSWERING and each.since + SLOW_AFTER < committed_at for each in detected)
    return gone > 0 and len(detected) - gone < majority(len(detected))
