"""Reads and writes the join file, with which ``setup`` passes settings and secrets to the other hosts.

The file is JSON, and must be kept secret.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated, Final

import msgspec
from msgspec import UNSET, Meta, Struct, UnsetType

from raft_exporter.cli.host_setup.files import FILE_NAMES, OWN_SECRETS, read_text
from raft_exporter.cluster.limits import MAX_VOTERS
from raft_exporter.config.schema import MAX_RESTART_TIME
from raft_exporter.runtime.errors import SetupError

DEFAULT_JOIN_FILE: Final = Path("raft-exporter.join")
JOIN_ORIGIN: Final = "the join file"


@dataclass(frozen=True)
class SharedSettings:
    """What all sidecars of a cluster have in common. ``identity`` and ``members`` tell clusters apart."""

    cluster: str
    port: Annotated[int, Meta(ge=1, le=65535)]
    identity: list[str]
    members: list[str]
    files: dict[str, str] = field(repr=False)
    """The content of each file, by its name. With TLS, the sidecars' password is among them."""
    restart_time: Annotated[float, Meta(ge=0, le=MAX_RESTART_TIME)] | None = None
    """``cluster.restart_time``: the seconds in which a stopped server may return without a notification.

    Join files from before 0.7.0 have neither this field nor ``expected_voters``.
    """
    expected_voters: Annotated[int, Meta(ge=1, le=MAX_VOTERS)] | None = None
    write_probe: bool | UnsetType = UNSET
    """True if the sidecar has the write probe. Otherwise, the file omits this field."""
    ca: str | UnsetType = field(default=UNSET, repr=False)
    """The key and the certificate of the sidecars' own CA, as PEM. Without such a CA, the file omits it."""


class _JoinFile(Struct):
    raft_exporter_join: dict[str, SharedSettings]
    """The settings by the name of their system."""


def join_text(systems: dict[str, SharedSettings]) -> str:
    """Return the text of the file."""
    return msgspec.json.format(msgspec.json.encode(_JoinFile(systems))).decode() + "\n"


def read_join_file(path: Path) -> dict[str, SharedSettings]:
    """Return the settings in a join file, by system.

    SetupError if the file is broken. The error names the cause, and shows nothing of the secret content.
    """
    text = read_text(path)
    try:
        systems = msgspec.json.decode(text, type=_JoinFile).raft_exporter_join
    except (msgspec.DecodeError, RecursionError) as error:
        cause = _why_unreadable(text, error)
    else:
        cause = next((fault for each in systems.values() for fault in _faults_of_files(each.files)), "")
        if not cause:
            return systems
    place = "standard input" if str(path) == "-" else path
    raise SetupError(f"{place}: expected a join file from raft-exporter setup --export, but {cause}")


def _why_unreadable(text: str, error: Exception) -> str:
    if not text.strip():
        return "it is empty. Check the command that has copied it"
    if isinstance(error, RecursionError):
        return "it is nested too deeply"
    if isinstance(error, msgspec.ValidationError):
        return f"its fields differ: {error}"  # the library names types and our own fields, and no value
    if found := re.search(r"\(byte (\d+)\)", str(error)):
        line = text.encode().count(b"\n", 0, int(found[1])) + 1
        return f"line {line} is not valid JSON. Copy the file again, without any other text"
    return "its end is missing. Copy the whole file"


def _faults_of_files(files: Mapping[str, str]) -> Iterator[str]:
    yield from (f"it lacks {name}" for name in OWN_SECRETS if name not in files)
    for name, content in files.items():
        if name not in FILE_NAMES:
            yield "it has a file that this version does not know. Install the same version on both hosts"
        elif not content.strip():
            yield f"its {name} is empty"
