from raft_exporter.runtime.system_cas import trust_system_cas


def test_openssl_gets_the_first_bundle_that_exists(tmp_path):
    bundles = [str(tmp_path / name) for name in ("debian", "fedora", "suse")]
    for name in ("fedora", "suse"):
        (tmp_path / name).touch()
    environment = {"SSL_CERT_FILE": ""}
    trust_system_cas(environment, bundles)
    assert environment == {"SSL_CERT_FILE": bundles[1], "SSL_CERT_DIR": "/etc/ssl/certs"}


def test_the_variables_of_the_user_take_precedence():
    environment = {"SSL_CERT_FILE": "own.pem", "SSL_CERT_DIR": "own"}
    trust_system_cas(environment)
    assert environment == {"SSL_CERT_FILE": "own.pem", "SSL_CERT_DIR": "own"}


def test_without_a_bundle_openssl_does_not_use_the_directory_of_the_build(tmp_path):
    environment = {}
    trust_system_cas(environment, [str(tmp_path / "missing")])
    assert environment["SSL_CERT_FILE"] == str(tmp_path / "missing")
