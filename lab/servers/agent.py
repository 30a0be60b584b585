"""The common parts of Consul and Nomad servers."""

import base64
import json
import uuid
from abc import abstractmethod
from pathlib import Path
from typing import Any, ClassVar

from lab.servers.server import SNAPSHOT_INTERVAL, SNAPSHOT_THRESHOLD, TRAILING_LOGS, Server, host_of

MANAGEMENT_TOKEN = str(uuid.UUID(int=1))
"""The management token for servers with ACLs."""
GOSSIP_KEY = base64.b64encode(bytes(range(32))).decode()

SHORT_LOG = {
    "raft_trailing_logs": TRAILING_LOGS,
    "raft_snapshot_threshold": SNAPSHOT_THRESHOLD,
    "raft_snapshot_interval": f"{SNAPSHOT_INTERVAL}s",
}


class AgentServer(Server):
    """One server of Consul or Nomad with a JSON configuration file. The example adds a telemetry file."""

    removes_dead_servers = True
    cleanup_settings: ClassVar[dict[bool, dict[str, Any]]] = {
        each: {"CleanupDeadServers": each} for each in (True, False)
    }
    no_promotions: ClassVar[dict[str, Any]] = {"LastContactThreshold": "1us"}
    token_header: ClassVar[str]
    config_flag: ClassVar[str]

    @abstractmethod
    def settings(self) -> dict[str, Any]:
        """Return the content of the configuration file."""

    @abstractmethod
    def expecting(self, servers: int) -> dict[str, Any]:
        """Return the value for ``changed`` with which a new cluster waits for so many servers."""

    def command(self) -> list[str]:
        if self.variant.acl:
            self.headers[self.token_header] = MANAGEMENT_TOKEN
        config = self._write_settings()
        return [
            self.binary(),
            "agent",
            *(f"{self.config_flag}={file}" for file in (config, *self.telemetry())),
        ]

    def _write_settings(self) -> Path:
        config, settings = self.home / f"{self.system}-{self.host}.json", self.settings()
        for key, value in self.changed.items():
            settings[key] = settings.get(key, {}) | value if isinstance(value, dict) else value
        config.write_text(json.dumps(settings, indent=1))
        return config

    def keep_log(self, entries: int) -> None:
        *block, key = self.trailing_logs_setting.split(".")
        self.changed = {block[0]: {key: entries}} if block else {key: entries}
        self._write_settings()
        self.reload()

    def set_autopilot(self, settings: dict[str, Any]) -> dict[str, Any]:
        path = "/v1/operator/autopilot/configuration"
        before = self.call("GET", path)
        self.call("PUT", path, before | settings)
        return {key: before[key] for key in settings}

    def revoke_token(self, token: str) -> None:
        for each in self.call("GET", "/v1/acl/tokens"):
            path = f"/v1/acl/token/{each['AccessorID']}"
            if self.call("GET", path)["SecretID"] == token:
                self.call("DELETE", path)

    def leader(self) -> str | None:
        return host_of(self.ask("/v1/status/leader?stale") or "") or None

    def changing_ids(self) -> dict[str, str]:
        answer = self.ask("/v1/operator/raft/configuration?stale") or {"Servers": []}
        return {host_of(server["Address"]): server["ID"] for server in answer["Servers"]}

    def members(self) -> dict[str, bool]:
        answer = self.ask("/v1/operator/raft/configuration?stale") or {"Servers": []}
        return {host_of(server["Address"]): server["Voter"] for server in answer["Servers"]}
