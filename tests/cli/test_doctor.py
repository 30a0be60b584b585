"""The command ``doctor``, and the table of systems in the documentation."""

import os
import re
import socket
import sys
import time
from pathlib import Path
from types import SimpleNamespace

import msgspec
import pytest
import requests
from msgspec.structs import replace

from raft_exporter.sources.node_api.registry import SYSTEMS
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event, Events
from raft_exporter.views.api_types import HealthView
from tests.cli.commands import API, NO_SIDECAR, URL, answer, printed, run
from tests.web.fake_sidecar import cluster, member, offline_check

PAGE = (Path(__file__).parents[2] / "docs" / "systems.md").read_text()


OFFLINE = HealthView("warning", (offline_check("n3"),), effect="needs_attention")


@pytest.fixture(autouse=True)
def _without_history(requests_mock):
    for path in ("cluster", "events"):
        requests_mock.get(f"{API}/{path}", status_code=404)


def doctor(requests_mock, *checks, health=OFFLINE):
    answer(requests_mock, "checkup", {"checks": checks})
    answer(requests_mock, "health", health)
    return run("doctor", COLUMNS="80")


def check(name, ok, text="text", hint=""):
    return {"name": name, "ok": ok, "text": text, "hint": hint}


def test_the_problem_comes_first_then_what_to_fix_then_what_to_add_then_the_rest(requests_mock):
    result = doctor(
        requests_mock,
        check("node", True),
        check("store", None, "not used", "--store PATH"),
        check("API", False, hint="add a token"),
    )
    assert result.exit_code == 1
    parts = ["n3 is offline", "FAIL  API", "add a token", "store", "--store PATH", "ok  node"]
    assert sorted(parts, key=result.stdout.index) == parts
    assert result.stdout.splitlines()[0] == "! Needs attention"


def test_the_first_line_says_that_no_check_fails(requests_mock):
    result = doctor(
        requests_mock,
        check("node", True),
        check("store", None, hint="--store PATH"),
        health=HealthView("ok", ()),
    )
    assert result.exit_code == 0
    assert "No check fails" in result.stdout.splitlines()[0]


def test_a_hint_is_shown_once_and_a_source_that_the_system_lacks_never(requests_mock):
    result = doctor(
        requests_mock,
        check("telemetry", None, "not used", "add statsd"),
        check("observer", None, "not used"),
        check("can't see", None, "commits", "add statsd"),
    )
    assert result.stdout.count("add statsd") == 1
    assert "commits" in result.stdout
    assert "observer" not in result.stdout


def test_lines_are_wrapped_to_the_width_of_the_terminal(requests_mock):
    result = doctor(
        requests_mock, {"name": "x" * 90, "ok": False, "text": "word " * 40, "hint": "hint " * 40}
    )
    assert max(map(len, result.stdout.splitlines())) <= 80
    assert result.stdout.count("word") == 40


def test_the_checks_are_shown_also_if_the_request_for_the_problems_fails(requests_mock):
    answer(requests_mock, "checkup", {"checks": [{"name": "node", "ok": True, "text": "n1"}]})
    requests_mock.get(f"{API}/health", status_code=404)
    lines = printed("doctor").splitlines()
    assert [lines[-1], lines[0]] == ["ok  node  n1", f"unknown: {NO_SIDECAR} (Not Found). Check --url"]


@pytest.mark.parametrize("adapter", SYSTEMS.values(), ids=list(SYSTEMS))
def test_the_table_of_systems_is_complete(adapter):
    lines = PAGE.partition("## Tokens and telemetry")[2].partition("\n## ")[0].splitlines()
    (row,) = [line for line in lines if line.startswith(f"| {', '.join(adapter.names)} |")]
    cells = [cell.strip() for cell in row.strip("|").split("|")]
    assert len(cells) == 3
    assert all(cells)


def beside(requests_mock, monkeypatch, health, checks=(), **node):
    """Return the output beside the server n1. Its sidecar knows those of n2 and n3."""
    monkeypatch.setattr("raft_exporter.cli.doctor.pod_namespace", lambda: "prod")
    view = cluster(replace(member("n1"), own=True), member("n2"), member("n3"))
    answer(requests_mock, "cluster", replace(view, node=replace(view.node, id="n1", **node)))
    groups = [{"targets": [f"{peer}:19641"], "labels": {"__meta_raft_peer": peer}} for peer in ("n2", "n3")]
    requests_mock.get(f"{URL}/sd", json=groups)
    answer(requests_mock, "checkup", {"checks": checks, "troubled": {"host": socket.gethostname()}})
    answer(requests_mock, "health", health)
    result = run("doctor", "--no-log")
    assert (result.exit_code, result.stderr) == (int(bool(checks)), "")
    return result.stdout.splitlines()


REMOVED = HealthView("unknown", (), "The cluster has removed this node.", effect="unknown")
N1_IS_DOWN = replace(
    OFFLINE, checks=(replace(offline_check("n1"), action="Start n1. Then run raft-exporter doctor there."),)
)


def test_it_does_not_send_the_reader_to_itself(requests_mock, monkeypatch):
    assert beside(requests_mock, monkeypatch, N1_IS_DOWN)[2:4] == [
        "  Start n1.",
        "Then read the output below.",
    ]


@pytest.mark.parametrize("field", ["server_dir", "data_dir"])
def test_it_measures_rafts_files_even_if_the_sidecar_may_not(requests_mock, monkeypatch, tmp_path, field):
    monkeypatch.setattr("raft_exporter.cli.doctor._log_elsewhere", lambda *_, **__: [])
    (tmp_path / "vault.db").write_bytes(os.urandom(2**20))
    health = replace(OFFLINE, checks=(replace(offline_check("n1"), check="disk_full_soon"),))
    lines = beside(requests_mock, monkeypatch, health, **{field: str(tmp_path)})
    assert "Raft's files use 1 MiB (vault.db 1 MiB)" in " ".join(lines)


def test_beside_a_removed_server_it_shows_what_another_sidecar_reports(requests_mock, monkeypatch):
    requests_mock.get("http://n2:19641/api/v1/health", exc=requests.ConnectionError)
    requests_mock.get("http://n3:19641/api/v1/health", content=msgspec.json.encode(N1_IS_DOWN))
    effect, source, problem, step, *rest = beside(requests_mock, monkeypatch, REMOVED, removed=True)
    assert (effect, source.endswith("n3's sidecar reports:")) == ("! Needs attention", True)
    assert ("n1 is offline" in problem, step, rest[0]) == (True, "  Start n1.", "Then read the output below.")
    assert f"unknown: {REMOVED.unknown}" in rest


def test_beside_a_removed_server_it_does_not_begin_with_the_healthy_cluster(requests_mock, monkeypatch):
    healthy = HealthView("ok", (), effect="healthy")
    requests_mock.get(re.compile(r"http://n\d:19641/"), content=msgspec.json.encode(healthy))
    lines = beside(requests_mock, monkeypatch, REMOVED, removed=True)
    assert (lines[0], "no problem" in lines) == ("! This server is not in the cluster", True)


OTHER_REGION = replace(
    REMOVED, checks=(replace(offline_check("n1"), check="node_removed", action="Correct its region."),)
)


@pytest.mark.parametrize(("writes", "first"), [(True, "Correct its region."), (False, "Start n1.")])
def test_the_reason_why_this_server_is_no_member_comes_first_unless_writes_fail(
    requests_mock, monkeypatch, writes, first
):
    of_members = replace(N1_IS_DOWN, writes=writes)
    requests_mock.get(re.compile(r"http://n\d:19641/"), content=msgspec.json.encode(of_members))
    text = " ".join(beside(requests_mock, monkeypatch, OTHER_REGION, removed=True))
    steps = re.findall(r"Correct its region\.|Start n1\.", text)
    assert (len(steps), steps[0]) == (2, first)


@pytest.mark.parametrize(("is_terminal", "shown"), [(True, ["node"]), (False, ["node", "API", "probe"])])
def test_one_screen_has_only_the_first_failure_beside_a_server_that_is_no_member(
    requests_mock, monkeypatch, is_terminal, shown
):
    stdout = SimpleNamespace(isatty=lambda: is_terminal)
    monkeypatch.setattr("raft_exporter.cli.doctor.sys", SimpleNamespace(stdout=stdout, exit=sys.exit))
    requests_mock.get(re.compile(r"http://n\d:19641/"), content=msgspec.json.encode(N1_IS_DOWN))
    failing = [check(name, False) for name in ("node", "API", "probe")]
    lines = beside(requests_mock, monkeypatch, OTHER_REGION, failing, removed=True)
    assert [line.split()[1] for line in lines if line.startswith("FAIL")] == shown
    assert ("These checks fail too: API, probe." in lines) is is_terminal


def test_the_changes_begin_an_hour_before_the_problem_that_another_sidecar_reports(
    requests_mock, monkeypatch
):
    old = replace(N1_IS_DOWN, checks=(replace(N1_IS_DOWN.checks[0], since_seconds=7200.0),))
    requests_mock.get(re.compile(r"http://n\d:19641/"), content=msgspec.json.encode(old))
    joined = Event(1, time.time() - 7300, EntryKind.JOINED, "n4", text="n4 joined")
    answer(requests_mock, "events", Events((joined,), 1))
    assert "n4 joined" in "".join(beside(requests_mock, monkeypatch, REMOVED, removed=True))


def test_if_no_other_sidecar_answers_it_says_what_this_one_knows(requests_mock, monkeypatch):
    requests_mock.get(re.compile(r"http://n\d:19641/"), exc=requests.ConnectionError)
    lines = beside(requests_mock, monkeypatch, REMOVED, removed=True)
    assert lines[:2] == ["! This server is not in the cluster", f"unknown: {REMOVED.unknown}"]


def test_after_a_loss_of_data_no_advice_leads_to_a_disk_or_a_token(requests_mock):
    loss = replace(offline_check("n4"), check="data_lost", title="Data is lost.", action="Restart no server.")
    stalled = replace(offline_check("n2"), action="Check the disk.")
    result = doctor(
        requests_mock,
        check("write probe", False, hint="run raft-exporter setup --write-probe"),
        check("/v1/agent/self", None, "not available", "add a token"),
        health=HealthView("critical", (loss, stalled), effect="at_risk"),
    )
    output = " ".join(result.stdout.split())
    assert all(each in output for each in ("Restart no server.", "Follow raft-exporter recovery-plan"))
    assert not any(each in output for each in ("Healthy", "disk", "setup", "token"))
