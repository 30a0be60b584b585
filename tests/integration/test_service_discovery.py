"""Prometheus discovers the sidecars through ``/sd`` while members join and leave."""

from functools import partial

import pytest
import requests
import yaml

from lab.monitoring import Monitoring
from lab.programs import find
from raft_exporter.demo.cluster import SidecarProcess, until
from raft_exporter.demo.monitoring import Watch
from tests.integration.scrape import PATIENCE, Scrape

pytestmark = pytest.mark.lab

RELABELLING = [
    {"target_label": "cluster", "replacement": "test"},
    {"source_labels": ["__meta_raft_peer"], "target_label": "node"},
]


def start_prometheus(home, jobs):
    """Run Prometheus. Each job discovers its targets from a list of sidecars."""
    # Update the targets sooner. The default is 5 s.
    sooner = "--scrape.discovery-reload-interval=100ms"
    monitoring = Monitoring(home.path, Watch({}), lambda command: [*command, sooner])
    scrapes = [
        {
            "job_name": job,
            "http_sd_configs": [{"url": f"{each.url}/sd", "refresh_interval": "1s"} for each in sidecars],
            "relabel_configs": RELABELLING,
        }
        for job, sidecars in jobs.items()
    ]
    config = {"global": {"scrape_interval": "1s"}, "scrape_configs": scrapes}
    (home.path / "prometheus.yml").write_text(yaml.safe_dump(config))
    home.run(monitoring.prometheus)
    return monitoring


def has(monitoring, job, expected):
    """Return whether a job has exactly these targets (scrape URL by node), and all are up."""
    targets = [each for each in monitoring.targets() if each["scrapePool"] == job]
    for target in targets:
        address, node = target["discoveredLabels"]["__address__"], target["labels"]["node"]
        labels = {"cluster": "test", "instance": address, "job": job, "node": node}
        assert target["labels"] == labels, "expected only the labels of the job"
    found = {target["labels"]["node"]: target["scrapeUrl"] for target in targets}
    assert len(found) == len(targets), "expected one target for each node"
    return found == expected and all(target["health"] == "up" for target in targets)


def failed_discoveries(monitoring):
    return Scrape(requests.get(f"{monitoring.url}/metrics", timeout=5).text).value(
        "prometheus_sd_http_failures_total"
    )


def urls(sidecars):
    return {node: f"{sidecar.url}/metrics" for node, sidecar in sidecars.items()}


def remove_members(cluster, node):
    """Replace the sidecar of a node by one with the same address that knows no members."""
    cluster.sidecars[node].stop()
    flags = ["--observer", f"unix:{cluster.home / 'unused.sock'}"]
    cluster.sidecars[node] = SidecarProcess(node, cluster.sidecars[node].port, flags, cluster.home)
    cluster.sidecars[node].start()


def listed(sidecar):
    """Return the URLs that a sidecar lists at ``/sd``."""
    answer = requests.get(f"{sidecar.url}/sd", timeout=5)
    return {f"http://{group['targets'][0]}" for group in answer.json()} if answer.ok else set()


def test_targets_follow_the_members_and_are_kept_while_a_sidecar_knows_no_members(home, raftnodes):
    find("prometheus")
    cluster = home.cluster()
    first = urls(cluster.sidecars)
    removed = cluster.followers()[0].id
    without_members, with_members = (each for each in first if each != removed)
    one, other = cluster.sidecars[without_members], cluster.sidecars[with_members]
    prometheus = start_prometheus(home, {"one": [one], "other": [other], "both": [one, other]})
    for job in ("one", "other", "both"):
        until(f"the job {job} has three targets", partial(has, prometheus, job, first), PATIENCE)

    failures = failed_discoveries(prometheus)
    remove_members(cluster, without_members)
    until(f"{without_members} returns no list", lambda: failed_discoveries(prometheus) > failures, PATIENCE)
    cluster.join()
    until("n4 is in the list", lambda: cluster.sidecars["n4"].url in listed(other), PATIENCE)
    cluster.leader().call("POST", "/remove", {"id": removed})
    expected = urls(cluster.sidecars)
    del expected[removed]
    until(f"n4 replaces {removed} in the targets", partial(has, prometheus, "other", expected), PATIENCE)
    # Prometheus has updated its targets in the meantime. Without a list, it keeps the old ones.
    until("the job one has the same targets as before", partial(has, prometheus, "one", first), PATIENCE)
