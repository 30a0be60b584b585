"""The command ``demo``."""

from typing import get_args

import click

from raft_exporter.cli.duration import Duration
from raft_exporter.demo.run import FAULT_AFTER, DemoSystem, FaultName, run_demo


@click.command(epilog="Example: raft-exporter demo --fault kill")
@click.option(
    "--system",
    type=click.Choice(get_args(DemoSystem)),
    help='System to run. "raftnode" needs Go and a checkout of the repository, "openbao" needs OpenBao. '
    "Default: raftnode if possible, else openbao.",
)
@click.option(
    "--for",
    "lasts",
    envvar="RAFT_EXPORTER_DEMO_FOR",
    type=Duration(minimum=0),
    help="Stop after this time, such as 30s. Default: run until Ctrl-C.",
)
@click.option(
    "--check",
    is_flag=True,
    help="Stop as soon as the cluster has one leader and all members are online. The exit code is 1 if that "
    "takes more than 30s. With --for, check at the end.",
)
@click.option(
    "--fault",
    type=click.Choice(get_args(FaultName)),
    help=f"After {FAULT_AFTER:g}s, kill, freeze or cut off a follower, or stall the leader's log store. Then "
    "show for 30s who detected it.",
)
@click.option(
    "--heal-after",
    type=Duration(minimum=0),
    help="With --fault: end the fault after this time, such as 60s, and stop when all alerts are resolved.",
)
def demo(
    system: DemoSystem | None,
    lasts: float | None,
    check: bool,
    fault: FaultName | None,
    heal_after: float | None,
) -> None:
    """Run a demo cluster on this machine.

    Starts three Raft nodes with sidecars, and prints a URL where you can inject faults.
    """
    if fault and check:
        raise click.UsageError("expected either --check or --fault")
    if fault and lasts is not None and lasts <= FAULT_AFTER:
        raise click.UsageError(f"--for: expected more than {FAULT_AFTER:g}s with --fault")
    if heal_after is not None and (fault is None or lasts is not None):
        raise click.UsageError("expected --heal-after with --fault and without --for")
    run_demo(system, lasts, check=check, fault=fault, heal_after=heal_after)
