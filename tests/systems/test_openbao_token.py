"""The sidecar keeps its token valid, and logs in with a signed token, on a real OpenBao."""

import asyncio
import base64
import json
import time
from contextlib import asynccontextmanager

import pytest
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils

from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.config import Config
from raft_exporter.config.schema import ApiConfig, LoginConfig, NodeConfig
from raft_exporter.demo.openbao import OpenBaoCluster
from raft_exporter.health.inputs.limits import DEFAULT_LIMITS
from raft_exporter.runtime.packaged_files import openbao_policy
from raft_exporter.sources.node_api import vault_token
from raft_exporter.sources.node_sources import NodeSources
from tests.waiting import until

pytestmark = pytest.mark.lab


@pytest.fixture(scope="module")
def cluster(openbao, module_home):
    """An active server and a standby. With their long timeout, a busy machine causes no election."""
    return module_home.run(OpenBaoCluster(module_home.path, size=2, heartbeat_timeout=3))


@pytest.fixture(autouse=True)
def fast(monkeypatch):
    monkeypatch.setattr(vault_token, "_INTERVAL", 0.1)
    monkeypatch.setattr(vault_token, "_RETRY", 0.5)


@asynccontextmanager
async def sources(api):
    now = asyncio.get_running_loop().time
    running = NodeSources(ClusterState(Thresholds.of(1.0), (), now()), lambda _: None, now, lambda: None)
    await running.apply(Config(node=NodeConfig(api=api)))
    try:
        yield running
    finally:
        await running.close()


def api_with_token(node, path, **settings):
    """Return the API of a node with a new token. It has the policy of the example."""
    path.touch(mode=0o600)
    path.write_text(node.token(openbao_policy(), **settings))
    return ApiConfig(url=node.url, token_file=str(path))


async def test_a_token_is_renewed_also_through_a_standby(cluster, tmp_path):
    path = tmp_path / "token"
    async with sources(api_with_token(cluster.followers()[0], path, period="6s")) as running:
        began = time.monotonic()
        await until(lambda: time.monotonic() - began > 8)
        assert (
            cluster.leader().call("POST", "/v1/auth/token/lookup", {"token": path.read_text()})["data"]["ttl"]
            > 0
        )
        assert running.token_ends_in(DEFAULT_LIMITS) is None
        assert running.refused_token == ""


async def test_a_token_that_is_not_renewable_or_has_a_maximum_lifetime_ends_soon(cluster, tmp_path):
    async def check(name, **settings):
        async with sources(api_with_token(cluster.leader(), tmp_path / name, **settings)) as running:
            assert running.token_ends_in(DEFAULT_LIMITS) is None, name
            await until(lambda: running.token_ends_in(DEFAULT_LIMITS) is not None, 25)
            assert 0 < running.token_ends_in(DEFAULT_LIMITS) < 2, name

    await asyncio.gather(
        check("not-renewable", ttl="20s", renewable=False),
        check("maximum-lifetime", ttl="10s", explicit_max_ttl="20s"),
    )


async def test_the_service_account_of_a_pod_is_enough(cluster, tmp_path):
    leader, key = cluster.leader(), ec.generate_private_key(ec.SECP256R1())
    public = key.public_key().public_bytes(
        serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo
    )
    leader.token(openbao_policy())  # creates the policy
    leader.call("POST", "/v1/sys/auth/pods", {"type": "jwt"})
    leader.call("POST", "/v1/auth/pods/config", {"jwt_validation_pubkeys": [public.decode()]})
    role = {"role_type": "jwt", "user_claim": "sub", "bound_subject": "vault"}
    role |= {"token_policies": ["raft-exporter"], "token_ttl": "4s", "token_max_ttl": "4s"}
    leader.call("POST", "/v1/auth/pods/role/sidecar", role)
    account, now = tmp_path / "account", int(time.time())
    account.write_text(signed({"sub": "vault", "iat": now, "nbf": now, "exp": now + 600}, key))
    login = LoginConfig(role="sidecar", mount="pods", jwt_file=str(account))
    async with sources(ApiConfig(url=cluster.followers()[0].url, login=login)) as running:
        await until(lambda: running.hints, 15)
        await until(lambda: not running.hints, 15)
        began = time.monotonic()
        await until(lambda: time.monotonic() - began > 7)
        await until(lambda: not running.hints, 15)  # a standby learns each new token a moment later
        assert running.refused_token == "", "it logged in again"


def signed(claims, key):
    """Return a JWT."""

    def encoded(part):
        return base64.urlsafe_b64encode(part).rstrip(b"=").decode()

    header = {"alg": "ES256", "typ": "JWT"}
    content = ".".join(encoded(json.dumps(each).encode()) for each in (header, claims))
    r, s = utils.decode_dss_signature(key.sign(content.encode(), ec.ECDSA(hashes.SHA256())))
    return f"{content}.{encoded(r.to_bytes(32, 'big') + s.to_bytes(32, 'big'))}"
