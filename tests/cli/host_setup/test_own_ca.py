"""What a new cluster gets by default, and the sidecars' own CA. The server is a fake Nomad."""

import codecs
import shutil
from datetime import UTC, datetime
from pathlib import Path

import bcrypt
import pytest
import trustme
from click.testing import CliRunner
from cryptography import x509

from lab.certificates import write_tls_dir
from raft_exporter import config
from raft_exporter.cli import main
from raft_exporter.cli.host_setup import changes, other_hosts, plan, port_tls, sidecar_plan
from raft_exporter.cli.host_setup.connection import ServerConnection
from raft_exporter.cli.host_setup.files import Content
from raft_exporter.cli.host_setup.join_file import join_text, read_join_file
from raft_exporter.cli.host_setup.listener import Listener
from raft_exporter.cli.host_setup.next_steps import write_probe_elsewhere
from raft_exporter.cli.host_setup.own_ca import Authority, own_folder
from raft_exporter.cli.host_setup.sidecar_plan import own_web_file
from raft_exporter.cli.host_setup.tls_folder import check_folder, folder_warnings
from raft_exporter.config import web_file
from raft_exporter.runtime.errors import RaftExporterError, SetupError
from raft_exporter.runtime.units import PLAIN, Unit
from raft_exporter.sources.certificate_files import names_in
from tests.cli.host_setup.authorities import unlimited_authority
from tests.cli.host_setup.fake_nomad import NOMAD, OTHER_RULES, WITH_RULE, planned, run


@pytest.fixture(autouse=True)
def host(nomad, monkeypatch):
    """The host has no sidecar yet. ``peers`` has the members, and ``encrypted`` the other sidecars."""
    nomad.rules, nomad.peers, nomad.encrypted = None, ["127.0.0.2:4647"], []
    listener = Listener(ServerConnection("http://127.0.0.1:4646"), {})
    monkeypatch.setattr(plan, "find_listener", lambda *_: listener)
    monkeypatch.setattr(plan, "_port", lambda *_: 19641)
    monkeypatch.setattr(type(NOMAD), "needs_token", lambda *_: True)
    monkeypatch.setattr(type(NOMAD), "members", lambda *_: dict.fromkeys(nomad.peers, True))
    monkeypatch.setattr(port_tls, "_COST", 4)
    monkeypatch.setattr(port_tls, "_still_runs_plain", lambda _: False)
    monkeypatch.setattr(port_tls, "encrypted_sidecars", lambda *_: list(nomad.encrypted))
    monkeypatch.setattr(other_hosts, "_has_sidecar", lambda *_: False)
    wipe()


def wipe():
    shutil.rmtree(PLAIN.config.parent)
    PLAIN.config.parent.mkdir()


def file(name):
    return own_folder(PLAIN) / name


def join_file(tmp_path):
    (tmp_path / "join").write_text(join_text({"nomad": planned().shared()}), newline="\r\n")
    return read_join_file(tmp_path / "join")


def has():
    """Return whether the sidecar has TLS, and whether it has the write probe."""
    found = config.load(PLAIN.config)
    return found.reports.url.startswith("https:"), found.node.api.write_probe


def test_a_new_cluster_gets_tls_a_password_and_the_probe_and_a_second_run_changes_nothing(nomad):
    run(cluster="prod")
    assert (has(), "variables" in nomad.rules) == ((True, True), True)
    check_folder(own_folder(PLAIN), ["127.0.0.2"])
    assert list(folder_warnings(own_folder(PLAIN))) == []
    assert names_in(file("tls.crt").read_bytes()) == ["127.0.0.2", "localhost", "127.0.0.1", "::1"]
    end = x509.load_pem_x509_certificate(file("tls.crt").read_bytes()).not_valid_after_utc
    assert (end - datetime.now(UTC)).days == 3652
    modes = {each.name: each.stat().st_mode & 0o777 for each in own_folder(PLAIN).iterdir()}
    assert modes == {"ca.crt": 0o640, "ca.key": 0o600, "tls.crt": 0o640, "tls.key": 0o640}
    assert "PRIVATE" not in file("ca.crt").read_text()
    assert (run(), planned().warnings) == ([], [])


@pytest.mark.parametrize("tls", [None, False])
@pytest.mark.parametrize("write_probe", [None, False])
def test_each_default_can_be_turned_off_and_the_other_hosts_follow(tls, write_probe, tmp_path):
    run(cluster="prod", tls=tls, write_probe=write_probe)
    expected = tls is None, write_probe is None
    assert (has(), run(cluster="prod")) == (expected, [])
    joined = join_file(tmp_path)
    wipe()
    run(joined=joined)
    assert (has(), own_folder(PLAIN).exists()) == (expected, expected[0])


def test_the_switches_do_not_turn_off_what_a_sidecar_has():
    run(cluster="prod")
    assert run(tls=False, write_probe=False) == []
    probe, tls = planned(tls=False, write_probe=False).warnings
    assert ("the write probe stays on" in probe, "--no-tls has no effect" in tls) == (True, True)


def test_no_tls_and_a_folder_contradict_each_other():
    result = CliRunner().invoke(main, ["setup", "--no-tls", "--tls-dir", "tls"])
    assert (result.exit_code, "got both" in result.stderr) == (2, True)


@pytest.mark.parametrize("rules", [NOMAD.policy, OTHER_RULES])
@pytest.mark.parametrize("token", [None, Content("ready\n", "ready")])
def test_the_default_widens_no_existing_policy_and_goes_on_without_the_probe(nomad, rules, token):
    nomad.rules = rules
    assert "runs without the probe: its token lacks" in planned(cluster="prod", token=token).warnings[-1]
    run(cluster="prod", token=token)
    assert (has(), nomad.rules) == ((True, False), rules)


def test_the_default_uses_a_permission_that_exists(nomad):
    nomad.rules = WITH_RULE
    run(cluster="prod", token=Content("ready\n", "ready"))
    assert has() == (True, True)


def test_an_old_server_gets_its_sidecar_without_the_probe(nomad):
    nomad.version = "1.3.14"
    assert "Nomad 1.4 or later" in planned(cluster="prod").warnings[-1]
    run(cluster="prod")
    assert (has(), nomad.rules) == ((True, False), NOMAD.policy)


@pytest.mark.parametrize("is_on", [None, False])
def test_a_later_system_follows_the_sidecar_that_the_host_has(is_on):
    run(cluster="prod", tls=is_on, write_probe=is_on)
    PLAIN.config.write_text(PLAIN.config.read_text().replace(":4646", ":8500"))
    later = planned(cluster="prod")
    assert (later.unit, later.write_probe) == (Unit.of_template("nomad"), is_on is None)
    assert (later.tls and later.tls.folder) == (own_folder(later.unit) if is_on is None else None)


def test_a_joining_host_issues_its_own_certificate(nomad, tmp_path):
    run(cluster="prod")
    joined, ca, key = join_file(tmp_path), file("ca.crt").read_text(), file("tls.key").read_text()
    assert "PRIVATE" not in repr(joined)
    wipe()
    nomad.peers = ["127.0.0.2:4647", "localhost:4647"]
    run(joined=joined)
    assert (file("ca.crt").read_text(), file("tls.key").read_text() == key) == (ca, False)
    assert run(joined=joined) == []


def test_a_second_run_reissues_the_certificate_for_a_new_address(nomad):
    run(cluster="prod")
    nomad.peers = ["127.0.0.3:4647"]
    write, restart = run()
    assert write.startswith("write tls.key, tls.crt in ")
    assert restart == "restart the unit raft-exporter"
    check_folder(own_folder(PLAIN), ["127.0.0.3"])


def test_an_alias_of_this_host_is_in_its_certificate_and_is_no_other_server(nomad, monkeypatch):
    monkeypatch.setattr(sidecar_plan, "resolves_here", lambda host: host == "nomad-2.example")
    nomad.peers = ["nomad-1.example:4647", "nomad-2.example:4647"]
    run(cluster="prod")
    assert names_in(file("tls.crt").read_bytes())[:2] == ["nomad-2.example", "localhost"]
    assert "the other servers (nomad-1.example)" in next(write_probe_elsewhere([planned()], None))


def test_behind_nat_the_certificate_names_all_members(nomad):
    nomad.peers = ["198.51.100.1:4647", "198.51.100.2:4647"]
    assert "as behind NAT" in planned(cluster="prod").warnings[0]
    run(cluster="prod")
    assert names_in(file("tls.crt").read_bytes())[:2] == ["198.51.100.1", "198.51.100.2"]


@pytest.mark.parametrize("name", ["ca.crt", "tls.crt", "tls.key"])
@pytest.mark.parametrize("damage", [lambda path: path.unlink(), lambda path: path.write_bytes(b"\xff")])
def test_a_second_run_repairs_a_file_and_keeps_the_ca(name, damage):
    run(cluster="prod")
    ca = file("ca.crt").read_text()
    damage(file(name))
    run()
    check_folder(own_folder(PLAIN), ["127.0.0.2"])
    assert file("ca.crt").read_text() == ca


def test_a_second_run_hides_the_key_of_the_ca_again():
    run(cluster="prod")
    file("ca.key").chmod(0o640)
    run()
    assert file("ca.key").stat().st_mode & 0o777 == 0o600


def test_a_lost_or_damaged_ca_comes_from_the_join_file_and_is_never_created_again(tmp_path):
    run(cluster="prod")
    joined, ca = join_file(tmp_path), file("ca.key").read_text()
    file("ca.key").write_text(ca[:200])
    with pytest.raises(SetupError, match="the sidecars' CA is damaged: use --replace ca"):
        planned()
    run(joined=joined, replace=["ca"])
    file("ca.key").unlink()
    with pytest.raises(SetupError, match="this host lacks the sidecars' CA"):
        planned()
    run(joined=joined)
    assert file("ca.key").read_text() == ca


@pytest.mark.parametrize("kind", ["ca", "secrets"])
def test_the_ca_is_replaced_only_if_asked(kind, tmp_path):
    run(cluster="prod")
    joined, first = join_file(tmp_path), file("ca.crt").read_text()
    assert planned(replace=["ca"]).warnings == []
    run(replace=["ca"])
    assert file("ca.crt").read_text() != first
    assert "add --replace ca" in planned(joined=joined).warnings[0]
    assert run(joined=joined) == []
    run(joined=joined, replace=[kind])
    assert file("ca.crt").read_text() == first
    check_folder(own_folder(PLAIN), ["127.0.0.2"])


@pytest.mark.parametrize("kind", ["ca", "secrets"])
def test_a_host_that_has_joined_with_another_pki_gets_the_ca_of_its_cluster(kind, tmp_path, monkeypatch):
    monkeypatch.setattr(port_tls, "require_readable", lambda *_: None)
    run(cluster="prod")
    joined, ca = join_file(tmp_path), file("ca.crt").read_text()
    wipe()
    run(joined=joined, tls_dir=write_tls_dir(tmp_path / "tls", trustme.CA(), "127.0.0.2"))
    assert "To use that, add --replace ca" in planned(joined=joined).warnings[0]
    assert run(joined=joined) == []
    assert run(joined=joined, replace=[kind])[-1] == "restart the unit raft-exporter"
    assert Path(config.load(PLAIN.config).reports.tls.ca_file).read_text() == ca
    assert web_file.load(own_web_file(PLAIN)).chain.path == str(file("tls.crt"))


def test_a_new_ca_replaces_another_pki(tmp_path, monkeypatch):
    monkeypatch.setattr(port_tls, "require_readable", lambda *_: None)
    run(cluster="prod", tls_dir=write_tls_dir(tmp_path / "tls", trustme.CA(), "127.0.0.2"))
    assert run(tls=True) == []
    run(replace=["ca"])
    assert config.load(PLAIN.config).reports.tls.ca_file == str(file("ca.crt"))


def test_a_conversion_keeps_the_files_that_prometheus_got_first():
    run(cluster="prod", tls=False)
    first = planned(tls=True)
    assert (first.tls.is_first, first.tls.has_new_authority) == (True, True)
    changes.write_files_for_prometheus(first)
    ca = file("ca.crt").read_text()
    assert (run(), has()[0], planned(tls=True).tls.has_new_authority) == ([], False, False)
    run(tls=True)
    assert (has()[0], file("ca.crt").read_text()) == (True, ca)


def test_a_host_with_the_secrets_of_a_running_cluster_creates_no_ca(nomad, monkeypatch):
    run(cluster="prod", tls=False)
    PLAIN.config.unlink()
    nomad.peers.append("198.51.100.1:4647")
    monkeypatch.setattr(other_hosts, "_has_sidecar", lambda *_: True)
    with pytest.raises(SetupError, match=r"already has a sidecar on 198\.51\.100\.1"):
        planned(cluster="prod")
    PLAIN.config.with_name("web.password").write_text("hush")
    nomad.encrypted = ["198.51.100.1:19641"]
    with pytest.raises(SetupError, match="this host lacks the sidecars' CA"):
        planned(cluster="prod")


@pytest.mark.parametrize("name", ["Vault-1.corp.example", "vault_1", "2001:db8::1"])
def test_a_certificate_is_valid_for_each_kind_of_host(name, tmp_path):
    for each, text in Authority.create([name]).files(tmp_path, [name]).items():
        (tmp_path / each).write_text(text)
    check_folder(tmp_path, [name])
    with pytest.raises(SetupError, match="is not valid for other"):
        check_folder(tmp_path, ["other"])


def test_a_host_outside_the_domains_can_join_after_the_ca_is_replaced(nomad, monkeypatch, tmp_path):
    def be(name):
        monkeypatch.setattr(sidecar_plan, "resolves_here", lambda host: host == name)

    be("n1.corp.example")
    nomad.peers = ["n1.corp.example:4647"]
    run(cluster="prod")
    nomad.peers += ["n2.corp.example:4647", "n3.other.example:4647"]
    (warning,) = planned().warnings
    assert "can't sign for n3.other.example, " in warning
    old = join_file(tmp_path)
    run(replace=["ca"])
    new = join_file(tmp_path)
    for name, joined in (("n2.corp.example", old), ("n3.other.example", new)):
        wipe()
        be(name)
        run(joined=joined)
        check_folder(own_folder(PLAIN), [name])
    wipe()
    with pytest.raises(SetupError, match=r"can't sign for n3\.other\.example, .* setup --replace ca"):
        run(joined=old)
    assert list(PLAIN.config.parent.iterdir()) == []


def test_the_ca_has_the_domain_of_members_that_only_the_new_token_can_read(monkeypatch):
    def members(_, api):
        if api.token.reveal() == "administrator":
            raise SetupError("permission denied")
        return {"n1.corp.example:4647": True}

    monkeypatch.setattr(type(NOMAD), "members", members)
    monkeypatch.setattr(sidecar_plan, "resolves_here", lambda _: True)
    run(cluster="prod")
    check_folder(own_folder(PLAIN), ["n1.corp.example"])


def test_a_ca_without_limits_stays_and_signs_for_any_host(nomad, monkeypatch):
    monkeypatch.setattr(sidecar_plan, "resolves_here", lambda _: True)
    run(cluster="prod")
    old = unlimited_authority().text
    file("ca.key").write_text(old)
    nomad.peers = ["n1.corp.example:4647"]
    run()
    check_folder(own_folder(PLAIN), ["n1.corp.example"])
    assert (file("ca.key").read_text(), planned().warnings) == (old, [])


def with_password(content):
    run(cluster="prod")
    PLAIN.config.with_name("web.password").write_bytes(content)


@pytest.mark.parametrize("password", ["pässwörd-für-prod", "four words are fine", "ü" * 36])
@pytest.mark.parametrize("form", ["{}", "{}\r\n", "\n  {}\t\n\n"])
def test_the_password_is_what_prometheus_reads_from_its_file(password, form):
    with_password(form.format(password).encode())
    assert planned().warnings == []
    run()
    assert bcrypt.checkpw(password.encode(), web_file.load(own_web_file(PLAIN)).users["prometheus"])


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (codecs.BOM_UTF8 + b"hush-hush-hush", "byte order mark"),
        ("hush-hush-hush".encode("utf-16"), "expected UTF-8"),
        (b"hush-hush-hush\nhush", "on one line"),
        ("hush-hush\u200b-hush".encode(), "invisible characters"),
        (("hush" + "ü" * 35).encode(), "at most 72 bytes, got 74"),
    ],
)
def test_a_password_that_prometheus_would_send_differently_is_refused_and_not_shown(content, cause):
    with_password(content)
    with pytest.raises(RaftExporterError, match=cause) as error:
        planned()
    assert "hush" not in str(error.value)


def test_a_short_password_gets_a_warning_when_it_is_new():
    with_password(b"x")
    assert "easy to guess" in planned().warnings[0]
    run()
    assert planned().warnings == []
