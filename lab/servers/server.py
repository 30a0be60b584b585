"""The base class of the servers of all systems."""

import os
import shutil
import signal
from abc import abstractmethod
from collections.abc import Sequence
from pathlib import Path
from typing import Any, ClassVar, Final, Self

import requests

from lab.certificates import Certificates
from lab.disk import Disk
from lab.faults import SERVERS_GROUP
from lab.programs import ENDS_WITH_PARENT, find, find_installed, find_oldest, with_host_name
from lab.servers import getting_started
from lab.servers.variants import EXAMPLES, Variant
from raft_exporter.demo.cluster import SUCCESS, RaftNode, until
from raft_exporter.runtime.errors import DemoError

TRAILING_LOGS: Final = 300
SNAPSHOT_THRESHOLD: Final = 200
SNAPSHOT_INTERVAL: Final = 5
"""A secured server keeps a short log: after a minute, a follower needs a snapshot, as in a busy cluster."""


class Server(RaftNode):
    """One server with the default ports of its system.

    ``hosts`` are the addresses of all servers of the cluster. ``on_host`` runs a command on its host, if
    it has one of its own. With ``certificates``, it requires TLS. The class attributes describe the system:

    * ``system``: the folder in ``deploy/examples``
    * ``program``: the name of the program
    * ``token_file``: the name of the token file in the example
    * ``reports_data_dir``: whether the API reports the data directory
    * ``reports_raft_stats``: whether the API reports the last index of the log and of the snapshot
    * ``tls_name``: the name that the certificate of a server must have
    * ``election_timeout``: the default of the system, in seconds
    * ``snapshot_save``, ``snapshot_restore``: the path, and the method and path, of these requests
    """

    system: ClassVar[str]
    program: ClassVar[str]
    token_file: ClassVar[str]
    api_port: ClassVar[int]
    raft_port: ClassVar[int]
    removes_dead_servers: ClassVar[bool] = False
    """The default of its autopilot."""
    cleanup_settings: ClassVar[dict[bool, dict[str, Any]]] = {}
    """The settings with which the autopilot removes dead servers, or keeps them."""
    has_non_voters: ClassVar[bool] = False
    samples_main_loop: ClassVar[bool] = True
    """Whether its metrics have the samples that hashicorp/raft 1.3.9 added."""
    stays_out_after_leave: ClassVar[bool] = True
    """A server that has left does not join again by itself when it starts."""
    lacks_pre_vote: ClassVar[bool] = False
    tokens_expire: ClassVar[bool] = True
    has_audit_log: ClassVar[bool] = False
    has_seal: ClassVar[bool] = False
    has_write_probe: ClassVar[bool] = True
    has_long_elections: ClassVar[bool] = True
    """Its followers wait for 5 s or more before they replace a leader that has paused."""
    can_stay_active: ClassVar[bool] = False
    """Whether a leader that joined with ``is_impatient`` stays active after it has lost its leadership."""
    grants_write_probe = True
    """Whether the policy of a variant with the write probe has its permission."""
    is_impatient = False
    """Whether the key is repeated until the server is unsealed, as many scripts do it."""
    reports_data_dir: ClassVar[bool] = True
    reports_raft_stats: ClassVar[bool] = True
    runs_sql: ClassVar[bool] = False
    tls_name: ClassVar[str] = "localhost"
    requires_client_certificate: ClassVar[bool] = True
    reloads_authorities: ClassVar[bool] = True
    election_timeout: ClassVar[float] = 1.0
    no_promotions: ClassVar[dict[str, Any]] = {}
    """Settings with which the autopilot regards no follower as stable. Empty without an autopilot."""
    no_promotions_after: ClassVar[int] = 0
    """Seconds until these work: an autopilot ignores a stabilization time that is longer than it has run."""
    quick_promotions: ClassVar[dict[str, Any]] = {}
    """Settings with which one good health check is enough for a promotion, if the cluster lacks them."""
    has_short_lease: ClassVar[bool] = False
    """A leader steps down if its followers need over a second to answer."""
    has_regions: ClassVar[bool] = False
    gossip_port: ClassVar[int] = 0
    trailing_logs_setting: ClassVar[str] = ""
    prometheus_setting: ClassVar[str] = 'prometheus_retention_time = "60s"'
    alone: ClassVar[dict[str, Any]] = {}
    other_raft_port: ClassVar[dict[str, Any]] = {}
    """Values for ``changed``: it starts a cluster by itself, or has another Raft port."""
    snapshot_save: ClassVar[str]
    snapshot_restore: ClassVar[tuple[str, str]]

    def __init__(
        self,
        host: str,
        hosts: Sequence[str],
        home: Path,
        variant: Variant,
        *,
        on_host: Sequence[str] = (),
        certificates: Certificates | None = None,
    ) -> None:
        self.host, self.on_host = host, on_host
        self.number = int(host.rpartition(".")[2])
        self.local = "127.0.0.1" if on_host else host
        """The address at which its sidecar reaches it."""
        self.namespace = ""
        """The network namespace of its host, if the cluster has created one."""
        self.stands_at = host
        """The host of its address in the Raft configuration."""
        self.hosts = tuple(hosts)
        self.variant = variant
        self.host_name = ""
        """The name of its host from its next start on. By default, all have that of this machine."""
        self.changed: dict[str, Any] = {}
        """The settings that differ from the usual ones at its next start."""
        self.certificates = certificates
        self.tls = self.certificates.issue(host, self.tls_name) if self.certificates else None
        self.disk = Disk(home / f"disk-{host}", mebibytes=4000)
        self.audit_disk = Disk(home / f"audit-{host}", mebibytes=4000)
        self.store = home / f"store-{host}"
        self.token_path = home / (getting_started.TOKEN_FILE if variant.getting_started else self.token_file)
        # A change of the group clears the signal that ends it together with the tests.
        self._before = (
            [*on_host, *ENDS_WITH_PARENT, "--regid", SERVERS_GROUP, "--keep-groups"] if on_host else []
        )
        self.scheme = "https" if certificates else "http"
        self.api_host = "0.0.0.0" if on_host else host
        """The address on which the API listens."""
        address, url = f"{host}:{self.raft_port}", f"{self.scheme}://{host}:{self.api_port}"
        super().__init__(f"n{self.number}", address, url, home, self._before)
        if certificates:
            self.session = self.new_session()
            self.request = self.session.request

    @classmethod
    def start_all(cls, servers: Sequence[Self]) -> None:
        """Start the servers of a new cluster."""
        for server in servers:
            server.start()

    def binary(self) -> str:
        """Return the path of its program; MissingError if there is none."""
        if self.variant.key_files and not self.variant.oldest:
            return find_installed(self.program, "nomad-1.6")
        return (find_oldest if self.variant.oldest else find)(self.program)

    @abstractmethod
    def leader(self) -> str | None:
        """Return the host of the leader that this server reports. None without a leader or a response."""

    @abstractmethod
    def members(self) -> dict[str, bool]:
        """Return the members that this server reports: the host, and whether it is a voter."""

    @abstractmethod
    def leave(self, leader: Server) -> None:
        """Remove the server from the cluster, and stop it."""

    @abstractmethod
    def make_token(self, lifetime: int = 86_400) -> str:
        """Return a new token with the permissions of the system's example. It expires after some seconds."""

    @abstractmethod
    def write_request(self, value: str, key: str = "value") -> tuple[str, str, object]:
        """Return the method, path and body of a request that writes a value to the cluster."""

    @abstractmethod
    def read(self, key: str) -> str | None:
        """Return the value of a key, None if it has none. DemoError if the request fails."""

    @abstractmethod
    def applied_index(self) -> int:
        """Return the index of the last entry that this server has applied. DemoError if the request fails."""

    @abstractmethod
    def transfer_leadership(self, to: Server) -> None:
        """Let this leader step down, in favour of ``to`` if the system allows a choice."""

    def source_flags(self) -> list[str]:
        """Return the flags with which a sidecar without a configuration file finds the server."""
        return ["--node", f"http://{self.local}:{self.api_port}"]

    def revoke_token(self, token: str) -> None:
        """Make a token of :meth:`make_token` invalid, in a system with ``tokens_expire``."""
        raise DemoError(f"{self.system} can't revoke a token")

    def keep_log(self, entries: int) -> None:
        """Let the running server keep so many entries after a snapshot. See ``trailing_logs_setting``."""
        raise DemoError(f"{self.system} can't change that while it runs")

    def set_autopilot(self, settings: dict[str, Any]) -> dict[str, Any]:
        """Change some settings of the autopilot, and return their previous values."""
        raise DemoError(f"{self.system} has no autopilot")

    def acknowledged(self, response: requests.Response) -> bool:
        """Return whether the response to :meth:`write_request` confirms the write."""
        return response.status_code in SUCCESS

    def start(self) -> None:
        """Start the server with its current settings."""
        command = with_host_name(self.host_name, self.command()) if self.host_name else self.command()
        self._command = [*self._before, *command]
        super().start()

    def join(self, member: Self) -> None:
        """Start the server without data, as a new member of the cluster of ``member``."""
        self.restart()

    def forget(self, server: Self) -> None:
        """Prepare the cluster for the return of a server without its data. Most systems do not need this."""

    def changing_ids(self) -> dict[str, str]:
        """Return the id of each member by host, if a server gets a new one when it loses its data."""
        return {}

    def has_given_up(self) -> bool:
        """Return whether the server regards itself as removed, and must join again without its data."""
        return False

    def wipe(self) -> None:
        """Delete the data of the stopped server."""
        shutil.rmtree(self.data)

    def reload(self) -> None:
        """Let the server read its certificates again."""
        os.kill(self.pid, signal.SIGHUP)

    def save_snapshot(self) -> bytes:
        """Return a backup of the cluster; DemoError if the request fails."""
        return self._checked("GET", self.snapshot_save).content

    def restore_snapshot(self, snapshot: bytes) -> None:
        """Replace the data of the cluster with a backup; DemoError if the request fails."""
        self._checked(*self.snapshot_restore, data=snapshot)

    def new_session(self) -> requests.Session:
        """Return a client that keeps its connections open."""
        session = requests.Session()
        session.trust_env = False
        if self.certificates:
            client = self.certificates.client
            session.verify, session.cert = client.ca_file, (client.cert_file, client.key_file)
        return session

    def _checked(self, method: str, path: str, **content: object) -> requests.Response:
        response = self._send(method, self.url + path, 120.0, **content)
        if not response.ok:
            raise DemoError(f"{self.name}: {path}: {response.status_code} {response.text.strip()}")
        return response

    def _get(self, path: str) -> Any | None:
        """Return a JSON document, None if it does not exist. DemoError if the request fails."""
        return None if self.status("GET", path, 30.0) == 404 else self.call("GET", path)

    @property
    def data(self) -> Path:
        """The data directory of the server."""
        return self.disk.path / "data"

    @property
    def disks(self) -> Sequence[Disk]:
        """The file systems of the server."""
        return [self.disk, self.audit_disk] if self.has_audit_log else [self.disk]

    def bootstrap(self) -> None:
        """Initialize a new cluster. Most systems do not need this."""

    def wait(self) -> None:
        """Wait until the process has ended."""
        until(f"{self.name} ends", lambda: not self.running)

    def ask(self, path: str, timeout: float = 1.0) -> Any | None:
        """Wait less than for other nodes: the delay of a report counts from the answer of a server."""
        return super().ask(path, timeout)

    def leads(self, timeout: float = 2.0) -> bool:
        return self.leader() == self.stands_at

    def put(self, key: str, value: str, timeout: float = 2.0) -> bool:
        method, path, body = self.write_request(value, key)
        return self.status(method, path, timeout, json=body) in SUCCESS

    def telemetry(self) -> list[Path]:
        """Write the telemetry settings of the variant, and return the file if it has any."""
        path = self.home / f"telemetry-{self.host}.hcl"
        if self.variant.scraped:
            path.write_text(f"telemetry {{\n  {self.prometheus_setting}\n  disable_hostname = true\n}}\n")
            return [path]
        if not self.variant.telemetry:
            return []
        more = f"  {self.prometheus_setting}\n" if self.variant.prometheus else ""
        path.write_text(self.example("telemetry.hcl").replace("\ntelemetry {\n", f"\ntelemetry {{\n{more}"))
        return [path]

    def policy(self) -> str:
        """Return the policy of the sidecars' token."""
        may_write = self.variant.write_probe and self.grants_write_probe
        return self.example("policy.hcl") + (self.example("policy-write-probe.hcl") if may_write else "")

    def example(self, name: str) -> str:
        """Return a file of the system's example with the address and paths of this server."""
        text = (EXAMPLES / self.system / name).read_text()
        return (
            text.replace("127.0.0.1", self.local)
            .replace("/etc/raft-exporter", str(self.home))
            .replace(f"/opt/{self.system}/data", str(self.data))
            .replace("/var/lib/raft-exporter", str(self.store))
        )


def host_of(address: str) -> str:
    """Return the host of HOST:PORT."""
    return address.rpartition(":")[0]
