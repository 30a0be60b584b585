"""The output of ``raft-exporter status``. States and reasons are always written out; colour is optional."""

from typing import Final

from raft_exporter.cluster.states import State

COLOURS: Final = {
    State.UNKNOWN: "yellow",
    State.ONLINE: "green",
    State.SUSPECT: "yellow",
    State.STALLED: "bold red",
    State.ASYMMETRIC: "yellow",
    State.RECOVERING: "yellow",
    State.OFFLINE: "bold red",
}
