"""The command ``accept-loss``."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.volume import DataPlace
from raft_exporter.storage.events import Entry, EntryKind
from raft_exporter.views.times import local_time
from tests.cli.commands import failure, printed, run
from tests.cli.conftest import AT
from tests.web.fake_sidecar import offline_check

WAIT = "If the sidecars will lose their databases too, first wait a minute for a scrape by Prometheus."


def test_an_announcement_says_when_it_ends_and_enters_the_event_log(sidecar):
    sidecar.stored = True
    result = printed("accept-loss", "--announce", "--reason", "rebuild", "--author", "ann")
    assert result == f"A loss of data is announced. It does not page until {local_time(AT + 7200)}.\n{WAIT}\n"
    assert printed("events").endswith("ann announced a loss of data: rebuild\n")


def test_an_open_loss_is_accepted(sidecar):
    health = replace(sidecar.view.health, checks=(replace(offline_check("n2"), check="data_lost"),))
    sidecar.view, sidecar.stored = replace(sidecar.view, health=health), True
    assert printed("accept-loss", "--author", "ann").startswith("The loss is accepted.")
    assert printed("events").endswith("ann accepted the loss of data\n")


def test_without_a_loss_nothing_is_accepted_in_advance_by_mistake(sidecar):
    assert "announce it (--announce)" in failure("accept-loss")
    assert not sidecar.event_log.after(0, 1)


@pytest.mark.parametrize(
    ("days", "agreed_at", "is_accepted"),
    [(1, None, True), (1, -30, True), (1, -200, False), (4, -30, False)],
    ids=["empty server", "new data", "no leader", "old sidecar"],
)
def test_a_new_sidecar_accepts_a_loss_that_only_prometheus_can_know_of(sidecar, days, agreed_at, is_accepted):
    sidecar.event_log.add(Entry(0, AT - days * 86400, EntryKind.STARTED))
    history = sidecar._state.history
    if agreed_at:
        history.identity.ids, history.identity.agreed_at = ("new",), agreed_at
    result = run("accept-loss", "--author", "ann")
    assert (result.exit_code == 0, history.acceptance is not None) == (is_accepted, is_accepted)
    assert ("A later loss still pages" in result.stdout) is is_accepted


def test_it_needs_the_access_for_changes(sidecar):
    assert "RAFT_EXPORTER_TOKEN" in failure("accept-loss", "--announce", RAFT_EXPORTER_TOKEN=None)
    assert not sidecar.event_log.after(0, 1)


def test_a_reason_with_control_characters_is_refused(sidecar):
    assert "reason: expected" in failure("accept-loss", "--announce", "--reason", "a\x1b[2Jb")


def test_it_waits_for_the_other_sidecars_and_names_those_that_do_not_confirm(sidecar, clock, monkeypatch):
    lacking = ["n2", "n3"]
    monkeypatch.setattr(sidecar.acceptances, "lacking", lambda: lacking)
    clock.at.append((2.0, lambda: lacking.remove("n2")))
    result = run("accept-loss", "--announce")
    assert "No sidecar on n3 confirms it." in result.stdout
    assert "has no database" in result.stderr


def lose_volume(sidecar):
    for place in (DataPlace("/data", "/data", ("/",)), DataPlace("/data", "/")):
        sidecar._state.volume.take(place, frozenset({"socket:[1]"}))
    return sidecar._state


def test_accepting_a_missing_volume_accepts_no_loss_of_data(sidecar):
    state = lose_volume(sidecar)
    health = replace(sidecar.view.health, checks=(replace(offline_check("n2"), check="data_lost"),))
    sidecar.view, sidecar.stored = replace(sidecar.view, health=health), True
    assert "remove it from /etc/fstab" in printed(
        "accept-loss", "--volume", "--author", "ann", "--reason", "x"
    )
    assert (state.volume.missing, state.history.acceptance) == (None, None)
    assert printed("events").endswith("ann accepted the loss of the volume at /data: x\n")


def test_only_its_own_option_accepts_a_missing_volume(sidecar):
    state = lose_volume(sidecar)
    assert "For a missing volume, use --volume" in failure("accept-loss")
    assert "got both" in run("accept-loss", "--volume", "--announce").stderr
    assert "RAFT_EXPORTER_TOKEN" in failure("accept-loss", "--volume", RAFT_EXPORTER_TOKEN=None)
    run("accept-loss", "--announce")
    assert state.volume.missing


def test_a_volume_is_not_accepted_on_another_host(sidecar):
    assert "run this on the host that the ticket names" in failure("accept-loss", "--volume")
    assert not sidecar.event_log.after(0, 1)
