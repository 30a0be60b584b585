"""The commands of deploy/pki/README.md, with Vault, Vault Agent, two sidecars and Prometheus."""

import json
import os
import re
import ssl
import subprocess
import sys
from contextlib import ExitStack, suppress
from pathlib import Path
from urllib.request import urlopen

import pytest

from lab.programs import find
from lab.waiting import require
from raft_exporter.cli.host_setup.tls_folder import check_folder
from raft_exporter.demo.ports import free_ports

FOLDER = Path(__file__).parents[2] / "deploy" / "pki"
ROOT, INTERMEDIATE, _, HOST, AGENT = re.findall(r"(?s)```sh\n(.*?)```", (FOLDER / "README.md").read_text())
REFUSED = [
    "issue/n1.test common_name=n2.test",
    "issue/n2.test common_name=n2.test",
    "issue/n1.test common_name=a.n1.test",
    "issue/n1.test 'common_name=*.n1.test'",
    "issue/n1.test common_name=localhost",
    "issue/n1.test common_name=n1.test alt_names=n2.test",
    "issue/n1.test common_name=n1.test ip_sans=127.0.0.2",
    "issue/n1.test common_name=n1.test ip_sans=127.0.0.1,127.0.0.2",
    "sign/n1.test common_name=n1.test",
]


def until(what, ask):
    def answer():
        with suppress(OSError):
            return ask()

    return require(what, answer, interval=0.2, seconds=40)


@pytest.mark.part("other")
def test_the_recipe_gives_exact_names_and_survives_a_rotation(tmp_path):
    *ports, web, api, _ = sorted(free_ports(5))  # Vault also uses the port after its API
    hosts = {number: tmp_path / f"n{number}" for number in (1, 2)}
    env = os.environ | {
        "PATH": f"{Path(find('vault')).parent}:{os.environ['PATH']}",
        "VAULT_ADDR": f"https://127.0.0.1:{api}",
        "VAULT_CACERT": str(tmp_path / "vault-ca.pem"),
        "VAULT_TOKEN": "",
    }

    def sh(script, token="root", *, check=True):
        command = ["bash", "-eo", "pipefail", "-c", script]
        done = subprocess.run(
            command, env=env | {"VAULT_TOKEN": token}, capture_output=True, text=True, check=False
        )
        assert not (check and done.returncode), done.stderr
        return done

    def start(command):
        process = stack.enter_context(subprocess.Popen(["bash", "-c", f"exec {command}"], env=env))
        stack.callback(process.kill)

    def query(expression):
        with urlopen(f"http://127.0.0.1:{web}/api/v1/query?query={expression}") as response:
            return [float(each["value"][1]) for each in json.load(response)["data"]["result"]]

    def served(number):
        return ssl.get_server_certificate((f"127.0.0.{number}", ports[number - 1]), timeout=5)

    def issuer(number):
        return (hosts[number] / "tls/tls.crt").read_text().split("-----BEGIN")[2]

    with ExitStack() as stack:
        start(
            f"vault server -dev-tls -dev-no-store-token -dev-root-token-id=root "
            f"-dev-tls-cert-dir={tmp_path} -dev-listen-address=127.0.0.1:{api} -log-level=error"
        )
        until("Vault", lambda: not sh("vault kv put secret/ready a=b", check=False).returncode)
        sh(ROOT + INTERMEDIATE)
        for number, host in hosts.items():
            script = HOST.replace("/opt/raft-exporter/pki", str(FOLDER)).replace(
                "/etc/raft-exporter", str(host)
            )
            script = script.replace("-g raft-exporter", f"-g {os.getgid()}")
            # Only n1 renews during the test, so n2 keeps the old intermediate CA.
            script = script.replace(" ttl=2160h", " ttl=40s") if number == 1 else script
            sh(f"name=n{number}.test address=127.0.0.{number}\n{script}")
            sh(f"sed -i 's,/etc/raft-exporter,{host},' {host}/agent/agent.hcl")
            start(AGENT.replace("/etc/raft-exporter", str(host)))
            until("a certificate", (host / "tls/tls.crt").exists)
            check_folder(host / "tls", [f"127.0.0.{number}"])
            assert (host / "tls/tls.key").stat().st_mode & 0o777 == 0o640
            (host / "web.yml").write_text(
                f"tls_server_config: {{cert_file: {host}/tls/tls.crt, key_file: {host}/tls/tls.key}}"
            )
            (host / "sidecar.yml").write_text(
                json.dumps(
                    {
                        "cluster": {"name": "prod"},
                        "node": {"api": {"url": env["VAULT_ADDR"], "tls": {"ca_file": env["VAULT_CACERT"]}}},
                        "web": {
                            "listen": [f"127.0.0.{number}:{ports[number - 1]}"],
                            "config_file": "web.yml",
                        },
                        "store": {"path": "sidecar.db"},
                    }
                )
            )
            start(f"{sys.executable} -m raft_exporter run --config {host}/sidecar.yml")
        first = [until("a sidecar", lambda number=number: served(number)) for number in hosts]
        job = {
            "job_name": "raft",
            "scheme": "https",
            "scrape_interval": "2s",
            "tls_config": {"ca_file": str(hosts[1] / "tls/ca.crt")},
            "static_configs": [{"targets": [f"127.0.0.{number}:{ports[number - 1]}" for number in hosts]}],
        }
        (tmp_path / "prometheus.yml").write_text(json.dumps({"scrape_configs": [job]}))

        sh(INTERMEDIATE)
        until("the new intermediate CA", lambda: issuer(1) != issuer(2))
        until("the renewed certificate", lambda: served(1) in (hosts[1] / "tls/tls.crt").read_text())
        assert served(2) == first[1]
        assert (hosts[1] / "tls/ca.crt").read_text() == (hosts[2] / "tls/ca.crt").read_text()
        check_folder(hosts[1] / "tls", ["n1.test"])
        # Prometheus keeps its connections open, so only a new one verifies both chains.
        start(
            f"{find('prometheus')} --config.file={tmp_path}/prometheus.yml "
            f"--storage.tsdb.path={tmp_path}/data --web.listen-address=127.0.0.1:{web}"
        )

        login = f"role_id=@{hosts[1]}/agent/role-id secret_id=@{hosts[1]}/agent/secret-id"
        token = sh(f"vault write -field=token auth/approle/login {login}").stdout
        sh("vault write raft-exporter-pki/issue/n1.test common_name=n1.test ip_sans=127.0.0.1", token)
        for request in REFUSED:
            assert (
                "permission denied"
                in sh(f"vault write raft-exporter-pki/{request}", token, check=False).stderr
            )
        until("a scrape of both sidecars", lambda: query("up") == [1, 1])
