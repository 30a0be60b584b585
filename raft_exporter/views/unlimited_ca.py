"""Tells ``doctor`` whether the sidecars use a CA from ``setup`` that can sign for any site."""

import re
from collections.abc import Iterable, Iterator
from typing import Final

from raft_exporter.health.inputs.certificates import CertificateFile
from raft_exporter.views.api_responses import Check

SIDECARS_CA: Final = "sidecars' CA"
_UNLIMITED: Final = re.compile(r"raft-exporter CA [0-9a-f]{8}")
"""Matches the name of each CA that version 0.11.0 has created. A CA with constraints has another name."""
_REPLACE: Final = (
    "remove it from all browsers. For a CA with limits, upgrade all hosts, and follow the steps for "
    "raft-exporter setup --replace ca (docs/security.md#replace-the-ca-or-the-password)"
)


def unlimited_ca_checks(files: Iterable[CertificateFile]) -> Iterator[Check]:
    """Yield a note about such a CA. It is no failure, because the CA harms only those who import it."""
    for path in dict.fromkeys(each.path for each in files if _UNLIMITED.fullmatch(each.certificate.name)):
        yield Check(SIDECARS_CA, None, f"{path} can sign for any website", _REPLACE)
