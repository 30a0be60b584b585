"""A sidecar process without a cluster."""

from pathlib import Path

import requests

from raft_exporter.demo.cluster import SidecarProcess, until
from raft_exporter.demo.ports import free_ports
from raft_exporter.web.client import SidecarClient
from tests.integration.scrape import PATIENCE, Scrape, try_scrape


class StandaloneSidecar(SidecarProcess):
    """A ``raft-exporter run`` process with its files in ``home``.

    ``before`` is a command that starts it. ``code`` replaces the main program.
    """

    def __init__(
        self, home: Path, *flags: str, before: tuple[str, ...] = (), code: str | None = None
    ) -> None:
        self.home = home
        self.observer = home / "observer.sock"
        program = ("-m", "raft_exporter") if code is None else ("-c", code)
        flags = ("--observer", f"unix:{self.observer}", *(flag.format(home=home) for flag in flags))
        super().__init__("alone", free_ports(1)[0], flags, home, program, host="", before=before)
        self.url, self.env = f"http://127.0.0.1:{self.port}", {}
        self.client = SidecarClient(self.url)

    def get(self, path: str) -> requests.Response:
        return requests.get(f"{self.url}{path}", timeout=5)

    def until_ready(self) -> Scrape:
        result = until("the sidecar serves or exits", lambda: try_scrape(self) or not self.running, PATIENCE)
        assert isinstance(result, Scrape), self.log.read_text()
        return result

    def stop_cleanly(self) -> None:
        """Send SIGTERM, and check that the exit code is 0."""
        assert self.stop() == 0, self.log.read_text()
