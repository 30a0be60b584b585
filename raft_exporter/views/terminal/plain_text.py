"""Text from other hosts made safe for a terminal."""

from typing import Any

import msgspec
from msgspec import Struct

from raft_exporter.runtime.text import one_line


def plain(text: str, encoding: str) -> str:
    """Escape control characters, and characters that ``encoding`` lacks."""
    return one_line(text).encode(encoding, "backslashreplace").decode(encoding)


def printable[S: Struct](struct: S, encoding: str) -> S:
    """Apply :func:`plain` to all texts of a struct."""
    return msgspec.convert(_escaped(msgspec.to_builtins(struct), encoding), type(struct))


def _escaped(value: Any, encoding: str) -> Any:
    match value:
        case str():
            return plain(value, encoding)
        case dict():
            return {_escaped(key, encoding): _escaped(item, encoding) for key, item in value.items()}
        case list() | tuple():
            return [_escaped(item, encoding) for item in value]
        case _:
            return value
