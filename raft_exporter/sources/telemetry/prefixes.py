"""Filters out the statsd lines of other systems, which can run on the same host and send to the same port."""

import re
from collections.abc import Mapping
from functools import cache
from typing import Final

_SYSTEM_OF_PREFIX: Final[Mapping[bytes, str]] = {
    b"consul": "consul",
    b"nomad": "nomad",
    b"vault": "vault",
    b"openbao": "vault",
    b"dkron": "dkron",
}
"""The system that uses each metric prefix by default.

A line is dropped if its prefix belongs to a different system from the node's. A prefix that is not listed
here can be the node's own setting, so such a line is kept.
"""


def without_other_systems(data: bytes, system: str) -> tuple[bytes, list[str]]:
    """Return a packet without the Raft lines of other systems, and the prefix of each removed line."""
    parts = _foreign_line(system).split(b"\n" + data)
    return b"".join(parts[::2]), [prefix.decode() for prefix in parts[1::2]]


@cache
def _foreign_line(system: str) -> re.Pattern[bytes]:
    others = b"|".join(prefix for prefix, owner in _SYSTEM_OF_PREFIX.items() if owner != system)
    return re.compile(rb"\n(%b)(?=\.).*?\.raft\..*" % others)
