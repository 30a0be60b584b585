"""The command with which raft-stop-in-turn@.service delays the stop of a server."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from raft_exporter.cli import orderly_stop
from raft_exporter.cluster.evidence import Suffrage
from raft_exporter.runtime import unix_socket
from raft_exporter.runtime.errors import ClientError
from raft_exporter.web.client import SidecarClient
from tests.cli.commands import run
from tests.cli.conftest import AT
from tests.web.fake_sidecar import FakeSidecar, offline_check

STOP = ("maintenance", "before-stop", "consul", "--wait", "10m", "--for", "5m")
JOBS = """\
 71 consul.service                   restart waiting
 72 raft-stop-in-turn@consul.service restart running
"""
REBOOT = """\
 80 shutdown.target                  start waiting
 81 consul.service                   stop  waiting
 82 raft-stop-in-turn@consul.service stop  running
"""
NO_LEADER = replace(offline_check("n2"), check="no_leader")


@pytest.fixture(autouse=True)
def clock(restart_clock, monkeypatch):
    monkeypatch.setattr(SidecarClient, "first_seconds_left", lambda _: 0.0)
    return restart_clock


@pytest.fixture(autouse=True)
def systemd(monkeypatch):
    """Its ``jobs`` are the lines of ``systemctl list-jobs``, or None if it does not answer."""
    systemd = SimpleNamespace(jobs=JOBS, started=[])

    def systemctl(_, verb, *arguments, **__):
        systemd.started += arguments[-1:] if verb == "start" else ()
        listed = "" if systemd.jobs is None else f"{systemd.jobs}\n2 jobs listed.\n"
        return SimpleNamespace(text=lambda: listed)

    monkeypatch.setattr(orderly_stop, "ProgramOutput", systemctl)
    return systemd


@pytest.fixture(autouse=True)
def facts(monkeypatch):
    """The fields of the sidecar's advice. At first, another server restarts."""
    facts, usual = (
        {"safe": False, "reasons": ("n3 is offline.",), "leader": False},
        FakeSidecar.restart_advice,
    )
    monkeypatch.setattr(FakeSidecar, "restart_advice", lambda self, peer: replace(usual(self, peer), **facts))
    return facts


def change(sidecar, part, **fields):
    view = sidecar.view
    if part == "own":
        sidecar.view = replace(view, members=(replace(view.members[0], **fields), *view.members[1:]))
    else:
        sidecar.view = replace(view, **{part: replace(getattr(view, part), **fields)})


def waited(clock):
    """Run the command, and return the seconds for which it has delayed the stop."""
    assert run(*STOP).exit_code == 0
    return clock.now - 100.0


def test_a_stop_waits_for_its_turn_and_the_rest_of_the_wait_mutes_nothing(sidecar, clock, facts):
    clock.at = [(5.0, lambda: facts.update(safe=True, reasons=()))]
    assert waited(clock) == 7.0
    (override,) = sidecar.overrides.active()
    assert (override.peer, override.until_online, round(override.expires_at - AT)) == ("n1", True, 300.0)


def test_the_server_stops_anyway_after_the_wait_and_is_not_muted(sidecar, clock):
    result = run(*STOP, "--wait", "20s")
    assert (clock.now, [*sidecar.overrides.active()]) == (120.0, [])
    assert "consul stops without its turn" in result.stderr


def test_the_leader_asks_after_the_followers(sidecar, clock, facts):
    facts.update(safe=True, reasons=(), leader=True)
    asked = []
    clock.at = [(5.0, lambda: asked.extend(sidecar.overrides.active()))]
    assert (waited(clock), asked) == (7.0, [])


@pytest.mark.parametrize(
    ("part", "fields"),
    [
        ("own", {"sealed": True}),
        ("own", {"starting": True}),
        ("own", {"suffrage": Suffrage.NONVOTER}),
        ("node", {"removed": True}),
        ("quorum", {"lost": True}),
        ("quorum", {"voters": 1}),
        ("health", {"alone": True}),
        ("health", {"writes": False, "checks": (NO_LEADER,)}),
        ("health", {"checks": (replace(NO_LEADER, check="data_lost"),)}),
        ("health", {"checks": (replace(NO_LEADER, check="two_clusters"),)}),
    ],
    ids=str,
)
def test_a_stop_does_not_wait_unless_a_working_server_helps_a_working_cluster(sidecar, clock, part, fields):
    change(sidecar, part, **fields)
    assert (waited(clock), [*sidecar.overrides.entries()]) == (0.0, [])


def test_a_repair_does_not_wait_even_if_it_is_refused(sidecar, clock, facts):
    facts["repair"] = True
    assert waited(clock) == 0.0


def test_a_working_server_without_its_volume_waits_for_its_turn(sidecar, clock, facts):
    facts.update(repair=True, only_lacks_volume=True)
    assert run(*STOP, "--wait", "15s").exit_code == 0
    assert clock.now == 115.0


def test_a_host_whose_sidecar_is_down_does_not_wait(clock, monkeypatch, tmp_path):
    monkeypatch.setattr(unix_socket, "LOCAL_URL", f"unix:{tmp_path}/none")
    assert waited(clock) == 0.0


def test_the_stop_of_the_unit_alone_starts_no_maintenance(sidecar, clock, systemd):
    systemd.jobs = JOBS.splitlines()[1]
    assert (waited(clock), [*sidecar.overrides.entries()]) == (0.0, [])


def test_the_election_after_the_stop_of_the_leader_releases_no_other_server(sidecar, clock):
    change(sidecar, "health", writes=False, confirming=(NO_LEADER,))
    assert run(*STOP, "--wait", "15s").exit_code == 0
    assert clock.now == 115.0


def test_a_stop_waits_for_a_rebooting_voter_that_the_autopilot_has_removed(sidecar, clock):
    change(sidecar, "quorum", voters=2, expected_voters=3)
    run(*STOP, "--wait", "15s")
    assert clock.now == 115.0


@pytest.mark.parametrize(("lasts", "expected"), [(3.0, 20.0), (60.0, 10.5)])
def test_only_a_lasting_loss_of_the_quorum_ends_the_wait(sidecar, clock, lasts, expected):
    clock.at = [
        (1.0, lambda: change(sidecar, "quorum", lost=True)),
        (1.0 + lasts, lambda: change(sidecar, "quorum", lost=False)),
    ]
    run(*STOP, "--wait", "20s")
    assert (clock.now - 100.0, [*sidecar.overrides.active()]) == (expected, [])


def test_the_wait_ends_if_the_sidecar_dies(sidecar, clock, monkeypatch):
    def fail(*_, **__):
        raise ClientError("no answer")

    clock.at = [(1.0, lambda: monkeypatch.setattr(SidecarClient, "_fetch", fail))]
    assert waited(clock) == 10.5


def test_a_sidecar_that_the_same_upgrade_has_restarted_gets_its_first_seconds(sidecar, clock, monkeypatch):
    monkeypatch.setattr(SidecarClient, "first_seconds_left", lambda _: 8.0)
    change(sidecar, "health", alone=True)
    clock.at = [(2.0, lambda: change(sidecar, "health", alone=False))]
    run(*STOP, "--wait", "10s")
    assert clock.now == 112.0


@pytest.mark.parametrize(
    ("online_for", "author", "waits", "is_ended"),
    [(3600.0, "systemd", 20.0, True), (1.0, "systemd", 0.0, False), (3600.0, "ann", 0.0, False)],
    ids=["unnoticed", "noticed", "of a person"],
)
def test_a_restart_that_no_sidecar_has_noticed_passes_the_turn_on(
    sidecar, clock, *, online_for, author, waits, is_ended
):
    run("override", "set", "n1", "ignore", "--for", "5m", "--author", author, "--reason", "stop of consul")
    sidecar.view = replace(sidecar.view, at=AT + 3.0)
    change(sidecar, "own", since_seconds=online_for)
    assert run("maintenance", "after-start", "consul").exit_code == 0
    assert (clock.now - 100.0, not [*sidecar.overrides.active()]) == (waits, is_ended)


def reasons(sidecar):
    return [each.reason for each in sidecar.overrides.active()]


def note_reasons(sidecar, clock, *seconds):
    """Return a list that gets the reasons of the overrides at these times. The sidecar's time is 22:13:20."""
    sidecar.view, seen = replace(sidecar.view, at=AT), []
    notes = [(each, lambda: seen.extend(reasons(sidecar))) for each in seconds]
    clock.at = sorted([*clock.at, *notes], key=lambda call: call[0])
    return seen


@pytest.mark.parametrize(("jobs", "how"), [(JOBS, "job 71"), (REBOOT, "shutdown")], ids=["restart", "reboot"])
def test_the_override_has_the_deadline_and_the_job_only_during_the_wait(
    sidecar, clock, facts, systemd, *, jobs, how
):
    systemd.jobs, clock.at = jobs, [(5.0, lambda: facts.update(safe=True, reasons=()))]
    seen = note_reasons(sidecar, clock, 1.0)
    assert ("systemctl cancel 71" in run(*STOP).stdout) is (jobs == JOBS)
    assert (seen, reasons(sidecar)) == (
        [f"stop of consul (waits until 22:23:20 UTC, {how})"],
        ["stop of consul"],
    )


def test_a_cancelled_stop_ends_its_maintenance_and_the_next_stop_waits_again(sidecar, clock, systemd):
    clock.at = [(3.0, lambda: setattr(systemd, "jobs", JOBS.splitlines()[1]))]
    assert waited(clock) == 3.0
    assert [(each.cleared, each.reason) for each in sidecar.overrides.entries()] == [
        (True, "the stop was cancelled")
    ]
    assert systemd.started == ["raft-stop-in-turn@consul.service"]


def test_a_systemd_that_does_not_answer_releases_no_server(sidecar, clock, systemd):
    clock.at = [(3.0, lambda: setattr(systemd, "jobs", None))]
    run(*STOP, "--wait", "20s")
    assert (clock.now, systemd.started) == (120.0, [])


def test_a_reboot_that_replaces_a_held_restart_keeps_the_deadline(sidecar, clock, systemd):
    clock.at = [(3.0, lambda: setattr(systemd, "jobs", REBOOT))]
    seen = note_reasons(sidecar, clock, 5.0)
    run(*STOP, "--wait", "20s")
    assert (clock.now, seen) == (120.0, ["stop of consul (waits until 22:13:40 UTC, shutdown)"])


@pytest.mark.parametrize(("minutes", "gets_turn"), [(120, True), (120, False), (10, True)])
def test_a_stop_never_shortens_the_override_of_a_person(sidecar, clock, facts, minutes, gets_turn):
    run("override", "set", "n1", "offline", "--for", f"{minutes}m", "--author", "bob", "--reason", "disk")
    facts.update(safe=gets_turn)
    seen = note_reasons(sidecar, clock, 1.0)
    run(*STOP, "--wait", "20s" if minutes == 120 else "10m")
    (after,) = sidecar.overrides.active()
    assert (after.state, after.author, after.reason, after.until_online) == ("offline", "bob", "disk", False)
    assert round(after.expires_at - AT + clock.now - 100.0) == 60 * minutes
    assert "job 71" in seen[0]


def test_a_stop_does_not_bring_back_the_request_of_another_unit(sidecar, clock, facts):
    reason = "stop of nomad (waits until 22:23:20 UTC, shutdown)"
    run("override", "set", "n1", "ignore", "--for", "14m", "--author", "systemd", "--reason", reason)
    facts.update(safe=True, reasons=())
    run(*STOP)
    assert [(each.reason, round(each.expires_at - AT)) for each in sidecar.overrides.active()] == [
        ("stop of consul", 300)
    ]


def test_the_start_of_a_server_leaves_a_waiting_stop_alone(sidecar, clock):
    reason = "stop of consul (waits until 22:23:20 UTC, job 71)"
    run("override", "set", "n1", "ignore", "--author", "systemd", "--reason", reason)
    sidecar.view = replace(sidecar.view, at=AT + 3.0)
    run("maintenance", "after-start", "consul")
    assert reasons(sidecar) == [reason]


def test_a_refused_maintenance_leaves_a_waiting_stop_announced(sidecar):
    reason = "stop of consul (waits until 22:23:20 UTC, job 71)"
    run("override", "set", "n1", "ignore", "--for", "14m", "--author", "systemd", "--reason", reason)
    assert run("maintenance", "start", "--wait", "2s").exit_code == 1
    assert reasons(sidecar) == [reason]
