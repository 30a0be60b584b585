"""OpenBao servers."""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from typing import Any, ClassVar, Final

import requests

from raft_exporter.demo.cluster import until
from raft_exporter.demo.openbao import bao
from tests.systems.server import Server, host_of
from tests.systems.variants import ACL_WITH_TOKEN, EXAMPLE, Variant

AUDIT_LOG: Final = "audit.log"
"""All servers have the same setting. So it is a relative path, and each server has a directory of its own."""


class OpenBaoServer(Server):
    """One OpenBao server with integrated storage. Each start also unseals it."""

    system = "openbao"
    network = "127.0.44"
    program = "bao"
    token_file = "openbao.token"
    api_port = 8200
    raft_port = 8201
    has_audit_log = True
    reports_data_dir = False
    raft_port_is_closed = True
    variants: ClassVar[tuple[Variant, ...]] = (ACL_WITH_TOKEN, EXAMPLE)

    extra: ClassVar[dict[str, Any]] = {
        "audit": [{"type": "file", "path": "main", "options": {"file_path": AUDIT_LOG}}]
    }
    """Additional settings."""

    def binary(self) -> str:
        """Return the path of the program."""
        return str(bao())

    def command(self) -> list[str]:
        api, raft = f"{self.host}:{self.api_port}", f"{self.host}:{self.raft_port}"
        others = [f"http://{host}:{self.api_port}" for host in self.hosts if host != self.host]
        storage = {
            "path": str(self.data),
            "node_id": self.name,
            "retry_join": [{"leader_api_addr": url} for url in others],
        }
        settings = {
            "api_addr": self.url,
            "cluster_addr": f"https://{raft}",
            "listener": [{"tcp": {"address": api, "cluster_address": raft, "tls_disable": True}}],
            "storage": {"raft": storage},
        } | self.extra
        config = self.home / f"openbao-{self.host}.json"
        config.write_text(json.dumps(settings))
        return [
            *("env", "--chdir", str(self.audit_disk.path)),
            *(self.binary(), "server"),
            *(f"-config={file}" for file in (config, *self.telemetry())),
        ]

    def start(self) -> None:
        """Start and unseal the server. The first server also initializes the cluster."""
        self.data.mkdir(exist_ok=True)
        super().start()
        until(f"{self.name} answers", lambda: self.ask("/v1/sys/seal-status") is not None)
        if not self._keys.exists():
            shares = {"secret_shares": 1, "secret_threshold": 1}
            self._keys.write_text(json.dumps(self.send("PUT", "/v1/sys/init", shares)))
        keys = json.loads(self._keys.read_text())
        self.headers["X-Vault-Token"] = keys["root_token"]
        until(f"{self.name} is unsealed", lambda: self._unseal(keys["keys_base64"][0]))

    def leader(self) -> str | None:
        return next((host_of(each["address"]) for each in self._servers() if each["leader"]), None)

    def members(self) -> dict[str, bool]:
        return {host_of(each["address"]): each["voter"] for each in self._servers()}

    def write_request(self, value: str) -> tuple[str, str, object]:
        return "PUT", "/v1/cubbyhole/value", {"value": value}

    def leave(self, leader: Server) -> None:
        leader.send("POST", "/v1/sys/storage/raft/remove-peer", {"server_id": self.name})
        self.stop()
        shutil.rmtree(self.data)

    def make_token(self, lifetime: int = 86_400) -> str:
        self.send("PUT", "/v1/sys/policies/acl/raft-exporter", {"policy": self.example("policy.hcl")})
        body = {"policies": ["raft-exporter"], "no_default_policy": True, "explicit_max_ttl": f"{lifetime}s"}
        return str(self.send("POST", "/v1/auth/token/create-orphan", body)["auth"]["client_token"])

    @property
    def _keys(self) -> Path:
        return self.home / "keys.json"

    def _unseal(self, key: str) -> bool:
        try:
            response = requests.put(f"{self.url}/v1/sys/unseal", json={"key": key}, timeout=15)
        except requests.RequestException:
            return False
        return response.ok and response.json()["sealed"] is False

    def _servers(self) -> list[dict[str, Any]]:
        answer = self.ask("/v1/sys/storage/raft/configuration")
        return answer["data"]["config"]["servers"] if answer else []
