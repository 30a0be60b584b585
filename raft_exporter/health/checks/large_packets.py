"""Recognizes a host that loses large packets, as with a wrong MTU, and names it in the findings.

Such a host still accepts connections, because those need only small packets. But its TLS handshakes hang, and
so do the reports of its sidecar. A server that does one handshake at a time then answers no other connection
either. So healthy servers look hung, and the usual advice would be to restart them.
"""

from collections.abc import Sequence
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.facts import probe_unanswered
from raft_exporter.health.checks import causes, connections, leader
from raft_exporter.health.checks.check import CheckInput, Finding

SYMPTOMS: Final = {
    None,
    *(causes.FROZEN, causes.BY_SIGN[Sign.NO_NEW_CONNECTIONS], causes.NOT_FOLLOWING, causes.NO_ENTRIES),
    *(causes.MAY_LEAD, causes.RETURNING, leader.NO_ELECTION_OR_AUDIT, *leader.SYMPTOMS),
    *(connections.PORT_OF_LEADER, connections.NOT_FORWARDED, connections.LARGE_PACKETS),
}
"""The causes that lost packets can produce. Any other one stays, such as a sealed server."""


def losing_packets(inputs: CheckInput) -> str | None:
    """Return the one host whose reports have stopped, if several servers seem hung, and their APIs answer."""
    limits = inputs.state.thresholds
    silent = [
        peer
        for peer, member in inputs.state.members.items()
        if not member.evidence.asks_main_loop and probe_unanswered(member.evidence, limits)
        if inputs.now - max(member.answered_at, member.evidence.armed_at) >= limits.suspect_after
        if member.unconnected_for(limits, inputs.now) is None
    ]
    apis_answer = {_api_answers(inputs, peer) for peer in silent} - {None} == {True}
    return _without_reports(inputs) if apis_answer and len(silent) > 1 else None


def described(inputs: CheckInput, host: str, silent: Sequence[str]) -> Finding:
    """Return the texts about a ``host``. The loss of packets is not observed, so the step is a test."""
    about = inputs.about(host)
    return Finding(
        cause=connections.LARGE_PACKETS,
        specific_summary=about.text("Several servers seem hung, and {member} may be losing large packets."),
        detail=f"The Raft ports of {inputs.state.names_of(silent)} do not answer, and the reports between "
        f"{inputs.name(host)} and the other sidecars time out.",
        specific_step=about.step(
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
