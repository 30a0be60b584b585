"""Reads the output of ``recovery-plan`` as an operator does."""

import re
import shlex
from dataclasses import dataclass
from math import inf


@dataclass(frozen=True)
class Plan:
    """What the output says. A part that it lacks is empty."""

    next_command: list[str]
    """The arguments of the command for destroyed members, if the cluster must not be recovered yet."""
    path: str
    content: str
    id_file: str
    entries: list[tuple[str, bool]]
    """The address of each member and whether it is a voter, if the operator must read the ids."""
    announced_loss: float
    stops_sidecars: bool
    unseals: bool
    announces: bool

    @property
    def has_file(self):
        return bool(self.path and (self.content or (self.id_file and self.entries)))


def read_plan(output):
    """Return the plan in the numbered steps of the output."""
    steps = _first(r"(?ms)^(1\. .*)", output)
    command = _first(r"raft-exporter (recovery-plan .*)", steps) if "Do not recover" in output else ""
    loss = _first(r"(?:up to|had) (\d+) entr", steps)
    unknown_loss = re.search(r"(last|later) writes,? (can|may) be lost", steps)
    entries = re.findall(r"(?m)^\s*- (\S+), (voter|non-voter)\s*$", steps)
    return Plan(
        next_command=shlex.split(command),
        path=_first(r"(?i)write .*?([\w./-]*peers\.json)", steps),
        content=_first(r"(?ms)^(\[\n.*?^\])", steps),
        id_file=_first(r"([\w./-]*node-id)", steps),
        entries=[(address, suffrage == "voter") for address, suffrage in entries],
        announced_loss=inf if unknown_loss else int(loss or 0),
        stops_sidecars=bool(re.search(r"Stop the sidecars? of", steps)),
        unseals="unseal" in steps.lower(),
        announces="accept-loss --announce" in " ".join(steps.split()),
    )


def _first(pattern, text):
    found = re.search(pattern, text)
    return found[1] if found else ""
