"""Tests of the rules of the verdict. They need no cluster."""

from collections.abc import Iterable

import pytest

from lab.judges.belief import Heard
from lab.judges.history import Rule
from lab.raftnodes.fault_kinds import NODES, Fault, Kind
from tests.chaos import verdict
from tests.chaos.pages import wrong_pages
from tests.chaos.timeline import Span
from tests.chaos.verdict import Usage, Violation

END = 60.0


def reported(*states: tuple[str, float, float]) -> dict[tuple[str, str], list[Span]]:
    """Return what n2 reports about n1: states with the times of the first and the last answer."""
    return {("n2", "n1"): [Span(state, "reason", 0.0, began, ended) for state, began, ended in states]}


def rules(violations: Iterable[Violation]) -> list[str]:
    return [each.rule for each in violations]


@pytest.mark.parametrize(
    ("kind", "state", "detected", "recovered"),
    [
        (Kind.KILL, "offline", 10.7, 24.0),
        (Kind.FREEZE, "stalled", 12.2, 21.0),
        (Kind.ISOLATION, "offline", 15.6, 24.0),
    ],
)
def test_a_fault_that_is_detected_in_time_breaks_no_rule(
    kind: Kind, state: str, detected: float, recovered: float
) -> None:
    faults = [Fault(kind, "n1", "", 10.0, 18.0)]
    states = reported(("online", 0, detected), (state, detected, recovered), ("online", recovered, END))
    assert rules(verdict.wrong_states(faults, states, END)) == []


def test_a_fault_that_is_never_reported_is_a_wrong_state() -> None:
    faults = [Fault(Kind.KILL, "n1", "", 10.0, 18.0)]
    (violation,) = verdict.wrong_states(faults, reported(("online", 0, END)), END)
    assert violation.rule == "wrong state"
    assert violation.at == pytest.approx(13.0)
    assert "for 5.0 s, expected offline" in violation.text


def test_a_sidecar_that_nobody_can_confirm_may_need_longer() -> None:
    """n4 and n5 reach only two of five voters, so their reports do not count."""
    faults = [Fault(Kind.ISOLATION, "n1", "n3", 10.0, 21.5), Fault(Kind.ONE_WAY_CUT, "n5", "n4", 10.9, 21.5)]
    states = reported(("online", 0, 12), ("suspect", 12.5, 22), ("online", 22.5, END))
    assert rules(verdict.wrong_states(faults, states, END)) == []
    assert rules(verdict.wrong_states(faults[:1], states, END)) == ["wrong state"]


def test_a_node_without_new_entries_does_not_notice_that_its_log_store_hangs() -> None:
    hangs = Fault(Kind.HUNG_STORE, "n2", "", 10.0, 20.0)
    online = {("n2", "n2"): [Span("online", "reason", 0.0, 0.0, END)]}
    assert rules(verdict.wrong_states([hangs], online, END)) == ["wrong state"]
    assert rules(verdict.wrong_states([Fault(Kind.ISOLATION, "n2", "", 9.0, 20.0), hangs], online, END)) == []


def test_a_member_that_stays_offline_after_its_return_is_a_violation() -> None:
    faults = [Fault(Kind.KILL, "n1", "", 10.0, 18.0)]
    states = reported(("online", 0, 10), ("offline", 11, 40), ("online", 41, END))
    assert rules(verdict.wrong_states(faults, states, END)) == ["false offline"]


def test_a_live_member_may_not_be_offline_for_a_moment() -> None:
    states = reported(("online", 0, 20), ("offline", 20.5, 20.5), ("online", 21, END))
    assert rules(verdict.wrong_states([], states, END)) == ["false offline"]


def test_a_sidecar_that_was_frozen_may_not_accuse_a_member_that_returned_meanwhile() -> None:
    faults = [Fault(Kind.ISOLATION, "n1", "", 10.0, 14.9), Fault(Kind.SIDECAR_FREEZE, "n2", "", 14.75, 24.75)]
    states = reported(("online", 0, 12), ("suspect", 12.5, 14.5), ("offline", 25, 28), ("online", 28.5, END))
    assert "false offline" in rules(verdict.wrong_states(faults, states, END))


@pytest.mark.parametrize(("closed_until", "expected"), [(14.0, []), (10.5, ["false offline"])])
def test_a_sidecar_continues_with_a_refusal_from_just_before_its_pause(closed_until, expected):
    faults = [
        Fault(Kind.REJECTED_PORT, "n1", "", 10.0, closed_until),
        Fault(Kind.SIDECAR_FREEZE, "n2", "", 10.8, 20.0),
    ]
    states = {("n2", "n1"): [Span("offline", "refused", 19.2, 19.2, 20.3)]}
    assert rules(verdict.wrong_states(faults, states, END)) == expected


@pytest.mark.parametrize(("frozen_at", "expected"), [(9.0, []), (12.5, ["wrong state"])])
def test_a_node_that_refused_while_it_was_frozen_stays_offline(frozen_at, expected):
    faults = [Fault(Kind.REJECTED_PORT, "n1", "", 10.0, 12.0), Fault(Kind.FREEZE, "n1", "", frozen_at, 17.5)]
    states = reported(("online", 0, 10), ("offline", 11, 17.5), ("online", 21, END))
    assert rules(verdict.wrong_states(faults, states, END)) == expected


def test_a_frozen_node_may_not_be_offline_before_ten_seconds_even_with_packet_loss() -> None:
    faults = [Fault(Kind.LOSS, "n1", "", 5.0, 30.0), Fault(Kind.FREEZE, "n1", "", 10.0, 19.0)]
    states = reported(("online", 0, 12), ("stalled", 12.5, 15.5), ("offline", 16, 19), ("online", 24, END))
    assert rules(verdict.wrong_states(faults, states, END)) == ["wrong state"]


def test_a_sidecar_may_not_list_a_removed_member_again() -> None:
    faults = [Fault(Kind.REMOVAL, "n1", "", 10.0, 30.0)]
    assert (
        rules(verdict.relisted(faults, reported(("online", 0, 10), ("absent", 11, 30), ("online", 31, 40))))
        == []
    )
    again = reported(("online", 0, 10), ("absent", 11, 15), ("offline", 16, 18), ("absent", 19, 30))
    assert rules(verdict.relisted(faults, again)) == ["wrong state"]


def test_a_sidecar_that_starts_may_list_the_members_of_its_flags() -> None:
    faults = [Fault(Kind.REMOVAL, "n1", "", 10.0, 30.0)]

    def listed_after_a_start(state: str) -> dict[tuple[str, str], list[Span]]:
        return {("n2", "n1"): [Span("absent", "", 0.0, 11.0, 15.0), Span(state, "", 16.0, 16.0, 17.0)]}

    assert rules(verdict.relisted(faults, listed_after_a_start("absent"))) == []
    assert rules(verdict.relisted(faults, listed_after_a_start("unknown"))) == []
    assert rules(verdict.relisted(faults, listed_after_a_start("offline"))) == ["wrong state"]


def test_a_sidecar_must_answer_unless_it_has_a_fault() -> None:
    frozen = Fault(Kind.SIDECAR_FREEZE, "n2", "", 10.0, 20.0)
    gap = ("n2", 9.8, 20.3)
    assert rules(verdict.silent_sidecars([frozen], [gap])) == []
    assert rules(verdict.silent_sidecars([], [gap])) == ["silent sidecar"]
    assert rules(verdict.silent_sidecars([frozen], [("n2", 9.8, 60.0)])) == ["silent sidecar"]


def test_all_sidecars_must_name_the_same_leader_at_rest() -> None:
    leaders = {each: [Span("n1", "", 0, 0, 20), Span("n2", "", 0, 20, END)] for each in NODES}
    assert rules(verdict.disagreement(leaders, 30.0)) == []
    assert rules(verdict.disagreement(leaders, 15.0)) == ["disagreement"]
    assert rules(verdict.disagreement({each: [Span("", "", 0, 0, END)] for each in NODES}, 30.0)) == [
        "disagreement"
    ]


def test_an_override_must_reach_all_sidecars() -> None:
    everywhere = {each: {"n3": "round 1"} for each in NODES}
    assert rules(verdict.lost_overrides({"n3": "round 1"}, everywhere, END)) == []
    assert rules(verdict.lost_overrides({"n3": "round 1"}, everywhere | {"n5": {}}, END)) == ["lost override"]
    assert len(rules(verdict.lost_overrides({}, everywhere, END))) == len(NODES), "cleared overrides returned"


def test_errors_in_the_log_are_crashes_except_those_about_a_full_disk() -> None:
    log = 'level=info msg=started\nlevel=error msg="state not saved, retrying" error="disk is full"\n'
    full = Fault(Kind.FULL_DISK, "n2", "", 10.0, 20.0)
    assert rules(verdict.crashes([full], {"n2": log}, END)) == []
    assert rules(verdict.crashes([], {"n2": log}, END)) == ["crash"]
    assert rules(verdict.crashes([full], {"n2": "Traceback (most recent call last):\n"}, END)) == ["crash"]


def page(name: str, at: float = 15.0, *, firing: bool = True) -> Heard:
    return Heard(at, {"alertname": name, "severity": "critical"}, firing)


def killed(count: int, seconds: float) -> list[Fault]:
    return [Fault(Kind.KILL, node, "", 10.0, 10.0 + seconds) for node in NODES[:count]]


def test_a_lost_quorum_causes_exactly_one_page() -> None:
    faults = killed(3, 20.0)
    once = [page("RaftQuorumLost"), page("RaftQuorumLost", 40, firing=False)]
    assert rules(wrong_pages(faults, once)) == []
    assert rules(wrong_pages(faults, [])) == [Rule.PAGE_FOLLOWS]
    assert rules(wrong_pages(faults, [page("RaftQuorumLost", 13), *once])) == [Rule.ONLY_ONCE]
    assert rules(wrong_pages(faults, [*once, page("RaftQuorumLost", 45)])) == [Rule.LAST_MESSAGE_IS_TRUE]
    assert rules(wrong_pages(killed(3, 35.0), once)) == [Rule.PAGE_FOLLOWS]


def test_a_page_about_the_leader_needs_a_failed_write() -> None:
    assert rules(wrong_pages(killed(1, 20.0), [page("RaftNoLeader")])) == [Rule.LAST_MESSAGE_IS_TRUE]
    assert rules(wrong_pages(killed(1, 20.0), [page("RaftNoLeader")], [(10.0, 14.0)])) == []


def about(peer: str, message: Heard, summary: str = "") -> Heard:
    return message._replace(labels={**message.labels, "peer": peer}, summary=summary)


@pytest.mark.parametrize(
    ("peer", "summary", "broken"),
    [
        ("n1", "Writes may be blocked.", []),
        ("n1", "No writes are possible.", [Rule.LAST_MESSAGE_IS_TRUE]),
        ("n2", "Writes may be blocked.", [Rule.LAST_MESSAGE_IS_TRUE]),
    ],
)
def test_a_closed_port_justifies_only_a_doubt_about_that_leader(peer, summary, broken) -> None:
    closed = Fault(Kind.REJECTED_PORT, "n1", "", 2.0, 14.0)
    assert rules(wrong_pages([closed], [about(peer, page("RaftLeaderUnresponsive"), summary)])) == broken


def test_an_open_page_in_the_resolved_message_of_an_earlier_leader_is_a_repetition() -> None:
    twice = [about("n1", page("RaftLeaderStalled", at)) for at in (15, 25)]
    assert rules(wrong_pages(killed(1, 20.0), twice, [(10.0, 30.0)])) == [Rule.ONLY_ONCE]
    earlier = about("n3", page("RaftLeaderStalled", 25, firing=False))
    assert rules(wrong_pages(killed(1, 20.0), [*twice, earlier], [(10.0, 30.0)])) == [Rule.ONLY_ONCE]


def test_a_page_without_its_cause_is_false() -> None:
    assert rules(wrong_pages(killed(1, 20.0), [page("RaftQuorumLost")])) == [Rule.LAST_MESSAGE_IS_TRUE]
    assert rules(wrong_pages(killed(2, 20.0), [page("RaftQuorumAtRisk")])) == []
    assert rules(wrong_pages(killed(3, 20.0), [page("RaftSplitBrain")])) == [
        Rule.PAGE_FOLLOWS,
        Rule.LAST_MESSAGE_IS_TRUE,
    ]


def test_a_broken_link_can_cost_one_voter() -> None:
    cut, at_risk = Fault(Kind.ONE_WAY_CUT, "n2", "n5", 1.0, 15.0), [page("RaftQuorumAtRisk")]
    assert rules(wrong_pages([cut], at_risk)) == [Rule.LAST_MESSAGE_IS_TRUE]
    assert rules(wrong_pages(killed(1, 20.0), at_risk)) == [Rule.LAST_MESSAGE_IS_TRUE]
    assert rules(wrong_pages([cut, *killed(1, 20.0)], at_risk)) == []


def test_a_cluster_whose_nodes_are_all_isolated_has_lost_its_quorum() -> None:
    faults = [Fault(Kind.KILL, "n5", "", 1.0, 9.0), Fault(Kind.PARTITION, "n1", "n3", 2.0, 7.0)]
    assert rules(wrong_pages(faults, [page("RaftQuorumLost")])) == []


@pytest.mark.parametrize("name", ["memory", "threads", "descriptors"])
def test_growth_is_reported_by_name(name: str) -> None:
    steady = [Usage(60.0 + each % 2, 4, 30) for each in range(30)]
    grown = [
        Usage(**{key: getattr(each, key) + (number if key == name else 0) for key in Usage.__struct_fields__})
        for number, each in enumerate(steady)
    ]
    assert rules(verdict.growth("n1", steady, END)) == []
    (violation,) = verdict.growth("n1", grown, END)
    assert name in violation.text
