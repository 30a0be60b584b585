"""The page of the demo: buttons that cause faults, and what the sidecars and Alertmanager report."""

from __future__ import annotations

import http.server
import sys
import threading
from collections.abc import Iterable, Iterator, Mapping
from importlib.resources import files
from queue import SimpleQueue
from types import TracebackType
from typing import Any, Final, Self

import msgspec
from msgspec import Struct

from raft_exporter.demo.faults import Action
from raft_exporter.demo.health import Views
from raft_exporter.demo.monitoring import ActiveAlert
from raft_exporter.views.cluster_view import CheckView
from raft_exporter.web.page import POLICY

_HOST: Final = "127.0.0.1"
_LOCAL: Final = {_HOST, "localhost"}
_LENGTHS: Final = {str(length) for length in range(101)}
"""The accepted values of Content-Length for a command."""
_FILES: Final = {
    "/": ("raft_exporter.demo", "playground.html", "text/html"),
    "/playground.js": ("raft_exporter.demo", "playground.js", "text/javascript"),
    "/playground.css": ("raft_exporter.demo", "playground.css", "text/css"),
    "/page.css": ("raft_exporter.web", "page.css", "text/css"),
    "/dom.js": ("raft_exporter.web", "dom.js", "text/javascript"),
    "/problem.js": ("raft_exporter.web", "problem.js", "text/javascript"),
    "/words.js": ("raft_exporter.web", "words.js", "text/javascript"),
    "/icon.svg": ("raft_exporter.web", "icon.svg", "image/svg+xml"),
}
"""Package, file and type by path."""


class NodeRow(Struct, frozen=True):
    """A node. ``reports`` are the states that the sidecars report, in the order of the rows."""

    id: str
    page: str
    role: str
    faulty: bool
    reports: tuple[str, ...]


class ReportedProblem(Struct, frozen=True):
    """A problem, its ``stage`` (see ``HealthView``), and the nodes whose sidecars report it."""

    problem: CheckView
    stage: str
    reported_by: tuple[str, ...]


class Latest(Struct, frozen=True):
    """The latest command: what happened, when it was detected, and what the sidecars should report."""

    happened: str = "Cause a fault with a button, and watch what the sidecars report."
    detected: str = ""
    expected: str = ""


class Status(Struct, frozen=True):
    """What the page shows.

    ``writes`` is whether the latest write was committed.
    ``alerts`` is None if Alertmanager does not answer. ``links`` are URLs by name, ``command`` queries a
    sidecar, and ``log`` are the lines that the demo printed.
    """

    nodes: tuple[NodeRow, ...]
    latest: Latest
    writes: bool | None
    problems: tuple[ReportedProblem, ...]
    alerts: tuple[ActiveAlert, ...] | None
    links: Mapping[str, str]
    command: str
    log: tuple[str, ...]
    actions: Mapping[str, Action]


def node_rows(views: Views, pages: Mapping[str, str], faulty: Iterable[str]) -> Iterator[NodeRow]:
    """Yield a row for each node; ``pages`` are the URLs of the status pages, and ``faulty`` have a fault."""
    states = {
        node: {member.id: str(member.state) for member in view.members} if view else {}
        for node, view in views.items()
    }
    has_fault = set(faulty)
    for node, view in views.items():
        reports = tuple(states[each].get(node, "unknown") for each in views)
        role = str(view.node.role) if view else "unknown"
        yield NodeRow(node, pages[node], role, node in has_fault, reports)


def problems(views: Views) -> Iterator[ReportedProblem]:
    """Yield each problem once, in its most urgent stage. The active and the critical ones are first."""
    seen: set[tuple[str, str | None]] = set()
    for stage, field in (("active", "checks"), ("confirming", "confirming"), ("ending", "ending")):
        found: dict[tuple[str, str | None], tuple[CheckView, list[str]]] = {}
        for node, view in views.items():
            for check in getattr(view.health, field) if view else ():
                found.setdefault((check.check, check.peer), (check, []))[1].append(node)
        for key, (check, nodes) in sorted(found.items(), key=lambda each: each[1][0].severity):
            if key not in seen:
                yield ReportedProblem(check, stage, tuple(nodes))
        seen |= found.keys()


class Stopwatch:
    """Measures how long the sidecars need to report a new problem after a fault at the time ``at``."""

    def __init__(self, at: float, views: Views) -> None:
        self._at = at
        self._known = _present(views).keys()
        self._after: float | None = None

    def describe(self, now: float, views: Views) -> str:
        """Return when the problem was detected, and when its alert follows."""
        new = [check for key, check in _present(views).items() if key not in self._known]
        if self._after is None:
            if not new:
                return "Not detected yet."
            self._after = now - self._at
        detected = f"Detected after {self._after:.1f} s."
        wait = min((check.active_in_seconds for check in new), default=0.0)
        return f"{detected} The alert follows in {wait:.0f} s." if wait else detected


def _present(views: Views) -> dict[tuple[str, str | None], CheckView]:
    return {
        (each.problem.check, each.problem.peer): each.problem
        for each in problems(views)
        if each.stage != "ending"
    }


class Playground(http.server.ThreadingHTTPServer):
    """Serves the page on loopback while the context is open."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__((_HOST, 0), _Handler)
        self.url = f"http://{_HOST}:{self.server_port}"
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
        """Add the command of a button."""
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
        elif self.path in _FILES:
            package, name, kind = _FILES[self.path]
            self._answer(200, (files(package) / "static" / name).read_bytes(), f"{kind}; charset=utf-8")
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
        """Return whether the page was opened by a local name. A web site can let its own name point here."""
        return str(self.headers["Host"]).partition(":")[0] in _LOCAL

    def _answer(self, status: int, body: bytes, kind: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Content-Security-Policy", POLICY)
        self.send_header("Cache-Control", "no-store")
        self.end_headers()
        self.wfile.write(body)
