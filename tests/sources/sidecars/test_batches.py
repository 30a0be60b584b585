"""Requests that share a report."""

import asyncio

import pytest

from raft_exporter.sources.sidecars.batches import ReportBatches


class Requests:
    """Also the clock. The body of a report is the time of its creation."""

    def __init__(self, gap):
        self.time, self.created, self.fails = 0, 0, False
        self._changed = asyncio.Event()
        self._batches = ReportBatches(self._create, lambda: gap)
        self._batches.clock = self

    def now(self):
        return self.time

    async def sleep_until(self, due):
        while self.time < due:
            await self._changed.wait()

    async def send_at(self, time):
        self.time = time
        self._changed.set()
        self._changed.clear()
        task = asyncio.create_task(self._batches.next())
        await asyncio.sleep(0)
        return task

    def _create(self):
        if self.fails:
            raise ZeroDivisionError
        self.created += 1
        return self.time


@pytest.mark.parametrize(("gap", "reports"), [(0, 101), (10, 11)])
async def test_no_report_is_older_than_its_request_or_later_than_the_gap(gap, reports):
    requests = Requests(gap)
    tasks = [await requests.send_at(time) for time in range(101)]
    tasks.pop().cancel()
    for asked_at, created_at in enumerate(await asyncio.gather(*tasks)):
        assert asked_at <= created_at <= asked_at + gap
    assert requests.created == reports


async def test_a_client_that_leaves_does_not_affect_the_others():
    requests = Requests(10)
    _, leaving, staying = [await requests.send_at(time) for time in range(3)]
    leaving.cancel()
    (await requests.send_at(10)).cancel()
    assert await staying == 10


async def test_no_request_gets_the_previous_report_after_an_error():
    requests = Requests(10)
    _, *waiting = [await requests.send_at(time) for time in range(3)]
    requests.fails = True
    for task in (*waiting, await requests.send_at(10)):
        with pytest.raises(ZeroDivisionError):
            await task
