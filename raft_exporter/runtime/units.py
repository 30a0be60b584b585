"""The systemd units of sidecars, and their files. deploy/systemd/raft-exporter.service has the same paths."""

from collections.abc import Mapping
from pathlib import Path
from typing import Final, NamedTuple

ROOT: Final = Path("/")
_NAME: Final = "raft-exporter"


class Unit(NamedTuple):
    """A sidecar's systemd unit: raft-exporter.service, a copy of it, or an instance of the template.

    ``name`` is the unit's name without ``.service``.
    """

    name: str

    @classmethod
    def of_template(cls, instance: str) -> Unit:
        """Return an instance of raft-exporter@.service."""
        return cls(f"{_NAME}@{instance}")

    @property
    def instance(self) -> str:
        """The name after the ``@``. Empty if this is not an instance of the template."""
        template, _, instance = self.name.partition("@")
        return instance if template == _NAME else ""

    @property
    def config(self) -> Path:
        """The configuration file."""
        return ROOT / "etc" / _NAME / f"{self.name}.yml"

    @property
    def socket(self) -> Path:
        """The socket for commands."""
        return ROOT / "run" / self.name / "sidecar.sock"

    @property
    def database(self) -> Path:
        """The database."""
        return ROOT / "var/lib" / self.name / f"{_NAME}.db"


PLAIN: Final = Unit(_NAME)


def units() -> list[Unit]:
    """Return the sidecar units on this host that are running or enabled. An enabled one may be stopped."""
    running = {path.name for path in ROOT.glob(f"run/{_NAME}*/") if path.is_dir()}
    enabled = {link.stem for link in ROOT.glob(f"etc/systemd/system/*.wants/{_NAME}*.service")}
    return sorted(map(Unit, running | enabled))


def own_instance(environment: Mapping[str, str]) -> Unit | None:
    """Return the instance of the template unit that runs this process, if any."""
    unit = Unit(Path(environment.get("RUNTIME_DIRECTORY", "")).name)
    return unit if unit.instance else None
