"""The owner of background tasks."""

import ast
import asyncio
import contextlib
from unittest.mock import AsyncMock

import pytest

from raft_exporter.runtime import tasks as module
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.tasks import Tasks, start_once
from tests.package_files import PACKAGE, modules
from tests.waiting import until


@pytest.fixture(autouse=True)
def no_pause(monkeypatch):
    monkeypatch.setattr(module, "_RESTART_SECONDS", 0.0)


def logged(caplog):
    return [(vars(each)["fields"]["task"], repr(each.exc_info[1])) for each in caplog.records]


async def test_a_task_that_fails_runs_again_and_each_error_is_logged_once(caplog):
    work = AsyncMock(side_effect=[KeyError(1), KeyError(1), KeyError(2), None])
    await Tasks().start("work", work)
    assert work.await_count == 4
    assert logged(caplog) == [("work", "KeyError(1)"), ("work", "KeyError(2)")]


async def test_an_error_that_lasts_is_logged_again(monkeypatch, caplog):
    monkeypatch.setattr(module, "_QUIET_SECONDS", 0.0)
    await Tasks().start("work", AsyncMock(side_effect=[KeyError(1), KeyError(1), None]))
    assert len(logged(caplog)) == 2


async def test_a_task_that_fails_while_it_stops_does_not_run_again(caplog):
    async def work():
        try:
            await asyncio.Event().wait()
        finally:
            raise KeyError(1)

    tasks = Tasks()
    tasks.start("work", work)
    await asyncio.sleep(0)
    await asyncio.wait_for(tasks.close(), 10)
    assert logged(caplog) == [("work", "KeyError(1)")]


async def test_close_does_not_interrupt_the_clean_up_of_a_cancelled_task():
    allowed, cleaned = asyncio.Event(), []

    async def work():
        try:
            await asyncio.Event().wait()
        finally:
            cleaned.append(await allowed.wait())

    tasks = Tasks()
    task = tasks.start("work", work)
    await asyncio.sleep(0)
    tasks.cancel(task)
    await asyncio.sleep(0)
    asyncio.get_running_loop().call_soon(allowed.set)
    await tasks.close()
    assert (cleaned, tasks.cancel()) == ([True], set())


@pytest.mark.parametrize(("error", "lines"), [(KeyError(1), 1), (NodeError("timeout", "late"), 0)])
async def test_a_single_run_passes_its_error_on_and_logs_only_a_bug(error, lines, caplog):
    with pytest.raises(type(error)):
        await start_once("request", AsyncMock(side_effect=error)())
    assert len(logged(caplog)) == lines


def test_no_other_module_starts_a_task():
    starts = {"create_task", "ensure_future", "run_coroutine_threadsafe"}
    found = {
        str(path.relative_to(PACKAGE))
        for path in modules()
        for node in ast.walk(ast.parse(path.read_text()))
        if starts & {getattr(node, field, None) for field in ("attr", "id", "name")}
    }
    assert found == {"runtime/tasks.py"}


async def test_a_task_is_cancelled_even_if_its_own_timeout_has_just_expired():
    tasks, timeouts = Tasks(), []

    async def work():
        while True:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(None) as timeout:
                    timeouts.append(timeout)
                    await asyncio.Event().wait()

    task, loop = tasks.start("work", work), asyncio.get_running_loop()
    await until(lambda: timeouts)
    timeouts[0].reschedule(loop.time())
    loop.call_soon(tasks.cancel)
    await until(lambda: task.done() or len(timeouts) > 1)
    assert task.cancelled()
