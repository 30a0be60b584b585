"""Serves the manual as HTML: the runbook of the alerts, all other chapters, and their index.

So the links in notifications work without access to any other web site. The pages need no password.
"""

import asyncio
import html
import io
import posixpath
import re
import tarfile
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache, partial
from itertools import pairwise
from typing import Final, NamedTuple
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
<header><nav aria-label="Links">
<a href="{folder}index.html">Manual</a> <a href="{folder}runbook.html">Runbook</a>{links}
</nav></header>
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
_INDEX: Final = "index.html"
_ORDER: Final = (
    *("getting-started", "concepts", "incident", "installation", "kubernetes", "systems", "alerts"),
    *("alerting", "availability", "operations", "recovery", "troubleshooting", "fleet", "dashboards"),
    *("security", "configuration", "cli", "metrics", "api", "glossary"),
)
"""The chapters in the order of the index."""
_STYLE: Final = ("page.css", "icon.svg")
_ARCHIVE: Final = "manual.tar"
_STALE_ICON: Final = "icon-unknown.svg"
"""The icon of a status page that is not up to date. It is needed after the password has changed."""
RUNBOOK_PATHS: Final = frozenset(
    f"/page/{name}" for name in ("", _INDEX, *_SERVED_AS.values(), *_STYLE, _STALE_ICON, _ARCHIVE)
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
<h1>Only the cluster's hosts can open the status page</h1>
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


class _Heading(NamedTuple):
    tag: str
    anchor: str
    text: str

    def link(self, page: str = "") -> str:
        return f'<a href="{page}#{self.anchor}">{html.escape(self.text)}</a>'


def runbook_routes() -> list[web.RouteDef]:
    """Return the routes of the index, of each chapter, and of the archive with all of them."""
    index = cache(index_page)
    return [
        _route("", index),
        _route(_INDEX, index),
        *(_route(served_as, cache(partial(_chapter, name))) for name, served_as in _SERVED_AS.items()),
        web.get(f"/page/{_ARCHIVE}", _send_archive),
    ]


def sign_in_page(request: web.Request) -> web.Response:
    """Return the page that a browser shows if its user has no valid password."""
    return _refusal(request, 401, "Sign in", _SIGN_IN)


def members_only_page(request: web.Request, port: int) -> web.Response:
    """Return the page that a browser shows on a host that may not read the status page at ``port``."""
    return _refusal(request, 403, "Only for the cluster's hosts", _MEMBERS_ONLY, port=port)


def _refusal(request: web.Request, status: int, title: str, body: str, **values: int) -> web.Response:
    # The links are relative, because a proxy can serve the sidecar below a path.
    folder = "../" * (request.rel_url.raw_path.count("/") - 1) + "page/"
    page = _PAGE.format(title=title, body=body.format(folder=folder, **values), links="", folder=folder)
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
    files[_INDEX] = index_page(is_served=False).encode()
    for name, served_as in _SERVED_AS.items():
        files[served_as] = _chapter(name, is_served=False).encode()
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mtime = len(content), int(time.time())
            tar.addfile(entry, io.BytesIO(content))
    return archive.getvalue()


def _route(served_as: str, render: Callable[[], str]) -> web.RouteDef:
    """Return the route of one page. The first request renders it, so that the start is not delayed."""

    async def send(_: web.Request) -> web.Response:
        page = await asyncio.to_thread(render)
        return web.Response(text=page, content_type="text/html", headers={"Content-Security-Policy": POLICY})

    return web.get(f"/page/{served_as}", send)


def _chapter(name: str, *, is_served: bool = True) -> str:
    return runbook_page(manual_text(name), is_served=is_served)


def index_page(*, is_served: bool = True) -> str:
    """Return the index of the manual: each chapter, with a link to each of its sections."""
    body = "<h1>Manual</h1>\n"
    for name in (f"{each}.md" for each in _ORDER):
        page = _SERVED_AS[name]
        title, *headings = _anchor_headings(_parser().parse(manual_text(name)))
        links = "".join(f"<li>{each.link(page)}</li>\n" for each in headings if each.tag == "h2")
        body += (
            f'<h2><a href="{page}">{html.escape(title.text)}</a></h2>\n<ul class="sections">\n{links}</ul>\n'
        )
    return _page("Manual", body, is_served=is_served)


def runbook_page(markdown: str, *, is_served: bool = True) -> str:
    """Return a chapter as HTML, without its pictures, and with a table of contents before its first section.

    Only a page that ``is_served`` by a sidecar links to the status page.
    """
    parser = _parser()
    tokens = parser.parse(_HTML.sub("", markdown))
    headings = _anchor_headings(tokens)
    for token in tokens:
        _adapt(token)
        if token.children:
            token.children = [*_with_targets(each for each in token.children if each.type != "image")]
    title = html.escape(headings[0].text) if headings else "Runbook"
    body = _ESCAPED_ANCHOR.sub(r'<a id="\1"></a>', parser.renderer.render(tokens, parser.options, {}))
    introduction, first_section, rest = body.partition("<h2 ")
    if not first_section:
        return _page(title, body, is_served=is_served)
    body = introduction + _contents(headings) + first_section + rest
    return _page(title, body, ' <a href="#table-of-contents">Contents</a>', is_served=is_served)


def _page(title: str, body: str, links: str = "", *, is_served: bool) -> str:
    status_link = ' <a href="../">Status page</a>' if is_served else ""
    return _PAGE.format(title=title, body=body, links=links + status_link, folder="")


def _parser() -> MarkdownIt:
    return MarkdownIt("commonmark", {"html": False}).enable("table")


def _anchor_headings(tokens: Sequence[Token]) -> list[_Heading]:
    """Give each heading the anchor that it has on GitHub, and return the headings."""
    headings = []
    for token, content in pairwise(tokens):
        if token.type == "heading_open":
            text = "".join(each.content for each in content.children or ())
            anchor = re.sub(r"[^\w\- ]", "", text.lower()).replace(" ", "-")
            token.attrSet("id", anchor)
            headings.append(_Heading(token.tag, anchor, text))
    return headings


def _contents(headings: Iterable[_Heading]) -> str:
    """Return the table of contents of a chapter, with its sections and subsections."""
    items = "".join(
        f'<li class="{each.tag}">{each.link()}</li>\n' for each in headings if each.tag in {"h2", "h3"}
    )
    return f'<nav id="table-of-contents" aria-label="Contents"><ul>\n{items}</ul></nav>\n'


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
