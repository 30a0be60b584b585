"""Decides whether a member may be restarted now. This is the answer of ``safe-to-restart``.

The restart of a voter that works needs the proofs in ``restart_proofs.py``. If one is missing, the answer is
no, with the reasons. This module decides which proofs apply, and whose turn it is.
"""

import dataclasses
from collections.abc import Iterator, Sequence
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.observation_log import FRESH
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason
from raft_exporter.health.advice.restart_proofs import (
    OF_REPAIR,
    OF_RUNNING_SERVER,
    OF_WORKING_VOTER,
    assumptions_about_server,
    never_sees_leader,
)
from raft_exporter.health.advice.restart_question import RestartQuestion, first_with
from raft_exporter.health.advice.restart_quorum import counting_voters, needs_write, unchecked_links
from raft_exporter.health.advice.voter_proofs import VoterProofs
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.causes import DISK_WAS_FULL
from raft_exporter.health.checks.check import Restart
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.checks.leader import AFTER_YES
from raft_exporter.health.checks.volume import MOUNT_VOLUME
from raft_exporter.health.history.log_lag import CATCH_UP_TIME, TRAILING_LOGS
from raft_exporter.health.inputs.templates import TemplateContext, for_system
from raft_exporter.health.past import Topic
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.verdict.standing import Absence, Standing
from raft_exporter.health.verdict.status import ALONE, JUST_WOKEN, REMOVED
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.write_sentences import joined

_NO_LEADER_SOURCE: Final = "No data source names the leader, so this assumes that writes work."
UNREAD_SNAPSHOTS: Final = "This assumes that {member} can start from its snapshots."
"""A command that can read the snapshots itself removes this sentence."""
_STARTING: Final = (
    "has not finished starting, and a restart would begin the start again. Run raft-exporter doctor there. "
    "If the start makes no progress, stop the server: a stopped one gets a yes."
)
_SAVE_FIRST: Final = f"After the stop, copy its data directory to a safe place. {MOUNT_VOLUME}"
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

    It is set if the program or the settings can't give a proof.
    """
    evidence: str = ""
    """What the answer "safe" rests on."""
    needs_write: bool = False
    """Whether the cluster is idle, and must first store a write."""
    repair: bool = False
    """Whether the restart is a repair: the voter does not work, blocks writes, or lacks its volume."""
    only_lacks_volume: bool = False
    """Whether the repair is only about the data volume. The server works, so its stop must take its turn."""


def restart_advice(
    state: ClusterState, health: HealthChecks, peer: str, now: float, verdict: Verdict | None = None
) -> RestartAdvice:
    """Return whether the member ``peer`` may be restarted at the time ``now``."""
    return _Restart(state, health, verdict or health.verdict(state, now), peer, now).advice()


class _Restart(RestartQuestion):
    """Collects the reasons against restarting the member ``peer``. The restart is safe if there are none."""

    def advice(self) -> RestartAdvice:
        """Return whether ``peer`` may be restarted now, with the reasons if not."""
        state, peer, uses_reports = self.state, self.peer, self.health.sidecar.uses_reports
        reasons, not_reserved, first = tuple(self._reasons()), self._why_not_reserved(), self.first
        kept, growth = state.node.opinion.trailing_logs or TRAILING_LOGS, self.health.trends.log.growth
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
            unchecked="" if reasons else self._assumptions(),
            evidence="" if reasons else self._evidence(),
            needs_write=bool(reasons) and self._needs_proofs() and needs_write(self),
            repair=self.is_any_repair,
            only_lacks_volume=self.lacks_volume and not self.is_repair,
        )

    def _urgent(self, first: Problem, *, is_safe: bool) -> str:
        """Return the advice for the leader that must restart first.

        The notification makes a restart depend on this answer. After a yes, that condition is left out.
        """
        writer, sidecar = self.verdict.writer, self.health.sidecar
        present = next((each for each in writer.second.problems if each.key == first.key), None)
        if present is None or not is_safe:
            return first.step
        profile = replace(sidecar.profile, instead={**AFTER_YES, **sidecar.profile.instead})
        inputs = dataclasses.replace(writer.inputs, sidecar=replace(sidecar, profile=profile))
        return dataclasses.replace(writer, inputs=inputs).worded(present).step

    def _why_not_reserved(self) -> str:
        """Return why the next restart is not reserved for ``peer``. Empty if it is reserved."""
        state, maintenance = self.state, self.health.maintenance
        if not self.health.sidecar.uses_reports:
            return _NO_RESERVATION
        if self.peer not in maintenance.waiting(state, self.now):
            return "The restart is not reserved: the member is not in maintenance."
        if maintenance.is_reserved_for(state, self.peer, self.now):
            return ""
        voters = {member.server.id for member in state.members.voters}
        silent = voters - {state.node.id, *state.reports.credible(state.thresholds, self.now)}
        why = f" There is no report from the sidecar of {state.names_of(silent)}." if silent else ""
        return f"The restart is not reserved: that needs the sidecars of {majority(len(voters))} voters.{why}"

    def _reasons(self) -> Iterator[str]:
        """Yield the reasons against the restart.

        1. No server may restart after a loss of data, nor one that is starting. Any other node
           that the cluster has removed may.
        2. If the sidecar can't judge the restart, the result has only that reason.
        3. Another member may have to restart first.
        4. A server that runs must be able to come back.
        5. The restart must not interrupt the transfer of a snapshot.
        6. The cluster must be able to do without the member, if it is a voter that may be in use.
        """
        if loss := next((each for each in self.all_problems if each.check is DATA_LOST), None):
            yield f"{loss.summary} {loss.step}"
            return
        if self.state.history.loss:
            yield "Committed writes may be missing. Ask again in a few seconds."
            return
        if self.state.is_starting(self.peer, self.now):
            yield for_system(f"{self.state.name_of(self.peer)} {_STARTING}", self.health.sidecar.instance)
            return
        if self.state.was_removed and self.peer == self.state.node.id:
            return
        if cannot_tell := next(self._why_it_cannot_tell(), ""):
            yield cannot_tell
            return
        if not self.is_first:
            yield from self._others_come_first()
        if not self.verdict.reports.is_down(self.peer):
            yield from (reason for proof in OF_RUNNING_SERVER for reason in proof(self))
        if snapshot := self._snapshot():
            yield f"{self.state.name_of(self.peer)} {snapshot}"
        elif self.state.members[self.peer].is_voter and not self._is_unused():
            answers = ([*proof(self)] for proof in (OF_REPAIR if self.is_repair else OF_WORKING_VOTER))
            yield from next(filter(None, answers), ())  # only the first proof that fails

    def _after_full_disk(self) -> Iterator[str]:
        """Yield a hint to add to a refusal: after a full disk, a restart may be what repairs the member.

        The restart is still refused, because the full disk proves nothing about the quorum.
        """
        had_full_disk = (self.peer, Sign.DISK_WAS_FULL) in self.verdict.inputs.signs
        if had_full_disk and not self.verdict.writes:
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
        is_alone = verdict.alone or not verdict.reports.credible
        if is_alone and not verdict.reports.is_down(self.peer):
            why = "is in another cluster than most voters" if state.identities.is_outsider else ALONE
            yield f"This node {why}. Ask the sidecar of another node."
        if any(BY_NAME[name].restart is not Restart.ANY for name in self.health.errors):
            yield "A health check has failed with an internal error. Ask the sidecar of another node."
        if state.knows_members and self.now - verdict.writer.observed(verdict.past.now) > FRESH:
            yield "The sidecar has not checked the cluster in the last seconds. Ask again in a few seconds."
        if self.first is None and first_with(Restart.FIRST, verdict.pending) is not None:
            yield "The leader may be stalled. Ask again in a few seconds."

    def _others_come_first(self) -> Iterator[str]:
        """Yield the other members that must restart before ``peer``.

        A leader that blocks the writes comes first. Any other member with an override comes first too,
        because the operator may stop it at any moment.

        The overrides of other members do not count if the next restart is reserved for ``peer``, because only
        one member can have that reservation.
        """
        if self.first is not None:
            yield f"{self.first.summary} Restart it first."
        waiting = self.health.maintenance.waiting(self.state, self.now)
        if self._is_next(waiting):
            return
        for other in waiting:
            if other == self.peer:
                continue
            name, override = self.state.name_of(other), self.state.overrides.get(other)
            if override is None:
                yield f"{name} has a mute at another sidecar. Clear it there, or wait until it expires."
            elif override.until_online:
                yield f"{name} is in maintenance: {override.reason}."
                yield "That maintenance ends by itself, about 20 s after its server is back."
            else:
                yield f"{name} has an override ({override.state}): {override.reason}."
                yield "When that work is done, end it with raft-exporter override clear."

    def _is_next(self, waiting: Sequence[str]) -> bool:
        """Return whether it is ``peer``'s turn to restart.

        ``waiting`` are the members that have an override, the one with the oldest override first. If the
        sidecars exchange reports, it is ``peer``'s turn when most of them have reserved the next restart for
        it. If reports are turned off, it is ``peer``'s turn when it is the first in ``waiting``.
        """
        if self.health.sidecar.uses_reports:
            return not self._why_not_reserved()
        return bool(waiting) and waiting[0] == self.peer

    def _snapshot(self) -> str:
        """Return a reason if ``peer`` may be installing a snapshot, as the rest of a sentence. Else empty."""
        log = self.health.trends.log
        if not self._is_catching_up():
            return ""
        if (self.peer, Sign.NEEDS_SNAPSHOT) in self.verdict.inputs.signs:
            return "is probably installing a snapshot. Wait, because a restart would make it start over."
        if self.peer not in log.returning or log.returns_for(self.peer, self.now) <= CATCH_UP_TIME:
            return (
                "has not caught up yet. Wait: if it is installing a snapshot, a restart would make it start "
                "over."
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
        return self.peer in self.health.trends.log.returning and reason is Reason.MAIN_LOOP_SILENT

    def _is_unused(self) -> bool:
        """Return whether ``peer`` is proven to be out of action, so its restart can't harm the quorum."""
        voter = self.verdict.voters[self.peer]
        if voter.standing is not Standing.LOST or voter.absence is Absence.RECOVERING or self.only_looks_dead:
            return False
        if self.verdict.reports.is_down(self.peer):
            return True  # the member's own sidecar confirms that it is down
        # A voter that accepts no connections can still open them, and so may be the new leader. While it is
        # unknown whether writes work, such a voter does not count as out of action.
        if self.raft_works is None:
            return False
        if self._may_be_firewalled():
            return False
        return self.is_proven_lost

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
        if not looks_dead or self.verdict.writes is not False:
            return False
        if leader is not None:
            return leader != self.peer
        # This node may hang, and so may not have noticed the loss of the leader.
        led = (self.verdict.past.of(Topic.LEADS, voter).calm for voter in self.verdict.voters)
        return min(self.now - state.node.leader_since, *led) < state.thresholds.no_leader_after

    def _needs_proofs(self) -> bool:
        """Return whether ``peer`` is a voter that may be in use, and whose restart is no repair."""
        return self.state.members[self.peer].is_voter and not self.is_repair

    def _evidence(self) -> str:
        """Return what a yes rests on."""
        is_removed = self.state.was_removed and self.peer == self.state.node.id
        if self.lacks_volume:
            return f"This is a repair: {self.name} is missing its data volume. {_SAVE_FIRST}"
        if is_removed or not self.state.members[self.peer].is_voter:
            return f"{self.name} does not vote."
        if self.is_repair:
            return f"This is a repair: {self.name} does not work at present."
        counting = counting_voters(self)
        return (
            VoterProofs(self).evidence(counting)
            or f"The logs of {self.state.names_of(counting)} are up to date."
        )

    def _are_snapshots_read(self) -> bool:
        """Return whether the sidecar beside ``peer`` is known to read its snapshots."""
        if self.peer == self.state.node.id:
            return not self.health.sidecar.snapshots_unread
        received = self.verdict.reports.recent.get(self.peer)
        proofs = received.assessment.proofs if received else None
        return proofs is not None and not proofs.snapshots_unread

    def _assumptions(self) -> str:
        """Return what a yes assumes without proof. Empty if it assumes nothing."""
        if not self._needs_proofs():
            return unchecked_links(self)
        of_leader = _NO_LEADER_SOURCE if never_sees_leader(self) else ""
        of_others = VoterProofs(self).assumptions(counting_voters(self))
        of_snapshots = "" if self._are_snapshots_read() else UNREAD_SNAPSHOTS.format(member=self.name)
        of_server = assumptions_about_server(self)
        return joined(unchecked_links(self), of_leader, *of_others, *of_server, of_snapshots)
