"""Routine work, done as the docs say."""

import fcntl
import os
import threading
import time
from contextlib import ExitStack, contextmanager, suppress

from lab.faults import slow_entries, slow_links
from lab.judges.history import Rule
from lab.judges.judge import ALERT_DELAY, CATCH_UP, GRACE
from lab.servers.openbao import AUDIT_LOG
from lab.servers.server import SNAPSHOT_INTERVAL, SNAPSHOT_THRESHOLD, TRAILING_LOGS
from lab.timeline import Span
from lab.waiting import require, within
from lab.writer import fill, importing
from raft_exporter.runtime.errors import DemoError
from tests.exam.examination import names

_LARGE = 50_000
"""Bytes of a large value. Nomad allows 64 KiB."""
_IMPORT_SECONDS = 40
_DISTANT_FOR = 300


def restart_by_hand(exam):
    """Restart the servers in a random order. Each time, the cluster is healthy and must get a yes."""
    for server in exam.random.sample(exam.cluster.servers, 3):
        time.sleep(CATCH_UP)
        allowed = exam.is_safe(server)
        with exam.away(server):
            exam.stop(server, allowed=allowed)
            exam.start(server)
        exam.until_healthy()


def distant_servers(exam):
    """Each frame between the servers takes 150 ms, as between regions. Writes are slower, and still work."""
    with slow_links(exam.cluster) as delay:
        exam.say("each way takes 150 ms")
        delay(0.15)
        time.sleep(_DISTANT_FOR)


def transfer(exam):
    """Transfer the leadership three times, each time just before Prometheus scrapes the leader's sidecar."""
    for _ in range(3):
        leader, successor = exam.cluster.leader(), exam.follower()
        scrape = exam.monitor.next_decisive_scrape(leader, "RaftSplitBrain")
        time.sleep(max(scrape - exam.random.uniform(0.2, 0.6) - time.time(), 0))
        exam.say(f"transfer the leadership from {leader.name}")
        try:
            leader.transfer_leadership(successor)
        except DemoError as error:  # a transfer has one election timeout, which a busy machine can exceed
            exam.say(str(error))
        time.sleep(3)
        exam.until_healthy()


def grow_and_shrink(exam):
    """Change from three voters to five and back, or from five to three and back."""
    grow_first = len(exam.cluster.servers) < 5
    if grow_first:
        exam.add_servers(2)
    remove(exam, exam.random.sample(exam.cluster.servers, 2))
    if not grow_first:
        exam.add_servers(2)


def replace_hosts(exam, *, impatient=False):
    """Start new servers, and remove all old ones."""
    old = list(exam.cluster.servers)
    while old:
        batch = sorted(old, key=lambda each: each.leads())[:3]
        exam.add_servers(len(batch), impatient=impatient)
        remove(exam, batch)
        old = [each for each in old if each not in batch]


def remove(exam, servers):
    """Remove servers, the leader last, and end their hosts."""
    cluster = exam.cluster
    exam.monitor.keep_a_seed([each for each in cluster.servers if each not in servers])
    exam.monitor.until_scraped()
    for server in sorted(servers, key=lambda each: each.leads()):
        allowed = exam.is_safe(server, exam.longest_wait)
        leader = cluster.leader()
        exam.say(f"remove {server.name}{', the leader' if server is leader else ''}")
        exam.drop(server)
        try:
            server.leave(leader)
        except DemoError as error:  # a leader can end before it answers
            exam.say(str(error))
            server.stop()
        if allowed:
            exam.expect_writes(Rule.SAFE_IS_SAFE, f"safe-to-restart allowed to remove {server.name}")
        cluster.power_off(server)
        cluster.until_healthy()


def wipe_and_rejoin(exam):
    """Delete the data of a follower. It returns at the same address, on Consul and Nomad with a new id."""
    server = exam.follower()
    with _stopped_for_maintenance(exam, server):
        exam.say(f"delete the data of {server.name}, and start it")
        server.wipe()
        leader = exam.cluster.leader()
        old = leader.changing_ids().get(server.host)
        leader.forget(server)
        exam.cluster.join(server, leader)
        # Until the leader replaces the old id, the cluster only looks whole.
        require("its new id", lambda: not old or leader.changing_ids().get(server.host, old) != old)


def snapshot_restore(exam):
    snapshot = exam.cluster.leader().save_snapshot()
    exam.say(f"saved a snapshot of {len(snapshot)} bytes")
    time.sleep(5)
    exam.say("restore it")
    exam.cluster.leader().restore_snapshot(snapshot)


def snapshot_install(exam):
    """Let a follower need a snapshot that takes minutes. Meanwhile, do all that the sidecars allow."""
    cluster, leader, server = exam.cluster, exam.cluster.leader(), exam.follower()
    fill(leader, "large", 80, _LARGE)
    exam.until_healthy()
    logged = server.log.stat().st_size
    with exam.away(server):
        with slow_entries(cluster, server, kilobits_per_second=240):
            exam.say(f"the link to {server.name} is slow, and it falls behind the log of the leader")
            outrun_log(leader)
            server.kill()
            exam.start(server)
            time.sleep(20)
            other = exam.random.choice([each for each in exam.working() if not each.leads()])
            if exam.is_safe(other):
                exam.restart_as_allowed(other)
            else:
                exam.use_tolerance()
        exam.say("the link is fast again")
        cluster.until_healthy()
    _say_if_installed(exam, server, logged)


def maintenance(exam):
    """Stop a follower for long, with ``maintenance start``. It then installs a snapshot for half a minute."""
    cluster, leader, server = exam.cluster, exam.cluster.leader(), exam.follower()
    fill(leader, "large", 80, _LARGE)
    logged = server.log.stat().st_size
    with _stopped_for_maintenance(exam, server):
        outrun_log(leader)
        time.sleep(GRACE)
        with slow_entries(cluster, server, kilobits_per_second=1000):
            exam.start(server)
            time.sleep(35)
    _say_if_installed(exam, server, logged)


@contextmanager
def _stopped_for_maintenance(exam, server):
    """Stop a server after ``maintenance start``. It must cause no page until it has caught up."""
    seconds = exam.longest_wait
    arguments = "maintenance", "start", "--wait", f"{seconds:g}s", "--for", "10m", "--author", "examination"
    allowed = exam.asks(server, *arguments, seconds=seconds)
    announced = Span(server.name, time.time())
    if allowed:
        exam.history.maintenances.append(announced)
    try:
        with exam.away(server):
            exam.stop(server, allowed=allowed)
            yield
            exam.cluster.until_healthy()
    finally:
        announced.ended = time.time() + ALERT_DELAY


def outrun_log(leader):
    """Write more entries than the leader keeps, and wait until it has deleted the first ones."""
    fill(leader, "large", 25, _LARGE)  # more than a segment of the log of Consul
    fill(leader, "small", TRAILING_LOGS + SNAPSHOT_THRESHOLD, 10)
    time.sleep(2 * SNAPSHOT_INTERVAL)


def _say_if_installed(exam, server, logged):
    installed = b"installed remote snapshot" in server.log.read_bytes()[logged:].lower()
    exam.say(f"{server.name} has caught up {'with' if installed else 'without'} a snapshot")


def new_certificates(exam):
    """Replace all certificates, and the authority if the servers can reload it."""
    certificates = exam.cluster.certificates
    changes = {"new certificates": certificates.renew}
    if exam.cluster.kind.reloads_authorities:
        changes = {
            "trust a second authority": certificates.add_authority,
            **changes,
            "trust only the new authority": certificates.drop_old_authorities,
        }
    for what, change in changes.items():
        exam.say(what)
        change()
        for server in (*exam.cluster.servers, *exam.cluster.bystanders):
            server.reload()
            time.sleep(3)
            exam.until_healthy()


def new_token(exam):
    old = exam.cluster.token()
    exam.say("write a new token")
    exam.cluster.write_token()
    time.sleep(10)
    exam.say("revoke the old token")
    exam.cluster.leader().revoke_token(old)


def cold_start(exam):
    """Stop all servers and sidecars, and start one host after the other."""
    cluster, began = exam.cluster, time.time()
    with exam.away(*cluster.servers):
        exam.say(f"stop {names(cluster.servers)} and their sidecars")
        for server in cluster.servers:
            cluster.sidecars[server.id].stop()
            server.stop(patience=30)
        time.sleep(10)
        for server in exam.random.sample(cluster.servers, len(cluster.servers)):
            cluster.sidecars[server.id].start()
            exam.start(server)
            time.sleep(exam.random.uniform(0, 8))
        exam.until_healthy()
    exam.expect_data(began)


def slow_import(exam):
    """Import more than the audit log or the links to the followers can take. All answers become slow."""
    leader, began = exam.cluster.leader(), time.time()
    with ExitStack() as stack:
        if leader.has_audit_log:
            load = importing(leader, clients=12, size=2000)
            stack.enter_context(_slow_audit_log(leader, lines_per_second=40))
        else:
            load = importing(leader, clients=5, size=_LARGE)
            stack.enter_context(exam.slow_followers(kilobits_per_second=4000))
        exam.say(f"import through {leader.name} for {_IMPORT_SECONDS} s")
        with load:
            time.sleep(_IMPORT_SECONDS)
    writes = exam.history.writes_since(began)
    median = sorted(each.ended - each.began for each in writes)[len(writes) // 2]
    failed = sum(not each.acknowledged for each in writes)
    exam.say(f"a write took {median:.2f} s (median), and {failed} of {len(writes)} failed")


@contextmanager
def _slow_audit_log(server, lines_per_second):
    """Replace the audit log with a pipe that is read slowly. The server opens it as after a log rotation."""
    path, fast = server.audit_disk.path / AUDIT_LOG, threading.Event()
    path.unlink()
    os.mkfifo(path)
    descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    fcntl.fcntl(descriptor, fcntl.F_SETPIPE_SZ, 4096)

    def drain():
        """Read until the server has opened and closed the pipe."""
        with open(descriptor, "rb", buffering=0) as pipe:
            within(30, lambda: pipe.read(1))
            os.set_blocking(descriptor, True)
            while chunk := pipe.read(1024):
                fast.wait(chunk.count(b"\n") / lines_per_second)

    reader = threading.Thread(target=drain, daemon=True)
    reader.start()
    try:
        server.reload()
        yield
    finally:
        fast.set()
        path.unlink()
        with suppress(DemoError):
            server.reload()
        require("the server closes the pipe", lambda: not reader.is_alive())
