"""The base class of the servers of all systems."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Sequence
from pathlib import Path
from typing import Any, ClassVar, Final

import requests

from raft_exporter.demo.cluster import Process, SidecarProcess, until
from tests.harness.hosts import SIDECAR_PORT
from tests.systems.disk import Disk, why_no_disks
from tests.systems.firewall import SERVERS_GROUP
from tests.systems.variants import EXAMPLES, VARIANTS, Variant

_TIMEOUT: Final = 1.0
"""The request timeout in seconds."""


class Server(Process, ABC):
    """One server with its own loopback address and the default ports of its system.

    ``hosts`` are the addresses of all servers of the cluster. The class attributes describe the system:

    * ``system``: the folder in ``deploy/examples``
    * ``network``: the first bytes of the servers' addresses, different for each system
    * ``program``: the name of the program on PATH
    * ``token_file``: the name of the token file in the example
    * ``reports_data_dir``: whether the API reports the data directory
    * ``raft_port_is_closed``: whether only members can use the Raft port
    """

    system: ClassVar[str]
    network: ClassVar[str]
    program: ClassVar[str]
    token_file: ClassVar[str]
    api_port: ClassVar[int]
    raft_port: ClassVar[int]
    variants: ClassVar[tuple[Variant, ...]] = VARIANTS
    removes_dead_servers: ClassVar[bool] = False
    tokens_expire: ClassVar[bool] = True
    has_audit_log: ClassVar[bool] = False
    reports_data_dir: ClassVar[bool] = True
    raft_port_is_closed: ClassVar[bool] = False

    def __init__(self, host: str, hosts: Sequence[str], home: Path, variant: Variant) -> None:
        self.host = host
        self.hosts = tuple(hosts)
        self.variant = variant
        self.url = f"http://{host}:{self.api_port}"
        self.home = home
        self.disk = Disk(home / f"disk-{host}", mebibytes=1000)
        self.audit_disk = Disk(home / f"audit-{host}", mebibytes=64)
        self.data = self.disk.path / "data"
        self.store = home / f"store-{host}"
        self.headers: dict[str, str] = {}
        self.name = name_of(host)
        group = ("--regid", SERVERS_GROUP, "--keep-groups")
        # If the tests are killed, the server ends too, and releases its disks.
        ends_with_the_tests = () if why_no_disks() else ("setpriv", "--pdeathsig", "KILL", *group)
        command = [*ends_with_the_tests, *self.command()]
        super().__init__(self.name, command, home / f"{self.program}-{host}.log")

    @abstractmethod
    def command(self) -> list[str]:
        """Write the server's configuration, and return the command line that starts it."""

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
    def write_request(self, value: str) -> tuple[str, str, object]:
        """Return the method, path and body of a request that writes a value to the cluster."""

    @property
    def disks(self) -> Sequence[Disk]:
        """The file systems of the server."""
        return [self.disk, self.audit_disk] if self.has_audit_log else [self.disk]

    def bootstrap(self) -> None:
        """Initialize a new cluster. Most systems do not need this."""

    def wait(self) -> None:
        """Wait until the process has ended."""
        until(f"{self.name} ends", lambda: not self.running)

    def ask(self, path: str) -> Any | None:
        """Return the JSON document at a path, None if the request fails."""
        try:
            response = requests.get(f"{self.url}{path}", headers=self.headers, timeout=_TIMEOUT)
            return response.json() if response.ok else None
        except requests.RequestException:
            return None

    def try_to_send(
        self, method: str, path: str, body: object, timeout: float = _TIMEOUT
    ) -> requests.Response:
        """Send a request and return the response. RequestException if none arrives in time."""
        return requests.request(method, f"{self.url}{path}", headers=self.headers, json=body, timeout=timeout)

    def send(self, method: str, path: str, body: object = None) -> Any:
        """Send a request and return the JSON response. The request must succeed."""
        response = self.try_to_send(method, path, body, timeout=30)
        assert response.ok, f"{self.name}: {method} {path}: {response.status_code} {response.text}"
        return response.json() if response.text.strip() else None

    def sidecar(self, token_file: Path | None) -> SidecarProcess:
        """Return its sidecar, as the documentation starts it."""
        config = self.home / f"raft-exporter-{self.host}.yml"
        example = self.example("raft-exporter.yml") if self.variant.example else ""
        config.write_text(f"{example}cluster: {{expected_voters: {len(self.hosts)}}}\n")
        self.store.mkdir(exist_ok=True)
        flags = ["--config", str(config)]
        if not example:
            flags += ["--node", self.url]
            if token_file is not None:
                flags += ["--node-token-file", str(token_file)]
            if not self.reports_data_dir:
                flags += ["--data-dir", str(self.data)]
        return SidecarProcess(self.name, SIDECAR_PORT, flags, self.home, host=self.host)

    def telemetry(self) -> list[Path]:
        """Write the telemetry settings of the example, and return the file. Other variants have none."""
        if not self.variant.example:
            return []
        path = self.home / f"telemetry-{self.host}.hcl"
        path.write_text(self.example("telemetry.hcl"))
        return [path]

    def example(self, name: str) -> str:
        """Return a file of the system's example with the address and paths of this server."""
        text = (EXAMPLES / self.system / name).read_text()
        return (
            text.replace("127.0.0.1", self.host)
            .replace("/etc/raft-exporter", str(self.home))
            .replace(f"/opt/{self.system}/data", str(self.data))
            .replace("/var/lib/raft-exporter", str(self.store))
        )


def host_of(address: str) -> str:
    """Return the host of HOST:PORT."""
    return address.rpartition(":")[0]


def name_of(host: str) -> str:
    """Return the short name of a server: n1 for 127.0.41.1."""
    return f"n{host.rpartition('.')[2]}"
