"""Reads a web configuration file of the Prometheus exporter-toolkit: TLS, users, headers, rate limit.

The format is described in the toolkit's docs/web-configuration.md. Settings that Python does not support are
errors. Relative paths are relative to the file.
"""

import ipaddress
import re
import ssl
from collections.abc import Mapping, Set
from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated, Final, Literal, TypeAlias

import bcrypt
import msgspec
from msgspec import Meta, Struct

from raft_exporter.config import durations
from raft_exporter.config.durations import parse_duration
from raft_exporter.config.protection import in_use
from raft_exporter.config.server_tls import ServedChain, TlsServerConfig, server_context
from raft_exporter.config.strict_yaml import (
    Faults,
    Notation,
    Tree,
    check_bounds,
    join_path,
    read_text,
    read_tree,
    to_struct,
)
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.text import shown
from raft_exporter.runtime.watched_files import FileState, state_of

MAX_COST: Final = 18
"""The highest bcrypt cost that a password hash may have.

At this cost, the first check of a password takes 15 seconds. Each further step of the cost doubles that time.
"""

_HASH: Final = re.compile(r"(?P<salt>\$2[aby]\$(?P<cost>[0-9]{2})\$[./A-Za-z0-9]{22})[./A-Za-z0-9]{31}")
_SECRET_KEYS: Final = re.compile(r"|basic_auth_users.*|tls_server_config(\.(cert|key|client_ca))?", re.DOTALL)
_HEADER: Final = "a header's value of visible ASCII characters and spaces"


def _header(text: str) -> str:
    if not (text.isascii() and text.isprintable()):
        raise ConfigError([f"expected {_HEADER}, got {shown(text)}"])
    return text.strip()


_Header: TypeAlias = Annotated[str, Notation(_HEADER, _header)]


class HeadersConfig(Struct, frozen=True):
    """Headers of every response. They override the default headers. Empty ones are not sent."""

    csp: _Header = msgspec.field(default="", name="Content-Security-Policy")
    frame: Literal["", "deny", "sameorigin"] = msgspec.field(default="", name="X-Frame-Options")
    content_type: Literal["", "nosniff"] = msgspec.field(default="", name="X-Content-Type-Options")
    xss: _Header = msgspec.field(default="", name="X-XSS-Protection")
    sts: _Header = msgspec.field(default="", name="Strict-Transport-Security")


class HttpServerConfig(Struct, frozen=True):
    """The section ``http_server_config``. HTTP/2 is not supported."""

    http2: bool = False
    headers: HeadersConfig = HeadersConfig()


class RateLimitConfig(Struct, frozen=True):
    """The section ``rate_limit``. It applies to all requests together, including those of other sidecars."""

    interval: Annotated[float, Notation(durations.DURATION, parse_duration), Meta(ge=0.0, le=3600.0)] = 0.0
    """The seconds after which one more request is allowed. 0 means no limit."""
    burst: Annotated[int, Meta(ge=0, le=1_000_000)] = 0
    """The number of requests that are accepted at once."""


class WebFile(Struct, frozen=True):
    """The whole file."""

    tls_server_config: TlsServerConfig = TlsServerConfig()
    http_server_config: HttpServerConfig = HttpServerConfig()
    basic_auth_users: None = None
    """A placeholder that declares the key.

    ``_users`` reads this section separately, because its keys are user names.
    """
    rate_limit: RateLimitConfig = RateLimitConfig()


@dataclass(frozen=True)
class WebSettings:
    """The settings of the file. ``repr`` does not show secrets."""

    context: ssl.SSLContext | None = field(default=None, repr=False)
    """The TLS context of the server, or None without TLS."""
    chain: ServedChain | None = None
    """The certificates in ``context``."""
    requires_certificate: bool = False
    allowed_sans: frozenset[str] | None = None
    """The allowed Subject Alternative Names, normalized by ``san``.

    A client certificate must have at least one of them. None allows any name.
    """
    users: Mapping[str, bytes] = field(default_factory=dict, repr=False)
    """The bcrypt hash of the password of each user."""
    headers: Mapping[str, str] = field(default_factory=dict)
    rate_limit: RateLimitConfig = field(default_factory=RateLimitConfig)
    files: tuple[Path, ...] = ()
    """The web configuration file and the files that it names."""
    state: FileState = ()
    """The state of ``files`` before they were read."""

    @property
    def protection(self) -> Set[str]:
        """The names of the settings in use that restrict clients. A reload must not remove them."""
        tls = self.context
        return in_use(
            {
                "tls_server_config": tls,
                "tls_server_config.client_ca_file": tls and tls.verify_mode,
                "tls_server_config.client_auth_type": self.requires_certificate,
                "tls_server_config.client_allowed_sans": self.allowed_sans is not None,
                "tls_server_config.min_version": tls and tls.minimum_version == ssl.TLSVersion.TLSv1_3,
                "basic_auth_users": self.users,
                "rate_limit": self.rate_limit.interval,
            }
        )

    def changed(self) -> bool:
        """Return whether one of the files has changed."""
        return state_of(self.files) != self.state


def san(text: str) -> str:
    """Normalize a Subject Alternative Name for comparisons."""
    try:
        return str(ipaddress.ip_address(text))
    except ValueError:
        return text


def load(path: Path) -> WebSettings:
    """Read a web configuration file and the files that it names. ConfigError has one line for each error.

    No error message contains a private key or a password hash, or a value that was given in place of one.
    """
    faults = _DiscreetFaults(str(path))
    before = state_of([path])
    tree = read_tree(read_text(path, faults), faults)
    if tree is None:
        faults.add("", "the file is empty: expected settings, or {} for none")
    file, users = _read(tree, faults)
    faults.raise_any()
    tls = file.tls_server_config
    named = [path.parent / each for each in (tls.cert_file, tls.key_file, tls.client_ca_file) if each]
    state = before + state_of(named)
    context, chain = server_context(tls, path, "tls_server_config", faults) if tls.wanted else (None, None)
    _check(file, faults)
    faults.raise_any()
    headers = msgspec.to_builtins(file.http_server_config.headers)
    sans = tls.client_allowed_sans
    return WebSettings(
        context=context,
        chain=chain,
        requires_certificate=tls.requires_certificate,
        allowed_sans=None if sans is None else frozenset(map(san, sans)),
        users=users,
        headers={name: value for name, value in headers.items() if value},
        rate_limit=file.rate_limit,
        files=(path, *named),
        state=state,
    )


class _DiscreetFaults(Faults):
    """Errors that do not show the given value if it may be a secret."""

    def add(self, path: str, text: str) -> None:
        if _SECRET_KEYS.fullmatch(path) or "PRIVATE KEY" in text:
            text = text.partition(", got ")[0]
        super().add(path, text)


def _read(tree: Tree, faults: Faults) -> tuple[WebFile, dict[str, bytes]]:
    users: dict[str, bytes] = {}
    if isinstance(tree, dict):
        users = _users(tree.pop("basic_auth_users", None), "basic_auth_users", faults)
        limit = tree.get("rate_limit")
        if isinstance(limit, dict) and limit.get("interval") == "0":
            del limit["interval"]  # the format allows 0 without a unit
    return to_struct(tree, WebFile, "", faults), users


def _users(tree: Tree, path: str, faults: Faults) -> dict[str, bytes]:
    if tree is None:
        return {}
    if not isinstance(tree, dict):
        faults.add(path, "expected names, each with a bcrypt hash")
        return {}
    users = {}
    for name, value in tree.items():
        fault = _fault_of_user(name, value)
        if fault:
            faults.add(join_path(path, name), fault)
        else:
            users[name] = str(value).encode()
    return users


def _fault_of_user(name: str, value: Tree) -> str | None:
    match = _HASH.fullmatch(value) if isinstance(value, str) else None
    if not name or ":" in name:
        return "expected a name without a colon"
    if match is None:
        return "expected a bcrypt hash, such as 'htpasswd -nBC 10 NAME' prints after the colon"
    if not 4 <= int(match["cost"]) <= MAX_COST:
        return f"expected a bcrypt hash of a cost from 4 to {MAX_COST}, got {match['cost']}"
    try:
        bcrypt.hashpw(b"", re.sub(r"\$[0-9]{2}\$", "$04$", match["salt"]).encode())
    except ValueError:
        return "expected a bcrypt hash, got one with an invalid salt"
    return None


def _check(file: WebFile, faults: Faults) -> None:
    check_bounds(file, "", faults)
    if file.http_server_config.http2:
        faults.add("http_server_config.http2", "expected false, or no such key: HTTP/2 is not supported")
    tls, defaults = file.tls_server_config, TlsServerConfig()
    if not tls.wanted and tls != defaults:
        faults.add("tls_server_config", "expected cert_file and key_file: the other keys need them")
    if file.rate_limit.interval and not file.rate_limit.burst:
        faults.add("rate_limit.burst", "expected at least 1 if an interval is set")
