"""``setup`` refuses the folders that OpenSSL accepts and Go rejects, and no others."""

import codecs
import subprocess

import pytest

from lab.programs import find
from raft_exporter.cli.host_setup.tls_folder import check_folder, folder_warnings
from raft_exporter.runtime.errors import SetupError

pytestmark = pytest.mark.lab

HOST = "127.0.0.1"
NEGATIVE, PSS_KEY = "-set_serial -5", "-newkey rsa-pss"


def issue(folder, name, issuer=None, options=""):
    """Write NAME.crt and NAME.key with openssl, because trustme issues no such certificates."""
    extension = f"subjectAltName=IP:{HOST}" if name == "tls" else "basicConstraints=critical,CA:true"
    command = f"req -config /dev/null -x509 -nodes -days 900 -subj /CN={name} -addext {extension} {options}"
    command += f" -keyout {name}.key -out {name}.crt"
    command += "" if "-newkey" in options else " -newkey ec -pkeyopt ec_paramgen_curve:P-256"
    command += f" -CA {issuer}.crt -CAkey {issuer}.key" if issuer else ""
    subprocess.run([find("openssl"), *command.split()], cwd=folder, check=True, capture_output=True)
    return (folder / f"{name}.crt").read_bytes()


def write(folder, *, root="", middle="", leaf="", unused="", ca_file=lambda root, _: root):
    """Write a folder with an intermediate CA. ``ca_file`` gets the root, and a CA that nothing uses."""
    (folder / "ca.crt").write_bytes(
        ca_file(issue(folder, "root", None, root), issue(folder, "unused", None, unused))
    )
    intermediate = issue(folder, "middle", "root", middle)
    (folder / "tls.crt").write_bytes(issue(folder, "tls", "middle", leaf) + intermediate)
    return folder


def trusted(pem):
    return pem.replace(b" CERTIFICATE", b" TRUSTED CERTIFICATE")


REFUSED = {
    "BOM": (
        {"ca_file": lambda root, other: other + codecs.BOM_UTF8 + root},
        "ca.crt: a CA follows a byte order",
    ),
    "trusted": ({"ca_file": lambda root, other: other + trusted(root)}, 'ca.crt: .* "TRUSTED CERTIFICATE"'),
    "negative leaf": ({"leaf": NEGATIVE}, "tls.crt: .* negative serial"),
    "negative intermediate": ({"middle": NEGATIVE}, "tls.crt: .* negative serial"),
    "negative root": ({"root": NEGATIVE}, "ca.crt: .* negative serial"),
    "PSS leaf": ({"leaf": PSS_KEY}, "tls.crt: .* RSA-PSS key"),
    "PSS intermediate": ({"middle": PSS_KEY}, "tls.crt: .* RSA-PSS key"),
    "PSS root": ({"root": PSS_KEY, "ca_file": bytes.__add__}, "ca.crt: .* RSA-PSS key"),
}
ACCEPTED = {
    "usual": {},
    "CRLF": {"ca_file": lambda root, other: (other + root).replace(b"\n", b"\r\n")},
    "BOM before an unused CA": {"ca_file": lambda root, other: root + codecs.BOM_UTF8 + other},
    "unused trusted": {"ca_file": lambda root, other: trusted(other) + root},
    "in both forms": {"ca_file": lambda root, _: trusted(root) + root},
    "unused negative": {"unused": NEGATIVE, "ca_file": bytes.__add__},
    "unused PSS": {"unused": PSS_KEY, "ca_file": bytes.__add__},
    "serial zero": {"root": "-set_serial 0", "leaf": "-set_serial 0"},
    "PSS signature with an RSA key": {
        "middle": "-newkey rsa:2048",
        "leaf": "-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest",
    },
}


@pytest.mark.parametrize("kind", REFUSED)
def test_a_folder_that_prometheus_rejects_is_refused_unless_it_is_in_use(kind, tmp_path):
    options, words = REFUSED[kind]
    with pytest.raises(SetupError, match=words) as raised:
        check_folder(write(tmp_path, **options), [HOST])
    check_folder(tmp_path, [HOST], is_in_use=True)
    assert list(folder_warnings(tmp_path)) == [str(raised.value)]


@pytest.mark.parametrize("kind", ACCEPTED)
def test_a_folder_that_prometheus_can_use_passes(kind, tmp_path):
    check_folder(write(tmp_path, **ACCEPTED[kind]), [HOST])
    assert list(folder_warnings(tmp_path)) == []
