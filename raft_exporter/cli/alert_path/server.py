"""Requests to the HTTP API of Prometheus or Alertmanager."""

import json
import os
import re
from collections.abc import Mapping
from http.client import responses
from typing import Final

import msgspec
import requests

from raft_exporter.runtime.errors import ClientError
from raft_exporter.runtime.system_cas import system_cas
from raft_exporter.web.client import cause_of

_TIMEOUT: Final = 5.0
_BUNDLES: Final = ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE")
"""The environment variables with a CA bundle. requests ignores them if the caller passes its own CAs."""


class HttpServer:
    """A server at the base URL ``url``, which can have a password. All methods can raise ClientError."""

    def __init__(self, url: str) -> None:
        self._with_password = url.rstrip("/")
        self.url = re.sub(r"^(\w+://)?.*@", r"\1", self._with_password)
        if not re.match(r"https?://[^/?#]", url, re.IGNORECASE):
            raise ClientError(f"expected a URL that begins with http:// or https://, got {self.url!r}")

    def text(self, path: str, **query: str) -> str:
        """Return the body of the answer to a GET request."""
        verify = any(map(os.environ.get, _BUNDLES)) or system_cas() or True
        try:
            answer = requests.get(self._with_password + path, params=query, timeout=_TIMEOUT, verify=verify)
        # Do not show the exception, because its text contains the password.
        except ValueError:
            raise ClientError(f"{self.url}: expected a valid URL") from None
        except OSError as error:
            raise ClientError(f"{self.url}: {cause_of(error)}") from error
        if answer.status_code != 200:
            phrase = responses.get(answer.status_code, answer.status_code)
            wrong = "the user and password in the URL" if answer.status_code in {401, 403} else "the URL"
            raise ClientError(f'{self.url}{path}: the answer is "{phrase}". Check {wrong}')
        return answer.text

    def json[T](self, path: str, kind: type[T], **query: str) -> T:
        """Return the JSON document at a path."""
        try:
            return msgspec.json.decode(self.text(path, **query), type=kind)
        except msgspec.ValidationError as error:
            raise ClientError(f"{self.url}{path}: expected another answer: {error}") from error
        except msgspec.DecodeError as error:
            raise ClientError(f"{self.url}{path}: expected JSON, got something else") from error


def written(labels: Mapping[str, str]) -> str:
    """Return labels as Prometheus writes them."""
    pairs = (f"{name}={json.dumps(value, ensure_ascii=False)}" for name, value in sorted(labels.items()))
    return f"{{{', '.join(pairs)}}}"
