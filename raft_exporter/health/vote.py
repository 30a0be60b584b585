"""The vote of the sidecars on the leader, the voters and the problems.

The report of this sidecar counts like any other, so sidecars with the same reports get the same result.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from typing import Final, NamedTuple

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Report, ReportedVoter
from raft_exporter.cluster.names import listed
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.reports import MAX_REPORTERS, ReceivedReport
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import HealthCheck, Key, Subject
from raft_exporter.health.checks.members import PEER_OFFLINE
from raft_exporter.health.checks.quorum import NO_LEADER, QUORUM_LOST
from raft_exporter.health.voters import UNSEEN_LOG, Absence, Standing, Voter

ABOUT_ALL: Final = frozenset({QUORUM_LOST.name, NO_LEADER.name})
"""The checks that say that no majority works. To a node that is cut off, it always looks like that."""

_STANDINGS: Final = {str(each): each for each in Standing}
_ABSENCES: Final = {str(each): each for each in Absence}


def is_most(votes: int, of: int) -> bool:
    """Return whether so many sidecars are most of those that have a vote."""
    return 2 * votes > of


class Agreed(NamedTuple):
    """A problem that enough ``sidecars`` have. If it is not active, it is being confirmed."""

    check: HealthCheck
    peer: str
    sidecars: frozenset[str]
    is_active: bool


class Vote:
    """The reports at the observed time ``now``. ``own`` is that of this sidecar."""

    def __init__(self, state: ClusterState, own: Report, now: float) -> None:
        self._state, self._now, limits = state, now, state.thresholds
        belongs = state.current_members is None and not state.identities.is_outsider
        others = state.reports.latest() if belongs else {}
        self._recent = {peer: each for peer, each in others.items() if now - each.at < limits.gone_after}
        """A late report still counts for the problems that it has, so that they do not come and go."""
        self._recent[own.reporter] = ReceivedReport.of(own, limits, now)
        self._fresh = {
            peer: each for peer, each in self._recent.items() if now - each.at < limits.suspect_after
        }
        self.witnesses = {
            peer: each for peer, each in self._fresh.items() if belongs and not each.report.isolated
        }
        """The reports of the sidecars that have a vote."""
        self._voters = {each.server.id for each in state.members.voters}

    def is_in_each_majority(self, members: Iterable[str]) -> bool:
        """Return whether no majority of the voters can work without one of these members."""
        needed = min(len(self._voters) - majority(len(self._voters)) + 1, MAX_REPORTERS)
        return len(self._voters.intersection(members)) >= needed

    def process_runs(self, peer: str) -> bool | None:
        """Return whether the process of a member runs, as the sidecar on its host sees it. None: unknown."""
        received = self._fresh.get(peer)
        contact = None if received is None else received.members.get(peer)
        if received is None or contact is None:
            return None
        if contact.refused:
            return received.report.sealed
        return received.at - contact.contact_at < self._state.thresholds.suspect_after or None

    def is_down(self, peer: str) -> bool:
        """Return whether the sidecar on the host of a member says that its process is gone, or is sealed."""
        return self.process_runs(peer) is False or self._state.is_sealed(peer, self._now)

    def cannot_connect(self, peer: str) -> set[str]:
        """Return the voters whose sidecars can't connect to a member."""
        contacts = ((each, received.members.get(peer)) for each, received in self.witnesses.items())
        failing = {each for each, contact in contacts if contact and contact.unconnected is not None}
        return (failing & self._voters) - {peer}

    def known_to(self, reporter: str) -> set[str]:
        """Return the voters whose standing a sidecar knows. A sidecar before 0.3.0 counts as knowing all."""
        if reporter not in self.witnesses:
            return set()
        if reporter not in self._assessing:
            return set(self._voters)
        return {reporter, *(peer for peer, opinions in self._opinions.items() if reporter in opinions)}

    @cached_property
    def leader(self) -> str | None:
        """The member that most sidecars name, unless its own sidecar contradicts. The term breaks a tie."""
        support: dict[str, list[int]] = defaultdict(list)
        for report in (each.report for each in self.witnesses.values()):
            leader = _leader_of(report)
            own = self.witnesses.get(leader)
            if leader in self._state.members and not (own and own.report.follows):
                support[leader].append((report.log and report.log.term) or 0)
        ranks = sorted(((len(terms), max(terms)), leader) for leader, terms in support.items())
        return ranks[-1][1] if ranks and (len(ranks) == 1 or ranks[-1][0] > ranks[-2][0]) else None

    def voters(self, own: Mapping[str, Voter]) -> dict[str, Voter]:
        """Return the standing of each voter. ``own`` has those for this sidecar.

        It is lost if most sidecars say so. It counts only if no sidecar of a working voter doubts that.
        """
        lost = {
            peer
            for peer, opinions in self._opinions.items()
            if is_most(sum(each.standing is Standing.LOST for each in opinions.values()), len(opinions))
        }
        return {peer: self._voter(peer, voter, lost) for peer, voter in own.items()}

    def is_proven_lost(self, peer: str) -> bool:
        """Return whether no majority can be using a voter.

        Only the leader has to connect to it. So a follower proves nothing, unless its leader agrees.
        """
        opinions = self._opinions.get(peer, {})
        claims = {each for each, voter in opinions.items() if voter.standing is Standing.LOST}
        claims |= self._detectors.get((PEER_OFFLINE.name, peer), set()) - self._assessing
        contradicts = peer in opinions and peer not in claims
        proofs = (each for each in claims if _leader_of(self._recent[each].report) in {"", *claims})
        return self.is_down(peer) or (self.is_in_each_majority(proofs) and not contradicts)

    def proves_no_quorum(self) -> bool:
        """Return whether each majority has a voter that is down, or whose sidecar finds no quorum."""
        missing = Counter(
            reporter
            for opinions in self._opinions.values()
            for reporter, voter in opinions.items()
            if voter.standing is Standing.LOST
        )
        spare = len(self._voters) - majority(len(self._voters))
        claims = {reporter for reporter, count in missing.items() if count > spare}
        return self.proves(claims | self._detectors.get((QUORUM_LOST.name, ""), set()))

    def proves(self, claims: Iterable[str]) -> bool:
        """Return whether each majority has one of these members, or one that is down."""
        return self.is_in_each_majority({*claims, *filter(self.is_down, self._voters)})

    def problems(self) -> Iterator[Agreed]:
        """Yield each problem that most sidecars have, or one sidecar if only one can detect it."""
        active, confirming = self._detectors, self._keys(confirming=True)
        for name, peer in active.keys() | confirming.keys():
            check, detectors = BY_NAME[name], active.get((name, peer), set())
            if self._is_agreed(check, detectors):
                yield Agreed(check, peer, frozenset(detectors), is_active=True)
            elif check.evident and self._is_agreed(check, everyone := detectors | confirming[name, peer]):
                yield Agreed(check, peer, frozenset(everyone), is_active=False)

    def reports_of(self, sidecars: Iterable[str]) -> list[Report]:
        """Return the reports of some sidecars that have a problem."""
        return [self._recent[each].report for each in sorted(sidecars)]

    def _is_agreed(self, check: HealthCheck, detectors: set[str]) -> bool:
        if check.needs_one_sidecar:
            return bool(detectors)
        able = {
            peer
            for peer, each in self.witnesses.items()
            if check.name in ABOUT_ALL
            or not (each.report.assessment and check.name in each.report.assessment.blind)
        }
        return is_most(len(detectors), len(able | detectors))

    @cached_property
    def _detectors(self) -> dict[Key, set[str]]:
        return self._keys(confirming=False)

    @cached_property
    def _assessing(self) -> set[str]:
        return {peer for peer, each in self._recent.items() if each.report.assessment is not None}

    def _keys(self, *, confirming: bool) -> dict[Key, set[str]]:
        """Return the sidecars that have each problem. Checks of later versions are ignored."""
        found: dict[Key, set[str]] = defaultdict(set)
        for reporter, report in ((peer, each.report) for peer, each in self._recent.items()):
            pending = report.assessment.confirming if report.assessment else ()
            for name, peer in pending if confirming else report.checks:
                if (check := BY_NAME.get(name)) and self._may_report(report, check, peer):
                    found[name, peer].add(reporter)
        return found

    def _may_report(self, report: Report, check: HealthCheck, peer: str) -> bool:
        if check.subject is Subject.NODE:
            return peer == report.reporter
        is_known = peer in self._state.members if check.subject is Subject.MEMBER else not peer
        return is_known and (check.needs_one_sidecar or (bool(self.witnesses) and not report.isolated))

    @cached_property
    def _opinions(self) -> dict[str, dict[str, Voter]]:
        """The standing of each voter for each sidecar that knows something about it."""
        found: dict[str, dict[str, Voter]] = defaultdict(dict)
        for reporter, received in self.witnesses.items():
            for each in received.report.assessment.voters if received.report.assessment else ():
                if each.peer in self._voters and not (voter := _decoded(each)).is_unknown:
                    found[each.peer][reporter] = voter
        return dict(found)

    def _voter(self, peer: str, own: Voter, lost: set[str]) -> Voter:
        opinions = self._opinions.get(peer)
        if not opinions:
            return own
        working = {each: voter for each, voter in opinions.items() if each in self._voters - lost} or opinions
        doubting = [
            each for each, voter in working.items() if voter.standing in {Standing.AT_RISK, Standing.LOST}
        ]
        if peer in lost:
            standing, cause = Standing.LOST, "is unavailable, according to most sidecars"
        elif doubting:
            standing, cause = (
                Standing.AT_RISK,
                f"is not healthy, according to the sidecar on {self._names(doubting)}",
            )
        elif any(each.standing is Standing.COUNTS for each in working.values()):
            standing, cause = Standing.COUNTS, ""
        else:
            return UNSEEN_LOG
        ((absence, count),) = Counter(each.absence for each in opinions.values()).most_common(1)
        return replace(
            own if own.standing is standing else Voter(standing, cause),
            absence=absence if is_most(count, len(opinions)) or peer in lost else None,
            confirms=is_most(sum(each.confirms for each in working.values()), len(working))
            and peer not in lost,
        )

    def _names(self, sidecars: Iterable[str]) -> str:
        return listed(sorted(self._state.name_of(each) or "this node" for each in sidecars))


def _leader_of(report: Report) -> str:
    named = report.leader if report.assessment is None else report.assessment.leader
    return report.reporter if report.leads else named


def _decoded(voter: ReportedVoter) -> Voter:
    standing = _STANDINGS.get(voter.standing, Standing.UNKNOWN)
    return Voter(standing, absence=_ABSENCES.get(voter.absence), confirms=voter.confirms)
