"""The rules about the pages of one incident, with made-up messages."""

import pytest

from lab.judges.belief import Heard
from lab.judges.incident import repeated_pages, untold_outages

STALLED, NO_LEADER, LOST = "RaftLeaderStalled", "RaftNoLeader", "RaftQuorumLost"
MAY_STOP = "Writes work, but may stop."


def page(at, name, peer="", summary="No writes are possible.", *, firing=True):
    return Heard(at, {"alertname": name, "severity": "critical", "peer": peer}, firing, summary, began=at - 1)


def repeated(blocked, *heard):
    return [(each.at, earlier.at) for each, earlier in repeated_pages(heard, blocked)]


@pytest.mark.parametrize(("second", "found"), [(70, [(80, 20)]), (99, [(109, 20)]), (100, [])])
def test_the_next_leader_that_hangs_within_a_minute_is_the_same_incident(second, found):
    pages = page(20, STALLED, "n1"), page(second + 10, STALLED, "n2")
    assert repeated([(10, 40), (second, second + 30)], *pages) == found


def test_a_relapse_after_the_resolved_message_is_the_same_incident():
    heard = page(20, LOST), page(65, LOST, firing=False), page(90, LOST)
    assert repeated([(10, 40), (80, 120)], *heard) == [(90, 20)]


def test_a_graver_effect_is_news():
    heard = page(20, NO_LEADER, summary=MAY_STOP), page(60, STALLED, "n1"), page(70, LOST)
    assert repeated([(50, 100)], *heard) == []


def test_a_quorum_that_is_lost_after_entries_were_still_committed_is_news():
    warning = page(20, LOST, summary="Writes work, but may stop. The quorum is lost.")
    assert list(untold_outages([warning], [(100, 200)])) == [(100, 200)]
    worsened = page(110, LOST)._replace(labels={**warning.labels, "worsened": "true"})
    assert repeated([(100, 200)], warning, worsened) == []


@pytest.mark.parametrize(("at", "found"), [(80, [(80, 20)]), (115, [])])
def test_another_cause_is_news_after_45_seconds(at, found):
    assert repeated([(10, 40), (70, 200)], page(20, LOST), page(at, STALLED, "n1")) == found


def test_pages_about_the_failure_tolerance_are_left_to_other_rules():
    assert repeated([], page(20, "RaftQuorumAtRisk", "n1"), page(30, "RaftQuorumAtRisk", "n2")) == []


def test_an_outage_is_untold_until_a_message_states_it():
    warning = page(20, NO_LEADER, summary=MAY_STOP)
    assert list(untold_outages([warning], [(100, 200)])) == [(100, 200)]
    assert list(untold_outages([warning, page(130, LOST)], [(100, 200)])) == [(100, 130)]
    assert list(untold_outages([warning, page(90, NO_LEADER)], [(100, 200)])) == []
