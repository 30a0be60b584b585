"""The command ``rules``."""

import textwrap
from pathlib import Path
from typing import Any, Final, Literal, TypeAlias, get_args

import click

from raft_exporter.cli.kubernetes import BlockDumper, check_format, metadata_options, resource_head
from raft_exporter.cli.site_options import Site, checked, site_options
from raft_exporter.cli.site_rules import RuleEngine, adapted_rules
from raft_exporter.config.alert_labels import OF_VERDICT, parse_alert_label, parse_link
from raft_exporter.runtime.packaged_files import ALERT_FILE, rules_text, write_out

RuleFormat: TypeAlias = Literal["prometheus", "kubernetes"]

_KUBERNETES_FILE: Final = "raft-exporter.prometheusrule.yml"


@click.command(epilog="Example: raft-exporter rules --to /etc/prometheus/raft")
@click.option(
    "--to",
    type=click.Path(path_type=Path),
    metavar="DIR",
    help="Directory for the file. Default: print the rules.",
)
@click.option(
    "--format",
    "format_",
    envvar="RAFT_EXPORTER_RULES_FORMAT",
    type=click.Choice(get_args(RuleFormat)),
    default="prometheus",
    show_default=True,
    help="A rule file, or a PrometheusRule for the Prometheus operator.",
)
@click.option(
    "--for",
    "target",
    envvar="RAFT_EXPORTER_RULES_FOR",
    type=click.Choice(get_args(RuleEngine)),
    default="prometheus",
    show_default=True,
    help='"victoriametrics" is for vmalert before 1.141. "managed" is for Grafana, Amazon, Google and Azure.',
)
@click.option(
    "--alerts-only",
    is_flag=True,
    help="Leave out the recording rules. An alert can then resolve while its sidecar can't be scraped.",
)
@site_options
@click.option(
    "--grafana-url",
    default="",
    metavar="URL",
    callback=checked(parse_link),
    help="Base URL of Grafana, for the link to the dashboard. Default: the status page of a sidecar.",
)
@click.option(
    "--alert-label",
    multiple=True,
    metavar="NAME=VALUE",
    callback=checked(parse_alert_label),
    help="Label to add to each alert. Repeatable.",
)
@metadata_options
def rules(
    to: Path | None,
    *,
    format_: RuleFormat,
    target: RuleEngine,
    alerts_only: bool,
    namespace: str | None,
    label: dict[str, str],
    **options: Any,
) -> None:
    """Write the Prometheus alert rules.

    See docs/alerting.md.
    """
    check_format(format_, namespace, label)
    site = Site(**options)
    _check_alert_labels(site)
    name, text = ALERT_FILE, rules_text()
    if alerts_only or (site, target, format_) != (Site(), "prometheus", "prometheus"):
        text = BlockDumper.text_of(adapted_rules(text, site, target, alerts_only=alerts_only))
    if format_ == "kubernetes":
        name, text = _KUBERNETES_FILE, _prometheus_rule(text, namespace, label)
    if to is None:
        click.echo(text, nl=False)
        return
    for path in write_out(to, {name: text}):
        click.echo(f"wrote {path}")


def _check_alert_labels(site: Site) -> None:
    """Raise click.BadParameter if an ``--alert-label`` has a reserved name, such as ``raft_check``.

    The rules use those labels internally, and remove them from their alerts.
    """
    for name, _, _ in (each.partition("=") for each in site.alert_label):
        if name in OF_VERDICT:
            raise click.BadParameter(
                f"the rules use the label {name!r}: choose another name", param_hint="'--alert-label'"
            )


def _prometheus_rule(document: str, namespace: str | None, labels: dict[str, str]) -> str:
    head = resource_head("monitoring.coreos.com/v1", "PrometheusRule", "raft-exporter", namespace, labels)
    return f"{head}spec:\n{textwrap.indent(document, '  ')}"
