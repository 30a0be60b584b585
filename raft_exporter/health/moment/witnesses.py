"""Chooses the observations that count in one second, and answers simple questions about them."""

from collections import Counter
from collections.abc import Hashable, Iterable, Mapping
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
        self.members = _members(self.seen)
        """The members, as the sidecar with the most credible Raft configuration sees them."""
        self.voters = _voters(self.members)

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

    @cached_property
    def out_of_service(self) -> frozenset[str]:
        """The members that an operator has taken out of service, even if they still work."""
        views = (item for seen in self.seen.values() for item in seen.members.items())
        return frozenset(peer for peer, view in views if view.is_out_of_service)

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


def _voters(members: Mapping[str, SeenMember]) -> tuple[str, ...]:
    return tuple(peer for peer, view in members.items() if view.seat is Position.VOTER)


def _members(group: Mapping[str, SidecarObservation]) -> Mapping[str, SeenMember]:
    """Return the members with the voters that most servers with a leader have, or else the newest ones.

    So one sidecar with a wrong list decides nothing. A server without a leader may have missed a change.
    """
    voters = {node: frozenset(_voters(seen.members)) for node, seen in group.items() if seen.leader}
    agreeing = Counter(voters.values())

    def credibility(node: str) -> tuple[bool, int, int, bool]:
        seen = group[node]
        return (
            bool(seen.members),
            agreeing[voters[node]] if seen.leader else 0,
            seen.term,
            seen.leader == node,
        )

    return group[max(group, key=credibility)].members if group else {}
