"""The judge of the views behind a page's link."""

from tests.exam.views import mistakes


def test_the_first_lines_need_the_effect_and_each_dead_voter():
    right = "unknown\n? Writes may be blocked\nsuspected: n1 and n3 are unreachable from n2."
    assert [*mistakes(right, "raft_cluster_effect NaN", ["n1", "n3"], is_outage=True)] == []
    wrong = "unknown\n? Unknown\nwarning: n2 can't reach a majority.\nn1 is offline."
    assert [*mistakes(wrong, "raft_cluster_effect 4", ["n1"], is_outage=True)] == [
        "the first lines lack Writes may be blocked",
        "the first lines lack n1",
        "raft_cluster_effect is 4",
    ]
