"""The official Helm charts with the values in deploy/examples.

The environment variable CHARTS names a folder with the charts, as `helm pull --untar` writes them.
"""

import os
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from tests.systems.variants import EXAMPLES

RAFT = "server.ha.enabled=true,server.ha.raft.enabled=true"
SETTINGS = {"vault": RAFT, "openbao": RAFT, "consul": "server.replicas=3", "rqlite": "replicaCount=3"}


@pytest.mark.parametrize("system", SETTINGS)
def test_each_server_pod_has_the_label_of_the_pod_monitor_and_a_sidecar(system):
    chart = Path(os.environ.get("CHARTS", "")) / system
    if not (chart / "Chart.yaml").is_file() or shutil.which("helm") is None:
        pytest.skip(f"needs helm, and the official chart in $CHARTS/{system}")
    values = ["--values", EXAMPLES / system / "values.yaml", "--set", SETTINGS[system]]
    rendered = subprocess.check_output(["helm", "template", system, chart, *values], text=True)
    (servers,) = (each for each in yaml.safe_load_all(rendered) if each and each["kind"] == "StatefulSet")
    pod = servers["spec"]["template"]
    assert pod["metadata"]["labels"]["raft-cluster"] == system
    if system == "rqlite":
        assert servers["metadata"]["name"] == "rqlite", "the documented patch adds the sidecar by this name"
        return
    server, sidecar = pod["spec"]["containers"]
    assert sidecar["name"] == "raft-exporter"
    mounts = {each["name"]: each["mountPath"] for each in server["volumeMounts"]}
    assert all(mounts[each["name"]] == each["mountPath"] for each in sidecar.get("volumeMounts", ()))
