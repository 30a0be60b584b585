"""The sidecar of a server."""

import os
import signal
from contextlib import contextmanager, nullcontext

import requests
import yaml
from msgspec.structs import asdict

from lab.network import SIDECAR_PORT, inside
from lab.servers import getting_started
from lab.waiting import require
from raft_exporter.demo.cluster import Process


class Sidecar(Process):
    """A sidecar of any release, so its API is read as plain JSON. ``program`` runs raft-exporter."""

    def __init__(self, server, program, flags):
        self.with_program = lambda other: Sidecar(server, other, flags)
        """Returns the same sidecar with another command for raft-exporter."""
        self.config = _file_of(server)
        command = [*server.on_host, *program, "run", *flags]
        super().__init__(f"sidecar of {server.name}", command, server.home / f"{server.name}.sidecar.log")
        self.address = f"{server.host}:{SIDECAR_PORT}"
        self.url = f"http://{self.address}"
        self._on_host = lambda: inside(server.namespace) if server.namespace else nullcontext()
        self._session = requests.Session()
        self._session.trust_env = False

    @classmethod
    def of(cls, server, program):
        """Write the configuration that the docs give for the variant of a server, and return its sidecar."""
        server.store.mkdir()
        variant, file = server.variant, _file_of(server)
        if variant.one_line:
            flags = _one_line(server)
        else:
            text = getting_started.configuration_for(server) if variant.getting_started else _example(server)
            file.write_text(_with_restart_time(text, variant.restart_time))
            flags = ["--config", str(file)]
        if variant.write_probe:
            flags.append("--write-probe")
        if not server.on_host:
            flags += ["--listen", f"{server.host}:{SIDECAR_PORT}"]
        return cls(server, program, flags)

    @contextmanager
    def expecting(self, voters):
        """Accept a smaller cluster, as the docs say."""
        usual = self.config.read_text()
        config = yaml.safe_load(usual)
        config["cluster"]["expected_voters"] = voters
        self._reload(yaml.safe_dump(config))
        try:
            yield
        finally:
            self._reload(usual)

    @contextmanager
    def without_reports(self):
        """Restart the sidecar, so that it fetches no reports from the others."""
        usual = self.config.read_text()
        config = yaml.safe_load(usual)
        config["reports"] = config.get("reports", {}) | {"enabled": False}
        self.config.write_text(yaml.safe_dump(config))
        self._restart()
        try:
            yield
        finally:
            self.config.write_text(usual)
            self._restart()

    @contextmanager
    def without_write_probe(self):
        """Restart the sidecar without the write probe."""
        self._command.remove("--write-probe")
        self._restart()
        try:
            yield
        finally:
            self._command.append("--write-probe")
            self._restart()

    def _restart(self):
        self.stop()
        self.start()
        require(f"the {self.name} answers", self.view)

    def _reload(self, text):
        self.config.write_text(text)
        os.kill(self.pid, signal.SIGHUP)

    def view(self):
        """Return the cluster state, None if the sidecar does not answer."""
        try:
            return self._get("/api/v1/cluster").json() if self.running else None
        except requests.RequestException:
            return None

    def metrics(self):
        """Return the text of a scrape, None if the sidecar does not answer."""
        try:
            return self._get("/metrics").text if self.running else None
        except requests.RequestException:
            return None

    def _get(self, path):
        """Send a request from the sidecar's own host, because a sidecar with a token refuses strangers."""
        with self._on_host():
            return self._session.get(self.url + path, timeout=3)


def _file_of(server):
    return server.home / f"{server.name}.sidecar.yml"


def _with_restart_time(text, seconds):
    """Return a file of the docs with another restart time. 0 removes the key."""
    config = yaml.safe_load(text)
    del config["cluster"]["restart_time"]
    config["cluster"] |= {"restart_time": f"{seconds:g}s"} if seconds else {}
    return yaml.safe_dump(config)


def _one_line(server):
    return [
        *server.source_flags(),
        *(("--node-token-file", str(server.token_path)) if server.variant.token else ()),
        *(("--restart-time", f"{server.variant.restart_time:g}s") if server.variant.restart_time else ()),
        *(() if server.reports_data_dir else ("--data-dir", str(server.data))),
    ]


def _example(server):
    """Return the example configuration, with what the docs add for TLS."""
    config = yaml.safe_load(server.example("raft-exporter.yml"))
    api, client = config["node"]["api"], server.certificates.client
    api["url"] = api["url"].replace("http://", "https://")
    api["tls"] = asdict(client) if server.requires_client_certificate else {"ca_file": client.ca_file}
    if not server.variant.token:
        del api["token_file"]
    if not server.variant.telemetry:
        del config["telemetry"]
    if server.variant.probe_tls:
        config["probe"] = {"tls": asdict(server.tls) | {"server_name": server.tls_name}}
    return yaml.safe_dump(config)
