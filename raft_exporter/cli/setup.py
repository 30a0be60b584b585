"""The command ``setup``."""

import os
import sys
from collections.abc import Collection, Iterator, Sequence
from itertools import compress
from pathlib import Path

import click

from raft_exporter.cli.duration import Duration
from raft_exporter.cli.host_setup.changes import changes_for, delete_old_versions, write_files_for_prometheus
from raft_exporter.cli.host_setup.contents import KINDS
from raft_exporter.cli.host_setup.files import PASSWORD, read_secret
from raft_exporter.cli.host_setup.join_file import DEFAULT_JOIN_FILE, read_join_file
from raft_exporter.cli.host_setup.next_steps import (
    conversion,
    new_ca,
    old_token,
    other_hosts,
    run_doctor,
    scrape_job,
    warn,
    write_probe_elsewhere,
)
from raft_exporter.cli.host_setup.plan import plan_host, units_without_server
from raft_exporter.cli.host_setup.processes import LocalServer, local_servers
from raft_exporter.cli.host_setup.sidecar_plan import SetupOptions, SidecarPlan
from raft_exporter.cli.host_setup.systemd_version import systemd_warnings
from raft_exporter.cli.host_setup.systems import POLICY, SERVER_SYSTEMS
from raft_exporter.cli.host_setup.write_probe import explanation
from raft_exporter.cli.output import show
from raft_exporter.config.schema import MAX_RESTART_TIME, NO_WRITE_PROBE
from raft_exporter.runtime.errors import SetupError
from raft_exporter.runtime.units import Unit

_FILE = click.Path(path_type=Path, dir_okay=False)


@click.command(epilog="Example: raft-exporter setup --cluster prod")
@click.option(
    "--cluster",
    metavar="NAME",
    help="Name of the cluster, on the first host. With several systems, the system is a prefix: 'prod' "
    "becomes 'nomad-prod'.",
)
@click.option(
    "--restart-time",
    type=Duration(minimum=0, maximum=MAX_RESTART_TIME),
    help="How long a server may be away without a notification. Default: that of the join file, or 5m.",
)
@click.option(
    "--write-probe/--no-write-probe",
    default=None,
    help="Measure whether writes work, with a write that changes no data. It needs one permission to write. "
    "--write-probe also adds it to an existing sidecar. Default: on for a new cluster.",
)
@click.option(
    "--tls/--no-tls",
    default=None,
    help="TLS and a password on the sidecar's port, with a CA for these sidecars alone. --tls also converts "
    "an existing sidecar. Default: on for a new cluster.",
)
@click.option(
    "--tls-dir",
    type=click.Path(path_type=Path),
    metavar="DIR",
    help="Like --tls, with your own PKI. The folder has this host's tls.crt, tls.key and ca.crt. "
    "The sidecar reads them there, and loads renewed files by itself.",
)
@click.option(
    "--join", type=_FILE, help="On the other hosts: the join file of the first one. - is standard input."
)
@click.option(
    "--export",
    type=_FILE,
    help=f"Write the join file there. Default: {DEFAULT_JOIN_FILE}, in the first run, and after "
    "--replace or a conversion to TLS.",
)
@click.option(
    "--system",
    type=click.Choice(list(SERVER_SYSTEMS), case_sensitive=False),
    metavar="NAME",
    help=f"Set up only this system: {', '.join(SERVER_SYSTEMS)}. Default: all that run on this host.",
)
@click.option(
    "--token-file", type=_FILE, help="A ready token for the sidecar. The cluster is then not changed."
)
@click.option(
    "--replace",
    type=click.Choice(list(KINDS)),
    multiple=True,
    help="'token' creates a new token. 'tls' copies the TLS files that your shell's variables name. 'ca' "
    "creates a new CA for the sidecars. With --join, these come from the join file, and "
    "'secrets' takes its secrets and its CA. Repeatable.",
)
@click.option("--yes", is_flag=True, help="Create or change the policy and the token without asking.")
@click.option("--dry-run", is_flag=True, help="Show the changes, and make none.")
def setup(
    *,
    cluster: str | None,
    restart_time: float | None,
    write_probe: bool | None,
    tls: bool | None,
    tls_dir: Path | None,
    join: Path | None,
    export: Path | None,
    system: str | None,
    token_file: Path | None,
    replace: tuple[str, ...],
    yes: bool,
    dry_run: bool,
) -> None:
    """Set up this host's sidecars for Vault, OpenBao, Consul or Nomad.

    Run it as root. On the first host, the system's own command must work with an administrator's token. It
    asks before it creates a policy and a token. A new cluster gets TLS, a password and the write probe. The
    other hosts follow the join file. A second run keeps existing files, unless you add --replace,
    --write-probe, --tls or --tls-dir. It reissues the certificate if the host's Raft address has changed.
    """
    if join and cluster:
        raise click.UsageError("expected --cluster or --join: the join file has the name")
    if tls is False and tls_dir:
        raise click.UsageError("expected --no-tls or --tls-dir, got both")
    if "secrets" in replace and not join:
        raise click.UsageError(
            "--replace secrets needs --join, with the file of a host that has the right ones"
        )
    if os.geteuid() != 0:
        raise SetupError("setup needs root: use sudo -E, which keeps your variables")
    token = read_secret(token_file) if token_file else None
    joined = read_join_file(join) if join else {}
    # Keep symbolic links in the folder's path, because some agents renew the files by changing a link.
    folder = Path(os.path.abspath(tls_dir)) if tls_dir else None
    options = SetupOptions(cluster, token, joined, replace, restart_time, write_probe, folder, tls)
    servers = local_servers()
    plans = plan_host(servers, _chosen(servers, system, options, is_joining=bool(join)), options)
    replaced = {*replace, *(kind for plan in plans for kind in plan.replaced_kinds)}
    if not (export or join) and (replaced or any(plan.config_text or _converts(plan) for plan in plans)):
        export = DEFAULT_JOIN_FILE
    changes = changes_for(plans, export)
    show(*(f"Found {plan.system.title} at {plan.api.url}, for the cluster {plan.cluster}." for plan in plans))
    warn(*systemd_warnings(), *(text for plan in plans for text in _warnings(plan)))
    show(*explanation(plans), "Changes:" if changes else "Nothing to change.")
    for change in changes:
        show(f"- {change.text}", *(f"    {line}" for line in change.details))
    if first_with_tls := [plan for plan in plans if plan.tls and plan.tls.is_first]:
        show("", *conversion(first_with_tls), "")
    if dry_run:
        show("This was a dry run. Nothing has changed.")
        return
    if not yes and any(plan.administrator or plan.policy_editor for plan in plans):
        _confirm()
    if first_with_tls:
        _await_prometheus(first_with_tls, yes=yes)
    for change in changes:
        change.make()
    _finish(plans, join, export, replaced, system)


def _chosen(
    servers: Sequence[LocalServer], system: str | None, options: SetupOptions, *, is_joining: bool
) -> list[str]:
    """Return the names of the systems to set up."""
    running = [server.system.name for server in servers if system in {None, server.system.name}]
    if not running:
        wanted = SERVER_SYSTEMS[system].title if system else "Vault, OpenBao, Consul or Nomad"
        limit = f", and {NO_WRITE_PROBE}" if options.write_probe and not system else ""
        raise SetupError(f"found no running {wanted} server with Raft storage on this host{limit}")
    chosen = [name for name in running if name in options.joined or not is_joining]
    if not chosen:
        raise SetupError(f"the join file is not for {' or '.join(running)}, which this host runs")
    if options.token and len(chosen) > 1:
        raise SetupError(f"--token-file is for one system: add --system {' or '.join(chosen)}")
    warn(*(f"{name} gets no sidecar: it is not in the join file" for name in running if name not in chosen))
    if system is None:
        warn(
            *(
                f"{unit.name} stays as it is: its server does not run here"
                for unit in units_without_server(servers)
            )
        )
        warn(
            *(
                f"{name} gets no sidecar: it does not run here"
                for name in options.joined
                if name not in running and not Unit.of_template(name).config.exists()
            )
        )
    return chosen


def _warnings(plan: SidecarPlan) -> Iterator[str]:
    yield from plan.warnings
    if plan.administrator and plan.administrator.policy is not None and plan.config_text:
        yield (
            f"{plan.system.title} already has the policy {POLICY}. If another host has a sidecar, use its "
            "join file instead: sidecars with different secrets do not work together"
        )
    if plan.administrator and plan.administrator.keeps_other_policy:
        yield f"the policy {POLICY} in {plan.system.title} stays, although it differs from ours"


def _confirm() -> None:
    if not _agrees("Make these changes?"):
        raise SetupError("nothing has changed. In a script, add --yes")


def _agrees(question: str) -> bool:
    try:
        return click.confirm(question)
    except click.Abort:
        show("")
        return False


def _converts(plan: SidecarPlan) -> bool:
    return plan.tls is not None and plan.tls.converts


def _await_prometheus(plans: Sequence[SidecarPlan], *, yes: bool) -> None:
    """Write the files for Prometheus, and return when the user says that it has the new job. Else SetupError.

    ``--yes`` does not answer for a new password or CA, because Prometheus can't have it yet.
    """
    new = [
        plan
        for plan in plans
        if plan.files.is_generated(PASSWORD) or (plan.tls and plan.tls.has_new_authority)
    ]
    for plan in new:
        write_files_for_prometheus(plan)
        show(f"The files for Prometheus are ready. The password is in {plan.files.paths[PASSWORD]}.")
    has_job = not new if yes else _agrees("Has Prometheus loaded the new job?")
    if not has_job:
        raise SetupError("this host has no TLS yet. Give Prometheus the new job, and run this command again")


def _finish(
    plans: Sequence[SidecarPlan],
    join: Path | None,
    export: Path | None,
    replaced: Collection[str],
    system: str | None,
) -> None:
    show("")
    adds_probe = any(plan.turns_on_write_probe for plan in plans)
    works = [run_doctor(plan, replaces_ca="ca" in replaced) for plan in plans]
    for plan in plans:
        if sum(plan.members.values()) == 1:
            warn(
                f"{plan.cluster} has only one voter, so any failure stops it. If it should have more, "
                "check that the other servers have joined it"
            )
    if "ca" in replaced:
        show(*new_ca(plans))
    if export:
        show("", *other_hosts(plans, export, replaced))
    elif adds_probe and join is None:
        show("", *write_probe_elsewhere(plans, system))
    for plan in compress(plans, works):
        show(*old_token(plan))
        delete_old_versions(plan)
    if any(map(_converts, plans)):
        show("When all hosts have TLS, remove the old job from Prometheus, and resume the patch jobs.")
    is_edited = adds_probe or any(map(_converts, plans))
    if join is None and not replaced and (not is_edited or any(plan.config_text for plan in plans)):
        show("", *scrape_job(plans))
    elif join and join.is_file():
        show(f"{join} is a secret. Delete it now.")
    if not all(works):
        sys.exit(1)
