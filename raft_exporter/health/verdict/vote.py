"""The vote of the sidecars on the leader, the voters and the problems.

The report of this sidecar counts like any other, so sidecars with the same reports get the same result.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cached_property, lru_cache
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Report, Sign
from raft_exporter.cluster.names import listed
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.reports import MAX_REPORTERS, ReceivedReport
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import HealthCheck, Key, Subject
from raft_exporter.health.checks.leader import NO_LEADER
from raft_exporter.health.checks.quorum import DEPARTED, QUORUM_AT_RISK, QUORUM_LOST, UNNAMED_LINK
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.verdict.ballot import Ballot, ballot, missed_removal
from raft_exporter.health.voters.links import broken_links
from raft_exporter.health.voters.standing import UNKNOWN_LOG, Absence, Standing, Voter
from raft_exporter.health.voters.voter_input import VoterInput

_STANDINGS: Final = {str(standing): standing for standing in Standing}
_ABSENCES: Final = {str(absence): absence for absence in Absence}
_LOST: Final = Voter(Standing.LOST, "is unavailable, according to most sidecars")


def is_most(votes: int, of: int) -> bool:
    """Return whether so many sidecars are most of those that have a vote."""
    return 2 * votes > of


class Vote:
    """The reports at the observed time ``now``. ``own`` is that of this sidecar."""

    def __init__(self, state: ClusterState, own: Report, now: float) -> None:
        self._state, self.now, limits = state, now, state.thresholds
        self.restart_time = (own.assessment and own.assessment.restart_time) or 0.0
        belongs = not state.was_removed and not state.identities.is_outsider
        others = state.reports.latest() if belongs else {}
        self.recent = {
            peer: received for peer, received in others.items() if now - received.at < limits.gone_after
        }
        """A late report still counts for the problems that it has, so that they do not come and go."""
        self.recent[own.reporter] = ReceivedReport.of(own, limits, now)
        self.fresh = {
            peer: received
            for peer, received in self.recent.items()
            if now - received.at < limits.suspect_after
        }
        self.credible = {
            peer: received
            for peer, received in self.fresh.items()
            if belongs and not received.report.isolated
        }
        """The reports of the sidecars that have a vote."""
        self._voters = {member.server.id for member in state.members.voters}

    def is_in_each_majority(self, members: Iterable[str]) -> bool:
        """Return whether no majority of the voters can work without one of these members."""
        needed = min(len(self._voters) - majority(len(self._voters)) + 1, MAX_REPORTERS)
        return len(self._voters.intersection(members)) >= needed

    def process_runs(self, peer: str) -> bool | None:
        """Return whether the process of a member runs, as the sidecar on its host sees it. None: unknown."""
        received = self.fresh.get(peer)
        contact = None if received is None else received.members.get(peer)
        if received is None or contact is None:
            return None
        if contact.refused:
            return received.report.sealed
        return received.at - contact.contact_at < self._state.thresholds.suspect_after or None

    def is_down(self, peer: str) -> bool:
        """Return whether a member's own sidecar says that its process is gone, is sealed, or has no data."""
        state, member = self._state, self._state.members.get(peer)
        has_no_data = member is not None and self.now - member.not_joined_at < state.thresholds.suspect_after
        return self.process_runs(peer) is False or state.is_sealed(peer, self.now) or has_no_data

    def follows_successor(self, peer: str) -> bool:
        """Return whether there is a leader, and the sidecar of a member says that it is not this one."""
        return self.leader is not None and peer in self.credible and self.credible[peer].report.follows

    def cannot_connect(self, peer: str) -> set[str]:
        """Return the voters whose sidecars can't connect to a member."""
        contacts = ((reporter, received.members.get(peer)) for reporter, received in self.credible.items())
        failing = {reporter for reporter, contact in contacts if contact and contact.unconnected is not None}
        return (failing & self._voters) - {peer}

    def cannot_forward(self) -> set[str]:
        """Return the voters whose sidecars report that requests do not reach the leader."""
        return {
            reporter
            for reporter, received in self.credible.items()
            if reporter in self._voters and (reporter, Sign.REQUESTS_FAIL) in received.assessment.signs
        }

    def known_to(self, reporter: str) -> set[str]:
        """Return the voters whose standing a sidecar knows."""
        if reporter not in self.credible:
            return set()
        return {reporter, *(peer for peer, opinions in self._opinions.items() if reporter in opinions)}

    @cached_property
    def leader(self) -> str | None:
        """The member that most sidecars name, unless its own sidecar contradicts. The term breaks a tie."""
        support: dict[str, list[int]] = defaultdict(list)
        for received in self.credible.values():
            leader, log = received.leader, received.report.log
            denies = leader in self.credible and self.credible[leader].denies_leading
            if leader in self._state.members and not denies:
                support[leader].append((log and log.term) or 0)
        ranks = sorted(((len(terms), max(terms)), leader) for leader, terms in support.items())
        return ranks[-1][1] if ranks and (len(ranks) == 1 or ranks[-1][0] > ranks[-2][0]) else None

    def voters(self, own: Mapping[str, Voter]) -> dict[str, Voter]:
        """Return the standing of each voter. ``own`` has those for this sidecar.

        It is lost if most sidecars say so. It counts only if no sidecar of a working voter doubts that.
        """
        lost = {
            peer
            for peer, opinions in self._opinions.items()
            if is_most(sum(voter.standing is Standing.LOST for voter in opinions.values()), len(opinions))
        }
        working = self._voters - lost
        return {peer: self._voter(peer, voter, working) for peer, voter in own.items()}

    def is_proven_lost(self, peer: str) -> bool:
        """Return whether no majority can be using a voter.

        Only the leader has to connect to it. So a follower proves nothing, unless its leader agrees.
        """
        opinions = self._opinions.get(peer, {})
        claims = {reporter for reporter, voter in opinions.items() if voter.standing is Standing.LOST}
        contradicts = peer in opinions and peer not in claims
        proofs = (reporter for reporter in claims if self.recent[reporter].leader in {"", *claims})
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
        return self.proves(claims | self.failing.get((QUORUM_LOST.name, ""), set()))

    def proves(self, claims: Iterable[str]) -> bool:
        """Return whether each majority has one of these members, or one that is down."""
        return self.is_in_each_majority({*claims, *filter(self.is_down, self._voters)})

    @cached_property
    def failing(self) -> dict[Key, set[str]]:
        """The sidecars at which each problem fires."""
        return self._reporters(self._checks_of)

    def problems(self, own: Mapping[Key, Problem], voters: Mapping[str, Voter]) -> Iterator[Problem]:
        """Yield each problem that most sidecars have, or one sidecar if only one can detect it.

        ``own`` are the problems of this sidecar, which have more details than a report.
        """
        pending = self._reporters(lambda received: received.assessment.confirming)
        without_quorum = self._without_quorum(voters)
        failing = self.failing | self._without_leader(without_quorum)
        for key in failing.keys() | pending.keys():
            sidecars = failing.get(key, set())
            problem = own.get(key)
            if problem is None or self._has_other_cause(problem, sidecars):
                problem = self._reported(key, sidecars, voters)
            awaits_proof = problem.check.means_no_majority and pending[key] and not self.proves(sidecars)
            sees_worse = without_quorum if problem.check is QUORUM_AT_RISK else set()
            if self._is_agreed(problem, sidecars, sees_worse) and not awaits_proof:
                yield self._agreed(problem, Phase.FIRING, sidecars)
            elif problem.check.show_pending and self._is_agreed(problem, sidecars | pending[key], set()):
                yield self._agreed(problem, Phase.PENDING, sidecars | pending[key])

    def wait_of(self, problem: Problem) -> float:
        """Return the seconds until a problem notifies: the shortest wait at any sidecar that has it."""

        def at(received: ReceivedReport) -> float:
            waits = {(check, peer): seconds for check, peer, seconds in received.assessment.waiting}
            return waits.get(problem.key, 0.0)

        return min((at(self.recent[reporter]) for reporter in problem.sidecars), default=0.0)

    @property
    def covering(self) -> set[Key]:
        """The alerts of any sidecar that can hide others."""
        return {key for received in self.recent.values() for key in received.assessment.covering}

    def has_passed(self, problem: Problem) -> bool:
        """Return whether a sidecar that can detect a problem reports that it does not exist."""
        able = problem.sidecars & self.fresh.keys() if problem.check.needs_one_sidecar else self.credible
        return any(ballot(self.fresh[reporter], problem) is Ballot.PASSING for reporter in able)

    def _without_quorum(self, voters: Mapping[str, Voter]) -> set[str]:
        """Return the sidecars that find the quorum lost, if the vote on the voters does not confirm that."""
        possible = sum(voter.standing is not Standing.LOST for voter in voters.values())
        is_lost = possible < majority(len(self._voters))
        return set() if is_lost else self.failing.get((QUORUM_LOST.name, ""), set())

    def _without_leader(self, without_quorum: Iterable[str]) -> dict[Key, set[str]]:
        """Count votes for a lost quorum as votes for a missing leader, if the sidecars blame each other.

        Otherwise, neither problem would get a majority.
        """
        sidecars = {reporter for reporter in without_quorum if self.recent[reporter].assessment.leaderless}
        if not sidecars or self.leader:
            return {}
        key = NO_LEADER.name, ""
        return {key: sidecars | self.failing.get(key, set())}

    def _is_agreed(self, problem: Problem, sidecars: set[str], sees_worse: set[str]) -> bool:
        """Return whether these sidecars outvote the others. One that ``sees_worse`` is not against them."""
        name = problem.check.name
        if problem.check.needs_one_sidecar:
            return bool(sidecars)
        if problem.check.subject is Subject.CLUSTER:  # each sidecar must count the same ballots
            about = self._missed_by(sidecars) if problem.check.about_voters else []
            problem = replace(problem, members=about)
        against = sum(
            reporter not in sidecars
            and reporter not in sees_worse
            and ballot(received, problem) is Ballot.PASSING
            and (problem.check.means_no_majority or name not in received.assessment.abstains)
            and not (problem.check is NO_LEADER and self.is_down(reporter))  # it hears no leader anyway
            and not any(missed_removal(received, self.recent[other], problem) for other in sidecars)
            for reporter, received in self.credible.items()
        )
        return len(sidecars) > against

    def _agreed(self, problem: Problem, phase: Phase, sidecars: set[str]) -> Problem:
        blocks_writes = problem.check.blocks_writes(problem.cause)
        if blocks_writes is None and is_most(len(sidecars), len(self._voters)):
            blocks_writes = True
        return replace(
            problem,
            phase=phase,
            raise_after=problem.raise_after if problem.own or phase is Phase.PENDING else 0.0,
            sidecars=frozenset(sidecars),
            disabled=all(
                problem.check.name in self.recent[reporter].assessment.disabled for reporter in sidecars
            ),
            missing_ids=self._at_risk(sidecars) if problem.check is QUORUM_AT_RISK else (),
            leader=self.leader or "",
            blocks_writes=blocks_writes,
        )

    def _at_risk(self, sidecars: Iterable[str]) -> tuple[str, ...]:
        """Return the members that most of these sidecars name. Those before version 0.5.0 name none.

        If they blame each other, the side of the leader wins. So all sidecars give the alert the same label.
        """
        lists = [named for reporter in sidecars if (named := self.recent[reporter].assessment.at_risk)]
        return self._in_most(lists) or self._in_most([named for named in lists if self.leader not in named])

    def _in_most(self, lists: Sequence[Sequence[str]]) -> tuple[str, ...]:
        counts = Counter(peer for named in lists for peer in {*named} & self._state.expected)
        return tuple(sorted(peer for peer, count in counts.items() if is_most(count, len(lists))))

    def _has_other_cause(self, own: Problem, sidecars: set[str]) -> bool:
        """Return whether a problem that is only pending here fires at these sidecars for another reason."""
        if not own.check.needs_one_sidecar or own.cause is None or self._state.node.id in sidecars:
            return False
        named = self._causes(own.key, sidecars)
        return bool(named) and own.cause.name not in named

    def _causes(self, key: Key, sidecars: set[str]) -> Counter[str]:
        return Counter(
            row[2] for reporter in sidecars for row in self.recent[reporter].report.causes if row[:2] == key
        )

    def _reported(self, key: Key, sidecars: set[str], voters: Mapping[str, Voter]) -> Problem:
        """Return a problem that only other sidecars have, with the cause that most of them name."""
        check, peer = BY_NAME[key[0]], key[1]
        named = self._causes(key, sidecars)
        causes = (cause for cause in check.causes if named[cause.name])
        members = self._missing(check, voters) if check.subject is Subject.CLUSTER else [peer]
        if check is QUORUM_AT_RISK and (at_risk := self._at_risk(sidecars)):
            members = [member for member in members if member in at_risk]  # the cause applies only to these
        cause = max(causes, key=lambda cause: named[cause.name], default=None)
        if check is QUORUM_AT_RISK and not members and self._miss_former_member(sidecars):
            cause = DEPARTED  # the cluster may have been recovered without it, so do not advise to start it
        elif cause and cause.name == UNNAMED_LINK.name and len(members) <= 1:
            cause = UNNAMED_LINK
        return Problem(
            check=check,
            peer=peer,
            since=self.now,
            raise_after=check.raise_after(self._state.thresholds),
            cause=cause,
            members=members,
            abandoned=bool(check.abandoned_step)
            and any(self._state.members[member].abandoned for member in members),
        )

    def _miss_former_member(self, sidecars: Iterable[str]) -> bool:
        """Return whether these sidecars miss a voter that was removed before this one started."""
        return any(peer not in self._state.members for peer in self._missed_by(sidecars))

    def _missed_by(self, sidecars: Iterable[str]) -> list[str]:
        """Return the voters that any of these sidecars reports as missing."""
        rows = (row for reporter in sidecars for row in self.recent[reporter].assessment.voters)
        return list({row.peer for row in rows if row.absence})

    def _missing(self, check: HealthCheck, voters: Mapping[str, Voter]) -> list[str]:
        """Return the members that a problem of the cluster is about."""
        if not check.about_voters:
            return []
        absent = [peer for peer, voter in voters.items() if voter.absence]
        if check is QUORUM_AT_RISK and len(self._voters.difference(absent)) < majority(len(self._voters)):
            return []  # the report is from before the last failure. The ledger knows what it was about.
        return absent or sorted(
            set().union(*broken_links(VoterInput.of(self._state, self.now), self._voters))
        )

    def _checks_of(self, received: ReceivedReport) -> Iterable[Key]:
        """A check keeps firing for a moment after its end. A late report must not prolong that moment."""
        has_found_leader = received.leader and received.report.reporter not in self.fresh
        return (key for key in received.report.checks if not (has_found_leader and key[0] == NO_LEADER.name))

    def _reporters(self, keys: Callable[[ReceivedReport], Iterable[Key]]) -> dict[Key, set[str]]:
        """Return the sidecars that have each problem. Checks of later versions are ignored."""
        found: dict[Key, set[str]] = defaultdict(set)
        for reporter, received in self.recent.items():
            for name, peer in keys(received):
                if (check := BY_NAME.get(name)) and self._may_report(received.report, check, peer):
                    found[name, peer].add(reporter)
        return found

    def _may_report(self, report: Report, check: HealthCheck, peer: str) -> bool:
        if check.subject is Subject.NODE:
            return peer == report.reporter
        is_known = peer in self._state.members if check.subject is Subject.MEMBER else not peer
        return is_known and (check.needs_one_sidecar or (bool(self.credible) and not report.isolated))

    @cached_property
    def _opinions(self) -> dict[str, dict[str, Voter]]:
        """The standing of each voter for each sidecar that knows something about it."""
        found: dict[str, dict[str, Voter]] = defaultdict(dict)
        for reporter, received in self.credible.items():
            for row in received.assessment.voters:
                if row.peer in self._voters and (
                    voter := _opinion(row.standing, row.absence, row.takes_part)
                ):
                    found[row.peer][reporter] = voter
        return dict(found)

    def _voter(self, peer: str, own: Voter, working: set[str]) -> Voter:
        """Return the standing of one voter. The ``working`` voters are those that are not lost."""
        opinions = self._opinions.get(peer)
        if not opinions or set(opinions.values()) == {own}:
            return own
        trusted = {reporter: voter for reporter, voter in opinions.items() if reporter in working} or opinions
        agreed = self._standing(trusted) if peer in working else _LOST
        if agreed == UNKNOWN_LOG:
            return agreed
        absences = [voter.absence for voter in opinions.values() if voter.absence]
        return replace(
            own if own.standing is agreed.standing else agreed,
            absence=max(absences, key=absences.count) if is_most(len(absences), len(opinions)) else None,
            takes_part=peer in working
            and is_most(sum(voter.takes_part for voter in trusted.values()), len(trusted)),
        )

    def _standing(self, opinions: Mapping[str, Voter]) -> Voter:
        """Return the worst opinion about a voter that is not lost."""
        doubting = [
            self._state.name_of(reporter) or "this node"
            for reporter, voter in opinions.items()
            if voter.standing in {Standing.AT_RISK, Standing.LOST}
        ]
        if doubting:
            return Voter(
                Standing.AT_RISK, f"is not healthy, according to the sidecar on {listed(sorted(doubting))}"
            )
        counts = any(voter.standing is Standing.COUNTS for voter in opinions.values())
        return Voter(Standing.COUNTS) if counts else UNKNOWN_LOG


@lru_cache
def _opinion(standing: str, absence: str, takes_part: bool) -> Voter | None:
    """Return what a report says about a voter. None if its sidecar knows nothing about it."""
    voter = Voter(_STANDINGS.get(standing, Standing.UNKNOWN), "", _ABSENCES.get(absence), takes_part)
    return None if voter.is_unknown else voter
