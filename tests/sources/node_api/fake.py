"""A fake HTTP API of a node, and the polls of an adapter that asks it."""

import asyncio
import json
from contextlib import asynccontextmanager, contextmanager, nullcontext
from math import inf
from unittest.mock import patch

import aiohttp
import pytest
from aiohttp import web

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, NodeStatus
from raft_exporter.config.schema import ApiConfig, NodeConfig, TlsConfig
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.client import REASONS, Api
from raft_exporter.sources.node_api.described import JsonAdapter
from raft_exporter.sources.node_api.throttle import PATIENT

PATIENCE = 3600.0
"""Seconds: the timeout of a request that gets an answer. It never expires, however busy the machine is."""
HASTE = 0.05
"""Seconds: the timeout of a request that gets no answer."""


def encoded(body):
    """Return bytes unchanged, and anything else as JSON."""
    return body if isinstance(body, bytes) else json.dumps(body).encode()


def returns(body, status=200, kind="application/json", headers=None):
    data = encoded(body)

    async def answer(_):
        return web.Response(body=data, status=status, headers={"Content-Type": kind} | (headers or {}))

    return answer


def denied(words=b"Permission denied"):
    return returns(words, 403, "text/plain; charset=utf-8")


async def hangs(_):
    await asyncio.Event().wait()


class Node:
    """A fake node: its answers by path (404 for other paths), and the requests that it got."""

    def __init__(self, answers):
        self.answers = dict(answers)
        self.requested = []
        self.headers = []

    def paths(self):
        """Return the paths that were requested since the last call."""
        requested, self.requested = self.requested, []
        return requested

    async def answer(self, request):
        self.requested.append(request.path)
        self.headers.append(request.headers)
        respond = self.answers.get(request.path, returns(b"404 page not found", 404, "text/plain"))
        return await respond(request)


@asynccontextmanager
async def served(node, *, socket=None, tls=None):
    """Serve a node on loopback or on a Unix socket. Yield its URL."""
    app = web.Application()
    app.router.add_route("*", "/{path:.*}", node.answer)
    runner = web.AppRunner(app, shutdown_timeout=0.0, handler_cancellation=True)
    await runner.setup()
    try:
        if socket is None:
            await web.TCPSite(runner, "127.0.0.1", 0, ssl_context=tls).start()
            yield f"{'https' if tls else 'http'}://127.0.0.1:{runner.addresses[0][1]}"
        else:
            await web.UnixSite(runner, str(socket)).start()
            yield f"unix://{socket}"
    finally:
        await runner.cleanup()


@contextmanager
def idle_clock(longest_wait=inf):
    """Advance the clock of the event loop only while it waits. A busy machine then causes no timeout.

    If nothing happens for ``longest_wait`` seconds, the clock jumps to the next timer.
    """
    loop = asyncio.get_running_loop()
    now, select = loop.time(), loop._selector.select

    def wait(timeout):
        nonlocal now
        events = select(timeout and min(timeout, longest_wait))
        now += 0 if events else timeout or 0
        return events

    with patch.object(loop, "time", lambda: now), patch.object(loop._selector, "select", wait):
        yield


@asynccontextmanager
async def client(url, headers=None, within=PATIENCE, context=None):
    """Yield a client for the API at a URL."""
    with nullcontext() if within == PATIENCE else idle_clock():
        async with aiohttp.ClientSession() as session:
            yield Api(session, url, within, headers=headers or {}, tls=TlsConfig(), context=context)
            await stop_patient_requests()


async def stop_patient_requests():
    """Stop the requests that still wait for an answer."""
    if requests := {each for each in asyncio.all_tasks() if each.get_name() == PATIENT}:
        for request in requests:
            request.cancel()
        await asyncio.wait(requests)


class Direct(Api):
    """Answers at once and without a network, by path: with a body, an Answer or an error.

    No timeout expires before an answer, however busy the machine is. Requests for other paths hang, until the
    test completes their future in ``requests``.
    """

    def __init__(self, answers, timeout=PATIENCE):
        self._url = "http://127.0.0.1"
        self._headers = {}
        self.is_socket = False
        self.timeout = timeout
        self.requests = []
        self._answers = answers

    async def get(self, path):
        self.requests.append(asyncio.get_running_loop().create_future())
        path = path.partition("?")[0]
        if path not in self._answers:
            return await self.requests[-1]
        answer = self._answers[path]
        if isinstance(answer, NodeError | TimeoutError):
            raise answer
        return (
            answer if isinstance(answer, HttpAnswer) else HttpAnswer(200, "application/json", encoded(answer))
        )


class Poll:
    """The evidence and the hints of one poll. ``identity`` and ``members`` are None if they are missing."""

    def __init__(self, evidence, hints):
        self.evidence = list(evidence)
        self.hints = dict(hints)
        (self.identity,) = self.of(NodeIdentity) or [None]
        (self.members,) = self.of(Configuration) or [None]
        (self.status,) = self.of(NodeStatus)
        assert self.evidence[-1] is self.status

    def of(self, kind):
        return [each for each in self.evidence if isinstance(each, kind)]


async def ask(adapter, api):
    return Poll(await adapter.ask(api), adapter.hints)


@asynccontextmanager
async def asking(node, adapter, *, token=None, within=PATIENCE, path=""):
    """Serve a node. Yield a function that runs a number of polls of the adapter, and returns the last one."""
    headers = adapter.headers(None if token is None else Secret(token))
    async with served(node) as url, client(url + path, headers, within) as api:

        async def polls(count=1):
            return [await ask(adapter, api) for _ in range(count)][-1]

        yield polls


async def ask_once(node, adapter, **options):
    """Serve a node for one poll."""
    async with asking(node, adapter, **options) as polls:
        return await polls()


async def failure(request, reason, words=""):
    """Check that a request fails for this reason, with one line that contains ``words``. Return the error."""
    with pytest.raises(NodeError) as raised:
        await request
    assert raised.value.reason == reason
    assert reason in REASONS
    assert words in str(raised.value)
    assert "\n" not in str(raised.value)
    return raised.value


def json_adapter(fields):
    """Return the adapter for a service with these fields."""
    return JsonAdapter(NodeConfig(api=ApiConfig(fields=fields)))
