"""The command ``rules``."""

from __future__ import annotations

import re
import textwrap
from contextlib import suppress
from pathlib import Path
from typing import Any, Final, Literal, TypeAlias, get_args

import click
import yaml

from raft_exporter.cli.kubernetes import check_format, metadata_options, resource_head
from raft_exporter.cli.site_options import Site, checked, site_options
from raft_exporter.cli.site_rules import RuleEngine, adapted_rules
from raft_exporter.config.alert_labels import OF_VERDICT, parse_alert_label, parse_link
from raft_exporter.runtime.packaged_files import (
    ALERT_FILE,
    EARLIER_RULE_FILE,
    RULE_FILES,
    rule_texts,
    write_out,
)

RuleFormat: TypeAlias = Literal["prometheus", "kubernetes"]

_KUBERNETES_FILE: Final = "raft-exporter.prometheusrule.yml"
_GROUPS: Final = re.compile(r"^groups:\n", re.MULTILINE)


@click.command(epilog="Example: raft-exporter rules --alerts-only --to /etc/prometheus/raft")
@click.option(
    "--to",
    type=click.Path(path_type=Path),
    metavar="DIR",
    help="Directory for the files. Default: print one document.",
)
@click.option(
    "--format",
    "format_",
    envvar="RAFT_EXPORTER_RULES_FORMAT",
    type=click.Choice(get_args(RuleFormat)),
    default="prometheus",
    show_default=True,
    help="Rule files, or a PrometheusRule for the Prometheus operator.",
)
@click.option(
    "--for",
    "target",
    envvar="RAFT_EXPORTER_RULES_FOR",
    type=click.Choice(get_args(RuleEngine)),
    default="prometheus",
    show_default=True,
    help='"victoriametrics" is for vmalert before 1.141. "managed" is for Grafana, Amazon, Google and Azure, '
    "and implies --alerts-only.",
)
@click.option(
    "--alerts-only",
    is_flag=True,
    help="Leave out the recording rules. Sidecars before version 0.3.0 then raise only RaftExporterOutdated.",
)
@click.option(
    "--earlier-series",
    is_flag=True,
    help="Add the recorded series of the first release. This is the default if the rule files that the "
    "command replaces already record those series.",
)
@click.option(
    "--without-inhibition",
    is_flag=True,
    help="Write alerts that need no inhibit rules in Alertmanager. A problem's consequences do not fire.",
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
    earlier_series: bool,
    namespace: str | None,
    label: dict[str, str],
    **options: Any,
) -> None:
    """Write the Prometheus alert and recording rules.

    See docs/alerting.md.
    """
    check_format(format_, namespace, label)
    site, alerts_only = Site(**options), alerts_only or target == "managed"
    _check_alert_labels(site)
    if alerts_only and earlier_series:
        raise click.UsageError("--earlier-series adds recording rules, which the other options leave out.")
    texts = rule_texts(earlier=earlier_series or (to is not None and _records_earlier_series(to)))
    if (site, target, format_) != (Site(), "prometheus", "prometheus"):
        texts = {name: _dumped(adapted_rules(text, site, target)) for name, text in texts.items()}
    if alerts_only:
        # Only the alert rules are wanted. If the folder still has files with recording rules from an earlier
        # run of this command, overwrite them with empty ones, because Prometheus may still load them.
        emptied = {name: "groups: []\n" for name in texts if to is not None and (to / name).exists()}
        texts = (emptied if format_ == "prometheus" else {}) | {ALERT_FILE: texts[ALERT_FILE]}
    if format_ == "kubernetes":
        texts = {_KUBERNETES_FILE: _prometheus_rule(_merge(texts), namespace, label)}
    if to is None:
        click.echo(_merge(texts), nl=False)
    else:
        for path in write_out(to, texts):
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


class _Dumper(yaml.SafeDumper):
    """A YAML dumper that writes a text with line breaks as a block, so that expressions keep their lines."""

    def represent_scalar(self, tag: str, value: Any, style: str | None = None) -> yaml.ScalarNode:
        return super().represent_scalar(tag, value, "|" if "\n" in value else style)


def _dumped(document: dict[str, Any]) -> str:
    return yaml.dump(document, Dumper=_Dumper, sort_keys=False, allow_unicode=True, width=2**16)


def _records_earlier_series(folder: Path) -> bool:
    """Return whether the rule files in ``folder`` have the recording rules of raft-exporter's first release.

    If they do, the new files keep those rules, as with ``--earlier-series``.
    """
    for name in (RULE_FILES[0], EARLIER_RULE_FILE, _KUBERNETES_FILE):
        with suppress(OSError):
            if b"record: cluster:raft_voters:sum\n" in (folder / name).read_bytes():
                return True
    return False


def _merge(texts: dict[str, str]) -> str:
    """Merge the rule groups of all files into one document, and keep the comments."""
    first, *others = texts.values()
    return "\n".join([first, *(_GROUPS.sub("", text, count=1) for text in others)])


def _prometheus_rule(document: str, namespace: str | None, labels: dict[str, str]) -> str:
    head = resource_head("monitoring.coreos.com/v1", "PrometheusRule", "raft-exporter", namespace, labels)
    return f"{head}spec:\n{textwrap.indent(document, '  ')}"
