"""``doctor`` shows the changes and the server log. Two scripts stand in for systemctl and journalctl."""

import json
import os
import re
import socket
import subprocess
import sys
import time
from types import SimpleNamespace

import pytest
import requests

from raft_exporter.cli.diagnosis import log_file, programs, restarts, service
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event, Events
from raft_exporter.views.cluster_view import HealthView
from tests.cli.commands import API, answer, printed, run
from tests.cluster.story import examples

UNITS = """\
ExecStart={ path=/usr/bin/vault ; argv[]=/usr/bin/vault agent -config=/etc/agent.hcl ; ignore_errors=no }
Id=vault-agent.service

ExecStart={ path=/bin/sh ; argv[]=/bin/sh -c exec vault server -config=/etc/vault.d ; ignore_errors=no }
Id=secrets.service

Id=without-command.service
"""
STACK = [
    "goroutine 1 gp=0x3f3 m=0 [running]:",
    "bufio.(*Reader).ReadByte(0x3f3889630a80)",
    "\tbufio/bufio.go:273 +0x27",
    "rflags 0x286",
    "created by main.run in goroutine 50",
]
WORDS = [
    "alfa",
    "bravo",
    "charlie",
    "delta",
    "echo",
    "foxtrot",
    "golf",
    "hotel",
    "india",
    "juliett",
    "kilo",
    "lima",
]


JOURNALCTL = """#!/bin/sh
case "$*" in
  _PID=1*) /bin/cat "$0.unit" ;;
  *--grep*) ;;
  *) echo "$@" >"$0.arguments"; /bin/cat "$0.out" ;;
esac
"""
STARTED, STOPPING = ({"MESSAGE_ID": each} for each in (restarts._UNIT_STARTED, restarts._UNIT_STOPPING))
EXIT = {"COMMAND": "ExecStart", "EXIT_CODE": "exited", "EXIT_STATUS": "1"}
TIME = "2027-01-01T10:00:00.000Z"


def journal(entries):
    """Return the entries of the last minute, the newest first."""
    start = round((time.time() - 60) * 1e6)
    dated = [{"__REALTIME_TIMESTAMP": str(start + number)} | each for number, each in enumerate(entries)]
    return "\n".join(map(json.dumps, reversed(dated)))


@pytest.fixture
def doctor(requests_mock, tmp_path, monkeypatch):
    """Return a function that runs ``doctor`` with a journal. Its messages can be pairs with a pid."""
    monkeypatch.setattr("raft_exporter.cli.doctor.pod_namespace", lambda: "")
    monkeypatch.setattr("raft_exporter.cli.diagnosis.host.booted_at", lambda: 0.0)
    monkeypatch.setattr(service, "_PROC", tmp_path / "proc")

    def run(*messages, words=(), units=UNITS, of_unit=(), events=(), works=False, **server):
        server = {"host": socket.gethostname(), "command": "vault server", "container": "vault"} | server
        answer(requests_mock, "checkup", {"checks": [], "server" if works else "troubled": server})
        answer(requests_mock, "health", HealthView("ok", (), effect="healthy"))
        answer(requests_mock, "events", Events(entries=tuple(events), latest=0))
        requests_mock.get(f"{API}/cluster", status_code=404)
        pairs = (each if isinstance(each, tuple) else (each, "77") for each in messages)
        files = {
            "systemctl": '#!/bin/sh\n/bin/cat "$0.out"\n',
            "systemctl.out": units,
            "journalctl": JOURNALCTL,
            "journalctl.out": journal({"MESSAGE": text, "_PID": pid} for text, pid in pairs),
            "journalctl.unit": journal(of_unit),
        }
        for name, text in files.items():
            (tmp_path / name).write_text(text)
            (tmp_path / name).chmod(0o755)
        return printed("doctor", *words, PATH=str(tmp_path)).splitlines()

    return run


def log_in(lines):
    """Return the lines below the warning."""
    (warning,) = (number for number, line in enumerate(lines) if "can contain secrets" in line)
    return [line.strip() for line in lines[warning + 1 :] if line.startswith("  ")]


@examples(
    "messages, shown",
    {
        "the last ten": (WORDS, WORDS[2:]),
        "no empty lines": (["cause", *[" "] * 20, None], ["cause"]),
        "a repetition displaces nothing": (
            ["cause", *(f"10:00:{second:02} no leader: 10.0.0.1:{second}" for second in range(30))],
            ["cause", "10:00:29 no leader: 10.0.0.1:29"],
        ),
        "systemd displaces nothing": (
            ["cause", *((f"unit {word}", "1") for word in WORDS)],
            ["cause"],
        ),
        "a panic before other lines": (["panic: invalid page", *WORDS], ["panic: invalid page", *WORDS[2:]]),
        "a fatal error before the stacks of all goroutines": (
            ["cause", "fatal error: fault", *STACK * 1000],
            ["fatal error: fault", "cause", "fatal error: fault"],
        ),
        "the last words of the previous process": ([("cause", "76"), *WORDS], ["cause", *WORDS[2:]]),
        "frequent errors before warnings": (
            [*["[WARN] slow"] * 9, *(f"[ERROR] denied url=/{word}" for word in WORDS[:3]), *WORDS],
            [*WORDS[2:], "3x [ERROR] denied url=/charlie", "9x [WARN] slow"],
        ),
        "a value with several lines": (
            [f"{TIME} [ERROR] audit:", "  error=", "  | 1 error:", "  | \t* no space"],
            [f"{TIME} [ERROR] audit: error= 1 error: * no space"],
        ),
        "JSON": (
            [json.dumps({"@level": "error", "@message": "failed", "@module": "raft", "peer": "a\nb"}), "{x"],
            ["[ERROR] raft: failed peer=a b", "{x"],
        ),
        "control characters": ([list(b"\x1b[2Ja\xff\r[bold]b")], ["\\x1b[2Ja\ufffd\\r[bold]b"]),
        "a long line": (["x" * 5000], ["x" * 1000 + "..."]),
        "several messages in one entry": ([["a", "b"], [300], "cause"], ["cause"]),
    },
)
def test_the_log_stands_below_a_warning(doctor, messages, shown):
    assert log_in(doctor(*messages)) == shown


@examples(
    "options, selection",
    {
        "the unit that starts the server": ({}, "--unit=secrets.service"),
        "no such unit": ({"units": ""}, "--identifier=vault"),
        "a unit of the operator": ({"words": ["--unit", "orders"], "command": ""}, "--unit=orders"),
    },
)
def test_it_finds_the_lines_without_the_process(doctor, tmp_path, options, selection):
    assert f"(journalctl {selection})" in "".join(doctor("cause", **options))
    assert (tmp_path / "journalctl.arguments").read_text().startswith(f"{selection} ")


@examples(
    "options, last",
    {
        "--no-log": ({"words": ["--no-log"]}, "✓ Healthy"),
        "another host": ({"host": "other"}, "To see the server log, run raft-exporter doctor on other."),
        "an unknown program": ({"command": ""}, "  sudo journalctl --unit=UNIT --lines=20"),
    },
)
def test_the_journal_is_not_read(doctor, tmp_path, options, last):
    assert doctor("secret", **options)[-3] == last
    assert not (tmp_path / "journalctl.arguments").exists()


def test_without_the_rights_it_prints_the_command(doctor):
    assert doctor()[-3] == "  sudo journalctl --unit=secrets.service --lines=20"


def test_in_a_pod_it_prints_the_command(doctor, monkeypatch):
    monkeypatch.setattr("raft_exporter.cli.doctor.pod_namespace", lambda: "prod")
    hint, command = doctor("secret")[-4:-2]
    assert "--previous" in hint
    assert command.startswith(f"  kubectl logs {socket.gethostname()} --namespace prod --container vault ")
    assert command.endswith("-- raft-exporter doctor --log-file -")


def changes_in(lines):
    return [found[1] for line in lines if (found := re.fullmatch(r"  [-\d]+ [:\d]+  (.*)", line))]


def test_a_routine_restart_suggests_no_fault_and_a_pipe_gets_no_log(doctor):
    lines = doctor("secret", of_unit=[STOPPING, EXIT, STARTED], works=True)
    assert lines[0] == "The sidecar works. No check fails."
    assert changes_in(lines) == ["the server started", "the server was stopped"]
    assert "secret" not in "".join(lines)


def test_a_terminal_always_gets_the_log(doctor, monkeypatch):
    monkeypatch.setattr(
        "raft_exporter.cli.doctor.sys", SimpleNamespace(stdout=SimpleNamespace(isatty=lambda: True))
    )
    lines = doctor("noise", works=True)
    assert (log_in(lines), "Even a healthy server logs some errors." in lines) == (["noise"], True)


@pytest.mark.parametrize(
    ("end", "text"),
    [(EXIT, "the server exited with code 1"), ({"UNIT_RESULT": "oom-kill"}, restarts.OOM_KILL)],
)
def test_an_automatic_restart_hides_neither_the_exit_nor_the_log(doctor, end, text):
    lines = doctor("cause", of_unit=[end, STARTED] * 3, works=True)
    assert changes_in(lines) == ["the server started (3 times)", f"{text} (3 times)"]
    assert log_in(lines) == ["cause"]


@pytest.mark.parametrize(
    ("ago", "alerted_for", "is_shown"), [(600, 5.0, True), (3700, 5.0, False), (600, None, False)]
)
def test_a_problem_that_has_alerted_counts_for_an_hour(doctor, ago, alerted_for, is_shown):
    end = Event(
        1, time.time() - ago, EntryKind.CHECK_CLEARED, "n3", check="peer_offline", alerted_for=alerted_for
    )
    text = "\n".join(doctor("cause", events=[end], works=True))
    assert ("ago: n3 was offline." in text, "cause" in text) == (is_shown, is_shown)


def test_it_names_a_changed_file_but_no_argument(doctor, tmp_path):
    (file := tmp_path / "vault.hcl").write_text("content")
    units = UNITS.replace("-config=/etc/vault.d", f"-token=s3cr3t -config {file}")
    lines = doctor(units=units)
    assert changes_in(lines) == [f"{file} changed"]
    assert not re.search("s3cr3t|content", "".join(lines))


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_file_replaces_the_journal(doctor, tmp_path, encoding):
    (file := tmp_path / "server.log").write_bytes(f"{TIME} first\r\npanic: bad\r\n".encode(encoding))
    lines = doctor("journal", words=["--log-file", file], works=True)
    assert log_in(lines) == ["panic: bad", f"{TIME} first", "panic: bad"]
    assert any(line.startswith("The last crash, at ") for line in lines)
    assert "panic" not in "".join(doctor(words=["--log-file", file, "--no-log"]))


@pytest.mark.parametrize(("content", "error"), [(b"\x1f\x8b\x08", "zcat"), (b"", "no lines")])
def test_a_file_without_text_is_refused(tmp_path, content, error):
    (file := tmp_path / "server.log").write_bytes(content)
    result = run("doctor", "--log-file", file)
    assert (result.exit_code, error in result.stderr) == (2, True)


def test_a_pipe_that_stays_open_yields_what_it_has(monkeypatch):
    monkeypatch.setattr(log_file, "time", SimpleNamespace(monotonic=iter([0, 1, 9]).__next__))
    reader, writer = os.pipe()
    with open(reader, "rb") as source, open(writer, "wb", buffering=0) as sink:
        sink.write(b"cause\n")
        log = log_file.file_log(source, "-")
    assert ([line.text for line in log.excerpt.last], log.timed_out) == (["cause"], True)


def test_a_program_that_hangs_is_ended(monkeypatch):
    monkeypatch.setattr(programs, "TIMEOUT", 0.0)
    output = programs.ProgramOutput(sys.executable, "-c", "import signal; signal.pause()")
    assert (output.text(), output.timed_out) == ("", True)


def test_a_process_without_a_port_is_not_called_stopped():
    name = f"server-{os.getpid()}"
    with subprocess.Popen(
        [name, "-"], executable="cat", stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0
    ) as server:
        server.stdin.write(b"\n")
        server.stdout.readline()
        found = service.find_service(f"{name} -", None)
    assert (found.process.listens, found.process.is_paused) == (False, False)


def test_the_host_shows_the_system_that_a_new_or_stopped_sidecar_does_not_know(
    doctor, requests_mock, tmp_path
):
    doctor("cause")
    checks = [{"name": "API", "ok": False, "text": "no valid data"}]
    answer(requests_mock, "checkup", {"checks": checks, "troubled": {"host": socket.gethostname()}})
    assert log_in(run("doctor", PATH=str(tmp_path)).stdout.splitlines()) == ["cause"]
    requests_mock.get(f"{API}/checkup", exc=requests.ConnectionError)
    result = run("doctor", PATH=str(tmp_path))
    assert (result.exit_code, log_in(result.stdout.splitlines())) == (1, ["cause"])
