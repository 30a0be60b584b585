"""Follows docs/getting-started.md on the hosts of ``machines``. The commands come from that page."""

import re
import socket
from contextlib import ExitStack, contextmanager
from itertools import takewhile
from pathlib import Path

from lab.certificates import write_tls_dir
from lab.machines import UnitCluster, on_workstation
from lab.network import inside
from lab.programs import find
from lab.waiting import require
from raft_exporter.demo.receiver import Receiver

PAGE = (Path(__file__).parents[1] / "docs" / "getting-started.md").read_text()


def _commands(words: str) -> str:
    """Return the first block of shell commands on the page that contains these words."""
    return next(block for block in re.findall(r"(?ms)^```sh\n(.*?)^```$", PAGE) if words in block)


INSTALL = _commands("apt install ./raft-exporter")
SETUP = _commands("raft-exporter setup --cluster")
JOIN = _commands("raft-exporter setup --join")
DOCTOR = _commands("raft-exporter doctor")
RULES = _commands("raft-exporter rules")
RELOAD = _commands("systemctl reload")
TEST_ALERT = _commands("raft-exporter test-alert")
(PROMETHEUS,) = re.findall(r"(?ms)^```yaml\n(.*?)^```$", PAGE)
FILES_FOR_PROMETHEUS = _commands("web.password")
JOIN_FILE = "root/raft-exporter.join"
TLS_DIR = "/etc/raft-exporter/tls"
WITH_TLS = f" --tls-dir {TLS_DIR}"


@contextmanager
def clusters_on(machines, home, *systems, **options):
    """Run a cluster of each system. The first machine gets the variables of an administrator."""
    with ExitStack() as stack:
        clusters = [
            stack.enter_context(UnitCluster(each, machines, home / each, **options)) for each in systems
        ]
        for cluster in clusters:
            machines[0].variables |= cluster.variables(cluster.servers[0])
        yield clusters


def set_up(first, *others, options=""):
    """Follow steps 1 to 3, with further ``options`` for the first host. Return the output there."""
    more = WITH_TLS if WITH_TLS in options else ""
    for machine in (first, *others):
        machine.run(INSTALL)
    output = first.run(SETUP.strip() + options, "y\n")
    addresses = " ".join(f"10.0.0.{each.name[1:]}" for each in others)
    commands = JOIN.replace("10.0.0.2 10.0.0.3", "OTHERS").replace("10.0.0.1", first.name)
    on_workstation(
        commands.replace("OTHERS", addresses).replace("--join -", f"--join -{more}"), [first, *others]
    )
    return output


def issue_from(authority, machine, *names, **options):
    """Give a host with the package a certificate from a CA of trustme, by default for its address."""
    write_tls_dir(machine.root / TLS_DIR[1:], authority, *(names or [machine.address]), **options)
    machine.run(f"chgrp -R raft-exporter {TLS_DIR}; chmod 750 {TLS_DIR}; chmod 640 {TLS_DIR}/*")


def give_files_to_prometheus(server, prometheus, job):
    """Copy the CA and the password of each cluster with TLS in a scrape job, as step 4 does."""
    for name, system in re.findall(r"job_name: (raft-tls-(?:(\w+)-)?prod)", job):
        commands = FILES_FOR_PROMETHEUS.replace("10.0.0.9", prometheus.name).replace("10.0.0.1", server.name)
        commands = commands.replace("raft-tls-prod", name).replace("/$file", f"/{system}/$file")
        if (server.root / TLS_DIR[1:]).exists():
            commands = commands.replace("own-tls/", "tls/")
        on_workstation(commands, [server, prometheus])


def scrape_job(output):
    """Return the scrape job in the output of ``setup``."""
    lines = output.partition("in prometheus.yml:\n")[2].splitlines(keepends=True)
    return "".join(takewhile(lambda line: line.startswith(" "), lines))


def write_job(machine, job):
    """Write the guide's prometheus.yml, with this scrape job."""
    head = PROMETHEUS.partition("  - job_name")[0].replace("10.0.0.9", machine.address)
    (machine.root / "etc/prometheus/prometheus.yml").write_text(head + job)


@contextmanager
def monitoring(machine, job, files_from=None):
    """Start Debian's units for Prometheus and Alertmanager, follow step 4, and yield the receiver.

    A job with TLS gets its files from the server ``files_from``, by default from the machine itself.
    """
    for program in ("prometheus", "prometheus-alertmanager"):
        find(program)
    machine.run("""echo 'u prometheus - - /var/lib/prometheus' | systemd-sysusers -
        install -d -o prometheus /var/lib/prometheus; mkdir -p /etc/{default,prometheus}; cd /etc/default
        echo ARGS= > prometheus; echo ARGS=--cluster.listen-address= > prometheus-alertmanager
        cd /etc/prometheus
        echo '{route: {receiver: a}, receivers: [name: a]}' > alertmanager.yml; touch prometheus.yml
        systemctl start prometheus prometheus-alertmanager""")
    for port in (9090, 9093):
        ready = f"curl --fail --silent http://127.0.0.1:{port}/-/ready"
        require(f"port {port} is ready", lambda ready=ready: machine.sh(ready).returncode == 0, 0.3)
    write_job(machine, job)
    give_files_to_prometheus(files_from or machine, machine, job)
    with inside(machine.namespace):
        receiver = Receiver(lambda: socket.create_server(("127.0.0.1", 9099)))
    with receiver:
        machine.run(f"umask 027\n{RULES}{RELOAD}")
        yield receiver


def delivered(receiver):
    """Return the receiver, the name and the cluster of each alert that has arrived."""
    return {
        (each.receiver, alert.name, alert.labels["cluster"])
        for each in receiver.notifications
        for alert in each.alerts
    }


def until_scraped(prometheus):
    """Wait until the Prometheus on a machine has scraped each sidecar."""

    def is_scraped():
        targets = prometheus.run("curl --silent http://127.0.0.1:9090/api/v1/targets")
        return "19641" in targets and "unknown" not in targets

    require("Prometheus scrapes its targets", is_scraped)


def send_test_alert(machine, prometheus, more=""):
    """Follow step 5 on a machine. ``more`` has further options."""
    until_scraped(prometheus)
    command = TEST_ALERT.replace("10.0.0.9", prometheus.address).strip() + more
    # That of another system must resolve first.
    (sent,) = require(
        "a test alert",
        lambda: [each for each in [machine.sh(command)] if "try again" not in each.stderr],
        10.0,
    )
    assert sent.returncode == 0, sent.stdout + sent.stderr
