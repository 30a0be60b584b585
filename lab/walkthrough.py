"""Follows docs/getting-started.md on the hosts of ``machines``. The commands come from that page."""

import re
import socket
from contextlib import ExitStack, contextmanager
from pathlib import Path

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
JOIN_FILE = "root/raft-exporter.join"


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


def set_up(first, *others, write_probe=True):
    """Follow steps 1 to 3. Return the output on the first host."""
    for machine in (first, *others):
        machine.run(INSTALL)
    output = first.run(SETUP if write_probe else SETUP.replace(" --write-probe", ""), "y\n")
    addresses = " ".join(f"10.0.0.{each.name[1:]}" for each in others)
    commands = JOIN.replace("10.0.0.2 10.0.0.3", "OTHERS").replace("10.0.0.1", first.name)
    on_workstation(commands.replace("OTHERS", addresses), [first, *others])
    return output


def scrape_job(output):
    """Return the scrape job in the output of ``setup``."""
    return output.partition("in prometheus.yml:\n")[2]


def write_job(machine, job):
    """Write the guide's prometheus.yml, with this scrape job."""
    head = PROMETHEUS.partition("  - job_name")[0].replace("10.0.0.9", machine.address)
    (machine.root / "etc/prometheus/prometheus.yml").write_text(head + job)


@contextmanager
def monitoring(machine, job):
    """Start Debian's units for Prometheus and Alertmanager, follow step 4, and yield the receiver."""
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
