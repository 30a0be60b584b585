"""Tests of every route and method with no, wrong and right credentials."""

import base64
import io
import itertools
import tarfile

import bcrypt
import msgspec
import pytest
from aiohttp import ClientTimeout
from msgspec import Struct
from yarl import URL

from raft_exporter.config.web_file import WebSettings
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.proof import OutgoingRequest
from raft_exporter.web.runbook import manual_archive
from tests.web.fake_sidecar import FakeSidecar, cluster, member

METHODS = ("GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OPTIONS", "TRACE")
TOKEN = Secret("the-token-of-operators")
SHARED = Secret("the-secret-of-sidecars")
PASSWORD = "the-password-of-ann"
USERS = WebSettings(users={"ann": bcrypt.hashpw(PASSWORD.encode(), bcrypt.gensalt(4))})


class Route(Struct, frozen=True):
    """The response of a route to an authorized request without body and query."""

    status: int
    changes: bool = False
    report: bool = False


READ = Route(200)
ROUTES = {
    ("GET", "/"): READ,
    ("GET", "/metrics"): READ,
    ("GET", "/-/healthy"): READ,
    ("GET", "/-/ready"): READ,
    ("POST", "/-/reload"): Route(200, changes=True),
    ("GET", "/sd"): Route(503),
    ("GET", "/api/openapi.json"): READ,
    ("GET", "/api/v1/cluster"): READ,
    ("GET", "/api/v1/checkup"): READ,
    ("GET", "/api/v1/uptime"): READ,
    ("GET", "/api/v1/writes"): READ,
    ("GET", "/api/v1/health"): READ,
    ("GET", "/api/v1/configuration"): READ,
    ("GET", "/api/v1/safe-to-restart"): READ,
    ("GET", "/api/v1/safe-to-restart/{peer}"): READ,
    ("GET", "/api/v1/events"): READ,
    ("GET", "/api/v1/evidence"): READ,
    ("GET", "/api/v1/stream"): READ,
    ("GET", "/api/v1/report"): Route(503, report=True),
    ("GET", "/api/v1/overrides"): READ,
    ("POST", "/api/v1/renew-token"): Route(409, changes=True),
    ("GET", "/api/v1/accept-loss"): READ,
    ("POST", "/api/v1/accept-loss"): Route(415, changes=True),
    ("POST", "/api/v1/test-alert"): Route(200, changes=True),
    ("DELETE", "/api/v1/test-alert"): Route(200, changes=True),
    ("PUT", "/api/v1/overrides/{peer}"): Route(415, changes=True),
    ("DELETE", "/api/v1/overrides/{peer}"): Route(400, changes=True),
}
"""All routes except the files of the page. A new route needs an entry here."""


def basic(password):
    return f"Basic {base64.b64encode(f'ann:{password}'.encode()).decode()}"


CREDENTIALS = {
    "nothing": None,
    "a wrong password": basic("hush"),
    "a wrong token": "Bearer hush",
    "a wrong proof": OutgoingRequest([Secret("not-the-one-of-them")]).authorization,
    "a password": basic(PASSWORD),
    "the token": f"Bearer {TOKEN.reveal()}",
    "the sidecars' secret": f"Bearer {SHARED.reveal()}",
    "a proof": OutgoingRequest([SHARED]).authorization,
}


class Gate(Struct, frozen=True):
    """A configuration, and the credentials that each kind of route accepts."""

    settings: WebSettings | None
    token: Secret | None
    secret: Secret | None
    reading: frozenset[str] = frozenset(CREDENTIALS)
    reporting: frozenset[str] = frozenset(CREDENTIALS)
    changing: frozenset[str] = frozenset(CREDENTIALS)

    def lets_in(self, route):
        if route is not None and route.report:
            return self.reporting
        return self.changing if route is not None and route.changes else self.reading

    def refusal(self, shown):
        """Return the status for wrong credentials."""
        return 403 if self.token is None and shown in self.reading else 401


OPERATOR = frozenset({"the token"})
USER = OPERATOR | {"a password"}
SIDECAR = OPERATOR | {"a proof"}
ONLY_USER = frozenset({"a password"})
NOBODY = frozenset()
GATES = {
    "nothing": Gate(None, None, None, changing=NOBODY),
    "a token": Gate(None, TOKEN, None, changing=OPERATOR),
    "a secret": Gate(None, TOKEN, SHARED, reporting=SIDECAR, changing=OPERATOR),
    "users": Gate(USERS, TOKEN, None, USER, USER, OPERATOR),
    "users and a secret": Gate(USERS, TOKEN, SHARED, USER, SIDECAR, OPERATOR),
    "users and no token": Gate(USERS, None, None, ONLY_USER, ONLY_USER, NOBODY),
}


def guarded(gate):
    """Return a sidecar with the credentials of a gate."""
    sidecar = FakeSidecar(cluster(member("n1")))
    sidecar.report = None
    sidecar.access.take(gate.token, gate.settings, gate.secret and (lambda: [gate.secret]))
    return sidecar


def headers(shown):
    return {} if CREDENTIALS[shown] is None else {"Authorization": CREDENTIALS[shown]}


def test_the_table_contains_exactly_the_served_routes():
    served = {(method, path) for method, path in FakeSidecar().routes() if not path.startswith("/page/")}
    assert served == ROUTES.keys() | {("HEAD", path) for method, path in ROUTES if method == "GET"}


@pytest.mark.slow
@pytest.mark.parametrize("configured", GATES)
async def test_every_route_accepts_only_the_right_credentials(configured):
    gate = GATES[configured]
    sidecar = guarded(gate)
    routes = ROUTES | {("GET", "/page/main.js"): READ}
    paths = sorted({path for _, path in routes} | {"/nothing", "/page/../nothing"})
    refused = 0
    async with sidecar.client(timeout=ClientTimeout(total=10)) as session:
        for path, method, shown in itertools.product(paths, METHODS, CREDENTIALS):
            route = routes.get(("GET" if method == "HEAD" else method, path))
            status = route.status if route is not None else 404 if path.endswith("/nothing") else 405
            status = status if shown in gate.lets_in(route) else gate.refusal(shown)
            async with session.request(
                method, path.replace("{peer}", "n1"), headers=headers(shown)
            ) as response:
                told = f"{method} {path} with {shown} where {configured} is configured"
                assert response.status == status, told
                assert ("WWW-Authenticate" in response.headers) == (status == 401), told
                assert response.headers["X-Content-Type-Options"] == "nosniff", told
                if status >= 400 and method != "HEAD":
                    body = await response.text()
                    assert list(msgspec.json.decode(body)) == ["error"], told
                    assert not any(each in body for each in (PASSWORD, TOKEN.reveal(), SHARED.reveal())), told
            refused += status in {401, 403}
    assert sidecar.refused.total() == refused


async def test_the_files_of_the_page_need_credentials_unless_they_belong_to_the_runbook():
    sidecar = guarded(GATES["users"])
    files = [(method, path) for method, path in sidecar.routes() if path.startswith("/page/")]
    with tarfile.open(fileobj=io.BytesIO(manual_archive())) as archive:
        runbook = {f"/page/{name}" for name in (*archive.getnames(), "", "manual.tar", "icon-unknown.svg")}
    async with sidecar.client() as session:
        for (method, path), shown in itertools.product(files, ("nothing", "a wrong password", "a password")):
            async with session.request(method, path, headers=headers(shown)) as response:
                assert response.status == (200 if shown == "a password" or path in runbook else 401), path


@pytest.mark.parametrize(
    ("method", "path"),
    [
        ("POST", "/page/runbook.html"),
        ("GET", "/page/runbook.html/../../metrics"),
        ("GET", "/page/runbook.html/"),
        ("GET", "/metrics?/page/runbook.html"),
        ("GET", "/api/v1/safe-to-restart/%2Fpage%2Frunbook.html"),
    ],
)
async def test_a_request_that_only_resembles_one_for_the_runbook_needs_the_password(method, path):
    async with guarded(GATES["users"]).client() as session:
        assert (await session.request(method, URL(path, encoded=True))).status == 401
