"""The loops of docs/operations.md under systemd, also with a last server that does not return."""

import json
import re
import sys
import time

import pytest

from lab.machines import on_workstation
from lab.waiting import require
from tests.systems.recipes import recipe
from tests.systems.restarting_site import site_of

pytestmark = [pytest.mark.part("year"), pytest.mark.usefixtures("namespaces")]

DROP_IN = "/etc/systemd/system/{0}.service.d"
BREAK = (
    f"mkdir -p {DROP_IN}; (echo [Service]; echo ExecStart=; echo ExecStart=/bin/true) > {DROP_IN}/bad.conf;"
    " systemctl daemon-reload"
)
"""Lets a server exit at its next start, as after a bad patch."""
NOT_BACK = "The restart is not complete"
KUBECTL = """kubectl() {{
  case "$*" in
    delete*) ssh "$3" systemctl restart raft-exporter {0} ;;
    *"vault status") sleep 1; ssh "$2" systemctl is-active {0} ;;
    *unseal) ;;
    *) ssh "$2" "${{@:6}}" ;;
  esac
}}
"""
"""Stands in for Kubernetes: a pod is the server and the sidecar of a host."""


def impatient(script):
    """Shorten only the waits for a server that is known not to return."""
    return script.replace("--back --wait 10m", "--back --wait 45s").replace("-le 300", "-le 3")


def with_broken_last_server(site, script):
    """Let a loop break the server whose turn is the last one."""
    last = f'\\g<0>  [ "$\\1" != "$remaining" ] || ssh "$\\1" "{BREAK.format(site.units)}"\n'
    return re.sub(r"(?m)^  (next|pod)=.*\n", last, impatient(script))


def run(site, script):
    """Run a script as a user does, without ``set -e``. Return its exit code and its output."""
    output = on_workstation(f"({script}) 2>&1 && echo 0 || echo $?", site.hosts)
    site.timeline.note(output)
    return int(output.split()[-1]), output


def broken_host(site):
    (host,) = (each for each in site.hosts if (each.root / DROP_IN.format(site.units)[1:]).exists())
    return host


def repair(site):
    broken_host(site).run(
        f"rm -r {DROP_IN.format(site.units)}; systemctl daemon-reload; systemctl start {site.units}"
    )


def restart_script(site):
    (script,) = recipe("Restart all servers")
    script = script.replace("consul validate /etc/consul.d", "true").replace("consul", site.units)
    return f'sudo() {{ ssh n1 "$@"; }}\n{script}'


def pod_script(site):
    (script,) = recipe("Restart pods in Kubernetes")
    return KUBECTL.format(site.units) + re.sub(r"vault-(\d)", lambda pod: f"n{int(pod[1]) + 1}", script)


def patch_script(site, home):
    (script,) = recipe("Patch all hosts from a workstation")
    addresses = " ".join(each.address for each in site.hosts)
    script = script.replace("10.0.0.1 10.0.0.2 10.0.0.3", addresses).replace("apt-get upgrade", "echo")
    return f'cd {home}; raft-exporter() {{ {sys.executable} -m raft_exporter "$@"; }}\n{script}'


def run_with_reboots(site, script):
    boots = [site.pool.submit(site.boot_again, host) for host in site.hosts]
    result = run(site, script)
    for each in boots:
        each.result()
    return result


def assert_mute_is_short(site):
    """The page about the broken server must come within the restart time."""
    asked = next(each for each in site.hosts if each is not broken_host(site))
    answer = asked.run(
        "curl -s --unix-socket /run/raft-exporter/sidecar.sock http://localhost/api/v1/overrides"
    )
    (mute,) = json.loads(answer)["overrides"]
    assert round(mute["expires_at"] - mute["set_at"]) == 300


def test_the_loops_that_restart_servers_fail_if_the_last_one_does_not_return(tmp_path):
    with site_of(["consul"], tmp_path) as site:
        with site.measured("restart all servers, and the last one fails"):
            code, output = run(site, with_broken_last_server(site, restart_script(site)))
            assert (code, NOT_BACK in output) == (1, True)
            repair(site)
        with site.measured("restart all servers"):
            assert run(site, restart_script(site))[0] == 0
        with site.measured("restart the pods"):
            assert run(site, pod_script(site))[0] == 0
        code, output = run(site, with_broken_last_server(site, pod_script(site)))
        assert (code, f"{broken_host(site).name} has not returned" in output) == (1, True)
        assert_mute_is_short(site)


def test_the_patch_loop_works_over_tls_and_fails_if_the_last_server_does_not_return(tmp_path):
    with site_of(["nomad"], tmp_path) as site:
        script = patch_script(site, tmp_path)
        with site.measured("the patch loop"):
            assert run_with_reboots(site, script)[0] == 0
        code, output = run_with_reboots(site, with_broken_last_server(site, script))
        assert (code, NOT_BACK in output) == (1, True)
        assert_mute_is_short(site)


def test_the_check_after_the_last_reboot_fails_until_its_server_is_repaired(tmp_path):
    each_host, at_end = recipe("Reboot all hosts")
    _, reboot = each_host.strip().splitlines()  # the first line checks Consul's configuration
    with site_of(["consul"], tmp_path) as site:
        first, _, last = site.hosts
        last.run(BREAK.format(site.units))
        assert "can be restarted" in last.sh(reboot).stdout
        site.boot_again(last)
        refused = first.sh(impatient(at_end))
        site.timeline.note(refused.stderr + refused.stdout)
        assert (refused.returncode, NOT_BACK in refused.stdout) == (1, True)
        assert_mute_is_short(site)
        assert first.sh("raft-exporter maintenance start --wait 5s").returncode == 1
        repair(site)
        first.run(at_end)


def test_five_simultaneous_maintenances_take_turns(tmp_path):
    with site_of(["nomad"], tmp_path, count=5) as site:
        turns = []

        def take_turn(host):
            host.run("systemd-run --remain-after-exit --unit turn raft-exporter maintenance start --for 5m")
            state = "systemctl show --property SubState --value turn"
            require(f"{host.name} has its turn", lambda: host.run(state).strip() != "running", 2.0, 660.0)
            assert host.run(state).strip() == "exited"
            began = time.monotonic()
            site.timeline.say(f"  {host.name} has its turn")
            host.run("systemctl stop nomad; sleep 5; systemctl start nomad")
            turns.append((began, time.monotonic()))

        with site.measured("five maintenances"):
            site.on_all(take_turn)
        moments = [moment for turn in sorted(turns) for moment in turn]
        assert moments == sorted(moments)
