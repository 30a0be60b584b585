"""A server as a pod. Each new pod has a new address and no database, and Prometheus has no target between."""

import itertools
import shutil
import time
from contextlib import ExitStack, contextmanager

from lab.judges import judge
from lab.network import SIDECAR_PORT
from lab.programs import with_host_name
from lab.waiting import require, within
from tests.exam.half_working import hosts_file
from tests.exam.outages import rejoin

_PENDING = 12.0
_SEALED = 5.0
_OWN_TICKET = 70.0
"""Seconds in which the sidecar of a sealed server would raise an alert of its own."""


class Pod:
    """Runs a server and its sidecar at one more address of their host. Its name is in ``hosts``."""

    def __init__(self, exam, server, hosts):
        self._exam, self._server, self._hosts = exam, server, hosts
        self._numbers, self._address = itertools.count(100), ExitStack()
        self._others = [each.address for key, each in exam.cluster.sidecars.items() if key != server.id]
        self.name = f"{server.name}.pods.invalid"

    def delete(self):
        sidecar = self._exam.cluster.sidecars[self._server.id]
        self._exam.say(f"delete the pod of {self._server.name}")
        sidecar.stop()
        self._server.stop(patience=30)
        shutil.rmtree(self._server.store)
        self._server.store.mkdir()
        self._hosts.write_text("")
        self._address.close()
        self._exam.monitor.scrape_only(self._others)

    def create(self):
        """Start the sidecar. The caller starts the server."""
        cluster = self._exam.cluster
        address = self._address.enter_context(cluster.network.alias(self._server.number, next(self._numbers)))
        self._exam.say(f"create a pod for {self._server.name} at {address}")
        self._hosts.write_text(f"{address} {self.name}\n")
        self._exam.monitor.scrape_only([*self._others, f"{address}:{SIDECAR_PORT}"])
        cluster.sidecars[self._server.id].start()

    def replace(self, pending=0.0):
        """The new pod is Pending for some seconds, and then sealed."""
        self.delete()
        time.sleep(pending)
        self.create()
        self._server.start()

    def until_back(self):
        def is_back():
            is_voter = self._exam.cluster.leader().members().get(self.name)
            return is_voter and self._exam.health(self._server).get("status") == "ok"

        require("the pod is a healthy voter", is_back)


@contextmanager
def _as_pod(exam, server):
    """Let a server rejoin under a DNS name, and afterwards under its address again."""
    cluster, sidecar = exam.cluster, exam.cluster.sidecars[server.id]
    usual = server.address, server.settings["cluster_addr"]
    with hosts_file(exam) as hosts, exam.away(server):
        pod = Pod(exam, server, hosts)
        pod.delete()
        cluster.sidecars[server.id] = sidecar.with_program(with_host_name(server.name, cluster.exporter))
        server.address = f"0.0.0.0:{server.raft_port}"
        server.settings["cluster_addr"] = f"https://{pod.name}:{server.raft_port}"
        pod.create()
        rejoin(exam, server)
        pod.until_back()
        yield pod
        pod.delete()
        cluster.sidecars[server.id] = sidecar
        server.address, server.settings["cluster_addr"] = usual
        sidecar.start()
        rejoin(exam, server)
        exam.monitor.scrape_all()


def new_pod(exam):
    """A pod that is back in time is silent. One that stays sealed pages once, even if it is replaced."""
    server = exam.follower()
    with _as_pod(exam, server) as pod:
        _settle(exam)
        began = time.time()
        pod.replace(_PENDING)
        time.sleep(_SEALED)
        exam.cluster.unseal([server])
        pod.until_back()
        _settle(exam)
        for alert in judge.new_notifications(exam.history, began):
            exam.complain(f"a new pod causes {alert.name}: {alert.summary}")
        _stays_sealed(exam, pod)


def _stays_sealed(exam, pod):
    """The last pod starts well before the page. While a pod is Pending, the cause is its missing name."""
    began = time.time()
    pod.replace()
    time.sleep(_SEALED)
    pod.replace()
    time.sleep(_OWN_TICKET)
    within(exam.history.longer_wait, lambda: judge.new_notifications(exam.history, began))
    sent = [alert.summary for alert in judge.new_notifications(exam.history, began)]
    if len(sent) != 1 or "is sealed" not in sent[0]:
        exam.complain(f"expected one page with 'is sealed' for a pod that stays sealed, got {sent}")
    for alert in exam.monitor.active():
        if alert.severity == "warning" and not alert.peer:
            exam.complain(f"{alert.name} does not name its member: {alert.summary}")


def _settle(exam):
    """Wait until the absence has ended, so that the next one gets its own restart time."""
    time.sleep(judge.CATCH_UP + 5)
    exam.rest()
