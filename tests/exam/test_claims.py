"""The rule that no text contradicts the evidence, and the page for writes that fail through most servers."""

from lab.judges.claims import contradictions, denies_writes
from lab.judges.history import Replication, Rule
from lab.timeline import Span
from tests.cluster.story import examples
from tests.exam.made_up_histories import SERVERS, broken, history, page

NO_LEADER = "The cluster has no leader. No writes are possible."
LOST = "The cluster needs 2 of its 3 voters, and has 1."


def view(summary, *, unverified=False, online=1, voters=3, **health):
    checks = [{"summary": summary, "unverified": unverified}]
    return {
        "health": {"checks": checks} | health,
        "quorum": {"quorum": 2, "voters": voters, "voters_online": online},
    }


@examples(
    "answer, count",
    {
        "no leader": (view(NO_LEADER, leader=None, writes=False), 0),
        "beside a leader": (view(NO_LEADER, leader="n3", writes=False), 1),
        "beside a leader that commits": (view(NO_LEADER, leader="n3", writes=True), 2),
        "it may have ended": (view(NO_LEADER, unverified=True, leader="n3"), 0),
        "writes fail": (view("Writes still work.", writes=False), 1),
        "the right numbers": (view(LOST), 0),
        "another number is online": (view(LOST, online=0), 1),
        "another size": (view("There is 1 voter instead of 3."), 1),
    },
)
def test_a_text_must_agree_with_the_rest_of_its_answer(answer, count):
    assert len([*contradictions(answer)]) == count


def test_only_a_certain_claim_denies_writes():
    answers = view(NO_LEADER), view(NO_LEADER, alone=True), view(LOST)
    assert [*map(denies_writes, answers)] == [True, False, False]


@examples(
    "failures, found",
    {
        "writes were blocked": ([(SERVERS, 90, 110)], []),
        "the leader accepts them": ([(["n2", "n3"], 90, 110)], [Rule.TEXTS_AGREE]),
    },
)
def test_a_sidecar_denies_writes_only_if_no_server_accepts_them(failures, found):
    assert broken(history(*failures, denials=[Span("n2", 100, 100), Span("n2", 102, 102)])) == found


@examples(
    "failing, records, found",
    {
        "no page": (["n2", "n3"], {}, [Rule.PAGE_FOLLOWS]),
        "a page": (["n2", "n3"], {"alerts": [page("RaftLeaderUnresponsive", 130, 210)]}, []),
        "one follower": (["n2"], {}, []),
        "the other one is stopped": (["n2", "n3"], {"absences": [Span("n3", 100, 200)]}, []),
    },
)
def test_writes_that_fail_through_most_servers_need_a_page(failing, records, found):
    readings = [Replication(0, set(SERVERS), set(), set())]
    assert broken(history((failing, 100, 200), replication=readings, **records)) == found
