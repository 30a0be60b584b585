"""Parses and checks the URLs of nodes and sidecars in the configuration."""

import re

from raft_exporter.config.addresses import is_socket_path, split_address
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.text import unexpected

SIDECAR_URL = "a sidecar's base URL such as 'http://10.0.0.2:19641', without a path"
SIDECAR_TEMPLATE = "a sidecar's base URL with {host} for the member's host, such as 'http://{host}:19641'"
NODE_URL = "an http or https URL such as 'http://127.0.0.1:8500', without a user"
API_URL = (
    "an http or https URL such as 'http://127.0.0.1:8500', or a socket such as 'unix:///run/consul.sock'"
)
DEFAULT_PORTS = {"http": 80, "https": 443}
MAX_URL = 512
"""The maximum length of a URL."""
_BASE_URL = re.compile(
    r"(?P<scheme>https?)://(?P<host>\[[^\[\]%]+\]|[^\[\]/:@?#%]+)(?::(?P<port>[0-9]{1,5}))?/?"
)
_NODE_URL = re.compile(rf"{_BASE_URL.pattern.removesuffix('/?')}(?:[/?][!-~]*)?")
_BARE_IPV6 = re.compile(r"https?://(?:[0-9A-Fa-f]*:){2}")


def parse_node_url(text: str) -> str:
    """Check an http or https URL without a user, and return it without a slash at the end."""
    if not _is_url(text, _NODE_URL):
        raise _fault(NODE_URL, text)
    return text.removesuffix("/")


def parse_api_url(text: str) -> str:
    """Check the URL of the node's API, as ``parse_node_url``. It can also name a Unix socket."""
    if not text.startswith("unix:"):
        return parse_node_url(text)
    if not text.startswith("unix:///") or not is_socket_path(text.removeprefix("unix://")):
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


def _is_url(text: str, pattern: re.Pattern[str]) -> bool:
    match = pattern.fullmatch(text) if len(text) <= MAX_URL else None
    if match is None or match["port"] == "0":
        return False
    return split_address(f"{match['host']}:{match['port'] or 1}") is not None


def _fault(expected: str, text: str) -> ConfigError:
    hint = ": write an IPv6 address in brackets, as in http://[::1]:8500" if _BARE_IPV6.match(text) else ""
    return unexpected(expected, text, hint)
