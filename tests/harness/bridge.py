"""Simulated hosts on a bridge of the kernel, for real servers: the ``switch`` copies each frame in Python."""

import subprocess
from contextlib import ExitStack, contextmanager

from tests.harness.network import Network

_OBSERVER = 253
"""The number in the address of the bridge itself."""
_SHORT_PACKETS = "match u16 0 0xfe00 at 2"
"""IP packets of less than 512 bytes, such as heartbeats."""


class Bridge(Network):
    """A network to which hosts are added while it runs.

    Programs in the namespace ``outside`` reach every host, also if the hosts do not reach each other.
    Each fault lasts as long as its context. The faults of the ``switch`` do not exist here.
    """

    def __init__(self, ip, home):
        super().__init__(ip, 0, home, seed=0)
        self.outside = self._switch_namespace

    def add_host(self):
        """Create a host, and return its number."""
        host = len(self._hosts) + 1
        self._hosts.append(host)
        self._make_host(host)
        self.set_connected(host, connected=True)
        return host

    def set_connected(self, host, *, connected):
        """Connect a host to the bridge, or disconnect it. Its programs notice only that nothing answers."""
        master = ("master", "bridge") if connected else ("nomaster",)
        self._run("-netns", self.outside, "link", "set", self._port(host), *master)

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

    def _make(self):
        self._run("netns", "add", self.outside)
        for command in (
            "link add name bridge address 02:00:00:00:01:00 type bridge",
            f"address add {self.address(_OBSERVER)}/24 dev bridge",
            "link set dev bridge up",
            "link set dev lo up",
        ):
            self._run("-netns", self.outside, *command.split())

    def _execute(self, namespace, command):
        words = self._command(namespace, command.split())
        result = subprocess.run(words, capture_output=True, text=True, check=False)
        if result.returncode:
            raise OSError(f"{command}: {result.stderr.strip()}")
