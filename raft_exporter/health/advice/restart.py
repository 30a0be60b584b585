"""Decides whether a member may be restarted now. This is the answer of ``safe-to-restart``.

A yes needs proof in the sidecars' agreed verdict that the other voters keep the quorum while the member is
away. If the sidecar can't tell, the answer is no, with the reasons.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason
from raft_exporter.health.alerts.notifications import worded
from raft_exporter.health.alerts.status import ALONE, JUST_WOKEN, REMOVED
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.causes import DISK_WAS_FULL, of_failure
from raft_exporter.health.checks.check import Restart
from raft_exporter.health.checks.needs import LEADERS_REPORT, LOGS
from raft_exporter.health.checks.node import SEAL_FAILING
from raft_exporter.health.history.log_lag import CATCH_UP_TIME, TRAILING_LOGS
from raft_exporter.health.inputs.signs import Failure
from raft_exporter.health.inputs.templates import IF_SAFE, TemplateContext, for_system
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.voters import participation
from raft_exporter.health.voters.failure_tolerance import Quorum
from raft_exporter.health.voters.standing import UNKNOWN_LOG, Absence, Standing
from raft_exporter.health.write_sentences import STILL_SLOW

_CANT_CONNECT: Final = "can't connect to the Raft port of any other server"
_STARTING: Final = (
    "has not finished starting, and a restart would begin the start again. Run raft-exporter doctor there. "
    "If the start makes no progress, stop the server: a stopped one gets a yes."
)
_NO_RESERVATION: Final = (
    "Reports are turned off, so nothing is reserved. Make sure that no other server restarts."
)


class RestartAdvice(Struct, frozen=True):
    """Whether a member may be restarted now without endangering the quorum, and the reasons if not."""

    id: str
    name: str
    safe: bool
    reasons: tuple[str, ...]
    leader: bool
    """Whether the member leads. Restart the leader last, because an election interrupts the writes."""
    away_seconds: float | None
    """How long the member can be away before it needs a snapshot to catch up.

    That follows from how fast the log grows. Null: there is no limit at present.
    """
    urgent: str = ""
    """What to do if this member must restart before all others, such as a leader that blocks writes.

    Empty if its restart is not urgent.
    """
    reserved: bool | None = None
    """Whether most sidecars have reserved the next restart for this member.

    Null if the sidecars are configured to exchange no reports.
    """
    not_reserved: str = ""
    """Why the restart is not reserved for this member. Empty if it is."""
    address: str = ""
    unchecked: str = ""
    """What the answer "safe" assumes without proof, such as that the other voters can reach each other.

    It is set only if the sidecars exchange no reports, or if the Raft addresses have no ports to probe.
    """


def restart_advice(
    state: ClusterState, health: HealthChecks, peer: str, now: float, verdict: Verdict | None = None
) -> RestartAdvice:
    """Return whether the member ``peer`` may be restarted at the time ``now``."""
    return _Restart(state, health, verdict or health.verdict(state, now), peer, now).advice()


@dataclass(frozen=True)
class _Restart:
    """Collects the reasons against restarting the member ``peer``. The restart is safe if there are none."""

    state: ClusterState
    health: HealthChecks
    verdict: Verdict
    peer: str
    now: float

    def advice(self) -> RestartAdvice:
        """Return whether ``peer`` may be restarted now, with the reasons if not."""
        state, peer, uses_reports = self.state, self.peer, self.health.sidecar.uses_reports
        reasons, not_reserved, first = tuple(self._reasons()), self._why_not_reserved(), self._first
        kept, growth = state.node.opinion.trailing_logs or TRAILING_LOGS, self.health.log.growth
        return RestartAdvice(
            id=peer,
            name=state.name_of(peer),
            safe=not reasons,
            reasons=reasons and (*reasons, *self._after_full_disk()),
            leader=peer == self.verdict.leader,
            away_seconds=kept / growth if growth else None,
            urgent=self._urgent(first, is_safe=not reasons) if first and first.peer == peer else "",
            reserved=not not_reserved if uses_reports else None,
            not_reserved=not_reserved,
            address=state.members[peer].server.address,
            unchecked="" if reasons else self._unchecked_links(),
        )

    @property
    def _first(self) -> Problem | None:
        """The problem of a leader that must restart before all other members."""
        return _with(Restart.FIRST, self.verdict.problems)

    @property
    def _is_first(self) -> bool:
        """Whether ``peer`` is the leader that must restart before all other members."""
        return self._first is not None and self._first.peer == self.peer

    @property
    def _others(self) -> list[str]:
        """The ids of the voters other than ``peer``."""
        return [member.server.id for member in self.state.members.voters if member.server.id != self.peer]

    def _worded(self, problem: Problem) -> Problem:
        others = [each.present for each in (*self.verdict.problems, *self.verdict.pending)]
        return worded(problem, self.state, self.health.sidecar, others)

    def _urgent(self, first: Problem, *, is_safe: bool) -> str:
        """Return the advice for the leader that must restart first.

        The notification makes a restart depend on this answer. After a yes, that condition is left out.
        """
        step, condition = self._worded(first).step, for_system(IF_SAFE, self.health.sidecar.instance)
        return step.replace(f" {condition}", "") if is_safe else step

    def _why_not_reserved(self) -> str:
        """Return why the next restart is not reserved for ``peer``. Empty if it is reserved."""
        state, maintenance = self.state, self.health.maintenance
        if not self.health.sidecar.uses_reports:
            return _NO_RESERVATION
        if self.peer not in maintenance.waiting(state, self.now):
            return "The restart is not reserved: the member is not in maintenance."
        voters = {member.server.id for member in state.members.voters}
        if len(maintenance.supporters(state, self.peer, self.now)) >= majority(len(voters)):
            return ""
        silent = voters - {state.node.id, *state.reports.credible(state.thresholds, self.now)}
        why = f" There is no report from the sidecar of {state.names_of(silent)}." if silent else ""
        return f"The restart is not reserved: that needs the sidecars of {majority(len(voters))} voters.{why}"

    def _reasons(self) -> Iterator[str]:
        """Yield the reasons against the restart.

        1. A server that is starting may not restart. Any other node that the cluster has removed may.
        2. If the sidecar can't judge the restart, the result has only that reason.
        3. Another member may have to restart first.
        4. A server that runs must be able to unseal afterwards.
        5. The restart must not interrupt the transfer of a snapshot.
        6. The cluster must be able to do without the member, if it is a voter that may be in use.
        """
        if self.state.is_starting(self.peer, self.now):
            yield for_system(f"{self.state.name_of(self.peer)} {_STARTING}", self.health.sidecar.instance)
            return
        if self.state.was_removed and self.peer == self.state.node.id:
            return
        if cannot_tell := next(self._why_it_cannot_tell(), ""):
            yield cannot_tell
            return
        if not self._is_first:
            yield from self._others_come_first()
        if not self.verdict.vote.is_down(self.peer):
            yield from self._seal()
        if snapshot := self._snapshot():
            yield f"{self.state.name_of(self.peer)} {snapshot}"
        elif self.state.members[self.peer].is_voter and not self._is_unused():
            yield from self._cluster_needs_it()

    def _after_full_disk(self) -> Iterator[str]:
        """Yield a hint to add to a refusal: after a full disk, a restart may be what repairs the member.

        The restart is still refused, because the full disk proves nothing about the quorum.
        """
        had_full_disk = (self.peer, Sign.DISK_WAS_FULL) in self.health.signs(self.state, self.now)
        if had_full_disk and not self.verdict.writes.work:
            about = TemplateContext.of(
                self.state.members, self.state.name_of, self.health.sidecar, [self.peer]
            )
            yield about.text(f"But {DISK_WAS_FULL.summary} {DISK_WAS_FULL.step}")

    def _why_it_cannot_tell(self) -> Iterator[str]:
        """Yield the reasons why this sidecar can't judge the restart at present."""
        state, verdict = self.state, self.verdict
        if state.has_just_woken(self.now):
            yield JUST_WOKEN
        if state.was_removed:
            yield REMOVED
        if verdict.alone and not verdict.vote.is_down(self.peer):
            why = "is in another cluster than most voters" if state.identities.is_outsider else ALONE
            yield f"This node {why}. Ask the sidecar of another node."
        if any(BY_NAME[name].restart is not Restart.ANY for name in self.health.errors):
            yield "A health check has failed with an internal error. Ask the sidecar of another node."
        if self._first is None and _with(Restart.FIRST, verdict.pending) is not None:
            yield "The leader may be stalled. Ask again in a few seconds."

    def _others_come_first(self) -> Iterator[str]:
        """Yield the other members that must restart before ``peer``.

        A leader that blocks the writes comes first. Any other member with an override comes first too,
        because the operator may stop it at any moment.

        The overrides of other members do not count if the next restart is reserved for ``peer``, because only
        one member can have that reservation.
        """
        if self._first is not None:
            yield f"{self._worded(self._first).summary} Restart it first."
        waiting = self.health.maintenance.waiting(self.state, self.now)
        if self._is_next(waiting):
            return
        for other in waiting:
            if other != self.peer:
                override = self.state.overrides.get(other)
                what = f"({override.state}): {override.reason}" if override else "at another sidecar"
                yield f"{self.state.name_of(other)} has an override {what}."

    def _is_next(self, waiting: Sequence[str]) -> bool:
        """Return whether it is ``peer``'s turn to restart.

        ``waiting`` are the members that have an override, the one with the oldest override first. If the
        sidecars exchange reports, it is ``peer``'s turn when most of them have reserved the next restart for
        it. If reports are turned off, it is ``peer``'s turn when it is the first in ``waiting``.
        """
        if self.health.sidecar.uses_reports:
            return not self._why_not_reserved()
        return bool(waiting) and waiting[0] == self.peer

    def _seal(self) -> Iterator[str]:
        """Yield a reason if auto-unseal fails or can't be checked: a restarted server may stay sealed."""
        problems = (*self.verdict.problems, *self.verdict.pending)
        if failing := next((problem for problem in problems if problem.check is SEAL_FAILING), None):
            yield f"{self._worded(failing).summary} A server that restarts can't unseal."
            return
        lacks_leaders_report = LEADERS_REPORT in self.health.findings.cant_tell.missing_sources
        if self.health.sidecar.auto_unseal and lacks_leaders_report:
            yield "Only the leader's sidecar knows whether auto-unseal works, and it sends no report."

    def _snapshot(self) -> str:
        """Return a reason if ``peer`` may be installing a snapshot, as the rest of a sentence. Else empty."""
        log = self.health.log
        if not self._is_catching_up():
            return ""
        if (self.peer, Sign.NEEDS_SNAPSHOT) in self.health.signs(self.state, self.now):
            return "is probably installing a snapshot. A restart would make it start over."
        if self.peer not in log.returning or log.returns_for(self.peer, self.now) <= CATCH_UP_TIME:
            return (
                "has not caught up yet. If it is installing a snapshot, a restart would make it start over."
            )
        return ""

    def _is_catching_up(self) -> bool:
        """Return whether ``peer`` has returned or joined, and can't confirm writes yet."""
        member, voter = self.state.members[self.peer], self.verdict.voters.get(self.peer)
        if voter is not None:
            is_lost = member.is_voter and voter.standing is Standing.LOST
            return is_lost and voter.absence is Absence.CATCHING_UP
        # A non-voter is not in the verdict's list of voters, so its detected state decides. A silent main
        # loop counts as catching up, because it is silent while it restores a snapshot.
        reason = member.detected.reason
        if reason is Reason.INSTALLING_SNAPSHOT:
            return True
        return self.peer in self.health.log.returning and reason is Reason.MAIN_LOOP_SILENT

    def _is_unused(self) -> bool:
        """Return whether ``peer`` is proven to be out of action, so its restart can't harm the quorum."""
        voter, vote = self.verdict.voters[self.peer], self.verdict.vote
        if voter.standing is not Standing.LOST or voter.absence is Absence.RECOVERING:
            return False
        if vote.is_down(self.peer):
            return True  # the member's own sidecar confirms that it is down
        # A voter that accepts no connections can still open them, and so may be the new leader. While it is
        # unknown whether writes work, such a voter does not count as out of action.
        if self.verdict.writes.inference.work is None:
            return False
        if self._may_be_firewalled():
            return False
        return vote.is_proven_lost(self.peer)

    def _may_be_firewalled(self) -> bool:
        """Return whether ``peer`` looks dead, but may be working behind a firewall.

        That is assumed if all of this is true:

        - ``peer`` refuses the probes, or answers no sidecar.
        - The sidecars' verdict says that writes are blocked.
        - Another member is still the leader, or the cluster has only just lost its leader.

        ``peer`` may then still have a connection to that leader, or may win the next election.
        """
        state, leader = self.state, self.verdict.leader
        looks_dead = state.members[self.peer].detected.reason in {Reason.REFUSED, Reason.SILENT_FOR_ALL}
        if not looks_dead or self.verdict.writes.work is not False:
            return False
        if leader is not None:
            return leader != self.peer
        return self.now - state.node.leader_since < state.thresholds.no_leader_after

    def _cluster_needs_it(self) -> Iterator[str]:
        """Yield the reasons why the cluster can't do without the voter ``peer``.

        The rules are less strict if the restart is meant to repair ``peer``, because it is lost, or is a
        leader that blocks the writes. The other voters then need only form a quorum, without a spare voter.
        The reasons from :meth:`_forbidding_problem` do not apply either.
        """
        verdict, voter = self.verdict, self.verdict.voters[self.peer]
        is_repair = voter.standing is Standing.LOST or self._is_first
        invalid = (each for each in verdict.problems if each.cause in of_failure(Failure.INVALID_CERTIFICATE))
        if certificate := next(invalid, None):
            yield f"{self._worded(certificate).summary} A server that restarts can't reconnect."
        elif verdict.has_leader is False:
            yield "The cluster has no leader."
        elif verdict.quorum is None:
            yield "The sidecar does not know the members of the cluster."
        elif risk := list(self._risk(verdict.quorum, keeps_reserve=not is_repair)):
            yield from risk
        elif not (is_repair or voter.absence):
            yield from self._forbidding_problem()

    def _forbidding_problem(self) -> Iterator[str]:
        """Yield a reason if a fault that is not about ``peer`` forbids its restart.

        One such fault is a problem that allows only its own members to restart, such as ``quorum_at_risk``.
        The other is that the write probes fail, or have just failed and are still slow.
        """
        for problem in self.verdict.problems:
            if problem.peer != self.peer and _forbids_other_restarts(problem):
                yield self._worded(problem).summary
                return
        writes = self.verdict.writes
        if writes.probes.fail:
            yield "The write probes fail through most servers. Find the cause first."
        elif writes.probes.suspected_since is not None:
            yield "No write probe works, so writes may be blocked. Find the cause first."
        elif writes.inference.work and not writes.work:
            yield STILL_SLOW

    def _risk(self, quorum: Quorum, *, keeps_reserve: bool) -> Iterator[str]:
        """Yield the reasons why too few other voters are known to work while ``peer`` restarts.

        With ``keeps_reserve``, a cluster of five or more voters needs one working voter more than its quorum.
        """
        state = self.state
        doubts = {other: text for other in self._others if (text := self._doubt(other))}
        counting = [other for other in self._others if other not in doubts]
        needs_spare = keeps_reserve and quorum.voters >= 5
        needed = quorum.quorum + 1 if needs_spare else quorum.quorum
        if len(counting) >= needed:
            yield from self._missing_proof(counting, needed, quorum.quorum)
            return
        if state.node.id in self.health.findings.links.diagnosis.outgoing:
            yield f"This node {_CANT_CONNECT}. Ask the sidecar of another node."
            return
        yield from (f"{state.name_of(other)} {text}." for other, text in doubts.items())
        # A voter that is in doubt can still work, for example if one of its links fails in one direction.
        voters, during = self.verdict.voters, f"While {state.name_of(self.peer)} restarts"
        possible = sum(other in counting or voters[other].takes_part for other in self._others)
        if len(counting) >= quorum.quorum:
            yield f"{during}, one more failure stops writes."
        elif possible >= quorum.quorum:
            yield f"{during}, the cluster may lose its quorum."
        else:
            yield f"{during}, the cluster has no quorum."

    def _missing_proof(self, counting: Sequence[str], needed: int, quorum: int) -> Iterator[str]:
        """Yield a reason if the sidecar lacks proof that the other voters can work without ``peer``.

        ``counting`` are the other voters that seem to work. The sidecar needs two proofs about them. It must
        see how far the log is behind for at least ``needed`` of them. And if the sidecars exchange reports,
        these must show that ``quorum`` of the voters can reach each other.
        """
        state, health, verdict = self.state, self.health, self.verdict
        # A voter whose lag is unknown may be behind, and so does not count. That rule applies only while
        # writes may work: while they are blocked, there are no new entries that the voter could miss.
        without_log = [
            voter
            for voter in counting
            if health.log.behind.get(voter) is None and verdict.writes.inference.work is not False
        ]
        if len(counting) - len(without_log) < needed:
            how = (
                " Run raft-exporter doctor: it names the missing setting."
                if LOGS in health.missing_sources
                else ""
            )
            yield f"The sidecar can't see the log of {state.names_of(without_log)}, so it may be behind.{how}"
        elif health.sidecar.uses_reports and not self._are_connected(counting, quorum):
            yield (
                f"The sidecar can't tell whether {state.names_of(counting)} reach each other: it has no "
                "report from them that shows it. Ask the sidecar of one of them."
            )

    def _are_connected(self, voters: Sequence[str], quorum: int) -> bool:
        """Return whether the reports show that a quorum of these voters can reach each other.

        The proof is the report of one voter's sidecar. It must state for ``quorum`` of the ``voters``, its
        own node included, whether they work. For example, with a quorum of 2, it is enough that n1's sidecar
        knows the state of n2.
        """
        return any(len(self.verdict.vote.known_to(voter).intersection(voters)) >= quorum for voter in voters)

    def _unchecked_links(self) -> str:
        """Return a caveat if the answer "safe" only assumes that the other voters can reach each other.

        If reports are turned off, the sidecar sees only the connections of its own node. So when that node
        restarts, the connections between the other voters are untested, and the answer gets the caveat.

        No caveat is needed if one of the other voters leads, and they all store the new entries. That proves
        their connections to the leader.
        """
        state, others = self.state, self._others
        if any(state.members[other].evidence.portless for other in others):
            return self._unprobed_links()
        if self.health.sidecar.uses_reports:
            return ""
        if not state.members[self.peer].is_voter:
            return ""
        if state.node.id in others:
            return ""  # this sidecar probes the links from its own node, which stays
        keep_up = all(
            participation.stores_entries(state.members[other], self.health.log, self.now) for other in others
        )
        if keep_up and self.verdict.leader in others:
            return ""
        return f"Reports are turned off, so this assumes that {state.names_of(others)} can reach each other."

    def _unprobed_links(self) -> str:
        """Return a caveat if the answer "safe" relies on links to Raft addresses that have no port to probe.

        Only the leader's heartbeats show that such a link works. So the restart of the leader relies on links
        that nothing has tested.
        """
        if self.peer != self.verdict.leader:
            return ""
        others = self.state.names_of(self._others)
        return f"The Raft addresses have no port, so this assumes that {others} can reach each other."

    def _doubt(self, other: str) -> str:
        """Return why the cluster can't rely on the voter ``other`` during the restart. Empty if it can.

        The text completes a sentence that begins with that voter's name.
        """
        voters, member = self.verdict.voters, self.state.members[other]
        evidence, at_fault = member.evidence, self.health.findings.links.diagnosis.outgoing
        if other in at_fault:
            return _CANT_CONNECT
        if voters[other].standing is not Standing.COUNTS and voters[other] != UNKNOWN_LOG:
            return voters[other].why
        if evidence.unanswered or evidence.refusals:
            return "has not answered the last probe"
        if evidence.portless and member.has_silent_sidecar:
            return "has no port to probe, and its sidecar does not answer"
        remaining = self.verdict.vote.cannot_connect(other) - {self.peer, *at_fault}
        cut_off = {voter for voter in remaining if voters[voter].takes_part}
        return f"is unreachable from {self.state.names_of(cut_off)}" if cut_off else ""


def _forbids_other_restarts(problem: Problem) -> bool:
    """Return whether only the members that a problem is about may restart while it lasts."""
    if problem.restart is Restart.NO_OTHER:
        return True
    # No sidecar can tell whether an unverified problem has ended. Such a problem does not claim that writes
    # are blocked, but they still may be.
    if problem.phase is Phase.UNVERIFIED:
        return bool(problem.check.blocks_writes(problem.cause))
    return bool(problem.blocks_writes)


def _with(restart: Restart, problems: Iterable[Problem]) -> Problem | None:
    return next((problem for problem in problems if problem.restart is restart), None)
