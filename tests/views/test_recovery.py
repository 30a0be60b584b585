"""The plan for a cluster that has lost its quorum, and the command that shows it."""

import json
import re

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Suffrage
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.checks.check import Severity
from raft_exporter.views.api_types import HealthView
from raft_exporter.views.recovery import plan_of
from tests.cli.commands import answer, run
from tests.systems.recipes import recipe
from tests.views.recovery_plans import lost, steps, view
from tests.web.fake_sidecar import member, offline_check

READER = replace(member("n4"), suffrage=Suffrage.NONVOTER)


def unclear(peer, reason=Reason.ISOLATED):
    return member(peer, State.UNKNOWN, reason)


def file_of(found):
    return json.loads(steps(found)[6].partition("\n\n")[2])


def test_the_file_has_the_members_that_answer():
    found = view(member("n1"), lost("n2"), lost("n3"), READER)
    plan = plan_of(found)
    assert file_of(found) == [
        {"id": "n1", "address": "10.0.0.1:7000", "non_voter": False},
        {"id": "n4", "address": "10.0.0.1:7000", "non_voter": True},
    ]
    assert ([each.id for each in plan.lost], plan.missing_voters) == (["n2", "n3"], 1)


def test_entries_that_only_lost_members_had_are_named():
    kept = replace(member("n1"), last_log_index=90)
    assert "had up to 7 entries more than n1." in steps(view(kept, lost("n2", 97), lost("n3", 80)))[4]


def test_entries_that_only_a_non_voter_has_are_a_loss_too():
    kept, reader = replace(member("n1"), last_log_index=90), replace(READER, last_log_index=95)
    assert "up to 5 entries" in steps(view(kept, reader, lost("n2", 90), lost("n3", 90)))[4]


def test_an_unknown_log_is_not_complete():
    kept = replace(member("n1"), last_log_index=None)
    assert "can't compare the logs" in steps(view(kept, lost("n2"), lost("n3")))[4]


def test_a_file_always_has_a_voter():
    found = view(READER, lost("n1"), lost("n2"), lost("n3"), system="nomad")
    assert file_of(found) == [{"id": "n4", "address": "10.0.0.1:7000", "non_voter": False}]
    assert "n4 must vote: remove non_voting_server" in steps(found)[5]


@pytest.mark.parametrize(("system", "file"), [("consul", "file node-id"), ("nomad", "file server/node-id")])
def test_an_address_is_no_id_in_consul_and_nomad(system, file):
    kept = member("10.0.0.1:7000")
    step = steps(view(kept, lost("n2"), lost("n3"), system=system))[6]
    assert file in step
    assert step.endswith(":\n\n- 10.0.0.1:7000, voter\n")
    assert "{" not in step
    answered = view(replace(kept, raft_id="7f3a"), lost("n2"), lost("n3"), system=system)
    assert file_of(answered)[0]["id"] == "7f3a"


def test_an_address_is_an_id_in_rqlite():
    found = view(member("10.0.0.1:7000"), lost("n2"), lost("n3"), system="rqlite")
    assert file_of(found)[0]["id"] == "10.0.0.1:7000"


def test_the_old_protocol_has_a_list_of_addresses():
    found = view(member("10.0.0.1:7000"), lost("n2"), lost("n3"), system="nomad")
    assert file_of(replace(found, node=replace(found.node, protocol_version=2))) == ["10.0.0.1:7000"]


@pytest.mark.parametrize(
    ("directory", "path"), [("/srv/raft", "to /srv/raft/raft/peers.json:"), ("data", "in its data_dir")]
)
def test_the_path_is_the_one_that_the_server_reports(directory, path):
    found = view(member("n1"), lost("n2"), lost("n3"), system="nomad")
    assert path in steps(replace(found, node=replace(found.node, server_dir=directory)))[6]


def test_a_sealed_server_is_not_lost(requests_mock):
    sealed = replace(lost("n2"), sealed=True)
    found = view(member("n1"), sealed, lost("n3"), system="vault")
    result = command(requests_mock, found)
    assert "1. Unseal n2" in result.stdout
    assert "peers.json" not in result.stdout
    assert "n2 still answers" in command(requests_mock, found, "n2").stderr
    alone = view(sealed, lost("n1"), lost("n3"), system="vault")
    assert [each["id"] for each in file_of(alone)] == ["n2"]


def test_a_stalled_voter_is_no_basis_for_a_recovery():
    stalled = member("n2", State.STALLED, Reason.MAIN_LOOP_SILENT)
    found = view(member("n1"), stalled, lost("n3"), lost("n4"), lost("n5"))
    assert "would need the stalled voters n2" in steps(found)[0]


def test_stalled_voters_need_a_repair(requests_mock):
    stalled = [member(peer, State.STALLED, Reason.MAIN_LOOP_SILENT) for peer in ("n2", "n3")]
    output = command(requests_mock, view(member("n1"), *stalled)).stdout
    assert "Enough voters" in output
    assert "needs no recovery" not in output


def test_the_sidecar_of_a_removed_node_offers_no_recovery(requests_mock):
    found = view(member("n1"), lost("n2"), lost("n3"))
    result = command(requests_mock, replace(found, node=replace(found.node, removed=True)))
    assert result.exit_code == 1
    assert "Only a member can tell whether the cluster needs a recovery." in result.stderr


def test_the_printed_command_accepts_an_id_with_a_dash(requests_mock):
    isolated = view(member("n1"), unclear("n2"), unclear("-3"))
    assert "raft-exporter recovery-plan -- n2 -3" in command(requests_mock, isolated).stdout
    assert "peers.json" in command(requests_mock, isolated, "--", "n2", "-3").stdout


@pytest.mark.parametrize(
    ("system", "file"),
    [
        ("consul", "to raft/peers.json in its data_dir"),
        ("nomad", "to server/raft/peers.json in its data_dir"),
        ("vault", "to raft/peers.json in the path of its Raft storage"),
        ("rqlite", "to raft/peers.json in its data directory"),
        (None, "raft.RecoverCluster"),
    ],
)
def test_each_system_has_its_own_file(system, file):
    text = "\n".join(steps(view(member("n1"), lost("n2"), lost("n3"), system=system)))
    assert file in text
    assert ("Unseal" in text) is (system == "vault")


def command(requests_mock, found, *lost):
    answer(requests_mock, "cluster", found)
    return run("recovery-plan", *lost, COLUMNS="120")


def test_the_command_prints_the_members_and_the_steps(requests_mock):
    result = command(requests_mock, view(member("n1"), lost("n2"), lost("n3")))
    assert result.exit_code == 0, result.output
    assert "n1      10.0.0.1:7000  remains" in result.stdout
    assert "\n9. Add new servers" in result.stdout


def test_a_cluster_with_a_quorum_needs_no_recovery(requests_mock):
    for third in (lost("n3"), unclear("n3")):
        assert "needs no recovery" in command(requests_mock, view(member("n1"), member("n2"), third)).stdout


def test_a_quorum_that_accepts_no_writes_is_no_healthy_cluster(requests_mock):
    problem = replace(offline_check("n2"), severity=Severity.CRITICAL, title="The leader n2 is stalled.")
    stalled = replace(view(member("n1"), member("n2")), health=HealthView("critical", (problem,)))
    assert "critical: The leader n2 is stalled." in command(requests_mock, stalled).stdout


def test_an_isolated_sidecar_gives_a_plan_only_for_the_members_that_are_named_as_lost(requests_mock):
    isolated = view(member("n1"), unclear("n2"), unclear("n 3"))
    result = command(requests_mock, isolated)
    assert "Do not recover this cluster yet" in result.stdout
    assert "n 3: the server beside this sidecar can't reach a majority of the voters)" in " ".join(
        result.stdout.split()
    )
    assert "raft-exporter recovery-plan n2 'n 3'" in result.stdout
    assert "peers.json" not in result.stdout
    assert "peers.json" in command(requests_mock, isolated, "n2", "n 3").stdout


def test_a_wrong_setting_of_the_sidecar_is_no_lost_member(requests_mock):
    wrong = [unclear(peer, Reason.BAD_ANSWER) for peer in ("n2", "n3")]
    result = command(requests_mock, view(member("n1"), *wrong))
    assert "1. A process answers at the address of n2, n3" in result.stdout
    assert "recovery-plan" not in result.stdout


@pytest.mark.parametrize(
    "running",
    [
        member("n3"),
        member("n3", State.STALLED, Reason.MAIN_LOOP_SILENT),
        member("n3", State.RECOVERING, Reason.RECOVERING),
        member("n3", State.ASYMMETRIC, Reason.HEARD_BY_OTHERS),
        unclear("n3", Reason.BAD_ANSWER),
    ],
    ids=lambda each: str(each.judged_state),
)
def test_a_member_that_answers_is_not_lost(requests_mock, running):
    result = command(requests_mock, view(member("n1"), lost("n2"), running), "n3")
    assert result.exit_code == 1
    assert result.stderr == "raft-exporter: n3 still answers, so it is not lost; stop it first\n"


def test_an_unknown_member_is_an_error(requests_mock):
    result = command(requests_mock, view(member("n1")), "n9")
    assert result.exit_code == 1
    assert f"expected a member of the cluster (n1 at {member('n1').address}), got 'n9'" in result.stderr


def test_a_sidecar_that_does_not_know_the_members_has_no_plan(requests_mock):
    found = view(lost("n1"))
    result = command(requests_mock, replace(found, quorum=replace(found.quorum, voters=None)))
    assert (result.exit_code, "does not know the members" in result.stderr) == (1, True)


@pytest.mark.parametrize("own", [member("n1"), lost("n1")], ids=["running", "stopped"])
def test_a_stopped_member_that_is_not_named_keeps_its_data(own):
    plan = steps(view(own, lost("n2"), lost("n3"), unclear("n4"), lost("n5")), "n3", "n4", "n5")
    assert [entry["id"] for entry in json.loads(plan[6].partition("\n\n")[2])] == ["n1", "n2"]
    assert "n2" not in plan[3]


@pytest.mark.parametrize(
    ("members", "named", "text"),
    [
        ([lost("n1"), lost("n2"), lost("n3")], [], "Start n1, n2 and n3"),
        ([member("n1"), lost("n2"), unclear("n3")], ["n3"], "Start n2"),
        ([lost("n1"), unclear("n2"), unclear("n3")], [], "recovery-plan n2 n3"),
        ([lost("n1"), unclear("n2"), unclear("n3")], ["n1", "n2", "n3"], "consul snapshot restore"),
    ],
)
def test_the_plan_with_stopped_members(requests_mock, members, named, text):
    result = command(requests_mock, view(*members, system="consul"), *named)
    assert (result.exit_code, text in result.stdout, "peers.json" in result.stdout) == (0, True, False)


def test_the_step_names_the_owner_of_the_file():
    found = view(member("n1"), lost("n2"), lost("n3"), system="vault")
    assert "the user vault" in steps(replace(found, node=replace(found.node, data_owner="vault")))[6]


def empty(peer):
    return replace(member(peer, State.OFFLINE, Reason.REFUSED), empty=True, process_runs=True)


@pytest.mark.parametrize("named", [(), ("n1", "n2")])
def test_hosts_without_their_volumes_are_sent_to_the_volumes(requests_mock, named):
    found = view(empty("n1"), empty("n2"), empty("n3"), system="vault")
    output = " ".join(command(requests_mock, found, *named).stdout.split())
    assert "no data, but had data before. Check that the volume is mounted" in output
    assert output.endswith("raft-exporter recovery-plan n1 n2 n3")
    assert "peers.json" not in output
    assert "snapshot restore" in steps(found, "n1", "n2", "n3")[-1]


def test_stopped_servers_are_not_given_up_for_an_empty_one():
    found = view(lost("n1"), lost("n2"), empty("n3"))
    assert steps(found)[0].startswith("Start n1 and n2 with the old data.")
    assert steps(found, "n1", "n2")[0].startswith("n3 has no data")


def test_an_empty_server_is_not_in_the_file():
    found = view(member("n1"), empty("n2"), empty("n3"))
    assert [each["id"] for each in json.loads(steps(found, "n2", "n3")[6].partition("\n\n")[2])] == ["n1"]


@pytest.mark.parametrize(
    ("system", "save"),
    [
        ("consul", "Copy the data directory of n1 to a safe place. Only then, run consul snapshot save"),
        ("nomad", "Copy the data directory of n1 to a safe place. Only then, run nomad operator snapshot"),
        ("vault", "Copy the data directory of n1"),
        ("weaviate", "Keep n1 running, and copy all data directories"),
    ],
)
def test_a_recovery_first_saves_the_data_and_announces_the_loss(system, save):
    _, first, second, *_ = steps(view(member("n1"), lost("n2"), lost("n3"), system=system))
    assert first.startswith(save)
    assert "accept-loss --announce" in second


def test_a_stopped_survivor_can_take_no_snapshot():
    found = view(lost("n1"), lost("n2"), lost("n3"), system="consul")
    assert steps(found, "n2", "n3")[1].startswith("Copy the data directory of n1")
    assert "accept-loss --announce" in steps(found, "n1", "n2", "n3")[0]


@pytest.mark.parametrize("situation", ["works", "removed", "no members"])
@pytest.mark.parametrize(
    ("system", "words"),
    [
        ("consul", "run consul snapshot save -stale"),
        ("nomad", "run nomad operator snapshot save -stale"),
        ("vault", "1. Wipe nothing. Stop the server"),
        (None, "Copy the data directory of each server"),
    ],
)
def test_after_a_loss_of_data_the_plan_is_the_rescue(requests_mock, system, words, situation):
    found = view(member("n1"), member("n2"), member("n3"), system=system)
    problem = replace(offline_check("n4"), check="data_lost", title="n4 leads with other data.")
    found = replace(
        found,
        health=HealthView("critical", (offline_check("n2"), problem), writes=True),
        node=replace(found.node, removed=situation == "removed"),
        quorum=replace(found.quorum, voters=None if situation == "no members" else 3),
    )
    result = command(requests_mock, found)
    output = " ".join(result.stdout.split())
    assert result.exit_code == 0
    assert output.startswith("n4 leads with other data.")
    assert output.endswith("run raft-exporter accept-loss.")
    assert words in output
    assert not any(each in output for each in ("needs no recovery", "n2", "{"))


def rescue_of(requests_mock, system):
    found = view(member("n1"), member("n2"), member("n3"), system=system)
    problem = replace(offline_check("n4"), check="data_lost", title="n4 leads with other data.")
    found = replace(found, health=HealthView("critical", (problem,), writes=True))
    return command(requests_mock, found).stdout


@pytest.mark.parametrize("system", ["consul", "nomad", "vault", "openbao", None])
def test_a_rescue_copies_the_data_directory_before_any_command_for_a_server(requests_mock, system):
    first = " ".join(rescue_of(requests_mock, system).partition("\n2. ")[0].split())
    assert re.search(r"[Cc]opy [^.]*data directory", first)
    assert not re.search(r"snapshot (save|restore)", first)


@pytest.mark.parametrize("system", ["consul", "nomad"])
def test_a_rescue_needs_no_stale_snapshot_and_prints_the_commands_of_the_manual(requests_mock, system):
    output = rescue_of(requests_mock, system)
    pack, search = recipe("Get a snapshot from a data directory", "recovery")
    assert "can fail, or save foreign data. Continue in any case." in " ".join(output.split())
    assert f"\n\n{pack}\n" in output
    assert f"\n\n{search.replace('copied.snap', 'FILE')}\n" in output


@pytest.mark.parametrize("system", ["vault", "openbao"])
def test_a_restore_with_auto_unseal_restarts_the_first_server_before_the_others_join(system):
    step = steps(view(lost("n1"), lost("n2"), lost("n3"), system=system), "n1", "n2", "n3")[-1]
    assert re.search(
        r"restore -force.*auto-unseal.*restart that server.*raft-stop-in-turn@.*others join", step
    )


def test_the_steps_for_pods_stop_no_service_and_restart_after_the_file_is_written():
    on_hosts = view(member("n1"), lost("n2"), lost("n3"), system="vault")
    found = steps(replace(on_hosts, node=replace(on_hosts.node, in_pod=True)))
    assert not re.search(r"service|each host|targets of Prometheus", " ".join(found))
    assert found[6] == steps(on_hosts)[6]
    assert found[7].startswith("Delete the pod of n1, and keep the volume.")
