"""The start and the stop of a sidecar, also in unusual environments."""

import os
import re
import signal
import socket
import sqlite3
import subprocess
from contextlib import ExitStack, closing
from typing import NamedTuple

import msgpack
import pytest
from click.testing import CliRunner

from lab.programs import find, need
from raft_exporter.cli import main
from raft_exporter.demo.cluster import until
from raft_exporter.sources.probe.wire import PROBE
from tests.integration.kernel import open_files
from tests.integration.observer_lines import hello
from tests.integration.scrape import PATIENCE, Scrape
from tests.integration.standalone_sidecar import StandaloneSidecar

WRONG_CLOCK = """
import signal, time
real, offset = time.time, [time.time() - 60]
time.time = lambda: real() - offset[0]
time.time_ns = lambda: int(time.time() * 1e9)  # for the log
signal.signal(signal.SIGUSR1, lambda *_: offset.__setitem__(0, 0))
from raft_exporter.cli import main
main()
"""
"""Run a sidecar whose clock starts in 1970. SIGUSR1 corrects the clock."""


class Case(NamedTuple):
    """How to start a sidecar: a command that starts it, its flags, and a pattern of its log."""

    before: tuple[str, ...] = ()
    flags: tuple[str, ...] = ()
    log: str = ""


def in_shell(script, *before):
    """Return a command that runs a script. ``"$@"`` in the script starts the sidecar."""
    return (*before, "bash", "-c", script, "bash")


BUFFERED = ("env", "-u", "PYTHONUNBUFFERED")
PEERS = ("--raft", "127.0.0.1:1", "--peer", "n2=127.0.0.1:2", "--peer", "n3=nowhere.invalid:7000")
START_CASES = {
    "no node and no reachable peers": Case((), PEERS),
    "no home directory, no working directory and few descriptors": Case(
        in_shell(
            'unset HOME; export TMPDIR=/nonexistent; ulimit -n 64; mkdir x; cd x; rmdir ../x; exec "$@"',
            *("env", "-C", "{home}"),
        ),
        ("--store", "{home}/db"),
    ),
    "no standard streams": Case(in_shell('exec "$@" <&- >&- 2>&-')),
    "a full disk for its log": Case(in_shell('exec "$@" >/dev/full 2>/dev/full', *BUFFERED)),
    "a closed pipe as its log": Case(in_shell('exec "$@" > >(exec true) 2>&1', *BUFFERED)),
    "a read-only disk": Case(
        in_shell('mkdir {home}/ro; mount -t tmpfs -o ro none {home}/ro; exec "$@"', "unshare", "-m"),
        ("--store", "{home}/ro/db"),
        r"level=error .*state not saved, retrying.*Read-only file system",
    ),
}
START_ERRORS = [
    ("--observer", "unix:{home}/file", "observer.listen: can't listen on unix:{home}/file: "),
    ("--observer", "unix:{home}", "observer.listen: can't listen on unix:{home}: "),
    ("--observer", "unix:/proc/s", "observer.listen: can't listen on unix:/proc/s: "),
    ("--telemetry", "unixgram:{home}/file", "telemetry.listen: can't listen on unixgram:{home}/file: "),
    ("--config", "{home}/token.yml", "web.token_file: {home}: Is a directory"),
    ("--listen", "192.0.2.1:1", "web.listen: can't listen on 192.0.2.1:1: "),
]
ANSWER = b"\xa0" + msgpack.packb({"ID": b"n3", "Term": 3, "LastLog": 7}, use_bin_type=False)


@pytest.fixture(scope="module")
def unshare():
    """Return the path of unshare, if it can create namespaces."""
    found = find("unshare")

    def allowed():
        return (
            subprocess.run([found, "-n", "-m", "true"], capture_output=True, check=False).returncode == 0
            or None
        )

    need("permission to create namespaces", allowed)
    return found


@pytest.fixture(scope="module")
def sidecars(tmp_path_factory):
    """Start all cases at the same time, each in its own directory."""
    started = {}
    with ExitStack() as stack:
        for name, case in START_CASES.items():
            home = tmp_path_factory.mktemp("life")
            before = tuple(word.replace("{home}", str(home)) for word in case.before)
            started[name] = sidecar = StandaloneSidecar(home, *case.flags, before=before)
            stack.callback(sidecar.stop)
            sidecar.start()
        yield started


@pytest.mark.lab
@pytest.mark.parametrize("name", START_CASES)
def test_a_sidecar_starts_and_stops_with(name, sidecars, request):
    if "unshare" in START_CASES[name].before:
        request.getfixturevalue("unshare")
    sidecar = sidecars[name]
    assert sidecar.until_ready().value("raft_exporter_config_last_reload_successful") == 1
    sidecar.stop_cleanly()
    assert re.search(START_CASES[name].log, sidecar.log.read_text())
    assert "Traceback" not in sidecar.log.read_text()
    assert not sidecar.observer.exists()


@pytest.mark.parametrize(("flag", "value", "message"), START_ERRORS)
def test_a_start_error_is_one_line(tmp_path, flag, value, message, monkeypatch):
    monkeypatch.setattr("raft_exporter.cli.run.setup", lambda *_: None)  # pytest configures the log
    (tmp_path / "file").write_text("unrelated")
    (tmp_path / "token.yml").write_text(f"web: {{token_file: {tmp_path}}}\n")
    # Each repeated flag adds an address.
    standard = ["--listen", "127.0.0.1:0", "--observer", f"unix:{tmp_path}/s"]
    result = CliRunner().invoke(main, ["run", *standard, flag, value.format(home=tmp_path)])
    assert result.exit_code == 1
    assert result.stderr.startswith(f"raft-exporter: {message.format(home=tmp_path)}")
    assert result.stderr.count("\n") == 1
    assert (tmp_path / "file").read_text() == "unrelated"


@pytest.mark.lab
def test_without_a_network_members_are_unknown_and_the_sidecar_serves_when_it_is_up(home, unshare):
    find("ip")
    flags = "--raft", "10.0.0.1:7000", "--peer", "n2=10.0.0.2:7000"
    sidecar = home.run(StandaloneSidecar(home.path, *flags, before=(unshare, "-n")))
    get = (
        f"exec 3<>/dev/tcp/127.0.0.1/{sidecar.port}; printf 'GET /metrics HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3"
    )

    def scrape_in_namespace():
        """Enable the loopback device in the network namespace, and scrape. None before a probe has failed."""
        command = ["nsenter", "-t", str(sidecar.pid), "-n", "bash", "-c", f"ip link set lo up; {get}"]
        answer = subprocess.run(command, capture_output=True, text=True, check=False)
        metrics = Scrape(answer.stdout.partition("\n\n")[2])
        failures = metrics.rows("raft_peer_probe_failures_total", peer="n2", probe="raft")
        return metrics if any(each.value for each in failures) else None

    until("the sidecar has started", lambda: " msg=started" in sidecar.log.read_text(), PATIENCE)
    metrics = until("the sidecar serves", scrape_in_namespace, PATIENCE)
    sidecar.stop_cleanly()
    failures = metrics.by("reason", "raft_peer_probe_failures_total", peer="n2", probe="raft")
    assert sum(failures.values()) == failures["local_error"] > 0
    assert metrics.states["n2"] == "unknown"


def test_a_correction_of_the_system_clock_does_not_change_the_last_contact(home):
    flags = "--id", "n1", "--peer", "n2=127.0.0.1:1", "--heartbeat-timeout", "300ms", "--store", "{home}/db"
    correct_clock = home.run(StandaloneSidecar(home.path, *flags))
    correct_clock.until_ready()
    correct_clock.stop_cleanly()
    sidecar = home.run(StandaloneSidecar(home.path, *flags, code=WRONG_CLOCK))
    assert sidecar.until_ready().value("raft_exporter_config_last_reload_success_timestamp_seconds") < 3600
    os.kill(sidecar.pid, signal.SIGUSR1)
    until("the clock is correct", lambda: " 1970 " not in sidecar.get("/-/healthy").headers["Date"], PATIENCE)
    after = sidecar.until_ready()
    assert all(0 <= age < 3600 for age in after.by("peer", "raft_peer_judged_state_age_seconds").values())
    assert after.value("raft_peer_silence_seconds", peer="n2", source="any") < 3600
    assert "ts=1970-" in sidecar.log.read_text()


class FakeRaftPort:
    """A fake Raft port that receives a probe. The test sends the answer."""

    def __init__(self, stack):
        self._stack = stack
        self._listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        self.address = "{}:{}".format(*self._listener.getsockname())

    def until_probed(self):
        """Wait for a probe, and return its connection."""
        self._listener.settimeout(PATIENCE)
        connection, _ = self._listener.accept()
        self._stack.enter_context(connection)
        connection.settimeout(PATIENCE)
        assert connection.recv(4096) == PROBE
        return connection


def send_request(sidecar, stack, request):
    """Connect to the HTTP server, and send the beginning of a request."""
    client = stack.enter_context(socket.create_connection(("127.0.0.1", sidecar.port), PATIENCE))
    client.sendall(request.replace("\n", "\r\n").encode())
    return client


def connect_observer(sidecar, stack):
    """Connect to the observer socket, and send the hello."""
    observer = stack.enter_context(socket.socket(socket.AF_UNIX))
    observer.settimeout(PATIENCE)
    observer.connect(str(sidecar.observer))
    observer.sendall(hello())
    return observer


def test_a_sidecar_stops_with_connected_clients_and_reads_the_answers_to_its_probes(tmp_path):
    with ExitStack() as stack:
        silent, slow = FakeRaftPort(stack), FakeRaftPort(stack)
        sidecar = StandaloneSidecar(
            tmp_path, "--peer", f"n2={silent.address}", "--peer", f"n3={slow.address}"
        )
        sidecar.env = {"RAFT_EXPORTER_TOKEN": "hush"}
        stack.callback(sidecar.stop)
        sidecar.start()
        sidecar.until_ready()
        observer = connect_observer(sidecar, stack)
        head = "GET /{} HTTP/1.1\nHost: 127.0.0.1\n"
        streams = [send_request(sidecar, stack, head.format("api/v1/stream") + "\n") for _ in range(10)]
        for stream in streams:
            assert stream.recv(4096)
        put = head.format("api/v1/overrides/n2").replace("GET", "PUT")
        put += "Authorization: Bearer hush\nContent-Type: application/json\n"
        for _ in range(10):
            send_request(sidecar, stack, head.format("metrics"))
            send_request(sidecar, stack, head.format("-/healthy") + "\n").recv(4096)
            send_request(sidecar, stack, put + "Content-Length: 99\n\n{")
        connections = [member.until_probed() for member in (silent, slow)]

        os.kill(sidecar.pid, signal.SIGTERM)
        while observer.recv(4096):
            pass
        connections[1].sendall(ANSWER)
        # If the sidecar does not read an answer before it closes the connection, recv() raises an error.
        assert [connection.recv(4096) for connection in connections] == [b"", b""]
        until("the sidecar exits", lambda: not sidecar.running, PATIENCE)
        assert sidecar.stop() == 0
        assert not re.search(r"level=error|Traceback", sidecar.log.read_text()), sidecar.log.read_text()


@pytest.mark.slow
def test_a_sidecar_stops_while_its_database_is_locked(home):
    database = home.path / "db"
    with closing(sqlite3.connect(database)) as locked:
        locked.execute("BEGIN EXCLUSIVE")
        sidecar = home.run(StandaloneSidecar(home.path, "--store", str(database)))
        until("the sidecar opens its database", lambda: str(database) in open_files(sidecar.pid), PATIENCE)
        sidecar.stop_cleanly()
