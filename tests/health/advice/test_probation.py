"""Which gaps of a voter are restarts or dropouts, and how long it must then keep up. It is second 1000."""

from collections import defaultdict
from math import inf

import pytest

from raft_exporter.cluster.observation import Symptom
from raft_exporter.health.advice.probation import Probation, gaps_of, probations
from raft_exporter.health.moment.faults import Kind
from raft_exporter.health.moment.writes import Work
from raft_exporter.health.past import Past, TimeSpan, Topic, kind_topic
from tests.cluster.story import examples

VOTERS = "n1", "n2", "n3"
RESTART, DROPOUT = True, False


def fault(kind, start, end, peer="n3"):
    return kind_topic(kind), peer, start, end


def down(start, end, peer="n3"):
    return fault(Kind.DOWN, start, end, peer)


def hung(start, end, peer="n3"):
    return fault(Kind.FROZEN, start, end, peer)


def link(ends, start, end):
    return Topic.LINK_FAILS, ends, start, end


def past_with(*times, now=1000):
    """A time is a topic, a subject, a start and an end. By default, each voter is well since second 0."""
    spans = defaultdict(tuple)
    for topic, subject, start, end in times:
        spans[topic, subject] += (TimeSpan(start, end),)
    return Past(0, now, {(Topic.WELL, peer): (TimeSpan(0),) for peer in VOTERS} | spans)


ELECTION = Topic.LEADS, "n2", 900, inf
FIRST_SEEN = Topic.WELL, "n3", 900, inf
UNPROVEN = Topic.UNPROVEN, "", 900, 910


@examples(
    "times, gaps",
    {
        "a hang": ([hung(900, 905)], [(905, DROPOUT)]),
        "a hang that lasts": ([hung(900, inf)], [(1000, DROPOUT)]),
        "a time without any sidecar": ([(Topic.UNSEEN, "", 900, 910)], [(910, DROPOUT)]),
        "a quick restart of all sidecars": ([(Topic.UNSEEN, "", 900, 903)], []),
        "a stop": ([down(900, 930)], [(930, RESTART)]),
        "a quick restart": ([(Topic.RESTARTED, "n3", 900, 902)], [(902, RESTART)]),
        "a slow shutdown": ([hung(900, 905), down(905, 906)], [(906, RESTART)]),
        "a silent host": ([fault(Kind.GONE, 900, 930)], [(930, DROPOUT)]),
        "a reboot": ([down(900, 902), fault(Kind.GONE, 902, 930)], [(930, RESTART)]),
        "a good moment": ([hung(900, 905), hung(907, 908)], [(908, DROPOUT)]),
        "two hangs": ([hung(900, 905), hung(909, 910)], [(905, DROPOUT), (910, DROPOUT)]),
        "a hang soon after a start": ([down(900, 901), hung(915, 916)], [(916, RESTART)]),
        "a later hang": ([down(900, 901), hung(916, 917)], [(901, RESTART), (917, DROPOUT)]),
        "two stops": ([down(900, 901), down(910, 911)], [(901, RESTART), (911, RESTART)]),
        "ten minutes ago": ([hung(300, 400)], []),
        "never seen working": ([hung(900, 910), (Topic.WELL, "n3", 910, inf)], [(910, RESTART)]),
        "a hang that is older than the log": ([hung(0, 990), (Topic.WELL, "n3", 990, inf)], [(990, DROPOUT)]),
        "the first search for a leader": ([fault(Kind.CUT_OFF, 902, 910), FIRST_SEEN], [(910, RESTART)]),
        "an early hang": ([hung(902, 910), FIRST_SEEN], [(910, DROPOUT)]),
        "earlier crashes": ([fault(Kind.CRASHES, 900, inf)], []),
        "a lag": ([(Topic.LAGS, "n3", 900, 901)], [(901, DROPOUT)]),
        "late telemetry": ([(Symptom.NOT_APPLYING, "n3", 900, 920)], []),
        "a hung state machine": ([(Symptom.NOT_APPLYING, "n3", 900, 950)], [(950, DROPOUT)]),
        "late news of an election": ([ELECTION, fault(Kind.CUT_OFF, 900, 905)], []),
        "no news of an election": ([ELECTION, fault(Kind.CUT_OFF, 900, 906)], [(906, DROPOUT)]),
        "too few sidecars": ([UNPROVEN], []),
        "an outage that no group could judge": ([UNPROVEN, (Work.BLOCKED, "", 900, 910)], [(910, DROPOUT)]),
        "a link that fails for a moment": ([link("n2 n3", 900, 904)], []),
        "a link to it": ([link("n2 n3", 900, 910)], [(910, DROPOUT)]),
        "a link from it": ([link("n3 n2", 900, 910)], [(910, DROPOUT)]),
        "a link that rejects": (
            [link("n2 n3", 900, 910), (Topic.RESTARTED, "n3", 900, 911)],
            [(910, DROPOUT)],
        ),
        "a stop, and then a firewall": ([down(895, 900), link("n2 n3", 900, 910)], [(910, DROPOUT)]),
        "another host rejects its own probes": (
            [link("n2 n3", 900, 910), link("n2 n1", 900, 910), (Topic.RESTARTED, "n3", 900, 911)],
            [],
        ),
        "a long election": ([down(890, 892, "n1"), fault(Kind.CUT_OFF, 900, 911)], []),
        "too long an election": ([down(890, 892, "n1"), fault(Kind.CUT_OFF, 900, 912)], [(912, DROPOUT)]),
        "another host can't connect": ([link("n2 n3", 900, 910), link("n2 n1", 900, 910)], []),
    },
)
def test_a_gap_is_a_restart_only_if_the_server_has_stopped(times, gaps):
    assert gaps_of(past_with(*times), "n3", VOTERS) == gaps


def restarts(peer, *ends):
    return [down(ended - 1, ended, peer) for ended in ends]


def dropouts(peer, *ends):
    return [hung(ended - 1, ended, peer) for ended in ends]


@pytest.mark.parametrize(
    ("times", "seconds"),
    [
        (restarts("n3", 1000), 3),
        (dropouts("n3", 1000), 30),
        (dropouts("n3", 701, 900, 1000), 90),
        (dropouts("n3", 700, 900, 1000), 30),
        (restarts("n3", 900, 1000), 30),
        (restarts("n3", 800, 900, 1000), 90),
        (restarts("n3", 900, 1000) + restarts("n2", 800), 3),
        (restarts("n3", 900, 1000) + dropouts("n2", 800), 30),
        (restarts("n3", 800, 900, 1000) + restarts("n2", 600) + restarts("n1", 650), 30),
        (restarts("n3", 900, 1000) + restarts("n2", 898, 998), 30),
        (restarts("n3", 900, 1000) + restarts("n2", 897, 998), 3),
        (restarts("n3", 900, 1000) + dropouts("n2", 898) + restarts("n2", 998), 30),
    ],
)
def test_the_probation_depends_on_the_dropouts_and_crashes(times, seconds):
    assert probations(past_with(*times), VOTERS)["n3"] == Probation(1000 + seconds, seconds)


def test_the_longest_probation_counts_until_it_ends():
    times = dropouts("n3", 990) + restarts("n3", 1000)
    assert probations(past_with(*times, now=1019), VOTERS) == {"n3": Probation(1020, 30)}
    assert probations(past_with(*times, now=1020), VOTERS) == {}


def test_a_single_voter_that_restarts_twice_has_crashed():
    assert probations(past_with(*restarts("n1", 900, 1000)), ["n1"]) == {"n1": Probation(1030, 30)}


def test_one_of_two_voters_may_be_a_restart_ahead_of_the_other():
    past = past_with(*restarts("n1", 800, 900, 1000), *restarts("n2", 850, 950))
    assert probations(past, ["n1", "n2"]) == {"n1": Probation(1003, 3)}


def test_voters_that_crash_together_after_an_outage_have_dropped_out():
    outage = UNPROVEN, (Work.BLOCKED, "", 900, 910)
    past = past_with(*outage, down(980, 995), down(980, 995, "n2"))
    assert probations(past, VOTERS) == dict.fromkeys(("n2", "n3"), Probation(1025, 30))
    assert probations(past_with(*outage, down(980, 995)), VOTERS) == {}
