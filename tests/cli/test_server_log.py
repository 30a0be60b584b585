"""``doctor`` shows the end of the server's log. Two scripts print what systemctl and journalctl would."""

import json
import socket

import pytest

from raft_exporter.views.cluster_view import HealthView
from tests.cli.commands import answer, printed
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


@pytest.fixture
def doctor(requests_mock, tmp_path, monkeypatch):
    """Return a function that runs ``doctor`` with a journal. Its messages can be pairs with a pid."""
    monkeypatch.setattr("raft_exporter.cli.doctor.pod_namespace", lambda: "")

    def run(*messages, words=(), units=UNITS, **server):
        troubled = {"host": socket.gethostname(), "command": "vault server", "container": "vault"} | server
        answer(requests_mock, "checkup", {"checks": [], "troubled": troubled})
        answer(requests_mock, "health", HealthView("ok", ()))
        pairs = (each if isinstance(each, tuple) else (each, "77") for each in messages)
        entries = (
            {"__REALTIME_TIMESTAMP": "86400000000", "MESSAGE": text, "_PID": pid} for text, pid in pairs
        )
        for program, text in (("systemctl", units), ("journalctl", "\n".join(map(json.dumps, entries)))):
            (tmp_path / f"{program}.out").write_text(text)
            (tmp_path / program).write_text('#!/bin/sh\necho "$@" >"$0.arguments"\n/bin/cat "$0.out"\n')
            (tmp_path / program).chmod(0o755)
        return printed("doctor", *words, PATH=str(tmp_path)).splitlines()

    return run


def log_in(lines):
    """Return the lines below the warning."""
    (warning,) = (number for number, line in enumerate(lines) if "can contain secrets" in line)
    return [line.strip() for line in lines[warning + 1 :]]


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
            ["cause", "unit juliett", "unit kilo", "unit lima"],
        ),
        "a panic before other lines": (["panic: invalid page", *WORDS], ["panic: invalid page", *WORDS[2:]]),
        "a fatal error before the stacks of all goroutines": (
            ["cause", "fatal error: fault", *STACK * 1000],
            ["cause", "fatal error: fault"],
        ),
        "control characters": ([list(b"\x1b[2Ja\xff\r[bold]b")], ["\\x1b[2Ja\ufffd\\r[bold]b"]),
        "a long line": (["x" * 5000], ["x" * 1000 + "..."]),
        "several messages in one entry": ([["a", "b"], [300], "cause"], ["cause"]),
    },
)
def test_the_log_comes_last_below_a_warning(doctor, messages, shown):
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
    assert f"(journalctl {selection})" in doctor("cause", **options)[-3]
    assert (tmp_path / "journalctl.arguments").read_text().startswith(f"{selection} ")


@examples(
    "options, last",
    {
        "--no-log": ({"words": ["--no-log"]}, "The sidecar works. No check fails."),
        "another host": ({"host": "other"}, "To see the server log, run raft-exporter doctor on other."),
        "an unknown program": ({"command": ""}, "  sudo journalctl --unit=UNIT --lines=20"),
    },
)
def test_the_journal_is_not_read(doctor, tmp_path, options, last):
    assert doctor("secret", **options)[-1] == last
    assert not (tmp_path / "journalctl.arguments").exists()


def test_without_the_rights_it_prints_the_command(doctor):
    assert doctor()[-1] == "  sudo journalctl --unit=secrets.service --lines=20"


def test_in_a_pod_it_prints_the_command(doctor, monkeypatch):
    monkeypatch.setattr("raft_exporter.cli.doctor.pod_namespace", lambda: "prod")
    hint, command = doctor("secret")[-2:]
    assert "--previous" in hint
    assert command == f"  kubectl logs {socket.gethostname()} --namespace prod --container vault --tail=20"
