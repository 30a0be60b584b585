"""The messages that the sidecar sends to an observer. See docs/development/protocols.md."""

from typing import Final

from msgspec import Struct, json

from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.verdict.effect import Effect
from raft_exporter.sources.raft_stats import SUFFRAGES

_SUFFRAGE_NAMES: Final = {suffrage: name for name, suffrage in SUFFRAGES.items()}


class ViewMember(Struct, frozen=True):
    """One member in the message ``view``, which the sidecar sends to the observer in a Go service.

    It has neither the author nor the reason of an override.
    """

    id: str
    address: str
    suffrage: str
    state: State
    reason: Reason
    overridden: bool
    since_age_ms: int
    last_contact_age_ms: int | None


class View(Struct, frozen=True, tag="view"):
    """The message ``view``: the leader, the members' states and the problems' effect, for the service."""

    leader_id: str
    members: tuple[ViewMember, ...]
    effect: Effect
    age_ms: int = 0

    @property
    def content(self) -> object:
        """The message without its ages, for comparing it with the last one that was sent to the observer.

        A change of these parts is sent at once. The ages are left out, since they always change.
        """
        members = [(each.id, each.state, each.reason, each.overridden) for each in self.members]
        return self.leader_id, self.effect, members


class Refusal(Struct, frozen=True, tag="refused"):
    """The message ``refused``, which tells an observer that another node already uses this sidecar."""

    reason: str
    age_ms: int = 0


def view_of(state: ClusterState, effect: Effect, now: float) -> View:
    """Return the message that tells the Go observer who leads, and in which state each member is.

    If an operator has overridden a member's state, the message has that state instead of the detected one.
    """
    muted, members = state.muted(now), []
    for peer, member in state.members.items():
        if member.removed:
            continue
        contact_age = member.contact_age(now)
        members.append(
            ViewMember(
                id=peer,
                address=member.server.address,
                suffrage=_SUFFRAGE_NAMES[member.server.suffrage],
                state=state.shown_state(peer),
                reason=member.detected.reason,
                overridden=peer in muted,
                since_age_ms=round(1000 * max(now - member.detected.since, 0.0)),
                last_contact_age_ms=None if contact_age is None else round(1000 * contact_age),
            )
        )
    return View(leadership(state, now).id or "", tuple(members), effect)


def encode(message: View | Refusal) -> bytes:
    """Encode a message as one line of JSON."""
    return json.encode(message) + b"\n"
