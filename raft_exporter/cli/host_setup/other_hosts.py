"""Finds the sidecars that the other members of a cluster already have."""

from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from raft_exporter.cli.host_setup.listener import join_address
from raft_exporter.cli.host_setup.sidecar_plan import SidecarPlan
from raft_exporter.cli.host_sidecars import USUAL_PORTS
from raft_exporter.runtime.errors import ClientError, SetupError
from raft_exporter.web.client import SidecarClient
from raft_exporter.web.client_tls import tls_greeting


def refuse_second_secret(plan: SidecarPlan) -> None:
    """Raise SetupError if another member already has a sidecar.

    Call this for a plan with newly generated secrets. The existing sidecar has different secrets, and would
    reject the new sidecar's reports.
    """
    hosts = plan.other_hosts
    with ThreadPoolExecutor() as pool:
        answers = pool.map(lambda host: _has_sidecar(plan, host), hosts)
        found = [host for host, has_one in zip(hosts, answers, strict=True) if has_one]
    if found:
        raise SetupError(
            f"{plan.system.title} already has a sidecar on {found[0]}, and this host needs its secrets: run "
            "raft-exporter setup --export raft-exporter.join there, and use that file with --join here"
        )


def encrypted_sidecars(plan: SidecarPlan, ports: Collection[int]) -> list[str]:
    """Return HOST:PORT for each of these ``ports`` that answers with TLS on the host of another member.

    Without the password, ``setup`` can't ask such a sidecar which cluster it belongs to.
    """
    places = [(host, port) for host in plan.other_hosts for port in sorted(ports)]
    with ThreadPoolExecutor() as pool:
        answers = pool.map(lambda place: tls_greeting(*place), places)
        return [join_address(*place) for place, answer in zip(places, answers, strict=True) if answer]


def _has_sidecar(plan: SidecarPlan, host: str) -> bool:
    """Return whether a sidecar of this cluster answers on ``host``.

    The function tries the planned port, and also the first two of ``USUAL_PORTS``. If a host runs two
    systems, such as Consul and Nomad, one of its sidecars has the second port. So the hosts can differ in
    their ports.
    """
    for port in dict.fromkeys((plan.port, *USUAL_PORTS[:2])):
        with suppress(ClientError):
            addresses = SidecarClient(f"http://{join_address(host, port)}").member_addresses()
            if any(address in plan.members for address in addresses):
                return True
    return False
