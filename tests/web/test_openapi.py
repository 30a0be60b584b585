"""The OpenAPI document has all routes, and the responses of a sidecar match it."""

import asyncio
import json
from unittest.mock import AsyncMock

import pytest
import schemathesis
from schemathesis.config import (
    ChecksConfig,
    GenerationConfig,
    NotAServerErrorConfig,
    PhasesConfig,
    ProjectConfig,
    ProjectsConfig,
    StatefulPhaseConfig,
)
from schemathesis.engine import from_schema
from schemathesis.engine.events import NonFatalError, ScenarioFinished

from generators.reference.openapi import document, text
from raft_exporter.config import Config, NodeConfig, ObserverConfig, PeerConfig, ProbeConfig, WebConfig
from raft_exporter.runtime.secret import Secret
from raft_exporter.sidecar import Sidecar
from raft_exporter.sources.node_sources import NodeSources
from tests.web.fake_sidecar import FakeSidecar

MEMBERS = ("n1", "n2", "a/b")
TOKEN = "hush"
EXAMPLES = 15
SEED = 1
NO_FAULT = ("2xx", "4xx", "503")
EVENTS_OF_A_STREAM = 3
"""A stream never ends: what comes at once is read."""

OURS = ("/api", "/sd", "/-/", "/metrics")
OPERATIONS = {
    (method.upper(), path)
    for path, item in document()["paths"].items()
    for method in item.keys() - {"parameters"}
}
OVERRIDE = "/api/v1/overrides/{peer}"


@pytest.fixture
async def url(monkeypatch):
    """The URL of a real sidecar that is ready, and connects to nothing. It can renew a token."""
    monkeypatch.setattr(NodeSources, "token_renewal", lambda _: AsyncMock())
    config = Config(
        node=NodeConfig(id="n1", heartbeat_timeout=0.1),
        peers=tuple(PeerConfig(peer, f"127.0.0.1:{port}") for port, peer in enumerate(MEMBERS, 1)),
        observer=ObserverConfig(listen=()),
        probe=ProbeConfig(enabled=False),
        web=WebConfig(listen=("127.0.0.1:0",)),
    )
    sidecar, stop = Sidecar(config, Secret(TOKEN)), asyncio.Event()
    sidecar.state.inputs.heard = True  # otherwise it waits ten seconds for evidence
    (url,) = await sidecar.start()
    running = asyncio.create_task(sidecar.run_until(stop))
    yield url
    stop.set()
    await running
    await sidecar.stop()


class Run:
    """Tests ``url`` against the document ``told``. It has the faults, and the statuses of each operation."""

    def __init__(self, url, told):
        project = ProjectConfig(
            base_url=url,
            workers=1,
            request_timeout=5.0,
            headers={"Authorization": f"Bearer {TOKEN}"},
            max_stream_events=EVENTS_OF_A_STREAM,
            phases=PhasesConfig(stateful=StatefulPhaseConfig(enabled=False)),
            generation=GenerationConfig(max_examples=EXAMPLES, deterministic=True, database="none"),
            checks=ChecksConfig(not_a_server_error=NotAServerErrorConfig(expected_statuses=NO_FAULT)),
        )
        config = schemathesis.Config(seed=SEED, projects=ProjectsConfig(default=project))
        self.faults = []
        self.statuses = {}
        for event in from_schema(schemathesis.openapi.from_dict(told, config=config)).execute():
            if isinstance(event, NonFatalError):
                self.faults.append(f"{event.label}: {event.info.format()}")
            elif isinstance(event, ScenarioFinished):
                self._take(event)

    def _take(self, scenario):
        for case, checks in scenario.recorder.checks.items():
            asked = scenario.recorder.interactions[case]
            if asked.response is not None:
                self.statuses.setdefault(scenario.recorder.label, set()).add(asked.response.status_code)
            self.faults += [
                f"{scenario.recorder.label}: {info.failure.title}: {info.failure.message} "
                f"({asked.request.method} {asked.request.uri})"
                for info in (check.failure_info for check in checks)
                if info is not None
            ]


def with_members():
    """Return the document, with the members as the peers that are asked for most."""
    told = json.loads(text())
    (peer,) = told["paths"][OVERRIDE]["parameters"]
    peer["schema"] = {"anyOf": [{"enum": list(MEMBERS)}, peer["schema"]]}
    return told


def refs(part):
    """Every reference in a document, or in a part of it."""
    if isinstance(part, dict):
        own = {part["$ref"]} if "$ref" in part else set()
        return own.union(*map(refs, part.values()))
    return set().union(*map(refs, part)) if isinstance(part, list) else set()


async def test_the_sidecar_serves_the_generated_document():
    async with FakeSidecar().client() as session:
        assert await (await session.get("/api/openapi.json")).text() == text(), "run make generate"


def test_the_document_and_the_router_name_the_same_routes_and_methods():
    served = {(method, path) for method, path in FakeSidecar().routes() if path.startswith(OURS)}
    assert served == OPERATIONS | {("HEAD", path) for method, path in OPERATIONS if method == "GET"}


def test_every_reference_is_valid_and_every_component_is_used():
    whole = document()
    components = whole["components"]
    there = {f"#/components/{kind}/{name}" for kind in ("schemas", "responses") for name in components[kind]}
    assert refs(whole) == there
    operations = (whole["paths"][path][method.lower()] for method, path in OPERATIONS)
    schemes = {name for operation in operations for each in operation["security"] for name in each}
    assert schemes == components["securitySchemes"].keys()


@pytest.mark.slow
async def test_all_responses_match_the_document(url):
    run = await asyncio.to_thread(Run, url, with_members())
    assert run.faults == []
    assert {tuple(asked.split()) for asked, statuses in run.statuses.items() if 200 in statuses} == OPERATIONS
    assert run.statuses[f"PUT {OVERRIDE}"] >= {200, 400, 404, 415}
    assert run.statuses[f"DELETE {OVERRIDE}"] >= {200, 400, 404}


@pytest.mark.slow
async def test_a_wrong_document_is_detected(url):
    told = with_members()
    told["paths"] = {path: told["paths"][path] for path in ("/api/v1/cluster", "/api/v1/events")}
    told["components"]["schemas"]["ClusterView"]["properties"]["version"] = {"type": "integer"}
    told["paths"]["/api/v1/events"]["get"]["parameters"][1]["schema"]["maximum"] = 2000
    run = await asyncio.to_thread(Run, url, told)
    titles = {fault.split(": ")[1] for fault in run.faults}
    assert titles == {"Response violates schema", "Schema-valid request rejected"}
