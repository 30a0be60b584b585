"""The HTTP server of a sidecar, with a cluster state that the test defines."""

import asyncio
import threading
import time
from collections import Counter
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from typing import Final
from unittest.mock import AsyncMock

from aiohttp import ClientSession, web
from msgspec.structs import replace

from raft_exporter import __version__
from raft_exporter.cluster.evidence import Report, Role, Server, Suffrage
from raft_exporter.cluster.links import LinkState
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.config import Config
from raft_exporter.health.advice.restart import RestartAdvice
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.verdict.failure_tolerance import Quorum
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.batches import ReportBatches
from raft_exporter.sources.sidecars.report import encode
from raft_exporter.storage.acceptances import AcceptanceService
from raft_exporter.storage.event_recorder import EventRecorder
from raft_exporter.storage.events import Entry, EntryKind, EventLog
from raft_exporter.storage.overrides import OverrideService
from raft_exporter.views import cluster_view
from raft_exporter.views.api_responses import Check, Checkup
from raft_exporter.views.api_types import (
    CheckView,
    ClusterView,
    HealthView,
    LinkView,
    MemberView,
    NodeView,
    OverrideView,
    ReporterView,
    SilenceView,
)
from raft_exporter.views.discovery import TargetGroup
from raft_exporter.web.access import Access
from raft_exporter.web.api import Parts
from raft_exporter.web.app import make_app

TOKEN: Final = "the-token"
_HOST: Final = "127.0.0.1"
_THRESHOLDS: Final = {"suspect_after": 2.0, "gone_after": 5.5, "alone_after": 15.0}


def member(peer: str, state: State = State.ONLINE, reason: Reason = Reason.FRESH) -> MemberView:
    """Return a member whose last contact fits its state."""
    silence = {State.ONLINE: 0.25, State.SUSPECT: 3.0}.get(state, 40.0)
    return MemberView(
        id=peer,
        name=peer,
        address="10.0.0.1:7000",
        suffrage=Suffrage.VOTER,
        removed=False,
        own=False,
        role=Role.FOLLOWER,
        state=state,
        judged_state=state,
        reason=reason,
        since_seconds=80.0,
        flapping=False,
        restored=False,
        override=None,
        silence_seconds=SilenceView(silence, silence, None, silence, silence),
        term=12,
        last_log_index=345678,
    )


def overridden(one: MemberView, author: str, reason: str) -> MemberView:
    """Return the member with the override "ignore"."""
    return replace(one, override=OverrideView("ignore", reason, author, 7200.0))


def offline_check(peer: str) -> CheckView:
    """Return the active health check of an offline member."""
    return CheckView(
        check="peer_offline",
        severity=Severity.WARNING,
        peer=peer,
        summary=f"{peer} is offline.",
        action="Start the node.",
        since_seconds=75.0,
        muted=False,
        runbook_url="https://example.com/alerts.md#raftpeeroffline",
        effect="Writes continue.",
        title=f"{peer} is offline.",
        text="Writes continue.",
    )


def quorum_view(states, configuration_index):
    """Return the quorum of voters in these states."""
    online, unknown, needed = states.count(State.ONLINE), states.count(State.UNKNOWN), len(states) // 2 + 1
    tolerance = None if unknown else online - needed
    quorum = Quorum(len(states), needed, online, unknown, tolerance, lost=online + unknown < needed)
    return cluster_view.quorum_view(quorum, configuration_index)


def link_to(one: MemberView) -> LinkView:
    """Return the link that fits a member's last contact."""
    silence = one.silence_seconds.any
    if silence < _THRESHOLDS["suspect_after"]:
        return LinkView(LinkState.CONNECTED, silence)
    return LinkView(LinkState.REFUSED if one.reason is Reason.REFUSED else LinkState.NO_CONNECTION, silence)


def cluster(*members: MemberView) -> ClusterView:
    """Return a cluster. The first member is the own node and the leader."""
    own, rest = replace(members[0], own=True, role=Role.LEADER), members[1:]
    links = {each.id: link_to(each) for each in members}
    return ClusterView(
        version=__version__,
        node=NodeView(
            id=own.id,
            address=own.address,
            up=True,
            role=Role.LEADER,
            term=12,
            leader=own.id,
            leader_address=own.address,
            leader_silence_seconds=0.1,
            main_loop_silence_seconds=0.1,
            isolated=False,
            last_log_index=345678,
            commit_index=345678,
            applied_index=345678,
            has_leader=True,
        ),
        quorum=quorum_view([each.state for each in members], 7),
        members=(own, *rest),
        reporters=tuple(
            ReporterView(each.id, 0.2, isolated=False, credible=True, links=links, recent=True)
            for each in members
        ),
        thresholds_seconds=_THRESHOLDS,
        health=HealthView("ok", (), leader=own.id, has_leader=True, headline="ok", effect="healthy"),
        at=time.time(),
    )


class FakeSidecar:
    """A fake sidecar with a ``view`` and an ``event_log`` that the test can change. Changes need TOKEN.

    It serves HTTP in a thread while its context is open: with the context ``tls``, and also on the Unix
    socket ``socket``, if they are given. Asynchronous tests use :meth:`client`.
    """

    def __init__(self, view: ClusterView | None = None, wall=time.time, *, tls=None, socket=None) -> None:
        self.view = view or cluster(*map(member, ("n1", "n2", "a/b", "50% ü")))
        self.event_log = EventLog(5000)
        self.views = 0
        """How often the view was read."""
        self.refused: Counter[str] = Counter()
        """The rejected requests by reason."""
        self.access = Access(lambda reason: self.refused.update([reason]))
        self.access.take(Secret(TOKEN), None)
        self.groups: Sequence[TargetGroup] | None = None
        self.config = Config()
        self.report: Report | None = Report("n1", ())
        self.stored = False
        self.writes, self.measured_writes, self.mutes = [], [], []
        self.reload = AsyncMock(return_value=())
        self.port = 0
        self._wall, self._tls, self._socket = wall, tls, socket
        self._state = ClusterState(Thresholds.of(1.0), (), 0.0)
        self._state.node.id = "n1"
        self.overrides = OverrideService(
            self._state, EventRecorder(EventLog(1), wall, lambda _: None), wall, wall
        )
        self.acceptances = AcceptanceService(
            self._state, EventRecorder(self.event_log, wall, lambda _: None), wall, lambda: 0.0
        )

    def app(self, access: Access | None = None, **changed) -> web.Application:
        """Return the application. ``changed`` replaces some of its parts."""
        parts = Parts(
            metrics=lambda **_: "",
            view=self._current_view,
            ready=lambda: True,
            events=self.event_log,
            overrides=self.overrides,
            acceptances=self.acceptances,
            save=AsyncMock(side_effect=lambda: self.stored),
            report=lambda _is_whole: ReportBatches(lambda: self.report and encode(self.report), float).next(),
            evidence=self.evidence,
            checkup=self.checkup,
            restart_advice=self.restart_advice,
            configuration=lambda: self.config,
            targets=lambda: self.groups,
            test_alert=lambda _: None,
            reload=self.reload,
            wall=self._wall,
            writes=lambda: self.writes,
            measured_writes=lambda: self.measured_writes,
            mutes=lambda: self.mutes,
        )
        return make_app(replace(parts, **changed), access or self.access)

    @property
    def url(self) -> str:
        """The base URL."""
        return f"{'https' if self._tls else 'http'}://{_HOST}:{self.port}"

    @property
    def connections(self) -> int:
        """The number of open connections."""
        return len(self._runner.server.connections)

    def routes(self) -> set[tuple[str, str]]:
        """Return the method and the path of each route."""
        return {(route.method, route.resource.canonical) for route in self.app().router.routes()}

    @asynccontextmanager
    async def client(self, **options) -> AsyncIterator[ClientSession]:
        """Serve in the running event loop. Yield a session with the base URL and these options."""

        async def close_at_the_end(request, send):
            return await stack.enter_async_context(await send(request))

        await self._serve()
        async with AsyncExitStack() as stack:
            stack.push_async_callback(self._runner.cleanup)
            yield await stack.enter_async_context(
                ClientSession(self.url, middlewares=[close_at_the_end], **options)
            )

    def __enter__(self) -> FakeSidecar:
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever)
        self._thread.start()
        asyncio.run_coroutine_threadsafe(self._serve(), self._loop).result()
        return self

    def __exit__(self, *_: object) -> None:
        asyncio.run_coroutine_threadsafe(self._stop(), self._loop).result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    @contextmanager
    def restarted(self) -> Iterator[None]:
        """Stop the server, and start it again at the end."""
        self.__exit__()
        try:
            yield
        finally:
            self.__enter__()

    def note(self, kind: EntryKind, peer: str | None = None, after: State | None = None) -> None:
        """Add an event in the event loop."""
        entry = Entry(0, time.time(), kind, peer=peer, after=after)
        self._loop.call_soon_threadsafe(self.event_log.add, entry)

    def evidence(self) -> bytes:
        return b"evidence"

    def checkup(self) -> Checkup:
        return Checkup((Check("store", None, "nothing outlives a restart", "--store PATH"),))

    def restart_advice(self, peer: str) -> RestartAdvice:
        """Allow every restart."""
        return RestartAdvice(id=peer, name=peer, safe=True, reasons=(), leader=False, away_seconds=60.0)

    def _current_view(self) -> ClusterView:
        """Return the view, and let the overrides know its members."""
        servers = [Server(each.id, each.address) for each in self.view.members]
        self._state.adopt(self._state.thresholds, servers, 0.0)
        self.views += 1
        return self.view

    async def _stop(self) -> None:
        """Also end the connections that are not yet with aiohttp: they would outlive the event loop."""
        for _ in range(10):  # asyncio leaks a connection that it accepts while its server closes
            await asyncio.sleep(0)
        for connection in self._runner.server.connections if self._tls else ():
            if connection.transport:  # an orderly end would wait for a client that may still be open
                connection.transport.abort()
        await self._runner.cleanup()
        handshakes = asyncio.all_tasks() - {asyncio.current_task()}
        for task in handshakes:
            task.cancel()
        await asyncio.gather(*handshakes, return_exceptions=True)

    async def _serve(self) -> None:
        self._runner = web.AppRunner(self.app(), shutdown_timeout=1.0)
        await self._runner.setup()
        await web.TCPSite(self._runner, _HOST, self.port, ssl_context=self._tls, reuse_address=True).start()
        self.port = self._runner.addresses[0][1]
        if self._socket is not None:
            await web.UnixSite(self._runner, self._socket).start()
