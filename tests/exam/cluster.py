"""A secured cluster: each server and its sidecar have a host of their own."""

import ctypes
import os
import shutil
import subprocess
import time
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import requests
import yaml
from msgspec.structs import asdict, replace

from raft_exporter.demo.cluster import Process
from raft_exporter.runtime.errors import DemoError
from raft_exporter.runtime.unix_socket import SOCKET
from tests.exam import getting_started
from tests.exam.transit import Transit
from tests.exam.waiting import PATIENCE, require
from tests.harness.hosts import SIDECAR_PORT
from tests.systems.certificates import Certificates
from tests.systems.cluster import SystemCluster
from tests.systems.server import Secured
from tests.systems.variants import EXAMPLE

ENDS_WITH_PARENT = ("setpriv", "--pdeathsig", "KILL")
_RUN = Path(SOCKET).parent
_CLONE_NEWNS = 0x20000

VARIANTS = {
    "getting-started": replace(EXAMPLE, telemetry=False, getting_started=True),
    "example": EXAMPLE,
    "no-token": replace(EXAMPLE, token=False),
    "no-telemetry": replace(EXAMPLE, telemetry=False),
    "probe.tls": replace(EXAMPLE, probe_tls=True),
    "five-voters": replace(EXAMPLE, voters=5),
    "transit": replace(EXAMPLE, auto_unseal=True),
}
_UNSUPPORTED = {
    "vault": {"no-token", "probe.tls"},
    "openbao": {"no-token", "probe.tls"},
    "rqlite": {"getting-started", "no-token", "no-telemetry", "transit"},
    "consul": {"transit"},
    "nomad": {"transit"},
}
"""Without a token, some systems do not report their members. See docs/systems.md."""


def variants_of(system):
    """Return the names of the variants that a system supports. The first one is its default."""
    return [name for name in VARIANTS if name not in _UNSUPPORTED.get(system, ())]


def own_mounts():
    """Give this process its own mounts and /run, so that no namespace or disk outlasts its processes."""
    if ctypes.CDLL(None, use_errno=True).unshare(_CLONE_NEWNS):
        raise OSError(ctypes.get_errno(), f"unshare: {os.strerror(ctypes.get_errno())}")
    # Private separates the mounts from those of the machine. Shared then passes changes on to the hosts.
    for arguments in ("--make-rprivate /", "--make-rshared /", "-t tmpfs none /run"):
        subprocess.run(["mount", *arguments.split()], check=True)
    _RUN.mkdir()


def number_of(server):
    """Return the number of the host of a server."""
    return int(server.host.rpartition(".")[2])


class Sidecar(Process):
    """A sidecar of any release, so its API is read as plain JSON."""

    def __init__(self, server, on_host, program, config):
        self.with_program = lambda other: Sidecar(server, on_host, other, config)
        """Returns the same sidecar with another command for raft-exporter."""
        self.config = config
        command = [*on_host, *program, "run", "--config", str(config)]
        super().__init__(f"sidecar of {server.name}", command, server.home / f"{server.name}.sidecar.log")
        self.url = f"http://{server.host}:{SIDECAR_PORT}"
        self._session = requests.Session()
        self._session.trust_env = False

    def view(self):
        """Return the cluster state, None if the sidecar does not answer."""
        try:
            return self._session.get(f"{self.url}/api/v1/cluster", timeout=3).json() if self.running else None
        except requests.RequestException:
            return None

    def metrics(self):
        """Return the text of a scrape, None if the sidecar does not answer."""
        try:
            return self._session.get(f"{self.url}/metrics", timeout=3).text if self.running else None
        except requests.RequestException:
            return None


class SecuredCluster(SystemCluster):
    """``servers`` are the members, ``nodes`` also has former ones. ``exporter`` is the examined command."""

    def __init__(self, system, variant, home, *, network, exporter, timeline):
        self.network, self.exporter, self._timeline = network, exporter, timeline
        self.certificates, self.transit = Certificates(home), None
        super().__init__(system, variant, home)
        if variant.getting_started:
            self._token_file = home / getting_started.TOKEN_FILE
            getting_started.write_secrets(home)

    def start(self):
        if self.transit:
            self.transit.start()
        super().start()

    def stop(self):
        super().stop()
        if self.transit:
            self.transit.stop()

    def on_host(self, number):
        """Return the start of a command line that runs a program on a host, with its own sockets."""
        sockets = self.home / f"run-{number}"
        sockets.mkdir(exist_ok=True)
        script = f'mount --bind "$0" {_RUN} && exec "$@"'
        return self.network.command(number, [*ENDS_WITH_PARENT, "sh", "-c", script, str(sockets)])

    def leader(self, within=PATIENCE):
        return super().leader(within)

    def until_healthy(self):
        """Wait until all servers are voters, and have applied what the leader has. DemoError if not."""
        require("a healthy cluster", lambda: self.supervise() or self._healthy())
        index = require("the index of the leader", lambda: self.leader().applied_index())
        for server in self.servers:
            require(f"{server.name} catches up", lambda server=server: server.applied_index() >= index)

    def supervise(self):
        """Start the members that have ended by themselves, and repeat a join that has failed."""
        for server in self.servers:
            if not server.running:
                self._timeline.say(f"  {server.name} has ended by itself, and starts again")
                time.sleep(1)
                server.restart()
            elif server.has_given_up():
                self._timeline.say(f"  {server.name} has given up its membership, and joins again")
                server.stop()
                server.wipe()
                leader = self.leader()
                leader.forget(server)
                self.join(server, leader)

    def join(self, server, member):
        """Start a server without data. :meth:`until_healthy` waits for its membership."""
        try:
            server.join(member)
        except DemoError:  # on a busy machine, a server needs more time until it is unsealed
            if not server.has_given_up():
                self.unseal([server])

    def add(self, *, impatient=False):
        """Start a server and its sidecar on a new host. It is not a voter yet."""
        member, server = self.leader(), self.new_server()
        server.is_impatient = impatient
        self.nodes[server.id] = server
        self.set_members([*self.servers, server])
        for disk in server.disks:
            disk.mount()
        self.sidecars[server.id] = self._sidecar(server)
        self.sidecars[server.id].start()
        self.join(server, member)
        return server

    @contextmanager
    def running(self, server):
        """Run a server that is not a member, without a sidecar."""
        for disk in server.disks:
            disk.mount()
        server.start()
        try:
            yield
        finally:
            server.kill()
            for disk in server.disks:
                disk.unmount()

    @contextmanager
    def moved(self, server):
        """Run a server with its data on a new host, as a pod that gets a new address. Yield its sidecar."""
        twin = self.new_server()
        twin.storage["node_id"], twin.hosts = server.raft_id, server.hosts
        twin.unseal_key, twin.headers = server.unseal_key, server.headers
        self.power_off(server)
        for disk in twin.disks:
            disk.mount()
        shutil.copytree(server.data, twin.data, dirs_exist_ok=True)
        sidecar = self._sidecar(twin)
        try:
            sidecar.start()
            twin.start()
            self.unseal([twin])
            yield sidecar
        finally:
            for process in (twin, sidecar):
                process.kill()
            for disk in twin.disks:
                disk.unmount()

    def drop(self, server):
        """Stop to expect a server as a member."""
        self.set_members([each for each in self.servers if each is not server])

    def power_off(self, server):
        """End all that runs on a host. The other hosts get no answer, not even a reset."""
        self.network.set_connected(number_of(server), connected=False)
        for process in (server, self.sidecars[server.id]):
            if process.running:
                process.kill()

    def power_on(self, server):
        """Start the sidecar and the server of a host, and unseal the server."""
        self.network.set_connected(number_of(server), connected=True)
        self.sidecars[server.id].start()
        server.start()
        self.unseal([server])

    def replace_sidecar(self, server):
        """Restart the sidecar of a server with an empty store."""
        self.sidecars[server.id].stop()
        shutil.rmtree(server.store)
        server.store.mkdir()
        self.sidecars[server.id].start()

    def repair(self):
        """Start the members and their sidecars that do not run, and return their names."""
        stopped = [each for each in self.servers if not each.running]
        sidecars = [self.sidecars[each.id] for each in self.servers if not self.sidecars[each.id].running]
        for server in self.servers:
            self.network.set_connected(number_of(server), connected=True)
        for process in (*sidecars, *stopped):
            process.start()
        self.unseal(self.servers)
        return [each.name for each in (*stopped, *sidecars)]

    def unseal(self, servers):
        """Unseal those of the servers that are sealed, if the system has a seal."""

        def unsealed(server):
            if not server.running:  # a killed process ends only when its disk works again
                server.start()
            if self.variant.auto_unseal:
                return server.is_unsealed()
            return server.call("PUT", "/v1/sys/unseal", {"key": server.unseal_key})["sealed"] is False

        for server in servers if self.kind.has_seal else ():
            require(f"{server.name} is unsealed", partial(unsealed, server), interval=0.3)

    def token(self):
        """Return the token of the sidecars."""
        return self._token_file.read_text()

    def by_address(self, address):
        """Return the server with this host or HOST:PORT; DemoError if there is none."""
        for server in list(self.nodes.values()):
            if address in {server.host, server.address}:
                return server
        raise DemoError(f"expected the address of a server, got {address}")

    def _first_servers(self):
        self.set_members([self.new_server() for _ in range(self.variant.voters)])
        return self.servers

    def new_server(self):
        """Return a server on a new host. It is not a member, and does not run."""
        number = self.network.add_host()
        secured = Secured(self.on_host(number), self.certificates)
        server = self.kind(self.network.address(number), (), self.home, self.variant, secured)
        if self.variant.auto_unseal:
            self.transit = self.transit or Transit(self, server.binary())
            server.use_transit(self.transit.seal)
        return server

    def set_members(self, servers):
        """Expect these servers as members. Each joins the others when it starts."""
        self.servers = servers
        for server in servers:
            server.hosts = tuple(each.host for each in servers)

    def _sidecar(self, server):
        server.store.mkdir()
        path = self.home / f"{server.name}.sidecar.yml"
        if self.variant.getting_started:
            path.write_text(getting_started.configuration_for(server))
        else:
            path.write_text(self._example_for(server))
        return Sidecar(server, self.on_host(number_of(server)), self.exporter, path)

    def _example_for(self, server):
        """Return the example configuration, with what the docs add for TLS."""
        config = yaml.safe_load(server.example("raft-exporter.yml"))
        api, client = config["node"]["api"], self.certificates.client
        api["url"] = api["url"].replace("http://", "https://")
        api["tls"] = asdict(client) if server.requires_client_certificate else {"ca_file": client.ca_file}
        if not self.variant.token:
            del api["token_file"]
        if not self.variant.telemetry:
            del config["telemetry"]
        if self.variant.probe_tls:
            config["probe"] = {"tls": asdict(server.tls) | {"server_name": server.tls_name}}
        return yaml.safe_dump(config)
