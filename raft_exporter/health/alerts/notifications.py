"""Turns the problems of a verdict into notices: what each notification says, and whether it is sent.

This module adds the title, text and first step to each problem. It also marks the problems that are muted,
that wait for a restart, or that are a consequence of another one. This module runs after the verdict, so it
changes no fact. ``open_alerts.py`` and the views read the result.

Each sidecar writes the texts itself, because a report has only the names of checks and causes. So no text
from another host reaches a notification.
"""

from collections.abc import Callable, Iterable, Sequence, Set
from typing import Final, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.absences import Absences
from raft_exporter.health.alerts.explaining_tickets import AFTER_TICKET, explaining_ticket
from raft_exporter.health.alerts.held_stops import HeldStops, held_stops_of
from raft_exporter.health.alerts.isolation import implied_loss, in_doubt, is_half_lost, own_name, who_is_lost
from raft_exporter.health.alerts.pod_command import with_pod_command
from raft_exporter.health.alerts.remote import MOVE_SIDECAR, ONLY_API, reaches_only_api
from raft_exporter.health.alerts.volume_first import volume_first
from raft_exporter.health.checks.causes import ACCEPT_SIZE, FULL_DISK, MAY_LEAD
from raft_exporter.health.checks.check import Subject
from raft_exporter.health.checks.connections import OF_NETWORK
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.checks.leader import NO_LEADER
from raft_exporter.health.checks.members import PEER_OFFLINE, VOTERS_MISSING
from raft_exporter.health.checks.node import NODE_ISOLATED, SOURCE_DOWN, TEST_ALERT
from raft_exporter.health.checks.quorum import (
    QUORUM_AT_RISK,
    QUORUM_LOST,
    STILL_COMMITS,
    count_of,
    enough_of,
)
from raft_exporter.health.checks.writes_unknown import SEE_LEADER, WRITES_UNKNOWN
from raft_exporter.health.history.writes import Writes
from raft_exporter.health.inputs.introduction import PresumedMember
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.templates import TemplateContext, for_system
from raft_exporter.health.maintenance import all_overrides, muted_members
from raft_exporter.health.problems.consequences import whole_of
from raft_exporter.health.problems.problem import Phase, Problem, WhyCantTell
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.voters.standing import Absence
from raft_exporter.health.write_sentences import WriteEffect, effect_by_record, joined, present_state

UNCONFIRMED: Final = "No other sidecar confirms this. If only this node is cut off, the cluster works."
_LONG_STEP: Final = 300
"""The length in characters above which the advice in an alert gets no further sentence.

The advice is exported in two labels of limited length, and must fit into them.
"""
_FROM_PROBES: Final = {NODE_ISOLATED, PEER_OFFLINE, QUORUM_AT_RISK, QUORUM_LOST, NO_LEADER, WRITES_UNKNOWN}
"""The checks whose findings are wrong if the sidecar can't reach any Raft port."""
_NO_RECORD: Final = Writes()
_CANT_TELL: Final[dict[WhyCantTell | None, str]] = {
    WhyCantTell.SOURCE_LOST: "has lost the source that shows it",
    WhyCantTell.INTERNAL_ERROR: "has an internal error",
}


class Notices(Struct, frozen=True):
    """The problems on which the sidecars agree, prepared for notifications.

    Each has its texts, whether it is muted, and how long it still waits for a restart.

    The problems of disabled checks are left out, except for those that affect writes, which are only muted.
    """

    problems: tuple[Problem, ...]
    pending: tuple[Problem, ...]
    suspected: tuple[Problem, ...]
    held_stops: HeldStops | None = None


class WhatIsWrong(NamedTuple):
    """The sentences that say what is wrong, without details or the effect on writes.

    ``cause`` names the members and why they fail, as in "n2 and n3 are down." ``summary`` is that of the
    check, as in "The quorum is lost." Either can be empty.
    """

    cause: str
    summary: str = ""

    @property
    def text(self) -> str:
        """Both parts as one text."""
        return joined(self.cause, self.summary)


def notices_of(
    state: ClusterState, sidecar: SidecarStatus, verdict: Verdict, absences: Absences, now: float
) -> Notices:
    """Return the problems of the sidecars' verdict, prepared for notifications at the time ``now``.

    Each gets its texts, whether it is muted, and how long it still waits for a restart.
    """
    overrides = all_overrides(state, now)
    all_problems = [problem.present for problem in (*verdict.problems, *verdict.pending, *verdict.suspected)]
    silent = state.members.keys() - verdict.vote.fresh.keys()

    def wait_of(problem: Problem) -> float:
        if problem.phase is Phase.FIRING:
            return min(verdict.vote.wait_of(problem), sidecar.restart_time)
        return absences.wait_of(problem, now)

    def finished(problems: Iterable[Problem], *, is_suspicion: bool = False) -> list[Problem]:
        found = []
        for problem in problems:
            is_off = problem.disabled or problem.check.name in sidecar.disabled
            # A problem that affects writes is shown even if its check is disabled.
            if problem.check.affects_writes or not is_off:
                is_muted = is_off or _is_overridden(problem, muted_members(problem, overrides), verdict)
                with_texts = worded(
                    _with_count(problem, verdict),
                    state,
                    sidecar,
                    all_problems,
                    silent,
                    writes=verdict.writes,
                    is_suspicion=is_suspicion,
                )
                found.append(
                    replace(
                        with_texts,
                        muted=is_muted or _introduced(problem, sidecar).is_muted,
                        waits_for=wait_of(problem),
                        last_failure_at=_last_failure_at(problem, verdict, state),
                    )
                )
        return found

    size = state.roster.size
    notices = Notices(
        problems=_with_parts([with_writes(problem, verdict, size) for problem in finished(verdict.problems)]),
        pending=tuple(with_writes(problem, verdict, size) for problem in finished(verdict.pending)),
        suspected=_with_parts(finished(verdict.suspected, is_suspicion=True)),
        held_stops=held_stops_of(state, now, sidecar.unix_time),
    )
    if reaches_only_api(state, now, is_remote=sidecar.is_remote):
        return replace(
            notices,
            problems=tuple(map(_from_afar, notices.problems)),
            pending=tuple(map(_from_afar, notices.pending)),
            suspected=tuple(map(_from_afar, notices.suspected)),
        )
    return notices


def _from_afar(problem: Problem) -> Problem:
    """Return a problem with the texts for a sidecar that reaches only the API of a remote server.

    The usual texts of a problem that rests on the probes would blame a cluster that works.
    """
    if problem.check not in _FROM_PROBES:
        return problem
    return replace(problem, title=ONLY_API, summary=ONLY_API, text="", effect="", step=MOVE_SIDECAR)


def _with_count(problem: Problem, verdict: Verdict) -> Problem:
    """Return a ``quorum_lost`` whose details say how many voters there are, and how many must return.

    The numbers come from the verdict, so that they match what the views show beside the problem. Other
    problems are returned unchanged.
    """
    if problem.check is not QUORUM_LOST or (quorum := verdict.quorum) is None:
        return problem
    count = count_of(quorum.quorum, quorum.voters, quorum.voters_online)
    latest = problem.latest and _with_count(problem.latest, verdict)
    # Behind a fault of the network, the voters still run, so none of them has to return.
    lost = 0 if problem.cause in OF_NETWORK else len(problem.members)
    enough = enough_of(lost, needed=quorum.quorum - quorum.voters_online)
    return replace(problem, detail=" ".join(filter(None, (count, enough, problem.detail))), latest=latest)


def _present_size(problem: Problem, state: ClusterState) -> str:
    """Return the number of voters for a ``voters_missing``. Empty for any other problem.

    The problem fires for some seconds after a voter has joined, so the number at the time of its finding
    would contradict the views.
    """
    if problem.check is not VOTERS_MISSING or not (voters := len(state.members.voters)):
        return ""
    return "There is 1 voter." if voters == 1 else f"There are {voters} voters."


def worded(
    problem: Problem,
    state: ClusterState,
    sidecar: SidecarStatus,
    others: Sequence[Problem] = (),
    silent: Set[str] = frozenset(),
    *,
    writes: Writes = _NO_RECORD,
    is_suspicion: bool = False,
) -> Problem:
    """Return a problem with its name, title, summary, text and advice (``step``) filled in.

    A page can take over the advice of a ticket among the ``others``. ``silent`` are the members whose
    sidecars do not report. If no sidecar can tell whether the problem has ended, its text names those
    sidecars.

    ``writes`` is the entry of the record of writes, which decides what the texts say about them.
    ``is_suspicion`` is whether no other sidecar confirms the problem. Its texts then claim only what this
    sidecar knows.
    """

    def about(subject: Problem) -> TemplateContext:
        return TemplateContext.of(state.members, state.name_of, sidecar, subject.members)

    problem = _unless_refuted(problem, state, writes)
    check, present = problem.check, problem.present
    words = about(present)
    detail = joined(_present_size(present, state), present.detail, _also_missing(present, state))
    what = what_is_wrong(present, words)
    effect = effect_by_record(_usual_effect(present, is_suspicion=is_suspicion), writes)
    step = present.specific_step or check.step_for(present.cause, words, abandoned=problem.abandoned)
    explanation = ""
    if ticket := explaining_ticket(present, others):
        if check.name in AFTER_TICKET:
            advice = ticket.check.step_for(ticket.cause, about(ticket), abandoned=ticket.abandoned)
            step = f"{advice} {words.text(AFTER_TICKET[check.name])}"
        cause = what_is_wrong(ticket, about(ticket)).text
        if cause not in what.text and about(ticket).text(FULL_DISK.summary) not in what.text:
            # A title that lists the missing voters has no room for a further cause.
            if check.meaning.about_voters:
                detail = f"{cause} {detail}".strip()
            else:
                explanation = cause
    first = what_is_wrong(problem, about(problem)) if problem.latest else what
    history = joined(first.text, None if check.affects_writes else effect, _update(first, what))
    if check is NODE_ISOLATED and state.isolated:
        history = f"{who_is_lost(state, sidecar)} {history}"
    if check in {PEER_OFFLINE, QUORUM_AT_RISK} and ACCEPT_SIZE not in step and _has_removed(problem, state):
        step = f"{step} {ACCEPT_SIZE}" if len(step) <= _LONG_STEP else step
    explanation, step = volume_first(present, state, sidecar) or (explanation, step)
    step = _step_about_data(problem, others, about) or step
    introduced = _introduced(problem, sidecar)
    if problem.phase is Phase.UNVERIFIED and problem.blocks_writes:
        detail = "The write probes still fail."
    elif problem.phase is Phase.UNVERIFIED:
        why, verb = _why_unverified(problem, state, silent)
        detail = f"This is unverified. {why}"
        step = f"{verb} whether the problem persists. If it does: {step}"
    if sidecar.namespace:
        step = with_pod_command(step, present, state, sidecar)
    if is_suspicion:
        history, detail = _as_suspicion(problem, state, history, detail)
    return replace(
        problem,
        peer_label=problem.peer or introduced.id,
        name=state.name_of(problem.peer) if problem.peer else introduced.name or _new_host(present, sidecar),
        title=joined(effect, what.text, explanation),  # a phone shows only the beginning
        summary=joined(history, explanation, detail),
        text=detail,
        effect=joined(effect) if check.affects_writes else "",
        step=for_system(step, sidecar.instance),
        part_of=None,
    )


def _step_about_data(
    problem: Problem, others: Iterable[Problem], about: Callable[[Problem], TemplateContext]
) -> str:
    """Return the first step of a problem about the data, if it replaces that of ``problem``. Else empty.

    The usual advice for an outage, such as a recovery, can destroy the writes of one of two clusters. After a
    loss, any other advice has to wait until the old data is saved.
    """
    for other in others:
        comes_first = problem.check.is_about_writes or (
            other.check is DATA_LOST and problem.check is not TEST_ALERT
        )
        if other.check.meaning.about_data and other.phase is not Phase.PENDING and comes_first:
            return other.specific_step or other.check.step_for(other.cause, about(other))
    return ""


def _unless_refuted(problem: Problem, state: ClusterState, writes: Writes) -> Problem:
    """Return a problem. If commits refute a ``quorum_lost``, replace its cause and advice for dead voters."""
    if problem.check is not QUORUM_LOST or not writes.refutes_lost_quorum:
        return problem
    names = state.names_of(problem.present.members)
    detail = names and f"The sidecar gets no answer from {names}."
    return replace(problem.present, cause=STILL_COMMITS, specific_summary="", specific_step="", detail=detail)


def _usual_effect(problem: Problem, *, is_suspicion: bool) -> WriteEffect | None:
    """Return the effect on writes that a problem proves by itself, without the record of writes."""
    check, cause = problem.check, problem.cause
    is_unverified = problem.phase is Phase.UNVERIFIED and not problem.blocks_writes
    may_lead = check is QUORUM_AT_RISK and cause is not None and cause.name == MAY_LEAD.name
    is_unconfirmed = is_suspicion and check.meaning.claims_no_majority and cause is not STILL_COMMITS
    if (is_unverified and check.affects_writes) or may_lead or is_unconfirmed:
        return WriteEffect.MAY_BE_BLOCKED
    return check.effect_for(cause)


def _as_suspicion(problem: Problem, state: ClusterState, summary: str, detail: str) -> tuple[str, str]:
    """Return the summary and the details of a problem that no other sidecar confirms."""
    # The usual summary says that no sidecar can see a leader. A suspicion is written to the event log even if
    # other sidecars do see one, so its summary speaks only for this sidecar.
    if problem.check is WRITES_UNKNOWN and problem.cause not in SEE_LEADER:
        return "This sidecar can't see a leader.", detail
    claims_outage = problem.check.meaning.claims_no_majority and problem.cause is not STILL_COMMITS
    may_work = claims_outage and not is_half_lost(state)
    return summary, joined(detail, UNCONFIRMED) if may_work else detail


def _new_host(problem: Problem, sidecar: SidecarStatus) -> str:
    """Return the host name of a server that has no data, and so has neither an id nor a name.

    Without the host name, the alerts about several such servers would have the same labels, and only one
    would be sent.
    """
    return sidecar.host if problem.check is SOURCE_DOWN and sidecar.has_not_joined else ""


def _also_missing(problem: Problem, state: ClusterState) -> str:
    """Return a sentence for ``quorum_lost`` that names the voters that had left the cluster earlier.

    An example is "Before that, n3 left the cluster." The text is empty for other problems, and if no voter
    has left.
    """
    gone = state.roster.vacancies.keys() - problem.members if problem.check is QUORUM_LOST else ()
    return f"Before that, {state.names_of(gone)} left the cluster." if gone else ""


def _update(first: WhatIsWrong, present: WhatIsWrong) -> str:
    """Return "Update:" and the ``present`` cause of a problem. Empty if the ``first`` cause has said that."""
    return "" if present.cause in first.text else f"Update: {present.cause}"


def _has_removed(problem: Problem, state: ClusterState) -> bool:
    return any(peer in state.members and state.members[peer].removed for peer in problem.members)


def _introduced(problem: Problem, sidecar: SidecarStatus) -> PresumedMember:
    """Return which member this node presumably is, to label and mute a problem about this node.

    A server may not report its id, for example while it is sealed. The other sidecars then tell this one
    which member they expect on this host. The result is empty if the node reports its own id, or if the
    problem's check is not about this node.
    """
    return sidecar.introduction if problem.check.subject is Subject.NODE else PresumedMember()


def _why_unverified(problem: Problem, state: ClusterState, silent: Set[str]) -> tuple[str, str]:
    """Return why no sidecar can tell whether a problem has ended, and the first words of the advice."""
    if problem.cant_tell in _CANT_TELL:
        own = own_name(state)
        return (
            f"The sidecar on {own} {_CANT_TELL[problem.cant_tell]}.",
            f"Run raft-exporter doctor on {own}, and check",
        )
    if hosts := state.names_of(problem.sidecars & silent):
        return f"The sidecar on {hosts} does not report whether it has ended.", "Check that sidecar, and"
    return "The sidecars can't tell yet whether it has ended.", "Check"


def what_is_wrong(problem: Problem, about: TemplateContext) -> WhatIsWrong:
    """Return the sentences that name a problem's members and cause.

    The check's summary follows if the check is about the cluster, and the cause only names members.
    """
    check, cause = problem.check, problem.cause.summary if problem.cause else ""
    is_of_cluster, summary = check.subject is Subject.CLUSTER, about.text(check.summary)
    if problem.specific_summary:
        return WhatIsWrong(problem.specific_summary, summary if is_of_cluster else "")
    if problem.members and check.meaning.about_voters and not (problem.cause or problem.own):
        cause = "{member} {is} unavailable."
    names_only_members = is_of_cluster and "{member}" in cause
    return WhatIsWrong(about.text(cause), summary if names_only_members or not cause else "")


def with_writes(problem: Problem, verdict: Verdict, size: int) -> Problem:
    """Return a problem whose text also says whether writes work, unless its title already says that.

    ``size`` is the number of voters that the cluster should have.
    """
    if problem.check.affects_writes or problem.check.delivery.omits_writes_sentence:
        return problem
    sentence = "" if problem.phase is Phase.PENDING else about_writes(verdict, size)
    text = joined(problem.text, sentence)
    if verdict.writes.work:
        return replace(problem, text=text, effect=str(WriteEffect.STILL_WORK))
    return replace(problem, text=text)


def about_writes(verdict: Verdict, size: int) -> str:
    """Return the sentence that says whether writes work at present. ``size`` is the cluster's full size."""
    behind = sum(voter.absence is Absence.NOT_FOLLOWING for voter in verdict.voters.values())
    return present_state(
        verdict.writes,
        verdict.quorum,
        following=(verdict.quorum.voters if verdict.quorum else 0) - behind,
        size=size,
        is_total=any(problem.check.effect is WriteEffect.NONE_POSSIBLE for problem in verdict.problems),
    )


def loss_by_isolation(
    state: ClusterState, sidecar: SidecarStatus, writes: Writes, since: float, now: float
) -> Problem:
    """Return a ``quorum_lost`` problem, with its texts, for a sidecar whose node is isolated.

    Such a sidecar can't tell whether the other voters have failed, or its own node is cut off. So the problem
    is only a suspicion. Prometheus pages for it, unless a sidecar that knows more about the cluster overrules
    it.
    """
    problem = worded(implied_loss(state, sidecar, since), state, sidecar, writes=writes)
    text = problem.text if problem.cause is STILL_COMMITS else joined(in_doubt(state), problem.text)
    # Drop the cause, which is only a guess. A series without a cause has a lower value, so the Prometheus
    # rules prefer the text of a sidecar that knows the real cause.
    problem = replace(problem, text=text, cause=None)
    return _from_afar(problem) if reaches_only_api(state, now, is_remote=sidecar.is_remote) else problem


def suspected_outage(
    state: ClusterState, sidecar: SidecarStatus, notices: Notices, writes: Writes
) -> Problem | None:
    """Return the outage that this sidecar suspects, but that too few other sidecars confirm, or None.

    The status page and the commands show this outage first. The result has the members and the advice of the
    page, and says that no other sidecar confirms it.
    """
    outage = next((each for each in notices.suspected if each.check.meaning.claims_no_majority), None)
    candidates = (*notices.problems, *notices.pending)
    isolation = next((each for each in candidates if each.check is NODE_ISOLATED and each.own), None)
    if outage is None and isolation and state.isolated:
        implied = implied_loss(state, sidecar, isolation.since)
        outage = worded(implied, state, sidecar, writes=writes, is_suspicion=True)
    if outage is None or outage.check is not QUORUM_LOST:
        return outage
    about = TemplateContext.of(state.members, state.name_of, sidecar, outage.present.members)
    # The title leaves out the claim that the quorum is lost, because that is only suspected.
    return replace(outage, title=joined(outage.effect, what_is_wrong(outage.present, about).cause))


def _is_overridden(problem: Problem, overridden: set[str], verdict: Verdict) -> bool:
    """Return whether overrides mute a problem. ``overridden`` are the members whose overrides apply to it.

    - A problem about one member is muted if that member has an override.
    - A problem about missing voters is muted if each of those voters has an override.
    - A problem that only one sidecar can detect becomes unverified if that sidecar stops. An override of that
      sidecar's member then mutes it too. For example, only n1's sidecar saw a problem about n2, and n1 is
      shut down with an override.
    """
    if (
        problem.phase is Phase.UNVERIFIED
        and problem.check.needs_one_sidecar
        and problem.sidecars <= overridden
    ):
        return True
    if problem.check is QUORUM_AT_RISK:
        absent = [peer for peer, voter in verdict.voters.items() if voter.absence]
        missing = absent or problem.members or problem.missing_ids
        return overridden.issuperset(missing) and not overridden.isdisjoint(missing or verdict.voters)
    if problem.check is VOTERS_MISSING:
        return bool(problem.members) and overridden.issuperset(problem.members)
    return problem.peer in overridden


def _last_failure_at(problem: Problem, verdict: Verdict, state: ClusterState) -> float | None:
    """Return when the voters of a ``quorum_at_risk`` last went offline, if they all work at present.

    The result is None if one of them has any fault besides its past failures, such as a full disk.
    """
    peers = problem.missing_ids or problem.members
    faulty = {
        each.peer
        for each in verdict.problems
        if each.check.meaning.lowers_tolerance and not each.check.meaning.counts_restarts
    }
    working = {
        peer
        for peer, voter in verdict.voters.items()
        if voter.absence is Absence.REPEATED and voter.takes_part and peer in state.members
    }
    if problem.check is not QUORUM_AT_RISK or not (working - faulty).issuperset(peers):
        return None
    return max((state.members[peer].last_failure_at for peer in peers), default=None)


def _with_parts(problems: Sequence[Problem]) -> tuple[Problem, ...]:
    """Return the problems, with ``part_of`` set in each one that is only a consequence of another one.

    For example, ``peer_offline`` is a consequence of ``quorum_lost``, which notifies in its place. A muted
    problem notifies no one, so ``part_of`` never names a muted problem.
    """
    wholes = [problem.key for problem in problems if not problem.muted]
    return tuple(replace(problem, part_of=whole_of(problem.key, wholes)) for problem in problems)
