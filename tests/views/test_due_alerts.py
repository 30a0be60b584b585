"""The report lists each alert that the sidecars have opened, also a second one about the same problem."""

import re

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import WriteResult
from raft_exporter.health.alert_timers import NEW_STEP
from raft_exporter.storage.event_recorder import EventRecorder
from raft_exporter.storage.events import EventLog
from raft_exporter.views.api_responses import Event
from raft_exporter.views.incident import report
from tests.cluster.story import refused
from tests.health.sidecars import ProbingSidecars, Sidecars


class Logs:
    """Keeps the events about the problems of each sidecar."""

    def __init__(self, sidecars):
        self.sidecars = sidecars
        self.events = {node: self._follow(story) for node, story in sidecars.stories.items()}

    @staticmethod
    def _follow(story):
        events, update = [], story.health.update
        recorder = EventRecorder(
            EventLog(1), lambda: story.now, lambda new: events.extend(map(Event.of, new))
        )

        def recording(*arguments):
            began, ended = update(*arguments)
            recorder.raised(began)
            recorder.cleared(ended)
            return began, ended

        story.health.update = recording
        return events

    def rows(self, start="page due"):
        health = [self.sidecars.view(node).health for node in self.events]
        return re.findall(rf"\| {start} after \S+ (.*) \|", report(self.events, health, 0, self.sidecars.now))


def test_the_page_for_a_graver_effect_is_a_second_alert_during_the_outage_and_after_it():
    logs = Logs(sidecars := ProbingSidecars())
    sidecars.blocked = {("n2", "n1"): refused, ("n3", "n1"): refused}
    sidecars.run(40)
    (warning,) = logs.rows()
    sidecars.all_probes(WriteResult.FAILED).run(30)
    first, second = logs.rows()
    assert first == warning
    assert second.startswith("Writes are blocked. ")
    assert second.endswith("(RaftLeaderUnresponsive)")
    sidecars.results, sidecars.blocked = {}, {}
    sidecars.run(45)
    assert logs.rows() == [first, second]
    assert len(logs.rows("solved")) == 1


def two_of_five_fail():
    logs = Logs(sidecars := Sidecars(5))
    sidecars.dead = {"n2", "n3"}
    sidecars.run(20).dead = {"n2"}
    sidecars.run(15)
    return logs, sidecars


@pytest.mark.parametrize(("again", "pages"), [("n4", 2), ("n3", 1)])
def test_a_further_missing_voter_is_a_second_alert_and_a_relapse_is_none(again, pages):
    logs, sidecars = two_of_five_fail()
    sidecars.dead = {"n2", again}
    sidecars.run(NEW_STEP + 5)
    assert len(logs.rows()) == pages
    assert f"n2 and {again} are down" in logs.rows()[-1]


def test_the_events_of_an_older_sidecar_add_no_alert():
    logs, sidecars = two_of_five_fail()
    logs.events["n5"][:] = [replace(each, alerts=()) for each in logs.events["n5"]]
    sidecars.dead = {"n2", "n3"}
    sidecars.run(20)
    assert len(logs.rows()) == 1
