"""What the user gives to ``setup``, and what it decides for one sidecar."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from msgspec import UNSET

from raft_exporter.cli.host_setup.connection import ServerConnection
from raft_exporter.cli.host_setup.contents import SidecarFiles, kind_of
from raft_exporter.cli.host_setup.files import FILE_NAMES, NODE_TOKEN, OWN_SECRETS, Content, old_version
from raft_exporter.cli.host_setup.join_file import SharedSettings
from raft_exporter.cli.host_setup.own_ca import Authority
from raft_exporter.cli.host_setup.shell import Administrator
from raft_exporter.cli.host_setup.systems import ServerSystem
from raft_exporter.config.addresses import parse_address
from raft_exporter.config.schema import ClusterConfig
from raft_exporter.config.secret_dir import WEB_FILE
from raft_exporter.runtime.errors import SetupError
from raft_exporter.runtime.this_host import is_this_host, resolves_here
from raft_exporter.runtime.units import Unit


class SetupOptions(NamedTuple):
    """The user's input to ``setup``.

    ``joined`` is the content of the join file, by system. ``replace`` has the values of ``--replace``.
    ``write_probe`` and ``tls`` are None if the user has not chosen.
    """

    cluster: str | None
    token: Content | None
    joined: Mapping[str, SharedSettings]
    replace: Collection[str] = ()
    restart_time: float | None = None
    write_probe: bool | None = None
    tls_dir: Path | None = None
    tls: bool | None = None

    def wants_write_probe(self, system: str) -> bool:
        """Return whether the option, or else the join file, turns the write probe on."""
        joined = self.joined.get(system)
        return joined.write_probe is True if joined and self.write_probe is None else bool(self.write_probe)

    def joined_ca(self, system: str) -> str:
        """Return the text of the sidecars' own CA in the join file. Empty if it has none."""
        joined = self.joined.get(system)
        return (joined and joined.ca) or ""

    def replaces_ca(self, system: str) -> bool:
        """Return whether ``--replace`` asks for another CA. The CA in a join file is one of its secrets."""
        return "ca" in self.replace or ("secrets" in self.replace and bool(self.joined_ca(system)))

    def restart_time_of(self, system: str) -> float | None:
        """Return ``cluster.restart_time`` from the option, or else the join file. None if neither has it."""
        joined = self.joined.get(system)
        return joined.restart_time if joined and self.restart_time is None else self.restart_time


class PortTls(NamedTuple):
    """What ``setup`` has decided about TLS on the port of one sidecar."""

    folder: Path
    """The folder with the host's certificate, its key, and the CA."""
    web_text: str = ""
    """The new text of the web configuration file. Empty if that file stays as it is."""
    keys: Mapping[str, str] = {}
    """The keys to set in the existing configuration, with their values."""
    converts: bool = False
    """Whether an existing sidecar gets TLS in this run."""
    is_first: bool = False
    """Whether that sidecar may be the first one of its cluster with TLS."""
    authority: Authority | None = None
    """The sidecars' own CA, from which this host issues its certificate. None if the user supplies one."""
    has_new_authority: bool = False
    """Whether this run has created that CA, which no other host and no Prometheus can have yet."""


@dataclass
class SidecarPlan:
    """What ``setup`` has decided for the sidecar of one server. Several modules fill it in, step by step."""

    system: ServerSystem
    unit: Unit
    cluster: str
    port: int
    api: ServerConnection
    files: SidecarFiles
    settings: ClusterConfig = field(default_factory=ClusterConfig)
    """The section ``cluster`` of the sidecar's configuration."""
    config_text: str = ""
    """The text of the new configuration file. Empty if the sidecar already has one."""
    identity: list[str] = field(default_factory=list)
    members: Mapping[str, bool] = field(default_factory=dict)
    """The Raft address of each member, with whether it votes.

    The mapping can be empty until there is a token.
    """
    administrator: Administrator | None = None
    """The administrator's connection if ``setup`` must create a token. Otherwise, None."""
    warnings: list[str] = field(default_factory=list)
    write_probe: bool = False
    """Whether the sidecar will send the write probe."""
    is_probe_optional: bool = False
    """Whether the write probe is only the default, which ``setup`` leaves out if it lacks the permission."""
    token_may_write: bool = False
    """Whether ``setup`` has found a permission of the sidecar's token that is not known to be read-only."""
    why_no_write_probe: str = ""
    """Why the server can't have the write probe, although it is wanted. Otherwise, empty."""
    policy_editor: Administrator | None = None
    """The administrator's connection if the existing policy needs the write probe's rule. Otherwise, None."""
    edited_config: str = ""
    """The existing configuration with the key for the write probe. Empty if that file stays as it is."""
    tls: PortTls | None = None
    """The TLS of the sidecar's own port. None if it has none, or if it is configured by hand."""
    shared_name: str | None = None
    """``reports.tls.server_name``: the one name that the sidecars expect in all their certificates."""

    @property
    def turns_on_write_probe(self) -> bool:
        """Whether this run, or an unfinished one, adds the write probe to a sidecar that already exists."""
        is_unfinished = self.write_probe and old_version(self.unit.config).exists()
        return not self.config_text and bool(self.edited_config or self.policy_editor or is_unfinished)

    @property
    def hosts(self) -> list[str]:
        """The hosts of the cluster's members, sorted."""
        return sorted({parse_address(address)[0] for address in self.members})

    @property
    def own_hosts(self) -> list[str]:
        """The host of this member's Raft address. Empty behind NAT, where no address belongs to this host."""
        return [host for host in self.hosts if is_this_host(host) or resolves_here(host)]

    @property
    def other_hosts(self) -> list[str]:
        """The hosts of the other members, sorted."""
        return sorted({*self.hosts} - {*self.own_hosts})

    @property
    def certificate_names(self) -> list[str]:
        """The names of which the sidecar's certificate needs one. Behind NAT, those of all members."""
        return [self.shared_name] if self.shared_name else self.own_hosts or self.hosts

    @property
    def all_certificate_names(self) -> list[str]:
        """The names in the certificates of all sidecars, for which their CA must be able to sign."""
        return [self.shared_name] if self.shared_name else self.hosts

    @property
    def replaced_kinds(self) -> set[str]:
        """The kinds of files that this run replaces, as values of ``--replace``, such as "token" or "tls".

        The user must pass the same values to ``setup`` on the other hosts.
        """
        renews_token = self.administrator is not None and NODE_TOKEN in self.files.existing
        return set(map(kind_of, [*self.files.replaced, *([NODE_TOKEN] if renews_token else [])]))

    @property
    def with_token(self) -> ServerConnection:
        """The connection to the local server with the token that the sidecar will have."""
        return self.connection_with(self.files.wanted.get(NODE_TOKEN))

    def connection_with(self, token: Content | None) -> ServerConnection:
        """Return the connection to the local server with a token."""
        return self.api._replace(token_header=self.system.token_header, token=token.token if token else None)

    def shared(self) -> SharedSettings:
        """Return the settings and files that the other hosts need, for the join file."""
        wanted = self.files.wanted
        if not wanted.keys() >= set(OWN_SECRETS):
            raise SetupError(
                f"{self.unit.config}: a join file needs reports.token_file and web.token_file. Without them, "
                "copy the configuration and its files to the new host"
            )
        files = {name: wanted[name].text for name in FILE_NAMES if name in wanted}
        return SharedSettings(
            self.cluster,
            self.port,
            self.identity,
            sorted(self.members),
            files,
            self.settings.restart_time or 0.0,
            self.settings.expected_voters,
            True if self.write_probe else UNSET,
            self.tls.authority.text if self.tls and self.tls.authority else UNSET,
        )


def own_paths(unit: Unit) -> dict[str, Path]:
    """Return where ``setup`` puts each file. ``setup`` changes no file at another path."""
    return {name: unit.config.parent / unit.instance / name for name in FILE_NAMES}


def own_web_file(unit: Unit) -> Path:
    """Return where ``setup`` puts the web configuration file, which turns on TLS and the password."""
    return unit.config.parent / unit.instance / WEB_FILE


def how_to_name_token(plan: SidecarPlan) -> str:
    """Return the advice to set ``node.api.token_file``, which ``setup`` does not add to an existing file."""
    path = own_paths(plan.unit)[NODE_TOKEN]
    return f"set node.api.token_file to {path} in {plan.unit.config}, and run setup again"
