"""The HTTP application: all routes, authentication, headers and errors."""

import gzip
import logging
from contextlib import suppress
from ipaddress import ip_address
from typing import Final
from urllib.parse import urlsplit

import msgspec
from aiohttp import web
from aiohttp.typedefs import Handler

from raft_exporter.config.urls import parse_sidecar_url
from raft_exporter.health.alerts.series import LABEL_LENGTH
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.internal_errors import INTERNAL_ERRORS
from raft_exporter.runtime.logs import event
from raft_exporter.runtime.text import one_line, shown
from raft_exporter.views.api_responses import Fault
from raft_exporter.views.text_format import CONTENT_TYPE, OPENMETRICS, OPENMETRICS_CONTENT_TYPE
from raft_exporter.web.access import Access, StrangerError, prove_answer
from raft_exporter.web.api import Handlers, Parts
from raft_exporter.web.page import page_routes
from raft_exporter.web.runbook import RUNBOOK_PATHS, members_only_page, runbook_routes, sign_in_page
from raft_exporter.web.stream import PageStream, Seconds

_log = logging.getLogger(__name__)

SERIES: Final = ("all", "small")
"""The values of the parameter ``series`` of ``/metrics``: all series, or a smaller set."""

_MAX_BODY: Final = 64 * 1024
_ERROR_HEADERS: Final = {"Allow", "Retry-After", "WWW-Authenticate"}
_HEADERS: Final = {
    "Cache-Control": "no-store",
    "Content-Security-Policy": "default-src 'none'; frame-ancestors 'none'",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
}


def _url_for_links(request: web.Request, parts: Parts) -> str:
    """Return the base URL for the links in alerts. Usually, that is the address that the scraper has used.

    An agent on this host scrapes a loopback address, which works only here. The sidecar's own public address
    then replaces it, if that is known.
    """
    requested = _requested_url(request)
    if not _is_loopback(requested):
        return requested
    public = parts.own_url()
    return public if 0 < len(public) <= LABEL_LENGTH and not _is_loopback(public) else requested


def _is_loopback(url: str) -> bool:
    with suppress(ValueError):
        host = urlsplit(url).hostname or ""
        return host == "localhost" or ip_address(host).is_loopback
    return False


def _requested_url(request: web.Request) -> str:
    """Return the base URL that a client has used, from its ``Host`` header.

    The client controls that header, so the URL appears only in the response to this request.
    """
    with suppress(ConfigError):
        url = parse_sidecar_url(f"{request.scheme}://{request.headers.get('Host', '')}")
        if len(url) <= LABEL_LENGTH:
            return url
    return f"{request.scheme}://localhost"


def make_app(parts: Parts, access: Access) -> web.Application:
    """Create the application."""

    @web.middleware
    async def authenticate(request: web.Request, handler: Handler) -> web.StreamResponse:
        return await access.answer(request, handler, RUNBOOK_PATHS)

    async def add_headers(_: web.Request, response: web.StreamResponse) -> None:
        for name, value in _HEADERS.items():
            response.headers.setdefault(name, value)
        response.headers.update(access.headers)

    async def scrape(request: web.Request) -> web.Response:
        openmetrics = OPENMETRICS in request.headers.get("Accept", "")
        names, series = set(request.query.getall("name[]", ())), request.query.get("series", "all")
        if series not in SERIES:
            raise web.HTTPBadRequest(
                reason=f"series: expected {' or '.join(SERIES)}, got {one_line(shown(series))}"
            )
        url = _url_for_links(request, parts)
        body = parts.metrics(openmetrics=openmetrics, names=names, small=series == "small", url=url).encode()
        headers = {"Content-Type": OPENMETRICS_CONTENT_TYPE if openmetrics else CONTENT_TYPE}
        if "gzip" in request.headers.get("Accept-Encoding", ""):
            body, headers["Content-Encoding"] = gzip.compress(body, compresslevel=1), "gzip"
        return web.Response(body=body, headers=headers)

    async def close_streams(_: web.Application) -> None:
        pace.stop()

    async def close_access(_: web.Application) -> None:
        access.close()

    pace = Seconds()
    stream = PageStream(parts.view, parts.events.after, pace, lambda: access.rights)
    app = web.Application(
        middlewares=[prove_answer, _errors_as_json, authenticate], client_max_size=_MAX_BODY
    )
    app.on_response_prepare.append(add_headers)
    app.on_shutdown.append(close_streams)
    app.on_cleanup.append(close_access)
    app.add_routes([*page_routes(), *runbook_routes()])
    app.add_routes(Handlers(parts, access).routes())
    app.add_routes(
        [
            web.get("/metrics", scrape),
            web.get("/api/v1/stream", stream.serve),
        ]
    )
    return app


@web.middleware
async def _errors_as_json(request: web.Request, handler: Handler) -> web.StreamResponse:
    try:
        return await handler(request)
    except web.HTTPException as error:
        if error.status < 400:
            raise
        is_browser = "text/html" in request.headers.get("Accept", "")
        if is_browser and error.headers.get("WWW-Authenticate", "").startswith("Basic"):
            response = sign_in_page(request)
        elif is_browser and isinstance(error, StrangerError):
            response = members_only_page(request, error.port)
        else:
            response = _error(error.status, error.reason)
        for name in _ERROR_HEADERS & error.headers.keys():
            response.headers[name] = error.headers[name]
        if error.keep_alive is False:
            response.force_close()
        return response
    except ConnectionError:
        raise  # the client has closed the connection
    except Exception as error:
        INTERNAL_ERRORS.total += 1
        event(_log, logging.ERROR, "request failed", path=request.path, error=repr(error))
        return _error(500, "internal error")


def _error(status: int, reason: str) -> web.Response:
    return web.Response(
        status=status, body=msgspec.json.encode(Fault(reason)), content_type="application/json"
    )
