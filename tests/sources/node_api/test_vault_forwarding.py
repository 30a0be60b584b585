"""A standby that can't forward requests is found on each version. It has a leader only with evidence."""

import asyncio
import socket

from msgspec.structs import replace

from raft_exporter.cluster.evidence import ReportedLog, Server, ServerOpinion
from raft_exporter.runtime.errors import NodeError, RedirectError
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import FORWARDING, OptionalHint
from raft_exporter.sources.node_api.pace import Pace, ReportingLeader, Situation
from raft_exporter.sources.node_api.throttle import PATIENT
from raft_exporter.sources.node_api.vault import VaultAdapter
from raft_exporter.sources.node_api.vault_forwarding import ForwardedRead
from tests.cluster.story import FIVE, N2, Story, examples, report, row
from tests.sources.node_api.fake import Direct, Node, ask, asking, returns, served
from tests.sources.node_api.vault_answers import (
    AUTOPILOT,
    CONFIGURATION,
    DENIED,
    GOOD,
    HA_LOST,
    HEALTH,
    LEADER,
    STARTING,
    autopilot,
    configuration,
    forwards_to_leader,
    health,
    leader,
    redirect,
    standby,
)

ACTIVE, OTHER = Server("n1", "127.0.0.1:28301"), Server("n3", "127.0.0.1:28303")
LEADS = ReportingLeader(ACTIVE.address, log_index=33, age=0.0)
IDLE, WRITES, NO_REPORTS = [33] * 8, range(33, 41), [None] * 8


async def background():
    """Wait for the requests that outlast a poll."""
    await asyncio.gather(
        *(each for each in asyncio.all_tasks() if each.get_name() == PATIENT), return_exceptions=True
    )


async def leaders(monkeypatch, indexes, reports, named=None, **answers):
    """Run one poll per second. Return a letter for each: L with the leader n1, and - without a leader.

    With a leader that requests do not reach, it is F. ``named`` changes the answer of ``sys/leader``.
    """
    adapter, node, letters = VaultAdapter(), standby(metrics=redirect, **answers), ""
    loop, opinion = asyncio.get_running_loop(), None
    async with asking(node, adapter, token="root") as polls:
        for now, (index, reporting) in enumerate(zip(indexes, reports, strict=True), int(loop.time()) + 1):
            monkeypatch.setattr(loop, "time", lambda now=now: now)
            node.answers[LEADER] = leader(index=index, **named or {})
            adapter.situation = Situation(servers=(ACTIVE, OTHER), reporting_leader=reporting)
            poll = await polls()
            (opinion,) = poll.of(ServerOpinion) or [opinion]
            assert opinion.cannot_forward is bool(poll.status.leader_id)
            letters += "F" if opinion.requests_fail else {"n1": "L", "": "-"}[poll.status.leader_id]
            await background()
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
    async with asking(node, adapter, token="root") as polls:
        await polls(10)
        node.paths()
        await polls(60)
    assert node.paths().count(CONFIGURATION) == requests


async def test_an_address_of_no_member_does_not_pass_for_another_leader(monkeypatch):
    named, reports = {"leader_cluster_address": "https://vault.example:8201"}, [replace(LEADS, age=4.0)] * 8
    assert await leaders(monkeypatch, WRITES, reports, named, configuration=redirect) == "------LL"


async def seconds_without_forwarding(monkeypatch, breaks, *, reporting=LEADS, **answers):
    """Run a minute with a healthy standby, and one after it ``breaks``. Return the seconds that report it."""
    adapter, node, found = VaultAdapter(), standby(metrics=redirect, **answers), []
    adapter.situation = Situation(
        is_well=True, sees_logs=True, sees_main_loop=True, servers=(ACTIVE, OTHER), reporting_leader=reporting
    )
    loop, opinion = asyncio.get_running_loop(), None
    began = int(loop.time()) + 62
    async with asking(node, adapter, token="root") as polls:
        for second in range(-61, 60):
            monkeypatch.setattr(loop, "time", lambda second=second: began + second)
            node.answers |= breaks.get(second, {})
            (opinion,) = (await polls()).of(ServerOpinion) or [opinion]
            found += [second] if opinion.cannot_forward else []
            await background()
    return found


FORWARDED = forwards_to_leader(returns(configuration()))


@examples(
    "answers, broken",
    {
        "it reads the members by itself": ({}, {AUTOPILOT: redirect}),
        "it forwards each read": (
            {"configuration": FORWARDED},
            {AUTOPILOT: redirect, CONFIGURATION: redirect},
        ),
        "it knows no active node": ({}, {AUTOPILOT: STARTING}),
    },
)
async def test_a_standby_that_does_not_report_its_connection_is_tested(monkeypatch, answers, broken):
    """The fault begins just after a test. Its end is found at once."""
    repaired = standby(metrics=redirect, **answers).answers
    found = await seconds_without_forwarding(monkeypatch, {0: broken, 40: repaired}, **answers)
    assert found == list(range(22, 41))


@examples(
    "later, first",
    {
        "its Raft keeps the leader": ({}, [35]),
        "its Raft gives the leader up": ({30: {CONFIGURATION: returns(configuration(None))}}, []),
        "its Raft has another leader": ({30: {CONFIGURATION: returns(configuration("n3"))}}, []),
    },
)
async def test_without_writes_and_reports_the_standby_s_own_raft_shows_the_leader(monkeypatch, later, first):
    breaks = {15: {AUTOPILOT: redirect}} | later
    assert (await seconds_without_forwarding(monkeypatch, breaks, reporting=None))[:1] == first


async def test_a_failure_ends_with_its_active_node():
    other = leader(leader_cluster_address=f"https://{OTHER.address}")
    adapter, node = VaultAdapter(), standby(autopilot=STARTING, configuration=DENIED, metrics=DENIED)
    adapter.situation = Situation(sees_logs=True)
    async with asking(node, adapter, token="root") as polls:
        await polls()
        await background()
        assert (await polls()).status.leader_id == ""
        await background()
        node.answers |= {LEADER: other, AUTOPILOT: returns(autopilot())}
        assert (await polls()).status.leader_id is None


@examples(
    "answer, failure, requests",
    {
        "it is forwarded": (autopilot(), "", 1),
        "the active node fails": (HttpAnswer(500, "application/json", b"{}"), "", 1),
        "it hangs": (NodeError("timeout", "no answer"), "redirect", 3),
        "a rate limit": (HttpAnswer(429, "application/json", b"{}"), "redirect", 1),
    },
)
async def test_only_an_answer_ends_a_failure_and_a_hung_read_is_sent_again(answer, failure, requests):
    read, pace, api = ForwardedRead(), Pace(), Direct({AUTOPILOT: answer})
    for each in [Direct({AUTOPILOT: RedirectError("moved", "")})] * 20 + [api] * 3:
        pace.begin(None, is_well=True, backs_off=True)
        read.send_if_due(each, pace)
        await background()
    assert (read.failure, len(api.requests)) == (failure, requests)


@examples(
    "there, expected", {"the active node": (health(200), "--LLLLLL"), "a standby": (health(), "--LFFFFF")}
)
@examples("own", {"it reports its connection": HA_LOST, "it does not": health()})
async def test_with_redacted_addresses_the_redirect_itself_names_its_target(
    monkeypatch, own, there, expected
):
    target, redacted = Node({HEALTH: there}), {"leader_address": "", "leader_cluster_address": ""}
    async with served(target) as url:
        moved = returns(b"", 307, headers={"Location": url + AUTOPILOT})
        answers = {"health": own, "configuration": redirect, "autopilot": moved}
        assert await leaders(monkeypatch, IDLE, [LEADS] * 8, redacted, **answers) == expected
    assert not any("X-Vault-Token" in headers for headers in target.headers)


@examples(
    "answers, words",
    {
        "the test works": ({}, ""),
        "the token is refused": ({"autopilot": DENIED}, "read on sys/storage/raft/autopilot/state"),
        "it needs no test": ({"autopilot": DENIED, "health": health(ha_connection_healthy=True)}, ""),
        "a DR secondary": ({"health": health(replication_dr_mode="secondary")}, "DR secondary"),
    },
)
async def test_a_hint_says_why_the_forwarding_is_unknown(answers, words):
    async with asking(standby(**answers), VaultAdapter(), token="root") as polls:
        await polls()
        await background()
        hint = (await polls()).hints.get(FORWARDING, "")
    assert words in hint
    assert isinstance(hint, OptionalHint) is bool(words)


async def test_a_hint_says_that_no_redirect_is_followed_from_a_unix_socket():
    api = Direct(GOOD | {"/v1/sys/metrics": NodeError("redirect", "moved")})
    api.is_socket = True
    assert "only a ticket" in (await ask(VaultAdapter(), api)).hints[FORWARDING]
    await background()
