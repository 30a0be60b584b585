"""Exchanges reports with the other sidecars: runs the fetchers, and encodes this sidecar's own report."""

import asyncio
import time
import zlib
from collections.abc import Callable, Container, Iterable, Mapping, Sequence
from functools import partial
from typing import Final, Protocol

import aiohttp
from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.evidence import OtherReport, ProbeResult, Report
from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.observation_log import only_of
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.reports import MAX_REPORTERS
from raft_exporter.cluster.state import ClusterState
from raft_exporter.config import ReportsConfig
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.http import open_session
from raft_exporter.sources.member_tasks import PerMember
from raft_exporter.sources.name_lookups import NameLookups
from raft_exporter.sources.sidecars.addresses import SidecarPlace, sidecar_places
from raft_exporter.sources.sidecars.fetch_loop import FetchTiming
from raft_exporter.sources.sidecars.fetcher import Callbacks, ReportFetcher
from raft_exporter.sources.sidecars.introductions import header_for
from raft_exporter.sources.sidecars.passes import digest_of, new_pass
from raft_exporter.sources.sidecars.proof import Secrets, exchange_token
from raft_exporter.sources.sidecars.refusals import REJECTIONS
from raft_exporter.sources.sidecars.report import Message, encode
from raft_exporter.sources.sidecars.resolver import SidecarResolver
from raft_exporter.sources.sidecars.trust import ReportTrust

SOURCE: Final = "report"
"""The ``source`` label of rejected reports in ``raft_exporter_rejected_total``."""

REASONS: Final = ("not_a_member", "another_cluster", *REJECTIONS)


class _Target(Struct, frozen=True):
    """The address and credentials of a member's sidecar. A new target needs a new fetcher."""

    place: SidecarPlace
    trust: ReportTrust


class TakeOverrides(Protocol):
    """Receives the overrides of another sidecar."""

    def __call__(self, entries: Iterable[Override], *, fresh: bool) -> None:
        """Merge another sidecar's overrides into those of this sidecar.

        ``fresh`` means that the response was signed for this very request. Without that proof, the overrides
        may be a replayed copy of old ones.
        """


class OtherSidecars:
    """Fetches the reports of the other sidecars, and creates the report of this one.

    ``take`` receives the evidence, ``overrides`` the overrides of another sidecar. Overrides are exchanged
    only if there is a long enough operators' ``token``. That token or the shared secret authenticates the
    overrides. ``lookups`` has the last addresses of the names, for use while the name server fails.
    """

    def __init__(
        self,
        state: ClusterState,
        take: Callable[[ProbeResult | Report | OtherReport], None],
        overrides: TakeOverrides,
        token: Callable[[], Secret | None],
        lookups: NameLookups | None = None,
    ) -> None:
        self.trust = ReportTrust()
        """The credentials in use."""
        self._pass = new_pass()
        self.pass_digest = digest_of(self._pass)
        """The digest of this sidecar's pass. Its responses to requests for a report contain it."""
        self._config = ReportsConfig()
        self._state = state
        self._take = take
        self._overrides = overrides
        self._token: Callable[[], Secret | None] = lambda: exchange_token(token())
        self._lookups = lookups or NameLookups()
        self._session: aiohttp.ClientSession | None = None
        self._fetchers = PerMember(self._fetcher)
        self._updated_at = state.started_at
        self.report_gap = 0.0
        """The minimum seconds between two reports that this sidecar creates.

        It is 0 unless the cluster has ten or more members.
        """
        self.clocks: dict[str, float] = {}
        """The seconds by which the clock of each member's sidecar is ahead of the clock of this one."""
        for reason in REASONS:
            state.inputs.rejected[SOURCE, reason] = 0

    def apply(self, config: ReportsConfig, trust: ReportTrust) -> None:
        """Use a new configuration and its credentials.

        A fetcher is replaced only if its URL or its credentials have changed.
        """
        self._config, self.trust = config, trust

    def update(self, now: float) -> None:
        """Start and stop fetchers, so that there is one for each member whose sidecar has a known address."""
        self._updated_at = now
        timing, calm = self._timing(), self._config.interval is None and self._state.is_calm(now)
        self.report_gap = timing.report_gap(calm=calm) if self._state.is_large else 0.0
        if not self._config.enabled:
            self._fetchers.assign({})
            return
        if self._session is None:
            self._session = open_session(resolver=SidecarResolver(self._lookups))
        for peer in self.clocks.keys() - self._state.members.keys():
            del self.clocks[peer]
        places = self._places()
        voters = {each.server.id for each in self._state.members.voters}
        chosen = choose_reporters(places, self._state.node.id, leadership(self._state, now).id, voters)
        self._fetchers.assign(
            {peer: _Target(places[peer], self.trust.at(places[peer].url)) for peer in chosen}
        )
        for fetcher in self._fetchers.workers():
            fetcher.timing, fetcher.calm = timing, calm

    def report(self, report: Report | None, overrides: Sequence[Override]) -> bytes | None:
        """Return the body of this sidecar's report, or None while the node's id is unknown."""
        if report and report.observations and self.trust.secrets is None:  # no reader would accept the others
            report = replace(report, observations=only_of(report.observations, {report.reporter}))
        return None if report is None else own_report(report, overrides, self._token(), time.time())

    def with_address(self) -> Mapping[str, bool]:
        """Return, for each other member with a known sidecar URL, whether its reports are fetched."""
        if not self._config.enabled:
            return {}
        used = {fetcher.peer for fetcher in self._fetchers.workers()}
        return {peer: peer in used for peer in self._places() if peer != self._state.node.id}

    def secrets(self) -> Secrets | None:
        """Return the secrets that a request for a report must prove, or None if it needs no proof."""
        return None if self.trust.secrets is None else self.trust.secrets.get()

    def is_members_pass(self, shown: str) -> bool:
        """Return whether a pass is that of a member's sidecar."""
        return digest_of(shown) in {fetcher.pass_digest for fetcher in self._fetchers.workers()}

    def urls(self) -> Mapping[str, str]:
        """Return the base URL of each known sidecar, including this one."""
        return {peer: place.url for peer, place in self._places().items()}

    def hints(self) -> Mapping[str, str]:
        """Return, by member, why its sidecar returned no report and how to fix that."""
        return {fetcher.peer: fetcher.hint for fetcher in self._fetchers.workers() if fetcher.hint}

    def with_other_scheme(self) -> frozenset[str]:
        """Return the members whose sidecar uses TLS although this one does not, or the other way round."""
        return frozenset(fetcher.peer for fetcher in self._fetchers.workers() if fetcher.has_other_scheme)

    async def close(self) -> None:
        """Stop all fetchers."""
        if leaving := self._fetchers.stop():
            await asyncio.wait(leaving)
        if self._session is not None:
            await self._session.close()

    def _places(self) -> dict[str, SidecarPlace]:
        members = {peer: member.server.address for peer, member in self._state.members.items()}
        node = self._state.node
        # The Raft configuration can give this node's id a different address, while the node still runs at its
        # old one (``left_address``). Service discovery must keep listing this sidecar at the old address.
        # Otherwise, Prometheus would stop scraping the only sidecar that sees this conflict.
        if node.id in members and node.left_address:
            members[node.id] = node.left_address
        return sidecar_places(self._config, members)

    def _timing(self) -> FetchTiming:
        return FetchTiming.of(self._state.thresholds.unit, self._config.interval, self._config.timeout)

    def _fetcher(self, peer: str, target: _Target) -> ReportFetcher:
        assert self._session is not None  # noqa: S101 - update() opens it first
        fetcher = ReportFetcher(
            peer,
            target.place,
            self._timing(),
            session=self._session,
            callbacks=Callbacks(
                evidence=self._take,
                message=self._message,
                rejected=self._rejected,
                token=self._token,
                introduction=lambda: header_for(self._state, peer, self._updated_at),
                own_pass=self._pass,
                clock=partial(self.clocks.__setitem__, peer),
            ),
            trust=target.trust,
        )
        fetcher.has_log = lambda: peer in self._state.observations.complete
        return fetcher

    def _message(self, message: Message) -> None:
        if not self._state.is_foreign(message.report):
            self._overrides(message.overrides, fresh=message.fresh)

    def _rejected(self, reason: str) -> None:
        self._state.inputs.rejected[SOURCE, reason] += 1


def own_report(report: Report, overrides: Sequence[Override], token: Secret | None, wall: float) -> bytes:
    """Encode a report at the Unix time ``wall``. Without a ``token``, the overrides are sent as mutes."""
    muted = [(each.peer, each.end - wall) for each in overrides if each.is_active(wall)]
    if token is None:
        report, muted = replace(report, muted=tuple(muted)), []
    return encode(report, [each.as_sent(wall) for each in overrides], token, muted)


def choose_reporters(
    members: Iterable[str], own: str | None, leader: str | None, voters: Container[str] = ()
) -> list[str]:
    """Return the members from whose sidecars the sidecar of ``own`` fetches reports.

    With up to nine members, these are all others. In a larger cluster, they are the leader and seven more,
    voters first. A hash of both ids breaks ties, so that each sidecar chooses different ones.
    """
    others = [peer for peer in members if peer != own]
    if len(others) > MAX_REPORTERS:
        others.sort(
            key=lambda peer: (peer != leader, peer not in voters, zlib.crc32(f"{own} {peer}".encode()))
        )
    return others[:MAX_REPORTERS]
