"""The sidecar's own certificates and token, and a stopped sidecar. The text names what to repair."""

import pytest

from raft_exporter.cluster.evidence import Outcome, Sign, StatusLost
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.inputs.certificates import Certificate, CertificateFile
from raft_exporter.health.inputs.sidecar_status import LoginFailure, SidecarStatus
from raft_exporter.views.problems import problem_texts
from tests.cluster.story import Story, examples, fetched, leading, names_all, probe
from tests.health.sidecars import Sidecars

DAY = 86_400.0
ALL = probe("n1"), probe("n2"), probe("n3")


def client_certificate(days_left, **more):
    certificate = Certificate((days_left - 365) * DAY, days_left * DAY)
    return SidecarStatus(
        certificate_files=(CertificateFile("node.api.tls.cert_file", "/etc/client.pem", certificate),), **more
    )


def active(story, check, peer):
    return next(each for each in story.active if each.key == (check, peer))


def texts(story):
    return {problem.check.name: (problem.title, problem.text) for problem in story.active}


@examples("days, warns", {"in 15 days": (15, False), "in 13 days": (13, True)})
def test_a_certificate_of_the_sidecar_warns_with_its_file(days, warns):
    story = Story()
    story.sidecar = client_certificate(days)
    story.run(62.0, leading(), *ALL, every=1.0)
    assert story.names() == ({"sidecar_certificate n1"} if warns else set())
    assert all(names_all(text, "/etc/client.pem", "13 days") for text in story.summaries())


@examples(
    "sidecar, title, text, ticket",
    {
        "certificate": (
            client_certificate(-1, node_error="TLS: alert", node_failure="tls"),
            "certificate",
            "/etc/client.pem",
            "source_down",
        ),
        "token": (
            SidecarStatus(refused_token="It is invalid.", token_file="/t"),
            "token",
            "invalid",
            "token_refused",
        ),
    },
)
def test_the_page_of_a_blind_sidecar_names_what_blinds_it(sidecar, title, text, ticket):
    story = Story()
    story.run(5.0, leading(), *ALL)
    story.sidecar, story.table.inputs.up["node"] = sidecar, False
    story.run(70.0, StatusLost(), *ALL, every=1.0)
    for check in ("writes_unknown", ticket):
        assert title in texts(story)[check][0]
        assert text in texts(story)[check][1]


@pytest.mark.parametrize("outcome", [Outcome.REFUSED, Outcome.TIMEOUT])
def test_the_ticket_beside_a_silent_sidecar_names_it_and_ends_at_once(outcome):
    story, closes = Story(), probe("n3", Outcome.BAD_ANSWER)
    story.run(5.0, leading(), *ALL[:2], closes, fetched("n3"))
    story.run(130.0, leading(), *ALL[:2], closes, fetched("n3", outcome), every=1.0)
    (ticket,) = story.verdict().notifications
    assert "It is the one on n3" in ticket.summary
    story.run(135.0, leading(), *ALL)
    assert not story.series


def test_a_conversion_to_tls_gets_a_ticket_only_if_it_stays_unfinished(monkeypatch):
    monkeypatch.setattr("raft_exporter.health.checks.node._CONVERSION_TIME", 100.0)
    story = Story()
    ports = leading(), probe("n1"), probe("n2", Outcome.BAD_ANSWER), probe("n3", Outcome.BAD_ANSWER)
    story.run(5.0, *ports, fetched("n2"), fetched("n3"))
    story.sidecar, n3 = SidecarStatus(other_scheme=frozenset({"n3"})), fetched("n3", Outcome.BAD_ANSWER, None)
    story.run(80.0, *ports, fetched("n2"), n3, every=1.0)
    story.run(90.0, *ports, fetched("n2", Outcome.REFUSED), n3, every=1.0)  # the next sidecar restarts
    assert not story.names()
    story.run(125.0, *ports, fetched("n2"), n3, every=1.0)
    assert names_all(" ".join(texts(story)["state_unknown"]), "Only some sidecars use TLS", "n3")


def test_the_page_of_a_sidecar_that_does_not_trust_its_server_names_the_file_for_a_new_ca():
    story = Story()
    story.run(5.0, leading(), *ALL)
    story.sidecar = SidecarStatus(
        api_sign=Sign.OTHER_CA, node_error="TLS: unknown issuer", node_failure="tls"
    )
    story.table.inputs.up["node"] = False
    story.run(70.0, StatusLost(), *ALL, every=1.0)
    (page,) = [each for each in story.active if each.check.name == "writes_unknown"]
    assert ("does not trust" in page.title, "node.api.tls.ca_file" in page.step) == (True, True)


def with_other_ca(system, untrusted, key=("writes_unknown", "")):
    """No server has a leader, and the sidecars on the ``untrusted`` hosts can't ask their servers."""
    sidecars = Sidecars().configure(profile=profile_of(system))
    sidecars.configure(*untrusted, api_sign=Sign.OTHER_CA, node_error="TLS", node_failure="tls").leader = ""
    for node in untrusted:
        sidecars.status[node], sidecars[node].table.inputs.up["node"] = None, False
    return active(sidecars.run(70)["n3"], *key)


def test_the_page_is_about_the_servers_if_one_with_a_trusted_certificate_has_no_leader():
    page = with_other_ca("consul", ("n2", "n3"), ("no_leader", ""))
    assert page.title.startswith("Writes may be blocked. n2 and n3 have a certificate from another CA.")
    assert ("Give n2" in page.step, "ca_file" in page.step) == (True, False)


def test_without_that_evidence_a_write_decides_between_the_servers_and_the_sidecars():
    page = with_other_ca("consul", ("n1", "n2", "n3"))
    assert names_all(page.step, "Try a write", "give the servers", "ca_file")


@examples(
    "refusing, dead, title",
    {
        "all": (("n1", "n2", "n3"), set(), "All servers reject the sidecars' token."),
        "all that run": (("n1", "n2"), {"n3"}, "All servers reject the sidecars' token."),
        "two of three": (("n1", "n2"), set(), "n1 rejects its sidecar's token."),
    },
)
def test_a_token_that_all_servers_refuse_is_not_the_fault_of_one_host(refusing, dead, title):
    sidecars = Sidecars(writes=True).configure(*refusing, refused_token="It is invalid.")
    sidecars.dead = dead
    ticket = active(sidecars.run(62)["n2"], "token_refused", "n1")
    assert ticket.title == title
    assert sum(each.text.startswith(title) for each in problem_texts(sidecars.view("n2").health)) == 1
    assert ("snapshot was restored" in ticket.step) is title.startswith("All")


@pytest.mark.parametrize(
    ("failure", "title", "step"),
    [
        (LoginFailure.NO_ROLE, "The sidecars' login role does not exist.", "Create the role"),
        (LoginFailure.REFUSED, "The sidecar on n1 can't log in.", "Check that the auth method"),
    ],
)
def test_a_login_that_fails_asks_for_no_new_token(failure, title, step):
    sidecars = Sidecars().configure(refused_token="The login fails.", login_failure=failure)
    ticket = active(sidecars.run(62)["n1"], "token_refused", "n1")
    assert (ticket.title, ticket.step[: len(step)]) == (title, step)
    for node, story in sidecars.stories.items():
        sidecars.status[node], story.table.inputs.up["node"] = None, False
    page = sidecars.run(70)["n1"].series["writes_unknown", ""].problem
    assert names_all(f"{page.title} {page.step}", title, f"Try a write. Then {step.lower()}")


def test_the_page_of_blind_sidecars_says_that_all_servers_refuse_the_token():
    sidecars = Sidecars().configure(refused_token="It is invalid.")
    for node, story in sidecars.stories.items():
        sidecars.status[node], story.table.inputs.up["node"] = None, False
    page = sidecars.run(70)["n1"].series["writes_unknown", ""].problem
    assert names_all(
        f"{page.title} {page.step}", "All servers reject", "Try a write", "snapshot was restored"
    )


@examples(
    "untrusted, names_sidecar", {"two of three": (("n2", "n3"), False), "all": (("n1", "n2", "n3"), True)}
)
def test_the_ticket_names_the_sidecars_files_only_if_they_can_be_the_cause(untrusted, names_sidecar):
    ticket = with_other_ca("consul", untrusted, ("source_down", "n3"))
    assert ("node.api.tls" in ticket.step) is names_sidecar


@examples(
    "free, log, detail",
    {
        "full": (0, 700, "The Raft log (raft.db or wal) takes 700 MiB."),
        "nearly full": (50, 700, "Only 50 MiB are left. The Raft log (raft.db or wal) takes 700 MiB."),
        "filled by other files": (50, 30, "Only 50 MiB are left."),
    },
)
def test_a_ticket_about_the_disk_names_a_large_part_of_the_raft_data(free, log, detail):
    story = Story()
    story.sidecar = SidecarStatus(free_disk=free * 2**20, data_bytes={"snapshots": 2**20, "log": log * 2**20})
    story.run(62.0, leading(), *ALL, every=1.0)
    assert texts(story)["disk_full_soon" if free else "disk_full"][1] == f"{detail} Writes still work."
