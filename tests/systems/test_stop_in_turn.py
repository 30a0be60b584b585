"""The unit that lets each stop wait for its turn, under systemd and with a writer."""

import json
import re
import shlex
import time

import pytest

from lab.waiting import require, within
from lab.walkthrough import monitoring
from tests.systems.recipes import recipe
from tests.systems.restarting_site import AT_ONCE, site_of

pytestmark = [pytest.mark.part("year"), pytest.mark.usefixtures("namespaces")]

HELD = r"systemd will stop {}\.global at (\d\d:\d\d:\d\d) UTC, even if that is not safe\."


def enable(site):
    (command,) = recipe("Let each stop wait for its turn")
    for host in site.hosts:
        for unit in site.units.split():
            host.run(command.replace("consul", unit))


def recover(site):
    """Destroy two hosts, and follow ``recovery-plan`` on the third."""
    (survivor, *lost), unit = site.hosts, site.units
    for host in lost:
        host.power_off()
    names = " ".join(each.address for each in lost)
    plan = require(
        "a plan",
        lambda: re.search(
            r"(?s)write this to\s+(\S+):\s+(\[.*\])",
            survivor.sh(f"raft-exporter recovery-plan {names}").stdout,
        ),
    )
    survivor.run("raft-exporter accept-loss --announce")
    site.stops_at_once(survivor, f"systemctl stop {unit}")
    survivor.run(f"echo {shlex.quote(json.dumps(json.loads(plan[2])))} > {plan[1]}; systemctl start {unit}")
    site.unseal(survivor)


@pytest.mark.parametrize("system", ["vault", "consul"])
def test_simultaneous_stops_take_turns_and_no_repair_waits(system, tmp_path):
    with site_of([system], tmp_path) as site:
        enable(site)
        with site.measured("all restart at once"):
            site.on_all(site.restart)
        with site.measured("all reboot at once"):
            site.on_all(site.reboot)

        site.timeline.say("repair a lost quorum")
        began, (writes,) = time.time(), site.writes.values()
        recover(site)
        started = time.time()
        write = require(
            "a write", lambda: next((w for w in [*writes] if w.acknowledged and w.began > started), 0)
        )
        site.timeline.say(f"repair a lost quorum, {system}: longest pause {write.ended - began:.1f} s")
        first = site.hosts[0]
        first.run("apt purge --yes raft-exporter")
        assert site.pid_of(first, system) != "0"
        assert first.sh("ls /etc/systemd/system/*/raft-stop*").stdout == ""


def test_only_a_useful_wait_delays_a_stop(tmp_path):
    with site_of(["nomad"], tmp_path) as site:
        system = site.units
        enable(site)
        first, second, third = site.hosts
        with site.measured("stops that do not wait"):
            site.stops_at_once(first, f"systemctl restart raft-stop-in-turn@{system}")
            pid = site.pid_of(first, system)
            first.run(f"kill -KILL {pid}")
            assert within(AT_ONCE, lambda: site.pid_of(first, system) not in {pid, "0"})
            assert "systemd" not in first.run("raft-exporter override list")
            site.unseal(first)
            site.until_safe()
            second.run("systemctl stop raft-exporter")
            site.stops_at_once(second, f"systemctl restart {system}")
            second.run("systemctl start raft-exporter")
            site.unseal(second)

        site.timeline.say("a stop waits beside a stopped voter, until a person ends the wait")
        third.run(f"systemctl stop {system}")
        pid = site.pid_of(first, system)
        first.run(f"systemctl restart --no-block {system}")
        assert not within(AT_ONCE, lambda: site.pid_of(first, system) != pid)
        first.run(f"systemctl kill raft-stop-in-turn@{system}")
        assert within(AT_ONCE, lambda: site.pid_of(first, system) not in {pid, "0"})
        third.run(f"systemctl start {system}")
        site.on_all(site.unseal)
        site.until_safe()


def advice_about(site, held, asked):
    """Return the match of the deadline, and the output, once ``health`` on another host names a held stop."""
    found = require(
        "health names the stop",
        lambda: re.search(HELD.format(held.name), asked.sh("raft-exporter health").stdout),
    )
    site.timeline.say(found.string)
    return found[1], found.string


def test_a_held_stop_is_announced_everywhere_and_can_be_cancelled(tmp_path):
    with site_of(["nomad"], tmp_path) as site:
        first, second, third = site.hosts
        for host in site.hosts:
            host.run("""sed -i 's/restart_time: .*/restart_time: 60s/' /etc/raft-exporter/raft-exporter.yml
                systemctl reload raft-exporter""")
        enable(site)
        pid = site.pid_of(second, "nomad")
        with monitoring(first, site.scrape_job) as receiver:
            third.run("systemctl stop raft-stop-in-turn@nomad; systemctl stop nomad")
            second.run("systemctl stop --no-block nomad")
            page = require("a page", lambda: [a for each in receiver.notifications for a in each.alerts])[0]
        site.timeline.say(f"the page: {page}")
        deadline, output = advice_about(site, second, first)
        (cancel,) = re.findall(r"run (systemctl cancel \d+) on n2", output)
        assert f"n2.global at {deadline} UTC" in page.annotations["description"]
        assert cancel in page.annotations["description"]

        second.run(cancel)
        require("the stop is over", lambda: "systemd will" not in first.sh("raft-exporter health").stdout)
        assert "systemd" not in first.run("raft-exporter override list")
        require(
            "the unit is on", lambda: not second.sh("systemctl is-active raft-stop-in-turn@nomad").returncode
        )
        assert site.pid_of(second, "nomad") == pid

        site.timeline.say("a reboot replaces a held restart, and happens at the deadline")
        second.run("""cd /etc/systemd/system; mkdir raft-stop-in-turn@nomad.service.d
            printf '[Service]\\nEnvironment=WAIT=75s\\n' > raft-stop-in-turn@nomad.service.d/wait.conf
            systemctl daemon-reload; systemctl restart --no-block nomad""")
        deadline, output = advice_about(site, second, first)
        assert "systemctl cancel" in output
        second.sh("systemctl reboot")
        require("the new advice", lambda: "the shutdown of n2" in first.sh("raft-exporter health").stdout)
        assert advice_about(site, second, first)[0] == deadline
        require("n2 shuts down", lambda: not second.running)
        hours, minutes, seconds = map(int, deadline.split(":"))
        late = (time.time() - 3600 * hours - 60 * minutes - seconds) % 86400
        site.timeline.say(f"n2 is off {late:.0f} s after the deadline")
        assert late < 2 * AT_ONCE
