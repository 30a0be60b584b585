"""The upgrade script of docs/kubernetes.md, with real sidecars and a stand-in for kubectl."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from raft_exporter.demo.cluster import TOKEN
from tests.integration.scrape import until_healthy, until_state

pytestmark = pytest.mark.lab

PAGE = Path(__file__).parents[2] / "docs" / "kubernetes.md"
PODS = ["vault-0", "vault-1", "vault-2"]
KUBECTL = """
urls=($URLS)
in_pod() { "$PYTHON" -m raft_exporter "${@:2}" --url "${urls[${1##*-}]}" >&2; }
kubectl() {
  case "$*" in
    get*) echo 4 ;;
    "set image"*) echo "${3#pod/}" ;;
    wait*"restartCount}=5 "*) [ "$2" != "pod/$NOT_PULLED" ] ;;
    exec*) words=("${@:7}"); in_pod "$2" "${words[@]/2m/${WAIT:-2m}}" ;;
    *) return 1 ;;
  esac
}
"""


@pytest.fixture
def cluster(home, raftnodes):
    cluster = home.cluster()
    until_healthy(cluster)
    return cluster


def upgrade(cluster, **variables):
    """Return the exit code of the script, and the pods that got the new image."""
    (script,) = re.findall(r"^```sh\n(image=.*?)^```", PAGE.read_text(), re.MULTILINE | re.DOTALL)
    urls = " ".join(sidecar.url for sidecar in cluster.sidecars.values())
    env = os.environ | {"URLS": urls, "PYTHON": sys.executable, "RAFT_EXPORTER_TOKEN": TOKEN} | variables
    command = ["bash", "-c", KUBECTL + script]
    result = subprocess.run(command, env=env, stdout=subprocess.PIPE, text=True, timeout=300, check=False)
    return result.returncode, result.stdout.split()


def test_all_pods_are_updated(cluster):
    assert upgrade(cluster) == (0, PODS)


def test_an_image_that_is_not_pulled_stops_the_upgrade(cluster):
    assert upgrade(cluster, NOT_PULLED="vault-1") == (1, PODS[:2])


def test_a_pod_that_does_not_become_safe_stops_the_upgrade(cluster):
    cluster.nodes["n3"].kill()
    until_state(cluster.sidecars, "n3", "offline")
    assert upgrade(cluster, WAIT="1s") == (1, PODS[:1])
