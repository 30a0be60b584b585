"""Incidents in which no server simply dies, or in which the sidecars lose what they know."""

import time
from contextlib import contextmanager

from lab.faults import closed_ports
from lab.judges import judge
from lab.judges.emergencies import AT_RISK, DELIVERY, ongoing
from lab.waiting import require
from tests.exam import disturbances
from tests.exam.examination import names, recorded
from tests.exam.views import follow_link

_FORGOTTEN_WITHIN = 130.0
"""Seconds in which the last report of a dead sidecar expires, and an alert without a reason ends."""


@contextmanager
def incident(exam, what, *impaired):
    """The context causes a fault. Afterwards, start what has ended, and check the data."""
    exam.say(what)
    began = time.time()
    with exam.away(*impaired):
        yield
        exam.say("end the fault")
        exam.cluster.repair()
        exam.cluster.until_healthy()
    exam.expect_data(began)


def await_page(exam):
    """Wait until the page can be judged. DemoError if the fault has no effect that needs one."""
    time.sleep(judge.GRACE)
    require("failing writes, or no failure tolerance", lambda: ongoing(exam.history, time.time()))
    exam.prolong_emergency()


def _spare_followers(exam):
    """Return as many followers as the cluster can lose."""
    return exam.random.sample(exam.cluster.followers(), (len(exam.cluster.servers) - 1) // 2)


def replace_all_pods(cluster):
    """The servers keep their data, and are sealed. The sidecars have no store."""
    for server in cluster.servers:
        cluster.sidecars[server.id].kill()
    for server in cluster.servers:
        server.kill()
    for server in cluster.servers:
        server.start()
        cluster.replace_sidecar(server)


def all_new_and_sealed(exam):
    cluster = exam.cluster
    with incident(exam, "all servers restart sealed, with new sidecars", *cluster.servers):
        replace_all_pods(cluster)
        await_page(exam)
        time.sleep(judge.ALERT_DELAY)


def certificate_lacks_name(exam):
    """The API still works, but the other servers do not accept the certificate as that of a server."""
    servers = _spare_followers(exam)

    def restart_as(tls_name):
        for server in servers:
            server.stop(patience=30)
            exam.cluster.certificates.issue(server.host, tls_name)
            server.start()

    with incident(exam, f"the new certificate of {names(servers)} lacks the server name", *servers):
        if exam.cluster.variant.token:
            # Until it has a leader, a restarted server refuses a token that is newer than its snapshot.
            exam.cluster.write_token()
        try:
            restart_as("other.example")
            await_page(exam)
        finally:
            restart_as(exam.cluster.kind.tls_name)


def drop_raft_port(exam, server):
    """One broken member is one incident."""
    began = time.time()
    with (
        incident(exam, f"a firewall drops the Raft port of {server.name} in both directions", server),
        closed_ports(exam.cluster, server, server.raft_port, action="DROP"),
    ):
        time.sleep(AT_RISK + DELIVERY)
        exam.prolong_emergency()
        alerts = judge.new_notifications(exam.history, began)
    pages = [alert.name for alert in alerts if alert.severity == "critical"]
    if len(pages) > 1:
        exam.complain(f"one broken member causes {len(pages)} pages: {', '.join(pages)}")
    for alert in alerts:
        if alert.peer and exam.monitor.names.get(alert.peer) is not server:
            exam.complain(f"only {server.name} is broken, but {alert.name} reports: {alert.summary}")


def only_witness_stops(exam, leader):
    """Only the sidecar of the leader sees that its audit log is full."""
    with incident(exam, f"the audit log of {leader.name} is full", leader), leader.audit_disk.full():
        await_page(exam)
        exam.say(f"stop the sidecar of {leader.name}")
        with recorded(exam.history.stopped_sidecars, [leader]):
            exam.cluster.sidecars[leader.id].stop()
            time.sleep(_FORGOTTEN_WITHIN)


def hung_leader_sidecars_restart(exam, leader):
    """A new sidecar has never seen the main loop work, so it can't see it stop."""
    with incident(exam, f"the disk of {leader.name} hangs", leader), leader.disk.hanging():
        await_page(exam)
        for server in sorted(exam.cluster.servers, key=lambda server: server is not leader):
            with disturbances.sidecar_loses_store(exam, server):
                time.sleep(_FORGOTTEN_WITHIN / len(exam.cluster.servers))


def host_dead_and(disturbance):
    """Return a step in which dead hosts use up the failure tolerance, and another host is disturbed."""

    def step(exam):
        dead = _spare_followers(exam)
        with incident(exam, f"power off {names(dead)}", *dead):
            for server in dead:
                exam.cluster.power_off(server)
            await_page(exam)
            follow_link(exam, dead, have_majority=False)
            with disturbance(exam, exam.random.choice(exam.working())):
                time.sleep(_FORGOTTEN_WITHIN)

    return step
