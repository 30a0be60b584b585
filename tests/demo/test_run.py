"""The output of the demo, and the system that it selects."""

from pathlib import Path

import pytest

from raft_exporter.cluster.states import Reason, State
from raft_exporter.demo import run
from raft_exporter.demo.health import describe
from raft_exporter.demo.run import ChangeLog, own_command, select_system
from raft_exporter.demo.timeline import Notice
from raft_exporter.runtime.errors import ConfigError, DemoError
from tests.demo.views import view


def test_only_changes_are_printed():
    lines = []
    log = ChangeLog(lines.append)
    stalled = view(n2=(State.STALLED, Reason.MAIN_LOOP_SILENT))
    log.update({"n1": None}, [])
    log.update({"n1": None}, [])
    log.update({"n1": view()}, [])
    log.update({"n1": stalled}, [])
    log.update({"n1": stalled}, [])
    assert lines == [
        "sidecar of n1: no answer",
        f"sidecar of n1: {describe(view())}",
        "sidecar of n1: n2 stalled (main_loop_silent)",
    ]


def test_each_notification_is_printed_once():
    lines = []
    log = ChangeLog(lines.append)
    one, two = Notice(0.0, "Alertmanager: pager", "one"), Notice(0.0, "Alertmanager: ticket", "two")
    for notifications in ([], [one], [one], [one, two]):
        log.update({}, notifications)
    assert lines == ["Alertmanager: pager: one", "Alertmanager: ticket: two"]


def test_the_demo_prints_a_command_that_a_shell_finds(tmp_path, monkeypatch):
    program = tmp_path / "my venv" / "raft-exporter"
    program.parent.mkdir()
    program.touch(mode=0o755)
    monkeypatch.setattr("sys.argv", [str(program), "demo"])
    assert own_command() == f"'{program}'"
    monkeypatch.setattr("sys.argv", [str(tmp_path / "__main__.py"), "demo"])
    monkeypatch.setattr("sys.executable", "/my venv/python")
    assert own_command() == "'/my venv/python' -m raft_exporter"


def install(monkeypatch, *, go, openbao):
    """Pretend that these programs are installed, or not."""

    def raftnode():
        if not go:
            raise DemoError("raftnode requires Go")
        return Path("raftnode")

    def bao():
        if not openbao:
            raise DemoError("OpenBao is not installed")
        return Path("bao")

    monkeypatch.setattr(run, "raftnode", raftnode)
    monkeypatch.setattr(run, "bao", bao)


@pytest.mark.parametrize(
    ("requested", "go", "openbao", "expected"),
    [
        (None, True, True, "raftnode"),
        (None, True, False, "raftnode"),
        (None, False, True, "openbao"),
        ("openbao", True, True, "openbao"),
        ("raftnode", True, False, "raftnode"),
    ],
)
def test_raftnode_is_the_default_if_it_is_available(requested, go, openbao, expected, monkeypatch):
    install(monkeypatch, go=go, openbao=openbao)
    assert select_system(requested, "kill") == expected


@pytest.mark.parametrize(
    ("requested", "expected"),
    [
        (None, "^raftnode requires Go; OpenBao is not installed$"),
        ("raftnode", "^raftnode requires Go$"),
        ("openbao", "^OpenBao is not installed$"),
    ],
)
def test_the_error_names_the_missing_program(requested, expected, monkeypatch):
    install(monkeypatch, go=False, openbao=False)
    with pytest.raises(DemoError, match=expected):
        select_system(requested, None)


@pytest.mark.parametrize(
    ("requested", "go", "fault"),
    [("openbao", True, "stall-store"), (None, False, "stall-store"), (None, False, "cut")],
)
def test_some_faults_require_raftnode(requested, go, fault, monkeypatch):
    install(monkeypatch, go=go, openbao=True)
    with pytest.raises(ConfigError, match=rf"^--fault {fault}: .*not supported with OpenBao$"):
        select_system(requested, fault)
