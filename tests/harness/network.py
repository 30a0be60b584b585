"""Simulated hosts: network namespaces on one ``switch``, without access to the network of this machine."""

from __future__ import annotations

import ctypes
import itertools
import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path
from types import TracebackType
from typing import BinaryIO, Final, ParamSpec, Self, TypeVar

from raft_exporter.demo.cluster import Process, until
from tests.harness import switch
from tests.harness.switch import Delay, Loss

_P = ParamSpec("_P")
_T = TypeVar("_T")
_CLONE_NEWNET: Final = 0x40000000
_NUMBERS: Final = itertools.count(1)


def enter(namespace: str) -> None:
    """Move the calling thread into a network namespace. OSError without the permission."""
    with open(f"/run/netns/{namespace}", "rb") as file:
        _set_namespace(file)


@contextmanager
def inside(namespace: str) -> Iterator[None]:
    """Move the calling thread into a network namespace, and back at the end. Its new children stay there."""
    with open("/proc/thread-self/ns/net", "rb") as before:
        enter(namespace)
        try:
            yield
        finally:
            _set_namespace(before)


def _set_namespace(file: BinaryIO) -> None:
    if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), _CLONE_NEWNET):
        error = ctypes.get_errno()
        raise OSError(error, os.strerror(error), file.name)


class NamespaceThread:
    """Runs functions in a thread in a network namespace, with the loopback interface of that host."""

    def __init__(self, namespace: str) -> None:
        self._thread = ThreadPoolExecutor(1, initializer=enter, initargs=(namespace,))

    def run(self, call: Callable[_P, _T], *args: _P.args, **kwargs: _P.kwargs) -> _T:
        """Call a function in the namespace, and return its result."""
        return self._thread.submit(call, *args, **kwargs).result()

    def close(self) -> None:
        self._thread.shutdown()


class Network:
    """Runs ``count`` hosts, numbered from 1. A link is a (source, target) pair, so it has one direction."""

    def __init__(self, ip: str, count: int, home: Path, seed: int) -> None:
        self._ip = ip
        self._hosts = list(range(1, count + 1))
        self._name = f"rxc{os.getpid()}-{next(_NUMBERS)}"
        self._switch_namespace = f"{self._name}-switch"
        self._control = home / "switch.sock"
        self._loss: Loss = {}
        ports = [self._port(host) for host in self._hosts]
        script = [sys.executable, switch.__file__, str(self._control), str(seed), *ports]
        command = self._command(self._switch_namespace, script)
        self._switch = Process("switch", command, home / "switch.log")

    def __enter__(self) -> Self:
        try:
            self._make()
        except BaseException:
            self._remove()
            raise
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._remove()

    def namespace(self, host: int) -> str:
        """Return the name of the host's network namespace."""
        return f"{self._name}-{host}"

    @staticmethod
    def address(host: int) -> str:
        """Return the IP address of a host."""
        return f"198.18.0.{host}"

    def command(self, host: int, command: Iterable[str]) -> list[str]:
        """Return the command line that runs ``command`` on a host, in the same process."""
        return self._command(self.namespace(host), command)

    def drop(self, links: Iterable[tuple[int, int]], share: float = 1.0) -> None:
        """Drop this share of the frames on these links. Earlier losses remain. OSError if it fails."""
        self.set_faults(self._loss | dict.fromkeys(links, share), {}, {})

    def heal(self) -> None:
        """End all faults."""
        self.set_faults({}, {}, {})

    def set_faults(self, loss: Loss, delay: Delay, rejected: Mapping[int, int]) -> None:
        """Replace all faults. ``rejected`` is the rejected TCP port by host. OSError if it fails."""
        switch.send_command(self._control, loss, delay, dict(rejected))
        self._loss = loss

    def set_names(self, host: int, *, resolvable: bool) -> None:
        """Let the names of all hosts resolve on a host, or not. Call it before a process starts there."""
        folder = self._name_folder(host)
        folder.mkdir(parents=True, exist_ok=True)
        names = [f"{self.address(each)} {self.host_name(each)}\n" for each in self._hosts]
        # Written in place: ip has mounted the file for the running processes. The name server does not exist.
        (folder / "hosts").write_text("127.0.0.1 localhost\n" + "".join(names if resolvable else []))
        (folder / "resolv.conf").write_text(f"nameserver {self.address(254)}\n")

    @staticmethod
    def host_name(host: int) -> str:
        """Return the name of a host for :meth:`set_names`."""
        return f"host{host}.example"

    def links(self) -> list[tuple[int, int]]:
        """Return all links."""
        return [(a, b) for a in self._hosts for b in self._hosts if a != b]

    def links_across(self, side: Collection[int]) -> list[tuple[int, int]]:
        """Return all links, in both directions, between the hosts of one side and the others."""
        return [(a, b) for a, b in self.links() if (a in side) != (b in side)]

    def _make(self) -> None:
        self._run("netns", "add", self._switch_namespace)
        for host in self._hosts:
            self._make_host(host)
        self._switch.start()
        until("the switch listens", lambda: self._control.is_socket() or not self._switch.running)
        self.heal()

    def _make_host(self, host: int) -> None:
        name, port = self.namespace(host), self._port(host)
        link = ("eth0", "type", "veth", "peer", "name")
        mac = (switch.HOSTS_MAC + bytes([host])).hex(":")
        inside = ("-netns", name)
        self._run("netns", "add", name)
        self._run(*inside, "link", "add", *link, port, "netns", self._switch_namespace)
        self._run(*inside, "link", "set", "eth0", "address", mac)
        self._run(*inside, "address", "add", f"{self.address(host)}/24", "dev", "eth0")
        for device in ("lo", "eth0"):
            self._run(*inside, "link", "set", device, "up")
        self._run("-netns", self._switch_namespace, "link", "set", port, "up")

    def _remove(self) -> None:
        self._switch.stop()
        for host in self._hosts:
            shutil.rmtree(self._name_folder(host), ignore_errors=True)
        for name in [*map(self.namespace, self._hosts), self._switch_namespace]:
            with suppress(OSError):
                self._run("netns", "del", name)

    def _name_folder(self, host: int) -> Path:
        """Return the folder whose files ``ip netns exec`` mounts in /etc."""
        return Path("/etc/netns") / self.namespace(host)

    def _port(self, host: int) -> str:
        return f"to{host}"

    def _command(self, namespace: str, command: Iterable[str]) -> list[str]:
        return [self._ip, "netns", "exec", namespace, *command]

    def _run(self, *args: str) -> None:
        result = subprocess.run([self._ip, *args], capture_output=True, text=True, check=False)
        if result.returncode:
            raise OSError(f"ip {' '.join(args)}: {result.stderr.strip()}")
