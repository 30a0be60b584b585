"""The wheel works in an empty virtual environment. The sdist contains all files of the repository."""

import re
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
import requests

from lab.programs import find, need
from raft_exporter import __version__
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS
from raft_exporter.demo.cluster import Process, until
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.packaged_files import ALERT_FILE

pytestmark = pytest.mark.lab  # they need the package index

ROOT = Path(__file__).parents[1]
GRAFANA = ROOT / "grafana"
STATIC = Path("raft_exporter/web/static")
SDIST = f"raft_exporter-{__version__}"


def build(tree: Path, kind: str, to: Path) -> Path:
    """Build a "wheel" or an "sdist" of a source tree without network access."""
    command = [sys.executable, "-m", "hatchling", "build", "--target", kind, "--directory", str(to)]
    subprocess.run(command, cwd=tree, check=True, capture_output=True, timeout=120)
    (built,) = to.iterdir()
    return built


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    return build(ROOT, "wheel", tmp_path_factory.mktemp("wheel"))


@pytest.fixture(scope="module")
def source(tmp_path_factory):
    """Return the extracted sdist."""
    home = tmp_path_factory.mktemp("sdist")
    subprocess.run(["tar", "-xzf", build(ROOT, "sdist", home / "built"), "-C", home], check=True)
    return home / SDIST


@pytest.fixture(scope="module")
def program(wheel, tmp_path_factory):
    """Install the wheel with the packages of requirements.lock only. Return the path of the command."""
    home = tmp_path_factory.mktemp("empty") / "venv"

    def uv(*arguments: str | Path) -> bool:
        command = [str(Path(sys.executable).parent / "uv"), *map(str, arguments)]
        result = subprocess.run(
            command, cwd=home.parent, capture_output=True, text=True, check=False, timeout=300
        )
        if result.returncode:
            raise OSError(result.stderr.strip())
        return True

    install = ("pip", "install", "--python", home / "bin" / "python")
    assert uv("venv", "--no-project", "--python", sys.executable, home)
    need("the package index", lambda: uv(*install, "--require-hashes", "-r", ROOT / "requirements.lock"))
    assert uv(*install, "--offline", "--no-deps", wheel)
    assert uv("pip", "check", "--python", home / "bin" / "python")
    return home / "bin" / "raft-exporter"


def run(program: Path, *arguments: str, cwd: Path) -> str:
    """Run the installed command outside the source tree, and return its output."""
    command = [program, *arguments]
    result = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False, timeout=60)
    assert (result.returncode, result.stderr) == (0, "")
    return result.stdout


def contents(wheel: Path) -> dict[str, bytes]:
    with zipfile.ZipFile(wheel) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


@pytest.mark.parametrize(
    ("command", "origin", "names"),
    [
        ("rules", ROOT / "rules", [Path(ALERT_FILE)]),
        (
            "dashboards",
            GRAFANA,
            [
                path.relative_to(GRAFANA)
                for pattern in ("dashboards/*.json", "provisioning/*/*.yml")
                for path in GRAFANA.glob(pattern)
            ],
        ),
    ],
)
def test_a_command_writes_the_files_of_the_package(command, origin, names, program, tmp_path):
    run(program, command, "--to", "out", cwd=tmp_path)
    out = tmp_path / "out"
    written = {path.relative_to(out): path.read_bytes() for path in out.rglob("*") if path.is_file()}
    copied = {name: re.sub(rb"\A# Written by .*\n.*\n#\n", b"", text) for name, text in written.items()}
    assert copied == {name: (origin / name).read_bytes() for name in names}
    assert names


def test_the_installed_commands_work(program, tmp_path):
    assert run(program, "--version", cwd=tmp_path) == f"raft-exporter, version {__version__}\n"
    listed = run(program, "--help", cwd=tmp_path).partition("Set up:\n")[2]
    names = re.findall(r"^  (\S+)", listed, re.MULTILINE)
    assert {"check-config", "demo", "healthcheck", "run"} <= set(names)
    assert "--system" in run(program, "demo", "--help", cwd=tmp_path)
    (tmp_path / "raft-exporter.yml").write_text("node:\n  id: n1\n")
    checked = run(program, "check-config", "raft-exporter.yml", cwd=tmp_path)
    assert checked == "raft-exporter.yml: ok\n"


@pytest.fixture
def url(program, tmp_path):
    """Run the installed sidecar, and return its URL."""
    address = f"127.0.0.1:{free_ports(1)[0]}"
    process = Process(
        "sidecar",
        [str(program), "run", "--listen", address, "--observer", f"unix:{tmp_path}/observer.sock"],
        tmp_path / "log",
    )
    process.start()

    def answers() -> bool:
        try:
            return requests.get(f"http://{address}/-/healthy", timeout=5).ok
        except requests.RequestException:
            return False

    try:
        until(f"the sidecar serves; see {process.log}", answers)
        yield f"http://{address}"
    finally:
        process.stop()


def test_the_installed_sidecar_serves_metrics_and_the_status_page_and_is_healthy(url, program, tmp_path):
    assert "raft_exporter_build_info" in requests.get(f"{url}/metrics", timeout=10).text
    page = requests.get(f"{url}/", timeout=10)
    assert page.content == (ROOT / STATIC / "index.html").read_bytes()
    parts = {path.name: path.read_bytes() for path in (ROOT / STATIC).iterdir()}
    del parts["index.html"], parts["openapi.json"]
    assert {name: requests.get(f"{url}/page/{name}", timeout=10).content for name in parts} == parts
    manual = set(re.findall(r'(?:href|src)="page/([^"#]+)', page.text)) - parts.keys()
    served = {name for name in manual if requests.get(f"{url}/page/{name}", timeout=10).ok}
    assert served == manual == {"index.html", "runbook.html", "security.html"}
    assert "RaftQuorumLost" in requests.get(f"{url}/page/runbook.html", timeout=10).text
    assert run(program, "healthcheck", "--url", url, cwd=tmp_path) == f"{url}/-/healthy: ok\n"


def test_the_wheel_contains_the_files_of_the_demo_and_of_setup_and_the_licence(wheel):
    inside = contents(wheel)
    for place in (
        "deploy/alertmanager/alertmanager.yml",
        *(f"deploy/examples/{each}/policy.hcl" for each in SERVER_SYSTEMS),
        *(f"deploy/examples/{each}/policy-write-probe.hcl" for each in SERVER_SYSTEMS),
    ):
        assert inside[f"raft_exporter/{place}"] == (ROOT / place).read_bytes()
    information = f"raft_exporter-{__version__}.dist-info"
    assert inside[f"{information}/licenses/LICENSE"] == (ROOT / "LICENSE").read_bytes()
    assert {name.partition("/")[0] for name in inside} == {"raft_exporter", information}


def test_a_wheel_from_the_sdist_equals_a_wheel_from_the_repository(source, wheel, tmp_path):
    assert contents(build(source, "wheel", tmp_path)) == contents(wheel)


def test_the_sdist_contains_every_file_of_the_repository(source):
    git = find("git")
    need("a git checkout", lambda: (ROOT / ".git").exists() or None)
    listed = subprocess.run(
        [git, "ls-files", "-z"], cwd=ROOT, check=True, capture_output=True, text=True
    ).stdout.split("\0")
    committed = {file for name in filter(None, listed) for file in files(ROOT / name)}
    assert len(committed) > 100
    assert {
        file for file in committed if not have_equal_content(source / file.relative_to(ROOT), file)
    } == set()


def files(path: Path) -> list[Path]:
    """Return the file, or the files in a linked directory. An sdist contains no links."""
    return [each for each in (path, *path.glob("*")) if each.is_file()]


def have_equal_content(one: Path, other: Path) -> bool:
    return one.is_file() and one.read_bytes() == other.read_bytes()
