"""Certificates expire while the open connections work. "Writes work" means that a new client can write."""

import pytest

from raft_exporter.cluster.evidence import Outcome, Sign, WriteResult
from raft_exporter.health.history.write_periods import impact
from raft_exporter.health.inputs.certificates import Certificate, CertificateFile
from tests.cluster.story import probe
from tests.health.probing import alerts, only_sidecar, running
from tests.health.sidecars import ProbingSidecars, Sidecars

OUTAGE = "Writes are blocked. Most servers have an expired certificate."
EXPIRED = Certificate(-90 * 86_400.0, -1.0)
EXPIRED_CA = (CertificateFile("node.api.tls.ca_file", "/etc/ca.pem", EXPIRED),)

with_and_without_probe = pytest.mark.parametrize(
    "kind", [ProbingSidecars, lambda size=3: Sidecars(size, writes=True)], ids=["probe", "no probe"]
)


def pages(sidecars):
    series = (each for story in running(sidecars) for each in story.series.values())
    return {each.problem.title for each in series if each.problem.check.severity == "critical"}


def writes(sidecars):
    return {verdict.writes for verdict in sidecars.verdicts()}


def blocked_in_report(sidecars):
    records = [story.health.writes for story in running(sidecars)]
    inferred = [period for record in records for period in record.inferred]
    measured = [period for record in records for period in record.measured]
    return impact(inferred, 10, sidecars.now, measured).blocked


@with_and_without_probe
def test_expired_certificates_on_all_servers_are_one_outage_in_the_page_the_status_and_the_report(kind):
    sidecars = kind().run(20)
    began = sidecars.now
    sidecars.configure(api_sign=Sign.EXPIRED).run(60)
    assert (pages(sidecars), alerts(sidecars)) == ({OUTAGE}, {("leader_unresponsive", "n1")})
    health = sidecars.view("n2").health
    assert (health.effect, writes(sidecars), sidecars.released()) == ("writes_blocked", {False}, set())
    assert health.checks[0].since_seconds == pytest.approx(60, abs=2)
    sidecars.configure(api_sign=None).run(15)
    (series,) = sidecars["n1"].series.values()
    assert series.resolution.startswith("Writes work again, after")
    assert (writes(sidecars), sidecars.run(15).statuses()) == ({True}, {"ok"})
    assert blocked_in_report(sidecars) == [pytest.approx((began, began + 60), abs=5)]


@with_and_without_probe
@pytest.mark.parametrize(("size", "expired"), [(3, ["n2", "n3"]), (5, ["n3", "n4", "n5"])])
def test_most_servers_are_enough_even_if_the_leaders_certificate_is_valid(kind, size, expired):
    sidecars = kind(size).run(10).configure(*expired, api_sign=Sign.EXPIRED).run(15)
    assert (pages(sidecars), writes(sidecars)) == ({OUTAGE}, {False})


@with_and_without_probe
def test_two_of_five_followers_are_no_outage(kind):
    sidecars = kind(5).run(10).configure("n4", "n5", api_sign=Sign.EXPIRED).run(20)
    assert (pages(sidecars), writes(sidecars), blocked_in_report(sidecars)) == (set(), {True}, [])


def test_certificates_that_expire_during_an_outage_keep_its_start():
    sidecars = ProbingSidecars().run(10).all_probes(WriteResult.FAILED).run(20)
    began = sidecars.now - sidecars.view("n2").health.failed_writes.since_seconds
    sidecars.configure(api_sign=Sign.EXPIRED).run(10)
    assert sidecars.now - sidecars.view("n2").health.failed_writes.since_seconds == pytest.approx(began)


def test_writes_work_through_the_followers_if_only_the_leaders_certificate_has_expired():
    sidecars = ProbingSidecars().run(10).configure("n1", api_sign=Sign.EXPIRED).run(22)
    assert pages(sidecars) == {"Writes work, but may stop. n1 has an expired certificate."}
    assert blocked_in_report(sidecars) == []


def test_sidecars_that_have_lost_their_open_connections_page_for_the_outage():
    sidecars = Sidecars().run(10)
    sidecars.status = dict.fromkeys(sidecars.stories)
    sidecars.configure(api_sign=Sign.EXPIRED, node_failure="tls").run(20)
    assert (pages(sidecars), writes(sidecars)) == ({OUTAGE}, {False})


def test_the_page_stays_if_the_sidecars_that_have_shown_the_outage_stop():
    sidecars = ProbingSidecars().run(10).configure("n2", "n3", api_sign=Sign.EXPIRED).run(15)
    sidecars.stopped = {"n3"}
    series = sidecars.run(40)["n1"].series["leader_unresponsive", "n1"]
    assert not series.has_ended
    assert True not in writes(sidecars)


def test_one_sidecar_with_a_wrong_clock_causes_no_outage_although_it_rejects_all_certificates():
    sidecars = ProbingSidecars().run(10).configure("n2", api_sign=Sign.EXPIRED)
    for peer in sidecars.stories:
        sidecars.blocked["n2", peer] = lambda peer: probe(peer, Outcome.BAD_ANSWER, sign=Sign.EXPIRED)
    sidecars._follows = lambda _: True
    assert (pages(sidecars.run(20)), blocked_in_report(sidecars)) == (set(), [])
    assert False not in writes(sidecars)


def test_a_ca_that_only_the_sidecars_lack_is_a_ticket():
    sidecars = ProbingSidecars().run(10).configure(api_sign=Sign.OTHER_CA).run(100)
    assert {check for check, _ in alerts(sidecars)} == {"source_down"}
    assert (writes(sidecars), blocked_in_report(sidecars)) == ({True}, [])


@pytest.mark.parametrize(("certificate", "work"), [(None, True), (EXPIRED, False)])
def test_an_expired_ca_of_the_sidecars_is_an_outage_only_if_the_servers_certificates_have_expired_too(
    certificate, work
):
    sidecars = ProbingSidecars().run(10)
    sidecars.configure(api_sign=Sign.EXPIRED, certificate_files=EXPIRED_CA, api_certificate=certificate)
    assert writes(sidecars.run(20)) == {work}


@pytest.mark.parametrize("sign", [Sign.EXPIRED, Sign.NO_NEW_CONNECTIONS])
def test_a_leader_that_refuses_new_clients_pages_although_the_probes_work(sign):
    sidecars = ProbingSidecars().run(10).configure("n1", api_sign=sign)
    sidecars.stopped = {"n3"}
    (title,) = pages(sidecars.run(22))
    assert title.startswith("Writes work, but may stop.")


def test_the_only_sidecar_claims_neither_an_outage_nor_working_writes():
    sidecars = only_sidecar("n1").configure(api_sign=Sign.EXPIRED).run(30)
    assert pages(sidecars) == {"Writes may be blocked. n1 has an expired certificate."}
