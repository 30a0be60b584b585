"""The command ``rules``."""

import difflib
import shlex
import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final, Literal, TypeAlias, get_args

import click
from click.core import ParameterSource

from raft_exporter import __version__
from raft_exporter.cli.kubernetes import check_format, metadata_options, resource_head
from raft_exporter.cli.site_options import Site, checked, site_options
from raft_exporter.cli.site_rules import RuleEngine, adapted_rules, alert_names
from raft_exporter.config.alert_labels import OF_VERDICT, parse_alert_label, parse_link
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.packaged_files import ALERT_FILE, rules_text, write_out
from raft_exporter.runtime.text import shown, unexpected

RuleFormat: TypeAlias = Literal["prometheus", "kubernetes"]

_KUBERNETES_FILE: Final = "raft-exporter.prometheusrule.yml"
_SEVERITIES: Final = ("critical", "warning", "info")
"""The route in deploy/alertmanager takes only these. An alert with another severity could reach no pager."""


def _parse_severity(text: str) -> str:
    """Check ``ALERT=SEVERITY``, and return it unchanged."""
    name, _, severity = text.partition("=")
    if severity not in _SEVERITIES:
        raise unexpected("an alert with critical, warning or info, such as 'RaftDiskFull=critical'", text)
    if name not in (names := alert_names(rules_text())):
        close = difflib.get_close_matches(name[:64], names, n=1)
        hint = f" (did you mean {close[0]!r}?)" if close else ": docs/alerting.md lists the alerts"
        raise ConfigError([f"unknown alert {shown(name)}{hint}"])
    return text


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
@click.option(
    "--severity",
    multiple=True,
    metavar="ALERT=SEVERITY",
    callback=checked(_parse_severity),
    help="Give an alert the severity critical, warning or info. Repeatable.",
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
    if alerts_only or (site, target) != (Site(), "prometheus"):
        text = adapted_rules(text, site, target, alerts_only=alerts_only)
    if format_ == "kubernetes":
        name, text = _KUBERNETES_FILE, _prometheus_rule(text, namespace, label)
    text = _origin(click.get_current_context()) + text
    if to is None:
        click.echo(text, nl=False)
        return
    for path in write_out(to, {name: text}):
        click.echo(f"wrote {path}")


def _origin(context: click.Context) -> str:
    """Return the first lines of the file, with the version and the command."""
    command = shlex.join(["raft-exporter", "rules", *_given_options(context)])
    escaped = "".join(char if char.isprintable() else ascii(char)[1:-1] for char in command)
    return f"# Written by raft-exporter {__version__} with this command:\n#   {escaped}\n#\n"


def _given_options(context: click.Context) -> Iterator[str]:
    """Yield the words of each option that is set, even in the environment.

    ``--to`` is left out, so that the content of a file does not depend on its place.
    """
    for option in context.command.params:
        if option.name == "to" or context.get_parameter_source(option.name) is ParameterSource.DEFAULT:
            continue
        flag = option.opts[0]
        match context.params[option.name]:
            case bool(is_set):
                if is_set:
                    yield flag
            case dict(labels):
                yield from (word for name, value in labels.items() for word in (flag, f"{name}={value}"))
            case tuple(values):
                yield from (word for value in values or [""] for word in (flag, value))
            case value:
                yield from (flag, value or "")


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
