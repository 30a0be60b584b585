"""Five nodes in network namespaces, and a sixth namespace whose Prometheus always reaches all of them."""

import socket
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path
from typing import Final

from lab.alert_log import AlertLog
from lab.monitoring import Alerting, Monitoring
from lab.network import NamespaceThread
from lab.raftnodes.answers import blocked_at
from lab.raftnodes.expected_states import World
from lab.raftnodes.fault_kinds import NODES, Fault, Kind
from lab.raftnodes.hosts import RAFT_PORT, Host
from lab.raftnodes.switch import Delay, Loss
from lab.raftnodes.switched_network import SwitchedNetwork
from lab.waiting import PATIENCE
from raft_exporter.demo.cluster import DemoNode, RaftCluster, until
from raft_exporter.demo.monitoring import Watch
from raft_exporter.runtime.errors import DemoError

_MONITORING_HOST: Final = len(NODES) + 1
_LOSS: Final = 0.2
_DELAY: Final = 0.1
_SPEED: Final = 15.0


class NamespaceCluster(RaftCluster[DemoNode]):
    """Five hosts with a node and a sidecar each. ``faults`` are those that :meth:`begin` has caused.

    ``timeout`` is HeartbeatTimeout in seconds, and ``config`` the configuration of the sidecars. If it is
    ``monitored``, it has Prometheus and Alertmanager.
    """

    CLUSTER: Final = "partition"

    def __init__(
        self,
        home: Path,
        *,
        seed: int = 1,
        timeout: float = 0.5,
        config: str = "{}",
        monitored: bool = True,
    ) -> None:
        super().__init__(home)
        self.network = SwitchedNetwork(_MONITORING_HOST, home, seed)
        self.hosts: list[Host] = []
        self.faults: list[Fault] = []
        self._timeout, self._monitored = timeout, monitored
        self._config = home / "sidecar.yml"
        self._config.write_text(config)
        self._stack = ExitStack()

    def start(self) -> None:
        self._stack.enter_context(self.network)
        for number in range(1, _MONITORING_HOST):
            host = Host(number, self.network, self.home, self._timeout, self._config)
            self._stack.callback(host.close)
            self.hosts.append(host)
            self.nodes[host.id], self.sidecars[host.id] = host.node, host.sidecar
        self._stack.callback(super().stop)
        super().start()
        if self._monitored:
            self._monitor()

    def stop(self) -> None:
        self._stack.close()

    def host(self, node: str) -> Host:
        """Return the host of a node."""
        return self.hosts[NODES.index(node)]

    def begin(self, fault: Fault) -> None:
        """Cause a fault, and add it to ``faults``, unless it is not possible now."""
        host = self.host(fault.host)
        fault.began = time.monotonic()
        if fault.kind is Kind.REMOVAL and not self._ask_leader("/remove", id=host.id):
            return
        self.faults.append(fault)
        self._update_network()
        if fault.kind in host.actions:
            host.actions[fault.kind][0]()
        elif fault.kind is Kind.TRANSFER:
            self._ask_leader("/transfer")  # it may fail while other faults are active
        elif fault.kind is Kind.PROMETHEUS_RESTART and self.monitoring.prometheus is not None:
            self.monitoring.prometheus.stop()
            self.monitoring.prometheus.start()

    def end(self, fault: Fault) -> None:
        """End a fault, if it has begun."""
        if fault not in self.faults:
            return
        host = self.host(fault.host)
        fault.ended = time.monotonic()
        self._update_network()
        if fault.kind is Kind.HUNG_STORE:
            # The node hangs from its next write on. After a broken link, the leader can need 10 s for it.
            blocked = blocked_at(host.node, "log")
            fault.began = fault.ended if blocked is None else blocked - time.time() + time.monotonic()
        if fault.kind in host.actions:
            host.actions[fault.kind][1]()
        elif fault.kind is Kind.REMOVAL:
            until(
                f"{host.id} joins", lambda: self._ask_leader("/join", id=host.id, address=host.node.address)
            )

    @property
    def alert_log(self) -> AlertLog:
        """The notifications received so far."""
        return self.monitoring.alert_log(self.CLUSTER)

    def all_resolved(self) -> bool:
        """Return whether all received alerts are resolved."""
        return self.alert_log.all_resolved()

    def partition(self, minority: list[Host]) -> None:
        """Cut the network between these hosts and the other nodes. Prometheus still reaches all of them."""
        side = [host.number for host in minority]
        links = self.network.links_across(side)
        self.network.drop([link for link in links if _MONITORING_HOST not in link])

    def start_monitoring(self, home: Path, watch: Watch) -> Monitoring:
        """Start Prometheus, and Alertmanager if configured, on the sixth host until the context ends."""
        monitoring = self._stack.enter_context(
            Monitoring(home, watch, lambda command: self.network.command(_MONITORING_HOST, command))
        )
        until("Prometheus answers", lambda: self.on_monitoring_host(monitoring.ready), PATIENCE)
        return monitoring

    def on_monitoring_host[**P, T](self, call: Callable[P, T], *args: P.args, **kwargs: P.kwargs) -> T:
        """Call a function in the network namespace of Prometheus."""
        return self._namespace.run(call, *args, **kwargs)

    def failing_rules(self) -> list[str]:
        """Return the rules whose last evaluation failed."""
        return self.on_monitoring_host(self.monitoring.failing_rules)

    def _monitor(self) -> None:
        self._namespace = NamespaceThread(self.network.namespace(_MONITORING_HOST))
        self._stack.callback(self._namespace.close)
        self.monitoring = Alerting(
            self.home,
            {self.CLUSTER: self.targets},
            speed=_SPEED,
            wrap=partial(self.network.command, _MONITORING_HOST),
            listen=partial(self.on_monitoring_host, socket.create_server, ("127.0.0.1", 0)),
        )
        self._stack.enter_context(self.monitoring)
        healthy = partial(self.on_monitoring_host, self.monitoring.sees_whole, self.CLUSTER)
        until("the rules see a healthy cluster", healthy, PATIENCE)

    def _ask_leader(self, path: str, **body: object) -> bool:
        """Send a change to the leader. Return False if there is none, or if it does not accept the change."""
        for node in self.nodes.values():
            if node.leads(1.0) and node.id != body.get("id"):
                with suppress(DemoError):
                    node.call("POST", path, body, timeout=2.0)
                    return True
        return False

    def _update_network(self) -> None:
        world = World(self.faults, time.monotonic())
        loss: Loss = {}
        delay: Delay = {}
        for one, other in self.network.links():
            if max(one, other) > len(NODES):
                continue  # Prometheus reaches all hosts
            ends = NODES[one - 1], NODES[other - 1]
            if not world.passes(*ends):
                loss[one, other] = 1.0
            elif any(world.has(each, Kind.LOSS) for each in ends):
                loss[one, other] = _LOSS
            if any(world.has(each, Kind.DELAY) for each in ends):
                delay[one, other] = _DELAY
        rejected = {host.number: RAFT_PORT for host in self.hosts if world.has(host.id, Kind.REJECTED_PORT)}
        self.network.set_faults(loss, delay, rejected)
