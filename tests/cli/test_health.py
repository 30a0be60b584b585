"""The command ``health``."""

import sys
from types import SimpleNamespace

import msgspec
import pytest
from msgspec.structs import replace

from raft_exporter.health.texts.held_stops import HeldStops
from raft_exporter.views.api_types import HealthView
from raft_exporter.web.client import SidecarClient
from tests.cli.commands import API, answer, failure, run
from tests.web.fake_sidecar import offline_check

OFFLINE = offline_check("n3")
PROBLEM = "n3 is offline. Writes continue. (peer_offline, for 1m15s)\n  Start the node.\n"
CONFIRMING = replace(OFFLINE, since_seconds=6.0, active_in_seconds=9.0)
SOLVED = replace(OFFLINE, summary="n3 was offline.", ends_in_seconds=110.0)


@pytest.mark.parametrize(
    ("found", "code", "output"),
    [
        (HealthView("ok", ()), 0, "ok\n"),
        (HealthView("warning", (OFFLINE,)), 1, f"warning\nwarning: {PROBLEM}"),
        (HealthView("critical", (OFFLINE,)), 2, f"critical\nwarning: {PROBLEM}"),
        (HealthView("ok", (replace(OFFLINE, muted=True),)), 0, f"ok\nmuted: {PROBLEM}"),
        (HealthView("unknown", (), "n2 is unknown."), 3, "unknown\nunknown: n2 is unknown.\n"),
        (
            HealthView("ok", (), held_stops=HeldStops(("n1",), "n1 stops at noon.", "Cancel it.")),
            0,
            "ok\nstopping: n1 stops at noon.\n  Cancel it.\n",
        ),
        # What is unknown is shown once.
        (
            HealthView("warning", (OFFLINE,), OFFLINE.summary, unknown_check=OFFLINE.check),
            1,
            f"warning\nwarning: {PROBLEM}",
        ),
        # Until a problem is confirmed, it can end by itself: the first step follows then.
        (
            HealthView("ok", (), confirming=(CONFIRMING,)),
            0,
            "confirming\nconfirming: n3 is offline. Writes continue. "
            "(peer_offline, for 6.00s, alert in 9.00s)\n",
        ),
        (
            HealthView("ok", (), ending=(SOLVED,)),
            0,
            "ok\nsolved: n3 was offline. (peer_offline, its alert ends in 1m50s)\n",
        ),
    ],
)
def test_each_problem_is_shown_and_the_exit_code_is_the_severity(requests_mock, found, code, output):
    answer(requests_mock, "health", found)
    requests_mock.get(f"{API}/uptime", status_code=404, json={"error": "Not Found"})  # as a released sidecar
    result = run("health")
    assert (result.exit_code, result.output) == (code, output)
    assert msgspec.json.decode(run("health", "--json").output, type=HealthView) == found


def test_lines_are_wrapped_at_the_width_of_the_terminal(requests_mock):
    answer(requests_mock, "health", HealthView("warning", (replace(OFFLINE, action="Start the node. " * 5),)))
    assert [line.rstrip() for line in run("health", COLUMNS="40").output.splitlines()] == [
        "warning",
        "warning: n3 is offline. Writes",
        "  continue. (peer_offline, for 1m15s)",
        "  Start the node. Start the node. Start",
        "  the node. Start the node. Start the",
        "  node.",
    ]


def test_a_sidecar_that_does_not_answer_is_unknown(requests_mock):
    requests_mock.get(f"{API}/health", status_code=503)
    assert "Service Unavailable" in failure("health", code=3)


def test_invalid_credentials_are_unknown_and_no_warning():
    assert "expected both RAFT_EXPORTER_USER" in failure("health", code=3, RAFT_EXPORTER_USER="ann")


@pytest.mark.parametrize(
    ("uptime", "known_after", "code", "waited"),
    [(0.5, 2.0, 0, 2.0), (4.0, 60.0, 3, 6.0), (10.0, 2.0, 3, 0.0), (-1e9, 60.0, 3, 10.0)],
)
def test_it_waits_out_the_first_seconds_of_a_sidecar(
    requests_mock, clock, *, uptime, known_after, code, waited
):
    answer(requests_mock, "uptime", {"seconds": uptime})
    answer(requests_mock, "health", HealthView("unknown", (), "n2 is unknown."))
    clock.at = [(known_after, lambda: answer(requests_mock, "health", HealthView("ok", ())))]
    assert (run("health").exit_code, clock.now - 100.0) == (code, waited)


def test_a_problem_in_the_first_seconds_is_shown_at_once(requests_mock, clock):
    answer(requests_mock, "uptime", {"seconds": 0.5})
    answer(requests_mock, "health", HealthView("critical", (OFFLINE,)))
    assert (run("health").exit_code, clock.now) == (2, 100.0)


def test_a_sidecar_reports_that_it_has_just_started(sidecar):
    assert 0.0 < SidecarClient(sidecar.url).first_seconds_left() < 10.0


@pytest.mark.parametrize(
    ("status", "effect", "lines"),
    [
        ("critical", "restarting", ["critical", "↻ Restarting"]),
        ("critical", "writes_blocked", ["critical", "✕ Writes blocked"]),
        ("critical", "of a later version", ["critical"]),
        ("ok", "healthy", ["ok"]),
    ],
)
def test_the_effect_follows_the_first_word_but_a_script_gets_a_bare_ok(requests_mock, status, effect, lines):
    answer(requests_mock, "health", HealthView(status, (), effect=effect))
    assert run("health").output.splitlines() == lines


@pytest.mark.parametrize(
    ("checks", "effect", "starts"),
    [
        ((), "healthy", []),
        ((replace(OFFLINE, notifies_in_seconds=50.0),), "restarting", ["n3 is offline.", "  Start"]),
        (
            (replace(OFFLINE, severity="critical"), OFFLINE),
            "at_risk",
            ["n3 is offline.", "  Start", "warning: n3 is offline.", "  Start"],
        ),
    ],
)
def test_a_terminal_gets_one_verdict(requests_mock, monkeypatch, checks, effect, starts):
    stdout = SimpleNamespace(isatty=lambda: True)
    monkeypatch.setattr("raft_exporter.cli.health.sys", SimpleNamespace(stdout=stdout, exit=sys.exit))
    status = checks[0].severity if checks else "ok"
    answer(requests_mock, "health", HealthView(status, checks, effect=effect))
    first, *lines = run("health").output.splitlines()
    assert (first, [line[: len(start)] for line, start in zip(lines, starts, strict=True)]) == (
        status,
        starts,
    )
