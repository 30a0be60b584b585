"""Reads and checks the configuration.

Errors are reported all at once, as ConfigError with one line for each: ``FILE: KEY: expected X, got Y``.
"""

import os
import re
from pathlib import Path
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.thresholds import Policy
from raft_exporter.config.addresses import parse_address, same_address_key
from raft_exporter.config.durations import format_duration
from raft_exporter.config.names import parse_server_id
from raft_exporter.config.programs import SYSTEM_NAMES, with_defaults
from raft_exporter.config.schema import (
    DEFAULT_OBSERVER_SOCKET,
    DIRECTORY,
    FILE,
    HAS_WRITE_PROBE,
    NO_WRITE_PROBE,
    Config,
    NodeConfig,
    ObserverConfig,
    PeerConfig,
    ProbeConfig,
    ReportsConfig,
    SidecarConfig,
    StoreConfig,
    WebConfig,
)
from raft_exporter.config.strict_yaml import (
    Faults,
    check_bounds,
    fields_of,
    read_text,
    read_tree,
    to_struct,
    unwrap,
)
from raft_exporter.config.urls import parse_sidecar_template, parse_sidecar_url
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.text import shown

__all__ = [
    "DEFAULT_OBSERVER_SOCKET",
    "Config",
    "NodeConfig",
    "ObserverConfig",
    "PeerConfig",
    "ProbeConfig",
    "ReportsConfig",
    "SidecarConfig",
    "StoreConfig",
    "WebConfig",
    "check",
    "format_duration",
    "load",
    "parse",
    "parse_address",
    "parse_peer",
    "parse_sidecar",
]

_PEER_FLAG: Final = "ID=HOST:PORT, or ID=HOST:PORT,nonvoter for a member without a vote"
_ANOTHER_PEER: Final = re.compile(r"=.*:[0-9]")


def load(path: Path) -> Config:
    """Read a configuration file. Its relative paths are resolved against its folder."""
    config = parse(read_text(path, Faults(str(path))), str(path))
    return _with_paths(config, path.absolute().parent)


def parse(text: str, source: str) -> Config:
    """Read a configuration from YAML text. Messages start with ``source``."""
    faults = Faults(source)
    config = to_struct(read_tree(text, faults), Config, "", faults)
    _check(config, faults)
    faults.raise_any()
    return without_own_peer(config)


def _with_paths[S: Struct](struct: S, folder: Path) -> S:
    """Return a section of the configuration with its relative paths resolved against ``folder``.

    A ``token_file`` that may be the token itself stays relative. Error messages show absolute paths, but hide
    relative ones, so this keeps the token out of the messages.
    """
    changes: dict[str, object] = {}
    for field in fields_of(type(struct)):
        value = getattr(struct, field.name)
        if isinstance(value, Struct):
            changes[field.name] = _with_paths(value, folder)
        elif isinstance(value, str) and any(each in (FILE, DIRECTORY) for each in unwrap(field.type)[1]):
            path = str(folder / value)
            # The name of a file in the working directory is no token. If it stayed relative, the sidecar
            # would read that file.
            names_a_file = os.path.exists(path) or os.path.exists(value)
            if names_a_file or field.name != "token_file":
                changes[field.name] = path
    return replace(struct, **changes)


def without_own_peer(config: Config) -> Config:
    """Return the configuration with this node's own entry moved from ``peers`` to ``node``.

    This lets all hosts use the same list of peers.
    """
    own, node = _own_peer(config), config.node
    if own is None:
        return config
    others = tuple(each for each in config.peers if each is not own)
    return replace(config, node=replace(node, id=own.id, raft=node.raft or own.address), peers=others)


def _own_peer(config: Config) -> PeerConfig | None:
    """Return the entry in ``peers`` that describes this node, or None.

    The entry must match ``node.id`` or ``node.raft``, and must match both if both are set.
    """
    node = config.node
    address = same_address_key(node.raft) if node.raft else None
    for peer in config.peers:
        if peer.id and peer.address:
            own_by_key = {peer.id: node.id, same_address_key(peer.address): address}
            if any(own_by_key.values()) and all(value in {None, key} for key, value in own_by_key.items()):
                return peer
    return None


def check(config: Config, source: str) -> None:
    """Validate a configuration after command-line flags have changed it. ConfigError if it is not valid."""
    faults = Faults(source)
    _check(config, faults)
    faults.raise_any()


def parse_peer(text: str) -> PeerConfig:
    """Parse a ``--peer`` flag: ``n2=10.0.0.2:7000`` or ``n2=10.0.0.2:7000,nonvoter``."""
    # Split at the last '=', because an id may contain one.
    peer_id, equals, rest = text.rpartition("=")
    address, comma, suffrage = rest.partition(",")
    if not equals or (comma and suffrage not in {"voter", "nonvoter"}) or _ANOTHER_PEER.search(peer_id):
        raise ConfigError([f"expected {_PEER_FLAG}, got {shown(text)}"])
    parse_address(address)
    return PeerConfig(parse_server_id(peer_id), address, "nonvoter" if suffrage == "nonvoter" else "voter")


def parse_sidecar(text: str) -> str | SidecarConfig:
    """Parse a ``--sidecars`` flag: a URL with ``{host}``, or ``n2=http://10.0.0.2:19641``."""
    if "{host}" in text:
        return parse_sidecar_template(text)
    peer_id, equals, url = text.partition("=")
    if not equals:
        raise ConfigError([f"expected a URL with {{host}} in it, or ID=URL, got {shown(text)}"])
    return SidecarConfig(parse_server_id(peer_id), parse_sidecar_url(url))


def _check(config: Config, faults: Faults) -> None:
    check_bounds(config, "", faults)
    ids: dict[str, str] = {}
    addresses: dict[tuple[str, int], str] = {}
    own, node = _own_peer(config), without_own_peer(config).node
    if node.id:
        ids[node.id] = "node.id"
    if node.raft:
        addresses[same_address_key(node.raft)] = "node.raft"
    for index, peer in enumerate(config.peers):
        if peer is own:
            continue
        # Skip an empty id or address: the value was invalid, and has already been reported.
        if peer.id:
            _check_once(ids, peer.id, f"peers[{index}].id", peer.id, faults)
        if peer.address:
            key = same_address_key(peer.address)
            _check_once(addresses, key, f"peers[{index}].address", peer.address, faults)
    _check_listen(config.web.listen or (), "web.listen", faults)
    _check_listen(config.observer.listen or (), "observer.listen", faults)
    sidecars: dict[str, str] = {}
    for index, sidecar in enumerate(config.reports.sidecars):
        if sidecar.id:
            _check_once(sidecars, sidecar.id, f"reports.sidecars[{index}].id", sidecar.id, faults)
    if config.telemetry.listen and config.telemetry.prometheus.url:
        faults.add("telemetry.prometheus.url", "expected either this key or telemetry.listen, got both")
    _check_system(config.node, faults)
    _check_policy(config.policy, faults)


def _check_system(node: NodeConfig, faults: Faults) -> None:
    if node.system is not None and node.system not in SYSTEM_NAMES:
        faults.add("node.system", f"expected one of {', '.join(SYSTEM_NAMES)}, got {shown(node.system)}")
    gauge = "node.api.leader_gauge"
    if node.api.kind == "prometheus" and not (node.api.leader_gauge or node.system or faults.has(gauge)):
        faults.add(gauge, "expected this key with 'kind: prometheus', got nothing")
    system = node.system or with_defaults(node).api.kind
    if node.api.write_probe and system is not None and system not in HAS_WRITE_PROBE:
        faults.add("node.api.write_probe", f"expected false for {shown(system)}: {NO_WRITE_PROBE}")


def _check_once[K](paths: dict[K, str], key: K, path: str, text: str, faults: Faults) -> None:
    """Report an error if the value ``key`` at ``path`` has already appeared at another path.

    ``paths`` has the first path of each value, and is updated. ``text`` is the value as the error shows it.
    """
    first = paths.setdefault(key, path)
    if first != path:
        faults.add(path, f"expected another {path.rpartition('.')[2]} than {first}, got {shown(text)} again")


def _check_listen(listen: tuple[str, ...], path: str, faults: Faults) -> None:
    for index, text in enumerate(listen):
        # Port 0 may occur more than once, because each one becomes a different port.
        if text and text in listen[:index] and not text.endswith(":0"):
            faults.add(f"{path}[{index}]", f"expected each address once, got {shown(text)} again")


def _check_policy(policy: Policy, faults: Faults) -> None:
    """Report thresholds that contradict each other."""
    suspect, gone, alone = policy.suspect_after, policy.gone_after, policy.alone_after
    if not gone > suspect:
        faults.add("policy.gone_after", f"expected more than suspect_after ({suspect:.15g}), got {gone:.15g}")
    if not alone >= gone:
        faults.add("policy.alone_after", f"expected at least gone_after ({gone:.15g}), got {alone:.15g}")
