"""Compares the reports of the sidecars with the real events."""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from typing import Final

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.states import State
from raft_exporter.demo.cluster import until
from raft_exporter.health.checks.check import HealthCheck
from raft_exporter.health.checks.members import PEER_FLAPPING
from raft_exporter.health.checks.quorum import LEADER_STALLED, NO_LEADER, QUORUM_LOST
from raft_exporter.runtime.errors import DemoError
from tests.harness import expected_states
from tests.harness.expected_states import World
from tests.harness.faults import Fault, Kind
from tests.systems.bounds import BUSY, LEADER_WITHIN, ONLINE_WITHIN, PATIENCE, SLACK
from tests.systems.cluster import SystemCluster
from tests.systems.finding import Condition, FalseReport, Finding, Observation, Show
from tests.systems.outages import Outages
from tests.systems.recorder import Recorder, Reported
from tests.systems.server import Server, name_of

FAULTS: Final = {State.SUSPECT, State.STALLED, State.ASYMMETRIC, State.OFFLINE}
"""The states that are wrong for a healthy member."""

STOPS_WRITES: Final = {NO_LEADER.name, QUORUM_LOST.name, LEADER_STALLED.name}
"""The health checks that are wrong while all servers work."""

_FULL_TOLERANCE: Final = "failure tolerance"
_CLOCK_TOLERANCE: Final = 0.05
"""Shorter false reports in seconds are ignored, because the clocks of the recorder are not exact."""


class Watch:
    """The expectations during one event, and the reports of the sidecars."""

    def __init__(self, event: str, cluster: SystemCluster, recorder: Recorder, outages: Outages) -> None:
        self.event = event
        self.cluster = cluster
        self.findings: list[Finding] = []
        self._recorder = recorder
        self._outages = outages
        self._began = time.monotonic()

    def mark_down(self, *servers: Server) -> float:
        """Record that these servers are down from now on, and return the time."""
        for server in servers:
            self._outages.begin(server.host)
        if not self._outages.is_active(_FULL_TOLERANCE):
            self._outages.begin(_FULL_TOLERANCE)
        return time.monotonic()

    def working_servers(self) -> list[Server]:
        """Return the servers that are not down."""
        return [server for server in self.cluster.servers if not self._outages.is_active(server.host)]

    def expect_new_leader(self, old: Server) -> Server:
        """Wait for a new leader after ``old``, expect the sidecars to report it, and return it."""
        servers = self.working_servers()

        def leader() -> str | None:
            named = {server.leader() for server in servers} - {old.host, None}
            return named.pop() if named else None

        host = until(f"{self.event}: a new leader", leader, PATIENCE)
        (new,) = [server for server in servers if server.host == host]
        self.expect_leader(new, time.monotonic(), LEADER_WITHIN)
        return new

    def expect_online(self, *servers: Server) -> None:
        """Wait until these servers work, and expect the sidecars to report them as online."""
        since: dict[Server, float] = {}

        def all_serve() -> bool:
            for server in servers:
                if server not in since and self.cluster.serves(server):
                    self._outages.end(server.host)
                    since[server] = time.monotonic()
            return len(since) == len(servers)

        until(f"{self.event}: {', '.join(each.name for each in servers)} work", all_serve, PATIENCE)
        for server in servers:
            self.expect_state(server, since[server])

    def expect_healthy(self, since: float | None = None, within: float = ONLINE_WITHIN) -> None:
        """Wait until the cluster is healthy, and expect all sidecars to report that."""
        self.cluster.until_healthy()
        if self._outages.is_active(_FULL_TOLERANCE):
            self._outages.end(_FULL_TOLERANCE)
        leader = self.cluster.leader().host
        hosts = {server.host for server in self.cluster.servers}
        roles = {host: Role.LEADER if host == leader else Role.FOLLOWER for host in hosts}
        expected = Reported(
            states=dict.fromkeys(hosts, State.ONLINE), roles=roles, leader=leader, failure_tolerance=1
        )
        self.expect(
            "all healthy, one leader, failure tolerance 1",
            time.monotonic() if since is None else since,
            within,
            show=lambda reported: reported.differences(expected) or "as expected",
            condition=lambda reported: not reported.differences(expected),
        )

    def expect_state(self, server: Server, since: float, *kinds: Kind) -> None:
        """Expect all sidecars to report the state that follows from these faults of the server."""
        hosts = [each.host for each in self.cluster.servers]
        world = World([Fault(kind, server.host, "", since) for kind in kinds], since, hosts)
        right = expected_states.expected(
            world, next(each for each in hosts if each != server.host), server.host
        )
        states, within = right.states, right.within + SLACK
        self.expect(
            f"{server.name} {' or '.join(states)}",
            since,
            within,
            show=lambda reported: reported.judgement(server.host),
            condition=lambda reported: reported.states.get(server.host) in states,
        )

    def expect_check(
        self, check: HealthCheck, since: float, within: float, beside: Collection[Server] | None = None
    ) -> None:
        """Expect all sidecars to report this health check."""
        self.expect(
            check.name,
            since,
            within,
            show=lambda reported: ", ".join(sorted(reported.checks)) or "no health check",
            condition=lambda reported: check.name in reported.checks,
            beside=beside,
            patience=BUSY * within,
        )

    def expect_named(
        self, server: Server, checks: Sequence[HealthCheck], since: float, within: float
    ) -> None:
        """Expect a majority of the sidecars to report one of these health checks about the server."""
        named = {(check.name, server.host) for check in checks}
        self.expect(
            f"{' or '.join(check.name for check in checks)} {server.name}, by a majority",
            since,
            within,
            show=lambda reported: reported.problems_of(server.host),
            condition=lambda reported: bool(named & reported.problems),
            enough=majority(len(self.cluster.servers)),
            patience=BUSY * within,
        )

    def expect_solved(self, server: Server, since: float, within: float) -> None:
        """Expect that no sidecar reports a health check about the server.

        A server that was killed several times in these tests is flapping for some minutes.
        """
        self.expect(
            f"no problem of {server.name}",
            since,
            within,
            show=lambda reported: reported.problems_of(server.host),
            condition=lambda reported: {(PEER_FLAPPING.name, server.host)}.issuperset(
                each for each in reported.problems if each[1] == server.host
            ),
            patience=BUSY * within,
        )

    def expect_leader(self, leader: Server, since: float, within: float) -> None:
        """Expect the sidecars of all working servers to report this leader."""
        self.expect(
            f"leader {leader.name}",
            since,
            within,
            show=lambda reported: f"leader {reported.leader and name_of(reported.leader)}",
            condition=lambda reported: reported.leader == leader.host,
            beside=self.working_servers(),
        )

    def expect(
        self,
        expected: str,
        since: float,
        within: float,
        *,
        show: Show,
        condition: Condition,
        beside: Collection[Server] | None = None,
        enough: int | None = None,
        patience: float = PATIENCE,
    ) -> None:
        """Wait until the reports of all sidecars fulfil ``condition``, but not longer than ``patience``.

        ``beside`` limits this to the sidecars of these servers. The expectation is met if ``enough`` of them
        fulfil the condition; by default, all must.
        """
        servers = self.cluster.servers if beside is None else beside

        def observations() -> dict[str, Observation]:
            return {
                server.name: Observation.of(self._recorder.spans(server.host, since), since, show, condition)
                for server in servers
            }

        with suppress(DemoError):  # the finding contains the late sidecars
            until(expected, lambda: all(each.after is not None for each in observations().values()), patience)
        self.findings.append(Finding(self.event, expected, within, observations(), enough or len(servers)))

    def false_reports(self) -> Iterator[FalseReport]:
        """Yield each report of a fault of a working server, and each report of a wrong failure tolerance."""
        for server in self.cluster.servers:
            for span in self._recorder.spans(server.host, self._began):
                reported = span.reported
                claims = [
                    (host, f"{name_of(host)} {reported.judgement(host)}")
                    for host, state in reported.states.items()
                    if state in FAULTS
                ]
                if reported.failure_tolerance == 0:
                    claims.append((_FULL_TOLERANCE, "failure tolerance 0"))
                claims += [(_FULL_TOLERANCE, check) for check in sorted(reported.checks & STOPS_WRITES)]
                for name, claim in claims:
                    seconds = self._outages.seconds_outside(name, span.begin, span.end)
                    if seconds > _CLOCK_TOLERANCE:
                        yield FalseReport(self.event, server.name, claim, span.begin - self._began, seconds)
