"""The commands of Kubernetes, Operations, Recovery, Alerting and Installation, run from their text.

The lab has no Kubernetes. So Helm only renders, and ``kubectl exec`` runs its command beside a real sidecar.
"""

import os
import re
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest
import requests
import yaml

from lab.guide import GUIDE
from lab.machines import booted
from lab.monitoring import Alerting
from lab.programs import find
from lab.servers.cluster import Cluster
from lab.servers.variants import VARIANTS
from raft_exporter.config.secret_dir import POD_SECRET_DIR
from raft_exporter.demo.cluster import TOKEN, until
from tests.cli.commands import printed
from tests.cli.pod_setup.pods import mounted_secret, protected_sidecar
from tests.integration.scrape import PATIENCE, until_healthy

ROOT = Path(__file__).parents[2]
STAND_INS = """
helm() { shift; command helm template $(printf '%s\\n' "$@" | grep -vxe --install -e '--.*reuse-values'); }
kubectl() {
  case $1 in
    exec) "${@:6}" ;;
    cp) cp "${4#*:}" "$5" ;;
    apply) cat ;;
    create) command kubectl "$@" --dry-run=client --output yaml ;;
    *) return 1 ;;
  esac
}
"""
COMMANDS = ("BUNDLE", "DOCTOR", "MAINTENANCE_START", "RECOVERY_PLAN")


def block(page, words):
    """Return the only shell block that has these words."""
    text = (ROOT / "docs" / f"{page}.md").read_text()
    (found,) = (each for each in re.findall(r"(?ms)^ *```(?:sh|console)\n(.*?)^ *```", text) if words in each)
    return re.sub(r"(?m)^\$ ", "", textwrap.dedent(found))


@pytest.fixture
def sh(tmp_path):
    """Run a script in a directory that looks like a checkout. Return its output."""
    (tmp_path / "deploy").symlink_to(ROOT / "deploy")

    def run(script, *programs, **variables):
        folders = [str(Path(each).parent) for each in (sys.executable, *map(find, programs))]
        env = os.environ | {"PATH": ":".join([*folders, os.environ["PATH"]]), "HOME": str(tmp_path)}
        command = ["bash", "-euo", "pipefail", "-c", STAND_INS + script]
        done = subprocess.run(
            command,
            cwd=tmp_path,
            env=env | variables,
            capture_output=True,
            text=True,
            timeout=120,
            check=False,
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    return run


@pytest.fixture
def cluster(home, raftnodes, monkeypatch):
    """Start a cluster. The commands use the sidecar of n1."""
    cluster = home.cluster()
    until_healthy(cluster)
    monkeypatch.setenv("RAFT_EXPORTER_TOKEN", TOKEN)
    for command in COMMANDS:
        monkeypatch.setenv(f"RAFT_EXPORTER_{command}_URL", cluster.sidecars["n1"].url)
    return cluster


def by_kind(text):
    return {each["kind"]: each for each in yaml.load_all(text, yaml.CSafeLoader) if each}


@pytest.mark.lab
def test_the_chart_gets_the_job_and_the_rules_of_the_guide(sh):
    resources = by_kind(sh(block("kubernetes", "upgrade --install"), "helm"))
    monitor, rules = resources["PodMonitor"], resources["PrometheusRule"]
    (job,) = monitor["spec"]["podMetricsEndpoints"]
    assert (job["interval"], job["params"]) == (f"{GUIDE.scrape_interval}s", {"series": [GUIDE.series]})
    assert rules["spec"] == yaml.safe_load(printed("rules", "--format=kubernetes"))["spec"]
    assert {each["metadata"]["labels"]["release"] for each in (monitor, rules)} == {"kube-prometheus-stack"}


def test_the_rules_for_a_new_user_include_the_recording_rules(sh, tmp_path):
    output = sh(block("alerting", "--format kubernetes").replace("/etc/prometheus/", ""))
    assert [each.name for each in (tmp_path / "raft").iterdir()] == ["raft.alerts.yml"]
    assert ("kind: PrometheusRule" in output, "record:" in output) == (True, True)


def with_sidecar(sh):
    """Run the first step of the guide, and return what it prints."""
    values = "server: {ha: {enabled: true, raft: {enabled: true}}}"
    helm = f"helm() {{ echo 'USER-SUPPLIED VALUES:'; echo '{values}'; }}\n"
    return sh(helm + block("kubernetes", "helm get values"), registry="registry.example.org")


def test_the_guide_names_the_files_that_its_first_step_writes(sh):
    written = set(re.findall(r"Wrote (\S+)", with_sidecar(sh)))
    named = set(re.findall(r"vault-raft-exporter/[\w.-]+", (ROOT / "docs/kubernetes.md").read_text()))
    assert written == {*named, "vault-raft-exporter/policy.hcl"}


@pytest.mark.lab
def test_the_role_for_the_pods_has_the_policy(sh, home):
    find("vault")
    server = home.run(Cluster("vault", VARIANTS["getting-started"], home.path)).leader()
    (token,) = server.headers.values()
    variables = {"VAULT_ADDR": server.url, "VAULT_TOKEN": token, "VAULT_CACERT": server.tls.ca_file}
    commands = "\n".join(re.findall(r"(?m)^   (vault .*)", with_sidecar(sh)))
    outside_a_pod = commands.replace(" kubernetes_host=", " disable_local_ca_jwt=true kubernetes_host=")
    sh(f"{outside_a_pod}\n{outside_a_pod}", "vault", **variables)
    role = server.call("GET", "/v1/auth/kubernetes/role/raft-exporter")["data"]
    assert (role["token_policies"], role["bound_service_account_names"]) == (["raft-exporter"], ["vault"])
    assert role["token_no_default_policy"] is True
    assert "cubbyhole/" in server.call("GET", "/v1/sys/policies/acl/raft-exporter")["data"]["policy"]


@pytest.mark.lab
def test_each_silence_mutes_a_lost_quorum_of_its_cluster(sh, home):
    url = home.run(Alerting(home.path, {})).alertmanager_url
    amtool = f'amtool() {{ command amtool --alertmanager.url={url} "$@"; }}\n'
    sh(f"curl --silent --fail --retry 60 --retry-delay 1 --retry-all-errors {url}/-/ready", "curl")
    for page, words in (("alerting", "removed"), ("alerting", "planned stop")):
        sh(amtool + block(page, words), "amtool")
    for name in ("orders", "other"):
        sh(f"{amtool}amtool alert add RaftQuorumLost cluster={name} namespace=default", "amtool")
    alerts = requests.get(f"{url}/api/v2/alerts", timeout=PATIENCE).json()
    silences = {each["labels"]["cluster"]: len(each["status"]["silencedBy"]) for each in alerts}
    assert silences == {"orders": 2, "other": 0}


def test_the_commands_in_a_pod(sh, cluster, tmp_path):
    (tmp_path / "shm").mkdir()
    sh(block("kubernetes", "kubectl cp").replace("/dev/", ""))
    assert list((tmp_path / "shm").iterdir()) == []
    assert "n3" in sh("raft-exporter report --all-events incident.tar.gz")
    assert "sidecar of n2" in sh(block("kubernetes", "raft-exporter doctor").partition("\n")[2])


@pytest.mark.lab
def test_the_runbook_is_published_from_a_protected_sidecar(sh, tmp_path):
    folder = mounted_secret(tmp_path)
    with protected_sidecar(folder) as sidecar:
        links = block("kubernetes", "runbookUrl").replace("https://127.0.0.1:19641", sidecar.url)
        output = sh(links.replace(str(POD_SECRET_DIR), str(folder)), "helm")
    assert "https://docs.example.org/runbook/runbook.html#raftquorumlost" in output
    assert 'id="raftquorumlost"' in (tmp_path / "runbook/runbook.html").read_text()


def test_the_commands_for_a_maintenance_that_ends_in_an_incident(sh, cluster, tmp_path):
    assert "n2 can be restarted" in sh(block("operations", "maintenance start n2"))
    for node in ("n2", "n3"):
        cluster.nodes[node].kill()
    client = cluster.sidecars["n1"].client
    until(
        "the quorum is lost",
        lambda: "quorum_lost" in {each.check for each in client.cluster().health.checks},
        PATIENCE,
    )
    command, _output = block("recovery", "recovery-plan").split("\n", 1)
    assert "peers.json" in sh(command)
    assert "offline" in sh(block("recovery", "incident.md"))
    assert "quorum is lost" in (tmp_path / "incident.md").read_text()


def test_the_archive_is_installed_reloaded_and_removed(namespaces, tmp_path):
    with booted(1, tmp_path) as (machine,):
        machine.run("dpkg-deb --extract raft-exporter_*.deb files; cp -a files/opt /")
        machine.run(block("installation", "systemd-sysusers"))
        machine.run("echo 'node: {id: n1}' > /etc/raft-exporter/raft-exporter.yml")
        machine.run("systemctl enable --now raft-exporter; raft-exporter healthcheck")
        pid = machine.run("systemctl show --property MainPID --value raft-exporter").strip()
        assert machine.run(block("installation", "kill -HUP").replace("PID", pid)) == "ok\n"
        machine.run(block("operations", "rm -r /opt"))
        left = machine.sh(
            f"ls -d /proc/{pid} /{{opt,usr/local/bin,etc/systemd/system{{,/*}}}}/raft-exporter*"
        )
        assert left.stdout == ""
