"""rqlite servers."""

import json
from base64 import b64encode
from typing import Any, Final

import requests

from lab.servers.server import SNAPSHOT_INTERVAL, SNAPSHOT_THRESHOLD, Server, host_of

_OPERATOR: Final = ("operator", "secret")


class RqliteServer(Server):
    """One rqlite server."""

    system = "rqlite"
    program = "rqlited"
    token_file = "rqlite.user"
    api_port = 4001
    raft_port = 4002
    tokens_expire = False
    has_write_probe = False
    has_long_elections = False
    runs_sql = True
    reloads_authorities = False
    snapshot_save = "/db/backup"
    snapshot_restore = "POST", "/db/load"

    def command(self) -> list[str]:
        joins = ",".join(f"{host}:{self.raft_port}" for host in self.hosts)
        return [
            *(self.binary(), "-http-addr", f"{self.api_host}:{self.api_port}"),
            *("-http-adv-addr", f"{self.host}:{self.api_port}"),
            *("-raft-addr", f"{self.host}:{self.raft_port}"),
            *(("-bootstrap-expect", str(self.variant.voters), "-join", joins) if len(self.hosts) > 1 else ()),
            *(self._users() if self.variant.acl else ()),
            *self._secured_flags(),
            str(self.data),
        ]

    def leader(self) -> str | None:
        return host_of(self._store().get("leader", {}).get("addr", "")) or None

    def members(self) -> dict[str, bool]:
        nodes = self._store().get("nodes") or ()
        return {host_of(node["addr"]): node["suffrage"] == "voter" for node in nodes}

    def write_request(self, value: str, key: str = "value") -> tuple[str, str, object]:
        create = "CREATE TABLE IF NOT EXISTS written (key TEXT PRIMARY KEY, value TEXT)"
        statements = [create, ["REPLACE INTO written VALUES (?, ?)", key, value]]
        return "POST", "/db/execute", statements

    def acknowledged(self, response: requests.Response) -> bool:
        """The status is also 200 if a statement fails."""
        return super().acknowledged(response) and '"error"' not in response.text

    def read(self, key: str) -> str | None:
        query = [["SELECT value FROM written WHERE key = ?", key]]
        (result,) = self.call("POST", "/db/query?level=strong", query)["results"]
        return result["values"][0][0] if "values" in result else None

    def applied_index(self) -> int:
        return int(self.call("GET", "/status?key=store", timeout=5.0)["raft"]["applied_index"])

    def transfer_leadership(self, to: Server) -> None:
        self.call("POST", "/leader")

    def reload(self) -> None:
        """Do nothing: rqlite reads a changed certificate by itself."""

    def leave(self, leader: Server) -> None:
        leader.call("DELETE", "/remove", {"id": f"{self.host}:{self.raft_port}"})
        self.stop()
        self.wipe()

    def make_token(self, lifetime: int = 86_400) -> str:
        (user,) = json.loads(self.example("auth.json"))
        return f"{user['username']}:{user['password']}"

    def _secured_flags(self) -> list[str]:
        if self.tls is None:
            return []
        flags = ["-raft-snap", str(SNAPSHOT_THRESHOLD), "-raft-snap-int", f"{SNAPSHOT_INTERVAL}s"]
        for port in ("-http", "-node"):
            flags += [f"{port}-cert", self.tls.cert_file, f"{port}-key", self.tls.key_file]
            flags += [f"{port}-ca-cert", self.tls.ca_file, f"{port}-verify-client"]
        return [*flags, "-raft-log-level", "INFO"]

    def _users(self) -> list[str]:
        """Write the user file: the example's user, an operator, and permission to join for members."""
        name, password = _OPERATOR
        self.headers["Authorization"] = f"Basic {b64encode(f'{name}:{password}'.encode()).decode()}"
        users = json.loads(self.example("auth.json"))
        users += [
            {"username": name, "password": password, "perms": ["all"]},
            {"username": "*", "perms": ["join"]},
        ]
        path = self.home / f"users-{self.host}.json"
        path.write_text(json.dumps(users))
        return ["-auth", str(path)]

    def _store(self) -> dict[str, Any]:
        return self.ask("/status?key=store") or {}
