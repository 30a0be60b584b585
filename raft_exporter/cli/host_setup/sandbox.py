"""Checks whether a sidecar's unit can read some files, although ``setup`` runs as root.

The unit has its own user, and hides some folders. So the check runs in a temporary unit like it.
"""

import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Final

from raft_exporter.runtime.errors import SetupError, system_reason
from raft_exporter.runtime.units import PLAIN, Unit

_SETTINGS: Final = (
    *("User", "Group", "SupplementaryGroups", "PrivateUsers"),
    *("ProtectHome", "PrivateTmp", "InaccessiblePaths", "BindReadOnlyPaths"),
)
_HIDDEN: Final = ("/home", "/root", "/run/user", "/tmp", "/var/tmp")  # noqa: S108  # nosec B108 - not written


def require_readable(unit: Unit, paths: Sequence[Path]) -> None:
    """Raise SetupError if the unit can't read one of the files."""
    shown = _run("systemctl", "show", f"--property={','.join(_SETTINGS)}", f"{unit.name}.service").stdout
    settings = [f"--property={line}" for line in shown.splitlines() if line.partition("=")[2]]

    def read(path: Path) -> subprocess.CompletedProcess[str]:
        start = ("systemd-run", "--quiet", "--collect", "--service-type=oneshot", *settings)
        return _run(*start, "test", "-r", str(path).replace("$", "$$"))

    for path in paths:
        if read(path).returncode == 0:
            continue
        if (control := read(Path("/"))).returncode != 0:
            reason = control.stderr.strip().partition("\n")[0]
            raise SetupError(f"can't check whether {unit.name} can read {path}: systemd-run: {reason}")
        raise SetupError(f"the service {unit.name} can't read {path}: {_remedy(path)}")


def _remedy(path: Path) -> str:
    for hidden in _HIDDEN:
        if path.is_relative_to(hidden) or path.resolve().is_relative_to(hidden):
            return f"its unit hides {hidden}. Move the files, for example to /etc/raft-exporter/tls"
    return (
        f"let the group {PLAIN.name} read that file, and open the folders above it. Renewed files need the "
        "same permissions"
    )


def _run(*command: str) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603
    except OSError as error:
        raise SetupError(f"setup needs systemd: {command[0]}: {system_reason(error)}") from error
