"""``raft-exporter setup`` beside real servers, under a real systemd: other set-ups, and mistakes."""

import json
import re
import shutil
from pathlib import Path

import pytest
import trustme
import yaml

from lab.machines import booted
from lab.waiting import require
from lab.walkthrough import (
    DOCTOR,
    INSTALL,
    JOIN_FILE,
    SETUP,
    clusters_on,
    delivered,
    monitoring,
    scrape_job,
    send_test_alert,
    set_up,
)
from tests.systems.manual import BY_HAND, blocks
from tests.systems.setup_hosts import _STATE, CONFIG, FOLDER, JOIN, YES, api_of, refusal, tokens

pytestmark = [pytest.mark.part("other"), pytest.mark.usefixtures("namespaces")]


@pytest.mark.parametrize("system", ["vault", "openbao", "consul", "nomad"])
def test_a_mistake_changes_nothing_and_neither_does_a_second_run(system, tmp_path):
    with booted(1, tmp_path, system) as (host,), clusters_on([host], tmp_path, system) as (cluster,):
        (server,) = cluster.servers
        address, token, *_ = host.variables
        secret, prefix, count = host.variables[token], token.partition("_")[0], tokens(server)
        host.run(INSTALL)
        assert "needs root" in refusal(host, f"cd /; setpriv --reuid raft-exporter {YES}")
        assert "expected --cluster NAME" in refusal(host, "raft-exporter setup")
        assert f"set {token}" in refusal(host, **{token: None})
        if server.has_seal:  # Consul and Nomad have no TLS at their default address
            assert "at https://127.0.0.1:8200, create" in host.run(f"{YES} --dry-run", **{address: None})
        else:
            assert f"set {address}" in refusal(host, **{address: None})
        wrong = "00000000-0000-0000-0000-000000000002"
        assert f"rejects the token in {token}" in refusal(host, **{token: wrong})
        assert f"set {prefix}_CACERT" in refusal(host, **{f"{prefix}_CACERT": None})
        assert "add --yes" in refusal(host, SETUP)
        assert "nothing has changed" in refusal(host, SETUP, "n\n")
        assert "rejects the token in /dev/stdin" in refusal(host, f"{YES} --token-file /dev/stdin", wrong)
        assert "has all rights" in refusal(host, f"{YES} --token-file /dev/stdin", secret)
        assert "is not a join file" in refusal(host, f"{YES} --export /etc/hosts")
        if server.requires_client_certificate:
            assert "requires a client certificate" in refusal(host, **{f"{prefix}_CLIENT_CERT": None})
            files = {
                f"{prefix}_CLIENT_CERT": server.tls.cert_file,
                f"{prefix}_CLIENT_KEY": server.tls.key_file,
            }
            assert "is the certificate of a server" in refusal(host, **files)
        before = host.run(_STATE)
        assert "create the policy raft-exporter" in host.run(f"{YES} --dry-run")
        assert (host.run(_STATE), tokens(server)) == (before, count)

        halfway = host.sh(f"{YES} --export /missing/file")
        assert halfway.stderr.endswith("No such file or directory. Fix that, and run setup again\n")
        done = host.sh(YES)
        assert (done.returncode, tokens(server)) == (0, count + 1), done.stdout + done.stderr
        assert "has only one voter" in done.stderr
        assert "That file is a secret" in done.stdout
        assert (host.root / JOIN_FILE).stat().st_mode & 0o777 == 0o600
        assert (
            host.run(f"find {FOLDER} -type f ! -perm 640 -printf '%P %m %u\\n'")
            == "own-tls/ca.key 600 root\n"
        )
        assert host.run(f"find {FOLDER} ! -name ca.key ! '(' -user root -group raft-exporter ')'") == ""
        secrets = [secret, *host.run("cat /etc/raft-exporter/{*.token,*.secret,*.password}").split()]
        assert [each for each in secrets if each in halfway.stdout + done.stdout + done.stderr] == []
        assert host.sh("grep -rlFf - /etc /root", secret).stdout == ""

        (host.root / JOIN_FILE).unlink()
        host.run(f"echo '# mine' >> /{CONFIG}")
        before = host.run(_STATE)
        assert "Nothing to change." in host.run(YES, **{token: None})
        assert (host.run(_STATE), tokens(server)) == (before, count + 1)

        server.revoke_token(host.run("cat /etc/raft-exporter/node.token").strip())
        assert "node.token: add --replace token" in refusal(host)
        replaced = host.sh(f"rm /etc/raft-exporter/node.token; {YES}")
        assert (replaced.returncode, "differs" in replaced.stderr) == (0, False), (
            replaced.stdout + replaced.stderr
        )
        assert "a token with the existing policy" in replaced.stdout
        assert host.run(f"tail -n 1 /{CONFIG}") == "# mine\n"
        if server.has_seal:
            host.run(f"systemctl restart {system}")
            require("it answers", lambda: server.ask("/v1/sys/seal-status"))
            assert "is sealed: unseal it" in refusal(host)
        host.run(f"systemctl stop {system}")
        assert "found no running" in refusal(host)


@pytest.mark.parametrize("system", ["vault", "nomad"])
def test_a_host_or_an_address_of_another_cluster_is_refused(system, tmp_path):
    (tmp_path / "other").mkdir()
    with (
        booted(2, tmp_path, system) as (first, second),
        clusters_on([first], tmp_path, system, tls=system == "vault") as (cluster,),
        clusters_on([second], tmp_path / "other", system, tls=False),
    ):
        address = f"{system.upper()}_ADDR"
        first.run(INSTALL), second.run(INSTALL)
        assert "leads to another cluster" in refusal(first, **{address: second.variables[address]})
        ready = cluster.servers[0].make_token()
        count = tokens(cluster.servers[0])
        first.run(f"{YES} --token-file /dev/stdin", f"\ufeff{ready}\r\n", **{address: None})
        assert tokens(cluster.servers[0]) == count
        shutil.copy(first.root / JOIN_FILE, second.root / JOIN_FILE)
        assert "is not in the cluster of the join file" in refusal(second, JOIN)


def test_a_policy_that_differs_stays(tmp_path):
    with booted(1, tmp_path, "vault") as (host,), clusters_on([host], tmp_path, "vault") as (cluster,):
        (server,), path = cluster.servers, "/v1/sys/policies/acl/raft-exporter"
        policy = 'path "sys/*" { capabilities = ["read"] }'
        server.call("PUT", path, {"policy": policy})
        host.run(INSTALL)
        (host.root / "root/.vault-token").write_text(host.variables.pop("VAULT_TOKEN"))
        result = host.sh(YES)
        assert (result.returncode, server.call("GET", path)["data"]["policy"]) == (0, policy)
        assert "the policy raft-exporter in Vault stays, although it differs" in result.stderr
        assert "runs without the probe: its token lacks the permission" in result.stderr
        assert "If another host has a sidecar, use its join file" in result.stderr
        assert policy in result.stdout


def test_consul_without_tls_and_acls_needs_no_variables(tmp_path):
    with (
        booted(1, tmp_path, "consul") as (host,),
        clusters_on([host], tmp_path, "consul", tls=False, acl=False),
    ):
        host.variables = {}
        host.run(INSTALL + SETUP + DOCTOR)
        assert api_of(host) == {"url": "http://127.0.0.1:8500", "write_probe": True}


def on_own_address(server):
    server.api_host, server.api_port = server.host, 8443
    server.url = server.settings["api_addr"] = f"https://{server.host}:8443"


@pytest.mark.parametrize("trusted", ["by the issuing CA", "by the system"])
def test_a_standby_with_a_wildcard_on_another_address_and_port(trusted, tmp_path):
    root = trustme.CA()
    issuer = root.create_child_ca()
    wildcard = issuer.issue_cert("*.vault.example")
    with (
        booted(3, tmp_path, "vault") as machines,
        clusters_on(machines, tmp_path, "vault", prepare=on_own_address) as (cluster,),
    ):
        standby = next(each for each in cluster.servers if not each.leads())
        first = machines[standby.number - 1]
        others = [each for each in machines if each is not first]
        for machine, server in zip(machines, cluster.servers, strict=True):
            Path(server.tls.cert_file).write_bytes(
                b"".join(each.bytes() for each in wildcard.cert_chain_pems)
            )
            wildcard.private_key_pem.write_to_path(server.tls.key_file)
            machine.run("mkdir -p /etc/ssl/certs; systemctl kill --signal HUP vault")
            machine.variables = {}
            if trusted == "by the system":
                root.cert_pem.write_to_path(machine.root / "etc/ssl/certs/ca-certificates.crt")
        first.run(f"echo {first.address} api.vault.example >> /etc/hosts")
        first.variables = {"VAULT_ADDR": "https://api.vault.example:8443"}
        first.variables["VAULT_TOKEN"] = standby.headers["X-Vault-Token"]
        tls = {"server_name": "any.vault.example"}
        if trusted == "by the issuing CA":
            (first.root / "root/ca.pem").write_bytes(
                b"\xef\xbb\xbf" + issuer.cert_pem.bytes().replace(b"\n", b"\r\n")
            )
            first.variables["VAULT_CACERT"], tls["ca_file"] = "ca.pem", "ca.pem"
        with monitoring(first, scrape_job(set_up(first, *others))) as receiver:
            require("doctor finds nothing to fix", lambda: first.sh(DOCTOR).returncode == 0)
            send_test_alert(others[0], first)
        assert delivered(receiver) == {("pager", "RaftTestAlert", "prod")}
        for machine in machines:
            assert api_of(machine) == {
                "url": f"https://{machine.address}:8443",
                "write_probe": True,
                "token_file": "node.token",
                "tls": tls,
            }


def test_files_that_were_written_by_hand_stay_when_a_second_system_is_added(tmp_path):
    with (
        booted(1, tmp_path, "vault", "nomad") as (host,),
        clusters_on([host], tmp_path, "vault", "nomad") as (vault, _),
    ):
        prepare, token, _, _, install = blocks("sh", BY_HAND)
        host.run(f"{INSTALL}ln -s {vault.servers[0].binary()} /usr/bin/vault")
        host.run(prepare + token + install)
        files = "cd /etc/raft-exporter; md5sum *.* | grep -v @; systemctl show -p MainPID raft-exporter"
        before = host.run(files)
        output = host.run(YES)
        assert host.run(files) == before
        assert re.findall(r"(\d+)\"\]\n +labels: \{cluster: \"?([\w-]+)", output) == [
            ("19642", "nomad-prod"),
            ("19641", "prod"),
        ]
        assert set(json.loads((host.root / JOIN_FILE).read_text())["raft_exporter_join"]) == {
            "nomad",
            "vault",
        }
        answer = host.sh("raft-exporter safe-to-restart").stdout
        assert re.findall(r"\((\w+)\) can't be restarted", answer) == [
            "vault",
            "nomad",
        ]  # each is the only voter


def test_a_new_host_gets_the_restart_time_and_the_size(tmp_path):
    with booted(2, tmp_path, "vault") as machines, clusters_on(machines, tmp_path, "vault"):
        first, second = machines
        first.run(f"{INSTALL}{YES} --restart-time 20m")
        first.run(f"sed -i '/^cluster:/a\\  expected_voters: 2' /{CONFIG}")
        assert "for a restart time of 1m" in first.sh(f"{YES} --restart-time 1m --export /{JOIN_FILE}").stderr
        shutil.copy(first.root / JOIN_FILE, second.root / JOIN_FILE)
        second.run(INSTALL + JOIN)
        settings = yaml.safe_load((second.root / CONFIG).read_text())["cluster"]
        assert settings == {"name": "prod", "restart_time": "20m", "expected_voters": 2}
        second.run(f"sed -i s/20m/5m/ /{CONFIG}; systemctl reload raft-exporter")
        require("doctor names the difference", lambda: "5m, but 20m here" in first.sh(DOCTOR).stdout)


@pytest.mark.parametrize("system", ["vault", "nomad"])
def test_a_token_that_expires_soon_gets_a_warning(system, tmp_path):
    with booted(1, tmp_path, system) as (host,), clusters_on([host], tmp_path, system) as (cluster,):
        (server,) = cluster.servers
        host.run(INSTALL + YES)

        def is_warned(**settings):
            if server.has_seal:
                body = {"policies": ["raft-exporter"]} | settings
                token = server.call("POST", "/v1/auth/token/create", body)["auth"]["client_token"]
            else:
                body = {"Type": "client", "Policies": ["raft-exporter"]} | settings
                token = server.call("POST", "/v1/acl/token", body)["SecretID"]
            return "can't extend" in host.run(
                f"{YES} --dry-run --replace token --token-file /dev/stdin 2>&1", token
            )

        if server.has_seal:
            assert is_warned(ttl="30m", renewable=False)
            assert is_warned(period="30m", explicit_max_ttl="2h")
            assert not is_warned(period="30m")
        else:
            assert (is_warned(ExpirationTTL="30m"), is_warned()) == (True, False)
