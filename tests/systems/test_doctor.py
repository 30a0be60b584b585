"""``doctor`` beside a secured Vault under a real systemd. Its first screen shows each cause."""

import re
from contextlib import contextmanager
from pathlib import Path

import pytest

from lab.machines import booted
from lab.waiting import require
from lab.walkthrough import INSTALL, SETUP, clusters_on, set_up

pytestmark = [pytest.mark.lab, pytest.mark.usefixtures("namespaces")]

ROWS, COLUMNS = 40, 160
AUDIT = "/var/log/vault"


def first_screen(host, *wanted):
    """Wait until it has the first of these patterns. Then it must have the others too.

    Only a terminal gets one screen. A pipe gets all lines, and one more about a busy CPU moves the rest down.
    """

    def read():
        screen = "\n".join(in_terminal(host, COLUMNS))
        return re.search(wanted[0], screen) and screen

    screen = require(f"doctor shows {wanted[0]}", read, 2)
    assert all(re.search(each, screen) for each in wanted), screen
    assert len(screen.splitlines()) <= ROWS, screen
    return screen


def in_terminal(host, columns=120):
    """Return the rows that ``doctor`` prints in a terminal, without their colours."""
    script = f"script --quiet --command 'stty cols {columns}; raft-exporter doctor' /dev/null"
    return re.sub(r"\x1b\[[\d;]*m", "", host.run(script, TERM="xterm")).splitlines()


@contextmanager
def little_memory(host):
    """Start Vault with a limit that it exceeds. With cgroup v1, the systemd of a container can't set one."""
    own = re.search(r"(?m)^\d+:memory:(.*)", Path("/proc/self/cgroup").read_text())
    if own is None:
        host.run(
            "systemctl set-property --runtime vault MemoryMax=4M MemorySwapMax=0; systemctl restart vault"
        )
        yield
        host.run("systemctl set-property --runtime vault MemoryMax=")
        return
    waiting = "s|^ExecStart=|&/bin/sh -c 'kill -STOP $$$$; exec \"$$@\"' - |"
    host.run('sed -i.saved "$EDIT" /etc/systemd/system/vault.service', EDIT=waiting)
    host.run(
        "systemctl daemon-reload; systemctl restart vault; mv /etc/systemd/system/vault.service{.saved,}"
    )
    require("the server waits", lambda: not host.sh("pgrep --runstates T").returncode, 0.2)
    (pid,) = (
        next(Path("/sys/fs/cgroup/systemd", host.namespace).rglob("vault.service/cgroup.procs"))
        .read_text()
        .split()
    )
    group = Path(f"/sys/fs/cgroup/memory{own[1]}", host.namespace)
    group.mkdir()
    try:
        for name, value in {
            "memory.limit_in_bytes": "4M",
            "memory.swappiness": "0",
            "cgroup.procs": pid,
        }.items():
            (group / name).write_text(value)
        host.run("systemctl kill --signal CONT vault")
        yield
    finally:
        host.run("systemctl stop vault; systemctl daemon-reload")
        group.rmdir()


def test_the_first_screen_shows_the_cause(tmp_path):
    with booted(1, tmp_path, "vault") as (host,), clusters_on([host], tmp_path, "vault"):
        host.run(INSTALL)
        host.run(SETUP, "y\n")
        assert "server log" not in first_screen(host, "^The sidecar works")

        assert len(in_terminal(host)) <= 16

        host.run("systemctl kill --signal SEGV vault")
        first_screen(host, "the server exited with code 2", "The last crash, at .*\n +SIGSEGV")
        screen = in_terminal(host)
        assert len(screen) <= ROWS, screen
        assert re.search(r"SIGSEGV.*\n +in github.com/hashicorp/", "\n".join(screen)), screen

        condition = "/etc/systemd/system/vault.service.d/condition.conf"
        host.run(f"""install -D <(printf '[Unit]\\nConditionFileNotEmpty=/missing\\n') {condition}
            systemctl daemon-reload; systemctl restart vault; rm {condition}; systemctl daemon-reload""")
        first_screen(host, "systemd skipped the start of the server: ConditionFileNotEmpty=/missing")

        with little_memory(host):
            first_screen(host, "OOM kill")

        config = Path(re.search(r"-config[= ](\S+)", host.run("systemctl cat vault"))[1])
        config.write_text(config.read_text().replace('"raft"', '"rafft"'))
        host.run("systemctl start vault")
        first_screen(host, "the server exited with code 1", config.name, "rafft")
        # On one screen, the five faults of this test leave no room for a routine change.
        assert f"{config.name} changed" in host.sh("raft-exporter doctor").stdout

        link = host.run(f"ip -brief address show to {host.address}").split()[0].partition("@")[0]
        host.run(f"ip address flush dev {link}; ip address add 10.99.0.7/24 dev {link}")
        moved = f"does not have the server's Raft address {host.address}. It has 10.99.0.7"
        first_screen(host, moved)

        host.run("systemctl stop raft-exporter")
        first_screen(host, "The sidecar does not answer", moved, "OOM kill", "rafft")
        result = host.sh("raft-exporter doctor --no-log")
        assert (result.returncode, re.findall("rafft|SIGSEGV|exited", result.stdout)) == (1, [])


def fill_audit_volume(machines, cluster):
    """Give each server an audit volume as its only audit device, and fill the leader's. Return that host."""
    for machine in machines:
        machine.run(f"mkdir -p {AUDIT}; mount -t tmpfs -o size=8M audit {AUDIT}")
    leader = cluster.leader()
    leader.call(
        "PUT", "/v1/sys/audit/volume", {"type": "file", "options": {"file_path": f"{AUDIT}/audit.log"}}
    )
    leader.call("DELETE", "/v1/sys/audit/main")
    (host,) = (each for each in machines if each.name == leader.name)
    assert host.run(f"findmnt --noheadings --output SOURCE --mountpoint {AUDIT}").strip() == "audit"
    host.sh(f"head --bytes 9M /dev/zero > {AUDIT}/other")
    return host


def test_a_full_audit_volume_leads_the_screen_and_stays_in_the_report(tmp_path):
    with booted(3, tmp_path, "vault") as machines, clusters_on(machines, tmp_path, "vault") as (cluster,):
        set_up(*machines)
        host = fill_audit_volume(machines, cluster)
        screen = first_screen(host, "critical: Writes are blocked")
        first_rows = " ".join(" ".join(screen.splitlines()[:10]).split())
        assert re.search(r"logged \d+ times: .*no space left on device", first_rows), screen

        host.run("raft-exporter bundle --to incident.tar.gz")
        report = host.run("raft-exporter report incident.tar.gz")
        assert re.search(rf'- Cause: .*\n +- On {host.name}, at .*"no space left on device"', report), report
        others = " and ".join(each.name for each in machines if each is not host)
        assert f"The bundle has no facts about {others}." in report
        assert f"{AUDIT}/audit.log" not in host.run("zcat incident.tar.gz | tr -d -c '[:print:]'")
