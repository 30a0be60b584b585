"""Options and metadata of Kubernetes resources, for the commands ``rules`` and ``dashboards``."""

import re
from collections.abc import Callable
from typing import Any, Final

import click
import yaml

from raft_exporter.runtime.text import shown

# https://kubernetes.io/docs/concepts/overview/working-with-objects/ (labels, names)
_NAMESPACE: Final = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")
_LABEL_PART: Final = r"[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?"
_LABEL: Final = re.compile(rf"([a-z0-9]([-a-z0-9.]{{0,251}}[a-z0-9])?/)?{_LABEL_PART}=({_LABEL_PART})?")


def metadata_options[F: Callable[..., Any]](command: F) -> F:
    """Add the options ``--namespace`` and ``--label``."""
    command = click.option(
        "--label",
        multiple=True,
        callback=_labels,
        metavar="KEY=VALUE",
        help="Label of the resources. Repeatable.",
    )(command)
    return click.option("--namespace", callback=_namespace, help="Namespace of the resources.")(command)


def _namespace(_: click.Context, __: click.Parameter, text: str | None) -> str | None:
    if text is not None and not _NAMESPACE.fullmatch(text):
        raise click.BadParameter(f"expected the name of a Kubernetes namespace, got {shown(text)}")
    return text


def _labels(_: click.Context, __: click.Parameter, texts: tuple[str, ...]) -> dict[str, str]:
    for text in texts:
        if not _LABEL.fullmatch(text):
            raise click.BadParameter(f"expected a Kubernetes label as KEY=VALUE, got {shown(text)}")
    return dict(text.split("=", maxsplit=1) for text in texts)


def check_format(format_: str, namespace: str | None, label: dict[str, str]) -> None:
    """Raise click.UsageError if metadata options are given for another format."""
    if format_ != "kubernetes" and (namespace is not None or label):
        raise click.UsageError("--namespace and --label require --format kubernetes")


def resource_head(version: str, kind: str, name: str, namespace: str | None, labels: dict[str, str]) -> str:
    """Return the YAML of a resource up to and including its metadata."""
    metadata: dict[str, object] = {"name": name}
    if namespace is not None:
        metadata["namespace"] = namespace
    if labels:
        metadata["labels"] = labels
    resource = {"apiVersion": version, "kind": kind, "metadata": metadata}
    return str(yaml.safe_dump(resource, sort_keys=False))
