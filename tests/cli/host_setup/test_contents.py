"""Which content each file of a sidecar gets."""

import os
import ssl

import pytest
import trustme

from raft_exporter.cli.host_setup import files
from raft_exporter.cli.host_setup.contents import choose
from raft_exporter.cli.host_setup.files import CERT, KEY, NODE_TOKEN, Content
from raft_exporter.config.secret_dir import SECRET
from raft_exporter.runtime.errors import SetupError

GIVEN = {NODE_TOKEN: Content("given\n", "the join file")}


def chosen(folder, on_disk, given=GIVEN, replace=()):
    for name, text in on_disk.items():
        (folder / name).write_text(text)
    return choose({NODE_TOKEN: folder / NODE_TOKEN}, given, replace)


@pytest.mark.parametrize(
    ("on_disk", "given", "replace", "wanted", "missing", "differs", "old"),
    [
        ({}, GIVEN, [], "given", True, False, None),
        ({NODE_TOKEN: "\ufeffgiven\r\n"}, GIVEN, ["token"], "given", False, False, None),
        ({NODE_TOKEN: "present"}, GIVEN, ["tls"], "present", False, True, None),
        ({NODE_TOKEN: "present"}, GIVEN, ["token"], "given", False, False, "present"),
        ({NODE_TOKEN: ""}, GIVEN, ["token"], "given", True, False, None),
        ({NODE_TOKEN: "present", "node.token.setup-new": "new"}, {}, [], "new", False, False, "present"),
        ({NODE_TOKEN: "present", "node.token.setup-old": "old"}, {}, [], "present", False, False, "old"),
    ],
)
def test_a_file_changes_if_it_is_missing_if_asked_or_after_an_interruption(
    *, on_disk, given, replace, wanted, missing, differs, old, tmp_path
):
    found = chosen(tmp_path, on_disk, given, replace)
    assert (found.wanted[NODE_TOKEN].text, bool(found.missing)) == (f"{wanted}\n", missing)
    assert bool(found.differing) is differs
    assert [each.text.strip() for each in found.replaced.values()] == ([old] if old else [])


def test_an_empty_file_is_an_error_unless_it_is_replaced(tmp_path):
    with pytest.raises(SetupError, match="the file is empty"):
        chosen(tmp_path, {NODE_TOKEN: ""})


def test_a_secret_is_new_only_if_no_file_has_one(tmp_path):
    paths = {SECRET: tmp_path / SECRET}
    assert choose(paths, {}, []).has_new_secrets
    assert not choose(paths, {SECRET: GIVEN[NODE_TOKEN]}, []).has_new_secrets


def pair():
    issued = trustme.CA().issue_cert("client")
    return {CERT: issued.cert_chain_pems[0].bytes().decode(), KEY: issued.private_key_pem.bytes().decode()}


def test_a_missing_certificate_comes_with_its_key(tmp_path):
    (tmp_path / KEY).write_text(pair()[KEY])
    given = {name: Content(text, "the shell") for name, text in pair().items()}
    assert choose({name: tmp_path / name for name in given}, given, []).wanted == given


def test_a_certificate_and_its_key_match_at_each_moment_of_their_replacement(tmp_path, monkeypatch):
    old, new = ({tmp_path / name: text for name, text in pair().items()} for _ in range(2))
    for path, text in old.items():
        path.write_text(text)
    rename, moments = os.replace, []

    def rename_and_load(source, target):
        rename(source, target)
        moments.append(ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_cert_chain(*old))

    monkeypatch.setattr(os, "replace", rename_and_load)
    files.replace_together(old, new, os.getgid())
    assert len(moments) == 6
    assert {path: path.read_text() for path in tmp_path.iterdir() if not path.is_symlink()} == new
