"""Parsers for the texts of the configuration file and of flags: durations, addresses, server ids.

Every ``parse_`` function raises ConfigError with the expected and the given text. The caller adds the file
and key, or the flag.
"""

from __future__ import annotations

import ipaddress
import math
import os
import re
import unicodedata
from fractions import Fraction
from functools import lru_cache
from pathlib import Path
from typing import Any

from raft_exporter.runtime.errors import ConfigError

DURATION = "a duration such as '500ms', '1m30s' or '30d'"
ADDRESS = "an address 'host:port', with IPv6 in brackets as in '[::1]:7000'"
LISTEN_ADDRESS = "an address to listen on: 'host:port', '[v6]:port', or ':port' for all addresses"
OBSERVER_LISTEN = "'unix:/path/of/socket' or 'tcp:host:port' on a loopback host"
SERVER_ID = "a server id of 1 to 256 characters without control characters"
NAME = "a text of 1 to 256 characters without control characters"
SIDECAR_URL = "a sidecar's base URL such as 'http://10.0.0.2:19641', without a path"
SIDECAR_TEMPLATE = "a sidecar's base URL with {host} for the member's host, such as 'http://{host}:19641'"
FILE_PATH = "the path of a file"
DIRECTORY_PATH = "the path of a directory"
SOCKET_PATH = "the path of a Unix socket such as '/run/x.sock', or an empty text"
NODE_URL = "an http or https URL such as 'http://127.0.0.1:8500', without a user"
API_URL = (
    "an http or https URL such as 'http://127.0.0.1:8500', or a socket such as 'unix:///run/consul.sock'"
)
TELEMETRY_LISTEN = "'udp:host:port' or 'unixgram:/path/of/socket'"
HOST_NAME = "the name of a host"
FIELD_PATH = "keys and list positions separated by dots, such as 'raft.peers.0'"
GAUGE = "the name of a gauge, with at most one label as in 'raft_state{state=\"Leader\"}'"
MAX_URL = 512
"""The maximum length of a URL."""

_UNITS = {
    "w": Fraction(604_800),
    "d": Fraction(86_400),
    "h": Fraction(3_600),
    "m": Fraction(60),
    "s": Fraction(1),
    "ms": Fraction(1, 1000),
}
# Nine digits are 31 years in seconds. The limit prevents huge numbers.
_DURATION = re.compile("".join(rf"(?:([0-9]{{1,9}}(?:\.[0-9]{{1,9}})?){unit})?" for unit in _UNITS))
_ADDRESS = re.compile(r"(?:\[(?P<v6>[^\[\]]+)\]|(?P<name>[^\[\]:]*)):(?P<port>0|[1-9][0-9]{0,4})")
_HOST_NAME = re.compile(r"[A-Za-z0-9_](?:[A-Za-z0-9_.-]{0,251}[A-Za-z0-9_.])?")
_IPV6 = re.compile(r"[0-9A-Fa-f:.]+(?:%[A-Za-z0-9_.-]+)?")
_BASE_URL = re.compile(
    r"(?P<scheme>https?)://(?P<host>\[[^\[\]%]+\]|[^\[\]/:@?#%]+)(?::(?P<port>[0-9]{1,5}))?/?"
)
_NODE_URL = re.compile(rf"{_BASE_URL.pattern.removesuffix('/?')}(?:[/?][!-~]*)?")
_GAUGE = re.compile(
    r'([A-Za-z_:][A-Za-z0-9_:]{0,255})(?:\{([A-Za-z_][A-Za-z0-9_]{0,63})="([ !#-~]{0,64})"\})?'
)
_BARE_IPV6 = re.compile(r"https?://(?:[0-9A-Fa-f]*:){2}")
# The path of a Unix socket has 108 bytes on Linux, including a zero byte at the end.
_SOCKET_PATH_BYTES = 107
INVISIBLE = re.compile(r"[\u00a0\u1680\u2000-\u200b\u200e\u200f\u202f\u205f\u2060\u3000\ufeff]")
"""Characters that look like a space or like nothing. Texts copied from web pages and chats contain them."""
_WRAPPING = re.compile(rf"[\s\"'\u2018-\u201f\u00ab\u00bb]|{INVISIBLE.pattern}")
# The user and password of a URL. Messages must not contain them.
_USER = re.compile(r":.*@", re.DOTALL)


def shown(value: str | list[Any] | dict[str, Any] | None, limit: int = 60) -> str:
    """Format a value for a message: on one line, escaped, shortened to ``limit`` characters.

    The text before an '@' is hidden, because it may be a password.
    """
    if isinstance(value, str):
        value = _USER.sub(":***@", value)
    match value:
        case None:
            return "nothing"
        case dict():
            return "a mapping"
        case list():
            return "a list"
        case str() if len(value) > limit:
            return f"{value[:limit]!r}... ({len(value)} characters)"
        case _:
            return repr(value)


def one_line(text: str) -> str:
    """Escape all characters that are not printable."""
    return "".join(
        char if char.isprintable() else char.encode("unicode_escape").decode("ascii") for char in text
    )


def parse_duration(text: str) -> float:
    """Convert a duration such as ``500ms``, ``1s``, ``1m30s`` or ``2h`` to seconds.

    The units are w, d, h, m, s and ms, in this order, each at most once.
    """
    match = _DURATION.fullmatch(text)
    if not text or match is None:
        raise _fault(DURATION, text)
    parts = zip(match.groups(), _UNITS.values(), strict=True)
    return float(sum(Fraction(number) * unit for number, unit in parts if number is not None))


def format_duration(seconds: float) -> str:
    """Format seconds for ``parse_duration``. Whole milliseconds are exact."""
    if not 0 <= seconds < 1e9:
        return f"{seconds:g}s"
    rest, text = Fraction(round(seconds * 1000), 1000), ""
    if not math.isclose(float(rest), seconds):
        return f"{seconds:g}s"
    for unit in ("d", "h", "m", "s", "ms"):
        count, rest = divmod(rest, _UNITS[unit])
        text += f"{count}{unit}" if count else ""
    return text or "0s"


def parse_address(text: str) -> tuple[str, int]:
    """Split ``host:port`` or ``[v6]:port`` into the host without brackets and the port."""
    parts = _split(text)
    if parts is None or not parts[0] or parts[1] == 0:
        raise _fault(ADDRESS, text)
    return parts


def parse_listen_address(text: str) -> tuple[str, int]:
    """Split an address to listen on into host and port. An empty host means all addresses."""
    parts = _split(text)
    if parts is None:
        raise _fault(LISTEN_ADDRESS, text)
    return parts


def parse_observer_listen(text: str) -> Path | tuple[str, int]:
    """Return the path of a Unix socket, or a loopback host and port.

    Other hosts are not allowed, because the observer's connection has no authentication.
    """
    scheme, _, rest = text.partition(":")
    if scheme == "unix" and _is_socket_path(rest):
        return Path(rest)
    parts = _split(rest) if scheme == "tcp" else None
    if parts is None or not _is_loopback(parts[0]):
        raise _fault(OBSERVER_LISTEN, text)
    return parts


def parse_telemetry_listen(text: str) -> Path | tuple[str, int]:
    """Return the path of a Unix datagram socket, or a host and port."""
    scheme, _, rest = text.partition(":")
    if scheme == "unixgram" and _is_socket_path(rest):
        return Path(rest)
    parts = _split(rest) if scheme == "udp" else None
    if parts is None:
        raise _fault(TELEMETRY_LISTEN, text)
    return parts


def parse_server_id(text: str) -> str:
    """Check a Raft server id, and return it unchanged."""
    if not is_text(text, 256):
        raise _fault(SERVER_ID, text)
    if _WRAPPING.match(text[0]) or _WRAPPING.match(text[-1]):
        raise _fault("a server id without spaces, invisible characters or quotes around it", text)
    return text


def parse_name(text: str) -> str:
    """Check a name, and return it unchanged."""
    if not is_text(text, 256):
        raise _fault(NAME, text)
    return text


def is_text(text: str, limit: int) -> bool:
    """Return whether a text has 1 to ``limit`` characters, and no control characters."""
    return 1 <= len(text) <= limit and not any(
        unicodedata.category(char) in {"Cc", "Cs", "Zl", "Zp"} for char in text
    )


def parse_file_path(text: str) -> str:
    """Check the path of a file, and return it with the home directory in place of ``~``."""
    return _parse_path(text, FILE_PATH)


def parse_directory_path(text: str) -> str:
    """Check the path of a directory, and return it with the home directory in place of ``~``."""
    return _parse_path(text, DIRECTORY_PATH)


def _parse_path(text: str, expected: str) -> str:
    if not is_text(text, 4096) or "-----BEGIN" in text:
        # The message does not show the text, because it may be a secret instead of the path of its file.
        raise ConfigError([f"expected {expected}, got a text of {len(text)} characters"])
    return os.path.expanduser(text)


def parse_socket_path(text: str) -> str:
    """Check the path of a Unix socket, which may be empty, and return it unchanged."""
    if text and not _is_socket_path(text):
        raise _fault(SOCKET_PATH, text)
    return text


def parse_host_name(text: str) -> str:
    """Check the name or address of a host, and return it unchanged."""
    if _HOST_NAME.fullmatch(text) is None and _ip(text) is None:
        raise _fault(HOST_NAME, text)
    return text


def parse_field_path(text: str) -> str:
    """Check the path of a JSON value, and return it unchanged."""
    if not is_text(text, 256) or "" in text.split("."):
        raise _fault(FIELD_PATH, text)
    return text


def parse_gauge(text: str) -> tuple[str, tuple[str, str] | None]:
    """Split a series into the name of its metric and its label."""
    match = _GAUGE.fullmatch(text)
    if match is None:
        raise _fault(GAUGE, text)
    return match[1], (match[2], match[3]) if match[2] else None


def parse_node_url(text: str) -> str:
    """Check an http or https URL without a user, and return it without a slash at the end."""
    if not _is_url(text, _NODE_URL):
        raise _fault(NODE_URL, text)
    return text.removesuffix("/")


def parse_api_url(text: str) -> str:
    """Check the URL of the node's API, as ``parse_node_url``. It can also name a Unix socket."""
    if not text.startswith("unix:"):
        return parse_node_url(text)
    if not text.startswith("unix:///") or not _is_socket_path(text.removeprefix("unix://")):
        raise _fault(API_URL, text)
    return text


def parse_sidecar_url(text: str) -> str:
    """Check a URL without user, path and query, and return it without a slash at the end."""
    if not _is_url(text, _BASE_URL):
        raise _fault(SIDECAR_URL, text)
    return text.removesuffix("/")


def parse_sidecar_template(text: str) -> str:
    """Check a base URL with ``{host}`` as its host, and return it without a slash at the end."""
    before, host, after = text.partition("{host}")
    if not (host and before in {"http://", "https://"} and _is_url(f"{before}[::1]{after}", _BASE_URL)):
        raise _fault(SIDECAR_TEMPLATE, text)
    return text.removesuffix("/")


def host_of_url(url: str) -> str:
    """Return the host of a valid sidecar URL without brackets."""
    match = _BASE_URL.fullmatch(url)
    return match["host"].strip("[]") if match else ""


def same_host_key(host: str) -> str:
    """Return the same key for different spellings of a host (upper and lower case, long and short IPv6)."""
    return str(ipaddress.IPv6Address(host)) if ":" in host else host.lower()


def same_address_key(text: str) -> tuple[str, int]:
    """Return the same key for different spellings of an address."""
    host, port = parse_address(text)
    return (same_host_key(host), port)


def _fault(expected: str, text: str) -> ConfigError:
    hint = ": write an IPv6 address in brackets, as in http://[::1]:8500" if _BARE_IPV6.match(text) else ""
    return ConfigError([f"expected {expected}, got {shown(text)}{hint}"])


@lru_cache  # the addresses of all members are parsed at each run of the failure detector
def _split(text: str) -> tuple[str, int] | None:
    match = _ADDRESS.fullmatch(text)
    if match is None:
        return None
    v6, name, port = match["v6"], match["name"], int(match["port"])
    if port > 65_535 or not (_is_ipv6(v6) if v6 is not None else _is_host(name)):
        return None
    return (name if v6 is None else v6, port)


def _is_url(text: str, pattern: re.Pattern[str]) -> bool:
    match = pattern.fullmatch(text) if len(text) <= MAX_URL else None
    if match is None or match["port"] == "0":
        return False
    return _split(f"{match['host']}:{match['port'] or 1}") is not None


def _is_socket_path(text: str) -> bool:
    return text.startswith("/") and text.isprintable() and len(text.encode()) <= _SOCKET_PATH_BYTES


def _is_ipv6(text: str) -> bool:
    return _IPV6.fullmatch(text) is not None and isinstance(_ip(text), ipaddress.IPv6Address)


def _is_host(name: str) -> bool:
    if not name or not name.strip("0123456789."):
        return not name or _ip(name) is not None
    return _HOST_NAME.fullmatch(name) is not None


def _is_loopback(host: str) -> bool:
    ip = _ip(host)
    return host.lower() == "localhost" if ip is None else ip.is_loopback


def _ip(text: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(text)
    except ValueError:
        return None
