"""Serves the runbook of the alerts, and all other pages of the manual, as HTML.

So the links in notifications work without access to any other web site. The pages need no password.
"""

import asyncio
import html
import io
import posixpath
import re
import tarfile
import time
from collections.abc import Iterable, Iterator
from functools import cache
from itertools import pairwise
from typing import Final
from urllib.parse import urlsplit

from aiohttp import web
lazy from markdown_it import MarkdownIt  # slow to import, and rarely needed
lazy from markdown_it.token import Token

from raft_exporter.runtime.packaged_files import RUNBOOK_PAGE, manual_pages, manual_text
from raft_exporter.web.page import POLICY, static_files

_PAGE: Final = """\
<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>{title}</title>
<link rel="icon" href="{folder}icon.svg" type="image/svg+xml">
<link rel="stylesheet" href="{folder}page.css">
</head>
<body class="manual">
<header><nav aria-label="Links">{status_link}<a href="{folder}runbook.html">Runbook</a></nav></header>
<main class="text panel">
{body}</main>
</body>
</html>
"""
_HTML: Final = re.compile(r"^<!--.*-->$|^<picture>$(?s:.*?)^</picture>$", re.MULTILINE)
"""Matches the lines of a picture, or of an HTML comment, such as those that mark generated text in the docs.

These lines are removed before rendering. The renderer accepts no HTML, so it would show them as text.
"""
_ESCAPED_ANCHOR: Final = re.compile(r"&lt;a id=&quot;([\w-]+)&quot;&gt;&lt;/a&gt;")
"""Matches ``<a id="name"></a>`` after rendering. Such an anchor keeps the links to a removed heading working.

The renderer escapes all HTML, so the page restores this one tag.
"""
_SERVED_AS: Final = {name: name.replace(".md", ".html") for name in manual_pages()} | {
    RUNBOOK_PAGE: "runbook.html"
}
_STYLE: Final = ("page.css", "icon.svg")
_ARCHIVE: Final = "manual.tar"
_STALE_ICON: Final = "icon-unknown.svg"
"""The icon of a status page that is not up to date. The page needs it after its password has changed."""
RUNBOOK_PATHS: Final = frozenset(
    f"/page/{name}" for name in (*_SERVED_AS.values(), *_STYLE, _STALE_ICON, _ARCHIVE)
)
"""The paths of all files of the runbook. They come from the package, and contain nothing about a cluster."""

_SIGN_IN: Final = """\
<h1>Sign in to raft-exporter</h1>
<p>The user name or the password is wrong or missing. Reload this page to try again.</p>
<p>Ask the cluster's operator for a password.
<a href="{folder}security.html#tls-and-passwords">TLS and passwords</a> says where it is stored.</p>
<p>The <a href="{folder}runbook.html">runbook</a> needs no password.</p>
"""
_MEMBERS_ONLY: Final = """\
<h1>Only the cluster's hosts can open this page</h1>
<p>This sidecar has a token for its server, but no password. So other hosts get only its metrics and the
<a href="{folder}runbook.html">runbook</a>.</p>
<h2>See the status now</h2>
<p>Run <code>raft-exporter status</code> on a server. Or forward the port with one of these commands, and open
<code>http://localhost:{port}</code>:</p>
<pre><code>ssh -L {port}:localhost:{port} SERVER
kubectl port-forward POD {port}</code></pre>
<h2>Make this link work</h2>
<ul>
<li>Add <a href="{folder}security.html#tls-and-passwords">TLS and a password</a>, with
<code>raft-exporter setup --tls</code> or <code>web.config_file</code>.</li>
<li>Or let everybody who reaches the port read everything: set <code>web.listen</code> or
<code>--listen</code> to an address such as <code>0.0.0.0:{port}</code>, and restart the sidecar.</li>
</ul>
"""


def runbook_routes() -> list[web.RouteDef]:
    """Return the route of each page, and that of the archive with all of them."""
    return [*map(_route, _SERVED_AS), web.get(f"/page/{_ARCHIVE}", _send_archive)]


def sign_in_page(request: web.Request) -> web.Response:
    """Return the page that a browser shows if its user has no valid password."""
    return _refusal(request, 401, "Sign in", _SIGN_IN)


def members_only_page(request: web.Request, port: int) -> web.Response:
    """Return the page that a browser shows on a host that may not read the status page at ``port``."""
    return _refusal(request, 403, "Only for the cluster's hosts", _MEMBERS_ONLY, port=port)


def _refusal(request: web.Request, status: int, title: str, body: str, **values: int) -> web.Response:
    # The links are relative, because a proxy can serve the sidecar below a path.
    folder = "../" * (request.rel_url.raw_path.count("/") - 1) + "page/"
    page = _PAGE.format(title=title, body=body.format(folder=folder, **values), status_link="", folder=folder)
    return web.Response(
        status=status, text=page, content_type="text/html", headers={"Content-Security-Policy": POLICY}
    )


async def _send_archive(_: web.Request) -> web.Response:
    return web.Response(body=await asyncio.to_thread(manual_archive), content_type="application/x-tar")


@cache
def manual_archive() -> bytes:
    """Return all pages with their style sheet, for another web server. They link only to each other."""
    static = static_files("raft_exporter.web")
    files = {name: static[f"/page/{name}"].content for name in _STYLE}
    for name, served_as in _SERVED_AS.items():
        files[served_as] = runbook_page(manual_text(name), is_served=False).encode()
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mtime = len(content), int(time.time())
            tar.addfile(entry, io.BytesIO(content))
    return archive.getvalue()


def _route(name: str) -> web.RouteDef:
    """Return the route of one page. The first request renders it, so that the start is not delayed."""
    render = cache(lambda: runbook_page(manual_text(name)))

    async def runbook(_: web.Request) -> web.Response:
        page = await asyncio.to_thread(render)
        return web.Response(text=page, content_type="text/html", headers={"Content-Security-Policy": POLICY})

    return web.get(f"/page/{_SERVED_AS[name]}", runbook)


def runbook_page(markdown: str, *, is_served: bool = True) -> str:
    """Return a page as HTML, without its pictures. Its headings have the same anchors as on GitHub.

    Only a page that ``is_served`` by a sidecar links to the status page.
    """
    parser = MarkdownIt("commonmark", {"html": False}).enable("table")
    tokens = parser.parse(_HTML.sub("", markdown))
    headings = [
        (heading, "".join(each.content for each in text.children or ()))
        for heading, text in pairwise(tokens)
        if heading.type == "heading_open"
    ]
    for heading, text in headings:
        heading.attrSet("id", re.sub(r"[^\w\- ]", "", text.lower()).replace(" ", "-"))
    for token in tokens:
        _adapt(token)
        if token.children:
            token.children = [*_with_targets(each for each in token.children if each.type != "image")]
    title = html.escape(headings[0][1]) if headings else "Runbook"
    body = _ESCAPED_ANCHOR.sub(r'<a id="\1"></a>', parser.renderer.render(tokens, parser.options, {}))
    status_link = '<a href="../">Status page</a>' if is_served else ""
    return _PAGE.format(title=title, body=body, status_link=status_link, folder="")


def _adapt(token: Token) -> None:
    """Adapt a token of a table to the page.

    A class replaces a cell's inline style, which the Content-Security-Policy blocks. The table can get the
    focus, so that the keyboard can scroll a wide one.
    """
    if style := token.attrs.pop("style", None):
        token.attrSet("class", str(style).removeprefix("text-align:"))
    if token.type == "table_open":
        token.attrSet("tabindex", "0")


def _with_targets(tokens: Iterable[Token]) -> Iterator[Token]:
    """Yield the tokens of a paragraph, with only links that a browser can follow.

    A link to a page of the manual points at the served page. The sidecar serves no other file of the
    repository, so a link to one becomes its text, followed by the path of that file.
    """
    path = ""
    for token in tokens:
        if token.type == "link_open":
            name, mark, anchor = str(token.attrGet("href")).partition("#")
            if name in _SERVED_AS:
                token.attrSet("href", _SERVED_AS[name] + mark + anchor)
            elif name and not urlsplit(name).scheme:
                path = posixpath.normpath(f"docs/{name}")
                continue
        elif token.type == "link_close" and path:
            yield Token("text", "", 0, content=" (")
            yield Token("code_inline", "code", 0, content=path)
            yield Token("text", "", 0, content=" in the source code)")
            path = ""
            continue
        yield token
