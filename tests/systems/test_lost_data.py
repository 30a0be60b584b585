"""Secured servers lose committed data, and an operator follows RaftDataLost in docs/alerts.md."""

import time
from os.path import getmtime

import pytest

from lab import losses
from lab.waiting import PATIENCE, require, within
from tests.systems.on_call import PAGE, PAGED_WITHIN, SHARED_WITHIN, Operator
from tests.systems.recipes import recipe
from tests.systems.recovery_tables import table_commands

pytestmark = pytest.mark.part("other")


@pytest.fixture
def operator(system, home):
    operator = Operator(system, home)
    yield operator
    operator.print_notifications()


def snapshots_before(moment, copies):
    """Return the snapshots in some data directories that are older than a Unix time, the newest first."""
    folders = (each for copy in copies for each in copy.glob("**/raft/snapshots/*"))
    return sorted((each for each in folders if each.stat().st_mtime < moment), key=getmtime, reverse=True)


@pytest.mark.parametrize("system", ["consul", "nomad"])
def test_after_a_wrong_restore_the_copied_directory_brings_the_data_back(operator, system):
    cluster, first = operator.cluster, operator.cluster.servers[0]
    _, restore = table_commands("Restore a snapshot", system)
    pack, search = recipe("Get a snapshot from a data directory", "recovery")
    losses.compact_logs(cluster)
    with losses.other_cluster(cluster) as other:
        losses.write(other, "foreign", 1)
        foreign = other.save_snapshot()
    began = time.time()
    cluster.leader().restore_snapshot(foreign)
    assert "copy the data directory now" in operator.expect_page("firing", began, PAGED_WITHIN)
    plan = operator.run(first, "recovery-plan").stdout
    assert plan.index("Copy") < plan.index("-stale")
    assert pack in plan
    assert search.replace("copied.snap", "FILE") in plan

    copies = [*map(losses.copy_data, cluster.servers)]
    search = search.replace("NAME", operator.keys[-1])
    for server in cluster.servers:  # the command succeeds, saves the foreign data, and deletes ours
        assert losses.save_stale_snapshot(server)
        assert operator.type(server, search.replace("copied", server.name)).stdout == "0\n"
    assert snapshots_before(began, (each.data for each in cluster.servers)) == []

    folder = snapshots_before(began, copies)[0]
    assert operator.type(first, pack + search, folder).returncode == 0
    packed = (folder / "copied.snap").read_bytes()
    (cluster.home / "backup.snap").write_bytes(packed[: len(packed) // 2])
    assert operator.type(first, restore).returncode
    assert operator.type(first, restore.replace("backup", "copied"), folder).returncode == 0
    operator.expect_rescued(operator.keys)
    assert losses.missing(cluster.leader(), ["foreign-0"])
    operator.expect_page("resolved", began, PATIENCE)


@pytest.mark.parametrize("log", ["young", "compacted", "shorter"])
@pytest.mark.parametrize("system", ["consul", "nomad"])
def test_a_foreign_leader_pages_and_the_rescue_keeps_all_data(operator, log):
    """``log`` describes the log of the cluster. A young one is still longer than the foreign one."""
    cluster = operator.cluster
    if log == "compacted":
        losses.compact_logs(cluster)
    first = cluster.leader()
    with losses.foreign_leader(cluster, longer_log=log == "shorter") as foreign:
        began = time.time()
        losses.merge(cluster, foreign)
        require("clients get the foreign data", lambda: first.read("foreign-0"))
        page = operator.expect_page("firing", began, PAGED_WITHIN)
        assert foreign.name in page or foreign.host in page
        assert "copy the data directory now" in page
        operator.expect_refusals(cluster.servers)
        assert "-stale" in operator.run(first, "recovery-plan").stdout
        operator.expect_no_wrong_advice(began)
        for server in cluster.servers:
            losses.copy_data(server)
        snapshots = list(filter(None, map(losses.save_stale_snapshot, cluster.servers)))
        assert snapshots
    if log != "compacted":  # a short log can't overwrite a compacted one
        losses.Rebuild(cluster).restore(snapshots[0])
    operator.expect_rescued(operator.keys)
    if log == "young":  # the last message takes over a minute
        operator.expect_page("resolved", began, PATIENCE)


@pytest.mark.parametrize("system", ["vault", "openbao"])
def test_a_new_cluster_at_the_old_addresses_pages_until_the_volumes_are_back(operator):
    began = time.time()
    rebuild = losses.Rebuild(operator.cluster)
    operator.expect_page("firing", began, PAGED_WITHIN)
    operator.expect_refusals(operator.cluster.servers)
    operator.run(operator.cluster.servers[0], "recovery-plan")
    operator.expect_no_wrong_advice(time.time())
    rebuild.undo()
    operator.expect_rescued(operator.keys)


@pytest.mark.parametrize("system", ["vault", "openbao"])
def test_an_announced_recovery_does_not_page_but_old_servers_that_take_over_do(operator):
    cluster = operator.cluster
    *old, recovered = cluster.servers
    recovered.kill()
    losses.write(require("a leader", cluster.leader), "lost", 30)
    time.sleep(SHARED_WITHIN)
    for server in old:
        server.kill()
    time.sleep(SHARED_WITHIN)
    assert operator.run(recovered, "accept-loss", "--announce").returncode == 0
    losses.recover_alone(cluster, recovered)
    time.sleep(PAGED_WITHIN)  # the log is still shorter than that of the old servers
    keys = operator.keys + losses.write(recovered, "recovered", 100)
    time.sleep(SHARED_WITHIN)
    assert PAGE not in {alert.name for _, alert in operator.heard("firing")}

    began = time.time()
    cluster.keep_data(old)
    cluster.repair()
    require("an old server takes over", lambda: not recovered.leads() and any(each.leads() for each in old))
    assert losses.missing(cluster.leader(), keys[-1:])
    operator.expect_page("firing", began, PAGED_WITHIN)
    operator.expect_refusals(cluster.servers)
    operator.run(recovered, "recovery-plan")

    for server in (recovered, *old):
        server.stop(patience=30)
    losses.recover_alone(cluster, recovered)
    for server in old:
        server.wipe()
        cluster.join(server, recovered)
    cluster.until_healthy()
    assert operator.run(recovered, "accept-loss", "--reason", "rescued").returncode == 0
    operator.expect_rescued(keys)
    assert "still lost" in operator.expect_page("resolved", began, PATIENCE)


@pytest.mark.parametrize("system", ["vault", "openbao", "consul", "nomad"])
def test_an_announced_restore_into_a_new_cluster_does_not_page(operator):
    cluster = operator.cluster
    backup = cluster.leader().save_snapshot()
    losses.write(cluster.leader(), "lost", 100)
    assert operator.run(cluster.servers[0], "accept-loss", "--announce", "--reason", "drill").returncode == 0
    assert within(SHARED_WITHIN, lambda: "drill" in operator.run(cluster.servers[1], "events").stdout)
    rebuild = losses.Rebuild(cluster, for_restore=True)
    time.sleep(PAGED_WITHIN)
    rebuild.restore(backup)
    assert losses.missing(cluster.leader(), operator.keys) == []
    operator.until_healthy()
    time.sleep(PAGED_WITHIN)
    assert PAGE not in {alert.name for _, alert in operator.heard("firing")}
