"""The reports of other sidecars."""

import math

import pytest

from raft_exporter.cluster.evidence import (
    Configuration,
    LeaderHeard,
    NodeStatus,
    Report,
    ReportedMember,
    Role,
    SidecarPaused,
)
from raft_exporter.cluster.leadership import leadership, role_of
from raft_exporter.cluster.reports import Reports, summarize
from raft_exporter.cluster.states import NEVER, Reason, State
from raft_exporter.views.cluster_view import node_view
from tests.cluster.story import (
    FIVE,
    MOVED,
    N1,
    N2,
    N3,
    N4,
    POLICY,
    Story,
    cannot_reach,
    examples,
    probe,
    reaches,
    report,
    row,
    status,
    unanswered,
    unreachable,
)

OTHERS = (probe("n2"), probe("n4"), probe("n5"))


def online(*servers):
    """Return a story in which n3 has answered after 1 H."""
    story = Story(*servers)
    story.detect(probe("n3"), at=1.0)
    return story


def lose_contact(*others, until=40.0):
    """One of five members, n3, stops answering this sidecar after 1 H. ``others`` are the reports."""
    return online(*FIVE).repeat(until, *OTHERS, unreachable("n3"), *others)


# results


def test_a_member_that_only_this_sidecar_misses_is_asymmetric():
    assert lose_contact(reaches("n2", "n3"), until=90.0) == [(3.0, State.SUSPECT), (6.5, State.ASYMMETRIC)]


@pytest.mark.parametrize(
    ("others", "offline"),
    [
        ((), 16.0),
        ((cannot_reach("n2", "n3"),), 16.0),
        ((cannot_reach("n2", "n3"), cannot_reach("n4", "n3")), 6.5),
        ((cannot_reach("n2", "n3"), cannot_reach("n4", "n3"), cannot_reach("n5", "n3")), 6.5),
    ],
)
def test_a_member_is_offline_sooner_if_more_sidecars_confirm_it(others, offline):
    assert lose_contact(*others) == [(3.0, State.SUSPECT), (offline, State.OFFLINE)]


def test_one_other_sidecar_can_confirm_a_failure_in_a_cluster_of_four():
    story = online(N1, N2, N3, N4)
    changes = story.repeat(10.0, probe("n2"), probe("n4"), unreachable("n3"), cannot_reach("n2", "n3"))
    assert changes == [(3.0, State.SUSPECT), (6.5, State.OFFLINE)]


@examples(
    "unbelieved",
    {
        "from an isolated node": report("n2", row("n3", raft=0.1), isolated=True),
        "from another server": reaches("n9", "n3"),
        "from this node": reaches("n1", "n3"),
        "two H old": report("n2", row("n3", raft=0.1), age=2.0),
        "from a sidecar that started less than 4.5 H ago": report("n2", row("n3", silence=4.4)),
        "about another member": report("n2", row("n9", raft=0.1)),
        "from its own sidecar, without contact": cannot_reach("n3", "n3"),
    },
)
def test_ignored_reports(unbelieved):
    assert lose_contact(unbelieved, until=15.5) == [(3.0, State.SUSPECT)]


def test_the_contacts_of_a_report_count_after_the_report_expires(story):
    """If a reporter stops, its last contact still counts."""
    story.take(probe("n3"), at=1.0)
    story.repeat(60.0, probe("n2"), unreachable("n3"), reaches("n2", "n3"))
    assert story.state("n3") is State.ASYMMETRIC
    changes = story.repeat(90.0, probe("n2"), unreachable("n3"))
    last = 60.0 - 0.1
    assert [state for _, state in changes] == [State.SUSPECT, State.OFFLINE]
    assert changes[0][0] == 62.0
    assert changes[1][0] == pytest.approx(last + 15.0, abs=0.5)


def test_the_sidecar_of_the_leader_names_it_to_those_that_only_have_telemetry():
    follower = NodeStatus(Role.FOLLOWER)
    story = Story()
    story.repeat(2.0, follower, LeaderHeard(), report("n2"), report("n3", leads=True))
    assert (leadership(story.table, 2.0).id, role_of(story.table, "n3", 2.0)) == ("n3", Role.LEADER)
    assert node_view(story.table, 2.0).leader_address == N3.address
    story.repeat(3.0, follower, LeaderHeard(), report("n2", leads=True), report("n3", leads=True))
    assert leadership(story.table, 3.0).id is None, "one of them leads no more"
    assert leadership(story.table, 3.0).exists
    story.repeat(8.0, follower)
    assert not leadership(story.table, 8.0).exists
    story.repeat(12.0, report("n3", leads=True))
    assert leadership(story.table, 12.0).id is None, "the node is down"


def test_the_node_knows_better_than_other_sidecars_who_leads(story):
    story.repeat(2.0, status(leader="n2"), report("n3", leads=True))
    assert leadership(story.table, 2.0).id == "n2"
    story.repeat(4.0, status(leader="", contact=None), report("n3", leads=True))
    assert leadership(story.table, 4.0).id is None


def test_an_isolated_reporter_does_not_make_a_member_offline_at_once():
    story = Story(*FIVE)
    story.repeat(60.0, *OTHERS, unreachable("n3"), reaches("n2", "n3"))
    isolated = report("n2", row("n3", raft=0.1), isolated=True)
    assert story.repeat(70.0, *OTHERS, unreachable("n3"), isolated) == [(62.0, State.SUSPECT)]


def test_a_stalled_member_is_not_offline_at_once_if_a_reporter_stops():
    story = Story(*FIVE)
    heartbeats = report("n2", row("n3", silence=0.1, heartbeat=0.1))
    own_sidecar = report("n3")  # it would hear the process
    story.repeat(60.0, *OTHERS, unanswered("n3"), own_sidecar, heartbeats)
    assert story.result("n3") == (State.STALLED, Reason.MAIN_LOOP_SILENT)
    assert story.repeat(69.0, *OTHERS, unanswered("n3"), own_sidecar) == []
    assert story.reason("n3") is Reason.PROCESS_SILENT
    assert story.repeat(71.0, *OTHERS, unanswered("n3"), own_sidecar) == [(70.0, State.OFFLINE)]


def test_a_member_is_stalled_and_never_offline_if_others_get_heartbeats():
    story = online(*FIVE)
    leader = report("n2", row("n3", silence=0.1, heartbeat=0.1, raft=50.0))
    assert story.repeat(90.0, *OTHERS, unanswered("n3"), leader) == [(3.0, State.STALLED)]
    assert story.reason("n3") is Reason.MAIN_LOOP_SILENT


def test_a_member_whose_main_loop_answers_others_is_not_stalled():
    story = online(*FIVE)
    changes = story.repeat(40.0, *OTHERS, unanswered("n3"), reaches("n2", "n3"))
    assert changes == [(3.0, State.SUSPECT), (16.0, State.ASYMMETRIC)], (
        "the limit is 15 H while its host answers"
    )


def test_a_member_is_not_stalled_if_its_sidecar_reports_a_snapshot():
    story = online(*FIVE)
    own = report("n3", row("n3", silence=0.1, heartbeat=0.1), installing_snapshot=True)
    assert story.repeat(40.0, *OTHERS, unanswered("n3"), own) == []
    assert story.reason("n3") is Reason.INSTALLING_SNAPSHOT
    other = report("n2", row("n3", silence=0.1, heartbeat=0.1), installing_snapshot=True)
    story.repeat(50.0, *OTHERS, unanswered("n3"), other)
    assert story.reason("n3") is Reason.MAIN_LOOP_SILENT, "the snapshot of another member does not count"


def test_a_snapshot_does_not_replace_recovery(story):
    own = report("n3", row("n3", silence=0.1, heartbeat=0.1), installing_snapshot=True)
    story.repeat(20.0, probe("n2"), unreachable("n3"))
    story.repeat(26.0, unreachable("n2"), unreachable("n3"))
    assert (story.state("n3"), story.detected("n3").down) == (State.UNKNOWN, True)
    story.detect(probe("n2"))
    changes = story.repeat(40.0, probe("n2"), unanswered("n3"), own)
    assert [state for _, state in changes] == [State.RECOVERING, State.ONLINE]
    assert changes[1][0] - 26.5 >= 3.0


def test_an_offline_member_is_asymmetric_only_after_it_recovered_for_others():
    story = Story(*FIVE)
    story.repeat(20.0, *OTHERS, unreachable("n3"))
    assert story.state("n3") is State.OFFLINE
    assert story.repeat(26.0, *OTHERS, unreachable("n3"), reaches("n2", "n3", age=0.0)) == [
        (20.5, State.RECOVERING),
        (23.5, State.ASYMMETRIC),
    ]
    assert story.detected("n3").down, "it must still recover for this sidecar"
    assert story.repeat(40.0, *OTHERS, probe("n3")) == [
        (26.5, State.RECOVERING),
        (29.5, State.ONLINE),
    ]


def test_a_gap_in_the_contacts_of_others_restarts_the_recovery():
    story = Story(*FIVE)
    story.repeat(20.0, *OTHERS, unreachable("n3"))
    seen = set()
    for _ in range(4):
        for others in (reaches("n2", "n3"), cannot_reach("n2", "n3")):
            seen |= {s for _, s in story.repeat(story.now + 2.5, *OTHERS, unreachable("n3"), others)}
    assert State.RECOVERING in seen
    assert State.ASYMMETRIC not in seen


# the report of the member's own sidecar


GONE = report("n3", row("n3", refusals=2, refused_for=0.5))


def test_a_closed_port_reported_by_the_own_sidecar_needs_one_failed_probe():
    story = online()
    assert story.detect(GONE, at=2.0)["n3"] == "online", "no failed probe"
    assert story.detect(unreachable("n3"), at=2.1)["n3"] == "offline"
    assert story.reason("n3") is Reason.PROCESS_GONE


@examples(
    "invalid",
    {
        "one refusal": report("n3", row("n3", refusals=1)),
        "too close together": report("n3", row("n3", refusals=2, refused_for=0.4)),
        "from the sidecar of another member": report("n2", row("n3", refusals=9, refused_for=9.0)),
        "isolated": report("n3", row("n3", refusals=2, refused_for=0.5), isolated=True),
    },
)
def test_reports_that_do_not_prove_a_closed_port(invalid):
    story = online()
    assert story.detect(invalid, unreachable("n3"), at=2.1)["n3"] == "online"


def test_an_answer_after_a_report_of_a_closed_port_contradicts_it(story):
    story.take(unreachable("n3"), GONE, at=1.0)
    story.take(probe("n3"), at=1.1)
    assert story.detect(unreachable("n3"), at=1.6)["n3"] == "online"


def test_a_new_address_resets_a_report_of_a_closed_port(story):
    story.take(probe("n3"), at=1.0)
    story.take(GONE, at=2.0)
    story.take(Configuration(servers=(N1, N2, MOVED), index=2), at=2.1)
    assert story.detect(unreachable("n3"), at=2.6)["n3"] == "unknown"


# credible reports


def test_reports_of_other_servers_and_of_the_own_node_are_rejected(story):
    story.take(reaches("n9", "n3"), reaches("n1", "n3"), reaches("n2", "n3"), at=1.0)
    assert story.table.inputs.rejected == {("report", "not_a_member"): 2}
    assert set(story.table.reports.latest()) == {"n2"}


def test_reports_about_other_servers_are_ignored(story):
    story.detect(reaches("n2", "n9", "n3"), at=1.0)
    assert set(story.table.members) == {"n1", "n2", "n3"}
    assert story.silence("n3").report == pytest.approx(0.1)


def test_the_report_of_a_member_is_removed_with_it(story):
    story.take(reaches("n2", "n3"), at=1.0)
    story.take(Configuration(servers=(N1, N3), index=2))
    assert story.table.reports.latest() == {}
    assert story.detect(at=2.0)["n3"] == "unknown"
    assert story.silence("n3").report is None


def test_a_report_is_credible_for_two_h():
    reports = Reports()
    reports.take(reaches("n2", "n3"), POLICY, 10.0)
    assert set(reports.credible(POLICY, 11.99)) == {"n2"}
    assert reports.credible(POLICY, 12.0) == {}
    assert set(reports.latest()) == {"n2"}


def test_only_the_latest_report_of_each_sidecar_counts():
    reports = Reports()
    reports.take(reaches("n2", "n3"), POLICY, 10.0)
    reports.take(cannot_reach("n2", "n3", silence=7.0), POLICY, 10.1)
    summary = summarize("n3", reports.credible(POLICY, 10.1), POLICY)
    assert (summary.reported_at, summary.silent_reporters) == (NEVER, 1)


def test_the_last_answer_of_a_host_to_any_sidecar_counts():
    reports = Reports()
    for reporter, host in (("n2", 3.0), ("n4", 0.5), ("n5", 2.0)):
        reports.take(report(reporter, row("n3", silence=9.0, host=host)), POLICY, 10.0)
    assert summarize("n3", reports.credible(POLICY, 10.0), POLICY).reported_host_at == 9.5


def test_a_summary_combines_all_reports():
    reports = Reports()
    for each in (
        report("n2", row("n3", heartbeat=0.3, raft=0.8), age=0.2),
        cannot_reach("n4", "n3"),
        report("n5", row("n2", raft=0.1)),
        report("n3", row("n3", heartbeat=0.1, refusals=2, refused_for=0.5), installing_snapshot=True),
    ):
        reports.take(each, POLICY, 10.0)
    summary = summarize("n3", reports.credible(POLICY, 10.0), POLICY)
    assert summary.reported_at == pytest.approx(9.9)
    assert summary.reported_main_loop_at == pytest.approx(9.0)
    assert summary.silent_reporters == 1
    assert summary.installing_snapshot


@pytest.mark.parametrize("age", [math.nan, math.inf, -math.inf, 1e300, -1e300])
def test_invalid_ages_do_not_raise(story, age):
    """The report parser rejects them already."""
    absurd = ReportedMember(peer="n3", silence=age, heartbeat=age, raft=age, refusals=9, refused_for=age)
    for reporter in ("n2", "n3"):
        story.take(Report(reporter=reporter, members=(absurd,)), at=1.0)
        story.take(Report(reporter=reporter, members=(absurd,), age=age), at=1.0)
    story.repeat(20.0, probe("n2"), unreachable("n3"))
    assert isinstance(story.state("n3"), State)


def test_contacts_of_a_node_with_a_longer_heartbeat_timeout_are_fresh_for_longer():
    """Timeouts can differ for a while. Ten seconds are two H of five seconds."""
    story = Story(*FIVE)
    story.repeat(3.0, *OTHERS, probe("n3"))
    slow = report("n2", row("n3", raft=9.0, silence=9.0), heartbeat_timeout=5.0)
    story.repeat(20.0, *OTHERS, unreachable("n3"), slow, cannot_reach("n4", "n3"))
    assert story.result("n3") == (State.ASYMMETRIC, Reason.HEARD_BY_OTHERS)
    too_long = report("n2", row("n3", silence=60.0), heartbeat_timeout=5.0)
    story.repeat(40.0, *OTHERS, unreachable("n3"), too_long, cannot_reach("n4", "n3"))
    assert story.state("n3") is State.OFFLINE


def test_a_report_says_that_the_host_of_a_stalled_member_answers(story):
    story.repeat(3.0, probe("n2"), probe("n3"))
    story.repeat(8.0, probe("n2"), unanswered("n3", host_age=0.2))
    stalled = story.rows()["n3"]
    assert stalled.host == pytest.approx(0.2)
    assert stalled.unanswered
    assert story.table.report(story.now).heartbeat_timeout == 1.0


def test_a_report_contains_the_contact_that_the_sidecar_of_a_member_reports(story):
    """Sidecars that do not reach the host of n3 learn it in this way."""
    story.repeat(3.0, probe("n2"), probe("n3"))
    story.repeat(9.0, probe("n2"), unreachable("n3"), reaches("n3", "n3", age=0.3))
    assert story.rows()["n3"].heartbeat == pytest.approx(0.3)


def test_after_a_pause_a_report_contains_only_new_contacts(story):
    """The sidecar does not know how old the others are."""
    story.repeat(3.0, probe("n2"), probe("n3"), reaches("n2", "n3"))
    story.take(SidecarPaused(), at=3.5)
    story.take(probe("n2"), at=3.6)
    assert list(story.rows(3.7)) == ["n2"]
    assert story.table.reports.latest() == {}


def test_a_pause_does_not_end_isolation(story):
    story.repeat(3.0, probe("n2"), probe("n3"))
    story.repeat(6.0, unreachable("n2"), unreachable("n3"))
    assert story.table.isolated
    armed_at = story.table.members["n3"].evidence.armed_at
    story.take(SidecarPaused(), at=6.5)
    assert story.table.members["n3"].evidence.armed_at == armed_at
    assert story.detect()["n3"] == "unknown"


def test_a_report_confirms_only_the_time_until_it_was_written():
    """If the reports stop, this node may be isolated, and the member may have returned."""
    story = Story(*FIVE)
    story.repeat(1.0, *OTHERS, probe("n3"))
    for until, silence in ((3.0, 2.0), (5.0, 4.0)):
        others = [cannot_reach(each, "n3", silence=silence) for each in ("n2", "n4")]
        story.repeat(until, *OTHERS, unreachable("n3"), *others)
    assert story.repeat(9.0, *OTHERS, unreachable("n3")) == []
    assert story.state("n3") is State.SUSPECT


def test_the_age_of_a_report_is_subtracted_from_its_mutes(story):
    story.take(report("n2", muted=(("n3", 9.0),), age=0.75), at=1.0)
    assert story.table.muted(9.0) == {"n3"}
    assert story.table.muted(9.25) == set()
