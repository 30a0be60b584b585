"""Which sidecars get TLS and a password from ``setup``, and when it warns or refuses."""

import codecs

import bcrypt
import pytest
import trustme

from lab.certificates import write_tls_dir
from raft_exporter import config
from raft_exporter.cli.host_setup import port_tls
from raft_exporter.cli.host_setup.connection import ServerConnection
from raft_exporter.cli.host_setup.contents import choose
from raft_exporter.cli.host_setup.files import OWN_SECRETS, PASSWORD, Content
from raft_exporter.cli.host_setup.join_file import SharedSettings
from raft_exporter.cli.host_setup.next_steps import conversion
from raft_exporter.cli.host_setup.sidecar_plan import SetupOptions, SidecarPlan, own_paths, own_web_file
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS
from raft_exporter.config import web_file
from raft_exporter.runtime import units
from raft_exporter.runtime.errors import SetupError
from raft_exporter.runtime.units import PLAIN, Unit

NOMAD, LATER = SERVER_SYSTEMS["nomad"], Unit.of_template("nomad")
PLAIN_TEXT = "web: {listen: [':19641']}"
OURS = "{web: {config_file: web-tls.yml}, reports: {url: 'https://{host}:19641', tls: {ca_file: /d/ca.crt}}}"
BY_HAND = OURS.replace("web-tls.yml", "web.yml")


@pytest.fixture(autouse=True)
def others(tmp_path, monkeypatch):
    """Return the list of the other hosts' ports that answer with TLS."""
    found = []
    monkeypatch.setattr(units, "ROOT", tmp_path)
    monkeypatch.setattr(port_tls, "_COST", 4)
    monkeypatch.setattr(port_tls, "require_readable", lambda *_: None)
    monkeypatch.setattr(port_tls, "encrypted_sidecars", lambda *_: list(found))
    PLAIN.config.parent.mkdir(parents=True)
    return found


@pytest.fixture
def folder(tmp_path):
    return write_tls_dir(tmp_path / "tls", trustme.CA(), "127.0.0.1")


def existing(text):
    if text is None:
        return {}
    PLAIN.config.write_text(text)
    return {PLAIN: config.load(PLAIN.config)}


def options(join=None, folder=None):
    names = {"plain": OWN_SECRETS, "tls": (*OWN_SECRETS, PASSWORD)}
    joined = {"nomad": SharedSettings("prod", 19641, [], [], dict.fromkeys(names[join], "x"))} if join else {}
    return SetupOptions("prod", None, joined, tls_dir=folder)


def planned(folder, text=None, join=None, password=None, unit=PLAIN):
    files = choose(own_paths(unit), {PASSWORD: Content(password, "the join file")} if password else {}, ())
    plan = SidecarPlan(NOMAD, unit, "prod", 19641, ServerConnection("http://127.0.0.1:4646"), files)
    plan.members = {"127.0.0.1:4647": True}
    port_tls.add_to(plan, folder, existing(text), options(join, folder))
    return plan


@pytest.mark.parametrize(
    ("unit", "text", "join", "expected"),
    [
        (PLAIN, PLAIN_TEXT, None, None),
        (LATER, PLAIN_TEXT, None, None),
        (PLAIN, None, "plain", None),
        (PLAIN, OURS, None, "/d"),
        (PLAIN, OURS, "tls", "/d"),
        (PLAIN, BY_HAND, "tls", None),
        (LATER, OURS, None, "/d"),
        (LATER, OURS, "tls", "/d"),
        (LATER, OURS, "plain", None),  # its other hosts have no TLS
    ],
)
def test_the_folder_without_the_option(unit, text, join, expected):
    found = port_tls.choose_folder(NOMAD, unit, existing(text), options(join))
    assert (found and str(found)) == expected


@pytest.mark.parametrize("text", [None, PLAIN_TEXT])
def test_the_join_file_of_an_encrypted_cluster_demands_the_option(text):
    with pytest.raises(SetupError, match="use TLS: add --tls-dir"):
        port_tls.choose_folder(NOMAD, PLAIN, existing(text), options("tls"))


def test_a_web_configuration_of_the_user_is_not_replaced(folder):
    with pytest.raises(SetupError, match=r"has its own web\.config_file"):
        port_tls.choose_folder(NOMAD, PLAIN, existing(BY_HAND), options(folder=folder))


@pytest.mark.parametrize("join", [None, "plain"])
def test_a_plain_sidecar_beside_one_with_tls_gets_a_warning(join, others):
    assert planned(None, join=join).warnings == []
    assert "(raft-exporter on this host)" in planned(None, BY_HAND, join, unit=LATER).warnings[0]
    others.append("10.0.0.2:19641")
    assert (
        "plain HTTP to anybody, although other sidecars use TLS (10." in planned(None, join=join).warnings[0]
    )


def test_only_the_first_host_chooses_the_password(folder, others):
    with pytest.raises(SetupError, match="the join file is from a sidecar without TLS"):
        planned(folder, join="plain")
    others.append("10.0.0.2:19641")
    with pytest.raises(SetupError, match="this host needs its password"):
        planned(folder, PLAIN_TEXT)


def test_the_first_conversion_shows_a_second_job_without_the_password(folder):
    plan = planned(folder, PLAIN_TEXT)
    assert (plan.tls.is_first, plan.tls.keys["reports.url"]) == (True, "https://{host}:19641")
    text = "\n".join(conversion([plan]))
    assert "job_name: raft-tls-prod" in text
    assert plan.files.wanted[PASSWORD].text.strip() not in text + plan.tls.web_text
    later = planned(folder, PLAIN_TEXT, "tls", "hush").tls
    assert (later.converts, later.is_first) == (True, False)


def test_a_second_run_keeps_the_web_file_and_a_new_password_keeps_the_other_users(folder):
    path = own_web_file(PLAIN)
    ann = bcrypt.hashpw(b"hers", bcrypt.gensalt(4))
    path.write_text(f"{planned(folder, password='first').tls.web_text}  ann: {ann.decode()}\n")
    assert planned(folder, password="first").tls.web_text == ""
    path.write_text(planned(folder, password="second").tls.web_text)
    settings = web_file.load(path)
    assert (settings.chain.path, settings.users["ann"]) == (str(folder / "tls.crt"), ann)
    assert bcrypt.checkpw(b"second", settings.users["prometheus"])


def test_a_folder_that_prometheus_may_reject_is_refused_only_if_the_sidecar_does_not_use_it_yet(tmp_path):
    folder = write_tls_dir(tmp_path / "tls", trustme.CA(), "127.0.0.1")
    authority = folder / "ca.crt"
    authority.write_bytes(trustme.CA().cert_pem.bytes() + codecs.BOM_UTF8 + authority.read_bytes())
    for text in (None, PLAIN_TEXT, OURS):
        with pytest.raises(SetupError, match="byte order mark"):
            planned(folder, text)
    assert "byte order mark" in planned(folder, OURS.replace("/d/", f"{folder}/")).warnings[0]
