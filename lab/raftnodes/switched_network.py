"""Simulated hosts on the ``switch``, which can also delay frames, and drop a share of them by a seed."""

import shutil
import sys
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path

from lab.network import Network
from lab.raftnodes import switch
from lab.raftnodes.switch import Delay, Loss
from raft_exporter.demo.cluster import Process, until


class SwitchedNetwork(Network):
    """``count`` hosts with names. The switch copies each frame in Python, which is too slow for servers."""

    def __init__(self, count: int, home: Path, seed: int) -> None:
        super().__init__(count)
        self._control = home / "switch.sock"
        self._loss: Loss = {}
        ports = [self._port(host) for host in range(1, count + 1)]
        script = [sys.executable, switch.__file__, str(self._control), str(seed), *ports]
        self._switch = Process("switch", self._command(self.outside, script), home / "switch.log")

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
        for _ in range(self._first_hosts):
            self._make_host()
        self._switch.start()
        until("the switch listens", lambda: self._control.is_socket() or not self._switch.running)
        self.heal()

    def _remove(self) -> None:
        self._switch.stop()
        for host in self._hosts:
            shutil.rmtree(self._name_folder(host), ignore_errors=True)
        super()._remove()

    def _name_folder(self, host: int) -> Path:
        """Return the folder whose files ``ip netns exec`` mounts in /etc."""
        return Path("/etc/netns") / self.namespace(host)
