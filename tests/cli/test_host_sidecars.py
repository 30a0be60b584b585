"""Commands on a host with several sidecars."""

import importlib
import json
import signal
from contextlib import ExitStack
from itertools import permutations
from types import SimpleNamespace

import bcrypt
import pytest
from msgspec.structs import replace

from raft_exporter import config
from raft_exporter.cli import orderly_stop
from raft_exporter.cli.flags import with_flags, with_unit_files
from raft_exporter.cluster.states import State
from raft_exporter.config.web_file import WebSettings
from raft_exporter.runtime import units, unix_socket
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.units import Unit
from raft_exporter.views.discovery import TargetGroup
from tests.cli.commands import failure, printed, run
from tests.cli.conftest import Clock
from tests.web.fake_sidecar import TOKEN, FakeSidecar, cluster, member, offline_check
from tests.web.tls import CA, server_context

CONSUL, NOMAD = "raft-exporter@consul", "raft-exporter@nomad"
START = ("maintenance", "start", "--whole-host", "--author", "ann", "--wait", "1m")


class Sidecar(FakeSidecar):
    reasons = ()
    allowed = ()
    """The members for which ``reasons`` do not count, as for one that is already down."""

    def restart_advice(self, peer):
        advice = super().restart_advice(peer)
        reasons = () if advice.id in self.allowed else self.reasons
        return replace(advice, safe=not reasons, reasons=reasons, away_seconds=None)

    def muted(self):
        return [each.peer for each in self.overrides.active()]


@pytest.fixture
def clock(monkeypatch):
    """A clock for the commands alone: the sidecars run in this process too."""
    clock = Clock()
    time = SimpleNamespace(monotonic=lambda: clock.now, sleep=clock.sleep)
    for name in ("turns", "systemd_hooks", "safe_to_restart"):
        monkeypatch.setattr(importlib.import_module(f"raft_exporter.cli.{name}"), "time", time)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    return clock


@pytest.fixture
def start(tmp_path_factory, monkeypatch, clock):
    """Start the sidecar of a unit. Its configuration has this port, or else the real one and no socket."""
    monkeypatch.setattr(units, "ROOT", tmp_path_factory.mktemp("r"))  # a short path, for the sockets
    monkeypatch.setenv("RAFT_EXPORTER_TOKEN", TOKEN)

    def start(name, port=None, socket=None):
        unit = Unit(name)
        for path in (unit.config, unit.socket):
            path.parent.mkdir(parents=True, exist_ok=True)
        sidecar = stack.enter_context(Sidecar(socket=str(socket or unit.socket) if port else None))
        more = f", socket: {socket}" if socket else ""
        unit.config.write_text(f"web: {{listen: [':{port or sidecar.port}']{more}}}")
        return sidecar

    with ExitStack() as stack:
        yield start


@pytest.fixture
def both(start):
    return start(CONSUL, 19641), start(NOMAD, 19642)


def at(name, host, port=7000):
    return replace(member(name), address=f"{host}:{port}")


def numbered(name, host="10.0.0.{}", numbers=(1, 2, 3)):
    """Return a cluster. In ``name`` and ``host``, {} stands for the number of a member."""
    return cluster(*(at(name.format(each), host.format(each), 7000 + each) for each in numbers))


@pytest.fixture
def named(both):
    """Nomad's names end with its region. Only Consul has the address of n4, and only Nomad that of n5."""
    consul, nomad = both
    consul.view = numbered("n{}", numbers=(1, 2, 3, 4))
    nomad.view = numbered("n{}.global", numbers=(1, 2, 3, 5))
    return both


def test_a_bare_safe_to_restart_names_each_system(both):
    assert printed("safe-to-restart").splitlines() == [
        "n1 (consul) can be restarted now.",
        "n1 (nomad) can be restarted now.",
    ]


def test_one_refusal_is_the_whole_answer(both):
    both[1].reasons = ("n3 is offline.",)
    result = run("safe-to-restart")
    assert (result.exit_code, result.stdout) == (1, "n1 (nomad) can't be restarted now:\n- n3 is offline.\n")
    assert "left: nomad: n3 is offline." in result.stderr


def test_all_systems_must_be_safe_at_the_same_time(both, clock):
    consul, nomad = both
    nomad.reasons = ("n3 is offline.",)

    def swap():
        consul.reasons, nomad.reasons = nomad.reasons, ()

    clock.at = [(20.0, swap)]
    result = run("safe-to-restart", "--wait", "1m")
    assert (result.exit_code, result.stdout.splitlines()[0]) == (1, "n1 (consul) can't be restarted now:")


def test_an_enabled_sidecar_that_has_stopped_prevents_a_yes(start):
    start(CONSUL, 19641)
    wants = units.ROOT / "etc/systemd/system/multi-user.target.wants"
    wants.mkdir(parents=True)
    (wants / f"{NOMAD}.service").symlink_to("/usr/lib/systemd/system/raft-exporter@.service")
    result = run("safe-to-restart")
    assert (result.exit_code, result.stdout) == (1, "")
    assert f"can't query the sidecar {NOMAD}: No such file" in result.stderr.splitlines()[-1]


def test_a_user_who_cannot_read_the_configurations_reaches_each_system_at_its_port(start, monkeypatch):
    sidecars = {"consul": start("raft-exporter"), "nomad": start(NOMAD)}
    for system, sidecar in sidecars.items():
        sidecar.view = replace(sidecar.view, node=replace(sidecar.view.node, system=system))
    for name in ("raft-exporter", NOMAD):
        Unit(name).config.unlink()
    monkeypatch.setattr(
        "raft_exporter.cli.host_sidecars.USUAL_PORTS", [each.port for each in sidecars.values()]
    )
    assert printed("safe-to-restart", "n2").count("can be restarted now") == 2
    sidecars["nomad"].reasons = ("Run raft-exporter doctor.",)
    result = run("safe-to-restart", "n2")
    assert (result.exit_code, result.stdout.splitlines()[1]) == (
        1,
        "- Run raft-exporter doctor --system nomad.",
    )


def test_the_plain_unit_and_a_configured_socket_count_beside_an_instance(start):
    plain = start("raft-exporter", 19641)
    plain.view = replace(plain.view, node=replace(plain.view.node, system="consul"))
    start(NOMAD, 19642, units.ROOT / "own.sock")
    assert [line.partition(" can")[0] for line in printed("safe-to-restart").splitlines()] == [
        "n1 (consul)",
        "n1 (nomad)",
    ]


@pytest.mark.parametrize("command", ["status", "health"])
def test_other_commands_ask_the_lowest_port_and_name_the_others(start, command):
    start(CONSUL, 19642).reasons = ("n3 is offline.",)
    start(NOMAD, 19641)
    result = run(*command.split())
    note = f"raft-exporter: this asks only {NOMAD}. This host also has {CONSUL} (--system consul)"
    assert (result.exit_code, result.stderr.splitlines()[0]) == (0, note)


@pytest.mark.parametrize(
    "command", ["safe-to-restart", "safe-to-restart --next", "maintenance start --wait 1s"]
)
@pytest.mark.parametrize(
    ("name", "codes"),
    [
        ("n2.global", [0, 1]),
        ("10.0.0.2", [1, 1]),
        ("n2", [1, 1]),
        ("N2", [1, 1]),
        ("n4", [1, 1]),  # n4 and n5 may be one host with two addresses
        ("n5", [1, 1]),
        ("n2 --system nomad", [0, 1]),
        ("--system consul", [1, 0]),
    ],
)
def test_a_restart_needs_the_yes_of_each_system_that_a_name_can_mean(named, command, name, codes):
    for refusing, code in zip(named, codes, strict=True):
        refusing.reasons = ("n3 is offline.",)
        assert run(*command.split(), *name.split()).exit_code == code
        refusing.reasons = ()


@pytest.mark.parametrize("domain", ["", ".example.org"])
@pytest.mark.parametrize(
    "systems", list(permutations(("consul", "nomad", "vault", "openbao"), 2)), ids="-".join
)
def test_a_host_name_asks_both_systems_and_only_nomads_own_name_selects_one(start, systems, domain):
    sidecars = {each: start(f"raft-exporter@{each}", port) for port, each in enumerate(systems, 19641)}
    for system, sidecar in sidecars.items():
        end = domain + ".global" * (system == "nomad")
        sidecar.view = cluster(*(member(f"n{number}{end}") for number in (1, 2, 3)))
    host = f"n2{domain}"
    for system, refusing in sidecars.items():
        refusing.reasons = ("n3 is offline.",)
        for command in ("safe-to-restart", "maintenance start --wait 0s"):
            assert f"({system}) can't be restarted" in run(*command.split(), host).stdout
        if "nomad" in systems:
            assert run("safe-to-restart", f"{host}.global").exit_code == (system == "nomad")
        refusing.reasons = ()
    assert run("maintenance", "start", host).exit_code == 0
    exact = next(each for each in systems if each != "nomad")
    assert [system for system, sidecar in sidecars.items() if sidecar.muted()] == [exact]


RESTARTS = ["safe-to-restart", "safe-to-restart --next", "maintenance start --wait 0s"]


@pytest.fixture
def nomad_and_vault(start):
    """Vault has node ids of its own, and vault-3 is down."""
    nomad, vault = start(NOMAD, 19641), start("raft-exporter@vault", 19642)
    nomad.view, vault.view = numbered("n{}.global"), numbered("vault-{}")
    vault.reasons, vault.allowed = ("vault-3 is offline.",), ("vault-3",)
    return nomad, vault


@pytest.mark.parametrize("command", RESTARTS)
def test_a_restart_needs_the_yes_of_a_system_with_another_name_at_that_address(nomad_and_vault, command):
    result = run(*command.split(), "n2")
    assert result.stdout == "vault-2 (vault) can't be restarted now:\n- vault-3 is offline.\n"
    assert (result.exit_code, [each.muted() for each in nomad_and_vault]) == (1, [[], []])
    for allowed in ("n3", "n2.global", "n2 --system nomad"):
        assert run(*command.split(), *allowed.split()).exit_code == 0


@pytest.mark.usefixtures("nomad_and_vault")
def test_next_chooses_the_host_that_all_systems_allow():
    assert printed("safe-to-restart", "--next", "n1", "n2", "n3") == "n3\n"
    assert printed("safe-to-restart", "--next") == "n3.global\n"


def test_a_maintenance_of_this_node_needs_the_yes_of_each_system(nomad_and_vault):
    nomad, vault = nomad_and_vault
    assert run("maintenance", "start").stdout.startswith("vault-1 (vault) can't be restarted now")
    vault.reasons = ()
    assert run("maintenance", "start").exit_code == 0
    assert (nomad.muted(), vault.muted()) == (["n1.global"], [])


@pytest.mark.parametrize(
    ("name", "muted", "other"),
    [("n3", [["n3.global"], []], "vault-3 (vault)"), ("vault-3", [[], ["vault-3"]], "n3.global (nomad)")],
)
def test_a_system_that_is_found_by_its_address_gets_no_override(nomad_and_vault, name, muted, other):
    assert f"{other} is not muted" in run("maintenance", "start", name).stdout
    assert [each.muted() for each in nomad_and_vault] == muted


@pytest.mark.parametrize("command", RESTARTS)
@pytest.mark.parametrize("host", ["vault-{}.example.org", "192.168.0.{}", "[fd00::{}]", "127.0.0.1"])
def test_addresses_that_cannot_be_compared_need_a_yes_for_each_possible_member(
    nomad_and_vault, command, host
):
    _, vault = nomad_and_vault
    vault.view = numbered("vault-{}", host)
    result = run(*command.split(), "n3")
    assert (result.exit_code, "The addresses do not show" in result.stdout) == (1, True)
    vault.allowed = ("vault-2", "vault-3")  # vault-1 is on this host, with n1
    assert run(*command.split(), "n3").exit_code == 0
    assert run(*command.split(), "n1").stdout.startswith("vault-1 (vault) can't be restarted now")


@pytest.mark.parametrize("command", RESTARTS)
def test_a_member_at_a_second_address_of_the_host_must_be_safe(nomad_and_vault, command):
    _, vault = nomad_and_vault
    vault.view = cluster(at("vault-1", "10.0.0.1"), at("vault-2", "10.0.0.12"), at("vault-3", "10.0.0.3"))
    result = run(*command.split(), "n2")
    assert (result.exit_code, [each.muted() for each in nomad_and_vault]) == (1, [[], []])
    assert "whether vault-2 runs on the host" in result.stdout
    assert "run the command on that host, without a name" in result.stdout
    for allowed in ("n3", "n2 --system nomad"):
        assert run(*command.split(), *allowed.split()).exit_code == 0


def test_next_skips_a_host_whose_second_address_may_have_a_needed_member(nomad_and_vault):
    _, vault = nomad_and_vault
    vault.view = cluster(at("vault-1", "10.0.0.1"), at("vault-2", "10.0.0.12"), at("vault-3", "10.0.0.3"))
    assert printed("safe-to-restart", "--next") == "n3.global\n"


@pytest.mark.parametrize("gone", [{"removed": True}, {"judged_state": State.OFFLINE}])
def test_the_address_of_a_former_member_does_not_prove_another_host(nomad_and_vault, gone):
    nomad, _ = nomad_and_vault
    former = replace(at("old.global", "10.0.0.2"), **gone)
    n1, _, n3 = nomad.view.members
    nomad.view = cluster(n1, at("n2.global", "10.0.0.12"), n3, former)
    assert run("safe-to-restart", "n2").stdout.startswith("vault-2 (vault) can't be restarted now")


def test_a_name_that_one_system_has_removed_asks_the_successor_on_that_host(nomad_and_vault):
    _, vault = nomad_and_vault
    vault.view = cluster(*vault.view.members, replace(at("n2", "10.0.0.2"), removed=True))
    vault.allowed = ("n2",)
    assert run("safe-to-restart", "n2").stdout.startswith("vault-2 (vault) can't be restarted now")


def test_a_name_that_another_system_has_on_a_different_host_does_not_hide_a_second_address(nomad_and_vault):
    _, vault = nomad_and_vault
    vault.view = cluster(at("n1", "10.0.0.1"), at("n3", "10.0.0.12"), at("n2", "10.0.0.3"))
    vault.allowed = ("n2",)
    assert "'n2' is on different hosts in vault and nomad: add --system" in failure("safe-to-restart", "n2")


def test_one_host_name_among_ip_addresses_can_be_any_host(nomad_and_vault):
    _, vault = nomad_and_vault
    vault.view = cluster(at("vault-1", "10.0.0.1"), at("vault-2", "b.example.org"), at("vault-3", "10.0.0.3"))
    assert [run("safe-to-restart", name).exit_code for name in ("n2", "n3")] == [1, 0]


def test_several_members_on_one_address_must_all_be_safe(nomad_and_vault):
    nomad, vault = nomad_and_vault
    nomad.view, vault.view = numbered("n{}.global", "127.0.0.1"), numbered("vault-{}", "127.0.0.1")
    assert run("safe-to-restart", "n3").exit_code == 1
    vault.reasons = ()
    assert "vault-1 or vault-2 or vault-3 (vault) can be restarted now." in printed("safe-to-restart", "n3")


def test_an_address_that_nomad_uses_as_a_name_does_not_select_nomad(nomad_and_vault):
    nomad_and_vault[0].view = numbered("10.0.0.{}")
    assert run("safe-to-restart", "10.0.0.2").stdout.startswith("vault-2 (vault) can't be restarted now")


def test_a_name_that_two_systems_have_on_different_hosts_is_an_error(nomad_and_vault):
    _, vault = nomad_and_vault
    vault.view = cluster(at("n1", "10.0.0.1"), at("n3", "10.0.0.2"), at("n2", "10.0.0.3"))
    vault.allowed = ("n2",)
    assert "'n2' is on different hosts in vault and nomad: add --system" in failure("safe-to-restart", "n2")


@pytest.mark.usefixtures("nomad_and_vault")
def test_a_name_that_no_system_has_is_one_line():
    assert "vault-3 at 10.0.0.3:7003), got 'n9'" in failure("safe-to-restart", "n9", "--wait", "1m")


@pytest.mark.parametrize("late", [0, 1])
@pytest.mark.parametrize(("name", "code"), [("n2", 1), ("n3", 0)])
def test_a_sidecar_that_learns_its_members_during_the_wait_counts(nomad_and_vault, clock, late, name, code):
    sidecar = nomad_and_vault[late]
    view = sidecar.view
    sidecar.view = replace(view, members=view.members[:1], quorum=replace(view.quorum, voters=0))
    clock.at = [(20.0, lambda: setattr(sidecar, "view", view))]
    result = run("safe-to-restart", name, "--wait", "1m")
    assert (result.exit_code, "does not know the members yet" in result.stderr) == (code, True)


def test_a_pipe_gets_only_ok_if_all_systems_are_ok(both):
    assert run("health").stdout == "ok\n"


def test_each_name_of_a_list_asks_its_own_systems(named):
    named[1].view = numbered("n{}.global")  # each member is on another host than n4
    named[1].reasons = ("n3.global is offline.",)
    assert printed("safe-to-restart", "--next", "n1", "n4") == "n4\n"


@pytest.mark.parametrize("stopped", [0, 1])
def test_a_name_can_belong_to_a_sidecar_that_does_not_answer(named, stopped):
    with named[stopped].restarted():
        assert run("safe-to-restart", "n2.global").exit_code == 1
        assert run("safe-to-restart", "n2.global", "--system", "nomad").exit_code == stopped


@pytest.mark.parametrize(("name", "muted"), [("n2", [["n2"], []]), ("n2.global", [[], ["n2.global"]])])
@pytest.mark.parametrize(
    "commands",
    [
        ("maintenance start {}", "maintenance end {}"),
        ("override set {} ignore --reason x", "override clear {}"),
    ],
)
def test_a_name_mutes_and_unmutes_one_server(named, name, muted, commands):
    for command, expected in zip(commands, (muted, [[], []]), strict=True):
        assert run(*command.format(name).split()).exit_code == 0
        assert [each.muted() for each in named] == expected


def test_a_maintenance_names_the_server_that_it_does_not_mute(named):
    assert "n2.global (nomad) is not muted" in run("maintenance", "start", "n2").stdout


@pytest.mark.parametrize("command", ["health", "doctor", "recovery-plan"])
def test_a_bare_command_adds_each_other_system_that_is_not_ok(named, command):
    nomad, well = named[1], run(command).stdout
    assert ("This answer is about consul." in well, "nomad" in well) == (command != "health", False)
    health = replace(nomad.view.health, status="warning", checks=(offline_check("n3.global"),))
    nomad.view = replace(nomad.view, health=health)
    result = run(command)
    assert result.exit_code == 0
    assert "nomad also runs on this host. warning: n3.global is offline." in result.stdout
    assert f"Run raft-exporter {command} --system nomad" in result.stdout
    assert "nomad" not in printed(command, "--system", "consul")


def test_the_first_line_and_the_json_of_health_are_about_the_first_system(both):
    with both[1].restarted():
        first, _, other, _ = run("health").stdout.splitlines()
        assert (first, json.loads(run("health", "--json").stdout)["status"]) == ("ok", "ok")
    assert f"unknown: can't query the sidecar {NOMAD}" in other


def test_an_unknown_system_is_one_line(both):
    assert "(consul, nomad), got 'vault'" in failure("status", "--system", "vault")
    assert run("health", "--system", "vault").exit_code == 3
    assert run("status", "--system", "nomad", "--url", both[1].url).exit_code == 2


def test_the_only_sidecar_of_a_host_answers_only_for_its_own_system(start, monkeypatch):
    plain = start("raft-exporter", 1)
    plain.view = replace(plain.view, node=replace(plain.view.node, system="nomad"))
    monkeypatch.setattr(unix_socket, "SOCKET", str(units.PLAIN.socket))
    assert printed("health", "--system", "nomad") == "ok\n"
    assert "(nomad), got 'consul'" in failure("safe-to-restart", "--system", "consul")


def test_a_url_selects_one_sidecar(start):
    start(CONSUL, 19641).reasons = ("n3 is offline.",)
    result = run("safe-to-restart", "--url", start(NOMAD).url)
    assert (result.exit_code, result.stdout) == (0, "n1 can be restarted now.\n")
    assert f"this asks only {NOMAD}. This host also has {CONSUL} " in result.stderr


@pytest.mark.parametrize("address", ["http://[", "http://127.0.0.1:port"])
def test_an_invalid_url_is_one_line(both, address):
    assert "can't query" in failure("status", "--url", address)


@pytest.fixture
def encrypted(start, tmp_path, monkeypatch):
    """Return the sidecar of n2, with TLS and a password. This host's configuration has its CA and token."""
    own = start("raft-exporter", 19641)
    monkeypatch.delenv("RAFT_EXPORTER_TOKEN")
    monkeypatch.setattr(unix_socket, "SOCKET", str(units.PLAIN.socket))
    CA.cert_pem.write_to_path(tmp_path / "ca")
    (tmp_path / "token").write_text(TOKEN)
    units.PLAIN.config.write_text(
        f"{{web: {{token_file: {tmp_path}/token}}, reports: {{tls: {{ca_file: {tmp_path}/ca}}}}}}"
    )
    with Sidecar(tls=server_context()) as other:
        other.access.take(Secret(TOKEN), WebSettings(users={"ann": bcrypt.hashpw(b"x", bcrypt.gensalt(4))}))
        labels = {"__scheme__": "https", "__meta_raft_peer": "n2"}
        own.groups = [TargetGroup((f"127.0.0.1:{other.port}",), labels)]
        yield other


def test_root_reaches_the_other_sidecars_with_the_files_of_its_own(encrypted, tmp_path):
    assert "n2: " in run("bundle", "--to", tmp_path / "bundle").stdout
    assert printed("override", "list", "--url", encrypted.url) == "no active overrides\n"
    assert not encrypted.refused


def test_the_token_of_this_host_goes_only_to_members(encrypted, tmp_path):
    with Sidecar(tls=server_context()) as stranger:
        clear = ("override", "clear", "n2", "--url", stranger.url, "--ca-file", tmp_path / "ca")
        assert "denies access" in failure(*clear)
    assert stranger.refused == {"no_credentials": 1}


def test_a_wrong_password_is_named_and_not_replaced_by_the_token(encrypted):
    error = failure("status", "--url", encrypted.url, RAFT_EXPORTER_USER="ann", RAFT_EXPORTER_PASSWORD="y")
    assert "it rejects RAFT_EXPORTER_USER and RAFT_EXPORTER_PASSWORD" in error


def test_one_instance_answers_like_the_plain_unit(start):
    start(NOMAD, 19642)
    assert printed("safe-to-restart") == "n1 can be restarted now.\n"


def test_copies_of_the_unit_count_only_for_the_whole_host(start, monkeypatch):
    start("raft-exporter", 1)
    monkeypatch.setattr(unix_socket, "SOCKET", str(units.PLAIN.socket))
    start("raft-exporter-nomad").reasons = ("n3 is offline.",)
    assert printed("safe-to-restart") == "n1 can be restarted now.\n"
    assert run(*START).stdout.startswith("n1 (raft-exporter-nomad) can't be restarted now")


def test_a_maintenance_covers_the_whole_host(both):
    result = run(*START)
    assert (result.exit_code, [each.muted() for each in both]) == (0, [["n1"], ["n1"]])
    assert result.stdout.count("can be restarted now") == 2
    run("maintenance", "end")
    assert printed("maintenance", "end", "--whole-host").splitlines() == [
        "n1 (consul) is not in maintenance",
        "the maintenance of n1 (nomad) has ended",
    ]
    assert [each.muted() for each in both] == [[], []]


@pytest.mark.parametrize("refusing", [0, 1])
def test_a_refusal_leaves_no_maintenance_on_the_host(both, clock, refusing):
    both[refusing].reasons = ("n3 is offline.",)
    waiting = []
    clock.at = [(30.0, lambda: waiting.extend(each.muted() for each in both))]
    result = run(*START)
    assert (result.exit_code, [each.muted() for each in both]) == (1, [[], []])
    assert "can be restarted" not in result.stdout
    assert waiting == [["n1"], ["n1"] * refusing]  # it queues for the second system only with the first one
    assert clock.now == 160.0


def test_a_sidecar_that_is_down_does_not_keep_the_other_maintenance(both):
    run(*START)
    with both[0].restarted():
        assert run("maintenance", "end", "--whole-host").exit_code == 1
    assert both[1].muted() == []


@pytest.mark.parametrize("more", [["n2"], ["--system", "nomad"], ["--url", "http://127.0.0.1:1"]])
def test_the_whole_host_is_this_host(both, more):
    assert run(*START, *more).exit_code == 2


@pytest.mark.parametrize(
    ("unit", "text", "flags", "socket", "database"),
    [
        (NOMAD, "", {}, f"/run/{NOMAD}/sidecar.sock", f"/var/lib/{NOMAD}/raft-exporter.db"),
        (NOMAD, "web: {socket: /a}\nstore: {path: /b}", {}, "/a", "/b"),
        (NOMAD, "web: {socket: ''}", {"store": "/c"}, "", "/c"),
        ("raft-exporter", "", {}, None, None),
        ("raft-exporter-nomad", "", {}, None, None),
        ("other@nomad", "", {}, None, None),
    ],
)
def test_only_an_instance_gets_files_that_are_not_configured(
    monkeypatch, *, unit, text, flags, socket, database
):
    monkeypatch.setattr(units, "ROOT", units.Path("/"))
    found = with_flags(with_unit_files(config.parse(text, ""), {"RUNTIME_DIRECTORY": f"/run/{unit}"}), flags)
    assert (found.web.socket, found.store.path) == (socket, database)


@pytest.mark.parametrize(
    ("stopping", "muted"), [({"consul"}, []), ({"consul", "nomad"}, ["n1"])], ids=["restart", "reboot"]
)
def test_a_stop_takes_the_turn_of_each_system_that_stops_with_it(
    both, restart_clock, monkeypatch, stopping, muted
):
    monkeypatch.setattr(
        orderly_stop, "stop_jobs", lambda: orderly_stop.StopJobs(dict.fromkeys(stopping, "71"))
    )
    run("maintenance", "before-stop", "consul", "--wait", "10m", "--for", "5m")
    assert [each.muted() for each in both] == [["n1"], muted]


def test_a_stop_keeps_waiting_while_one_of_its_servers_needs_a_turn(both, restart_clock, monkeypatch):
    """A unit that is named after no system stands for all servers of the host."""
    monkeypatch.setattr(orderly_stop, "stop_jobs", lambda: orderly_stop.StopJobs({"servers": "71"}))
    consul, nomad = both
    consul.reasons = ("n3 is offline.",)
    nomad.view = replace(nomad.view, quorum=replace(nomad.view.quorum, lost=True))
    monkeypatch.setattr("raft_exporter.web.client.SidecarClient.first_seconds_left", lambda _: 0.0)
    run("maintenance", "before-stop", "servers", "--wait", "20s", "--for", "5m")
    assert restart_clock.now == 120.0


def test_a_host_is_back_only_if_each_of_its_servers_is(named):
    _, nomad = named
    assert printed("safe-to-restart", "--back", "n1", "n2") == "The restart is complete.\n"
    n1, n2, *others = nomad.view.members
    nomad.view = replace(nomad.view, members=(n1, replace(n2, removed=True), *others))
    nomad.view = replace(nomad.view, quorum=replace(nomad.view.quorum, voters=3, expected_voters=4))
    result = run("safe-to-restart", "--back", "n1", "n2")
    assert (result.exit_code, "- nomad: The cluster has 3 of 4 expected voters." in result.stdout) == (
        1,
        True,
    )
