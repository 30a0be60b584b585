"""The types in which the API returns the cluster state. Metrics, status page and commands show them.

``cluster_view.py`` computes their values. All times are in seconds. A value is null if it is unknown.
"""

from msgspec import Struct

from raft_exporter.cluster.evidence import Role, Suffrage
from raft_exporter.cluster.links import LinkState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.problems.problem import OpenedAlert
from raft_exporter.health.texts.held_stops import HeldStops
from raft_exporter.health.verdict.standing import UNLISTED, Standing
from raft_exporter.health.verdict.status import OK


class NodeView(Struct, frozen=True):
    """The node beside the sidecar, as it reports itself. ``up`` is false without a recent status."""

    id: str | None
    address: str | None
    up: bool
    role: Role
    term: int | None
    leader: str | None
    leader_address: str | None
    leader_silence_seconds: float | None
    main_loop_silence_seconds: float | None
    isolated: bool
    last_log_index: int | None
    commit_index: int | None
    applied_index: int | None
    has_leader: bool | None = None
    """Whether the node has a leader, even if the leader's id is unknown. Null if no source can tell."""
    system: str | None = None
    """The system, such as ``consul``, if the sidecar uses its API."""
    removed: bool = False
    """Whether the cluster has removed this node. The members that this sidecar shows are then outdated."""
    server_dir: str | None = None
    """The directory that contains the node's folder ``raft``, if it is known."""
    protocol_version: int | None = None
    auto_unseal: bool | None = None
    """Whether the server unseals itself when it starts. Null if that is unknown, or if it has no seal."""
    reports_members: bool = True
    """False if the sidecar has the members only from its own settings, or from its database."""
    data_owner: str | None = None
    """The name or number of the user who owns the folder ``raft``, if the sidecar can see it."""
    data_dir: str | None = None
    """The setting ``node.data_dir``, even if the sidecar may not enter that directory."""
    product: str | None = None
    """The same as ``system``, but ``openbao`` for OpenBao, whose system is ``vault``."""
    in_pod: bool = False
    """Whether the node runs in Kubernetes."""


class QuorumView(Struct, frozen=True):
    """The size of the cluster's quorum, and how many voters are online.

    ``failure_tolerance`` is the number of voters that can still fail without stopping writes. It is null
    while the state or the log of a voter is unknown, and negative only if the quorum is lost.
    """

    voters: int | None
    quorum: int | None
    voters_online: int | None
    failure_tolerance: int | None
    configuration_index: int | None
    voters_unknown: int | None = None
    lost: bool = False
    """Whether the cluster has certainly lost its majority.

    True only if too few voters would remain even if all voters in an unknown state turned out to work.
    """
    expected_voters: int | None = None
    """How many voters the cluster should have. Null if that is unknown."""


class SilenceView(Struct, frozen=True):
    """The seconds since the last contact with a member, for each kind of contact. Null if it is unknown.

    ``heartbeat`` is a Raft heartbeat, ``raft`` a sign of the member's main loop, and ``sidecar`` an answer of
    its sidecar. ``report`` is a contact that another sidecar has reported, and ``any`` this sidecar's own
    last contact of any kind. See the metric ``raft_peer_silence_seconds``.
    """

    heartbeat: float | None
    raft: float | None
    sidecar: float | None
    report: float | None
    any: float


class OverrideView(Struct, frozen=True):
    """An operator's setting that mutes a member's alerts, or forces the ``state`` that is shown for it."""

    state: str
    reason: str
    author: str
    expires_in_seconds: float
    until_online: bool = False
    """Whether the override is a maintenance, which ends when the member has restarted and caught up."""


class MemberView(Struct, frozen=True):
    """One member of the cluster, as this sidecar sees it.

    ``state`` is the state to show: that of the ``override``, or else the detected one (``judged_state``).
    ``reason`` and ``since_seconds`` belong to the detected state. ``removed`` means that the cluster removed
    the member while it was offline. ``name`` is its short name, which is unique.
    """

    id: str
    address: str
    suffrage: Suffrage
    own: bool
    role: Role
    state: State
    judged_state: State
    reason: Reason
    since_seconds: float
    flapping: bool
    restored: bool
    override: OverrideView | None
    silence_seconds: SilenceView
    term: int | None
    last_log_index: int | None
    name: str = ""
    removed: bool = False
    if_it_fails: str = ""
    """A sentence about what happens to writes if this member fails now.

    Empty if the member has already failed, or if the effect is unknown.
    """
    standing: Standing | None = None
    """Whether the member counts for the failure tolerance. Null for a non-voter."""
    cause: str = ""
    """Why the voter does not count for the failure tolerance, in words that can follow its name."""
    sealed: bool = False
    """Whether the server runs, but waits to be unsealed."""
    abandoned: bool = False
    """Whether the cluster was recovered without this member. It must then never run with its old data."""
    raft_id: str = ""
    """The server id that the member's Raft port gave in its answer to a probe.

    It is set only for a member that is known by its address alone, so that ``id`` is that address.
    """
    process_runs: bool | None = None
    """Whether the member's process runs, according to the sidecar on its host. Null if that is unknown."""
    server_version: str = ""
    """The version of the member's server, as its sidecar reports it. Empty if it is unknown."""
    muted_by: OverrideView | None = None
    """An override that only another sidecar has. It mutes the member here, too."""
    needed_for_quorum: bool = False
    """Whether the member works, and the cluster would lose its quorum without it."""
    away_seconds: float | None = None
    """The time since the last contact, if the member is offline or this node is isolated. Else null."""
    starting: bool = False
    """Whether the server is known not to have finished starting."""
    empty: bool = False
    """Whether the server runs without any data, and has not joined the cluster again."""
    reserved: bool = False
    """Whether the member has an override, the next restart is reserved for it, and that restart is safe."""
    restart_refusal: str = ""
    """Why the member must not restart now, although it is its turn. Empty in all other cases."""

    @property
    def is_not_counted(self) -> bool:
        """Whether the voter is online, but known not to count for the failure tolerance. No view is green."""
        return self.judged_state is State.ONLINE and self.standing in {Standing.AT_RISK, Standing.LOST}

    @property
    def is_unlisted(self) -> bool:
        """Whether the voter runs, but its own Raft configuration does not list it."""
        return self.cause == UNLISTED.why


class LinkView(Struct, frozen=True):
    """What one sidecar has itself observed on its link to one member's Raft port.

    ``silence_seconds`` is the time since the link last worked, or since the sidecar began to watch it.
    """

    state: LinkState
    silence_seconds: float


class ReporterView(Struct, frozen=True):
    """The members that one node reaches, from the latest report of its sidecar.

    A report is ``credible`` if it is younger than ``suspect_after`` and its node is not isolated.
    """

    id: str
    age_seconds: float
    isolated: bool
    credible: bool
    links: dict[str, LinkView] = {}
    """The links that the sidecar observes, by the id of the member."""
    recent: bool = False
    """Whether ``links`` is up to date: the report is younger than ``gone_after``.

    The limit is longer than for ``credible``, so that a late report does not make the links flicker.
    """


class CheckView(Struct, frozen=True):
    """A problem: a health check that fails for the member ``peer``, or for the cluster if that is null.

    ``effect`` is the effect on writes, ``action`` the first thing to do, and ``runbook_url`` describes all
    steps. ``muted`` means that the problem raises no alert, for example because its member has an override.

    If the problem is not active yet, ``active_in_seconds`` is the time until then, unless it ends first. If
    the problem is solved, ``summary`` is in the past tense, and ``ends_in_seconds`` is the time until its
    alert ends.
    """

    check: str
    severity: Severity
    peer: str | None
    summary: str
    action: str
    since_seconds: float
    muted: bool
    runbook_url: str = ""
    active_in_seconds: float = 0.0
    effect: str = ""
    ends_in_seconds: float = 0.0
    part_of: str = ""
    """The name of another check whose problem includes this one, and which notifies in its place.

    This problem is then a consequence or a milder form of the other problem. Empty if there is none.
    """
    incident: str = ""
    """A key that all current problems of one incident share. Empty for a solved problem."""
    title: str = ""
    """The title of the notification: the effect, the members and the cause. Empty for a solved problem."""
    text: str = ""
    """The notification's text between the title and the advice (``action``). Empty for a solved problem."""
    unverified: bool = False
    """Whether no sidecar can tell if the problem has ended. Its alert then keeps firing."""
    notifies_in_seconds: float = 0.0
    """Seconds for which the notification is still delayed, because the members may only be restarting.

    This is the rest of ``cluster.restart_time``. The problem notifies if its members are not back by then.
    """
    alerted_seconds: float | None = None
    """The time since the problem began to alert. Null if it has not."""
    alerts: tuple[OpenedAlert, ...] = ()
    """Each alert that the problem has got, oldest first."""
    fold: str = ""
    """Whether a list of problems merges this problem into the entry of another one of the same incident.

    - Empty: this is the incident's most urgent problem, and has an entry of its own.
    - ``related``: this problem adds information, so the entry of the most urgent problem mentions it.
    - ``repeated``: this problem adds nothing, so the list omits it.
    """
    repeats_cause: bool = False
    """Whether a ``related`` problem names only a cause that its incident's entry has already named."""


class BlindSpot(Struct, frozen=True):
    """Evidence that the sidecar can't see at the moment, such as the members' log positions.

    The health checks in ``checks`` can't work without it, and ``setting`` says how to give the sidecar a
    source for it.
    """

    name: str
    summary: str
    setting: str
    checks: tuple[str, ...]


class FailedWrites(Struct, frozen=True):
    """Since when the write probes fail (``since_seconds``), and through which servers.

    Normally, ``through`` has the text "most servers". A sidecar that gets too few reports from the others
    knows only its own probe. In that case, ``through`` names its own server.
    """

    through: str
    since_seconds: float


class RecentWrites(Struct, frozen=True, order=True):
    """A period of the last hour in which the cluster's writes were ``accepted`` or ``blocked``.

    ``start`` and ``end`` are Unix times.
    """

    start: float
    end: float
    state: str


class HealthView(Struct, frozen=True):
    """The health of the cluster, as the observations of all sidecars show it.

    ``checks`` are the active problems, the most important first. Those in ``confirming`` have not lasted long
    enough to be active. Those in ``ending`` are solved, but their alerts still fire.

    ``status`` is ``critical`` while writes are blocked, or a critical problem is not muted. Otherwise, it is
    ``unknown`` if the sidecar can't tell whether writes work, and else ``warning`` if any problem is not
    muted. ``ok`` needs proof. Without it, the status is ``unknown``, and the field ``unknown`` says why.

    ``writes`` is whether clients can write through most servers, or null if that is unknown.
    """

    status: str
    checks: tuple[CheckView, ...]
    unknown: str = ""
    confirming: tuple[CheckView, ...] = ()
    ending: tuple[CheckView, ...] = ()
    writes: bool | None = None
    blind: tuple[BlindSpot, ...] = ()
    unknown_check: str = ""
    """If one of the problems explains why the status is unknown, the name of its check. Otherwise empty.

    The field ``unknown`` of this object has the same explanation. So a client that shows that problem does
    not need to show ``unknown`` too.
    """
    leader: str | None = None
    """The id of the leader of the cluster, even if the node of this sidecar does not know it."""
    has_leader: bool | None = None
    """Whether the cluster has a leader, even if its id is unknown. Null if the sidecars can't tell."""
    alone: bool = False
    """Whether this sidecar finds no working majority, but too few other sidecars report to confirm that."""
    headline: str = ""
    """The ``status``, with a more precise word in place of ``ok`` if there are problems.

    The status "ok" becomes "confirming" if a problem waits to be confirmed, and is not muted. Otherwise, it
    becomes "muted" if any problem is muted.
    """
    effect: str = ""
    """What all problems together mean for the cluster, in one word.

    It is healthy, needs_attention, restarting, at_risk, writes_blocked or unknown.
    """
    suspected: CheckView | None = None
    """The outage that this sidecar suspects, but that too few other sidecars confirm. Null if none.

    A list of problems shows this outage before the other problems. The list then omits the problem
    ``node_isolated``, and the text in the field ``unknown``. A suspected outage changes neither ``status``
    nor ``effect``.
    """
    failed_writes: FailedWrites | None = None
    """Since when the write probes fail, and through which servers. Null if they prove no failure."""
    write_latency_seconds: float | None = None
    """How long a write takes at present: the median of the voters' latest write probes.

    Null unless writes work, and a write probe measures them.
    """
    writes_text: str = ""
    """A sentence that says whether writes work at present, as the notifications say it."""
    reaches_only_api: bool = False
    """Whether the server is on another host, and this sidecar has never reached a Raft port."""
    held_stops: HeldStops | None = None
    """The servers that systemd will stop at a deadline, even if that is not safe. Null if there are none."""


class ClusterView(Struct, frozen=True):
    """What one sidecar knows about its cluster: its node, the quorum, the members and the problems."""

    version: str
    node: NodeView
    quorum: QuorumView
    members: tuple[MemberView, ...]
    reporters: tuple[ReporterView, ...]
    thresholds_seconds: dict[str, float]
    health: HealthView = HealthView(OK, ())
    at: float | None = None
    """The Unix time of this state, by the sidecar's clock."""
    resumed_at: float | None = None
    """The Unix time at which the sidecar's last pause, or its node's last isolation, ended. Null if none."""
    recent_writes: tuple[RecentWrites, ...] = ()
    """What this sidecar knows about the writes of the last hour."""
    cluster: str = ""
    """``cluster.name``, if it is set."""

    @property
    def leadership(self) -> tuple[str | None, bool | None]:
        """The leader's id, and whether the cluster has a leader.

        Both usually come from ``health``, which uses all observations. If the sidecars can't tell
        whether there is a leader, both come from this node's own status. A sidecar that finds no working
        majority (``health.alone``) always uses ``health``.
        """
        source = self.node if self.health.has_leader is None and not self.health.alone else self.health
        return source.leader, source.has_leader
