"""TLS probes: an answer proves that the process is up, but not its main loop."""

import pytest

from raft_exporter.cluster.evidence import Outcome, ProbeKind, Server
from raft_exporter.cluster.readings import leader_silence, main_loop_silence
from raft_exporter.cluster.states import NEVER, Reason, State
from raft_exporter.views.cluster_view import node_view
from tests.cluster.story import Story, answered, cannot_reach, examples, greeted, leading, probe, reaches

STEP = 0.5


def frozen(peer, waiting=0.5):
    """A probe that the host acknowledged, but the process did not answer."""
    return greeted(peer, Outcome.TIMEOUT, waiting=waiting)


def running():
    story = Story()
    story.repeat(3.0, greeted("n2"), greeted("n3"))
    assert story.state("n2") is story.state("n3") is State.ONLINE
    return story


def closed():
    """Return the story after n3 has refused the probes for half an H."""
    story = running()
    for at in (3.1, 3.35, 3.6):
        story.take(greeted("n3", Outcome.REFUSED), at=at)
    assert (story.detect()["n3"], story.reason("n3")) == ("offline", Reason.REFUSED)
    return story


def test_a_process_that_answers_is_online_with_an_unknown_main_loop():
    story = running()
    member = story.table.members["n3"]
    assert story.reason("n3") is Reason.FRESH
    assert (member.without_contact(4.0), member.evidence.process_at) == (1.0, 3.0)
    assert main_loop_silence(member, 4.0) is None
    assert (member.probes[ProbeKind.TLS].total, member.probes[ProbeKind.RAFT].total) == (6, 0)
    assert member.probes[ProbeKind.TLS].durations.total == pytest.approx(0.006)
    assert (member.term, member.evidence.main_loop_at) == (None, NEVER)


@examples(
    "reports, changes, reason",
    {
        "alone": (lambda _: [], [(5.0, "stalled"), (13.0, "offline")], "process_silent"),
        "another sidecar has lost its contact, too": (
            lambda seconds: [cannot_reach("n2", "n3", silence=seconds)],
            [(5.0, "stalled"), (13.0, "offline")],
            "process_silent",
        ),
        "another sidecar reaches it": (
            lambda _: [reaches("n2", "n3")],
            [(5.0, "suspect"), (18.0, "asymmetric")],
            "heard_by_others",
        ),
    },
)
def test_a_frozen_process_is_stalled_unless_others_reach_it(reports, changes, reason):
    story, seen = running(), []
    for tick in range(1, 60):
        waited = tick * STEP
        seen += story.repeat(3.0 + waited, greeted("n2"), *reports(waited), frozen("n3", waited))
    assert (seen, story.reason("n3")) == (changes, reason)


def test_an_unanswered_tls_probe_does_not_make_a_member_with_heartbeats_stalled(story):
    story.take(leading(), greeted("n2"), greeted("n3"), at=1.0)
    for tick in range(1, 30):
        waited = tick * STEP
        story.detect(leading(), answered("n2"), answered("n3"), frozen("n3", waited), at=1.0 + waited)
        assert story.result("n3") == (State.ONLINE, Reason.FRESH)


def test_a_member_with_tls_probes_must_recover():
    story = closed()
    assert story.repeat(10.0, greeted("n2"), greeted("n3")) == [(4.1, State.RECOVERING), (7.1, State.ONLINE)]


def test_a_tls_probe_of_the_leader_is_no_leader_contact(story):
    story.take(leading(), greeted("n1"), at=1.0)
    assert leader_silence(story.table, 5.0) is None
    story.take(leading(), probe("n1"), at=6.0)
    story.take(leading(), greeted("n1"), at=8.0)
    assert leader_silence(story.table, 9.0) == 3.0


@pytest.mark.parametrize(("silence", "up"), [(0.5, True), (1.9, True), (2.1, False)])
def test_a_node_without_a_status_is_up_if_it_answers_tls_probes(story, silence, up):
    assert not story.up(0.5)
    story.take(greeted("n1"), at=1.0)
    assert story.up(1.0 + silence) is up
    assert node_view(story.table, 1.5).main_loop_silence_seconds is None


def test_a_node_outside_the_configuration_is_not_up(story):
    story.table.members.pop("n1")
    assert not story.up(0.5)


def test_an_answered_tls_probe_is_reported_like_a_heartbeat():
    rows = running().rows(3.5)
    assert (rows["n3"].heartbeat, rows["n3"].raft, rows["n3"].silence) == (0.5, None, 0.5)


def test_a_new_address_has_not_answered():
    story = running()
    member = story.table.members["n3"]
    member.move(Server("n3", "10.9.9.9:7000"), 4.0)
    assert member.evidence.process_at == NEVER


def test_a_raft_probe_after_a_tls_probe_checks_the_main_loop():
    story = running()
    story.take(frozen("n3"), at=3.5)
    assert not story.table.members["n3"].evidence.asks_main_loop
    story.take(probe("n3", Outcome.TIMEOUT, waiting=0.5), at=4.0)
    assert story.table.members["n3"].evidence.asks_main_loop


def test_an_answered_tls_probe_contradicts_a_restored_offline_state(story):
    story.table.restore(closed().table.remember(3.6), age=1.0, now=0.0)
    assert story.detected("n3").restored
    story.detect(greeted("n3"), at=0.1)
    assert not story.detected("n3").restored
