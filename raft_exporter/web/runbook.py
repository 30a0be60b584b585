"""Serves the runbook of the alerts (docs/alerts.md), so that it is there without the internet."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Iterator
from functools import cache
from itertools import pairwise
from typing import TYPE_CHECKING, Final

from aiohttp import web

from raft_exporter.health.checks.check import RUNBOOK
from raft_exporter.runtime.packaged_files import runbook_text
from raft_exporter.web.page import POLICY

if TYPE_CHECKING:
    from markdown_it.token import Token

_PAGE: Final = """\
<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Runbook</title>
<link rel="icon" href="icon.svg" type="image/svg+xml">
<link rel="stylesheet" href="page.css">
</head>
<body>
<main class="text">
{}</main>
</body>
</html>
"""
_FOLDER: Final = RUNBOOK.rpartition("/")[0]


def runbook_route() -> web.RouteDef:
    """Return the route of the page. The first request renders it, so that the start does not wait."""
    render = cache(lambda: runbook_page(runbook_text()))

    async def runbook(_: web.Request) -> web.Response:
        page = await asyncio.to_thread(render)
        return web.Response(text=page, content_type="text/html", headers={"Content-Security-Policy": POLICY})

    return web.get("/page/runbook.html", runbook)


def runbook_page(markdown: str) -> str:
    """Return the page: headings have the same anchors as on GitHub, and other pages are linked there."""
    from markdown_it import MarkdownIt  # noqa: PLC0415 - slow to import, and rarely needed

    parser = MarkdownIt("commonmark", {"html": False}).enable("table")
    tokens = parser.parse(markdown)
    for heading, title in pairwise(tokens):
        if heading.type == "heading_open":
            heading.attrSet("id", re.sub(r"[^\w\- ]", "", title.content.lower()).replace(" ", "-"))
    for link in _links(tokens):
        target = str(link.attrGet("href"))
        if not target.startswith(("#", "http")):
            link.attrSet("href", f"{_FOLDER}/{target}")
    return _PAGE.format(parser.renderer.render(tokens, parser.options, {}))


def _links(tokens: list[Token]) -> Iterator[Token]:
    for token in tokens:
        if token.type == "link_open":
            yield token
        yield from _links(token.children or [])
