"""What the sidecars remember of secured servers: after a power loss, in a clone, and in a federation."""

import shutil
import subprocess
import time
from contextlib import closing, contextmanager

import pytest
import yaml

from lab import losses
from lab.guide import GUIDE
from lab.monitoring import Alerting
from lab.servers.agent import MANAGEMENT_TOKEN
from lab.servers.cluster import Cluster
from lab.servers.variants import VARIANTS
from lab.timeline import Timeline
from lab.waiting import PATIENCE, require, within
from lab.writer import Writer
from raft_exporter.storage import database

pytestmark = pytest.mark.part("other")

PAGE = "RaftDataLost"
ROLLBACK = 20.0
"""Seconds of lost writes: the mark is up to 8 s old, and a new leader soon writes entries of its own."""
FOUND_WITHIN = 20.0
"""Seconds from a new leader, or from a sidecar's start, to the problem."""
READ_WITHIN = 70.0
"""Seconds in which the sidecars read the identity twice, even if the leader stays."""


def start(system, home, folder=""):
    """Return a healthy cluster whose sidecars know its data."""
    (home.path / folder).mkdir(exist_ok=True)
    cluster = home.run(Cluster(system, VARIANTS["getting-started"], home.path / folder))
    until_ok(cluster)
    require("the sidecars know the data", lambda: all(record(each).identity for each in cluster.servers))
    return cluster


def record(server):
    return database.read(server.store / "raft-exporter.db", 0).history


def verdicts(cluster):
    return [view["health"] if view else {} for view in cluster.views().values()]


def until_ok(cluster):
    is_ok = within(PATIENCE, lambda: all(each.get("status") == "ok" for each in verdicts(cluster)))
    assert is_ok, verdicts(cluster)


def reports_loss(cluster):
    return any(each["check"] == "data_lost" for one in verdicts(cluster) for each in one.get("checks", ()))


def pager(cluster, home):
    """Return a function that lists the alerts that have fired at a receiver."""
    targets = {"prod": [each.address for each in cluster.sidecars.values()]}
    alerting = home.run(Alerting(home.path, targets, interval=f"{GUIDE.scrape_interval}s"))
    require("the rules see all voters", lambda: alerting.sees_whole("prod"))
    return lambda: {
        alert.name for each in alerting.notifications for alert in each.alerts if alert.status == "firing"
    }


@contextmanager
def writing(cluster):
    """Write through one server, also across its restarts."""
    with closing(Writer([], Timeline(cluster.home / "writer.log"))) as writer:
        writer.add(cluster.servers[0])
        yield


@contextmanager
def without_sidecars(cluster):
    for sidecar in cluster.sidecars.values():
        sidecar.stop()
    yield
    for sidecar in cluster.sidecars.values():
        sidecar.start()
    require("the sidecars answer", lambda: all(verdicts(cluster)))


def rename(cluster, name):
    for sidecar in cluster.sidecars.values():
        config = yaml.safe_load(sidecar.config.read_text())
        config["cluster"]["name"] = name
        sidecar.config.write_text(yaml.safe_dump(config))


def snapshot_volumes(cluster):
    for server in cluster.servers:
        server.freeze()
        subprocess.run(["cp", "--archive", server.data, server.data.with_name("older")], check=True)
        server.thaw()


def lose_power(cluster, *, rolls_back=False):
    """Kill all processes, and start them again. The sidecars die first, so they store nothing about it."""
    for process in (*cluster.sidecars.values(), *cluster.servers):
        process.kill()
    for server in cluster.servers if rolls_back else ():
        server.wipe()
        server.data.with_name("older").rename(server.data)
    for sidecar in cluster.sidecars.values():
        sidecar.start()
    require("the sidecars answer", lambda: all(verdicts(cluster)))
    cluster.repair()
    require("a leader", cluster.leader)


@pytest.mark.parametrize("system", ["consul", "vault"])
def test_a_power_loss_pages_as_lost_data_only_if_the_volumes_return_older(system, home):
    cluster = start(system, home)
    paged = pager(cluster, home)
    with writing(cluster):
        time.sleep(ROLLBACK)
        lose_power(cluster)
        assert not within(FOUND_WITHIN, lambda: reports_loss(cluster))
        until_ok(cluster)
        assert PAGE not in paged()

        snapshot_volumes(cluster)
        keys = losses.write(cluster.leader(), "lost", 1)
        time.sleep(ROLLBACK)
        lose_power(cluster, rolls_back=True)
        assert losses.missing(cluster.leader(), keys) == keys
        assert within(PATIENCE, lambda: PAGE in paged()), verdicts(cluster)


@pytest.mark.parametrize("system", ["consul", "vault"])
def test_hosts_with_the_database_of_another_cluster_notify_nobody(system, home):
    original = start(system, home, "original")
    losses.write(original.leader(), "old", 100)
    for sidecar in original.sidecars.values():
        sidecar.stop()
    original.stop()

    clone = start(system, home)
    with without_sidecars(clone):
        rename(clone, "staging")
        for server in clone.servers:
            shutil.rmtree(server.store)
            shutil.copytree(original.servers[0].store, server.store)
    paged = pager(clone, home)
    assert not within(READ_WITHIN, lambda: reports_loss(clone) or paged()), verdicts(clone)
    until_ok(clone)


def test_a_renamed_cluster_pages_for_its_next_loss_and_keeps_that_page_under_a_third_name(home):
    cluster = start("nomad", home)
    with without_sidecars(cluster):
        rename(cluster, "production")
    assert not within(FOUND_WITHIN, lambda: reports_loss(cluster))
    losses.Rebuild(cluster)
    assert within(FOUND_WITHIN, lambda: reports_loss(cluster))
    with without_sidecars(cluster):
        rename(cluster, "live")
    assert within(FOUND_WITHIN, lambda: reports_loss(cluster))


def replace_keys(cluster):
    """Give Nomad a new key, and remove all others."""
    leader = cluster.leader()
    old = [each["KeyID"] for each in leader.call("GET", "/v1/operator/keyring/keys")]
    leader.call("PUT", "/v1/operator/keyring/rotate?full=true")
    for key in old:
        path = f"/v1/operator/keyring/key/{key}"
        require("the old key is removed", lambda path=path: leader.status("DELETE", path) == 200)


def test_nomad_keeps_its_identity_if_keys_and_leader_change_while_all_sidecars_are_down(home):
    cluster = start("nomad", home)
    with without_sidecars(cluster):
        replace_keys(cluster)
        leader = cluster.leader()
        leader.transfer_leadership(cluster.followers()[0])
        require("another leader", lambda: cluster.leader() is not leader)
    assert not within(FOUND_WITHIN, lambda: reports_loss(cluster))
    until_ok(cluster)

    with without_sidecars(cluster):
        losses.Rebuild(cluster)
        cluster.write_token()
    assert within(FOUND_WITHIN, lambda: reports_loss(cluster)), "a token of the new cluster proves nothing"


def federated(primary, host):
    """Return the settings with which a Consul server joins the WAN of ``host``."""
    tokens = dict.fromkeys(("initial_management", "agent", "replication"), MANAGEMENT_TOKEN)
    acl = {"tokens": tokens, "enable_token_replication": True}
    return {"primary_datacenter": primary, "retry_join_wan": [host], "retry_interval_wan": "1s", "acl": acl}


@contextmanager
def sibling(cluster, primary):
    """Run the only server of the datacenter dc2. The cluster is dc1."""
    server = cluster.new_server()
    server.hosts, server.tls = (server.host,), cluster.certificates.issue(server.host, "server.dc2.consul")
    server.changed = server.alone | {"datacenter": "dc2"} | federated(primary, cluster.servers[0].host)
    with cluster.running(server):
        require("dc2 has a CA", lambda: trust_domain(server))
        yield server


def trust_domain(server):
    return server.call("GET", "/v1/connect/ca/roots")["TrustDomain"]


def restart_in_turn(cluster):
    for server in cluster.servers:
        server.stop(patience=30)
        server.start()
        cluster.until_healthy()


def rotate_root(server, bits):
    path = "/v1/connect/ca/configuration"
    config = server.call("GET", path)
    config["Config"]["PrivateKeyBits"] = bits
    server.call("PUT", path, {"Provider": "consul", "Config": config["Config"]})


@pytest.mark.parametrize("primary", ["dc1", "dc2"])
def test_a_federation_pages_only_for_the_snapshot_of_another_datacenter(home, primary):
    cluster = start("consul", home)
    with sibling(cluster, primary) as other:
        if primary == "dc2":
            for server in cluster.servers:
                server.changed = federated(primary, other.host)
            restart_in_turn(cluster)
            require("dc1 has joined", lambda: trust_domain(cluster.leader()) == trust_domain(other))
            require("the sidecars have a token of the primary", lambda: cluster.write_token() or True)
        backup = cluster.leader().save_snapshot()
        rotate_root(other if primary == "dc2" else cluster.leader(), 384)
        assert not within(READ_WITHIN, lambda: reports_loss(cluster))
        cluster.leader().restore_snapshot(backup)
        assert not within(READ_WITHIN, lambda: reports_loss(cluster))

        keys = losses.write(cluster.leader(), "lost", 1)
        cluster.leader().restore_snapshot(other.save_snapshot())
        assert losses.missing(cluster.leader(), keys) == keys
        assert within(READ_WITHIN + FOUND_WITHIN, lambda: reports_loss(cluster)), verdicts(cluster)
        cluster.leader().restore_snapshot(backup)
        assert within(READ_WITHIN + FOUND_WITHIN, lambda: not reports_loss(cluster)), verdicts(cluster)
