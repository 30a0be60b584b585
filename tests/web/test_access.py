"""Tests of authentication: passwords, tokens, proofs, certificates and the Unix socket."""

import asyncio
import base64
import threading
from collections import Counter

import bcrypt
import pytest
import trustme
from aiohttp import (
    ClientConnectorError,
    ClientOSError,
    ServerDisconnectedError,
    TCPConnector,
    UnixConnector,
    web,
)
from aiohttp.test_utils import make_mocked_request
from hypothesis import given
from hypothesis import settings as effort
from hypothesis import strategies as st
from multidict import CIMultiDict

from raft_exporter.config.web_file import RateLimitConfig, WebSettings, load
from raft_exporter.runtime.errors import StartError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.proof import HEADER, OutgoingRequest
from raft_exporter.web import credentials
from raft_exporter.web.access import HTTP_REASONS, Access, token_from
from tests.web.fake_sidecar import FakeSidecar
from tests.web.tls import CA, client_context

PASSWORD = "hush"
TOKEN = Secret("a-token")
SHARED = Secret("shared-by-all-sidecars")


def hashed(password):
    return bcrypt.hashpw(password if isinstance(password, bytes) else password.encode(), bcrypt.gensalt(4))


ANN = hashed(PASSWORD)
USERS = WebSettings(users={"ann": ANN})


def basic(name="ann", password=PASSWORD):
    secret = password if isinstance(password, bytes) else password.encode()
    return f"Basic {base64.b64encode(name.encode() + b':' + secret).decode()}"


class Gate:
    """Sends requests to an access without a server, and counts the rejected ones."""

    def __init__(self):
        self.now = 0.0
        self.refused = Counter()
        self.access = Access(self._count, lambda: self.now)
        self.access.take(TOKEN, USERS, lambda: [SHARED])

    def _count(self, reason):
        assert reason in HTTP_REASONS
        self.refused[reason] += 1

    async def ask(self, *authorization, client="10.0.0.1"):
        return (await self.answer(*authorization, client=client)).status

    async def answer(self, *authorization, client="10.0.0.1"):
        headers = CIMultiDict([("Authorization", each) for each in authorization])
        transport = asyncio.Transport({"peername": (client, 1)})
        request = make_mocked_request("GET", "/", headers, transport=transport)

        async def handler(_):
            return web.Response()

        try:
            return await self.access.answer(request, handler)
        except web.HTTPException as refusal:
            return refusal


@pytest.fixture
def gate():
    return Gate()


@pytest.fixture
def compared(monkeypatch):
    """Return the comparisons of bcrypt and their threads."""
    calls = []
    compare = bcrypt.checkpw

    def checkpw(password, stored):
        calls.append((password, stored, threading.current_thread()))
        return compare(password, stored)

    monkeypatch.setattr(bcrypt, "checkpw", checkpw)
    return calls


# passwords


@pytest.mark.parametrize("header", [{"X-Requested-With": "status-page"}, {"Accept": "text/event-stream"}])
async def test_the_status_page_is_not_asked_again_for_a_password_that_has_changed(header):
    sidecar = FakeSidecar()
    sidecar.access.take(TOKEN, USERS)
    async with sidecar.client(headers=header) as session:
        old = await session.get("/api/v1/cluster", headers={"Authorization": basic(password="old")})
        assert (old.status, (await session.get("/api/v1/cluster")).status) == (403, 401)


@pytest.mark.parametrize(
    "authorization",
    [
        basic(password=""),
        basic(password="Hush"),
        basic(name="bob"),
        basic(name=""),
        basic(password=b"\x00"),
        basic(password=b"\xff\xfe"),
        "Basic",
        "Basic !",
        f"Basic {base64.b64encode(b'ann').decode()}",
        f"Basic {base64.b64encode(bytes([255]) + b':hush').decode()}",
        basic().removesuffix("="),
        "Basic ü",
        "",
        "Digest x",
        "basic" + basic()[5:] + ", x",
        "Bearer",
    ],
)
async def test_wrong_or_invalid_credentials_are_rejected(gate, authorization):
    answer = await gate.answer(authorization)
    assert answer.status == 401
    assert answer.headers["WWW-Authenticate"] == 'Basic realm="raft-exporter", charset="UTF-8"'
    assert gate.refused == {"wrong_password": 1}


async def test_the_scheme_is_case_insensitive(gate):
    assert await gate.ask("bASIC" + basic()[5:]) == 200
    assert await gate.ask("BEARER a-token") == 200


@pytest.mark.parametrize("kind", [b"$2a$", b"$2b$", b"$2y$"])
async def test_all_current_bcrypt_prefixes_are_supported(gate, kind):
    gate.access.take(None, WebSettings(users={"ann": ANN.replace(b"$2b$", kind)}))
    assert (await gate.ask(basic()), await gate.ask(basic(password="x"))) == (200, 401)


@effort(max_examples=50)
@given(
    st.text(max_size=30) | st.binary(max_size=30).map(lambda each: f"Basic {base64.b64encode(each).decode()}")
)
async def test_any_other_header_is_rejected(authorization):
    gate = Gate()
    assert await gate.ask(authorization) == 401
    assert gate.refused.total() == 1


async def test_two_authorization_headers_are_rejected(gate):
    assert await gate.ask(basic(), basic()) == 401
    assert await gate.ask("Bearer a-token", basic(password="x")) == 401
    assert gate.refused == {"wrong_password": 2}


async def test_a_password_longer_than_72_bytes_is_rejected(gate, compared):
    most = b"x" * 72
    gate.access.take(None, WebSettings(users={"ann": hashed(most)}))
    assert await gate.ask(basic(password=most + b"x")) == 401
    assert compared == []
    assert await gate.ask(basic(password=most)) == 200


@pytest.mark.parametrize(("password", "status"), [(PASSWORD, 200), ("x", 401)])
async def test_a_password_is_compared_once_in_another_thread(gate, compared, password, status):
    asked = (gate.ask(basic(password=password)) for _ in range(20))
    assert await asyncio.gather(*asked) == [status] * 20
    assert await gate.ask(basic(password=password), client="10.0.0.2") == status
    ((given, stored, thread),) = compared
    assert (given, stored) == (password.encode(), ANN)
    assert thread is not threading.main_thread()


async def test_an_unknown_user_takes_as_long_as_the_slowest_hash(gate, compared):
    dear = bcrypt.hashpw(b"x", bcrypt.gensalt(5))
    gate.access.take(None, WebSettings(users={"ann": ANN, "bob": dear}))
    assert await gate.ask(basic(name="eve")) == 401
    ((_, stored, _),) = compared
    assert stored[4:6] == b"05"


async def test_each_name_costs_one_comparison_whether_the_user_exists_or_not(gate, compared):
    for name in ("eve", "ann", "root", "eve", "ann"):
        assert await gate.ask(basic(name=name, password="x")) == 401
    assert len(compared) == 3


async def test_the_cache_drops_wrong_passwords_first(gate, monkeypatch, compared):
    monkeypatch.setattr(credentials, "MAX_KNOWN", 4)
    assert await gate.ask(basic()) == 200
    for number in range(9):
        assert await gate.ask(basic(password=str(number))) == 401
    assert len(gate.access._passwords._results) <= 4
    assert len(compared) == 10
    assert await gate.ask(basic()) == 200
    assert len(compared) == 10


# other users, another token


async def test_a_changed_password_is_rejected_at_once_and_an_unchanged_one_stays_cached(gate, compared):
    assert await gate.ask(basic()) == 200
    gate.access.take(TOKEN, WebSettings(users={"ann": ANN}), lambda: [SHARED])
    assert await gate.ask(basic()) == 200
    assert len(compared) == 1
    gate.access.take(TOKEN, WebSettings(users={"ann": hashed("other")}))
    assert await gate.ask(basic()) == 401
    gate.access.take(TOKEN, WebSettings(users={"bob": ANN}))
    assert await gate.ask(basic()) == 401


async def test_a_password_that_changes_during_the_comparison_is_rejected(gate, monkeypatch):
    compare = bcrypt.checkpw

    def checkpw(password, stored):
        gate.access.take(TOKEN, WebSettings(users={"ann": hashed("other")}))
        return compare(password, stored)

    monkeypatch.setattr(bcrypt, "checkpw", checkpw)
    assert await gate.ask(basic()) == 401


async def test_a_changed_token_is_rejected_at_once(gate):
    assert await gate.ask("Bearer a-token") == 200
    gate.access.take(Secret("another"), USERS)
    assert await gate.ask("Bearer a-token") == 401
    assert await gate.ask("Bearer another") == 200
    gate.access.take(None, None)
    assert await gate.ask() == 200


# many guesses


class Blocked:
    """A password comparison that waits for the test."""

    def __init__(self, monkeypatch):
        self.order = []
        self.go_on = threading.Event()
        self._compare = bcrypt.checkpw
        monkeypatch.setattr(bcrypt, "checkpw", self._checkpw)

    def _checkpw(self, password, stored):
        assert self.go_on.wait(60)
        self.order.append(password)
        return self._compare(password, stored)


async def turns_of_the_loop():
    """Run all tasks until they wait."""
    for _ in range(10):
        await asyncio.sleep(0)


async def test_an_address_that_guesses_delays_the_others_by_one_comparison(gate, monkeypatch):
    blocked = Blocked(monkeypatch)
    guesses = [asyncio.create_task(gate.ask(basic(password=f"guess {number}"))) for number in range(20)]
    await turns_of_the_loop()
    other = asyncio.create_task(gate.ask(basic(), client="10.0.0.2"))
    await turns_of_the_loop()
    blocked.go_on.set()
    assert await other == 200
    assert await asyncio.gather(*guesses) == [401] * 20
    assert blocked.order.index(PASSWORD.encode()) == 1


async def test_the_number_of_waiting_requests_per_address_is_limited(gate, monkeypatch):
    assert await gate.ask(basic()) == 200
    blocked = Blocked(monkeypatch)
    most = credentials.MAX_WAITING
    guesses = [asyncio.create_task(gate.ask(basic(password=f"guess {number}"))) for number in range(most)]
    await turns_of_the_loop()
    refused = await gate.answer(basic(password="another guess"))
    assert (refused.status, refused.headers["Retry-After"]) == (429, "1")
    assert (await gate.ask(basic()), await gate.ask("Bearer a-token")) == (200, 200)
    blocked.go_on.set()
    assert await asyncio.gather(*guesses) == [401] * most
    assert await gate.ask(basic(password="another guess")) == 401


async def test_the_addresses_of_one_ipv6_network_are_one_client(gate, monkeypatch):
    blocked = Blocked(monkeypatch)
    clients = ("2001:db8::1", "2001:db8::2", "2001:db8:0:1::1")
    asked = [asyncio.create_task(gate.ask(basic(password=each), client=each)) for each in clients]
    await turns_of_the_loop()
    blocked.go_on.set()
    assert await asyncio.gather(*asked) == [401] * 3
    assert blocked.order == [clients[0].encode(), clients[2].encode(), clients[1].encode()]


async def test_the_rate_limit_applies_to_all_requests(gate):
    gate.access.take(None, WebSettings(rate_limit=RateLimitConfig(interval=2.0, burst=2)))
    assert [await gate.ask() for _ in range(2)] == [200, 200]
    refused = await gate.answer(client="10.0.0.2")
    assert (refused.status, refused.headers["Retry-After"]) == (429, "2")
    assert gate.refused == {"rate_limit": 1}
    gate.now += 2.0
    assert await gate.ask() == 200
    gate.access.take(None, None)
    assert [await gate.ask() for _ in range(5)] == [200] * 5


# on a server


@pytest.fixture
def sidecar(tmp_path):
    sidecar = FakeSidecar(socket=tmp_path / "sidecar.sock")
    sidecar.access.take(TOKEN, None, lambda: [SHARED])
    return sidecar


@pytest.fixture
async def ask(sidecar):
    """Return a function that sends a request to the sidecar."""
    async with sidecar.client() as session:

        def request(path, authorization=None, method="GET", **options):
            headers = {} if authorization is None else {"Authorization": authorization}
            return session.request(method, path, headers=headers, **options)

        yield request


async def test_a_password_allows_reading_and_a_token_allows_changes(sidecar, ask):
    sidecar.access.take(TOKEN, USERS)
    path, body = "/api/v1/overrides/n2", {"state": "offline", "reason": "disk swap", "author": "ann"}
    async with ask("/api/v1/stream", basic()) as stream:
        assert (stream.status, await stream.content.readline()) == (200, b"event: hello\n")
        refused = await ask(path, basic(), "PUT", json=body)
        # With this challenge, no browser asks for a password.
        assert (refused.status, refused.headers["WWW-Authenticate"]) == (401, "Bearer")
        assert sidecar.overrides.active() == ()
        assert (await ask(path, "Bearer a-token", "PUT", json=body)).status == 200
    assert [each.peer for each in sidecar.overrides.active()] == ["n2"]


async def test_the_unix_socket_needs_no_credentials(sidecar, tmp_path):
    sidecar.access.take(TOKEN, WebSettings(users={"ann": ANN}, requires_certificate=True), lambda: [SHARED])
    async with sidecar.client(connector=UnixConnector(str(tmp_path / "sidecar.sock"))) as local:
        for method, path, status in (
            ("GET", "/metrics", 200),
            ("GET", "/api/v1/report", 200),
            ("POST", "/-/reload", 200),
            ("DELETE", "/api/v1/overrides/n2?author=ann", 404),
        ):
            assert (path, (await local.request(method, path)).status) == (path, status)
    assert sidecar.refused == {}


async def report(ask, secret):
    """Ask for a report with a proof. Return the status, and whether the response has a valid proof."""
    question = OutgoingRequest([secret])
    answer = await ask("/api/v1/report", question.authorization)
    proved = question.is_answered_by(answer.headers.get(HEADER, ""), answer.status, await answer.read())
    assert proved is (HEADER in answer.headers)
    return answer.status, proved


async def test_only_a_request_with_a_proof_gets_a_response_with_a_proof(sidecar, ask):
    for status in (200, 503):
        assert await report(ask, SHARED) == (status, True)
        assert HEADER not in (await ask("/api/v1/report", "Bearer a-token")).headers
        sidecar.report = None


@pytest.mark.parametrize(("token", "proved"), [("a-token-of-16-cs", True), ("a-token-of-15-c", False)])
async def test_without_a_shared_secret_the_token_proves_a_response(sidecar, ask, token, proved):
    sidecar.access.take(Secret(token), None)
    assert await report(ask, Secret(token)) == (200, proved)
    assert await report(ask, SHARED) == (200, False)


async def test_with_a_shared_secret_reports_need_a_proof_or_the_token(sidecar, ask):
    stranger = OutgoingRequest([Secret("not-the-one-of-them")]).authorization
    given = (None, basic(), stranger, "Bearer x", f"Bearer {SHARED.reveal()}", "Bearer a-token")
    assert [(await ask("/api/v1/report", each)).status for each in given] == [401] * 5 + [200]
    assert sidecar.refused == {"no_credentials": 1, "wrong_proof": 4}


async def test_configured_headers_override_the_defaults_in_every_response(sidecar, ask):
    headers = {"Content-Security-Policy": "default-src 'self'", "X-Frame-Options": "deny"}
    sidecar.access.take(TOKEN, WebSettings(users={"ann": ANN}, headers=headers))
    for path, user, status in (
        ("/", basic(), 200),
        ("/", None, 401),
        ("/none", basic(), 404),
        ("/metrics", basic(), 200),
    ):
        answer = await ask(path, user)
        assert (answer.status, answer.headers["X-Content-Type-Options"]) == (status, "nosniff")
        assert {name: answer.headers[name] for name in headers} == headers


# client certificates

REQUIRED = ("client_ca_file: ca", "client_auth_type: RequireAndVerifyClientCert")


def tls_settings(folder, *lines):
    """Return the settings of a web configuration file with TLS and these lines."""
    CA.issue_cert("127.0.0.1").private_key_and_cert_chain_pem.write_to_path(folder / "both")
    CA.cert_pem.write_to_path(folder / "ca")
    (folder / "web.yml").write_text(
        "\n  ".join(["tls_server_config:", "cert_file: both", "key_file: both", *lines])
    )
    return load(folder / "web.yml")


def tls_sidecar(settings):
    sidecar = FakeSidecar(tls=settings.context)
    sidecar.access.take(TOKEN, settings)
    return sidecar


@pytest.mark.parametrize(
    ("names", "status"),
    [
        (("prometheus.example",), 200),
        (("other.example", "10.0.0.7"), 200),
        (("fd00::7",), 200),
        (("ann@example.org",), 200),
        (("other.example", "10.0.0.8", "sub.prometheus.example"), 403),
        (("Ann@example.org",), 403),
    ],
)
async def test_a_client_certificate_needs_an_allowed_name(tmp_path, names, status):
    allowed = "client_allowed_sans: [prometheus.example, 10.0.0.7, 'fd00:0::7', ann@example.org]"
    sidecar = tls_sidecar(tls_settings(tmp_path, *REQUIRED, allowed))
    async with sidecar.client() as session:
        answer = await session.get("/-/healthy", ssl=client_context(*names))
    assert (answer.status, answer.headers.get("Connection") == "close") == (status, status == 403)
    assert sidecar.refused == ({} if status == 200 else {"wrong_certificate": 1})


@pytest.mark.parametrize("names", [(), ("prometheus.example",)])
async def test_a_missing_or_untrusted_client_certificate_is_rejected(tmp_path, names):
    sidecar = tls_sidecar(tls_settings(tmp_path, *REQUIRED))
    async with sidecar.client() as session:
        with pytest.raises((ClientConnectorError, ClientOSError, ServerDisconnectedError)):
            await session.get("/-/healthy", ssl=client_context(*names, signer=trustme.CA()))
    assert sidecar.refused == {}


async def test_a_connection_without_a_certificate_is_closed_when_one_becomes_necessary(tmp_path):
    sidecar = tls_sidecar(tls_settings(tmp_path))
    async with sidecar.client(connector=TCPConnector(ssl=client_context())) as session:
        assert (await session.get("/-/healthy")).status == 200
        sidecar.access.take(TOKEN, tls_settings(tmp_path, *REQUIRED))
        answer = await session.get("/-/healthy")
    assert (answer.status, answer.headers["Connection"]) == (403, "close")


# the token file


def test_the_token_of_the_environment_overrides_the_file(tmp_path):
    path = tmp_path / "token"
    path.write_text("hush\n")
    environment = Secret(" env ")
    found = [token_from(str(path), each) for each in (None, environment)] + [token_from(None, environment)]
    assert [each.reveal() for each in found if each] == ["hush", "env", "env"]
    assert token_from(None, None) is None


@pytest.mark.parametrize("content", [b"", b"\n", b"two words", b"a\nb", "é".encode(), b"x" * 5000])
def test_an_invalid_token_is_an_error_that_does_not_show_it(tmp_path, content):
    path = tmp_path / "token"
    path.write_bytes(content)
    with pytest.raises(StartError, match="expected a token of visible ASCII characters") as caught:
        token_from(str(path), None)
    assert "two" not in str(caught.value)


def test_an_unreadable_token_file_is_an_error(tmp_path):
    with pytest.raises(StartError, match=r"web\.token_file: .*none: No such file"):
        token_from(str(tmp_path / "none"), None)


@pytest.mark.parametrize("length", [15, 16])
def test_a_warning_says_that_a_short_token_does_not_share_overrides(tmp_path, caplog, length):
    (tmp_path / "token").write_text("x" * length)
    assert token_from(str(tmp_path / "token"), None)
    expected = ["overrides are not shared with other sidecars"] if length < 16 else []
    assert [record.getMessage() for record in caplog.records] == expected


def test_the_token_file_can_have_a_byte_order_mark_and_blank_lines(tmp_path):
    (tmp_path / "token").write_bytes(b"\xef\xbb\xbf\r\na-token-of-16-cs\r\n\r\n")
    assert token_from(str(tmp_path / "token"), None).reveal() == "a-token-of-16-cs"
