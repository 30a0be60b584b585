"""How far each member's log is behind the leader's, and whether a member that was away has caught up.

Lag is measured in seconds, not in entries: how long ago the leader first had an entry that the member still
lacks. ``trends.py`` feeds :class:`LogHistory`. The assessment of the voters, the checks about replication and
the restart advice read it.
"""

from collections import deque
from collections.abc import Collection, Iterator
from itertools import groupby, pairwise
from typing import Final, NamedTuple

from raft_exporter.cluster.evidence import NodeStatus
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.membership import Members
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.states import NEVER, Reason, State

CAUGHT_UP: Final = 3.0
"""The most seconds by which a member's log can be behind, and still count as caught up.

The sidecar knows the log indexes only to within a second or two.
"""

CATCH_UP_TIME: Final = 75.0
"""Seconds that a returning member gets to catch up with the leader, in addition to its time to restart.

For comparison, a snapshot of 500 MB takes 40 s at 100 Mbit/s.
"""

TRAILING_LOGS: Final = 10_240
"""The entries that a leader keeps after a snapshot, unless the server reports its setting."""

_BATCH: Final = 64
"""The entries that the leader sends at once (``MaxAppendEntries``)."""
_STANDSTILL: Final = 6
"""Seconds for which a member's log index must stay the same before the log counts as standing still.

Some followers report their index only every 5 s.
"""

_SAMPLES: Final = 60
"""The length of the history, with one sample per second. A lagging follower has this long to gain ground."""

_REPORTED: Final = 12.0
"""Seconds for which a member's reported log index counts as recent.

Some followers report their index only to the leader, every 5 s, and the sidecar then has to ask the leader.
"""

_STARTED: Final = 15.0
"""Seconds after which a returning member counts as caught up, if the sidecar has never seen its log.

The leader waits for up to 10 s before it sends to a failed follower again. So after this time, the member is
at least receiving entries or a snapshot.
"""


class LogPositions(NamedTuple):
    """What the sidecar knows about the logs at one moment."""

    members: Members
    leader: str | None
    status: NodeStatus | None
    """The recent status of the node."""
    has_no_snapshot: bool
    """The node has never taken a snapshot."""
    trailing_logs: int


class LogHistory:
    """The last log index of the leader and of each follower in the last minute, once per second."""

    def __init__(self) -> None:
        self._samples: deque[tuple[float, int, dict[str, int]]] = deque(maxlen=_SAMPLES)
        self._term = 0
        self._away_at: dict[str, float] = {}
        """For each member that has not caught up: when it was last down or new, or began a snapshot."""
        self._catching_up: set[str] = set()
        self._had_log: set[str] = set()
        """The members whose log index the sidecar can see, or could see until they went down.

        If such a member returns and its log index stays unknown, it may have lost its data.
        """
        self.needing_snapshot: set[str] = set()
        """The ``returning`` members that install a snapshot, or whose log index shows that they need one."""
        self.behind: dict[str, float | None] = {}
        """For each member, by id: how many seconds its log is behind the leader's, at most 60.

        The value is None if the lag is unknown. For example, the member's last log index is more than
        ``_REPORTED`` seconds old, or is from before the member's restart.
        """

    def update(self, logs: LogPositions, now: float) -> None:
        """Record the log positions of all members at the time ``now``, and update how far each is behind."""
        leader = logs.leader
        self._add_sample(logs, now)
        self._update_had_log(logs, now)
        leading = logs.members.get(leader or "")
        leader_is_known = leading is None or has_recent_log(leading, now)
        was_away_at, self._away_at, self._catching_up, self.behind = self._away_at, {}, set(), {}
        for peer, member in logs.members.items():
            away_at = now if _is_away(member) else was_away_at.get(peer, now if _installs(member) else NEVER)
            behind = None
            if member.log_at > max(away_at, now - _REPORTED):
                behind = 0.0 if peer == leader else self._behind(member, member.log_at)
            self.behind[peer] = behind if leader_is_known else None
            if away_at > NEVER and not self._has_caught_up(member, behind, away_at, now, leader):
                self._add_returning(member, behind, away_at, now)
        self.needing_snapshot = {peer for peer in self.returning if self._needs_snapshot(logs, peer)}

    def _update_had_log(self, logs: LogPositions, now: float) -> None:
        self._had_log = {
            peer
            for peer, member in logs.members.items()
            if has_recent_log(member, now)
            or (peer in self._had_log and (peer in self.returning or not _is_fresh(member)))
        }

    def _has_caught_up(
        self, member: Member, behind: float | None, away_at: float, now: float, leader: str | None
    ) -> bool:
        """Return whether a member that was last away at ``away_at`` has caught up.

        Some set-ups never show a member's log. The member then counts as caught up after 15 s, because it
        would otherwise be missing forever after its first restart.
        """
        if not _is_fresh(member):
            return False
        if member.server.id == leader or behind is not None:
            return (behind or 0.0) <= CAUGHT_UP
        if self._has_lost_log(member, away_at, now):
            return False
        since = max(away_at, member.log_at, member.detected.since)
        return now - since >= _STARTED and not member.evidence.unanswered

    def _has_lost_log(self, member: Member, away_at: float, now: float) -> bool:
        return member.server.id in self._had_log and member.log_at <= max(away_at, now - _REPORTED)

    def has_lost_log(self, member: Member, now: float) -> bool:
        """Return whether a member's log was known before it left, and has not been reported since its return.

        The member may have lost its data. For example, a server without data rejects the token with which its
        sidecar reads the log. So the member has not caught up, however long that lasts.
        """
        away_at = self._away_at.get(member.server.id)
        return away_at is not None and self._has_lost_log(member, away_at, now)

    def _needs_snapshot(self, logs: LogPositions, peer: str) -> bool:
        member = logs.members[peer]
        if _is_away(member):
            return False
        if _installs(member) or peer in self.needing_snapshot or self._has_jumped(peer):
            return True
        index = 0 if member.last_log_index is None and member.grace_until > NEVER else member.last_log_index
        if index is None or not self._samples or logs.has_no_snapshot:
            return False
        return self._samples[-1][1] - index > logs.trailing_logs

    def _has_jumped(self, peer: str) -> bool:
        """Return whether a member's log stood still, grew by over a batch at once, and stood still again.

        That is how an installed snapshot looks from outside.
        """
        indexes = (logs[peer] for at, _, logs in self._samples if peer in logs and at > self._away_at[peer])
        runs = [(index, len(list(run)) > _STANDSTILL) for index, run in groupby(indexes)]
        return any(stood and stands and new - old > _BATCH for (old, stood), (new, stands) in pairwise(runs))

    def _add_sample(self, logs: LogPositions, now: float) -> None:
        term = _newest_term(logs, now)
        index = _last_log_index(logs, term, now)
        if index is None:
            self._samples.clear()
            return
        if term != self._term and any(earlier > index for _, earlier, _ in self._samples):
            # The old samples are invalid: the former leader had entries that it never replicated.
            self._samples.clear()
        self._term = term
        if not self._samples or now - self._samples[-1][0] >= 1:
            followers = {
                peer: member.last_log_index
                for peer, member in logs.members.items()
                if peer != logs.leader and member.last_log_index is not None and has_answered(member, now)
            }
            self._samples.append((now, index, followers))

    def _add_returning(self, member: Member, behind: float | None, away_at: float, now: float) -> None:
        self._away_at[member.server.id] = away_at
        is_online = member.detected.state is State.ONLINE
        if behind is None and is_online:
            behind = self._behind(member, now)  # use the member's last index from before its absence
        lags = (behind or 0.0) > CAUGHT_UP
        may_be_empty = is_online and self.has_lost_log(member, now)
        if _installs(member) or lags or may_be_empty:
            self._catching_up.add(member.server.id)

    def is_catching_up(self, peer: str) -> bool:
        """Return whether a member has returned or joined, and evidence shows that it has not caught up.

        That is so if the member is behind the leader, installs a snapshot, or may have lost its log.
        """
        return peer in self._catching_up

    @property
    def returning(self) -> Collection[str]:
        """The members that are not known to have caught up since they were down or new."""
        return self._away_at.keys()

    def catches_up_for(self, peer: str, now: float) -> float:
        """Return the seconds for which a member has tried to catch up. 0 if it is not known to be behind."""
        return now - self._away_at[peer] if peer in self._catching_up else 0.0

    def returns_for(self, peer: str, now: float) -> float:
        """Return the seconds since a member was last down or new. The member must be in ``returning``."""
        return now - self._away_at[peer]

    def lagging(self, now: float) -> Iterator[tuple[str, float]]:
        """Yield each follower that is not catching up, with the seconds by which it is behind, at most 60.

        A follower is not catching up if its gap in entries has shrunk by less than a tenth in the last
        minute. One that returned within that minute is left out, because it can still catch up.
        """
        if not self._samples:
            return
        (_, first, before), (_, last, followers) = self._samples[0], self._samples[-1]
        for peer, index in followers.items():
            if self.has_minute_of(peer) and last - index > 0.9 * max(first - before[peer], 0):
                yield peer, now - self.exceeded_at(index, now)

    def has_minute_of(self, peer: str) -> bool:
        """Return whether the history spans a full minute, and has the follower's log index at both ends."""
        return len(self._samples) == _SAMPLES and peer in self._samples[0][2] and peer in self._samples[-1][2]

    def exceeded_at(self, index: int | None, now: float) -> float:
        """Return when the leader first had more entries than ``index``, or ``now`` if that is unknown."""
        if index is None or not self._samples or self._samples[-1][1] <= index:
            return now
        return next(at for at, leader, _ in self._samples if leader > index)

    @property
    def last_index(self) -> int | None:
        """The leader's last log index. None if it is unknown."""
        return self._samples[-1][1] if self._samples else None

    @property
    def growth(self) -> float:
        """The entries per second by which the leader's log has grown in the last minute."""
        if len(self._samples) < 2:
            return 0.0
        (start, first, _), (end, last, _) = self._samples[0], self._samples[-1]
        return max(last - first, 0) / (end - start)

    def _behind(self, member: Member, at: float) -> float | None:
        """Return by how many seconds a member's log is behind the leader's. None if that is unknown.

        The result is the time from when the leader first had an entry that the member lacks, until ``at``.
        """
        index = member.last_log_index
        if index is None or not self._samples:
            return None
        behind = max(at - self.exceeded_at(index, at), 0.0)
        # The lag can be measured only back to the oldest sample. If the member lacked entries even then, the
        # real lag can be much longer. For example, a history of 2 s shows a lag of 2 s at most. Such a result
        # must not count as caught up, so return None.
        return None if behind <= CAUGHT_UP and index < self._samples[0][1] else behind


def has_answered(member: Member, now: float) -> bool:
    """Return whether a member is online, and its last log index was reported lately.

    This excludes a member that installs a snapshot, because its log is not expected to grow.
    """
    return _is_fresh(member) and has_recent_log(member, now)


def has_recent_log(member: Member, now: float) -> bool:
    """Return whether any source has reported the log of a member lately."""
    return now - member.log_at < _REPORTED


def _is_fresh(member: Member) -> bool:
    return (member.detected.state, member.detected.reason) == (State.ONLINE, Reason.FRESH)


def _installs(member: Member) -> bool:
    return member.detected.reason is Reason.INSTALLING_SNAPSHOT


def _is_away(member: Member) -> bool:
    detected = member.detected
    is_new = member.grace_until > NEVER and member.evidence.contact_at == NEVER
    return detected.state is State.OFFLINE or detected.reason is Reason.REFUSED or is_new


def _newest_term(logs: LogPositions, now: float) -> int:
    """Return the newest term that most of the voters with a recent log have reached, or 0.

    The term of a single voter proves no election: it also rises while that voter is cut off.
    """
    terms = sorted(voter.term for voter in logs.members.voters if voter.term and has_recent_log(voter, now))
    return terms[-majority(len(terms))] if terms else 0


def _last_log_index(logs: LogPositions, term: int, now: float) -> int | None:
    """Return the leader's last log index, as far as it is known.

    The leader has all entries that this node knows to be committed, so the node's commit index is a lower
    bound. If no source names the leader, use the longest recent log of the newest ``term``.
    """
    leader, status = logs.leader, logs.status
    indexes = []
    if leader is None and (status is None or status.leader_id is None):
        indexes = [
            member.last_log_index
            for member in logs.members.values()
            if has_recent_log(member, now) and (member.term or term) >= term
        ]
    elif leader is not None and leader in logs.members:
        indexes = [logs.members[leader].last_log_index, None if status is None else status.committed]
    return max((index for index in indexes if index is not None), default=None)
