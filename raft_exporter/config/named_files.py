"""Finds the files that a configuration names, but that this process can't read."""

import os
from collections.abc import Iterator

from msgspec import Struct

from raft_exporter.config.strict_yaml import fields_of
from raft_exporter.runtime.errors import system_reason
from raft_exporter.runtime.secret import place


def unreadable_files(section: Struct, prefix: str = "") -> Iterator[tuple[str, str]]:
    """Yield the key of each configured file that can't be opened, and a text with its path and the reason."""
    for field in fields_of(type(section)):
        key, value = f"{prefix}{field.name}", getattr(section, field.name)
        if isinstance(value, Struct):
            yield from unreadable_files(value, f"{key}.")
        elif key.endswith("_file") and isinstance(value, str) and value != field.default:
            try:
                os.close(os.open(value, os.O_RDONLY | os.O_NONBLOCK))
            except OSError as error:
                yield key, f"{place(value)}: {system_reason(error)}"
