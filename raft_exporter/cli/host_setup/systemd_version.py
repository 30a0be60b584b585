"""Warns if the systemd of this host is older than the version for which the unit is written."""

import re
import subprocess
from collections.abc import Iterator
from typing import Final

_MINIMUM: Final = 250


def systemd_warnings() -> Iterator[str]:
    """Yield a warning if systemd is too old. If it is missing, a later step reports that as an error."""
    command = ("systemctl", "--version")
    try:
        output = subprocess.run(command, capture_output=True, check=False).stdout  # noqa: S603
    except OSError:
        return
    if (found := re.match(rb"systemd (\d+)", output)) and int(found[1]) < _MINIMUM:
        yield (
            f"systemd {int(found[1])} is older than {_MINIMUM}, and may ignore a part of the unit's "
            "hardening. See Installation in the manual, under 'Packages'"
        )
