"""The command ``dashboards``."""

import textwrap
from pathlib import Path
from typing import Any, Final, Literal, TypeAlias, get_args

import click

from raft_exporter.cli.kubernetes import check_format, metadata_options, resource_head
from raft_exporter.cli.site_dashboards import adapted_dashboard
from raft_exporter.cli.site_options import Site, site_options
from raft_exporter.runtime.packaged_files import dashboard_texts, provisioning_texts, write_out

DashboardFormat: TypeAlias = Literal["grafana", "kubernetes"]

_KUBERNETES_FILE: Final = "raft-exporter.dashboards.yml"
_LABELS: Final = {"grafana_dashboard": "1"}
"""The label by which Grafana's Helm charts, and kube-prometheus-stack, find dashboards in ConfigMaps."""


@click.command(epilog="Example: raft-exporter dashboards --to /etc/raft-exporter/grafana")
@click.option(
    "--to",
    type=click.Path(path_type=Path),
    metavar="DIR",
    help="Directory for the files. Default with --format kubernetes: print one document.",
)
@click.option(
    "--format",
    "format_",
    envvar="RAFT_EXPORTER_DASHBOARDS_FORMAT",
    type=click.Choice(get_args(DashboardFormat)),
    default="grafana",
    show_default=True,
    help='JSON and provisioning files, or ConfigMaps with the label "grafana_dashboard=1".',
)
@site_options
@metadata_options
def dashboards(
    to: Path | None, *, format_: DashboardFormat, namespace: str | None, label: dict[str, str], **site: Any
) -> None:
    """Write the Grafana dashboards.

    See docs/dashboards.md.
    """
    check_format(format_, namespace, label)
    documents = {name: adapted_dashboard(text, Site(**site)) for name, text in dashboard_texts().items()}
    if format_ == "kubernetes":
        texts = {_KUBERNETES_FILE: _config_maps(documents, namespace, label)}
    else:
        texts = {f"dashboards/{name}": text for name, text in documents.items()}
        texts |= {f"provisioning/{name}": text for name, text in provisioning_texts().items()}
        if to is None:
            raise click.UsageError("--format grafana requires --to DIR")
    if to is None:
        click.echo("".join(texts.values()), nl=False)
    else:
        for path in write_out(to, texts):
            click.echo(f"wrote {path}")


def _config_maps(documents: dict[str, str], namespace: str | None, labels: dict[str, str]) -> str:
    """Return one ConfigMap per dashboard: ``kubectl apply`` accepts at most 256 KiB per resource."""
    return "---\n".join(
        f"{resource_head('v1', 'ConfigMap', _resource_name(name), namespace, _LABELS | labels)}"
        f"data:\n  {name}: |\n{textwrap.indent(text, '    ')}"
        for name, text in documents.items()
    )


def _resource_name(name: str) -> str:
    return f"raft-exporter-dashboard-{name.removeprefix('raft-').removesuffix('.json')}"
