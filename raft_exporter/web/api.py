"""The routes of the HTTP API (docs/api.md)."""

import asyncio
import re
import time
from collections.abc import Awaitable, Callable, Sequence
from pathlib import Path
from typing import Annotated, Final

import msgspec
from aiohttp import web
from msgspec import Meta, Struct

from raft_exporter.cluster.history import ANNOUNCED_FOR
from raft_exporter.cluster.override import DEFAULT_SECONDS, FORCED, MAX_SECONDS, MAX_TEXT, Override
from raft_exporter.config import Config
from raft_exporter.health.advice.restart import RestartAdvice
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.runtime.errors import NodeError, RaftExporterError, StoreError
from raft_exporter.runtime.text import is_text, one_line, shown
from raft_exporter.sources.sidecars import introductions
from raft_exporter.sources.sidecars.report import WHOLE_LOG
from raft_exporter.sources.sidecars.without_report import UNKNOWN_NODE, UnnamedNode
from raft_exporter.storage import database
from raft_exporter.storage.acceptances import AcceptanceService
from raft_exporter.storage.events import Entry, EventLog
from raft_exporter.storage.evidence_log import Accepted, Decision, Overridden
from raft_exporter.storage.overrides import OverrideService
from raft_exporter.views.api_responses import (
    MAX_EVENTS,
    AcceptanceState,
    ActiveOverride,
    ActiveOverrides,
    Checkup,
    Events,
    LossAccepted,
    OverrideCleared,
    OverrideSet,
    Uptime,
    WritePeriods,
    named_events,
)
from raft_exporter.views.api_types import ClusterView
from raft_exporter.views.discovery import TargetGroup, with_own_address
from raft_exporter.views.member_lookup import find_members, why_not_one, with_addresses
from raft_exporter.views.wording import names
from raft_exporter.web.access import REPORT, Access, came_through_socket, signature_of

DEFAULT_EVENTS: Final = 100

_QUERY: Final = re.compile(r"(https?://[^?]*)\?.*", re.IGNORECASE | re.DOTALL)
"""A URL with a query, which can contain a password."""

_BODY_SECONDS: Final = 5.0
"""Seconds until the body of a request must be received."""


class Parts(Struct, frozen=True, kw_only=True):
    """The parts of the sidecar that the HTTP server uses."""

    metrics: Callable[..., str]
    view: Callable[[], ClusterView]
    ready: Callable[[], bool]
    events: EventLog
    overrides: OverrideService
    acceptances: AcceptanceService
    save: Callable[[], Awaitable[bool]]
    report: Callable[[bool], Awaitable[bytes | None]]
    evidence: Callable[[], bytes]
    checkup: Callable[[], Checkup]
    restart_advice: Callable[[str], RestartAdvice]
    configuration: Callable[[], Config]
    targets: Callable[[], Sequence[TargetGroup] | None]
    test_alert: Callable[[bool], None]
    reload: Callable[[], Awaitable[Sequence[str]]]
    wall: Callable[[], float]
    store_error: Callable[[], str] = str
    decided: Callable[[Decision], None] = lambda _: None
    """Is called with each override that a person sets or clears, and each loss that a person accepts."""
    unnamed_node: Callable[[], UnnamedNode] = lambda: UNKNOWN_NODE
    """Returns the answer that other sidecars get in place of a report while this node's id is unknown."""
    introduce: Callable[[str, bool], object] = lambda _header, _is_proved: None
    """Is called with a header of another sidecar's request for a report, and whether it has a valid HMAC.

    The header names the member that the other sidecar expects at this address. If the node does not report
    its own id, this sidecar learns from the header which member its node is.
    """
    writes: Callable[[], Sequence[WritePeriod]] = tuple
    measured_writes: Callable[[], Sequence[WritePeriod]] = tuple
    mutes: Callable[[], Sequence[Override]] = tuple
    """Returns the overrides that only other sidecars have."""
    own_url: Callable[[], str] = str
    token_renewal: Callable[[], Callable[[], Awaitable[None]] | None] = lambda: None
    """Returns the function that renews the sidecar's token for its server. None if the system has none."""


LAST_NUMBER: Final = 2**63 - 1
"""The highest possible number of an event."""


class WantedOverride(Struct, forbid_unknown_fields=True):
    """The body of a request that sets an override, which mutes a member or forces its shown state."""

    state: str
    reason: str
    author: str
    for_seconds: Annotated[float, Meta(gt=0, le=MAX_SECONDS)] = DEFAULT_SECONDS
    until_online: bool = False


class WantedAcceptance(Struct, forbid_unknown_fields=True):
    """The body of a request that accepts the open loss of data, or announces one.

    With ``volume``, it instead accepts that this host's data directory has left its volume.
    """

    author: str
    reason: str = ""
    announce: bool = False
    volume: bool = False


class Handlers:
    """The request handlers. ``access`` authorizes changes."""

    def __init__(self, parts: Parts, access: Access) -> None:
        self._parts = parts
        self._access = access
        self._reading = asyncio.Lock()
        self._started_at = time.monotonic()

    def routes(self) -> list[web.RouteDef]:
        """Return all routes of the API."""
        return [
            web.get("/-/healthy", self._healthy),
            web.get("/-/ready", self._is_ready),
            web.post("/-/reload", self._reload),
            web.get("/sd", self._discovery),
            web.get(REPORT, self._report),
            web.get("/api/v1/cluster", self._cluster),
            web.get("/api/v1/health", self._health),
            web.get("/api/v1/events", self._events),
            web.get("/api/v1/writes", self._writes),
            web.get("/api/v1/evidence", self._evidence),
            web.get("/api/v1/checkup", self._checkup),
            web.get("/api/v1/uptime", self._uptime),
            web.get("/api/v1/safe-to-restart", self._safe_to_restart),
            web.get("/api/v1/safe-to-restart/{peer:[^/]*}", self._safe_to_restart),
            web.post("/api/v1/renew-token", self._renew_token),
            web.get("/api/v1/configuration", self._configuration),
            web.post("/api/v1/test-alert", self._test_alert),
            web.delete("/api/v1/test-alert", self._test_alert),
            web.get("/api/v1/overrides", self._overrides),
            web.put("/api/v1/overrides/{peer:[^/]+}", self._set_override),
            web.delete("/api/v1/overrides/{peer:[^/]+}", self._clear_override),
            web.get("/api/v1/accept-loss", self._acceptance),
            web.post("/api/v1/accept-loss", self._accept_loss),
        ]

    async def _healthy(self, _: web.Request) -> web.Response:
        return web.Response(text="ok\n")

    async def _is_ready(self, _: web.Request) -> web.Response:
        if not self._parts.ready():
            raise web.HTTPServiceUnavailable(reason="waiting for the first evidence")
        return web.Response(text="ok\n")

    async def _reload(self, request: web.Request) -> web.Response:
        self._access.check_change(request)
        try:
            keys = ", ".join(await self._parts.reload())
        except RaftExporterError as error:
            raise web.HTTPUnprocessableEntity(reason=one_line(str(error))) from error
        return web.Response(text=f"ok, restart needed for: {keys}\n" if keys else "ok\n")

    async def _discovery(self, request: web.Request) -> web.Response:
        groups = self._parts.targets()
        if groups is None:
            raise web.HTTPServiceUnavailable(reason="the members or their sidecars are not known yet")
        # The ``Host`` header of a request through the Unix socket is not an address of this sidecar.
        if not came_through_socket(request):
            own, config = self._parts.view().node.id, self._parts.configuration()
            groups = with_own_address(groups, own, config, f"{request.scheme}://{request.host}")
        return _json(groups)

    async def _report(self, request: web.Request) -> web.Response:
        body = await self._parts.report(WHOLE_LOG in request.query)
        if body is None:
            member, signed = request.headers.get(introductions.HEADER, ""), signature_of(request)
            proofs = request.headers.get(introductions.PROOF_HEADER, "")
            self._parts.introduce(member, signed is not None and signed.proves_introduction(member, proofs))
            body = msgspec.json.encode(self._parts.unnamed_node())
            return web.Response(status=503, body=body, content_type="application/json")
        return web.Response(body=body, content_type="application/json")

    async def _cluster(self, _: web.Request) -> web.Response:
        return _json(self._parts.view())

    async def _health(self, _: web.Request) -> web.Response:
        return _json(self._parts.view().health)

    async def _events(self, request: web.Request) -> web.Response:
        after = _number(request, "after", 0, 0, LAST_NUMBER)
        limit = _number(request, "limit", DEFAULT_EVENTS, 1, MAX_EVENTS)
        peer = request.query.get("peer")
        if peer is not None:
            peer = self._find(peer) or self._former_member(peer)
        log, before = self._parts.events, _number(request, "before", LAST_NUMBER, 0, LAST_NUMBER)
        entries, latest = log.after(after, limit, peer, before), log.after(0, 1, None)
        if "before" in request.query and len(entries) < limit:
            entries[:0] = await self._stored_events(
                after, min(before, log.first_id), limit - len(entries), peer
            )
        events = named_events(entries, self._parts.view())
        return _json(Events(events, latest[-1].id if latest else 0))

    async def _stored_events(self, after: int, before: int, limit: int, peer: str | None) -> list[Entry]:
        """Return the older events that are only in the database, and not in memory any more."""
        path = self._parts.configuration().store.path
        if path is None or before <= after + 1:
            return []
        try:
            # One read at a time, so that a hung disk blocks only one thread.
            async with self._reading:
                return await asyncio.to_thread(database.events, Path(path), after, before, limit, peer)
        except StoreError as error:
            raise web.HTTPServiceUnavailable(reason=one_line(str(error))) from error

    async def _writes(self, _: web.Request) -> web.Response:
        return _json(WritePeriods(tuple(self._parts.writes()), tuple(self._parts.measured_writes())))

    async def _evidence(self, _: web.Request) -> web.Response:
        return web.Response(body=self._parts.evidence(), content_type="application/gzip")

    async def _checkup(self, _: web.Request) -> web.Response:
        return _json(self._parts.checkup())

    async def _uptime(self, _: web.Request) -> web.Response:
        return _json(Uptime(time.monotonic() - self._started_at))

    async def _safe_to_restart(self, request: web.Request) -> web.Response:
        name = request.match_info.get("peer")
        peer = self._member(name) if name else self._own_member()
        fails = _number(request, "fail", 0, 0, 1)
        advice = self._parts.restart_advice(peer)
        response = _json(advice)
        if fails and not advice.safe:
            response.set_status(web.HTTPConflict.status_code)
        return response

    async def _renew_token(self, request: web.Request) -> web.Response:
        self._access.check_change(request)
        if (renew := self._parts.token_renewal()) is None:
            raise web.HTTPConflict(reason="only the sidecars of Vault and OpenBao renew their token")
        try:
            await renew()
        except NodeError as error:
            raise web.HTTPServiceUnavailable(reason=one_line(str(error))) from error
        return web.Response(text="ok\n")

    async def _configuration(self, _: web.Request) -> web.Response:
        config = msgspec.to_builtins(self._parts.configuration())
        return web.Response(
            body=msgspec.json.encode(_without_queries(config)), content_type="application/json"
        )

    async def _test_alert(self, request: web.Request) -> web.Response:
        self._access.check_change(request)
        self._parts.test_alert(request.method == "POST")
        return web.Response(text="ok\n")

    async def _overrides(self, _: web.Request) -> web.Response:
        now = self._parts.wall()
        own = tuple(ActiveOverride.of(override, now) for override in self._parts.overrides.active())
        return _json(
            ActiveOverrides(own, tuple(ActiveOverride.of(mute, now) for mute in self._parts.mutes()))
        )

    async def _set_override(self, request: web.Request) -> web.Response:
        self._access.check_change(request)
        wanted = await _wanted(request)
        peer = self._member(request.match_info["peer"])
        override = self._parts.overrides.set(
            peer,
            wanted.state,
            wanted.for_seconds,
            wanted.author,
            wanted.reason,
            until_online=wanted.until_online,
        )
        self._parts.decided(Overridden(override))
        stored, error = await self._save()
        return _json(OverrideSet(ActiveOverride.of(override, self._parts.wall()), stored, error))

    async def _clear_override(self, request: web.Request) -> web.Response:
        self._access.check_change(request)
        author = _text("author", request.query.get("author", ""))
        reason = request.query.get("reason", "")
        if reason:
            reason = _text("reason", reason)
        # Try the name as the id of an override first, because a voter that has left can still have one.
        name = request.match_info["peer"]
        peer = (
            name if any(each.peer == name for each in self._parts.overrides.active()) else self._member(name)
        )
        if (cleared := self._parts.overrides.clear(peer, author, reason)) is None:
            raise web.HTTPNotFound(reason=self._no_override(peer))
        self._parts.decided(Overridden(cleared))
        return _json(OverrideCleared(peer, *await self._save()))

    async def _acceptance(self, _: web.Request) -> web.Response:
        return _json(AcceptanceState(tuple(self._parts.acceptances.lacking())))

    async def _accept_loss(self, request: web.Request) -> web.Response:
        self._access.check_change(request)
        wanted = await _body(request, WantedAcceptance, "author, reason, and announce or volume")
        author, reason = _text("author", wanted.author), wanted.reason and _text("reason", wanted.reason)
        if wanted.volume:
            return await self._accept_missing_volume(author, reason, announce=wanted.announce)
        is_known = wanted.announce or any(
            each.check == DATA_LOST.name for each in self._parts.view().health.checks
        )
        if not (is_known or self._parts.acceptances.may_miss_a_loss()):
            raise web.HTTPConflict(
                reason="this sidecar knows of no loss of data; before planned work, announce it "
                "(--announce). For a missing volume, use --volume"
            )
        self._parts.acceptances.accept(author, reason, announces=wanted.announce)
        self._parts.decided(Accepted(author, reason, wanted.announce))
        until = self._parts.wall() + ANNOUNCED_FOR if wanted.announce else None
        lacking = tuple(self._parts.acceptances.lacking())
        return _json(LossAccepted(until, lacking, *await self._save(), found=is_known))

    async def _accept_missing_volume(self, author: str, reason: str, *, announce: bool) -> web.Response:
        if announce:
            raise web.HTTPBadRequest(reason="expected either announce or volume, got both")
        if not self._parts.acceptances.accept_missing_volume(author, reason):
            raise web.HTTPConflict(
                reason="no data volume is missing here; run this on the host that the ticket names"
            )
        return _json(LossAccepted(None, (), *await self._save()))

    def _no_override(self, peer: str) -> str:
        holders = {mute.node for mute in self._parts.mutes() if mute.peer == peer}
        if not holders:
            return f"{shown(names(self._parts.view()).get(peer, peer))} has no maintenance or override"
        hosts = with_addresses([member for member in self._parts.view().members if member.id in holders])
        return (
            f"only the sidecar of {hosts or 'a former member'} has this maintenance or override: end it "
            "there, or wait until it expires. If all sidecars have the same web.token_file, each can end it"
        )

    async def _save(self) -> tuple[bool, str]:
        """Write a change to the database. Return whether that succeeded, and an error text if it failed.

        If no database is configured, the result is False with an empty text.
        """
        stored, path = await self._parts.save(), self._parts.configuration().store.path
        if stored or path is None:
            return stored, ""
        return False, self._parts.store_error() or f"{path}: the write has not succeeded yet"

    def _own_member(self) -> str:
        """Return the id of the node next to this sidecar."""
        view = self._parts.view()
        own = next((each.id for each in view.members if each.own), None)
        if own is None:
            causes = [f"{each.summary} {each.action}" for each in view.health.checks]
            expected = "expected a member of the cluster next to this sidecar, found none."
            if causes:  # their advice can depend on the very answer that is missing here
                causes.append("For an answer, run this command on another server, with the name of this one.")
            raise web.HTTPNotFound(reason=one_line(" ".join([expected, *causes])))
        return own

    def _member(self, name: str) -> str:
        """Return the id of the member with this name."""
        peer = self._find(name)
        if peer is None:
            raise web.HTTPNotFound(reason=why_not_one(self._parts.view().members, name))
        return peer

    def _former_member(self, name: str) -> str:
        """Return the id of the last member that had this name in an event.

        If there is none, return ``name`` itself, because it can be the id of a former member.
        """
        entries = reversed(self._parts.events.after(0, LAST_NUMBER))
        return next((entry.peer for entry in entries if entry.peer and entry.name == name), name)

    def _find(self, name: str) -> str | None:
        """Return the id of the only member that the name fits, or None if it fits none."""
        found = find_members(self._parts.view().members, name)
        if len(found) > 1:
            raise web.HTTPBadRequest(reason=why_not_one(found, name))
        return found[0].id if found else None


def _without_queries(value: object) -> object:
    """Return a part of the configuration without the query of any URL."""
    if isinstance(value, dict):
        return {key: _without_queries(each) for key, each in value.items()}
    if isinstance(value, list | tuple):
        return [_without_queries(each) for each in value]
    return _QUERY.sub(r"\1?hidden", value) if isinstance(value, str) else value


def _json(answer: Struct | Sequence[Struct]) -> web.Response:
    return web.Response(body=msgspec.json.encode(answer), content_type="application/json")


def _number(request: web.Request, name: str, default: int, least: int, most: int) -> int:
    text = request.query.get(name)
    if text is None:
        return default
    if not (text.isascii() and text.isdigit() and len(text) <= 19 and least <= int(text) <= most):
        raise web.HTTPBadRequest(
            reason=f"{name}: expected a whole number from {least} to {most}, got {shown(text)}"
        )
    return int(text)


async def _body[Body: (WantedOverride, WantedAcceptance)](
    request: web.Request, kind: type[Body], keys: str
) -> Body:
    """Return the JSON body of a request. ``keys`` lists its keys, for an error message."""
    if request.content_type != "application/json":
        raise web.HTTPUnsupportedMediaType(reason="expected the content type application/json")
    try:
        async with asyncio.timeout(_BODY_SECONDS):
            body = await request.read()
    except web.RequestPayloadError as error:
        raise web.HTTPBadRequest(reason="the body is incomplete or not encoded as declared") from error
    except TimeoutError as error:
        raise web.HTTPRequestTimeout(reason=f"expected the body within {_BODY_SECONDS:g} s") from error
    try:
        return msgspec.json.decode(body, type=kind)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise web.HTTPBadRequest(reason=f"expected an object with {keys}: {one_line(str(error))}") from error


async def _wanted(request: web.Request) -> WantedOverride:
    wanted = await _body(request, WantedOverride, "state, reason, author and for_seconds")
    if wanted.state not in FORCED:
        raise web.HTTPBadRequest(
            reason=f"state: expected one of {', '.join(FORCED)}, got {shown(wanted.state)}"
        )
    wanted.author, wanted.reason = _text("author", wanted.author), _text("reason", wanted.reason)
    return wanted


def _text(name: str, text: str) -> str:
    if not is_text(text, MAX_TEXT) or not text.strip():
        raise web.HTTPBadRequest(
            reason=f"{name}: expected 1 to {MAX_TEXT} characters without control characters, "
            f"got {one_line(shown(text))}"
        )
    return text.strip()
