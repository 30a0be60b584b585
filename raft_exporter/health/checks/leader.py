"""The checks of the leader: the cluster has none, or the leader accepts no writes. Each of them pages."""

from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Sign
from raft_exporter.health.checks import causes
from raft_exporter.health.checks.check import (
    Cause,
    CheckDelivery,
    CheckDetection,
    CheckMeaning,
    Finding,
    HealthCheck,
    Restart,
    Severity,
    Subject,
    seconds,
)
from raft_exporter.health.checks.needs import COMMITS, LEADER, MAIN_LOOPS, REQUESTS, has_status
from raft_exporter.health.inputs.signs import MEANINGS, Failure
from raft_exporter.health.inputs.templates import IF_SAFE
from raft_exporter.health.write_sentences import WriteEffect

_SEE_LOGS: Final = "Run raft-exporter doctor on each voter to see their logs."

NOT_ACTIVE: Final = Cause(
    "not_active",
    f"{_SEE_LOGS} If post-unseal setup failed, the usual cause is an audit device that can't be "
    "opened: repair its file or socket on all servers.",
    "Raft elects leaders, but no server becomes active.",
)
NO_ELECTION_OR_AUDIT: Final = Cause(
    "no_election_or_audit",
    f"{_SEE_LOGS} Failed elections indicate a network fault. If a new leader does not become active, "
    'check the audit devices. A server that logs "not part of stable configuration" has a wrong node_id or '
    "peers.json: start all other voters.",
)
AT_LOOPBACK: Final = Cause(
    "loopback_in_configuration",
    "Each new leader reaches itself at that address, and steps down. Restarts do not help. Give all voters a "
    "peers.json with the real addresses, as the runbook describes.",
    "{member} has a loopback address in the Raft configuration.",
)
RECURRING: Final = Cause(
    "recurring",
    f"{_SEE_LOGS} Then check the servers for overload, low memory and slow disks. A restart rarely helps.",
    "The leader keeps pausing or changing.",
    effect=WriteEffect.OFTEN_BLOCKED,
)
NAME_SERVER: Final = Cause(
    "name_server",
    "Repair the name server, or the network to it: the servers need it for an election. Then test it with "
    "getent hosts, and start any voter that is down.",
    "The name server is failing, and the cluster has no leader.",
)
PREVENT_ELECTIONS: Final = (
    *(cause for sign, cause in causes.BY_SIGN.items() if MEANINGS[sign].failure is not Failure.MEMBERSHIP),
    causes.NO_POD,
)
"""The observed causes that can keep the voters from electing a leader, such as an expired certificate."""
OF_STORAGE: Final = {
    Sign.NOT_JOINED: causes.EMPTIED_WITHOUT_LEADER,
    Sign.DISK_WAS_FULL: causes.with_copy_first(causes.DISK_WAS_FULL),
}


NO_LEADER: Final = HealthCheck(
    name="no_leader",
    alert="RaftNoLeader",
    severity=Severity.CRITICAL,
    restart=Restart.NO_OTHER,
    summary="The cluster has no leader.",
    solved="The cluster had no steady leader.",
    step=f"{_SEE_LOGS} If elections fail, check the network between them.",
    effect=WriteEffect.NONE_POSSIBLE,
    show_pending=True,
    detection=CheckDetection(needs=(LEADER,)),
    meaning=CheckMeaning(claims_no_majority=True),
)


LEADER_STALLED: Final = HealthCheck(
    name="leader_stalled",
    alert="RaftLeaderStalled",
    severity=Severity.CRITICAL,
    restart=Restart.FIRST,
    summary="The leader {member} is stalled.",
    solved="The leader {member} was stalled.",
    step="Run kill -9 on the server process of {member}, so that the others elect a new leader. A normal "
    "stop may hang. Then keep it stopped (systemctl stop) until its disk works.",
    subject=Subject.MEMBER,
    effect=WriteEffect.NONE_POSSIBLE,
    show_pending=True,
    detection=CheckDetection(
        needs=(MAIN_LOOPS, LEADER),
    ),
    meaning=CheckMeaning(),
)


AUDIT: Final = Cause(
    "audit",
    "Check each audit device and the data disk on {member}: a full or hung one blocks all requests, even "
    "after a restart. Then check for overload. Without a quick repair, stop the server with kill -9 "
    f"{IF_SAFE}, so that another one takes over.",
)
AFTER_YES: Final = {
    AUDIT.step: "To do that, stop the server with kill -9, so that another one takes over. Before it starts "
    "again, check each audit device and the data disk on {member}: a full or hung one blocks all requests.",
    f" {IF_SAFE}": "",
}
"""The words of a step that change if it follows "Restart n1 first", and what replaces them."""
API_DOWN: Final = Cause(
    "api_down",
    "On {member}, check for overload, a hung disk, a firewall at the API port, and too many open files. "
    f"Without a quick repair, restart the server {IF_SAFE}. A hung one needs kill -9.",
    "The API of the leader {member} is not responding.",
    restart_helps=False,
)
NO_COMMITS: Final = Cause(
    "no_commits",
    "Check the followers' disks with df and iostat -x 1, then {member} for a slow disk or overload. A commit "
    "needs most voters to store the entry.",
    "The leader {member} can't commit entries.",
    # The leader need not restart first, because the followers can be the cause.
    restart_helps=False,
)
PROBES_FAIL: Final = Cause(
    "probes_fail",
    "Run raft-exporter doctor on {member} and on a follower: it shows the error of the write probe, and the "
    "server log. Do not restart a server without knowing the cause.",
    "The write probes fail, although {member} is the leader.",
    effect=WriteEffect.BLOCKED,
    restart_helps=False,  # the real cause is unknown, so a restart of the leader may be wrong
)
TOO_SLOW: Final = Cause(
    "too_slow",
    "Run raft-exporter doctor on {member} and on a follower: it shows overload, a slow disk, and limits on "
    "CPU and memory. Do not restart a server without knowing the cause.",
    "The leader is {member}.",
    effect=WriteEffect.TOO_SLOW,
    restart_helps=False,
)
OF_PROBES: Final = (PROBES_FAIL, TOO_SLOW)
"""The causes of ``leader_unresponsive`` that only the write probes show."""
SYMPTOMS: Final = (AUDIT, API_DOWN, NO_COMMITS, *OF_PROBES)
"""The causes of ``leader_unresponsive`` that say how the leader fails, and only guess why."""
REFUSES_CLIENTS: Final[dict[Sign | None, Cause]] = {
    sign: replace(cause, restart_helps=False)  # existing connections still carry writes
    for sign, cause in (causes.BY_SIGN | causes.OF_API_CERTIFICATE).items()
    if MEANINGS[sign].refuses_clients
}
MOST_EXPIRED: Final = Cause(
    "most_expired",
    "Renew the certificates of all servers, and reload each server with SIGHUP. If the files are already "
    "new, the reload is enough. Restart no server before that.",
    "Most servers have an expired certificate.",
    effect=WriteEffect.BLOCKED,
    restart_helps=False,
)


LEADER_UNRESPONSIVE: Final = HealthCheck(
    name="leader_unresponsive",
    alert="RaftLeaderUnresponsive",
    severity=Severity.CRITICAL,
    restart=Restart.FIRST,
    summary="The leader {member} is not serving requests.",
    solved="The leader {member} was not serving requests.",
    step=f"{causes.SEE_LOG} As a last resort, restart the server {IF_SAFE}.",
    subject=Subject.MEMBER,
    effect=WriteEffect.MAY_BE_BLOCKED,
    show_pending=True,
    detection=CheckDetection(
        of_leader=True,
        needs=(REQUESTS,),
    ),
    meaning=CheckMeaning(caused_by_restart=True),
)


APPLY_STALLED: Final = HealthCheck(
    name="apply_stalled",
    alert="RaftApplyStalled",
    severity=Severity.CRITICAL,
    restart=Restart.FIRST,
    summary="The leader {member} is not applying entries.",
    solved="The leader {member} was not applying entries.",
    step=f"{causes.SEE_LOG} Then restart it {IF_SAFE}, so that another member takes over.",
    subject=Subject.MEMBER,
    effect=WriteEffect.HANG,
    detection=CheckDetection(
        of_leader=True,
        needs=(COMMITS,),
    ),
)


LEADER_DEPOSED: Final = HealthCheck(
    name="leader_deposed",
    alert="RaftLeaderDeposed",
    severity=Severity.CRITICAL,
    restart=Restart.NOT_COUNTED,
    raise_after=seconds(20),
    summary="{member} wrongly claims to be active.",
    stated_effect=WriteEffect.ONE_SERVER_FAILS,
    solved="{member} wrongly claimed to be active.",
    step=f"Send clients to the other servers. Then restart {{member}} {IF_SAFE}.",
    condition=lambda inputs: [Finding()] if inputs.status and inputs.status.still_active else [],
    subject=Subject.NODE,
    detection=CheckDetection(can_tell=has_status, warm_up=35.0),
    delivery=CheckDelivery(omits_writes_sentence=True),
)
