"""The options of ``rules`` and ``dashboards`` that describe the labels and addresses of a Prometheus."""

from collections.abc import Callable
from typing import Any

import click
from msgspec import Struct

from raft_exporter.cli.selector import parse_selector
from raft_exporter.config import alert_labels
from raft_exporter.runtime.errors import ConfigError


class Site(Struct, frozen=True):
    """The labels and URLs of a user's monitoring setup, to which the rules and dashboards are adapted.

    The default values are those that the shipped rule files and dashboards use.
    """

    cluster_label: str = "cluster"
    keep_label: tuple[str, ...] = ("namespace",)
    selector: str = ""
    runbook_url: str = ""
    grafana_url: str = ""
    alert_label: tuple[str, ...] = ()
    severity: tuple[str, ...] = ()

    @property
    def identity(self) -> tuple[str, ...]:
        """The labels that identify a cluster."""
        return tuple(dict.fromkeys((self.cluster_label, *self.keep_label)))


def checked(read: Callable[[str], str]) -> Callable[[click.Context, click.Parameter, Any], Any]:
    """Return a click callback that validates an option's values with ``read``, and ignores empty ones."""

    def callback(_: click.Context, option: click.Parameter, value: Any) -> Any:
        try:
            if option.multiple:
                return tuple(read(each) for each in value if each)
            return read(value) if value else option.default
        except ConfigError as error:
            raise click.BadParameter(str(error)) from error

    return callback


class _Selector(click.types.StringParamType):
    def split_envvar_value(self, rv: str) -> list[str]:
        """Return an environment variable as one label selector. Unlike click, do not split it at spaces."""
        return [rv]


def _all_selectors(context: click.Context, option: click.Parameter, value: Any) -> str:
    return ", ".join(checked(parse_selector)(context, option, value))


def cluster_label_option[F: Callable[..., Any]](command: F) -> F:
    """Add the option ``--cluster-label``."""
    return click.option(
        "--cluster-label",
        default="cluster",
        show_default=True,
        metavar="NAME",
        callback=checked(alert_labels.parse_target_label),
        help="The target label with the name of the Raft cluster.",
    )(command)


def site_options[F: Callable[..., Any]](command: F) -> F:
    """Add the options, such as ``--cluster-label``, that ``rules`` and ``dashboards`` both need."""
    options = (
        cluster_label_option,
        click.option(
            "--keep-label",
            multiple=True,
            default=("namespace",),
            metavar="NAME",
            callback=checked(alert_labels.parse_target_label),
            help="A target label that is kept, and that all sidecars of a cluster share. Repeatable. It "
            'replaces the default, "namespace". An empty name keeps none.',
        ),
        click.option(
            "--selector",
            multiple=True,
            type=_Selector(),
            metavar="MATCHERS",
            callback=_all_selectors,
            help='Read only the series with these target labels, such as job="raft". Repeatable.',
        ),
        click.option(
            "--runbook-url",
            default="",
            metavar="URL",
            callback=checked(alert_labels.parse_link),
            help="Address of your copy of the runbook. Default: the copy that a sidecar serves.",
        ),
    )
    for option in reversed(options):
        command = option(command)
    return command
