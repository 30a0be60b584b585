"""Servers that only partly work. A notification must name the cause, and its first step must help."""

import os
import re
import shlex
import subprocess
import time
import uuid
from contextlib import contextmanager
from datetime import timedelta

from lab.faults import SERVERS_GROUP
from lab.judges import judge
from lab.waiting import PATIENCE, require
from tests.exam.outages import outage, rejoin


def _renew(exam, server):
    exam.say(f"issue a correct certificate for {server.name}, and reload the server")
    exam.cluster.certificates.issue(server.host, server.tls_name)
    server.reload()


def _restart_with_certificate(exam, what, words, spoil):
    server = exam.follower()
    with outage(exam, f"restart {server.name} with a certificate {what}", words, server) as named:
        if exam.cluster.variant.token:
            # Until it has a leader, a restarted server refuses a token that is newer than its snapshot.
            exam.cluster.write_token()
        server.stop(patience=30)
        spoil(server)
        server.start()
        named()
        _renew(exam, server)
        exam.cluster.unseal([server])


def certificate_loses_name(exam):
    """The API still works, but the other servers do not accept the certificate as that of a server."""
    issue = exam.cluster.certificates.issue
    _restart_with_certificate(
        exam,
        "without the server name",
        "lacks a name.*reload",
        lambda server: issue(server.host, "other.example"),
    )


def certificate_of_other_ca(exam):
    issue = exam.cluster.certificates.issue_untrusted
    _restart_with_certificate(
        exam, "of another CA", "from another CA.*reload", lambda server: issue(server.host)
    )


def certificate_runs_out(exam):
    """The leader keeps running, and its old connections work."""
    certificates, leader = exam.cluster.certificates, exam.cluster.leader()
    for left, words in (
        (timedelta(days=3), "due for renewal.*3 days"),
        (-timedelta(minutes=1), "expired certificate"),
    ):
        with outage(exam, f"the certificate of {leader.name} has {left} left", words, leader) as named:
            certificates.expire(leader.host, left)
            leader.reload()
            named()
            _renew(exam, leader)
        exam.rest()


def _limit_open_files(server, count):
    """Set the soft limit. That needs no capability if user and group are those of the server."""
    subprocess.run(
        ["prlimit", f"--pid={server.pid}", f"--nofile={count}:"], group=int(SERVERS_GROUP), check=True
    )


def no_file_descriptors(exam):
    """The leader has reached its limit of open files."""
    leader = exam.cluster.leader()
    what, words = f"{leader.name} has no free file descriptor", "not accepting new connections.*prlimit"
    with outage(exam, what, words, leader) as named:
        _limit_open_files(leader, 3)
        named()
        if b"too many open files" not in leader.log.read_bytes():
            exam.complain(f"the log of {leader.name} lacks the words that the first step names")
        exam.say(f"raise the limit of {leader.name}")
        _limit_open_files(leader, 1024)


@contextmanager
def hosts_file(exam):
    """Yield the file /etc/hosts of all hosts. The examination has its own mounts."""
    file = exam.cluster.home / "hosts"
    file.write_text("")
    subprocess.run(["mount", "--bind", file, "/etc/hosts"], check=True)
    try:
        yield file
    finally:
        subprocess.run(["umount", "/etc/hosts"], check=True)


def name_does_not_resolve(exam):
    """A follower has a DNS name in the Raft configuration, and its record disappears."""
    server = exam.follower()
    name, address = f"{server.name}.raft.invalid", server.settings["cluster_addr"]
    words = rf"{name} does not resolve on .*getent hosts"
    with hosts_file(exam) as hosts, outage(exam, f"{server.name} rejoins as {name}", words, server) as named:
        hosts.write_text(f"{server.host} {name}\n")
        server.settings["cluster_addr"] = f"https://{name}:{server.raft_port}"
        rejoin(exam, server)
        require("it is a voter", lambda: exam.cluster.leader().members().get(name))
        exam.say(f"delete the record of {name}")
        hosts.write_text("")
        named()
        exam.say("restore the record")
        hosts.write_text(f"{server.host} {name}\n")
        require("the problem ends", lambda: "peer_unreachable" not in exam.monitor.problems())
        server.settings["cluster_addr"] = address
        rejoin(exam, server)


def regards_itself_as_removed(exam):
    """A follower starts with its data and a different node id."""
    server, began = exam.follower(), time.time()
    with outage(exam, f"{server.name} gets a new node id", "marked as removed.*remove-peer", server) as named:
        server.stop(patience=30)
        server.storage["node_id"] = str(uuid.uuid4())
        _start_in_vain(server)
        named()
        server.stop(patience=30)
        _paste_removal(exam, began)
        rejoin(exam, server)


def removed_server_returns(exam):
    """A dead server is removed, as the autopilot's clean-up does it, and then starts with its data."""
    cluster, server = exam.cluster, exam.follower()
    words = "marked as removed.*safe-to-restart.*Copy its data.*operator raft join"
    with outage(exam, f"kill and remove {server.name}, and start it again", words, server) as named:
        server.kill()
        time.sleep(judge.GRACE)
        cluster.leader().forget(server)
        _start_in_vain(server)
        named(may_change=True)
        rejoin(exam, server)


def _start_in_vain(server):
    def has_given_up():
        server.status("PUT", "/v1/sys/unseal", 10.0, json={"key": server.unseal_key})
        return server.has_given_up()

    server.start()
    require("it regards itself as removed", has_given_up, interval=2)


def dead_host_is_replaced(exam):
    """A host is terminated, and a new one joins. The dead voter stays in the configuration."""
    cluster, dead, began = exam.cluster, exam.follower(), time.time()
    exam.monitor.keep_a_seed([server for server in cluster.servers if server is not dead])
    # Beside a silent host, Nomad 1.3 can take minutes to promote a server: see "Replace a dead host" in
    # docs/recovery.md. All other servers keep their default stabilization time.
    quick = cluster.kind.quick_promotions if cluster.variant.oldest else {}
    before = cluster.leader().set_autopilot(quick) if quick else None
    words = "is unreachable|may have been replaced"  # the new server can vote before the page
    with outage(exam, f"terminate {dead.name}, and add a server", words, dead) as named:
        cluster.power_off(dead)
        exam.drop(dead)
        time.sleep(judge.GRACE)
        new = cluster.add()
        named()
        _paste_removal(exam, began)
    exam.writer.add(new)
    if before:
        cluster.leader().set_autopilot(before)


def _paste_removal(exam, since):
    """Run the command of the first step, with the environment of an operator."""

    def steps():
        return " ".join(alert.latest_text for alert in judge.new_notifications(exam.history, since))

    command = require("a command", lambda: re.search(r"run (\w+ operator .*?) on another server", steps()))[1]
    leader, client = exam.cluster.leader(), exam.cluster.certificates.client
    program, *arguments = shlex.split(command)
    (token,) = leader.headers.values()
    settings = {"ADDR": leader.url, "TOKEN": token, "HTTP_ADDR": leader.url, "HTTP_TOKEN": token}
    settings |= {"CACERT": client.ca_file, "CLIENT_CERT": client.cert_file, "CLIENT_KEY": client.key_file}
    environment = os.environ | {f"{program.upper()}_{key}": value for key, value in settings.items()}
    words = [leader.binary(), *arguments]
    result = subprocess.run(
        words, env=environment, capture_output=True, text=True, timeout=PATIENCE, check=False
    )
    exam.say(f"$ {command}: {result.stdout.strip()}")
    if result.returncode:
        exam.complain(f"{command} fails: {result.stderr}")
