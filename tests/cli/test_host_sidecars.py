"""Commands on a host with several sidecars."""

import importlib
import signal
from contextlib import ExitStack
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from raft_exporter import config
from raft_exporter.cli.flags import with_flags, with_unit_files
from raft_exporter.runtime import units, unix_socket
from raft_exporter.runtime.units import Unit
from tests.cli.commands import failure, printed, run
from tests.cli.conftest import Clock
from tests.web.fake_sidecar import TOKEN, FakeSidecar

CONSUL, NOMAD = "raft-exporter@consul", "raft-exporter@nomad"
START = ("maintenance", "start", "--whole-host", "--author", "ann", "--wait", "1m")


class Sidecar(FakeSidecar):
    reasons = ()

    def restart_advice(self, peer):
        return replace(
            super().restart_advice(peer), safe=not self.reasons, reasons=self.reasons, away_seconds=None
        )

    def muted(self):
        return [each.peer for each in self.overrides.active()]


@pytest.fixture
def clock(monkeypatch):
    """A clock for the commands alone: the sidecars run in this process too."""
    clock = Clock()
    time = SimpleNamespace(monotonic=lambda: clock.now, sleep=clock.sleep)
    for name in ("maintenance", "safe_to_restart"):
        monkeypatch.setattr(importlib.import_module(f"raft_exporter.cli.{name}"), "time", time)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    return clock


@pytest.fixture
def start(tmp_path_factory, monkeypatch, clock):
    """Start the sidecar of a unit. Its configuration has this port, or else the real one and no socket."""
    monkeypatch.setattr(units, "ROOT", tmp_path_factory.mktemp("r"))  # a short path, for the sockets
    monkeypatch.setenv("RAFT_EXPORTER_TOKEN", TOKEN)

    def start(name, port=None, socket=None):
        unit = Unit(name)
        for path in (unit.config, unit.socket):
            path.parent.mkdir(parents=True, exist_ok=True)
        sidecar = stack.enter_context(Sidecar(socket=str(socket or unit.socket) if port else None))
        more = f", socket: {socket}" if socket else ""
        unit.config.write_text(f"web: {{listen: [':{port or sidecar.port}']{more}}}")
        return sidecar

    with ExitStack() as stack:
        yield start


@pytest.fixture
def both(start):
    return start(CONSUL, 19641), start(NOMAD, 19642)


def url(name):
    return f"unix:{Unit(name).socket}"


def test_a_bare_safe_to_restart_names_each_system(both):
    assert printed("safe-to-restart").splitlines() == [
        "n1 (consul) can be restarted now.",
        "n1 (nomad) can be restarted now.",
    ]


def test_one_refusal_is_the_whole_answer(both):
    both[1].reasons = ("n3 is offline.",)
    result = run("safe-to-restart")
    assert (result.exit_code, result.stdout) == (1, "n1 (nomad) can't be restarted now:\n- n3 is offline.\n")
    assert "left: nomad: n3 is offline." in result.stderr


def test_all_systems_must_be_safe_at_the_same_time(both, clock):
    consul, nomad = both
    nomad.reasons = ("n3 is offline.",)

    def swap():
        consul.reasons, nomad.reasons = nomad.reasons, ()

    clock.at = [(20.0, swap)]
    result = run("safe-to-restart", "--wait", "1m")
    assert (result.exit_code, result.stdout.splitlines()[0]) == (1, "n1 (consul) can't be restarted now:")


def test_an_enabled_sidecar_that_has_stopped_prevents_a_yes(start):
    start(CONSUL, 19641)
    wants = units.ROOT / "etc/systemd/system/multi-user.target.wants"
    wants.mkdir(parents=True)
    (wants / f"{NOMAD}.service").symlink_to("/usr/lib/systemd/system/raft-exporter@.service")
    result = run("safe-to-restart")
    assert (result.exit_code, result.stdout) == (1, "")
    assert f"can't query the sidecar {NOMAD}: No such file" in result.stderr.splitlines()[-1]


def test_the_plain_unit_and_a_configured_socket_count_beside_an_instance(start):
    plain = start("raft-exporter", 19641)
    plain.view = replace(plain.view, node=replace(plain.view.node, system="consul"))
    start(NOMAD, 19642, units.ROOT / "own.sock")
    assert [line.partition(" can")[0] for line in printed("safe-to-restart").splitlines()] == [
        "n1 (consul)",
        "n1 (nomad)",
    ]


@pytest.mark.parametrize(
    "command", ["safe-to-restart n2", "safe-to-restart --next", "health", "maintenance start"]
)
def test_other_commands_ask_the_lowest_port_and_name_the_others(start, command):
    start(CONSUL, 19642).reasons = ("n3 is offline.",)
    start(NOMAD, 19641)
    result = run(*command.split())
    note = f"raft-exporter: this asks only {NOMAD}. This host also has {CONSUL} (--url {url(CONSUL)})"
    assert (result.exit_code, result.stderr.splitlines()[0]) == (0, note)


def test_a_url_selects_one_sidecar(start):
    start(CONSUL, 19641).reasons = ("n3 is offline.",)
    result = run("safe-to-restart", "--url", start(NOMAD).url)
    assert (result.exit_code, result.stdout) == (0, "n1 can be restarted now.\n")
    assert f"this asks only {NOMAD}. This host also has {CONSUL} " in result.stderr


@pytest.mark.parametrize("address", ["http://[", "http://127.0.0.1:port"])
def test_an_invalid_url_is_one_line(both, address):
    assert "can't query" in failure("status", "--url", address)


def test_one_instance_answers_like_the_plain_unit(start):
    start(NOMAD, 19642)
    assert printed("safe-to-restart") == "n1 can be restarted now.\n"


def test_copies_of_the_unit_count_only_for_the_whole_host(start, monkeypatch):
    start("raft-exporter", 1)
    monkeypatch.setattr(unix_socket, "SOCKET", str(units.PLAIN.socket))
    start("raft-exporter-nomad").reasons = ("n3 is offline.",)
    assert printed("safe-to-restart") == "n1 can be restarted now.\n"
    assert run(*START).stdout.startswith("n1 (raft-exporter-nomad) can't be restarted now")


def test_a_maintenance_covers_the_whole_host(both):
    result = run(*START)
    assert (result.exit_code, [each.muted() for each in both]) == (0, [["n1"], ["n1"]])
    assert result.stdout.count("can be restarted now") == 2
    run("maintenance", "end")
    assert printed("maintenance", "end", "--whole-host").splitlines() == [
        "n1 (consul) is not in maintenance",
        "the maintenance of n1 (nomad) has ended",
    ]
    assert [each.muted() for each in both] == [[], []]


@pytest.mark.parametrize("refusing", [0, 1])
def test_a_refusal_leaves_no_maintenance_on_the_host(both, clock, refusing):
    both[refusing].reasons = ("n3 is offline.",)
    waiting = []
    clock.at = [(30.0, lambda: waiting.extend(each.muted() for each in both))]
    result = run(*START)
    assert (result.exit_code, [each.muted() for each in both]) == (1, [[], []])
    assert "can be restarted" not in result.stdout
    assert waiting == [["n1"], ["n1"] * refusing]  # it queues for the second system only with the first one
    assert clock.now == 160.0


def test_a_sidecar_that_is_down_does_not_keep_the_other_maintenance(both):
    run(*START)
    with both[0].restarted():
        assert run("maintenance", "end", "--whole-host").exit_code == 1
    assert both[1].muted() == []


@pytest.mark.parametrize("more", [["n2"], ["--url", "http://127.0.0.1:1"]])
def test_the_whole_host_is_this_host(both, more):
    assert run(*START, *more).exit_code == 2


@pytest.mark.parametrize(
    ("unit", "text", "flags", "socket", "database"),
    [
        (NOMAD, "", {}, f"/run/{NOMAD}/sidecar.sock", f"/var/lib/{NOMAD}/raft-exporter.db"),
        (NOMAD, "web: {socket: /a}\nstore: {path: /b}", {}, "/a", "/b"),
        (NOMAD, "web: {socket: ''}", {"store": "/c"}, "", "/c"),
        ("raft-exporter", "", {}, None, None),
        ("raft-exporter-nomad", "", {}, None, None),
        ("other@nomad", "", {}, None, None),
    ],
)
def test_only_an_instance_gets_files_that_are_not_configured(
    monkeypatch, *, unit, text, flags, socket, database
):
    monkeypatch.setattr(units, "ROOT", units.Path("/"))
    found = with_flags(with_unit_files(config.parse(text, ""), {"RUNTIME_DIRECTORY": f"/run/{unit}"}), flags)
    assert (found.web.socket, found.store.path) == (socket, database)
