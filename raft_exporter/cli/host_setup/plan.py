"""Decides what the sidecar of a local server needs. It only reads: on the host, and in the cluster."""

from __future__ import annotations

import secrets
import socket
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit

from raft_exporter import config as configuration
from raft_exporter.cli.host_setup import shell
from raft_exporter.cli.host_setup.connection import ServerConnection
from raft_exporter.cli.host_setup.files import (
    CA,
    CERT,
    FILE_NAMES,
    KEY,
    NODE_TOKEN,
    OWN_SECRETS,
    SECRET,
    TLS_FILES,
    WEB_TOKEN,
    Content,
    read_file,
)
from raft_exporter.cli.host_setup.join_file import SharedSettings
from raft_exporter.cli.host_setup.listener import find_listener, refuse_certificate_of_server
from raft_exporter.cli.host_setup.processes import LocalServer
from raft_exporter.cli.host_setup.sidecar_config import FIRST_PORT, configuration_text
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS, ServerSystem
from raft_exporter.cli.host_sidecars import port_of
from raft_exporter.config import Config
from raft_exporter.config.addresses import parse_address
from raft_exporter.runtime.errors import SetupError
from raft_exporter.runtime.units import PLAIN, Unit, units
from raft_exporter.sources.tls import tls_context

_JOIN_FILE = "the join file"


class SetupOptions(NamedTuple):
    """What the user gives. ``joined`` is the join file, by system."""

    cluster: str | None
    token: Content | None
    joined: Mapping[str, SharedSettings]


@dataclass
class SidecarPlan:
    """The sidecar of one server. ``files`` has its token, secrets and TLS files, by name."""

    system: ServerSystem
    unit: Unit
    cluster: str
    port: int
    api: ServerConnection
    paths: Mapping[str, Path]
    files: dict[str, Content]
    config_text: str = ""
    """Empty if the configuration exists."""
    identity: list[str] = field(default_factory=list)
    members: Mapping[str, bool] = field(default_factory=dict)
    """Whether each Raft address votes. Empty until the sidecar has a token."""
    administrator: shell.Administrator | None = None
    """Set if the token must be created."""
    differing: Sequence[Path] = ()
    """Existing files that stay, although the user has given others."""

    @property
    def missing(self) -> list[str]:
        """The names of the files to write."""
        wanted = {*self.files, *([NODE_TOKEN] if self.administrator else [])}
        return [name for name in FILE_NAMES if name in wanted and not self.paths[name].exists()]

    @property
    def hosts(self) -> list[str]:
        """The hosts of the members."""
        return sorted({parse_address(address)[0] for address in self.members})

    @property
    def with_token(self) -> ServerConnection:
        """The connection that the sidecar will have."""
        token = self.files[NODE_TOKEN].token if NODE_TOKEN in self.files else None
        return self.api._replace(token_header=self.system.token_header, token=token)

    def shared(self) -> SharedSettings:
        """Return what the other hosts need."""
        if not self.files.keys() >= set(OWN_SECRETS):
            raise SetupError(f"{self.unit.config}: a join file needs reports.token_file and web.token_file")
        files = {name: self.files[name].text for name in FILE_NAMES if name in self.files}
        return SharedSettings(self.cluster, self.port, self.identity, sorted(self.members), files)


def plan_host(
    servers: Sequence[LocalServer], chosen: Collection[str], options: SetupOptions
) -> list[SidecarPlan]:
    """Return a plan for each server of the ``chosen`` systems. SetupError if one of them can't be set up."""
    configs = existing_configs(servers)
    taken = {port_of(config) for config in configs.values()}
    plans = []
    for server in servers:
        if server.system.name not in chosen:
            continue
        unit = unit_for(server, len(servers), configs)
        if unit in configs:
            plan = _existing(server, unit, configs[unit], options)
        else:
            plan = _new(server, unit, taken, options)
        taken.add(plan.port)
        plans.append(plan)
    return plans


def existing_configs(servers: Sequence[LocalServer]) -> dict[Unit, Config]:
    """Return the configurations that the host has. ConfigError if one is invalid."""
    known = (*(Unit.of_template(server.system.name) for server in servers), *units(), PLAIN)
    return {unit: configuration.load(unit.config) for unit in known if unit.config.exists()}


def unit_for(server: LocalServer, running: int, configs: Mapping[Unit, Config]) -> Unit:
    """Return the unit that watches a server, or a new one. ``running`` is the number of local servers."""
    new = PLAIN if running == 1 and not configs else Unit.of_template(server.system.name)
    return next((unit for unit, config in configs.items() if _watches(unit, config, server)), new)


def _watches(unit: Unit, config: Config, server: LocalServer) -> bool:
    """Return whether an existing configuration is for this server. One that names no server may be."""
    url = urlsplit(config.node.api.url or "")
    if unit.instance in SERVER_SYSTEMS:
        return unit.instance == server.system.name
    if url.scheme == "unix":
        return server.system.name == "consul"
    if not url.scheme:
        return unit == PLAIN
    return (url.port or (443 if url.scheme == "https" else 80)) in {port for _, port in server.listeners}


def _existing(server: LocalServer, unit: Unit, config: Config, options: SetupOptions) -> SidecarPlan:
    """Return the plan for a sidecar that has a configuration. It can only lack a token or a secret."""
    api, tls = config.node.api, config.node.api.tls
    if api.url is None:
        raise SetupError(f"{unit.config} has no node.api.url, and setup does not change it: add that key")
    named = {SECRET: config.reports.token_file, WEB_TOKEN: config.web.token_file, NODE_TOKEN: api.token_file}
    named |= {CA: tls.ca_file, CERT: tls.cert_file, KEY: tls.key_file or tls.cert_file}
    paths = {name: unit.config.parent / path for name, path in named.items() if path}
    # A file with another name has another source, such as an agent, or is a secret in the place of its file.
    if any(path != _paths(unit)[name] and not path.exists() for name, path in paths.items()):
        raise SetupError(f"{unit.config} names a file that is missing: see raft-exporter check-config")
    context = tls_context(tls) if api.url.startswith("https:") else None
    files, differing = _files(paths, _given(server.system, options))
    connection = ServerConnection(api.url, context, tls.server_name)
    cluster = config.cluster.name or options.cluster or server.system.name
    plan = SidecarPlan(
        server.system, unit, cluster, port_of(config), connection, paths, files, differing=differing
    )
    _check_cluster(plan, options.joined.get(server.system.name))
    return plan


def _new(server: LocalServer, unit: Unit, taken: Collection[int], options: SetupOptions) -> SidecarPlan:
    system, joined, paths = server.system, options.joined.get(server.system.name), _paths(unit)
    if joined:
        cluster = joined.cluster
    elif options.cluster:
        cluster = f"{system.name}-{options.cluster}" if unit.instance else options.cluster
    else:
        raise SetupError("expected --cluster NAME on the first host, or --join FILE on the others")
    files, differing = _files(
        paths, _given(system, options) if joined else shell.tls_files(system) | _given(system, options)
    )
    listener = find_listener(server, {name: files[name] for name in TLS_FILES if name in files})
    files = {name: each for name, each in files.items() if name not in TLS_FILES or name in listener.files}
    plan = SidecarPlan(
        system, unit, cluster, _port(joined, taken), listener.api, paths, files, differing=differing
    )
    _check_cluster(plan, joined)
    plan.config_text = configuration_text(
        cluster=cluster,
        url=plan.api.url,
        server_name=plan.api.server_name,
        data_dir="" if system.reports_data_dir else server.data_dir,
        port=plan.port,
        database=unit.database,
        files=[*plan.files, *plan.missing],
        folder=unit.instance,
    )
    configuration.parse(plan.config_text, f"the new {unit.config.name}")
    return plan


def _paths(unit: Unit) -> dict[str, Path]:
    return {name: unit.config.parent / unit.instance / name for name in FILE_NAMES}


def _given(system: ServerSystem, options: SetupOptions) -> dict[str, Content]:
    joined = options.joined.get(system.name)
    given = {name: Content(text, _JOIN_FILE) for name, text in joined.files.items()} if joined else {}
    return given | ({NODE_TOKEN: options.token} if options.token else {})


def _files(paths: Mapping[str, Path], given: Mapping[str, Content]) -> tuple[dict[str, Content], list[Path]]:
    """Return the content for these paths, and those that exist with other content than the given one."""
    existing = {name: read_file(name, path) for name, path in paths.items() if path.exists()}
    differing = [paths[name] for name, each in existing.items() if given.get(name, each).text != each.text]
    random = {name: Content(f"{secrets.token_hex(32)}\n", "setup") for name in OWN_SECRETS}
    return {name: each for name, each in {**random, **given, **existing}.items() if name in paths}, differing


def _port(joined: SharedSettings | None, taken: Collection[int]) -> int:
    for port in [joined.port] if joined else range(FIRST_PORT, FIRST_PORT + 100):
        with suppress(OSError), socket.create_server(("", port)):
            if port not in taken:
                return port
    raise SetupError(f"port {port} is in use on this host, and the sidecars of a cluster need the same port")


def _check_cluster(plan: SidecarPlan, joined: SharedSettings | None) -> None:
    """Check the cluster and the sidecar's token. Without a token, connect as the administrator."""
    system = plan.system
    other = SetupError(f"the {system.title} server on this host is not in the cluster of the join file")
    plan.identity = system.identity(plan.api)
    if joined and not set(joined.identity) & set(plan.identity):
        raise other
    if NODE_TOKEN not in plan.files and system.needs_token(plan.api):
        if NODE_TOKEN not in plan.paths:
            raise SetupError(
                f"{plan.unit.config} has no node.api.token_file, and setup does not change it: add that key"
            )
        if joined:
            raise SetupError(f"{system.title} requires a token, and the join file has none")
        plan.administrator = shell.administrator(system, plan.identity)
    else:
        _check_token(plan)
    # A cluster that was restored from a snapshot has the id and the tokens of the original.
    if joined and not plan.members.keys() & joined.members:
        raise other
    if plan.unit.config.exists() or CERT not in plan.files:
        return
    addresses = [*plan.members, *(each for each in plan.identity if ":" in each)]
    refuse_certificate_of_server(plan.files[CERT], [parse_address(each)[0] for each in addresses])


def _check_token(plan: SidecarPlan) -> None:
    system, token, is_new = plan.system, plan.files.get(NODE_TOKEN), NODE_TOKEN in plan.missing
    try:
        plan.members = system.members(plan.with_token)
    except SetupError as error:
        if token is None or not error.is_refusal:
            raise
        hint = "it needs the policy raft-exporter" if is_new else "delete that file, and run setup again"
        raise SetupError(f"{system.title} rejects the token in {token.origin}: {hint}") from error
    if token and is_new and system.is_administrator(plan.with_token):
        raise SetupError(f"the token in {token.origin} has all rights: expected a read-only token")
