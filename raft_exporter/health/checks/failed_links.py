"""Puts the diagnosis of failed links into the findings that those links cause.

Each check sees only a symptom, such as a voter that does not follow the leader, and charges it to the target
of the link. This module replaces the texts of such a finding, so that all of them name the same hosts, the
direction and the port (``voters/link_diagnosis.py``). It does not change whether or when a page fires.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from itertools import chain
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.names import listed
from raft_exporter.health.checks import causes, connections, leader, quorum
from raft_exporter.health.checks.check import Cause, CheckInput, Finding, HealthCheck
from raft_exporter.health.checks.members import PEER_OFFLINE, PEER_UNREACHABLE
from raft_exporter.health.voters.link_diagnosis import LinkDiagnosis

_SYMPTOMS: Final = {
    cause.name
    for cause in (
        *(causes.FIREWALL, causes.HOST_SILENT, causes.FROZEN, causes.MAY_LEAD, causes.NOT_FOLLOWING),
        *(causes.NO_ENTRIES, causes.BEHIND, causes.RETURNING, leader.NO_ELECTION_OR_AUDIT),
        *connections.SYMPTOMS,
    )
}
"""The names of the causes that a failed link can produce. Any other one stays, such as a DNS failure."""
OF_TICKETS: Final = (connections.ONE_WAY, connections.CANT_CONNECT, causes.FIREWALL)
"""The causes that a ticket about failed links can have."""
_NO_RESTART: Final = "Do not restart any voter until that is fixed."
_DIRECTLY: Final = "Until then, send clients directly to the leader."


def _is_symptom(cause: Cause | None) -> bool:
    return cause is None or cause.name in _SYMPTOMS


@dataclass(frozen=True)
class FailedLinks:
    """Explains the findings of one update with the ``diagnosis``.

    ``is_known`` is whether the ticket that this node can't connect already fires. It then keeps all failed
    links from this node. Otherwise, the last link to recover would open a ticket about its target.
    """

    inputs: CheckInput
    diagnosis: LinkDiagnosis
    is_known: bool = False

    def explained(self, check: HealthCheck, findings: Sequence[Finding]) -> Iterator[Finding]:
        """Yield the findings of a check, with the texts of the diagnosis wherever it explains them."""
        if check is PEER_UNREACHABLE:
            findings = self._charged_to_source(findings)
        for finding in findings:
            yield self._explained(check, finding) if self.diagnosis.failed else finding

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
        if check in {quorum.QUORUM_AT_RISK, quorum.QUORUM_LOST}:
            return self._about_voters(check, finding)
        if check is leader.NO_LEADER and _is_symptom(finding.cause) and self._separates_voters():
            page = self._page(finding, self.inputs.absent, is_outage=True)
            return page._replace(cause=connections.BLOCKED)
        if check is leader.LEADER_UNRESPONSIVE and self._stops_forwarding(finding):
            return self._page(finding, self.inputs.absent, is_outage=True, last=_DIRECTLY)
        return finding

    def _ticket(self, finding: Finding) -> Finding:
        """Return a finding about one member, with the diagnosis if that explains it."""
        if not (finding.cause is connections.CANT_CONNECT or self._is_cut_off(finding.peer, finding.cause)):
            return finding
        what, step = self.ticket_texts()
        cause = finding.cause if finding.cause in OF_TICKETS else connections.ONE_WAY
        return finding._replace(cause=cause, missing=what, mixed_step=step, detail="")

    def ticket_texts(self) -> tuple[str, str]:
        """Return the title and the step of a ticket. They also say whose requests can't reach the leader."""
        inputs, what, step = self.inputs, self._what(), self._step()
        if sources := {link.source for link in self.diagnosis.failed if link.target == self._leader}:
            is_observed = all((peer, Sign.REQUESTS_FAIL) in inputs.signs for peer in sources)
            what += f" Requests through {inputs.state.names_of(sources)} {'' if is_observed else 'may '}fail."
            step += " Until then, send clients to the other servers."
        return what, step

    def _about_voters(self, check: HealthCheck, finding: Finding) -> Finding:
        """Return a finding about the quorum, with the diagnosis if that explains any of its voters."""
        missing = self.inputs.absent.keys() & set(finding.members)
        if finding.cause and finding.cause.name == quorum.UNNAMED_LINK.name:
            if not self.diagnosis.hosts:
                return finding  # it already names the links
        elif self._others(missing) == causes.why_lost(self.inputs, missing):
            return finding
        last = causes.KEEP_DATA if check.affects_writes else _NO_RESTART
        page = self._page(finding, missing, is_outage=check.affects_writes, last=last)
        return page._replace(cause=connections.BLOCKED)

    def _page(
        self, finding: Finding, missing: Collection[str], *, is_outage: bool, last: str = ""
    ) -> Finding:
        """Return a finding with the diagnosis, and with the ``missing`` voters that have another cause."""
        inputs, others = self.inputs, self._others(missing)
        repairs = [
            inputs.about(*peers).step(quorum.SHORT_STEPS.get(cause, causes.SEE_LOG))
            for cause, peers in others.items()
        ]
        steps = [self._step(), *repairs]
        down = set(chain(*others.values())) - self.diagnosis.running
        if is_outage and self._would_end_outage(down):
            steps = [
                inputs.about(*down).text("Writes resume when {member} {is} back."),
                *repairs,
                self._step(),
            ]
        return finding._replace(
            missing=f"{quorum.missing_sentences(inputs, others)} {self._what()}".strip(),
            mixed_step=" ".join([*steps, last]).strip(),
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

        While there is a leader, only the links from it and from this node do.
        """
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
        """Return whether failed links keep requests from the leader, and it is not the only host at fault."""
        is_of_link = any(link.target == finding.peer for link in self.diagnosis.failed)
        is_forwarding = finding.cause in {connections.PORT_OF_LEADER, connections.NOT_FORWARDED}
        return is_of_link and is_forwarding and self.diagnosis.suspects != {finding.peer}

    def _would_end_outage(self, down: Collection[str]) -> bool:
        """Return whether the voters that are ``down`` would complete a quorum without any suspect host."""
        size, suspects = self.inputs.quorum, self.diagnosis.suspects
        sound = (self.diagnosis.running & self.inputs.voters.keys()) - suspects
        is_enough = size is not None and len(sound) < size.quorum <= len(sound) + len(down)
        return is_enough and self._leader not in suspects

    def _what(self) -> str:
        """Return the diagnosis in words."""
        found, about = self.diagnosis, self.inputs.about
        if not found.hosts and len(found.failed) == len(found.running) * (len(found.running) - 1) > 2:
            return "No server can connect to the Raft port of another one."
        of_hosts = (
            (found.outgoing & found.incoming, "{member} {is} cut off on the Raft port, in both directions."),
            (found.outgoing - found.incoming, "{member} can't connect to the Raft port of any other server."),
            (found.incoming - found.outgoing, "No other server can connect to the Raft port of {member}."),
        )
        return " ".join([*(about(*hosts).text(text) for hosts, text in of_hosts if hosts), *self._links()])

    def _links(self) -> Iterator[str]:
        """Yield a sentence for each pair or target among the failed links that no single host explains."""
        links, names_of = self.diagnosis.unexplained, self.inputs.state.names_of
        mutual = {link for link in links if link[::-1] in links}
        for pair in sorted({names_of(link) for link in mutual}):
            yield f"{pair} can't connect to each other's Raft port."
        for target in sorted({link.target for link in links - mutual}, key=self.inputs.name):
            sources = [link.source for link in links - mutual if link.target == target]
            yield f"{names_of(sources)} can't connect to the Raft port of {self.inputs.name(target)}."

    def _step(self) -> str:
        """Return where to look for the fault."""
        found, members = self.diagnosis, self.inputs.state.members
        ports = {members[link.target].server.address.rpartition(":")[2] for link in found.failed}
        port = f"port {min(ports)}" if len(ports) == 1 and min(ports).isdigit() else "the Raft port"
        suspects = found.suspects
        about = self.inputs.about(*suspects)
        if any(suspects >= set(link) for link in found.unexplained):
            return about.step(
                f"Check the firewalls and routes between {{member}}, for connections to {port}."
            )
        ways = {
            "outgoing" if link.source in suspects else "incoming"
            for link in found.failed
            if not suspects >= set(link)
        }
        where = "the firewall and the routes" if ways == {"outgoing"} else "the firewall"
        return about.step(f"On {{member}}, check {where} for {listed(sorted(ways))} connections to {port}.")
