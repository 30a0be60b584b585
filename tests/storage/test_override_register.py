"""Overrides: precedence, expiry and convergence."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Server
from raft_exporter.cluster.override import FORCED, IGNORE, MAX_SECONDS, Override
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.storage.override_register import Overrides

BASE = Override(
    set_at=100.0, node="n1", state="offline", expires_at=200.0, author="ann", reason="disk", peer="n3"
)
DAY = 86400.0


def entries() -> st.SearchStrategy[Override]:
    return st.builds(
        Override,
        set_at=st.integers(0, 4).map(float),
        node=st.sampled_from(["n1", "n2"]),
        state=st.sampled_from(["", "online", "offline", IGNORE]),
        expires_at=st.integers(5, 7).map(float),
        author=st.sampled_from(["ann", "bob"]),
        reason=st.sampled_from(["", "disk"]),
        peer=st.sampled_from(["n1", "n2", "n3"]),
    )


@pytest.mark.parametrize(
    "change",
    [
        {"set_at": 100.001},
        {"set_at": 100.001, "node": "a", "state": "", "expires_at": 0.0},
        {"node": "n2"},
        {"node": "n2", "state": ""},
        {"state": "online"},
        {"expires_at": 201.0},
        {"author": "bob"},
        {"reason": "disk swap"},
    ],
)
def test_the_later_override_wins_then_the_greater_node(change):
    winner = replace(BASE, **change)
    for order in ((BASE, winner), (winner, BASE)):
        assert Overrides(order).entries() == (winner,)
        step = Overrides()
        for each in order:
            step.merge([each])
        assert step.entries() == (winner,)


@given(st.lists(entries(), max_size=12), st.randoms(use_true_random=False))
def test_the_order_of_merges_does_not_matter(given_entries, chance):
    expected = Overrides(given_entries).entries()
    shuffled = given_entries + chance.choices(given_entries, k=5) if given_entries else []
    chance.shuffle(shuffled)
    grouped = Overrides()
    while shuffled:
        size = chance.randint(1, len(shuffled))
        grouped.merge(shuffled[:size])
        del shuffled[:size]
    assert grouped.entries() == expected
    assert grouped.merge(expected) == [], "no override is new"
    for peer in {each.peer for each in given_entries}:
        assert max({each for each in given_entries if each.peer == peer}) in expected


def test_merge_returns_only_new_overrides():
    overrides = Overrides([BASE])
    later, other = replace(BASE, set_at=101.0), replace(BASE, peer="n2")
    assert overrides.merge([BASE]) == []
    assert overrides.merge([later, BASE, replace(later, set_at=100.5), other]) == [later, other]
    assert overrides.entries() == (other, later)


def test_an_override_is_active_until_it_expires():
    overrides = Overrides([BASE])
    assert overrides.active(199.9) == {"n3": BASE}
    assert overrides.active(200.0) == {}
    assert overrides.entries() == (BASE,), "an expired override still replaces older ones"


def test_a_tombstone_clears_only_earlier_overrides():
    cleared = replace(BASE, set_at=110.0, state="")
    overrides = Overrides([BASE, cleared])
    assert cleared.cleared
    assert not BASE.cleared
    assert overrides.active(111.0) == {}
    overrides.merge([BASE])
    assert overrides.active(111.0) == {}, "an old override that arrives late"
    again = replace(BASE, set_at=overrides.next_time("n3", 90.0))
    overrides.merge([again])
    assert overrides.active(111.0) == {"n3": again}


def test_a_new_override_wins_over_one_from_a_clock_that_is_ahead():
    ahead = replace(BASE, set_at=8000.0, node="zz")
    overrides = Overrides([ahead])
    assert 8000 < overrides.next_time("n3", 500.0) < 8000.01
    mine = replace(BASE, set_at=overrides.next_time("n3", 500.0), state="online", expires_at=600.0)
    assert overrides.merge([mine]) == [mine]
    assert overrides.active(500.0) == {"n3": mine}
    assert overrides.next_time("n2", 500.0) == 500.0
    assert overrides.next_time("n3", 2e9) == 2e9


def test_old_overrides_and_those_of_other_servers_are_dropped():
    old = replace(BASE, set_at=0.0, state="")
    other = replace(BASE, peer="n9", set_at=MAX_SECONDS)
    overrides = Overrides([old, other])
    assert not overrides.drop(MAX_SECONDS + DAY, None)
    assert overrides.entries() == (old, other)
    assert overrides.drop(MAX_SECONDS + DAY + 1, None)
    assert overrides.entries() == (other,)
    overrides.drop(MAX_SECONDS, {"n3"})
    assert overrides.entries() == ()


def test_a_cleared_override_stays_cleared_after_its_tombstone_is_dropped():
    """An override lasts for 30 days at most, and a tombstone is kept for 31."""
    first = replace(BASE, set_at=0.0, expires_at=MAX_SECONDS)
    overrides = Overrides([first, replace(first, set_at=1.0, state="")])
    now = MAX_SECONDS + DAY + 1.1
    overrides.drop(now, None)
    overrides.merge([first])
    assert overrides.active(now) == {}


@pytest.mark.parametrize("state", FORCED)
def test_an_override_changes_the_shown_state(state):
    cluster = ClusterState(Thresholds.of(1.0), [Server("n1", "a:1"), Server("n2", "b:1")], 0.0)
    cluster.overrides["n1"] = replace(BASE, state=state)
    for natural in State:
        for member in cluster.members.values():
            member.detected = replace(member.detected, state=natural)
        assert cluster.shown_state("n1") == (natural if state == IGNORE else state)
        assert cluster.shown_state("n2") is natural


WORDS = st.lists(
    st.tuples(st.integers(0, 3), st.sampled_from(["n1", "n2"]), st.sampled_from(["online", "offline", ""])),
    min_size=1,
    max_size=8,
)


@settings(max_examples=80)
@given(
    st.integers(2, 5),
    WORDS,
    st.lists(st.floats(-600, 600), min_size=5, max_size=5),
    st.randoms(use_true_random=False),
)
def test_all_sidecars_converge_to_the_same_overrides(sidecars, words, skews, chance):
    """Clocks differ, and reports arrive in any order, late and repeatedly."""
    replicas = [Overrides() for _ in range(sidecars)]
    last: dict[str, Override] = {}
    under_way: list[tuple[int, tuple[Override, ...]]] = []
    for when, (where, peer, state) in enumerate(words):
        replica = replicas[where % sidecars]
        wall = 1000.0 + when + skews[where % sidecars]
        override = Override(
            set_at=replica.next_time(peer, wall),
            node=f"n{where % sidecars}",
            state=state,
            expires_at=wall + 3600,
            author="",
            reason="",
            peer=peer,
        )
        assert replica.merge([override]) == [override], "the latest override is active where it was set"
        last[peer] = max(override, last.get(peer, override))
        for _ in range(chance.randint(0, 4)):
            under_way.append((chance.randrange(sidecars), chance.choice(replicas).entries()))
            to, sent = chance.choice(under_way)
            replicas[to].merge(sent)
    for to in range(sidecars):
        for source in chance.sample(range(sidecars), sidecars):
            replicas[to].merge(replicas[source].entries())
        for at, sent in under_way:
            if at == to:
                replicas[to].merge(sent)
    expected = tuple(last[peer] for peer in sorted(last))
    assert [each.entries() for each in replicas] == [expected] * sidecars
