"""The flags of ``raft-exporter run`` that override keys of the configuration file."""

import difflib
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any, Final, TypeAlias

from msgspec.structs import replace

from raft_exporter.cli import main
from raft_exporter.cluster.limits import MAX_VOTERS
from raft_exporter.config import Config, SidecarConfig, check, parse_peer, parse_sidecar, without_own_peer
from raft_exporter.config.addresses import (
    parse_address,
    parse_listen_address,
    parse_observer_listen,
    parse_telemetry_listen,
)
from raft_exporter.config.durations import parse_duration
from raft_exporter.config.names import parse_directory_path, parse_file_path, parse_name, parse_server_id
from raft_exporter.config.programs import PROGRAMS, with_defaults
from raft_exporter.config.urls import parse_api_url, parse_node_url
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.text import unexpected
from raft_exporter.runtime.units import own_instance

TOKEN: Final = "RAFT_EXPORTER_TOKEN"  # noqa: S105 - the name of the variable
"""The environment variable with the bearer token, for the sidecar and for the commands that query it."""

_PREFIX: Final = "RAFT_EXPORTER_"
_CREDENTIALS: Final = {TOKEN, "RAFT_EXPORTER_USER", "RAFT_EXPORTER_PASSWORD"}
_SERVICE_LINK: Final = re.compile(r"\w+_(SERVICE_HOST|SERVICE_PORT\w*|PORT|PORT_[0-9]+_\w+)")
"""Variables that Kubernetes sets in all pods for a Service whose name begins with 'raft-exporter'."""
_NOT_READ: Final = {
    **{f"{tool}_CAPATH": f"set {tool}_CACERT to a file" for tool in ("CONSUL", "NOMAD", "VAULT", "BAO")},
    **{f"{tool}_HTTP_AUTH": "use a URL that needs no password" for tool in ("CONSUL", "NOMAD")},
    "CONSUL_HTTP_TOKEN_FILE": "use --node-token-file",
}
"""Variables of the systems' own tools that the sidecar does not read, with the alternative."""
_SEPARATOR: Final = re.compile(r"[\s,]+(?=[^\s,]*[=:])")
"""Matches the separator between several values in the text of one flag: commas or white space.

A path can contain spaces too. So a separator counts only if the word after it has ``=`` or ``:``, which marks
that word as a new value.
"""

RunFlags: TypeAlias = Mapping[str, str | bool | tuple[str, ...] | None]
"""Values by parameter name. A flag that is missing, None or an empty tuple was not given."""


def _checked(parse: Callable[[str], object]) -> Callable[[str], str]:
    """Return a function that validates a text with ``parse``, and then returns the text unchanged."""

    def parse_text(text: str) -> str:
        parse(text)
        return text

    return parse_text


def _parse_voters(text: str) -> int:
    if not re.fullmatch("[0-9]{1,2}", text.strip()) or not 1 <= int(text) <= MAX_VOTERS:
        raise unexpected(f"a number from 1 to {MAX_VOTERS}", text)
    return int(text)


FLAGS: Final[Mapping[str, tuple[str, Callable[[str], object]]]] = {
    "system": ("node.system", str),
    "id": ("node.id", parse_server_id),
    "raft": ("node.raft", _checked(parse_address)),
    "peer": ("peers", parse_peer),
    "listen": ("web.listen", _checked(parse_listen_address)),
    "observer": ("observer.listen", _checked(parse_observer_listen)),
    "node": ("node.api.url", parse_api_url),
    "node_token_file": ("node.api.token_file", parse_file_path),
    "node_role": ("node.api.login.role", parse_name),
    "write_probe": ("node.api.write_probe", bool),
    "data_dir": ("node.data_dir", parse_directory_path),
    "telemetry": ("telemetry.listen", _checked(parse_telemetry_listen)),
    "telemetry_url": ("telemetry.prometheus.url", parse_node_url),
    "probe_port": ("probe.port", str),
    "heartbeat_timeout": ("node.heartbeat_timeout", parse_duration),
    "restart_time": ("cluster.restart_time", parse_duration),
    "expected_voters": ("cluster.expected_voters", _parse_voters),
    "sidecars": ("reports.sidecars", parse_sidecar),
    "web_config": ("web.config_file", parse_file_path),
    "store": ("store.path", parse_file_path),
    "log_level": ("log.level", str),
    "log_format": ("log.format", str),
}
"""The configuration key and the parser of each flag, by parameter name."""


def with_flags(config: Config, flags: RunFlags) -> Config:
    """Return the configuration with the flags applied; ConfigError has one line per invalid flag."""
    faults: list[str] = []
    for name, (key, parse) in FLAGS.items():
        given = flags.get(name)
        if isinstance(given, bool):
            config = _set(config, key, given)
            continue
        values = []
        for text in (given,) if isinstance(given, str) else _values(given or ()):
            try:
                values.append(parse(text))
            except ConfigError as error:
                faults.extend(f"--{name.replace('_', '-')}: {fault}" for fault in error.faults)
        if name == "sidecars":
            templates = [value for value in values if isinstance(value, str)]
            values = [value for value in values if isinstance(value, SidecarConfig)]
            if len(templates) > 1:
                faults.append(f"--sidecars: expected one URL with {{host}}, got {len(templates)}")
            elif templates:
                config = _set(config, "reports.url", templates[0])
        if values:
            config = _set(config, key, values[0] if isinstance(given, str) else tuple(values))
    if faults:
        raise ConfigError(faults)
    check(config, "command line")
    config = without_own_peer(replace(config, node=with_defaults(config.node)))
    program = PROGRAMS.get(config.node.system or "")
    if program is not None and not program.names_members and not (config.peers and config.node.raft):
        example = "--raft HOST:PORT for this node, and --peer ID=HOST:PORT for the others"
        raise ConfigError([f"{program.title} does not report its members: add {example}"])
    return config


def with_unit_files(config: Config, environment: Mapping[str, str]) -> Config:
    """Return the configuration with a socket and a database for this instance of the systemd template unit.

    Paths that the configuration already has stay unchanged.
    """
    unit = own_instance(environment)
    if unit and config.web.socket is None:
        config = _set(config, "web.socket", str(unit.socket))
    if unit and config.store.path is None:
        config = _set(config, "store.path", str(unit.database))
    return config


def _values(texts: Iterable[str]) -> Iterator[str]:
    """Yield each value of a repeatable flag. One text can contain more than one, as in ``n2=b:1,n3=c:1``."""
    for text in texts:
        yield from _SEPARATOR.split(text.strip(", \t\n"))


def variables_without_effect(environment: Iterable[str]) -> Iterator[str]:
    """Yield a line for each environment variable that looks like a setting of ``run``, but is not one."""
    flags = [name.upper() for name in ("config", "secret_dir", *FLAGS)]
    run_variables = {f"{_PREFIX}RUN_{flag}" for flag in flags} | _CREDENTIALS
    others = tuple(f"{_PREFIX}{name.upper().replace('-', '_')}_" for name in main.commands if name != "run")
    for name in environment:
        if name in _NOT_READ:
            yield f"{name} has no effect: {_NOT_READ[name]}"
        if not name.startswith(_PREFIX) or name.startswith(others) or name in run_variables:
            continue
        if not _SERVICE_LINK.fullmatch(name):
            flag = name.removeprefix(_PREFIX).removeprefix("RUN_")
            close = difflib.get_close_matches(flag, flags, n=1)
            hint = f"did you mean {_PREFIX}RUN_{close[0]}?" if close else "'run --help' lists the flags"
            yield f"{name} has no effect: {hint}"


def _set(struct: Any, path: str, value: object) -> Any:
    """Return a copy of the struct with another value at the path."""
    name, _, rest = path.partition(".")
    return replace(struct, **{name: _set(getattr(struct, name), rest, value) if rest else value})
