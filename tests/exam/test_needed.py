"""The rules that count the notifications."""

from dataclasses import replace
from math import inf

from lab.judges.history import Alert, Poll, Rule
from lab.judges.judge import violations
from lab.timeline import Span
from tests.cluster.story import examples
from tests.exam.made_up_histories import history, page, ticket

AT_RISK, LOST, OFFLINE = "RaftQuorumAtRisk", "RaftQuorumLost", "RaftPeerOffline"
DOWN = [Span("n1", 60, 190)]


def about(member, name, began):
    return Alert(name, began, inf, peer=f"id of {member}", member=member, notified=began + 1)


def at_risk(missing, began):
    return Alert(AT_RISK, began, severity="critical", peer=missing, notified=began + 1)


@examples(
    "routine, away, alerts, broken",
    {
        "silent routine": (True, [Span("n1", 60, 85)], [], []),
        "a ticket in routine work": (
            True,
            [Span("n1", 60, 85)],
            [ticket(OFFLINE, 75)],
            [Rule.NEEDS_A_PERSON],
        ),
        "a ticket that was never sent": (True, [Span("n1", 60, 85)], [Alert(OFFLINE, 75, 90)], []),
        "a restart that takes too long": (True, DOWN, [page(AT_RISK, 105)], []),
        "a ticket after its page": (
            False,
            DOWN,
            [page(AT_RISK, 105), ticket(OFFLINE, 135)],
            [Rule.ONLY_ONCE],
        ),
        "another fault just before the first page": (
            False,
            [*DOWN, Span("n2", 74, 190)],
            [page("RaftLeaderUnresponsive", 75), page("RaftNoLeader", 85)],
            [],
        ),
        "two faults at the same time": (
            False,
            [*DOWN, Span("n2", 62, 190)],
            [page("RaftLeaderUnresponsive", 75), page("RaftNoLeader", 85)],
            [Rule.ONLY_ONCE],
        ),
        "a ticket that the receiver still has open": (
            False,
            DOWN,
            [page(AT_RISK, 105), replace(ticket(OFFLINE, 135), is_resumed=True)],
            [],
        ),
        "both at once": (False, DOWN, [page(AT_RISK, 105), ticket(OFFLINE, 105)], [Rule.ONLY_ONCE]),
        "the effect gets worse": (
            False,
            DOWN,
            [ticket(OFFLINE, 80), page(AT_RISK, 105), page(LOST, 120)],
            [],
        ),
        "a lost quorum after no leader": (False, DOWN, [page("RaftNoLeader", 80), page(LOST, 100)], []),
        "no leader after a lost quorum": (
            False,
            DOWN,
            [page(LOST, 80), page("RaftNoLeader", 100)],
            [Rule.ONLY_ONCE],
        ),
        "the first has ended": (False, DOWN, [page(LOST, 70, 110), page(AT_RISK, 120)], []),
        "a new fault": (False, [*DOWN, Span("n2", 110, 190)], [page(AT_RISK, 105), page(AT_RISK, 160)], []),
        "one more member": (False, DOWN, [at_risk("n1", 105), at_risk("n1,n2", 120)], []),
        "one member fewer": (False, DOWN, [at_risk("n1,n2", 105), at_risk("n1", 120)], [Rule.ONLY_ONCE]),
        "just after the repair": (False, DOWN, [ticket(OFFLINE, 200)], []),
        "long after the repair": (False, DOWN, [ticket(OFFLINE, 215)], [Rule.NOT_AFTER_THE_REPAIR]),
        "the right member": (False, DOWN, [about("n1", OFFLINE, 100)], []),
        "a healthy member": (False, DOWN, [about("n2", "RaftStateUnknown", 100)], [Rule.NEEDS_A_PERSON]),
    },
)
def test_each_notification_needs_a_person(routine, away, alerts, broken):
    found = history(routine=routine, absences=away, alerts=alerts)
    assert [each.rule for each in violations(found, 250) if each.rule is not Rule.NO_FALSE_PAGE] == broken


def test_a_page_about_the_data_repeats_no_other_page():
    alerts = [page("RaftDataLost", 105), page("RaftTwoClusters", 115)]
    assert Rule.ONLY_ONCE not in [
        each.rule for each in violations(history(alerts=alerts, absences=DOWN), 300)
    ]


@examples(
    "second, forgetful, status, repeats",
    {
        "all have forgotten it": ("RaftWritesUnknown", ["n1", "n2"], "unknown", False),
        "one has kept its store": ("RaftWritesUnknown", ["n1"], "unknown", True),
        "one has found it again": ("RaftWritesUnknown", ["n1", "n2"], "critical", True),
        "another alert": ("RaftNoLeader", ["n1", "n2"], "unknown", True),
    },
)
def test_only_a_forgotten_page_needs_a_second_one(second, forgetful, status, repeats):
    found = history(absences=DOWN, alerts=[page("RaftLeaderStalled", 70), page(second, 150)])
    found.lost_stores = [Span(name, 100) for name in forgetful]
    found.polls = [Poll(148, 149, {"n1": "unknown", "n2": status})]
    assert (Rule.ONLY_ONCE in [each.rule for each in violations(found, 250)]) is repeats


@examples(
    "second, began, first_ends, repeats",
    {
        "a new step": ("RaftNoLeader", 115, 150, False),
        "too soon": ("RaftNoLeader", 114, 150, True),
        "the first page stays": ("RaftNoLeader", 115, 240, True),
        "Prometheus is blind": ("RaftNoReporters", 115, 240, False),
    },
)
def test_a_page_with_another_step_may_replace_the_first_one(second, began, first_ends, repeats):
    first = replace(page("RaftLeaderStalled", 70), ended=first_ends)
    found = history(absences=DOWN, alerts=[first, page(second, began)])
    assert (Rule.ONLY_ONCE in [each.rule for each in violations(found, 250)]) is repeats


@examples(
    "title, repeats", {"may stop": ("Writes work, but may stop.", False), "blocked": ("Blocked.", True)}
)
def test_an_outage_is_news_after_writes_that_may_stop(title, repeats):
    first = replace(page("RaftLeaderUnresponsive", 70), summary=title)
    found = history(absences=DOWN, alerts=[first, page("RaftLeaderUnresponsive", 90)])
    assert (Rule.ONLY_ONCE in [each.rule for each in violations(found, 250)]) is repeats


def test_routine_work_that_blocks_writes_may_notify():
    found = history((["n1", "n2", "n3"], 60, 80), routine=True, alerts=[page("RaftNoLeader", 78)])
    assert violations(found, 250) == []


def test_a_later_outage_excuses_no_notification():
    found = history((["n1", "n2", "n3"], 210, 230), routine=True, alerts=[ticket(OFFLINE, 75)])
    assert Rule.NEEDS_A_PERSON in [each.rule for each in violations(found, 250)]


@examples(
    "alerts, statuses, broken",
    {
        "only the ticket": ([about("n1", OFFLINE, 70)], "warning", []),
        "a page for the work": (
            [about("n1", OFFLINE, 70), page(AT_RISK, 130)],
            "warning",
            [Rule.NEEDS_A_PERSON],
        ),
        "the ticket ends": ([replace(about("n1", OFFLINE, 70), ended=150)], "warning", [Rule.TICKET_STAYS]),
        "a sidecar says ok": ([about("n1", OFFLINE, 70)], "ok", [Rule.OK_IS_TRUE]),
    },
)
def test_work_beside_a_ticket_sends_nothing_and_leaves_it_open(alerts, statuses, broken):
    found = history(
        absences=[*DOWN, Span("n2", 110, 135)],
        beside_tickets=[Span("n1", 100, 180)],
        alerts=alerts,
        polls=[Poll(150, 151, {"n3": statuses})],
    )
    assert [each.rule for each in violations(found, 250)] == broken


@examples("interval, broken", {"every 15 s": (15, [Rule.NOT_AFTER_THE_REPAIR]), "every 60 s": (60, [])})
def test_an_alert_may_be_later_by_the_scrape_interval(interval, broken):
    found = history(absences=DOWN, alerts=[ticket(OFFLINE, 225)], scrape_interval=interval)
    assert [each.rule for each in violations(found, 250)] == broken


def test_the_failure_of_a_token_is_news_after_its_warning_but_not_the_reverse():
    for names, broken in ((("Expiring", "Refused"), []), (("Refused", "Expiring"), [Rule.ONLY_ONCE])):
        alerts = [ticket(f"RaftToken{name}", at) for name, at in zip(names, (70, 80), strict=True)]
        assert [each.rule for each in violations(history(alerts=alerts), 250)] == broken


def test_a_ticket_may_name_the_server_that_another_one_cannot_reach():
    alerts = [about("n2", "RaftPartialPartition", 100)]
    for unreachable, broken in (([], [Rule.NEEDS_A_PERSON]), ([Span("n2", 60, 190)], [])):
        found = history(absences=DOWN, unreachable=unreachable, alerts=alerts)
        assert [each.rule for each in violations(found, 250)] == broken


@examples(
    "stopped, broken",
    {
        "a further fault": ([Span("n1", 90, 190)], []),
        "it stopped before the first alert": ([Span("n1", 75, 190)], []),
        "another sidecar": ([Span("n2", 90, 190)], [Rule.ONLY_ONCE]),
        "it died with its host": ([], [Rule.ONLY_ONCE]),
    },
)
def test_a_sidecar_that_stops_during_an_incident_may_have_its_own_ticket(stopped, broken):
    alerts = [about("n1", OFFLINE, 80), about("n1", "RaftExporterDown", 160)]
    record = history(routine=False, absences=DOWN, alerts=alerts, stopped_sidecars=stopped)
    assert [each.rule for each in violations(record, 200)] == broken


@examples(
    "lone, broken",
    {
        "the only sidecar": ([Span("n2", 10, 290)], []),
        "the others have started": ([Span("n2", 10, 200)], [Rule.NOT_AFTER_THE_REPAIR]),
        "another sidecar was the only one": ([Span("n3", 10, 290)], [Rule.NOT_AFTER_THE_REPAIR]),
    },
)
def test_the_only_sidecar_may_report_after_a_repair_that_it_cannot_see_the_members(lone, broken):
    alerts = [about("n2", "RaftStateUnknown", 250)]
    record = history(routine=False, absences=DOWN, alerts=alerts, lone_sidecars=lone)
    assert [each.rule for each in violations(record, 300)] == broken


@examples("revoked, broken", {"revoked": ([Span("n1", 100, 170)], []), "valid": ([], [Rule.ONLY_ONCE])})
def test_a_token_that_is_revoked_during_an_incident_may_have_its_own_ticket(revoked, broken):
    alerts = [about("n1", OFFLINE, 80), about("n1", "RaftTokenRefused", 160)]
    record = history(routine=False, absences=DOWN, alerts=alerts, revoked_tokens=revoked)
    assert [each.rule for each in violations(record, 200)] == broken
