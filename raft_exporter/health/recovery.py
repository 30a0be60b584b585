"""Decides whether a cluster has to be recovered with ``peers.json``, and with which members."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from enum import Enum, auto
from typing import Final, Generic, Protocol, TypeVar

from raft_exporter.cluster.evidence import Suffrage
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.states import Reason, State

_UNCLEAR: Final = {State.SUSPECT, State.UNKNOWN}
"""The states of members that may be lost. An isolated sidecar reports all others as unknown."""


class Known(Protocol):
    """What the plan needs to know about a member. The API has it, so that a command can make the plan."""

    @property
    def id(self) -> str: ...  # noqa: D102
    @property
    def suffrage(self) -> Suffrage: ...  # noqa: D102
    @property
    def judged_state(self) -> State: ...  # noqa: D102
    @property
    def reason(self) -> Reason: ...  # noqa: D102
    @property
    def last_log_index(self) -> int | None: ...  # noqa: D102
    @property
    def removed(self) -> bool: ...  # noqa: D102
    @property
    def sealed(self) -> bool: ...  # noqa: D102


_M = TypeVar("_M", bound=Known)


class Verdict(Enum):
    """What the cluster needs."""

    NOTHING = auto()
    REPAIR = auto()
    """Enough voters run, but they accept no writes."""
    UNSEAL = auto()
    CLARIFY = auto()
    """A member may still run with newer data, so none can be removed safely."""
    REPAIR_SURVIVORS = auto()
    """A recovered cluster would depend on a voter that is stalled."""
    RECOVER = auto()


@dataclass(frozen=True)
class RecoveryPlan(Generic[_M]):
    """Which members the recovered cluster has, and which entries of the log it may lack."""

    verdict: Verdict
    survivors: tuple[_M, ...]
    """The members that run, sealed or not."""
    lost: tuple[_M, ...]
    unclear: tuple[_M, ...]
    voters: tuple[_M, ...]
    """The survivors that vote after the recovery. If only non-voters remain, they all do."""
    missing_voters: int
    """The number of lost voters that have to return for a quorum."""
    missing_entries: int | None
    """The entries that other members had more than these voters, at their last answers. None if unknown."""


def plan_recovery(members: Iterable[_M], lost: Collection[str] = (), *, blocked: bool) -> RecoveryPlan[_M]:
    """Plan the recovery without the members that are offline, and without those in ``lost``.

    ``blocked``: the sidecar has found a lost quorum, or another problem that stops the writes.
    """
    present = [each for each in members if not each.removed]
    gone = [each for each in present if each.id in lost or (_is_offline(each) and not each.sealed)]
    unclear = [
        each for each in present if each not in gone and each.judged_state in _UNCLEAR and not each.sealed
    ]
    survivors = [each for each in present if each not in gone and each not in unclear]
    remaining = _voters(survivors)
    needed = majority(len(_voters(present)))
    voters = remaining or survivors
    if sum(not each.sealed for each in remaining) >= needed:
        verdict = Verdict.REPAIR if blocked else Verdict.NOTHING
    elif len(remaining) >= needed:
        verdict = Verdict.UNSEAL
    elif unclear:
        verdict = Verdict.CLARIFY
    elif any(each.judged_state is State.STALLED for each in voters):
        verdict = Verdict.REPAIR_SURVIVORS
    else:
        verdict = Verdict.RECOVER
    kept, newest = _last_entry(voters), _last_entry(each for each in present if each not in voters)
    return RecoveryPlan(
        verdict=verdict,
        survivors=tuple(survivors),
        lost=tuple(gone),
        unclear=tuple(unclear),
        voters=tuple(voters),
        missing_voters=max(needed - len(remaining), 0),
        missing_entries=None if kept is None or newest is None else max(newest - kept, 0),
    )


def runs(member: Known) -> bool:
    """Return whether a process answers at the address of the member, so that it can't be lost."""
    answers = member.reason is Reason.BAD_ANSWER or member.judged_state not in {*_UNCLEAR, State.OFFLINE}
    return answers or member.sealed


def _is_offline(member: Known) -> bool:
    return member.judged_state is State.OFFLINE


def _voters(members: Iterable[_M]) -> list[_M]:
    return [each for each in members if each.suffrage is Suffrage.VOTER]


def _last_entry(members: Iterable[Known]) -> int | None:
    return max((each.last_log_index for each in members if each.last_log_index), default=None)
