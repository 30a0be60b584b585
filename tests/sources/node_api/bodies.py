"""Recorded answers of real servers: see ``tests/captures/README.md``."""

import json
from pathlib import Path

SERVERS = Path(__file__).parents[2] / "captures" / "servers"
CONSUL = "consul-1.21.4"
NOMAD = "nomad-2.0.6"
RQLITE = "rqlite-10"


def captured(system, state="healthy-follower"):
    """Return the answers of one server by path. Each call returns new ones, for the caller to change."""
    found = {
        "/" + file.stem.removesuffix("-stale").replace("-", "/"): json.loads(file.read_text())["body"]
        for file in (SERVERS / system / state).iterdir()
    }
    if own := found.get("/v1/agent/self"):  # its gossip has only itself
        found["/v1/agent/members"] = [own["Member"]] if system == CONSUL else {"Members": [own["member"]]}
    return found


def consul_self():
    return captured(CONSUL)["/v1/agent/self"]


def nomad_self():
    return captured(NOMAD)["/v1/agent/self"]


def rqlite_status():
    return captured(RQLITE)["/status"]
