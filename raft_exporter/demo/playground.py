"""The page of the demo: buttons that cause faults, and what the sidecars and Alertmanager report."""

import http.server
import sys
import threading
from collections.abc import Iterable, Iterator, Mapping, Sequence
from queue import SimpleQueue
from types import TracebackType
from typing import Any, Final, Self

import msgspec
from msgspec import Struct

from raft_exporter.demo.chart import Chart
from raft_exporter.demo.cluster import RaftNode
from raft_exporter.demo.faults import ACTIONS, ALL, ANSWER, Action, NodeFaults
from raft_exporter.demo.health import Views
from raft_exporter.demo.monitoring import ActiveAlert
from raft_exporter.views.api_types import ClusterView
from raft_exporter.web.page import POLICY, static_files

_HOST: Final = "127.0.0.1"
_LOCAL: Final = {_HOST, "localhost"}
_LENGTHS: Final = {str(length) for length in range(101)}
"""The accepted values of Content-Length for a command."""


class NodeRow(Struct, frozen=True):
    """One node in the table on the demo's page.

    ``page`` is the URL of its status page, ``fault`` its injected fault, and ``actions`` its buttons.
    ``reports`` has the state that each sidecar reports for this node, in the order of the rows.
    """

    id: str
    page: str
    fault: str
    actions: tuple[str, ...]
    reports: tuple[str, ...]


class Offer(Struct, frozen=True):
    """The main button of the demo's page, which suggests the next command.

    The button is disabled if ``command`` is empty.
    """

    label: str
    command: str = ""


class Latest(Struct, frozen=True):
    """The user's latest command: what it did, when the sidecars detected it, and what they should report."""

    happened: str = "Three Raft nodes run on this machine, and a client writes to them."
    detected: str = ""
    expected: str = ""


class Status(Struct, frozen=True):
    """What the demo's page shows.

    ``view`` is the cluster state to draw, None if no sidecar answers.
    ``alerts`` is None if Alertmanager does not answer. ``links`` are URLs by name, ``command`` queries a
    sidecar, and ``log`` are the lines that the demo printed.
    """

    nodes: tuple[NodeRow, ...]
    latest: Latest
    offer: Offer
    view: ClusterView | None
    chart: Chart
    alerts: tuple[ActiveAlert, ...] | None
    links: Mapping[str, str]
    command: str
    log: tuple[str, ...]
    actions: Mapping[str, Action]


def node_rows(
    views: Views, nodes: Iterable[RaftNode], pages: Mapping[str, str], faults: NodeFaults
) -> Iterator[NodeRow]:
    """Yield a row for each node; ``pages`` are the URLs of the status pages."""
    states = [{each.id: str(each.state) for each in view.members} if view else {} for view in views.values()]
    for node in nodes:
        fault = ACTIONS[faults.faulty[node]].result if node in faults.faulty else ""
        reports = tuple(each.get(node.id, "unknown") for each in states)
        yield NodeRow(node.id, pages[node.id], fault, faults.offered(node), reports)


def best_view(views: Views) -> ClusterView | None:
    """Return the state of the first sidecar that is in contact with the others, or else of any."""
    answers = (view for view in views.values() if view)
    return min(answers, key=lambda view: (view.health.alone, view.node.isolated), default=None)


def offer(rows: Sequence[NodeRow], view: ClusterView | None, *, in_drill: bool) -> Offer:
    """Return the main button of the demo's page.

    During a drill, it reveals the hidden fault. Otherwise, it heals all faults, or breaks the leader if there
    are none.
    """
    if in_drill:
        return Offer("Show the answer", ANSWER)
    if any(row.fault for row in rows):
        return Offer("Heal all nodes", f"heal {ALL}")
    has_disks = any("stall" in row.actions for row in rows)
    label, action = ("Hang the leader's disk", "stall") if has_disks else ("Kill the leader", "kill")
    leader = view.health.leader if view else None
    return Offer(label, f"{action} {leader}" if leader else "")


class Stopwatch:
    """Measures how long the sidecars need to report a new problem after a fault at the time ``at``."""

    def __init__(self, at: float, views: Views) -> None:
        self._at = at
        self._earlier_problems = _present(views)
        self.detected_at: float | None = None

    def describe(self, now: float, views: Views) -> str:
        """Return a sentence that says when the sidecars detected the fault, or that none has yet."""
        if self.detected_at is None:
            if _present(views) <= self._earlier_problems:
                return "Not detected yet."
            self.detected_at = now
        return f"Detected after {self.detected_at - self._at:.1f} s."


def _present(views: Views) -> set[tuple[str, str | None]]:
    """Return the check and the member of each problem that any sidecar reports or is confirming."""
    healths = [view.health for view in views.values() if view]
    return {(each.check, each.peer) for health in healths for each in (*health.checks, *health.confirming)}


class Playground(http.server.ThreadingHTTPServer):
    """Serves the page on loopback while the context is open."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__((_HOST, 0), _Handler)
        self.url = f"http://{_HOST}:{self.server_port}"
        self.files = static_files("raft_exporter.web") | static_files("raft_exporter.demo")
        """The static files: those of the status page, whose HTML page is replaced by the demo's own."""
        self.status = b""
        self._commands: SimpleQueue[str] = SimpleQueue()

    def handle_error(self, *args: Any) -> None:
        """Print the traceback of an error, but not if the browser has closed the connection."""
        if not isinstance(sys.exception(), ConnectionError):
            super().handle_error(*args)

    def show(self, status: Status) -> None:
        """Set what the page shows."""
        self.status = msgspec.json.encode(status)

    def add(self, command: str) -> None:
        """Queue the command of a button that the user has pressed."""
        self._commands.put(command)

    def commands(self) -> Iterator[str]:
        """Yield each command since the last call."""
        while not self._commands.empty():
            yield self._commands.get()

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.05,), name="playground", daemon=True).start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.shutdown()
        self.server_close()


class _Handler(http.server.BaseHTTPRequestHandler):
    server: Playground
    timeout = 10

    def do_GET(self) -> None:
        """Send a file or the status."""
        if not self._is_local():
            self.send_error(403)
        elif self.path == "/status":
            self._answer(200, self.server.status, "application/json")
        elif file := self.server.files.get(self.path):
            self._answer(200, file.content, f"{file.kind}; charset=utf-8")
        else:
            self.send_error(404)

    def do_POST(self) -> None:
        """Accept a command from the page, but not from other web sites."""
        own_page = self.headers["Origin"] == f"http://{self.headers['Host']}"
        length = self.headers["Content-Length"]
        if not self._is_local() or not own_page:
            self.send_error(403)
        elif self.path != "/commands" or length not in _LENGTHS:
            self.send_error(400)
        else:
            self.server.add(self.rfile.read(int(length)).decode(errors="replace"))
            self._answer(202, b"", "text/plain")

    def log_message(self, *_: object) -> None:
        """Log nothing."""

    def _is_local(self) -> bool:
        """Return whether the request names this host as ``localhost`` or 127.0.0.1.

        Any other name is refused, because a web site can make its own name resolve to this host.
        """
        return str(self.headers["Host"]).partition(":")[0] in _LOCAL

    def _answer(self, status: int, body: bytes, kind: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Content-Security-Policy", POLICY)
        self.send_header("Cache-Control", "no-store")
        self.end_headers()
        self.wfile.write(body)
