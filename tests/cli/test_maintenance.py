"""The command ``maintenance``."""

import importlib
import signal
import subprocess
import sys
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
from msgspec.structs import replace

from raft_exporter.runtime.errors import ClientError, UnknownMemberError
from raft_exporter.views.times import local_time
from raft_exporter.web.client import SidecarClient
from tests.cli.commands import printed, run
from tests.cli.conftest import AT, Clock
from tests.web.fake_sidecar import TOKEN, FakeSidecar, cluster, member

START = ("maintenance", "start", "n2", "--author", "ann", "--for", "20m", "--wait", "5m")


@pytest.fixture(autouse=True)
def reasons(monkeypatch):
    """The reasons against a restart."""
    reasons, safe = [], FakeSidecar.restart_advice
    monkeypatch.setattr(
        FakeSidecar,
        "restart_advice",
        lambda self, peer: replace(
            safe(self, peer), safe=not reasons, reasons=(*reasons,), away_seconds=None
        ),
    )
    return reasons


@pytest.fixture
def clock(monkeypatch):
    """A clock for the command alone: the sidecar runs in this process too."""
    clock = Clock()
    time = SimpleNamespace(monotonic=lambda: clock.now, sleep=clock.sleep)
    monkeypatch.setattr(importlib.import_module("raft_exporter.cli.turns"), "time", time)
    monkeypatch.setattr(importlib.import_module("raft_exporter.cli.safe_to_restart"), "time", time)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    return clock


def active(sidecar):
    return [
        (each.state, each.author, each.reason, round(each.expires_at - AT), each.until_online)
        for each in sidecar.overrides.active()
    ]


def by_bob(duration):
    run("override", "set", "n2", "offline", "--for", duration, "--reason", "disk", "--author", "bob")


def test_it_mutes_the_alerts_until_the_member_is_back_and_an_unused_wait_adds_nothing(sidecar, clock):
    assert printed(*START).splitlines() == [
        "n2 can be restarted now.",
        f"Its alerts are muted until it is back, or until {local_time(AT + 1200)} at the latest.",
    ]
    assert active(sidecar) == [("ignore", "ann", "maintenance", 1200, True)]


def test_it_mutes_nothing_if_a_restart_is_not_safe_in_time(sidecar, clock, reasons):
    reasons.append("n3 is offline.")
    result = run(*START, "--wait", "2s")
    assert (result.exit_code, active(sidecar)) == (1, [])
    assert "- n3 is offline." in result.stdout


def test_it_mutes_nothing_if_the_advice_fails(sidecar, clock, reasons, monkeypatch):
    def fail(*_):
        raise ClientError("no answer")

    clock.at = [(1.0, lambda: monkeypatch.setattr(SidecarClient, "restart_advice", fail))]
    assert (run(*START, "--wait", "2s").exit_code, active(sidecar)) == (1, [])


def test_it_mutes_nothing_if_the_answer_to_its_override_is_lost(sidecar, clock, monkeypatch):
    send = SidecarClient.set_override

    def lose(*arguments, **options):
        send(*arguments, **options)
        raise ClientError("no answer")

    monkeypatch.setattr(SidecarClient, "set_override", lose)
    assert (run(*START).exit_code, active(sidecar)) == (1, [])


@pytest.mark.parametrize("against", [[], ["n3 is offline."]])
def test_a_longer_override_stays_as_it_is(sidecar, clock, reasons, against):
    by_bob("2h")
    reasons += against
    result = run(*START, "--wait", "2s")
    assert result.exit_code == len(against)
    assert (f"muted until {local_time(AT + 7200)} by bob: disk" in result.stdout) is not bool(against)
    assert "n2 is not in maintenance" in printed("maintenance", "end", "n2", "--author", "ann")
    assert active(sidecar) == [("offline", "bob", "disk", 7200, False)]


def test_an_override_that_outlasts_the_wait_is_not_even_set_again(sidecar, clock):
    by_bob("2h")
    before = sidecar.overrides.active()
    printed(*START)
    assert sidecar.overrides.active() == before


def test_an_override_that_outlasts_the_maintenance_but_not_the_wait_is_not_shortened(sidecar, clock):
    by_bob("22m")
    assert "by bob: disk" in printed(*START)
    assert active(sidecar) == [("offline", "bob", "disk", 1318, False)]


def test_a_change_during_the_wait_stays_after_a_yes(sidecar, clock):
    clock.at = [(1.0, lambda: sidecar.overrides.set("n2", "offline", 60, "bob", "disk"))]
    assert "by bob: disk" in printed(*START)
    assert active(sidecar) == [("offline", "bob", "disk", 60, False)]


@pytest.mark.parametrize(("duration", "left"), [("10s", [("offline", "bob", "disk", 8, False)]), ("1s", [])])
def test_a_shorter_override_returns_if_a_restart_is_not_safe(sidecar, clock, reasons, duration, left):
    by_bob(duration)
    reasons.append("n3 is offline.")
    assert (run(*START, "--wait", "2s").exit_code, active(sidecar)) == (1, left)


@pytest.mark.parametrize(("state", "left"), [("offline", [("offline", "bob", "disk", 60, False)]), ("", [])])
def test_a_change_during_the_wait_stays(sidecar, clock, reasons, state, left):
    reasons.append("n3 is offline.")
    clock.at = [(1.0, lambda: sidecar.overrides.set("n2", state, 60, "bob", "disk"))]
    result = run(*START, "--wait", "2s")
    assert (result.exit_code, active(sidecar)) == (1, left)
    assert "- n3 is offline." in result.stdout


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
def test_a_signal_during_the_wait_leaves_no_override(sidecar, reasons, number):
    def defaults():
        signal.signal(number, signal.SIG_DFL)

    reasons.append("n3 is offline.")
    words = [sys.executable, "-m", "raft_exporter", *START, "--url", sidecar.url]
    with subprocess.Popen(words, stderr=subprocess.PIPE, text=True, preexec_fn=defaults) as command:  # noqa: PLW1509
        waiting, during = command.stderr.readline(), active(sidecar)
        command.send_signal(number)
        assert (command.wait(30), len(during), active(sidecar)) == (130, 1, []), waiting


def test_the_default_is_the_server_of_the_sidecar(sidecar, clock):
    assert printed("maintenance", "start", "--author", "ann").startswith("n1 can be restarted now.")
    assert printed("maintenance", "end", "--author", "ann") == "the maintenance of n1 has ended\n"
    assert active(sidecar) == []


def test_it_can_be_ended_earlier_with_a_reason(sidecar, clock):
    printed(*START)
    printed("maintenance", "end", "n2", "--author", "bob", "--reason", "done")
    assert [(each.cleared, each.author, each.reason) for each in sidecar.overrides.entries()] == [
        (True, "bob", "done")
    ]


@pytest.mark.parametrize(
    ("members", "name", "final"),
    [
        (["n1", "n2"], "n9", True),
        (["n1", "db.a", "db.b"], "db", True),
        (["n1"], "n2", False),
    ],
)
def test_a_wrong_name_is_final_only_if_the_members_are_known(sidecar, members, name, final):
    sidecar.view = cluster(*map(member, members))
    with pytest.raises(ClientError, match=name) as caught:
        SidecarClient(sidecar.url).restart_advice(name)
    assert isinstance(caught.value, UnknownMemberError) is final


@pytest.mark.parametrize(("reserved_after", "code"), [(6.0, 0), (60.0, 1)])
def test_it_needs_the_reservation_and_waits_for_that_in_any_case(
    sidecar, clock, monkeypatch, reserved_after, code
):
    due, usual = clock.now + reserved_after, SidecarClient.restart_advice

    def advice(self, peer):
        return replace(
            usual(self, peer), reserved=clock.now >= due, not_reserved="The restart is not reserved."
        )

    monkeypatch.setattr(SidecarClient, "restart_advice", advice)
    result = run(*START, "--wait", "0s")
    assert (result.exit_code, len(active(sidecar))) == (code, 1 - code)
    assert ("- The restart is not reserved." in result.stdout) == bool(code)


def test_a_maintenance_in_an_idle_cluster_lets_the_sidecar_renew_its_token(clock, monkeypatch):
    renew, safe, app = AsyncMock(), FakeSidecar.restart_advice, FakeSidecar.app

    def advice(self, peer):
        return replace(safe(self, peer), safe=renew.called, needs_write=not renew.called)

    monkeypatch.setattr(FakeSidecar, "restart_advice", advice)
    monkeypatch.setattr(FakeSidecar, "app", lambda self: app(self, token_renewal=lambda: renew))
    with FakeSidecar() as sidecar:
        assert run(*START, "--url", sidecar.url, RAFT_EXPORTER_TOKEN=TOKEN).exit_code == 0
    renew.assert_awaited_once()
