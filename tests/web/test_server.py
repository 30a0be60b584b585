"""Tests of the HTTP server on real sockets."""

import asyncio
import errno
import os
import socket
import ssl
import stat
from collections import Counter
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager

import pytest
from aiohttp import ClientSession, TCPConnector, UnixConnector, web

from raft_exporter.runtime import unix_socket
from raft_exporter.runtime.errors import StartError
from raft_exporter.web import server
from raft_exporter.web.server import WebServer
from tests.waiting import until
from tests.web.tls import client_context, server_context

HOST = "127.0.0.1"
ANY = f"{HOST}:0"


class Site:
    """A server. Requests for /wait wait for ``go_on``."""

    def __init__(self):
        self.refused = Counter()
        self.go_on = asyncio.Event()
        self.waiting = self.more = 0
        app = web.Application()
        for name in ("", "wait", "large", "body", "broken"):
            app.router.add_get(f"/{name}", getattr(self, f"_{name}"))
        self.server = WebServer(app, lambda reason: self.refused.update([reason]), lambda: self.more)

    async def start(self, *listen, context=None, path=""):
        """Start to serve. Return the base URLs."""
        await self.server.listen(listen, path)
        await self.server.serve(context)
        return self.server.urls

    @property
    def port(self):
        return int(self.server.urls[0].rpartition(":")[2])

    async def _(self, _):
        return web.Response(text="hello")

    async def _wait(self, _):
        self.waiting += 1
        await self.go_on.wait()
        return web.Response(text="waited")

    async def _large(self, _):
        self.waiting += 1
        return web.Response(body=bytes(16 << 20))

    async def _body(self, request):
        self.waiting += 1
        return web.Response(body=await request.read())

    async def _broken(self, _):
        raise RuntimeError("a fault of ours")


@pytest.fixture
async def site():
    site = Site()
    yield site
    site.go_on.set()
    await site.server.close()


class Client:
    """A client connection that can send any bytes."""

    def __init__(self, reader, writer):
        self._reader = reader
        self.writer = writer

    async def ask(self, path="/"):
        """Send a request. Return the status and body of the response."""
        self.send(f"GET {path} HTTP/1.1\r\nHost: x\r\n\r\n")
        return await self.answer()

    def send(self, text):
        self.writer.write(text.encode("latin-1"))

    async def answer(self):
        head = (await self._reader.readuntil(b"\r\n\r\n")).decode()
        length = int(head.partition("Content-Length: ")[2].partition("\r\n")[0])
        return int(head.split()[1]), (await self._reader.readexactly(length)).decode()

    async def rest(self):
        """Return all data until the end of the connection, or nothing after a reset."""
        async with asyncio.timeout(10.0):
            try:
                return await self._reader.read()
            except ConnectionError:
                return b""


@asynccontextmanager
async def client(port, host=HOST, context=None):
    reader, writer = await asyncio.open_connection(host, port, ssl=context)
    try:
        yield Client(reader, writer)
    finally:
        writer.transport.abort()


@asynccontextmanager
async def unfinished(port):
    """Begin a TLS handshake, and do not finish it."""
    async with client(port) as connected:
        connected.send("\x16")
        yield connected


async def served_on_socket(path):
    async with (
        ClientSession(connector=UnixConnector(str(path))) as session,
        session.get("http://x/") as answer,
    ):
        return await answer.text() == "hello"


async def test_all_addresses_are_served(site):
    urls = await site.start(ANY, "[::1]:0")
    assert len(urls) == 2
    async with ClientSession() as session:
        for url in urls:
            async with session.get(url) as answer:
                assert await answer.text() == "hello"


@pytest.mark.parametrize("reason", [errno.EADDRINUSE, errno.EADDRNOTAVAIL])
async def test_an_unavailable_address_is_an_error(site, reason):
    with socket.create_server((HOST, 0)) as taken:
        port = taken.getsockname()[1]
        wrong = f"{HOST}:{port}" if reason == errno.EADDRINUSE else f"192.0.2.1:{port}"
        with pytest.raises(StartError) as failed:
            await site.server.listen((ANY, "[::1]:0", wrong))
    assert str(failed.value) == f"web.listen: can't listen on {wrong}: {os.strerror(reason)}"


async def test_the_default_is_one_port_on_ipv4_and_ipv6(site, monkeypatch):
    monkeypatch.setattr(server, "DEFAULT_LISTEN", ":0")
    await site.server.listen(None, "")
    await site.server.serve(None)
    assert [url.rpartition(":")[0] for url in site.server.urls] == ["http://0.0.0.0", "http://[::]"]


async def test_an_unknown_host_name_is_an_error(site):
    with pytest.raises(StartError, match=r"^web\.listen: can't listen on no\.such\.invalid:19641: "):
        await site.server.listen(("no.such.invalid:19641",))


async def test_one_available_address_of_a_host_name_is_enough(site, monkeypatch):
    async def both(*_, **__):
        found = (("192.0.2.1", 0), (HOST, 0))
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", address) for address in found]

    monkeypatch.setattr(asyncio.get_running_loop(), "getaddrinfo", both)
    assert len(await site.start("name:0")) == 1


async def test_tls_can_be_enabled_renewed_and_disabled(site):
    await site.start(ANY)
    port, first, second, asking = site.port, server_context(), server_context(), client_context()
    seen = []
    for context in (None, first, second, None):
        await site.server.serve(context)
        assert site.server.urls == [f"{'http' if context is None else 'https'}://{HOST}:{port}"]
        with pytest.raises((ssl.SSLError, ConnectionError, asyncio.IncompleteReadError)):
            async with client(port, context=asking if context is None else None) as wrong:
                await wrong.ask()
        async with client(port, context=asking if context else None) as right:
            assert (await right.ask())[0] == 200
            tls = right.writer.get_extra_info("ssl_object")
            seen.append(tls and tls.getpeercert(binary_form=True))
    assert seen[0] is seen[3] is None
    assert len({*seen[1:3]}) == 2


async def test_no_scrape_fails_while_certificates_change(site):
    contexts = server_context(), server_context()
    (url,) = await site.start(ANY, context=contexts[1])
    trusted, done = client_context(), asyncio.Event()
    scrapes = 0

    async def scrape(connector):
        nonlocal scrapes
        async with ClientSession(connector=connector) as session:
            while not done.is_set():
                async with session.get(url, ssl=trusted) as answer:
                    assert (answer.status, await answer.text()) == (200, "hello")
                    scrapes += 1

    async with asyncio.TaskGroup() as group:
        group.create_task(scrape(TCPConnector()))
        for _ in range(4):
            group.create_task(scrape(TCPConnector(force_close=True)))
        for number in range(30):
            await site.server.serve(contexts[number % 2])
            seen = scrapes
            await until(lambda seen=seen: scrapes > seen + 1)
        done.set()


async def test_the_unix_socket_is_for_the_same_user_has_no_tls_and_is_removed_at_the_end(tmp_path):
    site = Site()
    path = tmp_path / "run" / "s"
    await site.start(ANY, path=str(path))
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    assert await served_on_socket(path)
    await site.server.serve(server_context())
    assert await served_on_socket(path)
    await site.server.close()
    assert not path.exists()


async def test_the_unix_socket_of_another_process_is_an_error_unless_it_is_the_default(
    site, tmp_path, monkeypatch, caplog
):
    caplog.set_level("INFO")
    path = str(tmp_path / "s")
    monkeypatch.setattr(unix_socket, "SOCKET", path)
    with socket.socket(socket.AF_UNIX) as other:
        other.bind(path)
        other.listen()
        with pytest.raises(StartError) as failed:
            await site.start(ANY, path=path)
        assert str(failed.value) == f"web.socket: can't listen on {path}: another process listens there"
        await site.start(ANY, path=None)
        assert "no Unix socket" in caplog.text
    await site.start(ANY, path=None)  # the socket is stale now
    assert await served_on_socket(path)


@pytest.mark.parametrize("more", [0, 1])
async def test_a_new_connection_replaces_an_older_one_at_the_limit(site, monkeypatch, tmp_path, more):
    monkeypatch.setattr(server, "MAX_CONNECTIONS", 2 - more)
    site.more = more
    await site.start(ANY, path=str(tmp_path / "s"))
    async with client(site.port) as first, client(site.port) as second:
        assert [(await each.ask())[0] for each in (first, second)] == [200, 200]
        assert await served_on_socket(tmp_path / "s")
        assert not site.refused
        async with client(site.port) as third:
            assert (await third.ask())[0] == 200
        assert await first.rest() == b""
        assert site.refused["full"] >= 1


@pytest.mark.filterwarnings("ignore:unclosed <socket:ResourceWarning")
async def test_many_clients_at_the_same_time_do_not_exceed_the_limit(site, monkeypatch):
    monkeypatch.setattr(server, "MAX_CONNECTIONS", 4)
    await site.start(ANY)
    with ExitStack() as clients:
        for burst in (3, 20, 7):
            for _ in range(burst):
                clients.enter_context(socket.create_connection((HOST, site.port))).sendall(b"GET")
            await asyncio.sleep(0)
        await until(lambda: site.refused["full"] == 26)
        await until(lambda: connections(site) == 4)


@pytest.mark.filterwarnings("ignore:unclosed <socket:ResourceWarning")
async def test_unfinished_handshakes_do_not_block_other_clients(site, monkeypatch):
    monkeypatch.setattr(server, "MAX_CONNECTIONS", 4)
    await site.start(ANY, context=server_context())
    asking = client_context()
    async with AsyncExitStack() as clients:
        earlier = await clients.enter_async_context(client(site.port, context=asking))
        assert (await earlier.ask())[0] == 200
        pending = [await clients.enter_async_context(unfinished(site.port)) for _ in range(12)]
        later = await clients.enter_async_context(client(site.port, context=asking))
        assert [(await each.ask())[0] for each in (earlier, later)] == [200, 200]
        assert [await each.rest() for each in pending[:10]] == 10 * [b""]
        assert site.refused == {"full": 10}


async def test_a_connection_counts_until_the_client_confirms_its_end(site, monkeypatch):
    monkeypatch.setattr(server, "MAX_CONNECTIONS", 2)
    await site.start(ANY, context=server_context())
    async with AsyncExitStack() as clients:
        for number in range(1, 6):
            deaf = await clients.enter_async_context(client(site.port, context=client_context()))
            deaf.writer.transport.pause_reading()
            deaf.send("GET /wait HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
            await until(lambda number=number: site.waiting == number)
            site.go_on.set()
        await until(lambda: connections(site) == 2)
        assert site.refused == {"full": 3}


async def test_a_client_in_use_is_not_replaced(site, monkeypatch):
    monkeypatch.setattr(server, "MAX_CONNECTIONS", 2)
    await site.start(ANY)
    async with client(site.port) as busy, client(site.port) as idle:
        assert [(await each.ask())[0] for each in (busy, idle, busy)] == [200, 200, 200]
        async with client(site.port) as third:
            assert [(await each.ask())[0] for each in (third, busy)] == [200, 200]
            assert await idle.rest() == b""


async def test_a_client_without_a_complete_handshake_is_disconnected(site, monkeypatch):
    monkeypatch.setattr(server, "HANDSHAKE_SECONDS", 0.05)
    await site.start(ANY, context=server_context())
    async with unfinished(site.port) as pending:
        assert await pending.rest() == b""


async def test_a_client_that_sends_nothing_uses_no_connection(site):
    await site.start(ANY)
    async with client(site.port), client(site.port) as asking:
        assert (await asking.ask())[0] == 200
        assert connections(site) == 1


async def test_a_client_without_a_complete_header_is_disconnected(monkeypatch):
    monkeypatch.setattr(server, "IDLE_SECONDS", 0.05)
    site = Site()
    await site.start(ANY)
    async with client(site.port) as slow:
        slow.send("GET / HTTP/1.1\r\n")
        assert await slow.rest() == b""
    await site.server.close()


async def test_a_client_that_does_not_read_is_disconnected(site, monkeypatch):
    monkeypatch.setattr(server, "UNREAD_SECONDS", 0.1)
    await site.start(ANY)
    async with client(site.port) as deaf:
        deaf.writer.transport.pause_reading()
        deaf.send("GET /large HTTP/1.1\r\nHost: x\r\n\r\n")
        await until(lambda: site.waiting)
        await until(lambda: not connections(site))


async def test_close_waits_for_open_requests(site):
    await site.start(ANY)
    async with client(site.port) as asking, client(site.port) as idle:
        await idle.ask()
        asking.send("GET /wait HTTP/1.1\r\nHost: x\r\n\r\n")
        await until(lambda: site.waiting)
        closing = asyncio.create_task(site.server.close())
        assert await idle.rest() == b""
        site.go_on.set()
        assert await asking.answer() == (200, "waited")
        await closing


async def test_close_does_not_wait_for_slow_clients(site):
    await site.start(ANY, context=server_context())
    asking = client_context()
    async with (
        unfinished(site.port),
        client(site.port, context=asking) as deaf,
        client(site.port, context=asking) as late,
    ):
        deaf.writer.transport.pause_reading()
        deaf.send("GET /large HTTP/1.1\r\nHost: x\r\n\r\n")
        late.send("GET /wait HTTP/1.1\r\nHost: x\r\n\r\n")
        await until(lambda: site.waiting == 2)
        await site.server.close()


async def test_invalid_requests_are_not_logged(site, caplog):
    await site.start(ANY)
    broken = "GET /body HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n"
    for text in (
        "\x16\x03\x01\r\n\r\n",
        "GET / HTTP/1.1\r\n A: b\r\n\r\n",
        "G\0T / HTTP/1.1\r\n\r\n",
        broken,
    ):
        async with client(site.port) as sender:
            sender.send(text)
            assert (await sender.rest()).startswith(b"HTTP/1.")
    async with client(site.port) as sender:
        sender.send("GET /body HTTP/1.1\r\nHost: x\r\nContent-Length: 10\r\n\r\nabc")
        await until(lambda: site.waiting)
    await until(lambda: not connections(site))
    assert caplog.text == ""


async def test_an_internal_error_is_logged(site, caplog):
    await site.start(ANY)
    async with client(site.port) as other:
        assert (await other.ask("/broken"))[0] == 500
    assert "a fault of ours" in caplog.text


def connections(site):
    return len(site.server._runner.server.connections)
