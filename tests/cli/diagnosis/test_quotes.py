"""Which of the server's own errors stand below the problem."""

from datetime import UTC, datetime

import pytest

from raft_exporter.cli.diagnosis.quotes import ServerSituation, quotes_of
from tests.cli.diagnosis.logs import SEALED, excerpt, real_log
from tests.cluster.story import examples

BEGAN = 1_800_000_000.0
KEY = "[ERROR] memberlist: failed to receive: wrong key"
DISK = '[ERROR] raft: failed to append: error="disk is broken"'
DOWN = '[ERROR] raft: failed to heartbeat to: peer=10.0.0.2:8300 error="connection refused"'
SIDECAR = '[ERROR] http: Request error: url=/v1/status/leader error="not ready"'
ELECTION = "[WARN]  raft: Election timeout reached, restarting election"


def at(text, *seconds):
    return [(each, text) for each in seconds]


def quoted(script, now=100, **situation):
    """Return the text and the count of each quote. The times count from the start of the problem."""
    lines = (
        f"{datetime.fromtimestamp(BEGAN + each, UTC):%Y-%m-%dT%H:%M:%S}.000Z {text}"
        if text[0] == "["
        else text
        for each, text in sorted(script, key=lambda each: each[0])
    )
    quotes = quotes_of(excerpt(lines), ServerSituation(BEGAN + now, BEGAN, **situation))
    return [(each.line.text.partition("Z ")[2] or each.line.text, each.times) for each in quotes]


@examples(
    "script, shown",
    {
        "a new error that repeats": (at(KEY, 0, 50, 99), [(KEY, 3)]),
        "one that began before the sidecar noticed": (at(KEY, -200, -50, 99), [(KEY, 3)]),
        "one that the healthy server logged too": (at(KEY, -900, 50, 99), []),
        "one that has stopped": (at(KEY, 0, 1, 2), []),
        "the first two, and not the most frequent": (
            [*at(KEY, 0, 90), *at(DISK, 1, 91), *at("[ERROR] rpc: lost", *range(5, 99))],
            [(KEY, 2), (DISK, 2)],
        ),
        "one from minutes before comes later": (
            [*at(KEY, -200, 90), *at(DISK, 1, 91)],
            [(DISK, 2), (KEY, 2)],
        ),
        "errors before warnings": (
            [*at("[WARN] slow", 0, 90), *at(KEY, 1, 91)],
            [(KEY, 2), ("[WARN] slow", 2)],
        ),
        "one reason from two parts of the server": (
            [*at(KEY, 0, 90), *at('[WARN] join failed: error="n2: wrong key" retry=2s', 1, 91)],
            [(KEY, 2)],
        ),
        "of the single ones, only the newest": ([*at(KEY, 0), *at(DISK, 1)], [(DISK, 1)]),
        "a single one from long before": (at(KEY, -200), []),
        "an error of the previous process": ([*at(KEY, 80, 90), (95, "==> Starting Nomad agent...")], []),
    },
)
def test_the_errors_of_a_running_server(script, shown):
    assert quoted(script) == shown


def test_a_rare_error_still_repeats_until_it_is_overdue():
    assert [quoted(at(KEY, 0, 600), now) for now in (1100, 1900)] == [[(KEY, 2)], []]


@pytest.mark.parametrize("other", [DOWN, SIDECAR, ELECTION])
def test_what_only_follows_from_the_problem_or_from_the_sidecar_comes_last(other):
    script = [*at(other, *range(100)), *at(KEY, 50, 90)]
    assert quoted(script, down=["10.0.0.2"]) == [(KEY, 2), (other, 100)]
    assert quoted([*script, *at(DISK, 60, 91)], down=["10.0.0.2"]) == [(KEY, 2), (DISK, 2)]


def test_the_same_error_about_a_member_that_runs_does_not_come_last():
    runs = DOWN.replace("10.0.0.2", "10.0.0.21")
    script = [*at(DOWN, 0, 90), *at(runs, 5, 91), *at(KEY, 9, 92)]
    assert quoted(script, down=["10.0.0.2"]) == [(runs, 2), (KEY, 2)]


def test_an_error_of_an_earlier_incident_is_not_one_of_a_healthy_server():
    assert quoted(at(KEY, -900, 50, 99), earlier_problems=[(BEGAN - 950, BEGAN - 850)]) == [(KEY, 2)]


def test_a_server_that_is_not_in_trouble_has_only_its_crash():
    script = [(0, "[INFO] up"), (0, "panic: bad"), (1, "==> Starting Nomad agent..."), *at(KEY, 50, 99)]
    assert quoted(script, is_troubled=False) == [("panic: bad", 1)]
    assert quoted(script) == [(KEY, 2), ("panic: bad", 1)]


@examples(
    "script, shown",
    {
        "its last error": ([*at(KEY, -9), *at(DISK, -3, -2), *at("[INFO] exit", -1)], [(DISK, 2)]),
        "but none that it always logged": (at(KEY, -900, -1), []),
        "nor one of an orderly stop": ([(-2, "==> Vault shutdown triggered"), *at(KEY, -1)], []),
        "a panic before all errors": ([*at(KEY, -2, -1), (0, "panic: bad")], [("panic: bad", 1)]),
        "a panic that has no time of its own": (
            [(-9000, "[INFO] up"), (0, "panic: bad")],
            [("panic: bad", 1)],
        ),
        "no panic of an earlier incident": (
            [(-900, "panic: bad"), (-899, "==> Starting Nomad agent..."), (-898, "[INFO] up")],
            [],
        ),
        "each start of a loop": (
            [(0, "==> Starting Nomad agent..."), (0, "==> Error starting agent: bad")] * 3,
            [("==> Error starting agent: bad", 3)],
        ),
    },
)
def test_the_error_of_a_server_that_has_exited(script, shown):
    assert quoted(script, has_exited=True) == shown


@pytest.mark.parametrize("has_failed", [True, False])
def test_any_last_words_are_an_error_if_systemd_reports_a_failure(has_failed):
    script = [(0, "Unknown storage type rafft"), (0, "[INFO]  proxy environment")]
    shown = quoted(script, has_exited=True, has_failed=has_failed)
    assert shown == [("Unknown storage type rafft", 1)] * has_failed


def test_a_server_that_sealed_itself_has_the_reason_and_no_error_of_the_teardown():
    found = excerpt(SEALED)
    quotes = quotes_of(found, ServerSituation(found.written_at + 100, found.written_at))
    assert [each.line.text for each in quotes] == [SEALED[2]]


@examples(
    "lines, phrases",
    {
        "Vault explains mlock": (real_log("vault-without-disable-mlock"), []),
        "an explanation after a colon": (["[WARN] hint: out of memory can end the server"], []),
        "a port in use": (real_log("vault-port-in-use"), ["address already in use"]),
        "a list of errors": (real_log("vault-start-with-expired-token"), ["permission denied"]),
        "Go's runtime": (["fatal error: runtime: out of memory"], ["out of memory"]),
        "a field in JSON": (['{"@level":"error","error":"file too large","id":1}'], ["file too large"]),
        "details follow": (
            ['[ERROR] error="x509: certificate has expired or is not yet valid: current time"'],
            ["certificate has expired or is not yet valid"],
        ),
    },
)
def test_a_phrase_counts_only_as_an_error(lines, phrases):
    found = excerpt(["2027-01-10T13:00:00.000Z [INFO] up", *lines])
    assert [each.text for each in found.phrases] == phrases


@pytest.mark.parametrize("following", ["[store] 2027/01/10 13:28:22 closed", 'time="2027-01-10" msg=closed'])
def test_a_plain_error_ends_at_the_next_line_of_a_logger(following):
    found = excerpt(["Error: can't open", "the store", following])
    assert [each.text for each in found.messages] == ["Error: can't open the store", following]
