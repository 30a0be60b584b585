"""What ``setup`` decides about the write probe. The server is a fake Nomad with one policy."""

import json
import re

import pytest
import yaml
from click.testing import CliRunner

from raft_exporter.cli import main
from raft_exporter.cli.host_setup import changes, plan
from raft_exporter.cli.host_setup.connection import ServerAnswer, ServerConnection
from raft_exporter.cli.host_setup.files import Content, old_version
from raft_exporter.cli.host_setup.join_file import join_text, read_join_file
from raft_exporter.cli.host_setup.listener import Listener
from raft_exporter.cli.host_setup.processes import LocalServer
from raft_exporter.cli.host_setup.sidecar_config import with_write_probe
from raft_exporter.cli.host_setup.sidecar_plan import SetupOptions
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS
from raft_exporter.cli.host_setup.write_probe import check_versions, explanation
from raft_exporter.runtime import units
from raft_exporter.runtime.errors import SetupError
from raft_exporter.runtime.units import PLAIN
from tests.cli.host_setup.fake_nomad import (
    NOMAD,
    OTHER_RULES,
    VAULT,
    WITH_RULE,
    config_text,
    planned,
    run,
)

NEEDS = "needs the permission write on the variable raft-exporter/probe in the namespace default"


def has_key():
    return yaml.safe_load(PLAIN.config.read_text())["node"]["api"].get("write_probe", False)


def test_without_the_option_nothing_is_written_and_no_file_has_the_key(nomad):
    assert (run(), nomad.writes) == ([], [])
    assert "write_probe" not in PLAIN.config.read_text() + join_text({"nomad": planned().shared()})


def test_the_option_adds_the_rule_then_the_key_and_then_restarts_the_sidecar(nomad):
    PLAIN.config.chmod(0o604)
    assert "one Raft entry" in next(explanation([planned(write_probe=True)]))
    rule, key, restart = run(write_probe=True)
    assert ("add this rule" in rule, "node.api" in key, restart.startswith("restart")) == (True, True, True)
    assert (nomad.rules, PLAIN.config.read_text()) == (WITH_RULE, config_text(write_probe=True))
    assert PLAIN.config.stat().st_mode & 0o777 == 0o604
    assert "/v1/acl/token" not in nomad.writes
    assert run(write_probe=True) == []


def test_a_token_that_has_the_permission_needs_no_administrator(nomad, monkeypatch):
    monkeypatch.delenv("NOMAD_TOKEN")
    with pytest.raises(SetupError, match="to allow the write probe in Nomad, set NOMAD_TOKEN"):
        planned(write_probe=True)
    nomad.rules = WITH_RULE
    run(write_probe=True)
    assert has_key()


def test_a_run_that_ends_before_the_restart_is_finished_by_the_next_one(nomad):
    *before_restart, _ = changes.changes_for([planned(write_probe=True)], None)
    for change in before_restart:
        change.make()
    assert run(write_probe=True) == ["restart the unit raft-exporter"]
    assert not old_version(PLAIN.config).exists()


def test_a_missing_rule_is_added_again_and_the_sidecar_restarts(nomad):
    PLAIN.config.write_text(config_text(write_probe=True))
    assert run() == []
    assert run(write_probe=True)[1:] == ["restart the unit raft-exporter"]
    assert nomad.rules == WITH_RULE


@pytest.mark.parametrize("rules", [None, NOMAD.policy, WITH_RULE], ids=["none", "read-only", "with the rule"])
def test_a_new_token_keeps_the_permission_without_the_option(nomad, rules):
    PLAIN.config.write_text(config_text(write_probe=True))
    nomad.rules = rules
    run(replace=["token"])
    assert (nomad.rules, has_key()) == (WITH_RULE, True)


@pytest.mark.parametrize("rules", [NOMAD.policy, WITH_RULE], ids=["read-only", "with the rule"])
def test_a_new_token_without_the_probe_leaves_the_policy_as_it_is(nomad, rules):
    nomad.rules = rules
    run(replace=["token"])
    assert (nomad.writes, has_key()) == (["/v1/acl/token"], False)


@pytest.mark.parametrize("replace", [[], ["token"]], ids=["the existing token", "a new token"])
@pytest.mark.parametrize(("rules", "count"), [(NOMAD.policy, 0), (WITH_RULE, 1)], ids=["read-only", "writes"])
def test_a_token_that_can_write_without_the_probe_gets_a_warning(nomad, replace, rules, count):
    nomad.rules = rules
    assert ["can write" in each for each in planned(replace=replace).warnings] == [True] * count
    assert nomad.writes == []
    assert planned(replace=replace, write_probe=True).warnings == []


@pytest.mark.parametrize(("rules", "is_read_only"), [(None, True), (WITH_RULE, False), (OTHER_RULES, False)])
def test_a_new_configuration_calls_only_a_read_only_token_read_only(nomad, monkeypatch, rules, is_read_only):
    nomad.rules = rules
    PLAIN.config.unlink()
    PLAIN.config.with_name("node.token").unlink()
    monkeypatch.setattr(
        plan, "find_listener", lambda *_: Listener(ServerConnection("http://127.0.0.1:4646"), {})
    )
    monkeypatch.setattr(plan, "_port", lambda *_: 19641)
    monkeypatch.setattr(type(NOMAD), "needs_token", lambda *_: True)
    server = LocalServer(NOMAD, (("127.0.0.1", 4646),), "")
    (found,) = plan.plan_host([server], ["nomad"], SetupOptions("prod", None, {}, write_probe=False))
    assert ("node.token # read-only" in found.config_text) == is_read_only


@pytest.mark.parametrize("system", SERVER_SYSTEMS.values(), ids=list(SERVER_SYSTEMS))
def test_both_policies_are_ours_and_only_one_is_read_only(system):
    both = f"{system.policy}\n{system.probe_rule}"
    assert [system.is_our_policy(each) for each in (system.policy, both, system.probe_rule)] == [
        True,
        True,
        False,
    ]
    assert [system.is_read_only_policy(each) for each in (system.policy, both)] == [True, False]


def test_nomads_policy_of_an_earlier_version_is_ours_and_gets_only_the_rule_for_the_probe(nomad):
    nomad.rules = earlier = 'agent {\n  policy = "read"\n}\n# The gossip.\nnode {\n  policy = "read"\n}\n'
    assert planned(replace=["token"]).warnings == []
    run(write_probe=True)
    assert nomad.rules == earlier + SERVER_SYSTEMS["nomad"].probe_rule
    assert SERVER_SYSTEMS["nomad"].is_our_policy(nomad.rules)


@pytest.mark.parametrize(
    ("system", "answer", "can_write"),
    [
        ("vault", ServerAnswer(200, {"data": {"type": "cubbyhole"}}), True),
        ("vault", ServerAnswer(403, {"errors": ["preflight capability check returned 403"]}), False),
        ("consul", ServerAnswer(200, [{"Resource": "key", "Allow": True}]), True),
        ("consul", ServerAnswer(200, [{"Resource": "key", "Allow": False}]), False),
        ("consul", ServerAnswer(401, "ACL support disabled"), False),
        ("nomad", ServerAnswer(403, "Permission denied"), False),
    ],
)
def test_a_token_can_write_only_if_the_server_confirms_it(monkeypatch, system, answer, can_write):
    monkeypatch.setattr(ServerConnection, "send", lambda *_: answer)
    assert SERVER_SYSTEMS[system].can_write(ServerConnection("http://127.0.0.1:1")) == can_write


SHARED_KEY = 'path "cubbyhole/raft-exporter" {\n  capabilities = ["delete"]\n}\n'
OWN_KEYS = 'path "cubbyhole/raft-exporter/+" {\n  capabilities = ["delete"]\n}\n'


@pytest.mark.parametrize("system", [VAULT, SERVER_SYSTEMS["openbao"]], ids=["vault", "openbao"])
@pytest.mark.parametrize(
    "stored",
    [SHARED_KEY, f"{SHARED_KEY}\n# Own keys.\n{OWN_KEYS}", OWN_KEYS + SHARED_KEY],
    ids=["by 0.8.0", "by 0.9.0 and 0.10.0", "by 0.10.0 after a rollback"],
)
def test_a_stored_policy_with_the_shared_key_is_ours(system, stored):
    rules = system.policy + stored
    assert (system.is_our_policy(rules), system.allows_a_write(rules)) == (True, True)
    assert system.lacks_probe_rule(rules) == (stored == SHARED_KEY)
    assert not system.is_our_policy(rules.replace('"delete"', '"delete", "update"', 1))


class Vault:
    """Has the policy that release 0.8.0 has stored for the write probe."""

    def __init__(self):
        self.rules = VAULT.policy + SHARED_KEY

    def send(self, method, path, body=None):
        if method == "DELETE":
            rule = re.sub(r"(?<=raft-exporter/).+", "+", path.removeprefix("/v1/"))
            return ServerAnswer(204 if f'"{rule}"' in self.rules else 403, "")
        if method == "PUT":
            self.rules = body["policy"]
        member = {"address": "127.0.0.1:8201", "voter": True}
        data = {"policy": self.rules, "policies": ["raft-exporter"], "config": {"servers": [member]}}
        return ServerAnswer(200, {"sealed": False, "cluster_id": "a", "data": data})


@pytest.fixture
def vault(nomad, monkeypatch):
    """The host has a running sidecar with the write probe, and an administrator's token."""
    server = Vault()
    monkeypatch.setattr(ServerConnection, "send", lambda _, *request: server.send(*request))
    monkeypatch.setattr("os.environ", {"VAULT_TOKEN": "administrator", "HOME": str(units.ROOT)})
    PLAIN.config.write_text(config_text(write_probe=True))
    return server


def test_the_option_adds_only_the_own_keys_to_the_policy_of_an_earlier_release(vault):
    earlier = vault.rules
    assert run(system=VAULT) == []
    rule, *_ = changes.changes_for([planned(system=VAULT, write_probe=True)], None)
    assert rule.details == ['path "cubbyhole/raft-exporter/+" {', '  capabilities = ["delete"]', "}"]
    rule.make()
    assert vault.rules.startswith(earlier)
    assert VAULT.is_our_policy(vault.rules)
    assert run(system=VAULT, write_probe=True) == []


def test_a_stored_policy_that_allows_the_own_keys_stays(vault):
    vault.rules += OWN_KEYS
    assert run(system=VAULT, write_probe=True) == []
    found = planned(system=VAULT, write_probe=True, replace=["token"])
    assert (found.warnings, found.policy_editor) == ([], None)


def test_a_policy_that_differs_stays_and_the_permission_is_named(nomad):
    nomad.rules = OTHER_RULES
    with pytest.raises(SetupError, match=f"{NEEDS}.*differs from ours"):
        planned(write_probe=True)
    assert NEEDS in planned(write_probe=True, replace=["token"]).warnings[0]
    run(write_probe=True, replace=["token"])
    assert nomad.rules == OTHER_RULES


def test_our_policy_stays_if_the_token_has_a_different_one(nomad):
    nomad.policies = ["monitoring"]
    with pytest.raises(SetupError, match=f"node.token {NEEDS}"):
        planned(write_probe=True)


def test_a_rule_that_is_denied_elsewhere_is_not_added_twice(nomad):
    nomad.rules, nomad.probe_status = WITH_RULE, 403
    with pytest.raises(SetupError, match="another policy denies it"):
        planned(write_probe=True)


@pytest.mark.parametrize("is_on", [False, True], ids=["with the option", "with the key"])
def test_a_ready_token_without_the_permission_is_refused(nomad, is_on):
    PLAIN.config.write_text(config_text(write_probe=is_on))
    with pytest.raises(SetupError, match=f"the token in mine {NEEDS}"):
        planned(Content("ready\n", "mine"), replace=["token"], write_probe=not is_on)


def test_a_sidecar_without_a_token_is_told_to_get_one(nomad):
    PLAIN.config.write_text("node: {api: {url: 'http://127.0.0.1:4646'}}")
    with pytest.raises(SetupError, match=r"requires a token for the write probe: set node\.api\.token_file"):
        planned(write_probe=True)


def test_blocked_writes_cause_only_a_warning(nomad):
    nomad.probe_status = 500
    found = planned(write_probe=True)
    assert (found.policy_editor, bool(found.edited_config)) == (None, True)
    assert "can't test whether" in found.warnings[0]


@pytest.mark.parametrize(
    ("rules", "warnings"), [(WITH_RULE, 0), (NOMAD.policy, 1)], ids=["allowed", "refused"]
)
def test_the_join_file_passes_the_probe_on_and_never_changes_the_policy(nomad, tmp_path, rules, warnings):
    text = join_text({"nomad": planned(write_probe=True).shared()})
    assert json.loads(text)["raft_exporter_join"]["nomad"]["write_probe"] is True
    (tmp_path / "join").write_text(text)
    nomad.rules, joined = rules, read_join_file(tmp_path / "join")
    assert len(planned(joined=joined).warnings) == warnings
    run(joined=joined)
    assert (has_key(), nomad.rules) == (True, rules)


def test_a_join_file_without_the_probe_does_not_turn_it_off(nomad):
    joined = {"nomad": planned().shared()}
    run(write_probe=True)
    assert (run(joined=joined), has_key()) == ([], True)


def test_nomad_without_variables_is_refused_unless_another_system_gets_the_probe(nomad):
    new = planned(write_probe=True)
    nomad.version = "1.3.14"
    with pytest.raises(SetupError, match=r"Nomad 1\.4 or later.*1\.3\.14: run setup without --write-probe"):
        planned(write_probe=True)
    old = planned(joined={"nomad": new.shared()})
    assert (old.write_probe, old.edited_config) == (False, "")
    assert "runs without the probe" in old.warnings[0]
    check_versions([old, new], SetupOptions(None, None, {}, write_probe=True))


def test_a_host_with_another_program_is_told_where_the_probe_works(monkeypatch):
    monkeypatch.setattr("os.geteuid", lambda: 0)
    monkeypatch.setattr("raft_exporter.cli.setup.local_servers", list)
    result = CliRunner().invoke(main, ["setup", "--write-probe"])
    assert "the write probe works only with Vault" in f"{result.output}{result.exception}"


def test_a_configuration_that_is_a_link_stays(nomad, tmp_path):
    PLAIN.config.symlink_to(PLAIN.config.rename(tmp_path / "managed.yml"))
    with pytest.raises(SetupError, match=r"is a link.*set node\.api\.write_probe to true"):
        planned(write_probe=True)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("node:\n api:\n  url: URL # mine\n# end\n", "node:\n api:\n  url: URL # mine\n  LINE\n# end\n"),
        ("node:\n api:\n  url: URL", "node:\n api:\n  url: URL\n  LINE\n"),
        ("node:\r\n api:\r\n  url: URL\r\n", "node:\r\n api:\r\n  url: URL\r\n  LINE\r\n"),
        ("node: {api: {url: 'URL'}} # ü", "node: {api: {url: 'URL', write_probe: true}} # ü"),
        ('{"node": {"api": {"url": "URL"}}}', '{"node": {"api": {"url": "URL", "write_probe": true}}}'),
        ("node:\n api:\n  write_probe: false # a\n", "node:\n api:\n  write_probe: true # a\n"),
        (
            "node:\n api:\n  url: >-\n   URL\n  kind: nomad\n",
            "node:\n api:\n  url: >-\n   URL\n  kind: nomad\n  LINE\n",
        ),
        ("node:\n api:\n  url: >-\n   URL\n  tls:\n   server_name: a\n", None),
    ],
    ids=["block", "no last newline", "CRLF", "flow", "JSON", "false", "folded", "unusual"],
)
def test_the_key_is_added_and_the_rest_of_the_text_stays(text, expected):
    def real(each):
        line = "write_probe: true # a write that changes no data, about every 5 s"
        return each and each.replace("URL", "http://127.0.0.1:4646").replace("LINE", line)

    assert with_write_probe(real(text)) == real(expected)
