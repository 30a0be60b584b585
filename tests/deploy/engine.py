"""Runs the services of deploy/compose without a container engine, with the installed programs.

Each service gets a simulated host on a ``Network``, a read-only root file system with the mounted volumes,
and the user of the Compose file.
"""

import os
import sys
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Final
from urllib.parse import urlsplit

import requests

from lab.network import NamespaceThread, Network
from lab.programs import find
from raft_exporter.demo.cluster import Process, ProcessGroup
from tests.deploy.stack import ROOT, Service

_SCRIPT: Final = Path(__file__).parent / "root.sh"


class Container:
    """A running service. ``addresses`` are those of all services by name."""

    def __init__(
        self, service: Service, process: Process, inside: NamespaceThread, addresses: Mapping[str, str]
    ) -> None:
        self.service = service
        self.process = process
        self._inside = inside
        self._addresses = addresses

    @property
    def healthy(self) -> bool:
        """Return whether the health check succeeds."""
        (*_, last) = self.service.raw["healthcheck"]["test"]
        return self.ask(last if urlsplit(last).scheme else "http://127.0.0.1:19641/-/healthy") is not None

    def ask(self, url: str) -> Any:
        """Request a URL from the service's own host. Return the JSON response, or None if there is none."""
        parts = urlsplit(url)
        host = self._addresses.get(str(parts.hostname), parts.hostname)
        there = parts._replace(netloc=f"{host}:{parts.port}").geturl()

        def ask() -> Any:
            try:
                with requests.get(there, timeout=2.0) as response:
                    if not response.ok:
                        return None
                    is_json = "json" in response.headers.get("Content-Type", "")
                    return response.json() if is_json else response.text
            except requests.RequestException:
                return None

        return self._inside.run(ask)


class Engine(ProcessGroup):
    """Runs all services while the context is open, each on its own simulated host."""

    def __init__(self, network: Network, services: Sequence[Service], home: Path) -> None:
        self._stack = ExitStack()
        self._home = home
        self._addresses = {service.name: network.address(n) for n, service in enumerate(services, 1)}
        self.containers = {
            service.name: self._container(service, network, n) for n, service in enumerate(services, 1)
        }

    @property
    def processes(self) -> list[Process]:
        return [container.process for container in self.containers.values()]

    def stop(self) -> None:
        with self._stack:
            super().stop()

    def volume(self, name: str) -> Path:
        """Return the directory of a volume."""
        return self._home / "volumes" / name

    def _secret(self, name: str) -> Path:
        """Create the secret as README.md describes."""
        path = self._home / name
        path.write_text("a-secret-of-the-sidecars")
        return path

    def _container(self, service: Service, network: Network, number: int) -> Container:
        root = self._home / service.name
        root.mkdir()
        names = {"localhost": "127.0.0.1"} | self._addresses
        (root / "hosts").write_text("".join(f"{address} {name}\n" for name, address in names.items()))
        (root / "nsswitch.conf").write_text("hosts: files\n")
        mounts = [(root / name, f"/etc/{name}", "ro") for name in ("hosts", "nsswitch.conf")]
        places = {ROOT, *map(Path, (sys.prefix, sys.base_prefix))} - {Path("/usr")}
        mounts += [(path, str(path), "ro") for path in sorted(places)]
        uid, gid = service.user.split(":")
        for mount in service.mounts:
            if mount.path is not None:
                there = mount.path if mount.path.exists() else self._secret(mount.path.name)
                mounts.append((there, str(mount.target), "ro"))
                continue
            path = self.volume(mount.source)
            path.mkdir(parents=True, exist_ok=True)
            os.chown(path, int(uid), int(gid))
            mounts.append((path, str(mount.target), "rw"))
        (root / "mounts").write_text(
            "".join(f"{source} {target} {mode}\n" for source, target, mode in mounts)
        )
        command = [str(_SCRIPT), str(root), uid, gid, *program_of(service), *service.command]
        inside = NamespaceThread(network.namespace(number))
        self._stack.callback(inside.close)
        process = Process(service.name, network.command(number, command), root / "log")
        return Container(service, process, inside, self._addresses)


def program_of(service: Service) -> list[str]:
    """Return the installed program that replaces the image; MissingError if it is not installed."""
    name = service.image.partition(":")[0].rpartition("/")[2]
    return [sys.executable, "-m", "raft_exporter"] if name == "raft-exporter" else [find(name)]
