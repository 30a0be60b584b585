"""The commands that import each module on first use. Only a process of its own does that."""

import ssl
import subprocess
import sys

import pytest
import trustme
from msgspec.structs import replace

from raft_exporter.cluster.states import Reason, State
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_types import HealthView
from tests.cli.commands import run
from tests.serving import closed_port
from tests.web.fake_sidecar import FakeSidecar, cluster, member, offline_check

PROGRAM = """import atexit, sys
from raft_exporter.cli import main
atexit.register(lambda: print("\\nmodules:", sys.get_lazy_imports(), *sys.modules))
main()"""


def in_process_of_its_own(*words):
    """Return the exit code and both outputs, the mode of the imports, and the imported modules."""
    done = subprocess.run(
        [sys.executable, "-W", "error", "-c", PROGRAM, *map(str, words)],
        capture_output=True,
        text=True,
        check=False,
    )
    output, _, imports = done.stdout.rpartition("\nmodules: ")
    mode, *modules = imports.split()
    return (done.returncode, output, done.stderr), mode, set(modules)


def usual(*words):
    result = run(*words)
    return result.exit_code, result.stdout, result.stderr


@pytest.mark.parametrize("command", ["status", "health", "events", "safe-to-restart n2"])
def test_a_question_has_its_usual_answer_without_the_modules_of_the_sidecar(sidecar, command):
    view = cluster(member("n1"), member("n2", State.OFFLINE, Reason.REFUSED))
    sidecar.view = replace(view, health=HealthView("warning", (offline_check("n2"),)))
    sidecar.note(EntryKind.STATE, "n2", State.OFFLINE)
    words = *command.split(), "--url", sidecar.url
    result, _, modules = in_process_of_its_own(*words)
    assert "n2" in result[1]
    assert result == usual(*words)
    assert not modules & {
        "asyncio",
        "yaml",
        "raft_exporter.config.schema",
        "raft_exporter.views.cluster_view",
    }


@pytest.mark.parametrize("name", ["127.0.0.1", "other.example"])
def test_tls_and_its_errors_are_the_usual_ones(tmp_path, name):
    authority, context = trustme.CA(), ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    authority.issue_cert(name).configure_cert(context)
    authority.cert_pem.write_to_path(tmp_path / "ca")
    with FakeSidecar(tls=context) as sidecar:
        words = "status", "--url", sidecar.url, "--ca-file", tmp_path / "ca"
        assert in_process_of_its_own(*words)[0] == usual(*words)


@pytest.mark.parametrize("option", ["--url", "--node"])
def test_a_closed_port_gives_the_usual_line(option):
    words = "status", option, f"http://{closed_port()}"
    assert in_process_of_its_own(*words)[0] == usual(*words)


@pytest.mark.parametrize("command", ["run", "maintenance"])
def test_the_sidecar_and_a_maintenance_import_their_modules_at_the_start(command):
    assert in_process_of_its_own(command, "--help")[1] == "normal"
