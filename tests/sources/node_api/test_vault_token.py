"""The login and the renewal of the token, with the answers of Vault."""

import asyncio
import json
from unittest.mock import AsyncMock, Mock

import pytest

from raft_exporter.config.schema import LoginConfig
from raft_exporter.health.inputs.limits import DEFAULT_LIMITS
from raft_exporter.health.inputs.sidecar_status import LoginFailure
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api import vault_token
from tests.sources.node_api.vault_login import GRANTED, keeper_with


@pytest.mark.parametrize(
    ("status", "body", "refusal"),
    [
        (400, b'{"errors": ["invalid role name"]}', "invalid role name"),
        (403, b'{"errors": ["\xff"]}', "expected status 200, got 403"),
        (404, b"<html>", "expected status 200, got 404"),
        (429, b'{"errors": ["rate limit"]}', None),
        (503, b'{"errors": ["Vault is sealed"]}', None),
    ],
)
async def test_a_refused_login_is_reported_until_one_succeeds(tmp_path, status, body, refusal):
    (tmp_path / "jwt").write_text("signed")
    api = Mock(post=AsyncMock(side_effect=[HttpAnswer(status, "application/json", body), GRANTED]))
    keeper = keeper_with(LoginConfig(role="r", jwt_file=str(tmp_path / "jwt")), api)
    with pytest.raises(NodeError):
        await keeper._keep(None)
    assert keeper.refusal == (f"/v1/auth/kubernetes/login: {refusal}" if refusal else "")
    await keeper._keep(None)
    assert (keeper.refusal, keeper.hint) == ("", "")


@pytest.mark.parametrize(
    ("error", "failure"),
    [
        ('invalid role name "r"', LoginFailure.NO_ROLE),
        ('role "r" could not be found', LoginFailure.NO_ROLE),
        ("service account name not authorized", LoginFailure.REFUSED),
    ],
)
async def test_a_missing_role_is_told_from_other_refusals(tmp_path, error, failure):
    (tmp_path / "jwt").write_text("signed")
    answer = HttpAnswer(400, "application/json", json.dumps({"errors": [error]}).encode())
    keeper = keeper_with(
        LoginConfig(role="r", jwt_file=str(tmp_path / "jwt")), Mock(post=AsyncMock(return_value=answer))
    )
    assert keeper.login_failure is None
    with pytest.raises(NodeError):
        await keeper._keep(None)
    assert keeper.login_failure is failure


async def test_a_missing_account_is_a_refusal(tmp_path):
    keeper = keeper_with(LoginConfig(role="r", jwt_file=str(tmp_path / "jwt")), Mock())
    with pytest.raises(NodeError):
        await keeper._keep(None)
    assert keeper.hint.startswith(str(tmp_path / "jwt"))


async def test_after_a_restart_the_lifetime_is_that_of_the_token_and_not_its_rest():
    found = HttpAnswer(200, "application/json", b'{"data": {"ttl": 172800, "creation_ttl": 2764800}}')
    api = Mock(post=AsyncMock(return_value=GRANTED), get=AsyncMock(return_value=found))
    keeper, token = keeper_with(LoginConfig(), api), Secret("t")
    for _ in range(2):
        await keeper._keep(token)
        assert keeper.ends_in(DEFAULT_LIMITS) == pytest.approx(172800, abs=60)
    assert api.get.await_count == 1


async def test_a_new_token_with_a_shorter_lifetime_does_not_expire_soon():
    """One hour is less than a tenth of the old token's 32 days, but it is the new token's whole lifetime."""
    found = [
        HttpAnswer(200, "application/json", b'{"data": {"ttl": 3600, "creation_ttl": 2764800}}'),
        HttpAnswer(200, "application/json", b'{"data": {"ttl": 3600, "creation_ttl": 3600}}'),
    ]
    forbidden = HttpAnswer(403, "application/json", b"{}")
    api = Mock(post=AsyncMock(return_value=forbidden), get=AsyncMock(side_effect=found))
    keeper = keeper_with(LoginConfig(), api)
    await keeper._keep(Secret("old"))
    assert keeper.ends_in(DEFAULT_LIMITS) == pytest.approx(3600, abs=60)
    await keeper._keep(Secret("new"))
    assert keeper.ends_in(DEFAULT_LIMITS) is None


async def test_a_token_is_renewed_after_half_of_its_time(monkeypatch):
    now, renewed_at, token = 0.0, [], Secret("t")

    async def sleep(seconds):
        nonlocal now
        now += seconds
        if now > 700:
            raise asyncio.CancelledError

    async def renew(*_):
        renewed_at.append(now)
        return HttpAnswer(200, "application/json", b'{"auth": {"client_token": "t", "lease_duration": 600}}')

    loop = Mock(time=lambda: now)
    monkeypatch.setattr(vault_token, "asyncio", Mock(sleep=sleep, get_running_loop=lambda: loop))
    api = Mock(post=renew, get=AsyncMock(return_value=HttpAnswer(403, "application/json", b"{}")))
    with pytest.raises(asyncio.CancelledError):
        await keeper_with(LoginConfig(), api, token).run()
    assert renewed_at == [0, 300, 600]


def renewing(*answers, token=Secret("t")):  # noqa: B008
    api = Mock(post=AsyncMock(side_effect=answers))
    keeper = keeper_with(LoginConfig(), api)
    keeper._configured = lambda: token
    return keeper, api


async def test_a_command_gets_at_most_one_renewal_in_two_seconds():
    keeper, api = renewing(GRANTED, GRANTED)
    await asyncio.gather(*(keeper.renew_now() for _ in range(5)))
    api.post.assert_awaited_once_with("/v1/auth/token/renew-self", {})
    keeper._requested_at -= 2
    await keeper.renew_now()
    assert api.post.await_count == 2


@pytest.mark.parametrize(
    ("answer", "why"),
    [
        (HttpAnswer(400, "application/json", b"{}"), "not renewable"),
        (HttpAnswer(503, "application/json", b"{}"), "got 503"),
        (NodeError("refused", "connection refused"), "connection refused"),
        (TimeoutError(), "no answer within 2 s"),
    ],
)
async def test_a_command_learns_why_the_renewal_fails(answer, why):
    keeper, _ = renewing(answer)
    for _ in range(2):
        with pytest.raises(NodeError, match=why):
            await keeper.renew_now()


async def test_without_a_token_nothing_is_renewed():
    keeper, _ = renewing(token=None)
    with pytest.raises(NodeError, match="has no token"):
        await keeper.renew_now()
