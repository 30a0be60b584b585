"""Auto-unseal, zones, upgrades and replication. The answers of the Enterprise editions follow their docs."""

from unittest.mock import AsyncMock, Mock

import pytest

from raft_exporter.cluster.evidence import Role, Server, ServerOpinion
from raft_exporter.config.schema import LoginConfig, NodeConfig
from raft_exporter.runtime.errors import SealedError
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api import vault as vault_adapter
from raft_exporter.sources.node_api.adapter import FULL_POLL_EVERY, PROMOTIONS, OptionalHint, Product
from raft_exporter.sources.node_api.gossip import MEMBERS
from raft_exporter.sources.node_api.pace import Situation
from raft_exporter.sources.node_api.vault import VaultAdapter
from raft_exporter.sources.node_api.vault_answers import HA_STATUS
from raft_exporter.sources.node_api.vault_seal import BACKEND_STATUS
from tests.sources.node_api import vault_answers as vault
from tests.sources.node_api.agent_answers import CONSUL, NOMAD, SELF
from tests.sources.node_api.fake import asking, failure, returns
from tests.sources.node_api.gossip_answers import both, gossip, opinion, own_member
from tests.sources.node_api.vault_login import GRANTED, keeper_with

TRANSIT = returns({"type": "transit", "recovery_seal": True, "storage_type": "raft"})
DISABLED = b'{"errors": ["path disabled in replication DR secondary mode"]}'


async def last_opinion(node, adapter, polls=1):
    async with asking(node, adapter, token="root") as ask:
        found = [each for _ in range(polls) for each in (await ask()).of(ServerOpinion)]
    return found[-1]


def with_nonvoter(system, **tags):
    """Answer as a server with these tags, whose cluster has the non-voter x."""
    body = system.own()
    own_member(system, body)["Tags"] |= tags
    raft = body[system.stats]["raft"]
    raft["latest_configuration"] = (
        f"{raft['latest_configuration'][:-1]} {{Suffrage:Nonvoter ID:x Address:h:1}}]"
    )
    return {SELF: returns(body)} | gossip(system, ("x", True, {}))


@both
@pytest.mark.parametrize(
    ("tags", "waiting", "expected"),
    [
        ({"build": "1.21.4:abc"}, ("x",), 6),
        ({"build": "1.21.4+ent:abc"}, (), None),
        ({"build": "1.10.0", "ap_zone": "a"}, (), None),
        ({"build": ""}, (), None),
    ],
)
async def test_only_a_community_edition_means_each_server_to_vote(system, tags, waiting, expected):
    found = await opinion(system, with_nonvoter(system, expect="6", **tags))
    assert (found.future_voters, found.expected_voters) == (waiting, expected)


@both
@pytest.mark.parametrize(("build", "has_hint"), [("1.21.4:abc", False), ("1.21.4+ent:abc", True), ("", True)])
async def test_a_hint_says_that_an_agent_s_non_voters_may_wait_unnoticed(system, build, has_hint):
    assert (PROMOTIONS in (await system.poll(with_nonvoter(system, build=build))).hints) is has_hint


@pytest.mark.parametrize(
    ("nonvoter", "node_type", "has_hint"), [("n3", "", True), ("n3", "voter", False), ("", "", False)]
)
async def test_a_hint_says_that_the_autopilot_of_vault_lacks_the_node_types(nonvoter, node_type, has_hint):
    body = vault.autopilot()
    for server in body["data"]["servers"].values():
        server.update({"node_type": node_type} if node_type else {})
    node = vault.active(
        autopilot=returns(body), configuration=returns(vault.configuration(nonvoter=nonvoter))
    )
    async with asking(node, VaultAdapter(), token="root") as polls:
        assert (PROMOTIONS in (await polls(2)).hints) is has_hint


@both
async def test_an_enterprise_cluster_without_non_voters_still_expects_its_voters(system):
    body = system.own()
    own_member(system, body)["Tags"] |= {"build": "1.21.4+ent", "expect": "5"}
    assert (await opinion(system, {SELF: returns(body)})).expected_voters == 5


async def test_the_raft_address_of_nomad_is_not_that_for_its_clients():
    body = NOMAD.own()
    own_member(NOMAD, body)["Tags"]["rpc_addr"] = "192.0.2.1"
    found = await opinion(NOMAD, {SELF: returns(body)})
    assert (found.address, found.moved) == (NOMAD.addresses[0], ())


@both
@pytest.mark.parametrize("alive", [True, False])
async def test_the_gossip_shows_a_member_that_runs_at_a_new_address(system, alive):
    peer = (await system.poll()).members.servers[1]
    found = await opinion(system, gossip(system, (peer.id, alive, {})))
    assert found.moved == (((peer.id, f"10.0.0.9:{peer.address[-4:]}"),) if alive else ())


@both
async def test_a_server_reports_its_settings_for_snapshots(system):
    body = system.own()
    settings = body["DebugConfig"] if system is CONSUL else body["config"]["Server"]
    settings |= {"RaftSnapshotThreshold": 500_000, "RaftTrailingLogs": 90_000}
    found = await opinion(system, {SELF: returns(body)})
    assert (found.snapshot_threshold, found.trailing_logs) == (500_000, 90_000)


@pytest.mark.parametrize(("clients", "requests"), [(5, 4), (200, 1)])
async def test_a_consul_that_ignores_the_filter_is_rarely_asked_for_many_clients(clients, requests):
    node = CONSUL.node(gossip(CONSUL, *((f"c{each}", True, {"port": ""}) for each in range(clients))))
    async with asking(node, CONSUL.adapter()) as polls:
        await polls(4 * FULL_POLL_EVERY)
    assert node.paths().count(MEMBERS) == requests


@pytest.mark.parametrize(
    ("status", "waiting"),
    [(None, 3), ("idle", 3), ("disabled", 3), ("await-new-voters", 0), ("await-server-removal", 0)],
)
async def test_during_an_automated_upgrade_no_vault_server_is_meant_to_vote(status, waiting):
    body = vault.autopilot()
    for each in body["data"]["servers"].values():
        each["node_type"] = "voter"
    body["data"]["upgrade_info"] = status and {"status": status}
    found = await last_opinion(vault.active(autopilot=returns(body)), VaultAdapter())
    assert len(found.future_voters) == waiting


@pytest.mark.parametrize(
    ("health", "name"),
    [({"version": "2.7.2"}, "openbao"), ({"version": "1.13.0"}, "vault"), ({"enterprise": False}, "vault")],
)
@pytest.mark.parametrize(
    ("seal", "auto_unseal"), [(TRANSIT, True), (vault.storage("raft"), False), (vault.DENIED, None)]
)
async def test_the_program_and_its_seal_select_the_profile(health, name, seal, auto_unseal):
    adapter = VaultAdapter()
    await vault.poll(vault.standby(health=vault.health(**health), seal=seal), adapter)
    assert adapter.product == Product(name, health.get("version", "2.7.2"), auto_unseal)


async def test_a_server_that_is_sealed_from_the_start_reports_its_seal():
    adapter = VaultAdapter()
    await failure(
        vault.poll(vault.standby(health=vault.health(503, sealed=True), seal=TRANSIT), adapter), "sealed"
    )
    assert adapter.product.auto_unseal


@pytest.mark.parametrize(
    ("kind", "healthy", "fails"),
    [(vault.active, False, True), (vault.active, True, False), (vault.standby, False, False)],
)
async def test_only_the_active_vault_knows_whether_its_seal_works(kind, healthy, fails):
    node = kind(seal=TRANSIT)
    node.answers[BACKEND_STATUS] = returns({"healthy": healthy})
    assert (await last_opinion(node, VaultAdapter(), 4)).seal_fails is fails


@pytest.mark.parametrize(
    ("kind", "gauge", "fails"),
    [(vault.active, "5012.5", True), (vault.active, "0", False), (vault.standby, "7", False)],
)
async def test_openbao_has_a_gauge_for_its_seal_and_is_asked_only_once_for_the_endpoint(kind, gauge, fails):
    body = vault.scraped("n1") + f"vault_seal_unreachable_time {gauge}\n".encode()
    node = kind(seal=TRANSIT, metrics=returns(body, kind="text/plain"))
    assert (await last_opinion(node, VaultAdapter(), 10)).seal_fails is fails
    assert node.paths().count(BACKEND_STATUS) <= 1


def with_gauge(gauge, seal=TRANSIT):
    line = "" if gauge is None else f"vault_seal_unreachable_time {gauge}\n"
    return vault.active(seal=seal, metrics=returns(vault.scraped("n1") + line.encode(), kind="text/plain"))


@pytest.mark.parametrize(
    ("later", "fails"),
    [
        (lambda: with_gauge(None), True),
        (lambda: vault.standby(seal=TRANSIT), True),
        (lambda: with_gauge(0), False),
    ],
    ids=["the gauge expires", "another server leads", "a test passes"],
)
async def test_a_failure_of_the_seal_stays_until_a_test_passes(later, fails):
    adapter = VaultAdapter()
    assert (await last_opinion(with_gauge(7), adapter, 10)).seal_fails
    await last_opinion(later(), adapter, 10)
    assert adapter._seal.fails is fails


@pytest.mark.parametrize(
    ("node", "has_hint"),
    [
        (lambda: with_gauge(None), True),
        (lambda: with_gauge(0), False),
        (lambda: vault.standby(seal=TRANSIT), False),
        (vault.active, False),
    ],
    ids=["no gauge", "a test has passed", "a standby", "no auto-unseal"],
)
async def test_a_hint_says_that_the_server_has_reported_no_test_of_its_seal(node, has_hint):
    adapter = VaultAdapter()
    await last_opinion(node(), adapter, 12)
    assert ("seal_failing can't fire" in adapter.hints.get("seal test", "")) is has_hint


async def test_a_restarted_server_is_asked_again_for_the_state_of_its_seal():
    adapter, node = VaultAdapter(), with_gauge(None)
    await last_opinion(node, adapter, 10)
    with pytest.raises(SealedError):
        await vault.poll(vault.standby(health=vault.health(503, sealed=True), seal=TRANSIT), adapter)
    node.answers[BACKEND_STATUS] = returns({"healthy": False})
    assert (await last_opinion(node, adapter, 10)).seal_fails


async def test_an_older_server_with_recovery_keys_has_auto_unseal():
    seal = returns({"sealed": False, "storage_type": "raft", "type": "shamir", "recovery_seal": True})
    assert (await last_opinion(with_gauge(7, seal), VaultAdapter(), 10)).seal_fails


def ha_status(**addresses):
    nodes = [
        {"hostname": host.removesuffix("_again"), "cluster_address": f"https://{at}"}
        for host, at in addresses.items()
    ]
    return returns({"nodes": [*nodes, {"hostname": "a", "cluster_address": "https://127.0.0.1:28301"}]})


@pytest.mark.parametrize(
    ("advertised", "contact", "moved"),
    [
        ({"b": "127.0.0.1:28302", "c": "192.0.2.3:1"}, "1s", {"n3": "192.0.2.3:1"}),
        ({"n2": "192.0.2.2:1", "n3": "192.0.2.3:1"}, "1s", {"n2": "192.0.2.2:1", "n3": "192.0.2.3:1"}),
        ({"b": "192.0.2.2:1", "c": "192.0.2.3:1"}, "1s", {}),
        ({"b": "127.0.0.1:28302", "c": "127.0.0.1:28303"}, "1s", {}),
        ({"b": "127.0.0.1:28302", "removed": "192.0.2.9:1"}, "2m", {}),
        (
            {"b": "127.0.0.1:28302", "c": "127.0.0.1:28303", "c_again": "192.0.2.3:1"},
            "1s",
            {"n3": "192.0.2.3:1"},
        ),
    ],
    ids=[
        "one",
        "two with their names",
        "two without",
        "behind a firewall",
        "dead, beside a removed server",
        "within seconds",
    ],
)
async def test_the_active_vault_shows_a_member_that_runs_at_a_new_address(advertised, contact, moved):
    node, adapter = vault.standby(autopilot=returns(vault.autopilot(n3=contact))), VaultAdapter()
    node.answers[HA_STATUS], adapter.situation = ha_status(**advertised), Situation(offline=frozenset({"n3"}))
    assert dict((await last_opinion(node, adapter, 7)).moved) == moved


async def test_a_moved_vault_keeps_its_new_address_until_the_configuration_has_it(monkeypatch):
    monkeypatch.setattr(vault_adapter, "is_this_host", lambda host: host == "192.0.2.3")
    node, adapter = vault.standby(autopilot=returns(vault.autopilot(n3="1s"))), VaultAdapter()
    node.answers[HA_STATUS] = ha_status(n3="192.0.2.3:1")
    adapter.situation = Situation(offline=frozenset({"n3"}))
    assert (await last_opinion(node, adapter, 7)).address == "192.0.2.3:1"
    adapter.situation = Situation()  # its own sidecar finds it online
    assert (await last_opinion(node, adapter, 70)).address == "192.0.2.3:1"
    node.answers[HA_STATUS] = ha_status()
    assert (await last_opinion(node, adapter, 70)).moved == ()


async def test_the_addresses_are_requested_only_while_a_member_is_missing_and_need_not_be_allowed():
    node, adapter = vault.active(), VaultAdapter()
    node.answers[HA_STATUS] = vault.DENIED
    await last_opinion(node, adapter, 10)
    assert HA_STATUS not in node.paths()
    adapter.situation = Situation(offline=frozenset({"n3"}))
    await last_opinion(node, adapter, 20)
    assert node.paths().count(HA_STATUS) == 1
    assert isinstance(adapter.hints[HA_STATUS], OptionalHint)


@pytest.mark.parametrize(
    ("health", "is_self", "expected"),
    [
        ({"standby": False}, True, ("n1", Role.LEADER, "n1")),
        ({}, False, ("n2", Role.FOLLOWER, "n1")),
        ({"ha_connection_healthy": False}, False, ("n2", Role.UNKNOWN, "")),
    ],
)
async def test_a_dr_secondary_names_its_leader_among_the_configured_members(health, is_self, expected):
    refused = returns(DISABLED, 400)
    node = vault.standby(
        health=vault.health(472, replication_dr_mode="secondary", **health),
        leader=vault.leader(is_self=is_self),
        **dict.fromkeys(("configuration", "autopilot", "metrics"), refused),
    )
    adapter = VaultAdapter(NodeConfig(id=None if is_self else "n2"))
    hosts = {"n1": "127.0.0.1:28301", "n2": "127.0.0.2:28302", "n3": "127.0.0.3:28303"}
    adapter.situation = Situation(servers=tuple(Server(*each) for each in hosts.items()))
    poll = await vault.poll(node, adapter)
    assert (poll.identity.id, poll.status.role, poll.status.leader_id) == expected
    assert poll.members is None
    assert all(isinstance(each, OptionalHint) for each in poll.hints.values())


async def test_a_dr_secondary_refuses_no_login_and_gets_a_token_after_its_promotion(tmp_path):
    (tmp_path / "jwt").write_text("signed")
    api = Mock(post=AsyncMock(side_effect=[HttpAnswer(400, "application/json", DISABLED), GRANTED]))
    keeper = keeper_with(LoginConfig(role="r", jwt_file=str(tmp_path / "jwt")), api)
    await keeper._keep(None)
    assert (keeper.refusal, keeper.hint, keeper.login) == ("", "", None)
    await keeper._keep(None)
    assert keeper.login.reveal() == "t"


async def test_a_removed_server_is_not_taken_for_a_sealed_one():
    node = vault.standby(health=vault.health(530, sealed=True, removed_from_cluster=True))
    await failure(vault.poll(node), "removed")
