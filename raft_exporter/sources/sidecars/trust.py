"""How sidecars authenticate each other: with a shared secret, with TLS, with both or not at all."""

import ssl

from msgspec import Struct

from raft_exporter.config.schema import ReportsConfig, TlsConfig
from raft_exporter.runtime.errors import RaftExporterError, StartError
from raft_exporter.runtime.watched_files import WatchedFiles
from raft_exporter.sources.sidecars.proof import Secrets, secrets_from
from raft_exporter.sources.tls import tls_context


class ReportTrust(Struct, frozen=True):
    """The secret and the TLS settings for requests to other sidecars."""

    token_file: str | None = None
    secrets: WatchedFiles[Secrets] | None = None
    tls: TlsConfig = TlsConfig()
    context: WatchedFiles[ssl.SSLContext] | None = None
    """The TLS context. None: the system's CA certificates apply, and there is no client certificate."""

    @classmethod
    def of(cls, reports: ReportsConfig, before: ReportTrust) -> ReportTrust:
        """Read the files that ``reports`` names. StartError if one is invalid.

        After a reload, the watchers in ``before`` are reused for the settings that have not changed.
        """
        key = "reports.token_file"
        try:
            secrets = before.secrets if reports.token_file == before.token_file else None
            if secrets is not None:
                secrets.refresh()
            elif reports.token_file is not None:
                secrets = secrets_from(reports.token_file)
            key = "reports.tls"
            tls, context = reports.tls, before.context if reports.tls == before.tls else None
            if context is not None:
                context.refresh()
            elif tls != TlsConfig():
                context = WatchedFiles(key, tls.files, lambda: tls_context(tls))
        except RaftExporterError as error:
            raise StartError(f"{key}: {error}") from error
        return cls(reports.token_file, secrets, tls, context)

    def at(self, url: str) -> ReportTrust:
        """Return the settings for a URL. Without https, there is no TLS."""
        return self if url.startswith("https:") else ReportTrust(self.token_file, self.secrets)

    def authenticates(self, url: str) -> bool:
        """Return whether the sidecar at a URL must prove its identity, by the secret or by a certificate."""
        return self.secrets is not None or (url.startswith("https:") and self.tls.verify)
