"""Decides for which DNS names the sidecars' own CA can sign, as name constraints (RFC 5280, 4.2.1.10).

People import that CA into their browsers, and each server has its key. So it must be useless for other sites.
IP addresses have no constraint, so that a host with any address can join.
"""

import ipaddress
import re
from collections.abc import Collection
from typing import Final

from cryptography import x509

_LOCALHOST: Final = "localhost"
_PUBLIC: Final = re.compile(r"[^.]*|[a-z]{1,3}\.[a-z]{2}")
"""Matches a top-level domain, and the usual form of a country's registry, such as ``co.uk`` or ``com.au``."""
_NO_OTHER_KINDS: Final = x509.RFC822Name("invalid"), x509.UniformResourceIdentifier("invalid")
"""A kind of name without a constraint would be free. No real address ends in ``invalid`` (RFC 2606)."""


def general_name(host: str) -> x509.IPAddress | x509.DNSName:
    """Return a host as it stands in a certificate."""
    try:
        return x509.IPAddress(ipaddress.ip_address(host))
    except ValueError:
        return x509.DNSName(host.removesuffix(".").encode("idna").decode())


def constraints_for(hosts: Collection[str]) -> x509.NameConstraints:
    """Return the constraints that permit ``localhost``, and the domain of each host.

    For example, ``n1.corp.example`` permits all of ``corp.example``. A host without a domain of its own, such
    as ``n1`` or ``n1.internal``, permits its own name.
    """
    domains = {_domain_of(name) for name in map(_dns_name, hosts) if name} - {_LOCALHOST}
    # A permitted name includes all names below it, so the host "app" would permit a top-level domain.
    excluded = [
        x509.DNSName(f".{domain}")
        for domain in sorted(domains)
        if "." not in domain and not any(other.endswith(f".{domain}") for other in domains)
    ]
    permitted = [*map(x509.DNSName, (*sorted(domains), _LOCALHOST)), *_NO_OTHER_KINDS]
    return x509.NameConstraints(permitted, excluded or None)


def is_permitted(host: str, constraints: x509.NameConstraints) -> bool:
    """Return whether clients accept a certificate for ``host`` from a CA with these constraints."""
    name = _dns_name(host)

    def is_in(subtrees: list[x509.GeneralName] | None) -> bool:
        domains = (each.value for each in subtrees or () if isinstance(each, x509.DNSName))
        return any(name == each or name.endswith(f".{each.removeprefix('.')}") for each in domains)

    return not name or (is_in(constraints.permitted_subtrees) and not is_in(constraints.excluded_subtrees))


def _dns_name(host: str) -> str:
    """Return a host's name in lower case, or an empty text for an IP address."""
    name = general_name(host)
    return name.value.lower() if isinstance(name, x509.DNSName) else ""


def _domain_of(name: str) -> str:
    parent = name.partition(".")[2]
    return name if _PUBLIC.fullmatch(parent) else parent
