"""A real sidecar with planted secrets. All its output is recorded."""

import http.client
import json
import re
import socket
import ssl
import sys
from collections.abc import Mapping
from contextlib import closing
from functools import cached_property
from pathlib import Path
from typing import Any, Final

import bcrypt
import trustme
import yaml
from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from raft_exporter.demo.cluster import Process, until
from raft_exporter.demo.ports import free_ports
from tests.security.planted import PlantedSecrets

HOST: Final = "127.0.0.1"
USER: Final = "prometheus"
TIMEOUT: Final = 20.0

_SIDECAR_WITH_BUG: Final = """
from raft_exporter.cli import main
from raft_exporter.sidecar import Sidecar

def fail(self, request_time):
    return {}["a bug"]

Sidecar.targets = fail
main()
"""


class Files:
    """The files with secrets below ``home``, and the configuration ``config`` that uses them."""

    def __init__(self, home: Path, planted: PlantedSecrets, node: str) -> None:
        self.home = home
        self.planted = planted
        self.authority = trustme.CA(key_type=trustme.KeyType.ECDSA)
        self.authority.cert_pem.write_to_path(home / "ca.pem")
        self.token, self.password = planted.text("web.token_file"), planted.text("password")
        password_hash = bcrypt.hashpw(self.password.encode(), bcrypt.gensalt(4)).decode()
        planted.add("bcrypt hash", password_hash)
        self.secret = self.write("cluster.secret", *map(planted.text, ("secret", "previous secret")))
        web = {
            "tls_server_config": self.certify("web"),
            "basic_auth_users": {USER: password_hash},
        }
        self.config: dict[str, Any] = {
            "node": {
                "id": "n1",
                "heartbeat_timeout": "100ms",
                "api": {
                    "url": f"http://{node}",
                    "kind": "consul",
                    "write_probe": True,
                    "token_file": self.write("node.token", planted.text("node.api.token_file")),
                },
            },
            "peers": [{"id": "n2", "address": f"{HOST}:{free_ports(1)[0]}"}],
            "probe": {"enabled": True, "port": "plain", "tls": self.tls_client("probe")},
            "reports": {
                "token_file": self.secret,
                "tls": self.tls_client("reports"),
            },
            "web": {
                "listen": [f"{HOST}:0"],
                "token_file": self.write("web.token", self.token),
                "config_file": self.write("web.yml", yaml.safe_dump(web)),
            },
            "observer": {"listen": [f"unix:{home}/observer.sock"]},
            "store": {"path": f"{home}/store.db"},
            "log": {"level": "debug"},
        }

    def write(self, name: str, *lines: str) -> str:
        """Write a file, and return its path."""
        path = self.home / name
        path.write_text("\n".join(lines) + "\n")
        return str(path)

    def configure(self, text: str | None = None, **keys: Any) -> Path:
        """Write ``text``, or the configuration with changed ``keys`` such as ``web__token_file``."""
        config = json.loads(json.dumps(self.config))
        for key, value in keys.items():
            *sections, last = key.split("__")
            inner = config
            for section in sections:
                inner = inner[section]
            inner[last] = value
        return Path(self.write("raft-exporter.yml", yaml.safe_dump(config) if text is None else text))

    def certify(self, name: str) -> dict[str, str]:
        """Create a certificate, and add its key to the secrets."""
        leaf = self.authority.issue_cert(HOST, key_type=trustme.KeyType.ECDSA)
        pem = leaf.private_key_pem.bytes()
        key = load_pem_private_key(pem, None)
        assert isinstance(key, EllipticCurvePrivateKey)
        self.planted.add(f"key of {name}", key.private_numbers().private_value.to_bytes(32))
        chain = "".join(each.bytes().decode() for each in leaf.cert_chain_pems)
        return {
            "cert_file": self.write(f"{name}.pem", chain),
            "key_file": self.write(f"{name}.key", pem.decode()),
        }

    def tls_client(self, name: str) -> dict[str, str]:
        """Return the TLS settings of a client with a certificate."""
        return self.certify(name) | {"ca_file": f"{self.home}/ca.pem"}

    def client(self) -> ssl.SSLContext:
        """Return a client's TLS context that trusts the certificates."""
        context = ssl.create_default_context()
        self.authority.configure_trust(context)
        return context

    def server(self) -> ssl.SSLContext:
        """Return the TLS context of a server with a trusted certificate."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.authority.issue_cert(HOST, key_type=trustme.KeyType.ECDSA).configure_cert(context)
        return context


class PlantedSidecar(Process):
    """A ``raft-exporter run`` process. ``output`` contains everything that it sends or writes, by place.

    With ``with_bug``, requests for /sd cause an unexpected exception.
    """

    def __init__(self, files: Files, environment: Mapping[str, str], *, with_bug: bool) -> None:
        self.files = files
        self.output: dict[str, bytes] = {}
        program = ("-c", _SIDECAR_WITH_BUG) if with_bug else ("-m", "raft_exporter")
        command = [sys.executable, *program, "run", "--config", str(files.configure())]
        super().__init__("sidecar", command, files.home / "log")
        self.env = dict(environment)
        self._context = files.client()

    def until_logged(self, text: str, times: int = 1) -> None:
        """Wait until the log contains a text."""
        until(f"{text!r} in {self.log}", lambda: self.log.read_text().count(text) >= times, TIMEOUT)

    def client(self, number: int) -> closing[http.client.HTTPSConnection]:
        """Connect from the loopback address with this number."""
        source = (f"127.0.0.{number}", 0)
        port = int(self.url.rpartition(":")[2])
        return closing(
            http.client.HTTPSConnection(
                HOST, port, timeout=TIMEOUT, context=self._context, source_address=source
            )
        )

    @cached_property
    def url(self) -> str:
        """The URL of the sidecar, from its log."""
        return re.search(r"serving.*?(https://[0-9.:]+)", self.log.read_text())[1]

    def request(self, client, method, path, headers, body=None) -> tuple[int, bytes]:
        """Return the status and the whole response. Of an event stream, return the beginning."""
        client.request(method, path, body, dict(headers))
        response = client.getresponse()
        endless = response.getheader("Content-Type", "").startswith("text/event-stream")
        content = response.read1(1 << 20) if endless else response.read()
        if endless:
            client.close()
        head = f"{response.status} {response.reason}\n{response.headers}".encode()
        return response.status, head + content

    def observe(self, *lines: bytes) -> None:
        """Send lines to the observer socket."""
        with socket.socket(socket.AF_UNIX) as sock:
            sock.connect(f"{self.files.home}/observer.sock")
            sock.sendall(b"".join(line + b"\n" for line in lines))

    def finish(self) -> None:
        """Stop the sidecar, and add its standard output and error and its files to ``output``."""
        self.output["/proc/PID/cmdline"] = Path(f"/proc/{self.pid}/cmdline").read_bytes()
        assert self.stop(TIMEOUT) == 0, self.log.read_text()
        self.output["log"] = self.log.read_bytes()
        self.output["store"] = b"".join(path.read_bytes() for path in self.files.home.glob("store.db*"))
