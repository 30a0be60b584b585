"""The options of all commands that query a running sidecar."""

from __future__ import annotations

import functools
import os
from collections.abc import Callable
from contextlib import suppress
from typing import Any, Final

import click

from raft_exporter.cli.flags import TOKEN
from raft_exporter.cli.host_sidecars import host_sidecars, is_on_host
from raft_exporter.cli.output import show
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.errors import ClientError
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.unix_socket import LOCAL_URL, local_url
from raft_exporter.web.client import Credentials, SidecarClient

USER: Final = "RAFT_EXPORTER_USER"
PASSWORD: Final = "RAFT_EXPORTER_PASSWORD"  # noqa: S105 - the name of the variable

_FILE: Final = click.Path(exists=True, dir_okay=False)


def with_client(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options that select a sidecar, and pass its client to the command as first argument."""

    @functools.wraps(command)
    def run(choice: SidecarChoice, **options: Any) -> None:
        command(choice.one(), **options)

    return with_choice(run)


class SidecarChoice:
    """The sidecars that a command can ask. ``url`` is None without the option."""

    def __init__(self, url: str | None, tls: TlsConfig) -> None:
        self.url = url
        self._connect = functools.partial(SidecarClient, credentials=_credentials(), tls=tls)
        self._all = host_sidecars()
        self._on_host = self._all if any(each.unit.instance for each in self._all) else []
        """Without an instance of the template unit, commands use the default socket or port."""

    def one(self) -> SidecarClient:
        """Return the chosen sidecar, by default that with the lowest port. Name the others of this host."""
        first = next((each for each in self._on_host if each.port is not None), None)
        url = self.url or (first.url if first else local_url())
        if len(self._on_host) > 1 and is_on_host(url):
            asked = next((each.unit.name for each in self._on_host if each.is_at(url)), url)
            others = (f"{each.unit.name} (--url {each.url})" for each in self._on_host if not each.is_at(url))
            show(f"raft-exporter: this asks only {asked}. This host also has {', '.join(others)}", err=True)
        return self._connect(url)

    def all(self, *, with_copies: bool = False) -> dict[str, SidecarClient]:
        """Return all sidecars of this host, by the name of their system. A single one has an empty name.

        ``with_copies``: also on a host that has only copies of the unit, and no instance of the template.
        """
        sidecars = self._all if with_copies else self._on_host
        if self.url or len(sidecars) < 2:
            return {"": self.one()}
        clients: dict[str, SidecarClient] = {}
        for each in sidecars:
            client = self._connect(each.url)
            client.label = f"the sidecar {each.unit.name}"
            name = each.unit.instance or _system_of(client) or each.unit.name
            clients[each.unit.name if name in clients else name] = client
        return clients


def _system_of(client: SidecarClient) -> str | None:
    with suppress(ClientError):  # the next request reports it
        return client.cluster().node.system
    return None


def with_choice(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options that select a sidecar, and pass a SidecarChoice to the command as first argument."""

    @click.option(
        "--url",
        callback=_base_url,
        help="URL of the sidecar, or unix:/path of its socket. Default: the sidecar on this host.",
    )
    @click.option("--ca-file", type=_FILE, help="CA certificates for https. Default: those of the system.")
    @click.option("--cert-file", type=_FILE, help="Client certificate for https.")
    @click.option("--key-file", type=_FILE, help="Key of the client certificate. Default: --cert-file.")
    @functools.wraps(command)
    def run(
        *, url: str | None, ca_file: str | None, cert_file: str | None, key_file: str | None, **options: Any
    ) -> None:
        if key_file and not cert_file:
            raise click.UsageError("--key-file requires --cert-file")
        command(SidecarChoice(url, TlsConfig(ca_file, cert_file, key_file)), **options)

    return run


def _credentials() -> Credentials:
    """Read the credentials from the environment; ClientError if they are invalid or incomplete."""
    token, user, password = map(os.environ.get, (TOKEN, USER, PASSWORD))
    token = (token or "").strip()
    if not token.isascii() or not token.isprintable():
        raise ClientError(f"{TOKEN}: expected a token of printable ASCII characters")
    if (user is None) != (password is None) or ":" in (user or ""):
        raise ClientError(f"expected both {USER} (without a colon) and {PASSWORD}, or neither")
    return Credentials(
        Secret(token) if token else None, user, Secret(password) if password is not None else None
    )


def _base_url(_: click.Context, __: click.Parameter, text: str | None) -> str | None:
    if text is None or text.startswith("unix:/"):
        return text
    if "@" in text:
        # Other users of this host can read the command line.
        raise click.BadParameter(f"expected a URL without credentials: set {USER} and {PASSWORD} instead")
    if not text.startswith(("http://", "https://")):
        raise click.BadParameter(f"expected a URL such as {LOCAL_URL} or unix:/path, got {text!r}")
    return text
