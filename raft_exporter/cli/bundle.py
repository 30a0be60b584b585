"""The command ``bundle``."""

import os
import time
from pathlib import Path
from typing import Any

import click
import msgspec
from msgspec import Struct

from raft_exporter.cli.bundle_file import DOCUMENTS, ERROR, EVENTS, HOST, MAX_FILE, write
from raft_exporter.cli.diagnosis.for_bundle import host_facts
from raft_exporter.cli.output import show
from raft_exporter.cli.sidecar_options import with_client
from raft_exporter.runtime.errors import ClientError, StoreError
from raft_exporter.views.api_responses import MAX_EVENTS
from raft_exporter.web.client import SidecarClient


@click.command(epilog="Example: raft-exporter bundle --to incident.tar.gz")
@click.option(
    "--to",
    "path",
    type=click.Path(path_type=Path),
    help="The new file. Default: raft-exporter-TIME.tar.gz in this directory.",
)
@with_client
def bundle(client: SidecarClient, path: Path | None) -> None:
    """Collect the data of all sidecars in one file.

    The file has the state, all events, metrics, diagnostics and configuration of each sidecar, and its
    evidence of the last 15 minutes. It has addresses and names, but no passwords, tokens or keys. "report"
    and "rehearse --file" read it.

    As root on a server, the command adds the facts that "doctor" finds on that host, for the last week:
    exits, changed files, and known errors with their times and counts. It adds no line of the log.
    """
    now = time.time()
    path = path or Path(f"raft-exporter-{time.strftime('%Y%m%d-%H%M%S', time.localtime(now))}.tar.gz")
    if os.path.isdir(path.parent) and not os.access(path.parent, os.W_OK):
        raise StoreError(
            f"{path}: the directory is not writable. Choose another one with --to, "
            "such as /dev/shm/incident.tar.gz in a container"
        )
    clients = {client.cluster().node.id or "this-node": client}
    try:
        clients |= {peer: each for peer, each in client.sidecars().items() if peer not in clients}
    except ClientError as error:
        show(f"raft-exporter: only this sidecar: {error}", err=True)
    files = {}
    for member, each in clients.items():
        files[member], errors = _documents(each)
        if each is client:
            files[member] |= _of_host(client)
        if files[member]:
            show(f"{client.name_of(member)}: {sum(map(len, files[member].values()))} bytes")
        for text in errors:
            show(f"{client.name_of(member)}: {text}", err=True)
        if errors:
            files[member][ERROR] = "".join(f"{text}\n" for text in errors).encode()
    write(path, files, now)
    show(str(path))


def _of_host(client: SidecarClient) -> dict[str, bytes]:
    """Return the file with the facts about this host, if the sidecar's server runs here."""
    try:
        found = host_facts(client)
    except ClientError:  # the same request has failed for the sidecar's files, and is reported there
        return {}
    if found and found.log_since is None:
        show("Can't read the server log in the journal. That needs root, and a systemd unit.", err=True)
    return {HOST: msgspec.json.encode(found)} if found else {}


def _documents(client: SidecarClient) -> tuple[dict[str, bytes], list[str]]:
    """Return the files of one sidecar, and why some are missing."""
    documents: dict[str, bytes] = {}
    errors: list[str] = []
    for name, source in DOCUMENTS.items():
        try:
            documents[name] = _events(client, errors) if name == EVENTS else client.document(source)
        except ClientError as error:
            errors.append(f"{name}: {error}")
            break
    return documents, errors


class _Page(Struct, frozen=True):
    """One response of ``/api/v1/events``. The events stay plain JSON objects, as the sidecar sent them."""

    entries: list[dict[str, Any]]
    latest: int


def _events(client: SidecarClient, errors: list[str]) -> bytes:
    """Return all events of a sidecar, as far as they fit into one file. Add an error if some are missing."""
    page, size = _page(client, "")
    entries, older = page.entries, page.entries
    try:
        while older and entries[0]["id"] > 1:
            more, length = _page(client, f"&before={entries[0]['id']}")
            older = more.entries
            size += length
            if size > MAX_FILE:
                errors.append(f"only the latest {len(entries)} events fit into the file")
                break
            entries[:0] = older
    except ClientError as error:
        errors.append(f"only the latest {len(entries)} events: {error}")
    return msgspec.json.encode(_Page(entries, page.latest))


def _page(client: SidecarClient, query: str) -> tuple[_Page, int]:
    body = client.document(f"{DOCUMENTS[EVENTS]}?limit={MAX_EVENTS}{query}")
    try:
        page = msgspec.json.decode(body, type=_Page)
        msgspec.convert([each.get("id") for each in page.entries], list[int])
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise ClientError(f"expected events from {client.label}, got something else: {error}") from error
    return page, len(body)
