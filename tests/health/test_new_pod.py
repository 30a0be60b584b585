"""The sidecar of a new pod has no database, and its sealed server reports neither an id nor the members."""

import pytest

from raft_exporter.cluster.evidence import StatusLost
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.inputs.introduction import PresumedMember
from tests.health.restarts import alerts, new_pod


def test_a_sealed_server_is_left_to_the_sidecars_that_report_it():
    assert alerts(new_pod(100)) == {("source_down", "", "")}
    assert alerts(new_pod(100, introduction=PresumedMember("n3", "vault-2", is_down=True))) == set()


@pytest.mark.parametrize(("is_muted", "found"), [(False, {("disk_full", "n3", "vault-2")}), (True, set())])
def test_its_alerts_name_the_member_and_an_override_mutes_them(is_muted, found):
    introduction = PresumedMember("n3", "vault-2", is_down=True, is_muted=is_muted)
    story = new_pod(100, introduction=introduction, free_disk=0)
    assert alerts(story) == found
    assert story.health.report(story.table, story.now) is None


@pytest.mark.parametrize(("failure", "waits"), [("sealed", True), ("refused", True), ("tls", False)])
def test_a_server_that_no_other_sidecar_knows_gets_the_restart_time(failure, waits):
    story = new_pod(100, restart_time=80.0, node_failure=failure)
    assert bool(alerts(story)) is not waits
    story.run(112, every=1)
    assert alerts(story) == {("source_down", "", "")}


@pytest.mark.parametrize(("auto_unseal", "seconds"), [(False, 4), (True, 52), (None, 52)])
def test_a_server_that_needs_the_keys_is_a_suspicion_at_once(auto_unseal, seconds):
    story = new_pod(seconds - 1, auto_unseal=auto_unseal, restart_time=300.0)
    assert not story.series
    story.run(seconds, StatusLost(sealed=True), every=1)
    (series,) = story.series.values()
    assert series.problem.title.startswith("Writes may be blocked. vault-2 is sealed, and all other servers")
    assert series.is_suspicion
    assert story.verdict().unknown.startswith(series.problem.title[:70])
    assert story.verdict().unknown.endswith(series.problem.step.replace("sudo ", ""))


def test_a_sealed_pod_that_the_others_report_claims_no_outage():
    story = new_pod(5, introduction=PresumedMember("n3", "vault-2", is_down=True))
    assert story.verdict().unknown.startswith("vault-2 is sealed. Unseal vault-2")


def test_a_server_that_has_marked_itself_as_removed_is_not_told_to_unseal():
    text = new_pod(5, node_failure="removed", introduction=PresumedMember("n3", "vault-2")).verdict().unknown
    assert text.startswith("vault-2 was removed from the cluster.")
    assert "is sealed" not in text


def test_the_first_unsealed_pod_points_to_the_others():
    story = new_pod(5, node_failure="", node_error="", profile=profile_of("vault"))
    assert story.verdict().unknown.endswith("check the other servers. Next, unseal those that are sealed.")
