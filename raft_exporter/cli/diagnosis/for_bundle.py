"""Collects the facts about this host for ``bundle``: those that ``doctor`` shows, but of the last week."""

import time
from typing import Final

from msgspec.structs import replace

from raft_exporter.cli.diagnosis.context import from_sidecar, is_local
from raft_exporter.cli.diagnosis.evidence import Diagnosis
from raft_exporter.cli.diagnosis.journal_log import search_phrases
from raft_exporter.cli.diagnosis.restarts import SKIPPED
from raft_exporter.cli.diagnosis.service import monitored_service
from raft_exporter.runtime.this_host import pod_namespace
from raft_exporter.views.host_facts import FactKind, HostFacts
from raft_exporter.web.client import SidecarClient

_WEEK: Final = 7 * 86_400.0


def host_facts(client: SidecarClient) -> HostFacts | None:
    """Return the facts. None if the sidecar's server runs on another host, or in another container."""
    checkup = client.checkup()
    server = checkup.server or checkup.troubled
    if server is None or not is_local(client, server) or pod_namespace():
        return None
    since = time.time() - _WEEK
    context = from_sidecar(client, is_beside_server=True)
    diagnosis = Diagnosis(context, is_troubled=checkup.troubled is not None, since=since)
    service = monitored_service(server, None, client.system, checkup.checks)
    diagnosis.read_host(service, with_journal=True)
    # The condition of a skipped start is a quote from the journal, and from the unit's configuration.
    facts = [
        replace(each, text=SKIPPED) if each.text.startswith(SKIPPED) else each
        for each in diagnosis.facts()
        if each.kind is not FactKind.ERROR
    ]
    # ``doctor`` reads only the lines around the last problem. A bundle can be about an earlier one.
    errors, log_since = search_phrases(service.in_journal, since) if service.in_journal else ([], None)
    return HostFacts((*facts, *errors), log_since)
