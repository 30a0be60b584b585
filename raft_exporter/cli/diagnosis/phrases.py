"""The fixed list of phrases that ``doctor`` and ``bundle`` look for in a server log."""

import re
from collections.abc import Iterable
from typing import Final

from raft_exporter.cli.diagnosis.log_formats import Line
from raft_exporter.views.host_facts import JUST_BEFORE, Fact, FactKind

NO_DATA: Final = "security barrier not initialized"
"""Vault or OpenBao runs without data. With ``retry_join``, its API shows only that it is sealed."""

PHRASES: Final = (
    # hashicorp/raft and BoltDB: the data is replaced or damaged.
    "clearing log suffix",
    "invalid database",
    "checksum error",
    NO_DATA,
    # The operating system refuses a write, or lacks a resource.
    "no space left on device",
    "disk quota exceeded",
    "read-only file system",
    "input/output error",
    "file too large",
    "too many open files",
    "cannot allocate memory",
    "out of memory",
    "operation not permitted",
    "permission denied",
    # The server can't open its port.
    "address already in use",
    "cannot assign requested address",
    # Go's TLS library rejects a certificate.
    "certificate has expired or is not yet valid",
    "certificate signed by unknown authority",
    "bad certificate",
    # The network fails on this host.
    "no such host",
    "network is unreachable",
    # Vault and OpenBao block each request that they can't audit.
    "failed to audit",
)
"""The phrases, the most telling first.

The list leaves out what each server logs when another one fails, such as "connection refused", "no route to
host" and "i/o timeout". Those would point to the wrong host.
"""

_BEFORE: Final = r'(?:[:*\]] +|="?)'
_AFTER: Final = r"(?: request| response)?+(?![\w-]| +[a-z]+\b(?!=))"
_AS_ERROR: Final = {phrase: re.compile(f"{_BEFORE}{phrase}{_AFTER}") for phrase in PHRASES}
"""Matches a phrase that is a whole part of a Go error, as in "write x: no space left on device".

Within a sentence, it is only an explanation: "Mlock can cause Vault to run out of memory if ...".
"""


def phrases_in(lines: Iterable[Line]) -> list[Fact]:
    """Return a fact for each series of lines with a phrase. A pause of five minutes ends a series.

    The search respects the case: Consul and Nomad log "Permission denied" for a client's bad token.
    """
    times: dict[str, list[float]] = {phrase: [] for phrase in PHRASES}
    for line in lines:
        for phrase in PHRASES:
            if phrase in line.text and line.at and _AS_ERROR[phrase].search(line.text):
                times[phrase].append(line.at)
    facts = []
    for rank, phrase in enumerate(PHRASES):
        series: list[list[float]] = []
        for at in sorted(times[phrase]):
            if not series or at - series[-1][-1] > JUST_BEFORE:
                series.append([])
            series[-1].append(at)
        facts += [Fact(FactKind.ERROR, phrase, each[0], each[-1], len(each), rank) for each in series]
    return facts
