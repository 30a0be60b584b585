"""The services in deploy/compose/compose.yml, as a container engine reads them."""

from pathlib import Path, PurePosixPath
from typing import Any, Final, Self

import yaml
from msgspec import Struct

ROOT: Final = Path(__file__).parents[2]
COMPOSE: Final = ROOT / "deploy" / "compose"
FILE: Final = COMPOSE / "compose.yml"


class Mount(Struct, frozen=True):
    """A mounted volume, or a mounted path of this repository."""

    source: str
    target: PurePosixPath
    read_only: bool

    @classmethod
    def parse(cls, text: str) -> Self:
        """Parse the short form, SOURCE:TARGET or SOURCE:TARGET:ro."""
        source, target, *mode = text.split(":")
        assert mode in ([], ["ro"]), text
        return cls(source, PurePosixPath(target), mode == ["ro"])

    @property
    def path(self) -> Path | None:
        """The mounted file or directory of this repository, None for a volume."""
        return (COMPOSE / self.source).resolve() if self.source.startswith(".") else None


class Service(Struct, frozen=True):
    """A service. ``raw`` has all its keys."""

    name: str
    image: str
    user: str
    mounts: tuple[Mount, ...]
    command: tuple[str, ...]
    raw: dict[str, Any]

    def host_path(self, inside: str) -> Path | None:
        """Return the file of this repository at a path in the container, None if there is none."""
        for mount in self.mounts:
            if mount.path is not None and PurePosixPath(inside).is_relative_to(mount.target):
                return mount.path / PurePosixPath(inside).relative_to(mount.target)
        return None

    def volume(self, inside: str) -> str | None:
        """Return the volume that contains a path in the container, None if there is none."""
        for mount in self.mounts:
            if mount.path is None and PurePosixPath(inside).is_relative_to(mount.target):
                return mount.source
        return None


def document() -> dict[str, Any]:
    """The content of the file, with merge keys resolved."""
    return dict(yaml.safe_load(FILE.read_text()))


def services() -> dict[str, Service]:
    """The services by name."""
    return {name: _service(name, raw) for name, raw in document()["services"].items()}


def _secret(name: str) -> str:
    """Return the mount of a secret."""
    return f"{document()['secrets'][name]['file']}:/run/secrets/{name}:ro"


def _service(name: str, raw: dict[str, Any]) -> Service:
    mounts = map(Mount.parse, [*raw.get("volumes", []), *map(_secret, raw.get("secrets", []))])
    return Service(name, raw["image"], raw["user"], tuple(mounts), tuple(raw.get("command", [])), raw)
