"""The command ``setup-pods``."""

import re
import shlex
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final

import click

from raft_exporter.cli.host_setup.files import read_text, write_file
from raft_exporter.cli.kubernetes import dns_label, label_option
from raft_exporter.cli.output import show
from raft_exporter.cli.pod_setup import consul_chart, vault_chart
from raft_exporter.cli.pod_setup.container import NAME
from raft_exporter.cli.pod_setup.release import (
    MONITOR_FILE,
    POLICY_FILE,
    SECRET_FILE,
    VALUES_FILE,
    ChartPlan,
    Release,
)
from raft_exporter.cli.pod_setup.resources import pod_monitor_text, secret_text
from raft_exporter.cli.pod_setup.values import Values
from raft_exporter.cli.site_options import checked, cluster_label_option
from raft_exporter.config.addresses import parse_host_name
from raft_exporter.config.secret_dir import CONFIG_FILE
from raft_exporter.runtime.errors import SetupError, system_reason
from raft_exporter.runtime.packaged_files import policy_text, write_probe_policy_text
from raft_exporter.runtime.text import shown

_CHARTS: Final = {"vault": "hashicorp/vault", "openbao": "openbao/openbao", "consul": "hashicorp/consul"}
"""The usual name of each chart in Helm."""
_OTHER: Final = "other"


def _secret_and_key(_: click.Context, __: click.Parameter, text: str | None) -> tuple[str, str] | None:
    found = re.fullmatch(r"([a-z0-9.-]+)/([\w.-]+)", text or "", re.ASCII)
    if text is not None and not found:
        raise click.BadParameter(
            f"expected a Secret and its key, such as vault-tls/ca.crt, got {shown(text)}"
        )
    return (found[1], found[2]) if found else None


def _image(_: click.Context, __: click.Parameter, text: str | None) -> str | None:
    if text is not None and not re.fullmatch(r"\w[\w.:/@\[\]-]*", text, re.ASCII):
        raise click.BadParameter(f"expected the name of an image, got {shown(text)}")
    return text


@click.command(
    "setup-pods",
    epilog="Example: raft-exporter setup-pods vault --namespace default --image IMAGE --values my.yaml",
)
@click.argument("chart", type=click.Choice([*_CHARTS, _OTHER]), metavar="CHART")
@click.option("--namespace", required=True, callback=dns_label, help="Namespace of the release.")
@click.option("--release", "name", callback=dns_label, help="Name of the release. Default: CHART.")
@click.option("--image", callback=_image, help="Image of the sidecar. Default: that of an earlier run.")
@click.option(
    "--values",
    "values_file",
    type=click.Path(path_type=Path, dir_okay=False),
    default="-",
    help="File with the values of the release. Default: standard input.",
)
@click.option(
    "--to",
    type=click.Path(path_type=Path, file_okay=False),
    metavar="DIR",
    help="Directory for the files. Default: RELEASE-raft-exporter.",
)
@click.option(
    "--write-probe/--no-write-probe",
    default=None,
    help="Measure whether writes work, with a write that changes no data. Default: on for a new sidecar.",
)
@click.option(
    "--server-ca",
    callback=_secret_and_key,
    metavar="SECRET/KEY",
    help="For Vault and OpenBao: the CA of the server's API. Default: found in the values.",
)
@click.option(
    "--server-name",
    callback=checked(parse_host_name),
    metavar="NAME",
    default="",
    help="A name in the server's certificate, if that is not valid for loopback.",
)
@click.option("--new-secret", is_flag=True, help="Replace the certificate, the password and the tokens.")
@label_option("Label of the PodMonitor, by which your Prometheus selects it. Repeatable.")
@cluster_label_option
def setup_pods(
    *,
    chart: str,
    name: str | None,
    values_file: Path,
    to: Path | None,
    new_secret: bool,
    label: dict[str, str],
    cluster_label: str,
    **options: Any,
) -> None:
    """Add the sidecar to the Helm values of Vault, OpenBao or Consul.

    CHART is vault, openbao or consul. The command writes the merged values, a Secret and a PodMonitor, and
    prints the remaining steps. It applies nothing. A second run keeps the Secret. For any "other" chart, it
    writes only the Secret and the PodMonitor, and --release names the cluster.
    """
    if chart == _OTHER and name is None:
        raise click.UsageError("other needs --release, with the name of the cluster")
    name = name or chart
    release = Release(chart=chart, name=name, folder=to or Path(f"{name}-{NAME}"), **options)
    plan, files = ChartPlan(cluster=name, namespace=release.namespace, pod=""), {}
    if chart != _OTHER:
        values = _read_values(values_file)
        add_sidecar = consul_chart.add_sidecar if chart == "consul" else vault_chart.add_sidecar
        plan = add_sidecar(values, release)
        probe = write_probe_policy_text(chart) if plan.has_write_probe else ""
        files = {VALUES_FILE: values.dumped(), POLICY_FILE: policy_text(chart) + probe}
    files |= _secret(release.folder / SECRET_FILE, plan, is_replaced=new_secret)
    files[MONITOR_FILE] = pod_monitor_text(plan, label, cluster_label)
    show(*_write(release.folder, files), *plan.notes, "", "Next:")
    for number, (text, *commands) in enumerate(_steps(release, plan), 1):
        show(f"{number}. {text}", *(f"   {command}" for command in commands))


def _read_values(path: Path) -> Values:
    is_input = str(path) == "-"
    if is_input and sys.stdin.isatty():
        raise click.UsageError("expected the values: use --values, or a pipe from helm get values")
    return Values.parse(read_text(path), "the values" if is_input else str(path))


def _secret(path: Path, plan: ChartPlan, *, is_replaced: bool) -> dict[str, str]:
    """Return the file of the Secret, unless the present one stays. SetupError if it is another Secret."""
    config = ""
    if path.exists():
        present = Values.parse(read_text(path), str(path))
        if (present.text("metadata.name"), present.text("metadata.namespace")) != (
            plan.secret,
            plan.namespace,
        ):
            raise SetupError(f"{path} is not the Secret {plan.namespace}/{plan.secret}: use another --to")
        config = (present.tree.get("stringData") or {}).get(CONFIG_FILE, "")
    elif plan.had_secret and not is_replaced:
        plan.notes.append(f"The pods keep their Secret {plan.secret}. If it is lost, add --new-secret.")
    is_kept = (path.exists() or plan.had_secret) and not is_replaced
    return {} if is_kept else {SECRET_FILE: secret_text(plan, config)}


def _write(folder: Path, files: dict[str, str]) -> list[str]:
    """Write the files that differ, and return a line for each. Only their owner can read them."""
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise SetupError(f"{folder}: {system_reason(error)}") from error
    paths = {folder / name: text for name, text in files.items()}
    changed = [path for path, text in paths.items() if not path.exists() or read_text(path) != text]
    for path in changed:
        write_file(path, paths[path])
    return [f"Wrote {path}" for path in changed] or ["No file has changed."]


def _steps(release: Release, plan: ChartPlan) -> Iterator[tuple[str, ...]]:
    """Yield the text of each remaining step, and its commands.

    Prometheus must scrape a converted sidecar at once. New ones wait until all run, so they open no ticket.
    """

    def file(name: str) -> str:
        return shlex.quote(str(release.folder / name))

    scrape = "Let Prometheus scrape the sidecars:", f"kubectl apply --filename {file(MONITOR_FILE)}"
    if plan.access:
        yield (
            "Give the sidecar access to the server, unless it has that. Use an administrator's token:",
            *plan.access,
        )
    if (release.folder / SECRET_FILE).exists():
        yield (
            "Apply the Secret. Do not commit it unencrypted:",
            f"kubectl apply --filename {file(SECRET_FILE)}",
        )
    if release.chart == _OTHER:
        yield scrape
        yield (f"Give the pods the Secret {plan.secret}, and the label raft-cluster: {plan.cluster}.",)
        return
    if plan.had_sidecar:
        yield scrape
    effect = "This replaces the pods" if plan.replaces_pods else "This restarts no pod"
    yield (
        f"Upgrade the release, with the chart's version from helm list. {effect}:",
        f"helm upgrade {release.name} {_CHARTS[release.chart]} --namespace {release.namespace} "
        f"--version VERSION --values {file(VALUES_FILE)}",
    )
    if plan.had_secret and not plan.replaces_pods:
        yield ("A new Secret or image needs no new pod, but other changes do: see docs/kubernetes.md.",)
    elif not plan.replaces_pods:
        yield ("Replace the pods one at a time, and the active server last: see docs/kubernetes.md.",)
    if not plan.had_sidecar:
        yield scrape
    pod = f"{shlex.quote(plan.pod)} --namespace {shlex.quote(plan.namespace)}"
    yield "Check the sidecar:", f"kubectl exec {pod} -c {NAME} -- raft-exporter doctor"
