"""The identity of the cluster's data, and whether the leader still serves that data.

``history.py`` draws the conclusions. ``identity.py`` is different: it finds which node is at an address.
"""

from collections.abc import Sequence
from typing import Final

from raft_exporter.cluster.evidence import ClusterIdentity
from raft_exporter.cluster.limits import MAX_IDENTITY_IDS
from raft_exporter.cluster.states import NEVER

_AT_INDEX: Final = "@index:"


def stored_at(name: str, index: int) -> str:
    """Return the id which says that the cluster's log has created the object ``name`` at this index.

    Federated clusters share their plain ids and some objects, but each stores them in a log of its own.
    """
    return f"{name}{_AT_INDEX}{index}"


def is_same(one: Sequence[str], other: Sequence[str]) -> bool:
    """Return whether two identities are of the same cluster.

    They must have a plain id in common. If they also share objects, one of those must have the same index.
    """
    common = set(one).intersection(other)
    if all(_AT_INDEX in each for each in common):
        return False
    return any(_AT_INDEX in each for each in common) or _objects(one).isdisjoint(_objects(other))


def _objects(ids: Sequence[str]) -> set[str]:
    return {each.partition(_AT_INDEX)[0] for each in ids if _AT_INDEX in each}


class KnownIdentity:
    """Compares the readings of the identity with the known one. Only two readings in a row count."""

    def __init__(self) -> None:
        self.ids: tuple[str, ...] = ()
        """The known identity, with its newest ids first. It keeps old ids, because a backup can have them."""
        self.agreed_at = NEVER
        """When a leader last served the known identity."""
        self.served: tuple[str, ...] = ()
        """The identity of the last two readings in a row that were of the same cluster."""
        self._latest: tuple[str, ...] = ()

    @property
    def differs(self) -> bool:
        """Whether the leader serves the data of another cluster."""
        return bool(self.served) and not is_same(self.ids, self.served)

    @property
    def may_differ(self) -> bool:
        """Whether even one reading suggests that."""
        return self.differs or bool(self.ids and self._latest and not is_same(self.ids, self._latest))

    def take(self, reading: ClusterIdentity, now: float) -> None:
        """Add a reading. The first identity that a leader serves becomes the known one."""
        is_repeated, self._latest = is_same(self._latest, reading.ids), reading.ids
        if not is_repeated:
            return
        self.served = reading.ids
        if not self.ids or is_same(self.ids, reading.ids):
            self._add(reading.ids)
            self.agreed_at = now - reading.age

    def take_rotation(self, theirs: Sequence[str]) -> None:
        """Learn new ids from another sidecar, if its identity has both a known id and a served one.

        That sidecar has seen the same cluster replace its keys, while this one was down or did not look.
        """
        if is_same(theirs, self.ids) and is_same(theirs, self.served):
            self._add(self.served)

    def _add(self, ids: Sequence[str]) -> None:
        self.ids = tuple(dict.fromkeys((*ids, *self.ids)))[:MAX_IDENTITY_IDS]

    def accept(self, now: float) -> None:
        """Replace the known identity with the one that the leader serves, or will serve next."""
        self.ids, self.agreed_at = self.served, now
