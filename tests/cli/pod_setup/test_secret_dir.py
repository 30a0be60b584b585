"""A sidecar with the Secret from ``setup-pods``."""

import pytest
import requests

from raft_exporter.cli import host_sidecars
from raft_exporter.cli.pod_setup.resources import SIDECAR_FILES
from raft_exporter.config import Config, ReportsConfig, SidecarConfig
from raft_exporter.config.schema import TlsConfig
from raft_exporter.config.secret_dir import SERVER_NAME, with_secret_dir
from raft_exporter.demo.cluster import until
from raft_exporter.runtime.units import PLAIN
from raft_exporter.web.client import Credentials, SidecarClient
from tests.cli.pod_setup.pods import mounted_secret, protected_sidecar, sidecar_with
from tests.integration.scrape import PATIENCE


@pytest.fixture
def folder(tmp_path):
    return mounted_secret(tmp_path)


def test_a_stranger_gets_only_the_runbook_and_the_commands_in_a_pod_need_no_option(folder, monkeypatch):
    login = tuple((folder / name).read_text() for name in ("web.user", "web.password"))
    monkeypatch.setattr(host_sidecars, "POD_SECRET_DIR", folder)
    credentials, tls = host_sidecars.sidecar_of(PLAIN).for_others(Credentials(), TlsConfig())
    with protected_sidecar(folder) as sidecar:

        def status(path, **options):
            return requests.get(
                sidecar.url + path, verify=str(folder / "ca.crt"), timeout=5, **options
            ).status_code

        paths = "/", "/metrics", "/sd", "/api/v1/cluster", "/api/v1/report", "/page/runbook.html"
        assert [*map(status, paths)] == [401, 401, 401, 401, 401, 200]
        assert status("/metrics", auth=login) == 200
        assert tls.server_name == SERVER_NAME
        assert SidecarClient(sidecar.url, credentials, tls).cluster().cluster == "orders"


@pytest.mark.slow
def test_a_changed_configuration_in_the_secret_is_reloaded(folder):
    with protected_sidecar(folder) as sidecar:
        (folder / "raft-exporter.yml").write_text("cluster: {name: orders, expected_voters: 3}\n")
        assert until("the reload", lambda: "configuration reloaded" in sidecar.log.read_text(), PATIENCE)


@pytest.mark.parametrize(
    "missing",
    [
        pytest.param(SIDECAR_FILES, id="all"),
        *(pytest.param([each], id=each, marks=pytest.mark.slow) for each in SIDECAR_FILES[1:]),
    ],
)
def test_a_secret_without_content_never_opens_the_port(folder, missing):
    for name in missing:
        (folder / name).write_text("")
    sidecar = sidecar_with(folder)
    sidecar.start()
    until(
        "the sidecar exits or serves",
        lambda: not sidecar.running or "serving" in sidecar.log.read_text(),
        PATIENCE,
    )
    assert (sidecar.stop() != 0, "serving" in sidecar.log.read_text()) == (True, False)


def test_the_secret_overrides_plain_addresses_and_a_check_that_is_turned_off(tmp_path):
    own = ReportsConfig(sidecars=(SidecarConfig("n2", "http://b:1"),), tls=TlsConfig(verify=False))
    reports = with_secret_dir(Config(reports=own), tmp_path).reports
    assert (reports.url, reports.sidecars[0].url) == ("https://{host}:19641", "https://b:1")
    assert reports.tls.verify
