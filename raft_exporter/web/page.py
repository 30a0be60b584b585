"""Serves the static files of the package: the status page and the OpenAPI document."""

from importlib.resources import files
from typing import Final, NamedTuple

from aiohttp import web

_TYPES: Final = {
    "html": "text/html",
    "css": "text/css",
    "js": "text/javascript",
    "svg": "image/svg+xml",
    "json": "application/json",
}
_PATHS: Final = {"index.html": "/", "openapi.json": "/api/openapi.json"}
"""The paths of files that are not below ``/page/``."""

POLICY: Final = (
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"
)
"""The Content-Security-Policy of the page: no inline code, no other hosts, no HTML made from text."""


class StaticFile(NamedTuple):
    """A file, and its media type."""

    content: bytes
    kind: str


def static_files(package: str) -> dict[str, StaticFile]:
    """Return the files in the folder ``static`` of a package, by the path of their URL."""
    return {
        _PATHS.get(item.name, f"/page/{item.name}"): StaticFile(
            item.read_bytes(), _TYPES[item.name.rpartition(".")[2]]
        )
        for item in (files(package) / "static").iterdir()
        if item.is_file()
    }


def page_routes() -> list[web.RouteDef]:
    """Return a route for each static file."""
    return [_route(path, file) for path, file in sorted(static_files("raft_exporter.web").items())]


def _route(path: str, file: StaticFile) -> web.RouteDef:
    async def send(_: web.Request) -> web.Response:
        return web.Response(
            body=file.content,
            content_type=file.kind,
            charset="utf-8",
            headers={"Content-Security-Policy": POLICY},
        )

    return web.get(path, send)
