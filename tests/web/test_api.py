"""Tests of the API on a real aiohttp server."""

import asyncio
import re
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace
from yarl import URL

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.facts import MemberEvidence
from raft_exporter.cluster.override import FORCED, MAX_SECONDS, Override
from raft_exporter.cluster.states import Reason, State
from raft_exporter.config import Config, StoreConfig
from raft_exporter.config.schema import AlertmanagerConfig, PrometheusConfig, TelemetryConfig
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.report import decode, encode
from raft_exporter.storage.events import Entry, EntryKind, evidence_ages
from raft_exporter.views import api_types
from raft_exporter.views.api_responses import (
    ActiveOverride,
    ActiveOverrides,
    Check,
    Checkup,
    Event,
    Events,
    OverrideCleared,
    OverrideSet,
)
from raft_exporter.views.api_types import ClusterView
from raft_exporter.web import api
from tests.web.fake_sidecar import TOKEN, FakeSidecar, cluster, member

WALL = 1_700_000_000.0
OVERRIDE = "/api/v1/overrides/n2"
JSON = {"Content-Type": "application/json"}


class Client:
    """A client of the API. It returns the status and the JSON of each response."""

    def __init__(self, session):
        self.session = session

    async def ask(self, method, path, **options):
        async with self.session.request(method, path, **options) as response:
            assert response.content_type == "application/json"
            return response.status, await response.json()

    async def get(self, path):
        return await self.ask("GET", f"/api/v1/{path}")

    async def set(self, peer="n2", **fields):
        body = {"state": "offline", "reason": "disk swap", "author": "ann"} | fields
        return await self.ask("PUT", URL(f"/api/v1/overrides/{peer}", encoded=True), json=body)

    async def clear(self, peer="n2", query="author=ann"):
        return await self.ask("DELETE", f"/api/v1/overrides/{peer}?{query}")


@pytest.fixture
def sidecar():
    sidecar = FakeSidecar(wall=lambda: WALL)
    sidecar.stored = True
    return sidecar


@pytest.fixture
async def client(sidecar):
    async with sidecar.client(headers={"Authorization": f"Bearer {TOKEN}"}) as session:
        yield Client(session)


async def test_a_reload_returns_the_error_or_the_keys_that_need_a_restart(sidecar, client):
    sidecar.reload.side_effect = [
        (),
        ("web.listen", "store.path"),
        ConfigError(["c.yml: a: no", "c.yml: d: no"]),
    ]
    for text in ("ok\n", "ok, restart needed for: web.listen, store.path\n"):
        response = await client.session.post("/-/reload")
        assert (response.status, await response.text()) == (200, text)
    assert await client.ask("POST", "/-/reload") == (422, {"error": "c.yml: a: no; c.yml: d: no"})


async def test_the_report_is_served_unchanged(sidecar, client):
    response = await client.session.get("/api/v1/report")
    assert response.headers["Cache-Control"] == "no-store"
    assert decode(await response.read(), WALL).report == sidecar.report
    sidecar.report = None
    assert await client.get("report") == (503, {"error": "the node's id is not known yet"})


async def test_diagnostics_are_served_unchanged(client):
    check = {"name": "store", "ok": None, "text": "nothing outlives a restart", "hint": "--store PATH"}
    assert await client.get("checkup") == (200, {"checks": [check]})


@pytest.mark.parametrize(
    "query", ["key=x", 'match[]={job="raft"}&token=x', "a=\\&token=x", "a=http://b/?token=x"]
)
async def test_the_configuration_hides_the_query_of_a_url(sidecar, client, query):
    url = f"http://a/m?{query}"
    sidecar.config = Config(
        telemetry=TelemetryConfig(prometheus=PrometheusConfig(url=url)),
        alertmanager=AlertmanagerConfig(urls=(url,)),
    )
    _, config = await client.get("configuration")
    assert (
        config["telemetry"]["prometheus"]["url"] == config["alertmanager"]["urls"][0] == "http://a/m?hidden"
    )


# events


async def test_events_have_a_text_and_the_latest_number(sidecar, client):
    assert await client.get("events") == (200, {"entries": [], "latest": 0})
    change = {"peer": "n2", "before": State.ONLINE, "after": State.SUSPECT, "reason": Reason.SILENT}
    change |= {"before_for": 12.0, "evidence": {"asked_at": 2.0}}
    sidecar.event_log.add(Entry(0, WALL, EntryKind.STARTED))
    sidecar.event_log.add(Entry(0, WALL, EntryKind.STATE, **change))
    text = "n2 is suspect: no recent contact (was online for 12s)"
    entries = [
        {"id": 1, "at": WALL, "kind": "started", "text": "this sidecar started"},
        {"id": 2, "at": WALL, "kind": "state", "text": text, **change},
    ]
    assert await client.get("events") == (200, {"entries": entries, "latest": 2})


def test_the_evidence_of_a_transition_is_served():
    evidence = evidence_ages(MemberEvidence(armed_at=1.0, path_proven=True, refusals=2), 4.5)
    event = Event.of(Entry(1, WALL, EntryKind.STATE, "n2", after=State.SUSPECT, evidence=evidence))
    answer = msgspec.json.encode(Events((event,), 1))
    assert msgspec.json.decode(answer, type=Events).entries == (event,)
    assert (evidence["armed_at"], evidence["path_proven"], evidence["refusals"]) == (3.5, True, 2)


@pytest.mark.parametrize(
    ("query", "ids"),
    [
        ("", list(range(101, 201))),
        ("after=198", [199, 200]),
        ("limit=2", [199, 200]),
        ("limit=1000", list(range(1, 201))),
        ("after=10&limit=3&peer=n1", [196, 198, 200]),
        ("peer=n9", []),
        ("after=500", []),
    ],
)
async def test_events_can_be_filtered(sidecar, client, query, ids):
    for number in range(1, 201):
        sidecar.event_log.add(Entry(0, WALL, EntryKind.JOINED, "n2" if number % 2 else "n1"))
    status, answer = await client.get(f"events?{query}")
    assert status == 200
    assert [entry["id"] for entry in answer["entries"]] == ids
    assert answer["latest"] == 200


@pytest.mark.parametrize(
    "query",
    ["after=-1", "after=x", "after=", "after=99999999999999999999", "limit=0", "limit=1001", "limit=%D9%A1"],
)
async def test_an_invalid_number_is_an_error(client, query):
    status, answer = await client.get(f"events?{query}")
    assert status == 400
    assert answer["error"].startswith(f"{query.split('=', maxsplit=1)[0]}: expected a whole number from ")


# overrides


async def test_an_override_is_set_listed_and_cleared(client):
    assert await client.get("overrides") == (200, {"overrides": []})
    active = {
        "peer": "n2",
        "state": "offline",
        "reason": "disk swap",
        "author": "ann",
        "set_at": WALL,
        "expires_at": WALL + 60,
        "expires_in_seconds": 60.0,
        "node": "n1",
        "until_online": False,
    }
    assert await client.set(for_seconds=60, reason=" disk swap ") == (
        200,
        {"override": active, "stored": True},
    )
    assert await client.get("overrides") == (200, {"overrides": [active]})
    assert await client.clear() == (200, {"peer": "n2", "stored": True})
    assert await client.get("overrides") == (200, {"overrides": []})
    assert await client.clear() == (404, {"error": "'n2' has no maintenance or override"})


@pytest.mark.parametrize(("fields", "seconds"), [({}, 3600), ({"for_seconds": MAX_SECONDS}, 30 * 86400)])
async def test_an_override_lasts_an_hour_by_default_and_at_most_30_days(client, fields, seconds):
    status, answer = await client.set(**fields)
    assert (status, answer["override"]["expires_in_seconds"]) == (200, seconds)


async def test_the_error_of_the_database_is_in_the_answer(sidecar, client):
    sidecar.stored, sidecar.config = False, Config(store=StoreConfig(path="/db"))
    assert (await client.set())[1]["store_error"] == "/db: the write has not succeeded yet"


async def test_an_override_that_is_not_stored_is_active_and_reported(sidecar, client):
    sidecar.stored = False
    status, answer = await client.set()
    assert (status, answer["stored"]) == (200, False)
    assert await client.clear() == (200, {"peer": "n2", "stored": False})


@pytest.mark.parametrize(("path", "peer"), [("a%2Fb", "a/b"), ("50%25%20%C3%BC", "50% ü")])
async def test_any_id_can_be_used_in_a_path(client, path, peer):
    assert (await client.set(path))[1]["override"]["peer"] == peer


@pytest.mark.parametrize(
    ("fields", "error"),
    [
        (
            {"state": "broken"},
            "state: expected one of unknown, online, suspect, stalled, asymmetric, recovering, offline, "
            "ignore,",
        ),
        ({"state": ""}, "state: expected one of"),
        ({"state": 1}, "expected an object with state, reason, author and for_seconds: "),
        ({"for_secs": 60}, "expected an object"),
        ({"for_seconds": 0}, "expected an object"),
        ({"for_seconds": -1}, "expected an object"),
        ({"for_seconds": MAX_SECONDS + 1}, "expected an object"),
        ({"for_seconds": "1h"}, "expected an object"),
        ({"reason": ""}, "reason: expected 1 to 500 characters"),
        ({"reason": "  "}, "reason: expected 1 to 500 characters"),
        ({"reason": "x" * 501}, "reason: expected 1 to 500 characters"),
        ({"reason": "a\nb"}, "reason: expected 1 to 500 characters"),
        ({"author": "\x1b[31m"}, "author: expected 1 to 500 characters"),
        ({"author": None}, "expected an object"),
    ],
)
async def test_an_invalid_override_is_an_error_with_the_expected_value(sidecar, client, fields, error):
    status, answer = await client.set(**fields)
    assert status == 400
    assert answer["error"].startswith(error)
    assert not sidecar.overrides.active()


async def trickle():
    yield b"{"
    await asyncio.Event().wait()


@pytest.mark.parametrize(
    ("body", "headers", "status", "error"),
    [
        *((body, JSON, 400, "expected an object") for body in (b"", b"[]", b"{", b"\xff", b"[" * 50_000)),
        (b"x" * 100_000, JSON, 413, ""),
        (b"{}", {"Content-Type": "text/plain"}, 415, "expected the content type application/json"),
        (
            b"xyz",
            JSON | {"Content-Encoding": "deflate"},
            400,
            "the body is incomplete or not encoded as declared",
        ),
    ],
    ids=lambda each: str(each)[:20],
)
async def test_an_invalid_body_is_rejected(client, body, headers, status, error):
    found, answer = await client.ask("PUT", OVERRIDE, data=body, headers=headers)
    assert (found, answer["error"][: len(error)]) == (status, error)


async def test_a_body_that_is_too_slow_is_rejected(client, monkeypatch):
    monkeypatch.setattr(api, "_BODY_SECONDS", 0.01)
    assert (await client.ask("PUT", OVERRIDE, data=trickle(), headers=JSON))[0] == 408


async def test_an_unknown_member_is_an_error(sidecar, client):
    sidecar.view = cluster(member("n1"), member("n2"))
    error = "expected a member of the cluster (n1 at 10.0.0.1:7000, n2 at 10.0.0.1:7000), got 'n9'"
    assert await client.set("n9") == (404, {"error": error})
    assert await client.clear("n9") == (404, {"error": error})
    assert await client.get("safe-to-restart/n9") == (404, {"error": error})
    sidecar.view = replace(sidecar.view, members=())
    assert "(none is known)" in (await client.set())[1]["error"]


async def test_a_name_that_fits_several_members_is_an_error_with_the_candidates(sidecar, client):
    several = tuple(member(f"n{number}") for number in range(1, 13))
    sidecar.view = cluster(*several[:2])
    error = "'10.0.0.1' fits several members: n1 at 10.0.0.1:7000, n2 at 10.0.0.1:7000"
    for answer in (
        await client.set("10.0.0.1"),
        await client.clear("10.0.0.1"),
        await client.get("safe-to-restart/10.0.0.1"),
        await client.get("events?peer=10.0.0.1"),
    ):
        assert answer == (400, {"error": error})
    sidecar.view = cluster(*several)
    assert (await client.set("10.0.0.1"))[1]["error"].endswith("n10 at 10.0.0.1:7000, ...")


async def test_a_member_can_be_named_by_its_host(sidecar, client):
    other = replace(member("1a-2b"), address="vault-1.vault-internal:8201")
    sidecar.view = cluster(member("n1"), other)
    sidecar.event_log.add(Entry(0, WALL, EntryKind.JOINED, "1a-2b"))
    assert (await client.get("safe-to-restart/vault-1"))[1]["id"] == "1a-2b"
    assert (await client.set("vault-1"))[1]["override"]["peer"] == "1a-2b"
    assert (await client.clear("VAULT-1"))[1]["peer"] == "1a-2b"
    events = (await client.get("events?peer=vault-1"))[1]["entries"]
    assert [each["peer"] for each in events] == ["1a-2b"]


@pytest.mark.parametrize(
    ("safe", "query", "expected"),
    [(False, "", 200), (False, "?fail=0", 200), (False, "?fail=1", 409), (True, "?fail=1", 200)],
)
async def test_a_refused_restart_is_an_http_error_only_on_request(sidecar, safe, query, expected):
    advice = replace(sidecar.restart_advice("n1"), safe=safe)
    sidecar.restart_advice = lambda _: advice
    async with sidecar.client() as client:
        response = await client.get(f"/api/v1/safe-to-restart{query}")
        assert (response.status, (await response.json())["safe"]) == (expected, safe)


async def test_a_misspelled_value_of_fail_is_no_yes(client):
    assert (await client.get("safe-to-restart?fail=yes"))[0] == 400


async def test_without_a_name_the_restart_of_the_own_node_is_checked(sidecar, client):
    status, advice = await client.get("safe-to-restart/")
    assert (status, advice["id"]) == (200, "n1")
    sidecar.view = replace(sidecar.view, members=())
    error = "expected a member of the cluster next to this sidecar, found none."
    assert await client.get("safe-to-restart/") == (404, {"error": error})


@pytest.mark.parametrize(
    ("query", "error"),
    [("", "author: expected 1 to 500 characters"), ("author=a&reason=%0A%0A", "reason: expected 1 to 500")],
)
async def test_clearing_needs_a_valid_author_and_reason(sidecar, client, query, error):
    await client.set()
    status, answer = await client.clear(query=query)
    assert (status, answer["error"].startswith(error)) == (400, True)
    assert sidecar.overrides.active()


@pytest.mark.parametrize("method", ["POST", "GET"])
async def test_other_methods_are_rejected(client, method):
    response = await client.session.request(method, OVERRIDE)
    assert (response.status, response.headers["Allow"]) == (405, "DELETE,PUT")


# access


async def changes(sidecar, authorization):
    """Return the responses to three changes with this header."""
    headers = {"Host": "n1.example", "X-Forwarded-For": "10.0.0.1"}
    headers |= {} if authorization is None else {"Authorization": authorization}
    async with sidecar.client(headers=headers) as session:
        client = Client(session)
        assert (await client.get("overrides"))[0] == 200
        return [await client.set(), await client.clear(), await client.ask("POST", "/-/reload")]


@pytest.mark.parametrize(
    "authorization",
    [None, "", "Bearer", "Bearer wrong", "Bearer hus", "Basic hush", "hush", "Bearer h\u00fcsh"],
)
async def test_changes_without_the_token_are_rejected(sidecar, authorization):
    sidecar.access.take(Secret("hush"), None)
    assert (
        await changes(sidecar, authorization)
        == [(401, {"error": "expected this sidecar's bearer token"})] * 3
    )
    assert (sidecar.overrides.entries(), sidecar.reload.call_count) == ((), 0)


@pytest.mark.parametrize("authorization", [f"Bearer {TOKEN}", f"bearer  {TOKEN}"])
async def test_changes_with_the_token_are_accepted(sidecar, authorization):
    sidecar.reload.side_effect = ConfigError(["no"])
    assert [status for status, _ in await changes(sidecar, authorization)] == [200, 200, 422]


@pytest.mark.parametrize("authorization", [None, "Bearer", f"Bearer {TOKEN}"])
async def test_without_a_configured_token_changes_over_tcp_are_rejected(sidecar, authorization):
    sidecar.access.take(None, None)
    for status, answer in await changes(sidecar, authorization):
        assert status == 403
        assert answer["error"].startswith("changes over TCP need a token: set web.token_file")
    assert (sidecar.overrides.entries(), sidecar.reload.call_count) == ((), 0)


# documentation

API = "".join(path.read_text() for path in (Path(__file__).parents[2] / "docs").rglob("api*.md"))


def words(text):
    return set(re.findall(r"[a-z][a-z_]+", text))


def test_every_path_is_documented_and_every_documented_path_is_served():
    served = {
        (method, path)
        for method, path in FakeSidecar().routes()
        if method != "HEAD" and path not in {"/", "/metrics"} and not path.startswith("/page/")
    }
    assert served == set(re.findall(r"`(GET|POST|PUT|DELETE) (/[^`?]+)", API))


def test_the_documented_report_is_valid_and_complete():
    page = (Path(__file__).parents[2] / "docs/development/protocols.md").read_text()
    _, example = re.findall(r"```json\n(\{.*?)```", page, re.DOTALL)
    token = Secret("an-example-is-no-token")
    message = decode(example.encode(), WALL, token)
    assert message.overrides
    written = encode(message.report, message.overrides, token)
    assert msgspec.json.decode(written).keys() == msgspec.json.decode(example).keys()
    assert decode(written, WALL, token) == message


@pytest.mark.parametrize(
    "struct",
    [
        ClusterView,
        *(
            api_types.NodeView,
            api_types.QuorumView,
            api_types.MemberView,
            api_types.OverrideView,
            api_types.SilenceView,
        ),
        *(api_types.ReporterView, api_types.LinkView),
        *(Check, Checkup),
        *(Event, Events, ActiveOverride, ActiveOverrides, OverrideSet, OverrideCleared),
    ],
)
def test_every_field_of_an_answer_is_documented(struct):
    assert set(struct.__struct_encode_fields__) <= words(API)


def test_every_word_that_an_answer_can_have_is_documented():
    assert {str(kind) for kind in EntryKind} | set(FORCED) <= words(API)
    assert {str(role) for role in Role} <= words(API)


async def test_the_periods_of_the_writes_are_listed(sidecar, client):
    assert await client.get("writes") == (200, {"periods": [], "measured": []})
    sidecar.writes = [WritePeriod(1.0, 5.0, work=True), WritePeriod(7.0, 9.0, work=False)]
    periods = [{"start": 1.0, "end": 5.0, "work": True}, {"start": 7.0, "end": 9.0, "work": False}]
    sidecar.measured_writes = sidecar.writes[1:]
    assert await client.get("writes") == (200, {"periods": periods, "measured": periods[1:]})


async def test_the_override_of_a_voter_that_has_left_is_cleared_by_its_id(sidecar, client):
    sidecar.overrides.restore([Override(WALL, "n1", "ignore", WALL + 60, "ann", "disk swap", "n9")])
    assert (await client.clear("n9"))[0] == 200


@pytest.mark.parametrize(("holder", "named"), [("a/b", "a/b at 10.0.0.1:7000"), ("n9", "a former member")])
async def test_an_override_of_another_sidecar_is_listed_but_cannot_be_cleared(sidecar, client, holder, named):
    sidecar.mutes = [Override(WALL, holder, "ignore", WALL + 60, "ann", "disk swap", "n2")]
    _, listed = await client.get("overrides")
    assert listed["overrides"] == []
    (mute,) = listed["elsewhere"]
    assert (mute["peer"], mute["node"], mute["expires_in_seconds"]) == ("n2", holder, 60)
    status, answer = await client.clear("n2")
    assert status == 404
    assert answer["error"].startswith(f"only the sidecar of {named} has this maintenance or override: end it")
    assert await client.clear("n1") == (404, {"error": "'n1' has no maintenance or override"})
