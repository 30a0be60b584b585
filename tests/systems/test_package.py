"""The .deb of ``make packages`` does the main job, on three hosts with a real systemd."""

import pytest
import trustme

from lab.machines import booted
from lab.waiting import require
from lab.walkthrough import (
    DOCTOR,
    INSTALL,
    clusters_on,
    delivered,
    monitoring,
    scrape_job,
    send_test_alert,
    set_up,
)
from raft_exporter import __version__
from tests.systems.setup_hosts import CURL


@pytest.mark.part("packages")
def test_the_package_pages_when_a_secured_vault_loses_its_quorum(namespaces, tmp_path):
    with booted(3, tmp_path, "vault") as machines, clusters_on(machines, tmp_path, "vault"):
        first, *others = machines
        job = scrape_job(set_up(*machines))
        program = first.run("readlink /proc/$(systemctl show --value --property MainPID raft-exporter)/exe")
        assert program.strip() == "/opt/raft-exporter/python/bin/raft-exporter", "expected the real package"
        assert first.run("raft-exporter --version").split()[-1] == __version__
        for page in ("", "page/runbook.html"):
            assert "<html" in first.run(f"{CURL} https://127.0.0.1:19641/{page}")
        assert "raft-cluster.json" in first.run("raft-exporter dashboards --to grafana; find grafana")
        with monitoring(first, job) as receiver:
            require("doctor finds nothing to fix", lambda: first.sh(DOCTOR).returncode == 0)
            send_test_alert(first, first)
            for machine in others:
                machine.run("systemctl kill --signal KILL vault")
            require("a page", lambda: len(delivered(receiver)) > 1)
        assert delivered(receiver) == {
            ("pager", name, "prod") for name in ("RaftTestAlert", "RaftQuorumLost")
        }
        assert first.sh("raft-exporter health").returncode == 2
        assert "Traceback" not in first.run("journalctl --unit raft-exporter")


@pytest.mark.part("packages")
def test_the_package_serves_https(namespaces, tmp_path):
    with booted(1, tmp_path) as (host,):
        authority = trustme.CA()
        authority.cert_pem.write_to_path(tmp_path / "ca.pem")
        authority.issue_cert("127.0.0.1").private_key_and_cert_chain_pem.write_to_path(tmp_path / "own.pem")
        (tmp_path / "web.yml").write_text("tls_server_config: {cert_file: own.pem, key_file: own.pem}")
        (tmp_path / "sidecar.yml").write_text("web: {config_file: web.yml}")
        host.run(f"{INSTALL}systemd-run raft-exporter run --config {tmp_path}/sidecar.yml")
        scrape = f"curl --silent --cacert {tmp_path}/ca.pem https://127.0.0.1:19641/metrics"
        require("a scrape with TLS", lambda: "raft_exporter_build_info" in host.sh(scrape).stdout)
