"""Remembers when each voter was out of action, and says how long it must keep up before a restart needs it.

A voter's standing describes one moment. A follower whose disk hangs for 12 s of each 18 s counts in the other
6 s, and ``safe-to-restart --wait`` would find them. So each sidecar records the gaps in which the cluster
could not rely on a voter, and puts them into its report. The restart advice reads the gaps of all sidecars.

A gap is either a restart or a dropout. A restart is routine, so it costs only a few seconds.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from math import ceil
from typing import Final, NamedTuple

from raft_exporter.cluster.evidence import ReportedGap
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.history.log_lag import LogHistory
from raft_exporter.health.voters.standing import Absence, Standing, Voter
from raft_exporter.health.voters.voter_input import VoterInput

AFTER_RESTART: Final = 3.0
"""Seconds for which a voter must keep up after a restart. A shorter good moment does not end a gap."""
AFTER_DROPOUT: Final = 30.0
"""Seconds for which a voter must keep up after a dropout."""
AFTER_MANY: Final = 90.0
"""Seconds for which a voter must keep up after ``MANY`` dropouts within ``WITHIN`` seconds."""
MANY: Final = 3
WITHIN: Final = 300.0

_REMEMBERED: Final = 600.0
"""Seconds for which a gap is remembered. That covers a rolling restart with reboots."""
_MOST_GAPS: Final = 12
"""How many gaps of one voter are remembered. This limits the size of a report."""
_REJOINS_IN: Final = 15.0
"""Seconds after a server's start in which a further gap still belongs to that restart.

The leader waits for up to 10 s before it sends to a failed follower again. So a restarted voter can count at
first, and then fall behind.
"""
_ELECTED_IN: Final = 20.0
"""Seconds after the leader's stop until each voter follows its successor. An election can take 15 s."""
_LEARNS_IN: Final = 5.0
"""Seconds after an election until the report of each voter's sidecar names the new leader."""
_FIRST_REPORTS: Final = 10.0
"""Seconds after its start in which a sidecar takes over the gaps that the other sidecars remember."""


class Gap(NamedTuple):
    """A time in which the cluster could not rely on a voter. It lasted until ``ended``, or still lasts."""

    ended: float
    is_restart: bool


class Probation(NamedTuple):
    """A voter must keep up for ``seconds``, which it has done at the time ``until``."""

    until: float
    seconds: float


class Dropouts:
    """The recent gaps of each voter, as this sidecar has seen them."""

    def __init__(self) -> None:
        self._gaps: dict[str, list[Gap]] = {}
        self._stopped_at: dict[str, float] = {}
        """For each voter: the latest sign of a stop that has been entered into its gaps."""
        self._seen_working: set[str] = set()

    def update(
        self,
        voter_input: VoterInput,
        voters: Mapping[str, Voter],
        log: LogHistory,
        started_at: float,
        *,
        is_isolated: bool,
    ) -> None:
        """Record which of the ``voters`` are out of action. This sidecar has run since ``started_at``.

        If this sidecar ``is_isolated``, it can't judge the other voters, and records a gap for its own voter.
        Without that rule, an outage in which all sidecars were isolated would leave no gap.
        """
        now = voter_input.now
        if now - started_at < _FIRST_REPORTS:
            self._inherit(voter_input.reports.values())
        self._gaps = {
            peer: recent
            for peer, gaps in self._gaps.items()
            if peer in voters and (recent := [gap for gap in gaps if now - gap.ended < _REMEMBERED])
        }
        self._stopped_at = {peer: self._stopped_at.get(peer, NEVER) for peer in voters}
        self._seen_working &= voters.keys()
        for peer, voter in voters.items():
            member = voter_input.members[peer]
            has_stopped = self._has_stopped(voter_input, member)
            is_cut_off = is_isolated and peer == voter_input.own_id
            if _is_behind_firewall(voter_input, member, voter):
                self._add(peer, now, is_restart=False)
            elif has_stopped:
                self._add(peer, now, is_restart=True)
            elif is_cut_off or (
                _is_out(member, voter) and not self._awaits_election(voter_input, peer, voter)
            ):
                # A voter that this sidecar has never seen working may be starting, like the sidecar itself.
                may_start = peer == voter_input.own_id or peer in log.returning or member.detected.down
                is_starting = may_start and peer not in self._seen_working
                self._add(peer, now, is_restart=is_starting or self._rejoins(peer, now))
            elif voter.takes_part:
                self._seen_working.add(peer)

    def report(self, now: float) -> tuple[ReportedGap, ...]:
        """Return the gaps for this sidecar's report, the oldest of each voter first."""
        return tuple(
            ReportedGap(peer, max(now - gap.ended, 0.0), gap.is_restart)
            for peer, gaps in self._gaps.items()
            for gap in gaps
        )

    def _inherit(self, reports: Iterable[ReceivedReport]) -> None:
        """Take over each voter's longest history, so that it survives if the sidecars restart in turn."""
        for received in reports:
            for peer, gaps in _gaps_in(received).items():
                if len(gaps) > len(self._gaps.get(peer, ())):
                    self._gaps[peer] = gaps[-_MOST_GAPS:]

    def _has_stopped(self, voter_input: VoterInput, member: Member) -> bool:
        """Return whether there is a new sign that a voter's server has stopped, or is sealed."""
        peer = member.server.id
        stopped_at = voter_input.now if peer in voter_input.sealed else member.stopped_at
        is_new, self._stopped_at[peer] = stopped_at > self._stopped_at[peer], stopped_at
        return is_new

    def _awaits_election(self, voter_input: VoterInput, peer: str, voter: Voter) -> bool:
        """Return whether a voter may lack a leader only because the cluster is changing its leader.

        The voters lose the old leader one after the other, and their sidecars learn of the new one at
        different times. So some voters seem to have lost a leader that the others follow. One sign of such a
        change is that another voter has just stopped. The probes can miss a quick restart, so the other sign
        is that this node has just changed its leader.
        """
        now, stops = voter_input.now, (at for other, at in self._stopped_at.items() if other != peer)
        is_changing = now - voter_input.leader_since < _LEARNS_IN or any(
            now - at < _ELECTED_IN for at in stops
        )
        return voter.absence is Absence.NOT_FOLLOWING and is_changing

    def _rejoins(self, peer: str, now: float) -> bool:
        """Return whether a voter that is out of action is still returning from a restart."""
        if peer not in self._gaps:
            return False
        last = self._gaps[peer][-1]
        goes_on = now - last.ended < AFTER_RESTART or now - self._stopped_at[peer] < _REJOINS_IN
        return last.is_restart and goes_on

    def _add(self, peer: str, now: float, *, is_restart: bool) -> None:
        """Extend a voter's last gap until ``now``, or begin a new one.

        A dropout becomes a restart if the server stops, because a server that shuts down can first look hung.
        """
        gaps = self._gaps.setdefault(peer, [])
        if gaps:
            is_same_start = gaps[-1].is_restart and is_restart and self._stopped_at[peer] <= gaps[-1].ended
            if is_same_start or now - gaps[-1].ended < AFTER_RESTART:
                gaps.pop()
        gaps.append(Gap(now, is_restart))
        del gaps[:-_MOST_GAPS]


def _is_out(member: Member, voter: Voter) -> bool:
    """Return whether a voter is missing, is behind the leader, or has a link that fails.

    One late probe, which makes a member ``suspect``, is not enough. Nor is it a gap that a voter has crashed
    often in the past.
    """
    if voter.standing is not Standing.AT_RISK:
        return voter.standing is Standing.LOST
    if voter.absence is None:
        return member.detected.state is not State.SUSPECT
    return voter.absence is not Absence.REPEATED or not voter.takes_part


def _is_behind_firewall(voter_input: VoterInput, member: Member, voter: Voter) -> bool:
    """Return whether a voter runs, although the probes keep failing to connect. It has not stopped then.

    The first seconds prove nothing, because a voter that has just stopped still seems to work.
    """
    limits, now = voter_input.thresholds, voter_input.now
    if (member.unconnected_for(limits, now) or 0.0) < limits.gone_after:
        return False
    return voter.takes_part or (now - member.heard_at < limits.suspect_after and not member.detected.down)


def _gaps_in(received: ReceivedReport) -> dict[str, list[Gap]]:
    gaps: dict[str, list[Gap]] = {}
    for row in received.assessment.gaps:
        gaps.setdefault(row.peer, []).append(Gap(received.at - row.age, row.is_restart))
    return gaps


def has_dropped_out(reports: Iterable[ReceivedReport], peer: str) -> bool:
    """Return whether the last gap of a voter was a dropout, and not a restart, by any of the ``reports``."""
    gaps = [gap for received in reports for gap in _gaps_in(received).get(peer, ())]
    restarted_at = max((gap.ended for gap in gaps if gap.is_restart), default=NEVER)
    return any(gap.ended > restarted_at + AFTER_RESTART for gap in gaps)


def probations(reports: Iterable[ReceivedReport], voters: Sequence[str], now: float) -> dict[str, Probation]:
    """Return the ``voters`` that have not kept up for long enough, according to any of the ``reports``."""
    histories = [_gaps_in(received) for received in reports]
    # One sidecar can miss a quick restart, so the highest number counts.
    restarts = {
        peer: max((sum(gap.is_restart for gap in each.get(peer, ())) for each in histories), default=0)
        for peer in voters
    }
    found = {}
    for peer in voters:
        crashes = _crashes(restarts[peer], [count for other, count in restarts.items() if other != peer])
        running = (
            one
            for each in histories
            for one in _probations(each.get(peer, ()), max(crashes, _joint_crashes(each, peer)))
        )
        if (longest := max(running, default=None)) and longest.until > now:
            found[peer] = longest
    return found


def _crashes(restarts: int, of_others: Sequence[int]) -> int:
    """Return how many ``restarts`` of a voter were crashes, given the restarts of each other voter.

    A rolling restart stops each voter once, so a voter can be one restart ahead of the others, but not two.
    The others count with their average, because all sidecars can miss a restart of under half a second.
    """
    rounds = ceil(sum(of_others) / max(len(of_others), 1))
    return restarts - rounds if restarts > rounds + 1 else 0


def _joint_crashes(history: Mapping[str, Sequence[Gap]], peer: str) -> int:
    """Return how often a voter has restarted together with another one, or 0 if that happened only once.

    Voters that keep crashing together have equal numbers of restarts, as in rolling restarts. But a rolling
    restart waits for ``AFTER_RESTART`` seconds between two voters.
    """
    others = [gap.ended for other, gaps in history.items() if other != peer for gap in gaps if gap.is_restart]
    own = (gap.ended for gap in history.get(peer, ()) if gap.is_restart)
    joint = sum(any(abs(ended - other) < AFTER_RESTART for other in others) for ended in own)
    return joint if joint > 1 else 0


def _probations(gaps: Sequence[Gap], crashes: int) -> Iterator[Probation]:
    """Yield the probation that follows each gap of one voter. Its last ``crashes`` restarts are dropouts."""
    latest_restarts = [gap for gap in reversed(gaps) if gap.is_restart]
    dropouts = [*(gap for gap in gaps if not gap.is_restart), *latest_restarts[:crashes]]
    for gap in gaps:
        seconds = AFTER_RESTART
        if gap in dropouts:
            recent = sum(0 <= gap.ended - other.ended < WITHIN for other in dropouts)
            seconds = AFTER_MANY if recent >= MANY else AFTER_DROPOUT
        yield Probation(gap.ended + seconds, seconds)
