"""Fetches a report from a fake sidecar, and records the result."""

from collections import Counter
from contextlib import asynccontextmanager

from raft_exporter.cluster.evidence import OtherReport, Report, ReportedMember
from raft_exporter.cluster.override import Override
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.http import open_session
from raft_exporter.sources.sidecars.addresses import SidecarPlace
from raft_exporter.sources.sidecars.fetch_loop import FetchTiming
from raft_exporter.sources.sidecars.fetcher import Callbacks, ReportFetcher
from raft_exporter.sources.sidecars.refusals import REJECTIONS
from raft_exporter.sources.sidecars.report import Message, encode
from raft_exporter.sources.sidecars.trust import ReportTrust
from tests.serving import serving
from tests.sources.fakes import http, in_background
from tests.waiting import until

FAST = FetchTiming(interval=0.005, timeout=5, connect=5)
WALL = 1_700_000_000.0
OVERRIDE = Override(WALL, "n2", "ignore", WALL + 60, "ann", "test", "n3")
TOKEN = Secret("the-token-of-the-operators")
MESSAGE = Message(Report("n2", (ReportedMember("n1", 1.5),)), (OVERRIDE,))


class Heard:
    """Records the callbacks of a fetcher."""

    def __init__(self):
        self.probes = []
        self.reports = []
        self.others = []
        self.messages = []
        self.rejected = Counter()
        self.clocks = []
        self.hint = ""
        self.callbacks = Callbacks(
            self.take, self.messages.append, self.reject, self.clocks.append, lambda: TOKEN
        )

    def take(self, evidence):
        if isinstance(evidence, Report):
            self.reports.append(evidence)
        elif isinstance(evidence, OtherReport):
            self.others.append((evidence.peer, evidence.report.reporter))
        else:
            self.probes.append(evidence)

    def outcomes(self):
        """Return the outcomes, each with the age of the host's last answer."""
        return {(each.outcome, each.host_age) for each in self.probes}

    def reject(self, reason):
        assert reason in REJECTIONS
        self.rejected[reason] += 1


GOOD = http(encode(MESSAGE.report, MESSAGE.overrides, TOKEN))


@asynccontextmanager
async def fetching(url, heard, *, timing=FAST, on_host=True, trust=None):
    """Run the fetcher for the sidecar of n2."""
    async with open_session() as session:
        options = {"callbacks": heard.callbacks, "trust": trust or ReportTrust(), "wall": lambda: WALL}
        fetcher = ReportFetcher("n2", SidecarPlace(url, on_host), timing, session=session, **options)
        async with in_background(fetcher.run()):
            yield fetcher


async def fetch_from(url, count=2, **options):
    """Fetch until there are ``count`` results. Return them."""
    heard = Heard()
    async with fetching(url, heard, **options) as fetcher:
        await until(lambda: len(heard.probes) >= count)
    heard.hint = fetcher.hint
    return heard


async def fetch(handler, count=2, *, scheme="http", **options):
    """Serve a handler, and fetch from it."""
    async with serving(handler) as port:
        return await fetch_from(f"{scheme}://127.0.0.1:{port}", count, **options)


def closed_port():
    return f"http://127.0.0.1:{free_ports(1)[0]}"
