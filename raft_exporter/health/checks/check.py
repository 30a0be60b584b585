"""What a health check consists of, and what its condition can use."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, StrEnum, auto
from functools import cached_property
from typing import Final, NamedTuple, TypeAlias

from msgspec import Struct

from raft_exporter.cluster.evidence import NodeStatus
from raft_exporter.cluster.leadership import Leadership
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.health.history.trends import Trends
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.templates import TemplateContext
from raft_exporter.health.voters.cause_signs import ObservedSigns, all_signs
from raft_exporter.health.voters.failure_tolerance import Quorum, quorum_of
from raft_exporter.health.voters.standing import Absence, MemberFaults, Voter
from raft_exporter.health.voters.voter_input import VoterInput

_NO_FAULTS: Final = MemberFaults()

SETTLES_IN: Final = 10.0
"""Seconds. While a server starts or is unsealed, it passes through several causes within this time."""

NO_WRITES: Final = "No writes are possible."

Key: TypeAlias = tuple[str, str]
"""The name of a check, and the id of the member that it is about. The id is empty for the cluster."""


class Severity(StrEnum):
    """How urgent a check is."""

    CRITICAL = "critical"
    """Writes fail, or the next failure has this effect."""
    WARNING = "warning"


class Subject(Enum):
    """What a check is about."""

    CLUSTER = auto()
    MEMBER = auto()
    NODE = auto()
    """The node beside the sidecar. Other sidecars can't check it, and an isolated sidecar still can."""


class Restart(Enum):
    """What a firing check means for restarts."""

    ANY = auto()
    FIRST = auto()
    """Its member must be restarted before all others."""
    NO_OTHER = auto()
    """Only the voters that are missing may be restarted."""


@dataclass(frozen=True)
class CheckInput:
    """The input of one evaluation of all checks, at the observed time ``now``."""

    state: ClusterState
    now: float
    known: VoterInput
    sidecar: SidecarStatus
    trends: Trends
    voters: Mapping[str, Voter]
    """The standing of each voter, and of each removed member."""
    faults: MemberFaults = _NO_FAULTS
    commits_nothing: bool = False
    """This node leads, and the check ``commit_stalled`` fires."""
    outage_is_named: bool = False
    """The last verdict has a problem that says that writes fail, or may fail."""
    other_outage_at: float = NEVER
    """When a check other than ``leader_unresponsive`` last said that."""

    @cached_property
    def status(self) -> NodeStatus | None:
        """The recent status of the node."""
        return self.state.recent_status(self.now)

    @cached_property
    def signs(self) -> ObservedSigns:
        """The signs of causes that any sidecar observes."""
        return all_signs(self.known, self.sidecar, self.trends)

    @property
    def leader(self) -> Leadership:
        """The leader, as far as this node knows it."""
        return self.known.leader

    @cached_property
    def quorum(self) -> Quorum | None:
        """The quorum, or None if the members are unknown."""
        return quorum_of(self.known, self.voters)

    @cached_property
    def failing(self) -> dict[str, Member]:
        """The members that are not online, by id. One that is replaced at its address does not count."""
        members = self.state.members
        return {
            peer: member
            for peer, member in members.items()
            if member.detected.state is not State.ONLINE and not members.successor(peer)
        }

    @cached_property
    def absent(self) -> dict[str, Absence]:
        """The voters that are missing, by id."""
        return {peer: voter.absence for peer, voter in self.voters.items() if voter.absence}

    @cached_property
    def is_whole(self) -> bool:
        """Whether the members are known, all are online, and no voter is missing."""
        return self.state.knows_members and not self.failing and not self.absent

    @property
    def is_never_initialized(self) -> bool:
        """Whether the server says that it is new, and this sidecar has never known it as a member."""
        state = self.state
        if state.configuration is not None or len(state.members.remembered) > 1:
            return False
        has_empty_log = self.status is not None and self.status.log_index == 0 and not state.knows_members
        return has_empty_log or state.node.opinion.has_no_members or self.sidecar.has_not_joined

    def is_refuted(self, peer: str) -> bool:
        """Return whether a voter takes part in the cluster, although it is offline or stalled here."""
        voter = self.voters.get(peer)
        has_failed = self.state.members[peer].detected.state in {State.OFFLINE, State.STALLED}
        return has_failed and voter is not None and voter.takes_part

    def name(self, peer: str) -> str:
        """Return the name of a member, or of this node."""
        return self.state.name_of(peer) or self.about(peer).names[0]

    def about(self, *peers: str) -> TemplateContext:
        """Return the words for a text about some members, or about this node."""
        return TemplateContext.of(self.state.members, self.state.name_of, self.sidecar, peers)


class Cause(Struct, frozen=True):
    """A known cause of a problem. Its first step replaces that of the check."""

    name: str
    step: str
    """:class:`TemplateContext` fills it in, with the member or with the missing voters."""
    summary: str = ""
    """What is wrong, more precisely than the summary of the check."""
    blocks_writes: bool | None = True
    """Whether it proves that most writes fail, if its check is about that. None: if most sidecars have it."""
    effect: str = ""
    """The effect on writes, if it is not that of the check."""
    urgent: bool = True
    """Whether the restart that its check asks for is the remedy."""
    settles_in: float = SETTLES_IN
    """Seconds for which it must last before it replaces the cause of a problem that fires."""
    is_recovery: bool = False
    """It is a normal part of a member's return. It replaces no cause during the time to catch up."""


class Finding(NamedTuple):
    """The condition of a check is true.

    Its summary is that of its cause or check, because the other sidecars only learn their names.
    """

    peer: str = ""
    """The member that it is about. For a check of the node, it is always the node."""
    since: float | None = None
    """None: the condition has just become true, or was true at the last time already."""
    raise_after: float | None = None
    """Seconds, if they are not those of the check."""
    progress: float = 0.0
    """A number that grows while the situation improves. If it grows, the time starts anew."""
    abandoned: bool = False
    """It is about a member without which the cluster was recovered."""
    hold: float = 0.0
    """More seconds for which it stays pending, because it is about to end."""
    is_recovering: bool = False
    """Its members answer again. It keeps an earlier, longer ``hold``: the repair must not raise it."""
    cause: Cause | None = None
    detail: str = ""
    """More sentences, which the title of a notification omits."""
    members: Sequence[str] = ()
    """The members that a check of the cluster is about."""
    missing: str = ""
    """Why each of these members is missing. It replaces the summary of the cause."""
    mixed_step: str = ""
    """The first step, if these members have different causes."""


class Need(Struct, frozen=True):
    """Something that a sidecar can only see with the right sources."""

    name: str
    text: str
    """It completes "The sidecar can't see ..."."""
    setting: str
    """How to add it."""
    is_met: Callable[[CheckInput], bool]
    without_api: str = ""
    """Replaces ``setting`` for a sidecar that uses no API, and so no token."""


class HealthCheck(Struct, frozen=True, kw_only=True):
    """A kind of problem. It fires when its condition has been true for ``raise_after`` seconds."""

    name: str
    alert: str
    """The name of its alert."""
    severity: Severity
    raise_after: Callable[[Thresholds], float]
    summary: str
    """What is wrong. ``{member}`` is the name of the member, here and in ``step``."""
    solved: str
    """The summary in the past tense."""
    step: str
    """The first thing to do."""
    condition: Callable[[CheckInput], Iterable[Finding]]
    """Yields each member for which the check is true, or one value for the cluster or the node."""
    subject: Subject = Subject.CLUSTER
    needs: tuple[Need, ...] = ()
    """What the sidecar has to see for this check."""
    can_tell: Callable[[CheckInput, Finding], bool] | None = None
    """Returns whether the source of an earlier finding would show its end now. If not, the problem stays.

    ``needs`` can't decide that: they cover all members and causes, and a problem rests on one of each.
    """
    effect: str = ""
    """The effect on writes. Empty: none, if the cluster has a leader and a quorum."""
    stated_effect: str = ""
    """If it has no ``effect``: the last sentence of its summary, with which its title begins."""
    one_sidecar: bool = False
    """Only the sidecar of the leader, or at one end of a broken connection, can detect the problem."""
    of_leader: bool = False
    """It is about the leader, or only the leader's sidecar detects it. So a new leader resolves it."""
    ends_with_sidecar: bool = False
    """It describes the sidecar, or what the sidecar reaches. Other problems outlast their sidecar."""
    warm_up: float = 0.0
    """Seconds that a sidecar needs after its start until the condition can be true."""
    is_warm: Callable[[CheckInput], bool] | None = None
    """Returns whether there is evidence that ends this time early."""
    show_pending: bool = False
    """List the problem before it fires. Other conditions are true for moments in a healthy cluster, too."""
    abandoned_step: str = ""
    """Replaces ``step`` if the cluster was recovered without the member: it can form a second cluster."""
    restart: Restart = Restart.ANY
    causes: tuple[Cause, ...] = ()
    """The causes that the condition can name."""

    # What it means for the cluster.
    lowers_tolerance: bool = False
    """It explains why a voter does not count. It still has its own alert beside ``quorum_at_risk``."""
    caused_by_restart: bool = False
    """It can fail while a server stops, starts, joins or catches up. So a maintenance mutes it."""
    counts_restarts: bool = False
    """It reports a member that restarts too often, so it does not wait for the restart time."""
    means_no_majority: bool = False
    """It says that no majority works. To a node that is cut off, it always looks like that."""
    doubts_writes: bool = False
    """It says that no sidecar can tell whether writes work."""
    about_voters: bool = False
    """It is a check of the cluster that names the missing voters."""
    is_stall: bool = False
    """Its member hangs, and can look online to a sidecar that does not see its main loop."""
    is_outage: bool = False
    """Like a check that affects writes, it shows other sidecars that the cluster is no longer starting."""
    member_is_out: bool = False
    """Its member does no work. The dashboards list such a cluster before those with other tickets."""

    # How it notifies. ``problems/covers.py`` says which alerts it hides.
    states_effect: bool = False
    """Its summary would contradict or repeat a sentence about the writes."""
    is_held: bool = True
    """Prometheus still gets it for some seconds after its end."""
    held_longer: int = 0
    """Seconds that it adds to that time."""
    keep_firing: int = 0
    """The ``keep_firing_for`` of its alert, in seconds."""
    may_lack_id: bool = False
    """It can fire at a sidecar that does not know its node."""

    @property
    def headline(self) -> str:
        """The title of its alert, if no sidecar has a better one."""
        return self.title(self.summary, self.effect)

    def title(self, what: str, effect: str) -> str:
        """Return the effect, and then what is wrong. A phone shows only the beginning."""
        return f"{effect or self.stated_effect} {what.removesuffix(self.stated_effect)}".strip()

    def text(self, cause: Cause | None, about: TemplateContext) -> str:
        """Return what is wrong. A problem of the cluster follows the members that cause it."""
        own = cause.summary if cause else ""
        follows = self.subject is Subject.CLUSTER and "{member}" in own
        return about.text(f"{own} {self.summary}" if follows else own or self.summary)

    def step_for(self, cause: Cause | None, about: TemplateContext, *, abandoned: bool = False) -> str:
        """Return the first thing to do."""
        return about.step(self.abandoned_step if abandoned else (cause or self).step)

    def blocks_writes(self, cause: Cause | None) -> bool | None:
        """Return whether it proves that most writes fail. None: only if most sidecars find it."""
        return self.affects_writes and (cause is None or cause.blocks_writes)

    @property
    def affects_writes(self) -> bool:
        """Whether writes fail, or may fail, while it fires."""
        return bool(self.effect)

    @property
    def is_about_writes(self) -> bool:
        """Whether its notification makes people assume an outage."""
        return self.affects_writes or self.doubts_writes

    @property
    def waits_for_restart(self) -> bool:
        """Whether it does not notify while its members are within the restart time."""
        return self.caused_by_restart and not (self.affects_writes or self.counts_restarts)

    @property
    def needs_one_sidecar(self) -> bool:
        """Whether an alert needs no majority, because only one sidecar can detect the problem."""
        return self.one_sidecar or self.subject is Subject.NODE


def after(multiple: float) -> Callable[[Thresholds], float]:
    """Return a time for ``raise_after``, as a multiple of T."""
    return lambda thresholds: multiple * thresholds.unit


def seconds(number: float) -> Callable[[Thresholds], float]:
    """Return a time for ``raise_after`` that does not depend on Raft."""
    return lambda _: number


def recovery_time(thresholds: Thresholds) -> float:
    """Return the seconds from the first answer of a member that was offline until it is online."""
    return thresholds.rise_span + thresholds.suspect_after
