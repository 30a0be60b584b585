"""``doctor`` notices that a renewal has brought a certificate without the sidecar's name."""

import pytest
import trustme

from lab.certificates import write_tls_dir
from raft_exporter.config.schema import ReportsConfig, SidecarConfig, TlsConfig
from raft_exporter.health.inputs.certificates import SERVED_KEY
from raft_exporter.sources import certificate_files
from raft_exporter.views.served_name import expected_name, lacks_name

HTTPS = "https://{host}:19641"


@pytest.mark.parametrize(
    ("reports", "address", "name"),
    [
        (ReportsConfig(url=HTTPS), "10.0.0.3:8201", "10.0.0.3"),
        (ReportsConfig(url=HTTPS), "[fd00::3]:8201", "fd00::3"),
        (ReportsConfig(url=HTTPS), "", ""),
        (ReportsConfig(url=HTTPS, tls=TlsConfig(server_name="sidecar")), "10.0.0.3:8201", "sidecar"),
        (ReportsConfig(url=HTTPS, tls=TlsConfig(verify=False)), "10.0.0.3:8201", ""),
        (ReportsConfig(url=HTTPS, sidecars=(SidecarConfig("n1", "https://other"),)), "10.0.0.3:8201", ""),
        (ReportsConfig(), "10.0.0.3:8201", ""),
    ],
)
def test_the_name_is_the_one_to_which_the_other_sidecars_connect(reports, address, name):
    assert expected_name(reports, address) == name


@pytest.mark.parametrize(
    ("expected", "is_lacking"),
    [
        ("10.0.0.1", False),
        ("N3.example.org", False),
        ("", False),
        ("10.0.0.3", True),
        ("a.b.example.org", True),
    ],
)
def test_the_served_certificate_must_have_that_name(expected, is_lacking, tmp_path):
    write_tls_dir(tmp_path, trustme.CA().create_child_ca(), "10.0.0.1", "*.example.org")
    file = certificate_files.read(SERVED_KEY, str(tmp_path / "tls.crt"))
    assert lacks_name(file.names, expected) is is_lacking
