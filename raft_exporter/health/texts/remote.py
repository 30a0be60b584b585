"""Detects that this sidecar reaches only the API of its server, as when it runs on a bastion host.

All its probes then fail, and its findings would blame a cluster that works. The same alerts still fire, but
``wording.py`` and ``status.py`` replace their texts with the advice to move the sidecar.
"""

from typing import Final

from raft_exporter.cluster.state import ClusterState

ONLY_API: Final = "The server is on another host, and this sidecar has never reached a Raft port."
MOVE_SIDECAR: Final = (
    "Run the sidecar next to the server, or let it reach the Raft ports. "
    "To look through the API alone, run raft-exporter status --node URL."
)
CANT_JUDGE: Final = f"{ONLY_API} The API reports a leader. {MOVE_SIDECAR}"


def reaches_only_api(state: ClusterState, now: float, *, is_remote: bool) -> bool:
    """Return whether this sidecar reaches its server's API, but nothing else of the cluster.

    That is so if all of this is true:

    - The server runs on another host (``is_remote``).
    - The server is up, and reports a leader.
    - No probe has ever connected to a member, and no other sidecar has ever reported.
    """
    if not (is_remote and state.members and state.node_up(now) and state.node.has_leader):
        return False
    return all(member.was_never_reached for member in state.members.values())
