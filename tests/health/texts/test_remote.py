"""A sidecar that reaches only the API of its server blames no member."""

import pytest

from raft_exporter.cluster.evidence import NodeStatus, Outcome, ProbeKind, ProbeResult, Role
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.texts.remote import CANT_JUDGE, MOVE_SIDECAR, ONLY_API
from tests.cluster.story import Story, probe, unreachable


def watched(*earlier, is_remote=True, leader="n2", **facts):
    """Return the doubt and the alerts of a sidecar whose probes get no answer."""
    story = Story()
    story.sidecar = SidecarStatus(is_remote=is_remote, **facts)
    story.take(*earlier)
    node = NodeStatus(Role.FOLLOWER, leader_id=leader, heartbeats=False)
    story.run(80, node, *map(unreachable, ("n1", "n2", "n3")), every=1.0)
    return story.verdict().unknown, {key: each.problem for key, each in story.series.items()}


def test_each_text_names_the_cause_and_the_alerts_stay():
    doubt, alerts = watched()
    assert doubt == CANT_JUDGE
    assert {(each.title, each.step) for each in alerts.values()} == {(ONLY_API, MOVE_SIDECAR)}
    assert alerts.keys() == watched(is_remote=False)[1].keys()


@pytest.mark.parametrize(
    ("earlier", "options"),
    [
        ([], {"is_remote": False}),
        ([], {"leader": ""}),
        ([probe("n1")], {}),
        ([ProbeResult("n2", ProbeKind.SIDECAR, Outcome.OK, round_trip=0.001)], {}),
    ],
    ids=["on the same host", "without a leader", "a port has answered", "a sidecar has reported"],
)
def test_any_other_sidecar_keeps_the_page(earlier, options):
    assert "recovery-plan" in watched(*earlier, **options)[1]["quorum_lost", ""].step


def test_an_alert_that_needs_no_probe_keeps_its_text():
    here, remote = (watched(is_remote=each, test_alert=True)[1]["test_alert", "n1"] for each in (False, True))
    assert (remote.title, remote.step) == (here.title, here.step)
