"""The command ``override``."""

import json

import pytest
from requests import ConnectTimeout

from raft_exporter.runtime.secret import Secret
from raft_exporter.views.times import local_time
from raft_exporter.web.client import Credentials, SidecarClient
from tests.cli.commands import API, URL, answer, failure, printed, run
from tests.cli.conftest import AT
from tests.web.fake_sidecar import TOKEN, cluster, member

SET = ("override", "set", "n2", "offline", "--reason", "disk swap")
STANDING = {
    "peer": "n2",
    "state": "offline",
    "reason": "disk swap",
    "author": "ann",
    "set_at": AT,
    "expires_at": AT + 7200,
    "expires_in_seconds": 7200.0,
    "node": "n1",
    "until_online": False,
}
UNTIL = local_time(AT + 7200)
SHARE = "set the same web.token_file, of 16 characters or more, at all sidecars to share it"


def test_an_override_is_set_listed_and_cleared(sidecar):
    sidecar.stored = True
    result = printed(*SET, "--for", "2h", "--author", "ann")
    assert result == f"n2 is shown as offline until {UNTIL} by ann: disk swap\n"
    head, row = printed("override", "list", COLUMNS="120").splitlines()
    assert head.split() == ["member", "state", "for", "until", "author", "reason"]
    assert row.split() == ["n2", "offline", "2h00m", *UNTIL.split(), "ann", "disk", "swap"]
    assert json.loads(printed("override", "list", "--json")) == {"overrides": [STANDING]}
    assert printed("override", "clear", "n2") == "the override of n2 is cleared\n"
    assert printed("override", "list") == "no active overrides\n"


def test_the_defaults_are_one_hour_and_the_current_user(sidecar):
    result = run("override", "set", "n2", "ignore", "--reason", "r", SUDO_USER=None, LOGNAME=None, USER="me")
    assert result.stdout == f"n2 is ignored until {local_time(AT + 3600)} by me: r\n"


def test_the_author_is_the_uid_if_the_user_has_no_name(sidecar, monkeypatch):
    def no_user():
        raise OSError

    monkeypatch.delenv("SUDO_USER", raising=False)
    monkeypatch.setattr("getpass.getuser", no_user)
    monkeypatch.setattr("os.getuid", lambda: 4711)
    assert " by uid 4711: " in run(*SET).stdout
    assert " by bob: " in run(*SET, RAFT_EXPORTER_OVERRIDE_SET_AUTHOR="bob").stdout


def test_a_change_that_is_not_stored_causes_a_warning(sidecar):
    for result in (run(*SET), run("override", "clear", "n2")):
        assert result.exit_code == 0
        assert "this sidecar has no database and loses the change when it restarts" in result.stderr


def test_clear_sends_any_id_author_and_reason(sidecar):
    run("override", "set", "a/b", "ignore", "--reason", "r")
    assert run("override", "clear", "a/b", "--author", "ann", "--reason", "done & gone").exit_code == 0
    (cleared,) = sidecar.overrides.entries()
    assert (cleared.peer, cleared.author, cleared.reason) == ("a/b", "ann", "done & gone")


def test_a_rejected_change_is_a_one_line_error(requests_mock):
    url = "https://n1:1/api/v1/overrides/n2"
    requests_mock.put(url, status_code=404, json={"error": "expected a member\n\x1b[31m"})
    error = failure(*SET, RAFT_EXPORTER_OVERRIDE_SET_URL="https://n1:1/")
    assert error == "raft-exporter: expected a member\\n\\x1b[31m"


@pytest.mark.parametrize(
    ("others", "expected", "seconds"),
    [
        ({"n2": [0, 1], "n3": [1]}, "It is active at the sidecars of n1, n2, n3.", 0.5),
        ({"n2": [0], "n3": [0]}, f"It is active only at the sidecar of n1: {SHARE}", 3.0),
        ({"n2": [1], "n3": [0]}, f"It is active only at the sidecars of n1, n2: {SHARE}", 3.0),
        ({"n2": [1], "n3": []}, "It is active at the sidecars of n1, n2.", 0.0),
    ],
)
def test_set_prints_which_sidecars_have_the_override(requests_mock, clock, others, expected, seconds):
    """``others`` has the number of overrides in each answer of a sidecar. Without one, it does not answer."""
    requests_mock.put(f"{API}/overrides/n2", json={"override": STANDING, "stored": True})
    answer(requests_mock, "cluster", cluster(member("n1"), member("n2"), member("n3")))
    groups = [{"targets": [f"{each}:1"], "labels": {"__meta_raft_peer": each}} for each in ("n1", *others)]
    requests_mock.get(f"{URL}/sd", json=groups)
    answer(requests_mock, "checkup", {"checks": []})
    for host, counts in others.items():
        answers = [{"json": {"overrides": [STANDING] * count}} for count in counts]
        requests_mock.get(f"http://{host}:1/api/v1/overrides", answers or [{"exc": ConnectTimeout}])
    assert printed(*SET).splitlines()[1:] == [expected]
    assert clock.now == 100.0 + seconds


@pytest.mark.parametrize("peer", ["{6f9619ff}", "a}", "a/{b}", "-n2", "a?b#c"])
def test_every_id_can_be_named(sidecar, peer):
    sidecar.stored, sidecar.view = True, cluster(member("n1"), member(peer))
    assert printed("override", "set", "--reason", "r", "--author", "a", "--", peer, "ignore").startswith(peer)
    assert SidecarClient(sidecar.url).restart_advice(peer).id == peer
    assert printed("override", "clear", "--author", "a", "--", peer) == f"the override of {peer} is cleared\n"


def test_a_database_that_cannot_be_written_is_named(requests_mock):
    answer = {"peer": "n2", "stored": False, "store_error": "/db: disk is full"}
    requests_mock.delete(f"{API}/overrides/n2", json=answer)
    requests_mock.get(f"{API}/cluster", exc=ConnectTimeout)
    assert run("override", "clear", "n2", "--author", "a").stderr.endswith(
        "its database: /db: disk is full\n"
    )


def test_a_wrong_clock_is_named_if_another_sidecar_lacks_the_override(requests_mock, clock):
    requests_mock.put(f"{API}/overrides/n2", json={"override": STANDING, "stored": True})
    answer(requests_mock, "cluster", cluster(member("n1"), member("n2")))
    requests_mock.get(f"{URL}/sd", json=[{"targets": ["n2:1"], "labels": {"__meta_raft_peer": "n2"}}])
    requests_mock.get("http://n2:1/api/v1/overrides", json={"overrides": []})
    wrong = {"name": "clock of n2", "ok": False, "text": "2h00m ahead of this host"}
    answer(requests_mock, "checkup", {"checks": [wrong]})
    assert "only at the sidecar of n1: the clock of n2 is 2h00m ahead of this host." in printed(*SET)


def test_under_sudo_the_author_is_the_user_who_ran_it(sidecar):
    assert " by ann: " in run(*SET, SUDO_USER="ann", LOGNAME="root").stdout
    assert " by bob: " in run(*SET, "--author", "bob", SUDO_USER="ann").stdout


def test_the_list_calls_a_maintenance_by_its_name(sidecar):
    SidecarClient(sidecar.url, Credentials(Secret(TOKEN))).set_override(
        "n2", "ignore", 60.0, "ann", "reboot", until_online=True
    )
    assert printed("override", "list").splitlines()[1].split()[:2] == ["n2", "maintenance"]
