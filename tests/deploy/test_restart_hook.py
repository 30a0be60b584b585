"""The preStop hooks and the scripts for pods in the docs, run as they are written there."""

import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml
from click.testing import CliRunner
from msgspec.structs import replace

from raft_exporter.cli import main
from raft_exporter.health.advice.restart import RestartAdvice
from tests.cli.conftest import clock
from tests.web.fake_sidecar import TOKEN, FakeSidecar, cluster, member

__all__ = ["clock"]

PAGE = Path(__file__).parents[2] / "docs" / "operations.md"


def containers() -> dict[str, Any]:
    (text,) = re.findall(r"^```yaml\n(spec:.*?)^```", PAGE.read_text(), re.MULTILINE | re.DOTALL)
    return {each["name"]: each for each in yaml.safe_load(text)["spec"]["containers"]}


class Busy(FakeSidecar):
    """A sidecar that allows the restart of its node after ``refusals`` requests."""

    refusals = 0

    def restart_advice(self, peer: str) -> RestartAdvice:
        self.refusals -= 1
        return replace(super().restart_advice(peer), safe=self.refusals < 0)


def hook(container, folder, functions):
    """Run the hook of a container with these shell functions, and return its output."""
    shell, flag, script = containers()[container]["lifecycle"]["preStop"]["exec"]["command"]
    script = functions + script.replace("/run/raft-exporter", str(folder))
    return subprocess.check_output(
        [shell, flag, script], env={"PATH": "/usr/bin:/bin"}, timeout=60, text=True
    )


@pytest.mark.parametrize("code", [0, 1])
def test_the_server_stops_as_soon_as_the_hook_of_the_sidecar_has_ended(tmp_path, code):
    counts_seconds = "sleep() { printf .; }; "
    assert hook("orders", tmp_path, counts_seconds) == "." * 70
    hook("raft-exporter", tmp_path, f"alias raft-exporter='exit_with {code}'; exit_with() {{ return $1; }}\n")
    assert hook("orders", tmp_path, counts_seconds) == ""


def test_the_sidecar_runs_until_the_restart_is_safe(clock):
    *_, script = containers()["raft-exporter"]["lifecycle"]["preStop"]["exec"]["command"]
    program, *arguments = script.partition(";")[0].split()
    sidecar = Busy(cluster(member("n1"), member("n2")))
    sidecar.refusals = 20
    with sidecar:
        options = ["--url", sidecar.url]
        result = CliRunner().invoke(main, [*arguments, *options], env={"RAFT_EXPORTER_TOKEN": TOKEN})
    assert (program, result.exit_code) == ("raft-exporter", 0)
    assert clock.now == 100.0 + 20 * 0.5 + 2.0


KUBECTL = """
sleep() { :; }
kubectl() {
  case "$*" in
    *--back*) echo "wait at $2"; [ "$FAULT" != "does not rejoin" ] ;;
    *safe-to-restart*) for pod; do :; done; echo "$pod" ;;
    *"maintenance start"*) echo "mute $9 at $2"; [ "$FAULT" != "$9 is unsafe" ] ;;
    delete*) echo "delete $3"; keys=0 ;;
    *unseal) keys=$((keys + 1)); echo "unseal $3" ;;
    *status) [ "$keys" = 2 ] && [ "$FAULT" != "$2 does not start" ] ;;
  esac
}
"""
"""A cluster that needs two keys for each unseal, and advises to restart the last of the named pods."""


def restart_pods(fault=""):
    (script,) = re.findall(r'^```sh\n(remaining="vault-0.*?)^```', PAGE.read_text(), re.MULTILINE | re.DOTALL)
    command, variables = ["sh", "-c", KUBECTL + script], {"PATH": "/usr/bin:/bin", "FAULT": fault}
    result = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=10, check=False)
    assert result.returncode == bool(fault)
    return result.stdout.splitlines()


def test_each_pod_is_muted_at_another_pod_and_unsealed_before_the_next_one():
    assert restart_pods() == [
        step
        for pod, other in (("vault-2", "vault-0"), ("vault-1", "vault-0"), ("vault-0", "vault-1"))
        for step in (f"mute {pod} at {other}", f"delete {pod}", f"unseal {pod}", f"unseal {pod}")
    ] + ["wait at vault-1"]


def test_no_further_pod_is_deleted_if_a_restart_is_not_safe():
    assert [each for each in restart_pods("vault-1 is unsafe") if "delete" in each] == ["delete vault-2"]


@pytest.mark.parametrize("fault", ["vault-0 does not start", "does not rejoin"])
def test_the_script_fails_if_the_last_pod_does_not_return(fault):
    assert "delete vault-0" in restart_pods(fault)
