"""An Ethernet switch in user space that drops and delays frames between hosts, separately for each direction.

Run it as a script in its own network namespace: ``switch.py CONTROL SEED PORT...``. Port n leads to the host
with the MAC address 02:00:00:00:00:0n. CONTROL is the path of the Unix socket that receives commands. Not
every kernel has netem, and netem can't drop frames in only one direction.

The switch can also answer like a firewall that rejects a TCP port of a host.
"""

import heapq
import itertools
import json
import random
import selectors
import socket
import struct
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final, TypeAlias

Loss: TypeAlias = dict[tuple[int, int], float]
"""The probability of dropping a frame by (source, target). 1 cuts the link."""

Delay: TypeAlias = dict[tuple[int, int], float]
"""The delay of each frame in seconds by (source, target)."""

HOSTS_MAC: Final = b"\x02\x00\x00\x00\x00"
"""The start of the MAC address of each host. The last byte is the number of the port."""

_ETH_P_ALL: Final = 3
_SOL_PACKET: Final = 263
_PACKET_VNET_HDR: Final = 15
_PACKET_IGNORE_OUTGOING: Final = 23
_HEADER: Final = 10  # struct virtio_net_hdr: offloaded checksums and segmentation
_IP: Final = _HEADER + 14
_TCP: Final = _IP + 20
_SYN, _RESET, _ACK = 0x02, 0x04, 0x10
_BURST: Final = 64


class Switch:
    """Forwards frames. ``ports`` are the names of the interfaces to hosts 1, 2, ..."""

    def __init__(self, ports: Sequence[str], seed: int) -> None:
        self.loss: Loss = {}
        self.delay: Delay = {}
        self.rejected: dict[int, int] = {}
        """The TCP port that a host rejects."""
        self._delayed: list[tuple[float, int, int, bytes]] = []
        """The time to send, a serial number, the target and the frame, as a heap."""
        self._serial = itertools.count()
        self._random = random.Random(seed)
        self._ports = {number: _raw_socket(name) for number, name in enumerate(ports, 1)}
        self._frame = bytearray(1 << 17)

    def run(self, control: Path) -> None:
        """Forward frames and execute commands until the process ends."""
        with selectors.DefaultSelector() as selector, socket.socket(socket.AF_UNIX) as commands:
            unready = control.with_suffix(".unready")
            commands.bind(str(unready))
            commands.listen()
            unready.rename(control)  # a bound socket refuses connections until it listens
            selector.register(commands, selectors.EVENT_READ, None)
            for number, port in self._ports.items():
                selector.register(port, selectors.EVENT_READ, number)
            while True:
                rest = max(self._delayed[0][0] - time.monotonic(), 0) if self._delayed else None
                for key, _ in selector.select(rest):
                    if key.data is None:
                        self._execute(commands)
                    else:
                        self._forward(key.data)
                while self._delayed and self._delayed[0][0] <= time.monotonic():
                    _, _, to, frame = heapq.heappop(self._delayed)
                    self._send(to, frame)

    def _execute(self, commands: socket.socket) -> None:
        """Execute a command. It replaces all previous faults."""
        command, _ = commands.accept()
        with command, command.makefile("rwb") as lines, suppress(OSError):
            loss, delay, rejected = json.loads(lines.readline())
            self.loss = {(source, target): each for source, target, each in loss}
            self.delay = {(source, target): each for source, target, each in delay}
            self.rejected = dict(rejected)
            lines.write(b"ok\n")

    def _forward(self, source: int) -> None:
        port, frame = self._ports[source], memoryview(self._frame)
        with suppress(OSError):  # no more frames
            for _ in range(_BURST):
                length = port.recv_into(frame)
                target = bytes(frame[_HEADER : _HEADER + 6])
                known = target[:5] == HOSTS_MAC
                for to in (target[5],) if known else self._ports:
                    if to != source and to in self._ports:
                        self._forward_to(source, to, frame[:length])

    def _forward_to(self, source: int, to: int, frame: memoryview) -> None:
        loss, delay = self.loss.get((source, to), 0.0), self.delay.get((source, to), 0.0)
        if loss and self._random.random() < loss:
            return
        if to in self.rejected and _is_for_port(frame, self.rejected[to]):
            self._send(source, reset(frame))
        elif delay:
            due = time.monotonic() + delay
            heapq.heappush(self._delayed, (due, next(self._serial), to, bytes(frame)))
        else:
            self._send(to, frame)

    def _send(self, to: int, frame: memoryview | bytes) -> None:
        with suppress(OSError):  # the queue is full
            self._ports[to].send(frame)


def _is_for_port(frame: memoryview, port: int) -> bool:
    """Return whether this is an IPv4 frame with a TCP segment for this port, and not a reset."""
    return (
        bytes(frame[_IP - 2 : _IP + 1]) == b"\x08\x00\x45"
        and frame[_IP + 9] == socket.IPPROTO_TCP
        and int.from_bytes(frame[_TCP + 2 : _TCP + 4]) == port
        and not frame[_TCP + 13] & _RESET
    )


def reset(frame: memoryview) -> bytes:
    """Return the TCP reset with which a firewall answers a frame (RFC 9293, 3.10.7.1)."""
    target, source = frame[_HEADER : _HEADER + 6], frame[_HEADER + 6 : _HEADER + 12]
    source_ip, target_ip = frame[_IP + 12 : _IP + 16], frame[_IP + 16 : _IP + 20]
    ports = bytes(frame[_TCP + 2 : _TCP + 4]) + bytes(frame[_TCP : _TCP + 2])
    sequence, acknowledged, length, flags = struct.unpack("!IIBB", frame[_TCP + 4 : _TCP + 14])
    if flags & _ACK:
        numbers = struct.pack("!IIBB", acknowledged, 0, 5 << 4, _RESET)
    else:
        data = int.from_bytes(frame[_IP + 2 : _IP + 4]) - 20 - 4 * (length >> 4)
        end = (sequence + data + bool(flags & _SYN)) % (1 << 32)
        numbers = struct.pack("!IIBB", 0, end, 5 << 4, _RESET | _ACK)
    addresses = bytes(target_ip) + bytes(source_ip)
    tcp = ports + numbers + bytes(6)
    check = _checksum(addresses + struct.pack("!HH", socket.IPPROTO_TCP, len(tcp)) + tcp)
    tcp = tcp[:16] + check + tcp[18:]
    ip = struct.pack("!BBHIBBH", 0x45, 0, 20 + len(tcp), 0, 64, socket.IPPROTO_TCP, 0) + addresses
    ip = ip[:10] + _checksum(ip) + ip[12:]
    return bytes(_HEADER) + bytes(source) + bytes(target) + b"\x08\x00" + ip + tcp


def _checksum(data: bytes) -> bytes:
    """Return the Internet checksum (RFC 1071) of an even number of bytes."""
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    while total >> 16:
        total = (total & 0xFFFF) + (total >> 16)
    return struct.pack("!H", ~total & 0xFFFF)


def send_command(
    control: Path,
    loss: Loss,
    delay: Delay | None = None,
    rejected: dict[int, int] | None = None,
    patience: float = 10.0,
) -> None:
    """Replace all faults. ``rejected`` is the rejected TCP port by host. OSError if there is no answer."""
    with socket.socket(socket.AF_UNIX) as command:
        command.settimeout(patience)
        command.connect(str(control))
        with command.makefile("rwb") as lines:
            links = [[[*link, each] for link, each in faults.items()] for faults in (loss, delay or {})]
            lines.write(json.dumps([*links, list((rejected or {}).items())]).encode() + b"\n")
            lines.flush()
            answer = lines.readline()
    if not answer:
        raise OSError("the switch did not answer")


def _raw_socket(interface: str) -> socket.socket:
    port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(_ETH_P_ALL))
    port.setsockopt(_SOL_PACKET, _PACKET_VNET_HDR, 1)
    port.setsockopt(_SOL_PACKET, _PACKET_IGNORE_OUTGOING, struct.pack("i", 1))
    port.bind((interface, _ETH_P_ALL))
    port.setblocking(False)
    return port


if __name__ == "__main__":
    Switch(sys.argv[3:], int(sys.argv[2])).run(Path(sys.argv[1]))
