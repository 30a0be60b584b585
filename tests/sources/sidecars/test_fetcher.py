"""Fetching the reports of other sidecars."""

import errno
import itertools
import logging
import ssl
from unittest.mock import Mock

import aiohttp
import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Outcome, ProbeKind
from raft_exporter.config.schema import ReportsConfig, SidecarConfig
from raft_exporter.sources.sidecars import fetcher as reports
from raft_exporter.sources.sidecars.addresses import SidecarPlace, sidecar_places
from raft_exporter.sources.sidecars.fetch_loop import FetchTiming
from raft_exporter.sources.sidecars.fetcher import ReportFetcher
from raft_exporter.sources.sidecars.refusals import no_report
from raft_exporter.sources.sidecars.report import encode
from tests.serving import serving
from tests.sources.fakes import Script, advance, always, http, once
from tests.sources.sidecars.fetching import (
    GOOD,
    MESSAGE,
    OVERRIDE,
    TOKEN,
    Heard,
    closed_port,
    fetch,
    fetch_from,
    fetching,
)
from tests.waiting import until

IMPATIENT = FetchTiming(interval=0.005, timeout=0.02, connect=0.02)


async def test_only_a_sidecar_that_does_not_know_its_node_is_told_which_member_it_is():
    answers, requests, heard = [GOOD, http(b"", status="503 Service Unavailable")], [], Heard()
    heard.callbacks = replace(heard.callbacks, introduction=lambda: "id=n2")

    async def answer(reader, writer):
        while True:
            requests.append(await reader.readuntil(b"\r\n\r\n"))
            writer.write(answers.pop(0) if answers else GOOD)

    async with serving(answer) as port, fetching(f"http://127.0.0.1:{port}", heard):
        await until(lambda: len(requests) >= 4)
    assert [b"Raft-Member: id=n2" in each for each in requests[:4]] == [False, False, True, False]


async def test_a_report_is_evidence_and_its_age_is_the_duration_of_the_request():
    heard = await fetch(always(GOOD), 3)
    probe = heard.probes[0]
    assert (probe.peer, probe.kind, probe.outcome) == ("n2", ProbeKind.SIDECAR, Outcome.OK)
    assert probe.host_age == 0.0
    assert 0 < probe.round_trip < 5
    assert heard.reports[0] == replace(MESSAGE.report, age=probe.round_trip)
    assert heard.messages[0] == MESSAGE
    assert not heard.rejected


async def test_requests_are_sequential_on_one_connection():
    sidecar = always(GOOD)
    heard = await fetch(sidecar, 10)
    assert sidecar.connections == 1
    assert {each.count(b"\r\n\r\n") for each in sidecar.requests} == {1}
    assert len(sidecar.requests) <= len(heard.probes) + 1, "one unanswered request"
    assert sidecar.requests[0].startswith(b"GET /api/v1/report HTTP/1.1\r\n")
    assert b"Accept-Encoding: identity\r\n" in sidecar.requests[0]


FOREIGN = encode(replace(MESSAGE.report, reporter="n9"))


@pytest.mark.parametrize(
    ("answer", "reason"),
    [
        (http(FOREIGN), "wrong_node"),
        (http(b"{"), "malformed"),
        (http(b'{"version": 1}'), "version"),
        (http(b" " * (1024 * 1024 + 1)), "too_large"),
        (http(encode(MESSAGE.report), kind="text/html"), "content_type"),
        (http(b"", status="302 Found", extra="Location: /elsewhere\r\n"), "status"),
        (http(b"", status="503 Service Unavailable"), "no_node"),
        (b"SSH-2.0-OpenSSH_9.2\r\n", "broken"),
        (b"", "broken"),
        (GOOD[:-5], "broken"),
        (http(b"\x1f\x8b", extra="Content-Encoding: gzip\r\n"), "malformed"),
    ],
    ids=lambda value: str(value)[-30:],
)
async def test_an_invalid_response_is_counted_and_proves_the_host(answer, reason):
    heard = await fetch(once(answer))
    assert heard.outcomes() == {(Outcome.BAD_ANSWER, 0.0)}
    assert bool(heard.others) is (reason == "wrong_node")
    assert set(heard.rejected) == {reason}
    assert not heard.reports
    assert not heard.messages


async def test_an_endless_response_is_read_up_to_the_limit():
    sent = 0

    async def endless(reader, writer):
        nonlocal sent
        await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n\r\n")
        while True:
            writer.write(b" " * 65536)
            sent += 65536
            await writer.drain()

    assert set((await fetch(endless, 1)).rejected) == {"too_large"}
    assert sent < 64 * 1024 * 1024


@pytest.mark.parametrize("begin", [b"", GOOD[:-5]])
async def test_a_slow_or_hanging_sidecar_is_a_timeout_and_proves_nothing(begin):
    heard = await fetch(always(begin), timing=IMPATIENT)
    assert heard.outcomes() == {(Outcome.TIMEOUT, None)}
    assert not heard.rejected


@pytest.mark.parametrize(("on_host", "host_age"), [(True, 0.0), (False, None)])
async def test_a_refused_connection_proves_the_host_if_it_is_that_of_the_member(on_host, host_age):
    heard = await fetch_from(closed_port(), on_host=on_host)
    assert heard.outcomes() == {(Outcome.REFUSED, host_age)}
    assert not heard.rejected


async def test_an_invalid_host_name_is_a_local_error():
    assert (await fetch_from(f"http://{'a' * 64}.example:1", 3)).outcomes() == {(Outcome.LOCAL_ERROR, None)}


async def test_after_a_valid_report_any_response_proves_the_host():
    heard = await fetch(Script(GOOD, http(b"{"), http(FOREIGN), http(b"{")), 4, on_host=False)
    assert [each.host_age for each in heard.probes[:4]] == [0.0, 0.0, None, None]


async def test_an_invalid_override_is_counted_and_the_report_is_valid():
    bad = encode(MESSAGE.report, (replace(OVERRIDE, state="broken"), OVERRIDE), TOKEN)
    heard = await fetch(always(http(bad)))
    assert heard.rejected["override"] >= 1
    assert heard.messages[0].overrides == (OVERRIDE,)


async def test_an_internal_error_is_logged_and_does_not_end_the_loop(caplog):
    heard, broken = Heard(), Mock(side_effect=RuntimeError("a fault of ours"))
    heard.callbacks = replace(heard.callbacks, message=broken)
    async with serving(always(GOOD)) as port, fetching(f"http://127.0.0.1:{port}", heard):
        await until(lambda: broken.call_count >= 3)
    errors = {each.getMessage() for each in caplog.records if each.levelno >= logging.ERROR}
    assert errors == {"internal error while fetching a report"}


async def test_only_changes_are_logged_and_not_a_single_failure(caplog):
    caplog.set_level(logging.INFO, logger=reports.__name__)
    bad = http(b"{")
    await fetch(Script(GOOD, bad, GOOD, bad, bad, GOOD, *[bad] * 10, GOOD), 25)
    assert caplog.messages == ["receiving reports", "receiving no reports", "receiving reports"]


@pytest.mark.parametrize(
    ("h", "interval", "timeout", "expected"),
    [
        (1.0, None, None, FetchTiming(0.5, 0.8, 0.25)),
        (5.0, None, None, FetchTiming(2.5, 4.0, 1.0)),
        (0.2, None, None, FetchTiming(0.1, 0.5, 0.25)),
        (1.0, 0.1, 0.2, FetchTiming(0.1, 0.2, 0.2)),
        (1.2, 60.0, 60.0, FetchTiming(1.0, 0.96, 0.25)),
    ],
)
def test_timing(h, interval, timeout, expected):
    assert FetchTiming.of(h, interval, timeout) == expected


@given(h=st.floats(min_value=0.5, max_value=60))
def test_one_lost_report_leaves_no_gap(h):
    timing = FetchTiming.of(h, None, None)
    assert 1.2 * timing.interval + timing.timeout + 0.2 * timing.interval < 2 * h


KEY = aiohttp.client_reqrep.ConnectionKey(
    "n2", 1, is_ssl=False, ssl=True, proxy=None, proxy_auth=None, proxy_headers_hash=None
)


@pytest.mark.parametrize(
    ("error", "outcome", "reason"),
    [
        (TimeoutError(), Outcome.TIMEOUT, None),
        (aiohttp.ServerTimeoutError(), Outcome.TIMEOUT, None),
        (aiohttp.InvalidURL("x"), Outcome.LOCAL_ERROR, None),
        (
            aiohttp.ClientConnectorError(KEY, ConnectionRefusedError(errno.ECONNREFUSED, "")),
            Outcome.REFUSED,
            None,
        ),
        (aiohttp.ClientConnectorError(KEY, OSError(errno.EHOSTUNREACH, "")), Outcome.TIMEOUT, None),
        (aiohttp.ClientConnectorError(KEY, OSError(errno.EMFILE, "")), Outcome.LOCAL_ERROR, None),
        (aiohttp.ClientConnectorSSLError(KEY, ssl.SSLError(1, "x")), Outcome.BAD_ANSWER, "tls"),
        (aiohttp.ClientConnectorError(KEY, ConnectionResetError()), Outcome.BAD_ANSWER, "broken"),
        (aiohttp.ClientConnectorError(KEY, ConnectionResetError(104, "")), Outcome.BAD_ANSWER, "broken"),
        (aiohttp.ClientOSError(errno.ECONNRESET, ""), Outcome.BAD_ANSWER, "broken"),
        (aiohttp.ClientOSError(errno.EHOSTUNREACH, ""), Outcome.TIMEOUT, None),
        (aiohttp.ClientConnectionResetError("closing"), Outcome.BAD_ANSWER, "broken"),
        (aiohttp.ServerDisconnectedError(), Outcome.BAD_ANSWER, "broken"),
        (aiohttp.ClientPayloadError(), Outcome.BAD_ANSWER, "broken"),
    ],
)
def test_each_error_has_its_outcome_and_reason(error, outcome, reason):
    found = no_report(error)
    assert (found.outcome, found.reason) == (outcome, reason)


# where the sidecars are

MEMBERS = {"n1": "10.0.0.1:7000", "n2": "10.0.0.2:7000", "n3": "[fd00::3]:7000"}


def test_a_sidecar_is_on_the_host_of_its_member_unless_configured():
    assert sidecar_places(ReportsConfig(), MEMBERS) == {
        "n1": SidecarPlace("http://10.0.0.1:19641", on_host=True),
        "n2": SidecarPlace("http://10.0.0.2:19641", on_host=True),
        "n3": SidecarPlace("http://[fd00::3]:19641", on_host=True),
    }
    elsewhere = (SidecarConfig("n2", "http://proxy:1"), SidecarConfig("n9", "http://nobody:1"))
    assert sidecar_places(ReportsConfig(url="https://{host}", sidecars=elsewhere), MEMBERS) == {
        "n1": SidecarPlace("https://10.0.0.1", on_host=True),
        "n2": SidecarPlace("http://proxy:1", on_host=False),
        "n3": SidecarPlace("https://[fd00::3]", on_host=True),
    }


@pytest.mark.parametrize("address", ["nowhere", "[fe80::1%eth0]:7000", ""])
def test_an_address_that_is_not_valid_in_a_url_needs_a_configured_url(address):
    assert sidecar_places(ReportsConfig(), {"n2": address}) == {}
    given = ReportsConfig(sidecars=(SidecarConfig("n2", "http://b:1"),))
    assert sidecar_places(given, {"n2": address}) == {"n2": SidecarPlace("http://b:1", on_host=False)}


@pytest.mark.parametrize(
    ("url", "address", "on_host"),
    [
        ("http://10.0.0.2:1", "10.0.0.2:7000", True),
        ("https://[fd00:0::2]", "[fd00::2]:7000", True),
        ("http://N2.example:1", "n2.example:7000", True),
        ("http://10.0.0.3:1", "10.0.0.2:7000", False),
        ("http://n2:1", "nowhere", False),
    ],
)
def test_a_url_on_the_host_of_the_member_is_detected(url, address, on_host):
    given = ReportsConfig(sidecars=(SidecarConfig("n2", url),))
    assert sidecar_places(given, {"n2": address})["n2"].on_host is on_host


@pytest.mark.parametrize(("lost", "outcome"), [(2, (Outcome.OK, 0.0)), (4, (Outcome.TIMEOUT, None))])
async def test_a_connection_attempt_is_repeated_until_the_timeout_of_the_report(lost, outcome, monkeypatch):
    """The kernel repeats a lost SYN only after a second."""
    fetch_once, attempts = ReportFetcher._fetch_once, itertools.count(1)

    async def lossy(self, patience):
        if next(attempts) <= lost:
            advance(self.timing.connect)
            raise aiohttp.ConnectionTimeoutError
        return await fetch_once(self, patience)

    monkeypatch.setattr(ReportFetcher, "_fetch_once", lossy)
    (first, *_) = (await fetch(always(GOOD), 1, timing=FetchTiming(interval=5, timeout=4, connect=1))).probes
    assert (first.outcome, first.host_age) == outcome
