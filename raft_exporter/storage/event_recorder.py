"""Adds events to the event log, writes a log line for each, and passes them to the database."""

import logging
from collections.abc import Callable, Iterable, Sequence
from typing import Any, Final

from raft_exporter.cluster.evidence import Acceptance
from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.member import Member, Transition
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.health.problems.problem import Problem
from raft_exporter.runtime.logs import event
from raft_exporter.storage.events import Entry, EntryKind, EventLog, LastRun, evidence_ages

_log = logging.getLogger(__name__)

_FAILED: Final = {State.SUSPECT, State.STALLED, State.OFFLINE}

_MESSAGES: Final = {
    EntryKind.STARTED: "started",
    EntryKind.STATE: "member state changed",
    EntryKind.JOINED: "member joined",
    EntryKind.LEFT: "member left",
    EntryKind.ISOLATED: "this node is isolated",
    EntryKind.REJOINED: "this node is no longer isolated",
    EntryKind.CHECK_RAISED: "health check active",
    EntryKind.CHECK_CLEARED: "health check cleared",
    EntryKind.OVERRIDE_SET: "override set",
    EntryKind.OVERRIDE_CLEARED: "override cleared",
    EntryKind.OVERRIDE_EXPIRED: "override expired",
}

_POD_START: Final = 180.0
"""Seconds that a new pod can need to start its sidecar. The container restarts a sidecar only after that."""


class EventRecorder:
    """Records events. ``store`` gets the new events, ``wall`` returns the Unix time."""

    def __init__(
        self, log: EventLog, wall: Callable[[], float], store: Callable[[Sequence[Entry]], None]
    ) -> None:
        self.log = log
        self._wall = wall
        self._store = store
        self._leader: str | None = None
        self._leaderless_since: float | None = None
        self._sealed: set[str] = set()
        self._addresses: dict[str, str] = {}

    def record(self, kind: EntryKind) -> None:
        """Record an event of this node: it is isolated, or is no longer isolated."""
        self._record([self._entry(kind)])

    def record_start(self, last_run: LastRun | None, pod_started_at: float | None = None) -> None:
        """Record the start of the sidecar, with the end of its previous run. A stop has no event."""
        last_seen = last_run.until if last_run else self._wall() - _POD_START
        new_pod = pod_started_at is not None and pod_started_at > last_seen
        self._record([self._entry(EntryKind.STARTED, last_run=last_run, new_pod=new_pod)])

    def record_states(self, transitions: Sequence[Transition], now: float) -> None:
        """Record state changes of members at the time ``now``."""
        self._record([self._of(transition, now) for transition in transitions])

    def record_leader(self, state: ClusterState, now: float) -> None:
        """Record a change of the leader, with the seconds for which no leader worked before it."""
        leader, since = leadership(state, now), self._leaderless_since
        member = state.members.get(leader.id or "")
        if member is not None and leader.id != self._leader:
            if self._leader is not None:
                # Suppose that this node noticed the missing leader just after its own isolation had ended.
                # The cluster may have lost the leader much earlier, so the event gets no duration.
                was_isolated = since is not None and since - state.resumed_at < state.thresholds.gone_after
                pause = None if since is None or was_isolated else now - since
                self._record([self._of_member(state, member, now, leads=True, leaderless_for=pause)])
            self._leader, since = leader.id, None
        missing = leader.exists is False or (member is not None and member.detected.state in _FAILED)
        self._leaderless_since = (since or now) if missing and not state.isolated else None

    def record_seals(self, state: ClusterState, now: float) -> None:
        """Record each offline member that turns out to be sealed, once for each time that it is offline."""
        offline = {peer for peer, member in state.members.items() if member.detected.state is State.OFFLINE}
        new = sorted(peer for peer in offline - self._sealed if state.is_sealed(peer, now))
        self._sealed = offline & {*self._sealed, *new}
        self._record([self._of_member(state, state.members[peer], now, sealed=True) for peer in new])

    def record_addresses(self, state: ClusterState, now: float) -> None:
        """Record each member whose address has changed. Learning an address is no change."""
        before, servers = self._addresses, (member.server for member in state.members.values())
        self._addresses = {server.id: server.address for server in servers if server.address}
        moved = ((peer, new) for peer, new in self._addresses.items() if before.get(peer, new) != new)
        self._record([self._of_member(state, state.members[peer], now, address=new) for peer, new in moved])

    def raised(self, problems: Iterable[Problem]) -> None:
        """Record an event for each new problem that the sidecars have agreed on."""
        self._record(
            [
                self._check(EntryKind.CHECK_RAISED, problem, blocks_writes=problem.blocks_writes)
                for problem in problems
            ]
        )

    def cleared(self, ended: Iterable[Problem]) -> None:
        """Record an event for each problem that the sidecars had agreed on, and that has ended."""
        self._record(
            [
                self._check(
                    EntryKind.CHECK_CLEARED,
                    problem,
                    before_for=max(problem.resolved_at - problem.since, 0.0),
                    replaced_by=problem.replaced_by or None,
                    alerted_for=problem.alerted_for(problem.resolved_at),
                    alerts=problem.alerts_until(problem.resolved_at),
                )
                for problem in ended
            ]
        )

    def record_override(self, kind: EntryKind, override: Override, name: str) -> None:
        """Record that an override was set, was cleared or has expired. ``name`` is the name of the member."""
        distinct_name = _unless_id(name, override.peer)
        self._record([self._entry(kind, peer=override.peer, name=distinct_name, override=override)])

    def record_acceptance(self, acceptance: Acceptance) -> None:
        """Record that a person has accepted or announced a loss of data."""
        what = "announced a loss of data" if acceptance.announces else "accepted the loss of data"
        self.record_decision(acceptance.author, what, acceptance.reason)

    def record_decision(self, author: str, what: str, reason: str) -> None:
        """Record what a person has accepted. ``what`` is the rest of a sentence that begins with the name."""
        summary = ": ".join(filter(None, (f"{author or 'an operator'} {what}", reason)))
        self._record([self._entry(EntryKind.OVERRIDE_SET, summary=summary)])

    def _of(self, transition: Transition, now: float) -> Entry:
        before, after, evidence = transition.before, transition.after, transition.evidence
        name = _unless_id(transition.name, transition.peer)
        if before is None:
            return self._entry(EntryKind.JOINED, peer=transition.peer, name=name)
        return self._entry(
            EntryKind.LEFT if after is None else EntryKind.STATE,
            peer=transition.peer,
            name=name,
            before=before.state,
            before_for=max(now - before.since, 0.0),
            after=after.state if after else None,
            reason=after.reason if after else None,
            evidence=evidence_ages(evidence, now) if evidence else {},
        )

    def _of_member(self, state: ClusterState, member: Member, now: float, **news: Any) -> Entry:
        """Return an event about a member whose state has not changed, such as its election as leader.

        ``news`` are the fields of :class:`Entry` that say what has happened, such as ``leads=True``.
        """
        peer, detected = member.server.id, member.detected
        return self._entry(
            EntryKind.STATE,
            peer=peer,
            name=_unless_id(state.name_of(peer), peer),
            before=detected.state,
            after=detected.state,
            reason=detected.reason,
            before_for=max(now - detected.since, 0.0),
            **news,
        )

    def _check(self, kind: EntryKind, problem: Problem, **fields: Any) -> Entry:
        return self._entry(
            kind,
            peer=problem.peer or None,
            name=_unless_id(problem.name, problem.peer),
            check=problem.check.name,
            summary=problem.summary,
            **fields,
        )

    def _entry(self, kind: EntryKind, **fields: Any) -> Entry:
        return Entry(id=0, at=self._wall(), kind=kind, **fields)

    def _record(self, entries: Sequence[Entry]) -> None:
        added = [self.log.add(entry) for entry in entries]
        for entry in added:
            event(_log, logging.INFO, _message(entry), exc_info=None, **_log_fields(entry))
        if added:
            self._store(added)


def _message(entry: Entry) -> str:
    if entry.leads:
        return "new leader"
    if entry.kind is EntryKind.OVERRIDE_SET and entry.summary:
        return "loss accepted"
    if entry.address:
        return "member has a new address"
    return "member is sealed" if entry.sealed else _MESSAGES[entry.kind]


def _log_fields(entry: Entry) -> dict[str, object]:
    fields: dict[str, object] = {
        "peer": entry.peer,
        "name": entry.name,
        "before": entry.before,
        "after": entry.after,
        "reason": entry.reason,
        "check": entry.check,
        "summary": entry.summary,
    }
    if entry.override is not None:
        fields |= {
            "state": entry.override.state or None,
            "reason": entry.override.reason,
            "author": entry.override.author,
        }
    return {name: value for name, value in fields.items() if value is not None}


def _unless_id(name: str, peer: str) -> str | None:
    return name if name not in {"", peer} else None
