"""The command ``recovery-plan``."""

import click
from rich.table import Table

from raft_exporter.cli.other_systems import other_systems
from raft_exporter.cli.sidecar_options import SidecarChoice, with_choice
from raft_exporter.cli.terminal import Terminal, plain_table
from raft_exporter.health.advice.recovery import is_stopped, runs
from raft_exporter.health.inputs.templates import for_system
from raft_exporter.runtime.errors import ClientError
from raft_exporter.views.api_types import ClusterView, MemberView
from raft_exporter.views.member_lookup import find_members, why_not_one
from raft_exporter.views.recovery import Plan, advice, data_losses, plan_of, rescue
from raft_exporter.views.terminal.problems import Paragraph, problems
from raft_exporter.views.times import duration
from raft_exporter.views.wording import index


@click.command(epilog="Example: raft-exporter recovery-plan")
@click.argument("lost", metavar="[LOST]...", nargs=-1)
@with_choice
def recovery_plan(sidecars: SidecarChoice, lost: tuple[str, ...]) -> None:
    """Show how to recover a cluster that has lost its quorum or its data.

    LOST are the ids, names or addresses of the members that are destroyed. If you name any, all others keep
    their data, even if they are stopped. If you name none, the stopped members count as lost, provided that
    all others run. The command changes nothing. Run it on the host of a remaining member.
    """
    client = sidecars.one(*lost[:1])
    view = client.cluster()
    terminal = Terminal()
    if losses := data_losses(view.health):
        terminal.show(*(Paragraph(each.title or each.summary, "bold") for each in losses))
        _show_steps(terminal, *rescue(view.node), client.system)
        return
    if view.node.removed:
        raise ClientError(
            f"{view.health.unknown} Only a member can tell whether the cluster needs a recovery."
        )
    destroyed = [_member(view, each) for each in lost]
    if running := [each.name for each in destroyed if runs(each) and not each.empty]:
        raise ClientError(f"{', '.join(running)} still answers, so it is not lost; stop it first")
    plan = plan_of(view, (each.id for each in destroyed))
    found = list(problems(view.health))
    if view.quorum.voters is None:
        terminal.show(*found)
        raise ClientError(
            "this sidecar does not know the members; start and unseal its server, or ask another sidecar"
        )
    if others := list(other_systems(sidecars, client, "recovery-plan")):
        terminal.show(*others, "")
    terminal.print(_table(plan))
    if found:
        terminal.show("", *found)
    _show_steps(terminal, *advice(plan, view.node), client.system)


def _show_steps(terminal: Terminal, conclusion: str, steps: list[str], system: str) -> None:
    terminal.show("", conclusion, *([""] if steps else []))
    for number, step in enumerate(steps, 1):
        text, _, file = step.partition("\n\n")
        terminal.show(Paragraph(f"{number}. {for_system(text, system)}"))
        if file:
            click.echo(f"\n{file}")


def _member(view: ClusterView, name: str) -> MemberView:
    found = find_members(view.members, name)
    if len(found) != 1:
        raise ClientError(why_not_one(view.members, name))
    return found[0]


def _table(plan: Plan) -> Table:
    table = plain_table("member", "address", "state", "last contact", "term", "last entry")
    groups = (
        (plan.survivors, "remains"),
        (plan.unclear, "unknown"),
        (plan.empty, "empty"),
        (plan.lost, "lost"),
    )
    for members, state in groups:
        for each in members:
            log = index(each.term), index(each.last_log_index)
            shown = (
                "sealed" if each.sealed else "stopped" if state == "remains" and is_stopped(each) else state
            )
            shown = "empty" if each.empty else "unlisted" if each.is_unlisted else shown
            table.add_row(each.name, each.address, shown, duration(each.silence_seconds.any), *log)
    return table
