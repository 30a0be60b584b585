"""Plans the sidecar of each local server: its unit, port, configuration, secrets and TLS files.

Planning changes nothing on the host or in the cluster.
"""

import socket
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final
from urllib.parse import urlsplit

from raft_exporter import config as configuration
from raft_exporter.cli.host_setup import port_tls, shell
from raft_exporter.cli.host_setup.access import check_access
from raft_exporter.cli.host_setup.connection import ServerConnection
from raft_exporter.cli.host_setup.contents import KINDS, SidecarFiles, choose, kind_of
from raft_exporter.cli.host_setup.files import CA, CERT, KEY, NODE_TOKEN, PASSWORD, TLS_FILES, Content
from raft_exporter.cli.host_setup.join_file import JOIN_ORIGIN, SharedSettings
from raft_exporter.cli.host_setup.listener import find_listener, with_tls
from raft_exporter.cli.host_setup.other_hosts import refuse_second_secret
from raft_exporter.cli.host_setup.own_ca import own_folder
from raft_exporter.cli.host_setup.processes import LocalServer
from raft_exporter.cli.host_setup.sidecar_config import RESTART_TIME, configuration_text
from raft_exporter.cli.host_setup.sidecar_plan import SetupOptions, SidecarPlan, how_to_name_token, own_paths
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS, ServerSystem
from raft_exporter.cli.host_setup.write_probe import check_versions, edited_config
from raft_exporter.cli.host_sidecars import USUAL_PORTS, port_of
from raft_exporter.config import Config
from raft_exporter.config.durations import format_duration
from raft_exporter.config.secret_dir import CA_FILE, SECRET, WEB_TOKEN
from raft_exporter.runtime.errors import SetupError, TlsFilesError
from raft_exporter.runtime.units import PLAIN, Unit, units

_TLS_KEYS: Final = {CA: "ca_file", CERT: "cert_file", KEY: "key_file"}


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
        folder = port_tls.choose_folder(server.system, unit, configs, options)
        try:
            if unit in configs:
                plan = _existing(server.system, unit, configs[unit], options, folder)
            else:
                plan = _new(server, unit, taken, options, folder, configs=configs)
        except TlsFilesError as error:
            advice = _how_to_get(error.file, server.system, unit, configs.get(unit), options)
            raise SetupError(f"{error}: {advice}") from error
        if plan.files.has_new_secrets:
            refuse_second_secret(plan)
        port_tls.add_to(plan, folder, configs, options)
        if plan.tls and options.tls is False:
            plan.warnings.append(f"--no-tls has no effect on {unit.name}: see docs/security.md#turn-off-tls")
        plan.warnings += _differences(plan.files)
        taken.add(plan.port)
        plans.append(plan)
    check_versions(plans, options)
    return plans


def existing_configs(servers: Sequence[LocalServer]) -> dict[Unit, Config]:
    """Return the configurations that the host has. ConfigError if one is invalid."""
    candidates = (*(Unit.of_template(server.system.name) for server in servers), *units(), PLAIN)
    return {unit: configuration.load(unit.config) for unit in candidates if unit.config.exists()}


def unit_for(server: LocalServer, running: int, configs: Mapping[Unit, Config]) -> Unit:
    """Return the systemd unit of the sidecar that monitors ``server``, or the unit that a new sidecar gets.

    ``running`` is the number of servers on this host. A new sidecar gets the plain unit, ``raft-exporter``,
    if the host has only one server and no sidecar yet. Otherwise, it gets an instance of the template unit,
    such as ``raft-exporter@vault``.
    """
    new = PLAIN if running == 1 and not configs else Unit.of_template(server.system.name)
    return next((unit for unit, config in configs.items() if _watches(unit, config, server)), new)


def units_without_server(servers: Sequence[LocalServer]) -> list[Unit]:
    """Return the sidecars of this host that watch none of these servers."""
    configs = existing_configs(servers)
    watching = {unit_for(server, len(servers), configs) for server in servers}
    return [unit for unit in configs if unit not in watching]


def _watches(unit: Unit, config: Config, server: LocalServer) -> bool:
    """Return whether the existing sidecar with this unit and configuration monitors ``server``.

    The first rule that applies decides:

    - A unit that is named after a system, such as ``raft-exporter@vault``, monitors that system's server.
    - If ``node.api.url`` is a Unix socket, the sidecar monitors Consul.
    - If ``node.api.url`` is not set, the plain unit ``raft-exporter`` is assumed to monitor the server. Any
      other unit is assumed not to.
    - Otherwise, the sidecar monitors the server that listens on the port of ``node.api.url``.
    """
    url = urlsplit(config.node.api.url or "")
    if unit.instance in SERVER_SYSTEMS:
        return unit.instance == server.system.name
    if url.scheme == "unix":
        return server.system.name == "consul"
    if not url.scheme:
        return unit == PLAIN
    return (url.port or (443 if url.scheme == "https" else 80)) in {port for _, port in server.listeners}


def _existing(
    system: ServerSystem, unit: Unit, config: Config, options: SetupOptions, tls_dir: Path | None
) -> SidecarPlan:
    """Return the plan for a sidecar that already has a configuration file.

    The plan can replace the sidecar's secrets and TLS files. The only changes that it can make to the
    configuration file are to turn on the write probe and TLS.
    """
    api, paths = config.node.api, _configured_paths(unit, config)
    if tls_dir:
        paths[PASSWORD] = own_paths(unit)[PASSWORD]
    if api.url is None:
        raise SetupError(f"{unit.config} has no node.api.url, and setup does not change it: add that key")
    # A file is "foreign" if the configuration has a path for it that ``setup`` would not choose. Another
    # program, such as an agent, manages such a file. If a foreign file is missing, the error does not show
    # its path: the user may have pasted a secret in place of the path.
    foreign = {name for name, path in paths.items() if path != own_paths(unit)[name]}
    if any(not paths[name].exists() for name in foreign):
        raise SetupError(f"{unit.config} names a file that is missing: see raft-exporter check-config")
    if name := next((name for kind in options.replace for name in KINDS[kind] if name in foreign), None):
        raise SetupError(f"setup has not written {paths[name]}, so it does not replace it: change that file")
    warnings: list[str] = []
    given = _given(system, options)
    if system.name not in options.joined and paths.keys() & set(TLS_FILES):
        given |= _of_shell(system, options, warnings)
    given = {name: each for name, each in given.items() if name not in foreign.intersection(TLS_FILES)}
    files = choose(paths, given, options.replace)
    _require_tls_files(files, options)
    connection = ServerConnection(api.url, server_name=api.tls.server_name)
    if api.url.startswith("https:"):
        connection = with_tls(system, connection, files.wanted, verify=api.tls.verify)
    cluster = config.cluster.name or options.cluster or system.name
    plan = SidecarPlan(
        system, unit, cluster, port_of(config), connection, files, config.cluster, warnings=warnings
    )
    plan.shared_name = config.reports.tls.server_name
    if options.token and NODE_TOKEN not in paths:
        raise SetupError(f"the sidecar would not read --token-file: {how_to_name_token(plan)}")
    plan.write_probe = api.write_probe or options.wants_write_probe(system.name)
    check_access(plan, options)
    if plan.write_probe and not api.write_probe:
        plan.edited_config = edited_config(plan)
    plan.warnings += _without_effect(plan, config, options, tls_dir)
    return plan


def _configured_paths(unit: Unit, config: Config) -> dict[str, Path]:
    api, tls = config.node.api, config.node.api.tls
    named = {SECRET: config.reports.token_file, WEB_TOKEN: config.web.token_file, NODE_TOKEN: api.token_file}
    named |= {CA: tls.ca_file, CERT: tls.cert_file, KEY: tls.key_file or tls.cert_file}
    return {name: unit.config.parent / path for name, path in named.items() if path}


def _of_shell(system: ServerSystem, options: SetupOptions, warnings: list[str]) -> dict[str, Content]:
    """Read the TLS files that variables such as VAULT_CACERT name, for a sidecar that already has TLS files.

    With ``--replace tls``, these files replace the sidecar's files, so an unreadable one raises SetupError.
    Without that option, ``setup`` only compares them with the sidecar's files. An unreadable file then adds a
    line to ``warnings``, and the result is empty.
    """
    try:
        return shell.tls_files(system)
    except SetupError as error:
        if "tls" in options.replace:
            raise
        warnings.append(f"can't compare the sidecar's TLS files with yours: {error}")
        return {}


def _require_tls_files(files: SidecarFiles, options: SetupOptions) -> None:
    used = [name for name in TLS_FILES if name in files.paths]
    if name := next((name for name in used if name not in files.wanted), None):
        raise TlsFilesError(f"{files.paths[name]} is missing", name)
    if "tls" in options.replace and used and files.given.keys().isdisjoint(used):
        raise TlsFilesError(f"found no new version of {files.paths[used[0]]}", used[0])


def _how_to_get(
    name: str, system: ServerSystem, unit: Unit, config: Config | None, options: SetupOptions
) -> str:
    """Return the advice on how to give ``setup`` a working version of the TLS file ``name``."""
    prefix = system.variables[0].prefix
    variables = (
        f"{prefix}CACERT to the server's CA" if name == CA else f"{prefix}CLIENT_CERT and {prefix}CLIENT_KEY"
    )
    if config and name not in _configured_paths(unit, config):
        names = [CA] if name == CA else [CERT, KEY]
        keys = " and ".join(f"node.api.tls.{_TLS_KEYS[each]} to {own_paths(unit)[each]}" for each in names)
        return f"set {keys} in {unit.config}, set {variables}, and run setup again"
    if system.name not in options.joined:
        return f"set {variables}{', and add --replace tls' if config else ''} (sudo needs -E)"
    there = (
        f"on a host with a sidecar, set {variables}, and run raft-exporter setup --replace tls --export FILE"
    )
    return f"{there}. Then join with that file{' and --replace tls' if config else ''}"


def _without_effect(
    plan: SidecarPlan, config: Config, options: SetupOptions, tls_dir: Path | None
) -> Iterator[str]:
    """Yield a warning for each option, or value in the join file, that the existing sidecar will not use.

    For example, ``setup`` does not change ``cluster.name`` in an existing configuration. So ``--cluster``
    with a different name has no effect.
    """
    joined, file = options.joined.get(plan.system.name), plan.unit.config
    cluster = joined.cluster if joined else options.cluster
    if cluster and config.cluster.name not in {cluster, f"{plan.system.name}-{cluster}"}:
        yield f"the cluster does not get the name {cluster}: to change it, set cluster.name in {file}"
    restart_time = options.restart_time_of(plan.system.name)
    if restart_time is not None and restart_time != (config.cluster.restart_time or 0.0):
        yield f"for a restart time of {format_duration(restart_time)}, set cluster.restart_time in {file}"
    if joined and joined.expected_voters not in {None, config.cluster.expected_voters}:
        yield f"the join file expects {joined.expected_voters} voters: set cluster.expected_voters in {file}"
    if joined and joined.port != plan.port:
        yield f"the other hosts use port {joined.port}: set it in web.listen and reports.url of {file}"
    if joined and (unused := ", ".join(sorted(joined.files.keys() - plan.files.paths.keys()))):
        yield f"the join file has {unused}, which {file} does not use"
    if options.write_probe is False and plan.write_probe:
        yield f"the write probe stays on: set node.api.write_probe to false in {file}, and restart the unit"
    for kind in options.replace:
        is_own_ca = kind == "ca" and tls_dir == own_folder(plan.unit)
        if not is_own_ca and plan.files.paths.keys().isdisjoint(KINDS[kind]):
            yield f"--replace {kind} has no effect on {plan.unit.name}: {file} names no such file"


def _differences(files: SidecarFiles) -> Iterator[str]:
    for name in files.differing:
        yield (
            f"{files.paths[name]} stays, although it differs from {files.given[name].origin}. To replace it, "
            f"add --replace {kind_of(name)}"
        )


def _new(
    server: LocalServer,
    unit: Unit,
    taken: Collection[int],
    options: SetupOptions,
    tls_dir: Path | None,
    *,
    configs: Mapping[Unit, Config],
) -> SidecarPlan:
    system, joined, paths = server.system, options.joined.get(server.system.name), own_paths(unit)
    if not tls_dir:
        del paths[PASSWORD]
    if joined:
        cluster = joined.cluster
    elif options.cluster:
        cluster = f"{system.name}-{options.cluster}" if unit.instance else options.cluster
    else:
        raise SetupError("expected --cluster NAME on the first host, or --join FILE on the others")
    given = _given(system, options) | ({} if joined else shell.tls_files(system))
    wanted = choose(paths, given, options.replace).wanted
    listener = find_listener(server, {name: wanted[name] for name in TLS_FILES if name in wanted})
    paths = {name: path for name, path in paths.items() if name not in TLS_FILES or name in listener.files}
    files = choose(paths, given, options.replace)
    plan = SidecarPlan(system, unit, cluster, _port(joined, taken), listener.api, files)
    # A later system on a host follows the sidecars that it has.
    has_probe_by_default = not configs or any(each.node.api.write_probe for each in configs.values())
    plan.is_probe_optional = has_probe_by_default and not joined and options.write_probe is None
    plan.write_probe = plan.is_probe_optional or options.wants_write_probe(system.name)
    check_access(plan, options)
    api = plan.administrator.api if plan.administrator else plan.with_token
    restart_time = options.restart_time_of(system.name)
    plan.config_text = configuration_text(
        cluster=cluster,
        url=plan.api.url,
        server_name=plan.api.server_name,
        data_dir="" if system.reports_data_dir(api) else server.data_dir,
        port=plan.port,
        database=unit.database,
        files=[*files.wanted, *([NODE_TOKEN] if plan.administrator else [])],
        folder=unit.instance,
        restart_time=RESTART_TIME if restart_time is None else restart_time,
        expected_voters=joined.expected_voters if joined else None,
        write_probe=plan.write_probe,
        token_may_write=plan.token_may_write,
        web_file=port_tls.web_file_key(unit) if tls_dir else None,
        sidecars_ca=str(tls_dir / CA_FILE) if tls_dir else None,
    )
    plan.settings = configuration.parse(plan.config_text, f"the new {unit.config.name}").cluster
    return plan


def _given(system: ServerSystem, options: SetupOptions) -> dict[str, Content]:
    joined = options.joined.get(system.name)
    given = {name: Content(text, JOIN_ORIGIN) for name, text in joined.files.items()} if joined else {}
    return given | ({NODE_TOKEN: options.token} if options.token else {})


def _port(joined: SharedSettings | None, taken: Collection[int]) -> int:
    for port in [joined.port] if joined else USUAL_PORTS:
        with suppress(OSError), socket.create_server(("", port)):
            if port not in taken:
                return port
    raise SetupError(f"port {port} is in use on this host, and the sidecars of a cluster need the same port")
