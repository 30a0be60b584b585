"""Operations on an OpenBao server that the demo does not need."""

from __future__ import annotations

from raft_exporter.demo.openbao import OpenBaoNode


def seal_server(server: OpenBaoNode) -> None:
    """Seal a server. It stops Raft, but its process continues."""
    server.call("PUT", "/v1/sys/seal")


def remove_peer(leader: OpenBaoNode, server: OpenBaoNode) -> None:
    """Remove a server from the Raft configuration."""
    leader.call("POST", "/v1/sys/storage/raft/remove-peer", {"server_id": server.id})
