"""Weighs what each voter has recently proven. A voter without its proofs does not count during a restart.

A proof is something that the voter's own sidecar has observed, with its age. That no bad sign is known is no
proof: in an idle cluster, a hung disk shows none. If the program or the settings can't give a proof, the
voter counts, and the answer names the assumption.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator
from enum import Enum
from math import ceil
from typing import Final

from raft_exporter.cluster.evidence import ReportedProofs
from raft_exporter.health.advice.restart_question import RestartQuestion
from raft_exporter.health.inputs.templates import TemplateContext

_RECENT_ENTRY: Final = 15.0
"""Seconds for which an entry proves that a voter's disk and state machine work."""
_IDLE_AFTER: Final = 10.0
"""Seconds without a new entry after which the cluster is idle. The proofs of its last entry then expire."""


class Lack(Enum):
    """A proof that a voter should have, but lacks. The value says how to get it."""

    REPORT = (
        "Nothing shows that {member} can carry the quorum, because no sidecar reports from there. Start the "
        "sidecar, or open its port."
    )
    WRITE = (
        "The cluster is idle, so nothing shows that {member} can still store a write. Write anything to the "
        "cluster, or turn on the write probe."
    )
    ENTRY = (
        "{member} {has} not stored and applied the latest entries. If that lasts, run raft-exporter doctor "
        "there."
    )
    REQUEST = (
        "{member} {has} not served a request that needs the leader since {its} start. If that lasts, run "
        "raft-exporter doctor there."
    )
    FORWARDING = "{member} can't forward requests to the leader. Run raft-exporter doctor there."


class VoterProofs:
    """The proofs of the voters other than the one that is to restart."""

    def __init__(self, asked: RestartQuestion) -> None:
        self._asked = asked
        self.lacking: dict[str, Lack] = {}
        self._entry_ages: dict[str, float] = {}
        self._served: set[str] = set()
        for peer in asked.others:
            if lack := self._weigh(peer):
                self.lacking[peer] = lack

    def sentence(self, lack: Lack, among: Collection[str]) -> str:
        """Return which of the voters in ``among`` lack a proof, and how to get it."""
        return self._about([peer for peer in among if self.lacking.get(peer) is lack]).text(lack.value)

    def evidence(self, counting: Collection[str]) -> str:
        """Return what the ``counting`` voters have proven. Empty if they have proven nothing."""
        oldest = ceil(max((self._entry_ages.get(peer, 0.0) for peer in counting), default=0.0))
        deeds = (
            (f"stored and applied an entry within {max(oldest, 1)} s", self._entry_ages),
            ("served a request since {its} start", self._served),
        )
        proven: dict[str, list[str]] = defaultdict(list)
        for peer in counting:
            proven[", and ".join(deed for deed, peers in deeds if peer in peers)].append(peer)
        return " ".join(
            self._about(peers).text(f"{{member}} {{has}} {done}.") for done, peers in proven.items() if done
        )

    def assumptions(self, counting: Collection[str]) -> Iterator[str]:
        """Yield what a yes assumes about the ``counting`` voters, because nothing could prove it."""
        abilities = ("store and apply writes", self._entry_ages), ("serve clients", self._served)
        assumed: dict[str, list[str]] = defaultdict(list)
        for peer in counting:
            assumed[", and ".join(what for what, peers in abilities if peer not in peers)].append(peer)
        for what, peers in assumed.items():
            if what:
                yield self._about(peers).text(f"This assumes that {{member}} can {what}.")

    def _weigh(self, peer: str) -> Lack | None:
        """Record the proofs of a voter, and return the first one that it lacks."""
        state, now = self._asked.state, self._asked.now
        received = self._asked.verdict.reports.recent.get(peer)
        if received is None:
            # The death of a sidecar must not turn a no into a yes. A voter that never had one still counts.
            had_sidecar = peer in state.reports.latest() or state.members[peer].has_sidecar
            return Lack.REPORT if had_sidecar and self._asked.health.sidecar.uses_reports else None
        proofs, report_age = received.assessment.proofs or ReportedProofs(), now - received.at
        if proofs.entry_age is not None and proofs.entry_age + report_age < _RECENT_ENTRY:
            self._entry_ages[peer] = proofs.entry_age + report_age
        if proofs.served_age is not None:
            self._served.add(peer)
        if proofs.sees_entries and peer not in self._entry_ages:
            if any(now - each.log_grew_after < _IDLE_AFTER for each in state.members.voters):
                return Lack.ENTRY
            if self._asked.health.sidecar.profile.takes_any_write:
                return Lack.WRITE
        if proofs.tests_requests and peer not in self._served:
            return Lack.REQUEST
        # A later failure refutes the proof. But the leader may be its cause, and must be able to restart.
        verdict = self._asked.verdict
        fails = verdict.reports.cannot_forward(peer) and self._asked.peer != verdict.leader
        return Lack.FORWARDING if fails else None

    def _about(self, peers: Collection[str]) -> TemplateContext:
        state = self._asked.state
        return TemplateContext.of(state.members, state.name_of, self._asked.health.sidecar, peers)
