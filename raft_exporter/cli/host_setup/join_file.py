"""Reads and writes the join file, with which ``setup`` passes settings and secrets to the other hosts.

The file is JSON, and must be kept secret.
"""

from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated, Final

import msgspec
from msgspec import UNSET, Meta, Struct, UnsetType

from raft_exporter.cli.host_setup.files import FILE_NAMES, OWN_SECRETS, read_text
from raft_exporter.cluster.evidence import MAX_VOTERS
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

    SetupError if the file is not complete. The error shows nothing of the content, which is secret.
    """
    fault = SetupError(f"{path}: expected a complete join file, as raft-exporter setup --export writes it")
    try:
        systems = msgspec.json.decode(read_text(path), type=_JoinFile).raft_exporter_join
    except msgspec.DecodeError, RecursionError:
        raise fault from None
    for each in systems.values():
        if not set(OWN_SECRETS) <= each.files.keys() <= set(FILE_NAMES) or not all(
            map(str.strip, each.files.values())
        ):
            raise fault
    return systems
