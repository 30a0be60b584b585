"""``safe-to-restart --back``, the last line of each loop. The sidecar says yes to each restart."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Suffrage
from raft_exporter.cluster.states import State
from raft_exporter.health.verdict.standing import Standing
from raft_exporter.views.api_types import OverrideView
from raft_exporter.web.client import SidecarClient
from tests.cli.commands import run
from tests.web.fake_sidecar import cluster, member

BACK = ("safe-to-restart", "--back", "n1", "n2", "n3")
MAINTENANCE = OverrideView("ignore", "patch", "ann", 300.0, until_online=True)


@pytest.fixture(autouse=True)
def clock(restart_clock, monkeypatch):
    monkeypatch.setattr(SidecarClient, "first_seconds_left", lambda _: 0.0)
    return restart_clock


def with_n3(sidecar, **fields):
    sidecar.view = cluster(member("n1"), member("n2"), replace(member("n3"), **fields))


def refusal(*arguments):
    result = run(*arguments)
    assert (result.exit_code, result.stdout.splitlines()[0]) == (1, "The restart is not complete:")
    return result.stdout.splitlines()[1:]


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"standing": Standing.LOST, "cause": "is sealed"}, "n3 is sealed."),
        ({"standing": Standing.AT_RISK, "cause": "is behind"}, "n3 is behind."),
        ({"suffrage": Suffrage.NONVOTER, "judged_state": State.OFFLINE}, "n3 is offline."),
        ({"removed": True}, "The cluster has removed n3."),
        ({"override": MAINTENANCE}, "The maintenance of n3 has not ended."),
        ({"muted_by": MAINTENANCE}, "The maintenance of n3 has not ended."),
    ],
    ids=str,
)
def test_a_server_is_not_back_although_its_restart_gets_a_yes(sidecar, fields, reason):
    with_n3(sidecar, **fields)
    (line,) = refusal(*BACK)
    assert line.startswith(f"- {reason}")


@pytest.mark.parametrize(
    ("facts", "reason"),
    [
        ({"repair": True}, "n1 needs a repair."),
        ({"repair": True, "only_lacks_volume": True}, "n1 is missing its data volume."),
        ({"safe": False, "reasons": ("Data is lost.",)}, "Data is lost."),
    ],
    ids=["repair", "volume", "refusal"],
)
def test_a_server_that_runs_is_not_back_if_it_could_not_simply_restart_again(
    sidecar, monkeypatch, facts, reason
):
    usual = SidecarClient.restart_advice
    monkeypatch.setattr(
        SidecarClient, "restart_advice", lambda self, peer: replace(usual(self, peer), **facts)
    )
    (line,) = refusal("safe-to-restart", "--back")
    assert line.startswith(f"- {reason}")


def test_a_server_that_has_joined_again_is_not_back_until_it_votes(sidecar):
    with_n3(sidecar, suffrage=Suffrage.NONVOTER)
    sidecar.view = replace(sidecar.view, quorum=replace(sidecar.view.quorum, voters=2, expected_voters=3))
    assert refusal(*BACK) == ["- The cluster has 2 of 3 expected voters."]


@pytest.mark.parametrize(("returns_after", "code", "waited"), [(5.0, 0, 15.0), (60.0, 1, 20.0)])
def test_it_waits_for_a_server_that_the_sidecar_has_forgotten(sidecar, clock, returns_after, code, waited):
    sidecar.view = cluster(member("n1"), member("n2"))
    clock.at = [(returns_after, lambda: with_n3(sidecar))]
    assert (run(*BACK, "--wait", "20s").exit_code, clock.now - 100.0) == (code, waited)


def test_a_server_that_has_left_the_cluster_is_not_just_called_a_wrong_name(sidecar):
    sidecar.view = cluster(member("n1"), member("n2"))
    result = run(*BACK)
    assert (result.exit_code, "a server has left the cluster" in result.stderr) == (1, True)


def test_a_server_that_exits_some_seconds_after_its_start_is_not_back(sidecar, clock):
    with_n3(sidecar)
    clock.at = [(6.0, lambda: with_n3(sidecar, judged_state=State.OFFLINE))]
    assert refusal(*BACK) == ["- n3 is offline."]


def test_it_chooses_no_next_server(sidecar):
    assert run(*BACK, "--next").exit_code == 2
