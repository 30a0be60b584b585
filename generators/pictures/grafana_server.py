"""Stands in for Grafana's server, so that its front end can draw the dashboards of this checkout.

Panels, widths and colours are real. Provisioning and permissions are not.
"""

import json
import mimetypes
import re
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Final

import requests

from generators.pictures.grafana_page import index_page
from generators.pictures.grafana_queries import frames
from raft_exporter.runtime.errors import DemoError

_DASHBOARDS: Final = Path(__file__).resolve().parents[2] / "grafana" / "dashboards"
_EMPTY_LISTS: Final = ("/api/annotations", "/api/plugins", "/api/user/", "/api/search")
_TIMEOUT: Final = 60.0


@contextmanager
def grafana(public: Path, prometheus: str) -> Iterator[str]:
    """Serve the front end in the folder ``public`` on loopback, and yield its URL.

    At the end, it raises DemoError if Prometheus has refused a query of a panel.
    """
    with _Server(public.resolve(), prometheus) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
    if server.errors:
        raise server.errors[0]


class _Server(ThreadingHTTPServer):
    def __init__(self, public: Path, prometheus: str) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.public, self.prometheus = public, prometheus
        self.errors: list[DemoError] = []


class _Handler(BaseHTTPRequestHandler):
    server: _Server

    def do_GET(self) -> None:
        """Answer with a file of the front end, a result of the API, or the start page."""
        path = self.path.partition("?")[0]
        if path.startswith("/public/"):
            self._send_file((self.server.public / path.removeprefix("/public/")).resolve())
        elif path.startswith("/api"):
            body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
            try:
                self._send(json.dumps(self._api(path, body)).encode(), "application/json")
            except DemoError as error:
                self.server.errors.append(error)
                self.send_error(400)
        else:
            self._send(index_page(self.server.public).encode(), "text/html")

    do_POST = do_PUT = do_GET  # noqa: N815 - the names of http.server

    def log_message(self, *_: object) -> None:
        """Log nothing."""

    def _api(self, path: str, body: bytes) -> object:
        prometheus = self.server.prometheus
        if path == "/api/ds/query":
            asked = json.loads(body)
            start, end = int(asked["from"]) // 1000, int(asked["to"]) // 1000
            return {
                "results": {
                    each["refId"]: {"status": 200, "frames": frames(prometheus, each, start, end)}
                    for each in asked["queries"]
                }
            }
        if direct := re.match(r"/api/datasources/(?:uid/p/resources|proxy/uid/p)(/.*)", self.path):
            form = {"Content-Type": "application/x-www-form-urlencoded"}
            return requests.request(
                self.command, prometheus + direct[1], data=body, headers=form, timeout=_TIMEOUT
            ).json()
        if uid := re.fullmatch(r"/api/dashboards/uid/([\w-]+)", path):
            dashboard = json.loads((_DASHBOARDS / f"{uid[1]}.json").read_text(encoding="utf-8"))
            meta = {
                "slug": "x",
                "url": f"/d/{uid[1]}/x",
                "annotationsPermissions": {"dashboard": {}, "organization": {}},
            }
            return {"dashboard": dashboard | {"id": 1, "version": 1}, "meta": meta}
        return [] if path.startswith(_EMPTY_LISTS) else {}

    def _send_file(self, file: Path) -> None:
        if file.is_relative_to(self.server.public) and file.is_file():
            self._send(file.read_bytes(), mimetypes.guess_type(file)[0] or "application/octet-stream")
        else:
            self.send_error(404)

    def _send(self, body: bytes, content_type: str) -> None:
        with suppress(ConnectionError):  # the browser has closed the page
            self.send_response(200)
            self.send_header("Content-Type", content_type)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)
