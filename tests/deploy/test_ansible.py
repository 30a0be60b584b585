"""deploy/ansible, on three hosts with a real systemd."""

import json
import os
import re
import shlex
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import pytest
import trustme
import yaml

from lab.machines import booted
from lab.programs import BUILD, find, need
from lab.waiting import require, within
from lab.walkthrough import TLS_DIR, clusters_on, issue_from, monitoring, scrape_job, set_up

FOLDER = Path(__file__).parents[2] / "deploy" / "ansible"
ROLE = FOLDER / "roles" / "raft_exporter"
NOTIFIED_WITHIN = 45.0
"""Seconds that include the delay of a page without a restart time."""
EACH_SETUP = pytest.mark.parametrize(
    ("systems", "version"),
    [(["vault"], "oldest"), (["consul", "nomad"], "newest")],
    ids=["vault", "two systems"],
)


def test_the_defaults_are_those_of_the_argument_specs():
    options = yaml.safe_load((ROLE / "meta/argument_specs.yml").read_text())["argument_specs"]["main"][
        "options"
    ]
    defaults = {name: each["default"] for name, each in options.items() if "default" in each}
    assert defaults == yaml.safe_load((ROLE / "defaults/main.yml").read_text())


class Controller:
    """Runs playbooks. In place of SSH, a script enters the machines."""

    def __init__(self, machines, home, version):
        folder = BUILD / "ansible" / version / "bin"
        self._program = need(
            "Ansible (make build/ansible)", lambda: shutil.which("ansible-playbook", path=folder)
        )
        self._home, hosts = home, {}
        for machine in machines:
            ssh = home / f"ssh-{machine.name}"
            shell = (
                f"env -i PATH=/usr/bin:/usr/sbin HOME=/root LANG=C.UTF-8 {shlex.join(machine.enter)} sh -c"
            )
            ssh.write_text(f'#!/bin/sh\nfor command; do :; done\nexec {shell} "cd; $command"\n')
            ssh.chmod(0o755)
            hosts[machine.name] = {"ansible_ssh_executable": str(ssh)}
        connection = {
            "ssh_transfer_method": "piped",
            "pipelining": True,
            "python_interpreter": "/usr/bin/python3",
        }
        settings = {f"ansible_{name}": value for name, value in connection.items()} | {"ansible_user": "root"}
        (home / "inventory.json").write_text(json.dumps({"raft_servers": {"hosts": hosts, "vars": settings}}))

    def play(self, name, *flags, code=0, **variables):
        """Return the output with all details, and the number of changes on each host."""
        (self._home / "variables.json").write_text(json.dumps(variables))
        command = [self._program, "-vvv", "-i", "inventory.json", *flags]
        command += ["-e", "@variables.json", FOLDER / name]
        environment = os.environ | {"ANSIBLE_HOME": str(self._home / "ansible"), "LC_ALL": "C.UTF-8"}
        result = subprocess.run(
            command,
            cwd=self._home,
            env=environment,
            input="",
            capture_output=True,
            text=True,
            check=False,
            timeout=900,
        )
        output = result.stdout + result.stderr
        (self._home / "playbook.log").write_text(output)
        assert result.returncode == code, output[-5000:]
        return output, [int(count) for count in re.findall(r" changed=(\d+) ", output)]


def package_settings(machine):
    need("python3-apt", lambda: next(Path("/usr/lib/python3/dist-packages").glob("apt_pkg*"), None))
    (package,) = (machine.root / "root").glob("*.deb")
    return {"raft_exporter_cluster": "prod", "raft_exporter_package": str(package)}


def put_nomads_leader_before_consuls(consul, nomad, first):
    if consul.leader() is consul.servers[0]:
        first.run("systemctl stop consul")
        require("another leader", lambda: any(each.leads() for each in consul.servers[1:]))
        first.run("systemctl start consul")
        consul.until_healthy()
    if not nomad.servers[0].leads():
        nomad.leader().transfer_leadership(nomad.servers[0])
    require("Nomad's new leader", nomad.servers[0].leads)


def files_of(machine, name):
    return machine.run(f"find /etc/raft-exporter -name {name} | sort | xargs cat")


@pytest.mark.slow
@pytest.mark.parametrize("version", ["oldest", "newest"])
def test_the_role_sets_up_a_host_and_renews_its_token(version, namespaces, tmp_path):
    with booted(1, tmp_path, "nomad") as (host,), clusters_on([host], tmp_path, "nomad"):
        controller = Controller([host], tmp_path, version)
        settings = package_settings(host) | {"raft_exporter_setup_environment": host.variables}
        assert "job_name: raft-tls-prod" in controller.play("setup.yml", **settings)[0]
        assert "write_probe: true" in files_of(host, "raft-exporter.yml")
        old = files_of(host, "node.token")
        output, _ = controller.play(
            "setup.yml",
            "--tags=raft_exporter_configure",
            "-e",
            "raft_exporter_replace=token,secrets",
            **settings,
        )
        assert "nomad acl token delete" in output
        assert files_of(host, "node.token") != old


@pytest.mark.slow
@pytest.mark.parametrize("version", ["oldest", "newest"])
def test_the_role_sets_the_limits_and_keeps_a_configuration_that_would_be_invalid(
    version, namespaces, tmp_path
):
    with booted(1, tmp_path, "nomad") as (host,), clusters_on([host], tmp_path, "nomad"):
        settings = package_settings(host) | {"raft_exporter_setup_environment": host.variables}
        play = partial(Controller([host], tmp_path, version).play, "setup.yml", **settings)
        limits = {"raft_exporter_checks": {"free_disk_mib": 2**30}, "raft_exporter_expected_voters": 1}
        play(**limits)
        text = files_of(host, "raft-exporter.yml")
        assert ("# Written by raft-exporter setup" in text, "  expected_voters: 1\n" in text) == (True, True)
        require("the reload", lambda: "out of disk space" in host.run("raft-exporter health || true"), 5, 150)
        assert play("--tags=raft_exporter_configure", **limits)[1] == [0]
        output, _ = play("--tags=raft_exporter_configure", code=2, raft_exporter_checks={"slow_write": "1"})
        assert ("checks.slow_write: expected" in output, files_of(host, "raft-exporter.yml*")) == (True, text)


@pytest.mark.part("other")
@pytest.mark.parametrize("version", ["oldest", "newest"])
def test_the_switch_turns_on_the_write_probe_on_existing_hosts(version, namespaces, tmp_path):
    with booted(2, tmp_path, "vault") as machines, clusters_on(machines, tmp_path, "vault"):
        controller = Controller(machines, tmp_path, version)
        settings = package_settings(machines[0])
        administrator = {"raft_exporter_setup_environment": machines[0].variables}

        def have_key():
            return ["write_probe" in files_of(each, "raft-exporter.yml") for each in machines]

        controller.play("setup.yml", raft_exporter_write_probe=False, **settings, **administrator)
        assert controller.play("setup.yml", "--tags=raft_exporter_configure", **settings)[1] == [0, 0]
        assert have_key() == [False, False]
        flags = "--tags=raft_exporter_configure", "-e", "raft_exporter_write_probe=true"
        controller.play("setup.yml", *flags, **settings, **administrator)
        assert have_key() == [True, True]
        assert controller.play("setup.yml", *flags, **settings)[1] == [0, 0]
        assert controller.play("setup.yml", flags[0], **settings)[1] == [0, 0]


@pytest.mark.part("other")
@pytest.mark.parametrize(
    ("version", "switch"),
    [("oldest", {"raft_exporter_tls": True}), ("newest", {"raft_exporter_tls_dir": TLS_DIR})],
    ids=["own CA", "folder"],
)
def test_a_switch_converts_the_hosts_to_tls_in_the_second_run(version, switch, namespaces, tmp_path):
    with booted(2, tmp_path, "nomad") as machines, clusters_on(machines, tmp_path, "nomad"):
        controller, authority = Controller(machines, tmp_path, version), trustme.CA()
        settings = package_settings(machines[0]) | {"raft_exporter_setup_environment": machines[0].variables}
        controller.play("setup.yml", raft_exporter_tls=False, **settings)
        for machine in machines:
            issue_from(authority, machine)
        play = partial(controller.play, "setup.yml", "--tags=raft_exporter_configure", **settings)
        assert play()[1] == [0, 0]
        play = partial(play, **switch)

        def have_tls():
            return ["https://{host}" in files_of(each, "raft-exporter.yml") for each in machines]

        stopped, _ = play(code=2)
        assert ("job_name: raft-tls-prod" in stopped, have_tls()) == (True, [False, False])
        done, _ = play()
        assert ("remove the old job" in done, have_tls()) == (True, [True, True])
        (password,) = {files_of(each, "web.password").strip() for each in machines}
        assert password not in stopped + done
        assert play()[1] == [0, 0]


@pytest.mark.part("other")
@EACH_SETUP
def test_the_role_adds_a_host_beside_a_dead_one_renews_the_files_and_changes_nothing_twice(
    systems, version, namespaces, tmp_path
):
    with booted(3, tmp_path, *systems) as machines, clusters_on(machines, tmp_path, *systems) as clusters:
        first, controller = machines[0], Controller(machines, tmp_path, version)
        administrator, first.variables = first.variables, {}
        settings = package_settings(first)

        output, _ = controller.play("setup.yml", code=2, **settings)
        assert "raft-exporter: " in output.partition("fatal: [n1")[2]
        output, changes = controller.play(
            "setup.yml", "--limit", "n2,n3", raft_exporter_setup_environment=administrator, **settings
        )
        assert [bool(each) for each in changes] == [True, True]
        alone, _ = controller.play(
            "setup.yml", "--limit", "n1", code=2, raft_exporter_setup_environment=administrator, **settings
        )
        assert "already uses TLS, and this host needs its password" in alone

        cluster, system = clusters[-1], systems[-1]
        machines[1].run(f"systemctl stop {system}")
        require("a leader", lambda: cluster.servers[0].put("key", "value"))
        later, changes = controller.play("setup.yml", **settings)  # the new host is the first of the play
        assert [bool(each) for each in changes] == [True, False, False]
        machines[1].run(f"systemctl start {system}")
        cluster.unseal(cluster.servers)
        cluster.until_healthy()

        old = {name: files_of(first, name) for name in ("node.token", "ca.pem", "ca.crt")}
        for each in clusters:
            each.certificates.add_authority()
        renewal = {
            "raft_exporter_setup_environment": administrator,
            "raft_exporter_replace": ["token", "tls", "ca"],
        }
        later += controller.play("setup.yml", **settings, **renewal)[0]
        for name, text in old.items():
            (new,) = {files_of(machine, name) for machine in machines}
            assert new != text
        again, changes = controller.play(
            "setup.yml", raft_exporter_setup_environment=administrator, **settings
        )
        assert changes == [0, 0, 0]
        assert controller.play("setup.yml", "--check", **settings)[1] == [0, 0, 0]

        tokens = [value for name, value in administrator.items() if name.endswith("TOKEN")]
        secrets = first.run(
            r"find /etc/raft-exporter -regex '.*\.\(token\|secret\|password\)' -exec cat {} +"
        ).split()
        assert len(secrets) == 4 * len(systems)
        for machine in machines:
            logged = output + later + again + machine.run("journalctl --all --output verbose")
            assert [each for each in (*tokens, *secrets) if each in logged] == []
            assert (
                machine.sh(
                    "grep -rlsD skip raft_exporter_join /etc /root /run /var --exclude-dir=journal"
                ).stdout
                == ""
            )


@pytest.mark.part("other")
@EACH_SETUP
def test_a_rolling_restart_is_silent_and_takes_the_leader_last(systems, version, namespaces, tmp_path):
    find("prometheus")
    with booted(3, tmp_path, *systems) as machines, clusters_on(machines, tmp_path, *systems) as clusters:
        first, controller, cluster = machines[0], Controller(machines, tmp_path, version), clusters[-1]
        if len(clusters) > 1:
            put_nomads_leader_before_consuls(*clusters, first)
        options = " --no-write-probe" if systems == ["vault"] else ""  # Vault stays idle
        job = scrape_job(set_up(*machines, options=options))
        with monitoring(first, job) as receiver, ThreadPoolExecutor() as pool:
            require(
                "all sidecars are scraped",
                lambda: '"health":"up"' in first.run("curl -s localhost:9090/api/v1/targets"),
            )
            leader = cluster.leader().id
            restart = pool.submit(
                controller.play, "rolling-restart.yml", raft_exporter_restart_service=systems[-1]
            )
            within(900, lambda: cluster.unseal(cluster.servers) or restart.done(), 3.0)
            order = re.findall(r"^changed: \[(n\d)\]", restart.result()[0], re.MULTILINE)
            assert sorted(order) == ["n1", "n2", "n3"]
            assert order[-1] == leader
            assert within(NOTIFIED_WITHIN, lambda: receiver.notifications) is None


@pytest.mark.part("other")
def test_a_rolling_restart_fails_if_the_last_server_does_not_return(namespaces, tmp_path):
    with booted(3, tmp_path, "consul") as machines, clusters_on(machines, tmp_path, "consul") as (cluster,):
        controller = Controller(machines, tmp_path, "newest")
        set_up(*machines)
        (leader,) = (each for each in machines if each.name == cluster.leader().id)
        leader.run("""sed -i 's|^ExecStart=.*|ExecStart=/bin/true|' /etc/systemd/system/consul.service
            systemctl daemon-reload""")
        variables = {"raft_exporter_restart_service": "consul", "raft_exporter_restart_wait": "90s"}
        output, changes = controller.play("rolling-restart.yml", code=2, **variables)
        assert changes == [1, 1, 1]
        assert re.findall(r"(?m)^fatal: \[(n\d)\]", output).count(leader.name) == 1
        assert "The restart is not complete" in output
