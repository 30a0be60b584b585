"""The command ``accept-loss``."""

import time
from typing import Final

import click

from raft_exporter.cli.output import show
from raft_exporter.cli.override import author_option, warn_not_stored
from raft_exporter.cli.sidecar_options import with_client
from raft_exporter.cluster.names import listed
from raft_exporter.views.times import local_time
from raft_exporter.web.client import SidecarClient

_EXCHANGE_SECONDS: Final = 5.0
"""Seconds to wait at most until the other sidecars report that they have the acceptance."""
_INTERVAL: Final = 0.5


@click.command(epilog='Example: raft-exporter accept-loss --announce --reason "restore into new servers"')
@click.option(
    "--announce",
    is_flag=True,
    help="Also accept the loss that a rebuild, a restore or a recovery causes in the next two hours.",
)
@click.option(
    "--volume",
    is_flag=True,
    help="Only accept that this host's data directory has left its volume. That accepts no loss of data.",
)
@click.option("--reason", help="Reason, shown in the event log.")
@author_option
@with_client
def accept_loss(
    client: SidecarClient, *, announce: bool, volume: bool, reason: str | None, author: str
) -> None:
    """Accept a loss of committed writes or of a data volume.

    Without --volume, this ends the pages RaftDataLost and RaftServersEmpty, and allows restarts again. So
    save the old data first: see recovery-plan.
    The command changes nothing in the cluster. It requires access to the sidecar's Unix socket, or
    RAFT_EXPORTER_TOKEN in the environment.
    """
    if volume and announce:
        raise click.UsageError("expected either --announce or --volume, got both")
    if volume:
        answer = client.accept_missing_volume(author, reason or "")
    else:
        answer = client.accept_loss(author, reason or "", announce=announce)
    if volume:
        show(
            "The data directory stays where it is. If the old volume is unused, remove it from /etc/fstab, "
            "because a later mount would bring back its old data."
        )
    elif answer.until is None and not answer.found:
        show(
            "This sidecar knows of no loss. If Prometheus pages for one, that page ends within two minutes.",
            "A later loss still pages. Before planned work, use --announce.",
        )
    elif answer.until is None:
        show("The loss is accepted. The sidecars take the leader's data as that of the cluster.")
    else:
        show(
            f"A loss of data is announced. It does not page until {local_time(answer.until)}.",
            "If the sidecars will lose their databases too, first wait a minute for a scrape by Prometheus.",
        )
    if not answer.stored:
        warn_not_stored(answer.store_error)
    lacking, end = answer.lacking, time.monotonic() + _EXCHANGE_SECONDS
    while lacking and time.monotonic() < end:
        time.sleep(_INTERVAL)
        lacking = client.acceptance().lacking
    if lacking:
        show(
            f"No sidecar on {listed(lacking)} confirms it. A sidecar that is down learns it from the others. "
            "If one runs there, run this command there too."
        )
