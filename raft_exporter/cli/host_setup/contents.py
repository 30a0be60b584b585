"""Decides the content of each file of a sidecar: the existing one, the given one, or a new secret."""

from __future__ import annotations

import secrets
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from raft_exporter.cli.host_setup.files import (
    CERT,
    FILE_NAMES,
    KEY,
    NODE_TOKEN,
    OWN_SECRETS,
    TLS_FILES,
    Content,
    new_version,
    old_version,
    read_file,
)
from raft_exporter.runtime.errors import RaftExporterError

KINDS: Final = {"token": (NODE_TOKEN,), "tls": TLS_FILES, "secrets": OWN_SECRETS}
"""The files for each value of ``--replace``."""
_RANDOM: Final = "setup"


@dataclass
class SidecarFiles:
    """The files that a configuration names. Each mapping has the names of ``FILE_NAMES`` as its keys."""

    paths: Mapping[str, Path]
    given: Mapping[str, Content]
    """From the options, the join file or the shell."""
    existing: Mapping[str, Content]
    old: Mapping[str, Content]
    """The versions that an unfinished run has kept."""
    wanted: dict[str, Content]
    """What the sidecar will have."""

    @property
    def missing(self) -> list[str]:
        """The files to write for the first time."""
        return [name for name in FILE_NAMES if name in self.wanted and name not in self.existing]

    @property
    def replaced(self) -> dict[str, Content]:
        """The old version of each file that gets a new one, also in an unfinished run."""
        changed = {name: each for name, each in self.existing.items() if self.wanted[name].text != each.text}
        return changed | {name: each for name, each in self.old.items() if name in self.wanted}

    @property
    def old_token(self) -> Content | None:
        """The token before its replacement. None until a new one exists."""
        old = self.replaced.get(NODE_TOKEN)
        return old if old and old.text != self.wanted[NODE_TOKEN].text else None

    @property
    def differing(self) -> list[str]:
        """The files that stay, although the user has given others."""
        return [name for name, each in self.wanted.items() if self.given.get(name, each).text != each.text]

    @property
    def has_new_secrets(self) -> bool:
        """Whether no other host can have its secrets yet."""
        return any(each.origin == _RANDOM for each in self.wanted.values())


def kind_of(name: str) -> str:
    """Return the value of ``--replace`` for a file."""
    return next(kind for kind, names in KINDS.items() if name in names)


def choose(paths: Mapping[str, Path], given: Mapping[str, Content], replace: Collection[str]) -> SidecarFiles:
    """Read the files at ``paths``. A given file is used if it is missing, or of a kind to ``replace``."""
    names = {name for kind in replace for name in KINDS[kind]}
    existing = _read(paths, may_be_broken=names)
    if not {CERT, KEY} <= existing.keys() and {CERT, KEY} <= given.keys():
        names |= {CERT, KEY}  # one is useless without the other
    wanted = {
        **{name: Content(f"{secrets.token_hex(32)}\n", _RANDOM) for name in OWN_SECRETS},
        **existing,
        **_read({name: new_version(path) for name, path in paths.items()}),
        **{name: each for name, each in given.items() if name in names or name not in existing},
    }
    old = _read({name: old_version(path) for name, path in paths.items()})
    return SidecarFiles(paths, given, existing, old, {name: wanted[name] for name in paths if name in wanted})


def _read(paths: Mapping[str, Path], may_be_broken: Collection[str] = ()) -> dict[str, Content]:
    found = {}
    for name, path in paths.items():
        try:
            if path.exists():
                found[name] = read_file(name, path)
        except RaftExporterError:
            if name not in may_be_broken:
                raise
    return found
