"""The commands of "Set up by hand" in deploy/examples deliver a test alert from a secured server."""

import os
import re
import shlex
import shutil
import socket
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace

import hcl2
import pytest
import yaml
from msgspec.structs import replace

from lab.certificates import Certificates
from lab.home import Home
from lab.network import SUBNET, Network, inside
from lab.programs import find
from lab.servers.systems import SYSTEMS
from lab.servers.variants import EXAMPLE, EXAMPLES
from raft_exporter.config.profiles import profile_of
from raft_exporter.demo.cluster import Process, until
from raft_exporter.demo.receiver import Receiver
from tests.deploy.package import PACKAGE
from tests.systems.manual import BY_HAND, ROOT, blocks

HOST = f"{SUBNET}.1"
PATIENCE = 60.0


def script(path, text):
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


class Host:
    """One host for the server and the monitoring. Its files are below ``root``, and it has no systemd."""

    def __init__(self, home):
        self.home, self.root = home, home.path
        for name in ("usr/bin", "etc/prometheus", "var/lib/raft-exporter"):
            (self.root / name).mkdir(parents=True)
        self.bin = self.root / "usr/bin"
        self.env = {"PATH": f"{self.bin}:{os.environ['PATH']}", "HOME": str(self.root)}
        for command in ("DOCTOR", "TEST_ALERT"):
            self.env[f"RAFT_EXPORTER_{command}_URL"] = f"unix:{self.root}/sidecar.sock"
        script(self.bin / "systemctl", "true")
        script(self.bin / "systemd-sysusers", self.real('test -f "/usr/lib/sysusers.d/$1"'))

    def real(self, text):
        text = text.replace(', "10.0.0.2:19641", "10.0.0.3:19641"', "")
        text = re.sub(r"10\.0\.0\.\d", HOST, text).replace("-g raft-exporter", f"-g {os.getgid()}")
        return re.sub(r"(?<![\w.])/(?=opt\b|etc/|var/|usr/)", f"{self.root}/", text)

    def sh(self, text, directory=""):
        command = ["bash", "-euo", "pipefail", "-c", self.real(text)]
        options = {"cwd": self.root / directory, "env": self.env, "stderr": subprocess.STDOUT}
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False, timeout=150, **options)

    def run(self, text, directory=""):
        result = self.sh(text, directory)
        assert result.returncode == 0, result.stdout

    def serve(self, name, command):
        self.home.run(Process(name, shlex.split(self.real(command)), self.root / f"{name}.log"))

    def install_package(self):
        """Install the files of the package, with the exporter of this checkout, and run its script."""
        content = self.root / PACKAGE["contents"][0]["src"]
        (content / "bin").mkdir(parents=True)
        script(content / "bin/raft-exporter", f'exec {sys.executable} -m raft_exporter "$@"')
        (files,) = re.findall(r'\ncp -r (.+) "\$content"\n', (ROOT / "scripts/archive").read_text())
        subprocess.run(["cp", "-r", *files.split(), content], cwd=ROOT, check=True)
        for each in PACKAGE["contents"]:
            copy = "ln -s" if each.get("type") == "symlink" else "cp -r"
            self.run(f"mkdir -p {Path(each['dst']).parent}; {copy} {each['src']} {each['dst']}")
        self.run((ROOT / PACKAGE["scripts"]["postinstall"]).read_text())

    def start_service(self):
        """Run the command of the installed unit, with a socket of its own."""
        unit = (self.root / "usr/lib/systemd/system/raft-exporter.service").read_text()
        file = self.root / "etc/raft-exporter/raft-exporter.yml"
        settings = yaml.safe_load(file.read_text())
        settings["web"]["socket"] = f"{self.root}/sidecar.sock"
        file.write_text(yaml.safe_dump(settings))
        self.run("raft-exporter check-config /etc/raft-exporter/raft-exporter.yml")
        self.serve("sidecar", re.search(r"\nExecStart=(.+)", unit)[1].replace("%N", "raft-exporter"))


@pytest.fixture
def host(namespaces, tmp_path_factory):
    for program in ("prometheus", "alertmanager", "openssl"):
        find(program)
    path = tmp_path_factory.mktemp("host")  # a short path, for the Unix sockets
    with Network(1) as network, inside(network.namespace(1)), closing(Home(path)) as home:
        yield Host(home)


def start_server(system, tool, host):
    """Start a secured server, and give the shell the variables of an administrator."""
    certificates = Certificates(host.root)
    variant = replace(EXAMPLE, voters=1, telemetry=False)
    # The test runs on the server's host, so no command is needed to get there.
    server = SYSTEMS[system](HOST, [HOST], host.root, variant, on_host=["env"], certificates=certificates)
    if system == "consul":
        server.api_port, server.url = 8501, f"https://{HOST}:8501"
        settings = {key: each for key, each in server.settings().items() if key != "raft_logstore"}
        server.settings = settings.copy  # Consul 1.14 does not know that key
    for disk in server.disks:
        disk.path.mkdir()
    host.home.run(SimpleNamespace(start=lambda: server.start_all([server]), stop=server.stop))
    until("a leader", server.leads, PATIENCE)
    server.bootstrap()
    until("the server accepts writes", lambda: server.put("key", "value"), PATIENCE)
    (token,), client, http = server.headers.values(), certificates.client, "HTTP_" * (tool == "consul")
    variables = {f"{http}ADDR": server.url, f"{http}TOKEN": token, "CACERT": client.ca_file}
    variables |= {"CLIENT_CERT": client.cert_file, "CLIENT_KEY": client.key_file}
    host.env |= {f"{tool.upper()}_{name}": value for name, value in variables.items()}
    host.env["VAULT_NAMESPACE"] = "team"  # the page must switch to the root namespace
    (host.root / "opt/vault/data").mkdir(parents=True)


@pytest.mark.slow
@pytest.mark.parametrize("system", ["openbao", "vault", "consul", "nomad"])
def test_the_page_delivers_a_test_alert(system, host, monkeypatch):
    tool = "vault" if system == "openbao" else system
    (host.bin / tool).symlink_to(find(SYSTEMS[system].program))
    monkeypatch.setenv("PATH", host.env["PATH"])
    prepare, vault, consul, nomad, install = blocks("sh", BY_HAND)
    without_tls = [block for block in blocks("sh") if "/tls" not in block and "raft-tls" not in block]
    *_, check, rules, reload, test_alert = without_tls
    host.install_package()

    # Step 4 comes early, because Prometheus needs some seconds to find its targets.
    (configuration,) = blocks("yaml")
    for_tls = re.findall(r"`(\w+)`", re.search(r"leave out the lines (.+) of its scrape job", BY_HAND)[1])
    configuration = re.sub(rf"(?m)^ +({'|'.join(for_tls)}):.*\n", "", configuration)
    (host.root / "etc/prometheus/prometheus.yml").write_text(host.real(configuration))
    host.run(rules + reload)
    flags = "--config.file=/etc/prometheus/prometheus.yml --storage.tsdb.path=/var/p"
    host.serve("prometheus", f"prometheus {flags}")
    flags = "--config.file=/etc/prometheus/alertmanager.yml --storage.path=/var/a --cluster.listen-address="
    host.serve("alertmanager", f"prometheus-alertmanager {flags}")

    start_server(system, tool, host)
    host.run(prepare + {"vault": vault, "consul": consul, "nomad": nomad}[tool])
    host.run(install, "sidecar")
    shutil.rmtree(host.root / "sidecar")
    host.start_service()
    until("doctor finds nothing to fix", lambda: host.sh(check).returncode == 0, PATIENCE)
    with Receiver(lambda: socket.create_server(("127.0.0.1", 9099))) as receiver:
        host.run(test_alert)
    delivered = {(each.receiver, alert.name) for each in receiver.notifications for alert in each.alerts}
    assert ("pager", "RaftTestAlert") in delivered


@pytest.mark.parametrize("path", sorted(EXAMPLES.glob("*/telemetry.hcl")), ids=lambda path: path.parent.name)
def test_the_telemetry_keys_are_those_of_the_examples_and_go_into_the_existing_block(path):
    """Vault refuses a second block in one file, and replaces the first one with that of a later file."""
    page = (ROOT / "docs" / "installation.md").read_text()
    (keys,), text = blocks("hcl", page), path.read_text()
    port = profile_of(path.parent.name).statsd_port
    assert f"{port} for " in page
    keys = keys.replace("8125", str(port))
    assert hcl2.loads(f"telemetry {{\n{keys}}}\n")["telemetry"] == hcl2.loads(text)["telemetry"]
    assert "second block" in text
    assert "second block" in page


@pytest.mark.parametrize("system", ["vault", "openbao"])
def test_the_policy_names_the_root_namespace(system):
    assert "root namespace" in (EXAMPLES / system / "policy.hcl").read_text()
