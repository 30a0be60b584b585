"""The preStop hooks and the scripts for pods in the docs, run as they are written there."""

import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml
from click.testing import CliRunner
from msgspec.structs import replace

from lab.programs import find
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


@pytest.fixture
def hook(tmp_path):
    """Run the hook with the address of a sidecar. Return how many seconds it sleeps."""
    find("wget")
    slept = tmp_path / "slept"
    sleep = tmp_path / "sleep"
    sleep.write_text('#!/bin/sh\nprintf "%${1}s" >> ' + str(slept))
    sleep.chmod(0o755)

    def run(address: str) -> int:
        slept.write_text("")
        shell, flag, script = containers()["orders"]["lifecycle"]["preStop"]["exec"]["command"]
        assert "http://127.0.0.1:19641" in script
        script = script.replace("http://127.0.0.1:19641", address)
        path = f"{tmp_path}:/usr/bin:/bin"
        result = subprocess.run([shell, flag, script], env={"PATH": path}, check=False, timeout=60)
        assert result.returncode == 0
        return len(slept.read_text())

    return run


@pytest.mark.lab
@pytest.mark.parametrize("refusals", [0, 3])
def test_the_pod_stops_when_a_restart_of_its_node_is_safe(hook, refusals):
    sidecar = Busy(cluster(member("n1"), member("n2")))
    sidecar.refusals = refusals
    with sidecar:
        assert hook(sidecar.url) == refusals


@pytest.mark.lab
def test_the_pod_stops_after_a_minute_if_no_sidecar_answers(hook):
    assert hook("http://127.0.0.1:1") == 60


def test_the_sidecar_runs_until_the_restart_is_safe(clock):
    *_, script = containers()["raft-exporter"]["lifecycle"]["preStop"]["exec"]["command"]
    (program, *arguments), (_, seconds) = map(str.split, script.split(";"))
    assert int(seconds) > 2, "the other hook can need so long for its next request"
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
