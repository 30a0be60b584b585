"""The checks of the quorum: it is lost, one more failure would lose it, or there are two clusters.

Each of them pages. ``quorum_lost`` and ``quorum_at_risk`` count the voters that the cluster can rely on
(``health/voters``), and take the cause of each missing voter from ``causes.py``.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import chain
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.addresses import differ
from raft_exporter.cluster.evidence import Seat
from raft_exporter.cluster.identity import Stranger
from raft_exporter.cluster.roster import FAULT_TOLERANT
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.health.checks import causes, connections
from raft_exporter.health.checks.check import (
    Cause,
    CheckDelivery,
    CheckDetection,
    CheckInput,
    CheckMeaning,
    Finding,
    HealthCheck,
    Restart,
    Severity,
    Subject,
    after,
    recovery_time,
    seconds,
)
from raft_exporter.health.history.log_lag import CATCH_UP_TIME
from raft_exporter.health.inputs.signs import Failure
from raft_exporter.health.voters import links
from raft_exporter.health.voters.standing import REJOIN_TIME, Absence, Standing
from raft_exporter.health.write_sentences import WriteEffect

_RESTORE: Final = 18.0
"""Seconds that ``quorum_lost`` waits while a majority installs a snapshot, as after restoring a backup."""

_LINK_REPAIR: Final = 10.0
"""The extra wait, in seconds, before a risk to the quorum is confirmed if its cause is a broken network link.

TCP is slow to notice that a link works again, so a repaired link still looks broken for a while.
"""

_PROMOTION: Final = 45.0
"""Seconds that a removed server gets to join again and become a voter, in addition to ``raise_after``."""

_NO_CRASH: Final = frozenset(
    {
        causes.SEALED,
        causes.STARTING,
        causes.HOST_SILENT,
        causes.FIREWALL,
        *causes.of_failure(Failure.MEMBERSHIP),
    }
)
"""The causes of a missing voter that the advice for a crash loop does not repair, such as a seal.

If one missing voter keeps crashing, ``CRASHES`` usually counts as the cause for all of them. That does not
apply if another missing voter has one of these causes. See :func:`_common`.
"""


def missing_sentences(inputs: CheckInput, found: Mapping[Cause | None, Sequence[str]]) -> str:
    """Return a sentence for each cause of missing voters."""
    explained = (inputs.about(*peers).text(cause.summary) for cause, peers in found.items() if cause)
    others = (f"{inputs.name(peer)} {inputs.voters[peer].why}." for peer in found.get(None, ()))
    return " ".join([*explained, *others])


def _common(found: Collection[Cause | None]) -> Cause | None:
    """Return the one cause that all missing voters share. None if they have different causes.

    Voters in a crash loop alternate between the states ``offline`` and ``recovering``, so their causes differ
    at any one moment. If one voter has the cause ``CRASHES``, that is the result, unless another voter has a
    cause in ``_NO_CRASH``.
    """
    if causes.CRASHES in found and _NO_CRASH.isdisjoint(found):
        return causes.CRASHES
    return next(iter(found)) if len(found) == 1 else None


def _for_quorum(cause: Cause, warning: str) -> Cause:
    """Return a cause whose advice ends with ``warning``, a sentence that protects the remaining voters."""
    return replace(cause, step=f"{cause.step} {warning}")


NO_RESTART: Final = "Do not restart {others} until {member} {is} back."
_PLAN: Final = "Run raft-exporter recovery-plan on another server."
_INSTEAD: Final = {
    causes.MAY_LEAD: causes.FROZEN_WITHOUT_LEADER,
    causes.FROZEN: causes.FROZEN_WITHOUT_LEADER,
    causes.FULL_DISK: causes.with_copy_first(causes.FULL_DISK),
    causes.DISK_WAS_FULL: causes.with_copy_first(causes.DISK_WAS_FULL),
    causes.MOVED: replace(causes.MOVED, step=causes.OLD_ADDRESS),
    causes.REMOVED: replace(causes.REMOVED, step=_PLAN),
    causes.EMPTIED: causes.EMPTIED_WITHOUT_LEADER,
}
"""Replacements for the causes whose usual texts are wrong while the quorum is lost.

A cluster without a quorum has no leader, and can't add or remove members.
"""
_MAY_BE_GONE: Final = {
    *(causes.REFUSED, causes.HOST_SILENT, causes.UNRESOLVED, causes.NO_POD, causes.PROXY),
    *(causes.MOVED, causes.FROZEN, causes.MAY_LEAD, causes.CRASHES, causes.STOPPED_AFTER_STALL),
    *(causes.UNLISTED, causes.API_CLOSED),
}
"""The causes that can mean that a voter never returns. Their advice ends with ``LAST_RESORT``."""
_TO_REMOVE: Final = causes.REPLACED, causes.SCALED_DOWN
"""The causes whose advice is to remove a member, which needs a quorum."""
LAST_RESORT: Final = f"{causes.KEEP_DATA} As a last resort, run raft-exporter recovery-plan."
"""The last sentences of the advice for a lost quorum: what to do if the voters can't return.

A notification is sent only once, so it must have this advice from the start.
"""
WITHOUT_QUORUM: Final[dict[Cause | None, Cause]] = {
    cause: _for_quorum(_INSTEAD.get(cause, cause), LAST_RESORT if cause in _MAY_BE_GONE else causes.KEEP_DATA)
    for cause in causes.LOST
    if cause not in {causes.STRANGER, causes.OTHER_CLUSTER, causes.NOT_FOLLOWING, *_TO_REMOVE}
}
"""For each cause of a missing voter, its variant with the advice that fits ``quorum_lost``."""
SHORT_STEPS: Final[dict[Cause | None, str]] = {
    causes.EMPTIED: "Check that the volume is mounted on {member}, and do not initialize {it}.",
    causes.SEALED: "{unseal}",
    causes.REFUSED: "Check the service on {member}. {start_if_down}",
    causes.STARTING: "Do not restart {member}.",
    causes.STOPPED_AFTER_STALL: "Repair the disk of {member}. {start_if_down}",
    causes.HOST_SILENT: "Check power and network of {member}.",
    causes.NO_POD: "Find out why Kubernetes does not run {member}.",
    causes.UNLISTED: "Check the node id of {member}, and any peers.json that {they} started with.",
}
"""Short advice for each cause, to be joined into one text if the lost voters have different causes."""
_UNTIL: Final = {
    **dict.fromkeys(_TO_REMOVE, "Do not restart {others} until that is done."),
    causes.REMOVED: "Do not restart {others}.",
    causes.SNAPSHOT_LOOP: "Do not restart {others} during the transfers.",
} | dict.fromkeys(
    (causes.BEHIND, causes.LOG_UNKNOWN, causes.RETURNING),
    "Do not restart {others} until {member} {has} caught up.",
)
WHILE_AT_RISK: Final[dict[Cause | None, Cause]] = {
    cause: _for_quorum(cause, _UNTIL.get(cause, NO_RESTART)) for cause in causes.LOST
}
"""For each cause of a missing voter, its variant for ``quorum_at_risk``.

The variant's advice also warns against restarting the other voters.
"""


def _quorum_lost(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if too few voters remain for a majority.

    The finding gets more time if there would be a majority with the voters that are only catching up.
    """
    quorum = inputs.quorum
    if quorum is not None and quorum.lost and not _commits(inputs) and not _may_be_twin(inputs):
        voters = {peer: voter for peer, voter in inputs.voters.items() if inputs.state.members[peer].is_voter}
        lost = {peer: voter for peer, voter in voters.items() if voter.standing is Standing.LOST}
        failed = sum(voter.absence is not Absence.CATCHING_UP for voter in lost.values())
        found = causes.why_lost(inputs, lost)
        yield Finding(
            specific_summary=missing_sentences(inputs, found),
            extra_wait=_time_to_catch_up(inputs) if quorum.voters - failed >= quorum.quorum else 0.0,
            cause=WITHOUT_QUORUM.get(_common(found)),
            detail=causes.details(inputs, lost),
            members=tuple(lost),
            specific_step=_step_for_each(inputs, found),
        )


def _step_for_each(inputs: CheckInput, found: Mapping[Cause | None, Sequence[str]]) -> str:
    """Return advice that has a short instruction for each cause of the lost voters.

    The text is empty if they all have the same cause, or if a cause has no short instruction.
    """
    if len(found) < 2 or not found.keys() <= SHORT_STEPS.keys():
        return ""
    steps = (inputs.about(*found[cause]).step(step) for cause, step in SHORT_STEPS.items() if cause in found)
    return " ".join((*steps, inputs.about(*chain(*found.values())).text(LAST_RESORT)))


def count_of(needed: int, voters: int, left: int) -> str:
    """Return the sentence that says how many voters a quorum needs, and how many are ``left``."""
    return f"The cluster needs {needed} of its {voters} voters, and has {left}."


def enough_of(lost: int, needed: int) -> str:
    """Return a sentence that says how many of the ``lost`` voters must return. Empty for a single voter.

    The sentence does not promise that this is enough. Without a leader, a server can hide its configuration,
    so the sidecar can't tell whether the remaining voters would vote.
    """
    if lost < 2 or needed < 1:
        return ""
    if needed >= lost:
        return "All of them must return."
    return f"{'One' if needed == 1 else needed} of them must return."


def _time_to_catch_up(inputs: CheckInput) -> float:
    """Return the seconds that ``quorum_lost`` waits for voters that are back, but still catching up.

    With a leader, that is the time to send a snapshot. It is the time for an election instead if there is no
    leader, or if the member that is still named as the leader has itself just restarted.
    """
    has_restarted = inputs.absent.get(inputs.leader.id or "") is Absence.CATCHING_UP
    return (
        inputs.state.thresholds.no_leader_after
        if inputs.leader.exists is False or has_restarted
        else _RESTORE
    )


def _commits(inputs: CheckInput) -> bool:
    """Return whether an entry was just committed. Then a majority works, even if it answers probes late."""
    return inputs.now - inputs.state.node.committed_at < inputs.state.thresholds.unit


def _may_be_twin(inputs: CheckInput) -> bool:
    """Return whether another server may have taken this node's place, in a cluster that still has a leader.

    That is possible if the Raft configuration has a different address for this node's id. The leader then
    sends the entries to that address. A copy of this node may store them, and the quorum is then not lost.
    """
    node, own = inputs.state.node, inputs.state.own
    is_elsewhere = own is not None and differ(node.opinion.address or node.address, own.server.address)
    return is_elsewhere and inputs.voter_input.reported_leader is not None


STILL_COMMITS: Final = Cause(
    "still_commits",
    "Check the firewalls for the Raft port, the name server, and the load of the hosts. Do not restart any "
    "voter until that is fixed: only the open connections may still work.",
    "Too few voters answer, but entries are still committed.",
    effect=WriteEffect.FORWARDED_MAY_FAIL,
)
"""The cause that notifications give for ``quorum_lost`` while commits refute it (``quorum_proof.py``)."""

QUORUM_LOST: Final = HealthCheck(
    name="quorum_lost",
    alert="RaftQuorumLost",
    severity=Severity.CRITICAL,
    restart=Restart.NO_OTHER,
    raise_after=after(2),
    summary="The quorum is lost.",
    solved="The quorum was lost.",
    step="Start the voters that are down. {unseal_too} Then run raft-exporter doctor on {member} to see the "
    f"log, and check the network. {LAST_RESORT}",
    condition=_quorum_lost,
    effect=WriteEffect.NONE_POSSIBLE,
    show_pending=True,
    causes=(*dict.fromkeys(WITHOUT_QUORUM.values()), *connections.OF_NETWORK, STILL_COMMITS),
    meaning=CheckMeaning(claims_no_majority=True, about_voters=True),
    delivery=CheckDelivery(
        # A sidecar that is alone can find further problems during the repair. This page keeps firing for 15 s
        # after its series, so that it still inhibits their alerts.
        keep_firing=15,
    ),
)
_BOOTSTRAPPED: Final = Cause(
    "bootstrapped",
    "Send clients only to the cluster with your data. Next, stop the servers of the other one, and copy "
    "their data directories to a safe place. Then remove bootstrap from their configuration, and let them "
    "join with empty ones.",
    "There are two clusters: {member} and another server have each bootstrapped one.",
)
_RECOVERED: Final = Cause(
    "recovered",
    "Stop {member} now, and copy {its} data directory: the old servers can overwrite the writes since the "
    "recovery. They have new writes too. Do not wipe or replace any server without a copy. Then keep "
    "one side.",
    "There are two clusters with different data: {member} was recovered, and the old servers have returned.",
)
_OTHER_DATA: Final = Cause(
    "other_data",
    "Take {member} out of the load balancer: {it} had this cluster's data, and has other data now. "
    "Keep all data directories. Then check that the volume is mounted on {member}, and that the data "
    "directory is correct.",
)


def _why_separate(state: ClusterState, stranger: Stranger) -> Cause | None:
    """Return the cause of two clusters, if the sidecar can tell which side has the data."""
    if stranger.by_recovery:
        return _RECOVERED
    named, other = stranger.cluster_id, state.node.opinion.cluster_id
    if state.identities.is_outsider:
        named, other = other, named
    known = state.history.identity.ids
    return _OTHER_DATA if named and named not in known and other in known else None


def _two_clusters(inputs: CheckInput) -> Iterator[Finding]:
    state, own = inputs.state, inputs.state.node.id or ""
    others = {
        own if state.identities.is_outsider else peer: _why_separate(state, stranger)
        for peer, stranger in state.identities.strangers.items()
        if stranger.in_other_cluster and peer in state.members
    }
    yield from (Finding(peer=peer, cause=cause) for peer, cause in others.items())
    if inputs.leader.id == own and (names := ", ".join(state.node.opinion.bootstrapped)):
        yield Finding(peer=own, cause=_BOOTSTRAPPED, detail=f"The other one was started by {names}.")


TWO_CLUSTERS: Final = HealthCheck(
    name="two_clusters",
    alert="RaftTwoClusters",
    severity=Severity.CRITICAL,
    restart=Restart.NO_OTHER,
    raise_after=seconds(10),
    summary="{member} is in a separate cluster.",
    stated_effect=WriteEffect.DATA_DIVERGES,
    solved="{member} was in a separate cluster.",
    step=causes.OTHER_CLUSTER.step,
    condition=_two_clusters,
    subject=Subject.MEMBER,
    causes=(_BOOTSTRAPPED, _RECOVERED, _OTHER_DATA),
    detection=CheckDetection(one_sidecar=True, warm_up=20.0),
    meaning=CheckMeaning(about_data=True),
    delivery=CheckDelivery(omits_writes_sentence=True, is_shared=True),
)
DEPARTED: Final = Cause(
    "departed",
    "Add a voter. If the old one did not leave on purpose, run raft-exporter doctor on its host first. Do "
    f"not restart any voter until then. {causes.ACCEPT_SIZE}",
    "A voter left the cluster.",
)
RETURNED: Final = Cause(
    "returned",
    "Wait a minute for the leader to promote {member}. If {they} {is} still not voting, run raft-exporter "
    "doctor there. Do not restart any voter until then.",
    "{member} {is} not voting.",
)
"""The cause for a voter that has left, and has joined again as a non-voter. Its seat is still vacant."""
_BROKEN_LINK: Final = Cause(
    "broken_link",
    "Check the routes and firewalls between {member}. Do not restart any voter until that is fixed.",
    "{member} can't reach each other.",
)
UNNAMED_LINK: Final = Cause(
    _BROKEN_LINK.name,
    "Check the routes and firewalls between the voters. Do not restart any voter until that is fixed.",
    "Some voters can't reach each other.",
)
"""The cause for a broken link that other sidecars report, if this sidecar does not know its two ends."""


def remaining_voters(inputs: CheckInput) -> set[str]:
    """Return the voters that are not missing, and that have no override other than ``online``."""
    planned = {peer for peer, override in inputs.state.overrides.items() if override.state != State.ONLINE}
    return inputs.voters.keys() - inputs.absent - planned


def _quorum_at_risk(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if one more failure would stop writes, although the cluster is meant to tolerate one.

    There are three cases:

    - Voters are missing.
    - Voters have left the cluster, so that fewer than three remain.
    - Broken links would prevent the next election.

    A voter with an override counts as unavailable, but raises no finding by itself. For example, n1 of five
    voters is stopped with an override. There is a finding only if n2 goes missing too.
    """
    state, quorum = inputs.state, inputs.quorum
    if quorum is None or quorum.lost:
        return
    missing = {peer: absence for peer, absence in inputs.absent.items() if peer not in state.overrides}
    remaining = remaining_voters(inputs)
    vacant = [seat for peer, seat in state.roster.vacancies.items() if peer not in state.overrides]
    if missing and len(remaining) <= quorum.quorum and len(inputs.voters) >= FAULT_TOLERANT:
        yield _missing_voters(inputs, missing, beyond_tolerance=quorum.quorum - len(remaining))
    elif vacant and quorum.voters < FAULT_TOLERANT <= state.roster.size:
        yield _departed(inputs, vacant)
    else:
        yield from _separated_voters(inputs, remaining, quorum.quorum)


def _departed(inputs: CheckInput, vacant: Sequence[Seat]) -> Finding:
    """Return the finding for voters that have left the cluster, and are not replaced yet (``vacant``).

    A server that has joined again counts as a replacement only when it votes. Before that, it gets time to
    catch up.
    """
    peers = tuple(seat.id for seat in vacant)
    are_members = all(peer in inputs.state.members for peer in peers)
    behind = _common({causes.why_behind(inputs, peer) for peer in peers}) if are_members else None
    what = RETURNED.summary if are_members else "{member} left the cluster."
    return Finding(
        specific_summary=inputs.about(*peers).text(behind.summary if behind else what),
        extra_wait=CATCH_UP_TIME if behind else _PROMOTION,
        cause=WHILE_AT_RISK.get(behind, RETURNED if are_members else DEPARTED),
        members=peers,
        abandoned=any(seat.abandoned for seat in vacant),
    )


def _missing_voters(inputs: CheckInput, missing: Mapping[str, Absence], beyond_tolerance: int) -> Finding:
    """Return the finding for ``missing`` voters that leave the cluster without failure tolerance.

    ``beyond_tolerance`` is how many voters are missing beyond the point where the tolerance reaches 0.

    The page waits for voters that are on their way back, if their return restores the tolerance. For example,
    n1 of five voters is dead, and n2 is catching up: the page waits for n2. A voter in a crash loop pages at
    once.
    """
    late = [peer for peer, absence in missing.items() if absence is Absence.NOT_FOLLOWING]
    if len(late) <= beyond_tolerance and len(late) < len(missing):
        # The other missing voters already use up the failure tolerance, so leave out those that run but do
        # not follow the leader. After an election, such a voter may only need a moment. If it stays away and
        # writes fail, the alert about that outage pages.
        missing = {peer: absence for peer, absence in missing.items() if peer not in late}
        beyond_tolerance -= len(late)
    thresholds, by_cause = inputs.state.thresholds, causes.why_lost(inputs, missing)
    waits = sorted((_time_to_return(inputs, *each) for each in missing.items()), reverse=True)
    repeats = Absence.REPEATED in missing.values()
    return Finding(
        specific_summary=missing_sentences(inputs, by_cause),
        since=inputs.now - thresholds.join_grace if repeats else None,
        abandoned=any(inputs.state.members[peer].abandoned for peer in missing),
        extra_wait=0.0 if repeats else waits[min(beyond_tolerance, len(waits) - 1)],
        is_recovering=set(missing.values()) == {Absence.RECOVERING},
        cause=WHILE_AT_RISK.get(_common(by_cause)),
        members=tuple(missing),
        detail=causes.details(inputs, missing),
    )


def _time_to_return(inputs: CheckInput, peer: str, absence: Absence) -> float:
    """Return the seconds that a missing voter gets to return, in addition to the check's ``raise_after``."""
    thresholds = inputs.state.thresholds
    if absence is Absence.CATCHING_UP or _is_next(inputs, peer):
        return CATCH_UP_TIME
    if absence is Absence.NOT_FOLLOWING:
        waited = inputs.trends.rejoin.missed_leader_for if peer == inputs.state.node.id else 0.0
        return REJOIN_TIME if waited < thresholds.join_grace + REJOIN_TIME else 0.0
    return recovery_time(thresholds) if absence is Absence.RECOVERING else 0.0


def _is_next(inputs: CheckInput, peer: str) -> bool:
    """Return whether a voter has just stopped, soon after another voter returned, as in a rolling restart.

    The problem can still be pending from the first voter's absence. So the second voter gets
    ``CATCH_UP_TIME`` to return, in addition to the check's usual wait. Otherwise, the two short absences
    would add up to a page.
    """
    member = inputs.state.members[peer]
    away_for = member.without_contact(inputs.now)
    if member.detected.state is not State.OFFLINE or away_for >= inputs.state.thresholds.join_grace:
        return False
    others = (other for other in inputs.state.members.voters if other is not member)
    return any(other.failed_since(inputs.now - CATCH_UP_TIME) and not other.detected.down for other in others)


def _separated_voters(inputs: CheckInput, voters: set[str], quorum: int) -> Iterator[Finding]:
    """Yield a finding if some voters can't reach each other, so that the next election could fail.

    The finding names the voters at both ends of each broken link.
    """
    broken = links.broken_links(inputs.voter_input, voters) if inputs.faults.partitioned else {}
    if broken and not links.survives_any_failure(voters, broken, quorum) and not _may_be_one_way(inputs):
        # If all voters work, the broken links alone cause the risk, so the problem began when the last one
        # broke. If a voter is missing, a link may have broken long before without any risk. The problem then
        # begins now.
        since = inputs.now - min(broken.values()) if voters == inputs.voters.keys() else None
        yield Finding(
            since=since, extra_wait=_LINK_REPAIR, cause=_BROKEN_LINK, members=sorted(set().union(*broken))
        )


def _may_be_one_way(inputs: CheckInput) -> bool:
    """Return whether a broken link may still work in the other direction, which is enough for an election.

    For example, n2 can't connect to n3, and so n2's sidecar may lack the report that says whether n3 can
    connect to n2. The leader's sidecar has the reports of both. So the link counts as broken in both
    directions only if the leader's sidecar finds ``quorum_at_risk`` too.
    """
    of_leader = links.recent_reports(inputs.voter_input).get(inputs.leader.id or "")
    if of_leader is None:
        return inputs.state.has_just_woken(inputs.now)
    return (QUORUM_AT_RISK.name, "") not in (*of_leader.report.checks, *of_leader.assessment.confirming)


QUORUM_AT_RISK: Final = HealthCheck(
    name="quorum_at_risk",
    alert="RaftQuorumAtRisk",
    severity=Severity.CRITICAL,
    restart=Restart.NO_OTHER,
    raise_after=lambda thresholds: thresholds.join_grace,
    summary="",
    stated_effect=WriteEffect.ONE_MORE_STOPS,
    solved="One more failure would have stopped writes.",
    step=f"{causes.SEE_LOG} Then bring {{it}} back, or copy {{its}} data and replace {{it}}. {NO_RESTART}",
    condition=_quorum_at_risk,
    show_pending=True,
    abandoned_step="The cluster was recovered without {member}, so never start {it} with the old data. Add "
    "servers with empty data directories. Do not restart {others} until then.",
    causes=(
        *WHILE_AT_RISK.values(),
        _BROKEN_LINK,
        DEPARTED,
        RETURNED,
        *connections.OF_NETWORK,
        connections.MAY_BLOCK_ELECTION,
    ),
    meaning=CheckMeaning(caused_by_restart=True, about_voters=True, ends_start_wait=True),
)
