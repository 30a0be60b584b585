"""Consul servers."""

import base64
import json
import re
import subprocess
from functools import cache
from typing import Any, ClassVar

from msgspec.structs import asdict

from lab.servers.agent import GOSSIP_KEY, MANAGEMENT_TOKEN, SHORT_LOG, AgentServer
from lab.servers.server import Server


@cache
def _has_wal(program: str) -> bool:
    """Consul refuses the key ``raft_logstore`` before version 1.15."""
    output = subprocess.run([program, "version"], capture_output=True, text=True, check=True).stdout
    major, minor = re.findall(r"\d+", output)[:2]
    return (int(major), int(minor)) >= (1, 15)


class ConsulServer(AgentServer):
    """One Consul server."""

    system = "consul"
    program = "consul"
    token_file = "consul.token"
    api_port = 8500
    raft_port = 8300
    token_header = "X-Consul-Token"
    config_flag = "-config-file"
    tls_name = "server.dc1.consul"
    election_timeout = 5.0
    gossip_port = 8301
    trailing_logs_setting = "raft_trailing_logs"
    alone: ClassVar[dict[str, Any]] = {"bootstrap_expect": 1}
    snapshot_save = "/v1/snapshot"
    snapshot_restore = "PUT", "/v1/snapshot"

    def settings(self) -> dict[str, Any]:
        tokens = {"initial_management": MANAGEMENT_TOKEN, "agent": MANAGEMENT_TOKEN}
        return {
            "server": True,
            "bootstrap_expect": self.variant.voters,
            "node_name": self.id,
            "data_dir": str(self.data),
            "bind_addr": self.host,
            "client_addr": self.api_host,
            "retry_join": list(self.hosts),
            "retry_interval": "1s",
            "disable_update_check": True,
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens} if self.variant.acl else {},
        } | self._secured_settings()

    def expecting(self, servers: int) -> dict[str, Any]:
        return {"bootstrap_expect": servers}

    def _secured_settings(self) -> dict[str, Any]:
        if self.tls is None:
            return {}
        defaults = asdict(self.tls) | {"verify_incoming": True, "verify_outgoing": True}
        # With a large segment, the leader still sends entries that it has deleted.
        small_segments = {"raft_logstore": {"wal": {"segment_size_mb": 1}}} if _has_wal(self.binary()) else {}
        return SHORT_LOG | {
            **small_segments,
            "encrypt": GOSSIP_KEY,
            "ports": {"http": -1, "https": self.api_port},
            "tls": {"defaults": defaults, "internal_rpc": {"verify_server_hostname": True}},
        }

    def write_request(self, value: str, key: str = "value") -> tuple[str, str, object]:
        return "PUT", f"/v1/kv/{key}", value

    def read(self, key: str) -> str | None:
        found = self._get(f"/v1/kv/{key}?consistent")
        return json.loads(base64.b64decode(found[0]["Value"])) if found else None

    def applied_index(self) -> int:
        return int(self.call("GET", "/v1/agent/self", timeout=5.0)["Stats"]["raft"]["applied_index"])

    def transfer_leadership(self, to: Server) -> None:
        self.call("POST", f"/v1/operator/raft/transfer-leader?id={(to.data / 'node-id').read_text()}")

    def leave(self, leader: Server) -> None:
        self.call("PUT", "/v1/agent/leave")
        self.wait()

    def make_token(self, lifetime: int = 86_400) -> str:
        known = (
            each["ID"] for each in self.call("GET", "/v1/acl/policies") if each["Name"] == "raft-exporter"
        )
        path = f"/v1/acl/policy/{next(known, '')}".rstrip("/")
        self.call("PUT", path, {"Name": "raft-exporter", "Rules": self.policy()})
        body = {"Policies": [{"Name": "raft-exporter"}], "ExpirationTTL": f"{lifetime}s"}
        token = self.call("PUT", "/v1/acl/token", body)
        return str(token["SecretID"])


class OldestConsulServer(ConsulServer):
    """Consul 1.7 has other keys for TLS and tokens, and can't change the length of its log while it runs."""

    lacks_pre_vote = True
    samples_main_loop = False
    trailing_logs_setting = ""

    def settings(self) -> dict[str, Any]:
        settings = super().settings()
        if tokens := settings["acl"].get("tokens"):
            tokens["master"] = tokens.pop("initial_management")
        for block in settings.pop("tls", {}).values():
            settings |= block
        return settings
