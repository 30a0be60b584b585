"""Recognizes a host that loses large packets, as with a wrong MTU, and names it in the findings.

Such a host still accepts connections, because those need only small packets. But its TLS handshakes hang, and
so do the reports of its sidecar. A server that does one handshake at a time then answers no other connection
either. So healthy servers look hung, and the usual advice would be to restart them.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.facts import probe_unanswered
from raft_exporter.health.checks import causes, connections, leader, members, quorum
from raft_exporter.health.checks.check import Cause, CheckInput, Finding, HealthCheck

_PAGES: Final = (quorum.QUORUM_AT_RISK, quorum.QUORUM_LOST, leader.NO_LEADER)
_ABOUT_MEMBER: Final = (
    *(leader.LEADER_STALLED, leader.LEADER_UNRESPONSIVE),
    *(members.PEER_OFFLINE, members.PEER_STALLED, members.PEER_UNREACHABLE, members.REPLICATION_STALLED),
)
SYMPTOMS: Final = {
    None,
    *(causes.FROZEN, causes.BY_SIGN[Sign.NO_NEW_CONNECTIONS], causes.NOT_FOLLOWING, causes.NO_ENTRIES),
    *(causes.MAY_LEAD, causes.RETURNING, leader.NO_ELECTION_OR_AUDIT, *leader.SYMPTOMS),
    *(connections.PORT_OF_LEADER, connections.NOT_FORWARDED, connections.LARGE_PACKETS),
}
"""The causes that lost packets can produce. Any other one stays, such as a sealed server."""


@dataclass(frozen=True)
class LostPackets:
    """The texts for the findings about a host that may be losing large packets."""

    host: str
    since: float
    """When the sidecar first suspected the host."""
    what: str
    detail: str
    step: str

    def explained(self, check: HealthCheck, finding: Finding) -> Finding:
        """Return the finding with these texts. One about a member keeps its cause, which shows its end."""
        cause = connections.LARGE_PACKETS if check in _PAGES else finding.cause
        return finding._replace(
            cause=cause,
            specific_summary=self.what,
            specific_step=self.step,
            detail=self.detail,
            diagnosis=connections.LARGE_PACKETS.name,
        )

    def can_explain(self, inputs: CheckInput, check: HealthCheck, finding: Finding) -> bool:
        """Return whether a finding only describes what lost packets would cause.

        The host itself can also seem unreachable, because the waiting probes fill the queue of its Raft port.
        """

        def is_symptom(cause: Cause | None, peers: Sequence[str]) -> bool:
            return cause in SYMPTOMS or (cause is causes.HOST_SILENT and [*peers] == [self.host])

        if check.meaning.about_voters:
            found = causes.why_lost(inputs, inputs.absent.keys() & set(finding.members))
            return bool(found) and all(is_symptom(*each) for each in found.items())
        return check in {*_PAGES, *_ABOUT_MEMBER} and is_symptom(finding.cause, [finding.peer])


def lost_packets(inputs: CheckInput, before: LostPackets | None) -> LostPackets | None:
    """Return the texts if several servers seem hung, their APIs answer, and one host's reports have stopped.

    Otherwise, the result is None. The loss of packets is not observed, so the step is a test.

    The result of the last update (``before``) stays in two cases:

    - The reports of its host still time out. A server may finish a handshake now and then, and the API of a
      new leader can hang until it does.
    - Any of those servers still seems hung. After the repair, the reports return at once, but TCP can take a
      minute to resend the packets of a stuck handshake. The host stays the same, although the reports of a
      healthy one may be the last to return.
    """
    limits = inputs.state.thresholds
    silent = [
        peer
        for peer, member in inputs.state.members.items()
        if not member.evidence.asks_main_loop and probe_unanswered(member.evidence, limits)
        if inputs.now - max(member.answered_at, member.evidence.armed_at) >= limits.suspect_after
        if member.unconnected_for(limits, inputs.now) is None
    ]
    host = _without_reports(inputs)
    if {_api_answers(inputs, peer) for peer in silent} - {None} != {True}:
        # The API of a server that has really frozen still counts as answering for ``gone_after``.
        is_settled = before and inputs.now - before.since > limits.gone_after and before.host == host
        return before if is_settled else None
    if len(silent) < 2 or host is None or (before and before.host != host):
        return before
    return described(inputs, host, silent, before.since if before else inputs.now)


def described(inputs: CheckInput, host: str, silent: Sequence[str], since: float) -> LostPackets:
    """Return the texts about a ``host``. The Raft ports of the ``silent`` members do not answer."""
    about = inputs.about(host)
    return LostPackets(
        host,
        since,
        about.text("Several servers seem hung, and {member} may be losing large packets."),
        f"The Raft ports of {inputs.state.names_of(silent)} do not answer, and the reports between "
        f"{inputs.name(host)} and the other sidecars time out.",
        about.step(
            "Test the network of {member} with large packets: from another server, run ping -M do -s 1472 to "
            "it (the MTU minus 28). If only small pings work, correct the MTU. Otherwise, run raft-exporter "
            "doctor on {member}. Do not restart the other servers."
        ),
    )


def _without_reports(inputs: CheckInput) -> str | None:
    """Return the one host that is up, but whose reports time out. None if no host or several hosts fit.

    If the reports of all other sidecars time out, that host is this one.
    """
    state, own = inputs.state, inputs.state.node.id
    others = {peer: member for peer, member in state.members.items() if peer != own and member.has_sidecar}
    stopped = [
        peer
        for peer, member in others.items()
        if member.sidecar_times_out and member.unconnected_for(state.thresholds, inputs.now) is None
    ]
    if len(stopped) == 1:
        return stopped[0]
    return own if stopped and len(stopped) == len(others) else None


def _api_answers(inputs: CheckInput, peer: str) -> bool | None:
    """Return whether a server still answers its own sidecar. None if that sidecar does not report."""
    state = inputs.state
    if peer == state.node.id:
        return state.node_up(inputs.now)
    received = state.reports.own_report(peer, state.thresholds, inputs.now)
    if received is None or peer not in received.members:
        return None
    return received.at - received.members[peer].contact_at < state.thresholds.gone_after
