"""Simulated hosts: network namespaces without access to this machine's network, or loopback addresses."""

import ctypes
import itertools
import os
import subprocess
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from typing import BinaryIO, Final, Self

from lab.programs import MissingError, find
from raft_exporter.demo.ports import free_ports

SIDECAR_PORT: Final = 19641
SUBNET: Final = "198.18.0"
"""The first three bytes of each host's address, unless the network has its own."""

_HOSTS_MAC: Final = "02:00:00:00:00"
"""The start of the MAC address of each host. The last byte is its number."""
_CLONE_NEWNET: Final = 0x40000000
_NUMBERS: Final = itertools.count(1)
_OUTSIDE: Final = 253
"""The number in the address of the bridge itself."""
_SHORT_PACKETS: Final = "match u16 0 0xfe00 at 2"
"""IP packets of less than 512 bytes, such as heartbeats."""


def enter(namespace: str) -> None:
    """Move the calling thread into a network namespace. OSError without the permission."""
    with open(f"/run/netns/{namespace}", "rb") as file:
        _set_namespace(file)


@contextmanager
def inside(namespace: str) -> Iterator[None]:
    """Move the calling thread into a network namespace, and back at the end. Its new children stay there."""
    with open("/proc/thread-self/ns/net", "rb") as before:
        enter(namespace)
        try:
            yield
        finally:
            _set_namespace(before)


def _set_namespace(file: BinaryIO) -> None:
    if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), _CLONE_NEWNET):
        error = ctypes.get_errno()
        raise OSError(error, os.strerror(error), file.name)


class NamespaceThread:
    """Runs functions in a thread in a network namespace, with the loopback interface of that host."""

    def __init__(self, namespace: str) -> None:
        self._thread = ThreadPoolExecutor(1, initializer=enter, initargs=(namespace,))

    def run[**P, T](self, call: Callable[P, T], *args: P.args, **kwargs: P.kwargs) -> T:
        """Call a function in the namespace, and return its result."""
        return self._thread.submit(call, *args, **kwargs).result()

    def close(self) -> None:
        self._thread.shutdown()


class Loopback:
    """Hosts that are only addresses of this machine. They need no root, and have no network faults.

    A port that no other process gets defines the addresses, so servers can use their default ports.
    """

    has_own_hosts = False

    def __init__(self) -> None:
        (port,) = free_ports(1)
        self._subnet = f"127.{port // 256}.{port % 256}"
        self._numbers = itertools.count(1)

    def add_host(self) -> int:
        """Return the number of a new host."""
        return next(self._numbers)

    def address(self, host: int) -> str:
        """Return the IP address of a host."""
        return f"{self._subnet}.{host}"

    def set_connected(self, host: int, *, connected: bool) -> None:
        """Do nothing for a host that is to be connected. Loopback can't disconnect one."""
        assert connected, f"expected a network with hosts of its own, to disconnect host {host}"


class Network:
    """Hosts on a bridge of the kernel, numbered from 1. It begins with ``count`` of them, and needs root.

    Programs in the namespace ``outside`` reach every host, even if the hosts do not reach each other.
    A link is a (source, target) pair, so it has one direction. Each fault lasts as long as its context.
    """

    has_own_hosts = True

    def __init__(self, count: int = 0, subnet: str = SUBNET) -> None:
        self._ip, self._subnet = find("ip"), subnet
        self._first_hosts = count
        self._hosts: list[int] = []
        self._name = f"rxc{os.getpid()}-{next(_NUMBERS)}"
        self.outside = f"{self._name}-outside"

    def __enter__(self) -> Self:
        try:
            self._run("netns", "add", self.outside)
        except OSError as error:
            raise MissingError(f"permission to create network namespaces: {error}") from error
        try:
            self._make()
        except BaseException:
            self._remove()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self._remove()

    def namespace(self, host: int) -> str:
        """Return the name of the host's network namespace."""
        return f"{self._name}-{host}"

    def address(self, host: int) -> str:
        """Return the IP address of a host."""
        return f"{self._subnet}.{host}"

    def command(self, host: int, command: Iterable[str]) -> list[str]:
        """Return the command line that runs ``command`` on a host, in the same process."""
        return self._command(self.namespace(host), command)

    def add_host(self):
        """Create a host, and return its number."""
        host = self._make_host()
        self.set_connected(host, connected=True)
        return host

    def set_connected(self, host, *, connected):
        """Connect a host to the bridge, or disconnect it. Its programs notice only that nothing answers."""
        master = ("master", "bridge") if connected else ("nomaster",)
        self._run("-netns", self.outside, "link", "set", self._port(host), *master)

    @contextmanager
    def alias(self, host, number):
        """Give a host one more address, and yield it."""
        address = f"{self.address(number)}/24 dev eth0"
        self._execute(self.namespace(host), f"ip address add {address}")
        try:
            yield self.address(number)
        finally:
            self._execute(self.namespace(host), f"ip address del {address}")

    @contextmanager
    def cut(self, links, packets="", action="DROP"):
        """Drop the packets on these (source, target) links. ``packets`` is a match of iptables."""
        with ExitStack() as stack:
            for source, target in links:
                rule = f"INPUT -s {self.address(source)} {packets} -j {action}"
                stack.enter_context(self.filtered(target, rule))
            yield

    @contextmanager
    def filtered(self, host, rule):
        """Add a rule of iptables on a host."""
        self._execute(self.namespace(host), f"iptables -w -A {rule}")
        try:
            yield
        finally:
            self._execute(self.namespace(host), f"iptables -w -D {rule}")

    @contextmanager
    def slow(self, host, port, kilobits_per_second):
        """Limit the rate at which long packets reach a TCP port of a host."""
        device = f"dev {self._port(host)}"
        select = f"filter add {device} parent 1: protocol ip"
        self._execute(self.outside, f"tc qdisc add {device} root handle 1: htb")
        try:
            for command in (
                f"class add {device} parent 1: classid 1:1 htb rate 1gbit quantum 1500",
                # The queue is short, so that one connection does not delay the others for long.
                f"qdisc add {device} parent 1:1 tbf rate {kilobits_per_second}kbit burst 8k latency 500ms",
                f"{select} prio 1 u32 {_SHORT_PACKETS} flowid 1:0",  # 1:0 has no limit
                f"{select} prio 2 u32 match ip dport {port} 0xffff flowid 1:1",
            ):
                self._execute(self.outside, f"tc {command}")
            yield
        finally:
            self._execute(self.outside, f"tc qdisc del {device} root")

    def ports(self):
        """Return the interfaces in ``outside`` that lead to the hosts 1, 2, ..."""
        return [self._port(host) for host in self._hosts]

    @contextmanager
    def unbridged(self):
        """Let the bridge connect the hosts only to ``outside``. Another switch can connect their ports."""
        with ExitStack() as stack:
            for port in self.ports():
                with suppress(OSError):  # a host that is off is not on the bridge
                    isolated = f"ip link set dev {port} type bridge_slave isolated"
                    self._execute(self.outside, f"{isolated} on")
                    stack.callback(self._execute, self.outside, f"{isolated} off")
            yield

    def _make(self):
        for command in (
            "link add name bridge address 02:00:00:00:01:00 type bridge",
            f"address add {self.address(_OUTSIDE)}/24 dev bridge",
            "link set dev bridge up",
            "link set dev lo up",
        ):
            self._run("-netns", self.outside, *command.split())
        for _ in range(self._first_hosts):
            self.add_host()

    def _make_host(self) -> int:
        host = len(self._hosts) + 1
        self._hosts.append(host)
        name, port = self.namespace(host), self._port(host)
        link = ("eth0", "type", "veth", "peer", "name")
        mac = f"{_HOSTS_MAC}:{host:02x}"
        inside = ("-netns", name)
        self._run("netns", "add", name)
        self._run(*inside, "link", "add", *link, port, "netns", self.outside)
        self._run(*inside, "link", "set", "eth0", "address", mac)
        self._run(*inside, "address", "add", f"{self.address(host)}/24", "dev", "eth0")
        for device in ("lo", "eth0"):
            self._run(*inside, "link", "set", device, "up")
        self._run("-netns", self.outside, "link", "set", port, "up")
        return host

    def _remove(self) -> None:
        for name in [*map(self.namespace, self._hosts), self.outside]:
            with suppress(OSError):
                self._run("netns", "del", name)

    def _execute(self, namespace: str, command: str) -> None:
        program, *arguments = command.split()
        self._run("netns", "exec", namespace, find(program), *arguments)

    def _port(self, host: int) -> str:
        return f"to{host}"

    def _command(self, namespace: str, command: Iterable[str]) -> list[str]:
        return [self._ip, "netns", "exec", namespace, *command]

    def _run(self, *args: str) -> None:
        result = subprocess.run([self._ip, *args], capture_output=True, text=True, check=False)
        if result.returncode:
            raise OSError(f"ip {' '.join(args)}: {result.stderr.strip()}")
