"""The command ``safe-to-restart``."""

import pytest

from raft_exporter.cli.safe_to_restart import wait_until_safe
from raft_exporter.runtime.errors import UnknownMemberError
from raft_exporter.views.api_types import HealthView
from tests.cli.commands import API, answer, run
from tests.web.fake_sidecar import cluster, member, offline_check


@pytest.fixture(autouse=True)
def long_ago_started(requests_mock):
    answer(requests_mock, "uptime", {"seconds": 3600.0})
    answer(requests_mock, "cluster", cluster(member("n1"), member("n2"), member("n3")))


def advise(requests_mock, peer, *reasons, path=None, **facts):
    """Let the sidecar answer about a member, under its id or another ``path``."""
    advice = {
        "id": peer,
        "name": peer,
        "safe": not reasons,
        "reasons": reasons,
        "leader": False,
        "away_seconds": None,
    }
    answer(requests_mock, f"safe-to-restart/{peer if path is None else path}", advice | facts)


def ask(*arguments):
    return run("safe-to-restart", *arguments)


def test_a_safe_restart_is_confirmed_after_two_seconds(requests_mock, clock):
    advise(requests_mock, "n2", away_seconds=750.0)
    result = ask("n2")
    assert result.exit_code == 0, result.output
    assert result.stdout.splitlines() == [
        "n2 can be restarted now.",
        "If it is not back within 12m30s, it may need a snapshot.",
    ]
    assert clock.now == 102.0


def test_the_answer_has_the_name_and_the_next_member_is_spelled_as_given(requests_mock, clock):
    advise(requests_mock, "1165ae2a-0000-4222-8333-444444444444", path="vault-2", name="vault2")
    assert ask("vault-2").output.startswith("vault2 ")
    assert ask("--next", "vault-2").output == "vault-2\n"


def test_a_failure_that_is_detected_meanwhile_prevents_the_restart(requests_mock, clock):
    advise(requests_mock, "n2")
    clock.at = [(1.0, lambda: advise(requests_mock, "n2", "n3 is offline."))]
    assert ask("n2").exit_code == 1


def test_an_error_of_the_sidecar_restarts_the_two_seconds_of_confirmation(requests_mock, clock):
    advise(requests_mock, "n2")
    clock.at = [
        (1.0, lambda: requests_mock.get(f"{API}/safe-to-restart/n2", status_code=503)),
        (5.0, lambda: advise(requests_mock, "n2")),
    ]
    assert ask("n2", "--wait", "1m").exit_code == 0
    assert clock.now == 107.0


def test_another_next_member_gets_its_own_two_seconds_of_confirmation(requests_mock, clock):
    answer(requests_mock, "cluster", cluster(member("n1"), member("n2")))
    advise(requests_mock, "n1")
    advise(requests_mock, "n2", "n1 is behind.")
    clock.at = [(1.5, lambda: (advise(requests_mock, "n1", "n2 is behind."), advise(requests_mock, "n2")))]
    assert ask("--next").output == "n2\n"
    assert clock.now >= 103.5


def test_a_stalled_leader_is_the_next_and_urgent(requests_mock, clock):
    answer(requests_mock, "cluster", cluster(member("n1"), member("n2")))
    advise(requests_mock, "n1", "The leader n2 is stalled. Restart it first.")
    advise(requests_mock, "n2", leader=True, urgent="Run kill -9 on the process of n2.")
    assert ask("--next").output == "n2\n"
    assert ask("n2").output == "Restart n2 first. Run kill -9 on the process of n2.\n"


def test_an_unsafe_restart_shows_its_reasons_and_no_other_problems(requests_mock, clock):
    advise(requests_mock, "n2", "n3 is offline.", "While n2 restarts, the cluster has no quorum.")
    answer(requests_mock, "health", HealthView("warning", (offline_check("n3"),)))
    result = ask("n2")
    assert result.exit_code == 1
    assert result.stdout.splitlines() == [
        "n2 can't be restarted now:",
        "- n3 is offline.",
        "- While n2 restarts, the cluster has no quorum.",
    ]
    assert clock.now == 100.0


def test_it_waits_until_the_restart_is_safe(requests_mock, clock):
    advise(requests_mock, "n2", "n3 is recovering.")
    clock.at = [
        (30.0, lambda: requests_mock.get(f"{API}/safe-to-restart/n2", status_code=503)),
        (60.0, lambda: advise(requests_mock, "n2")),
    ]
    result = ask("n2", "--wait", "3m")
    assert result.exit_code == 0
    assert clock.now == 162.0
    waits = result.stderr.splitlines()
    assert waits[0] == "waiting, 3m00s left: n3 is recovering."
    assert waits[1].startswith("waiting, 2m30s left: expected the answer of the sidecar on this host")


def test_it_does_not_wait_for_longer_than_allowed(requests_mock, clock):
    advise(requests_mock, "n2", "n3 is recovering.")
    assert ask("n2", "--wait", "10m").exit_code == 1
    assert clock.now == 700.0


@pytest.mark.parametrize(("safe_after", "code", "waited"), [(3.0, 0, 5.0), (60.0, 1, 9.0)])
def test_it_waits_out_the_first_seconds_of_a_sidecar(requests_mock, clock, safe_after, code, waited):
    answer(requests_mock, "uptime", {"seconds": 1.0})
    advise(requests_mock, "n2", "This sidecar has just started.")
    clock.at = [(safe_after, lambda: advise(requests_mock, "n2"))]
    assert (ask("n2").exit_code, clock.now - 100.0) == (code, waited)


def test_the_default_is_the_server_of_the_sidecar(requests_mock, clock):
    advise(requests_mock, "n3", path="")
    assert ask().stdout == "n3 can be restarted now.\n"


def test_the_next_member_is_printed_as_it_was_named(requests_mock, clock):
    advise(requests_mock, "1a", leader=True, path="vault-0")
    advise(requests_mock, "2b", path="vault-1")
    assert ask("--next", "vault-0", "vault-1").stdout == "vault-1\n"


@pytest.mark.parametrize(
    ("members", "expected"), [((), "n2"), (("n1", "n3"), "n3"), (("n1",), "n1")], ids=["all", "two", "leader"]
)
def test_the_leader_is_restarted_last(requests_mock, clock, members, expected):
    answer(requests_mock, "cluster", cluster(member("n1"), member("n2"), member("n3")))
    advise(requests_mock, "n1", leader=True)
    advise(requests_mock, "n2")
    advise(requests_mock, "n3")
    assert ask("--next", *members).stdout == f"{expected}\n"


def test_an_unknown_name_is_not_waited_for(clock):
    def unknown():
        raise UnknownMemberError("n9 is no member")

    began = clock.now
    with pytest.raises(UnknownMemberError):
        wait_until_safe(unknown, 600.0)
    assert clock.now == began


@pytest.mark.parametrize(
    ("first", "then", "lines"),
    [
        ("n3 is offline.", "n3 is offline.", 1),
        ("n3 is 900 entries behind.", "n3 is 1,200 entries behind.", 1),
        ("n3 was hung. Ask again in 1m05s.", "n3 was hung. Ask again in 59 s.", 1),
        ("n3 is offline.", "n3 is sealed.", 2),
        ("n3 is offline.", "n1 is offline.", 2),
        ("vault-3 is offline.", "vault-1 is offline.", 2),
        ("10.0.0.3:8300 is offline.", "10.0.0.1:8300 is offline.", 2),
    ],
)
def test_a_reason_is_printed_again_only_if_more_than_a_number_changes(
    requests_mock, clock, first, then, lines
):
    advise(requests_mock, "n2", first)
    clock.at = [(10.0, lambda: advise(requests_mock, "n2", then))]
    assert len(ask("n2", "--wait", "3m").stderr.splitlines()) == lines


def test_a_reason_is_not_printed_again_when_another_one_comes_or_goes(requests_mock, clock):
    advise(requests_mock, "n2", "n3 is offline.")
    clock.at = [
        (10.0, lambda: advise(requests_mock, "n2", "n3 is offline.", "n1 is behind.")),
        (20.0, lambda: advise(requests_mock, "n2", "n1 is behind.", "n3 is offline.")),
        (30.0, lambda: advise(requests_mock, "n2", "n1 is behind.")),
    ]
    assert ask("n2", "--wait", "3m").stderr.splitlines() == [
        "waiting, 3m00s left: n3 is offline.",
        "waiting, 2m50s left: n1 is behind.",
    ]
