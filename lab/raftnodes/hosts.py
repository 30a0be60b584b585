"""A simulated host: a raftnode and its sidecar in a network namespace, and the faults that it can have."""

import errno
import subprocess
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any, Final

import requests

from lab import stepped_clock
from lab.faults import throttled
from lab.network import SIDECAR_PORT, NamespaceThread
from lab.raftnodes.cluster import Settings
from lab.raftnodes.fault_kinds import NODES, Kind
from lab.raftnodes.switched_network import SwitchedNetwork
from raft_exporter.demo.cluster import TOKEN, DemoNode, SidecarProcess

RAFT_PORT: Final = 7000
_SLOW_WRITE: Final = 200
_CLOCK_STEP: Final = 600.0
_RUNS, _PAUSES = 0.05, 0.2
"""A slow CPU runs the processes for so many seconds, and then stops them."""


class Host:
    """A host whose sidecar has a small disk, a clock that can be stepped, and the other hosts' names.

    ``timeout`` is HeartbeatTimeout in seconds, and ``config`` the configuration file of the sidecar.
    """

    def __init__(
        self, number: int, network: SwitchedNetwork, home: Path, timeout: float, config: Path
    ) -> None:
        self.number, self.id = number, NODES[number - 1]
        self.namespace = network.namespace(number)
        self._inside = NamespaceThread(self.namespace)
        self._disk, clock = home / f"{self.id}.disk", home / f"{self.id}.clock"
        stepped_clock.step(clock, 0.0)
        names = partial(network.set_names, number)
        names(resolvable=True)
        here = {"host": network.address(number), "before": network.command(number, ())}
        # On disk: a node without its log could vote for a candidate without committed entries.
        # With writes, a node that was down for a few seconds installs a snapshot.
        settings = Settings(
            f"{timeout}s", f"{timeout}s", f"{timeout / 2}s", store="bolt", snapshot_threshold=20
        )
        stream = f"unix:{home / self.id}.sock"
        node_flags = [*settings.node_flags(home / self.id), "-observer", stream, "-bootstrap"]
        flags = ["--config", str(config), "--observer", stream, "--store", str(self._disk / "state.db")]
        for each, name in enumerate(NODES, 1):
            node_flags += ["-peer", f"{name}={network.address(each)}:{RAFT_PORT}"]
            if each != number:
                flags += ["--peer", f"{name}={network.host_name(each)}:{RAFT_PORT}"]
                flags += ["--sidecars", f"{name}=http://{network.host_name(each)}:{SIDECAR_PORT}"]
        node = self.node = DemoNode(self.id, (RAFT_PORT, 8000, 8001), node_flags, home, **here)
        node.request = partial(self._inside.run, requests.request)
        program = ["-m", stepped_clock.__name__, str(clock)]
        sidecar = self.sidecar = SidecarProcess(self.id, SIDECAR_PORT, flags, home, program, **here)
        slow, log = ExitStack(), partial(node.fault, "log")
        step = partial(stepped_clock.step, clock)
        self.actions: dict[Kind, tuple[Callable[[], object], Callable[[], object]]] = {
            Kind.KILL: (node.kill, node.start),
            Kind.POWER_OFF: (lambda: (node.kill(), sidecar.kill()), lambda: (sidecar.start(), node.start())),
            Kind.SIDECAR_KILL: (sidecar.kill, sidecar.start),
            Kind.FREEZE: (node.freeze, node.thaw),
            Kind.SIDECAR_FREEZE: (sidecar.freeze, sidecar.thaw),
            Kind.SLOW_CPU: (
                lambda: slow.enter_context(throttled(node, sidecar, runs=_RUNS, pauses=_PAUSES)),
                slow.close,
            ),
            Kind.SLOW_STORE: (lambda: log("slow", _SLOW_WRITE), lambda: log("release")),
            Kind.HUNG_STORE: (lambda: log("stall"), lambda: log("release")),
            Kind.FULL_DISK: (self._fill_disk, (self._disk / "ballast").unlink),
            Kind.NO_DNS: (lambda: names(resolvable=False), lambda: names(resolvable=True)),
            Kind.CLOCK_STEP: (lambda: step(_CLOCK_STEP), lambda: step(0.0)),
        }
        """How each fault of this host begins and ends."""
        self._disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m", "none", str(self._disk)], check=True)

    def close(self) -> None:
        self._inside.close()
        subprocess.run(["umount", "--lazy", str(self._disk)], check=True)

    def override(self, peer: str, state: str, reason: str = "planned work") -> dict[str, Any] | None:
        """Override a member for an hour with this host's sidecar. Return its answer, None if that fails."""
        return self._change_override("PUT", peer, {"state": state, "reason": reason, "author": "ann"})

    def clear_override(self, peer: str) -> bool:
        """Clear the override of a member. Return False if that fails."""
        return self._change_override("DELETE", f"{peer}?author=ann") is not None

    def _change_override(self, method: str, path: str, body: object = None) -> dict[str, Any] | None:
        url, headers = f"{self.sidecar.url}/api/v1/overrides/{path}", {"Authorization": f"Bearer {TOKEN}"}
        try:
            response = self._inside.run(requests.request, method, url, json=body, headers=headers, timeout=8)
        except requests.RequestException:
            return None
        return response.json() if response.ok else None

    def _fill_disk(self) -> None:
        """Fill the disk of the sidecar."""
        with (self._disk / "ballast").open("wb", buffering=0) as ballast:
            for size in (1 << 16, 1 << 10):
                try:
                    while ballast.write(bytes(size)) == size:
                        pass
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise
