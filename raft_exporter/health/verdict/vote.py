"""Counts the sidecars' votes on who leads, which voters count, and which problems exist.

The input is the latest report of each sidecar, and ``verdict.py`` reads the result. This sidecar's own report
counts like any other, so sidecars that have the same reports get the same result.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cached_property, lru_cache
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Report, Sign, Told
from raft_exporter.cluster.names import listed
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.reports import MAX_REPORTERS, ReceivedReport
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.check import HealthCheck, Key, Subject
from raft_exporter.health.checks.leader import NO_LEADER
from raft_exporter.health.checks.quorum import DEPARTED, QUORUM_AT_RISK, QUORUM_LOST, RETURNED, UNNAMED_LINK
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.verdict.ballot import Ballot, ballot, missed_removal
from raft_exporter.health.voters.links import broken_links
from raft_exporter.health.voters.standing import UNKNOWN_LOG, Absence, Standing, Voter
from raft_exporter.health.voters.voter_input import VoterInput, unlisted_members

_STANDINGS: Final = {str(standing): standing for standing in Standing}
_ABSENCES: Final = {str(absence): absence for absence in Absence}
_LOST: Final = Voter(Standing.LOST, "is unavailable, according to most sidecars")


def is_most(votes: int, of: int) -> bool:
    """Return whether ``votes`` is more than half of ``of``."""
    return 2 * votes > of


class Vote:
    """Counts the reports of all sidecars at the time ``now``. ``own`` is this sidecar's report.

    Reports are keyed by the id of the sender's node. There are three sets, each a subset of the previous one:
    ``recent`` (younger than ``gone_after``), ``fresh`` (younger than ``suspect_after``) and ``credible``
    (also not from an isolated node). If this node was removed or is in another cluster, the sidecar ignores
    the others' reports, and has no vote itself.
    """

    def __init__(self, state: ClusterState, own: Report, now: float) -> None:
        self._state, self.now, limits = state, now, state.thresholds
        self.restart_time = (own.assessment and own.assessment.restart_time) or 0.0
        belongs = not state.was_removed and not state.identities.is_outsider
        others = state.reports.latest() if belongs else {}
        self.recent = {
            peer: received for peer, received in others.items() if now - received.at < limits.gone_after
        }
        """The reports that are younger than ``gone_after``, and this sidecar's own.

        A report that is late still counts for the problems that it lists, so that they do not come and go.
        """
        self.recent[own.reporter] = ReceivedReport.of(own, limits, now)
        self.fresh = {
            peer: received
            for peer, received in self.recent.items()
            if now - received.at < limits.suspect_after
        }
        """The reports that are younger than ``suspect_after``, including those of isolated nodes."""
        self.credible = {
            peer: received
            for peer, received in self.fresh.items()
            if belongs and not received.report.isolated
        }
        """The reports that are younger than ``suspect_after``, and not from an isolated node.

        Only their sidecars have a full vote.
        """
        self._voters = {member.server.id for member in state.members.voters}

    def is_in_each_majority(self, members: Iterable[str]) -> bool:
        """Return whether every possible majority of the voters includes at least one of these members.

        That takes two of three voters, or three of five. The number is capped at ``MAX_REPORTERS``, because a
        sidecar fetches no more reports than that.
        """
        needed = min(len(self._voters) - majority(len(self._voters)) + 1, MAX_REPORTERS)
        return len(self._voters.intersection(members)) >= needed

    def process_runs(self, peer: str) -> bool | None:
        """Return whether a member's process runs, according to the sidecar on its host. None if unknown."""
        received = self.fresh.get(peer)
        contact = None if received is None else received.members.get(peer)
        if received is None or contact is None:
            return None
        if contact.refused:
            # A sealed server runs, although its Raft port is closed.
            return received.report.sealed
        # Silence proves nothing, because the process may only be frozen.
        has_answered = received.at - contact.contact_at < self._state.thresholds.suspect_after
        return True if has_answered else None

    def is_down(self, peer: str) -> bool:
        """Return whether a member's own sidecar says that its server can't vote.

        Its process is then gone or sealed, has no data, or is not in its own Raft configuration.
        """
        state, member = self._state, self._state.members.get(peer)
        has_no_data = member is not None and self.now - member.not_joined_at < state.thresholds.suspect_after
        is_unlisted = peer in unlisted_members(state, self.now)
        return (
            self.process_runs(peer) is False or state.is_sealed(peer, self.now) or has_no_data or is_unlisted
        )

    def follows_successor(self, peer: str) -> bool:
        """Return whether there is a leader, and the sidecar of ``peer`` says that ``peer`` only follows."""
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

    def forwarded_at(self, leader: str) -> float:
        """Return the latest time at or after which requests through most voters have reached the leader.

        The leader counts as one of these voters. The result is ``NEVER`` if too few sidecars report a test.
        """
        followers = self._voters - {leader} - self.cannot_forward()
        times = (
            received.at - age
            for reporter, received in self.credible.items()
            if reporter in followers and (age := received.assessment.forwarded_age) is not None
        )
        newest_first = sorted((self.now, *times), reverse=True)[majority(len(self._voters)) - 1 :]
        return newest_first[0] if newest_first else NEVER

    def known_to(self, reporter: str) -> set[str]:
        """Return the voters of which the sidecar of ``reporter`` knows whether they work, and ``reporter``.

        The set is empty if that sidecar has no recent report, or if its node is isolated.
        """
        if reporter not in self.credible:
            return set()
        return {reporter, *(peer for peer, opinions in self._opinions.items() if reporter in opinions)}

    @cached_property
    def leader(self) -> str | None:
        """The member that most sidecars name as the leader. None if they name none, or if there is a tie.

        A member does not count if its own sidecar says that it does not lead. Of two members with the same
        number of votes, the one with the higher term wins.
        """
        terms_of: dict[str, list[int]] = defaultdict(list)
        for received in self.credible.values():
            leader, log = received.leader, received.report.log
            denies = leader in self.credible and self.credible[leader].denies_leading
            if leader in self._state.members and not denies:
                terms_of[leader].append((log and log.term) or 0)
        if not terms_of:
            return None
        ranks = {leader: (len(terms), max(terms)) for leader, terms in terms_of.items()}
        best = max(ranks.values())
        winners = [leader for leader, rank in ranks.items() if rank == best]
        return winners[0] if len(winners) == 1 else None

    def voters(self, own: Mapping[str, Voter]) -> dict[str, Voter]:
        """Return whether the cluster can rely on each voter, as the sidecars agree.

        ``own`` has this sidecar's own view of each voter.

        A voter is lost if most sidecars that know about it report it as lost. Any other voter is rated by the
        sidecars of the working voters, and one doubt is enough to put it at risk. For example, n3 is at risk
        if n1's sidecar reports it as at risk, even if n2's sidecar finds it healthy.
        """
        lost = {
            peer
            for peer, opinions in self._opinions.items()
            if is_most(sum(voter.standing is Standing.LOST for voter in opinions.values()), len(opinions))
        }
        working = self._voters - lost
        return {peer: self._voter(peer, voter, working) for peer, voter in own.items()}

    def is_proven_lost(self, peer: str) -> bool:
        """Return whether it is proven that the voter ``peer`` is not part of any working majority.

        That is proven in two cases:

        - The voter's own sidecar reports the voter as down.
        - So many sidecars report the voter as lost that each possible majority includes one of their nodes.
          With three voters, that takes two sidecars. The voter's own sidecar must not contradict them.

        A voter that a follower can't reach may still work with the leader. So the report of a follower's
        sidecar counts only if that follower has no leader, or if the leader's sidecar reports the voter as
        lost too.
        """
        if self.is_down(peer):
            return True
        opinions = self._opinions.get(peer, {})
        claims = {reporter for reporter, voter in opinions.items() if voter.standing is Standing.LOST}
        if peer in opinions and peer not in claims:
            return False  # the voter's own sidecar contradicts
        proofs = (reporter for reporter in claims if self.recent[reporter].leader in {"", *claims})
        return self.is_in_each_majority(proofs)

    def proves_no_quorum(self) -> bool:
        """Return whether each possible majority has a voter that is down, or whose sidecar finds no quorum.

        Then no majority can be working on the other side of a partition.
        """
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
        """Return whether enough sidecars claim that no majority works to prove that claim.

        ``claims`` has the members whose sidecars make the claim. It is proven if each possible majority
        includes one of these members, or a voter that is down. For example, with three voters, the claim of
        n1's sidecar is enough if n2 is down.
        """
        return self.is_in_each_majority({*claims, *filter(self.is_down, self._voters)})

    @cached_property
    def failing(self) -> dict[Key, set[str]]:
        """For each problem, the ids of the members at whose sidecars it fires."""
        return self._reporters(self._checks_of)

    def problems(self, own: Mapping[Key, Problem], voters: Mapping[str, Voter]) -> Iterator[Problem]:
        """Yield each problem on which the sidecars agree, as firing or as pending.

        A problem fires if more sidecars vote for it than against it. Some problems can be detected by only
        one sidecar, and the vote of that sidecar is then enough.

        If a problem has too few votes, and its check has ``show_pending``, it is counted a second time. This
        time, the sidecars at which it is still pending vote for it too. If that is enough, the problem is
        pending. An example is a problem that fires at n1, is pending at n2, and is not found at n3.

        ``own`` are the problems of this sidecar, which have more details than a report. ``voters`` are the
        sidecars' agreed view of each voter.
        """
        pending = self._reporters(lambda received: received.assessment.confirming)
        without_quorum = self._without_quorum(voters)
        failing = self.failing | self._without_leader(without_quorum)
        for key in failing.keys() | pending.keys():
            sidecars = failing.get(key, set())
            problem = own.get(key)
            if problem is None or self._has_other_cause(problem, sidecars):
                problem = self._reported(key, sidecars, voters)
            # A problem that says that no majority works, such as ``quorum_lost``, needs proof from enough
            # sidecars. If the proof is still missing, and the problem is pending at further sidecars, keep it
            # pending until they confirm it.
            awaits_proof = (
                problem.check.meaning.claims_no_majority and pending[key] and not self.proves(sidecars)
            )
            # A sidecar that finds the quorum lost does not report ``quorum_at_risk``. That omission must not
            # count as a vote against ``quorum_at_risk``.
            sees_worse = without_quorum if problem.check is QUORUM_AT_RISK else set()
            if self._is_agreed(problem, sidecars, sees_worse) and not awaits_proof:
                yield self._agreed(problem, Phase.FIRING, sidecars)
            elif problem.check.show_pending and self._is_agreed(problem, sidecars | pending[key], set()):
                yield self._agreed(problem, Phase.PENDING, sidecars | pending[key])

    def wait_of(self, problem: Problem) -> float:
        """Return the seconds for which a problem still waits for a restart before it notifies.

        The result is the shortest wait at any sidecar that has found the problem.
        """

        def at(received: ReceivedReport) -> float:
            waits = {(check, peer): seconds for check, peer, seconds in received.assessment.waiting}
            return waits.get(problem.key, 0.0)

        return min((at(self.recent[reporter]) for reporter in problem.sidecars), default=0.0)

    def told_besides(self, own: str | None) -> list[Told]:
        """Return the open alerts of the other sidecars. ``own`` is the id of this one's node."""
        others = (received for peer, received in sorted(self.recent.items()) if peer != own)
        return [alert for received in others for alert in received.assessment.told]

    def has_passed(self, problem: Problem) -> bool:
        """Return whether a sidecar that would detect a problem reports that the problem does not exist."""
        able = problem.sidecars & self.fresh.keys() if problem.check.needs_one_sidecar else self.credible
        return any(ballot(self.fresh[reporter], problem) is Ballot.PASSING for reporter in able)

    def _without_quorum(self, voters: Mapping[str, Voter]) -> set[str]:
        """Return the sidecars that report a lost quorum which the vote on the voters does not confirm.

        ``voters`` is the sidecars' agreed view of each voter. If fewer than a majority remain in that view,
        the loss is confirmed, and the set is empty.
        """
        possible = sum(voter.standing is not Standing.LOST for voter in voters.values())
        is_lost = possible < majority(len(self._voters))
        return set() if is_lost else self.failing.get((QUORUM_LOST.name, ""), set())

    def _without_leader(self, without_quorum: Iterable[str]) -> dict[Key, set[str]]:
        """Return the votes for ``no_leader``, including those of sidecars that find the quorum lost instead.

        During one outage, some sidecars can report ``quorum_lost`` while the others report ``no_leader``.
        Neither problem would then get a majority. So a sidecar in ``without_quorum`` also counts as a vote
        for ``no_leader``, if its node has no leader.

        The result is empty if there is a leader, or if there is no such sidecar.
        """
        sidecars = {reporter for reporter in without_quorum if self.recent[reporter].assessment.leaderless}
        if not sidecars or self.leader:
            return {}
        key = NO_LEADER.name, ""
        return {key: sidecars | self.failing.get(key, set())}

    def _is_agreed(self, problem: Problem, sidecars: set[str], sees_worse: set[str]) -> bool:
        """Return whether the ``sidecars`` that have a problem outnumber those that vote against it.

        If only one sidecar can detect the problem, one is enough. The sidecars in ``sees_worse`` report a
        worse form of the problem, so they do not vote against it.
        """
        if problem.check.needs_one_sidecar:
            return bool(sidecars)
        # A sidecar's ballot depends on ``problem.members``: if it can't judge one of these members, it can't
        # tell. For a problem of the whole cluster, each sidecar may have found different members. So take the
        # members from the reports, which are the same at all sidecars.
        if problem.check.subject is Subject.CLUSTER:
            about = self._missed_by(sidecars) if problem.check.meaning.about_voters else []
            problem = replace(problem, members=about)
        others = self.credible.keys() - sidecars - sees_worse
        against = sum(self._votes_against(reporter, problem, sidecars) for reporter in others)
        return len(sidecars) > against

    def _votes_against(self, reporter: str, problem: Problem, sidecars: set[str]) -> bool:
        """Return whether the sidecar of ``reporter`` contradicts the ``sidecars`` that have a problem.

        A report without the problem is not enough: its sidecar must have been able to notice the problem.
        """
        received, check = self.credible[reporter], problem.check
        if ballot(received, problem) is not Ballot.PASSING:
            return False
        # A sidecar lists a check in ``abstains`` if it has no data source for that check. It then normally
        # does not vote against the check's problems. It does still vote against the claim that no majority
        # works, because any sidecar can see a working majority.
        if check.name in received.assessment.abstains and not check.meaning.claims_no_majority:
            return False
        # The reporter's own server is down, and so has no contact with any leader. Its sidecar can't know
        # whether there is a leader, so it does not vote against ``no_leader``.
        if check is NO_LEADER and self.is_down(reporter):
            return False
        # The problem can be about a dead voter that the autopilot removed before the reporter's sidecar
        # started. That sidecar has never known the voter, so it does not vote against the problem.
        return not any(missed_removal(received, self.recent[other], problem) for other in sidecars)

    def _agreed(self, problem: Problem, phase: Phase, sidecars: set[str]) -> Problem:
        """Return a problem with its phase, and with the fields that the vote adds."""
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
        """Return the voters that most of these sidecars name in their ``quorum_at_risk``.

        If no voter is named by most of them, count again without the sidecars that name the leader. For
        example, n1 leads, n1's sidecar names n2, and n2's sidecar names n1. The result is then n2 at all
        sidecars, so they give the alert the same label.

        A sidecar that names no voters does not count.
        """
        lists = [named for reporter in sidecars if (named := self.recent[reporter].assessment.at_risk)]
        return self._in_most(lists) or self._in_most([named for named in lists if self.leader not in named])

    def _in_most(self, lists: Sequence[Sequence[str]]) -> tuple[str, ...]:
        """Return the sorted ids that are in more than half of the lists.

        Only the ids of members count, and those of voters that have left and are not replaced yet.
        """
        counts = Counter(peer for named in lists for peer in {*named} & self._state.expected)
        return tuple(sorted(peer for peer, count in counts.items() if is_most(count, len(lists))))

    def _has_other_cause(self, own: Problem, sidecars: set[str]) -> bool:
        """Return whether ``own`` is pending here, and fires at ``sidecars`` with a different cause.

        The verdict then takes the cause from the reports of those sidecars. This applies only to problems for
        which the report of one sidecar is enough.
        """
        if not own.check.needs_one_sidecar or own.cause is None or self._state.node.id in sidecars:
            return False
        named = self._causes(own.key, sidecars)
        return bool(named) and own.cause.name not in named

    def _causes(self, key: Key, sidecars: set[str]) -> Counter[str]:
        """Return how many of these sidecars name each cause for a problem."""
        return Counter(
            row[2] for reporter in sidecars for row in self.recent[reporter].report.causes if row[:2] == key
        )

    def _reported(self, key: Key, sidecars: set[str], voters: Mapping[str, Voter]) -> Problem:
        """Build a problem from the reports of other sidecars, with the cause that most of them name."""
        check, peer = BY_NAME[key[0]], key[1]
        named = self._causes(key, sidecars)
        causes = (cause for cause in check.causes if named[cause.name])
        members = self._missing(check, voters) if check.subject is Subject.CLUSTER else [peer]
        if check is QUORUM_AT_RISK and (at_risk := self._at_risk(sidecars)):
            # The cause comes from the reports, and describes the voters that those reports name. Leave out
            # any other missing voter, because it may have a different cause.
            members = [member for member in members if member in at_risk]
        cause = max(causes, key=lambda cause: named[cause.name], default=None)
        if (
            check is QUORUM_AT_RISK
            and not members
            and (cause is RETURNED or self._miss_former_member(sidecars))
        ):
            # The missing voter is no longer a member. The cluster may have been recovered without it, so do
            # not advise starting it.
            cause = DEPARTED
        elif cause and cause.name == UNNAMED_LINK.name and len(members) <= 1:
            cause = UNNAMED_LINK
        abandoned = (self._state.members[member].abandoned for member in members)
        return Problem(
            check=check,
            peer=peer,
            since=self.now,
            raise_after=check.raise_after(self._state.thresholds),
            cause=cause,
            members=members,
            abandoned=bool(check.abandoned_step) and any(abandoned),
        )

    def _miss_former_member(self, sidecars: Iterable[str]) -> bool:
        """Return whether these sidecars report a voter as missing that is not in this sidecar's members.

        That happens if the cluster removed the voter before this sidecar started.
        """
        return any(peer not in self._state.members for peer in self._missed_by(sidecars))

    def _missed_by(self, sidecars: Iterable[str]) -> list[str]:
        """Return the voters that any of these sidecars reports as missing."""
        rows = (row for reporter in sidecars for row in self.recent[reporter].assessment.voters)
        return list({row.peer for row in rows if row.absence})

    def _missing(self, check: HealthCheck, voters: Mapping[str, Voter]) -> list[str]:
        """Return the members that a reported problem of the whole cluster is about.

        These are the missing voters, or else the ends of the broken links.
        """
        if not check.meaning.about_voters:
            return []
        absent = [peer for peer, voter in voters.items() if voter.absence]
        if check is QUORUM_AT_RISK and len(self._voters.difference(absent)) < majority(len(self._voters)):
            # More voters have failed since the report about ``quorum_at_risk`` was sent, and the quorum is
            # lost. So the voters that are missing at present are not the ones that the report meant. Name
            # none: the ledger fills in the voters from its earlier record of the problem.
            return []
        return absent or sorted(
            set().union(*broken_links(VoterInput.of(self._state, self.now), self._voters))
        )

    def _checks_of(self, received: ReceivedReport) -> Iterable[Key]:
        """Return the problems that fire in a report, except for an outdated ``no_leader``.

        A check keeps firing for a moment after its condition has ended, so a report can have both
        ``no_leader`` and a leader. If that report is also late, it must not prolong the problem.
        """
        has_found_leader = received.leader and received.report.reporter not in self.fresh
        return (key for key in received.report.checks if not (has_found_leader and key[0] == NO_LEADER.name))

    def _reporters(self, keys: Callable[[ReceivedReport], Iterable[Key]]) -> dict[Key, set[str]]:
        """Return the sidecars that have each problem. ``keys`` selects the problems in one report.

        Checks that this version does not know are ignored.
        """
        found: dict[Key, set[str]] = defaultdict(set)
        for reporter, received in self.recent.items():
            for name, peer in keys(received):
                if (check := BY_NAME.get(name)) and self._may_report(received.report, check, peer):
                    found[name, peer].add(reporter)
        return found

    def _may_report(self, report: Report, check: HealthCheck, peer: str) -> bool:
        """Return whether a report may count as a vote for a problem of ``check`` about the member ``peer``.

        A problem of a node, such as a full disk, counts only in the report of that node's own sidecar. A
        problem of a member counts only if this sidecar knows the member. A problem of the cluster counts only
        if ``peer`` is empty.

        The report of an isolated node counts only for problems for which one sidecar is enough.
        """
        if check.subject is Subject.NODE:
            return peer == report.reporter
        if check.subject is Subject.MEMBER and peer not in self._state.members:
            return False
        if check.subject is Subject.CLUSTER and peer:
            return False
        if check.needs_one_sidecar:
            return True
        return bool(self.credible) and not report.isolated

    @cached_property
    def _opinions(self) -> dict[str, dict[str, Voter]]:
        """What each sidecar reports about each voter, by voter and then by reporter.

        Old reports, those of isolated nodes, and voters that the reporter knows nothing about are left out.
        """
        found: dict[str, dict[str, Voter]] = defaultdict(dict)
        for reporter, received in self.credible.items():
            for row in received.assessment.voters:
                if row.peer in self._voters and (
                    voter := _opinion(row.standing, row.absence, row.takes_part)
                ):
                    found[row.peer][reporter] = voter
        return dict(found)

    def _voter(self, peer: str, own: Voter, working: set[str]) -> Voter:
        """Return whether the cluster can rely on one voter (its standing), as the sidecars agree.

        ``own`` is this sidecar's own view of the voter ``peer``. ``working`` has all voters except those that
        most sidecars report as lost.

        If ``peer`` is in ``working``, the reports from the sidecars of working voters decide its standing. If
        none of these reports rates ``peer``, the reports of the other sidecars decide.
        """
        opinions = self._opinions.get(peer)
        if not opinions or set(opinions.values()) == {own}:
            return own
        of_working = {reporter: voter for reporter, voter in opinions.items() if reporter in working}
        trusted = of_working or opinions
        agreed = self._standing(trusted) if peer in working else _LOST
        if agreed == UNKNOWN_LOG:
            return agreed
        # If this sidecar rates the voter as the vote does, keep its text with the reason, because a report
        # has none.
        with_reason = own if own.standing is agreed.standing else agreed
        takes_part = is_most(sum(voter.takes_part for voter in trusted.values()), len(trusted))
        return replace(
            with_reason, absence=_agreed_absence(opinions), takes_part=takes_part and peer in working
        )

    def _standing(self, opinions: Mapping[str, Voter]) -> Voter:
        """Return the standing of a voter that is not lost, from the sidecars' ``opinions`` of it.

        The voter is at risk if any sidecar reports it as at risk or lost. Otherwise, it counts if any sidecar
        reports that it counts. If none does, its log is unknown.
        """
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


def _agreed_absence(opinions: Mapping[str, Voter]) -> Absence | None:
    """Return why a voter is missing, if most sidecars miss it: the reason that they report most often."""
    absences = [voter.absence for voter in opinions.values() if voter.absence]
    if not is_most(len(absences), len(opinions)):
        return None
    return max(absences, key=absences.count)


@lru_cache
def _opinion(standing: str, absence: str, takes_part: bool) -> Voter | None:
    """Return what a report says about a voter. None if its sidecar knows nothing about it."""
    voter = Voter(_STANDINGS.get(standing, Standing.UNKNOWN), "", _ABSENCES.get(absence), takes_part)
    return None if voter.is_unknown else voter
