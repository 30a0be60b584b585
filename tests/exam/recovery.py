"""A lost quorum, and its recovery with the output of ``recovery-plan``."""

import json
import time
from pathlib import Path

from lab.judges.history import Rule
from lab.timeline import Span
from lab.waiting import within
from tests.exam import faults
from tests.exam.examination import names
from tests.exam.plan import read_plan
from tests.exam.views import follow_link


class UnrecoveredError(Exception):
    """The plan has not recovered the cluster, so no further step is possible."""


def hosts_destroyed(exam):
    _lose_quorum(exam, exam.cluster.power_off)


def data_destroyed(exam):
    """The hosts of the lost servers still run."""
    _lose_quorum(exam, lambda server: server.kill())


def old_sidecars_stay(exam):
    """The operator forgets the sidecars of the lost servers. Alerts must end, and begin again."""
    lost = _lose_quorum(exam, lambda server: server.kill(), forgetful=True)
    exam.until_healthy()
    exam.monitor.until_scraped()
    exam.rest()
    faults.power_off(exam, exam.follower())
    for server in lost:
        exam.cluster.power_off(server)


def majority_sealed(exam):
    """Sealed servers are not lost: the plan must say to unseal them."""
    sealed = faults.a_majority(exam)
    asked = next(each for each in exam.cluster.servers if each not in sealed)
    fault = Span(f"restart {names(sealed)} without unsealing them", time.time())
    exam.say(fault.name)
    with exam.away(*sealed):
        for server in sealed:
            server.kill()
            server.start()
        faults.await_notification(exam, fault)
        time.sleep(15)
        exam.prolong_emergency()
        result = exam.command(asked, "recovery-plan")
        if read_plan(result.stdout).has_file or "unseal" not in result.stdout.lower():
            text = "for sealed servers, recovery-plan must say to unseal them, and print no file"
            exam.history.bad_advice.append(Span(text, time.time()))
        exam.cluster.unseal(sealed)
        exam.expect_writes(Rule.ADVICE_WORKS, "the operator unsealed the servers", faults.ADVICE_WITHIN)
        exam.cluster.until_healthy()
    exam.expect_data(fault.began)


def _lose_quorum(exam, destroy, *, forgetful=False):
    """Destroy a majority, follow the plan, and return the lost servers."""
    cluster, lost = exam.cluster, faults.a_majority(exam)
    survivors = [each for each in cluster.servers if each not in lost]
    with exam.away(*cluster.servers):
        # In half of the cases, the survivors lack the last writes.
        behind = survivors if exam.random.random() < 0.5 else []
        links = [(lost[0].number, each.number) for each in behind]
        with cluster.network.cut(links, f"-p tcp --dport {lost[0].raft_port}"):
            time.sleep(0.8)
            fault = Span(
                f"destroy {names(lost)}{', which have the last writes' if behind else ''}", time.time()
            )
            exam.say(fault.name)
            for server in lost:
                destroy(server)
        destroyed_at = time.time()
        for server in lost:
            server.wipe()
            exam.drop(server)
        exam.monitor.keep_a_seed(survivors)
        faults.await_notification(exam, fault)
        exam.prolong_emergency()
        if not cluster.sidecars[lost[0].id].running:
            follow_link(exam, lost, have_majority=True)
        plan = _execute_plan(exam, survivors)
        if plan.stops_sidecars and not forgetful:
            exam.say(f"stop the sidecars of {names(lost)}")
            for server in lost:
                cluster.sidecars[server.id].stop()
        exam.expect_data(destroyed_at, plan.announced_loss)
        exam.add_servers(len(lost))
    return lost


def _execute_plan(exam, survivors):
    asked = exam.random.choice(survivors)

    def complete_plan():
        plan = read_plan(exam.command(asked, "recovery-plan").stdout)
        if plan.next_command:
            # The command is only for members that are destroyed, and the operator knows which these are.
            arguments = [each for each in plan.next_command if exam.monitor.names.get(each) not in survivors]
            plan = read_plan(exam.command(asked, *arguments).stdout)
        return plan if plan.has_file else None

    plan = within(60, complete_plan, interval=10)
    try:
        if plan is None:
            raise ValueError("it prints no file")  # noqa: TRY301
        content = plan.content or _fill_in(exam, plan, asked)
        if plan.announces:
            exam.accept_loss(asked, "--announce")
        for server in survivors:
            server.stop(patience=30)
        for server in survivors:
            path = _on(server, plan.path, asked)
            exam.say(f"write {path.relative_to(server.data)} on {server.name}: {' '.join(content.split())}")
            path.write_text(content)
    except (OSError, ValueError) as error:
        exam.history.bad_advice.append(Span(f"recovery-plan can't be followed: {error}", time.time()))
        raise UnrecoveredError from error
    for server in survivors:
        server.start()
    if plan.unseals:
        exam.cluster.unseal(survivors)
    what = "the operator followed recovery-plan"
    if not exam.expect_writes(Rule.ADVICE_WORKS, what, faults.ADVICE_WITHIN, exam.cluster.supervise):
        raise UnrecoveredError
    return plan


def _fill_in(exam, plan, asked):
    """Return the file for a plan without ids."""
    entries = []
    for address, voter in plan.entries:
        node_id = _on(exam.cluster.by_address(address), plan.id_file, asked).read_text().strip()
        entries.append({"id": node_id, "address": address, "non_voter": not voter})
    return json.dumps(entries)


def _on(server, path, asked):
    """Return a path of the plan in the data of a server. ValueError if it is outside the data."""
    return server.data / (asked.data / Path(path)).resolve().relative_to(asked.data.resolve())
