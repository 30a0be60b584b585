"""The tickets for the certificate of the sidecar's port, and for the CAs."""

import pytest
from msgspec.structs import replace

from raft_exporter.config.profiles import profile_of
from raft_exporter.health.inputs.certificates import Certificate, CertificateFile
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from tests.cluster.story import names_all
from tests.health.alerts.raised import firing
from tests.health.sidecars import Sidecars

DAY = 86_400.0
SERVED, CLIENT = "web.config_file", "node.api.tls.cert_file"
CLUSTER_CA, SIDECARS_CA = "node.api.tls.ca_file", "reports.tls.ca_file"


def file(key, left, lifetime=1825, name="Example CA"):
    """``left`` and ``lifetime`` are days."""
    return CertificateFile(
        key, f"/etc/{key}.pem", Certificate((left - lifetime) * DAY, left * DAY, name=name)
    )


def tickets(sidecars):
    """Return the title, the text and the step of each ticket that a sidecar exports about itself."""
    found = {}
    for node in sidecars.stories.keys() - sidecars.stopped:
        series = sidecars[node].series.get(("sidecar_certificate", node))
        if series and not series.has_ended:
            found[node] = f"{series.problem.title} {series.problem.text} {series.problem.step}"
    return found


@pytest.mark.parametrize(
    ("key", "lifetime", "quiet", "due"),
    [
        (SERVED, 365, 14.1, 13.9),
        (SERVED, 1, 0.051, 0.049),  # Vault Agent renews when about a tenth is left
        (CLUSTER_CA, 1825, 90.1, 89.9),
        (CLUSTER_CA, 120, 30.1, 29.9),
        (SIDECARS_CA, 60, 15.1, 14.0),
        (SIDECARS_CA, 1, 0.26, 0.24),
    ],
)
def test_a_file_is_due_according_to_its_purpose_and_lifetime(key, lifetime, quiet, due):
    assert not file(key, quiet, lifetime).is_due(0.0)
    assert file(key, due, lifetime).is_due(0.0)


@pytest.mark.parametrize(("left", "words"), [(0.04, "expires in 58 minutes"), (-0.1, "on n2 has expired")])
def test_the_ticket_for_the_served_certificate_has_its_own_advice(left, words):
    sidecars = Sidecars().configure("n2", certificate_files=(file(SERVED, left, 1),)).run(62)
    (text,) = tickets(sidecars).values()
    assert names_all(text, words, "/etc/web.config_file.pem", "Prometheus", "loads the new files")
    assert "--replace" not in text
    assert not tickets(sidecars.configure(certificate_files=(file(SERVED, 1, 1),)).run(5))


def test_a_ca_gets_one_ticket_which_another_sidecar_takes_over():
    sidecars = Sidecars(writes=True).configure(certificate_files=(file(CLUSTER_CA, 80),)).run(62)
    assert firing(sidecars) == {"sidecar_certificate n1"}
    assert names_all(tickets(sidecars)["n1"], "The cluster's CA", '"Example CA"', "80 days", "clients can't")
    sidecars.stopped.add("n1")
    assert firing(sidecars.run(70)) == {"sidecar_certificate n1"}
    assert "80 days" in sidecars["n3"].series["sidecar_certificate", "n1"].problem.text
    assert firing(sidecars.restart("n1").run(65)) == {"sidecar_certificate n1"}


@pytest.mark.parametrize("key", [SERVED, CLUSTER_CA], ids=["a certificate", "another CA"])
def test_the_ticket_for_a_ca_does_not_hide_what_expires_earlier(key):
    sidecars = Sidecars().configure(certificate_files=(file(CLUSTER_CA, 80),))
    found = tickets(sidecars.configure("n3", certificate_files=(file(key, 10),)).run(62))
    assert found.keys() == {"n1", "n3"}
    assert "10 days" in found["n3"]


def test_a_certificate_that_ends_with_its_ca_adds_no_ticket():
    files = file(SERVED, 10, 30), file(CLIENT, 10, 365), file(SIDECARS_CA, 10), file(CLUSTER_CA, 10)
    sidecars = Sidecars().configure(certificate_files=files, profile=profile_of("consul")).run(85)
    (text,) = tickets(sidecars).values()
    assert names_all(text, "The cluster's CA", "can't connect to each other", "Prometheus can't scrape")


def test_the_ca_of_the_sidecars_is_not_called_that_of_the_cluster():
    sidecars = Sidecars().configure(certificate_files=(file(SIDECARS_CA, 80, name=""),)).run(62)
    (text,) = tickets(sidecars).values()
    assert names_all(text, "The CA for the monitoring", "/etc/reports.tls.ca_file.pem", "exchange reports")
    assert "the servers" not in text


@pytest.mark.parametrize(("name", "words"), [("Issuing", 'The CA "Issuing"'), ("", "A CA")])
def test_an_intermediate_ca_that_the_file_lacks_gets_the_ticket_of_a_ca(name, words):
    intermediate = replace(file(CLUSTER_CA, 80, name=name), path="", in_chain=True)
    sidecars = Sidecars().configure(certificate_files=(file(CLUSTER_CA, 1000), intermediate)).run(85)
    (text,) = tickets(sidecars).values()
    assert names_all(
        text, "The cluster's CA", f"{words} in the certificate chain for node.api.tls", "80 days"
    )


@pytest.mark.parametrize("in_chain", [False, True])
def test_an_expired_ca_in_the_chain_of_the_server_is_not_blamed_on_a_file_of_the_sidecar(in_chain):
    expired = replace(file(CLUSTER_CA, -1), in_chain=in_chain)
    status = SidecarStatus(certificate_files=(expired,), node_error="certificate has expired")
    assert status.expired_api_file == (None if in_chain else expired)
