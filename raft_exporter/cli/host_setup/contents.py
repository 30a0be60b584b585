"""Decides the content of each file of a sidecar: the existing one, the given one, or a new secret."""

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
    PASSWORD,
    TLS_FILES,
    Content,
    new_version,
    old_version,
    read_file,
)
from raft_exporter.runtime.errors import RaftExporterError

KINDS: Final = {"token": (NODE_TOKEN,), "tls": TLS_FILES, "secrets": (*OWN_SECRETS, PASSWORD), "ca": ()}
"""The files for each value of ``--replace``. The sidecars' own CA, "ca", is not among these files."""
_RANDOM: Final = "setup"


@dataclass
class SidecarFiles:
    """The secrets and TLS files of one sidecar: their paths, and their present and wanted contents.

    The keys of each mapping are names from ``FILE_NAMES``.
    """

    paths: Mapping[str, Path]
    given: Mapping[str, Content]
    """The contents that the user has supplied: in the options, the join file or the shell's variables."""
    existing: Mapping[str, Content]
    old: Mapping[str, Content]
    """The backups that an unfinished run of ``setup`` has left, with the contents that it replaced."""
    wanted: dict[str, Content]
    """The contents that the files will have after this run."""

    @property
    def missing(self) -> list[str]:
        """The files to write for the first time."""
        return [name for name in FILE_NAMES if name in self.wanted and name not in self.existing]

    @property
    def replaced(self) -> dict[str, Content]:
        """The old content of each file that this run replaces, or that an unfinished run has replaced."""
        changed = {name: each for name, each in self.existing.items() if self.wanted[name].text != each.text}
        return changed | {name: each for name, each in self.old.items() if name in self.wanted}

    @property
    def old_token(self) -> Content | None:
        """The token that is being replaced. None if there is no replacement, or no new token yet."""
        old = self.replaced.get(NODE_TOKEN)
        return old if old and old.text != self.wanted[NODE_TOKEN].text else None

    @property
    def differing(self) -> list[str]:
        """The existing files that stay as they are, although the user has supplied a different content."""
        return [name for name, each in self.wanted.items() if self.given.get(name, each).text != each.text]

    @property
    def has_new_secrets(self) -> bool:
        """Whether this run has generated the sidecars' secret or token, which no other host can have yet."""
        return any(map(self.is_generated, OWN_SECRETS))

    def is_generated(self, name: str) -> bool:
        """Return whether this run has generated the content of a file."""
        return name in self.wanted and self.wanted[name].origin == _RANDOM


def new_secret() -> str:
    """Return a random token or password."""
    return secrets.token_hex(32)


def kind_of(name: str) -> str:
    """Return the value of ``--replace`` that selects the file ``name``: "token", "tls" or "secrets"."""
    return next(kind for kind, names in KINDS.items() if name in names)


def choose(paths: Mapping[str, Path], given: Mapping[str, Content], replace: Collection[str]) -> SidecarFiles:
    """Read the files at ``paths``, and decide what each one should contain.

    A ``given`` content is used if its file is missing, or if its kind is in ``replace``. A secret that is
    neither given nor on disk gets a new random value.
    """
    names = {name for kind in replace for name in KINDS[kind]}
    existing = _read(paths, may_be_broken=names)
    if not {CERT, KEY} <= existing.keys() and {CERT, KEY} <= given.keys():
        # Replace both files, because a certificate and its key only work together.
        names |= {CERT, KEY}
    wanted = {
        **{name: Content(f"{new_secret()}\n", _RANDOM) for name in KINDS["secrets"]},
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
