"""The connections to the other sidecars, and changes of their configuration."""

import json
import time
from collections import Counter

import pytest
from aiohttp.test_utils import TestServer
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, Report, Server
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.reports import MAX_REPORTERS
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.config import ReportsConfig, SidecarConfig
from raft_exporter.config.schema import TlsConfig
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import StartError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.fetch_loop import FetchTiming
from raft_exporter.sources.sidecars.others import OtherSidecars, choose_reporters
from raft_exporter.sources.sidecars.proof import verify_request
from raft_exporter.sources.sidecars.report import Message, encode
from raft_exporter.sources.sidecars.trust import ReportTrust
from raft_exporter.storage.event_recorder import EventRecorder
from raft_exporter.storage.events import EventLog
from raft_exporter.storage.overrides import OverrideService
from tests.serving import serving
from tests.sources.fakes import always, http
from tests.sources.sidecars.signed_answers import proved, to_question
from tests.waiting import until
from tests.web.fake_sidecar import FakeSidecar

OVERRIDE = Override(1e9, "n2", "offline", 2e9, "eve", "disk swap", "n2")
SECRET = "a-secret-of-the-cluster"


def servers(port):
    return Configuration(tuple(Server(f"n{each}", f"127.0.0.{each}:{port}") for each in (1, 2, 3)), 7)


class PeersOfN1:
    """The peers of n1, and the evidence that they return."""

    def __init__(self):
        self.table = ClusterState(Thresholds.of(0.1), (), 0.0)
        self.table.take(NodeIdentity("n1", "127.0.0.1:7000"), 0.0)
        self.table.take(servers(7000), 0.0)
        self.heard = []
        self.overrides = []
        self.token = None
        self.peers = OtherSidecars(self.table, self.heard.append, self.take, lambda: self.token)

    def take(self, entries, *, fresh):
        self.overrides += entries

    def apply(self, reports):
        self.peers.apply(reports, ReportTrust.of(reports, self.peers.trust))
        self.peers.update(0.0)

    def fetchers(self):
        return {fetcher.peer: fetcher for fetcher in self.peers._fetchers.workers()}

    async def reports_of(self, *peers):
        """Wait for a new report from each peer."""
        self.heard.clear()
        await until(lambda: {each.reporter for each in self.heard if isinstance(each, Report)} >= set(peers))


@pytest.fixture
async def n1():
    made = PeersOfN1()
    yield made
    await made.peers.close()


def reporting(peer):
    return always(http(encode(Report(peer, ()))))


def reports_at(**ports):
    """Return the configuration of sidecars on loopback. The ports of the others are closed."""
    sidecars = tuple(SidecarConfig(peer, f"http://127.0.0.1:{port}") for peer, port in ports.items())
    return ReportsConfig(url=f"http://{{host}}:{free_ports(1)[0]}", sidecars=sidecars)


async def test_overrides_of_another_cluster_are_ignored(n1):
    for port in (8000, 7000):
        report = Report("n2", (), configuration=servers(port))
        n1.peers._message(Message(report=report, overrides=(OVERRIDE,)))
        assert n1.overrides == ([] if port == 8000 else [OVERRIDE])


@pytest.mark.parametrize("copied", [True, False])
async def test_a_copied_report_does_not_bring_back_an_old_override(n1, copied):
    """The sidecar is new, so it does not know whether the override was cleared."""
    token = Secret("the-token-of-the-operators")
    log = EventRecorder(EventLog(10), time.time, lambda _: None)
    service = OverrideService(n1.table, log, time.time)
    n1.peers = OtherSidecars(n1.table, n1.heard.append, service.take, lambda: token)
    old = replace(OVERRIDE, set_at=time.time() - 3600, expires_at=time.time() + 3600)
    body = encode(Report("n2", ()), (old,), token)

    def answer(authorization):
        request = verify_request(authorization, [token])
        return http(body) if copied else proved(body, request.proof(200, body))

    async with serving(to_question(answer)) as port:
        n1.apply(reports_at(n2=port))
        for _ in range(2):
            await n1.reports_of("n2")
        assert n1.table.overrides == ({} if copied else {"n2": old})


@pytest.mark.parametrize(("length", "shared"), [(15, False), (16, True)])
async def test_a_report_has_overrides_only_if_the_token_is_hard_to_guess(n1, length, shared):
    n1.token = Secret("x" * length)
    report = json.loads(n1.peers.report(n1.table.report(0.0), [OVERRIDE]) or b"")
    assert (bool(report["overrides"]), bool(report["overrides_proof"])) == (shared, shared)


async def test_the_pass_of_a_member_is_learned_from_its_refusal_and_its_digest_is_no_pass(n1):
    n2 = PeersOfN1().peers
    sidecar = FakeSidecar()
    sidecar.access.pass_digest = n2.pass_digest
    sidecar.access.take(None, None, lambda: [Secret(SECRET)])
    assert not any(map(n1.peers.is_members_pass, ("", n2._pass)))
    async with TestServer(sidecar.app()) as server:
        n1.apply(reports_at(n2=server.port))
        await until(lambda: n1.table.inputs.rejected["report", "unauthorized"])
    shown = (n2._pass, n2.pass_digest, n1.peers._pass, "", "\udcff")
    assert [*map(n1.peers.is_members_pass, shown)] == [True, False, False, False, False]


async def test_a_configuration_change_only_reconnects_sidecars_with_a_new_url(n1):
    two, three, moved = map(reporting, ("n2", "n3", "n3"))
    async with serving(two) as n2, serving(three) as n3, serving(moved) as new:
        n1.apply(reports_at(n2=n2, n3=n3))
        await n1.reports_of("n2", "n3")
        before = n1.fetchers()
        n1.apply(replace(reports_at(n2=n2, n3=new), timeout=0.3, interval=0.01))
        await n1.reports_of("n2", "n3")
        after = n1.fetchers()
        assert after["n2"] is before["n2"]
        assert after["n3"] is not before["n3"]
        assert after["n2"].timing.timeout == 0.3
        assert [each.connections for each in (two, three, moved)] == [1, 1, 1]


async def test_reports_can_be_disabled_and_enabled(n1):
    for enabled in (True, False, True):
        n1.apply(ReportsConfig(enabled=enabled, url="http://{host}:1"))
        assert n1.peers.with_address() == ({"n2": True, "n3": True} if enabled else {})
        assert n1.peers.urls() == {f"n{each}": f"http://127.0.0.{each}:1" for each in (1, 2, 3)}


async def test_a_new_secret_reconnects_the_sidecars(n1, tmp_path):
    file = tmp_path / "secret"
    file.write_text(SECRET)
    async with serving(reporting("n2")) as port:
        plain = reports_at(n2=port)
        n1.apply(plain)
        await n1.reports_of("n2")
        assert n1.peers.secrets() is None
        first = n1.fetchers()["n2"]
        n1.apply(replace(plain, token_file=str(file)))
        second = n1.fetchers()["n2"]
        assert second is not first
        n1.apply(replace(plain, token_file=str(file), tls=TlsConfig(verify=False)))
        assert n1.fetchers()["n2"] is second, "TLS settings do not apply to http"
        await until(lambda: n1.table.inputs.rejected["report", "unproved"])
        assert "does not prove the secret" in n1.peers.hints()["n2"]
        assert [each.reveal() for each in n1.peers.secrets()] == [SECRET]


@pytest.mark.parametrize(
    ("text", "reports", "expected"),
    [
        (None, ReportsConfig(token_file="s"), r"^reports\.token_file: a relative path of .*: No such file"),
        (
            "short",
            ReportsConfig(token_file="s"),
            r"^reports\.token_file: a relative path of .*: expected one secret",
        ),
        (None, ReportsConfig(tls=TlsConfig(ca_file="s")), r"^reports\.tls: TLS files: No such file"),
        ("none", ReportsConfig(tls=TlsConfig(cert_file="s")), r"^reports\.tls: TLS files: "),
    ],
)
def test_an_invalid_file_is_an_error_that_names_it(tmp_path, monkeypatch, text, reports, expected):
    monkeypatch.chdir(tmp_path)
    if text is not None:
        (tmp_path / "s").write_text(text)
    with pytest.raises(StartError, match=expected):
        ReportTrust.of(reports, ReportTrust())


async def test_a_file_that_became_invalid_rejects_the_new_configuration(n1, tmp_path):
    file = tmp_path / "s"
    file.write_text(SECRET)
    reports = replace(reports_at(), token_file=str(file))
    n1.apply(reports)
    file.write_text("short")
    with pytest.raises(StartError, match=r"^reports\.token_file: "):
        ReportTrust.of(reports, n1.peers.trust)
    assert n1.peers.secrets() is not None


def test_a_large_cluster_uses_the_reports_of_the_leader_and_of_different_others():
    members = [f"n{number}" for number in range(1, 51)]
    chosen = {own: choose_reporters(members, own, "n7") for own in members}
    assert all(len(set(each) - {own}) == MAX_REPORTERS for own, each in chosen.items())
    assert all("n7" in each for own, each in chosen.items() if own != "n7")
    used = Counter(peer for each in chosen.values() for peer in each)
    assert len(used) == 50
    assert max(count for peer, count in used.items() if peer != "n7") <= 2 * MAX_REPORTERS


def test_a_cluster_of_nine_uses_all_reports():
    members = [f"n{number}" for number in range(1, 10)]
    assert choose_reporters(members, "n1", "n2") == members[1:]


@pytest.mark.parametrize(
    ("size", "limit", "gap"), [(9, None, 0.0), (10, None, 0.06), (256, None, 0.06), (10, 0.02, 0.005)]
)
async def test_a_request_waits_only_in_a_large_cluster_and_well_within_its_timeout(n1, size, limit, gap):
    members = tuple(Server(f"n{each}", f"127.0.0.1:{7000 + each}") for each in range(1, size + 1))
    n1.table.take(Configuration(members, 8), 0.0)
    n1.apply(ReportsConfig(enabled=False, timeout=limit))
    assert n1.peers.report_gap == pytest.approx(gap)


@pytest.mark.parametrize(("interval", "calm"), [(None, True), (None, False), (10.0, False)])
def test_the_last_report_stays_valid_while_a_request_waits_and_travels(interval, calm):
    timing, round_trip = FetchTiming.of(1.0, interval, None), 0.35
    age = timing.interval * (3 if calm else 1) + timing.report_gap(calm=calm) + round_trip
    assert age < Thresholds.of(1.0).suspect_after
