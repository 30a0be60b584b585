"""An upgrade from the last release: the versions ignore each other's reports, and share the database."""

import re

import pytest

from lab.releases import LAST_RELEASE
from tests.upgrade.fake_cluster import LONG, ONLINE, fake_cluster
from tests.upgrade.raft_ports import PortState
from tests.upgrade.sidecars import ROOT, H

pytestmark = pytest.mark.lab


@pytest.fixture(scope="module")
def old(released):
    return released(LAST_RELEASE)


@pytest.fixture
async def cluster(tmp_path):
    async with fake_cluster(tmp_path) as cluster:
        yield cluster


async def test_the_versions_see_each_other_as_silent_until_both_sidecars_are_upgraded(cluster, old):
    async with cluster.sidecar("n2", ROOT) as n2:
        async with cluster.sidecar("n1", old) as n1:
            await cluster.until_detected((n1, {}), (n2, {}), within=4 * H)
            await check_reports_are_ignored(cluster, n1, n2)
        async with cluster.sidecar("n1", ROOT) as n1:
            await cluster.until_detected((n1, {}), (n2, {}), within=4 * H)
            await cluster.until_overridden(n1, n2, expected={}, within=4 * H)
            rejected = await n2.rejected()
            await check_overrides_are_exchanged(cluster, n1, n2)
            await check_reports_are_used(cluster, n1, n2)
            assert (await n1.rejected(), await n2.rejected()) == ({}, rejected)
            for sidecar, other in ((n1, "n2"), (n2, "n1")):
                assert await credible_reporters(sidecar) >= {other}
                assert await sidecar.metric("raft_exporter_store_errors_total") == {}


async def credible_reporters(sidecar):
    return {each["id"] for each in (await sidecar.get("cluster"))["reporters"] if each["credible"]}


async def check_reports_are_ignored(cluster, n1, n2):
    await n1.override("n3", "ignore", 8 * H, "ann")
    await n2.override("n4", "ignore", 8 * H, "bob")
    await cluster.clock.run_to(cluster.clock.now + 5 * H)
    assert ([*await n1.overrides()], [*await n2.overrides()]) == (["n3"], ["n4"])
    hints = {}
    for sidecar, other in ((n1, "n2"), (n2, "n1")):
        assert (await sidecar.rejected()).keys() == {("version",)}
        assert other not in await credible_reporters(sidecar)
        assert re.search(f"receiving no reports.* peer={other} .* reason=version", sidecar.log.read_text())
        checks = (await sidecar.get("checkup"))["checks"]
        (check,) = (each for each in checks if each["name"] == f"sidecar of {other}")
        assert (check["ok"], check["text"]) == (False, "no report")
        hints[sidecar] = check["hint"]
    assert hints[n1] == "check that it runs and that its port is reachable from here"
    assert hints[n2].endswith("upgrade all sidecars of the cluster")
    assert hints[n2] in n2.log.read_text()
    await cluster.until_overridden(n1, n2, expected={}, within=5 * H)


async def check_overrides_are_exchanged(cluster, n1, n2):
    await n1.override("n3", "offline", LONG, "ann")
    await n2.override("n4", "ignore", LONG, "bob")
    by_ann, by_bob = ("offline", "ann", "of ann", "n1"), ("ignore", "bob", "of bob", "n2")
    await cluster.until_overridden(n1, n2, expected={"n3": by_ann, "n4": by_bob}, within=2 * H)
    await n2.clear("n3", "bob")
    await n1.clear("n4", "ann")
    await cluster.until_overridden(n1, n2, expected={}, within=2 * H)

    await n1.override("n3", "stalled", 3 * H, "ann")
    await n2.override("n4", "offline", 3 * H, "bob")
    by_ann, by_bob = ("stalled", "ann", "of ann", "n1"), ("offline", "bob", "of bob", "n2")
    await cluster.until_overridden(n1, n2, expected={"n3": by_ann, "n4": by_bob}, within=2 * H)
    await cluster.until_overridden(n1, n2, expected={}, within=4 * H)
    for sidecar in (n1, n2):
        events = [(each["kind"], each["peer"]) for each in await sidecar.events() if "override" in each]
        for peer in ("n3", "n4"):
            kinds = [kind for kind, member in events if member == peer]
            assert kinds[-4:] == ["override_set", "override_cleared", "override_set", "override_expired"]


async def check_reports_are_used(cluster, n1, n2):
    cut = ("n1", "n3"), ("n2", "n4")
    await cluster.set_state(PortState.SILENT, *cut)
    asymmetric = "asymmetric: heard_by_others"
    await cluster.until_detected((n1, {"n3": asymmetric}), (n2, {"n4": asymmetric}), within=15 * H)
    await cluster.set_state(PortState.OPEN, *cut)
    await cluster.until_detected((n1, {}), (n2, {}), within=4 * H)

    # The other sidecar gets no answer. The sidecar of the node reports that the process is gone.
    await cluster.set_state(PortState.CLOSED, ("n1", "n1"))
    await cluster.set_state(PortState.SILENT, ("n2", "n1"))
    refused, process_gone = "offline: refused", "offline: process_gone"
    await cluster.until_detected((n1, {"n1": refused}), (n2, {"n1": process_gone}), within=5 * H)
    await cluster.set_state(PortState.OPEN, ("n1", "n1"), ("n2", "n1"))
    await cluster.until_detected((n1, {}), (n2, {}), within=8 * H)
    await cluster.set_state(PortState.CLOSED, ("n2", "n2"))
    await cluster.set_state(PortState.SILENT, ("n1", "n2"))
    await cluster.until_detected((n1, {"n2": process_gone}), (n2, {"n2": refused}), within=5 * H)
    await cluster.set_state(PortState.OPEN, ("n2", "n2"), ("n1", "n2"))
    await cluster.until_detected((n1, {}), (n2, {}), within=8 * H)

    # Both sidecars connect to the sidecar port of n3. The host refuses the connection, so it is alive.
    links = ("n1", "n3"), ("n2", "n3")
    await cluster.set_state(PortState.UNREACHABLE, *links)
    stalled = {"n3": "stalled: process_silent"}
    await cluster.until_detected((n1, stalled), (n2, stalled), within=9 * H)
    await cluster.set_state(PortState.OPEN, *links)
    await cluster.until_detected((n1, {}), (n2, {}), within=8 * H)


async def test_the_stored_state_is_kept_in_an_upgrade(cluster, old):
    links = ("n1", "n3"), ("n2", "n3")
    async with cluster.sidecar("n2", ROOT) as n2:
        async with cluster.sidecar("n1", old) as n1:
            await cluster.until_detected((n1, {}), (n2, {}), within=4 * H)
            await cluster.set_state(PortState.CLOSED, *links)
            offline = {"n3": "offline: refused"}
            await cluster.until_detected((n1, offline), (n2, offline), within=5 * H)
            await n1.override("n4", "ignore", LONG, "ann")
            events, overrides = await n1.events(), await n1.overrides()
            expiry = {each["peer"]: each["expires_at"] for each in (await n1.get("overrides"))["overrides"]}
        async with cluster.sidecar("n1", ROOT) as n1:
            assert await n1.overrides() == overrides == {"n4": ("ignore", "ann", "of ann", "n1")}
            restored = (await n1.get("overrides"))["overrides"]
            assert {each["peer"]: each["expires_at"] for each in restored} == expiry
            events_after = await n1.events()
            assert events_after[: len(events)] == events
            assert [each["id"] for each in events_after] == list(range(1, len(events_after) + 1))
            assert events_after[len(events)]["kind"] == "started"
            assert (await n1.detected())["n3"] == "offline: restored"
            await cluster.until_detected((n1, offline), (n2, offline), within=4 * H)
            await cluster.set_state(PortState.OPEN, *links)
            await cluster.until_detected((n1, {}), (n2, {}), within=8 * H)
            assert await n1.rejected() == {}
            for sidecar in (n1, n2):
                assert await sidecar.metric("raft_exporter_store_errors_total") == {}
    assert sorted(path.name for path in cluster.home.glob("*.db*")) == ["n1.db", "n2.db"]


async def test_a_rollback_keeps_the_overrides_and_the_events(cluster, old):
    async with cluster.sidecar("n2", ROOT) as n2:
        async with cluster.sidecar("n1", ROOT) as n1:
            await cluster.until_detected((n1, {}), (n2, {}), within=4 * H)
            await n1.override("n4", "ignore", LONG, "ann")
            overrides, events = await n1.overrides(), await n1.events()
            await cluster.until_overridden(n2, expected=overrides, within=2 * H)
        async with cluster.sidecar("n1", old) as n1:
            await cluster.until_overridden(n1, n2, expected=overrides, within=4 * H)
            await cluster.until_detected((n1, {}), (n2, {}), within=4 * H)
            assert (await n1.events())[: len(events)] == events
            assert await n1.metric("raft_exporter_store_errors_total") == {}
    assert sorted(path.name for path in cluster.home.glob("*.db*")) == ["n1.db", "n2.db"]


async def test_a_secret_on_only_one_sidecar_blocks_only_the_reports(cluster):
    async with cluster.sidecar("n1", ROOT) as n1, cluster.sidecar("n2", ROOT) as n2:
        await cluster.until_detected((n1, {}), (n2, {}), within=4 * H)
        config = cluster.config("n2")
        secret = cluster.home / "secret"
        secret.write_text("an-example-is-no-secret")
        await n2.reload(config | {"reports": config["reports"] | {"token_file": str(secret)}})
        await cluster.clock.run_to(cluster.clock.now + 5 * H)
        reasons = {("status",), ("unauthorized",), ("too_many_requests",)}
        assert set() < (await n1.rejected()).keys() <= reasons
        assert (await n2.rejected()).keys() == {("unproved",)}
        assert await n1.detected() == await n2.detected() == ONLINE
        config = cluster.config("n1")
        await n1.reload(config | {"reports": config["reports"] | {"token_file": str(secret)}})
        await cluster.clock.run_to(cluster.clock.now + 2 * H)
        rejected = await n1.rejected(), await n2.rejected()
        await n1.override("n3", "offline", LONG, "ann")
        await cluster.until_overridden(n2, expected=await n1.overrides(), within=2 * H)
        await cluster.clock.run_to(cluster.clock.now + 5 * H)
        assert (await n1.rejected(), await n2.rejected()) == rejected
