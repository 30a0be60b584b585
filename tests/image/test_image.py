"""The image, built by its Dockerfile and run as docs/installation.md describes.

The variable IMAGE_ARCHIVE names a file of ``docker save`` to test instead.
"""

import json
import os
import re
from pathlib import Path

import pytest
import requests

from lab.alert_log import ReceivedAlert
from lab.monitoring import Alerting
from lab.programs import find
from lab.servers.cluster import Cluster
from lab.servers.variants import VARIANTS
from lab.waiting import require
from raft_exporter import __version__
from raft_exporter.demo.cluster import until
from raft_exporter.demo.ports import free_ports
from tests.cli.commands import printed
from tests.image.engine import IMAGE, Engine, create_base

pytestmark = pytest.mark.part("image")


@pytest.fixture(scope="module")
def engine(tmp_path_factory):
    podman = find("podman")
    find("runc")
    engine = Engine(podman, tmp_path_factory.mktemp("podman"))
    try:
        if archive := os.environ.get("IMAGE_ARCHIVE"):
            engine.load(archive)
        else:
            engine.build(create_base(find("mmdebstrap"), find("micromamba")))
        yield engine
    finally:
        engine.close()


def test_the_metadata_and_the_version_are_correct(engine):
    (image,) = json.loads(engine("image", "inspect", IMAGE).stdout)
    config = image["Config"]
    assert (config["User"], config["StopSignal"]) == ("65532:65532", "SIGTERM")
    assert (config["Entrypoint"], config["Cmd"]) == (["raft-exporter"], ["run"])
    assert image["Healthcheck"]["Test"] == ["CMD", "raft-exporter", "healthcheck"]
    assert image["Labels"]["org.opencontainers.image.version"] == __version__
    assert engine.run("--version").stdout == f"raft-exporter, version {__version__}\n"


def shell(engine: Engine, script: str) -> str:
    return engine.run("-c", script, options=("--rm", "--entrypoint=sh")).stdout


def test_the_user_is_not_root_and_no_file_has_setuid_or_setgid(engine):
    assert (
        shell(engine, "id -u; id -g; find / -xdev -type f -perm /6000 2>/dev/null; true") == "65532\n65532\n"
    )


def test_only_two_directories_are_writable(engine):
    places = "/ /etc /tmp /opt/raft-exporter /run/raft-exporter /var/lib/raft-exporter"
    writable = shell(
        engine, f"for place in {places}; do touch $place/x 2>/dev/null && echo $place; done; true"
    )
    assert writable.split() == ["/run/raft-exporter", "/var/lib/raft-exporter"]


def test_the_image_contains_no_compiler_and_no_pip(engine):
    commands = "cc c++ gcc g++ clang ld as make go pip pip3 hatchling"
    assert shell(engine, f"for name in {commands}; do command -v $name; done; true") == ""
    modules = "('pip', 'ensurepip', 'hatchling', 'pytest')"
    code = f"from importlib.util import find_spec; print([name for name in {modules} if find_spec(name)])"
    assert shell(engine, f'python3 -c "{code}"') == "[]\n"
    assert shell(engine, "ls /src /build /dist 2>/dev/null; true") == ""


def test_all_that_the_image_adds_has_its_licence_and_no_debug_symbols(engine):
    packages = "/opt/raft-exporter/lib/python3*/site-packages"
    count = "find $each -type f \\( -name 'LICEN*' -o -name 'COPYING*' \\) | wc -l"
    texts = shell(engine, f"for each in {packages}/*.dist-info; do {count}; done").split()
    assert (len(texts) > 20, "0" in texts) == (True, False)
    libraries = "find /opt/raft-exporter -type f -name '*.so*'"
    assert "msgspec" in shell(engine, libraries)
    assert "readline" not in shell(engine, libraries)
    # The names of the sections are at the end of a library. The code of a Rust library has them too.
    section_names = shell(engine, f"{libraries} -exec tail -c 8192 {{}} + | grep -ao '[.][a-z_]*'").split()
    assert (".text" in section_names, ".debug_info" in section_names) == (True, False)


@pytest.mark.parametrize("command", ["run", "healthcheck"])
def test_python_compiles_no_module_at_the_start(command, engine):
    options = ("--rm", "--entrypoint=python3")
    log = engine.run("-v", "-m", "raft_exporter", command, "--help", options=options).stderr
    loaded = re.findall(r"^# code object from '?(.*?)'?$", log, re.MULTILINE)
    assert loaded
    assert [path for path in loaded if path.endswith(".py")] == []


def test_the_container_serves_is_healthy_stops_on_sigterm_and_starts_again(engine):
    url = f"http://127.0.0.1:{free_ports(1)[0]}"
    store = Path("/var/lib/raft-exporter/raft-exporter.db")
    options = ("--detach", "--name=sidecar", f"--env=RAFT_EXPORTER_HEALTHCHECK_URL={url}")
    engine.run("run", "--listen", url.removeprefix("http://"), "--store", str(store), options=options)
    for start in range(2):
        if start:
            engine("start", "sidecar")
        until(
            "the container is healthy",
            lambda: not engine("healthcheck", "run", "sidecar", check=False).returncode,
        )
        assert requests.get(f"{url}/", timeout=10).headers["Content-Type"].startswith("text/html")
        engine("exec", "sidecar", "test", "-S", "/run/raft-exporter/observer.sock")
        engine("stop", "--time=10", "sidecar")
        assert engine("inspect", "--format={{.State.ExitCode}}", "sidecar").stdout == "0\n"
    assert shell(engine, f"ls {store}").split() == [str(store)]
    result = engine.run("healthcheck", "--url", url, options=("--rm",), check=False)
    refused = f"raft-exporter: the sidecar at {url} is not healthy: Connection refused\n"
    assert (result.returncode, result.stderr.endswith(refused)) == (1, True)


def test_the_image_pages_when_a_secured_vault_loses_its_quorum(engine, home):
    owned = ["sh", "-c", 'chown -R 65532 "$0"; exec "$@"', str(home.path)]
    exporter = [*owned, *engine.command("--rm", "--no-healthcheck", f"--volume={home.path}:{home.path}")]
    cluster = home.run(Cluster("vault", VARIANTS["getting-started"], home.path, exporter=exporter))
    assert engine.run("rules", options=["--rm"]).stdout == printed("rules")
    alerting = home.run(Alerting(home.path, {"prod": cluster.targets}))
    require("the rules see all voters", lambda: alerting.sees_whole("prod"))
    for server in cluster.followers():
        server.kill()
    received = require("a page", lambda: alerting.alert_log("prod").status_changes())
    assert received == {ReceivedAlert("pager", "RaftQuorumLost"): ("firing",)}
