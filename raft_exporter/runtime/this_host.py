"""The names, the addresses and the boot time of this host, or of this pod."""

import ipaddress
import socket
import time
from functools import lru_cache
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit

_NAMESPACE_FILE: Final = Path("/var/run/secrets/kubernetes.io/serviceaccount/namespace")
_HOSTNAME_FILE: Final = Path("/etc/hostname")
"""The runtime writes this file once for each pod, and keeps it when a container restarts."""
_DISCARD: Final = 9
"""An arbitrary UDP port for finding the route to an address. No packet is sent to it."""


def is_this_host(host: str) -> bool:
    """Return whether a host name or an IP address belongs to this host. It never asks a name server."""
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return host.lower() == "localhost" or _is_own_name(host.lower(), socket.gethostname().lower())
    # The address belongs to this host if it can be the source address of a connection to itself. Binding
    # alone would not prove that: with ip_nonlocal_bind, a socket can be bound to the addresses of other hosts
    # too. With IPv4, the connection then fails.
    try:
        with socket.socket(
            socket.AF_INET6 if address.version == 6 else socket.AF_INET, socket.SOCK_DGRAM
        ) as sock:
            # Without this, IPv4 chooses the first address of the subnet, even for a second one of this host.
            if address.version == 4 and not address.is_multicast:
                sock.bind((host, 0))
            sock.connect((host, _DISCARD))
            return ipaddress.ip_address(sock.getsockname()[0]) == address
    except OSError:
        return False


def resolves_here(host: str) -> bool | None:
    """Return whether the name server gives ``host`` an address of this host. None without an answer."""
    try:
        return any(is_this_host(str(address[0])) for *_, address in socket.getaddrinfo(host, 0))
    except OSError, UnicodeError:
        return None


def is_local_url(url: str) -> bool:
    """Return whether a URL leads to a Unix socket, or to this host."""
    return url.startswith("unix:") or is_this_host(urlsplit(url).hostname or "")


@lru_cache(maxsize=8)
def short_name_at(host: str) -> str:
    """Return this machine's host name without its domain, to name the node whose Raft address has ``host``.

    Return an empty text if ``host`` is a loopback address, or the IP address of another machine.
    """
    name = socket.gethostname().partition(".")[0]
    try:
        is_here = not ipaddress.ip_address(host).is_loopback and is_this_host(host)
    except ValueError:
        is_here = host not in {"", "localhost"}
    return name if is_here and name != "localhost" else ""


def _is_own_name(name: str, own: str) -> bool:
    """Return whether two names are the same. One of them can be without the domain."""
    return bool(name) and (f"{name}.".startswith(f"{own}.") or f"{own}.".startswith(f"{name}."))


def pod_namespace(file: Path = _NAMESPACE_FILE) -> str:
    """Return the Kubernetes namespace of this process, or an empty text outside of a pod."""
    try:
        return file.read_text(encoding="ascii").strip()
    except OSError, ValueError:
        return ""


def pod_started_at() -> float | None:
    """Return the Unix time at which the container runtime has created this pod. None if that is unknown."""
    try:
        return _HOSTNAME_FILE.stat().st_mtime
    except OSError:
        return None


def booted_at() -> float:
    """Return the Unix time at which this host booted. 0 if the system does not tell."""
    clock = getattr(time, "CLOCK_BOOTTIME", None)
    return 0.0 if clock is None else time.time() - time.clock_gettime(clock)
