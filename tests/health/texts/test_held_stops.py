"""n3 is down, and raft-stop-in-turn@ holds back the stops of other servers."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.held_stops import stop_note, with_note, without_note
from raft_exporter.cluster.override import MAX_TEXT
from raft_exporter.health.texts.held_stops import held_stops_of
from tests.health.sidecars import Sidecars

MIDNIGHT = 20_000 * 86400.0
WALL = MIDNIGHT - 120.0
PAGE = "quorum_at_risk", ""


def hold(sidecars, node, jobs, deadline=WALL + 600.0):
    """Only the sidecar of that node has the override, as without a shared token."""
    sidecars.maintain(node, set_at=WALL)
    overrides = sidecars[node].table.overrides
    overrides[node] = replace(overrides[node], reason=with_note("stop of vault", stop_note(deadline, jobs)))


def without_n3():
    sidecars = Sidecars(writes=True).configure(unix_time=WALL)
    sidecars.dead.add("n3")
    return sidecars


def held_stops(sidecars, node):
    return held_stops_of(sidecars[node].table, sidecars.now, sidecars[node].sidecar.unix_time)


def pages(sidecars):
    found = (story.series[PAGE].problem for story in sidecars.stories.values())
    return {(each.text, each.step) for each in found}


def test_the_page_of_each_sidecar_says_when_the_servers_stop_and_how_to_cancel_that():
    sidecars = without_n3()
    hold(sidecars, "n1", "71", deadline=WALL + 605.0)
    hold(sidecars, "n2", "83 85")
    for text, step in pages(sidecars.run(40)):
        assert text.startswith(
            "systemd will stop n1 and n2 starting at 00:08:00 UTC, even if that is not safe."
        )
        assert step.startswith("To prevent that, run systemctl cancel 83 85 on n2, and 71 on n1. ")
        assert "doctor" in step


def test_a_shutdown_is_not_promised_to_be_cancelled():
    sidecars = without_n3()
    hold(sidecars, "n1", "")
    for text, step in pages(sidecars.run(40)):
        assert text.startswith("systemd will stop n1 at 00:08:00 UTC")
        assert step.startswith("You can't log in to cancel the shutdown of n1. ")


def test_the_page_forgets_a_cancelled_stop_and_stays_the_same_alert():
    sidecars = without_n3()
    hold(sidecars, "n1", "71")
    before = sidecars.run(40)["n2"].series[PAGE].since
    del sidecars["n1"].table.overrides["n1"]
    assert not any("systemd" in text or "cancel" in step for text, step in pages(sidecars.run(2)))
    assert sidecars["n2"].series[PAGE].since == before


def test_a_held_stop_in_a_healthy_cluster_is_shown_and_sends_nothing():
    sidecars = Sidecars(writes=True).configure(unix_time=WALL)
    hold(sidecars, "n1", "71")
    assert held_stops(sidecars.run(40), "n2").peers == ("n1",)
    assert not any(story.series for story in sidecars.stories.values())


@pytest.mark.parametrize("change", ["the server is down", "the deadline has passed", "no note"])
def test_no_stop_is_announced_that_will_not_happen(change):
    sidecars = Sidecars(writes=True).configure(unix_time=WALL)
    hold(sidecars, "n2", "71")
    if change == "the server is down":
        sidecars.dead.add("n2")
    elif change == "the deadline has passed":
        sidecars.configure(unix_time=WALL + 700.0)
    else:
        sidecars.maintain("n2")
    assert held_stops(sidecars.run(10), "n1") is None


def test_the_note_fits_after_the_longest_reason_and_can_be_removed():
    note = stop_note(WALL, "71")
    assert len(with_note("x" * MAX_TEXT, note)) == MAX_TEXT
    assert without_note(with_note("disk (slot 2)", note)) == "disk (slot 2)"
