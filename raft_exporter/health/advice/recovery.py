"""Decides whether the cluster has to be recovered with ``peers.json``, and with which members.

``recovery-plan`` calls this with the members from a sidecar's API. A recovery can lose writes, so the plan
names the least drastic remedy that restores the quorum.

The operator names the members that are lost for good. A stopped member that is not named still has its data.
A member that runs without data is never a survivor.
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from typing import Final, Protocol

from raft_exporter.cluster.evidence import Suffrage
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.checks import ABOUT_WRITES

_UNCLEAR: Final = {State.SUSPECT, State.UNKNOWN, State.OFFLINE}
"""The member states that do not show that a member still exists: it may be gone for good.

``unknown`` is among them, because an isolated sidecar reports all other members as unknown.
"""


class PlannedMember(Protocol):
    """What the plan needs to know about a member.

    The members in the HTTP API have these fields, so a command can make the plan outside of the sidecar.
    """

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
    def empty(self) -> bool: ...  # noqa: D102
    @property
    def is_unlisted(self) -> bool: ...  # noqa: D102
    @property
    def process_runs(self) -> bool | None: ...  # noqa: D102


class Remedy(Enum):
    """What the operator has to do to get a working cluster."""

    NOTHING = auto()
    REPAIR = auto()
    """Enough voters run, but they accept no writes."""
    UNSEAL = auto()
    """Enough voters run, but some of them must be unsealed."""
    START = auto()
    """Starting the stopped voters restores the quorum."""
    FIND_DATA = auto()
    """First look for the data of the members that run without any. Their volumes may only not be mounted."""
    RESTORE = auto()
    """No member has its data, so only a snapshot helps."""
    CLARIFY = auto()
    """First find out what happened to the members that are not known to run or to be stopped.

    One of them may still run, and have newer data than the survivors.
    """
    REPAIR_SURVIVORS = auto()
    """Repair a hung survivor first, because the recovered cluster would depend on it."""
    RECOVER = auto()
    """Write ``peers.json`` with the survivors."""


@dataclass(frozen=True)
class RecoveryPlan[M: PlannedMember]:
    """Which members the recovered cluster has, and which entries of the log it may lack."""

    remedy: Remedy
    survivors: tuple[M, ...]
    """The members that have their data: running, sealed or stopped."""
    lost: tuple[M, ...]
    empty: tuple[M, ...]
    """The members that run without data, unless the operator has named them as lost."""
    unclear: tuple[M, ...]
    """The members whose fate is unknown: the sidecar can't tell whether they run or are stopped.

    A member that the operator has named as lost is in ``lost`` instead.
    """
    voters: tuple[M, ...]
    """The survivors that vote after the recovery. If only non-voters remain, they all do."""
    missing_voters: int
    """The number of lost voters that have to return for a quorum."""
    missing_entries: int | None
    """How many log entries the recovery may lose. None if that is unknown.

    The number is how far the other members' logs were ahead of the logs of ``voters`` when they were last
    seen.
    """


def plan_recovery[M: PlannedMember](
    members: Iterable[M], lost: Collection[str] = (), *, blocked: bool, works: bool
) -> RecoveryPlan[M]:
    """Plan the recovery of a cluster without the members whose ids are in ``lost``.

    ``blocked`` is whether the sidecars' agreed verdict has a problem that may stop writes. ``works`` is
    whether the verdict says that the cluster works, which makes any remedy unnecessary.
    """
    present = [member for member in members if not member.removed]
    gone = [member for member in present if member.id in lost] or _lost_by_default(present)
    others = [member for member in present if member not in gone]
    empty = [member for member in others if member.empty]
    unclear = [member for member in others if not member.empty and _is_unclear(member)]
    survivors = [member for member in others if member not in (*empty, *unclear)]
    remaining = _voters(survivors)
    needed = majority(len(_voters(present)))
    voters = remaining or survivors
    doubt = Remedy.FIND_DATA if empty else Remedy.CLARIFY if unclear else None
    remedy = Remedy.NOTHING if works else _remedy(survivors, needed, doubt, blocked=blocked)
    kept, newest = _last_entry(voters), _last_entry(member for member in present if member not in voters)
    return RecoveryPlan(
        remedy=remedy,
        survivors=tuple(survivors),
        lost=tuple(gone),
        empty=tuple(empty),
        unclear=tuple(unclear),
        voters=tuple(voters),
        missing_voters=max(needed - len(_able_to_vote(survivors)), 0),
        missing_entries=None if kept is None or newest is None else max(newest - kept, 0),
    )


def may_be_blocked(checks: Iterable[str], *, lost_or_alone: bool) -> bool:
    """Return whether writes may fail. ``checks`` are the names of the checks that are firing or pending.

    ``lost_or_alone`` is whether the quorum is lost, or the sidecar is alone.
    """
    return lost_or_alone or not ABOUT_WRITES.isdisjoint(checks)


def _lost_by_default[M: PlannedMember](members: Sequence[M]) -> list[M]:
    """Return the members that count as lost if the operator names none.

    If some members run, and all others are known to be stopped, the stopped ones count as lost. In any other
    case, the result is empty. For example, n1 is stopped, and the hosts of n2 and n3 do not answer. Then n1
    may be the only member that still has its data. The same holds if n2 and n3 run without data.
    """
    is_clear = any(map(_remains, members)) and not any(each.empty or _is_unclear(each) for each in members)
    return list(filter(is_stopped, members)) if is_clear else []


def _is_unclear(member: PlannedMember) -> bool:
    return not (_remains(member) or is_stopped(member))


def _remedy(
    survivors: Sequence[PlannedMember], needed: int, doubt: Remedy | None, *, blocked: bool
) -> Remedy:
    """Return the least drastic remedy that gives the cluster the ``needed`` number of working voters.

    ``doubt`` is what must be found out before a remedy that can lose writes.
    """
    voters = _able_to_vote(survivors)
    running = [voter for voter in voters if not is_stopped(voter)]
    if sum(not voter.sealed for voter in running) >= needed:
        return Remedy.REPAIR if blocked or any(map(hangs, voters)) else Remedy.NOTHING
    if len(voters) >= needed:
        return Remedy.UNSEAL if len(running) >= needed else Remedy.START
    if doubt:
        return doubt
    if not survivors:
        return Remedy.RESTORE
    return Remedy.REPAIR_SURVIVORS if any(map(hangs, _voters(survivors) or survivors)) else Remedy.RECOVER


def runs(member: PlannedMember) -> bool:
    """Return whether a member's process answers or hangs. Such a member is not lost, unless it is empty."""
    return _remains(member) or (member.reason is Reason.BAD_ANSWER and member.process_runs is not False)


def hangs(member: PlannedMember) -> bool:
    """Return whether the process of a member exists, but does not answer."""
    return member.reason in {Reason.PROCESS_SILENT, Reason.MAIN_LOOP_SILENT}


def _remains(member: PlannedMember) -> bool:
    """Return whether a member is known to exist: it is reachable or sealed, or its process runs or hangs."""
    return member.judged_state not in _UNCLEAR or member.sealed or bool(member.process_runs) or hangs(member)


def is_stopped(member: PlannedMember) -> bool:
    """Return whether a member is offline, and the sidecar on its host reports that its process is gone."""
    return member.judged_state is State.OFFLINE and member.process_runs is False and not member.sealed


def _voters[M: PlannedMember](members: Iterable[M]) -> list[M]:
    return [member for member in members if member.suffrage is Suffrage.VOTER]


def _able_to_vote[M: PlannedMember](members: Iterable[M]) -> list[M]:
    """Return the voters, except those that their own Raft configuration does not list."""
    return [voter for voter in _voters(members) if not voter.is_unlisted]


def _last_entry(members: Iterable[PlannedMember]) -> int | None:
    return max((member.last_log_index for member in members if member.last_log_index), default=None)
