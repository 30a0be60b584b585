"""Tests whether a new client can connect to the node's API, and which certificate it gets.

The polls keep their connections open. So they still see a certificate that the server has replaced, and still
work when the server accepts no more connections. A new connection without a request shows both faults, and
adds nothing to the audit log.
"""

import asyncio
import ssl
import time
from contextlib import closing
from typing import Final
from urllib.parse import urlsplit

from raft_exporter.cluster.evidence import Sign
from raft_exporter.health.inputs.certificates import Certificate
from raft_exporter.sources.tls import certificate_of, sign_of

INTERVAL: Final = 30.0
"""Seconds between two tests."""
RETRY: Final = 5.0
"""Seconds between two tests after a failure."""
EXPIRED_RETRY: Final = 1.0
"""The same while the certificate has expired. That can be an outage, whose end the test must date."""
_PATIENCE: Final = 5.0


class NewConnections:
    """Tests whether new connections to one URL work.

    The results are the server's ``certificate``, and in ``sign`` the reason for a failure, such as an expired
    certificate.
    """

    def __init__(self, url: str, server_name: str | None) -> None:
        self._url, self._server_name = urlsplit(url), server_name
        self.certificate: Certificate | None = None
        self.chain = b""
        """The last verified chain. It stays while connections fail, because its CAs still expire."""
        self.sign: Sign | None = None
        """Why new connections fail. It changes only after two tests in a row with the same result.

        One test is enough for the expiry of a certificate and for its renewal, because load causes neither.
        """
        self._last_sign: Sign | None = None

    async def test(self, context: ssl.SSLContext | None) -> float:
        """Open one connection, and return the seconds until the next test is due."""
        sign = None
        try:
            async with asyncio.timeout(_PATIENCE):
                self.certificate = await self._connect(context)
            self.chain = self.certificate.chain if self.certificate else b""
        except TimeoutError, ConnectionRefusedError:
            sign = Sign.NO_NEW_CONNECTIONS
        except OSError as error:
            sign = sign_of(error)
            self._forget_certificate(sign)
        is_renewed = sign is None and self.sign is Sign.EXPIRED
        if sign in {self._last_sign, Sign.EXPIRED} or is_renewed:
            self.sign = sign
        self._last_sign = sign
        if sign is Sign.EXPIRED:
            return EXPIRED_RETRY
        left = self.certificate.unix_end - time.time() if self.certificate else INTERVAL
        return RETRY if sign or self.sign else min(INTERVAL, left)

    def reset(self, why: Sign | None) -> None:
        """Forget the results of the tests. Call this while the polls can't connect to the API either."""
        self.sign = self._last_sign = None
        self._forget_certificate(why)

    def _forget_certificate(self, why: Sign | None) -> None:
        """Forget the server's certificate after a failed connection, unless it failed because of the expiry.

        The certificate is kept only if ``why`` is an expired certificate, and the known certificate has
        indeed expired.
        """
        has_ended = self.certificate is not None and self.certificate.unix_end < time.time()
        if not (has_ended and why is Sign.EXPIRED):
            self.certificate = None

    async def _connect(self, context: ssl.SSLContext | None) -> Certificate | None:
        reader, writer = await asyncio.open_connection(
            self._url.hostname,
            self._url.port or (443 if context else 80),
            ssl=context,
            server_hostname=self._server_name if context else None,
        )
        with closing(writer):
            if context:
                return certificate_of(writer.get_extra_info("ssl_object"))
            # The kernel accepts a connection even if the server does not. So half-close the connection, and
            # wait until it is closed, which only the server itself does.
            writer.write_eof()
            await reader.read(1)
            return None
