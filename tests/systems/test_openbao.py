"""The Vault adapter reads real OpenBao servers, and each telemetry protocol leads to the correct states.

The tests share one cluster. Each test restores it.
"""

import shutil
import time
from functools import partial

import pytest

from lab.faults import seal
from lab.raftnodes.answers import member_states
from raft_exporter.cluster.evidence import NodeIdentity, Role, Suffrage
from raft_exporter.cluster.states import Reason, State
from raft_exporter.demo.cluster import until
from raft_exporter.demo.openbao import OpenBaoCluster
from raft_exporter.health.checks.leader import NO_LEADER
from raft_exporter.health.checks.node import TOKEN_REFUSED
from raft_exporter.health.checks.quorum import QUORUM_LOST
from raft_exporter.runtime.packaged_files import openbao_policy
from raft_exporter.sources.node_api.registry import detect_system
from tests.integration.scrape import PATIENCE, member, scrape, until_each, until_reason
from tests.systems.openbao_readers import (
    H,
    Reader,
    add_sidecars,
    fault_counts,
    online,
    sidecars_of,
    until_healthy,
    until_own_node_unknown,
    until_sealed,
)

# These tests need a quiet machine. On a busy one, OpenBao servers do stall.
pytestmark = pytest.mark.part("alone")


@pytest.fixture(scope="module")
def running(openbao, module_home):
    """Run three servers, and the sidecars that have all sources."""
    cluster, token_file = OpenBaoCluster(module_home.path, heartbeat_timeout=H), module_home.path / "token"
    sidecars, heartbeats_only = add_sidecars(list(cluster.nodes.values()), token_file)
    module_home.run(cluster)
    token_file.write_text(cluster.leader().token(openbao_policy()))
    for sidecar in sidecars.values():
        module_home.run(sidecar)
    return cluster, sidecars, heartbeats_only


@pytest.fixture
def cluster(running):
    """The cluster, when all sidecars report it as healthy."""
    cluster, sidecars, _ = running
    until_healthy(cluster, sidecars)
    return cluster


@pytest.fixture
def sidecars(running):
    return running[1]


@pytest.fixture(scope="module")
def adapters(running):
    cluster, *_ = running
    token = cluster.leader().token(openbao_policy())
    return {node: Reader(node, token) for node in cluster.nodes.values()}


@pytest.fixture
def readers(cluster, adapters):
    """The adapter of each node, when it has read the correct role and leader."""
    for node, reader in adapters.items():
        reader.until(
            "the role and the leader",
            lambda status, node=node: (
                status.leader_id == cluster.leader().id
                and status.role is (Role.LEADER if node.id == status.leader_id else Role.FOLLOWER)
            ),
        )
    return adapters


def test_the_adapter_returns_identity_status_and_members_of_each_server(cluster, readers):
    terms = set()
    for node, reader in readers.items():
        status = reader.until("a term", lambda status: status.term is not None)
        terms.add(status.term)
        assert 0 < status.applied_index <= status.last_log_index
        assert (status.fsm_pending, status.protocol_version, status.heartbeats) == (0, 3, False)
        assert reader.identity == NodeIdentity(node.id, node.address, 5.0)
        servers = {each.id: (each.address, each.suffrage) for each in reader.configuration.servers}
        assert servers == {each.id: (each.address, Suffrage.VOTER) for each in readers}
        assert reader.adapter.hints == {}
        assert reader.run(detect_system) == "vault"
    assert len(terms) == 1


def test_the_applied_index_of_each_server_increases_after_a_write(cluster, readers):
    leader = cluster.leader()
    before = readers[leader].until("the log index", lambda status: status.last_log_index).last_log_index
    assert leader.put("key", "value")
    for reader in readers.values():
        reader.until(f"more than index {before}", lambda status: (status.applied_index or 0) > before)


@pytest.mark.parametrize("token", [None, "s.nonsense"])
def test_without_a_token_the_role_is_unknown_and_hints_name_the_paths_that_need_one(cluster, token):
    for node in cluster.nodes.values():
        reader = Reader(node, token)
        status = reader.status()
        assert (status.role, status.leader_id, status.term) == (Role.UNKNOWN, None, None)
        assert status.last_log_index is not None
        assert (reader.identity, reader.configuration) == (None, None)
        assert {path: "needs a token" in hint for path, hint in reader.adapter.hints.items()} == {
            "/v1/sys/storage/raft/configuration": True,
            "/v1/sys/storage/raft/autopilot/state": True,
            "/v1/sys/metrics": True,
        }


def test_all_protocols_show_a_healthy_cluster_with_correct_roles(cluster, sidecars):
    def sees_all(sidecar):
        found = {check.name: check.ok for check in sidecar.client.checkup().checks}
        return all(
            found[name] for name in ("API", "telemetry", *(f"Raft port of {n}" for n in cluster.nodes))
        )

    for (protocol, each), view in until_healthy(cluster, sidecars).items():
        assert (view.node.id, view.node.address) == (each, cluster.nodes[each].address), protocol
        assert view.node.leader_address == cluster.nodes[view.node.leader].address
        assert {one.id: (one.address, one.suffrage) for one in view.members} == {
            one.id: (one.address, Suffrage.VOTER) for one in cluster.nodes.values()
        }
        sidecar = sidecars[protocol, each]
        assert scrape(sidecar).value("raft_node_has_leader") == 1, (protocol, each)
        until(f"all checks of the {protocol} sidecar of {each} pass", partial(sees_all, sidecar))


def test_all_protocols_count_the_same_number_of_heartbeats(cluster, sidecars):
    own, (peer, _) = sidecars_of(sidecars, cluster.leader()), cluster.followers()

    def counted():
        return [scrape(each).value("raft_peer_heartbeats_total", peer=peer.id) for each in own.values()]

    before = counted()

    def enough():
        more = [now - then for now, then in zip(counted(), before, strict=True)]
        return more if min(more) >= 30 else None

    # Scrapes miss up to five heartbeats. Counting heartbeats twice would add thirty.
    assert max(until("30 heartbeats with each protocol", enough)) < 45


def test_an_expired_token_is_no_missing_leader(cluster, sidecars):
    """The Prometheus endpoint needs the same token, so these sidecars also lose the heartbeats.

    This runs before the faults: their health checks stay active for some seconds.
    """
    token_file = cluster.home / "token"

    def all_report_it():
        found = {key: {c.check for c in each.cluster().health.checks} for key, each in sidecars.items()}
        assert not any(checks & {NO_LEADER.name, QUORUM_LOST.name} for checks in found.values()), found
        return all(TOKEN_REFUSED.name in checks for checks in found.values())

    try:
        cluster.leader().call("POST", "/v1/auth/token/revoke", {"token": token_file.read_text()})
        until("all sidecars report the refused token", all_report_it, 2 * PATIENCE)
    finally:
        token_file.write_text(cluster.leader().token(openbao_policy()))


def test_a_frozen_follower_is_detected_from_missing_heartbeats_although_the_api_reports_it_alive(
    cluster, sidecars, running, module_home
):
    leader, (frozen, other) = cluster.leader(), cluster.followers()
    alone = sidecars_of(running[2], leader)
    for sidecar in alone.values():
        module_home.run(sidecar)
    until_healthy(cluster, alone)
    before = fault_counts(sidecars | alone, leader, other)
    frozen_at = time.monotonic()
    frozen.freeze()
    try:
        for key, view in until_reason(alone, frozen.id, State.SUSPECT, Reason.SILENT).items():
            since = member(alone[key].cluster(), frozen.id).since_seconds
            assert time.monotonic() - frozen_at - since < 3 * H, key
            silence = {each.id: each.silence_seconds.heartbeat or 0.0 for each in view.members}
            assert silence[other.id] < H <= silence[frozen.id], (key, silence)
            assert other.id in online(view), key
        until_reason(sidecars_of(sidecars, leader, other), frozen.id, State.STALLED, Reason.PROCESS_SILENT)
        reported = leader.call("GET", "/v1/sys/storage/raft/autopilot/state")["data"]["servers"][frozen.id]
        assert (reported["node_status"], reported["healthy"]) == ("alive", True)
        until_own_node_unknown(sidecars_of(sidecars, frozen))
    finally:
        frozen.thaw()
    until_healthy(cluster, sidecars | alone)
    assert fault_counts(sidecars | alone, leader, other) == before
    for sidecar in alone.values():
        sidecar.stop()


def test_a_killed_follower_is_offline_until_it_is_unsealed(cluster, sidecars, readers):
    leader, (killed, other) = cluster.leader(), cluster.followers()
    before = fault_counts(sidecars, leader, other)
    killed.kill()
    try:
        readers[killed].until_error("refused")
        others, reasons = sidecars_of(sidecars, leader, other), (Reason.REFUSED, Reason.PROCESS_GONE)
        for key, view in until_reason(others, killed.id, State.OFFLINE, *reasons).items():
            assert (view.quorum.failure_tolerance, online(view)) == (0, {leader.id, other.id}), key
        refused = {"peer": killed.id, "probe": "tls", "reason": "refused"}
        for key, sidecar in sidecars_of(sidecars, leader).items():
            assert scrape(sidecar).value("raft_peer_probe_failures_total", **refused) >= 2, key
        until_own_node_unknown(sidecars_of(sidecars, killed))
    finally:
        killed.start()
    try:
        readers[killed].until_error("sealed")
        until_sealed(sidecars_of(sidecars, killed))
        for key, sidecar in sidecars.items():  # the process runs again, but Raft does not
            assert member_states(sidecar)[killed.id] == "offline", key
    finally:
        killed.unseal()
    until_healthy(cluster, sidecars)
    assert fault_counts(sidecars, leader, other) == before


def test_a_sealed_node_is_offline_although_its_process_answers(cluster, sidecars, readers):
    leader, (other, sealed) = cluster.leader(), cluster.followers()
    before = fault_counts(sidecars, leader, other)
    seal(sealed)
    try:
        readers[sealed].until_error("sealed")
        until_sealed(sidecars_of(sidecars, sealed))
        until_own_node_unknown(sidecars_of(sidecars, sealed))
        reasons = Reason.REFUSED, Reason.PROCESS_GONE, Reason.SILENT_FOR_ALL
        for key, view in until_reason(sidecars, sealed.id, State.OFFLINE, *reasons).items():
            assert (view.quorum.failure_tolerance, online(view)) == (0, {leader.id, other.id}), key
        assert sealed.running
    finally:
        sealed.unseal()
    until_healthy(cluster, sidecars)
    assert fault_counts(sidecars, leader, other) == before


def test_a_frozen_leader_is_stalled_and_the_other_members_stay_online(cluster, sidecars, readers):
    frozen, others = cluster.leader(), cluster.followers()
    before = fault_counts(sidecars, *others)
    frozen.freeze()
    try:
        until_reason(sidecars_of(sidecars, *others), frozen.id, State.STALLED, Reason.PROCESS_SILENT)
        (successor,) = until("another leader", lambda: [each for each in others if each.leads()], PATIENCE)
        (other,) = set(others) - {successor}
        for node in others:
            readers[node].until("the new leader", lambda status: status.leader_id == successor.id)
        until_each("the new leader", sidecars_of(sidecars, *others), lambda v: v.node.leader == successor.id)
        for key, view in until_each(
            f"{other.id} answers heartbeats of the new leader",
            sidecars_of(sidecars, successor),
            lambda view: (
                view.node.role is Role.LEADER and (member(view, other.id).silence_seconds.heartbeat or H) < H
            ),
        ).items():
            assert other.id in online(view), key
            assert member(view, frozen.id).state in {State.STALLED, State.OFFLINE}, key
        until_own_node_unknown(sidecars_of(sidecars, frozen))
    finally:
        frozen.thaw()
    until_healthy(cluster, sidecars)
    assert fault_counts(sidecars, *others) == before


def test_without_a_quorum_no_leader_is_reported_although_the_api_names_the_old_one(
    cluster, sidecars, readers
):
    leader, (frozen, survivor) = cluster.leader(), cluster.followers()
    own = sidecars_of(sidecars, survivor)
    before = fault_counts(sidecars, survivor)

    def without_leader(sidecar):
        metrics = scrape(sidecar)
        silence = metrics.value("raft_node_leader_silence_seconds")
        return metrics.value("raft_node_has_leader") == 0 and metrics.leader == "" and silence > 4 * H

    frozen.freeze()
    leader.freeze()
    try:
        for dead in (leader, frozen):
            until_reason(own, dead.id, State.STALLED, Reason.PROCESS_SILENT)
        readers[survivor].until_role(Role.CANDIDATE, "")
        until_each(
            "a candidate", own, lambda view: (view.node.role, view.node.leader) == (Role.CANDIDATE, None)
        )
        for dead in (leader, frozen):
            readers[dead].until_error("timeout")
        for _ in range(8):
            status = readers[survivor].status()
            # On a busy machine, the role is unknown until the server counts its next election.
            assert status.role in {Role.CANDIDATE, Role.UNKNOWN}
            assert (status.leader_id, status.leader_address) == ("", "")
        until("no leader in any metrics", lambda: all(map(without_leader, own.values())))
        assert survivor.call("GET", "/v1/sys/leader")["leader_cluster_address"] == f"https://{leader.address}"
        assert survivor.status("GET", "/v1/sys/health") == 429
        for key, sidecar in own.items():
            view = sidecar.cluster()
            assert (view.quorum.voters_online, online(view)) == (1, {survivor.id}), key
            assert without_leader(sidecar), key
    finally:
        leader.thaw()
        frozen.thaw()
    until_healthy(cluster, sidecars)
    assert fault_counts(sidecars, survivor) == before


def test_a_removed_node_is_no_member_until_it_joins_again(cluster, sidecars, readers):
    leader, (removed, other) = cluster.leader(), cluster.followers()
    before, left = fault_counts(sidecars, leader, other), {leader.id, other.id}
    identity = NodeIdentity(removed.id, removed.address, 5.0)
    leader.call("POST", "/v1/sys/storage/raft/remove-peer", {"server_id": removed.id})
    try:
        for node in (removed, other):
            readers[node].until_members(left)
        readers[removed].until_role(Role.FOLLOWER, "")
        assert readers[removed].identity == identity
        until_each(
            f"{removed.id} is no member",
            sidecars,
            lambda view: {each.id for each in view.members} == left and view.quorum.voters == 2,
        )
        for key, sidecar in sidecars_of(sidecars, removed).items():
            assert scrape(sidecar).value("raft_node_in_configuration") == 0, key
        until_each("no leader", sidecars_of(sidecars, removed), lambda view: view.node.leader is None)
        for key, sidecar in sidecars.items():
            assert set(member_states(sidecar).values()) == {"online"}, key
    finally:
        removed.stop()
        shutil.rmtree(removed.data)
        removed.restart()
    until_healthy(cluster, sidecars)
    assert fault_counts(sidecars, leader, other) == before
    readers[other].until_members(set(cluster.nodes))
    readers[removed].until_role(Role.FOLLOWER, cluster.leader().id)
    assert readers[removed].identity == identity


def test_an_active_server_without_a_quorum_is_not_the_leader(cluster, readers):
    leader, others = cluster.leader(), cluster.followers()
    for node in others:
        node.kill()
    try:
        readers[leader].until("no leader", lambda status: status.role in {Role.FOLLOWER, Role.CANDIDATE})
    finally:
        for node in others:
            node.restart()
