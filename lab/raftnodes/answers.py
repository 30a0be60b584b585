"""Reads the answers of a running sidecar or raftnode."""

from typing import Any

import requests

from raft_exporter.demo.cluster import DemoNode, SidecarProcess


def member_states(sidecar: SidecarProcess) -> dict[str, str]:
    """Return the state of each member by id, empty if the sidecar does not answer."""
    view = sidecar.view()
    return {member.id: str(member.state) for member in view.members} if view else {}


def metrics_text(sidecar: SidecarProcess) -> str:
    """Return the text of one scrape."""
    response = requests.get(f"{sidecar.url}/metrics", timeout=5)
    response.raise_for_status()
    return response.text


def blocked_at(node: DemoNode, target: str) -> float | None:
    """Return the Unix time at which the last stall of ``target`` blocked a call. None if it has not."""
    state = node.call_url("GET", f"http://{node.fault_address}/fault", None, 5.0)[target]
    return state["blocked_unix_ms"] / 1000 if "blocked_unix_ms" in state else None


def observations_of(node: DemoNode) -> list[dict[str, Any]]:
    """Return all observations of hashicorp/raft on a node, each with ``unix_ms`` and ``kind``."""
    answer = node.ask("/observations")
    return list(answer["events"]) if answer else []
