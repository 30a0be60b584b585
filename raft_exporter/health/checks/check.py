"""The types from which the health checks are built.

A :class:`HealthCheck` describes one kind of problem. If only single sidecars can see that problem, the check
has a condition, which reads a :class:`CheckInput`, and yields a :class:`Finding` while the fault exists. A
finding can name a :class:`Cause`, which has more precise texts. A :class:`Need` is evidence without which the
sidecar can't detect a problem.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from enum import Enum, StrEnum, auto
from functools import cached_property
from typing import NamedTuple, TypeAlias

from msgspec import Struct

from raft_exporter.cluster.evidence import NodeStatus
from raft_exporter.cluster.leadership import Leadership
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.observation import SidecarObservation
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.health.history.trends import Trends
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.templates import TemplateContext
from raft_exporter.health.observing.cause_signs import ObservedSigns, all_signs
from raft_exporter.health.observing.voter_input import VoterInput
from raft_exporter.health.write_sentences import WriteEffect, joined

Key: TypeAlias = tuple[str, str]
"""Identifies a problem: the name of its check, and the id of its member (empty for the whole cluster)."""


class Severity(StrEnum):
    """How urgent a check is."""

    CRITICAL = "critical"
    """Writes fail, or one more failure stops them. The alert pages, whereas a warning opens a ticket."""
    WARNING = "warning"


class Subject(Enum):
    """What a check is about."""

    CLUSTER = auto()
    MEMBER = auto()
    NODE = auto()
    """The node beside the sidecar.

    Only this sidecar can run such a check, and it does so even while the node is isolated.
    """


class Restart(Enum):
    """The bearing of a firing check on the answer of ``safe-to-restart``."""

    ANY = auto()
    """The problem has no bearing on restarts.

    It is about the past or about a sidecar, or it lasts, or its repair needs restarts. Examples are earlier
    elections, an expiring token and a growing log.
    """
    NOT_COUNTED = auto()
    """The cluster can't rely on the member that the problem is about while another voter restarts."""
    FIRST = auto()
    """The member that the problem is about must be restarted before all others."""
    NO_OTHER = auto()
    """Only the voters that are missing, and the member that the problem is about, may be restarted."""


def is_never_initialized(state: ClusterState, sidecar: SidecarStatus, now: float) -> bool:
    """Return whether the server says that it is new, and this sidecar has never known it as a member."""
    if state.had_data or len(state.members.remembered) > 1:
        return False
    status = state.recent_status(now)
    has_empty_log = status is not None and status.log_index == 0 and not state.knows_members
    return has_empty_log or state.node.opinion.has_no_members or sidecar.has_not_joined


@dataclass(frozen=True)
class CheckInput:
    """The input of one evaluation of all checks, at the time ``now``."""

    state: ClusterState
    now: float
    voter_input: VoterInput
    """The members, the leader and the reports, in the form that ``health/observing`` reads."""
    sidecar: SidecarStatus
    trends: Trends

    @cached_property
    def status(self) -> NodeStatus | None:
        """The status that the node last sent. None if it has not sent one lately."""
        return self.state.recent_status(self.now)

    @cached_property
    def signs(self) -> ObservedSigns:
        """The observations of all sidecars that show why a member fails, such as a failed DNS lookup."""
        return all_signs(self.voter_input, self.sidecar, self.trends)

    @property
    def leader(self) -> Leadership:
        """The leader, as far as this node knows it."""
        return self.voter_input.leader

    @cached_property
    def failing(self) -> dict[str, Member]:
        """The members that are not online, by id, except those whose address a replacement has taken over."""
        members = self.state.members
        return {
            peer: member
            for peer, member in members.items()
            if member.detected.state is not State.ONLINE and not members.successor(peer)
        }

    @cached_property
    def voters(self) -> list[str]:
        """The ids of the voters."""
        return [member.server.id for member in self.state.members.voters]

    @cached_property
    def others(self) -> dict[str, SidecarObservation]:
        """What each other sidecar observes at present, by the id of its node."""
        row = self.state.observations.row(self.now + self.state.paused_for)
        return {node: each.seen for node, each in row.items() if each.is_fresh and node != self.state.node.id}

    @property
    def is_never_initialized(self) -> bool:
        """Whether the server says that it is new, and this sidecar has never known it as a member."""
        return is_never_initialized(self.state, self.sidecar, self.now)

    def name(self, peer: str) -> str:
        """Return the name of a member, or of this node."""
        return self.state.name_of(peer) or self.about(peer).names[0]

    def about(self, *peers: str) -> TemplateContext:
        """Return the values for the placeholders in a text about some members. An empty id is this node."""
        return TemplateContext.of(self.state.members, self.state.name_of, self.sidecar, peers)


class Cause(Struct, frozen=True):
    """A known cause of a problem, such as a sealed server. Its advice (``step``) replaces the check's."""

    name: str
    step: str
    """The template of the first thing to do.

    :class:`TemplateContext` fills in its placeholders with the problem's member, or with the missing voters.
    """
    summary: str = ""
    """What is wrong, more precisely than the summary of the check."""
    effect: WriteEffect | None = None
    """The usual effect of this cause on writes. None: that of the check applies."""
    restart_helps: bool = True
    """Whether a restart can repair a problem with this cause.

    If so, ``safe-to-restart`` follows the check's ``restart`` rule, such as "restart the leader first". If
    not, it ignores that rule. For example, a leader behind a firewall would still be behind it after a
    restart.
    """
    blames_member: bool = True
    """Whether the cluster can rely less on the member that the problem names.

    For example, a follower can't forward requests. The ticket names the leader, which works.
    """
    is_recovery: bool = False
    """Whether this cause is a normal part of a member's return, such as installing a snapshot."""


class Finding(NamedTuple):
    """The details of a problem: a result of a check's condition, or an explanation from ``health/texts``.

    The other sidecars learn only the check, the member, the cause and the wait. The texts stay on this host.
    """

    peer: str = ""
    """The id of the member that the finding is about. Empty for the cluster.

    A check of the node can leave it empty too: the id of the node is filled in later.
    """
    raise_after: float | None = None
    """Seconds until the problem fires. None: the ``raise_after`` of the check applies."""
    progress: float = 0.0
    """A number that grows while the situation improves, such as the commit index.

    Each time it grows, the wait until the problem fires starts again.
    """
    abandoned: bool = False
    """Whether the finding is about a member that a recovery with ``peers.json`` has left out."""
    extra_wait: float = 0.0
    """Seconds that the problem stays pending in addition to ``raise_after``, because it may end by itself.

    For example, a new server gets time for its promotion.
    """
    cause: Cause | None = None
    detail: str = ""
    """Further sentences for the text of a notification. The notification's title omits them."""
    members: Sequence[str] = ()
    """For a check of the whole cluster: the members that cause the problem, such as the missing voters."""
    specific_summary: str = ""
    """Sentences that replace the summary of the cause: why each member is missing, or which links fail."""
    specific_step: str = ""
    """The advice that replaces that of the cause or the check, as for members with different causes."""


class Need(Struct, frozen=True):
    """Evidence that a check needs, and that a sidecar has only with the right data sources."""

    name: str
    text: str
    """Names the evidence, in words that complete the sentence "The sidecar can't see ..."."""
    setting: str
    """The advice for the operator: how to give the sidecar a data source for this evidence."""
    is_met: Callable[[CheckInput], bool]
    without_api: str = ""
    """The advice in place of ``setting`` if the sidecar does not use its node's API.

    ``setting`` often asks for an API token, which would not help such a sidecar. If empty, ``setting``
    applies.
    """


class CheckDetection(Struct, frozen=True, kw_only=True):
    """Which sidecars can detect the problem of a check, and what shows that the problem has ended.

    By default, each sidecar can detect the problem from its start on, without any optional data source.
    """

    needs: tuple[Need, ...] = ()
    """The evidence without which a sidecar can't detect the problem, such as each member's log index."""
    can_tell: Callable[[CheckInput], bool] | None = None
    """Returns whether the sidecar has the evidence that would show the fault.

    A condition also becomes false if its evidence disappears. Its problem then stays, as "unverified".
    """
    of_leader: bool = False
    """Whether the election of a new leader resolves the problem.

    That is true of a problem that is about the leader, or that only the leader's sidecar detects.
    """
    ends_with_sidecar: bool = False
    """Whether the problem ends as soon as the sidecar that has found it stops reporting it.

    Other problems keep firing until that sidecar has proof of the repair. The flag is for problems of the
    sidecar itself, or of its connections, such as a rejected token.
    """
    warm_up: float = 0.0
    """Seconds that a new sidecar needs to detect the problem. Until then, it reports that it can't tell."""
    is_warm: Callable[[CheckInput], bool] | None = None
    """Returns whether the sidecar already has enough evidence, so that ``warm_up`` ends early."""
    may_lack_id: bool = False
    """Whether the check can fire at a sidecar that does not know the id of its node."""


class CheckMeaning(Struct, frozen=True, kw_only=True):
    """What the problem of a check means for the cluster. The gravity and the mutes depend on it.

    By default, the problem has nothing to do with the quorum or with a maintenance, like an expiring token.
    """

    lowers_tolerance: bool = False
    """Whether a voter with this problem lowers the failure tolerance, as an offline voter does.

    The voter does not count while the problem fires or is unverified.
    """
    caused_by_restart: bool = False
    """Whether the check can fail while a server stops, starts, joins or catches up.

    A maintenance mutes the problems of such a check.
    """
    claims_no_majority: bool = False
    """Whether the problem claims that no majority of the voters works.

    A node that is cut off always gets that impression, so a lone sidecar exports it as a suspicion.
    """
    doubts_writes: bool = False
    """Whether the problem says that no sidecar can tell whether writes work."""
    about_data: bool = False
    """Whether the problem says that data is lost or diverges.

    A sidecar runs such a check even if it can't judge the cluster. The usual advice for an outage could
    destroy data, so a page about one gets the first step of this problem.
    """
    about_voters: bool = False
    """Whether this is a check of the whole cluster whose problem names the missing voters."""
    member_is_out: bool = False
    """Whether the member with this problem does no work for the cluster.

    The dashboards list such a cluster before clusters that have only other tickets.
    """


class CheckDelivery(Struct, frozen=True, kw_only=True):
    """How the alert of a check differs from the usual one, in its text or in the time for which it fires.

    Which other problems it covers is not here, but in ``alerts/open_alerts.py``.
    """

    omits_writes_sentence: bool = False
    """Whether the notification omits the usual sentence about writes, such as "Writes still work."

    That sentence would contradict or repeat the summary.
    """
    is_held: bool = True
    """Whether the alert is still exported for a while after the problem has ended."""
    is_shared: bool = False
    """Whether the alert about one member covers the same problem of the others, because the repair is one.

    For example, the sidecars share their token.
    """
    keep_firing: int = 0
    """The ``keep_firing_for`` in the check's alert rule, in seconds."""


def after(multiple: float) -> Callable[[Thresholds], float]:
    """Return a ``raise_after`` function for a delay of ``multiple`` times T.

    T is the node's HeartbeatTimeout, limited to between 0.3 and 1 s.
    """
    return lambda thresholds: multiple * thresholds.unit


def seconds(number: float) -> Callable[[Thresholds], float]:
    """Return a ``raise_after`` function for a fixed delay, which does not depend on Raft's timeouts."""
    return lambda _: number


class HealthCheck(Struct, frozen=True, kw_only=True):
    """A kind of problem, with its texts and its alert.

    A simple check needs only its ``condition``, its ``raise_after``, and the fields without a default. The
    three groups at the end are for checks that need a special data source, that concern the quorum or a
    maintenance, or whose alert ends in an unusual way.
    """

    # The fields in this group say what the check is, and when it fires.
    name: str
    alert: str
    """The name of the check's alert in Prometheus, such as RaftQuorumLost."""
    severity: Severity
    """Whether the alert pages, or opens a ticket."""
    restart: Restart
    """Which members may be restarted while the problem fires. ``safe-to-restart`` applies this rule.

    It has no default, because a forgotten rule would allow a restart that causes an outage.
    """
    subject: Subject = Subject.CLUSTER
    condition: Callable[[CheckInput], Iterable[Finding]] | None = None
    """For a fault that only single sidecars see: yields a finding for each member, or one for the node.

    None if the problem follows from the observations of all sidecars. ``health/problems`` then finds it.
    """
    raise_after: Callable[[Thresholds], float] = seconds(0)
    """Returns the seconds for which the condition must be true. See :func:`after` and :func:`seconds`.

    A check without a condition has its wait in ``health/problems``.
    """
    show_pending: bool = False
    """Whether the problem is shown while it is pending.

    False for conditions that are also true for moments in a healthy cluster.
    """

    # The fields in this group have the texts that people read in notifications and commands.
    summary: str
    """What is wrong, without the effect on writes. ``{member}`` is the member, here and in ``step``."""
    solved: str
    """The summary in the past tense."""
    step: str
    """The template of the advice on what to do first, unless the cause has its own advice."""
    causes: tuple[Cause, ...] = ()
    """The causes that an observation can name."""
    effect: WriteEffect | None = None
    """How the problem usually keeps writes from working, such as "Writes hang."

    None if the problem does not affect writes while the cluster has a leader and a quorum.
    """
    stated_effect: WriteEffect | None = None
    """What the problem means for writes if it has no ``effect``, such as "One more failure stops writes."

    It begins the title of a notification, and ends the summary.
    """
    abandoned_step: str = ""
    """Replaces the advice in ``step`` if the cluster was recovered without the member.

    Started with its old data, that member could form a second cluster.
    """

    detection: CheckDetection = CheckDetection()
    meaning: CheckMeaning = CheckMeaning()
    delivery: CheckDelivery = CheckDelivery()

    @property
    def headline(self) -> str:
        """The default title of the alert, for use if no sidecar exports a more precise one."""
        return joined(self.effect_for(None), self.summary)

    def effect_for(self, cause: Cause | None) -> WriteEffect | None:
        """Return the usual effect on writes of a problem with this cause. None if its title states none."""
        return (cause and cause.effect) or self.effect or self.stated_effect

    def step_for(self, cause: Cause | None, about: TemplateContext, *, abandoned: bool = False) -> str:
        """Return the first thing that the operator should do for this cause, with placeholders filled in."""
        return about.step(self.abandoned_step if abandoned else (cause or self).step)

    @property
    def affects_writes(self) -> bool:
        """Whether writes fail, or may fail, while this check fires."""
        return bool(self.effect)

    @property
    def is_about_writes(self) -> bool:
        """Whether the notification makes people assume an outage: writes fail, or no sidecar can tell."""
        return self.affects_writes or self.meaning.doubts_writes

    @property
    def is_muted_by_maintenance(self) -> bool:
        """Whether a restart can cause the problem, and writes go on meanwhile.

        Such a problem also waits for ``cluster.restart_time``.
        """
        return self.meaning.caused_by_restart and not self.affects_writes
