"""The options of all commands that query a running sidecar."""

import functools
import os
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any, Final

import click

from raft_exporter.cli.flags import TOKEN
from raft_exporter.cli.host_sidecars import HostSidecar, host_sidecars, is_on_host
from raft_exporter.cli.output import show
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.errors import ClientError
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.text import one_line, shown
from raft_exporter.runtime.units import units
from raft_exporter.runtime.unix_socket import LOCAL_URL, local_url
from raft_exporter.views.api_types import MemberView
from raft_exporter.views.member_lookup import find_members
from raft_exporter.web.client import Credentials, FailoverClient, LocalClient, SidecarClient

USER: Final = "RAFT_EXPORTER_USER"
PASSWORD: Final = "RAFT_EXPORTER_PASSWORD"  # noqa: S105 - the name of the variable

_URL_HELP: Final = "URL of the sidecar, or unix:/path of its socket. Default: the sidecar on this host."
_FILE: Final = click.Path(exists=True, dir_okay=False)


def with_client(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options that select a sidecar, and pass its client to the command as first argument.

    A host can run several sidecars, such as one for Consul and one for Nomad. If no option selects one, and
    the command has a parameter ``peer``, it gets the sidecar whose cluster has that member.
    """

    @functools.wraps(command)
    def run(choice: SidecarChoice, **options: Any) -> None:
        command(choice.one(options.get("peer") or ""), **options)

    return with_choice(run)


class SidecarChoice:
    """The sidecars that a command can ask, and the choice among them.

    A host can have one sidecar for each system that it runs, such as Consul and Nomad.

    ``url`` and ``system`` are the values of ``--url`` and ``--system``, or None. ``tls`` is None without
    a TLS option. ``spare_urls`` lead to other sidecars of the same cluster, in case the one at ``url`` fails.
    """

    def __init__(
        self,
        url: str | None = None,
        system: str | None = None,
        tls: TlsConfig | None = None,
        spare_urls: Sequence[str] = (),
    ) -> None:
        self.url, self.system, self.tls = url, system, tls
        self._spare_urls = spare_urls
        self._credentials = _credentials()
        self._on_host = self._all if any(unit.instance for unit in units()) else []
        """The sidecars of this host among which a command chooses.

        The list is filled only if the host uses systemd's template unit, as in ``raft-exporter@vault``. On
        other hosts it is empty, and commands use the default socket or port.
        """

    @functools.cached_property
    def _all(self) -> list[HostSidecar]:
        """All sidecars of this host. Reading their configurations is slow, and most commands need none."""
        return host_sidecars()

    @functools.cached_property
    def candidates(self) -> dict[str, SidecarClient]:
        """The sidecars by system, if the host has several and no option selects one. Otherwise empty."""
        return {} if self.url or self.system or len(self._on_host) < 2 else self._by_system()

    def forget_spare_urls(self) -> None:
        """Ask only the sidecar at ``url``. That is for a command about the server of that sidecar."""
        self._spare_urls = ()

    def one(self, member: str = "") -> SidecarClient:
        """Return the one sidecar that a command should ask.

        ``--system`` or ``--url`` selects it. Without these options, on a host with several sidecars,
        :meth:`system_of` chooses it by the name ``member``.

        If the host has other sidecars, a note on standard error names them.
        """
        if self.system:
            return self._of_system(self.system)
        if self.url and self._spare_urls:
            return FailoverClient([*map(self._connect, (self.url, *self._spare_urls))])
        first = next((each for each in self._on_host if each.port is not None), None)
        if first and self.candidates:
            client = self.candidates[self.system_of(member)]
        else:
            client = self._connect(self.url or (first.url if first else None))
        if len(self._on_host) > 1 and is_on_host(client.url):
            self._name_the_others(client.url)
        return client

    def system_of(self, member: str) -> str:
        """Return the system, such as Consul, whose sidecar should handle a command about ``member``.

        The first rule that applies decides:

        - All sidecars list their members, and only one system has a member with exactly this name or id. The
          result is that system.
        - Otherwise, it is the first system that may have the member: ``member`` matches one of its members,
          for example by address, or its sidecar can't list the members.
        - Otherwise, it is the first of the :attr:`candidates`, or empty if there are none.
        """
        members = {system: _members_of(each) for system, each in self.candidates.items()} if member else {}
        fitting = [
            system
            for system, its_members in members.items()
            if not its_members or find_members(its_members, member)
        ]
        exact = [
            system for system in fitting if any(member in {each.id, each.name} for each in members[system])
        ]
        if len(exact) == 1 and all(members.values()):
            return exact[0]
        return next(iter(fitting or self.candidates), "")

    def all(self, *, with_copies: bool = False) -> dict[str, SidecarClient]:
        """Return the sidecars to ask, by the name of their system. A single sidecar has an empty name.

        Normally, a host counts as having several sidecars only if one of them is an instance of systemd's
        template unit. With ``with_copies``, copies of the ordinary unit file count too.
        """
        if with_copies and len(self._all) > 1:
            return self._by_system()
        return self.candidates or {"": self._default}

    def _connect(self, url: str | None) -> SidecarClient:
        """Return the client for a URL, or for the default socket or port.

        Within a cluster of this host, it uses the local sidecar's files.
        """
        given = self._credentials, self.tls
        client: SidecarClient
        if url is None:
            client = LocalClient(local_url(), *given, warn=_warn)
        else:
            client = self._of_member(url) or SidecarClient(url, *given, warn=_warn)
        client.for_others = functools.partial(self._for_others, client.url, client.for_others)
        return client

    def _for_others(
        self, url: str, otherwise: Callable[[], tuple[Credentials, TlsConfig]]
    ) -> tuple[Credentials, TlsConfig]:
        """Return how to reach the other sidecars of ``url``. If it is on this host, use its files."""
        own = next((each for each in self._all if each.is_at(url)), None)
        return own.for_others(self._credentials, self.tls or TlsConfig()) if own else otherwise()

    def _of_member(self, url: str) -> SidecarClient | None:
        """Return the client for an https URL that a sidecar of this host lists as that of a member.

        Any other URL must not get this host's token, because the same CA can certify other programs too.
        """
        for own in self._all if url.startswith("https:") else ():
            if own.config is not None and own.url.startswith("unix:"):
                local = SidecarClient(own.url)
                local.for_others = functools.partial(
                    own.for_others, self._credentials, self.tls or TlsConfig()
                )
                with suppress(ClientError):
                    for client in local.sidecars().values():
                        if client.url == url.rstrip("/"):
                            return client
        return None

    def _by_system(self) -> dict[str, SidecarClient]:
        clients: dict[str, SidecarClient] = {}
        for each in self._all:
            client = self._connect(each.url)
            client.label = f"the sidecar {each.unit.name}"
            name = each.unit.instance or _system_of(client) or each.unit.name
            client.system = each.unit.name if name in clients else name
            clients[client.system] = client
        return clients

    def _of_system(self, system: str) -> SidecarClient:
        """Return the sidecar that ``--system`` selects. ClientError if this host has none for that system.

        The option also works on a host with only one sidecar, because the user may have copied the command
        from the advice of another host.
        """
        if self._on_host or len(self._all) > 1:
            clients = self._by_system()
        else:
            only = self._connect(None)
            clients = {only.cluster().node.system or "unknown": only}
        if system not in clients:
            systems = one_line(", ".join(clients))
            raise ClientError(f"--system: expected a system of this host ({systems}), got {shown(system)}")
        return clients[system]

    def _name_the_others(self, url: str) -> None:
        asked = next((each.unit.name for each in self._on_host if each.is_at(url)), url)
        others = (f"{each.unit.name} ({each.option})" for each in self._on_host if not each.is_at(url))
        show(f"raft-exporter: this asks only {asked}. This host also has {', '.join(others)}", err=True)

    @functools.cached_property
    def _default(self) -> SidecarClient:
        return self.one()


def _warn(text: str) -> None:
    show(f"raft-exporter: warning: {text}", err=True)


def _members_of(client: SidecarClient) -> Sequence[MemberView]:
    with suppress(ClientError):  # the next request to this sidecar reports the error
        view = client.cluster()
        return view.members if view.quorum.voters else ()
    return ()


def _system_of(client: SidecarClient) -> str | None:
    with suppress(ClientError):  # the next request to this sidecar reports the error
        return client.cluster().node.system
    return None


def with_choice(command: Callable[..., None]) -> Callable[..., None]:
    """Add the options that select a sidecar, and pass a SidecarChoice to the command as first argument."""
    return _with_options(command, click.option("--url", callback=_base_urls, help=_URL_HELP))


def with_choice_of_urls(command: Callable[..., None]) -> Callable[..., None]:
    """Do the same as :func:`with_choice`, for a command that must outlast the reboot of a sidecar's host."""
    text = f"{_URL_HELP} Repeat it for other sidecars of the cluster, in case one is down."
    return _with_options(command, click.option("--url", multiple=True, callback=_base_urls, help=text))


def _with_options(
    command: Callable[..., None], url_option: Callable[[Callable[..., None]], Callable[..., None]]
) -> Callable[..., None]:
    @url_option
    @click.option("--system", help="System to query on a host with several sidecars, such as nomad.")
    @click.option("--ca-file", type=_FILE, help="CA certificates for https. Default: those of the system.")
    @click.option("--cert-file", type=_FILE, help="Client certificate for https.")
    @click.option("--key-file", type=_FILE, help="Key of the client certificate. Default: --cert-file.")
    @functools.wraps(command)
    def run(
        *,
        url: Sequence[str],
        system: str | None,
        ca_file: str | None,
        cert_file: str | None,
        key_file: str | None,
        **options: Any,
    ) -> None:
        if key_file and not cert_file:
            raise click.UsageError("--key-file requires --cert-file")
        if url and system:
            raise click.UsageError("expected --url or --system, not both")
        tls = TlsConfig(ca_file, cert_file, key_file) if ca_file or cert_file else None
        # The last URL is asked first, because it is the one that counts for all other commands.
        command(SidecarChoice(url[-1] if url else None, system, tls, url[:-1]), **options)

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


def _base_urls(_: click.Context, __: click.Parameter, given: str | Sequence[str] | None) -> list[str]:
    return [*map(_base_url, [given] if isinstance(given, str) else given or ())]


def _base_url(text: str) -> str:
    if text.startswith("unix:/"):
        return text
    if "@" in text:
        # Refuse a password in the URL, because other users of this host can read the command line.
        raise click.BadParameter(f"expected a URL without credentials: set {USER} and {PASSWORD} instead")
    if not text.startswith(("http://", "https://")):
        raise click.BadParameter(f"expected a URL such as {LOCAL_URL} or unix:/path, got {text!r}")
    return text
