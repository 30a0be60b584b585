"""Hosts with a real systemd, in containers of systemd-nspawn. They need root, and a Debian-based machine.

Each has the /usr of this machine below an overlay, and its own /etc, /opt, /run and /var. They get the
.deb in the variable PACKAGE. By default, they get one with the same scripts that runs this checkout.
RELEASED_PACKAGE does the same for the last release.
"""

import compileall
import itertools
import os
import re
import shlex
import shutil
import signal
import site
import subprocess
import sys
import uuid
from contextlib import ExitStack, contextmanager
from pathlib import Path

import yaml
from msgspec.structs import replace

from lab.commits import extract
from lab.network import SUBNET, Network, inside
from lab.programs import ENDS_WITH_PARENT, find
from lab.releases import LAST_RELEASE
from lab.servers.cluster import Cluster
from lab.servers.systems import SYSTEMS
from lab.servers.variants import VARIANTS
from lab.waiting import PATIENCE, require
from raft_exporter.demo.cluster import Process, until

ROOT = Path(__file__).parents[1]
_PATH = "/usr/local/bin:/usr/bin:/usr/sbin"
_PYTHON = {sys.base_prefix: "/srv/python", site.getsitepackages()[0]: "/srv/libraries", ROOT: "/srv/checkout"}
"""The unit hides /root, /home and /tmp, so the checkout and its Python get other paths."""
PYTHON = (
    "env LD_LIBRARY_PATH=/srv/python/lib PYTHONPATH=/srv/checkout:/srv/libraries "
    f"/srv/python/bin/python3.{sys.version_info.minor}"
)
"""Runs Python with this checkout on a machine."""
_AS_UNIT = """printf '[Service]\\nExecStart=%s\\n' "$*" > "/etc/systemd/system/$0.service"
systemctl daemon-reload && systemctl restart "$0" && exec sleep infinity"""


class Machine(Process):
    """The host with a number in a network. It sees ``home`` and the ``programs`` at the same paths."""

    def __init__(self, network, number, home, programs):
        self.network, self._number, self.namespace = network, number, network.namespace(number)
        self.address, self.root = network.address(number), home / f"machine-{number}"
        trees = [
            each for each in map(Path("/sys/fs/cgroup").joinpath, ("systemd", "unified")) if each.exists()
        ]
        self._groups = [each / network.namespace(number) for each in trees or [Path("/sys/fs/cgroup")]]
        join = "".join(f"mkdir {each} && echo $$ > {each}/cgroup.procs && " for each in self._groups)
        layers = f"lowerdir=/usr,upperdir={self.root}/upper,workdir={self.root}/work"
        overlay = f"mount -t overlay -o {layers} none {self.root}/usr"
        nspawn = [
            find("systemd-nspawn"),
            "--boot",
            f"--directory={self.root}",
            f"--machine=n{number}",
            "--keep-unit",
        ]
        nspawn += [
            "--register=no",
            "--resolv-conf=off",
            "--timezone=off",
            "--link-journal=no",
            "--console=passive",
        ]
        nspawn += [f"--bind={home}", *(f"--bind-ro={source}:{target}" for source, target in _PYTHON.items())]
        nspawn += [f"--bind-ro={program}" for program in programs]
        # Nothing reads the console. If systemd printed the progress of a slow stop there, it would block.
        nspawn += ["systemd.unit=basic.target", "systemd.show_status=false"]
        script = f"{join}{overlay} && mount -t tmpfs none /run && exec {shlex.join(nspawn)}"
        enter = ["nsenter", f"--net=/run/netns/{network.namespace(number)}", "unshare", "--mount"]
        super().__init__(
            f"n{number}", [*ENDS_WITH_PARENT, *enter, "sh", "-c", script], home / f"n{number}.machine.log"
        )
        self._init, self.variables = home / f"n{number}.pid", {}

    def start(self):
        for name in (
            "upper",
            "work",
            "usr",
            "root",
            "var/tmp",
            "var/log",
            "var/lib/dpkg",
            "etc/systemd/system",
        ):
            (self.root / name).mkdir(parents=True)
        for name in ("bin", "sbin", "lib", "lib64"):
            (self.root / name).symlink_to(f"usr/{name}")
        shutil.copytree("/etc/alternatives", self.root / "etc/alternatives", symlinks=True)
        (self.root / "etc/machine-id").write_text(f"{uuid.uuid4().hex}\n")
        (self.root / "etc/hosts").write_text(f"127.0.0.1 localhost\n{self.address} {self.name}\n")
        super().start()

    def until_booted(self):
        self._init.write_text(str(until(f"{self.name} has systemd; see {self.log}", self._systemd, PATIENCE)))
        require(
            f"{self.name} boots", lambda: self.sh("systemctl is-active basic.target").returncode == 0, 0.2
        )

    def boot_again(self):
        """Wait until ``systemctl reboot`` has ended the container. Then start it, with its enabled units."""
        require(f"{self.name} shuts down", lambda: not self.running, 0.2)
        self.stop()
        self.power_on()

    def power_off(self) -> None:
        """End all processes at once. The other hosts get no answer, not even a reset."""
        self.network.set_connected(self._number, connected=False)
        self.stop()

    def power_on(self) -> None:
        """Start a host that is off, with its enabled units."""
        self.network.set_connected(self._number, connected=True)
        super().start()
        self.until_booted()
        self.run("systemctl start --no-block multi-user.target")

    def prepare_apt(self):
        """The package manager must know what /usr has."""
        provided = ("libc6", "libgcc-s1", "libstdc++6", "systemd", "procps")
        (self.root / "var/lib/dpkg/status").write_bytes(
            subprocess.check_output(["dpkg", "--status", *provided])
        )
        self.run("""sed -i '/^\\(Pre-\\)\\?Depends:/d' /var/lib/dpkg/status
            mkdir -p /etc/apt/{apt.conf,preferences,sources.list}.d
            mkdir -p /var/{lib/apt/lists,cache/apt/archives}/partial
            mkdir -p /var/log/apt /var/lib/dpkg/{info,updates}; echo 1 > /var/lib/dpkg/info/format
            rm -f /usr/sbin/policy-rc.d""")

    def _systemd(self):
        for child in Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text().split():
            command = ["cat", f"/proc/{child}/comm"]
            if subprocess.run(command, capture_output=True, check=False).stdout == b"systemd\n":
                return int(child)
        return None

    def stop(self, patience=5.0):
        if self.running and (init := self._systemd()):
            os.kill(init, signal.SIGKILL)
        code = super().stop(patience)
        for group in filter(Path.exists, self._groups):
            command = ["find", group, "-depth", "-type", "d", "-delete"]
            until(
                f"{group} is empty",
                lambda command=command: (
                    not subprocess.run(command, capture_output=True, check=False).returncode
                ),
            )
        return code

    @property
    def enter(self):
        """The start of a command line that runs a program on this host."""
        return [
            "/bin/sh",
            "-c",
            f'read -r pid < "$0"; exec {find("nsenter")} --target="$pid" --all "$@"',
            str(self._init),
        ]

    def sh(self, text, answer="", **variables):
        """Run commands in a shell of root. A variable that is None is not set."""
        environment = {"PATH": _PATH, "HOME": "/root", "LANG": "C.UTF-8"} | self.variables | variables
        return subprocess.run(
            [*self.enter, "bash", "-euo", "pipefail", "-c", f"cd; {text}"],
            env={name: value for name, value in environment.items() if value is not None},
            input=answer,
            capture_output=True,
            text=True,
            check=False,
            timeout=PATIENCE,
        )

    def run(self, text, answer="", **variables):
        """Return the output of commands that must succeed."""
        result = self.sh(text, answer, **variables)
        assert result.returncode == 0, f"{self.name}: {text}\n{result.stdout}{result.stderr}"
        return result.stdout


def on_workstation(text, machines):
    """Run commands on a host from which ssh reaches the machines, also as 10.0.0.1. Return the output."""
    shell = f"env -i PATH={_PATH} HOME=/root LANG=C.UTF-8"
    cases = (
        f"{each.name} | {each.address} | 10.0.0.{each.name[1:]}) set -- {shell} {shlex.join(each.enter)} ;;"
        for each in machines
    )
    ssh = f"""ssh() {{
        local command="${{*:2}}"
        case $1 in {" ".join(cases)} *) return 255 ;; esac
        "$@" bash -c "cd; ${{command#sudo }}"
    }}"""
    result = subprocess.run(
        ["bash", "-euo", "pipefail", "-c", f"{ssh}\n{text}"],
        input="",
        capture_output=True,
        text=True,
        check=False,
        timeout=len(machines) * PATIENCE,
    )
    assert result.returncode == 0, f"{text}\n{result.stdout}{result.stderr}"
    return result.stdout + result.stderr


class _Hosts:
    """The machines as the network of one cluster. Another cluster can have the same ones."""

    has_own_hosts = False

    def __init__(self, network, first):
        self.address = network.address
        self.add_host = itertools.count(first).__next__


class UnitCluster(Cluster):
    """Secured servers that are units of some machines, without sidecars. ``prepare`` changes each server."""

    def __init__(self, system, machines, home, prepare=None, **variant):
        self._system, self._machines = system, {int(each.name[1:]): each for each in machines}
        self._prepare = prepare
        home.mkdir()
        chosen = replace(VARIANTS["getting-started"], voters=len(machines), token=False, **variant)
        super().__init__(system, chosen, home, network=_Hosts(machines[0].network, min(self._machines)))

    def new_server(self):
        server = super().new_server()
        self._machines[server.number].run(f"mkdir -p {self._data}")
        server.changed = {"data_dir": self._data}
        if self._prepare:
            self._prepare(server)
        return server

    def add_on(self, machine):
        """Start a server on the machine with the next number, and wait until it is a voter."""
        self._machines[int(machine.name[1:])] = machine
        server = self.add()
        require(f"{server.name} votes", lambda: self.leader().members().get(server.host))
        return server

    def remove_from(self, machine):
        """Let the server on a machine leave in order."""
        server = self.nodes[machine.name]
        if server.has_seal:
            server.storage["node_id"] = machine.run(f"cat {self._data}/node-id").strip()
            self.leader().forget(server)
        elif self._system == "consul":
            server.call("PUT", "/v1/agent/leave")
        machine.sh(f"systemctl kill --signal INT {self._system}")
        self.drop(server)
        require(f"{server.name} has left", self._healthy)

    def reload_on(self, machine):
        """Let a server read its certificates again."""
        machine.run(f"systemctl kill --signal HUP {self._system}")

    @property
    def _data(self):
        return f"/opt/{self._system}/data"

    def on_host(self, number):
        as_unit = [*self._machines[number].enter, "sh", "-c", _AS_UNIT, self._system]
        return [*as_unit, "/usr/bin/env", f"VAULT_RAFT_PATH={self._data}"]

    def _start_sidecar(self, server):
        """The test sets them up."""

    def variables(self, server):
        """Return the variables of an administrator who uses a server."""
        prefix, http = f"{server.program.upper()}_", "HTTP_" * (server.program == "consul")
        found = {f"{http}ADDR": server.url, f"{http}TOKEN": next(iter(server.headers.values()), None)}
        if self.certificates:
            client = self.certificates.client
            found |= {
                "CACERT": client.ca_file,
                "CLIENT_CERT": client.cert_file,
                "CLIENT_KEY": client.key_file,
            }
        return {prefix + name: value for name, value in found.items()}


@contextmanager
def booted(count, home, *systems, subnet=SUBNET, further=()):
    """Yield machines that have the programs of some systems, and the package in /root.

    They have the numbers from 1 to ``count``, and those in ``further``.
    Meanwhile, the calling thread is in their network, at the address of ``Network.outside``.
    """
    programs = [Path(find(SYSTEMS[system].program)) for system in systems]
    package = os.environ.get("PACKAGE") or _package(ROOT, home, "/srv/checkout")
    numbers = [*range(1, count + 1), *further]
    with Network(max(numbers), subnet) as network, inside(network.outside), ExitStack() as stack:
        machines = [Machine(network, number, home, programs) for number in numbers]
        for machine in machines:
            stack.callback(machine.stop)
            machine.start()
        for machine in machines:
            machine.until_booted()
            machine.prepare_apt()
            shutil.copy(package, machine.root / "root")
        yield machines


def released_package(home, version=LAST_RELEASE):
    """Return the .deb of a release, by default the last one. It has that release's source."""
    if version == LAST_RELEASE and (path := os.environ.get("RELEASED_PACKAGE")):
        return Path(path)
    home = home / "released"
    source = extract(version, home / "package/opt/released")
    compileall.compile_dir(source / "raft_exporter", quiet=1)
    return _package(source, home, "/opt/released")


def _package(source, home, path_on_machine):
    """Build a .deb from the file list and the scripts in deploy/packages."""
    settings, tree = yaml.safe_load((source / "deploy/packages/nfpm.yaml").read_text()), home / "package"
    (version,) = re.findall(r'__version__ = "(.+)"', (source / "raft_exporter/__init__.py").read_text())
    # Like the real package, use the CAs of the host, wherever this Python's OpenSSL would look for them.
    cas = 'export SSL_CERT_FILE="${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}"'
    program = (
        f'#!/bin/sh\n{cas}\nexec {PYTHON.replace("/srv/checkout", path_on_machine)} -m raft_exporter "$@"\n'
    )
    content = home / settings["contents"][0]["src"]
    (content / "bin").mkdir(parents=True)
    (content / "bin/raft-exporter").write_text(program)
    (content / "bin/raft-exporter").chmod(0o755)
    (files,) = re.findall(r'\ncp -r (.+) "\$content"\n', (source / "scripts/archive").read_text())
    subprocess.run(["cp", "-r", *files.split(), content], cwd=source, check=True)
    for each in settings["contents"]:
        target = tree / each["dst"][1:]
        target.parent.mkdir(parents=True, exist_ok=True)
        copy = ["ln", "-s"] if each.get("type") == "symlink" else ["cp", "-r"]
        subprocess.run([*copy, each["src"], target], cwd=home, check=True)
    (tree / "DEBIAN").mkdir()
    control = {"Package": "raft-exporter", "Version": version, "Architecture": "all"}
    control |= {"Maintainer": settings["maintainer"], "Description": settings["description"]}
    (tree / "DEBIAN/control").write_text("".join(f"{key}: {value}\n" for key, value in control.items()))
    for name, script in {"postinst": "postinstall", "prerm": "preremove", "postrm": "postremove"}.items():
        Path(shutil.copy(source / settings["scripts"][script], tree / "DEBIAN" / name)).chmod(0o755)
    package = home / f"raft-exporter_{version}_all.deb"
    subprocess.run([find("dpkg-deb"), "-Znone", "--build", tree, package], check=True, capture_output=True)
    return package
