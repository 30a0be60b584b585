"""The judge of what the pager last heard."""

from lab.judges.belief import Effect, Heard, too_hopeful, untrue
from raft_exporter.health.write_sentences import NO_ALL_CLEAR
from tests.cluster.story import examples

DOUBT = "prod: The cluster has no leader. Writes may be blocked."
REPAIRED = "prod: Writes work again, after a minute."


def page(at, name="RaftQuorumLost", summary=""):
    return Heard(at, {"alertname": name, "severity": "critical"}, True, summary)


def resolved(at, name="RaftQuorumLost", resolution=""):
    return page(at, name)._replace(firing=False, resolution=resolution)


@examples(
    "heard, wrong",
    {
        "in time": ([page(50)], []),
        "late": ([page(120)], [(100, 120)]),
        "a page that says ended": ([page(50, summary="Ended: n1 is down.")], [(100, 200)]),
        "a milder page": ([page(50, "RaftQuorumAtRisk")], [(100, 200)]),
        "a gap": ([page(50), resolved(130), page(160)], [(130, 160)]),
        "no page follows a warning": (
            [page(50), resolved(130, resolution=NO_ALL_CLEAR)],
            [(160, 200)],
        ),
        "a page follows a warning": ([page(50), resolved(130, resolution=NO_ALL_CLEAR), page(136)], []),
        "another page is open": ([page(40, "RaftNoLeader"), page(50), resolved(60)], []),
        "a repair outdates it": (
            [page(40, "RaftNoLeader"), page(50), resolved(60, resolution=REPAIRED)],
            [(100, 200)],
        ),
    },
)
def test_the_person_must_believe_in_an_outage_that_is_due(heard, wrong):
    assert list(too_hopeful(heard, Effect.BLOCKED, [(100, 200)])) == wrong


@examples(
    "heard, wrong",
    {
        "true": ([page(110), resolved(240, resolution=REPAIRED)], []),
        "on its way": ([page(221)], []),
        "after the repair": ([page(222)], [222]),
        "a repetition": ([page(110), page(230)], []),
        "worse than the truth": ([page(60), page(61, "RaftQuorumAtRisk")], [60]),
        "a doubt": ([page(60, summary=DOUBT), page(240, "RaftNoLeader", DOUBT)], [240]),
        "firing and ended": ([page(110, summary=REPAIRED)], [110]),
        "a false repair": ([page(110), resolved(190, resolution=REPAIRED)], [190]),
    },
)
def test_a_message_was_true_just_before_it_arrived(heard, wrong):
    assert [each.at for each, _ in untrue(heard, [(100, 200)], [(50, 100)], delay=11)] == wrong
