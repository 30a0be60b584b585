"""A request that shows whether a server still answers."""

import asyncio
from contextlib import suppress

import pytest

from raft_exporter.cluster.evidence import RequestServed
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.patient_request import PatientRequest
from tests.sources.node_api.fake import Direct

OK = HttpAnswer(200, "application/json", b"{}")


async def poll(request, server, now, answer=None):
    """Run one poll. The server answers its latest request, or none."""
    asking = asyncio.create_task(request.get(server, now))
    await asyncio.sleep(0)
    while not server.requests or server.requests[-1].done():
        await asyncio.sleep(0)
    if isinstance(answer, HttpAnswer):
        server.requests[-1].set_result(answer)
    elif answer is not None:
        server.requests[-1].set_exception(answer)
    else:
        asking.cancel()
    with suppress(asyncio.CancelledError, NodeError):
        await asking
    return request.result(now + 0.5)


@pytest.mark.parametrize(
    ("answer", "served"),
    [
        (OK, RequestServed(served=True)),
        (HttpAnswer(500, "application/json", b"{}"), RequestServed(served=False, waiting=0.5)),
        (NodeError("timeout", ""), RequestServed(served=False, waiting=0.5)),
        (HttpAnswer(403, "application/json", b"{}"), RequestServed(served=True)),
        (HttpAnswer(429, "application/json", b"{}"), RequestServed(served=True)),
        (NodeError("redirect", ""), None),
        (NodeError("refused", ""), None),
    ],
)
async def test_an_answer_shows_whether_the_server_works(answer, served):
    assert await poll(PatientRequest("/"), Direct({}), 10, answer) == served


async def test_a_server_that_hangs_gets_one_request():
    request, server = PatientRequest("/"), Direct({})
    waiting = [await poll(request, server, now) for now in range(10, 15)]
    assert waiting == [RequestServed(served=False, waiting=0.5 + each) for each in range(5)]
    assert len(server.requests) == 1
    server.requests[0].set_result(OK)
    assert await poll(request, server, 15, OK) == RequestServed(served=True)
    assert len(server.requests) == 2


async def test_a_slow_server_does_not_seem_to_hang():
    """It needs longer than a poll for each answer."""
    request, server = PatientRequest("/"), Direct({})
    for now in range(10, 30, 2):
        first = await poll(request, server, now)
        server.requests[-1].set_result(OK)
        assert first == RequestServed(served=False, waiting=0.5)
        assert await poll(request, server, now + 1, OK) == RequestServed(served=True)


async def test_an_answer_that_is_too_late_for_its_poll_is_kept_for_the_next():
    request, server = PatientRequest("/"), Direct({})
    await poll(request, server, 10)
    assert request.late(10.5) is None
    server.requests[-1].set_result(OK)
    await poll(request, server, 11)
    assert request.late(11.5) == (OK, 1.5)
    assert request.late(11.5) is None
    server.requests[-1].set_result(OK)
    await poll(request, server, 12, OK)
    assert request.late(12.5) is None, "this poll has a newer one"


async def test_errors_in_a_row_add_up():
    request, server = PatientRequest("/"), Direct({})
    failed = [await poll(request, server, now, HttpAnswer(500, "", b"")) for now in range(3)]
    assert [each.waiting for each in failed if each is not None] == [0.5, 1.5, 2.5]


async def test_a_pause_does_not_count():
    request, server = PatientRequest("/"), Direct({})
    await poll(request, server, 10)
    assert await poll(request, server, 1000) == RequestServed(served=False, waiting=3.0)
