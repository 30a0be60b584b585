"""Keeps the ids that this sidecar does not know out of the texts.

Another sidecar could name any id, for example while it has a newer Raft configuration. A text about such a
member says "a voter".
"""

from collections.abc import Iterable

from raft_exporter.health.checks.check import CheckInput
from raft_exporter.health.inputs.templates import TemplateContext


def known(inputs: CheckInput, peers: Iterable[str]) -> tuple[str, ...]:
    """Return those of the ``peers`` that have a name here. An empty id is this node."""
    state = inputs.state
    ids = {"", state.node.id or inputs.sidecar.introduction.id, *state.expected}
    return tuple(peer for peer in peers if peer in ids)


def about_known(inputs: CheckInput, peers: Iterable[str]) -> TemplateContext:
    """Return the values for the placeholders in a text about the known ``peers``."""
    return inputs.about(*known(inputs, peers))


def names_of(inputs: CheckInput, peers: Iterable[str]) -> str:
    """Return the names of the known ``peers``, as a list for a sentence."""
    return inputs.state.names_of(known(inputs, peers)) or "a voter"
