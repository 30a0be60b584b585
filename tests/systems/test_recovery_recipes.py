"""The recipes of docs/recovery.md on secured clusters, each also with a step that fails."""

import json
import re
import shlex
import shutil
import time

import pytest

from lab import losses
from lab.machines import booted
from lab.waiting import require, within
from lab.walkthrough import clusters_on, set_up
from tests.exam.plan import read_plan
from tests.systems.on_call import PAGE, PAGED_WITHIN, Operator
from tests.systems.recipes import recipe
from tests.systems.recovery_tables import table_commands

pytestmark = pytest.mark.part("other")

COMPANY = {"auto_unseal": True, "voters": 5}
JOINS_WITHIN = 30.0
"""Seconds in which a new server joins, and unseals itself."""
ELECTS_WITHIN = 30.0
AT_ONCE = 30.0
"""Seconds for a stop that does not wait for a turn, on a busy machine."""


@pytest.fixture
def operator(system, home):
    operator = Operator(system, home, **(COMPANY if system in {"vault", "openbao"} else {}))
    yield operator
    operator.print_notifications()


def use_token(cluster, token):
    for server in cluster.servers:
        server.headers = {"X-Vault-Token": token}


def restore_snapshot(operator, system, *, with_mistakes):
    """Follow steps 2 to 5 with auto-unseal. The mistakes are a damaged file, and a forgotten restart."""
    cluster = operator.cluster
    first, second, *others = cluster.servers
    _, restore = table_commands("Restore a snapshot", system)
    before, _, _, after = recipe("Restore a snapshot", "recovery")
    (announce, silence), (silenced, expire) = before.splitlines(), after.splitlines()
    (old_token,) = first.headers.values()

    assert operator.run(first, *shlex.split(announce)[1:]).returncode == 0
    silence_id = operator.amtool(silence).strip()
    for server in cluster.servers:
        server.stop()
        server.data.rename(server.data.with_name(f"before-{silence_id}"))
    first.start()
    require("n1 answers", lambda: first.status("GET", "/v1/sys/health") == 501)
    use_token(
        cluster, json.loads(operator.type(first, "vault operator init -format=json").stdout)["root_token"]
    )
    require("n1 is active", first.leads)
    if with_mistakes:
        (cluster.home / "damaged.snap").write_bytes((cluster.home / "backup.snap").read_bytes()[:2000])
        assert operator.type(first, restore.replace("backup", "damaged")).returncode
    assert operator.type(first, restore).returncode == 0
    use_token(cluster, old_token)
    require("the old token works", lambda: not operator.type(first, "vault token lookup").returncode)
    if with_mistakes:
        second.start()
        assert not within(JOINS_WITHIN, second.is_unsealed)
        assert "tls: unrecognized name" in first.log.read_text()
    assert operator.run(first, "safe-to-restart").returncode
    first.stop()
    first.restart()
    for server in (second, *others):
        if not server.running:
            server.start()
    require("the others join", lambda: all(each.is_unsealed() for each in cluster.servers))
    cluster.until_healthy()
    operator.expect_rescued(operator.keys)
    require("no alert is left", lambda: "Raft" not in operator.amtool(silenced), interval=5)
    operator.amtool(expire.replace("ID", silence_id))


@pytest.mark.parametrize("with_mistakes", [False, True], ids=["as written", "with mistakes"])
@pytest.mark.parametrize("system", ["vault", "openbao"])
def test_a_restore_with_auto_unseal_brings_all_voters_back_and_notifies_nobody(
    operator, system, with_mistakes
):
    leader = operator.cluster.leader()
    save, _ = table_commands("Restore a snapshot", system)
    assert operator.type(leader, save).returncode == 0
    later = losses.write(leader, "later", 3)
    restore_snapshot(operator, system, with_mistakes=with_mistakes)
    assert losses.missing(operator.cluster.leader(), later) == later
    assert not within(PAGED_WITHIN, lambda: operator.heard("firing"))


@pytest.mark.parametrize("system", ["vault", "consul"])
def test_a_lost_quorum_is_recovered_from_the_copy_after_a_file_with_wrong_ids(operator):
    cluster, began = operator.cluster, time.time()
    cluster.until_healthy()  # all servers have the keys
    kept = len(cluster.servers) // 2
    survivors, lost = cluster.servers[:kept], cluster.servers[kept:]
    for server in lost:
        server.kill()
        server.wipe()
        cluster.drop(server)

    def printed_plan():
        output = operator.run(survivors[0], "recovery-plan", *(each.address for each in lost)).stdout
        return read_plan(output).has_file and output

    def start_with(content):
        for server in survivors:
            (server.data / "raft/peers.json").write_text(content)
            server.start()

    def takes_writes():
        return survivors[0].put("recovered", "1")

    output = require("a plan", printed_plan, interval=5)
    assert "put the second copy back" in " ".join(output.split())
    for server in survivors:
        losses.copy_data(server)
    if not cluster.kind.has_seal:
        assert output.index("2. Copy the data directory") < output.index("-stale")
        assert operator.type(
            survivors[0], "CONSUL_HTTP_TOKEN= consul snapshot save -stale old.snap"
        ).returncode
    assert operator.run(survivors[0], "accept-loss", "--announce").returncode == 0
    for server in lost:
        cluster.sidecars[server.id].stop()
    for server in survivors:
        server.stop(patience=30)
    copies = [losses.copy_data(server, "second copy") for server in survivors]
    content = read_plan(output).content
    start_with(json.dumps([each | {"id": each["id"][::-1]} for each in json.loads(content)]))
    assert not within(ELECTS_WITHIN, takes_writes)

    for server, copy in zip(survivors, copies, strict=True):
        server.stop()
        shutil.rmtree(server.data)
        shutil.copytree(copy, server.data)
    start_with(content)
    require("the recovered cluster takes writes", takes_writes)
    for _ in lost:
        cluster.add()
    cluster.until_healthy()
    operator.expect_rescued(operator.keys)
    assert PAGE not in {alert.name for _, alert in operator.heard("firing", began)}


@pytest.mark.parametrize("system", ["vault"])
def test_a_dead_host_is_replaced_and_reported_and_a_removed_server_rejoins(operator, system):
    cluster, leader = operator.cluster, operator.cluster.leader()
    dead, removed, *_ = cluster.followers()
    members, remove = table_commands("Replace a dead host", system)

    def id_of(server):
        rows = map(str.split, operator.type(leader, members).stdout.splitlines())
        return next((row[0] for row in rows if server.address in row), None)

    dead.kill()
    cluster.sidecars[dead.id].kill()
    cluster.drop(dead)
    require("status shows it", lambda: "Healthy" not in operator.run(leader, "status").stdout)
    assert operator.type(leader, remove.replace("NODE", dead.name)).returncode == 0  # that is not its id
    assert id_of(dead)

    bundle = cluster.home / "incident.tar.gz"
    named = re.compile(rf"\b({dead.name}|{dead.host})\b")
    assert named.search(operator.run(leader, "bundle", "--to", str(bundle)).stderr)  # its sidecar is dead
    report = operator.run_on_file("report", bundle)
    assert "# Incident report" in report
    assert named.search(report.partition("## Impact")[2])
    operator.run_on_file("rehearse", "--file", bundle, "--set", "gone_after=8")

    assert operator.type(leader, remove.replace("NODE", id_of(dead))).returncode == 0
    assert not id_of(dead)
    cluster.add()
    cluster.until_healthy()
    operator.expect_rescued(operator.keys)

    removed.stop()
    assert operator.type(leader, remove.replace("NODE", id_of(removed))).returncode == 0
    removed.start()
    assert not within(JOINS_WITHIN, lambda: removed.host in leader.members())  # it has its old data
    removed.stop()
    losses.copy_data(removed)
    removed.wipe()
    cluster.join(removed, leader)
    cluster.until_healthy()
    operator.expect_rescued(operator.keys)


@pytest.mark.usefixtures("namespaces")
def test_no_stop_of_a_restore_waits_for_its_turn(tmp_path):
    (enable,) = recipe("Let each stop wait for its turn")
    _, stop, restart, _ = recipe("Restore a snapshot", "recovery")
    save, restore = table_commands("Restore a snapshot", "vault")

    def at_once(host, commands):
        assert host.run("systemctl is-active raft-stop-in-turn@vault") == "active\n"
        began = time.monotonic()
        host.run(commands)
        assert time.monotonic() - began < AT_ONCE

    with booted(3, tmp_path, "vault") as hosts, clusters_on(hosts, tmp_path, "vault") as (cluster,):
        first, server = hosts[0], cluster.servers[0]
        set_up(*hosts, options=" --no-write-probe")
        keys = losses.write(cluster.leader(), "old", 3)
        first.run(f"ln -s {server.binary()} /usr/bin; {save}", VAULT_ADDR=cluster.leader().url)
        for host in hosts:
            host.run(enable.replace("consul", "vault"))
        first.run("raft-exporter safe-to-restart --wait 2m; raft-exporter accept-loss --announce")
        for host in hosts:
            at_once(host, stop)
        first.run("cd /opt/vault; mv data before; mkdir data; systemctl start vault")
        require("n1 answers", lambda: server.status("GET", "/v1/sys/health") == 501)
        new_key, new_token = server.initialize()
        first.run(f"vault operator unseal {new_key}")
        require("the restore", lambda: not first.sh(restore, VAULT_TOKEN=new_token).returncode)
        require("n1 seals itself", lambda: not server.is_unsealed())
        cluster.unseal([server])
        assert losses.missing(server, keys) == []
        at_once(first, restart)  # only auto-unseal needs this, but the unit can't tell the seals apart
