"""The evidence for the main loop, and the timers, in the metrics that the API always has."""

import pytest

from raft_exporter.cluster.evidence import MainLoopWorked, TelemetryHeard, Timed, Timer
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.intervals import Intervals
from tests.cluster.story import Story, greeted, leading
from tests.sources.node_api.fake import Direct, encoded


def interval(number, **counts):
    names = {
        "saturation": "vault.raft.thread.main.saturation",
        "heartbeat": "vault.raft.replication.heartbeat",
        "lease": "vault.raft.leader.lastContact",
    }
    samples = [{"Name": names[each], "Count": count, "Labels": {}} for each, count in counts.items()]
    return {"Timestamp": f"12:00:{number}0", "Gauges": [], "Samples": samples}


HEALTHY = {"saturation": 4, "heartbeat": 28}


async def asked(intervals, body, now):
    return await intervals.ask(Direct({"/metrics": body}), "/metrics", now)


async def test_each_complete_interval_of_the_api_is_evidence_once():
    intervals, worked = Intervals(), [MainLoopWorked(1, within=10), TelemetryHeard(1)]
    assert await asked(intervals, interval(0, **HEALTHY), 100) == []  # it may have ended long ago
    assert await asked(intervals, interval(0, **HEALTHY), 101) == []
    assert await asked(intervals, interval(1, **HEALTHY), 102) == worked
    assert await asked(intervals, interval(1, **HEALTHY), 111) == []
    assert await asked(intervals, interval(2, heartbeat=28), 112) == [TelemetryHeard(1)]
    assert await asked(intervals, interval(3, heartbeat=28), 122) == [TelemetryHeard(1)]
    assert await asked(intervals, interval(4, **HEALTHY), 132) == worked


@pytest.mark.parametrize("counts", [{"heartbeat": 28, "lease": 8}, {}], ids=["old version", "all filtered"])
async def test_a_node_that_never_reports_its_main_loop_gives_no_evidence(counts):
    intervals = Intervals()
    for number in range(5):
        assert await asked(intervals, interval(number, **counts), 100 + 10 * number) == []


async def test_the_free_pages_of_the_database_are_known_while_the_server_answers():
    name, intervals = "vault.host.raft_storage.bolt.freelist.allocated_bytes", Intervals()
    sizes = {"fsm": 2.4e8, "logstore": 9e9}
    gauges = [{"Name": name, "Value": size, "Labels": {"database": each}} for each, size in sizes.items()]
    await asked(intervals, interval(0) | {"Gauges": gauges}, 100)
    assert intervals.free_pages == 240_000_000
    await asked(intervals, {"errors": []}, 101)
    assert intervals.free_pages is None


async def timers_of(*samples):
    """Return the timers that an interval with these metrics gives. Each has a name, a count and a sum."""
    intervals = Intervals()
    body = {"Samples": [{"Name": name, "Count": count, "Sum": total} for name, count, total in samples]}
    assert await asked(intervals, body | {"Timestamp": "incomplete"}, 100) == []
    found = await asked(intervals, body | {"Timestamp": "complete"}, 101)
    assert await asked(intervals, body | {"Timestamp": "complete"}, 120) == []
    return {each.timer: (each.count, each.total) for each in found if isinstance(each, Timed)}


async def test_the_timers_of_each_complete_interval_count_once_and_in_seconds():
    assert await timers_of(
        ("vault.raft.commitTime", 6, 1500),
        ("vault.raft.leader.dispatchLog", 5, 250.0),
        ("vault.raft.rpc.appendEntries.storeLogs", 1, 250.0),
        ("vault.raft.thread.main.saturation", 4, 0.5),
        ("raft.thread.fsm.saturation", 2, 0),
        ("vault.raft.leader.dispatchLogs", 9, 9),
        ("vault.draft.commitTime", 9, 9),
    ) == {
        Timer.COMMIT: (6, 1.5),
        Timer.STORE_LOGS: (6, 0.5),
        Timer.MAIN_THREAD: (4, 0.5),
        Timer.FSM_THREAD: (2, 0.0),
    }


@pytest.mark.parametrize(
    ("longest", "expected"), [((400, 300), [0.3]), ((1e300,), []), ((-5, 3), []), ((), [])]
)
async def test_the_longest_request_to_the_quickest_follower_is_a_timer(longest, expected):
    name, intervals = "vault.raft.replication.appendEntries.rpc", Intervals()
    samples = [{"Name": name, "Count": 130, "Sum": 900, "Max": each} for each in longest]
    body = {"Samples": [*samples, {"Name": f"{name}.n2", "Count": 130, "Sum": 9, "Max": 1}]}
    await asked(intervals, body | {"Timestamp": "incomplete"}, 100)
    found = await asked(intervals, body | {"Timestamp": "complete"}, 101)
    assert [each.total for each in found if each.timer is Timer.APPEND] == expected


async def test_an_idle_node_reports_no_commits_and_a_node_without_raft_metrics_reports_nothing():
    assert await timers_of(("consul.raft.leader.lastContact", 8, 350.0)) == {Timer.COMMIT: (0, 0.0)}
    assert await timers_of(("consul.runtime.gc_pause_ns", 8, 350.0)) == {}


@pytest.mark.parametrize(("count", "total"), [(-1, 5), (0, 5), (1, -5), (1, 1e308), (2**63, 5), (1, None)])
async def test_an_impossible_timer_is_ignored(count, total):
    found = await timers_of(
        ("nomad.raft.commitTime", count, total), ("nomad.raft.leader.dispatchLog", 1, 500)
    )
    assert found == {Timer.COMMIT: (0, 0.0), Timer.STORE_LOGS: (1, 0.5)}


async def test_a_leader_that_hung_before_the_first_request_is_stalled_until_it_works():
    intervals, story, states = Intervals(), Story(), {}
    for now in range(1, 56):
        counts = HEALTHY if now >= 50 else {"heartbeat": 28}
        story.take(
            leading(), greeted("n1"), *await asked(intervals, interval(now // 10, **counts), now), at=now
        )
        assert story.table.report(now).members[0].unanswered or not 20 <= now < 50
        story.detect()
        states[now] = story.state("n1")
    assert [now for now, state in states.items() if state == "stalled"] == [*range(20, 50)]


async def test_a_restarted_node_gives_evidence_only_after_a_new_sign():
    intervals = Intervals()
    for number in range(3):
        await asked(intervals, interval(number, **HEALTHY), 100 + 10 * number)
    intervals.reset()
    for number in range(3, 6):
        assert await asked(intervals, interval(number, heartbeat=1), 100 + 10 * number) == []


@pytest.mark.parametrize(
    "answer",
    [
        NodeError("redirect", ""),
        HttpAnswer(403, "application/json", b"{}"),
        HttpAnswer(200, "text/html", b"<html>"),
        HttpAnswer(200, "", b"[]"),
    ],
    ids=["a Vault standby", "no permission", "a proxy", "another API"],
)
async def test_a_failed_request_is_repeated_only_after_a_minute(answer):
    api, intervals = Direct({"/metrics": answer}), Intervals()
    for now in range(121):
        assert await intervals.ask(api, "/metrics", now) == []
    assert len(api.requests) == 3


async def test_failed_requests_are_repeated_at_once_for_five_seconds_after_a_node_became_active():
    api, intervals = Direct({"/metrics": NodeError("redirect", "")}), Intervals()
    await intervals.ask(api, "/metrics", 0)
    intervals.hurry(1)
    for now in range(1, 60):
        await intervals.ask(api, "/metrics", now)
    assert len(api.requests) == 1 + 6


@pytest.mark.parametrize("delay", [1, 2, 4])
async def test_a_server_that_is_always_slower_than_a_poll_still_shows_its_hang(delay):
    api, intervals, sent, found = Direct({}, timeout=0), Intervals(), {}, {}
    for now in range(40):
        if request := sent.get(now - delay):
            number = (now - delay) // 10
            body = interval(number, **(HEALTHY if number < 3 else {"heartbeat": 28}))
            request.set_result(HttpAnswer(200, "application/json", encoded(body)))
        if evidence := await intervals.ask(api, "/metrics", now):
            found[now] = [type(each) for each in evidence]
        sent[now] = api.requests.pop() if api.requests else None
    assert [*found.values()] == [[MainLoopWorked, TelemetryHeard]] * 2 + [[TelemetryHeard]]
    assert max(found) <= 30 + 3 * delay


async def test_an_answer_that_has_waited_for_a_whole_interval_is_no_evidence():
    api, intervals = Direct({}, timeout=0), Intervals()
    await asked(intervals, interval(0, **HEALTHY), 0)
    await intervals.ask(api, "/metrics", 10)
    api.requests[0].set_result(HttpAnswer(200, "application/json", encoded(interval(1, **HEALTHY))))
    assert await intervals.ask(api, "/metrics", 20) == []


async def test_a_server_that_never_answers_soon_gets_one_request_a_minute():
    api, intervals = Direct({"/metrics": NodeError("timeout", "")}), Intervals()
    for now in range(200):
        await intervals.ask(api, "/metrics", now)
    assert len(api.requests) == len([0, 1, 2, 4, 8, 16, 32, 64, 124, 184])


async def test_an_endpoint_that_logs_an_error_each_time_gets_fewer_and_fewer_requests():
    api, intervals = (
        Direct({"/metrics": HttpAnswer(500, "text/plain", b"unsupported value: NaN")}),
        Intervals(),
    )
    for now in range(0, 3600, 10):
        await intervals.ask(api, "/metrics", now)
    assert len(api.requests) == len([0, 20, 60, 140, 300, 620, 1260, 2540])


async def test_a_new_consul_whose_first_interval_has_a_nan_shows_its_main_loop_within_30_seconds():
    intervals, found = Intervals(), []
    for now in range(31):
        answer = HttpAnswer(500, "text/plain", b"NaN") if now < 20 else interval(now // 10, **HEALTHY)
        found += await intervals.ask(Direct({"/metrics": answer}), "/metrics", now)
    assert any(isinstance(each, MainLoopWorked) for each in found)


async def test_nothing_is_requested_while_the_telemetry_shows_the_main_loop():
    api = Direct({"/metrics": interval(0, **HEALTHY)})
    assert (await Intervals().ask(api, "/metrics", 0, is_needed=False), api.requests) == ([], [])


async def test_each_interval_is_requested_once_when_its_end_is_known():
    intervals, requests, found = Intervals(), 0, 0
    for now in range(305):
        api = Direct({"/metrics": interval((now + 7) // 10, **HEALTHY)})
        found += bool(await intervals.ask(api, "/metrics", now))
        requests += len(api.requests)
    assert (found, requests) == (31, 3 + 31)
