"""What ``doctor`` says in a Kubernetes pod."""

import os
import subprocess

import pytest
from rich.console import Console

from raft_exporter.cli.diagnosis import pod
from raft_exporter.cli.diagnosis.own_steps import reworded
from tests.web.fake_sidecar import member


def shown(parts, width=120):
    console = Console(width=width)
    with console.capture() as capture:
        for part in parts:
            console.print(part)
    return capture.get()


@pytest.mark.parametrize("width", [60, 120])
def test_a_wrapped_command_can_be_pasted(width):
    _, command = pod.log_command("prod-vault-2", "secrets")
    text = shown([command], width)
    words = subprocess.check_output(["sh", "-c", f"printf '%s ' {text.replace('|', 'PIPE')}"], text=True)
    assert "\\\n" in text
    assert words.startswith(
        "kubectl logs prod-vault-2 --namespace secrets PIPE kubectl exec -i prod-vault-2 "
    )
    assert words.endswith("-- raft-exporter doctor --log-file - ")


@pytest.mark.parametrize(("age", "is_new"), [(90, True), (4000, False)])
def test_a_new_pod_names_the_command_that_shows_why_the_last_one_ended(tmp_path, age, is_new):
    (file := tmp_path / "hostname").touch()
    os.utime(file, (1000, 1000))
    text = shown(pod.new_pod("vault-0", "secrets", 1000 + age, file))
    assert ("created 1m30s ago" in text) is is_new
    assert (
        "kubectl get events --namespace secrets --field-selector involvedObject.name=vault-0" in text
    ) is is_new
    assert pod.new_pod("vault-0", "secrets", 1000, tmp_path / "missing") == []


def test_another_member_gets_a_command_that_works_even_if_its_pod_is_pending():
    text = shown(pod.describe_commands([member("vault-2")], "secrets", []))
    assert "kubectl describe pod vault-2 -n secrets" in text


def test_a_command_that_a_step_has_shown_is_not_repeated():
    step = "Find out why. Run: kubectl describe pod vault-2 -n secrets"
    text = shown(pod.describe_commands([member("vault-1"), member("vault-2")], "secrets", [step]))
    assert ("vault-1" in text, "vault-2" in text) == (True, False)


@pytest.mark.parametrize(("name", "stays"), [("vault-0", False), ("vault-1", True)])
def test_it_does_not_send_the_reader_to_doctor_in_its_own_pod(name, stays):
    step = f"Check the disk. Run: kubectl exec {name} -n secrets -c raft-exporter -- raft-exporter doctor"
    assert reworded(step, own={"vault-0"}, others={"vault-1"}) == (step if stays else "Check the disk.")
