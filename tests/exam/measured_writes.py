"""Faults that only a real write shows, and outages whose duration the views must get right."""

import re
import shutil
import time
from contextlib import ExitStack, contextmanager
from itertools import pairwise
from math import inf

from lab.faults import frozen, powered_off
from lab.judges import judge
from lab.judges.history import Span
from lab.waiting import require, within
from tests.exam import faults
from tests.exam.examination import names
from tests.exam.outages import outage
from tests.exam.post_mortem import seconds_in

_WORKS, _PAUSES = 8.0, 7.0
"""Seconds, as measured on leaders that lack memory."""
_HANGS_FOR = 600.0
"""Seconds. Within five minutes, the API of a Vault with a hung disk hangs too."""
_POWER_FAILURE = 100.0
_SEALED_FOR = 40.0
_LAST_WRITES = 3.0
"""Seconds after which the last entries of the writer have reached all disks."""


def pages_since(exam, since):
    return [each for each in judge.new_notifications(exam.history, since) if each.severity == "critical"]


def expect_page(exam, since, seconds):
    if pages := within(since + seconds - time.time(), lambda: pages_since(exam, since)):
        exam.say(f"{pages[0].name} pages after {pages[0].notified - since:.0f} s")
    else:
        exam.complain(f"no page arrives within {seconds:g} s")


@contextmanager
def idle(exam):
    """Stop the writer, so that the sidecars are the only clients."""
    began = time.time()
    exam.writer.close()
    time.sleep(_LAST_WRITES)
    exam.history.idle.append(Span("", began, time.time()))
    exam.history.without_clients.append(stopped := Span("", began))
    try:
        yield
    finally:
        stopped.ended = time.time()
        for server in exam.cluster.servers:
            exam.writer.add(server)


def idle_leader_disk_hangs(exam):
    """Nothing but the write probe touches the disk. The answer must not improve while the hang gets worse."""
    leader, asked = exam.cluster.leader(), exam.follower()
    with exam.away(leader), _hanging_while_idle(exam, leader) as began:
        expect_page(exam, began, 60)
        effects = set()
        while time.time() < began + _HANGS_FOR:
            effects.add(exam.health(asked).get("effect"))
            time.sleep(2)
        exam.say(f"the effects on {asked.name}: {', '.join(sorted(map(str, effects)))}")
        if effects != {"writes_blocked"}:
            exam.complain("the effect does not stay writes_blocked")
        exam.command(asked, "doctor")


def idle_follower_disk_hangs(exam):
    """All probes work, but the cluster needs the other follower for that."""
    hung, other = exam.random.sample(exam.cluster.followers(), 2)
    with exam.away(hung), _hanging_while_idle(exam, hung) as began:
        time.sleep(30)
        for asked in exam.cluster.servers:
            if exam.command(asked, "safe-to-restart", other.host).returncode == 0:
                exam.complain(f"the sidecar of {asked.name} allows the restart of {other.name}")
        expect_page(exam, began, 90 + exam.history.longer_wait + exam.history.longer_scrape)


@contextmanager
def _hanging_while_idle(exam, server):
    """Yield the start of the hang. The writer returns before its end, to prove the effect on the writes."""
    with ExitStack() as hang:
        with idle(exam):
            exam.say(f"the disk of {server.name} hangs, and no client writes")
            hang.enter_context(server.disk.hanging())
            yield time.time()
        time.sleep(10)
    exam.cluster.repair()
    exam.cluster.until_healthy()


def leaders_pause(exam):
    """Each leader works for some seconds, and then pauses. No single gap is longer than a failover."""
    cluster, began = exam.cluster, time.time()
    exam.say(f"each leader works for {_WORKS:g} s, and pauses for {_PAUSES:g} s")
    with exam.away(*cluster.servers):
        while time.time() < began + exam.recurring_fault_lasts:
            with frozen(cluster.leader()):
                time.sleep(_PAUSES)
            resumed = time.time()
            require("a write", lambda since=resumed: exam.history.wait_for_write(since)[0], interval=0.2)
            time.sleep(_WORKS)
        exam.say(f"no write worked for {_blocked_since(exam, began) / (time.time() - began):.0%} of the time")
        pages = pages_since(exam, began)
        exam.say(f"pages: {', '.join(f'{each.name} after {each.notified - began:.0f} s' for each in pages)}")
        if not any(each.notified < began + 180 and each.ended > time.time() for each in pages):
            exam.complain("no page arrives within 180 s, and stays while the pauses recur")
        cluster.until_healthy()


def leaders_reboot(exam):
    """Cut the power of the leader as often as there are voters. Each host returns before the next cut."""
    for _ in exam.cluster.servers:
        leader = exam.cluster.leader()
        exam.say(f"reboot the leader {leader.name}")
        with exam.away(leader):
            exam.cluster.power_off(leader)
            time.sleep(10)
            exam.cluster.power_on(leader)
            exam.until_healthy()
        time.sleep(8)


def probe_forbidden(exam):
    """The token loses the permission of the probe. That is no outage, and `doctor` names the remedy."""
    cluster, began = exam.cluster, time.time()
    exam.say("remove the permission of the write probe")
    with cluster.without_write_permission():
        time.sleep(45)
        if "setup --write-probe" not in " ".join(exam.command(exam.follower(), "doctor").stdout.split()):
            exam.complain("doctor does not name the remedy")
        leader = cluster.leader()  # without a leader, even a forbidden probe fails
        with exam.away(leader):
            exam.stop(leader, allowed=False)
            exam.start(leader)
            exam.until_healthy()
        time.sleep(60)
    for alert in judge.new_notifications(exam.history, began):
        exam.complain(f"{alert.name} is about a cluster that works")


def keyring_lost(exam):
    """Nomad's Raft is healthy without the encryption key, but it refuses each write of a variable."""
    cluster, words = exam.cluster, "write probes fail"
    folders = {each: each.data / "server" / "keystore" for each in cluster.servers}

    def restart_all(move):
        for server, folder in folders.items():
            server.stop()
            move(folder, folder.with_name("saved-keystore"))
        exam.start(*cluster.servers)

    with outage(exam, "all servers restart without their key files", words, *cluster.servers) as named:
        restart_all(lambda folder, saved: folder.rename(saved))
        named()
        if "status 500" not in exam.command(exam.follower(), "doctor").stdout:
            exam.complain("doctor does not show the error of the server")
        restart_all(lambda folder, saved: shutil.copytree(saved, folder, dirs_exist_ok=True))


def measured_failover(exam):
    leader = exam.cluster.leader()
    with _measured(exam, f"power off the leader {leader.name}", leader), powered_off(exam.cluster, leader):
        since = time.time()
        require("a write", lambda: exam.history.wait_for_write(since)[0])
        time.sleep(5)


def measured_disk_hang(exam):
    leader = exam.cluster.leader()
    with _measured(exam, f"the disk of {leader.name} hangs", leader), leader.disk.hanging():
        time.sleep(_POWER_FAILURE)


def measured_power_failure(exam):
    """Most hosts lose power. If the system has a seal, they return sealed, and the outage goes on."""
    cluster, dead = exam.cluster, faults.a_majority(exam)
    survivor = next(each for each in cluster.servers if each not in dead)
    with _measured(exam, f"{names(dead)} lose power", *dead):
        began = time.time()
        for server in dead:
            cluster.power_off(server)
        time.sleep(_POWER_FAILURE)
        if not re.search(r"Writes through \S+ have failed", exam.command(survivor, "health").stdout):
            exam.complain(f"{survivor.name} does not say that the writes through it fail")
        for server in dead:
            cluster.network.set_connected(server.number, connected=True)
            cluster.sidecars[server.id].start()
            server.start()
        if cluster.kind.has_seal:
            time.sleep(_SEALED_FOR)
            for server in cluster.servers:
                _expect_one_start(exam, server, began)


def _expect_one_start(exam, server, began):
    """The sidecar of a server must show the start of the outage, and the servers that wait for their keys."""
    text, checks = exam.command(server, "health").stdout, exam.health(server).get("checks", ())
    if "sealed" not in text:
        exam.complain(f"the sidecar of {server.name} does not say that servers are sealed")
    for check in (each for each in checks if each["check"] == "quorum_lost"):
        compare_seconds(exam, f"the outage on {server.name}", check["since_seconds"], time.time() - began)


@contextmanager
def _measured(exam, what, *impaired):
    """Compare the duration of an outage in each view with that for the writer."""
    exam.say(what)
    began = time.time()
    with exam.away(*impaired):
        yield
        exam.cluster.repair()
        exam.until_healthy()
    exam.until_reported()
    exam.rest(pages_only=True)
    within(60, lambda: not pages_since(exam, began) or _last_message(exam, began))
    time.sleep(exam.history.scrape_interval)
    true, span = _blocked_since(exam, began), round(time.time() - began) + 1
    file, asked = str(exam.cluster.home / f"outage-{began:.0f}.tar.gz"), exam.follower()
    exam.command(asked, "bundle", "--to", file)
    report = exam.command(asked, "report", file, "--last", f"{span}s").stdout
    durations = re.findall(r"- Writes (?:were|may have been) blocked for ([\d.hms]+)", report)
    compare_seconds(exam, "the report", sum(map(seconds_in, durations)), true)
    compare_seconds(exam, "Grafana", exam.monitor.blocked_seconds(span), true)
    if message := _last_message(exam, began):
        compare_seconds(
            exam, "the last message", seconds_in(message[1].replace(" ", "").replace("min", "m")), true
        )


def _last_message(exam, since):
    """Find the duration at the end of a page that began after ``since``."""
    paged = min((each.notified for each in pages_since(exam, since)), default=inf)
    texts = (each.resolution for each in exam.history.heard if each.at > paged and not each.firing)
    return re.search(r"Writes work again, after ([^.]+)\.", " ".join(texts))


def _blocked_since(exam, since):
    """Return the seconds in which the writer waited for over two seconds, through all servers."""
    times = sorted(each.ended for each in exam.history.writes if each.acknowledged and each.ended > since)
    return sum(end - start for start, end in pairwise([since, *times]) if end - start > 2)


def compare_seconds(exam, view, seconds, true):
    exam.say(f"{view} has {seconds:.0f} s, and the writer {true:.0f} s")
    if abs(seconds - true) > max(10, true / 10):
        exam.complain(f"{view} has {seconds:.0f} s for an outage of {true:.0f} s")
