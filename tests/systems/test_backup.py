"""deploy/backup beside each real system."""

import re
import shutil
import subprocess
import time
from pathlib import Path

import pytest
import yaml

from lab.machines import booted
from lab.programs import find
from lab.waiting import require
from lab.walkthrough import clusters_on
from tests.systems.backup_job import SERVICE, steps_of_backup
from tests.systems.recipes import BACKUP, recipe
from tests.systems.setup_hosts import tokens, with_command

FOLDER = Path(__file__).parents[2] / "deploy" / "backup"
METRIC = 'backup_last_success_timestamp_seconds{backup_of="prod"}'


def follow_the_manual(host, cluster, system):
    """Install the timer, and make the first backup."""
    with_command(host, cluster.servers[0])
    result = host.sh("".join(steps_of_backup(cluster, system)))
    assert result.returncode == 0, result.stderr + host.run(f"journalctl --unit {SERVICE}")


@pytest.mark.part("other")
@pytest.mark.parametrize("system", ["vault", "openbao", "consul", "nomad"])
def test_the_service_of_the_manual_makes_backups_after_the_leader_has_failed(system, namespaces, tmp_path):
    with booted(3, tmp_path, system) as hosts, clusters_on(hosts, tmp_path, system) as (cluster,):
        host, leader = hosts[0], cluster.leader()
        follow_the_manual(host, cluster, system)
        assert SERVICE in host.run("systemctl list-timers")
        first = host.run("ls /var/backups/raft")

        others = [each for each in cluster.servers if each is not leader]
        hosts[leader.number - 1].run(f"systemctl stop {system}")
        require("a new leader", lambda: any(each.leads() for each in others))
        require("both know it", lambda: {each.leader() for each in others} <= {each.host for each in others})
        (follower,) = (each for each in others if not each.leads())
        variable = next(name for name in host.variables if name.endswith("_ADDR"))
        added = f"{variable}={leader.url} {follower.url}\nOPTIONS=--keep 1"
        host.run(f"echo '{added}' >> /etc/raft-backup/prod.env")
        assert host.sh(f"systemctl start {SERVICE}").returncode == 0, host.run(f"journalctl --unit {SERVICE}")
        (kept,) = host.run("ls -A /var/backups/raft").split()
        assert kept > first


@pytest.mark.part("other")
@pytest.mark.parametrize("system", ["vault", "openbao", "consul", "nomad"])
def test_only_a_saved_and_intact_snapshot_is_published(system, namespaces, tmp_path):
    with booted(1, tmp_path, system) as (host,), clusters_on([host], tmp_path, system) as (cluster,):
        (server,) = cluster.servers
        with_command(host, server)
        host.run("mkdir backups metrics")
        backup = f"/opt/raft-exporter/backup/raft-backup {system} prod backups metrics"
        token = next(name for name in host.variables if name.endswith("_TOKEN"))
        assert "has failed" in host.sh(backup, **{token: "00000000-0000-0000-0000-000000000002"}).stderr

        # This stand-in for the system's command cuts off the saved file, and still exits with 0.
        cutting = host.root / "root/cutting" / server.program
        cutting.parent.mkdir()
        cutting.write_text(
            f'#!/bin/bash\n/usr/bin/{server.program} "$@" || exit\n'
            '[[ "$*" != *" save "* ]] || truncate --size=-300 "${@: -1}"\n'
        )
        cutting.chmod(0o755)
        assert "has failed" in host.sh(f"PATH=/root/cutting:$PATH {backup}").stderr
        assert host.run("find backups metrics -mindepth 1") == ""

        path = host.run(backup).splitlines()[-1]
        assert host.run("find backups -mindepth 1 -printf '%p %m'") == f"{path} 600"
        name, value = host.run("tail -n 1 metrics/raft-backup-prod.prom").split()
        assert (name, abs(time.time() - float(value)) < 120) == (METRIC, True)


@pytest.mark.part("other")
@pytest.mark.parametrize("system", ["vault", "openbao"])
def test_the_job_is_removed_with_its_token_and_the_snapshots_stay(system, namespaces, tmp_path):
    with booted(1, tmp_path, system) as (host,), clusters_on([host], tmp_path, system) as (cluster,):
        (server,), before = cluster.servers, tokens(cluster.servers[0])
        follow_the_manual(host, cluster, system)
        host.run("".join(recipe("Remove the backup job", BACKUP)).replace("vault ", f"{server.program} "))
        assert (tokens(server), "raft-backup" in host.run(f"{server.program} policy list")) == (before, False)
        assert SERVICE not in host.run("systemctl list-timers")
        assert host.run("find /etc /usr/local/bin /var/lib/prometheus -name '*raft-backup?*'") == ""
        assert len(host.run("ls /var/backups/raft").split()) == 1


@pytest.mark.lab
def test_the_capabilities_of_the_unit_can_start_the_packaged_binary_of_vault(namespaces, tmp_path):
    """Its packages set a file capability. Without SELinux, systemd would hide that with nosuid mounts."""
    vault = shutil.copy(find("vault"), tmp_path)
    subprocess.run([find("setcap"), "cap_ipc_lock=+ep", vault], check=True)

    def starts_with(capabilities):
        bounds = "".join(f",+{each.removeprefix('CAP_').lower()}" for each in capabilities.split())
        command = [find("setpriv"), "--no-new-privs", f"--bounding-set=-all{bounds}", "env", vault, "version"]
        return subprocess.run(command, capture_output=True, check=False).returncode == 0

    if starts_with("CAP_DAC_OVERRIDE"):
        pytest.skip("needs a temporary folder that is mounted without nosuid")
    unit = (FOLDER / "raft-backup@.service").read_text()
    assert starts_with(*re.findall(r"(?m)^CapabilityBoundingSet=(.*)", unit))


@pytest.mark.lab
@pytest.mark.parametrize(
    ("values", "hour", "fires"),
    [("", 2, True), ("0x170", 25, False), ("0x170", 27, True), ("0x143 86400x26", 27, False)],
    ids=["never", "yesterday", "overdue", "daily"],
)
def test_the_rule_fires_for_a_cluster_without_a_recent_backup(values, hour, fires, tmp_path):
    series = {'raft_cluster_witness{cluster="prod"}': "3x170", METRIC: values}
    firing = {"labels": '{cluster="prod"}', "value": 1}
    test = {
        "interval": "10m",
        "input_series": [{"series": name, "values": each} for name, each in series.items() if each],
        "promql_expr_test": [
            {
                "expr": 'count by (cluster) (ALERTS{alertstate="firing"})',
                "eval_time": f"{hour}h",
                "exp_samples": [firing] * fires,
            }
        ],
    }
    file = tmp_path / "test.yml"
    file.write_text(yaml.safe_dump({"rule_files": [str(FOLDER / "backup.rules.yml")], "tests": [test]}))
    result = subprocess.run(
        [find("promtool"), "test", "rules", file], capture_output=True, text=True, check=False
    )
    assert result.returncode == 0, result.stdout + result.stderr
