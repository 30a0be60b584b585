"""The servers of a system with their sidecars."""

import ctypes
import os
import shutil
import subprocess
import sys
import time
from contextlib import contextmanager
from functools import partial
from pathlib import Path

from lab.certificates import Certificates
from lab.disk import require_disks
from lab.network import Loopback, Network, enter
from lab.programs import ENDS_WITH_PARENT, find, find_oldest
from lab.recordings import copying_sidecar
from lab.recordings.traces import EVIDENCE
from lab.servers import getting_started
from lab.servers.sidecar import Sidecar
from lab.servers.systems import EXAMINED, server_class
from lab.servers.transit import Transit
from lab.timeline import Timeline
from lab.waiting import PATIENCE, require, within
from raft_exporter.demo.cluster import RaftCluster
from raft_exporter.runtime.errors import DemoError
from raft_exporter.runtime.unix_socket import SOCKET

THIS_CHECKOUT = (sys.executable, "-m", "raft_exporter")
_RUN = Path(SOCKET).parent
_CLONE_NEWNS = 0x20000


def require_hosts(system, *, oldest=False):
    """Raise MissingError if this machine can't run a system with :func:`on_own_hosts`."""
    (find_oldest if oldest else find)(EXAMINED[system].program)
    for program in ("ip", "tc", "iptables", "setpriv"):
        find(program)
    require_disks()


@contextmanager
def on_own_hosts(system, variant, home, **options):
    """Run a :class:`Cluster` in which each server has a host and disks of its own, so that all faults work.

    The calling process gets its own mounts and network, and can't return from them.
    """
    require_hosts(system, oldest=variant.oldest)
    _own_mounts()
    with Network() as network:
        enter(network.outside)
        with Cluster(system, variant, home, network=network, **options) as cluster:
            yield cluster


def _own_mounts():
    """Give this process its own mounts and /run, so that no namespace or disk outlasts its processes."""
    if ctypes.CDLL(None, use_errno=True).unshare(_CLONE_NEWNS):
        raise OSError(ctypes.get_errno(), f"unshare: {os.strerror(ctypes.get_errno())}")
    # Private separates the mounts from those of the machine. Shared then passes changes on to the hosts.
    for arguments in ("--make-rprivate /", "--make-rshared /", "-t tmpfs none /run"):
        subprocess.run(["mount", *arguments.split()], check=True)
    _RUN.mkdir()


class Cluster(RaftCluster):
    """``servers`` are the members, ``nodes`` also has former ones. ``exporter`` runs raft-exporter.

    By default, it runs on loopback. That needs no root, but only processes can fail there.
    """

    def __init__(self, system, variant, home, *, network=None, exporter=THIS_CHECKOUT, timeline=None):
        super().__init__(home)
        self.kind, self.variant, self.exporter = server_class(system, variant), variant, exporter
        self.network = network or Loopback()
        self.certificates, self.transit = Certificates(home) if variant.tls else None, None
        self._timeline = timeline or Timeline(home / "timeline.log")
        self.set_members([self.new_server() for _ in range(variant.voters)])
        self.nodes = {server.id: server for server in self.servers}
        self.bystanders = []
        """The members that need not be healthy voters: a non-voter, or one that stays dead."""
        self._token_file = self.servers[0].token_path
        self._joined = set()
        """The servers that have been members with their present data."""

    def start(self):
        """Start the servers, and their sidecars when the cluster is healthy."""
        if self.transit:
            self.transit.start()
        for server in self.servers:
            self._create_disks(server)
        self.kind.start_all(self.servers)
        require("one leader", self._agreed_leader, interval=0.3)
        self.leader().bootstrap()
        self.until_healthy()
        if self.variant.cleanup is not None and self.kind.cleanup_settings:
            settings = self.kind.cleanup_settings[self.variant.cleanup]
            require("the autopilot takes its settings", lambda: self.leader().set_autopilot(settings))
        for _ in range(self.variant.non_voters):
            self._add_non_voter()
        if self.variant.token:
            self.write_token()
        getting_started.write_secrets(self.home)
        for server in (*self.servers, *self.bystanders):
            self._start_sidecar(server)

    def _add_non_voter(self):
        leader, server = self.leader(), self.new_server()
        server.hosts, server.storage["retry_join_as_non_voter"] = leader.hosts, True
        self.nodes[server.id] = server
        self.bystanders.append(server)
        self._create_disks(server)
        self.join(server, leader)
        require(f"{server.name} is a member", lambda: server.host in leader.members())

    def stop(self):
        """Stop all processes, and unmount the file systems of the servers."""
        super().stop()
        if self.transit:
            self.transit.stop()
        for server in self.nodes.values():
            _unmount_disks(server)

    def on_host(self, number):
        """Return the start of a command line that runs a program on a host, with its own sockets."""
        if not self.network.has_own_hosts:
            return []
        sockets = self.home / f"run-{number}"
        sockets.mkdir(exist_ok=True)
        script = f'mount --bind "$0" {_RUN} && exec "$@"'
        return self.network.command(number, [*ENDS_WITH_PARENT, "sh", "-c", script, str(sockets)])

    def views(self):
        """Return the cluster state that each sidecar reports, as JSON. None if it does not answer."""
        return {each: sidecar.view() for each, sidecar in self.sidecars.items()}

    def leader(self, within=PATIENCE):
        return super().leader(within)

    def until_healthy(self):
        """Wait until all servers are voters, and have applied what the leader has. DemoError if not."""
        require("a healthy cluster", lambda: self.supervise() or self._healthy())
        self._joined = set(self.servers)
        index = require("the index of the leader", lambda: self.leader().applied_index())

        def is_decided(server):
            """An autopilot can remove a dead server just after its return.

            "A server is removed just after its return" in docs/recovery.md describes that.
            """
            return server.applied_index() >= index or self._was_cleaned_up(server)

        for server in self.servers:
            require(f"{server.name} catches up", lambda server=server: is_decided(server))
        if within(0, lambda: any(map(self._was_cleaned_up, self.servers))):
            self.until_healthy()

    def supervise(self):
        """Start the members that have ended by themselves, and repeat a join that has failed."""
        for server in self.servers:
            if not server.running:
                self._timeline.say(f"  {server.name} has ended by itself, and starts again")
                time.sleep(1)
                server.restart()
            elif server.has_given_up() or self._was_cleaned_up(server):
                self._rejoin(server)

    def _was_cleaned_up(self, server):
        """Return whether the autopilot has removed a server that does not join again by itself."""
        if not (self.kind.has_seal and self.variant.cleanup and server in self._joined):
            return False
        members = next((each.members() for each in self.servers if each.running and each.leads()), None)
        return bool(members) and server.host not in members

    def _rejoin(self, server):
        self._timeline.say(f"  {server.name} has lost its membership, and joins again")
        server.stop()
        server.wipe()
        leader = self.leader()
        leader.forget(server)
        self.join(server, leader)

    def join(self, server, member):
        """Start a server without data. :meth:`until_healthy` waits for its membership."""
        self._joined.discard(server)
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
        self._create_disks(server)
        self._start_sidecar(server)
        self.join(server, member)
        return server

    @contextmanager
    def running(self, server):
        """Run a server that is not a member, without a sidecar."""
        self._create_disks(server)
        server.start()
        try:
            yield
        finally:
            server.kill()
            _unmount_disks(server)

    @contextmanager
    def moved(self, server):
        """Run a server with its data on a new host, as a pod that gets a new address. Yield its sidecar."""
        twin = self.new_server()
        twin.storage["node_id"], twin.hosts = server.raft_id, server.hosts
        twin.unseal_key, twin.headers = server.unseal_key, server.headers
        twin.host_name = server.host_name
        self.power_off(server)
        self._create_disks(twin)
        shutil.copytree(server.data, twin.data, dirs_exist_ok=True)
        sidecar = Sidecar.of(twin, self.exporter)
        try:
            sidecar.start()
            twin.start()
            self.unseal([twin])
            yield sidecar
        finally:
            for process in (twin, sidecar):
                process.kill()
            _unmount_disks(twin)

    def drop(self, server):
        """Stop to expect a server as a member."""
        self.set_members([each for each in self.servers if each is not server])

    def take_back(self, server):
        """Expect a server as a member again."""
        self.set_members([*self.servers, server])
        self._joined.add(server)

    def keep_data(self, servers):
        """Do not wipe these servers if a leader omits them. That holds until the cluster is healthy."""
        self._joined.difference_update(servers)

    def power_off(self, server):
        """End all that runs on a host. The other hosts get no answer, not even a reset."""
        self.network.set_connected(server.number, connected=False)
        for process in (server, self.sidecars[server.id]):
            if process.running:
                process.kill()

    def power_on(self, server):
        """Start the sidecar and the server of a host, and unseal the server."""
        self.network.set_connected(server.number, connected=True)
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
            self.network.set_connected(server.number, connected=True)
        for process in (*sidecars, *stopped):
            process.start()
        self.unseal(self.servers)
        return [each.name for each in (*stopped, *sidecars)]

    def unseal(self, servers):
        """Unseal those of the servers that are sealed, if the system has a seal."""

        def unsealed(server):
            if not server.running:  # a killed process ends only when its disk works again
                server.start()
            if self._was_cleaned_up(server):
                self._rejoin(server)
            if self.variant.auto_unseal:
                return server.is_unsealed()
            return server.call("PUT", "/v1/sys/unseal", {"key": server.unseal_key})["sealed"] is False

        for server in servers if self.kind.has_seal else ():
            require(f"{server.name} is unsealed", partial(unsealed, server), interval=0.3)

    def write_token(self, lifetime=86_400):
        """Create a token that expires after some seconds, and write it to the file of the sidecars."""
        self._token_file.touch(mode=0o600)
        self._token_file.write_text(self.leader().make_token(lifetime))

    @contextmanager
    def without_write_permission(self):
        """Give the sidecars a valid token that lacks the permission of the write probe."""
        for server in self.servers:
            server.grants_write_probe = False
        self.write_token()
        try:
            yield
        finally:
            for server in self.servers:
                server.grants_write_probe = True
            self.write_token()

    def token(self):
        """Return the token of the sidecars."""
        return self._token_file.read_text()

    def by_address(self, address):
        """Return the server with this host or HOST:PORT; DemoError if there is none."""
        for server in list(self.nodes.values()):
            if address in {server.host, server.address}:
                return server
        raise DemoError(f"expected the address of a server, got {address}")

    def new_server(self):
        """Return a server on a new host. It is not a member, and does not run."""
        number = self.network.add_host()
        server = self.kind(
            self.network.address(number),
            (),
            self.home,
            self.variant,
            on_host=self.on_host(number),
            certificates=self.certificates,
        )
        if self.network.has_own_hosts:
            server.namespace = self.network.namespace(number)
        if self.variant.auto_unseal and self.kind.has_seal:
            self.transit = self.transit or Transit(self, server.binary())
            server.use_transit(self.transit.seal)
        return server

    def set_members(self, servers):
        """Expect these servers as members. Each joins the others when it starts."""
        self.servers = servers
        for server in servers:
            server.hosts = tuple(each.host for each in servers)

    def followers(self):
        """Return the running voters except the leader."""
        return [server for server in super().followers() if server not in self.bystanders]

    def serves(self, server):
        """Return whether a server knows a leader, and that leader has it as a member."""
        host = server.leader()
        return any(server.host in leader.members() for leader in self.servers if leader.host == host)

    def _agreed_leader(self):
        leaders = {server.leader() for server in self.servers if server.running}
        return leaders.pop() if len(leaders) == 1 else None

    def _healthy(self):
        voters = dict.fromkeys((server.host for server in self.servers), True)
        ignored = dict.fromkeys(server.host for server in self.bystanders)
        return (
            all(server.pid and self.serves(server) for server in self.servers)
            and self._agreed_leader() is not None
            and all(server.members() | ignored == voters | ignored for server in self.servers)
        )

    def _create_disks(self, server):
        for disk in server.disks:
            disk.mount() if self.network.has_own_hosts else disk.path.mkdir()

    def _start_sidecar(self, server):
        program = self.exporter
        if self.variant.recorded:
            program = copying_sidecar.command(self.home / EVIDENCE, server.name)
        self.sidecars[server.id] = Sidecar.of(server, program)
        self.sidecars[server.id].start()


def _unmount_disks(server):
    for disk in server.disks:
        disk.unmount()
