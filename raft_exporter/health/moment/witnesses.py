"""Chooses the observations that count in one second, and answers simple questions about them."""

from collections import Counter
from collections.abc import Hashable, Iterable
from functools import cached_property

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.observation import (
    ObservedSettings,
    Position,
    SeenMember,
    SidecarObservation,
    SignAt,
    Symptom,
)
from raft_exporter.cluster.observation_log import Row


class Witnesses:
    """The largest group of sidecars that heard each other.

    After a partition, the log has the observations of both sides. Using both would change a past that was
    already told: "n3 is gone" would become "n3 is cut off", and notify again.
    """

    def __init__(self, row: Row) -> None:
        self.row = dict(sorted(row.items()))
        fresh = {node: entry.seen for node, entry in self.row.items() if entry.is_fresh}
        groups = (
            {node: seen for node, seen in fresh.items() if node in hearer.hears} for hearer in fresh.values()
        )
        self.seen: dict[str, SidecarObservation] = max(groups, key=_knowledge, default={})
        """The observation of each sidecar in the group, by the id of its node."""
        self.members = max(self.seen.items(), key=_currency, default=("", SidecarObservation()))[1].members
        """The members, as the sidecar with the newest Raft configuration sees them."""
        self.voters = tuple(peer for peer, view in self.members.items() if view.seat is Position.VOTER)

    @cached_property
    def signs(self) -> frozenset[SignAt]:
        """All that any sidecar of the group sees at any member."""
        return frozenset().union(*(seen.signs for seen in self.seen.values()))

    @cached_property
    def settings(self) -> ObservedSettings:
        """The settings for the whole cluster. If the sidecars differ, each notification comes soonest."""
        each = [seen.settings for seen in self.seen.values()] or [ObservedSettings()]
        return ObservedSettings(
            max(settings.election for settings in each),
            min(settings.grace for settings in each),
            min(settings.restart_time for settings in each),
            any(settings.has_seal for settings in each),
            frozenset.intersection(*(settings.disabled for settings in each)),
        )

    def views_of(self, peer: str) -> dict[str, SeenMember]:
        """Return how each sidecar sees a member, by the id of the sidecar's node."""
        return {node: seen.members[peer] for node, seen in self.seen.items() if peer in seen.members}

    def showing(self, sign: Sign | Symptom) -> list[str]:
        """Return the members whose own sidecars see a sign at them."""
        return [node for node, seen in self.seen.items() if (node, sign) in seen.signs]

    def last_showed(self, peer: str, sign: Sign | Symptom) -> bool:
        """Return whether a member's own sidecar saw a sign at it, before it has perhaps gone silent."""
        return peer in self.row and (peer, sign) in self.row[peer].seen.signs


def most_common[T: Hashable](values: Iterable[T], default: T) -> T:
    """Return the value that occurs most often. In a tie, that is the first one."""
    return next((value for value, _ in Counter(values).most_common(1)), default)


def _knowledge(group: dict[str, SidecarObservation]) -> tuple[int, bool]:
    return len(group), any(seen.leader for seen in group.values())


def _currency(item: tuple[str, SidecarObservation]) -> tuple[bool, bool, int, bool]:
    node, seen = item
    return bool(seen.members), bool(seen.leader), seen.term, seen.leader == node
