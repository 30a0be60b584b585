"""Runs ``setup-pods``, and a sidecar with the Secret that it writes."""

from contextlib import contextmanager
from pathlib import Path
from textwrap import indent

import requests
import yaml

from raft_exporter.demo.cluster import until
from tests.cli.commands import failure, printed
from tests.integration.scrape import PATIENCE
from tests.integration.standalone_sidecar import StandaloneSidecar

IMAGE = "registry.example.org/raft-exporter:1"
RAFT = "server: {ha: {enabled: true, raft: {enabled: true}}}"
LISTENER = """\
listener "tcp" {
  address       = "[::]:8200"
  tls_cert_file = "/vault/userconfig/tls/tls.crt"
  tls_key_file  = "/vault/userconfig/tls/tls.key"
}
"""


def with_tls(server="", config=LISTENER):
    """Return the values of a Vault with TLS. ``server`` has further keys below ``server``."""
    own = {
        "extraEnvironmentVars": {"VAULT_CACERT": "/vault/userconfig/tls/ca.crt"},
        "extraVolumes": [{"type": "secret", "name": "tls"}],
        "ha": {"enabled": True, "raft": {"enabled": True, "config": config}},
    }
    return yaml.safe_dump({"global": {"tlsDisable": False}, "server": own | (yaml.safe_load(server) or {})})


def released(chart):
    """Return a values file of 0.11.0, with the keys that a release needs besides."""
    text = (Path(__file__).parent / f"{chart}-0.11.0.yaml").read_text()
    return text + indent("ha: {enabled: true, raft: {enabled: true}}\n", "  ") * (chart == "vault")


class Setup:
    """The command, with its files in a folder."""

    def __init__(self, home):
        self.folder, self._given = home / "out", home / "my.yaml"
        self.output = ""

    def __call__(self, values, *options, chart="vault"):
        """Return the merged values."""
        self.output = printed(*self._words(values, chart, options))
        return self.read("merged-values.yaml")

    def failure(self, values, *options, chart="vault"):
        """Return the error about the values, and check that no file was written."""
        line = failure(*self._words(values, chart, options), code=2)
        assert not self.folder.exists()
        return line.removeprefix(f"{self._given}: ")

    def read(self, name):
        return yaml.safe_load((self.folder / name).read_text())

    def texts(self):
        return {path.name: path.read_text() for path in self.folder.iterdir()}

    def _words(self, values, chart, options):
        self._given.write_bytes(values if isinstance(values, bytes) else values.encode())
        files = "--values", self._given, "--to", self.folder
        return "setup-pods", chart, "--namespace", "secrets", "--image", IMAGE, *files, *options


def sidecar_of(values):
    (found,) = (each for each in values["server"]["extraContainers"] if each["name"] == "raft-exporter")
    return found


def variables_of(container):
    return {each["name"]: each.get("value") or each["valueFrom"] for each in container["env"]}


def flags_of(container):
    return dict(zip(container["args"][1::2], container["args"][2::2], strict=True))


def mounted_secret(home):
    """Return a folder with the files of a new Secret, as a pod has them."""
    printed("setup-pods", "other", "--release", "orders", "--namespace", "shop", "--to", home / "out")
    folder = home / "secret"
    folder.mkdir()
    for name, text in yaml.safe_load((home / "out/secret.yaml").read_text())["stringData"].items():
        (folder / name).write_text(text)
    return folder


def sidecar_with(folder, *flags):
    sidecar = StandaloneSidecar(
        folder.parent, "--secret-dir", str(folder), "--config", str(folder / "raft-exporter.yml"), *flags
    )
    sidecar.url = sidecar.url.replace("http:", "https:")
    return sidecar


@contextmanager
def protected_sidecar(folder, *flags):
    """Run a sidecar with the Secret in a folder."""
    sidecar = sidecar_with(folder, *flags)

    def answers():
        assert sidecar.running, sidecar.log.read_text()
        try:
            return requests.get(sidecar.url, verify=str(folder / "ca.crt"), timeout=5).status_code
        except requests.ConnectionError:
            return None

    sidecar.start()
    try:
        until("the sidecar serves", answers, PATIENCE)
        yield sidecar
    finally:
        sidecar.stop()
