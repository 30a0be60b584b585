"""The checks of the quorum: it is lost, one more failure would lose it, or there are two clusters.

Each of them pages. The first two take the cause of each missing voter from ``causes.py``.
"""

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.identity import Stranger
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks import causes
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
    seconds,
)
from raft_exporter.health.checks.needs import has_status
from raft_exporter.health.write_sentences import WriteEffect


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
    causes.FULL_DISK: "Free up disk space on {member}.",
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


QUORUM_LOST: Final = HealthCheck(
    name="quorum_lost",
    alert="RaftQuorumLost",
    severity=Severity.CRITICAL,
    restart=Restart.NO_OTHER,
    summary="The quorum is lost.",
    solved="The quorum was lost.",
    step="Start the voters that are down. {unseal_too} Then run raft-exporter doctor on {member} to see the "
    f"log, and check the network. {LAST_RESORT}",
    effect=WriteEffect.NONE_POSSIBLE,
    show_pending=True,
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
    detection=CheckDetection(can_tell=has_status, warm_up=20.0),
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


QUORUM_AT_RISK: Final = HealthCheck(
    name="quorum_at_risk",
    alert="RaftQuorumAtRisk",
    severity=Severity.CRITICAL,
    restart=Restart.NO_OTHER,
    summary="",
    stated_effect=WriteEffect.ONE_MORE_STOPS,
    solved="One more failure would have stopped writes.",
    step=f"{causes.SEE_LOG} Then bring {{it}} back, or copy {{its}} data and replace {{it}}. {NO_RESTART}",
    show_pending=True,
    abandoned_step="The cluster was recovered without {member}, so never start {it} with the old data. Add "
    "servers with empty data directories. Do not restart {others} until then.",
    meaning=CheckMeaning(
        caused_by_restart=True,
        about_voters=True,
    ),
)
