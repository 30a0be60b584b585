"""Whether a cluster has to be recovered with ``peers.json``, and with which members.

The operator names the lost members. A stopped member that is not named still has its data.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from typing import Final, Generic, Protocol, TypeVar

from raft_exporter.cluster.evidence import Suffrage
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.checks import ABOUT_WRITES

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
    START = auto()
    """With the stopped members, there is a quorum."""
    RESTORE = auto()
    """No member has its data, so only a snapshot helps."""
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
    """The members that have their data: running, sealed or stopped."""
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
    """Plan the recovery without the members in ``lost``.

    The verdict has a problem that stops the writes (``blocked``), or it says that the cluster ``works``.
    """
    present = [member for member in members if not member.removed]
    gone = [member for member in present if member.id in lost] or _lost_by_default(present)
    unclear = [member for member in present if member not in gone and _is_unclear(member)]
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


def may_be_blocked(checks: Iterable[str], *, lost_or_alone: bool) -> bool:
    """Return whether writes may fail, by the checks that are firing or pending."""
    return lost_or_alone or not ABOUT_WRITES.isdisjoint(checks)


def _lost_by_default(members: Sequence[_M]) -> list[_M]:
    """Return the stopped members if all others run. Otherwise, they may be the ones that have survived."""
    is_clear = any(map(_remains, members)) and not any(map(_is_unclear, members))
    return list(filter(is_stopped, members)) if is_clear else []


def _is_unclear(member: Known) -> bool:
    return not (_remains(member) or is_stopped(member))


def _remedy(survivors: Sequence[Known], needed: int, *, blocked: bool, any_unclear: bool) -> Remedy:
    """Return the least drastic remedy that gives the cluster the ``needed`` number of working voters."""
    voters = _voters(survivors)
    running = [voter for voter in voters if not is_stopped(voter)]
    if sum(not voter.sealed for voter in running) >= needed:
        return Remedy.REPAIR if blocked or any(map(hangs, voters)) else Remedy.NOTHING
    if len(voters) >= needed:
        return Remedy.UNSEAL if len(running) >= needed else Remedy.START
    if any_unclear:
        return Remedy.CLARIFY
    if not survivors:
        return Remedy.RESTORE
    return Remedy.REPAIR_SURVIVORS if any(map(hangs, voters or survivors)) else Remedy.RECOVER


def runs(member: Known) -> bool:
    """Return whether a process of the member answers, or hangs, so that it can't be lost."""
    return _remains(member) or (member.reason is Reason.BAD_ANSWER and member.process_runs is not False)


def hangs(member: Known) -> bool:
    """Return whether the process of a member exists, but does not answer."""
    return member.reason in {Reason.PROCESS_SILENT, Reason.MAIN_LOOP_SILENT}


def _remains(member: Known) -> bool:
    return member.judged_state not in _UNCLEAR or member.sealed or bool(member.process_runs) or hangs(member)


def is_stopped(member: Known) -> bool:
    """Return whether the sidecar on its host reports that its process is gone."""
    return member.judged_state is State.OFFLINE and member.process_runs is False and not member.sealed


def _voters(members: Iterable[_M]) -> list[_M]:
    return [member for member in members if member.suffrage is Suffrage.VOTER]


def _last_entry(members: Iterable[Known]) -> int | None:
    return max((member.last_log_index for member in members if member.last_log_index), default=None)
