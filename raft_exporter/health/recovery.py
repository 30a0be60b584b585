"""Whether a cluster has to be recovered with ``peers.json``, and with which members.

A member is lost only if its own sidecar reports that its process is gone, or if the operator names it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from typing import Final, Generic, Protocol, TypeVar

from raft_exporter.cluster.evidence import Suffrage
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.states import Reason, State

_UNCLEAR: Final = {State.SUSPECT, State.UNKNOWN, State.OFFLINE}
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
    @property
    def process_runs(self) -> bool | None: ...  # noqa: D102


_M = TypeVar("_M", bound=Known)


class Remedy(Enum):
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

    remedy: Remedy
    survivors: tuple[_M, ...]
    """The members that run, sealed or not."""
    lost: tuple[_M, ...]
    unclear: tuple[_M, ...]
    voters: tuple[_M, ...]
    """The survivors that vote after the recovery. If only non-voters remain, they all do."""
    missing_voters: int
    """The number of lost voters that have to return for a quorum."""
    missing_entries: int | None
    """By how many entries the other members were ahead of these voters when last seen. None if unknown."""


def plan_recovery(
    members: Iterable[_M], lost: Collection[str] = (), *, blocked: bool, works: bool
) -> RecoveryPlan[_M]:
    """Plan the recovery without the members whose process is gone, and without those in ``lost``.

    The verdict has a problem that stops the writes (``blocked``), or it says that the cluster ``works``.
    """
    present = [member for member in members if not member.removed]
    gone = [member for member in present if member.id in lost or _is_gone(member)]
    unclear = [member for member in present if member not in gone and not _remains(member)]
    survivors = [member for member in present if member not in gone and member not in unclear]
    remaining = _voters(survivors)
    needed = majority(len(_voters(present)))
    voters = remaining or survivors
    remedy = (
        Remedy.NOTHING if works else _remedy(survivors, needed, blocked=blocked, any_unclear=bool(unclear))
    )
    kept, newest = _last_entry(voters), _last_entry(member for member in present if member not in voters)
    return RecoveryPlan(
        remedy=remedy,
        survivors=tuple(survivors),
        lost=tuple(gone),
        unclear=tuple(unclear),
        voters=tuple(voters),
        missing_voters=max(needed - len(remaining), 0),
        missing_entries=None if kept is None or newest is None else max(newest - kept, 0),
    )


def _remedy(survivors: Sequence[Known], needed: int, *, blocked: bool, any_unclear: bool) -> Remedy:
    """Return the least drastic remedy that gives the cluster the ``needed`` number of working voters."""
    voters = _voters(survivors)
    if sum(not voter.sealed for voter in voters) >= needed:
        return Remedy.REPAIR if blocked or any(map(hangs, voters)) else Remedy.NOTHING
    if len(voters) >= needed:
        return Remedy.UNSEAL
    if any_unclear:
        return Remedy.CLARIFY
    return Remedy.REPAIR_SURVIVORS if any(map(hangs, voters or survivors)) else Remedy.RECOVER


def runs(member: Known) -> bool:
    """Return whether a process of the member answers, or hangs, so that it can't be lost."""
    return _remains(member) or (member.reason is Reason.BAD_ANSWER and member.process_runs is not False)


def hangs(member: Known) -> bool:
    """Return whether the process of a member exists, but does not answer."""
    return member.reason in {Reason.PROCESS_SILENT, Reason.MAIN_LOOP_SILENT}


def _remains(member: Known) -> bool:
    return member.judged_state not in _UNCLEAR or member.sealed or bool(member.process_runs) or hangs(member)


def _is_gone(member: Known) -> bool:
    return member.judged_state is State.OFFLINE and member.process_runs is False and not member.sealed


def _voters(members: Iterable[_M]) -> list[_M]:
    return [member for member in members if member.suffrage is Suffrage.VOTER]


def _last_entry(members: Iterable[Known]) -> int | None:
    return max((member.last_log_index for member in members if member.last_log_index), default=None)
