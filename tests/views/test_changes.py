"""Which changes a short list keeps."""

from raft_exporter.views.changes import NOW, Change, latest


def test_earlier_faults_displace_a_routine_change_but_not_what_is_wrong_now():
    crashes = [Change(at, f"crash {at}", is_fault=True) for at in (1, 2, 3)]
    found = [*crashes, Change(4, "a file changed"), Change(NOW, "the link is down")]
    assert [each.text for each in latest(found, 3)] == ["crash 2", "crash 3", "the link is down"]
