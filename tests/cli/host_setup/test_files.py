"""The files that setup reads and writes."""

import json
import os
from pathlib import Path
from unittest.mock import ANY, Mock

import pytest
import trustme

from raft_exporter import config
from raft_exporter.cli.host_setup.files import (
    CA,
    CERT,
    FILE_NAMES,
    KEY,
    Content,
    read_pem,
    rewrite_file,
    write_file,
)
from raft_exporter.cli.host_setup.join_file import SharedSettings, join_text, read_join_file
from raft_exporter.cli.host_setup.listener import refuse_certificate_of_server
from raft_exporter.cli.host_setup.sidecar_config import configuration_text
from raft_exporter.cli.host_setup.sidecar_plan import SetupOptions
from raft_exporter.runtime.errors import SetupError

AUTHORITY = trustme.CA()
SECRETS = {"sidecars.secret": "hush\n", "web.token": "hush\n"}
SHARED = {"vault": SharedSettings("prod", 19641, ["id"], ["10.0.0.1:8201"], SECRETS)}
SAVED = pytest.mark.parametrize(
    "saved",
    [
        str,
        lambda text: "\ufeff" + text.replace("\n", "\r\n"),
        lambda text: text.replace("\n", " \n  ").strip(),
    ],
    ids=["plain", "BOM and CRLF", "indented"],
)


def written(tmp_path, text):
    (tmp_path / "file").write_bytes(text.encode())
    return tmp_path / "file"


@SAVED
def test_a_join_file_is_read_as_people_save_it(saved, tmp_path):
    assert read_join_file(written(tmp_path, saved(join_text(SHARED)))) == SHARED
    assert "hush" not in repr(SHARED) + repr(Content("hush", "file"))


def changed(**fields):
    return json.dumps(
        {
            "raft_exporter_join": {
                "vault": json.loads(join_text(SHARED))["raft_exporter_join"]["vault"] | fields
            }
        }
    )


BROKEN_JOIN_FILES = {
    "it is empty": " \n",
    "line 1 is not valid JSON": f"hush, says the login script\n{join_text(SHARED)}",
    "line 4 is not valid JSON": join_text(SHARED).replace('"prod"', "\u201chush\u201d"),
    "its end is missing": join_text(SHARED)[:-20],
    "nested too deeply": '{"hush": ' + "[" * 1_000_000,
    "missing required field `raft_exporter_join`": '{"hush": "hush"}',
    r"Expected `int`, got `str` - at .*\.port": changed(port="hush"),
    r"Expected `int` >= 1 - at .*\.port": changed(port=0),
    r"Expected `str`, got `int` - at .*\.files": changed(files={"hush": 1}),
    "it lacks sidecars.secret": changed(files={"web.token": "hush"}),
    "its sidecars.secret is empty": changed(files=SECRETS | {"sidecars.secret": "\n"}),
    "a file that this version does not know": changed(files=SECRETS | {"../hush": "hush"}),
}


@pytest.mark.parametrize("cause", BROKEN_JOIN_FILES)
def test_a_broken_join_file_gets_its_cause_and_is_not_shown(cause, tmp_path):
    with pytest.raises(SetupError, match=f"file: expected a join file .*, but .*{cause}") as error:
        read_join_file(written(tmp_path, BROKEN_JOIN_FILES[cause]))
    assert "hush" not in str(error.value)


@SAVED
def test_only_the_wanted_part_of_a_pem_file_is_copied(saved, tmp_path):
    certificate, key = AUTHORITY.cert_pem.bytes().decode(), AUTHORITY.private_key_pem.bytes().decode()
    path = written(tmp_path, saved(f"Subject: a CA\n{key}{certificate}"))
    assert [read_pem(name, path).text for name in (CA, CERT, KEY)] == [certificate, certificate, key]


@pytest.mark.parametrize(
    "text", ["", "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----"]
)
def test_a_key_that_the_sidecar_could_not_use_is_refused(text, tmp_path):
    with pytest.raises(SetupError, match="expected a private key as PEM, without a passphrase"):
        read_pem(KEY, written(tmp_path, text))


@pytest.mark.parametrize("text", ["Secret ID = hush", "hush\nhush", "hüsh"])
def test_a_token_with_other_text_is_refused_and_not_shown(text):
    with pytest.raises(SetupError, match=r"^file: expected only a token, without spaces$"):
        _ = Content(text, "file").token


def client(*names):
    return Content(AUTHORITY.issue_cert(*names).cert_chain_pems[0].bytes().decode(), "cli.pem")


@pytest.mark.parametrize("name", ["server.dc1.consul", "SERVER.global.nomad", "vault.example", "10.0.0.2"])
def test_a_client_certificate_must_not_have_the_name_of_a_server(name):
    servers = ["vault.example", "10.0.0.2", "localhost", "127.0.0.1"]
    refuse_certificate_of_server(client("cli.dc1.consul", "localhost", "127.0.0.1"), servers)
    with pytest.raises(SetupError, match=rf"cli.pem is the certificate of a server \({name.lower()}\)"):
        refuse_certificate_of_server(client("localhost", name), servers)


@pytest.mark.parametrize(
    "name", ["prod", "vault-prod", "no", "007", "1e3", "a: b # c", "null", 'ü "x"', "a-b:"]
)
def test_the_configuration_has_each_text_as_it_is(name):
    text = configuration_text(
        cluster=name,
        url="https://[fd00::1]:4646",
        server_name="::1",
        data_dir=f"/opt/{name}",
        port=19642,
        database=Path("/var/lib/raft-exporter@nomad/raft-exporter.db"),
        files=FILE_NAMES,
        folder="nomad",
    )
    found = config.parse(text, "")
    assert (found.cluster.name, found.cluster.restart_time, found.node.data_dir) == (
        name,
        300.0,
        f"/opt/{name}",
    )
    assert found.node.api.tls.files == ("nomad/ca.pem", "nomad/client.pem", "nomad/client.key")
    assert (found.web.listen, found.reports.url) == ((":19642",), "http://{host}:19642")


@pytest.mark.parametrize(("group", "mode"), [(None, 0o600), (os.getegid(), 0o640)], ids=["owner", "group"])
def test_other_users_cannot_read_a_written_secret(group, mode, tmp_path):
    path = written(tmp_path, "old")
    path.chmod(0o666)
    write_file(path, "hush", group)
    assert (path.read_text(), path.stat().st_mode & 0o777) == ("hush", mode)


def test_a_rewritten_file_keeps_its_owner_group_and_mode(tmp_path, monkeypatch):
    """Only root can give a file to another user, so the test also checks the call of ``chown``."""
    path = written(tmp_path, "old")
    path.chmod(0o640)
    if os.geteuid() == 0:
        os.chown(path, 1234, 5678)
    old, chown = path.stat(), Mock(wraps=os.chown)
    monkeypatch.setattr(os, "chown", chown)
    rewrite_file(path, "new")
    new = path.stat()
    assert path.read_text() == "new"
    assert (new.st_uid, new.st_gid, new.st_mode) == (old.st_uid, old.st_gid, old.st_mode)
    chown.assert_called_once_with(ANY, old.st_uid, old.st_gid)


@pytest.mark.parametrize(
    ("more", "option", "expected"),
    [
        ({}, None, None),
        ({"restart_time": 1200}, None, 1200),
        ({"restart_time": 0}, None, 0),
        ({"restart_time": 1200}, 0, 0),
    ],
    ids=["file of 0.6.0", "from the file", "turned off", "the option wins"],
)
def test_a_new_host_gets_the_restart_time(more, option, expected, tmp_path):
    settings = {"cluster": "prod", "port": 19641, "identity": [], "members": [], "files": SECRETS} | more
    joined = read_join_file(written(tmp_path, json.dumps({"raft_exporter_join": {"vault": settings}})))
    assert SetupOptions(None, None, joined, restart_time=option).restart_time_of("vault") == expected
