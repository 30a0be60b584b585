"""The commands for a restart outlast the reboot of the sidecar that they ask."""

import pytest
import requests
from requests_mock import ANY

from tests.cli.commands import failure, run

A, B = "http://127.0.0.1:1", "http://127.0.0.1:2"
BOTH = ("--url", A, "--url", B)


@pytest.fixture
def answers(requests_mock, clock):
    """Return a function that lets the sidecar at a URL answer about n2. At first, both are down."""
    requests_mock.get(ANY, exc=requests.ConnectionError("down"))

    def answers(url, *reasons, path="n2", **response):
        advice = {"id": "n2", "name": "n2", "safe": not reasons, "reasons": reasons, "leader": False}
        response = response or {"json": advice | {"away_seconds": None}}
        return requests_mock.get(f"{url}/api/v1/safe-to-restart/{path}", **response)

    return answers


def test_another_sidecar_answers_when_the_first_one_reboots_during_the_wait(answers, clock):
    answers(A)
    answers(B, "n3 is offline.")
    down = []
    clock.at = [(5.0, lambda: down.append(answers(B, exc=requests.ConnectTimeout)))]
    result = run("safe-to-restart", "--next", "n2", "--wait", "1m", *BOTH)
    assert (result.stdout, clock.now, down[0].call_count) == ("n2\n", 107.0, 1)


def test_a_refusal_of_the_last_url_is_not_asked_of_another_sidecar(answers):
    other = answers(A)
    answers(B, "n3 is offline.")
    assert (run("safe-to-restart", "n2", *BOTH).exit_code, other.called) == (1, False)


@pytest.mark.parametrize("command", ["safe-to-restart", "maintenance start", "maintenance end"])
def test_without_a_name_no_other_sidecar_answers_about_its_own_server(answers, command):
    other = answers(A, path="")
    assert B in failure(*command.split(), *BOTH)
    assert not other.called


def test_the_error_names_each_sidecar_that_is_down(answers):
    error = failure("safe-to-restart", "n2", *BOTH)
    assert A in error
    assert B in error


def test_the_error_of_a_sidecar_that_answers_comes_first(answers):
    answers(A, status_code=404, json={"error": "n2 is no member"})
    assert failure("safe-to-restart", "n2", *BOTH).endswith("n2 is no member")


def test_other_commands_use_only_the_last_url(answers):
    assert A not in failure("override", "list", *BOTH)
