"""The mark: which readings of a leader's log count, and which member may have the entries that it lacks."""

from raft_exporter.cluster.mark import AppliedMark, LeaderLog


def under_new_leader(**applied):
    mark = AppliedMark()
    for peer, index in applied.items():
        mark.add_applied(index, peer, 0.0)
    mark.missing_entries(LeaderLog("n1", 50, 10.0, is_proven=True), 10.0)
    return mark


def test_a_reading_from_before_the_mark_was_known_proves_nothing():
    mark = under_new_leader(n2=100)
    assert mark.missing_entries(LeaderLog("n1", 50, 9.0, is_proven=True), 11.0) == 0
    assert mark.short_since is None


def test_the_holder_is_the_newest_member_that_has_not_lost_its_entries_too():
    mark, log = under_new_leader(n1=100, n2=99, n3=98, n4=40), LeaderLog("n1", 50, 12.0, is_proven=True)
    assert mark.holder(log) == "n2"
    mark.add_applied(50, "n2", 12.0)
    assert mark.holder(log) == "n3"
    mark.add_applied(50, "n3", 12.0)
    assert mark.holder(log) == ""
