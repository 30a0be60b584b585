"""The diagnostics of a sidecar."""

import msgspec
import pytest

from raft_exporter.cluster.evidence import (
    Configuration,
    MainLoopWorked,
    NodeIdentity,
    NodeStatus,
    Outcome,
    ProbeKind,
    ProbeResult,
    Report,
    ReportedMember,
    Role,
    Server,
    ServerOpinion,
    Sign,
)
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.checks import needs
from raft_exporter.health.checks.causes import BY_SIGN
from raft_exporter.health.checks.leader import LEADER_STALLED, NO_LEADER
from raft_exporter.health.checks.members import PEER_STALLED, TERM_TOO_HIGH
from raft_exporter.health.checks.node import SOURCE_DOWN
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.problems.problem import Problem
from raft_exporter.sources.node_api.adapter import OptionalHint
from raft_exporter.sources.node_api.vault import VaultAdapter
from raft_exporter.views.api_responses import Check, TroubledServer
from raft_exporter.views.diagnostics import checkup
from tests.cluster.story import N2, N3, Story, examples, unreachable
from tests.health.message_bus import OnABus
from tests.health.sidecars import Sidecars
from tests.views.states import around, table

NOW = 10.0


def checks(of, **facts):
    return {check.name: check for check in checkup(of, around(**facts), NOW).checks}


def probed(of, peer, outcome, kind=ProbeKind.RAFT):
    trip = 0.001 if outcome is Outcome.OK else None
    of.take(ProbeResult(peer, kind, outcome, round_trip=trip), NOW - 0.5)


def failed(found):
    return [name for name, check in found.items() if check.ok is False]


def test_without_sources_only_the_search_for_a_server_fails():
    found = checks(table())
    assert failed(found) == ["API"]
    assert all(found[name].hint for name in ("observer", "API", "telemetry"))
    assert not found["node"].hint + found["members"].hint


def test_a_server_that_was_found_but_is_not_usable_has_one_line():
    found = checkup(table(), around(hints={"API": "set ca_file"}), NOW).checks
    assert [(each.ok, each.hint) for each in found if each.name == "API"] == [(False, "set ca_file")]


def test_a_server_that_is_not_usable_is_no_fault_if_the_members_are_known():
    found = checks(table("n1"), hints={"API": "set ca_file"})
    assert (found["API"].ok, found["API"].hint) == (None, "set ca_file")


@pytest.mark.parametrize(
    ("check", "member", "blames_server"),
    [(NO_LEADER, "n1", True), (NO_LEADER, "n2", False), (SOURCE_DOWN, "n1", False)],
)
def test_a_certificate_that_the_servers_reject_is_not_blamed_on_the_ca_file(check, member, blames_server):
    problem = Problem(check=check, cause=BY_SIGN[Sign.OTHER_CA], members=[member])
    found = checks(table("n1", "n2"), sources=("node",), node_error="set ca_file", problems=[problem])
    assert ("the other servers accept" in found["API"].hint) is blames_server
    assert ("ca_file" in found["API"].hint) is not blames_server


def test_a_missing_token_is_the_only_advice():
    made = table()
    made.inputs.up["node"] = True
    missing = {needs.LEADER: [LEADER_STALLED], needs.MAIN_LOOPS: [LEADER_STALLED]}
    found = checks(made, sources=("node",), hints={"/x": "needs a token"}, missing_sources=missing)
    assert failed(found) == ["/x"]
    assert "can't see" not in found
    assert found["health checks"].text.count("leader_stalled") == 1


def test_the_ids_to_choose_from_are_in_the_line_of_the_node():
    made = table()
    made.inputs.up["node"] = True
    found = checks(made, sources=("node",), hints={"id": "several members run on this host (a, b)"})
    assert "a, b" in found["node"].hint
    assert "id" not in found


@pytest.mark.parametrize(("kind", "words"), [("vault", "empty data directory"), ("consul", "join again;")])
def test_a_removed_server_gets_the_advice_for_its_system_and_none_about_its_id(kind, words):
    made = Story(N2, N3).table
    made.inputs.up["node"] = True
    found = checks(made, kind=kind, sources=("node",), hints={"id": "set node.id"})
    assert (words in found["node"].hint, "id" in found) == (True, False)


def test_a_server_in_another_region_is_not_told_to_join():
    made = table()
    made.take(ServerOpinion(regions=("eu", "global")), NOW)
    node = checks(made, kind="nomad")["node"]
    assert (node.ok, node.text) == (False, "It is in the region eu, and the cluster is in global.")
    assert "a join does not help" in node.hint


def test_a_server_that_is_down_has_no_failures_of_its_endpoints_and_telemetry():
    made = table()
    made.inputs.up |= {"node": False, "telemetry": False}
    found = checks(made, sources=("node", "telemetry"), node_error="sealed", hints={"/x": "needs a token"})
    assert failed(found) == ["API"]


def test_the_members_without_a_known_main_loop_are_named_and_a_known_leader_is_not():
    made = table("n1", "n2")
    for at in (NOW - 3, NOW - 2, NOW - 1):
        made.take(NodeStatus(Role.LEADER, leader_id="n1"), at)
        made.take(ProbeResult("n1", ProbeKind.RAFT, Outcome.OK, round_trip=0.001), at)
        made.take(ProbeResult("n2", ProbeKind.TLS, Outcome.OK, round_trip=0.001), at)
        made.detect(at)
    text = checks(made, missing_sources={needs.MAIN_LOOPS: [LEADER_STALLED, PEER_STALLED]})["can't see"].text
    assert [word in text for word in ("n1", "n2", "leader_stalled", "peer_stalled")] == [False, True] * 2


def test_one_connected_source_is_enough():
    made = table("n1", "n2")
    made.inputs.up["node"] = True
    found = checks(made, kind="vault", sources=("node",))
    assert (found["node"].ok, found["node"].text) == (True, "n1 at a:1, vault")
    assert (found["API"].ok, found["API"].text) == (True, "connected")
    assert (found["observer"].ok, found["observer"].hint) == (None, "")


def test_a_configured_source_without_data_fails_with_its_errors():
    made = table("n1")
    made.inputs.up["node"] = False
    made.inputs.rejected["node", "refused"] = 3
    made.inputs.rejected["report", "status"] = 9
    found = checks(made, sources=("node",))
    assert (found["API"].ok, found["API"].hint) == (False, "errors so far: refused 3")


def test_an_unavailable_endpoint_has_a_hint():
    found = checks(table("n1"), hints={"/v1/agent/self": "needs agent:read"})
    assert found["/v1/agent/self"] == Check("/v1/agent/self", False, "not available", "needs agent:read")


@pytest.mark.parametrize(
    ("outcome", "ok", "text"),
    [
        (Outcome.OK, True, "last answer 0.50s ago"),
        (Outcome.REFUSED, False, "refuses connections"),
        (Outcome.TIMEOUT, False, "no answer"),
        (Outcome.BAD_ANSWER, False, "answers with another protocol"),
    ],
)
@pytest.mark.parametrize("kind", [ProbeKind.RAFT, ProbeKind.TLS])
def test_raft_port_checks(kind, outcome, ok, text):
    made = table("n1", "n2")
    probed(made, "n2", outcome, kind)
    found = checks(made)
    assert (found["Raft port of n2"].ok, found["Raft port of n2"].text) == (ok, text)
    assert found["Raft port of n1"].text == "no answer"
    if outcome is Outcome.BAD_ANSWER:
        assert "probe.tls" in found["Raft port of n2"].hint
        assert "sealed" in checks(made, kind="vault")["Raft port of n2"].hint
    assert checks(made, probes=False)["Raft port of n2"].ok is None


def test_a_host_that_answers_while_raft_does_not_is_named():
    made = table("n1", "n2")
    made.take(ProbeResult("n2", ProbeKind.RAFT, Outcome.TIMEOUT, host_age=0.0, waiting=0.5), NOW)
    assert checks(made)["Raft port of n2"].text == "its host answers, but Raft does not"


def test_the_latest_answer_of_a_raft_port_counts():
    made = table("n1", "n2")
    probed(made, "n2", Outcome.BAD_ANSWER, ProbeKind.RAFT)
    probed(made, "n2", Outcome.REFUSED, ProbeKind.RAFT)
    assert checks(made)["Raft port of n2"].text == "refuses connections"
    probed(made, "n2", Outcome.TIMEOUT, ProbeKind.RAFT)
    assert checks(made)["Raft port of n2"].text == "no answer"


@pytest.mark.parametrize("outcome", [Outcome.OK, Outcome.BAD_ANSWER], ids=["answered", "for members only"])
def test_a_port_that_has_just_closed_is_not_ok(outcome):
    made = table("n1", "n2")
    made.take(NodeStatus(role=Role.FOLLOWER), NOW - 0.6)
    probed(made, "n1", outcome, ProbeKind.RAFT)
    assert checks(made)["Raft port of n1"].ok
    probed(made, "n1", Outcome.REFUSED, ProbeKind.RAFT)
    port = checks(made)["Raft port of n1"]
    assert (port.ok, port.text) == (False, "refuses connections")


def test_a_member_that_answers_with_another_id_is_named():
    made = table("n1", "node2")
    made.take(ProbeResult("node2", ProbeKind.RAFT, Outcome.BAD_ANSWER, host_age=0.0, other_id="n2"), 2.0)
    port = checks(made)["Raft port of node2"]
    assert port.text == "answers as n2"
    assert port.hint == "correct the id of the member in the configuration of this sidecar"


def test_sidecar_checks():
    made = table("n1", "n2", "n3", "n4", "n5")
    probed(made, "n2", Outcome.OK, ProbeKind.SIDECAR)
    known, silent = {"n2": True, "n3": True, "n5": False}, {"n3": "its proof is wrong"}
    assert "check that it runs" in checks(made, sidecars=known)["sidecar of n3"].hint
    found = checks(made, sidecars=known, silent_sidecars=silent)
    assert found["sidecar of n3"].hint == "its proof is wrong"
    assert [found[f"sidecar of {peer}"].ok for peer in ("n2", "n3", "n4")] == [True, False, None]
    assert not {"sidecar of n1", "sidecar of n5"} & found.keys()


@pytest.mark.parametrize(
    ("ahead", "text"), [(30.0, "30s ahead of this host"), (-90.0, "1m30s behind this host")]
)
def test_a_clock_that_differs_fails(ahead, text):
    found = checks(table("n1", "n2"), clocks={"n2": ahead})
    assert (found["clock of n2"].ok, found["clock of n2"].text) == (False, text)
    assert "clock of n2" not in checks(table("n1", "n2"), clocks={"n2": 1.0})


def test_store_and_event_loop_checks():
    assert checks(table())["store"].ok is None
    assert checks(table(), store="/a.db")["store"] == Check("store", True, "/a.db")
    assert checks(table(), store="/a.db", store_errors=2)["store"].ok is False
    assert checks(table())["event loop"].ok is True
    assert checks(table(), lag=0.7)["event loop"].ok is False


def test_different_raft_configurations_fail():
    made = table("n1", "n2")
    probed(made, "n2", Outcome.OK, ProbeKind.SIDECAR)

    def check(*peers):
        configuration = Configuration(tuple(Server(peer, f"{peer}:1") for peer in peers)) if peers else None
        made.take(Report("n2", (), configuration=configuration), NOW - 0.1)
        return checks(made).get("members for n2")

    assert check("n1", "n2") is None
    different = check("n1", "n2", "n9")
    assert (different.ok, different.text) == (
        False,
        "only one of its Raft configuration and ours contains n9",
    )
    assert check() is None, "a report without a Raft configuration"


@pytest.mark.parametrize("need", [needs.MAIN_LOOPS, needs.LOGS, needs.REQUESTS], ids=lambda need: need.name)
@pytest.mark.parametrize(
    ("up", "token"),
    [({"observer": True}, False), ({"observer": True, "node": True}, True), ({"observer": None}, False)],
)
def test_a_service_without_an_api_is_not_asked_for_a_token(need, up, token):
    made = table("n1")
    made.inputs.up = up
    assert ("token" in checks(made, missing_sources={need: []})["can't see"].hint) is token


def test_a_port_for_members_only_is_no_fault_if_the_sidecar_there_reports():
    known = table("n1", "n2")
    known.take(Report("n2", (ReportedMember("n2", 0.1, heartbeat=0.1),)), NOW - 1)
    known.detect(NOW - 1)
    probed(known, "n2", Outcome.BAD_ANSWER)
    assert checks(known)["Raft port of n2"].ok


def test_an_endpoint_that_no_check_needs_is_no_fault():
    check = checks(table(), hints={"/x": OptionalHint("add it")})["/x"]
    assert msgspec.json.decode(msgspec.json.encode(check), type=Check) == Check(
        "/x", None, "not available", "add it"
    )


def test_no_setting_is_advised_for_what_the_system_does_not_report():
    found = checks(table(), advice=VaultAdapter().advice(), missing_sources={needs.TERMS: [TERM_TOO_HIGH]})
    assert "can't see" not in found
    assert (found["not supported"].hint, "term_too_high" in found["not supported"].text) == ("", True)


@pytest.mark.parametrize(
    ("kind", "words"),
    [
        ("consul", "statsd_address"),
        ("dkron", "--statsd-addr"),
        ("weaviate", "PROMETHEUS_MONITORING_ENABLED"),
        ("json", "if the program exports go-metrics"),
        ("rqlite", ""),
        ("dapr", ""),
    ],
)
def test_each_program_gets_only_its_own_advice_about_telemetry(kind, words):
    found = checks(table(), kind=kind, sources=("node",))
    assert words in found["telemetry"].hint
    assert (bool(found["telemetry"].hint), found["observer"].hint) == (bool(words), "")


def test_a_sidecar_with_flags_alone_is_told_how_to_see_the_leader():
    assert "--system NAME for Weaviate" in checks(table("n1"))["API"].hint


def test_each_field_of_a_description_shows_its_value():
    assert checks(table(), readings={"role": "State: Leader"})["field role"].text == "State: Leader"


def test_telemetry_is_no_answer_of_the_raft_port():
    known = table("n1")
    known.take(MainLoopWorked(0.0), NOW)
    probed(known, "n1", Outcome.BAD_ANSWER)
    assert checks(known)["Raft port of n1"].text == "answers with another protocol"


def test_an_observer_that_has_ended_is_not_advised_again():
    known = table("n1")
    known.take(NodeStatus(Role.LEADER), 1.0)
    assert checks(known)["observer"].text == "was connected, but is gone"


@pytest.mark.parametrize(("connected", "ok"), [(True, False), (None, None)])
def test_an_observer_that_can_not_connect_gets_the_remedy(connected, ok):
    known = table("n1")
    known.inputs.up["observer"] = connected
    check = checks(known, observer_trouble="use --observer")["observer"]
    assert (check.ok, check.hint) == (ok, "use --observer")


def test_a_port_that_has_never_answered_is_not_called_hung():
    known = table("n1", "n2")
    known.take(ProbeResult("n2", ProbeKind.RAFT, Outcome.TIMEOUT, host_age=0.0, guessed=True), NOW - 0.5)
    check = checks(known)["Raft port of n2"]
    assert "has never answered" in check.text
    assert "--probe-port plain" in check.hint


@pytest.mark.parametrize(("ahead", "fails"), [(5.0, False), (-9.9, False), (10.0, True), (-10.0, True)])
def test_a_clock_has_the_same_limit_as_in_the_health_check(ahead, fails):
    assert ("clock of n2" in checks(table("n1", "n2"), clocks={"n2": ahead})) is fails


def test_only_a_sidecar_outside_a_pod_recommends_a_store():
    assert "--store" in checks(table())["store"].hint
    assert checks(table(), is_in_pod=True)["store"].hint == ""


@examples(
    "fault, troubled",
    {
        "healthy": ({}, set()),
        "a follower is dead": ({"dead": {"n3"}}, {"n1", "n2", "n3"}),
        "no leader": ({"leader": ""}, {"n1", "n2", "n3"}),
        "a follower can't forward": (
            {"evidence": {"n1": [], "n2": [ServerOpinion(cannot_forward=True)], "n3": []}},
            {"n1", "n2"},
        ),
    },
)
def test_the_log_is_offered_where_it_can_explain_a_problem(fault, troubled):
    sidecars, server = Sidecars(), TroubledServer("host")
    vars(sidecars).update(fault)
    sidecars.run(40)

    def offers(story):
        facts = around(server=server, problems=[*story.active])
        return checkup(story.table, facts, sidecars.now).troubled is server

    assert {node for node, story in sidecars.stories.items() if offers(story)} == troubled


def test_an_address_without_a_port_fails_only_for_a_member_that_is_down():
    cluster = OnABus().kill("n3").run(8)
    found = {each.name: each for each in checkup(cluster["n2"].table, around(), cluster.now).checks}
    ports = [found[f"Raft port of n{number}"] for number in (1, 2, 3)]
    assert [each.ok for each in ports] == [None, None, False]
    assert all("has no port" in each.text for each in ports)


def test_an_address_without_a_port_needs_the_url_of_its_sidecar():
    of = table()
    of.take(NodeIdentity("n1", "bus.n1"), 0.0)
    of.take(Configuration((Server("n1", "bus.n1"), Server("n2", "bus.n2"))), 0.0)
    assert "--sidecars n2=http://HOST:19641" in checks(of)["sidecar of n2"].hint


def test_a_silent_port_on_this_host_suggests_a_new_address():
    found = checks(table("n1", "n2"))
    assert "this host still has the address n1" in found["Raft port of n1"].hint
    assert "its host is up" in found["Raft port of n2"].hint


@pytest.mark.parametrize("sign", Sign)
def test_a_probe_that_fails_with_any_sign_has_a_line_with_a_hint(sign):
    state = table("n1", "n2")
    state.take(ProbeResult("n2", ProbeKind.RAFT, Outcome.BAD_ANSWER, sign=sign), NOW - 0.5)
    assert state.members["n2"].probe_sign is sign
    port = checks(state)["Raft port of n2"]
    assert (port.ok, bool(port.hint)) == (False, True)


def test_the_telemetry_of_another_system_fails():
    state = table("n1")
    state.inputs.up["telemetry"] = True
    found = checks(state, kind="consul", foreign_telemetry=["nomad"])["telemetry"]
    assert (found.ok, "nomad" in found.text, "own port" in found.hint) == (False, True, True)


def test_each_system_is_advised_its_own_telemetry_port():
    hints = {checks(table("n1"), kind=kind)["telemetry"].hint for kind in ("vault", "consul", "nomad")}
    assert ["statsd_address" in hint for hint in hints] == [True] * 3


def test_settings_that_differ_between_sidecars_are_named_without_failing():
    sidecars = Sidecars()
    sidecars["n2"].sidecar, sidecars["n2"].table.roster.configured = SidecarStatus(restart_time=1200.0), 5
    found = checks(sidecars.run(5)["n1"].table).values()
    assert [(each.name, each.ok, each.text) for each in found if "set the same" in each.hint] == [
        ("restart time of n2", None, "20m, but 0s here"),
        ("expected voters of n2", None, "5, but not set here"),
    ]


@pytest.mark.parametrize(
    ("addresses", "is_noted"),
    [
        (["127.0.0.1:8201"], True),
        (["localhost:8201"], True),
        (["[::1]:8201"], True),
        (["10.0.0.1:8201"], False),
        (["127.0.0.1:8201", "127.0.0.1:8202"], False),
    ],
)
def test_a_lone_voter_at_a_loopback_address_gets_a_note_that_does_not_fail(addresses, is_noted):
    state = table()
    state.take(Configuration(tuple(Server(f"n{n}", each) for n, each in enumerate(addresses))), 0.0)
    notes = [each for each in checks(state).values() if each.name == "Raft address"]
    assert [(each.ok, addresses[0] in each.text) for each in notes] == [(None, True)] * is_noted


@pytest.mark.parametrize("is_down", [True, False])
def test_a_removed_server_whose_api_is_down_is_first_started(is_down):
    state = table("n2", "n3")
    node = checks(state, sources=("node",) * is_down, node_error="Connection refused" * is_down)["node"]
    assert (node.ok, node.hint.startswith("start it if it is stopped")) == (False, is_down)


def test_a_server_that_has_marked_itself_as_removed_is_not_told_to_start():
    found = checks(table("n2", "n3"), sources=("node",), node_error="removed", node_failure="removed")
    assert found["node"].hint.startswith("it has marked itself as removed")


@pytest.mark.parametrize(
    ("links", "hint"),
    [
        (["n1 n2", "n1 n3"], "check this host's firewall and routes for outgoing connections"),
        (["n1 n2", "n3 n2"], "check the firewall on n2 for incoming connections"),
        (["n1 n2"], "check the firewalls and routes from this host to n2"),
    ],
)
def test_a_server_whose_port_is_only_blocked_is_not_called_hung(links, hint):
    sidecars = Sidecars()
    sidecars.blocked = {tuple(link.split()): unreachable for link in links}
    story = sidecars.run(10)["n1"]
    found = checkup(story.table, around(links=story.verdict().moment.links), story.now).checks
    text = "10.0.0.2:7000 is open, but this host can't connect to it"
    assert Check("Raft port of n2", False, text, hint) in found


def test_metrics_without_those_of_raft_name_the_build_and_not_statsd():
    missing = {needs.MAIN_LOOPS: [LEADER_STALLED]}
    advice = needs.with_access(profile_of("consul"), has_telemetry=False) | needs.WITHOUT_RAFT_METRICS
    found = checks(table("n1"), kind="consul", advice=advice, missing_sources=missing)
    assert all(
        "filter" in found[name].hint and "build" in found[name].hint for name in ("telemetry", "can't see")
    )
    assert not any("statsd" in each.hint for each in found.values())


def test_a_server_that_has_lost_its_data_is_sent_to_its_volume():
    facts = {"sources": ("node",), "node_error": "join it"}
    assert checks(table(), **facts)["API"].hint == "join it"
    assert checks(table(), **facts, is_emptied=True)["API"].hint.startswith("check that its data volume")


@pytest.mark.parametrize(
    ("urls", "is_secured", "has_hint"),
    [
        (["http://0.0.0.0:19641"], True, True),
        (["http://127.0.0.1:19641", "http://[::]:19641"], True, True),
        (["http://0.0.0.0:19641"], False, False),
        (["https://0.0.0.0:19641"], True, False),
        (["http://127.0.0.1:19641", "http://[::1]:19641"], True, False),
    ],
)
def test_a_plain_port_beside_a_secured_server_gets_a_hint(urls, is_secured, has_hint):
    assert ("sidecar port" in checks(table(), urls=urls, is_server_secured=is_secured)) is has_hint


@pytest.mark.parametrize("is_in_pod", [False, True])
def test_a_plain_port_fails_no_check_and_its_hint_fits_the_place(is_in_pod):
    found = checks(table(), urls=["http://10.0.0.1:19641"], is_server_secured=True, is_in_pod=is_in_pod)
    check = found["sidecar port"]
    assert check.ok is None
    assert ("setup-pods" in check.hint, "setup --tls" in check.hint) == (is_in_pod, not is_in_pod)
