"""Runs the plan of ``setup`` beside a fake Nomad with one policy."""

from raft_exporter.cli.host_setup import changes, plan
from raft_exporter.cli.host_setup.connection import ServerAnswer
from raft_exporter.cli.host_setup.processes import LocalServer
from raft_exporter.cli.host_setup.sidecar_config import configuration_text
from raft_exporter.cli.host_setup.sidecar_plan import SetupOptions
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS

NOMAD, VAULT = SERVER_SYSTEMS["nomad"], SERVER_SYSTEMS["vault"]
WITH_RULE = NOMAD.policy + NOMAD.probe_rule
OTHER_RULES = 'agent { policy = "read" }'


def config_text(**options):
    return configuration_text(
        cluster="prod",
        url="http://127.0.0.1:4646",
        server_name=None,
        data_dir="",
        port=19641,
        database="/var/lib/raft-exporter/raft-exporter.db",
        files=["node.token"],
        **options,
    )


class Nomad:
    def __init__(self):
        self.rules, self.policies, self.version = NOMAD.policy, ["raft-exporter"], "1.10.0"
        self.probe_status, self.writes = None, []

    def send(self, method, path, body=None):
        if method != "GET":
            self.writes.append(path)
        if path.startswith("/v1/var/"):
            return ServerAnswer(self.probe_status or (409 if "variables" in self.rules else 403), "")
        if path == "/v1/acl/policy/raft-exporter":
            self.rules = body["Rules"] if body else self.rules
            return ServerAnswer(404 if self.rules is None else 200, {"Rules": self.rules})
        answers = {
            "/v1/status/peers": ["127.0.0.1:4647"],
            "/v1/agent/self": {"member": {"Tags": {"build": self.version}}},
            "/v1/agent/members": {"Members": []},
            "/v1/acl/token/self": {"Policies": self.policies},
            "/v1/acl/token": {"SecretID": "new"},
        }
        return ServerAnswer(200, answers[path])


def planned(token=None, joined=None, system=NOMAD, cluster=None, **options):
    server = LocalServer(system, (("127.0.0.1", 4646),), "")
    (found,) = plan.plan_host([server], [system.name], SetupOptions(cluster, token, joined or {}, **options))
    return found


def run(**options):
    """Make the changes, and return their texts."""
    found = planned(**options)
    made = changes.changes_for([found], None)
    for change in made:
        change.make()
    changes.delete_old_versions(found)
    return [change.text for change in made]
