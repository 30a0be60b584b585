"""Puts the diagnosis of failed links into the findings that those links cause.

Each check sees only a symptom, such as a voter that does not follow the leader, and charges it to the target
of the link. This module replaces the texts of such a finding, so that all of them name the same hosts, the
direction and the port (``voters/link_diagnosis.py``). It never removes or delays a page. It adds one: for a
voter that can't open connections, if the next election can depend on that voter.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from itertools import chain
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.health.checks import causes, connections, large_packets, leader, quorum
from raft_exporter.health.checks.check import Cause, CheckInput, Finding, HealthCheck
from raft_exporter.health.checks.link_texts import what_fails, where_to_look
from raft_exporter.health.checks.members import PEER_OFFLINE, PEER_UNREACHABLE
from raft_exporter.health.voters.link_diagnosis import LinkDiagnosis
from raft_exporter.health.voters.standing import REJOIN_TIME, Absence

_SYMPTOMS: Final = {
    cause.name
    for cause in (
        *(causes.FIREWALL, causes.HOST_SILENT, causes.FROZEN, causes.MAY_LEAD, causes.NOT_FOLLOWING),
        *(causes.NO_ENTRIES, causes.BEHIND, causes.RETURNING, leader.NO_ELECTION_OR_AUDIT),
        *(*connections.SYMPTOMS, connections.VOTERS_UNREACHABLE),
    )
}
"""The names of the causes that a failed link can produce. Any other one stays, such as a DNS failure."""
OF_TICKETS: Final = (connections.ONE_WAY, connections.CANT_CONNECT, causes.FIREWALL)
"""The causes that a ticket about failed links can have."""
_ABOUT_QUORUM: Final = (quorum.QUORUM_AT_RISK, quorum.QUORUM_LOST)
_UNREACHABLE_STEP: Final = (
    "Check network and power of {member}. The other voters are enough for an election. If writes still fail "
    "after a minute, run raft-exporter doctor on them to see their logs."
)
_ELSEWHERE: Final = "Until then, send clients to the other servers."
NO_RESTART_UNTIL_FIXED: Final = "Do not restart any voter until that is fixed."
SEND_DIRECTLY: Final = "Until then, send clients directly to the leader."


def _is_symptom(cause: Cause | None) -> bool:
    return cause is None or cause.name in _SYMPTOMS


def _naming(finding: Finding, voter: str) -> Finding:
    """Return a ``quorum_at_risk`` that also names a ``voter`` that can't open connections."""
    if voter in finding.members:
        return finding
    return finding._replace(cause=connections.BLOCKED, members=(*finding.members, voter), extra_wait=0.0)


@dataclass(frozen=True)
class FailedLinks:
    """Explains the findings of one update with the ``diagnosis``.

    ``is_known`` is whether the ticket that this node can't connect already fires. It then keeps all failed
    links from this node. Otherwise, the last link to recover would open a ticket about its target.
    ``paged`` are the voters that ``quorum_at_risk`` already names.
    """

    inputs: CheckInput
    diagnosis: LinkDiagnosis
    is_known: bool = False
    paged: Collection[str] = ()
    lost_packets: large_packets.LostPackets | None = None

    def explained(self, check: HealthCheck, findings: Sequence[Finding]) -> Iterator[Finding]:
        """Yield the findings of a check, with the texts of the diagnosis wherever it explains them."""
        if check is PEER_UNREACHABLE:
            findings = self._charged_to_source(findings)
        if check is quorum.QUORUM_AT_RISK:
            findings = self._with_blocked_election(findings)
        return (self.with_texts(check, finding) for finding in findings)

    def with_texts(self, check: HealthCheck, finding: Finding) -> Finding:
        """Return one finding with the texts of the network fault that explains it, or else unchanged."""
        if self.lost_packets and self.lost_packets.can_explain(self.inputs, check, finding):
            return self.lost_packets.explained(check, finding)
        if self.diagnosis.failed or finding.cause is connections.BLOCKED:
            finding = self._explained(check, finding)
        if check is leader.NO_LEADER and _is_symptom(finding.cause):
            return self._with_unreachable_voters(finding)
        return finding

    def _with_blocked_election(self, findings: Sequence[Finding]) -> Sequence[Finding]:
        """Return the findings of ``quorum_at_risk``, with the voter that can't open connections, if any."""
        own = self.inputs.state.node.id or ""
        if self.is_known and own in self.paged and any(each.is_recovering for each in findings):
            # This node connects again, so the healthy voters seem to recover. The page is not about them.
            return [Finding(cause=connections.MAY_BLOCK_ELECTION, members=(own,))]
        if (voter := self._blocks_election()) is None:
            return findings
        named = [_naming(each, voter) for each in findings]
        return named or [Finding(cause=connections.MAY_BLOCK_ELECTION, members=(voter,))]

    def _blocks_election(self) -> str | None:
        """Return the voter that works, but can't open connections, in a cluster that tolerates one failure.

        A voter that the page already names stays in it while another voter is down, although one failed link
        would not show which end is at fault. Otherwise, the page would end just when the risk is highest.
        """
        size, found = self.inputs.quorum, self.diagnosis
        if not found.failed or size is None or size.lost or size.voters != size.quorum + 1:
            return None
        named = {*found.outgoing, *filter(found.connects_to_none, self.paged)}
        voters = named & quorum.remaining_voters(self.inputs)
        return voters.pop() if len(voters) == 1 else None

    def _with_unreachable_voters(self, finding: Finding) -> Finding:
        """Return a finding about a missing leader that names the voters whose hosts do not answer, if any."""
        found = causes.why_lost(self.inputs, self.inputs.absent)
        if causes.HOST_SILENT not in found:
            return finding
        step = self.inputs.about(*found[causes.HOST_SILENT]).step(_UNREACHABLE_STEP)
        return finding._replace(
            cause=connections.VOTERS_UNREACHABLE,
            specific_summary=quorum.missing_sentences(self.inputs, found),
            specific_step=step,
        )

    def _charged_to_source(self, findings: Sequence[Finding]) -> Sequence[Finding]:
        """Return one finding about this node in place of those about the others, if it can't connect."""
        state, own = self.inputs.state, self.inputs.state.node.id or ""
        moved = [
            each
            for each in (findings if self.is_known or own in self.diagnosis.outgoing else ())
            if each.peer != own and _is_symptom(each.cause)
            if state.members[each.peer].unconnected_for(state.thresholds, self.inputs.now) is not None
        ]
        if not moved:
            return findings
        finding = Finding(
            peer=own,
            since=min((each.since for each in moved if each.since is not None), default=None),
            extra_wait=min(each.extra_wait for each in moved),
            cause=connections.CANT_CONNECT,
        )
        return [*(each for each in findings if each not in moved), finding]

    def _explained(self, check: HealthCheck, finding: Finding) -> Finding:
        if check in {PEER_UNREACHABLE, PEER_OFFLINE}:
            return self._ticket(finding)
        if finding.cause is connections.MAY_BLOCK_ELECTION:
            return self._may_block_election(finding)
        if check in _ABOUT_QUORUM:
            return self._about_voters(check, finding)
        is_of_links = _is_symptom(finding.cause) and self._separates_voters()
        if check is leader.NO_LEADER and (is_of_links or finding.cause is connections.BLOCKED):
            page = self._page(finding, self.inputs.absent, is_outage=True)
            return page._replace(cause=connections.BLOCKED)
        if check is leader.LEADER_UNRESPONSIVE and self._stops_forwarding(finding):
            missing = self.inputs.absent.keys() - {finding.peer}
            return self._page(finding, missing, is_outage=True, last=SEND_DIRECTLY)
        return finding

    def _ticket(self, finding: Finding) -> Finding:
        """Return a finding about one member, with the diagnosis if that explains it."""
        if not (finding.cause is connections.CANT_CONNECT or self._is_cut_off(finding.peer, finding.cause)):
            return finding
        what, step = self.ticket_texts()
        cause = finding.cause if finding.cause in OF_TICKETS else connections.ONE_WAY
        wait = max(finding.extra_wait, REJOIN_TIME if self._is_page_ahead(finding.peer) else 0.0)
        return finding._replace(
            cause=cause, specific_summary=what, specific_step=step, detail="", extra_wait=wait
        )

    def _is_page_ahead(self, peer: str) -> bool:
        """Return whether ``quorum_at_risk`` gives a voter ``REJOIN_TIME`` to follow again, and then pages.

        The ticket about that voter must wait too, or it would be sent some seconds before the page.
        """
        size, remaining = self.inputs.quorum, quorum.remaining_voters(self.inputs)
        is_at_risk = size is not None and len(remaining) <= size.quorum < size.voters
        return is_at_risk and self.inputs.absent.get(peer) is Absence.NOT_FOLLOWING

    def ticket_texts(self) -> tuple[str, str]:
        """Return the title and the step of a ticket. They also say whose requests can't reach the leader."""
        if requests := self._failing_requests():
            return f"{self._what} {requests}", f"{self._step} {_ELSEWHERE}"
        return self._what, self._step

    def _failing_requests(self) -> str:
        """Return a sentence about the servers that can't connect to the leader. Empty if all can."""
        sources = {link.source for link in self.diagnosis.failed if link.target == self._leader}
        is_observed = all((peer, Sign.REQUESTS_FAIL) in self.inputs.signs for peer in sources)
        names = self.inputs.state.names_of(sources)
        return f"Requests through {names} {'' if is_observed else 'may '}fail." if sources else ""

    def _may_block_election(self, finding: Finding) -> Finding:
        """Return the page about a voter that can't open connections, with the diagnosis."""
        requests = self._failing_requests()
        spare_others = self.inputs.about(*finding.members).text(
            "Do not restart {others} until that is fixed."
        )
        steps = (self._step, spare_others, requests and "Meanwhile, send clients to the other servers.")
        return finding._replace(
            specific_summary=self._what, specific_step=" ".join(filter(None, steps)), detail=requests
        )

    def _about_voters(self, check: HealthCheck, finding: Finding) -> Finding:
        """Return a finding about the quorum, with the diagnosis if that explains any of its voters."""
        missing = self.inputs.absent.keys() & set(finding.members)
        if finding.cause and finding.cause.name == quorum.UNNAMED_LINK.name:
            if not self.diagnosis.hosts:
                return finding  # it already names the links
        elif finding.cause is not connections.BLOCKED and not self._explains_any(missing):
            return finding
        last = causes.KEEP_DATA if check.affects_writes else NO_RESTART_UNTIL_FIXED
        page = self._page(finding, missing, is_outage=check.affects_writes, last=last)
        return page._replace(cause=connections.BLOCKED)

    def _explains_any(self, missing: Collection[str]) -> bool:
        return self._others(missing) != causes.why_lost(self.inputs, missing)

    def _page(
        self, finding: Finding, missing: Collection[str], *, is_outage: bool, last: str = ""
    ) -> Finding:
        """Return a finding with the diagnosis, and with the ``missing`` voters that have another cause."""
        inputs, others = self.inputs, self._others(missing)
        repairs = [
            inputs.about(*peers).step(quorum.SHORT_STEPS.get(cause, causes.SEE_LOG))
            for cause, peers in others.items()
        ]
        steps = [self._step, *repairs]
        down = set(chain(*others.values())) - self.diagnosis.running
        if is_outage and self._would_end_outage(down):
            steps = [
                inputs.about(*down).text("Writes resume when {member} {is} back."),
                *repairs,
                self._step,
            ]
        return finding._replace(
            specific_summary=f"{quorum.missing_sentences(inputs, others)} {self._what}".strip(),
            specific_step=" ".join([*steps, last]).strip(),
        )

    @property
    def _leader(self) -> str | None:
        return self.inputs.voter_input.any_leader

    def _others(self, missing: Collection[str]) -> dict[Cause | None, list[str]]:
        """Return the ``missing`` voters that the diagnosis does not explain, by cause."""
        return {
            cause: others
            for cause, peers in causes.why_lost(self.inputs, missing).items()
            if (others := [peer for peer in peers if not self._is_cut_off(peer, cause)])
        }

    def _is_cut_off(self, peer: str, cause: Cause | None) -> bool:
        """Return whether a failed link explains why a member seems to fail, with this ``cause``.

        While there is a leader, only the links from it and from this node do. If the member does not follow,
        its link to the leader does too. The sidecar of such a member may get no report from the leader's, and
        so know only that direction.
        """
        leaders = {self._leader, *(each.leader for each in self.inputs.voter_input.credible.values())}
        if cause is causes.NOT_FOLLOWING and any((peer, each) in self.diagnosis.failed for each in leaders):
            return True
        sources = {link.source for link in self.diagnosis.failed if link.target == peer}
        relevant = sources & {self._leader, self.inputs.state.node.id} if self._leader else sources
        return bool(relevant) and _is_symptom(cause)

    def _separates_voters(self) -> bool:
        """Return whether any link between two voters fails.

        Even one direction can delay an election for minutes. Without pre-vote, the voter that can't connect
        keeps raising its term, and votes for itself in each one.
        """
        return any(self.inputs.voters.keys() >= set(link) for link in self.diagnosis.failed)

    def _stops_forwarding(self, finding: Finding) -> bool:
        """Return whether failed links keep requests from the leader, and say more than the cause does."""
        sources = {link.source for link in self.diagnosis.failed if link.target == finding.peer}
        if finding.cause is leader.PROBES_FAIL:
            return 2 * len(sources) >= len(self.inputs.voters)
        is_forwarding = finding.cause in {connections.PORT_OF_LEADER, connections.NOT_FORWARDED}
        return bool(sources) and is_forwarding and self.diagnosis.suspects != {finding.peer}

    def _would_end_outage(self, down: Collection[str]) -> bool:
        """Return whether the voters that are ``down`` would complete a quorum without any suspect host."""
        size, suspects = self.inputs.quorum, self.diagnosis.suspects
        sound = (self.diagnosis.running & self.inputs.voters.keys()) - suspects
        is_enough = size is not None and len(sound) < size.quorum <= len(sound) + len(down)
        return is_enough and self._leader not in suspects

    @property
    def _what(self) -> str:
        return what_fails(self.inputs, self.diagnosis) or connections.BLOCKED.summary

    @property
    def _step(self) -> str:
        return (
            where_to_look(self.inputs, self.diagnosis) if self.diagnosis.failed else connections.BLOCKED.step
        )
