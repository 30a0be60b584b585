"""Which gaps of a voter are restarts or dropouts, and for how long it must then keep up."""

from types import SimpleNamespace

import pytest

from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.advice.probation import Probation, probations
from raft_exporter.health.verdict.standing import Absence, Standing, Voter

VOTERS = "n1", "n2", "n3"
LIMITS = SimpleNamespace(suspect_after=2.0, gone_after=5.0)
WORKS, LOST = Voter(Standing.COUNTS, takes_part=True), Voter(Standing.LOST)
LEADERLESS = Voter(Standing.AT_RISK, absence=Absence.NOT_FOLLOWING)
RESTART, DROPOUT = True, False


def member(peer, *, stopped_at=NEVER, state=State.ONLINE, down=False, unconnected_since=None, heard_at=NEVER):
    return SimpleNamespace(
        server=SimpleNamespace(id=peer),
        detected=SimpleNamespace(state=state, down=down),
        stopped_at=stopped_at,
        heard_at=heard_at,
        unconnected_for=lambda limits, now: (
            limits.gone_after and unconnected_since and now - unconnected_since
        ),
    )


def report(at=1000, **gaps):
    """Return a report with the end and the kind of each gap of some voters."""
    rows = [
        ReportedGap(peer, at - ended, is_restart) for peer, each in gaps.items() for ended, is_restart in each
    ]
    return SimpleNamespace(at=at, assessment=SimpleNamespace(gaps=rows))


class Watched:
    """The sidecar of n1 has started at second 100, and watches n3 once a second."""

    def __init__(self):
        self.dropouts, self.now = Dropouts(), 100
        self.members, self.returning = {peer: member(peer) for peer in VOTERS}, set()
        self.input = SimpleNamespace(
            members=self.members, thresholds=LIMITS, reports={}, sealed=(), own_id="n1", leader_since=NEVER
        )

    def play(self, seconds, voter=WORKS, *, is_isolated=False):
        """``voter`` is the standing of n3, or None if n3 is no voter."""
        for _ in range(seconds):
            self.input.now = self.now = self.now + 1
            voters = {"n1": WORKS, "n2": WORKS} | ({"n3": voter} if voter else {})
            self.dropouts.update(self.input, voters, self, 100, is_isolated=is_isolated)
        return self

    def stop(self, peer="n3"):
        self.members[peer].stopped_at = self.now + 1
        return self

    @property
    def gaps(self):
        return [
            (self.now - row.age, row.is_restart) for row in self.dropouts.report(self.now) if row.peer == "n3"
        ]


def test_a_gap_is_a_restart_only_if_the_server_has_stopped():
    assert Watched().play(10).play(5, LOST).play(5).gaps == [(115, DROPOUT)]
    assert Watched().play(10).stop().play(30, LOST).play(5).gaps == [(140, RESTART)]
    assert Watched().play(10).play(5, LOST).stop().play(1, LOST).gaps == [(116, RESTART)]


def test_an_isolated_sidecar_records_a_dropout_of_its_own_voter_only():
    watched = Watched().play(10)
    watched.input.own_id = "n3"
    assert watched.play(5, is_isolated=True).play(5).gaps == [(115, DROPOUT)]
    assert {row.peer for row in watched.dropouts.report(watched.now)} == {"n3"}


def test_a_sealed_server_counts_as_stopped():
    watched = Watched().play(10)
    watched.input.sealed = {"n3"}
    assert watched.play(5, LOST).gaps == [(115, RESTART)]


@pytest.mark.parametrize(
    ("works_for", "gaps"), [(1, [(117, DROPOUT)]), (2, [(115, DROPOUT), (118, DROPOUT)])]
)
def test_a_good_moment_does_not_end_a_gap(works_for, gaps):
    assert Watched().play(10).play(5, LOST).play(works_for).play(1, LOST).gaps == gaps


@pytest.mark.parametrize(
    ("works_for", "gaps"), [(13, [(125, RESTART)]), (14, [(111, RESTART), (126, DROPOUT)])]
)
def test_a_gap_soon_after_a_start_belongs_to_the_restart(works_for, gaps):
    assert Watched().play(10).stop().play(1).play(works_for).play(1, LOST).gaps == gaps


def test_each_stop_is_a_restart_of_its_own_and_only_the_last_twelve_are_kept():
    watched = Watched()
    for _ in range(13):
        watched.stop().play(10)
    assert watched.gaps == [(ended, RESTART) for ended in range(111, 230, 10)]


def test_a_gap_is_forgotten_after_ten_minutes():
    watched = Watched().play(10).play(1, LOST)
    watched.now += 598
    assert (len(watched.play(1).gaps), len(watched.play(1).gaps)) == (1, 0)


@pytest.mark.parametrize("reason", ["", "own node", "returning", "down"])
@pytest.mark.parametrize("was_seen", [False, True])
def test_a_voter_that_was_never_seen_working_may_be_starting(reason, was_seen):
    watched = Watched().play(1, WORKS if was_seen else Voter(Standing.UNKNOWN))
    watched.input.own_id = "n3" if reason == "own node" else "n1"
    watched.returning = {"n3"} if reason == "returning" else set()
    watched.members["n3"].detected.down = reason == "down"
    assert watched.play(1, LOST).gaps == [(102, bool(reason) and not was_seen)]


def test_a_voter_that_has_left_starts_afresh():
    watched = Watched().play(10).play(5, LOST).play(1, None)
    assert watched.gaps == []
    watched.returning = {"n3"}
    assert watched.play(1, LOST).gaps == [(117, RESTART)]


@pytest.mark.parametrize(
    ("absence", "takes_part", "state", "is_gap"),
    [
        (None, True, State.SUSPECT, False),
        (None, True, State.ONLINE, True),
        (Absence.REPEATED, True, State.ONLINE, False),
        (Absence.REPEATED, False, State.ONLINE, True),
        (Absence.CATCHING_UP, True, State.ONLINE, True),
    ],
)
def test_a_voter_at_risk_has_a_gap_unless_one_probe_is_late_or_only_its_past_is_bad(
    absence, takes_part, state, is_gap
):
    watched = Watched().play(10)
    watched.members["n3"] = member("n3", state=state)
    assert bool(watched.play(1, Voter(Standing.AT_RISK, "", absence, takes_part)).gaps) is is_gap


@pytest.mark.parametrize(
    ("after", "voter", "is_gap"), [(19, LEADERLESS, False), (20, LEADERLESS, True), (1, LOST, True)]
)
def test_a_follower_may_lack_a_leader_for_twenty_seconds_after_another_voter_has_stopped(
    after, voter, is_gap
):
    assert bool(Watched().play(10).stop("n2").play(after).play(1, voter).gaps) is is_gap


@pytest.mark.parametrize(("after", "is_gap"), [(4, False), (5, True)])
def test_it_may_also_lack_one_for_five_seconds_after_this_node_got_a_new_leader(after, is_gap):
    watched = Watched().play(10)
    watched.input.leader_since = 111 - after
    assert bool(watched.play(1, LEADERLESS).gaps) is is_gap


def test_its_own_stop_excuses_no_missing_leader():
    assert Watched().play(10).stop().play(16).play(1, LEADERLESS).gaps == [(111, RESTART), (127, DROPOUT)]


@pytest.mark.parametrize(
    ("voter", "facts", "kind"),
    [
        (WORKS, {"unconnected_since": 106}, DROPOUT),
        (WORKS, {"unconnected_since": 107}, RESTART),
        (LOST, {"unconnected_since": 106, "heard_at": 110}, DROPOUT),
        (LOST, {"unconnected_since": 106, "heard_at": 109}, RESTART),
        (LOST, {"unconnected_since": 106, "heard_at": 110, "down": True}, RESTART),
    ],
)
def test_a_voter_that_runs_behind_a_firewall_has_not_stopped(voter, facts, kind):
    watched = Watched().play(10)
    watched.members["n3"] = member("n3", **facts)
    (gap,) = watched.stop().play(1, voter).gaps
    assert gap[1] is kind


@pytest.mark.parametrize(("age", "inherits"), [(9, True), (10, False)])
def test_a_new_sidecar_takes_over_the_longest_history(age, inherits):
    longest = [(ended, DROPOUT) for ended in range(13)]
    watched = Watched().play(age - 1)
    histories = [(50, RESTART)], longest, [(60, RESTART)] * 12
    watched.input.reports = {number: report(100, n3=each) for number, each in enumerate(histories)}
    assert watched.play(1).gaps == (longest[1:] if inherits else [])


def restarts(*ends):
    return [(ended, RESTART) for ended in ends]


def dropouts(*ends):
    return [(ended, DROPOUT) for ended in ends]


@pytest.mark.parametrize(
    ("gaps", "seconds"),
    [
        ({"n3": restarts(1000)}, 3),
        ({"n3": dropouts(1000)}, 30),
        ({"n3": dropouts(701, 900, 1000)}, 90),
        ({"n3": dropouts(700, 900, 1000)}, 30),
        ({"n3": restarts(900, 1000)}, 30),
        ({"n3": restarts(800, 900, 1000)}, 90),
        ({"n3": restarts(900, 1000), "n2": restarts(800)}, 3),
        ({"n3": restarts(900, 1000), "n2": dropouts(800)}, 30),
        ({"n3": restarts(800, 900, 1000), "n2": restarts(600), "n1": restarts(650)}, 30),
        ({"n3": restarts(900, 1000), "n2": restarts(898, 998)}, 30),
        ({"n3": restarts(900, 1000), "n2": restarts(897, 998)}, 3),
        ({"n3": restarts(900, 1000), "n2": [*dropouts(898), *restarts(998)]}, 3),
    ],
)
def test_the_probation_depends_on_the_dropouts_and_crashes(gaps, seconds):
    assert probations([report(**gaps)], VOTERS, 1000)["n3"] == Probation(1000 + seconds, seconds)


def test_the_longest_probation_of_any_report_counts_until_it_ends():
    reports = [report(n3=restarts(1000)), report(n3=dropouts(990)), report()]
    assert probations(reports, VOTERS, 1019) == {"n3": Probation(1020, 30)}
    assert probations(reports, VOTERS, 1020) == probations([], VOTERS, 1000) == {}


def test_a_single_voter_that_restarts_twice_has_crashed():
    assert probations([report(n1=restarts(900, 1000))], ["n1"], 1000) == {"n1": Probation(1030, 30)}


def test_one_of_two_voters_may_be_a_restart_ahead_of_the_other():
    reports = [report(n1=restarts(800, 900, 1000), n2=restarts(850, 950))]
    assert probations(reports, ["n1", "n2"], 1000) == {"n1": Probation(1003, 3)}
