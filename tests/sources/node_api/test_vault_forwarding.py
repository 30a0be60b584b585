"""A Vault standby that can't forward requests has a leader only if there is evidence for one."""

import asyncio
import socket

from msgspec.structs import replace

from raft_exporter.cluster.evidence import ReportedLog, Server, ServerOpinion
from raft_exporter.sources.node_api.pace import ReportingLeader, Situation
from raft_exporter.sources.node_api.throttle import PATIENT
from raft_exporter.sources.node_api.vault import VaultAdapter
from tests.cluster.story import FIVE, N2, Story, examples, report, row
from tests.sources.node_api.fake import Node, asking, returns, served
from tests.sources.node_api.test_vault import (
    CONFIGURATION,
    DENIED,
    HA_LOST,
    HEALTH,
    LEADER,
    STARTING,
    health,
    leader,
    redirect,
    standby,
)

ACTIVE, OTHER = Server("n1", "127.0.0.1:28301"), Server("n3", "127.0.0.1:28303")
LEADS = ReportingLeader(ACTIVE.address, log_index=33, age=0.0)
IDLE, WRITES, NO_REPORTS = [33] * 8, range(33, 41), [None] * 8


async def leaders(monkeypatch, indexes, reports, named=None, **answers):
    """Run one turn per second. Return a letter for each: L with the leader n1, and - without a leader.

    With a leader that requests do not reach, it is F. ``named`` changes the answer of ``sys/leader``.
    """
    adapter, node, letters = VaultAdapter(), standby(metrics=redirect, **answers), ""
    loop, opinion = asyncio.get_running_loop(), None
    async with asking(node, adapter, token="root") as turns:
        for now, (index, reporting) in enumerate(zip(indexes, reports, strict=True), int(loop.time()) + 1):
            monkeypatch.setattr(loop, "time", lambda now=now: now)
            node.answers[LEADER] = leader(index=index, **named or {})
            adapter.situation = Situation(servers=(ACTIVE, OTHER), reporting_leader=reporting)
            turn = await turns()
            (opinion,) = turn.of(ServerOpinion) or [opinion]
            assert opinion.cannot_forward is bool(turn.status.leader_id)
            letters += "F" if opinion.requests_fail else {"n1": "L", "": "-"}[turn.status.leader_id]
            await asyncio.gather(
                *(each for each in asyncio.all_tasks() if each.get_name() == PATIENT), return_exceptions=True
            )
    return letters


@examples(
    "answers",
    {"redirect": {"configuration": redirect}, "no echo": {"configuration": DENIED, "health": HA_LOST}},
)
@examples(
    "indexes, reports, expected",
    {
        "it keeps committing": (WRITES, NO_REPORTS, "---LLLLL"),
        "the commits stop": ([33, 34, 35, 36, 36, 36, 36, 36], NO_REPORTS, "---LLL--"),
        "only an election commits": ([33, 34, *[37] * 6], NO_REPORTS, "--------"),
        "no evidence": (IDLE, NO_REPORTS, "--------"),
        "an idle leader reports": (IDLE, [LEADS] * 8, "--LLLLLL"),
        "the leader steps down": (IDLE, [LEADS] * 4 + [None] * 4, "--LL----"),
        "the report is from before": (IDLE, [replace(LEADS, age=age) for age in range(8)], "--------"),
        "it lacks entries": (IDLE, [replace(LEADS, log_index=34)] * 8, "--------"),
        "another member leads": (IDLE, [replace(LEADS, address="127.0.0.1:28303")] * 8, "--------"),
    },
)
async def test_a_standby_that_cannot_forward_needs_new_evidence_of_a_leader(
    monkeypatch, answers, indexes, reports, expected
):
    assert await leaders(monkeypatch, indexes, reports, **answers) == expected


async def test_commits_prove_nothing_while_no_server_becomes_active(monkeypatch):
    assert (
        await leaders(monkeypatch, WRITES, NO_REPORTS, configuration=STARTING, health=HA_LOST) == "--------"
    )


@examples(
    "address",
    {"a shared name": "https://vault.example:8201", "none": "", "its own": f"https://{ACTIVE.address}"},
)
async def test_a_standby_without_an_active_node_follows_the_leader_that_another_sidecar_sees(
    monkeypatch, address
):
    named = {"leader_cluster_address": address}
    assert await leaders(monkeypatch, IDLE, [LEADS] * 8, named, configuration=STARTING) == "--FFFFFF"


@examples(
    "there, expected",
    {
        "the active node": (health(200), "--LLLLLL"),
        "a standby": (health(429), "--LFFFFF"),
        "a sealed server": (health(503, sealed=True), "--LFFFFF"),
        "a proxy that wants a login": (returns(b"", 401, "text/html"), "--LLLLLL"),
    },
)
async def test_requests_fail_only_if_the_redirect_leads_to_no_active_node(monkeypatch, there, expected):
    target = Node({HEALTH: there})
    async with served(target) as url:
        found = await leaders(monkeypatch, IDLE, [LEADS] * 8, {"leader_address": url}, configuration=redirect)
    assert found == expected
    assert target.paths() == [HEALTH] * 2
    assert not any("X-Vault-Token" in headers for headers in target.headers)


async def test_requests_fail_if_nothing_listens_at_the_redirect(monkeypatch):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        named = {"leader_address": f"http://127.0.0.1:{closed.getsockname()[1]}"}
        assert await leaders(monkeypatch, IDLE, [LEADS] * 8, named, configuration=redirect) == "--LFFFFF"


@examples(
    "rows, named, counts",
    {
        "it connects": ([row("n1"), row("n3")], "n2", True),
        "the port is dropped": ([row("n1", unconnected=3.0), row("n3"), row("n4")], "n2", False),
        "it has not probed": ([row("n1", never_connected=True), row("n3"), row("n4")], "n2", False),
        "it has no majority": ([row("n1"), row("n3", unconnected=3.0)], "n2", False),
        "it is not active": ([row("n1"), row("n3")], "", False),
    },
)
def test_the_leader_s_report_counts_if_it_reaches_this_node_and_a_majority(rows, named, counts):
    story = Story(*FIVE)
    story.take(report("n2", *rows, leads=True, leader=named, log=ReportedLog(33, 0.5, 3)))
    assert Situation.of(story.table, 1.0).reporting_leader == (
        ReportingLeader(N2.address, 33, 1.5) if counts else None
    )


@examples("reporting, requests", {"the leader's sidecar reports": (LEADS, 0), "it does not": (None, 2)})
async def test_a_healthy_standby_rarely_sends_an_audited_request(reporting, requests):
    adapter, node = VaultAdapter(), standby()
    adapter.situation = Situation(
        is_well=True, sees_logs=True, sees_main_loop=True, reporting_leader=reporting
    )
    async with asking(node, adapter, token="root") as turns:
        await turns(10)
        node.paths()
        await turns(60)
    assert node.paths().count(CONFIGURATION) == requests


async def test_an_address_of_no_member_does_not_pass_for_another_leader(monkeypatch):
    named, reports = {"leader_cluster_address": "https://vault.example:8201"}, [replace(LEADS, age=4.0)] * 8
    assert await leaders(monkeypatch, WRITES, reports, named, configuration=redirect) == "------LL"
