"""A Vault standby that can't forward requests has a leader only if there is evidence for one."""

import asyncio

from msgspec.structs import replace

from raft_exporter.cluster.evidence import ReportedLog, Server, ServerOpinion
from raft_exporter.sources.node_api.pace import ReportingLeader, Situation
from raft_exporter.sources.node_api.vault import VaultAdapter
from tests.cluster.story import FIVE, N2, Story, examples, report, row
from tests.sources.node_api.fake import asking
from tests.sources.node_api.test_vault import DENIED, HA_LOST, LEADER, STARTING, leader, redirect, standby

ACTIVE = Server("n1", "127.0.0.1:28301")
LEADS = ReportingLeader(ACTIVE.address, log_index=33, age=0.0)
IDLE, WRITES, NO_REPORTS = [33] * 8, range(33, 41), [None] * 8


async def leaders(monkeypatch, indexes, reports, **answers):
    """Run one turn per second. Return a letter for each: L with the leader n1, and - without a leader."""
    adapter, node, letters = VaultAdapter(), standby(metrics=redirect, **answers), ""
    loop, opinion = asyncio.get_running_loop(), None
    async with asking(node, adapter, token="root") as turns:
        for now, (index, reporting) in enumerate(zip(indexes, reports, strict=True), int(loop.time()) + 1):
            monkeypatch.setattr(loop, "time", lambda now=now: now)
            node.answers[LEADER] = leader(index=index)
            adapter.situation = Situation(servers=(ACTIVE,), reporting_leader=reporting)
            turn = await turns()
            (opinion,) = turn.of(ServerOpinion) or [opinion]
            assert opinion.cannot_forward is bool(turn.status.leader_id)
            letters += {"n1": "L", "": "-"}[turn.status.leader_id]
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
        await leaders(monkeypatch, WRITES, [LEADS] * 8, configuration=STARTING, health=HA_LOST) == "--------"
    )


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
