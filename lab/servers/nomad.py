"""Nomad servers."""

import os
import signal
from typing import Any, ClassVar

from msgspec.structs import asdict

from lab.servers.agent import GOSSIP_KEY, MANAGEMENT_TOKEN, SHORT_LOG, AgentServer
from lab.servers.server import Server


class NomadServer(AgentServer):
    """One Nomad server without jobs and Consul."""

    system = "nomad"
    program = "nomad"
    token_file = "nomad.token"
    api_port = 4646
    raft_port = 4647
    token_header = "X-Nomad-Token"
    config_flag = "-config"
    tls_name = "server.global.nomad"
    has_short_lease = True
    has_long_elections = False
    has_regions = True
    gossip_port = 4648
    prometheus_setting = "prometheus_metrics = true"
    trailing_logs_setting = "server.raft_trailing_logs"
    alone: ClassVar[dict[str, Any]] = {"server": {"bootstrap_expect": 1}}
    quick_promotions: ClassVar[dict[str, Any]] = {"ServerStabilizationTime": "1s"}
    other_raft_port: ClassVar[dict[str, Any]] = {"ports": {"rpc": 4657}}
    snapshot_save = "/v1/operator/snapshot"
    snapshot_restore = "PUT", "/v1/operator/snapshot"

    def settings(self) -> dict[str, Any]:
        join = {"retry_join": list(self.hosts), "retry_interval": "1s"}
        server = {"enabled": True, "bootstrap_expect": self.variant.voters, "server_join": join}
        settings = {
            "name": self.id,
            "data_dir": str(self.data),
            "bind_addr": self.host,
            "addresses": {"http": self.api_host},
            "advertise": dict.fromkeys(("http", "rpc", "serf"), self.host),
            "server": server,
            "consul": {"auto_advertise": False, "server_auto_join": False, "client_auto_join": False},
            "leave_on_interrupt": True,
            "disable_update_check": True,
            "acl": {"enabled": self.variant.acl},
        }
        if self.tls is not None:
            server |= SHORT_LOG | {"encrypt": GOSSIP_KEY}
            required = ("http", "rpc", "verify_server_hostname", "verify_https_client")
            settings["tls"] = asdict(self.tls) | dict.fromkeys(required, True)
        return settings

    def expecting(self, servers: int) -> dict[str, Any]:
        return {"server": {"bootstrap_expect": servers}}

    def bootstrap(self) -> None:
        if self.variant.acl:
            self.call("POST", "/v1/acl/bootstrap", {"BootstrapSecret": MANAGEMENT_TOKEN})

    def write_request(self, value: str, key: str = "value") -> tuple[str, str, object]:
        return "PUT", f"/v1/var/{key}", {"Path": key, "Items": {"value": value}}

    def read(self, key: str) -> str | None:
        found = self._get(f"/v1/var/{key}")
        return found["Items"]["value"] if found else None

    def applied_index(self) -> int:
        return int(self.call("GET", "/v1/agent/self", timeout=5.0)["stats"]["raft"]["applied_index"])

    def transfer_leadership(self, to: Server) -> None:
        self.call("PUT", f"/v1/operator/raft/transfer-leadership?address={to.address}")

    def leave(self, leader: Server) -> None:
        os.kill(self.pid, signal.SIGINT)
        self.wait()

    def make_token(self, lifetime: int = 86_400) -> str:
        self.call(
            "POST",
            "/v1/acl/policy/raft-exporter",
            {"Name": "raft-exporter", "Rules": self.policy()},
        )
        body = {"Name": "raft-exporter", "Type": "client", "Policies": ["raft-exporter"]}
        body |= {"ExpirationTTL": f"{lifetime}s"} if self.tokens_expire else {}
        return str(self.call("POST", "/v1/acl/token", body)["SecretID"])


class OldestNomadServer(NomadServer):
    """Nomad 1.3 can't keep a short log. It has no variables, so a namespace holds each value."""

    lacks_pre_vote = True
    has_write_probe = False
    stays_out_after_leave = False
    tokens_expire = False
    trailing_logs_setting = ""

    def settings(self) -> dict[str, Any]:
        settings = super().settings()
        settings["server"] = {key: value for key, value in settings["server"].items() if key not in SHORT_LOG}
        return settings

    def write_request(self, value: str, key: str = "value") -> tuple[str, str, object]:
        return "PUT", f"/v1/namespace/{key}", {"Name": key, "Meta": {"value": value}}

    def read(self, key: str) -> str | None:
        found = self._get(f"/v1/namespace/{key}")
        return found["Meta"]["value"] if found else None
