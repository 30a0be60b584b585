import signal
from types import SimpleNamespace

import pytest

from raft_exporter.runtime import unix_socket
from tests.web.fake_sidecar import TOKEN, FakeSidecar

AT = 1_700_000_000.0
"""The Unix time of the sidecar."""


class Clock:
    """A clock that only advances while the command sleeps. ``at`` are calls after a number of seconds."""

    def __init__(self):
        self.now = 100.0
        self.at = []

    def sleep(self, seconds):
        self.now += seconds
        while self.at and self.at[0][0] <= self.now - 100.0:
            self.at.pop(0)[1]()


def ctrl_c():
    raise KeyboardInterrupt


@pytest.fixture
def clock(monkeypatch):
    """The clock of commands that wait. They leave the signal handlers of the tests alone."""
    clock = Clock()
    monkeypatch.setattr("time.monotonic", lambda: clock.now)
    monkeypatch.setattr("time.sleep", clock.sleep)
    monkeypatch.setattr(signal, "sigtimedwait", lambda _, seconds: clock.sleep(seconds))
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    return clock


@pytest.fixture
def restart_clock(monkeypatch):
    """A clock for the commands for a restart alone, because a sidecar runs in this process too."""
    clock = Clock()
    time = SimpleNamespace(monotonic=lambda: clock.now, sleep=clock.sleep)
    for name in ("turns", "systemd_hooks", "safe_to_restart", "orderly_stop"):
        monkeypatch.setattr(f"raft_exporter.cli.{name}.time", time)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    return clock


@pytest.fixture
def sidecar(monkeypatch):
    """The sidecar that commands use by default. They have its token."""
    with FakeSidecar(wall=lambda: AT) as sidecar:
        monkeypatch.setattr(unix_socket, "LOCAL_URL", sidecar.url)
        monkeypatch.setenv("RAFT_EXPORTER_TOKEN", TOKEN)
        yield sidecar
