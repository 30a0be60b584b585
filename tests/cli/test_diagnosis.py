"""``doctor`` shows the changes and the server log. Two scripts stand in for systemctl and journalctl."""

import bz2
import gzip
import json
import lzma
import os
import re
import socket
import subprocess
import sys
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace

import msgspec
import pytest
import requests
from msgspec.structs import replace

from raft_exporter.cli import bundle_file
from raft_exporter.cli.diagnosis import host, host_state, log_file, programs, restarts, rights, service
from raft_exporter.cli.diagnosis.log_lines import ProblemTimes
from raft_exporter.cluster.states import State
from raft_exporter.runtime import unix_socket
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Check, Event, Events
from raft_exporter.views.api_types import FailedWrites, HealthView
from raft_exporter.views.host_facts import HostFacts
from tests.cli import commands
from tests.cli.commands import API, answer, run
from tests.cli.diagnosis.logs import RECOVERY, SEALED, excerpt, real_log
from tests.cluster.story import examples
from tests.web.fake_sidecar import cluster, member, offline_check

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
  *--grep=.\\ *|*--grep=clearing*) /bin/cat "$0.out" ;;
  *--grep*) ;;
  *) echo "$@" >"$0.arguments"; /bin/cat "$0.out" ;;
esac
"""
STARTED, STOPPING = ({"MESSAGE_ID": each} for each in (restarts._UNIT_STARTED, restarts._UNIT_STOPPING))
EXIT = {"COMMAND": "ExecStart", "EXIT_CODE": "exited", "EXIT_STATUS": "1"}
HEALTHY = HealthView("ok", (), effect="healthy")
ANY_SERVER = service.HostService("")
TIME = "2027-01-01T10:00:00.000Z"


def journal(entries):
    """Return the entries of two minutes ago, the newest first."""
    start = round((time.time() - 120) * 1e6)
    dated = [{"__REALTIME_TIMESTAMP": str(start + number)} | each for number, each in enumerate(entries)]
    return "\n".join(map(json.dumps, reversed(dated)))


@pytest.fixture
def doctor(requests_mock, tmp_path, monkeypatch):
    """Return a function that runs ``doctor`` with a journal. Its messages can be pairs with a pid."""
    monkeypatch.setattr("raft_exporter.cli.doctor.pod_namespace", lambda: "")
    monkeypatch.setattr("raft_exporter.cli.diagnosis.host.booted_at", lambda: 0.0)
    monkeypatch.setattr(rights, "os", SimpleNamespace(geteuid=lambda: 0))
    monkeypatch.setattr(service, "_PROC", tmp_path / "proc")
    monkeypatch.setattr(host_state, "_PROC", tmp_path / "proc")

    def run(
        *messages,
        words=(),
        units=UNITS,
        of_unit=(),
        events=(),
        works=False,
        checks=(),
        health=HEALTHY,
        members=(),
        **server,
    ):
        server = {"host": socket.gethostname(), "command": "vault server", "container": "vault"} | server
        answer(requests_mock, "checkup", {"checks": checks, "server" if works else "troubled": server})
        answer(requests_mock, "health", health)
        answer(requests_mock, "events", Events(entries=tuple(events), latest=0))
        if members:
            answer(requests_mock, "cluster", cluster(*members))
        else:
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
        result = commands.run("doctor", *words, PATH=str(tmp_path))
        assert (result.exit_code, result.stderr) == (int(any(each.ok is False for each in checks)), "")
        return result.stdout.splitlines()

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
            ["fatal error: fault", "cause"],
        ),
        "the last words of the previous process": ([("cause", "76"), *WORDS], ["cause", *WORDS[2:]]),
        "last words that the next process repeats": (
            [
                ("old", "76"),
                ("alfa", "76"),
                ("bravo", "76"),
                ("cause", "76"),
                "alfa",
                "bravo",
                "cause",
                *WORDS[2:],
            ],
            ["alfa", "bravo", "cause", *WORDS[2:]],
        ),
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
        "a long line": (["x" * 5000], ["x" * 400 + "..." + "x" * 600]),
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
        "another host": ({"host": "other"}, "To see the server log, run sudo raft-exporter doctor on other."),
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
    assert command.startswith(f"  kubectl logs {socket.gethostname()} --namespace prod | kubectl exec ")
    assert command.endswith("-- raft-exporter doctor --log-file -")


def changes_in(lines):
    """Return the facts and the changes that have a time, without the time of their last repetition."""
    dated = (re.fullmatch(r"  [-\d]+ [:\d]+  (?!logged)(.*)", line) for line in lines)
    return [re.sub(r", last at [-\d :]+", "", found[1]) for found in dated if found]


@pytest.mark.parametrize("words", [[], ["--all"]])
def test_a_routine_restart_suggests_no_fault_and_a_pipe_gets_no_log(doctor, words):
    lines = doctor("secret", of_unit=[STOPPING, EXIT, STARTED], works=True, words=words)
    assert lines[0] == "The sidecar works. No check fails."
    assert changes_in(lines) == ["the server started", "the server was stopped"]
    assert "secret" not in "".join(lines)


@pytest.fixture
def terminal(monkeypatch):
    """``doctor`` prints to a terminal of 120 columns."""
    stdout = SimpleNamespace(isatty=lambda: True)
    monkeypatch.setattr("raft_exporter.cli.doctor.sys", SimpleNamespace(stdout=stdout, exit=sys.exit))
    monkeypatch.setenv("COLUMNS", "120")


@pytest.fixture
def without_quotes(monkeypatch):
    """No error stands below the problem, so the log section has to choose among all lines."""
    monkeypatch.setattr("raft_exporter.cli.diagnosis.evidence.quotes_of", lambda *_: [])


@pytest.mark.usefixtures("terminal")
@pytest.mark.parametrize("option", ["--all", "--log-file"])
def test_a_healthy_terminal_gets_the_log_only_on_request(doctor, tmp_path, option):
    assert not re.search("noise|server log", "".join(doctor("noise", works=True)))
    (file := tmp_path / "server.log").write_text("noise\n")
    lines = doctor("noise", works=True, words=[option, str(file)] if option == "--log-file" else [option])
    assert (log_in(lines), "Even a healthy server logs some errors." in lines) == (["noise"], True)


@pytest.mark.parametrize(
    ("end", "text"),
    [(EXIT, "the server exited with code 1"), ({"UNIT_RESULT": "oom-kill"}, restarts.OOM_KILL)],
)
def test_an_automatic_restart_hides_neither_the_exit_nor_the_log(doctor, end, text):
    lines = doctor("cause", of_unit=[end, STARTED] * 3, works=True)
    assert changes_in(lines) == [f"{text} (3 times)", "the server started (3 times)"]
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
    lines = doctor(units=units, of_unit=[STARTED])
    assert changes_in(lines) == [f"{file} changed", "the server started"]
    assert not re.search("s3cr3t|content", "".join(lines))


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_file_replaces_the_journal(doctor, tmp_path, encoding):
    (file := tmp_path / "server.log").write_bytes(f"{TIME} first\r\npanic: bad\r\n".encode(encoding))
    lines = doctor("journal", words=["--log-file", file], works=True)
    assert log_in(lines) == ["panic: bad", f"{TIME} first"]
    assert any(line.startswith("The last crash, some time after ") for line in lines)
    assert changes_in(lines) == ["the server crashed some time after this"]
    assert "panic" not in "".join(doctor(words=["--log-file", file, "--no-log"]))


@examples(
    "content, error",
    {
        "gzip": (gzip.compress(b"cause", mtime=0), " zcat"),
        "xz": (lzma.compress(b"cause"), "xzcat"),
        "bzip2": (bz2.compress(b"cause"), "bzcat"),
        "zstd": (b"\x28\xb5\x2f\xfd\x00", "zstdcat"),
        "UTF-16": ("cause".encode("utf-16"), "iconv"),
        "empty": (b"", "no lines"),
        "stacks": ("\n".join(STACK).encode(), "only stacks"),
    },
)
def test_a_file_without_text_is_refused(tmp_path, content, error):
    (file := tmp_path / "server.log").write_bytes(content)
    result = run("doctor", "--log-file", file)
    assert (result.exit_code, error in result.stderr) == (2, True)


def test_a_pipe_that_stays_open_yields_what_it_has(monkeypatch):
    monkeypatch.setattr(log_file, "time", SimpleNamespace(monotonic=iter([0, 1, 9]).__next__))
    reader, writer = os.pipe()
    with open(reader, "rb") as source, open(writer, "wb", buffering=0) as sink:
        sink.write(b"cause\n")
        log = log_file.LogFile(source, "-", [ANY_SERVER]).log_of(ANY_SERVER, ProblemTimes())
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


def test_a_silent_pipe_names_the_timeout(monkeypatch):
    monkeypatch.setattr(log_file, "time", SimpleNamespace(monotonic=iter([0, 9]).__next__))
    reader, writer = os.pipe()
    with (
        open(reader, "rb") as source,
        open(writer, "wb"),
        pytest.raises(ValueError, match="no lines within 4 s"),
    ):
        log_file.LogFile(source, "-", [ANY_SERVER])


def test_journalctl_is_told_not_to_colour_its_json(monkeypatch):
    monkeypatch.setenv("SYSTEMD_COLORS", "1")
    assert programs.ProgramOutput("printenv", "SYSTEMD_COLORS").text() == "0\n"


@pytest.mark.parametrize("sidecar_says", ["vault server", "bao server"])
def test_it_finds_the_log_of_an_openbao_that_the_sidecar_takes_for_vault(doctor, sidecar_says):
    units = "ExecStart={ path=/usr/bin/bao ; argv[]=/usr/bin/bao server ; }\nId=openbao.service\n"
    assert "(journalctl --unit=openbao.service)" in "".join(
        doctor("cause", units=units, command=sidecar_says)
    )


@examples(
    "message, why",
    {
        "systemd 252": (
            "Vault was skipped because of an unmet condition check (ConditionFileNotEmpty=/etc/v.hcl).",
            "ConditionFileNotEmpty=/etc/v.hcl is not met",
        ),
        "systemd 245": (
            "Condition check resulted in Vault being skipped.",
            "a condition of the unit is not met",
        ),
    },
)
def test_a_skipped_start_is_no_start(doctor, message, why):
    lines = doctor(of_unit=[STARTED | {"MESSAGE": message}], works=True)
    assert changes_in(lines) == [f"systemd skipped the start of the server: {why}"]


def test_each_crash_is_a_change(doctor):
    lines = doctor(*(("panic: bad", pid) for pid in ("75", "76", "77")), works=True)
    assert changes_in(lines) == ["the server crashed (3 times)"]


@examples(
    "replaced_by, health, word",
    {
        "it is solved": (None, HEALTHY, "ended"),
        "the node was removed": ("node_removed", HEALTHY, "last seen"),
        "the sidecar can't tell": (None, HealthView("unknown", (), "The node was removed."), "last seen"),
        "another problem can hide it": (None, HealthView("warning", (offline_check("n2"),)), "last seen"),
    },
)
def test_only_a_problem_whose_end_was_seen_has_ended(doctor, replaced_by, health, word):
    facts = {"check": "peer_offline", "alerted_for": 5.0, "replaced_by": replaced_by}
    end = Event(1, time.time() - 45, EntryKind.CHECK_CLEARED, "n3", **facts)
    lines = doctor(events=[end], health=health)
    assert [line.partition(" 4")[0] for line in lines if "n3 was offline" in line] == [word]


PASSING = [Check(f"passing {word}", True, "fine") for word in WORDS]
OPTIONAL = [
    Check("telemetry", None, "not used", "add statsd"),
    Check("can't see", None, "disk", "add statsd"),
]
NOISE = [f"{TIME} [INFO] {one} {other} {'long ' * 100}" for one in WORDS[:2] for other in WORDS]


@pytest.mark.usefixtures("terminal")
@pytest.mark.parametrize("works", [True, False])
def test_the_hint_about_a_plain_port_leaves_the_screen_to_a_problem(doctor, works):
    text = "".join(doctor(checks=[Check("sidecar port", None, "plain HTTP", "add TLS")], works=works))
    assert ("sidecar port" in text, "add TLS" in text) == (True, works)


@pytest.mark.usefixtures("terminal")
def test_a_healthy_cluster_needs_fifteen_rows_and_an_option_shows_the_rest(doctor):
    note = Check("Raft address", None, "loopback", "change it")
    facts = {"checks": [*PASSING, *OPTIONAL, note], "works": True, "of_unit": [STOPPING, STARTED]}
    lines = doctor(*WORDS, **facts)
    assert len(lines) <= 16
    assert "12 checks pass. Optional hints: telemetry, blind spots. To see everything, add --all." in lines
    assert [word in "".join(lines) for word in ("loopback", "statsd", "passing")] == [True, False, False]
    everything = doctor(*WORDS, words=["--all"], **facts)
    assert ("".join(everything).count("passing"), "add statsd" in "".join(everything)) == (12, True)
    assert log_in(everything)[:10] == WORDS[2:]


@pytest.mark.usefixtures("terminal")
def test_an_incident_fits_on_one_screen_with_its_cause_and_each_failing_check(doctor):
    failing = [Check(f"failing {word}", False, "broken", "repair it") for word in WORDS[:5]]
    cause = f"{TIME} [ERROR] raft: {'long ' * 100}: read-only file system"
    health = HealthView("warning", (offline_check("n3"),), effect="needs_attention")
    lines = doctor(*NOISE, cause, *NOISE[:8], checks=[*PASSING, *failing, *OPTIONAL], health=health)
    assert (30 < len(lines) < 40, max(map(len, lines)) <= 120) == (True, True)
    assert (lines[0], lines[7:9]) == ("! Needs attention", ["First step:", "  Start the node."])
    assert "".join(lines).count("FAIL") == 5
    assert " ".join(" ".join(lines[:7]).split()).endswith(": read-only file system")


def outage(since_seconds):
    """Return a critical problem, beside a ticket that has been open for a week."""
    ticket = replace(offline_check("n2"), since_seconds=7 * 86_400.0, severity="warning")
    page = replace(offline_check("n3"), since_seconds=since_seconds, severity="critical")
    return HealthView("critical", (page, ticket))


def failing(count):
    """Return checks that need two rows each."""
    return [Check(f"failing {word}", False, "broken", f"repair {word}") for word in WORDS[:count]]


@pytest.mark.usefixtures("terminal")
def test_a_full_screen_keeps_the_reason_of_a_seal_and_the_restore(doctor):
    lines = doctor(*SEALED, checks=failing(12), health=outage(120.0), of_unit=[STOPPING, STARTED])
    assert "failed to perform key upgrades, sealing" in lines[lines.index("Found on this host:") + 1]
    assert "a snapshot was restored" in changes_in(lines)


def test_without_the_log_no_change_comes_from_it(doctor):
    assert [len(changes_in(doctor(*SEALED, words=words))) for words in ([], ["--no-log"])] == [1, 0]


@pytest.mark.usefixtures("terminal")
def test_a_short_screen_drops_the_oldest_changes_before_a_line_with_the_cause(doctor):
    history = [STOPPING, {"MESSAGE_ID": restarts._UNIT_STARTING}, {"MESSAGE_ID": restarts._UNIT_SUCCEEDED}]
    exits = [EXIT | {"EXIT_STATUS": str(code)} for code in range(1, 5)]
    facts = {"of_unit": [*history, *exits, STARTED], "health": outage(120.0)}
    roomy, short = (doctor(*RECOVERY, *SEALED[4:], checks=failing(count), **facts) for count in (1, 12))
    assert len(changes_in(roomy)) == 8
    assert "the server was recovered with peers.json" in changes_in(roomy)[:3]
    assert changes_in(short) == changes_in(roomy)[:6]
    assert "Voter wrong" in "".join(short)


@pytest.mark.usefixtures("terminal")
def test_the_first_error_of_the_outage_takes_precedence_over_its_consequences(doctor):
    messages = [f"{TIME} [ERROR] {word} {'long ' * 20}" for word in ("cause", *WORDS)]
    lines = doctor(*messages, checks=failing(9), health=outage(120.0))
    (title,) = (number for number, line in enumerate(lines) if line.startswith("When the problem began, at "))
    assert ("cause" in lines[title + 1], "kilo" in "".join(log_in(lines))) == (True, False)


@pytest.mark.usefixtures("terminal")
def test_on_an_isolated_host_the_problem_began_with_the_suspected_outage(doctor):
    ticket = replace(offline_check("n3"), since_seconds=30.0)
    health = HealthView("unknown", (ticket,), suspected=outage(90.0).checks[0])
    text = "".join(doctor("[ERROR] cause", "alfa", "bravo", health=health))
    assert ("[ERROR] cause" in text, "before the problem began" in text) == (True, False)


@pytest.mark.usefixtures("terminal", "without_quotes")
@pytest.mark.parametrize(("is_running", "shown"), [(True, "first"), (False, "last")])
def test_with_room_for_one_line_only_an_ended_server_shows_its_last(doctor, monkeypatch, is_running, shown):
    process = service.ServerProcess(Path("/nowhere"), [], 0.0, is_paused=False, listens=True)
    monkeypatch.setattr(service, "_processes", lambda _: [process] * is_running)
    messages = [f"[ERROR] {word} {'long ' * 60}" for word in ("first", "last")]
    lines = doctor(*messages, checks=failing(12), health=outage(120.0))
    assert [line.split()[1] for line in lines if "[ERROR]" in line] == [shown]


@pytest.mark.usefixtures("terminal", "without_quotes")
@pytest.mark.parametrize(("end", "shown"), [([], "key upgrades"), (["panic: bad"], "panic: bad")])
def test_a_recovery_displaces_neither_a_seal_nor_a_crash(doctor, monkeypatch, end, shown):
    monkeypatch.setenv("COLUMNS", "80")
    lines = doctor(*RECOVERY, *SEALED, *end, checks=failing(12), health=outage(120.0))
    assert [text in "".join(lines) for text in (shown, "Voter wrong")] == [True, False]


@pytest.mark.usefixtures("terminal")
def test_a_recovery_long_before_the_problem_has_no_priority(doctor, tmp_path):
    now = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%S}.000Z"
    earlier = f"{datetime.now(UTC) - timedelta(minutes=30):%Y-%m-%dT%H:%M:%S}.000Z"
    lines = [*(earlier + line[len(earlier) :] for line in RECOVERY), f"{now} [ERROR] {'long ' * 25}", "end"]
    (file := tmp_path / "server.log").write_text("\n".join(lines))
    output = "".join(doctor(words=["--log-file", file], checks=failing(12), health=outage(0.0)))
    assert [text in output for text in ("recovered with", "[ERROR]", "Voter wrong")] == [True, True, False]


@pytest.mark.usefixtures("terminal", "without_quotes")
@pytest.mark.parametrize(("restarted_ago", "shown"), [(1800, "first"), (40, "stopped")])
def test_an_earlier_restart_does_not_displace_the_first_error(doctor, tmp_path, restarted_ago, shown):
    script = (restarted_ago, 7, "[INFO] stopped " * 12), (5, 8, "[ERROR] first " * 12)
    script += tuple((0, 8, word) for word in WORDS)
    now = datetime.now(UTC)
    lines = (
        f"{(now - timedelta(seconds=ago)).isoformat()} n1 vault[{pid}]: {text}" for ago, pid, text in script
    )
    (file := tmp_path / "syslog").write_text("\n".join(lines))
    output = "".join(doctor(words=["--log-file", file], checks=failing(12), health=outage(0.0)))
    assert [word for word in ("first", "stopped") if f"] {word}" in output] == [shown]


@examples(
    "senders, text",
    {
        "another server": (["vault", "nomad"], "The last different lines:"),
        "only another server": (["nomad"], "has only the lines of other programs"),
        "programs without a known name": (["sh", "cron"], "these lines can be from other programs"),
    },
)
def test_the_crash_of_another_program_is_no_crash_of_the_server(doctor, tmp_path, senders, text):
    now = datetime.now(UTC).isoformat()
    lines = [*(f"{now} n1 {each}[7]: up" for each in senders), f"{now} n1 {senders[-1]}[7]: panic: bad"]
    (file := tmp_path / "syslog").write_text("\n".join(lines))
    output = "".join(doctor(words=["--log-file", file], works=True))
    assert (text in output, "the server crashed" in output) == (True, False)


def test_pressure_is_shown_only_for_slowness_or_a_hang(doctor, tmp_path):
    (folder := tmp_path / "proc/pressure").mkdir(parents=True)
    (folder / "io").write_text("some avg10=90.00 avg60=81.20 avg300=3.00 total=1\n")
    stalled = replace(member("n1", State.STALLED), own=True)
    cases = {
        "healthy": doctor(works=True),
        "down": doctor(health=outage(120.0)),
        "slow": doctor(health=replace(blocked(), checks=blocked().checks[1:])),
        "hung": doctor(health=outage(120.0), members=[stalled]),
        "silent leader": doctor(health=replace(blocked(), checks=blocked().checks[:1])),
        "leader with an error": doctor(AUDIT, health=replace(blocked(), checks=blocked().checks[:1])),
    }
    shown = [name for name, lines in cases.items() if "I/O 81 %" in "".join(lines)]
    assert shown == ["slow", "hung", "silent leader"]


@pytest.mark.usefixtures("terminal")
@pytest.mark.parametrize(("since_seconds", "is_old"), [(30.0, True), (90.0, False)])
def test_errors_from_long_before_the_problem_stay_off_the_screen(doctor, since_seconds, is_old):
    health = HealthView("warning", (replace(offline_check("n3"), since_seconds=since_seconds),))
    text = "".join(doctor("[ERROR] old", "alfa", "bravo", health=health))
    assert ("before the problem began" in text, "[ERROR] old" not in text) == (is_old, is_old)


@examples(
    ("blocks_and_inodes", "is_full"),
    {
        "space and inodes": ("1000000 4096 65536 60000", False),
        "no space": ("0 4096 65536 60000", True),
        "no inode": ("1000000 4096 65536 0", True),
        "a file system that counts no inodes, like Btrfs": ("1000000 4096 0 0", False),
    },
)
def test_the_data_disk_is_full_without_space_or_without_inodes(
    tmp_path, monkeypatch, blocks_and_inodes, is_full
):
    (tmp_path / "stat").write_text(f"#!/bin/sh\necho {blocks_and_inodes}\n")
    (tmp_path / "stat").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    changes = host.HostChanges(service.HostService(""), 0.0).read("", "/srv/vault", with_journal=False)
    assert ("the data disk is full" in {each.text for each in changes}) is is_full


@pytest.mark.parametrize(
    ("later", "has_leader", "is_named"),
    [
        ((), False, True),
        (("[INFO]  storage.raft: entering candidate state",), False, False),
        ((), True, False),
    ],
    ids=["no leader", "corrected since", "has found a leader"],
)
def test_the_log_shows_a_server_that_its_own_configuration_lacks(doctor, later, has_leader, is_named):
    refusal = "[WARN]  storage.raft: not part of stable configuration, aborting election"
    lines = doctor(*RECOVERY, refusal, *later, health=replace(outage(120.0), has_leader=has_leader))
    assert any("is not in its own Raft configuration" in line for line in lines) is is_named


@pytest.mark.parametrize("works", [False, True])
def test_the_process_is_measured_only_during_a_problem(doctor, monkeypatch, works):
    monkeypatch.setattr("raft_exporter.cli.diagnosis.evidence.process_lines", lambda *_, **__: ["A figure."])
    assert ("  now             A figure." in doctor("[INFO] fine", works=works)) is not works


def test_in_a_pod_it_says_what_it_can_not_see(doctor, monkeypatch):
    for module in ("doctor", "diagnosis.context"):
        monkeypatch.setattr(f"raft_exporter.cli.{module}.pod_namespace", lambda: "vault")
    assert any("container_cpu_cfs_throttled_periods_total" in line for line in doctor())


AUDIT = f"{TIME} [ERROR] core: failed to audit request: write /secret/audit.log: no space left on device"


def blocked():
    """Return the health while the leader serves no request, and the write probes fail."""
    page = replace(offline_check("n1"), check="leader_unresponsive", severity="critical", since_seconds=120.0)
    slow = replace(offline_check("n1"), check="commit_slow", since_seconds=400.0)
    return HealthView("critical", (page, slow), writes=False, failed_writes=FailedWrites("most servers", 120))


@pytest.mark.usefixtures("terminal")
def test_the_errors_of_a_full_audit_volume_stand_directly_below_the_problem(doctor):
    lines = doctor(*[AUDIT] * 3, *NOISE, health=blocked(), checks=failing(5))
    problem = next(number for number, line in enumerate(lines) if line.startswith("critical: "))
    assert (problem <= 1, lines[problem + 1], lines[problem + 4]) == (
        True,
        "Found on this host:",
        "First step:",
    )
    assert re.search(r"logged 3 times: .* failed to audit .* no space left on +device", "".join(lines[:5]))
    assert len(lines) < 40


@examples(
    "is_sealed, logged_ago, warns",
    {
        "without data": (True, 2, True),
        "it has its data again": (True, 40, False),
        "unsealed": (False, 2, False),
    },
)
def test_a_sealed_server_that_logs_its_lack_of_data_needs_its_volume_first(
    doctor, monkeypatch, is_sealed, logged_ago, warns
):
    clock = SimpleNamespace(time=lambda: time.time() - 120 + logged_ago)
    monkeypatch.setattr("raft_exporter.cli.diagnosis.evidence.time", clock)
    own = replace(member("n3"), own=True, sealed=is_sealed)
    lines = doctor("[INFO]  core: security barrier not initialized", health=outage(120.0), members=[own])
    assert lines[lines.index("First step:") + 1].startswith("  This server runs without data") is warns


def test_an_outage_stands_once(doctor):
    assert not re.search("measured|commit_slow", "".join(doctor(health=blocked())))
    without_page = replace(blocked(), checks=blocked().checks[1:])
    assert len(re.findall("measured|commit_slow", "".join(doctor(health=without_page)))) == 2


def test_only_the_problem_and_the_facts_are_bold(doctor, monkeypatch, tmp_path):
    (folder := tmp_path / "proc/pressure").mkdir(parents=True)
    (folder / "cpu").write_text("some avg10=90.00 avg60=99.00 avg300=3.00 total=1\n")
    for name, value in {"FORCE_COLOR": "1", "TERM": "xterm", "COLUMNS": "200"}.items():
        monkeypatch.setenv(name, value)
    monkeypatch.delenv("NO_COLOR", raising=False)
    lines = doctor(AUDIT, health=blocked(), checks=failing(1), of_unit=[STARTED])
    bold = [line for line in lines if re.search(r"\x1b\[1[;m]", line)]
    assert [re.search("critical|no space|$", line)[0] for line in bold] == ["critical", "no space"]
    assert "for a CPU 99 %" in "".join(lines)


@examples(
    "message, words",
    {
        "--no-log": (AUDIT, ["--no-log"]),
        "a client's bad token": ("[ERROR] http: request failed: error=Permission denied", []),
        "an entry of the audit log": ('{"type":"response","request":{},"error":"permission denied"}', []),
        "a fault of another host": ("[ERROR] raft: failed to heartbeat: connection refused", []),
    },
)
def test_a_line_gives_no_fact(doctor, message, words):
    lines = doctor(message, health=blocked(), words=words)
    assert (changes_in(lines), "secret/audit" in "".join(lines)) == ([], False)


@pytest.mark.parametrize("is_here", [True, False])
def test_a_bundle_has_the_facts_of_its_host_and_no_line_of_the_log(doctor, requests_mock, tmp_path, is_here):
    skipped = STARTED | {"MESSAGE": "Vault was skipped because of a check (ConditionPathExists=/secret)."}
    server = {} if is_here else {"host": "other"}
    doctor(AUDIT, AUDIT, "panic: secret", of_unit=[EXIT, skipped], health=blocked(), **server)
    answer(requests_mock, "cluster", cluster(member("n1")))
    for name in ("writes", "configuration", "evidence"):
        requests_mock.get(f"{API}/{name}", status_code=404)
    requests_mock.get("/sd", status_code=404)
    path = tmp_path / "bundle.tar.gz"
    assert commands.run("bundle", "--to", path, PATH=str(tmp_path)).exit_code == 0
    assert b"secret" not in gzip.decompress(path.read_bytes())
    files = bundle_file.read(path, {bundle_file.HOST})
    hosts = [msgspec.json.decode(each.content, type=HostFacts) for each in files]
    expected = {
        ("the server exited with code 1", 1),
        (restarts.SKIPPED, 1),
        ("the server crashed", 1),
        ("no space left on device", 2),
        ("failed to audit", 2),
    }
    assert [{(fact.text, fact.count) for fact in each.facts} for each in hosts] == [expected] * is_here


@pytest.mark.usefixtures("terminal")
@pytest.mark.parametrize("count", range(3, 7))
def test_the_changes_leave_the_log_its_fewest_rows(doctor, count):
    exits = [EXIT | {"EXIT_STATUS": str(code)} for code in range(1, 9)]
    assert len(doctor(*WORDS, checks=failing(count), health=outage(120.0), of_unit=exits)) < 40


def page(since_seconds):
    title = "One more failure stops writes. n3 is down."
    text = "Writes still work, with 2 of 3 voters. The Raft port of n3 refuses connections."
    check = replace(outage(since_seconds).checks[0], check="quorum_at_risk", title=title, text=text)
    return HealthView("critical", (check,), effect="at_risk")


@pytest.mark.usefixtures("terminal")
@pytest.mark.parametrize("source", ["journal", "file"])
@pytest.mark.parametrize("columns", ["80", "120"])
@pytest.mark.parametrize(
    ("name", "is_running", "words"),
    [
        ("vault-without-disable-mlock", False, "logged: ERROR: disable_mlock must be configured"),
        ("vault-seal-unreachable", False, "error parsing Seal configuration: .* connection refused"),
        ("vault-start-with-expired-token", False, "error parsing Seal configuration: .* invalid token"),
        ("vault-port-in-use", False, "bind: address already in use"),
        ("vault-damaged-database", False, "logged: panic: assertion failed: Page expected to be: 9"),
        ("vault-seal-migration", True, "core: entering seal migration mode"),
        ("vault-seal-token-expired", True, "logged 3 times: .ERROR. failed to encrypt value using any seal"),
        ("vault-audit-volume-full", True, r"logged \d times: .* failed to audit .* no space left on device"),
        ("nomad-other-gossip-key", True, "logged 5 times: .* but remote state is not encrypted"),
    ],
)
def test_the_first_ten_rows_have_the_error_of_a_real_server(
    doctor, monkeypatch, tmp_path, *, source, columns, name, is_running, words
):
    log = real_log(name)
    now = excerpt(log).written_at + 20 if source == "file" else time.time() - 100
    monkeypatch.setattr("raft_exporter.cli.diagnosis.evidence.time", SimpleNamespace(time=lambda: now))
    monkeypatch.setenv("COLUMNS", columns)
    process = service.ServerProcess(Path("/nowhere"), [], 0.0, is_paused=False, listens=True)
    monkeypatch.setattr(service, "_processes", lambda _: [process] * is_running)
    (file := tmp_path / "server.log").write_text("\n".join(log))
    lines = doctor(*log, words=["--log-file", file] * (source == "file"), health=page(30.0))
    assert re.search(words, " ".join(" ".join(lines[:10]).split())), lines
    assert not re.search('log has "out of memory|logged.*(HA lock|RPC layer)', "\n".join(lines))
    assert (len(lines) < 40, max(map(len, lines)) <= int(columns)) == (True, True)


@pytest.mark.usefixtures("terminal")
def test_a_long_error_keeps_its_reason_and_stands_once(doctor):
    error = f'{TIME} [ERROR] raft: failed: error="{"long " * 150}: the reason" {"field=value " * 12}'
    lines = doctor(error, error, "[INFO] exit", health=page(120.0))
    assert ["the reason" in " ".join(" ".join(each).split()) for each in (lines[:10], lines[10:])] == [
        True,
        False,
    ]


@pytest.mark.usefixtures("terminal")
def test_an_error_about_a_member_that_is_down_follows_the_facts(doctor):
    members = [member("n3", State.OFFLINE), replace(member("n2", State.OFFLINE), address="10.0.0.2:7000")]
    error = "[ERROR] raft: failed to heartbeat to: peer=10.0.0.2:7000"
    text = "".join(doctor(error, health=page(120.0), members=members, of_unit=[{"UNIT_RESULT": "oom-kill"}]))
    assert text.index("OOM kill") < text.index(f"logged: {error}")


@examples(
    "of_unit, online_ago, is_change",
    {
        "the server has never run": ([], None, False),
        "each start has failed": ([STARTED, EXIT, STARTED, EXIT], None, False),
        "it was first online after the file was written": ([], -30, False),
        "it was online before": ([], 30, True),
        "it ran before, and was stopped": ([STARTED, STOPPING], None, True),
    },
)
def test_a_file_has_changed_only_if_the_server_ran_well_before(
    doctor, tmp_path, of_unit, online_ago, is_change
):
    (file := tmp_path / "vault.hcl").write_text("content")
    online = Event(1, time.time() - (online_ago or 0), EntryKind.STATE, "n1", State.UNKNOWN, State.ONLINE)
    facts = {"of_unit": of_unit, "events": [online] * bool(online_ago), "members": [member("n1")]}
    lines = doctor(units=UNITS.replace("/etc/vault.d", str(file)), **facts)
    assert (f"{file} changed" in changes_in(lines)) is is_change


UNKNOWN = HealthView("unknown", (), "It is unknown whether writes work.", effect="unknown")


@examples(
    "facts, first",
    {
        "nothing is known": ({}, "? Unknown"),
        "only a routine stop": ({"of_unit": [STOPPING]}, "? Unknown"),
        "a crash loop": ({"of_unit": [STARTED, EXIT] * 3}, "! Fault found on this host"),
        "a problem": ({"health": replace(UNKNOWN, checks=(offline_check("n3"),))}, "warning: n3 is offline."),
        "a suspected outage": (
            {"health": replace(UNKNOWN, suspected=offline_check("n3")), "of_unit": [EXIT]},
            "? Writes may be blocked",
        ),
    },
)
def test_the_first_line_is_unknown_only_if_no_fault_is_known(doctor, facts, first):
    assert doctor(**{"health": UNKNOWN} | facts)[0].startswith(first)


@pytest.mark.parametrize(
    ("log", "words", "is_noted"), [([], [], True), (["a"], [], False), ([], ["--no-log"], False)]
)
def test_a_user_who_gets_no_log_hears_of_sudo_first(doctor, monkeypatch, log, words, is_noted):
    monkeypatch.setattr(rights.os, "geteuid", lambda: 1000)
    first = doctor(*log, words=words, health=outage(120.0))[0]
    assert (first == "This user can't read the server log. Run: sudo raft-exporter doctor") is is_noted


@pytest.mark.parametrize("failure", [{"exc": requests.ConnectionError}, {"status_code": 401}])
def test_a_user_who_may_not_open_the_socket_is_not_told_that_the_sidecar_is_down(
    requests_mock, monkeypatch, failure
):
    def refuse(*_):
        raise PermissionError

    monkeypatch.setattr(unix_socket, "connect", refuse)
    requests_mock.get(f"{API}/checkup", **failure)
    result = run("doctor")
    note = "This user may not ask the sidecar. Run: sudo raft-exporter doctor\n"
    assert (result.exit_code, result.stdout, result.stderr) == (1, note, "")


def test_a_sidecar_that_denies_access_is_not_called_silent(doctor, requests_mock, tmp_path):
    doctor("cause")
    requests_mock.get(f"{API}/checkup", status_code=401)
    assert "The sidecar denies access." in run("doctor", PATH=str(tmp_path)).stdout


def test_a_file_from_the_second_of_the_first_start_is_no_change(doctor, monkeypatch, tmp_path):
    """The start of a process is known only to a second, so the file can seem to be newer."""
    (file := tmp_path / "vault.hcl").write_text("content")
    arguments = ["vault", "server", f"-config={file}"]
    process = service.ServerProcess(Path("/nowhere"), arguments, time.time() - 1, False, True)
    monkeypatch.setattr(service, "_processes", lambda _: [process])
    assert changes_in(doctor()) == ["the server started"]
