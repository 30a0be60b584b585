"""A login to Vault, and the keeper of its token."""

from unittest.mock import AsyncMock

from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.vault_token import TokenKeeper

GRANTED = HttpAnswer(200, "application/json", b'{"auth": {"client_token": "t", "lease_duration": 172800}}')


def keeper_with(login, api, token=None):
    api.without = lambda _: api
    return TokenKeeper(login, AsyncMock(return_value=api), lambda: token)
