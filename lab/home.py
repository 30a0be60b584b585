"""The directory and the processes of a test."""

import re
from contextlib import ExitStack
from pathlib import Path
from typing import Final, Protocol

from lab.raftnodes.cluster import Cluster, Settings

QUICK: Final = Settings(heartbeat_timeout="500ms", election_timeout="500ms", leader_lease_timeout="250ms")
"""Half the default timeouts, to make the tests faster. Five heartbeats still fit into a timeout."""


class Stoppable(Protocol):
    """A process, a group of processes, or a server in a thread."""

    def start(self) -> object: ...
    def stop(self) -> object: ...


class Home:
    """A directory, and processes that are stopped at the end, in reverse order.

    Run an Alertmanager here before the sidecars that notify it. They log an error if it does not answer.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        self._stack = ExitStack()

    def run[P: Stoppable](self, processes: P) -> P:
        """Start a process, or a group such as a cluster."""
        self._stack.callback(processes.stop)
        processes.start()
        return processes

    def cluster(self, settings: Settings = QUICK, size: int = 3) -> Cluster:
        """Start ``size`` nodes with their sidecars."""
        return self.run(Cluster(self.path, size, settings))

    def nodes(self, settings: Settings = QUICK) -> Cluster:
        """Start the three nodes of a cluster, but not their sidecars. Wait for a leader."""
        cluster = Cluster(self.path, settings=settings)
        self._stack.callback(cluster.stop)
        for node in cluster.nodes.values():
            node.start()
        cluster.leader()
        return cluster

    def close(self) -> None:
        """Stop all processes. Fail if a sidecar has logged an error or a traceback."""
        self._stack.close()
        for log in sorted(self.path.glob("*sidecar*.log")):
            errors = re.findall(r".*(?:level=error|level=critical|Traceback).*", log.read_text())
            assert not errors, f"{log.name}: {errors[:3]}"
