"""Run sidecars of any version as processes with a simulated clock."""

import asyncio
import json
from collections.abc import Awaitable, Callable, Mapping
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any, Final, Self, TypeAlias

import aiohttp

from raft_exporter.demo.cluster import TOKEN, SidecarProcess
from tests.integration.scrape import Scrape
from tests.upgrade import accelerated

ROOT: Final = Path(__file__).parents[2]

Config: TypeAlias = Mapping[str, Any]
"""The content of a configuration file. It has no type, because another version reads it."""

H: Final = 1.0
"""HeartbeatTimeout in simulated seconds."""

_STEP: Final = H / 60
"""The step of the clock, in simulated seconds. A message between processes takes one step at most."""

_CHECK_INTERVAL: Final = H / 12
"""Simulated seconds between two checks of the sidecars."""

_TIMEOUT: Final = 30.0
"""Real seconds."""


class Clock:
    """The simulated time of all running sidecars. It advances only while a test waits for it."""

    def __init__(self) -> None:
        self.now = 1000.0
        self.running: set[Sidecar] = set()

    async def step(self) -> None:
        """Advance the time by one step, and wait until all sidecars are idle."""
        self.now += _STEP
        for sidecar in self.running:
            sidecar.send_time()
        for sidecar in self.running:
            await sidecar.wait_until_idle()

    async def run_to(self, end: float) -> None:
        """Advance the time to ``end``."""
        while self.now < end:
            await self.step()

    async def until[T](self, ask: Callable[[], Awaitable[T]], expected: T, within: float) -> None:
        """Advance the time until ``ask`` returns ``expected``, by ``within`` seconds at most."""
        end = self.now + within
        while (answer := await ask()) != expected:
            assert self.now < end, f"expected within {within:g} s: {expected}, got {answer}"
            await self.run_to(self.now + _CHECK_INTERVAL)


class Sidecar(SidecarProcess):
    """A sidecar with the version in the directory ``package``. It receives the time on a socket."""

    def __init__(self, clock: Clock, package: Path, config: Config, port: int, home: Path) -> None:
        node = config["node"]["id"]
        self._clock, self._file, self._control = clock, home / f"{node}.yml", home / f"{node}.clock"
        self._file.write_text(json.dumps(config))
        program = accelerated.__file__, str(package), str(self._control)
        super().__init__(node, port, ["--config", str(self._file)], home, program)

    async def __aenter__(self) -> Self:
        """Start the sidecar, and wait until it serves."""
        async with AsyncExitStack() as stack:
            connected = asyncio.Queue()
            server = await asyncio.start_unix_server(lambda *ends: connected.put_nowait(ends), self._control)
            stack.callback(server.close)
            self.start()
            stack.callback(self.stop)
            self._reader, self._writer = await asyncio.wait_for(connected.get(), _TIMEOUT)
            stack.callback(self._writer.close)
            # A new connection for each request: an idle one can time out when the simulated time advances.
            connector, headers = aiohttp.TCPConnector(force_close=True), {"Authorization": f"Bearer {TOKEN}"}
            self._session = await stack.enter_async_context(
                aiohttp.ClientSession(self.url, headers=headers, connector=connector, raise_for_status=True)
            )
            self.send_time()
            await self.wait_until_idle()
            async with asyncio.timeout(_TIMEOUT):
                while not await self._serves():
                    await asyncio.sleep(0.01)
            self._stack = stack.pop_all()
        self._clock.running.add(self)
        return self

    async def __aexit__(self, *_: object) -> None:
        """Stop the sidecar. It must stop without an advance of the time."""
        self._clock.running.remove(self)
        async with self._stack:
            assert await asyncio.to_thread(self.stop, _TIMEOUT) == 0, self.log.read_text()

    def send_time(self) -> None:
        self._writer.write(accelerated.TIME.pack(self._clock.now))

    async def wait_until_idle(self) -> None:
        """Wait until the sidecar has no more work to do at this time."""
        try:
            async with asyncio.timeout(_TIMEOUT):
                assert await self._reader.readexactly(1) == accelerated.IDLE
        except (TimeoutError, asyncio.IncompleteReadError) as error:
            raise AssertionError(f"the {self.name} does not respond to the clock; see {self.log}") from error

    async def reload(self, config: Config) -> None:
        """Reload with another configuration."""
        self._file.write_text(json.dumps(config))
        async with self._session.post("/-/reload"):
            pass

    async def get(self, path: str) -> Any:
        """Return a response of the API."""
        async with self._session.get(f"/api/v1/{path}") as response:
            return await response.json()

    async def content(self, path: str) -> bytes:
        """Return the content of a response."""
        async with self._session.get(path) as response:
            return await response.read()

    async def detected(self) -> dict[str, str]:
        """Return the detected state of each member with its reason."""
        members = (await self.get("cluster"))["members"]
        return {each["id"]: f"{each['judged_state']}: {each['reason']}" for each in members}

    async def overrides(self) -> dict[str, tuple[str, ...]]:
        """Return the state, author, reason and node of each override, by member."""
        overrides = (await self.get("overrides"))["overrides"]
        return {
            each["peer"]: (each["state"], each["author"], each["reason"], each["node"]) for each in overrides
        }

    async def override(self, peer: str, state: str, seconds: float, author: str) -> None:
        """Set an override, and check that it is stored."""
        body = {"state": state, "for_seconds": seconds, "author": author, "reason": f"of {author}"}
        async with self._session.put(f"/api/v1/overrides/{peer}", json=body) as response:
            assert (await response.json())["stored"]

    async def clear(self, peer: str, author: str) -> None:
        """Clear an override, and check that this is stored."""
        async with self._session.delete(f"/api/v1/overrides/{peer}", params={"author": author}) as response:
            assert (await response.json())["stored"]

    async def events(self) -> list[dict[str, Any]]:
        """Return the event log, oldest event first, without the texts: each version writes its own."""
        entries: list[dict[str, Any]] = (await self.get("events?limit=1000"))["entries"]
        return [{key: value for key, value in entry.items() if key != "text"} for entry in entries]

    async def metric(self, sample: str, **labels: str) -> dict[tuple[str, ...], float]:
        """Scrape. Return the samples with these labels that are not 0, by the values of the other labels."""
        samples = Scrape((await self.content("/metrics")).decode()).rows(sample, **labels)
        return {
            tuple(value for name, value in sorted(each.labels.items()) if name not in labels): each.value
            for each in samples
            if each.value
        }

    async def rejected(self) -> dict[tuple[str, ...], float]:
        """Return the number of rejected reports by reason."""
        return await self.metric("raft_exporter_rejected_total", source="report")

    async def _serves(self) -> bool:
        """Return whether the HTTP server responds."""
        try:
            async with self._session.get("/-/healthy") as response:
                return response.status == 200
        except aiohttp.ClientConnectionError:
            assert self.running, self.log.read_text()
            return False
