"""The check of the TLS files that a sidecar uses: its own certificate, its client certificates, and its CAs.

The certificates of the servers have their own check, in ``members.py``.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from raft_exporter.health.checks.check import (
    Cause,
    CheckDelivery,
    CheckDetection,
    CheckInput,
    Finding,
    HealthCheck,
    Restart,
    Severity,
    Subject,
    seconds,
)
from raft_exporter.health.inputs.certificates import CertificateFile, Purpose

_RAISE_AFTER: Final = 60.0

_RENEW_CLIENT: Final = (
    "Renew the certificate on {member}, and on each host with a copy (raft-exporter setup --replace tls). "
    "raft-exporter doctor names the file."
)
EXPIRED_CLIENT_CERTIFICATE: Final = Cause(
    "sidecar_certificate_expired", _RENEW_CLIENT, "The sidecar's certificate on {member} has expired."
)
_SERVED: Final = Cause(
    "served",
    "Renew the sidecar's certificate and key on {member}, or repair the program that renews them. The "
    "sidecar loads the new files by itself.",
)
_SERVED_EXPIRED: Final = replace(_SERVED, name="served_expired", summary=EXPIRED_CLIENT_CERTIFICATE.summary)
_CLUSTER_CA: Final = Cause(
    "cluster_ca",
    "Add a new CA beside the old one on all servers, clients and sidecars (raft-exporter setup --replace "
    "tls). Only then give the servers and clients certificates from the new CA.",
    "The cluster's CA is due for replacement.",
)
_MONITORING_CA: Final = Cause(
    "monitoring_ca",
    "Add a new CA beside the old one in that file on all hosts, and in Prometheus. Only then issue "
    "certificates from the new CA.",
    "The CA for the monitoring is due for replacement.",
)

_SERVERS: Final = "clients can't connect to the servers"
_SERVERS_AND_RAFT: Final = "the servers can't connect to each other, and clients can't connect to them"
_MONITORING: Final = {
    "reports.tls.ca_file": "the sidecars can't exchange reports, and Prometheus can't scrape them",
    "alertmanager.tls.ca_file": "the sidecars can't send alerts to Alertmanager",
}


def _sidecar_certificate(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding about the file that expires first, among those that are due.

    Many CAs limit a certificate to their own expiry. The finding is then about the CA, because renewing the
    certificate would not help.
    """
    now = inputs.sidecar.unix_time
    due = [file for file in inputs.sidecar.certificate_files if file.is_due(now, inputs.sidecar.limits)]
    if not due:
        return
    file = min(due, key=lambda each: (each.certificate.unix_end, each.purpose is not Purpose.CA))
    if file.purpose is Purpose.CA:
        yield from _authority(inputs, [each for each in due if each.certificate == file.certificate])
    elif file.purpose is Purpose.SERVED:
        cause = _SERVED if file.certificate.unix_end > now else _SERVED_EXPIRED
        effect = "Without a valid one, Prometheus and the other sidecars can't connect to this sidecar."
        yield Finding(cause=cause, detail=f"{file.when(now)} {effect}")
    else:
        yield Finding(detail=file.when(now))


def _authority(inputs: CheckInput, files: Sequence[CertificateFile]) -> Iterator[Finding]:
    """Yield a finding about the CA in ``files``."""
    now = inputs.sidecar.unix_time
    of_cluster = [each for each in files if each.key not in _MONITORING]
    cause = _CLUSTER_CA if of_cluster else _MONITORING_CA
    servers = _SERVERS_AND_RAFT if inputs.sidecar.profile.raft_uses_api_certificate else _SERVERS
    first, *more = dict.fromkeys(_MONITORING.get(each.key, servers) for each in files)
    effects = " ".join([f"Without a valid CA, {first}.", *(f"Also, {each}." for each in more)])
    yield Finding(
        cause=cause,
        progress=files[0].certificate.unix_end,  # another CA needs another ticket
        detail=f"{(of_cluster or files)[0].when(now)} {effects}",
    )


SIDECAR_CERTIFICATE: Final[HealthCheck] = HealthCheck(
    name="sidecar_certificate",
    alert="RaftExporterCertificateExpiring",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    raise_after=seconds(_RAISE_AFTER),
    summary="The sidecar's certificate on {member} is due for renewal.",
    solved="A certificate or CA of the sidecar on {member} was due for renewal.",
    step=_RENEW_CLIENT,
    condition=_sidecar_certificate,
    subject=Subject.NODE,
    causes=(_SERVED, _SERVED_EXPIRED, _CLUSTER_CA, _MONITORING_CA),
    detection=CheckDetection(ends_with_sidecar=True, may_lack_id=True),
    delivery=CheckDelivery(is_shared=True),
)
