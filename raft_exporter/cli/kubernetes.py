"""Options and metadata of Kubernetes resources, for the commands that write them."""

import re
from collections.abc import Callable, Mapping
from typing import Any, Final

import click
import yaml

from raft_exporter.cluster.addresses import is_dns_label
from raft_exporter.runtime.text import shown

# https://kubernetes.io/docs/concepts/overview/working-with-objects/ (labels, names)
_LABEL_PART: Final = r"[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?"
_LABEL: Final = re.compile(rf"([a-z0-9]([-a-z0-9.]{{0,251}}[a-z0-9])?/)?{_LABEL_PART}=({_LABEL_PART})?")


class BlockDumper(yaml.SafeDumper):
    """A YAML dumper that writes a text with line breaks as a block, so that it keeps its lines."""

    @classmethod
    def text_of(cls, document: Mapping[str, Any]) -> str:
        """Return a document as YAML, with its keys in their order."""
        return yaml.dump(document, Dumper=cls, sort_keys=False, allow_unicode=True, width=2**16)

    def represent_scalar(self, tag: str, value: Any, style: str | None = None) -> yaml.ScalarNode:
        """Return the node of a text, a number or a boolean."""
        return super().represent_scalar(tag, value, "|" if "\n" in value else style)

    def ignore_aliases(self, _: Any) -> bool:
        """Write each value out, even if it occurs twice."""
        return True


def label_option[F: Callable[..., Any]](text: str) -> Callable[[F], F]:
    """Return the option ``--label``, with this help ``text``."""
    return click.option("--label", multiple=True, callback=_labels, metavar="KEY=VALUE", help=text)


def metadata_options[F: Callable[..., Any]](command: F) -> F:
    """Add the options ``--namespace`` and ``--label``."""
    command = label_option("Label of the resources. Repeatable.")(command)
    return click.option("--namespace", callback=dns_label, help="Namespace of the resources.")(command)


def dns_label(_: click.Context, option: click.Parameter, text: str | None) -> str | None:
    """Check the value of ``--namespace`` or ``--release``."""
    if text is not None and not is_dns_label(text):
        kind = "Kubernetes namespace" if option.name == "namespace" else "Helm release"
        raise click.BadParameter(f"expected the name of a {kind}, got {shown(text)}")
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
