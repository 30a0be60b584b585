"""The check ``writes_unknown``: no sidecar can tell whether writes work, so a person must find out.

Either no sidecar can see a leader, or nothing shows that the leader commits, or a failing write probe may not
speak for the cluster.
"""

from collections.abc import Iterator
from itertools import chain, islice
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.states import DOWN
from raft_exporter.health.checks import causes
from raft_exporter.health.checks.check import (
    Cause,
    CheckDelivery,
    CheckInput,
    CheckMeaning,
    Finding,
    HealthCheck,
    Restart,
    Severity,
    seconds,
)
from raft_exporter.health.checks.leader import (
    LEADER_UNRESPONSIVE,
    MOST_EXPIRED,
    is_no_failover,
    most_expired,
    with_sign,
)
from raft_exporter.health.checks.node import (
    OF_LOGIN,
    REFUSED_BY_ALL,
    WHETHER_RESTORED,
    all_refuse_token,
    servers_reject_certificates,
)
from raft_exporter.health.history.unproven_writes import OVERDUE_AFTER
from raft_exporter.health.inputs.signs import Failure
from raft_exporter.health.write_sentences import WriteEffect

_NEW_SIDECAR: Final = 35.0
"""Seconds until ``writes_unknown`` fires at a sidecar that does not know the members of its cluster yet."""
_NEEDS_KEYS: Final = 2.0
"""Seconds until ``writes_unknown`` fires at a new sidecar whose server is waiting for the unseal keys.

The delay is short, although this may be the only sealed server. In that case, another sidecar sees a leader.
The Prometheus rule then believes that sidecar, and does not page.
"""


ALL_SEALED: Final = Cause(
    "sealed",
    "{unseal} Do the same for each other server that is sealed. Then run raft-exporter doctor on {member} "
    f"to see why. {causes.KEEP_DATA}",
    "{member} is sealed, and all other servers may be sealed too.",
)
_TOKEN_REFUSED: Final = Cause(
    "token_refused",
    "Try a write. Then renew node.api.token_file on all hosts (raft-exporter setup --replace token), or "
    "fix node.api.login.",
    "The sidecar's token is rejected, so it can't check them.",
)
_REFUSED_BY_ALL: Final = Cause(
    REFUSED_BY_ALL.name,
    f"Try a write. Next, check {WHETHER_RESTORED}",
    "All servers reject the sidecars' token, so no sidecar can check them.",
)
_OF_LOGIN: Final = {
    failure: replace(cause, step=f"Try a write. Then {cause.step[0].lower()}{cause.step[1:]}")
    for failure, cause in OF_LOGIN.items()
}
_CERTIFICATE_EXPIRED: Final = Cause(
    "sidecar_certificate_expired",
    "Try a write. Then renew that certificate on all hosts (raft-exporter setup --replace tls).",
    "The sidecar's certificate has expired, so no sidecar can see a leader.",
)
_UNTRUSTED: Final = Cause(
    "untrusted",
    "Try a write. If it fails, give the servers certificates from the previous CA, and reload them. "
    "Otherwise, add the new CA to node.api.tls.ca_file on all hosts.",
    "The sidecar does not trust the server's certificate, so no sidecar can see a leader.",
)
_REJECTED_CERTIFICATES: Final = causes.of_failure(Failure.UNTRUSTED_CERTIFICATE)
OWN_PROBE_FAILS: Final = Cause(
    "own_probe_fails",
    "Try a write through another server. Then run raft-exporter doctor on {member}: it shows the error of "
    "the write probe. Read the leader's log, and check its disk. Do not restart a server without knowing "
    "the cause.",
    "The sidecar's write probe fails, and no other sidecar sees writes work.",
)
NO_COMMIT_SEEN: Final = Cause(
    "no_commit_seen",
    "Try a write. If it fails, run raft-exporter doctor on each server, and check the leader's disk. "
    "Otherwise, run that command on {member}: it shows what the sidecar lacks. Do not restart a server "
    "without knowing the cause.",
    "The sidecars can't check them, and no commit was seen for a minute.",
)
LEADER_UNWATCHED: Final = Cause(
    "leader_unwatched",
    "Try a write. If it fails, check the disks of {member} with df and iostat -x 1. Then start the sidecar "
    "there, and run raft-exporter doctor. Do not restart a server without knowing the cause.",
    "The leader's sidecar is silent, and no commit was seen for a minute.",
)
SEE_LEADER: Final = (
    LEADER_UNWATCHED,
    _TOKEN_REFUSED,
    _REFUSED_BY_ALL,
    OWN_PROBE_FAILS,
    NO_COMMIT_SEEN,
    *_OF_LOGIN.values(),
)
"""The causes that can occur while the sidecar sees a leader."""


def _writes_unknown(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if this sidecar has a reason to doubt writes, and no other check explains it."""
    doubts = _with_rejected_token(inputs) if inputs.sidecar.refused_token else _with_usual_access(inputs)
    return islice(chain(_expired_without_leader(inputs), _own_probe_fails(inputs), doubts), 1)


def _expired_without_leader(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if most servers present an expired certificate, and no sidecar can ask who leads.

    With a known leader, ``leader_unresponsive`` pages for that, after the same wait.
    """
    since = inputs.trends.expired.since
    if since is not None and not (inputs.voter_input.any_leader or inputs.outage_is_named):
        wait = LEADER_UNRESPONSIVE.raise_after(inputs.state.thresholds)
        yield most_expired(inputs)._replace(raise_after=wait)


def _with_usual_access(inputs: CheckInput) -> Iterator[Finding]:
    """Yield the reasons to doubt writes for a sidecar whose token is not rejected.

    If the record of writes had proof before, it has lost a source, and the cause does not matter. For
    example, the leader's sidecar dies, and then its disk hangs.
    """
    yield from _sees_no_leader(inputs)
    if inputs.writes.unproven.was_proven and _sees_no_commit(inputs):
        finding, leader = _since_last_commit(inputs, Finding(cause=NO_COMMIT_SEEN)), inputs.leader.id or ""
        is_unwatched = leader and inputs.writes.latest.inference.is_blind
        yield finding._replace(cause=LEADER_UNWATCHED, members=(leader,)) if is_unwatched else finding


def _with_rejected_token(inputs: CheckInput) -> Iterator[Finding]:
    """Yield the reasons to doubt writes for a sidecar whose token is rejected.

    While commits are seen, the cluster works, and the ticket about the token is enough. After a minute
    without one, the problem fires at once: a further wait would overrule the other sidecars meanwhile.
    """
    inference, is_overdue = inputs.writes.latest.inference, inputs.writes.unproven.is_overdue
    if inputs.now - inference.committed_at >= OVERDUE_AFTER:
        for finding in _sees_no_leader(inputs):
            yield finding._replace(raise_after=0.0) if is_overdue else finding
    if inference.is_blind and _sees_no_commit(inputs):
        yield _since_last_commit(inputs, why_blind(inputs))


def _own_probe_fails(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if this sidecar's write probe keeps failing, and too few others report to judge that.

    For example, the only sidecar watches a follower, and the leader's disk hangs. The Prometheus rule pages,
    unless it scrapes another sidecar that sees a working cluster.
    """
    own, since = inputs.sidecar.write_probe, inputs.writes.probes.suspected_since
    if inputs.outage_is_named:
        return
    if own and own.has_failed and own.is_received and is_no_failover(inputs, since):
        yield Finding(
            since=since, raise_after=0.0, cause=OWN_PROBE_FAILS, members=(inputs.state.node.id or "",)
        )


def _sees_no_commit(inputs: CheckInput) -> bool:
    """Return whether the record of writes has said "unknown" for a minute, without any commit.

    That matters only if the sidecar has lost a source, because an idle cluster then looks like one whose
    leader hangs. The problem does not begin while another check names the outage. Once it has paged, a single
    commit does not end it.
    """
    unproven = inputs.writes.unproven
    if inputs.doubts_writes:
        return unproven.was_overdue
    return unproven.is_overdue and not inputs.outage_is_named


def _since_last_commit(inputs: CheckInput, finding: Finding) -> Finding:
    """Return the finding as one about this node that has lasted for a minute, and fires at once."""
    return finding._replace(
        since=inputs.now - OVERDUE_AFTER, raise_after=0.0, members=(inputs.state.node.id or "",)
    )


def _sees_no_leader(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if no sidecar names a leader, and no other check explains why.

    For example, all servers are sealed, or they all reject the sidecars' token.
    """
    state, reports = inputs.state, inputs.state.reports.credible(inputs.state.thresholds, inputs.now).values()
    if inputs.leader.exists or any(received.leader for received in reports) or _sees_enough(inputs):
        return
    finding = _rejected_by_servers(inputs) or why_blind(inputs)._replace(members=(state.node.id or "",))
    needs_keys = finding.cause is ALL_SEALED and inputs.sidecar.auto_unseal is False
    wait = _NEEDS_KEYS if needs_keys else _NEW_SIDECAR
    yield finding._replace(raise_after=None if state.knows_members else wait)


def _rejected_by_servers(inputs: CheckInput) -> Finding | None:
    """Return a finding if the servers seem to reject each other's certificates. Otherwise, None."""
    finding = with_sign(inputs) if servers_reject_certificates(inputs) else None
    return finding if finding and finding.cause in _REJECTED_CERTIFICATES else None


def why_blind(inputs: CheckInput) -> Finding:
    """Return a finding with the reason why this sidecar can't see a leader through its node's API."""
    sidecar = inputs.sidecar
    if sidecar.node_failure == "sealed":
        return Finding(cause=ALL_SEALED)
    if sidecar.has_not_joined or inputs.voter_input.emptied:
        return Finding(cause=causes.EMPTIED_WITHOUT_LEADER)
    if expired := sidecar.expired_api_file:
        return Finding(cause=_CERTIFICATE_EXPIRED, detail=expired.when(sidecar.unix_time))
    if sidecar.api_sign is Sign.OTHER_CA:
        return Finding(cause=_UNTRUSTED)
    if sidecar.refused_token:
        cause = _REFUSED_BY_ALL if all_refuse_token(inputs) else _TOKEN_REFUSED
        return Finding(cause=_OF_LOGIN.get(sidecar.login_failure, cause), detail=sidecar.refused_token)
    return Finding(detail=f"The server's API fails: {sidecar.node_error}." if sidecar.node_error else "")


def _sees_enough(inputs: CheckInput) -> bool:
    """Return whether the page ``writes_unknown`` can be left out, although no sidecar names a leader.

    That is so in two cases:

    - Another check, such as ``quorum_lost``, already reports the outage.
    - A quorum of voters works, and the sidecar's data sources never show who leads. An example is a sidecar
      that has only the probes.
    """
    quorum, own = inputs.quorum, inputs.state.own
    if quorum is None:
        return False
    if inputs.outage_is_named or inputs.leader.exists is False:
        return inputs.outage_is_named
    has_lost_api = inputs.state.is_api_down and not (own and own.detected.state in DOWN)
    return not has_lost_api and sum(voter.takes_part for voter in inputs.voters.values()) >= quorum.quorum


WRITES_UNKNOWN: Final = HealthCheck(
    name="writes_unknown",
    alert="RaftWritesUnknown",
    severity=Severity.CRITICAL,
    restart=Restart.NO_OTHER,
    raise_after=seconds(60),
    summary="No sidecar can see a leader.",
    stated_effect=WriteEffect.MAY_BE_BLOCKED,
    solved="This sidecar could not tell whether writes work.",
    step="Try a write. Then run raft-exporter doctor on {member}: it shows what the sidecar lacks, and the "
    "server log.",
    condition=_writes_unknown,
    causes=(
        causes.EMPTIED_WITHOUT_LEADER,
        *(ALL_SEALED, _TOKEN_REFUSED, _CERTIFICATE_EXPIRED, _UNTRUSTED, OWN_PROBE_FAILS, MOST_EXPIRED),
        *(_REFUSED_BY_ALL, NO_COMMIT_SEEN, LEADER_UNWATCHED, *_REJECTED_CERTIFICATES, *_OF_LOGIN.values()),
    ),
    meaning=CheckMeaning(doubts_writes=True),
    delivery=CheckDelivery(omits_writes_sentence=True),
)
