"""The commands that wait get the one entry that a yes needs in an idle cluster."""

import pytest

from tests.cli.commands import API, answer, run
from tests.web.fake_sidecar import cluster, member

IDLE = "The cluster is idle."


def advise(requests_mock, *reasons, needs_write=False):
    advice = {"id": "n2", "name": "n2", "safe": not reasons, "leader": False, "away_seconds": None}
    answer(requests_mock, "uptime", {"seconds": 3600.0})
    answer(requests_mock, "cluster", cluster(member("n1"), member("n2")))
    answer(requests_mock, "safe-to-restart/n2", advice | {"reasons": reasons, "needs_write": needs_write})


def renewal(requests_mock, status=200):
    def renew(*_):
        if status == 200:
            advise(requests_mock)
        return {"error": "no"}

    return requests_mock.post(f"{API}/renew-token", status_code=status, json=renew)


@pytest.mark.parametrize("options", [(), ("--next",)])
def test_waiting_lets_the_sidecar_renew_its_token(requests_mock, clock, options):
    advise(requests_mock, IDLE, needs_write=True)
    renewed = renewal(requests_mock)
    assert run("safe-to-restart", "n2", "--wait", "1m", *options).exit_code == 0
    assert renewed.call_count == 1


@pytest.mark.parametrize(("needs_write", "options"), [(True, ()), (False, ("--wait", "5s"))])
def test_a_plain_question_and_another_refusal_cause_no_write(requests_mock, clock, needs_write, options):
    advise(requests_mock, IDLE, needs_write=needs_write)
    renewed = renewal(requests_mock)
    assert run("safe-to-restart", "n2", *options).exit_code == 1
    assert not renewed.called


@pytest.mark.parametrize(
    ("status", "requests", "warnings"), [(401, 1, 1), (403, 1, 1), (409, 1, 0), (503, 5, 1)]
)
def test_without_a_renewal_the_command_waits_for_another_write(
    requests_mock, clock, status, requests, warnings
):
    advise(requests_mock, IDLE, needs_write=True)
    renewed = renewal(requests_mock, status)
    clock.at = [(9.0, lambda: advise(requests_mock))]
    result = run("safe-to-restart", "n2", "--wait", "1m")
    assert (result.exit_code, renewed.call_count) == (0, requests)
    assert IDLE in result.stderr
    assert result.stderr.count("can't cause a write") == warnings
