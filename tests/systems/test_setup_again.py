"""``raft-exporter setup`` on the second day: it repairs and renews its files, and adds a host."""

import re
import shutil
from datetime import timedelta
from itertools import count
from pathlib import Path

import pytest
import trustme
import yaml

from lab.machines import PYTHON, booted
from lab.waiting import require
from lab.walkthrough import DOCTOR, INSTALL, JOIN_FILE, clusters_on
from tests.systems.manual import ROOT, blocks
from tests.systems.setup_hosts import CONFIG, FOLDER, JOIN, YES, copy_of, refusal, tokens, with_command

pytestmark = [pytest.mark.part("other"), pytest.mark.usefixtures("namespaces")]

RESTART = "systemctl reset-failed; systemctl restart raft-exporter"
_KILLED_BEFORE_A_CHANGE = """
import os, runpy, sys
left = int(sys.argv.pop(1))

def count(event, arguments):
    global left
    is_of_file = event == "os.rename" or (event == "os.remove" and os.path.lexists(arguments[0]))
    is_restart = event == "subprocess.Popen" and "restart" in arguments[1]
    if (is_of_file or is_restart) and "raft-exporter" in str(arguments):
        left -= 1
        if not left:
            os.kill(os.getpid(), 9)

sys.addaudithook(count)
runpy.run_module("raft_exporter", run_name="__main__")
"""


def add_authority(host, prefix, certificates):
    """Give the shell a file with the servers' CA, and a new one. Return its text."""
    text = Path(certificates.client.ca_file).read_text() + trustme.CA().cert_pem.bytes().decode()
    (host.root / "root/both.pem").write_text(text)
    host.variables[f"{prefix}_CACERT"] = "/root/both.pem"
    return text


@pytest.mark.parametrize("system", ["vault", "openbao", "consul", "nomad"])
def test_a_second_run_repairs_the_files_and_replaces_them_only_if_asked(system, tmp_path):
    with booted(1, tmp_path, system) as (host,), clusters_on([host], tmp_path, system) as (cluster,):
        (server,), prefix = cluster.servers, cluster.servers[0].program.upper()
        with_command(host, server)
        host.run(YES)
        old_ca, new_ca = copy_of(host, "ca.pem"), add_authority(host, prefix, cluster.certificates)
        warnings = host.sh("raft-exporter setup --cluster staging").stderr
        assert (
            "ca.pem stays, although it differs from /root/both.pem. To replace it, add --replace tls"
            in warnings
        )
        assert "the cluster does not get the name staging" in warnings
        assert copy_of(host, "ca.pem") == old_ca

        host.run(f"rm {FOLDER}/ca.pem; chown root:root {FOLDER}/node.token")
        diagnosis = host.sh(DOCTOR, COLUMNS="200")
        assert diagnosis.returncode == 1
        assert re.search(r"FAIL +node.api.tls.ca_file +\S+ca.pem: No such file", diagnosis.stdout)
        assert re.search(r"FAIL +node.api.token_file +\S+node.token: Permission denied", diagnosis.stdout)
        assert f"ca.pem is missing: set {prefix}_CACERT" in refusal(host, **{f"{prefix}_CACERT": None})
        host.run(f"{YES}; {RESTART}")
        assert copy_of(host, "ca.pem") == new_ca

        trustme.CA().cert_pem.write_to_path(host.root / "root/other.pem")
        other = {f"{prefix}_CACERT": "/root/other.pem"}
        assert "/root/other.pem does not verify" in refusal(host, f"{YES} --replace tls", **other)
        host.run(f"cp /root/other.pem {FOLDER}/ca.pem")
        assert refusal(host).endswith("add --replace tls (sudo needs -E)")
        host.run(f"{YES} --replace tls")

        old, before = copy_of(host, "node.token").strip(), tokens(server)
        output = host.run(f"{YES} --replace token")
        assert "--join raft-exporter.join --replace token" in output
        assert (tokens(server), old in output, old in copy_of(host, "node.token")) == (
            before + 1,
            False,
            False,
        )
        host.run(re.search(r"revoke the old one:\n(.+)", output)[1])
        assert tokens(server) == before
        assert "Nothing to change." in host.run(YES)
        assert host.run(f"find {FOLDER} -name '*setup*'") == ""


def test_the_advice_for_a_renewed_certificate_without_loopback_works(tmp_path):
    with booted(1, tmp_path, "vault") as (host,), clusters_on([host], tmp_path, "vault") as (cluster,):
        host.run(INSTALL + YES)
        cluster.certificates.issue_without_loopback(cluster.servers[0].host, "*.vault.example")
        cluster.reload_on(host)
        require("the server has the new certificate", lambda: host.sh(YES).returncode)
        authorities, renew = add_authority(host, "VAULT", cluster.certificates), f"{YES} --replace tls"
        assert "set node.api.tls.server_name to any.vault.example in" in refusal(host, renew)
        settings = yaml.safe_load((host.root / CONFIG).read_text())
        settings["node"]["api"]["tls"]["server_name"] = "any.vault.example"
        (host.root / CONFIG).write_text(yaml.safe_dump(settings))
        host.run(f"{RESTART}; {renew}")
        assert copy_of(host, "ca.pem") == authorities


def test_the_sidecar_can_start_wherever_a_renewal_is_interrupted(tmp_path):
    with booted(1, tmp_path, "nomad") as (host,), clusters_on([host], tmp_path, "nomad") as (cluster,):
        (server,), client = cluster.servers, cluster.certificates.client
        host.run(INSTALL + YES)
        (host.root / "root/killed.py").write_text(_KILLED_BEFORE_A_CHANGE)
        renew = "setup --yes --replace token --replace tls"
        for change in count(1):
            authorities, old = add_authority(host, "NOMAD", cluster.certificates), copy_of(host, "node.token")
            cluster.certificates.renew()
            before = tokens(server)
            if host.sh(f"{PYTHON} killed.py {change} {renew}").returncode == 0:
                break
            host.run(RESTART)
            has_finished = (
                not list((host.root / FOLDER[1:]).glob("node.token.*")) and copy_of(host, "node.token") != old
            )
            host.run(f"raft-exporter {renew}")
            assert (copy_of(host, "ca.pem"), copy_of(host, "node.token") == old) == (authorities, False)
            assert copy_of(host, "client.pem") == Path(client.cert_file).read_text()
            assert copy_of(host, "client.key") == Path(client.key_file).read_text()
            # Before the first change, the new token exists only in memory.
            assert tokens(server) == before + (2 if change == 1 or has_finished else 1)
            assert host.run(f"find {FOLDER} /root -name '*.setup-*' -o -type l") == ""
        assert change > 15


def test_a_new_host_needs_the_secrets_of_the_others_and_can_join_during_an_incident(tmp_path):
    with booted(3, tmp_path, "vault") as machines, clusters_on(machines, tmp_path, "vault") as (cluster,):
        first, second, third = machines
        for machine in machines:
            machine.run(INSTALL)
        first.run(YES)
        second.variables = cluster.variables(cluster.servers[1])
        assert f"the sidecar at {first.address}:19641 already uses TLS" in refusal(second)
        assert "setup --export" in refusal(second)

        first.run("systemctl stop raft-exporter")
        second.run(YES)
        first.run("systemctl start raft-exporter")
        (rejected,) = require(
            "the first sidecar answers", lambda: [each for each in [second.sh(YES)] if each.returncode]
        )
        assert "its secrets differ from those on n1" in rejected.stdout.replace(first.address, "n1")
        shutil.copy(first.root / JOIN_FILE, second.root / JOIN_FILE)
        second.variables = {}
        assert "add --replace secrets" in second.sh(JOIN).stderr
        second.run(f"{JOIN} --replace secrets")
        assert copy_of(second, "sidecars.secret") == copy_of(first, "sidecars.secret")
        assert copy_of(second, "own-tls/ca.crt") == copy_of(first, "own-tls/ca.crt")

        second.run("systemctl stop vault")
        require("a leader", lambda: cluster.servers[0].put("key", "value"))
        require("doctor fails", lambda: "refuses connections" in first.sh(DOCTOR).stdout)
        exported = first.sh("raft-exporter setup --export raft-exporter.join")
        assert (exported.returncode, "warning: Raft port of n2" in exported.stderr) == (0, True)
        shutil.copy(first.root / JOIN_FILE, third.root / JOIN_FILE)
        second.run("systemctl stop raft-exporter")
        joined = third.sh(JOIN)
        assert (joined.returncode, "warning: Raft port of n2: refuses" in joined.stderr) == (0, True)


def test_a_token_that_may_only_write_policies_and_create_tokens_is_enough(tmp_path):
    with booted(1, tmp_path, "consul") as (host,), clusters_on([host], tmp_path, "consul") as (cluster,):
        (server,) = cluster.servers
        server.call("PUT", "/v1/acl/policy", {"Name": "acl", "Rules": 'acl = "write"'})
        token = server.call("PUT", "/v1/acl/token", {"Policies": [{"Name": "acl"}]})["SecretID"]
        assert f'["{host.address}:19641"]' in host.run(INSTALL + YES, CONSUL_HTTP_TOKEN=token)


def with_relative_data_dir(server):
    server.changed = {"data_dir": "opt/consul/data"}


def test_consul_whose_anonymous_token_reads_the_agent_gets_a_token_and_its_data_directory(tmp_path):
    with (
        booted(1, tmp_path, "consul") as (host,),
        clusters_on([host], tmp_path, "consul", prepare=with_relative_data_dir) as (cluster,),
    ):
        (server,) = cluster.servers
        rules = 'agent_prefix "" { policy = "read" } node_prefix "" { policy = "read" }'
        server.call("PUT", "/v1/acl/policy", {"Name": "anonymous", "Rules": rules})
        anonymous = "/v1/acl/token/00000000-0000-0000-0000-000000000002"
        server.call("PUT", anonymous, {"Policies": [{"Name": "anonymous"}]})
        host.run(INSTALL)
        result = host.sh(YES)
        assert (result.returncode, "can't see" in result.stderr) == (0, False)
        node = yaml.safe_load((host.root / CONFIG).read_text())["node"]
        assert (node["data_dir"], node["api"]["token_file"]) == ("/opt/consul/data", "node.token")

        host.run(f"cd {FOLDER}; mv node.token /root; sed -i /node.token/d raft-exporter.yml; {RESTART}")
        assert "without operator:read in Consul" in host.sh(YES).stderr
        advice = refusal(host, f"{YES} --token-file node.token")
        (path,) = re.findall(r"set node.api.token_file to (\S+) in", advice)
        host.run(f"sed -i '/^    url:/a\\    token_file: {path}' /{CONFIG}; {YES} --token-file node.token")


def in_home(server):
    server.changed = {"data_dir": "/home/vault/data"}


def test_setup_warns_of_a_token_that_can_write_a_short_certificate_and_a_hidden_disk(tmp_path):
    with (
        booted(1, tmp_path, "nomad") as (host,),
        clusters_on([host], tmp_path, "nomad", prepare=in_home) as (cluster,),
    ):
        (server,) = cluster.servers
        rules = 'agent { policy = "write" } node { policy = "write" }'
        server.call("POST", "/v1/acl/policy/all", {"Name": "all", "Rules": rules})
        token = server.call("POST", "/v1/acl/token", {"Type": "client", "Policies": ["all"]})["SecretID"]
        cluster.certificates.expire("client", timedelta(days=20))
        host.run(INSTALL)
        result = host.sh(f"{YES} --token-file /dev/stdin", token)
        assert result.returncode == 0
        assert "may allow writes, with the policy all" in result.stderr
        assert re.search(r"client certificate in \S+ expires in (19|20) days", result.stderr)
        assert "can't see how full the node's disk is" in result.stderr

        (settings,) = blocks("ini", (ROOT / "docs/installation.md").read_text())
        folder = "/etc/systemd/system/raft-exporter.service.d"
        host.run(
            f"mkdir {folder}; cat > {folder}/override.conf; systemctl daemon-reload; {RESTART}", settings
        )
        require("it sees the disk", lambda: "how full" not in host.run(DOCTOR, COLUMNS="200"))


def test_a_vault_token_for_all_paths_gets_a_warning_and_a_certificate_without_a_name_an_advice(tmp_path):
    with booted(1, tmp_path, "vault") as (host,), clusters_on([host], tmp_path, "vault") as (cluster,):
        (server,) = cluster.servers
        rules = 'path "*" { capabilities = ["create", "read", "update", "delete", "sudo"] }'
        server.call("PUT", "/v1/sys/policies/acl/raft-exporter", {"policy": rules})
        token = server.call("POST", "/v1/auth/token/create", {"policies": ["raft-exporter"]})["auth"][
            "client_token"
        ]
        host.run(INSTALL)
        assert "may allow writes" in host.sh(f"{YES} --dry-run --token-file /dev/stdin", token).stderr

        files = f"-out {server.tls.cert_file} -keyout {server.tls.key_file}"
        host.run(f"openssl req -config /dev/null -x509 -newkey rsa:2048 -nodes -subj /CN=Vault {files}")
        cluster.reload_on(host)
        host.variables |= {"VAULT_CACERT": None, "VAULT_SKIP_VERIFY": "true"}
        require("the new certificate", lambda: host.sh(f"{YES} --dry-run").returncode)
        assert "has no name (SAN)" in refusal(host, VAULT_CACERT=server.tls.cert_file)
