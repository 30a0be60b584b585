"""The check ``writes_unknown``: no sidecar can tell whether writes work, so a person must find out.

Either no sidecar can see a leader, or nothing shows that the leader commits, or a failing write probe may not
speak for the cluster.
"""

from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Sign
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
)
from raft_exporter.health.checks.node import (
    OF_LOGIN,
    REFUSED_BY_ALL,
    WHETHER_RESTORED,
    all_refuse_token,
)
from raft_exporter.health.write_sentences import WriteEffect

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


WRITES_UNKNOWN: Final = HealthCheck(
    name="writes_unknown",
    alert="RaftWritesUnknown",
    severity=Severity.CRITICAL,
    restart=Restart.NO_OTHER,
    summary="No sidecar can see a leader.",
    stated_effect=WriteEffect.MAY_BE_BLOCKED,
    solved="This sidecar could not tell whether writes work.",
    step="Try a write. Then run raft-exporter doctor on {member}: it shows what the sidecar lacks, and the "
    "server log.",
    causes=(
        causes.EMPTIED_WITHOUT_LEADER,
        *(ALL_SEALED, _TOKEN_REFUSED, _CERTIFICATE_EXPIRED, _UNTRUSTED, OWN_PROBE_FAILS),
        *(_REFUSED_BY_ALL, NO_COMMIT_SEEN, LEADER_UNWATCHED, *_OF_LOGIN.values()),
    ),
    meaning=CheckMeaning(doubts_writes=True),
    delivery=CheckDelivery(omits_writes_sentence=True),
)
