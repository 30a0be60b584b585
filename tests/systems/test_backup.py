"""deploy/backup beside each real system."""

import subprocess
import time
from pathlib import Path

import pytest
import yaml

from lab.machines import booted
from lab.programs import find
from lab.walkthrough import clusters_on
from tests.systems.setup_hosts import with_command

FOLDER = Path(__file__).parents[2] / "deploy" / "backup"
METRIC = 'backup_last_success_timestamp_seconds{backup_of="prod"}'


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
