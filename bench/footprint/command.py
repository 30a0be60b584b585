"""Measure how much CPU time, memory and disk a sidecar uses, and how fast it starts.

Each figure is compared with another program in the same run: the sidecar of an older commit,
prometheus-blackbox-exporter, or a small exporter that uses client_golang. Programs are measured in turn or at
the same time, so other work on the machine affects them equally. The members of the clusters are simulated
on loopback.

With --server, it measures instead what the sidecars cost real servers with TLS and ACLs. This needs root.
"""

import asyncio
import contextlib
import statistics
import sys
import tempfile
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Sequence
from pathlib import Path
from typing import Any, Final, NamedTuple

import aiohttp
import click
from msgspec import Struct

from bench.footprint import server_cost
from bench.footprint.members import Members
from bench.footprint.programs import (
    BLACKBOX,
    BUILD,
    PLAIN_TEXT,
    Program,
    blackbox,
    client_golang,
    current_source,
    sidecar,
)
from bench.shared.checkout import baseline_source
from bench.shared.run import run
from bench.shared.summary import finish, median_ratio, rounded, table
from bench.shared.usage import usage
from lab.guide import GUIDE
from lab.releases import LAST_RELEASE
from lab.servers.systems import SYSTEMS
from lab.servers.variants import VARIANTS
from raft_exporter.runtime.errors import DemoError, RaftExporterError

_VOTERS: Final = 5
_PROBES: Final = 6.0
"""Probes per second of a sidecar with three members and a HeartbeatTimeout of 1 s."""
_WARM_UP: Final = 15.0
"""Seconds in which a sidecar finds all members, and its memory grows most."""
_CONFIRM: Final = 30.0
"""Seconds after a failure until its alerts are active."""
_SETTLE: Final = 5.0
"""Seconds until a new sidecar exports all series."""
_SCRAPES: Final = {3: 50, 8: 50, 36: 10}
"""Scrapes in a row by number of members, to measure one. They have about 600, 1,250 and 5,000 series."""
_REQUESTS: Final = 1000
"""Scrapes before the memory is measured."""
_IDLE: Final = 1.0
"""Seconds in which the CPU time without scrapes is measured."""
_POLL: Final = 0.1


class Figure(Struct, frozen=True):
    """Medians for the sidecar and another program, and the median ratio within pairs of measurements."""

    name: str
    sidecar: float
    other: float
    ratio: float | None
    compared_with: str


class _Running(NamedTuple):
    """The current sidecar and that of the baseline, and their members."""

    sidecars: tuple[Program, Program]
    clusters: list[Members]


class Setup(Struct, frozen=True):
    """What all measurements share. ``baseline`` is a commit, and ``home`` takes all files."""

    n: int
    seconds: float
    baseline: str
    home: Path
    session: aiohttp.ClientSession
    members: int
    """The size of a large cluster."""

    def clusters(self, size: int, voters: int | None = None) -> list[Members]:
        """Return the members for the current sidecar, and those for the baseline."""
        return [Members(size, voters), Members(size, voters, baseline_source(self.baseline, self.home))]

    def sidecars(self, name: str, members: Sequence[Members]) -> list[Program]:
        """Return the current sidecar and that of the baseline, each with its own members."""
        sources = {
            "current": current_source(self.home),
            "baseline": baseline_source(self.baseline, self.home),
        }
        return [
            sidecar(f"{name}-{version}", source, cluster, self.home)
            for (version, source), cluster in zip(sources.items(), members, strict=True)
        ]


def compare(name: str, pairs: Sequence[tuple[float, float]], compared_with: str) -> Figure:
    """Summarize pairs of measurements, first the sidecar, then the other program."""
    return Figure(
        name=name,
        sidecar=statistics.median(ours for ours, _ in pairs),
        other=statistics.median(other for _, other in pairs),
        ratio=median_ratio(pairs),
        compared_with=compared_with,
    )


async def measure_idle(setup: Setup) -> list[Figure]:
    """Measure CPU time and disk writes while three members are healthy and nothing changes."""
    session, commit = setup.session, f"commit {setup.baseline}"
    clusters = setup.clusters(3)
    async with contextlib.AsyncExitStack() as stack:
        for members in clusters:
            await stack.enter_async_context(members.serving())
        sidecars = setup.sidecars("idle", clusters)
        prober = blackbox(clusters[0].raft.values(), setup.home)
        for program in (*sidecars, prober):
            await stack.enter_async_context(program.serving(session))
        for members, program in zip(clusters, sidecars, strict=True):
            await stack.enter_async_context(_meanwhile(members.ask_for_reports(program.url)))
            await stack.enter_async_context(_meanwhile(_repeat(program, session, GUIDE.scrape_interval)))
        await stack.enter_async_context(_meanwhile(_repeat(prober, session, 1 / _PROBES)))
        await asyncio.sleep(_WARM_UP)
        disks = [
            asyncio.create_task(_disk_writes(program, setup.home, setup.n * setup.seconds))
            for program in sidecars
        ]
        cpu = [await _cpu_rates([*sidecars, prober], setup.seconds) for _ in range(setup.n)]
        written = await asyncio.gather(*disks)
    idle = "CPU while idle, ms per second"
    return [
        compare(idle, [(ours, baseline) for ours, baseline, _ in cpu], commit),
        compare(idle, [(ours, other) for ours, _, other in cpu], BLACKBOX),
        *(
            compare(name, [(ours, baseline)], commit)
            for name, ours, baseline in zip(
                ("disk writes while idle, bytes per second", "writes of the database file per minute"),
                *written,
                strict=True,
            )
        ),
    ]


async def measure_scrapes(setup: Setup) -> list[Figure]:
    """Measure the CPU time of a scrape, and that of a client_golang program with the same series."""
    session, figures = setup.session, []
    for size, count in _SCRAPES.items():
        members = Members(size)
        async with members.serving():
            ours = sidecar(f"scrape-{size}", current_source(setup.home), members, setup.home)
            async with ours.serving(session), _meanwhile(members.ask_for_reports(ours.url)):
                await asyncio.sleep(_SETTLE)
                text = await ours.scrape(session, accept=PLAIN_TEXT)
                other = client_golang(f"go-{size}", text, setup.home)
                async with other.serving(session):
                    copied = series(await other.scrape(session, accept=PLAIN_TEXT))
                    if copied != series(text):
                        raise DemoError(f"expected {series(text)} series from client_golang, got {copied}")
                    measured = await _compare_scrapes(setup, (ours, other), count)
        figures += [
            compare(f"CPU per scrape, {copied:,} series, {encoding}, ms", pairs, "client_golang")
            for encoding, pairs in measured.items()
        ]
    return figures


async def _compare_scrapes(
    setup: Setup, programs: tuple[Program, Program], count: int
) -> dict[str, list[tuple[float, float]]]:
    """Return the CPU time of a scrape in milliseconds by encoding, without what the programs use anyway."""
    measured: dict[str, list[tuple[float, float]]] = {"identity": [], "gzip": []}
    for _ in range(setup.n):
        idle = await _cpu_rates(programs, _IDLE)
        for encoding, pairs in measured.items():
            cpu = []
            for program, rate in zip(programs, idle, strict=True):
                began, before = time.perf_counter(), usage(program.pid).cpu
                for _ in range(count):
                    await program.scrape(setup.session, encoding)
                used, passed = usage(program.pid).cpu - before, time.perf_counter() - began
                cpu.append((used * 1000 - rate * passed) / count)
            pairs.append((cpu[0], cpu[1]))
    return measured


async def measure_memory(setup: Setup) -> list[Figure]:
    """Measure the resident memory of new processes after many scrapes."""
    clusters = setup.clusters(3)
    async with clusters[0].serving(), clusters[1].serving():
        resident = []
        for program in (*setup.sidecars("memory", clusters), blackbox(clusters[0].raft.values(), setup.home)):
            async with program.serving(setup.session):
                for _ in range(_REQUESTS):
                    await program.scrape(setup.session, "gzip")
                resident.append(usage(program.pid).resident)
    name, (ours, baseline, other) = f"memory after {_REQUESTS:,} scrapes, MB", resident
    return [
        compare(name, [(ours, baseline)], f"commit {setup.baseline}"),
        compare(name, [(ours, other)], BLACKBOX),
    ]


async def measure_start(setup: Setup) -> list[Figure]:
    """Measure the time and the CPU time from the start to the first scrape, and the time to stop."""
    clusters = setup.clusters(3)
    passed, cpu, stopped = [], [], []
    async with clusters[0].serving(), clusters[1].serving():
        ours, baseline = setup.sidecars("start", clusters)
        for _ in range(setup.n + 1):
            used = []
            for program in (ours, baseline):
                async with program.serving(setup.session):
                    used.append(usage(program.pid).cpu * 1000)
            passed.append((ours.started_in * 1000, baseline.started_in * 1000))
            cpu.append((used[0], used[1]))
            stopped.append((ours.stopped_in * 1000, baseline.stopped_in * 1000))
    # The first start also creates the database, and reads files that are not in the page cache.
    return [
        compare("start to first scrape, ms", passed[1:], f"commit {setup.baseline}"),
        compare("CPU from start to first scrape, ms", cpu[1:], f"commit {setup.baseline}"),
        compare("SIGTERM to exit, ms", stopped[1:], f"commit {setup.baseline}"),
    ]


async def measure_members(setup: Setup) -> list[Figure]:
    """Measure the CPU time, the memory and the sent reports of a voter's sidecar in a healthy cluster."""
    size = setup.members
    async with _scraped(setup, size=size, down=0, voters=_VOTERS) as (sidecars, clusters):
        before = [members.answer_bytes for members in clusters]
        cpu = [await _cpu_rates(sidecars, setup.seconds) for _ in range(setup.n)]
        memory = [usage(program.pid).resident for program in sidecars]
        sent = [
            (members.answer_bytes - earlier) / 1000 / (setup.n * setup.seconds)
            for members, earlier in zip(clusters, before, strict=True)
        ]
    measured = {
        f"CPU with {size} members, ms per second": cpu,
        f"memory with {size} members, MB": [memory],
        f"sent reports with {size} members, kB per second": [sent],
    }
    return [
        compare(name, [(ours, baseline) for ours, baseline in pairs], f"commit {setup.baseline}")
        for name, pairs in measured.items()
    ]


async def measure_one_down(setup: Setup) -> list[Figure]:
    """Measure the CPU time of a voter's sidecar while a non-voter is down. All other sidecars ask it."""
    return await _cpu_after_failure(setup, down=1, voters=_VOTERS)


async def measure_many_down(setup: Setup) -> list[Figure]:
    """Measure the CPU time in a large cluster that barely has its quorum."""
    return await _cpu_after_failure(setup, down=(setup.members - 1) // 2, voters=setup.members)


async def _cpu_after_failure(setup: Setup, *, down: int, voters: int) -> list[Figure]:
    async with _scraped(setup, size=setup.members, down=down, voters=voters) as (sidecars, _):
        cpu = [await _cpu_rates(sidecars, setup.seconds) for _ in range(setup.n)]
    name = f"CPU with {down} of {setup.members} members down, ms per second"
    return [compare(name, [(rates[0], rates[1]) for rates in cpu], f"commit {setup.baseline}")]


@contextlib.asynccontextmanager
async def _scraped(setup: Setup, *, size: int, down: int, voters: int) -> AsyncIterator[_Running]:
    """Like :func:`_running`, with a scrape of each sidecar at the usual interval."""
    async with (
        _running(setup, size=size, down=down, voters=voters) as running,
        _meanwhile(_repeat(running.sidecars[0], setup.session, GUIDE.scrape_interval)),
        _meanwhile(_repeat(running.sidecars[1], setup.session, GUIDE.scrape_interval)),
    ):
        yield running


async def measure_all_down(setup: Setup) -> list[Figure]:
    """Measure the CPU time of a scrape while all three members are down."""
    async with _running(setup, size=3, down=3) as (sidecars, _):
        measured = await _compare_scrapes(setup, sidecars, _SCRAPES[3])
    return [
        compare(f"CPU per scrape with all 3 members down, {encoding}, ms", pairs, f"commit {setup.baseline}")
        for encoding, pairs in measured.items()
    ]


@contextlib.asynccontextmanager
async def _running(
    setup: Setup, *, size: int, down: int, voters: int | None = None
) -> AsyncIterator[_Running]:
    """Run the current sidecar and that of the baseline. Yield after ``down`` members have failed."""
    clusters = setup.clusters(size, voters)
    async with contextlib.AsyncExitStack() as stack:
        for members in clusters:
            await stack.enter_async_context(members.serving())
        ours, baseline = setup.sidecars(f"down-{down}-of-{size}", clusters)
        for members, program in zip(clusters, (ours, baseline), strict=True):
            await stack.enter_async_context(program.serving(setup.session))
            await stack.enter_async_context(_meanwhile(members.ask_for_reports(program.url)))
        await asyncio.sleep(_SETTLE)
        for members in clusters:
            members.kill(members.ids[size - down :])
        await asyncio.sleep(_CONFIRM)
        yield _Running((ours, baseline), clusters)


MEASUREMENTS: Final[dict[str, Callable[[Setup], Awaitable[list[Figure]]]]] = {
    "idle": measure_idle,
    "scrape": measure_scrapes,
    "memory": measure_memory,
    "start": measure_start,
    "members": measure_members,
    "one-down": measure_one_down,
    "many-down": measure_many_down,
    "all-down": measure_all_down,
}


def series(exposition: bytes) -> int:
    """Return the number of series in the text of a scrape."""
    return sum(bool(line) and not line.startswith(b"#") for line in exposition.splitlines())


async def _cpu_rates(programs: Sequence[Program], seconds: float) -> list[float]:
    """Return the CPU time of each program in milliseconds per second."""
    began, before = time.perf_counter(), [usage(program.pid).cpu for program in programs]
    await asyncio.sleep(seconds)
    passed = time.perf_counter() - began
    return [
        (usage(program.pid).cpu - cpu) / passed * 1000 for program, cpu in zip(programs, before, strict=True)
    ]


async def _disk_writes(program: Program, home: Path, seconds: float) -> tuple[float, float]:
    """Return the bytes per second that a sidecar writes, and the writes of its database per minute."""
    database = home / f"{program.name}.db"
    began, before, changed = time.monotonic(), _written(program.pid), _modified(database)
    writes = 0
    while (passed := time.monotonic() - began) < seconds:
        await asyncio.sleep(_POLL)
        last, changed = changed, _modified(database)
        writes += changed != last
    return (_written(program.pid) - before) / passed, writes / passed * 60


def _modified(database: Path) -> int:
    """Return when the database or its write-ahead log was last written, in nanoseconds."""
    log = database.with_name(f"{database.name}-wal")
    with contextlib.suppress(FileNotFoundError):
        return max(database.stat().st_mtime_ns, log.stat().st_mtime_ns)
    return database.stat().st_mtime_ns


def _written(pid: int) -> int:
    """Return the bytes that a process has written to disks."""
    lines = Path(f"/proc/{pid}/io").read_text().splitlines()
    return int(dict(line.split(": ") for line in lines)["write_bytes"])


async def _repeat(program: Program, session: aiohttp.ClientSession, seconds: float) -> None:
    while True:
        await asyncio.gather(program.scrape(session, "gzip"), asyncio.sleep(seconds))


@contextlib.asynccontextmanager
async def _meanwhile(requests: Coroutine[Any, Any, None]) -> AsyncIterator[None]:
    """Send requests while the context is open. An error of a request is raised at the end."""
    task = asyncio.create_task(requests)
    try:
        yield
        if task.done():
            task.result()
    finally:
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)


async def measure(
    names: Sequence[str], n: int, seconds: float, baseline: str, home: Path, *, members: int
) -> list[Figure]:
    """Measure the named figures one after the other."""
    figures = []
    async with aiohttp.ClientSession(auto_decompress=False) as session:
        for name in names:
            print(f"measuring: {name}", file=sys.stderr)
            figures += await MEASUREMENTS[name](Setup(n, seconds, baseline, home, session, members))
    return figures


def lay_out(figures: Sequence[Figure]) -> str:
    """Return a Markdown table."""
    return table(
        ["", "sidecar", "other", "ratio", "compared with"],
        [
            [
                figure.name,
                f"{figure.sidecar:,.1f}",
                f"{figure.other:,.1f}",
                "" if figure.ratio is None else f"{figure.ratio:.2f}",
                figure.compared_with,
            ]
            for figure in figures
        ],
    )


@click.command(help=__doc__)
@click.option("--only", multiple=True, type=click.Choice(list(MEASUREMENTS)), help="Measure only this.")
@click.option("--n", default=5, show_default=True, type=click.IntRange(min=1), help="Number of measurements.")
@click.option(
    "--window",
    "seconds",
    default=float(GUIDE.scrape_interval),
    show_default=True,
    type=click.FloatRange(min=0, min_open=True),
    help="Seconds of each measurement of an idle sidecar or server.",
)
@click.option(
    "--baseline", metavar="COMMIT", help=f"The older commit. Default: {LAST_RELEASE}, or none with --server."
)
@click.option(
    "--members",
    default=50,
    show_default=True,
    type=click.IntRange(min=3),
    help="Size of the cluster for members, one-down and many-down.",
)
@click.option("--server", type=click.Choice(list(SYSTEMS)), help="Measure the cost for this system.")
@click.option(
    "--part", "parts", multiple=True, type=click.Choice(server_cost.PARTS), help="With --server, only this."
)
@click.option(
    "--variant", default="example", type=click.Choice(list(VARIANTS)), help="The set-up for --server."
)
@click.option("--spare-core", is_flag=True, help="With --server, the sidecars get a core of their own.")
def main(
    *,
    only: tuple[str, ...],
    n: int,
    seconds: float,
    baseline: str | None,
    members: int,
    server: str | None,
    parts: tuple[str, ...],
    variant: str,
    spare_core: bool,
) -> None:
    """Run the benchmark and print the results."""
    if server is not None:
        with tempfile.TemporaryDirectory(prefix="raft-cost-") as home:
            try:
                costs = server_cost.measure(
                    server,
                    variant,
                    parts or server_cost.PARTS,
                    n=n,
                    seconds=seconds,
                    home=Path(home),
                    spare_core=spare_core,
                    baseline=baseline,
                )
            except (RaftExporterError, OSError) as error:
                raise click.ClickException(str(error)) from error
        finish(server_cost.lay_out(costs), {"n": n, "window": seconds, "variant": variant, "costs": costs})
        return
    baseline = baseline or LAST_RELEASE
    BUILD.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=BUILD) as home:  # on a disk, because /tmp can be in memory
        try:
            figures = run(
                measure(only or tuple(MEASUREMENTS), n, seconds, baseline, Path(home), members=members)
            )
        except (RaftExporterError, aiohttp.ClientError) as error:
            raise click.ClickException(str(error)) from error
    results = [rounded(figure) for figure in figures]
    finish(lay_out(figures), {"n": n, "window": seconds, "baseline": baseline, "figures": results})
