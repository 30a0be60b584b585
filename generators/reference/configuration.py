"""Generates docs/configuration.md from the configuration schema."""

import re
import sys
import typing
from collections.abc import Iterator, Mapping
from typing import Any, Final, Literal

import msgspec
from msgspec import Meta, Struct

from raft_exporter.cli.flags import FLAGS
from raft_exporter.cluster.thresholds import Policy
from raft_exporter.config import addresses, alert_labels, names, urls
from raft_exporter.config.durations import DURATION, format_duration
from raft_exporter.config.schema import Config, TlsConfig
from raft_exporter.config.strict_yaml import Notation, join_path, unwrap
from raft_exporter.sources.node_api.adapter import Adapter
from raft_exporter.sources.node_api.registry import SYSTEMS

KEYS: Final[Mapping[str, tuple[str, ...]]] = {name: (key,) for name, (key, _) in FLAGS.items()} | {
    "sidecars": ("reports.url", "reports.sidecars")
}
"""The configuration keys that each flag of ``run`` sets."""

SHARED: Final[Mapping[type[Struct], str]] = {TlsConfig: "TLS"}
"""Groups of keys that several other groups contain. Each has one section."""

_SHORT: Final = {
    DURATION: "duration",
    names.FILE_PATH: "file",
    names.DIRECTORY_PATH: "directory",
    names.NAME: "name",
    names.SERVER_ID: "name",
    names.FIELD_PATH: "field",
    addresses.ADDRESS: "`host:port`",
    addresses.LISTEN_ADDRESS: "`host:port` or `:port`",
    addresses.SOCKET_PATH: "path",
    addresses.HOST_NAME: "host name",
    urls.API_URL: "URL, or `unix:///path`",
    urls.NODE_URL: "URL",
    urls.SIDECAR_URL: "URL without a path",
    urls.SIDECAR_TEMPLATE: "URL without a path",
    alert_labels.LINK: "URL",
    alert_labels.TARGET_LABEL: "label name",
    alert_labels.ALERT_LABEL: "`label=value`",
}
"""The words for the values that the introduction explains, by their description in an error."""

_QUOTED: Final = re.compile(r"(?<!\w)'([^']+)'(?!\w)")
_SCALARS: Final = {bool: "boolean", int: "integer", float: "number", str: "string"}


def _heartbeat_timeouts() -> str:
    """Return the default HeartbeatTimeout of each system."""
    systems: dict[float, list[str]] = {}
    for adapter in SYSTEMS.values():
        systems.setdefault(adapter.default_heartbeat_timeout, []).extend(adapter.names)
    systems.pop(Adapter.default_heartbeat_timeout, None)
    exceptions = [
        f"{format_duration(each)} for {', '.join(sorted(systems[each]))}" for each in sorted(systems)
    ]
    return f"{', '.join(exceptions)}, and {format_duration(Adapter.default_heartbeat_timeout)} for others"


_INTRODUCTION: Final = f"""\
# Configuration

This reference lists all keys of the sidecar's configuration file.

The sidecar needs no configuration file if the [flags of `run`](cli.md#run) are enough. Example of a file:

```yaml
# raft-exporter.yml
node:
  raft: 127.0.0.1:7000
peers:
  - {{id: n2, address: "10.0.0.2:7000"}}
  - {{id: n3, address: "10.0.0.3:7000"}}
store:
  path: /var/lib/raft-exporter/raft-exporter.db
```

```console
$ raft-exporter check-config raft-exporter.yml
raft-exporter.yml: ok
$ raft-exporter run --config raft-exporter.yml
```

- All keys are optional. [every-key.yml](every-key.yml) has an example of each.
- Unknown keys, invalid values and conflicting thresholds are errors.
- The file is YAML without anchors, aliases and tags. Put IPv6 addresses in quotes: `"[::1]:7000"`.
- Flags and environment variables override the file. In the variable of a repeatable flag, separate the values
  with commas or spaces: `RAFT_EXPORTER_RUN_PEER=n2=10.0.0.2:7000,n3=10.0.0.3:7000`.
- Relative paths are relative to the file. `~` is the home directory of the sidecar's user.
- The column "value" uses these types. A *name* has 1 to 256 characters, without control characters. A *URL*
  starts with `http://` or `https://`, and contains no user name. A *field* is
  a path of keys and list positions, such as `raft.peers.0`.
- Durations are written as `500ms`, `1s`, `1m30s`, `2h`, `30d` or `4w`.
- **T** is the HeartbeatTimeout of the node, but at least 0.3s and at most 1s. If the node does not report its
  HeartbeatTimeout, the sidecar assumes {_heartbeat_timeouts()}.
- A [reload](installation.md#reload) applies some keys without a restart.

"""


def markdown() -> str:
    """Return the page. A group inside another group is part of its section."""
    outermost = [_section(name, cls) for name, cls in sections() if "." not in name]
    return "".join([_INTRODUCTION, *outermost]).rstrip() + "\n"


def sections() -> Iterator[tuple[str, type[Struct]]]:
    """Yield each group of keys with its path; the path of a list ends in ``[]``. Shared groups are last."""
    yield from _subgroups("", Config)
    for cls, name in SHARED.items():
        yield name, cls


def _subgroups(path: str, cls: type[Struct]) -> Iterator[tuple[str, type[Struct]]]:
    for field in msgspec.structs.fields(cls):
        group, many = _group(field.type)
        if group is not None and group not in SHARED:
            name = join_path(path, field.encode_name) + ("[]" if many else "")
            yield name, group
            yield from _subgroups(name, group)


def _group(hint: Any) -> tuple[type[Struct] | None, bool]:
    """Return the struct type of a field, if it has one, and whether the field is a list of it."""
    base, _ = unwrap(hint)
    many = typing.get_origin(base) is tuple
    if many:
        base, _ = unwrap(typing.get_args(base)[0])
    is_group = isinstance(base, type) and issubclass(base, Struct)
    return (base if is_group else None), many


def _section(name: str, cls: type[Struct]) -> str:
    shared = cls in SHARED
    title = name if shared else f"`{name}`"
    head = [f"## {title}", "", as_code(str(cls.__doc__).strip()), ""]
    if shared:
        head[2] += f" Used by {', '.join(f'`{path}`' for path in _places(cls))}."
    if cls is Policy:
        head[2] = (
            "The thresholds of [the failure detector](development/failure-detector.md).\n"
            "[Measurements](development/measurements.md#mistakes) has the results with the defaults."
        )
    columns = ["| key | description | value |", "|---|---|---|"]
    return "\n".join([*head, *columns, *_rows(name, cls)]) + "\n\n"


def _rows(name: str, cls: type[Struct]) -> Iterator[str]:
    """Yield a row for each key of a group, and of the groups in it."""
    for field in msgspec.structs.fields(cls):
        path = f"{name}.{field.encode_name}"
        key = field.encode_name if cls in SHARED else path
        value = "; ".join(filter(None, (_value(field, cls), _default(field))))
        yield f"| `{key}` | {_description(field.type)} | {value} |"
        group, many = _group(field.type)
        if group is not None and group not in SHARED:
            yield from _rows(path + ("[]" if many else ""), group)


def _places(cls: type[Struct]) -> Iterator[str]:
    for name, group in _subgroups("", Config):
        for field in msgspec.structs.fields(group):
            if _group(field.type)[0] is cls:
                yield f"{name}.{field.encode_name}"


def _description(hint: Any) -> str:
    return next(
        as_code(extra.description)
        for extra in unwrap(hint)[1]
        if isinstance(extra, Meta) and extra.description
    )


def as_code(text: str) -> str:
    """Format quoted words as code."""
    return _QUOTED.sub(r"`\1`", text)


def _value(field: msgspec.structs.FieldInfo, cls: type[Struct]) -> str:
    group, many = _group(field.type)
    if group is not None:
        text = f"[{SHARED[group]}](#{SHARED[group].lower()})" if group in SHARED else "keys below"
        return f"list: {text}" if many else text
    base, extras = unwrap(field.type)
    if many:
        base, extras = unwrap(typing.get_args(base)[0])
    text = "multiple of T" if cls is Policy else _kind(base, extras)
    return ("list: " if many else "") + text + _bounds(unwrap(field.type)[1])


def _kind(base: Any, extras: list[object]) -> str:
    for extra in extras:
        if isinstance(extra, Notation):
            return _SHORT.get(extra.expected) or as_code(extra.expected)
    if typing.get_origin(base) is Literal:
        return ", ".join(f"`{word}`" for word in typing.get_args(base))
    return _SCALARS[base]


def _bounds(extras: list[object]) -> str:
    duration = any(isinstance(extra, Notation) for extra in extras)

    def shown(value: float) -> str:
        return format_duration(value) if duration else f"{value:.15g}"

    for meta in extras:
        if isinstance(meta, Meta) and meta.le is not None:
            if meta.gt is not None:
                return f", above {shown(meta.gt)}, up to {shown(meta.le)}"
            return f", {shown(meta.ge or 0)} to {shown(meta.le)}"
        if isinstance(meta, Meta) and meta.min_length is not None:
            return f"; at least {meta.min_length}"
    return ""


def _default(field: msgspec.structs.FieldInfo) -> str:
    value = field.default
    if value is msgspec.NODEFAULT:
        return "required"
    if value is None or isinstance(value, Struct) or value == ():
        return ""
    if isinstance(value, bool):
        return f"default `{str(value).lower()}`"
    if isinstance(value, tuple):
        return f"default `[{', '.join(msgspec.json.encode(each).decode() for each in value)}]`"
    if isinstance(value, float) and any(isinstance(extra, Notation) for extra in unwrap(field.type)[1]):
        return f"default `{format_duration(value)}`"
    return f"default `{value:.15g}`" if isinstance(value, int | float) else f"default `{value}`"


if __name__ == "__main__":
    sys.stdout.write(markdown())
