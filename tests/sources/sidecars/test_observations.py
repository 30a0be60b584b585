"""The log of observations in a report: whose streams count, what is malformed, and its size."""

import json
from urllib.parse import urlsplit

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Configuration, Outcome, Report, ReportedMember, Server
from raft_exporter.cluster.limits import MAX_COUNT, MAX_ENTRIES, MAX_ID
from raft_exporter.cluster.observation import (
    MAX_AGE,
    MAX_CHANGES,
    MAX_STREAMS,
    UNNAMED,
    LocalFault,
    LogChange,
    LogExcerpt,
    StreamExcerpt,
)
from raft_exporter.cluster.observation_log import Author, Log
from raft_exporter.runtime.errors import ReportError
from raft_exporter.sources.sidecars import fetcher as fetcher_module
from raft_exporter.sources.sidecars.report import MAX_BODY, VERSION, WHOLE_LOG, decode, encode
from tests.cluster.observations import LED, N1, N2, N3, busy_log, log_of, seen
from tests.cluster.story import examples, fetched
from tests.health.sidecars import Sidecars
from tests.serving import serving
from tests.sources.sidecars.fetching import WALL, Heard, fetching
from tests.waiting import until

ODD = "a\nb"


def passed(excerpt, *, proved=True):
    """Return what a reader gets of an excerpt that the sidecar of n2 sends."""
    return decode(encode(Report("n2", (), observations=excerpt)), WALL, proved=proved).report.observations


def stream(*changes, **fields):
    return {"node": "n2", "process": 1, "until": 9, "changes": changes} | fields


def seeing(**fields):
    return stream({"at": 5, "seen": fields})


def body_with(*streams):
    document = {"version": VERSION, "node": {"id": "n2"}, "members": [], "observations": {"streams": streams}}
    return json.dumps(document).encode()


def test_without_authentication_only_the_streams_of_the_sender_count():
    processes = N1, N2, Author("n2", 99), N3
    excerpt = LogExcerpt(tuple(StreamExcerpt(*each, 1, changes=(LogChange(0, LED),)) for each in processes))
    assert passed(excerpt) == excerpt
    assert passed(excerpt, proved=False).streams == excerpt.streams[1:3]


MALFORMED = {
    "no stream": 7,
    "no node": stream(node=""),
    "an invalid node": stream(node=ODD),
    "a negative age": stream(age=-0.5),
    "an age of centuries": stream(age=1e10),
    "changes out of order": stream({"at": 5, "seen": {}}, {"at": 4, "seen": {}}),
    "two changes at one time": stream({"at": 5, "seen": {}}, {"at": 5, "seen": None}),
    "a change in the future": stream({"at": 10, "seen": {}}),
    "a change centuries ago": stream({"at": -1e10, "seen": {}}),
    "too many changes": stream(*({"at": -each, "seen": {}} for each in range(MAX_CHANGES, -1, -1))),
    "an invalid member": seeing(members={ODD: {}}),
    "too many members": seeing(members={f"m{each}": {"seat": "non_voter"} for each in range(1001)}),
    "too many voters": seeing(members={f"m{each}": {} for each in range(199)}),
    "an unknown sight": seeing(members={"n1": {"sight": "later"}}),
    "an invalid leader": seeing(leader=ODD),
    "an invalid sidecar": seeing(hears=[ODD]),
    "a sign at an invalid member": seeing(signs=[[ODD, "sealed"]]),
    "a fault of an invalid member": seeing(faults=[{"check": "disk_full", "peer": ODD}]),
    "a negative wait": seeing(faults=[{"check": "disk_full", "wait": -1}]),
    "an invalid member in maintenance": seeing(in_maintenance=[ODD]),
    "a start centuries ago": seeing(began=[["out", "n1", -1e10]]),
    "a long subject": seeing(began=[["out", "x" * 2000, 1]]),
}


@examples("part", MALFORMED)
def test_a_report_with_an_invalid_log_is_malformed(part):
    assert decode(body_with(seeing()), WALL, proved=True)
    with pytest.raises(ReportError) as caught:
        decode(body_with(part), WALL, proved=True)
    assert caught.value.reason == "malformed"


def test_a_report_with_too_many_streams_is_malformed():
    with pytest.raises(ReportError, match="streams"):
        decode(body_with(*[seeing()] * (MAX_STREAMS + 1)), WALL)


MANY = [f"m{number}" for number in range(MAX_ENTRIES + 1)]


@examples(
    ("fields", "sent"),
    {
        "an invalid member": ({"nodes": ("n1", ODD)}, {"members": frozendict(), "nodes": ("n1",)}),
        "an invalid leader": ({"leader": ODD}, {"leader": UNNAMED}),
        "a huge term": ({"term": 2**64 - 1}, {"term": MAX_COUNT}),
        "a sign": ({"signs": frozenset({(ODD, "sealed")})}, {}),
        "a fault": ({"faults": frozenset({LocalFault("disk_full", ODD)})}, {}),
        "overrides": ({"overridden": frozenset({ODD}), "in_maintenance": frozenset({ODD})}, {}),
        "a start": ({"began": (("out", ODD, 0.0), ("out", "n1", -2 * MAX_AGE))}, {}),
        "a wait": (
            {"faults": frozenset({LocalFault("disk_full", wait=-1.0, attempt=2.0**63)})},
            {"faults": frozenset({LocalFault("disk_full", attempt=2.0**63)})},
        ),
    },
)
def test_a_sender_leaves_out_what_a_reader_would_refuse(fields, sent):
    (received,) = passed(log_of(N2, ([0], seen(**fields))).excerpt(N2, 0)).streams
    assert received.changes == (LogChange(0, seen(**sent)),)


def test_a_sender_cuts_each_list_to_its_limit():
    signs = frozenset((peer, "sealed") for peer in MANY)
    faults = frozenset(LocalFault("disk_full", peer) for peer in MANY)
    huge = seen(MANY, signs=signs, faults=faults, began=tuple(("out", peer, 0.0) for peer in MANY))
    cut = passed(log_of(N2, ([0], huge)).excerpt(N2, 0)).streams[0].changes[0].seen
    assert not cut.members
    assert {len(each) for each in (cut.hears, cut.signs, cut.faults, cut.began)} == {MAX_ENTRIES}


_TIMES = st.floats(-1e12, 1e12) | st.floats(-10, 10)


@given(st.lists(st.tuples(_TIMES, st.floats(0, MAX_AGE), st.floats(0, MAX_AGE)), max_size=4), st.booleans())
def test_whatever_times_a_sidecar_has_accepted_it_can_pass_them_on(reports, is_whole):
    log = Log()
    for now, (end, age, ago) in enumerate(reports):
        at = max(end - ago, -1e12)
        received = StreamExcerpt(*N3, end, age, changes=(LogChange(at, LED),))
        log.merge("n3", passed(LogExcerpt((received,))), now)
    assert passed(log.excerpt(None, 5, is_whole=is_whole)) is not None


@pytest.mark.parametrize(("length", "streams"), [(36, 50), (MAX_ID, 37)])
def test_the_whole_log_of_50_members_fits_into_a_report(length, streams):
    nodes = [f"{number:0{length}}" for number in range(50)]
    excerpt = busy_log(nodes, 4).excerpt(Author(nodes[-1], 1), 3, is_whole=True)
    members = tuple(ReportedMember(node, 0.0) for node in nodes)
    configuration = Configuration(tuple(Server(node, "10.0.0.1:7000") for node in nodes), 1)
    body = encode(Report(nodes[-1], members, configuration=configuration, observations=excerpt))
    assert len(body) <= MAX_BODY
    log = Log()
    log.merge(nodes[-1], decode(body, WALL, proved=True).report.observations, 3)
    assert (len(log.heard(3)), log.row(3)[nodes[-1]].seen.term, log.complete) == (streams, 3, {nodes[-1]})


def test_the_signs_checks_causes_and_fields_of_a_later_version_change_nothing():
    def of_later_version(report):
        document = json.loads(encode(report))
        for each in document["observations"].get("streams", ()):
            for observation in (change["seen"] for change in each.get("changes", ())):
                observation["members"]["n3"] = {"cause": "later", "later": 1} | observation["members"]["n3"]
                observation["signs"] = [*observation.get("signs", ()), ["n3", "later"]]
                observation["faults"] = [{"check": "later", "peer": "n3", "cause": "later"}]
                observation["began"] = [["later", "n3", -700]]
                observation |= {"cannot_tell": ["later"], "why_blind": "later", "later": [{}]}
        return decode(json.dumps(document).encode(), WALL).report

    def answers(rewrite):
        sidecars = Sidecars()
        sidecars.rewrite = rewrite
        sidecars.never_heard().run(20)
        healthy = sidecars.answers(), sidecars.statuses()
        sidecars.dead.add("n3")
        return healthy, sidecars.run(30).answers(), sidecars["n1"].summaries()

    assert answers(of_later_version) == answers(lambda report: decode(encode(report), WALL).report)


def test_wrong_system_clocks_change_nothing():
    def answers(*ahead):
        sidecars, found = Sidecars(), []
        for number, node in enumerate(sidecars.stories):
            sidecars.restart(node).configure(node, unix_time=WALL + ahead[number])
        sidecars.run(20).dead.add("n3")
        for node, jump in zip(sidecars.stories, reversed(ahead), strict=True):
            found.append(sidecars.configure(node, unix_time=WALL + jump).run(10).answers())
        return found, [{each.key: each.since for each in verdict.problems} for verdict in sidecars.verdicts()]

    assert answers(86400, 0, -3e8) == answers(0, 0, 0)


class Asked:
    """A sidecar that answers each request for a report, and records whether it was for the whole log."""

    def __init__(self, body=None):
        self.whole, self._body = [], body

    async def __call__(self, reader, writer):
        target = (await reader.readuntil(b"\r\n\r\n")).split()[1].decode()
        self.whole.append(urlsplit(target).query == f"{WHOLE_LOG}=true")
        excerpt = log_of(N2, ([0], LED)).excerpt(N2, 0, is_whole=self.whole[-1])
        body = self._body or encode(Report("n2", (), observations=excerpt))
        head = b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\n"
        writer.write(head + b"Content-Length: %d\r\n\r\n" % len(body) + body)
        await writer.drain()


async def fetch_five(sidecar, has_log):
    heard = Heard()
    async with serving(sidecar) as port, fetching(f"http://127.0.0.1:{port}", heard) as fetcher:
        fetcher.has_log = lambda: has_log(heard)
        await until(lambda: len(heard.probes) >= 5)
    heard.hint = fetcher.hint
    return heard


async def test_a_fetcher_asks_for_the_whole_log_until_it_has_it(monkeypatch):
    monkeypatch.setattr(fetcher_module, "_WHOLE_LOG_EVERY", 0)
    await fetch_five(sidecar := Asked(), lambda heard: len(heard.reports) != 2)
    assert sidecar.whole[:5] == [False, False, True, False, False]


async def test_a_gap_that_stays_does_not_make_each_request_one_for_the_whole_log(monkeypatch):
    monkeypatch.setattr(fetcher_module, "_WHOLE_LOG_EVERY", 600)
    await fetch_five(sidecar := Asked(), lambda _: False)
    assert sidecar.whole.count(True) == 1


async def test_each_malformed_log_is_one_rejection_and_no_report():
    heard = await fetch_five(Asked(body_with(*[seeing(leader=ODD)] * 3)), lambda _: True)
    assert (heard.rejected, heard.reports) == ({"malformed": len(heard.probes)}, [])


async def test_the_hint_for_the_report_of_another_version_is_to_upgrade():
    report = Report("n2", ())
    heard = await fetch_five(Asked(encode(report).replace(b'"version":2', b'"version":1')), lambda _: True)
    assert (heard.rejected.keys(), heard.reports) == ({"version"}, [])
    assert all(each.other_version for each in heard.probes)
    assert heard.hint.endswith("upgrade all sidecars of the cluster")


def test_a_restart_waits_for_a_sidecar_of_another_version_even_without_a_database():
    sidecars = Sidecars().never_heard(stopped={"n3"}).run(120)
    assert sidecars.advice("n1", "n2").safe
    sidecars.evidence["n1"] = [replace(fetched("n3", Outcome.BAD_ANSWER), other_version=True)]
    assert not sidecars.run(1).advice("n1", "n2").safe
