"""Reads the profile of each system from ``profiles.yml``.

A profile has the system's traits, and its wording for the instructions in notifications, such as how to start
a server. So ``health`` can name a system's commands without any code for that system.
"""

import re
from functools import lru_cache
from pathlib import Path
from typing import Any, Final

import msgspec
import yaml

from raft_exporter.health.inputs.profile import Profile

_FILE: Final[dict[str, dict[str, Any]]] = yaml.safe_load(Path(__file__).with_suffix(".yml").read_bytes())
_IN_POD: Final = _FILE.pop("pod")
_SEALS: Final = {True: "auto_unseal", False: "unseal_keys", None: ""}


@lru_cache(maxsize=16)
def profile_of(
    system: str | None, version: str = "", *, auto_unseal: bool | None = None, in_pod: bool = False
) -> Profile:
    """Return a system's wording for alerts, adapted to its version, its seal, and to running in a pod.

    If the version or the seal is unknown, the profile has texts that fit any version or seal.
    """
    words = dict(_FILE.get(system or "", {}))
    for condition, more in words.pop("when", {}).items():
        if condition == _SEALS[auto_unseal] or () < _numbers(condition) <= _numbers(version):
            words |= more
    return msgspec.convert(words | _IN_POD if in_pod else words, Profile)


def server_commands() -> list[str]:
    """Return the command that starts each known server, without options, such as ``vault server``."""
    return [words["command"] for words in _FILE.values() if "command" in words]


def _numbers(version: str) -> tuple[int, ...]:
    return tuple(map(int, re.findall(r"\d+", version)[:3]))
