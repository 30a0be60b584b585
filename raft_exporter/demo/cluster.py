"""Runs Raft nodes and their sidecars as child processes on loopback addresses."""

import os
import shutil
import signal
import subprocess
import sys
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Mapping, Sequence
from pathlib import Path
from types import TracebackType
from typing import Any, Final, Self

import requests
import yaml

from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import ClientError, DemoError
from raft_exporter.runtime.secret import Secret
from raft_exporter.views.api_types import ClusterView
from raft_exporter.web.client import Credentials, SidecarClient

_HOST: Final = "127.0.0.1"
_SHORTEST_PAUSE: Final = 0.02
_LONGEST_PAUSE: Final = 0.1
_REPOSITORY: Final = Path(__file__).resolve().parents[2]

SUCCESS: Final = range(200, 300)
"""The HTTP status codes of a request that succeeded."""

TOKEN: Final = "token-of-the-demo"  # noqa: S105 - not a secret
"""The operators' token of the demo's sidecars, which authorizes changes such as overrides."""


def find_go() -> str | None:
    """Return the path of the program ``go``, or None if it is not installed."""
    return shutil.which("go") or shutil.which("go", path="/usr/local/go/bin")


def raftnode() -> Path:
    """Return the raftnode binary, and build it if necessary; DemoError without Go or a checkout."""
    built = _REPOSITORY / "build" / "raftnode"
    if built.is_file():
        return built
    source = _REPOSITORY / "observer" / "cmd" / "raftnode"
    go = find_go()
    if go is None or not source.is_dir():
        raise DemoError("raftnode requires Go and a checkout of the repository")
    built.parent.mkdir(exist_ok=True)
    command = [go, "build", "-o", str(built), "."]
    result = subprocess.run(command, cwd=source, capture_output=True, text=True, check=False)
    if result.returncode:
        raise DemoError(f"can't build raftnode: {' '.join(result.stderr.split())}")
    return built


def until[T](what: str, ask: Callable[[], T | None], within: float = 30.0) -> T:
    """Call ``ask`` until it returns a true value, and return that; DemoError after ``within`` seconds.

    The pauses between the calls grow, so that a long wait takes little CPU time from the child processes.
    """
    began = time.monotonic()
    while not (answer := ask()):
        waited = time.monotonic() - began
        if waited > within:
            raise DemoError(f"expected within {within:g} s: {what}")
        time.sleep(min(max(waited / 10, _SHORTEST_PAUSE), _LONGEST_PAUSE))
    return answer


class Process:
    """A child process in its own session. Its output goes to a log file."""

    def __init__(self, name: str, command: Sequence[str], log: Path) -> None:
        self.name = name
        self.log = log
        self.env: dict[str, str] = {}
        """Additional environment variables."""
        self._command = list(command)
        self._child: subprocess.Popen[bytes] | None = None

    @property
    def running(self) -> bool:
        """Whether the process was started and has not ended."""
        return self._child is not None and self._child.poll() is None

    @property
    def pid(self) -> int:
        """The pid; DemoError if the process does not run."""
        if self._child is None or not self.running:
            raise DemoError(f"{self.name} is not running; see {self.log}")
        return self._child.pid

    def start(self) -> None:
        """Start the process and append its output to the log."""
        with self.log.open("ab") as log:
            self._child = subprocess.Popen(
                self._command,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
                env=os.environ | self.env,
            )

    def kill(self) -> None:
        """Send SIGKILL."""
        os.kill(self.pid, signal.SIGKILL)
        self._wait()

    def freeze(self) -> None:
        """Send SIGSTOP. The kernel still accepts connections for the process."""
        os.kill(self.pid, signal.SIGSTOP)

    def thaw(self) -> None:
        """Send SIGCONT."""
        os.kill(self.pid, signal.SIGCONT)

    def stop(self, patience: float = 5.0) -> int | None:
        """Send SIGTERM, and SIGKILL after ``patience`` seconds. Return the exit code, None if not started."""
        if self._child is None:
            return None
        if self.running:
            self.thaw()
            self._child.terminate()
            try:
                self._child.wait(patience)
            except subprocess.TimeoutExpired:
                self._child.kill()
        return self._wait()

    def _wait(self) -> int:
        assert self._child is not None  # noqa: S101 - only called on a started process
        return self._child.wait()


class ProcessGroup(ABC):
    """Processes that run while the context is open."""

    @property
    @abstractmethod
    def processes(self) -> Sequence[Process]:
        """All processes, in the order in which they start."""

    def start(self) -> None:
        """Start all processes."""
        for process in self.processes:
            process.start()

    def stop(self) -> None:
        """Stop all processes."""
        for process in self.processes:
            if process.running:  # thaw all first: a leader can't stop while it waits for a frozen follower
                process.thaw()
        for process in self.processes:
            process.stop()

    def __enter__(self) -> Self:
        try:
            self.start()
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()


class RaftNode(Process, ABC):
    """A process that embeds hashicorp/raft, with its Raft ``address`` and the base ``url`` of its HTTP API.

    ``before`` is a prefix for its command line, for example to run it in a network namespace.
    """

    def __init__(self, node_id: str, address: str, url: str, home: Path, before: Sequence[str] = ()) -> None:
        self.id, self.address, self.url, self.home = node_id, address, url, home
        self.headers: dict[str, str] = {}
        """The headers of each request, such as a token."""
        self.request: Callable[..., requests.Response] = requests.request
        super().__init__(node_id, [*before, *self.command()], home / f"{node_id}.log")

    @abstractmethod
    def command(self) -> list[str]:
        """Return the command line of the node."""

    def restart(self) -> None:
        """Start the node again after it ended."""
        self.start()

    @abstractmethod
    def leads(self, timeout: float = 2.0) -> bool | None:
        """Return whether the node is leader, None if it does not answer."""

    @abstractmethod
    def put(self, key: str, value: str, timeout: float = 2.0) -> bool:
        """Write a key. Return False if the write was not committed in time."""

    def status(self, method: str, path: str, timeout: float = 2.0, **content: object) -> int | None:
        """Send a request, and return its HTTP status. None if the node does not answer."""
        try:
            return self._send(method, self.url + path, timeout, **content).status_code
        except DemoError:
            return None

    def ask(self, path: str, timeout: float = 2.0) -> Any | None:
        """GET a JSON document. Return None if the request fails."""
        try:
            return self.call("GET", path, timeout=timeout)
        except DemoError, requests.JSONDecodeError:
            return None

    def call(self, method: str, path: str, body: object = None, timeout: float = 30.0) -> Any:
        """Send a request with JSON, and return the JSON of the response; DemoError if the request fails."""
        return self.call_url(method, self.url + path, body, timeout)

    def call_url(self, method: str, url: str, body: object, timeout: float) -> Any:
        """Like :meth:`call`, for another port of the node."""
        response = self._send(method, url, timeout, json=body)
        if not response.ok:
            raise DemoError(f"{self.name}: {url}: {response.status_code} {response.text.strip()}")
        return response.json() if response.text.strip() else None

    def _send(self, method: str, url: str, timeout: float, **content: object) -> requests.Response:
        try:
            return self.request(method, url, headers=self.headers, timeout=timeout, **content)
        except requests.RequestException as error:
            raise DemoError(f"{self.name}: {url}: {error}") from error


class SidecarProcess(Process):
    """A sidecar as a child process, which listens on ``host`` and ``port``.

    ``program`` has the arguments with which Python runs raft-exporter. ``before`` is a prefix for the command
    line, for example to run it in a network namespace.
    """

    def __init__(
        self,
        node_id: str,
        port: int,
        flags: Sequence[str],
        home: Path,
        program: Sequence[str] = ("-m", "raft_exporter"),
        *,
        host: str = _HOST,
        before: Sequence[str] = (),
    ) -> None:
        self.host, self.port = host, port
        self.address = f"{host}:{port}"
        self.url = f"http://{self.address}"
        self.client = SidecarClient(self.url, Credentials(token=Secret(TOKEN)))
        command = [*before, sys.executable, *program, "run", "--listen", self.address, *flags]
        super().__init__(f"sidecar of {node_id}", command, home / f"{node_id}.sidecar.log")
        self.env = {"RAFT_EXPORTER_TOKEN": TOKEN}

    def cluster(self) -> ClusterView:
        """Return the cluster state; ClientError if the sidecar does not answer."""
        return self.client.cluster()

    def view(self) -> ClusterView | None:
        """Return the cluster state, None if the sidecar does not answer."""
        try:
            return self.cluster()
        except ClientError:
            return None


class RaftCluster[N: RaftNode](ProcessGroup):
    """Raft nodes, and a sidecar for each. All their files are in the directory ``home``."""

    sidecar_module = "raft_exporter.demo.network"
    """The Python module that runs each sidecar."""

    def __init__(self, home: Path) -> None:
        self.home = home
        self.nodes: dict[str, N] = {}
        self.sidecars: dict[str, SidecarProcess] = {}

    @property
    def processes(self) -> Sequence[Process]:
        """All sidecars and nodes."""
        return [*self.sidecars.values(), *self.nodes.values()]

    @property
    def targets(self) -> list[str]:
        """HOST:PORT of each sidecar, for Prometheus."""
        return [sidecar.address for sidecar in self.sidecars.values()]

    def views(self) -> dict[str, ClusterView | None]:
        """Return the cluster state that each sidecar reports, by node. None if it does not answer."""
        return {each: sidecar.view() for each, sidecar in self.sidecars.items()}

    def cut_file(self, node_id: str) -> Path:
        """Return the file with the addresses that a node and its sidecar can't reach."""
        return self.home / f"{node_id}.cut"

    def cut_off(self, nodes: Collection[RaftNode]) -> None:
        """Cut the connections between each of these nodes and all others. Restore all other connections."""
        for each, node in self.nodes.items():
            unreachable = [
                address
                for other, peer in self.nodes.items()
                if peer is not node and (node in nodes or peer in nodes)
                for address in (peer.address, self.sidecars[other].address)
            ]
            self.cut_file(each).write_text("\n".join(unreachable))
            os.kill(self.sidecars[each].pid, signal.SIGUSR1)

    def leader(self, within: float = 30.0) -> N:
        """Wait until exactly one node leads, and return it."""

        def only_leader() -> N | None:
            leaders = [node for node in self.nodes.values() if node.running and node.leads()]
            return leaders[0] if len(leaders) == 1 else None

        return until("exactly one leader", only_leader, within)

    def followers(self) -> list[N]:
        """Return the running nodes except the leader."""
        leader = self.leader()
        return [node for node in self.nodes.values() if node is not leader and node.running]

    def _add_sidecar(
        self,
        node_id: str,
        urls: Mapping[str, str],
        flags: Sequence[str],
        config: dict[str, Any],
    ) -> None:
        """Add the sidecar of a node. ``urls`` has the URL of each node's sidecar.

        The sidecar gets no Unix socket. A command without ``--url`` is meant for the real sidecar of this
        host, and must never reach this one.
        """
        path = self.home / f"{node_id}.sidecar.yml"
        path.write_text(yaml.safe_dump({"web": {"socket": ""}} | config))
        sidecars = [part for each, url in urls.items() for part in ("--sidecars", f"{each}={url}")]
        port = int(urls[node_id].rpartition(":")[2])
        flags = ["--config", str(path), *flags, *sidecars, "--store", str(self.home / f"{node_id}.db")]
        program = ["-m", self.sidecar_module, str(self.cut_file(node_id))]
        self.sidecars[node_id] = SidecarProcess(node_id, port, flags, self.home, program)


class DemoNode(RaftNode):
    """A raftnode, the example service in observer/cmd/raftnode.

    ``ports`` are its Raft port, its HTTP port, and its port for injecting faults. The Raft port listens on
    ``host``.
    """

    def __init__(
        self,
        node_id: str,
        ports: Sequence[int],
        flags: Sequence[str],
        home: Path,
        *,
        host: str = _HOST,
        before: Sequence[str] = (),
    ) -> None:
        self._http, self.fault_address = (f"{_HOST}:{port}" for port in ports[1:])
        self._flags = flags
        self.observer_socket = home / f"{node_id}.sock"
        super().__init__(node_id, f"{host}:{ports[0]}", f"http://{self._http}", home, before)

    def command(self) -> list[str]:
        """Return the command line of the node."""
        addresses = "-raft", self.address, "-http", self._http, "-fault", self.fault_address
        return [str(raftnode()), "-id", self.id, *addresses, *self._flags]

    def leads(self, timeout: float = 2.0) -> bool | None:
        """Return whether the node is leader, None if it does not answer."""
        answer = self.ask("/leader", timeout)
        return bool(answer["is_leader"]) if answer else None

    def put(self, key: str, value: str, timeout: float = 2.0) -> bool:
        """Write a key. Return False if the write was not committed in time."""
        return self.status("PUT", f"/kv/{key}", timeout, data=value) in SUCCESS

    def fault(self, target: str, mode: str, ms: int = 0) -> None:
        """Inject or end a fault in the node's log store or state machine.

        ``target`` is ``log`` or ``fsm``. ``mode`` is ``stall``, ``release``, or ``slow`` for a delay of
        ``ms`` milliseconds.
        """
        self.call_url(
            "POST", f"http://{self.fault_address}/fault", {"target": target, "mode": mode, "ms": ms}, 5.0
        )


class DemoCluster(RaftCluster[DemoNode]):
    """Three raftnodes that bootstrap together, and a sidecar for each."""

    def __init__(self, home: Path) -> None:
        super().__init__(home)
        ports = {each: free_ports(3) for each in ("n1", "n2", "n3")}
        urls = {each: f"http://{_HOST}:{free_ports(1)[0]}" for each in ports}
        peers = [f"-peer={each}={_HOST}:{place[0]}" for each, place in ports.items()]
        for each, place in ports.items():
            stream = f"unix:{home / each}.sock"
            # Keep the log on disk. A restarted node that has lost its log could vote for a candidate that
            # lacks committed entries.
            store = ["-store", "bolt", "-data", str(home / each)]
            flags = ["-bootstrap", *peers, *store, "-observer", stream, "-cut", str(self.cut_file(each))]
            self.nodes[each] = DemoNode(each, place, flags, home)
            self._add_sidecar(each, urls, ["--observer", stream], {})

    def start(self) -> None:
        """Start all processes, and wait for a leader."""
        super().start()
        self.leader()
