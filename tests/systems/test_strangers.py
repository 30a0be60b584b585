"""Who can read the sidecars of a secured Vault, which have a token, but neither a password nor a secret.

The story runs in a process of its own, because it moves into its own network.
"""

import subprocess
import sys
import tarfile
from contextlib import contextmanager
from pathlib import Path

import pytest
import requests
import yaml

from lab.commits import extract
from lab.network import inside
from lab.programs import ENDS_WITH_PARENT
from lab.releases import LAST_RELEASE
from lab.servers.cluster import THIS_CHECKOUT, on_own_hosts, require_hosts
from lab.servers.variants import EXAMPLE
from lab.waiting import PATIENCE, require, within
from raft_exporter.health.verdict.status import REMOVED
from tests.exam.half_working import hosts_file

OPEN = ("/metrics", "/sd", "/-/healthy", "/-/ready", "/page/runbook.html")
GUARDED = ("/", *(f"/api/v1/{each}" for each in ("cluster", "events", "evidence", "configuration", "report")))


@pytest.mark.part("other")
@pytest.mark.usefixtures("namespaces")
def test_strangers_are_refused_while_reports_and_bundles_go_on(tmp_path):
    require_hosts("vault")
    command = [*ENDS_WITH_PARENT, sys.executable, "-m", __name__, str(tmp_path)]
    subprocess.run(command, check=True)


class Story:
    """This process is on a host outside the cluster."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.leader, (self.follower, self.other) = cluster.leader(), cluster.followers()

    def status(self, server, path, **headers):
        with requests.Session() as session:
            session.trust_env = False
            return session.get(self.sidecar(server).url + path, headers=headers, timeout=5).status_code

    def sidecar(self, server):
        return self.cluster.sidecars[server.id]

    def run(self, server, *arguments):
        """Run a command on the host of a server, or without a server on this host."""
        words = [*(server.on_host if server else ()), *THIS_CHECKOUT, *arguments]
        return subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE, check=False)

    def restart(self, server, program=THIS_CHECKOUT, **sections):
        sidecar = self.sidecar(server)
        sidecar.stop()
        sidecar.config.write_text(yaml.safe_dump(yaml.safe_load(sidecar.config.read_text()) | sections))
        self.cluster.sidecars[server.id] = sidecar.with_program(program)
        self.sidecar(server).start()

    def reporters(self, server):
        view = self.sidecar(server).view() or {"reporters": ()}
        return sum(each["credible"] for each in view["reporters"])

    def until_all_report(self):
        servers = self.cluster.servers
        require("each sidecar has all reports", lambda: set(map(self.reporters, servers)) == {len(servers)})

    def until_report_is_refused(self, server):
        require("a stranger gets no report", lambda: self.status(server, "/api/v1/report") == 403)

    def expect_whole_bundle(self, server):
        path = self.cluster.home / "bundle.tar.gz"
        result = self.run(server, "bundle", "--to", str(path))
        with tarfile.open(path) as bundle:
            assert sum(name.endswith("cluster.json") for name in bundle.getnames()) == 3, result.stderr
        assert "denies" not in result.stderr
        path.unlink()

    @contextmanager
    def second_address(self, server):
        """Let a host connect to the others from an address that the Raft configuration does not have."""
        route = [*server.on_host, "ip", "route", "replace", f"{self.cluster.network.address(0)}/24"]
        with self.cluster.network.alias(server.number, 100) as address:
            subprocess.run([*route, "dev", "eth0", "src", address], check=True)
            yield
            subprocess.run([*route, "dev", "eth0", "src", server.host], check=True)


def a_stranger_gets_only_what_prometheus_needs(story):
    for server in story.cluster.servers:
        story.restart(server, reports={})  # the example has a secret, but a pod has none
    story.until_all_report()
    story.until_report_is_refused(story.leader)
    forwarded = {"X-Forwarded-For": "127.0.0.1"}
    assert {story.status(story.leader, path) for path in OPEN} == {200}
    assert {story.status(story.leader, path, **forwarded) for path in GUARDED} == {403}
    with inside(story.follower.namespace):
        assert {story.status(story.leader, path) for path in GUARDED} == {200}
    refusal = story.run(None, "status", "--url", story.sidecar(story.leader).url).stderr
    assert all(way in refusal for way in ("port-forward", "setup --tls", "web.listen")), refusal
    assert story.run(story.leader, "status", "--url", "http://127.0.0.1:19641").returncode == 0
    story.expect_whole_bundle(story.follower)


def a_stranger_gets_no_report_while_a_sidecar_is_down(story):
    story.sidecar(story.follower).stop()
    require("its report is missed", lambda: story.reporters(story.leader) == 2)
    assert within(15.0, lambda: story.status(story.leader, "/api/v1/report") != 403) is None
    story.restart(story.follower)
    story.until_all_report()


def a_host_with_two_addresses_gets_reports_after_its_upgrade(story):
    source = extract(LAST_RELEASE, story.cluster.home / "released")
    released = ("env", f"PYTHONPATH={source}", sys.executable, "-P", "-m", "raft_exporter")
    story.restart(story.follower, released)
    story.until_all_report()
    with story.second_address(story.follower):
        story.restart(story.follower, released)
        require("the others hear it", lambda: story.reporters(story.leader) == 3)
        require("it hears only itself", lambda: story.reporters(story.follower) == 1)
        story.restart(story.follower)
        story.until_all_report()
        story.expect_whole_bundle(story.follower)
        assert story.status(story.leader, "/api/v1/report") == 403


def a_member_with_a_name_is_no_stranger(story):
    server, name = story.other, "third.raft.invalid"
    usual = server.settings["cluster_addr"]
    with hosts_file(story) as hosts:
        hosts.write_text(f"{server.host} {name}\n")
        for address, host in ((f"https://{name}:{server.raft_port}", name), (usual, server.host)):
            server.settings["cluster_addr"] = address
            server.leave(story.leader)
            story.cluster.join(server, story.leader)
            require("it is a voter", lambda host=host: story.leader.members().get(host))
            story.restart(story.leader)  # it must not know the member's address from before
            story.until_all_report()
            story.until_report_is_refused(story.leader)
            story.expect_whole_bundle(server)


def a_removed_member_learns_of_its_removal(story):
    def knows():
        return REMOVED in str(story.sidecar(story.other).view()["health"])  # only the reports show that

    story.leader.forget(story.other)
    require("the leader's sidecar drops it", lambda: len(story.sidecar(story.leader).view()["members"]) == 2)
    require("its sidecar knows", knows)
    story.until_report_is_refused(story.leader)
    with inside(story.other.namespace):
        assert story.status(story.leader, "/api/v1/report") == 200


def a_secret_identifies_a_host_with_two_addresses(story):
    with story.second_address(story.follower):
        for server in story.cluster.servers:
            story.restart(server, reports={"token_file": "sidecars.secret"})
        story.until_all_report()
        story.expect_whole_bundle(story.follower)
        assert story.status(story.leader, "/api/v1/report") == 401
        assert story.status(story.leader, "/api/v1/cluster") == 403
    for server in story.cluster.servers:
        story.restart(server, reports={})
    story.until_all_report()


def an_address_in_the_configuration_opens_the_port(story):
    story.restart(story.leader, web={"listen": [":19641"]})
    require("the sidecar answers", story.sidecar(story.leader).view)
    assert story.status(story.leader, "/api/v1/cluster") == 200


if __name__ == "__main__":
    with on_own_hosts("vault", EXAMPLE, Path(sys.argv[1])) as secured:
        told = Story(secured)
        for chapter in (
            a_stranger_gets_only_what_prometheus_needs,
            a_stranger_gets_no_report_while_a_sidecar_is_down,
            a_host_with_two_addresses_gets_reports_after_its_upgrade,
            a_secret_identifies_a_host_with_two_addresses,
            a_member_with_a_name_is_no_stranger,
            a_removed_member_learns_of_its_removal,
            an_address_in_the_configuration_opens_the_port,
        ):
            print(chapter.__name__, flush=True)  # noqa: T201
            chapter(told)
