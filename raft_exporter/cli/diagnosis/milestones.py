"""Recognizes the lines with which a server reports a restore, a recovery, or that it is sealed.

The servers write these lines at the level INFO, so a search for errors misses them.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from raft_exporter.cli.diagnosis.log_formats import Line
from raft_exporter.views.changes import Change

_RECOVERED: Final = "the server was recovered with peers.json"
_CHANGES: Final = {
    # hashicorp/raft. Only the leader knows that a snapshot is a restore. It then sends it to the others.
    "restored user snapshot": "a snapshot was restored",
    "Installed remote snapshot": "the leader sent a snapshot, as after a restore or a lag",
    # Vault and OpenBao; Consul, Nomad and Dkron; rqlite.
    "raft recovery deleted peers.json": _RECOVERED,
    "deleted peers.json file after successful recovery": _RECOVERED,
    "node recovered successfully using": _RECOVERED,
}
"""The words in a line of the log, and the entry in "What has changed". That entry quotes no log."""
_SEALED: Final = "core: marked as sealed"
_UNSEALED: Final = "core: vault is unsealed"
_STOPPED: Final = "shutdown triggered"
_MEMBERS: Final = re.compile("raft recovery found new config|initial configuration", re.IGNORECASE)

MILESTONE_WORDS: Final = (*_CHANGES, _SEALED.removeprefix("core: "))
"""Each line that this module looks for contains one of these texts, in a JSON log too."""
NEAR: Final = 30
"""How many lines before and after a milestone are needed to explain it."""
_JUST_BEFORE: Final = 3


def log_changes(lines: Sequence[Line]) -> Iterator[Change]:
    """Yield each restore and each recovery that has a time."""
    for line in lines:
        for words, text in _CHANGES.items():
            if words in line.text and line.at:
                yield Change(line.at, text, is_major=True)


def before_seal(lines: Sequence[Line], since: float) -> Sequence[Line]:
    """Return the lines before the server was last sealed. If it sealed itself, the last one has the reason.

    Each orderly stop seals the server too, and does not count. Neither does a seal before the Unix time
    ``since``, if the server was unsealed afterwards.
    """
    is_unsealed = False
    for number, line in reversed([*enumerate(lines)]):
        is_unsealed |= _UNSEALED in line.text
        if _SEALED in line.text:
            before = lines[max(number - _JUST_BEFORE, 0) : number]
            if not any(_STOPPED in each.text for each in before):
                return () if is_unsealed and line.at < since else before
    return ()


def recovered_members(lines: Sequence[Line], since: float) -> Sequence[Line]:
    """Return the line with the members after the last recovery ``since`` a Unix time, or no line.

    A person writes peers.json by hand, so a wrong id or address in that line is a likely cause.
    """
    ends = [words for words, text in _CHANGES.items() if text == _RECOVERED]
    for number, line in reversed([*enumerate(lines)]):
        if line.at >= since and any(words in line.text for words in ends):
            near = lines[max(number - _JUST_BEFORE, 0) : number + NEAR]
            return [each for each in near if _MEMBERS.search(each.text)][:1]
    return ()
