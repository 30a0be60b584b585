"""Generates the OpenAPI 3.1 document of the API from its types (``make generate``).

https://spec.openapis.org/oas/v3.1.0
"""

import json
import sys
from collections.abc import Mapping
from typing import Any, Final

import msgspec

from raft_exporter import __version__
from raft_exporter.cluster.limits import MAX_ENTRIES
from raft_exporter.cluster.override import FORCED, MAX_TEXT, Override
from raft_exporter.health.advice.restart import RestartAdvice
from raft_exporter.sources.sidecars.proof import SCHEME
from raft_exporter.sources.sidecars.report import ReportDocument
from raft_exporter.views.api_responses import (
    MAX_EVENTS,
    AcceptanceState,
    ActiveOverrides,
    Checkup,
    Events,
    Fault,
    LossAccepted,
    OverrideCleared,
    OverrideSet,
    Uptime,
    WritePeriods,
)
from raft_exporter.views.api_types import ClusterView
from raft_exporter.views.discovery import TargetGroup
from raft_exporter.web.api import DEFAULT_EVENTS, LAST_NUMBER, WantedAcceptance, WantedOverride
from raft_exporter.web.app import SERIES
from raft_exporter.web.stream import Hello

_Json = dict[str, Any]

_REF: Final = "#/components/schemas/{name}"
_CONTROL: Final = r"\u0000-\u001f\u007f-\u009f\u2028\u2029"
_SPACE: Final = r" \u00a0\u1680\u2000-\u200a\u202f\u205f\u3000"
_TEXT: Final = {
    "type": "string",
    "minLength": 1,
    "maxLength": MAX_TEXT,
    "pattern": f"^[^{_CONTROL}]*[^{_CONTROL}{_SPACE}][^{_CONTROL}]*$",
}
"""An author or a reason, as the sidecar checks them."""
_PLAIN: Final = {"text/plain": {"schema": {"type": "string"}}}
_ANSWERS: Final = (
    ClusterView,
    Checkup,
    Uptime,
    WritePeriods,
    RestartAdvice,
    Events,
    ActiveOverrides,
    OverrideSet,
    OverrideCleared,
    WantedOverride,
    AcceptanceState,
    LossAccepted,
    WantedAcceptance,
    TargetGroup,
    Override,
    ReportDocument,
    Hello,
    Fault,
)
_SECURITY: Final = {
    "basic": {
        "type": "http",
        "scheme": "basic",
        "description": "A user of the web configuration file. If it has users, every path needs one of them "
        "or the token.",
    },
    "bearer": {
        "type": "http",
        "scheme": "bearer",
        "description": "The token for changes. Changes over TCP need it.",
    },
    "report": {
        "type": "http",
        "scheme": SCHEME,
        "description": "A proof of the secret that the sidecars share. If there is one, the report needs "
        "this proof or the token.",
    },
}
_EVENT_OF_STREAM: Final = {
    "description": "One server-sent event.",
    "type": "object",
    "properties": {
        "event": {"enum": ["hello", "journal", "cluster", "news"]},
        "data": {
            "type": "string",
            "contentMediaType": "application/json",
            "contentSchema": {
                "anyOf": [
                    {"$ref": f"#/components/schemas/{kind.__name__}"} for kind in (Hello, Events, ClusterView)
                ]
            },
        },
    },
    "required": ["event", "data"],
}
_READING: Final[list[_Json]] = [{}, {"basic": []}, {"bearer": []}]
_REPORTING: Final[list[_Json]] = [*_READING, {"report": []}]
_CHANGING: Final[list[_Json]] = [{}, {"bearer": []}]
_STATUSES: Final = {
    400: "A parameter or the body is invalid.",
    401: "The credentials are missing or wrong. WWW-Authenticate names the expected ones.",
    403: "No token for changes is configured, or this host or its client certificate is not allowed.",
    404: "The member does not exist or has no override.",
    408: "The body was not received in time.",
    409: "No loss of data is open.",
    413: "The body is too large.",
    415: "The body is not application/json.",
    422: "The reload failed. The previous configuration stays in use.",
    429: "Too many requests. Retry-After is the time to wait in seconds.",
    500: "An internal error. The log of the sidecar contains it.",
    503: "Not available yet.",
}
_ALWAYS: Final = {401, 403, 429, 500}
"""The errors that are possible on every path."""


def document() -> _Json:
    """Return the document."""
    return {
        "openapi": "3.1.0",
        "info": {
            "title": "raft-exporter",
            "version": __version__,
            "description": "The state of a Raft cluster as one sidecar sees it. Durations are in seconds, "
            "times are Unix times in seconds. Unknown values are null. Every path with GET supports HEAD.",
            "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"},
        },
        "servers": [{"url": "/"}],
        "paths": _paths(),
        "components": {
            "schemas": _schemas(),
            "responses": {
                str(status): {"description": text, "content": _json(_ref("Fault"))}
                for status, text in _STATUSES.items()
            },
            "securitySchemes": _SECURITY,
        },
    }


def _paths() -> _Json:
    peer = _parameter(
        "peer", "path", {"type": "string", "minLength": 1}, "The id, name, address or host of a member."
    )
    return {
        "/metrics": {
            "get": _get(
                "The metrics for Prometheus.",
                _content({"type": "string"}, "text/plain", "application/openmetrics-text"),
                400,
                parameters=[
                    _parameter(
                        "name[]",
                        "query",
                        {"type": "array", "items": {"type": "string"}},
                        "Return only the metrics with these names.",
                    ),
                    _parameter(
                        "series",
                        "query",
                        {"type": "string", "enum": list(SERIES), "default": "all"},
                        "The small set has fewer buckets, and omits series that have nothing to report.",
                    ),
                ],
            )
        },
        "/sd": {
            "get": _get(
                "The sidecars of all members, for the HTTP service discovery of Prometheus.",
                _json({"type": "array", "items": _ref("TargetGroup"), "minItems": 1}),
                503,
            )
        },
        "/-/healthy": {"get": _get("Liveness: the sidecar responds.", _PLAIN)},
        "/-/ready": {"get": _get("Readiness: there is evidence.", _PLAIN, 503)},
        "/-/reload": {
            "post": _operation(
                "Reload the configuration. Return the changed keys that need a restart.",
                _PLAIN,
                422,
                security=_CHANGING,
            )
        },
        "/api/openapi.json": {"get": _get("This document.", _json({"type": "object"}))},
        "/api/v1/cluster": {"get": _get("The state of the cluster.", _json(_ref("ClusterView")))},
        "/api/v1/health": {"get": _get("The active health checks.", _json(_ref("HealthView")))},
        "/api/v1/writes": {"get": _get("When writes worked or were blocked.", _json(_ref("WritePeriods")))},
        "/api/v1/checkup": {"get": _get("The diagnostics of the sidecar.", _json(_ref("Checkup")))},
        "/api/v1/uptime": {"get": _get("How long the sidecar has been running.", _json(_ref("Uptime")))},
        "/api/v1/configuration": {
            "get": _get(
                "The configuration of the sidecar, without the contents of secret files.",
                _json({"type": "object"}),
            )
        },
        "/api/v1/safe-to-restart": {"get": _restart_advice("the node of this sidecar")},
        "/api/v1/safe-to-restart/{peer}": {"get": _restart_advice("a member", peer)},
        "/api/v1/events": {
            "get": _get(
                "The event log, oldest event first.",
                _json(_ref("Events")),
                400,
                503,
                parameters=[
                    _number("after", 0, 0, LAST_NUMBER, "Return only events with a greater number."),
                    _number("limit", DEFAULT_EVENTS, 1, MAX_EVENTS, "Return at most this many events."),
                    _parameter("peer", "query", {"type": "string"}, "Return only events of this member."),
                    _number("before", LAST_NUMBER, 0, LAST_NUMBER, "Return only events with a lower number."),
                ],
            )
        },
        "/api/v1/evidence": {
            "get": _get(
                "The evidence of the last 15 minutes, as JSON lines in a gzip file.",
                _content({"type": "string", "format": "binary"}, "application/gzip"),
            )
        },
        "/api/v1/stream": {
            "get": _get(
                "The data of the status page, as a stream of server-sent events.",
                _content(_EVENT_OF_STREAM, "text/event-stream"),
            )
        },
        "/api/v1/report": {
            "get": _get(
                "The report of this sidecar for the others.",
                _json(_ref("ReportDocument")),
                503,
                security=_REPORTING,
            )
        },
        "/api/v1/renew-token": {
            "post": _operation(
                "Renew the sidecar's token for Vault or OpenBao, which adds one entry to the Raft log.",
                _PLAIN,
                *(409, 503),
                security=_CHANGING,
            )
        },
        "/api/v1/test-alert": {
            method: _operation(text, _PLAIN, security=_CHANGING)
            for method, text in (
                ("post", "Raise the test alert. It ends after ten minutes, or with DELETE."),
                ("delete", "End the test alert."),
            )
        },
        "/api/v1/accept-loss": {
            "get": _get("Which other sidecars lack the last acceptance.", _json(_ref("AcceptanceState"))),
            "post": _operation(
                "Accept the open loss of data or a missing volume, or announce a loss of data.",
                _json(_ref("LossAccepted")),
                *(400, 408, 409, 413, 415),
                security=_CHANGING,
                requestBody={"required": True, "content": _json(_ref("WantedAcceptance"))},
            ),
        },
        "/api/v1/overrides": {"get": _get("The active overrides.", _json(_ref("ActiveOverrides")))},
        "/api/v1/overrides/{peer}": {
            "parameters": [peer],
            "put": _operation(
                "Override the state of a member.",
                _json(_ref("OverrideSet")),
                *(400, 404, 408, 413, 415),
                security=_CHANGING,
                requestBody={"required": True, "content": _json(_ref("WantedOverride"))},
            ),
            "delete": _operation(
                "Clear a member's override.",
                _json(_ref("OverrideCleared")),
                *(400, 404),
                security=_CHANGING,
                parameters=[
                    _parameter("author", "query", _TEXT, "The person who does it.") | {"required": True},
                    _parameter("reason", "query", _TEXT, "The reason."),
                ],
            ),
        },
    }


def _schemas() -> _Json:
    _, schemas = msgspec.json.schema_components(_ANSWERS, ref_template=_REF)
    # The types of the report are private to its module. Their names start with an underscore.
    text = msgspec.json.encode(schemas).replace(
        _REF.format(name="_").encode(), _REF.format(name="Report").encode()
    )
    named: _Json = {
        f"Report{name[1:]}" if name.startswith("_") else name: schema
        for name, schema in msgspec.json.decode(text).items()
    }
    for schema in named.values():
        del schema["title"]
        if "description" in schema:
            schema["description"] = " ".join(schema["description"].split())
    # The sidecar decodes overrides separately, after their proof. The type has no field for them.
    overrides = {"type": "array", "items": _ref("Override"), "maxItems": MAX_ENTRIES}
    named["ReportDocument"]["properties"]["overrides"] = overrides
    wanted = named["WantedOverride"]["properties"]
    wanted |= {"state": {"type": "string", "enum": list(FORCED)}, "reason": _TEXT, "author": _TEXT}
    optional_text = {"anyOf": [_TEXT, {"type": "string", "maxLength": 0}]}
    named["WantedAcceptance"]["properties"] |= {"reason": optional_text, "author": _TEXT}
    both = {name: {"const": True} for name in ("announce", "volume")}
    named["WantedAcceptance"]["not"] = {"properties": both, "required": [*both]}
    return named


def _restart_advice(subject: str, *parameters: _Json) -> _Json:
    advice = _json(_ref("RestartAdvice"))
    fail = _number("fail", 0, 0, 1, "With 1, a refusal has the status 409.")
    summary = f"Whether {subject} may be restarted now without a risk for the quorum."
    operation = _get(summary, advice, 400, 404, parameters=[*parameters, fail])
    operation["responses"]["409"] = {
        "description": "The restart is refused, and fail is 1.",
        "content": advice,
    }
    return operation


def _get(summary: str, content: _Json, *statuses: int, **more: Any) -> _Json:
    return _operation(summary, content, *statuses, **{"security": _READING, **more})


def _operation(summary: str, content: _Json, *statuses: int, **more: Any) -> _Json:
    failures = {
        str(status): {"$ref": f"#/components/responses/{status}"} for status in sorted({*statuses, *_ALWAYS})
    }
    return {
        "summary": summary,
        **more,
        "responses": {"200": {"description": "Done.", "content": content}, **failures},
    }


def _number(name: str, default: int, least: int, most: int, description: str) -> _Json:
    bounds = {"type": "integer", "minimum": least, "maximum": most, "default": default}
    return _parameter(name, "query", bounds, description)


def _parameter(name: str, place: str, schema: Mapping[str, Any], description: str) -> _Json:
    required = {"required": True} if place == "path" else {}
    return {"name": name, "in": place, **required, "schema": dict(schema), "description": description}


def _json(schema: _Json) -> _Json:
    return _content(schema, "application/json")


def _content(schema: _Json, *types: str) -> _Json:
    return {kind: {"schema": schema} for kind in types}


def _ref(name: str) -> _Json:
    return {"$ref": _REF.format(name=name)}


def text() -> str:
    """Return the document as the package contains it."""
    return json.dumps(document(), indent=1, ensure_ascii=False) + "\n"


if __name__ == "__main__":
    sys.stdout.write(text())
