"""For how long each follower has been too far behind to count."""

import pytest

from raft_exporter.health.history import slow_followers
from raft_exporter.health.history.slow_followers import SlowFollowers


class Member:
    def __init__(self, peer):
        self.server, self.id, self.log_grew_after, self.answers = self, peer, 0, True


class Cluster:
    """Stands in for the history of the logs. The log of n2 is never known, and n3 is the one that lags."""

    def __init__(self):
        self.followers, self.now = SlowFollowers(), 0
        self.members = {peer: Member(peer) for peer in ("n2", "n3")}
        self.behind, self.returning = {}, {}

    def returns_for(self, peer, now):
        return now - self.returning[peer]

    def play(self, seconds, behind, *, writes_are_slow=False, grows=True):
        self.behind = {"n3": behind}
        for _ in range(2 * seconds):
            self.now += 0.5
            for member in self.members.values() if grows else ():
                member.log_grew_after = self.now
            self.followers.update(self.members, self, self.now, writes_are_slow=writes_are_slow)
        return self

    @property
    def is_slow(self):
        return self.followers.is_slow("n3")

    @property
    def lag(self):
        return self.followers.recent_lag("n3")


@pytest.fixture(autouse=True)
def _answers(monkeypatch):
    monkeypatch.setattr(slow_followers, "has_answered", lambda member, now: member.answers and now > 0)


def test_a_follower_is_slow_if_it_was_behind_for_half_of_the_window():
    cluster = Cluster().play(10, 0).play(74, 4)
    assert not cluster.is_slow
    assert cluster.play(1, 4).is_slow


def test_only_the_last_two_and_a_half_minutes_count():
    assert Cluster().play(50, 4).play(70, 0).play(30, 4).is_slow
    assert not Cluster().play(50, 4).play(80, 0).play(50, 4).is_slow


def test_the_recent_lag_is_the_largest_of_twenty_seconds():
    cluster = Cluster().play(1, 9).play(1, 5)
    assert [cluster.play(seconds, 0).lag for seconds in (18, 1, 1)] == [9, 5, None]


def test_slow_writes_and_a_log_that_stands_still_explain_a_lag():
    for cluster in (Cluster().play(100, 4, writes_are_slow=True), Cluster().play(100, 4, grows=False)):
        assert (cluster.is_slow, cluster.lag) == (False, 4)


def test_a_follower_that_does_not_answer_has_no_lag():
    cluster = Cluster()
    cluster.members["n3"].answers = False
    assert cluster.play(5, 9).lag is None


def test_a_follower_that_returns_has_its_time_to_catch_up():
    cluster = Cluster()
    cluster.returning = {"n3": 0}
    assert not cluster.play(149, 4).is_slow
    assert cluster.play(1, 4).is_slow


def test_a_follower_that_has_returned_and_caught_up_starts_afresh():
    cluster = Cluster()
    cluster.returning = {"n3": 0}
    assert cluster.play(10, 21.5).lag == 21.5
    cluster.returning = {}
    assert cluster.play(1, 0).lag is None


def test_a_member_that_was_removed_starts_afresh():
    cluster = Cluster().play(5, 0).play(5, 9)
    removed = cluster.members.pop("n3")
    assert cluster.play(1, 9).lag is None
    cluster.members["n3"] = removed
    assert cluster.play(1, 9).followers.briefly_behind() == set()


@pytest.mark.parametrize(
    ("kept_up_for", "seconds", "behind", "is_brief"),
    [(5, 74, 15, True), (5, 75, 4, False), (5, 5, 16, False), (5, 5, 0, False), (0, 5, 4, False)],
    ids=["brief", "long", "far", "no lag", "never seen to keep up"],
)
def test_a_lag_is_brief_if_it_is_small_and_began_lately(kept_up_for, seconds, behind, is_brief):
    followers = Cluster().play(kept_up_for, 0).play(seconds, behind).followers
    assert followers.briefly_behind() == ({"n3"} if is_brief else set())
