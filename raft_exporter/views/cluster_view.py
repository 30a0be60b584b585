"""The cluster state as one frozen value. The API returns it; metrics, status page and terminal show it.

All times are in seconds. A value is null if it is unknown.
"""

from collections.abc import Mapping
from operator import itemgetter

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter import __version__
from raft_exporter.cluster import readings
from raft_exporter.cluster.evidence import Role, Sign, Suffrage
from raft_exporter.cluster.leadership import leadership, role_of
from raft_exporter.cluster.links import LinkState, observed_links
from raft_exporter.cluster.member import age
from raft_exporter.cluster.override import IGNORE
from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, Reason, State
from raft_exporter.config.schema import DEFAULT_LISTEN
from raft_exporter.health.advice.restart import restart_advice
from raft_exporter.health.checks import past_summary
from raft_exporter.health.checks.check import Need, Severity
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.problems.consequences import is_form, main_problem
from raft_exporter.health.problems.folds import folds_of, repetitions
from raft_exporter.health.problems.problem import OpenedAlert, Phase, Problem
from raft_exporter.health.texts.held_stops import HeldStops, held_stops_of
from raft_exporter.health.texts.remote import reaches_only_api
from raft_exporter.health.texts.wording import state_of_writes
from raft_exporter.health.verdict.failure_tolerance import Quorum
from raft_exporter.health.verdict.standing import UNLISTED, Standing
from raft_exporter.health.verdict.status import OK, headline
from raft_exporter.health.verdict.verdict import QUORUM_IS_LOST, Verdict
from raft_exporter.views.discovery import RUNBOOK_PATH
from raft_exporter.views.failed_writes import FailedWrites, failed_writes
from raft_exporter.views.recent_writes import RecentWrites
from raft_exporter.views.times import duration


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

    @classmethod
    def of(cls, quorum: Quorum | None, configuration_index: int | None, expected: int = 0) -> QuorumView:
        """Convert a quorum to its form in the API. ``quorum`` is None if no member is known."""
        if quorum is None:
            return cls(None, None, None, None, configuration_index)
        return cls(
            voters=quorum.voters,
            quorum=quorum.quorum,
            voters_online=quorum.voters_online,
            voters_unknown=quorum.voters_unknown,
            failure_tolerance=quorum.failure_tolerance,
            configuration_index=configuration_index,
            lost=quorum.lost,
            expected_voters=expected or None,
        )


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


def cluster_view(
    state: ClusterState,
    now: float,
    wall: float,
    health: HealthChecks | None = None,
    system: str | None = None,
    *,
    runbook: str = f"http://127.0.0.1{DEFAULT_LISTEN}{RUNBOOK_PATH}",
) -> ClusterView:
    """Return the cluster state in the form that the API returns, with the members sorted by name.

    ``now`` is the time of the sidecar's monotonic clock, and ``wall`` the same moment as a Unix time.
    """
    names, checks = dict(state.names()), health or HealthChecks()
    verdict = checks.verdict(state, now)
    mutes = {
        mute.override.peer: OverrideView(
            IGNORE, mute.override.reason, mute.author, mute.until - now, mute.override.until_online
        )
        for mute in state.mutes.active(now)
    }
    refusals = {
        peer: _refusal(state, checks, verdict, peer, now)
        for peer in state.muted(now)
        if peer in names and checks.maintenance.is_reserved_for(state, peer, now)
    }
    members = (
        replace(
            _with_standing(member_view(state, peer, name, now, wall), state, verdict),
            muted_by=mutes.get(peer),
            reserved=peer in refusals and not refusals[peer],
            restart_refusal=refusals.get(peer, ""),
            empty=(peer, Sign.NOT_JOINED) in verdict.inputs.signs,
        )
        for peer, name in sorted(names.items(), key=itemgetter(1))
    )
    return ClusterView(
        version=__version__,
        node=replace(
            node_view(state, now, system),
            server_dir=checks.sidecar.server_dir or None,
            data_dir=checks.sidecar.data_dir or None,
            data_owner=checks.sidecar.data_owner or None,
            auto_unseal=checks.sidecar.auto_unseal,
            in_pod=bool(checks.sidecar.namespace),
        ),
        quorum=QuorumView.of(
            verdict.quorum, state.configuration.index if state.configuration else None, state.roster.size
        ),
        members=tuple(members),
        reporters=_reporters(state, names, now),
        thresholds_seconds=state.thresholds.thresholds(),
        health=HealthView(OK, ()) if health is None else _health_view(state, health, verdict, now, runbook),
        at=wall,
        resumed_at=None if state.resumed_at == NEVER else wall - (now - state.resumed_at),
    )


def _refusal(state: ClusterState, health: HealthChecks, verdict: Verdict, peer: str, now: float) -> str:
    """Return why a member must not restart now. Empty if it may."""
    advice = restart_advice(state, health, peer, now, verdict)
    return "" if advice.safe else " ".join((f"Do not restart {advice.name} now.", *advice.reasons))


def _with_standing(member: MemberView, state: ClusterState, verdict: Verdict) -> MemberView:
    """Return a member's API record with what the sidecars together know about it.

    That is the member's role, whether the cluster can rely on it, and what happens if it fails.
    """
    voter, role, leader = verdict.voters.get(member.id), member.role, verdict.leader
    if not member.own and leader is not None:
        is_away = member.judged_state is State.OFFLINE and not (voter and voter.takes_part)
        role = Role.UNKNOWN if is_away else Role.LEADER if member.id == leader else Role.FOLLOWER
    if_it_fails = verdict.if_it_fails(member.id)
    return replace(
        member,
        role=role,
        if_it_fails=if_it_fails,
        needed_for_quorum=if_it_fails == QUORUM_IS_LOST,
        standing=None if voter is None else voter.standing,
        cause="" if voter is None else voter.why,
        process_runs=verdict.reports.process_runs(member.id),
    )


def _health_view(
    state: ClusterState, health: HealthChecks, verdict: Verdict, now: float, runbook: str
) -> HealthView:
    status = health.status(verdict)
    current, missing = (*verdict.problems, *verdict.pending), verdict.missing
    keys = [problem.key for problem in current]
    incidents = {key: main_problem(key, keys, missing) for key in keys}
    folds = folds_of(current, incidents, is_blocked=verdict.writes is False)
    repeated = repetitions(current, incidents, folds)

    def view(problem: Problem) -> CheckView:
        check, whole, since = problem.check, problem.part_of, max(now - problem.since, 0.0)
        recorded = health.episodes.open.get(problem.key, problem)
        alerted = recorded.alerted_for(now)
        return CheckView(
            check=check.name,
            severity=check.severity,
            peer=problem.peer or None,
            summary=problem.summary,
            action=f"Solve {whole[0]} first." if whole and is_form(problem.key, whole) else problem.step,
            since_seconds=since,
            muted=problem.muted,
            runbook_url=f"{runbook}#{check.alert.lower()}",
            active_in_seconds=problem.active_in,
            effect=problem.effect,
            part_of=whole[0] if whole else "",
            incident=" ".join(incidents.get(problem.key, ())).strip(),
            title=problem.title,
            text=problem.text,
            unverified=problem.phase is Phase.UNVERIFIED,
            notifies_in_seconds=problem.waits_for,
            # If a problem ends and returns while its alert keeps firing, the alert is older than the problem.
            # So limit the alert's age to the problem's age.
            alerted_seconds=alerted and min(alerted, since),
            alerts=recorded.alerts_until(now),
            fold=folds.get(problem.key, ""),
            repeats_cause=problem.key in repeated,
        )

    ending = (
        replace(
            view(series.problem),
            summary=past_summary(series.problem.check.name, series.problem.name),
            ends_in_seconds=max(series.held_until + series.problem.check.delivery.keep_firing - now, 0.0),
            incident="",
            title="",
            text="",
            notifies_in_seconds=0.0,
        )
        for series in health.series.values()
        if series.has_ended
        and series.resolution
        and not series.is_suspicion
        and series.problem.key not in keys
        # While writes still fail, or may, do not show an earlier problem of the same outage as solved.
        if verdict.writes and series.problem.peer not in verdict.moment.faults
    )
    blind = (
        BlindSpot(
            need.name,
            need.text,
            setting_for(need, state, health.sidecar.advice),
            tuple(check.name for check in checks),
        )
        for need, checks in health.missing_sources(verdict).items()
    )
    only_api = reaches_only_api(state, now, is_remote=health.sidecar.is_remote)
    suspected = None if only_api else verdict.suspected
    return HealthView(
        status=status.word,
        effect=status.effect,
        headline=headline(status.word, verdict.problems, verdict.pending),
        checks=tuple(map(view, verdict.problems)),
        unknown=status.doubt.text,
        confirming=tuple(map(view, verdict.pending)),
        ending=tuple(ending),
        writes=verdict.writes,
        blind=tuple(blind),
        unknown_check=status.doubt.check,
        leader=verdict.leader,
        has_leader=verdict.has_leader,
        alone=verdict.alone,
        suspected=view(_with_contacts(suspected, state, now)) if suspected else None,
        failed_writes=failed_writes(verdict),
        write_latency_seconds=verdict.latency,
        writes_text=str(state_of_writes(verdict.moment)),
        reaches_only_api=only_api,
        held_stops=held_stops_of(state, now, health.sidecar.unix_time),
    )


def _with_contacts(problem: Problem, state: ClusterState, now: float) -> Problem:
    """Return a problem whose text begins with the last contact with each member, the oldest first.

    The times help the operator to find the cause: if the hosts were lost one after the other, it can't be a
    single network cut.
    """
    members = (state.members[peer] for peer in problem.members if peer in state.members)
    ages = [(member.contact_age(now) or 0.0, state.name_of(member.server.id)) for member in members]
    lost = ", ".join(f"{name} {duration(ago)} ago" for ago, name in sorted(ages, reverse=True) if ago)
    return replace(problem, text=f"Last contact: {lost}. {problem.text}") if lost else problem


def setting_for(need: Need, state: ClusterState, advice: Mapping[str, str]) -> str:
    """Return the advice on which setting gives the sidecar a missing kind of evidence (``need``).

    ``advice`` has texts for this particular set-up, by ``need.name``, and these take precedence. The default
    text comes from ``need``, which can have a separate one for a sidecar that does not use the node's API.
    """
    usual = need.setting if "node" in state.inputs.up else need.without_api or need.setting
    return advice.get(need.name, usual)


def node_view(state: ClusterState, now: float, system: str | None = None) -> NodeView:
    """Return the state of the node beside this sidecar, in the form that the API returns."""
    node, status, own = state.node, state.recent_status(now), state.own
    if own is not None:
        term, last_log_index = readings.term(state, own, now), readings.last_log_index(own, now)
    else:  # a node that is not in the configuration has only a status
        term, last_log_index = (status.term, status.last_log_index) if status else (None, None)
    leader = leadership(state, now)
    return NodeView(
        id=node.id,
        address=node.address or None,
        up=_is_up(state, now),
        role=state.role(now),
        term=term,
        leader=leader.id,
        leader_address=leader.address,
        leader_silence_seconds=readings.leader_silence(state, now),
        main_loop_silence_seconds=readings.main_loop_silence(own, now) if own else None,
        isolated=state.isolated,
        last_log_index=last_log_index,
        commit_index=status.committed if status else None,
        applied_index=status.applied_index if status else None,
        has_leader=leader.exists,
        system=system,
        reports_members=state.configuration is not None,
        removed=state.was_removed,
        protocol_version=node.status.protocol_version if node.status else None,
    )


def _is_up(state: ClusterState, now: float) -> bool:
    """Return whether the node is up, by its status, or by the probe if no source reports a status."""
    if state.node.status is not None:
        return state.node_up(now)
    if state.own is None:
        return False
    answered_at = max(state.own.evidence.main_loop_at, state.own.evidence.process_at)
    return now - answered_at < state.thresholds.suspect_after


def member_view(state: ClusterState, peer: str, name: str, now: float, wall: float) -> MemberView:
    """Return the state of the member with this id and name, in the form that the API returns."""
    member, override = state.members[peer], state.overrides.get(peer)
    detected, evidence, heard_at = member.detected, member.evidence, member.heard_at
    # ``heard_at`` is the time for which the member's term and log index are shown. A process at the Raft port
    # that closes a probe's connection without an answer may still store log entries. So that also counts as a
    # contact here.
    heard_at = max(heard_at, evidence.opaque_at)
    is_away = detected.state is State.OFFLINE or detected.reason is Reason.ISOLATED
    return MemberView(
        id=peer,
        name=name,
        address=member.server.address,
        suffrage=member.server.suffrage,
        removed=member.removed,
        own=peer == state.node.id,
        role=role_of(state, peer, now),
        state=state.shown_state(peer),
        judged_state=detected.state,
        reason=detected.reason,
        since_seconds=max(now - detected.since, 0.0),
        away_seconds=age(evidence.contact_at, now) if is_away else None,
        flapping=member.is_flapping(now),
        restored=detected.restored,
        override=OverrideView(
            state=override.state,
            reason=override.reason,
            author=override.author,
            expires_in_seconds=max(override.expires_at - wall, 0.0),
            until_online=override.until_online,
        )
        if override
        else None,
        silence_seconds=SilenceView(
            heartbeat=readings.heartbeat_silence(state, member, now),
            raft=readings.main_loop_silence(member, now),
            sidecar=age(member.sidecar_at, now),
            report=age(evidence.reported_at, now),
            any=member.without_contact(now),
        ),
        term=readings.term(state, member, heard_at),
        last_log_index=readings.last_log_index(member, heard_at),
        sealed=state.is_sealed(peer, now),
        starting=state.is_starting(peer, now),
        abandoned=member.abandoned,
        raft_id=member.answered_id,
        server_version=readings.server_version(state, peer, now),
    )


def _reporters(state: ClusterState, names: dict[str, str], now: float) -> tuple[ReporterView, ...]:
    """Return which members each node reaches: for this node and each sidecar that has reported, by name."""
    received = state.reports.latest()
    own = state.report(now)
    if own is not None:
        received[own.reporter] = ReceivedReport.of(own, state.thresholds, now)
    credible, links = state.reports.credible(state.thresholds, now).keys(), observed_links(state, now)
    return tuple(
        ReporterView(
            id=reporter,
            age_seconds=max(now - latest.at, 0.0),
            isolated=latest.report.isolated,
            credible=reporter in credible or (reporter == state.node.id and not state.isolated),
            links={
                peer: LinkView(link.state, link.seconds + max(now - link.at, 0.0))
                for peer, link in sorted(links[reporter].items())
            },
            recent=now - latest.at < state.thresholds.gone_after,
        )
        for reporter, latest in sorted(received.items(), key=lambda item: names.get(item[0], item[0]))
    )
