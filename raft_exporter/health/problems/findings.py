"""Finds the problems that this sidecar sees by itself, and decides when each one fires.

This module runs the conditions of all checks, and measures for how long each one has been true. A problem is
pending at first, and fires after its ``raise_after``. It ends when its condition has been false for one
HeartbeatTimeout. The result goes into the sidecar's report, and from there into the vote.
"""

from collections.abc import Iterator, Mapping, Sequence, Set
from typing import Final

from raft_exporter.cluster.links import recent_links
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.checks import BY_NAME, CHECKS, importance
from raft_exporter.health.checks.check import CheckInput, Finding, Key, Subject
from raft_exporter.health.checks.connections import CANT_CONNECT
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.checks.failed_links import FailedLinks
from raft_exporter.health.checks.large_packets import LostPackets, lost_packets
from raft_exporter.health.checks.members import PEER_UNREACHABLE
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
from raft_exporter.health.problems.cant_tell import CantTell
from raft_exporter.health.problems.cause_debounce import CauseDebounce
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.problems.relayed import RelayedProblems
from raft_exporter.health.voters.link_diagnosis import LinkWatch
from raft_exporter.health.voters.standing import Absence

_START: Final = 60.0
"""The most seconds for which a new sidecar waits for a new cluster to start.

The sidecar's problems stay pending during this wait. The wait ends earlier if there is evidence that the
cluster has run, such as all voters being online.
"""
_AT_RISK: Final = QUORUM_AT_RISK.name, ""
_SHORT_OUTAGE: Final = 30.0
"""The longest outage, in seconds, after which the timer of ``quorum_at_risk`` continues where it stopped.

During an outage, the condition of ``quorum_at_risk`` is false, which would normally reset its timer. Suppose
that n3 of three voters is dead, and n2 keeps failing for a few seconds. Those outages may be too short to
page. If each one reset the timer, the page about n3 would not be sent either.
"""
_OUTAGES: Final = {check.name for check in CHECKS if check.meaning.ends_start_wait or check.affects_writes}
"""The checks whose problem, if another sidecar reports it, ends this sidecar's initial wait.

A new sidecar keeps its problems pending for up to ``_START`` seconds, because the cluster may still be
starting. A sidecar at which one of these checks fires has already waited, so this sidecar need not wait
again.
"""


class Findings:
    """What this sidecar finds by itself, and what it can't tell. Both go into its report."""

    def __init__(self) -> None:
        self.firing: dict[Key, Problem] = {}
        self.pending: dict[Key, Problem] = {}
        """The problems whose condition is true, but that do not fire yet.

        Only the checks with ``show_pending`` have entries here.
        """
        self.cant_tell = CantTell()
        self.absent: dict[str, Absence] = {}
        """The voters that are missing."""
        self.links = LinkWatch()
        self.relayed = RelayedProblems()
        self.has_started = False
        """Whether the cluster has had time to start. Until then, problems stay pending."""
        self._true: dict[Key, tuple[Finding, float, float]] = {}
        """Each condition that was true lately: its last finding, and the first and last time it was true."""
        self._last_risk = Finding(), NEVER, NEVER
        """The last ``quorum_at_risk`` whose voters were all offline: its finding, and when it was true.

        The two times are the first and the last at which its condition was true. :meth:`_time_at_risk` uses
        them to continue the timer of ``quorum_at_risk`` after a short outage.
        """
        self._found: set[Key] = set()
        """The problems that have fired at this sidecar, until there is evidence that they have ended."""
        self._debounce = CauseDebounce()
        self._lost_packets: LostPackets | None = None

    @property
    def true_conditions(self) -> Set[Key]:
        """The conditions that are true, even if they have not lasted long enough to be shown."""
        return self._true.keys()

    def update(self, inputs: CheckInput, open_problems: Mapping[Key, Problem]) -> None:
        """Run all checks, and update ``firing``, ``pending`` and ``cant_tell``.

        ``open_problems`` are the problems that are not known to have ended, whichever sidecar has found them.
        """
        state, self.cant_tell.errors = inputs.state, {}
        self.links.update(inputs.voter_input, lambda: recent_links(state, inputs.now))
        improved = self._add_true_conditions(inputs)
        self._drop_false_conditions(inputs)
        self.has_started |= inputs.now - state.started_at >= _START or _has_run(state)
        self._update_phases(inputs)
        waiting = {key: since for key, (_, since, _) in self._true.items() if key not in self.firing}
        self._found = {*self.firing, *(self._found & open_problems.keys())}
        # ``silent`` are the open problems that do not fire here, so that this sidecar's vote could resolve
        # them. A problem that only one sidecar can detect is included only if this sidecar has found it,
        # because no other sidecar has a vote on it.
        silent = (
            problem
            for key, problem in open_problems.items()
            if key not in self.firing and key not in improved
            if not problem.check.needs_one_sidecar or key in self._found or state.node.id in problem.sidecars
        )
        self.cant_tell.update(inputs, waiting, silent, has_started=self.has_started)
        self.absent = inputs.absent

    def _run_checks(self, inputs: CheckInput) -> Iterator[tuple[Key, Finding]]:
        """Yield the findings of all checks. An exception in one check is recorded, and the others still run.

        If the node is isolated, removed, in another cluster or not initialized, the sidecar can't judge the
        cluster. It then runs only the checks of its own node, and those about the data.
        """
        judges_cluster = inputs.state.speaks_for_cluster and not inputs.is_never_initialized
        ticket = self.firing.get((PEER_UNREACHABLE.name, inputs.state.node.id or ""))
        is_known = ticket is not None and ticket.present.cause is CANT_CONNECT
        page = self.firing.get(_AT_RISK)
        self._lost_packets = lost_packets(inputs, self._lost_packets)
        paged = page.present.members if page else ()
        links = FailedLinks(inputs, self.links.diagnosis, is_known, paged, self._lost_packets)
        self.relayed.update(links)
        for check in CHECKS:
            is_about_node = check.subject is Subject.NODE
            if judges_cluster or is_about_node or check.meaning.about_data:
                try:
                    for finding in links.explained(check, [*check.condition(inputs)]):
                        peer = (inputs.state.node.id or "") if is_about_node else finding.peer
                        yield (check.name, peer), finding
                except Exception as error:
                    self.cant_tell.errors[check.name] = error

    def _add_true_conditions(self, inputs: CheckInput) -> set[Key]:
        """Run the checks, and record each condition that is true.

        Return the keys of the conditions that are still true, but have improved: the ``progress`` of their
        finding has grown. For example, entries still wait to be committed, but the commit index has advanced.
        The timer of such a condition starts again, and its earlier problem counts as ended.
        """
        improved = set()
        for key, finding in self._run_checks(inputs):
            since = inputs.now if finding.since is None else finding.since
            if key == _AT_RISK and key not in self._true:
                since -= self._time_at_risk(inputs, finding)
            earlier, earlier_since, _ = self._true.get(key, (finding, since, NEVER))
            if finding.progress > earlier.progress:
                self._true[key] = finding, since, inputs.now
                improved.add(key)
            else:
                extra_wait = (
                    max(finding.extra_wait, earlier.extra_wait)
                    if finding.is_recovering
                    else finding.extra_wait
                )
                self._true[key] = (
                    finding._replace(progress=earlier.progress, extra_wait=extra_wait),
                    min(since, earlier_since),
                    inputs.now,
                )
        if (risk := self._true.get(_AT_RISK)) and _are_offline(inputs.state, risk[0].members):
            self._last_risk = risk
        return improved

    def _time_at_risk(self, inputs: CheckInput, finding: Finding) -> float:
        """Return for how many seconds ``quorum_at_risk`` was already true before a short outage.

        While the quorum is lost, the condition of ``quorum_at_risk`` is false. When it becomes true again,
        its timer continues from this value. For example, n3 is dead for 10 s, and then n2 is away for 5 s
        too. When n2 returns, the result is 10 s, provided that n3 has not answered in between.
        """
        earlier, since, true_at = self._last_risk
        if earlier.members != finding.members or inputs.now - true_at > _SHORT_OUTAGE:
            return 0.0
        members = map(inputs.state.members.get, finding.members)
        return true_at - since if all(each and each.evidence.contact_at < since for each in members) else 0.0

    def _drop_false_conditions(self, inputs: CheckInput) -> None:
        """Forget each condition that has been false for one HeartbeatTimeout."""
        state, valid_ids = inputs.state, {"", inputs.state.node.id, *inputs.state.members}
        for key, (_, _, true_at) in list(self._true.items()):
            name, peer = key
            false_for = inputs.now - true_at
            # A condition is normally remembered for one HeartbeatTimeout after it has become false. Forget
            # that of a pending problem at once if all members are online. Otherwise, in a rolling restart,
            # the next member's failure would continue the timer of the previous one.
            is_over = (
                BY_NAME[name].show_pending and false_for > 0 and inputs.is_whole and key not in self.firing
            )
            if peer not in valid_ids or is_over or false_for >= state.thresholds.heartbeat_timeout:
                del self._true[key]

    def _update_phases(self, inputs: CheckInput) -> None:
        """Sort the true conditions into ``firing`` and ``pending``, by how long each one has been true."""
        fired, self.firing, self.pending = self.firing, {}, {}
        for key in sorted(self._true, key=importance):
            (finding, since, true_at), check = self._true[key], BY_NAME[key[0]]
            wait = (
                check.raise_after(inputs.state.thresholds)
                if finding.raise_after is None
                else finding.raise_after
            )
            may_fire = true_at == inputs.now and (self.has_started or check in {WRITES_UNKNOWN, DATA_LOST})
            lasted = inputs.now - since
            # A problem that already fires keeps firing. A new problem fires only if its condition is true
            # right now, and has lasted for ``wait`` plus the finding's ``extra_wait``.
            goes_on = key in fired and lasted >= wait
            begins = may_fire and lasted >= wait + finding.extra_wait
            if goes_on or begins:
                self.firing[key] = _problem(key, finding, Phase.FIRING, since, wait)
            elif check.show_pending:
                self.pending[key] = _problem(key, finding, Phase.PENDING, since, wait + finding.extra_wait)
        self.firing = self._debounce.settled(self.firing, fired, inputs)


def _problem(key: Key, finding: Finding, phase: Phase, since: float, raise_after: float) -> Problem:
    check, peer = BY_NAME[key[0]], key[1]
    return Problem(
        check=check,
        peer=peer,
        phase=phase,
        since=since,
        raise_after=raise_after,
        cause=finding.cause,
        members=finding.members if check.subject is Subject.CLUSTER else (peer,),
        specific_summary=finding.specific_summary,
        specific_step=finding.specific_step,
        diagnosis=finding.diagnosis,
        detail=finding.detail,
        abandoned=finding.abandoned,
        own=True,
        blocks_writes=check.blocks_writes(finding.cause),
    )


def _are_offline(state: ClusterState, peers: Sequence[str]) -> bool:
    return all(each and each.detected.state is State.OFFLINE for each in map(state.members.get, peers))


def _has_run(state: ClusterState) -> bool:
    """Return whether there is evidence that the cluster is not starting for the first time.

    All voters are up, or the database has members from an earlier run, or another sidecar reports an outage.
    """
    voters = state.members.voters
    are_up = bool(voters) and all(
        member.detected.state in {State.ONLINE, State.ASYMMETRIC} for member in voters
    )
    others = state.reports.latest().values()
    has_fired = any(name in _OUTAGES for received in others for name, _ in received.report.checks)
    return are_up or bool(state.members.remembered) or has_fired
