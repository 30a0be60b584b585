"""OpenBao and Vault servers."""

import json
from collections.abc import Sequence
from typing import Any, ClassVar, Final, Self

from lab.servers.server import SNAPSHOT_INTERVAL, SNAPSHOT_THRESHOLD, TRAILING_LOGS, Server, host_of
from raft_exporter.demo.cluster import until
from raft_exporter.demo.openbao import OpenBaoNode, start_together

AUDIT_LOG: Final = "audit.log"
"""All servers have the same setting. So it is a relative path, and each server has a directory of its own."""
_SEAL_STATUS: Final = "/v1/sys/seal-status"


class OpenBaoServer(Server, OpenBaoNode):
    """An OpenBao node with the default ports and timeouts, and an audit log."""

    system = "openbao"
    program = "bao"
    token_file = "openbao.token"
    api_port = 8200
    raft_port = 8201
    has_audit_log = True
    has_seal = True
    reports_data_dir = False
    reports_raft_stats = False
    requires_client_certificate = False
    election_timeout = 5.0
    no_promotions_after = 240
    no_promotions: ClassVar[dict[str, Any]] = {
        "last_contact_threshold": "1s",
        "server_stabilization_time": f"{no_promotions_after}s",
    }
    """The threshold alone is not enough: the autopilot can happen to look just after each heartbeat."""
    cleanup_settings: ClassVar[dict[bool, dict[str, Any]]] = {
        True: {"cleanup_dead_servers": True, "dead_server_last_contact_threshold": "1m", "min_quorum": 3},
        False: {"cleanup_dead_servers": False},
    }
    has_non_voters = True
    snapshot_save = "/v1/sys/storage/raft/snapshot"
    snapshot_restore = "POST", "/v1/sys/storage/raft/snapshot"

    extra: ClassVar[dict[str, Any]] = {
        "audit": [{"type": "file", "path": "main", "options": {"file_path": AUDIT_LOG}}]
    }
    """Additional settings."""
    seal_settings: ClassVar[dict[str, str]] = {
        "health_check_enabled": "true",
        "health_check_interval": "5s",
        "health_check_interval_unhealthy": "5s",
    }

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._former_ids: set[str] = set()
        if self.variant.getting_started:
            del self.storage["node_id"]
        if self.variant.wal:
            self.storage["raft_wal"] = "true"

    @property
    def raft_id(self) -> str:
        """Its id in the Raft configuration. By default, that is a UUID, and empty until the first start."""
        file = self.data / "node-id"
        return self.storage.get("node_id") or (file.read_text().strip() if file.exists() else "")

    def wipe(self) -> None:
        self._former_ids.add(self.raft_id)
        super().wipe()

    @classmethod
    def start_all(cls, servers: Sequence[Self]) -> None:
        start_together(servers)

    def start(self) -> None:
        self.settings |= self.extra
        listener = {"address": f"{self.api_host}:{self.api_port}", "cluster_address": self.address}
        others = [f"{self.scheme}://{host}:{self.api_port}" for host in self.hosts if host != self.host]
        if self.tls is None:
            self.settings["listener"] = [{"tcp": listener | {"tls_disable": True}}]
            self.storage["retry_join"] = [{"leader_api_addr": url} for url in others]
        else:
            files = {"tls_cert_file": self.tls.cert_file, "tls_key_file": self.tls.key_file}
            metrics = {"telemetry": {"unauthenticated_metrics_access": True}} if self.variant.scraped else {}
            self.settings["listener"] = [{"tcp": listener | files | metrics}]
            self.storage |= {
                "retry_join": [
                    {"leader_api_addr": url, "leader_ca_cert_file": self.tls.ca_file} for url in others
                ],
                "trailing_logs": TRAILING_LOGS,
                "snapshot_threshold": SNAPSHOT_THRESHOLD,
                "snapshot_interval": f"{SNAPSHOT_INTERVAL}s",
            }
        if not others:
            del self.storage["retry_join"]
        super().start()

    def use_transit(self, settings: dict[str, str]) -> None:
        self.settings["seal"] = [{"transit": settings | self.seal_settings}]

    def initialize(self) -> tuple[str, str]:
        if not self.variant.auto_unseal:
            return super().initialize()
        made = self.call("PUT", "/v1/sys/init", {"recovery_shares": 1, "recovery_threshold": 1}, 60.0)
        return "", made["root_token"]

    def is_unsealed(self) -> bool:
        return (self.ask(_SEAL_STATUS) or {}).get("sealed") is False

    def unseal(self) -> None:
        if self.variant.auto_unseal:
            until(f"{self.id} unseals itself", self.is_unsealed, 60.0)
        else:
            super().unseal()

    def join(self, member: Self) -> None:
        self.unseal_key, self.headers = member.unseal_key, dict(member.headers)
        self.restart()

    def has_given_up(self) -> bool:
        """A new Vault server does that if it replays an old configuration for too long."""
        return self.status("GET", "/v1/sys/health") == 530

    def forget(self, server: Self) -> None:
        for raft_id in sorted({server.raft_id, *server._former_ids} - {""}):
            self.call("POST", "/v1/sys/storage/raft/remove-peer", {"server_id": raft_id})

    def command(self) -> list[str]:
        telemetry = [f"-config={file}" for file in self.telemetry()]
        return ["env", "--chdir", str(self.audit_disk.path), *super().command(), *telemetry]

    def leader(self) -> str | None:
        return next((host_of(each["address"]) for each in self.servers() if each["leader"]), None)

    def members(self) -> dict[str, bool]:
        return {host_of(each["address"]): each["voter"] for each in self.servers()}

    def write_request(self, value: str, key: str = "value") -> tuple[str, str, object]:
        return "PUT", f"/v1/cubbyhole/{key}", {"value": value}

    def read(self, key: str) -> str | None:
        found = self._get(f"/v1/cubbyhole/{key}")
        return found["data"]["value"] if found else None

    def applied_index(self) -> int:
        return int(self.call("GET", "/v1/sys/leader", timeout=5.0).get("raft_applied_index", 0))

    def transfer_leadership(self, to: Server) -> None:
        self.call("PUT", "/v1/sys/step-down")

    def set_autopilot(self, settings: dict[str, Any]) -> dict[str, Any]:
        path = "/v1/sys/storage/raft/autopilot/configuration"
        before = self.call("GET", path)["data"]
        self.call("POST", path, settings)
        return {key: before[key] for key in settings}

    def revoke_token(self, token: str) -> None:
        self.call("POST", "/v1/auth/token/revoke", {"token": token})

    def leave(self, leader: Self) -> None:
        leader.forget(self)
        self.stop()
        self.wipe()

    def make_token(self, lifetime: int = 86_400) -> str:
        return self.token(self.policy(), explicit_max_ttl=f"{lifetime}s")


class VaultServer(OpenBaoServer):
    """A Vault server differs in the program, in its audit log, and in one setting."""

    system = "vault"
    program = "vault"
    token_file = "vault.token"
    extra: ClassVar[dict[str, Any]] = {"disable_mlock": True}
    seal_settings: ClassVar[dict[str, str]] = {}
    can_stay_active = True
    has_non_voters = False
    trailing_logs_setting = "trailing_logs"

    def keep_log(self, entries: int) -> None:
        self.storage["trailing_logs"] = entries
        self._config.write_text(json.dumps(self.settings))
        self.reload()

    def unseal(self) -> None:
        """Give the key once. A server that gets it twice while it joins does not notice a lost leadership."""
        if self.is_impatient or self.variant.auto_unseal:
            super().unseal()
            return
        key = {"key": self.unseal_key}
        until(f"{self.id} takes its key", lambda: self.status("PUT", "/v1/sys/unseal", 30.0, json=key) == 200)
        until(f"{self.id} is unsealed", self.is_unsealed, 60.0)

    def bootstrap(self) -> None:
        self.call("PUT", "/v1/sys/audit/main", {"type": "file", "options": {"file_path": AUDIT_LOG}})
