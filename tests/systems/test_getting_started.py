"""The commands of docs/getting-started.md deliver a test alert, on three hosts with a real systemd."""

import re

import pytest
import yaml

from lab.machines import booted
from lab.waiting import require
from lab.walkthrough import (
    DOCTOR,
    PROMETHEUS,
    clusters_on,
    delivered,
    monitoring,
    scrape_job,
    send_test_alert,
    set_up,
)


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
