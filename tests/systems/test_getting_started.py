"""The commands of docs/getting-started.md deliver a test alert, on three hosts with a real systemd."""

import re
import socket
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest
import yaml

from lab.machines import UnitCluster, booted, on_workstation
from lab.network import inside
from lab.programs import find
from lab.waiting import require
from raft_exporter.demo.receiver import Receiver

PAGE = (Path(__file__).parents[2] / "docs" / "getting-started.md").read_text()
INSTALL, SETUP, JOIN, DOCTOR, RULES, RELOAD, TEST_ALERT = re.findall(r"(?ms)^```sh\n(.*?)^```$", PAGE)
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
    return output.partition("in prometheus.yml:\n")[2]


def write_job(machine, job):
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
    return {
        (each.receiver, alert.name, alert.labels["cluster"])
        for each in receiver.notifications
        for alert in each.alerts
    }


def send_test_alert(machine, prometheus, more=""):
    def is_scraped():
        targets = prometheus.run("curl --silent http://127.0.0.1:9090/api/v1/targets")
        return "19641" in targets and "unknown" not in targets

    require("Prometheus scrapes its targets", is_scraped)
    command = TEST_ALERT.replace("10.0.0.9", prometheus.address).strip() + more
    # That of another system must resolve first.
    (sent,) = require(
        "a test alert",
        lambda: [each for each in [machine.sh(command)] if "try again" not in each.stderr],
        10.0,
    )
    assert sent.returncode == 0, sent.stdout + sent.stderr


@pytest.mark.slow
def test_the_page_delivers_a_test_alert_from_vault(namespaces, tmp_path):
    with booted(3, tmp_path, "vault") as machines, clusters_on(machines, tmp_path, "vault") as (cluster,):
        first, second, third = machines
        first.variables["VAULT_NAMESPACE"] = "team"  # setup must use the root namespace
        job = scrape_job(set_up(*machines))
        assert job in PROMETHEUS.replace("10.0.0.", "198.18.0.")
        with monitoring(first, job) as receiver:
            require("doctor finds nothing to fix", lambda: first.sh(DOCTOR).returncode == 0)
            send_test_alert(second, first)
        assert delivered(receiver) == {("pager", "RaftTestAlert", "prod")}

        settings = yaml.safe_load((third.root / "etc/raft-exporter/raft-exporter.yml").read_text())
        assert settings["node"]["api"]["write_probe"] is True
        assert settings["node"]["data_dir"] == "/opt/vault/data"
        assert settings["node"]["api"]["tls"] == {"ca_file": "ca.pem"}  # Vault needs no client certificate
        assert third.run("systemctl restart raft-exporter; raft-exporter health").startswith("ok\n")
        third.run("systemctl restart raft-exporter; raft-exporter safe-to-restart")
        (token,) = cluster.servers[0].headers.values()
        assert first.sh("grep -rlFf - /etc /root /var/lib/raft-exporter /run/log", token).stdout == ""


@pytest.mark.part("other")
def test_the_page_delivers_test_alerts_from_consul_and_nomad_on_the_same_hosts(namespaces, tmp_path):
    systems = "consul", "nomad"
    with booted(3, tmp_path, *systems) as machines, clusters_on(machines, tmp_path, *systems):
        first, second, third = machines
        nomad = " --system nomad"
        with monitoring(first, scrape_job(set_up(*machines))) as receiver:
            for url in ("", nomad):
                require(
                    "doctor finds nothing to fix",
                    lambda url=url: first.sh(DOCTOR.strip() + url).returncode == 0,
                )
                send_test_alert(second, first, url)
        assert delivered(receiver) == {("pager", "RaftTestAlert", f"{each}-prod") for each in systems}
        for system in systems:
            assert (first.root / f"var/lib/raft-exporter@{system}/raft-exporter.db").exists()

        allowed = first.run("raft-exporter maintenance start --whole-host --wait 1m")
        assert re.findall(r"\((\w+)\) can be restarted", allowed) == list(systems)
        assert second.sh("raft-exporter maintenance start --whole-host --wait 3s").returncode == 1
        first.run("raft-exporter maintenance end --whole-host; raft-exporter safe-to-restart --wait 1m")
        third.run("systemctl kill --signal KILL nomad")
        refused = first.sh("raft-exporter safe-to-restart")
        assert (refused.returncode, "(nomad) can't be restarted" in refused.stdout) == (1, True)
        for command in ("safe-to-restart n1.global", "safe-to-restart --next n1 n2"):
            assert "(nomad) can't be restarted" in first.sh(f"raft-exporter {command}").stdout
        require(
            "the first step selects Nomad",
            lambda: f"doctor{nomad}" in first.sh(f"raft-exporter health{nomad}").stdout,
        )
        assert "n3.global is down" in third.run("raft-exporter health")
        assert "nomad.service" in third.sh(f"raft-exporter doctor{nomad}").stdout
        first.run("systemctl stop raft-exporter@nomad")
        assert (
            "can't query the sidecar raft-exporter@nomad" in first.sh("raft-exporter safe-to-restart").stderr
        )

        first.run("apt purge --yes raft-exporter")
        assert (
            first.sh("ls -d /{etc,run,var/lib}/raft-exporter* /etc/systemd/system/*/raft-exporter*").stdout
            == ""
        )
