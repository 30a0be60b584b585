"""Reads the listening TCP sockets of this network from /proc. That needs no permission."""

import ipaddress
import sys
from itertools import islice, takewhile
from pathlib import Path
from typing import Final

_LISTENING: Final = "0A"


def listeners(proc: Path) -> dict[str, tuple[str, int]]:
    """Return a host and a port for each socket, by the socket's name in a process's ``fd`` folder."""
    found = {}
    for table in filter(Path.exists, (proc / "net/tcp", proc / "net/tcp6")):
        with table.open() as lines:
            rows = map(str.split, islice(lines, 1, None))
            # The listeners come first, and a busy server has many thousands of connections after them.
            for fields in takewhile(lambda row: row[3] == _LISTENING, rows):
                host, port = fields[1].split(":")
                found[f"socket:[{fields[9]}]"] = _host(host), int(port, 16)
    return found


def sockets_at(port: int, proc: Path) -> frozenset[str]:
    """Return the names of the sockets that listen on a port. A restarted server has new sockets."""
    return frozenset(name for name, (_, at) in listeners(proc).items() if at == port)


def _host(text: str) -> str:
    """Decode an address, which the kernel prints as 32-bit numbers.

    A wildcard address becomes 127.0.0.1. That also works for ``[::]``, because a Go server accepts IPv4 there
    too.
    """
    words = (int(text[at : at + 8], 16).to_bytes(4, sys.byteorder) for at in range(0, len(text), 8))
    address = ipaddress.ip_address(b"".join(words))
    return "127.0.0.1" if address.is_unspecified else str(getattr(address, "ipv4_mapped", None) or address)
