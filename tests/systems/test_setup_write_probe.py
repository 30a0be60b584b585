"""``raft-exporter setup --write-probe`` and the recipe of Operations, beside real secured servers."""

import os
import shutil
import ssl
from pathlib import Path

import pytest

from lab.machines import booted, on_workstation, released_package
from lab.programs import find_oldest
from lab.waiting import require
from lab.walkthrough import INSTALL, JOIN_FILE, clusters_on
from raft_exporter.cli.host_setup.connection import ServerConnection
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS
from raft_exporter.runtime.secret import Secret
from tests.systems.recipes import WRITE_PROBE_BY_HAND, recipe
from tests.systems.setup_hosts import (
    CONFIG,
    FOLDER,
    JOIN,
    YES,
    api_of,
    copy_of,
    refusal,
    tokens,
    with_command,
)

pytestmark = [pytest.mark.part("other"), pytest.mark.usefixtures("namespaces")]

EACH_SYSTEM = pytest.mark.parametrize("system", ["vault", "openbao", "consul", "nomad"])
EACH_VAULT = pytest.mark.parametrize("system", ["vault", "openbao"])
WITH_PROBE = f"{YES} --write-probe"
WITHOUT_PROBE = f"{YES} --no-write-probe"
PID = "systemctl show --property MainPID --value raft-exporter"
ITEM = {"Items": {"a": "b"}}
PROBES = {
    "vault": (("DELETE", "/v1/cubbyhole/raft-exporter/any"), (204, "")),
    "consul": (("PUT", "/v1/kv/raft-exporter/probe?cas=1", 1), (200, False)),
    "nomad": (("PUT", "/v1/var/raft-exporter/probe?cas=1", ITEM), (409,)),
}
"""The request, and the status and the body with which it has worked."""
OTHER_WRITES = {
    "vault": [
        ("PUT", "/v1/cubbyhole/raft-exporter", {"a": "b"}),
        ("DELETE", "/v1/cubbyhole/other"),
        ("PUT", "/v1/cubbyhole/raft-exporter/any", {"a": "b"}),
        ("DELETE", "/v1/cubbyhole/raft-exporter/any/below"),
        ("PUT", "/v1/sys/policies/acl/other", {"policy": "# none"}),
        ("POST", "/v1/auth/token/create", {"ttl": "1m"}),
    ],
    "consul": [
        *(("PUT", f"/v1/kv/{key}") for key in ("other", "raft-exporter/probe2", "raft-exporter/probe/below")),
        ("DELETE", "/v1/kv/raft-exporter/probe?recurse"),
        ("PUT", "/v1/session/create"),
        ("PUT", "/v1/acl/policy", {"Name": "other"}),
    ],
    "nomad": [
        *(
            ("PUT", f"/v1/var/{path}", ITEM)
            for path in ("other", "raft-exporter/probe2", "raft-exporter/probe/a")
        ),
        ("DELETE", "/v1/var/raft-exporter/probe"),
        ("POST", "/v1/namespace/other", {"Name": "other"}),
        ("POST", "/v1/acl/token", {"Type": "management"}),
    ],
}
PROBES["openbao"], OTHER_WRITES["openbao"] = PROBES["vault"], OTHER_WRITES["vault"]


def as_sidecar(host, cluster):
    """Return a connection with the token of a host's sidecar."""
    server, token = cluster.servers[0], Secret(copy_of(host, "node.token").strip())
    header = SERVER_SYSTEMS[server.system].token_header
    client = cluster.certificates.client
    context = ssl.create_default_context(cafile=client.ca_file)
    context.load_cert_chain(client.cert_file, client.key_file)
    return ServerConnection(server.url, context, None, header, token)


def probe_works(host, cluster):
    request, worked = PROBES[cluster.servers[0].system]
    answer = as_sidecar(host, cluster).send(*request)
    assert answer.status in {403, worked[0]}, answer
    return answer[: len(worked)] == worked


def require_only_the_probe(host, cluster):
    assert probe_works(host, cluster)
    for request in OTHER_WRITES[cluster.servers[0].system]:
        assert as_sidecar(host, cluster).send(*request).status == 403, request


@EACH_SYSTEM
def test_a_new_token_can_send_the_probe_and_no_other_write(system, tmp_path):
    with booted(1, tmp_path, system) as (host,), clusters_on([host], tmp_path, system) as (cluster,):
        (server,) = cluster.servers
        host.run(INSTALL)
        asked = host.sh("raft-exporter setup --cluster prod", "n\n").stdout
        assert "one Raft entry" in asked
        assert "cubbyhole/raft-exporter" in asked or "raft-exporter/probe" in asked
        host.run(YES)
        require_only_the_probe(host, cluster)

        old = copy_of(host, "node.token")
        renewed = host.sh(f"{YES} --replace token")
        assert (renewed.returncode, "differs" in renewed.stderr) == (0, False), renewed.stderr
        assert (copy_of(host, "node.token") != old, api_of(host)["write_probe"]) == (True, True)
        require_only_the_probe(host, cluster)

        host.variables = {}
        assert "Nothing to change." in host.run(WITH_PROBE)
        if not server.has_seal:
            keys = "/v1/kv/?keys" if system == "consul" else "/v1/vars"
            assert "raft-exporter" not in str(server.call("GET", keys))


@EACH_SYSTEM
def test_the_probe_is_turned_on_and_off_for_running_sidecars(system, tmp_path):
    with booted(2, tmp_path, system) as machines, clusters_on(machines, tmp_path, system) as (cluster,):
        first, second = machines
        for host in machines:
            host.run(INSTALL)
        first.run(WITHOUT_PROBE)
        shutil.copy(first.root / JOIN_FILE, second.root / JOIN_FILE)
        second.run(JOIN)
        token, count = copy_of(first, "node.token"), tokens(cluster.servers[0])
        assert "Nothing to change." in first.run(f"{YES} --export /{JOIN_FILE}")
        assert not probe_works(first, cluster)

        turn_on, on_others = recipe("With setup")
        assert "to allow the write probe" in refusal(second, turn_on)
        assert "nothing has changed" in refusal(first, turn_on, "n\n")
        assert not probe_works(first, cluster)
        before = [host.run(PID) for host in machines]
        assert "run this there" in first.run(turn_on, "y\n")
        on_workstation(on_others.replace("n2 n3", "n2"), machines)
        for host, pid in zip(machines, before, strict=True):
            assert (api_of(host)["write_probe"], copy_of(host, "node.token")) == (True, token)
            assert host.run(PID) != pid
            assert set(host.run(f"stat -c '%a %U:%G' {FOLDER}/*.*").splitlines()) == {
                "640 root:raft-exporter"
            }
            assert host.run(f"find {FOLDER} -name '*setup*'") == ""
        assert tokens(cluster.servers[0]) == count
        require_only_the_probe(first, cluster)

        (turn_off,) = recipe("Turn off the write probe")
        second.run(turn_off)
        assert "write_probe" not in api_of(second)
        first.run(f"raft-exporter setup --export /{JOIN_FILE}")
        shutil.copy(first.root / JOIN_FILE, second.root / JOIN_FILE)
        second.run(f"systemctl reset-failed; {JOIN}")
        assert api_of(second)["write_probe"] is True


def probe_lines(host):
    """Return the words of doctor about the write probe, once the probe has a result. No check may fail."""
    require("the probe has worked", lambda: " ago" in "".join(_probe_lines(host)))
    host.run("raft-exporter doctor")
    return " ".join(_probe_lines(host))


def _probe_lines(host):
    return [line for line in host.sh("raft-exporter doctor --all").stdout.splitlines() if " probe " in line]


@EACH_VAULT
@pytest.mark.parametrize("is_upgrade", [True, False], ids=["upgrade", "rollback"])
def test_this_version_and_the_last_release_work_with_each_others_policy(system, is_upgrade, tmp_path):
    with booted(1, tmp_path, system) as (host,), clusters_on([host], tmp_path, system):
        released = f"apt install --yes --allow-downgrades {released_package(tmp_path)}"
        first, second = (released, INSTALL) if is_upgrade else (INSTALL, released)
        host.run(first)
        host.run(WITH_PROBE if is_upgrade else f"{WITH_PROBE} --no-tls")
        host.run(second)
        assert "worked" in probe_lines(host)
        assert "cant_tell" not in host.run("journalctl --unit raft-exporter")
        assert "Nothing to change." in host.run(WITH_PROBE)
        assert "differs" not in host.run(f"{YES} --replace token --dry-run 2>&1")


@EACH_VAULT
def test_setup_completes_a_stored_policy_that_allows_only_the_shared_key(system, tmp_path):
    with booted(1, tmp_path, system) as (host,), clusters_on([host], tmp_path, system) as (cluster,):
        host.run(f"{INSTALL}{WITH_PROBE}")
        stored = SERVER_SYSTEMS[system].policy + 'path "cubbyhole/raft-exporter" {capabilities = ["delete"]}'
        cluster.servers[0].call("PUT", "/v1/sys/policies/acl/raft-exporter", {"policy": stored})
        require("doctor fails", lambda: "FAIL" in "".join(_probe_lines(host)))
        advice = " ".join(host.sh("raft-exporter doctor").stdout.split())
        assert "can't tell: status 403" in advice
        assert "cubbyhole/raft-exporter/+: run raft-exporter setup --write-probe" in advice
        assert host.run("raft-exporter health").strip() == "ok"

        assert "cubbyhole/raft-exporter/+" in host.run("raft-exporter setup --write-probe", "y\n")
        assert "worked" in probe_lines(host)
        assert "Nothing to change." in host.run(WITH_PROBE)
        require_only_the_probe(host, cluster)


@EACH_SYSTEM
def test_a_ready_token_works_after_the_permission_is_added_by_hand(system, tmp_path):
    with booted(1, tmp_path, system) as (host,), clusters_on([host], tmp_path, system) as (cluster,):
        (server,) = cluster.servers
        with_command(host, server)
        host.run(f"{WITHOUT_PROBE}; mv {FOLDER}/node.token ready; rm /{CONFIG}")
        assert "runs without the probe" in host.run(f"{YES} --token-file ready --dry-run 2>&1")
        ready = f"{WITH_PROBE} --token-file ready"
        assert f"needs the permission {SERVER_SYSTEMS[system].write_request.permission}" in refusal(
            host, ready
        )
        commands = dict(zip(("vault", "consul", "nomad"), recipe(*WRITE_PROBE_BY_HAND), strict=True))
        commands["openbao"] = commands["vault"].replace("/vault", "/openbao").replace("vault ", "bao ")
        host.run(commands[system])
        result = host.sh(ready)
        assert (result.returncode, "policy" in result.stderr) == (0, False), result.stderr
        require_only_the_probe(host, cluster)
        assert "differs" not in host.run(f"{YES} --replace token --dry-run 2>&1")

        host.run(commands[system].replace(" policy-write-probe.hcl", ""))
        require("the token is read-only", lambda: not probe_works(host, cluster))


def test_consul_gets_a_token_if_anonymous_requests_may_only_read(tmp_path):
    with booted(1, tmp_path, "consul") as (host,), clusters_on([host], tmp_path, "consul") as (cluster,):
        (server,) = cluster.servers
        server.call("PUT", "/v1/acl/policy", {"Name": "anonymous", "Rules": SERVER_SYSTEMS["consul"].policy})
        anonymous = "/v1/acl/token/00000000-0000-0000-0000-000000000002"
        server.call("PUT", anonymous, {"Policies": [{"Name": "anonymous"}]})
        assert "node.token" not in host.run(f"{INSTALL}{WITHOUT_PROBE} --dry-run")
        assert "runs without the probe" in host.run(f"{YES} --dry-run 2>&1", CONSUL_HTTP_TOKEN=None)
        host.run(YES)
        assert probe_works(host, cluster)


def test_nomad_without_variables_gets_a_clear_message(tmp_path, monkeypatch):
    program = Path(find_oldest("nomad"))
    monkeypatch.setenv("PATH", str(program.parent), prepend=os.pathsep)  # so that the machine has it
    with booted(1, tmp_path, "nomad") as (host,), clusters_on([host], tmp_path, "nomad", oldest=True):
        message = "needs the variables of Nomad 1.4 or later, and this server has 1.3."
        host.run(INSTALL)
        assert message in refusal(host, WITH_PROBE)
        assert message in host.run(f"{YES} 2>&1")
        assert message in refusal(host, WITH_PROBE)
