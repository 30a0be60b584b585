"""Reads the fields of a JSON answer that ``node.api.fields`` names."""

import re
from collections.abc import Sequence
from typing import Annotated, Any, Final, TypeAlias

import msgspec
from msgspec import UNSET, Meta

from raft_exporter.cluster.evidence import Role, Server, Suffrage
from raft_exporter.config.addresses import split_address
from raft_exporter.config.schema import JsonFieldsConfig
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.text import one_line
from raft_exporter.sources.node_api.adapter import OptionalHint
from raft_exporter.sources.raft_stats import (
    MAX_SERVERS,
    Count,
    Id,
    RaftAddress,
    has_contact,
    number,
    parse_go_duration,
    parse_servers,
)

_Word: TypeAlias = Annotated[str, Meta(max_length=64)]
_Number: TypeAlias = Annotated[int, Meta(ge=0, le=2)]
_Seconds: TypeAlias = Annotated[float, Meta(ge=0, le=1e12)]
_Servers: TypeAlias = Annotated[list[Any], Meta(max_length=MAX_SERVERS)]
_ById: TypeAlias = Annotated[dict[str, Any], Meta(max_length=MAX_SERVERS)]
_NAME: Final = "a line of at most 256 characters"
_EXPECTED: Final = {
    **dict.fromkeys(("id", "address", "leader_id", "leader_address", "server_id", "server_address"), _NAME),
    "role": "a word such as Leader or Follower, or true or false",
    "last_contact": "seconds or a Go duration",
    "servers": f"at most {MAX_SERVERS} members: a list, a map by id, or the text of latest_configuration",
    "server_suffrage": "voter, nonvoter or staging, their number, or true or false",
}
"""What each field must contain, in words for an error message. All other fields are counts."""
_TYPES: Final = {bool: "true or false", str: "a string", list: "a list", dict: "an object"}
_MAX_SHOWN: Final = 256
_PLAIN: Final = re.compile(r"[0-9]+(?:\.[0-9]+)?")
_ROLES: Final = {role.value: role for role in Role}
_SUFFRAGES: Final = {suffrage.value: suffrage for suffrage in Suffrage}
_NUMBERS: Final = (Suffrage.VOTER, Suffrage.NONVOTER, Suffrage.STAGING)
"""The suffrages by their number in hashicorp/raft. Go's encoding/json writes ``raft.Server`` with numbers."""


def find(value: object, parts: Sequence[str]) -> object:
    """Return the value at a path in decoded JSON, or UNSET if there is none.

    ``parts`` is the path, split at its dots. A JSON key can contain dots too, so longer keys are tried first.
    For the path ``a.b``, the key ``"a.b"`` takes precedence over the key ``"b"`` inside ``"a"``.
    """
    if not parts:
        return value
    if isinstance(value, dict):
        for end in range(len(parts), 0, -1):
            inner = value.get(".".join(parts[:end]), UNSET)
            found = UNSET if inner is UNSET else find(inner, parts[end:])
            if found is not UNSET:
                return found
    elif isinstance(value, list) and parts[0].isdecimal() and int(parts[0]) < len(value):
        return find(value[int(parts[0])], parts[1:])
    return UNSET


class Fields:
    """The configured fields of a JSON value.

    The methods return None if a field is missing, and raise NodeError if it has the wrong type.
    """

    def __init__(self, value: object, paths: JsonFieldsConfig) -> None:
        self._value = value
        self._paths = paths
        self.missing: dict[str, str] = {}
        """For each configured field that the answer lacks, by its name: the message for ``doctor``."""
        self.readings: dict[str, str] = {}
        """The path and the value of each field that was found, by its name, for ``doctor``."""

    def get(self, name: str, kind: object) -> Any:
        """Return a field of the type ``kind``."""
        path: str | None = getattr(self._paths, name)
        found = UNSET if path is None else find(self._value, path.split("."))
        if found is UNSET:
            if path is not None:
                self.missing[name] = f"the answer has no field {path!r}"
            return None
        value = None if found is None else _converted(name, found, kind)
        self._show(name, value)
        return value

    def leader(self, name: str) -> str | None:
        """Return the id or address of the leader. It is empty if the field is null."""
        text: str = self.get(name, RaftAddress) or ""
        return text if name in self.readings else None

    def count(self, name: str) -> int | None:
        """Return a number. The field can also be a string of digits."""
        return number(self.get(name, Count))

    def role(self) -> Role:
        """Return the node's role from the field ``role``, which is a boolean or a name such as "Leader".

        True means leader, and false means follower. The role is unknown if the field is missing, or if its
        value is not the name of a role.
        """
        word: bool | str | None = self.get("role", bool | _Word)
        if isinstance(word, bool):
            return Role.LEADER if word else Role.FOLLOWER
        word = (word or Role.UNKNOWN).lower()
        if word not in _ROLES:
            self.missing["role"] = f"expected one of {', '.join(_ROLES)}, got another word"
            # Keep the field's value out of the output of ``doctor``. If the configured path is wrong, it can
            # point to a secret.
            self._show("role", Role.UNKNOWN)
        return _ROLES.get(word, Role.UNKNOWN)

    def last_contact(self) -> float | None:
        """Return the seconds since the last contact with the leader, from a number or a Go duration."""
        found: float | str | None = self.get("last_contact", _Seconds | _Word)
        if not isinstance(found, str):
            return found
        if not has_contact(found):
            return None
        seconds = parse_go_duration(f"{found}s" if _PLAIN.fullmatch(found) else found)
        if seconds is None:
            raise NodeError("malformed", "last_contact: expected seconds or a Go duration")
        return seconds

    def servers(self) -> Sequence[Server] | None:
        """Return the members, or None if one has no id or address."""
        listed: list[object] | dict[str, object] | str | None = self.get("servers", _Servers | _ById | str)
        if listed is None:
            return None
        found: Sequence[Server | None] | None
        if isinstance(listed, dict):
            found = [self._server_with_id(*each) for each in listed.items()]
        else:
            found = parse_servers(listed) if isinstance(listed, str) else list(map(self._server, listed))
        if found is None:
            raise _unexpected("servers", listed)
        servers = [each for each in found if each is not None]
        self._show("servers", ", ".join(each.id for each in servers))
        return servers if len(servers) == len(found) else None

    def _server_with_id(self, key: str, value: object) -> Server | None:
        """Return the server for one entry of a JSON object that lists the members by id.

        ``key`` is the server's id. ``value`` is either its address, or an object with its fields.
        """
        if isinstance(value, dict):
            return self._server({self._paths.server_id: key} | value)
        if not isinstance(value, str) or split_address(value) is None:
            raise _unexpected("servers", {})  # the path leads to some other object
        return Server(_converted("servers", key, Id), _converted("servers", value, RaftAddress))

    def _server(self, value: object) -> Server | None:
        if isinstance(value, str):
            return Server(_converted("servers", value, Id), value)
        entry = Fields(value, self._paths)
        server_id, address = entry.get("server_id", Id), entry.get("server_address", RaftAddress)
        suffrage: bool | int | str | None = entry.get("server_suffrage", bool | _Number | _Word)
        self.missing |= entry.missing
        if server_id is None or address is None:
            return None
        if isinstance(suffrage, str):
            if suffrage.lower() not in _SUFFRAGES:
                raise NodeError("malformed", f"server_suffrage: expected one of {', '.join(_SUFFRAGES)}")
            return Server(server_id, address, _SUFFRAGES[suffrage.lower()])
        if isinstance(suffrage, int) and not isinstance(suffrage, bool):
            return Server(server_id, address, _NUMBERS[suffrage])
        if suffrage is None:
            hint = f"the answer has no field {self._paths.server_suffrage!r}: these servers count as voters"
            is_default = self._paths.server_suffrage == JsonFieldsConfig().server_suffrage
            self.missing["server_suffrage"] = OptionalHint(hint) if is_default else hint
        return Server(server_id, address, Suffrage.NONVOTER if suffrage is False else Suffrage.VOTER)

    def _show(self, name: str, value: object) -> None:
        text = "empty" if value is None or value == "" else str(value)[:_MAX_SHOWN]
        self.readings[name] = one_line(f"{getattr(self._paths, name)}: {text}")


def _converted(name: str, found: object, kind: object) -> Any:
    try:
        return msgspec.convert(found, kind)
    except msgspec.ValidationError:
        raise _unexpected(name, found) from None


def _unexpected(name: str, found: object) -> NodeError:
    """Return the error for a field. It names only the value's type, since the value can be a secret."""
    expected, got = _EXPECTED.get(name, "a whole number from 0"), _TYPES.get(type(found), "a number")
    return NodeError("malformed", f"{name}: expected {expected}, got {got}")
