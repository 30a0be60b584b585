"""Starts and stops the probes of the members' Raft ports."""

import asyncio
import logging
from collections.abc import Callable, Mapping
from typing import Final, TypeAlias

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Evidence, NodeIdentity, Outcome, ProbeResult
from raft_exporter.cluster.state import ClusterState
from raft_exporter.config import Config
from raft_exporter.config.addresses import parse_address
from raft_exporter.config.schema import ApiKind, ProbePort, TlsConfig
from raft_exporter.runtime.errors import ConfigError, NodeError, StartError
from raft_exporter.runtime.logs import event
from raft_exporter.runtime.watched_files import WatchedFiles
from raft_exporter.sources.member_tasks import PerMember
from raft_exporter.sources.name_lookups import NameLookups
from raft_exporter.sources.node_api.registry import SYSTEMS, class_of
from raft_exporter.sources.probe.raft_port import RAFT_PORTS, PortProtocol
from raft_exporter.sources.probe.raft_probe import RaftProber, TcpProber
from raft_exporter.sources.probe.timing import Timing
from raft_exporter.sources.probe.tls_probe import TlsProber

_log = logging.getLogger(__name__)

_SELF_REPORT_VALID: Final = 2.5
"""The maximum age of a member's self-reported log index that still proves that its process runs.

The index comes from the member's own sidecar. The value is a multiple of T, which is the HeartbeatTimeout,
limited to between 0.3 and 1 s. That sidecar takes up to T to read the index, and this one takes up to T more
to fetch the report.
"""

_Protocols: TypeAlias = Mapping[ProbePort, PortProtocol]


class _Target(Struct, frozen=True):
    """The address and protocol of a member's Raft port. A new target needs a new prober."""

    address: tuple[str, int]
    port: ProbePort
    protocol: PortProtocol | None


class ProbeSource:
    """Runs one prober for each member.

    ``kind`` returns the system that the node runs, if it is known. ``requires_tls`` returns whether the Raft
    port of the node is known to require TLS. ``lookups`` finds the members' IP addresses.
    """

    def __init__(
        self,
        state: ClusterState,
        take: Callable[[Evidence], None],
        kind: Callable[[], ApiKind | None],
        requires_tls: Callable[[], bool] = bool,
        lookups: NameLookups | None = None,
    ) -> None:
        self._state = state
        self._take = take
        self._kind = kind
        self._requires_tls = requires_tls
        self._lookups = lookups or NameLookups()
        self._config = Config()
        self._static: dict[str, str] = {}
        """The configured address of each static member."""
        self._probers: PerMember[_Target, RaftProber | TlsProber] = PerMember(self._prober)
        self._protocols: WatchedFiles[_Protocols] = _protocols(None)
        self._id_is_missed = False

    async def start(self, config: Config) -> None:
        """Start to probe. StartError if a file of ``probe.tls`` can't be used."""
        self._protocols = await asyncio.to_thread(_protocols, config.probe.tls)
        node = config.node
        if node.id is not None:
            self._take(NodeIdentity(id=node.id, address=node.raft or ""))
        elif node.raft is not None:
            self._take(NodeIdentity(id="", address=node.raft))
        self.apply(config)

    def check_tls(self) -> None:
        """Read the files of ``probe.tls`` again if they have changed. StartError if they can't be used."""
        self._protocols.refresh()

    def apply(self, config: Config) -> None:
        """Use the static members of ``config``."""
        self._config = config
        self._static = {peer.id: peer.address for peer in config.peers}

    def update(self, now: float) -> None:
        """Start and stop probers, so that there is one for each member at its present address."""
        targets: dict[str, _Target] = {}
        if self.enabled:
            port = self._port()
            protocol = self._protocols.get().get(port)
            for peer in self._state.members:
                if (address := self._address_of(peer)) is not None:
                    targets[peer] = _Target(address, port, protocol)
        self._lookups.watch(target.address[0] for target in targets.values())
        self._probers.assign(targets)
        timing = self._timing()
        lacks_tls = self._config.probe.tls is None and self._requires_tls()
        is_logged = lacks_tls and class_of(self._kind()).logs_empty_connections
        for prober in self._probers.workers():
            prober.timing, prober.lacks_tls, prober.lookups = timing, lacks_tls, self._lookups
            if isinstance(prober, RaftProber):
                prober.only_touches = is_logged and self._answers_own_sidecar(prober.peer, now)
                member = self._state.members[prober.peer]
                prober.may_be_shared = self._port() == "plain" and self._config.probe.tls is None
                prober.is_ignored = prober.may_be_shared and member.ignores_probe(self._state.thresholds)

    def stop(self) -> set[asyncio.Task[None]]:
        """Stop all probers, and return their tasks.

        Each task first waits briefly for its outstanding answer.
        """
        return self._probers.stop()

    @property
    def enabled(self) -> bool:
        """Whether the sidecar probes the members.

        If the node has an API, the probes wait until its system is known, because the system determines the
        protocol of the Raft port. With ``probe.port``, they do not wait.
        """
        probe, api = self._config.probe, self._config.node.api
        has_api = api.url is not None or api.kind in SYSTEMS
        return probe.enabled and (not has_api or probe.port is not None or self._kind() is not None)

    @property
    def own_chain(self) -> bytes:
        """The last verified chain of this node's Raft port as PEM. Empty without one."""
        probers = (each for each in self._probers.workers() if isinstance(each, RaftProber))
        return next((each.chain for each in probers if each.peer == self._state.node.id), b"")

    def _answers_own_sidecar(self, peer: str, now: float) -> bool:
        """Return whether the API of a member has just answered its own sidecar, so that its process runs."""
        member = self._state.members.get(peer)
        return (
            member is not None and now - member.own_log_at < _SELF_REPORT_VALID * self._state.thresholds.unit
        )

    def _prober(self, peer: str, target: _Target) -> RaftProber | TlsProber:
        if target.port == "tcp":
            return TcpProber(peer, target.address, self._timing(), self._take_result)
        if target.protocol is None:
            return TlsProber(peer, target.address, self._timing(), self._take_result)
        return RaftProber(peer, target.address, self._timing(), self._take_result, protocol=target.protocol)

    def _port(self) -> ProbePort:
        """Return the protocol of the Raft ports: the configured one, else the one of the node's system."""
        system = next((kind for kind in SYSTEMS if kind == self._kind()), None)
        return self._config.probe.port or system or "plain"

    def _take_result(self, result: ProbeResult) -> None:
        """Pass a probe's result on, and learn this node's id from the answer of its own Raft port.

        That id is used only if no other source reports one.
        """
        node, address = self._state.node, self._config.node.raft
        is_own = result.peer == (node.id or node.address)
        if is_own and address is not None and not node.introduced and self._kind() not in SYSTEMS:
            if answered := result.answered_id or result.other_id:
                self._take(NodeIdentity(id=answered, address=address))
            elif node.id is None and result.outcome is Outcome.OK and not self._id_is_missed:
                self._id_is_missed = True
                event(_log, logging.WARNING, "the node does not report its id: set node.id", address=address)
        self._take(replace(result, guessed=True) if self._guesses_protocol else result)

    @property
    def _guesses_protocol(self) -> bool:
        """Whether neither the node's system nor a setting names the protocol of the Raft ports."""
        probe = self._config.probe
        return not (probe.port or probe.tls or self._config.node.system or self._kind() in SYSTEMS)

    def _timing(self) -> Timing:
        probe, unit = self._config.probe, self._state.thresholds.unit
        if probe.interval is None and self._state.is_large:
            # In a large cluster, probe less often than the default of T/2. Each sidecar probes each member,
            # so the number of probes grows with the square of the cluster's size.
            return Timing.of(unit, unit, probe.timeout or unit / 2)
        return Timing.of(unit, probe.interval, probe.timeout)

    def _address_of(self, peer: str) -> tuple[str, int] | None:
        """Return the address to probe: that of the static member, else that of the Raft configuration."""
        try:
            return parse_address(self._static.get(peer, self._state.members[peer].server.address))
        except ConfigError:
            return None


def _protocols(tls: TlsConfig | None) -> WatchedFiles[_Protocols]:
    def make() -> _Protocols:
        try:
            return {port: PortProtocol.of(port, tls) for port in RAFT_PORTS}
        except NodeError as error:
            raise StartError(f"probe.tls: {error}") from error

    return WatchedFiles("probe.tls", () if tls is None else tls.files, make)
