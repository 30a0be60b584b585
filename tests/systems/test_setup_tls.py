"""TLS from ``setup`` beside real servers, under a real systemd: a new cluster, and a running one."""

import re
import shutil

import pytest
import trustme
import yaml

from lab.machines import ROOT, booted, released_package
from lab.waiting import require, within
from lab.walkthrough import (
    DOCTOR,
    INSTALL,
    JOIN_FILE,
    TLS_DIR,
    WITH_TLS,
    clusters_on,
    delivered,
    give_files_to_prometheus,
    issue_from,
    monitoring,
    scrape_job,
    send_test_alert,
    set_up,
    until_scraped,
    write_job,
)
from raft_exporter.demo.cluster import until
from tests.systems.setup_hosts import CURL, FOLDER, YES, copy_of, refusal

pytestmark = [pytest.mark.part("other"), pytest.mark.usefixtures("namespaces")]

SECURITY = (ROOT / "docs" / "security.md").read_text()
PKI = (ROOT / "deploy" / "pki" / "README.md").read_text()
JOIN = "raft-exporter setup --join -"
UNLIMITED = "can sign for any website"
NOTIFIED_WITHIN = 120.0
"""Seconds after which the pager would have heard of a sidecar that is not scraped, or gets no reports."""


def until_well(*machines, more=""):
    for each in machines:
        require(
            f"doctor on {each.name} passes", lambda each=each: not each.sh(DOCTOR.strip() + more).returncode
        )


def offer_instead(package, machines, home):
    """Give the machines another package to install. Return a copy of the one that they had."""
    (built,) = (machines[0].root / "root").glob("*.deb")
    present = shutil.copy(built, home / "present.deb")
    for machine in machines:
        machine.run("rm raft-exporter_*.deb")
        shutil.copy(package, machine.root / "root")
    return present


def test_the_guide_with_certificates_from_an_intermediate_ca_delivers_a_test_alert(tmp_path):
    with booted(3, tmp_path, "vault") as machines, clusters_on(machines, tmp_path, "vault"):
        first, second, third = machines
        authority = trustme.CA().create_child_ca()
        for machine in machines:
            machine.run(INSTALL)
            issue_from(authority, machine)
        output = set_up(*machines, options=WITH_TLS)
        assert copy_of(first, "web.password").strip() not in output
        with monitoring(first, scrape_job(output), files_from=second) as receiver:
            until_well(first)
            send_test_alert(second, first)
        assert delivered(receiver) == {("pager", "RaftTestAlert", "prod")}

        assert len(re.findall(r"(?m)^n\d: \d+ bytes", second.run("raft-exporter bundle"))) == 3
        assert "sidecars of n1, n2, n3." in second.run("raft-exporter override set n3 ignore --reason test")
        status = f"curl --silent --output /dev/null --write-out '%{{http_code}}' --cacert {TLS_DIR}/ca.crt"
        for path in ("/", "/metrics", "/-/healthy", "/page/main.js", "/api/v1/report"):
            assert second.run(f"{status} https://{first.address}:19641{path}") == "401"
        assert second.run(f"{status} https://{first.address}:19641/page/runbook.html") == "200"
        nobody = "cd /; setpriv --reuid 65534 --regid 65534 --clear-groups raft-exporter"
        assert "it requires TLS. Run this as root" in second.sh(f"{nobody} status").stderr
        second.run(f"{nobody} healthcheck")

        third.run(f"mv {TLS_DIR} {FOLDER}/later")
        assert third.sh("systemctl restart raft-exporter").returncode == 1
        assert third.sh(f"curl --max-time 5 http://{third.address}:19641/metrics").stdout == ""
        third.run(f"mv {FOLDER}/later {TLS_DIR}")
        until_well(third)

        # A renewal brings the certificate of another host.
        for name in ("tls.key", "tls.crt"):
            content = first.run(f"cat {TLS_DIR}/{name}")
            third.run(f"cat > {TLS_DIR}/{name} <<'END'\n{content}\nEND")
        wrong = f"is not valid for {third.address}."
        until("doctor names the wrong name", lambda: wrong in third.sh("raft-exporter doctor").stdout, 60)


def test_a_running_cluster_is_converted_with_only_the_page_for_a_killed_server(tmp_path):
    """The cluster is from the last release, and so are the rules and the Alertmanager file."""
    with booted(3, tmp_path, "nomad") as machines, clusters_on(machines, tmp_path, "nomad"):
        first, second, third = machines
        present = offer_instead(released_package(tmp_path), machines, tmp_path)
        old = scrape_job(set_up(*machines, options=" --no-tls --no-write-probe"))
        first.variables = {}
        with monitoring(first, old) as receiver:
            until_scraped(first)
            for machine in machines:
                machine.run(f"apt install --yes {present}")
                assert "Nothing to change." in machine.run(YES)
            stopped = first.sh(f"{YES} --tls")
            assert (stopped.returncode, "has no TLS yet" in stopped.stderr) == (1, True)
            new = scrape_job(stopped.stdout)
            give_files_to_prometheus(first, first, new)
            write_job(first, old + new)
            first.run(f"systemctl reload prometheus; {YES} --tls")
            join_file = (first.root / JOIN_FILE).read_text()
            assert "needs its password" in refusal(second, f"{YES} --tls")
            assert not within(NOTIFIED_WITHIN, lambda: receiver.notifications)

            third.run("systemctl kill --signal KILL nomad")
            second.run(JOIN, join_file)
            assert within(420.0, lambda: receiver.notifications)
            third.run("systemctl restart nomad")
            require("n3 is converted", lambda: third.sh(JOIN, join_file).returncode == 0, 2.0)
            until_well(*machines)
            write_job(first, new)
            first.run("systemctl reload prometheus")
            within(NOTIFIED_WITHIN, lambda: len(delivered(receiver)) > 1)
        assert delivered(receiver) == {("pager", "RaftQuorumAtRisk", "prod")}
        assert "Nothing to change." in second.run(JOIN, join_file)
        assert "write_probe" not in copy_of(second, "raft-exporter.yml")


def test_a_ca_without_limits_keeps_working_and_is_replaced_without_a_notification(tmp_path):
    with booted(3, tmp_path, "vault") as machines, clusters_on(machines, tmp_path, "vault"):
        first, *others = machines
        trusted = "/etc/prometheus/raft-tls-prod/ca.crt"
        create, join = re.findall(r"`(raft-exporter setup [^`]*--replace ca)`", SECURITY)
        present = offer_instead(released_package(tmp_path, "0.11.0"), machines, tmp_path)
        with monitoring(first, scrape_job(set_up(*machines))) as receiver:
            until_scraped(first)
            for machine in machines:
                machine.run(f"apt install --yes --reinstall {present}")
                until_well(machine)
                assert UNLIMITED in machine.run(DOCTOR, COLUMNS="200")
            assert "Nothing to change." in first.run(YES)
            old = copy_of(first, "own-tls/ca.crt")
            assert f"First append {FOLDER}/own-tls/ca.crt to {trusted}" in first.run(create)
            first.run(f"cat {FOLDER}/own-tls/ca.crt >> {trusted}; systemctl reload prometheus")
            for each in others:
                each.run(join.replace("FILE", "-"), (first.root / JOIN_FILE).read_text())
            first.run(f"cat {FOLDER}/own-tls/ca.crt > {trusted}; systemctl reload prometheus")
            until_well(*machines)
            assert not within(NOTIFIED_WITHIN, lambda: receiver.notifications)
            assert first.run("curl --silent localhost:9090/api/v1/targets").count('"health":"up"') == 3
        assert copy_of(first, "own-tls/ca.crt") != old
        for each in others:
            assert UNLIMITED not in each.run(DOCTOR, COLUMNS="200")
            assert "raft_exporter_build_info" in first.run(f"{CURL} https://{each.address}:19641/metrics")


def test_prometheus_gets_in_with_a_copy_of_a_password_file_that_setup_accepts(tmp_path):
    with booted(1, tmp_path, "nomad") as (host,), clusters_on([host], tmp_path, "nomad"):
        job, path = scrape_job(set_up(host)), host.root / FOLDER[1:] / "web.password"
        path.write_text("\ufeffpässwörd für prod\r\n")
        assert "byte order mark" in refusal(host)
        path.write_text("pässwörd für prod\r\n")
        host.run(YES)
        with monitoring(host, job):
            targets = "curl --silent localhost:9090/api/v1/targets"
            require("the target is up", lambda: '"health":"up"' in host.run(targets), 1.0)


def test_no_plain_sidecar_joins_unnoticed(tmp_path):
    systems, authority = ("consul", "nomad"), trustme.CA()
    with booted(2, tmp_path, *systems) as machines, clusters_on(machines, tmp_path, *systems):
        first, second = machines
        consul = f"{YES} --system consul"
        first.run(f"{INSTALL}{consul} --no-tls")
        assert "own-tls" not in first.run(f"{YES} --system nomad --dry-run")
        old_join_file = (first.root / JOIN_FILE).read_text()
        issue_from(authority, first, "n1.example")
        assert "It has n1.example" in refusal(first, consul + WITH_TLS)
        issue_from(authority, first)
        first.run(f"cp -a {TLS_DIR} /root/tls; chmod 600 {TLS_DIR}/tls.key")
        assert f"can't read {TLS_DIR}/tls.key: let the group" in refusal(first, consul + WITH_TLS)
        assert "its unit hides /root" in refusal(first, f"{consul} --tls-dir tls")
        first.run(f"chmod 640 {TLS_DIR}/tls.key")
        first.run(f"raft-exporter setup --system consul{WITH_TLS}", "y\n")
        join_file = (first.root / JOIN_FILE).read_text()

        second.run(INSTALL)
        for command, answer in ((JOIN, old_join_file), (f"{consul} --no-tls", "")):
            planned = second.sh(f"{command} --dry-run", answer, **first.variables)
            assert "will serve plain HTTP to anybody" in planned.stderr
        assert "add --tls-dir" in refusal(second, f"{JOIN} --system consul", join_file)
        issue_from(trustme.CA(), second)
        assert "can't verify" in second.sh(f"{JOIN}{WITH_TLS} --dry-run", join_file).stderr
        issue_from(authority, second)

        assert "scheme: https" in first.run(f"{YES} --system nomad; {YES} --export raft-exporter.join")
        second.run(JOIN + WITH_TLS, (first.root / JOIN_FILE).read_text())
        for system in systems:
            until_well(*machines, more=f" --system {system}")

        # The manual's keys for client certificates work on top of what setup has written.
        for name, words in (
            ("raft-exporter@nomad.yml", "reports:"),
            ("nomad/web-tls.yml", "client_auth_type"),
        ):
            (block,) = (each for each in re.findall(r"(?ms)^```yaml\n(.*?)^```", PKI) if words in each)
            for machine in machines:
                path = machine.root / FOLDER[1:] / name
                settings = yaml.safe_load(path.read_text())
                for section, keys in yaml.safe_load(block).items():
                    settings[section] |= keys
                path.write_text(yaml.safe_dump(settings))
                machine.run("systemctl restart raft-exporter@nomad")
        until_well(*machines, more=" --system nomad")
        assert second.run("raft-exporter bundle --system nomad").count(" bytes") == 2
        assert second.sh(f"curl --cacert {TLS_DIR}/ca.crt https://{first.address}:19642/").returncode != 0
