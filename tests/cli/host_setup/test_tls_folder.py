"""Each fault of the folder in ``--tls-dir`` gets one line."""

import codecs
from datetime import UTC, datetime, timedelta

import pytest
import trustme

from lab.certificates import write_tls_dir
from raft_exporter.cli.host_setup import tls_folder
from raft_exporter.cli.host_setup.tls_folder import check_folder, folder_warnings
from raft_exporter.config import web_file
from raft_exporter.health.inputs.certificates import SERVED_KEY
from raft_exporter.runtime.errors import SetupError
from raft_exporter.sources import certificate_files

ROOT = trustme.CA()
CA = ROOT.create_child_ca()
HOST = "10.0.0.1"


def days(number):
    return datetime.now(UTC) + timedelta(days=number)


def fault(folder, names=(HOST,)):
    with pytest.raises(SetupError) as raised:
        check_folder(folder, names)
    (line,) = str(raised.value).splitlines()
    return line.replace(f"{folder}/", "")


@pytest.mark.parametrize("trusted", [ROOT, CA], ids=["root", "intermediate"])
@pytest.mark.parametrize("saved", [bytes, lambda text: b"\xef\xbb\xbf" + text.replace(b"\n", b"\r\n")])
def test_good_files_pass(trusted, saved, tmp_path):
    write_tls_dir(tmp_path, CA, HOST, "*.example.org")
    trusted.cert_pem.write_to_path(tmp_path / "ca.crt")
    for file in tmp_path.iterdir():
        content = saved(file.read_bytes())
        file.write_bytes(content.removeprefix(codecs.BOM_UTF8) if file.name == "ca.crt" else content)
    for names in ([HOST], ["10.0.0.2", "n1.example.org"], []):
        check_folder(tmp_path, names)
    assert not list(folder_warnings(tmp_path))


@pytest.mark.parametrize(
    ("names", "options", "words"),
    [
        ([HOST], {"not_after": days(-3)}, "tls.crt: the certificate expired 3 days ago"),
        ([HOST], {"not_before": days(3)}, "becomes valid only in 3 days"),
        (["n1.example"], {"common_name": HOST}, f"not valid for {HOST}, to which"),
        (["n1.example", "10.0.0.2"], {}, "It has n1.example, 10.0.0.2"),
        ([HOST, "server.dc1.consul"], {}, "is the certificate of a server (server.dc1.consul)"),
    ],
)
def test_a_wrong_certificate(names, options, words, tmp_path):
    assert words in fault(write_tls_dir(tmp_path, CA, *names, **options))


def test_a_ca_with_a_byte_order_mark_is_refused_because_prometheus_gets_a_copy(tmp_path):
    file = write_tls_dir(tmp_path, CA, HOST) / "ca.crt"
    file.write_bytes(codecs.BOM_UTF8 + file.read_bytes())
    assert fault(tmp_path).startswith("ca.crt begins with a byte order mark (BOM), which Prometheus rejects")


def test_the_sidecar_serves_a_certificate_and_a_key_with_byte_order_marks(tmp_path):
    write_tls_dir(tmp_path, CA, HOST)
    for file in (tmp_path / "tls.crt", tmp_path / "tls.key"):  # as after cat of several such files
        file.write_bytes(file.read_bytes().replace(b"-----BEGIN", codecs.BOM_UTF8 + b"-----BEGIN"))
    check_folder(tmp_path, [HOST])
    (tmp_path / "web.yml").write_text("tls_server_config: {cert_file: tls.crt, key_file: tls.key}")
    assert tls_folder._handshake(web_file.load(tmp_path / "web.yml").context, tmp_path, HOST) is None
    assert certificate_files.read(SERVED_KEY, str(tmp_path / "tls.crt")).names == (HOST,)


def test_a_comment_in_a_bundle_of_cas_may_have_another_encoding(tmp_path):
    file = write_tls_dir(tmp_path, CA, HOST) / "ca.crt"
    file.write_bytes("# B\u00fcro\n".encode("latin-1") + file.read_bytes())
    check_folder(tmp_path, [HOST])


def test_a_file_in_utf_16_is_refused_with_that_cause(tmp_path):
    file = write_tls_dir(tmp_path, CA, HOST) / "tls.crt"
    file.write_text(file.read_text(), encoding="utf-16")
    assert fault(tmp_path) == "tls.crt begins with the byte order mark (BOM) of UTF-16: save it as UTF-8"


def test_a_common_name_is_not_enough_for_prometheus(tmp_path):
    write_tls_dir(tmp_path, CA, HOST, common_name="n1.example")
    assert "not valid for n1.example" in fault(tmp_path, ["n1.example"])


@pytest.mark.parametrize(
    ("name", "content", "words"),
    [
        ("tls.key", None, "tls.key: No such file"),
        ("ca.crt", b"", "ca.crt: expected a certificate as PEM"),
        ("tls.crt", b"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n", "one is damaged"),
        ("tls.key", CA.issue_cert(HOST).private_key_pem.bytes(), "tls.key is not the key of"),
        ("tls.key", trustme.CA(key_type=trustme.KeyType.RSA).private_key_pem.bytes(), "is not the key of"),
        ("ca.crt", trustme.CA().cert_pem.bytes(), "tls.crt is not issued by a CA in ca.crt"),
        ("ca.crt", CA.issue_cert("a", not_after=days(-3)).cert_chain_pems[0].bytes(), "the CA expired"),
    ],
    ids=["missing", "empty", "damaged", "other key", "other kind of key", "other CA", "expired CA"],
)
def test_a_wrong_file(name, content, words, tmp_path):
    (write_tls_dir(tmp_path, CA, HOST) / name).unlink()
    if content is not None:
        (tmp_path / name).write_bytes(content)
    assert words in fault(tmp_path)


def test_a_missing_folder(tmp_path):
    assert "expected a folder with tls.crt, tls.key and ca.crt" in fault(tmp_path / "missing")


def test_a_certificate_that_is_due_and_an_open_key_get_warnings(tmp_path):
    write_tls_dir(tmp_path, CA, HOST, not_after=days(3)).chmod(0o755)
    (tmp_path / "tls.key").chmod(0o644)
    due, key = folder_warnings(tmp_path)
    assert "tls.crt expires in 3 days" in due
    assert "each user of this host can read" in key


@pytest.mark.parametrize("order", [list, reversed], ids=["expired first", "expired last"])
def test_an_expired_ca_beside_a_valid_one_passes_as_during_a_rotation(order, tmp_path):
    file = write_tls_dir(tmp_path, CA, HOST) / "ca.crt"
    expired = trustme.CA().issue_cert("old", not_after=days(-3)).cert_chain_pems[0].bytes()
    file.write_bytes(b"".join(order([expired, file.read_bytes()])))
    check_folder(tmp_path, [HOST])
