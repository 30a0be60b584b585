"""With an observer, the report has the gap that a client saw."""

import pytest

from raft_exporter.cluster.evidence import MainLoopWorked, Outcome, TelemetryHeard
from raft_exporter.health.history.write_periods import impact
from tests.cluster.story import examples, probe
from tests.health.sidecars import Sidecars


class Observed(Sidecars):
    """Go services with TLS. Their clients write all the time, unless ``writes`` is false."""

    def __init__(self, *, writes=True, sink=True):
        self.hung, self.term, self.sink = set(), 3, sink
        super().__init__(writes=writes)

    def run(self, seconds):
        for _ in range(round(2 * seconds)):
            for node, story in self.stories.items():
                story.table.inputs.up["observer"] = True
                signs = [TelemetryHeard(), *([] if node in self.hung else [MainLoopWorked()])]
                self.evidence[node] = signs if self.sink and node not in self.dead | self.frozen else []
                self.status[node]["term"] = self.term
            super().run(0.5)
        return self

    def elect(self, leader, after):
        self.leader = ""
        self.run(after)
        self.leader, self.term = leader, self.term + 1
        return self

    def impact(self):
        self.run(20)
        periods = [period for each in self.stories.values() for period in each.health.writes.inferred]
        measured = [period for each in self.stories.values() for period in each.health.writes.measured]
        return impact(periods, 5.0, self.now, measured)

    def _observed(self, node):
        for evidence in super()._observed(node):
            is_answer = getattr(evidence, "outcome", None) is Outcome.OK
            yield probe(evidence.peer, Outcome.BAD_ANSWER) if is_answer else evidence


def about(*gaps):
    """Return an impact with these gaps, each exact to a second, and without an unknown time."""
    return [pytest.approx(gap, abs=1) for gap in gaps], []


@pytest.fixture(params=[True, False], ids=["busy", "idle"])
def cluster(request):
    """A cluster at second 20."""
    return Observed(writes=request.param).run(15)


def test_a_healthy_cluster_has_no_gap(cluster):
    assert cluster.impact() == about()


@pytest.mark.parametrize("seconds", [4, 20])
def test_a_hung_leader(cluster, seconds):
    writes, cluster.writes, cluster.hung = cluster.writes, False, {"n1"}
    cluster.run(seconds)
    cluster.writes, cluster.hung = writes, set()
    assert cluster.impact() == about((20, 20 + seconds))


def test_an_election(cluster):
    cluster.dead = {"n1"}
    assert cluster.elect("n2", after=2).impact() == about((20, 22))


def test_a_hung_leader_that_is_killed_is_one_gap(cluster):
    cluster.writes, cluster.hung = False, {"n1"}
    cluster.run(10).dead = {"n1"}
    assert cluster.elect("n2", after=2).impact() == about((20, 32))


def test_a_lost_quorum(cluster):
    cluster.dead, cluster.leader = {"n2", "n3"}, ""
    cluster.run(28).dead = set()
    assert cluster.elect("n1", after=2).impact() == about((20, 50))


def test_a_transfer_of_the_leadership_is_no_gap(cluster):
    assert cluster.elect("n2", after=0).impact() == about()


def test_a_node_that_has_missed_an_election_adds_no_gap(cluster):
    cluster.not_following = {"n3"}
    cluster.run(10).elect("n2", after=0).run(10).not_following = set()
    assert cluster.impact() == about()
    assert all(period.work for period in cluster["n3"].health.writes.measured)


def test_a_frozen_leader_does_not_count_the_time_until_it_hears_of_its_successor(cluster):
    cluster.frozen = {"n1"}
    cluster.elect("n2", after=1.5).run(1).frozen = set()
    assert cluster.impact() == about((20, 21.5))
    assert all(period.work for period in cluster["n1"].health.writes.measured)


@examples(
    "status, seconds, gaps",
    {
        "an entry is not committed": (lambda _: {"last_log_index": 11}, 8, [(20, 28)]),
        "a call of the FSM blocks": (lambda since: {"applying_for": since, "fsm_pending": 1}, 8, [(20, 28)]),
        "the queue of the FSM is stuck": (lambda _: {"fsm_pending": 5}, 40, [(20, 60)]),
        "a burst fills that queue": (lambda since: {"fsm_pending": int(2 * since)}, 8, []),
    },
)
def test_a_leader_whose_main_loop_works(status, seconds, gaps):
    cluster = Observed(writes=False).run(15)
    while cluster.now < 20 + seconds:
        cluster.status["n1"] = status(cluster.now + 0.5 - 20)
        cluster.run(0.5)
    cluster.status["n1"] = {}
    assert cluster.impact() == about(*gaps)
