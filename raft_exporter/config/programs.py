"""The programs that ``programs.yml`` describes, and the defaults that ``node.system`` sets."""

from pathlib import Path
from typing import Final, get_args
from urllib.parse import urlsplit

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.config.schema import ApiConfig, ApiKind, JsonFieldsConfig, Name, NodeConfig, System
from raft_exporter.config.strict_yaml import Faults, read_tree, to_struct


class Program(Struct, frozen=True):
    """The description of a program that embeds hashicorp/raft, with its defaults for the section ``node``.

    ``telemetry`` is the advice on how to add the program's telemetry as a data source. The advice is empty if
    the program has no such telemetry.

    ``discards_log`` is whether the program can begin with an empty log at each start, by design.
    """

    name: Name
    title: Name
    node: NodeConfig
    telemetry: Name = ""
    discards_log: bool = False

    @property
    def names_members(self) -> bool:
        """Whether the program's API reports the members. Otherwise, the configuration must name them."""
        return self.node.api.fields.servers is not None


class _File(Struct, frozen=True):
    programs: tuple[Program, ...]


def _read() -> dict[str, Program]:
    path = Path(__file__).with_suffix(".yml")
    faults = Faults(path.name)
    file = to_struct(read_tree(path.read_text(), faults), _File, "", faults)
    faults.raise_any()
    return {each.name: each for each in file.programs}


PROGRAMS: Final = _read()
_ADAPTERS: Final[dict[str, System]] = {each: each for each in get_args(System)} | {"openbao": "vault"}
SYSTEM_NAMES: Final = tuple(sorted((*_ADAPTERS, *PROGRAMS)))
"""The values of ``node.system``."""


def with_defaults(node: NodeConfig) -> NodeConfig:
    """Return the section ``node`` with the defaults of its system filled in.

    For a described program, an API URL without a path gets the path from the description.
    """
    if node.system in _ADAPTERS:
        return replace(node, system=None, api=replace(node.api, kind=node.api.kind or _ADAPTERS[node.system]))
    if node.system not in PROGRAMS:
        return replace(node, api=replace(node.api, kind=node.api.kind or _described_kind(node.api)))
    described, url = PROGRAMS[node.system].node, node.api.url
    if url is not None and not urlsplit(url).path:
        node = replace(node, api=replace(node.api, url=url + urlsplit(described.api.url or "").path))
    return _merged(node, described)


def _described_kind(api: ApiConfig) -> ApiKind | None:
    """Return the ``kind`` of API that the keys ``fields`` or ``leader_gauge`` imply, or None."""
    if api.url is None:
        return None
    return "json" if api.fields != JsonFieldsConfig() else "prometheus" if api.leader_gauge else None


def _merged[S: Struct](given: S, defaults: S) -> S:
    """Return a section with the values of ``defaults`` for the keys that are not set."""
    unset, changes = type(given)(), dict[str, object]()
    for name in given.__struct_fields__:
        value = getattr(given, name)
        if isinstance(value, Struct):
            changes[name] = _merged(value, getattr(defaults, name))
        elif value == getattr(unset, name):
            changes[name] = getattr(defaults, name)
    return replace(given, **changes)
