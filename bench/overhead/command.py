"""Time the check of strangers and the evidence log, each beside the work that it belongs to."""

import asyncio
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from itertools import count

import click
from aiohttp import web
from aiohttp.test_utils import TestClient, TestServer, make_mocked_request

from bench.shared.run import run
from bench.shared.summary import finish, ratio, table
from raft_exporter.cluster.evidence import NodeIdentity, Outcome, ProbeKind, ProbeResult, Server
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Policy, Thresholds
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.storage.evidence_log import Circumstances, EvidenceLog
from raft_exporter.web.access import Access
from raft_exporter.web.member_hosts import MemberHosts, hosts_of


def cluster_of(size: int) -> ClusterState:
    """Return the state at the first of so many members, which all answer."""
    servers = [Server(f"n{number}", f"10.0.0.{number}:8201") for number in range(1, size + 1)]
    state = ClusterState(Thresholds.of(1.0, Policy()), servers, 0.0)
    state.take(NodeIdentity(servers[0].id, servers[0].address), 0.0)
    for each in servers:
        state.take(ProbeResult(each.id, ProbeKind.RAFT, Outcome.OK, host_age=0.0), 0.0)
    state.detect(0.0)
    return state


async def microseconds(call: Callable[[], Awaitable[object]], rounds: int) -> float:
    """Return the CPU time of one call."""
    began = time.process_time()
    for _ in range(rounds):
        await call()
    return (time.process_time() - began) / rounds * 1e6


async def _empty(_: web.Request) -> web.Response:
    return web.Response()


async def of_requests(state: ClusterState, rounds: int) -> dict[str, tuple[float, float]]:
    """Return the time of each check, and that of an empty HTTP request with its client."""
    app, access = web.Application(), Access(lambda _: None)
    app.router.add_get("/", _empty)
    access.members = MemberHosts(lambda: hosts_of(state, {}), lambda _: False)
    async with TestClient(TestServer(app)) as client:
        whole = await microseconds(lambda: client.get("/"), rounds)
    found = {}
    for name, address in (("a member", f"10.0.0.{len(state.members)}"), ("a stranger", "10.9.9.9")):
        transport = asyncio.Transport({"peername": (address, 1), "sockname": ("10.0.0.1", 19641)})
        request = make_mocked_request("GET", "/", transport=transport)
        request._match_info = await app.router.resolve(request)

        async def check(request: web.Request = request) -> None:
            with suppress(web.HTTPForbidden):
                await access.answer(request, _empty)

        found[f"check of {name}"] = await microseconds(check, rounds), whole
    access.close()
    return found


async def of_detections(state: ClusterState, rounds: int) -> dict[str, tuple[float, float]]:
    """Return the time to record a detection with a changed status, and that of the health checks."""
    log, health, numbers = EvidenceLog(state, (), time.time), HealthChecks(), count()

    async def record() -> None:
        log.add_detection(0.0, Circumstances({"node": True}), SidecarStatus(free_disk=next(numbers)))

    async def check() -> None:
        health.update(state, 0.0)

    return {"record of a detection": (await microseconds(record, rounds), await microseconds(check, rounds))}


@click.command(help=__doc__)
@click.option("--rounds", default=500, show_default=True, type=click.IntRange(1), help="Calls of each kind.")
def main(rounds: int) -> None:
    """Run the benchmark and print the results."""
    found = {
        f"{name}, {size} members": times
        for measure in (of_requests, of_detections)
        for size in (3, 30)
        for name, times in run(measure(cluster_of(size), rounds)).items()
    }
    rows = [[name, f"{own:.0f}", f"{work:.0f}", f"{own / work:.2f}"] for name, (own, work) in found.items()]
    titles = ["what", "µs", "µs of its work", "ratio"]
    finish(table(titles, rows), {name: ratio(*times) for name, times in found.items()})
