"""The URL of each member's sidecar: a configured one, or else ``reports.url`` with the member's Raft host.

Reports never set a sidecar's address. Otherwise, a forged report could send credentials to any host.
"""

from collections.abc import Mapping

from msgspec import Struct

from raft_exporter.config.addresses import parse_address, same_host_key
from raft_exporter.config.schema import ReportsConfig
from raft_exporter.config.urls import host_of_url, parse_sidecar_url
from raft_exporter.runtime.errors import ConfigError


class SidecarPlace(Struct, frozen=True):
    """The base URL of one member's sidecar.

    ``on_host``: the URL has the same host as the member's Raft address. So a refused connection proves that
    the host of the member is up.
    """

    url: str
    on_host: bool


def sidecar_places(reports: ReportsConfig, members: Mapping[str, str]) -> dict[str, SidecarPlace]:
    """Return the URLs of the sidecars by member. ``members`` has the Raft addresses by id."""
    urls = {sidecar.id: sidecar.url for sidecar in reports.sidecars}
    places = {}
    for peer, address in members.items():
        host = _host(address)
        url = urls.get(peer) or _url(reports.url, host)
        if url is not None:
            on_host = host is not None and same_host_key(host_of_url(url)) == same_host_key(host)
            places[peer] = SidecarPlace(url, on_host)
    return places


def _url(template: str, host: str | None) -> str | None:
    """Return the URL of a sidecar on a host, from the template ``reports.url``."""
    if host is None:
        return None
    try:
        return parse_sidecar_url(template.replace("{host}", f"[{host}]" if ":" in host else host))
    except ConfigError:
        return None  # for example an IPv6 address with a zone


def _host(address: str) -> str | None:
    try:
        return parse_address(address)[0]
    except ConfigError:
        return None
