"""Five hundred reloads during scrapes, half of them with an invalid configuration."""

import asyncio
import os
import signal
import sys
import time

import pytest
import yaml
from aiohttp import ClientSession, ClientTimeout

from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.demo.cluster import Process
from raft_exporter.demo.ports import free_ports
from tests.integration.kernel import descriptors, memory
from tests.integration.observer_lines import line
from tests.integration.scrape import Scrape
from tests.running_sidecar import RaftPort
from tests.waiting import until

pytestmark = pytest.mark.part("other")

RELOADS = 500
SCRAPES_PER_SECOND = 20
WARMUP = 50
"""Reloads before the first measurement of memory and descriptors."""
RENEWED_AFTER = 10
"""Seconds after which a probe replaces its connection, with or without a reload."""
RELOAD_METRIC = "raft_exporter_config_last_reload_successful"
HEARTBEAT_METRIC = "raft_peer_heartbeats_total"
TOKEN = "hush"


class Load:
    """Scrape a sidecar, send heartbeats as its observer, and write its configuration file."""

    def __init__(self, home, session, n2):
        self.home = home
        self.session = session
        self.n2 = n2
        (self.port,) = free_ports(1)
        self.url = f"http://127.0.0.1:{self.port}"
        self.file = home / "raft-exporter.yml"
        self.socket = home / "observer"
        self.token = home / "token"
        self.token.write_text(TOKEN)
        self.failures = []
        self.scrapes = 0
        self.heartbeats = 0
        self.ended = False

    def valid_config(self, number):
        """Return the configuration with this number. It differs from the one before it."""
        more = [{"id": "n3", "address": "127.0.0.1:9"}] if number % 4 == 0 else []
        return {
            "node": {"id": "n1", "heartbeat_timeout": "500ms"},
            "peers": [{"id": "n2", "address": self.n2}, *more],
            "observer": {"listen": [f"unix:{self.socket}"]},
            "web": {"listen": [f"127.0.0.1:{self.port}"], "token_file": str(self.token)},
            "policy": {"stall_after": 10.0 + number % 7},
            "reports": {"url": f"http://{{host}}:{9 + number % 3}"},
            "store": {"path": str(self.home / "state.db")},
            "log": {"level": ("info", "warning")[number % 2]},
        }

    def invalid_config(self, number):
        """Return a configuration that is invalid, or that names a file that does not exist."""
        changes = [
            {"policy": {"suspect_after": -1}},
            {"web": {"token_file": str(self.home / "nowhere")}},
            {"web": {"token_file": str(self.token), "config_file": str(self.home / "nowhere")}},
            {"reports": {"token_file": str(self.home / "nowhere")}},
            {"reports": {"tls": {"ca_file": str(self.home / "nowhere")}}},
            {"nonsense": True},
        ]
        return self.valid_config(number) | changes[number % len(changes)]

    def write(self, config):
        """Replace the configuration file."""
        new = self.home / "new.yml"
        new.write_text(yaml.safe_dump(config))
        new.rename(self.file)

    async def scrape(self):
        """Return the parsed metrics."""
        return Scrape(await self.text())

    async def text(self):
        """Return the metrics as text."""
        async with self.session.get(f"{self.url}/metrics") as response:
            assert response.status == 200
            return await response.text()

    async def scrape_continuously(self):
        """Scrape twenty times per second, and collect the errors."""
        loop = asyncio.get_running_loop()
        due = loop.time()
        while not self.ended:
            self.scrapes += 1
            try:
                await self.text()
            except Exception as error:
                self.failures.append(repr(error))
            due += 1 / SCRAPES_PER_SECOND
            await asyncio.sleep(max(due - loop.time(), 0))

    async def observe(self):
        """Send heartbeats of n2, as the observer of a leader does."""
        _, writer = await asyncio.open_unix_connection(self.socket)
        peer = {"peer": "n2", "count": 1, "last_age_ms": 0, "sum_ms": 1, "buckets": [1] + [0] * len(BOUNDS)}
        writer.write(
            line(type="hello", age_ms=0, stream_version=1, node_id="n1", heartbeat_timeout_ms=500)
            + line(type="stats", age_ms=0, stats={"state": "Leader", "term": "3"})
        )
        while not self.ended:
            writer.write(line(type="heartbeats", age_ms=0, peers=[peer]))
            self.heartbeats += 1
            await writer.drain()
            await asyncio.sleep(0.02)
        writer.write(line(type="dropped", age_ms=0, count=7))
        await writer.drain()
        try:
            await until_value(self, "raft_exporter_observations_dropped_total", 7)
        finally:
            writer.close()
            await writer.wait_closed()


async def until_value(load, metric, value):
    sample = f"\n{metric} {value:g}\n"
    async with asyncio.timeout(30):
        while sample not in await load.text():
            await asyncio.sleep(0.01)


async def test_five_hundred_reloads_do_not_affect_scrapes_and_connections(home, tmp_path):
    n2 = RaftPort(b"n2")
    headers = {"Authorization": f"Bearer {TOKEN}"}
    async with (
        n2.open() as address,
        ClientSession(headers=headers, timeout=ClientTimeout(total=10)) as session,
    ):
        load = Load(tmp_path, session, address)
        load.write(load.valid_config(0))
        command = [sys.executable, "-m", "raft_exporter", "run", "--config", str(load.file)]
        began = time.monotonic()
        process = home.run(Process("sidecar", command, tmp_path / "reloads.log"))
        await until(lambda: process.pid and load.socket.exists() and "serving" in process.log.read_text(), 30)
        tasks = [asyncio.create_task(load.scrape_continuously()), asyncio.create_task(load.observe())]
        await until_online(load)
        before = (0, 0.0)
        for number in range(1, RELOADS + 1):
            invalid = number % 2 == 0
            load.write(load.invalid_config(number) if invalid else load.valid_config(number))
            if number % 4 in {0, 1}:
                os.kill(process.pid, signal.SIGHUP)
                await until_value(load, RELOAD_METRIC, 0 if invalid else 1)
            else:
                async with session.post(f"{load.url}/-/reload") as response:
                    assert response.status == (422 if invalid else 200), await response.text()
            if number == WARMUP:
                before = descriptors(process.pid), memory(process.pid)
        load.write(load.valid_config(0))
        async with session.post(f"{load.url}/-/reload") as response:
            assert response.status == 200
        last = await load.scrape()
        load.ended = True
        await asyncio.gather(*tasks)
        after = await load.scrape()
        assert load.failures == []
        assert load.scrapes > RELOADS / 100 * SCRAPES_PER_SECOND
        assert after.value(HEARTBEAT_METRIC, peer="n2") == load.heartbeats
        assert last.value("raft_exporter_source_up", source="observer") == 1
        assert 1 <= n2.connections <= 1 + (time.monotonic() - began) // RENEWED_AFTER
        assert last.states["n2"] == "online"
        assert last.value("raft_peer_transitions_total", peer="n2", to="suspect") == 0
        # The number of descriptors varies with the scrapes.
        assert descriptors(process.pid) <= before[0] + 5
        assert memory(process.pid) <= before[1] + 8
        assert process.stop(10) == 0


async def until_online(load):
    async with asyncio.timeout(30):
        while (await load.scrape()).states.get("n2") != "online":
            await asyncio.sleep(0.01)
