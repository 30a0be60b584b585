"""Raft probes."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Configuration,
    Outcome,
    ProbeKind,
    Role,
    RoleChanged,
    Server,
    StatusLost,
)
from raft_exporter.cluster.member import age
from raft_exporter.cluster.states import NEVER, Reason, State
from tests.cluster.story import (
    answered,
    fetched,
    greeted,
    leading,
    probe,
    reaches,
    refused,
    report,
    status,
    unanswered,
    unreachable,
)


def test_a_member_is_offline_after_two_refusals_over_half_an_h(story):
    story.take(probe("n3"), at=1.0)
    assert story.detect(refused("n3"), at=1.1)["n3"] == "suspect"
    assert story.detect(refused("n3"), at=1.35)["n3"] == "suspect"
    assert story.detect(refused("n3"), at=1.6)["n3"] == "offline"


def test_a_contact_resets_the_refusals(story):
    story.take(refused("n3"), at=1.0)
    story.take(probe("n3"), at=1.2)
    assert story.detect(refused("n3"), at=1.6)["n3"] == "suspect"


def test_a_late_answer_is_as_old_as_its_request(story):
    story.repeat(3.0, probe("n3"))
    story.repeat(7.0, unreachable("n3"))
    assert story.state("n3") is State.SUSPECT
    assert story.detect(replace(probe("n3"), round_trip=2.25), at=7.0)["n3"] == "suspect"
    assert story.detect(replace(probe("n3"), round_trip=1.75), at=7.5)["n3"] == "online"


@pytest.mark.parametrize(
    ("result", "refusals"),
    [(probe("n3", Outcome.TIMEOUT), 0), (probe("n3", Outcome.BAD_ANSWER), 0), (unreachable("n3"), 1)],
)
def test_only_an_open_port_resets_the_refusals(story, result, refusals):
    story.take(refused("n3"), at=1.0)
    story.take(result, at=1.2)
    assert story.table.members["n3"].evidence.refusals == refusals


def test_heartbeats_contradict_a_probe_that_never_reached_the_member(story):
    """The address can be wrong. Then a closed port proves nothing about this member."""
    story.take(leading(), answered("n2"), at=0.9)
    for tenth in range(10, 200):
        now = tenth / 10
        story.take(refused("n2"), at=now)
        if tenth % 10 == 0:
            story.take(leading(), answered("n2", age=0.1), at=now)
        assert story.detect()["n2"] == "online"


def test_a_heartbeat_reported_late_does_not_contradict_a_refusal(story):
    story.take(leading(), probe("n2"), answered("n2"), at=1.0)
    story.take(refused("n2"), at=1.50)
    story.take(answered("n2", age=0.25), at=2.0)  # its age is too small: it was sent before the refusal
    assert story.detect(refused("n2"), at=2.0)["n2"] == "offline"


@pytest.mark.parametrize(("result", "kind"), [(probe, ProbeKind.RAFT), (greeted, ProbeKind.TLS)])
def test_local_errors_never_count_against_a_member(story, result, kind):
    story.detect(result("n3"), at=1.0)
    changes = story.repeat(60.0, result("n3", Outcome.LOCAL_ERROR, host_age=None))
    assert changes == [(3.0, State.UNKNOWN)]
    assert story.table.members["n3"].probes[kind].failures == {Outcome.LOCAL_ERROR: 118}


def test_a_silent_main_loop_with_heartbeats_is_stalled(story):
    story.take(leading(), probe("n1"), probe("n2"), at=1.0)
    for tenth in range(15, 40, 5):
        now = tenth / 10
        story.take(leading(), answered("n2"), unanswered("n1"), unanswered("n2"), at=now)
    states = story.detect()
    assert states["n1"] == states["n2"] == "stalled"
    assert story.reason("n1") is story.reason("n2") is Reason.MAIN_LOOP_SILENT


def test_a_member_without_power_is_never_stalled(story):
    """The last acknowledgement is older than the unanswered probe."""
    story.take(probe("n3"), at=1.0)
    for step in range(1, 60):
        now = 1.5 + step * 0.5
        waited = now - 1.5
        story.take(unanswered("n3", host_age=now - 1.0, waiting=waited), at=now)
        assert story.detect()["n3"] in ({"online", "suspect"} if now - 1.0 < 15 else {"offline"})
    assert story.reason("n3") is Reason.SILENT_FOR_ALL


def test_the_own_node_is_not_stalled_while_it_installs_a_snapshot(story):
    story.take(probe("n1"), at=1.0)
    for tenth in range(15, 40, 5):
        story.take(status(installing_snapshot=True), unanswered("n1"), at=tenth / 10)
    assert story.detect()["n1"] == "online"
    assert story.reason("n1") is Reason.INSTALLING_SNAPSHOT


def test_a_crash_loop_is_not_online_until_it_recovers(story):
    for start in (1.0, 5.0, 9.0):
        for step in range(3):
            story.take(refused("n3"), at=start + step * 0.3)
        assert story.detect()["n3"] == "offline"
        for step in range(5):
            story.take(probe("n3"), at=start + 1 + step * 0.5)
            assert story.detect()["n3"] in {"offline", "recovering"}
    for step in range(8):
        story.take(probe("n3"), at=12.0 + step * 0.5)
    assert story.detect()["n3"] == "online"


def test_a_restarted_node_recovers_while_it_installs_a_snapshot(story):
    for step in range(3):
        story.take(refused("n1"), at=1.0 + step * 0.3)
    assert story.detect()["n1"] == "offline"
    seen = []
    for step in range(20):
        now = 2.0 + step * 0.5
        story.take(status(installing_snapshot=True), unanswered("n1", waiting=now - 2.0), at=now)
        seen.append((story.detect()["n1"], story.reason("n1")))
    assert ("recovering", Reason.RECOVERING) in seen
    assert seen[-1] == ("online", Reason.INSTALLING_SNAPSHOT)


def test_a_gap_restarts_the_run_of_contacts(story):
    story.take(probe("n3"), at=1.0)
    story.take(probe("n3"), at=3.0)
    evidence = story.table.members["n3"].evidence
    assert evidence.run_first_at == 3.0


def test_an_older_contact_does_not_change_the_run(story):
    story.take(leading(), answered("n2", age=0.0), at=2.0)
    story.take(probe("n2"), at=2.5)
    story.take(answered("n2", age=0.4), at=2.6)
    assert story.table.members["n2"].evidence.run_last_at == 2.5


def test_an_error_answer_is_a_contact_without_a_term(story):
    assert story.detect(probe("n3", term=None, last_log_index=None), at=1.0)["n3"] == "online"
    assert story.table.members["n3"].term is None


@pytest.mark.parametrize("result", [probe, greeted], ids=["another process", "a sealed server"])
def test_wrong_answers_make_a_member_suspect_then_offline(story, result):
    story.detect(result("n3"), at=1.0)
    assert story.repeat(15.5, result("n3", Outcome.BAD_ANSWER)) == [(3.0, State.SUSPECT)]
    assert story.reason("n3") is Reason.BAD_ANSWER
    assert story.repeat(30.0, result("n3", Outcome.BAD_ANSWER)) == [(16.0, State.OFFLINE)]
    assert story.reason("n3") is Reason.SILENT_FOR_ALL


def test_silence_starts_at_the_last_contact_of_any_kind(story):
    assert story.table.members["n2"].without_contact(0.5) == 0.5
    story.take(leading(), probe("n2"), at=1.0)
    story.take(answered("n2", age=0.2), at=2.0)
    story.take(RoleChanged(role=Role.FOLLOWER), at=2.0)
    assert story.table.members["n2"].without_contact(3.0) == pytest.approx(1.2)


@pytest.mark.parametrize(
    "loss", [StatusLost(), RoleChanged(role=Role.FOLLOWER)], ids=["status", "leadership"]
)
@pytest.mark.parametrize("sign", [unanswered("n3"), unreachable("n3")])
def test_heartbeats_still_count_as_the_last_contact_after_they_are_reset(story, loss, sign):
    """The probe never reaches the member, but heartbeats do. When they end, the silence starts."""
    for step in range(60):
        story.detect(leading(), answered("n3", age=0.05), sign, probe("n2"), at=1.0 + step * 0.5)
    assert story.state("n3") in {State.ONLINE, State.STALLED}
    story.take(loss)
    changes = story.repeat(60.0, probe("n2"), sign, report("n3"))  # its own sidecar hears nothing either
    offline = [at for at, state in changes if state is State.OFFLINE]
    assert len(offline) == 1
    assert offline[0] - 30.5 >= (9.9 if sign == unanswered("n3") else 14.9)
    assert story.rows()["n3"].silence == pytest.approx(60.0 - 30.45)


def test_an_unconfirmed_refusal_does_not_hide_later_silence(story):
    """The process stops, one probe is refused, and then the host fails too."""
    story.repeat(3.0, probe("n2"), probe("n3"))
    assert story.detect(refused("n3"), at=3.25)["n3"] == "suspect"
    assert story.repeat(30.25, probe("n2"), unreachable("n3")) == [(18.25, State.OFFLINE)]
    assert story.reason("n3") is Reason.SILENT_FOR_ALL


def test_an_earlier_answer_of_the_host_does_not_make_a_member_stalled(story):
    story.repeat(3.0, probe("n2"), probe("n3"))
    assert story.repeat(10.0, probe("n2"), unreachable("n3"), every=0.25) == [(5.0, State.SUSPECT)]


def test_a_member_is_stalled_if_only_its_sidecar_answers(story):
    story.repeat(3.0, probe("n2"), probe("n3"))
    changes = []
    for _ in range(30):
        changes += story.repeat(story.now + 0.25, probe("n2"), unreachable("n3"), every=0.25)
        changes += story.repeat(story.now + 0.25, fetched("n3"), every=0.25)
    assert changes == [(5.0, State.SUSPECT), (5.5, State.STALLED), (13.0, State.OFFLINE)]


def test_sidecar_silence_starts_at_its_last_report(story):
    member = story.table.members["n3"]
    assert story.silence("n3").sidecar is None
    story.take(fetched("n3"), at=1.0)
    story.take(fetched("n3", Outcome.REFUSED), at=2.0)
    assert age(member.sidecar_at, 4.0) == 3.0
    assert member.probes[ProbeKind.SIDECAR].failures == {Outcome.REFUSED: 1}
    assert story.detect()["n3"] == "unknown", "a report does not prove that the node is up"


def test_a_lost_packet_does_not_make_a_member_stalled_if_others_reach_it(story):
    story.repeat(3.0, probe("n2"), probe("n3"))
    for tick in range(1, 7):
        at = story.now + 0.5
        story.repeat(at, probe("n2"), reaches("n2", "n3"), unanswered("n3", waiting=tick * 0.5))
    assert story.state("n3") is State.SUSPECT


def test_a_request_to_a_sidecar_without_an_answer_proves_nothing_about_the_host(story):
    story.take(fetched("n3", Outcome.TIMEOUT, host_age=None), at=1.0)
    assert story.table.members["n3"].evidence.sidecar_host_at == NEVER


def test_a_late_result_counts_from_when_it_was_observed(story):
    story.take(probe("n2", age=1.5), at=10.0)
    assert story.silence("n2").raft == 1.5


def test_a_state_change_contains_its_evidence(story):
    story.take(probe("n2"), at=1.0)
    (change,) = (each for each in story.table.detect(1.0) if each.peer == "n2")
    assert change.evidence.main_loop_at == 1.0


def test_heartbeats_and_rejected_reports_are_counted(story):
    story.take(leading(), answered("n2", count=3), answered("n2", count=4), at=1.0)
    assert story.table.members["n2"].heartbeats_total == 7
    foreign = report("n2", configuration=Configuration(servers=(Server("n2", "other:1"),), index=1))
    story.take(foreign, foreign)
    assert story.table.inputs.rejected["report", "another_cluster"] == 2


def test_an_answer_without_an_index_keeps_the_last_one(story):
    story.take(probe("n3", last_log_index=7), probe("n3", term=4, last_log_index=None), at=1.0)
    member = story.table.members["n3"]
    assert (member.term, member.last_log_index) == (4, 7)


def test_an_older_reading_does_not_replace_the_index_of_an_idle_member(story):
    member = story.table.members["n3"]
    for index, at in ((20, 1.0), (20, 9.0), (15, 5.0)):
        member.add_log(index, at)
    assert (member.last_log_index, member.log_at) == (20, 9.0)
