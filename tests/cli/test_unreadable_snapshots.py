"""The commands that allow a restart read the snapshots that the sidecar's user may not read."""

import pytest
from msgspec.structs import replace

from raft_exporter.cli.diagnosis import snapshots
from tests.cli.commands import run
from tests.web.fake_sidecar import FakeSidecar, offline_check

pytestmark = pytest.mark.usefixtures("restart_clock")

ASSUMED = "This assumes that n1 can start from its snapshots."
COMMANDS = pytest.mark.parametrize("command", ["safe-to-restart", "maintenance start --wait 0s --author ann"])


@pytest.fixture(autouse=True)
def facts(monkeypatch):
    """The fields of the sidecar's advice."""
    facts, usual = {"unchecked": ASSUMED}, FakeSidecar.restart_advice
    monkeypatch.setattr(FakeSidecar, "restart_advice", lambda self, peer: replace(usual(self, peer), **facts))
    return facts


@pytest.fixture
def snapshot(sidecar, tmp_path, monkeypatch):
    """Return a function that gives n1, which runs on this host in term 12, a snapshot of some term."""
    monkeypatch.setattr(snapshots, "is_this_host", lambda _: True)
    sidecar.view = replace(sidecar.view, node=replace(sidecar.view.node, data_dir=str(tmp_path)))

    def snapshot(term):
        folder = tmp_path / f"raft/snapshots/{term}-900-1700000000000"
        folder.mkdir(parents=True)
        (folder / "state.bin").write_text("data")

    return snapshot


@COMMANDS
def test_a_server_that_deletes_its_new_snapshots_is_refused(sidecar, snapshot, command):
    snapshot(13)
    result = run(*command.split())
    assert (result.exit_code, [*sidecar.overrides.active()]) == (1, [])
    assert "Do not restart n1." in result.stdout


@COMMANDS
@pytest.mark.parametrize("is_readable", [True, False])
def test_a_yes_names_the_snapshots_only_if_the_command_cannot_read_them_either(
    snapshot, command, is_readable
):
    if is_readable:
        snapshot(12)
    result = run(*command.split())
    assert (result.exit_code, ASSUMED in result.stdout) == (0, not is_readable)


@pytest.mark.parametrize(("unchecked", "code"), [(ASSUMED, 1), ("", 0)], ids=["blind", "check is off"])
def test_a_ticket_about_the_disk_replaces_the_look_only_if_the_sidecar_reads_the_snapshots(
    sidecar, snapshot, facts, monkeypatch, *, unchecked, code
):
    snapshot(12)
    facts["unchecked"] = unchecked
    monkeypatch.setattr(snapshots, "free_bytes", lambda _: 1)
    ticket = replace(offline_check("n1"), check="disk_full_soon")
    sidecar.view = replace(sidecar.view, health=replace(sidecar.view.health, checks=(ticket,)))
    assert run("safe-to-restart").exit_code == code


def test_the_snapshots_do_not_prevent_a_repair(snapshot, facts):
    snapshot(13)
    facts["repair"] = True
    assert run("safe-to-restart").exit_code == 0


def test_the_files_of_this_host_say_nothing_about_another_server(snapshot, monkeypatch):
    snapshot(13)
    assert run("safe-to-restart", "n2").exit_code == 0
    monkeypatch.setattr(snapshots, "is_this_host", lambda _: False)  # a tunnel
    assert run("safe-to-restart").exit_code == 0
