"""Tests of the reload."""

import asyncio
import logging
import socket
import threading
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from pathlib import Path
from unittest.mock import Mock

import bcrypt
import pytest
import trustme
from aiohttp import ClientSession, encode_basic_auth
from msgspec.structs import replace
from prometheus_client.parser import text_string_to_metric_families

from lab.certificates import write_tls_dir
from raft_exporter.cluster.thresholds import Policy
from raft_exporter.config import reloader, web_file
from raft_exporter.config.reloader import Reloader
from raft_exporter.config.schema import (
    ApiConfig,
    Config,
    LogConfig,
    NodeConfig,
    ObserverConfig,
    PeerConfig,
    ProbeConfig,
    ReportsConfig,
    StoreConfig,
    TlsConfig,
    WebConfig,
)
from raft_exporter.runtime.dns_lookups import MAX_LOOKUPS, LookupThreads
from raft_exporter.runtime.errors import ConfigError, RaftExporterError, StartError
from raft_exporter.sidecar import Sidecar
from raft_exporter.sources import certificate_files
from tests.running_sidecar import RaftPort, configuration, connect_observer, states
from tests.waiting import until

H = 0.3


class Reloaded:
    """A running sidecar, and the configuration or error that its next reload gets."""

    def __init__(self, config: Config) -> None:
        self.config = config
        self.fault: RaftExporterError | None = None
        self.sidecar = Sidecar(config, load=self.load)
        self.urls: list[str] = []

    def load(self) -> Config:
        if self.fault is not None:
            raise self.fault
        return self.config

    async def to(self, **changes: object) -> Sequence[str]:
        """Change these sections of the configuration, and reload it."""
        self.config = replace(self.config, **changes)
        return await self.sidecar.reload()

    async def metrics(self) -> dict[str, float]:
        """Return the samples without labels."""
        async with ClientSession() as session, session.get(f"{self.urls[0]}/metrics") as response:
            assert response.status == 200
            text = await response.text()
        families = text_string_to_metric_families(text)
        return {each.name: each.value for family in families for each in family.samples if not each.labels}


@asynccontextmanager
async def running(config: Config) -> AsyncIterator[Reloaded]:
    reloaded, stop = Reloaded(config), asyncio.Event()
    try:
        reloaded.urls = await reloaded.sidecar.start()
        judging = asyncio.create_task(reloaded.sidecar.run_until(stop))
        yield reloaded
        stop.set()
        await judging
    finally:
        await reloaded.sidecar.stop()


def config(**sections):
    """Return the configuration of a sidecar without an observer, with some other sections."""
    node, web = NodeConfig(id="n1", heartbeat_timeout=H), WebConfig(listen=("127.0.0.1:0",))
    return replace(Config(node=node, web=web, observer=ObserverConfig(listen=())), **sections)


async def test_a_reload_keeps_the_connection_and_state_of_other_members():
    n2, n3 = RaftPort(b"n2"), RaftPort(b"n3")
    # With H, a short pause on a busy machine makes the probe give up a connection, and open another one.
    patient = {"node": NodeConfig(id="n1", heartbeat_timeout=1.0), "probe": ProbeConfig(timeout=1.0)}
    async with n2.open() as second, n3.open() as third:
        async with running(config(**patient, peers=(PeerConfig("n2", second),))) as it:
            await until(lambda: states(it.sidecar).get("n2") == "online")
            since = it.sidecar.state.members["n2"].detected.since
            await it.to(peers=(PeerConfig("n2", second), PeerConfig("n3", third)))
            await until(lambda: states(it.sidecar).get("n3") == "online")
            assert it.sidecar.state.members["n2"].detected.since == since
            assert (n2.connections, n3.connections) == (1, 1)
            await it.to(peers=(PeerConfig("n3", third),))
            assert set(it.sidecar.state.members) == {"n1", "n3"}
            assert (n2.connections, n3.connections) == (1, 1)


async def test_the_observer_stays_connected_during_a_reload(tmp_path):
    path = tmp_path / "observer"
    async with running(config(observer=ObserverConfig(listen=(f"unix:{path}",)))) as it:
        observer = await connect_observer(path, configuration(n1="127.0.0.1:1", n2="127.0.0.1:2"))
        await until(lambda: set(it.sidecar.state.members) == {"n1", "n2"})
        await it.to(policy=Policy(suspect_after=3.0), peers=(PeerConfig("n9", "127.0.0.1:9"),))
        assert it.sidecar.state.inputs.up["observer"]
        assert set(it.sidecar.state.members) == {"n1", "n2"}
        assert it.sidecar.state.thresholds.suspect_after == pytest.approx(3 * H)
        observer.close()
        await observer.wait_closed()


def unreadable(folder: Path) -> dict[str, tuple[Config, Config | RaftExporterError]]:
    """By name: a configuration, and one that a reload can't apply. ``folder`` has a file "gone" at first."""
    web, gone = WebConfig(listen=("127.0.0.1:0",)), TlsConfig(ca_file=str(folder / "gone"))
    api = NodeConfig(id="n1", heartbeat_timeout=H, api=ApiConfig(url="https://127.0.0.1:1", tls=gone))
    plain = config()
    return {
        "the file": (plain, ConfigError(["c.yml: web.listen: expected an address, got 'x'", "c.yml: b: no"])),
        "web.token_file": (plain, config(web=replace(web, token_file="/nowhere"))),
        "web.config_file": (plain, config(web=replace(web, config_file="/nowhere"))),
        "reports.token_file": (plain, config(reports=ReportsConfig(token_file="/nowhere"))),
        "reports.tls": (plain, config(reports=ReportsConfig(tls=TlsConfig(ca_file="/nowhere")))),
        "probe.tls": (config(probe=ProbeConfig(tls=gone)),) * 2,
        "node.api.tls": (config(node=api),) * 2,
    }


@pytest.mark.parametrize("where", unreadable(Path()))
async def test_a_reload_that_fails_changes_nothing_and_logs_the_error(where, caplog, tmp_path):
    trustme.CA().cert_pem.write_to_path(tmp_path / "gone")
    before, after = unreadable(tmp_path)[where]
    before = replace(before, peers=(PeerConfig("n2", "127.0.0.1:1"),))
    async with running(before) as it:
        succeeded_at = (await it.metrics())["raft_exporter_config_last_reload_success_timestamp_seconds"]
        (tmp_path / "gone").unlink()
        if isinstance(after, Config):
            it.config = after
        else:
            it.fault = after
        with pytest.raises((ConfigError, StartError)) as caught:
            await it.to(peers=(PeerConfig("n3", "127.0.0.1:1"),), policy=Policy(rise_span=9.0))
        assert "\n" not in str(caught.value)
        assert set(states(it.sidecar)) == {"n1", "n2"}
        assert it.sidecar.state.thresholds.rise_span != pytest.approx(9 * H)
        metrics = await it.metrics()
        assert metrics["raft_exporter_config_last_reload_successful"] == 0
        assert metrics["raft_exporter_config_last_reload_success_timestamp_seconds"] == succeeded_at
        assert caplog.messages.count("reload failed, keeping previous configuration") == 1
        trustme.CA().cert_pem.write_to_path(tmp_path / "gone")
        it.fault, it.config = None, before
        await it.to(policy=Policy(rise_span=9.0))
        assert it.sidecar.state.thresholds.rise_span == pytest.approx(9 * H)
        assert (await it.metrics())["raft_exporter_config_last_reload_successful"] == 1


PEERS = (PeerConfig("n2", "127.0.0.1:1"), PeerConfig("n3", "127.0.0.1:2"))


@pytest.mark.parametrize(
    ("before", "after", "missing"),
    [
        ({"peers": PEERS}, {"peers": ()}, "peers"),
        ({"reports": ReportsConfig(token_file="token")}, {"reports": ReportsConfig()}, "reports.token_file"),
        (
            {"reports": ReportsConfig(url="https://{host}")},
            {"reports": ReportsConfig()},
            "https in reports.url",
        ),
        (
            {"reports": ReportsConfig(tls=TlsConfig(ca_file="ca.pem"))},
            {"reports": ReportsConfig(tls=TlsConfig(verify=False))},
            "reports.tls.ca_file, reports.tls.verify",
        ),
        (
            {"web": WebConfig(listen=("127.0.0.1:0",), token_file="token", config_file="web.yml")},
            {"web": WebConfig()},
            "web.config_file, web.token_file",
        ),
    ],
)
async def test_a_reload_does_not_remove_members_tokens_or_tls(before, after, missing, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    trustme.CA().cert_pem.write_to_path("ca.pem")
    (tmp_path / "token").write_text("0123456789abcdef")
    (tmp_path / "web.yml").write_text("{}")
    async with running(config(**before)) as it:
        with pytest.raises(
            ConfigError, match=rf"^expected {missing} as before: a reload does not remove this"
        ):
            await it.to(**after, policy=Policy(rise_span=9.0))
        assert it.sidecar.state.thresholds.rise_span != pytest.approx(9 * H)
        assert (await it.metrics())["raft_exporter_config_last_reload_successful"] == 0
        assert await it.to(**before) == ()


async def test_an_internal_error_in_a_reload_is_reported():
    async with running(config()) as it:
        it.fault = ZeroDivisionError("ours")
        with pytest.raises(StartError, match=r"internal error: ZeroDivisionError\('ours'\)"):
            await it.sidecar.reload()
        it.fault = None
        await it.sidecar.reload()
        assert (await it.metrics())["raft_exporter_config_last_reload_successful"] == 1


async def test_a_reload_names_the_changed_keys_that_need_a_restart(caplog, tmp_path):
    async with running(config()) as it:
        before = it.config
        new = {
            "node": NodeConfig(id="n7", heartbeat_timeout=2 * H),
            "web": WebConfig(listen=("127.0.0.1:1",)),
            "store": StoreConfig(path=str(tmp_path / "state.db")),
            "probe": ProbeConfig(tls=TlsConfig()),
        }
        keys = ("node.id", "web.listen", "probe.tls", "store.path")
        for _ in range(2):
            assert await it.to(**new, policy=Policy(rise_span=9.0)) == keys
        (line, _) = [record for record in caplog.records if record.getMessage() == "restart needed"]
        assert vars(line)["fields"] == {"keys": "node.id, web.listen, probe.tls, store.path"}
        assert it.sidecar.state.thresholds.rise_span == pytest.approx(9 * 2 * H)
        assert it.sidecar.view().node.id == "n1"
        assert not (tmp_path / "state.db").exists()
        it.config = before
        assert await it.to() == ()
        assert (await it.metrics())["raft_exporter_config_last_reload_successful"] == 1


async def test_a_reload_changes_the_log_level():
    root = logging.getLogger()
    level, handlers = root.level, list(root.handlers)
    try:
        async with running(config()) as it:
            await it.to(log=LogConfig(level="error"))
            assert root.level == logging.ERROR
            await it.to(log=LogConfig(level="debug", format="json"))
            assert root.level == logging.DEBUG
    finally:
        root.setLevel(level)
        root.handlers[:] = handlers


def write_users(file: Path, hashed: str) -> None:
    """Replace the web configuration file."""
    new = file.with_suffix(".new")
    new.write_text(f"basic_auth_users: {{ann: {hashed}}}")
    new.rename(file)


def hashed(password: str) -> str:
    return bcrypt.hashpw(password.encode(), bcrypt.gensalt(4)).decode()


@pytest.fixture
def file(tmp_path, monkeypatch):
    """Return a web configuration file with the password "first". A sidecar notices a change at once."""
    monkeypatch.setattr(reloader, "_CHECK_SECONDS", 0.01)
    write_users(tmp_path / "web.yml", hashed("first"))
    return tmp_path / "web.yml"


def running_with(file):
    return running(config(web=WebConfig(listen=("127.0.0.1:0",), config_file=str(file))))


async def accepts(it: Reloaded, password: str) -> bool:
    """Return whether the sidecar accepts this password."""
    headers = {"Authorization": encode_basic_auth("ann", password)}
    async with ClientSession() as session, session.get(f"{it.urls[0]}/-/healthy", headers=headers) as answer:
        return answer.status == 200


async def test_a_changed_web_configuration_is_used_and_an_invalid_one_is_logged_once(
    file, monkeypatch, caplog
):
    caplog.set_level(logging.INFO, "raft_exporter")
    load = Mock(wraps=web_file.load)
    monkeypatch.setattr(web_file, "load", load)
    async with running_with(file) as it:
        assert await accepts(it, "first")
        write_users(file, hashed("second"))
        await until(lambda: "configuration reloaded" in caplog.messages)
        assert (await accepts(it, "first"), await accepts(it, "second")) == (False, True)
        write_users(file, "nothing")
        read = load.call_count
        await until(lambda: load.call_count >= read + 9)
        assert caplog.messages.count("reload failed, keeping previous configuration") == 1
        assert not it.sidecar._reloader.reloads.successful
        assert await accepts(it, "second")
        write_users(file, hashed("third"))
        await until(lambda: it.sidecar._reloader.reloads.successful)
        assert (await accepts(it, "second"), await accepts(it, "third")) == (False, True)


@pytest.mark.parametrize("text", ["", "http_server_config: {}\n", "basic_auth_users:\n", "{}"])
async def test_a_web_configuration_that_lost_its_users_is_not_used(text, file):
    async with running_with(file) as it:
        file.write_text(text)
        await until(lambda: not it.sidecar._reloader.reloads.successful)
        with pytest.raises(ConfigError, match=r"web\.yml: "):
            await it.sidecar.reload()
        assert (await accepts(it, "first"), await accepts(it, "second")) == (True, False)
        write_users(file, hashed("second"))
        await until(lambda: it.sidecar._reloader.reloads.successful)
        assert (await accepts(it, "first"), await accepts(it, "second")) == (False, True)


@pytest.mark.parametrize("cause", ["invalid", "not applied"])
async def test_a_renewed_file_does_not_hide_a_configuration_that_is_not_in_use(cause, file, caplog):
    caplog.set_level(logging.INFO, "raft_exporter")
    async with running_with(file) as it:
        it.fault = ConfigError(["c.yml: no"]) if cause == "invalid" else None
        with pytest.raises(RaftExporterError):
            await it.to(reports=ReportsConfig(token_file="/nowhere"))
        write_users(file, hashed("second"))
        await until(lambda: "configuration reloaded" in caplog.messages)
        assert not it.sidecar._reloader.reloads.successful
        it.fault = None
        await it.to(reports=ReportsConfig())
        assert it.sidecar._reloader.reloads.successful


async def test_doctor_does_not_pass_the_loaded_certificate_while_its_renewal_is_unusable(file, monkeypatch):
    monkeypatch.setattr(certificate_files, "_INTERVAL", 0.01)

    def shown():
        return [each for each in it.sidecar.checkup().checks if each.name == "certificate"]

    write_tls_dir(file.parent, trustme.CA().create_child_ca(), "127.0.0.1")
    key, usable = file.with_name("tls.key"), file.with_name("tls.key").read_bytes()
    async with running_with(file) as it:
        file.write_text(file.read_text() + "\ntls_server_config: {cert_file: tls.crt, key_file: tls.key}\n")
        await until(shown)
        it.fault = ConfigError(["c.yml: no"])  # a fault elsewhere says nothing about the certificate
        with pytest.raises(ConfigError):
            await it.sidecar.reload()
        assert [each.ok for each in shown()] == [True]

        trustme.CA().private_key_pem.write_to_path(key)
        await until(lambda: not shown()[0].ok)
        assert "a reload has failed" in shown()[0].text
        key.write_bytes(usable)
        await until(lambda: shown()[0].ok)


async def test_a_file_that_is_moved_back_ends_the_failure(file):
    async with running_with(file) as it:
        away = file.rename(file.with_suffix(".old"))
        await until(lambda: not it.sidecar._reloader.reloads.successful)
        away.rename(file)
        await until(lambda: it.sidecar._reloader.reloads.successful)


async def test_changed_files_are_used_while_all_name_lookups_hang(file, monkeypatch):
    loop, answered = asyncio.get_running_loop(), threading.Event()
    loop.set_default_executor(LookupThreads())
    async with running_with(file) as it:
        monkeypatch.setattr(socket, "getaddrinfo", lambda *_: answered.wait())
        lookups = [asyncio.ensure_future(loop.getaddrinfo("n2.example", 1)) for _ in range(MAX_LOOKUPS)]
        await asyncio.sleep(0)
        with pytest.raises(socket.gaierror):
            await loop.getaddrinfo("n2.example", 1)
        write_users(file, hashed("second"))
        async with asyncio.timeout(10):
            while not await accepts(it, "second"):
                pass
        await it.to(policy=Policy(rise_span=9.0))
        answered.set()
        await asyncio.gather(*lookups)


async def test_files_that_are_unusable_only_for_a_moment_are_no_failed_reload(monkeypatch):
    monkeypatch.setattr(reloader, "_CHECK_SECONDS", 0.0)
    usable, results = [False] * 6 + [True] + [False] * 8, []

    async def apply(_: Config) -> None:
        results.append(watcher.reloads.successful)
        if len(results) > len(usable) or not usable[len(results) - 1]:
            raise StartError("the key does not match")

    watcher = Reloader(Config(), Config, apply, lambda: 0.0)
    watching = asyncio.create_task(watcher.watch(lambda: True, apply))
    await until(lambda: len(results) >= len(usable))
    watching.cancel()
    assert results[: len(usable)] == [True] * 14 + [False]


async def test_the_check_for_changed_files_survives_every_error(monkeypatch, caplog):
    monkeypatch.setattr(reloader, "_CHECK_SECONDS", 0.0)
    errors: list[Exception] = [RuntimeError("no thread"), OSError("no disk"), StartError("no file")]
    applied = asyncio.Event()

    def changed() -> bool:
        if errors:
            raise errors.pop(0)
        return True

    async def apply(_: Config) -> None:
        applied.set()

    watching = asyncio.create_task(Reloader(Config(), Config, apply, lambda: 0.0).watch(changed, apply))
    async with asyncio.timeout(10):
        await applied.wait()
    watching.cancel()
    failures = [record for record in caplog.records if record.levelno == logging.ERROR]
    assert [str(vars(record)["fields"]["error"]) for record in failures] == [
        "internal error: RuntimeError('no thread')",
        "internal error: OSError('no disk')",
        "no file",
    ]
