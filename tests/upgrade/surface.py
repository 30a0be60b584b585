"""The names that the user docs show, one per line: ``python tests/upgrade/surface.py CHECKOUT``.

CHECKOUT is a checkout of any version, with the generated pages and the OpenAPI document.
"""

import json
import re
import subprocess
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, Final, TypeAlias

import click
import promql_parser
import yaml
from promql_parser import Expr

Json: TypeAlias = Mapping[str, Any]

_ALERTS: Final = "rules/raft.alerts.yml"
_SCRAPED: Final = {"cluster", "job", "instance"}
"""The labels that Prometheus adds to each series."""


def commands(context: click.Context, *, undocumented: bool) -> Iterator[str]:
    """Yield the arguments, options and environment variables of a command and its subcommands.

    ``undocumented`` adds those that work but are not documented.
    """
    command = context.command
    if isinstance(command, click.Group):
        for name, child in command.commands.items():
            yield from commands(click.Context(child, context, info_name=name), undocumented=undocumented)
        return
    path = f"command {context.command_path.removeprefix('raft-exporter ')}"
    yield path
    parameters = command.get_params(context)
    options = [each for each in parameters if isinstance(each, click.Option) and "--help" not in each.opts]
    arguments = [each for each in parameters if isinstance(each, click.Argument)]
    yield from (f"{path} ARGUMENT{number}" for number, _ in enumerate(arguments, 1))
    for parameter in options:
        if undocumented or not parameter.hidden:
            values = [" VALUE"]
            if parameter.is_flag:
                values = [""]
            elif isinstance(parameter.type, click.Choice):
                values = [f" {each}" for each in parameter.type.choices]
            yield from (f"{path} {option}{value}" for option in parameter.opts for value in values)
            by_name = f"{context.auto_envvar_prefix}_{str(parameter.name).upper()}"
            yield f"variable {parameter.envvar or by_name}"
            if undocumented:
                yield f"variable {by_name}"


def metrics(root: Path) -> Iterator[str]:
    """Yield the metrics for users, and those that the alerts and dashboards read, with their labels.

    An upgrade begins with the sidecars, so the rules and dashboards of a release read the next version.
    """
    yield from _metrics((root / "docs/metrics.md").read_text())
    readers = [root / _ALERTS, *(root / "grafana/dashboards").glob("*.json")]
    read = set(re.findall(r"raft_\w+", "".join(path.read_text() for path in readers)))
    others = _metrics((root / "docs/development/rule-metrics.md").read_text())
    yield from (each for each in others if each.split()[1] in read)


def _metrics(page: str) -> Iterator[str]:
    """Prometheus adds ``_total`` to all counters."""
    for name, kind, labels in re.findall(r"^\| `(\w+)` \| (\w+) \| (.*?) \|", page, re.MULTILINE):
        metric = f"metric {name.removesuffix('_total')}{'_total' if kind == 'counter' else ''}"
        yield f"{metric} {kind}"
        yield from (f"{metric} {{{label}}}" for label in re.findall(r"`(\w+)`", labels))


def alerts(text: str) -> Iterator[str]:
    """Yield the alerts of a rule file with their severities and labels."""
    groups = yaml.safe_load(text)["groups"]
    for rule in (rule for group in groups for rule in group["rules"] if "alert" in rule):
        yield f"alert {rule['alert']} {rule['labels']['severity']}"
        added = {name for name, value in rule["labels"].items() if value} - {"severity", "external_cluster"}
        labels = (_labels(promql_parser.parse(rule["expr"])) - rule["labels"].keys()) | added
        yield from (f"alert {rule['alert']} {{{label}}}" for label in labels)


def _labels(part: Expr) -> set[str]:
    """Return the labels that the result of an expression can have, without those of single metrics."""
    match part:
        case promql_parser.VectorSelector():
            return _SCRAPED
        case promql_parser.AggregateExpr(op=operator, expr=inner) if str(operator) == "topk":
            return _labels(inner)
        case promql_parser.AggregateExpr(modifier=modifier, param=param):
            added = {param.val} if isinstance(param, promql_parser.StringLiteral) else set()
            return added.union(modifier.labels if modifier else ())
        case promql_parser.BinaryExpr(lhs=left, rhs=right, op=operator):
            return _labels(left) | (_labels(right) if str(operator) == "or" else set())
        case promql_parser.Call(func=function, args=args):
            added = {args[1].val} if function.name == "label_replace" else set()
            return added.union(*map(_labels, args))
        case promql_parser.ParenExpr(expr=inner) | promql_parser.SubqueryExpr(expr=inner):
            return _labels(inner)
    return set()


def api(document: Json) -> Iterator[str]:
    """Yield the routes, their parameters, and the fields of the JSON that they receive and return."""
    for path, methods in document["paths"].items():
        for method in methods.keys() & {"get", "put", "post", "delete"}:
            route, operation = f"route {method.upper()} {path}", methods[method]
            yield route
            parameters = (each for each in operation.get("parameters", ()) if "name" in each)
            yield from (f"{route} ?{each['name']}" for each in parameters)
            bodies = {"<": operation.get("requestBody", {}), ">": operation["responses"]["200"]}
            for arrow, body in bodies.items():
                for content in body.get("content", {}).values():
                    fields = _fields(content.get("schema", {}), document["components"]["schemas"])
                    yield from (f"{route} {arrow} {field}" for field in fields)


def _fields(schema: Json, schemas: Json) -> Iterator[str]:
    if "$ref" in schema:
        yield from _fields(schemas[schema["$ref"].rpartition("/")[2]], schemas)
    for name, value in schema.get("properties", {}).items():
        yield f".{name}"
        yield from (f".{name}{field}" for field in _fields(value, schemas))
    for each in (*schema.get("anyOf", ()), *schema.get("oneOf", ())):
        yield from _fields(each, schemas)
    if isinstance(items := schema.get("items"), Mapping):
        yield from (f"[]{field}" for field in _fields(items, schemas))


def go(folder: Path) -> Iterator[str]:
    """Yield the exported declarations of the Go package in a folder."""
    done = subprocess.run(["go", "doc", "-all"], cwd=folder, capture_output=True, text=True, check=True)
    declaration = ""
    for line in done.stdout.splitlines():
        if re.match(r"func|type|const|var", line):
            declaration = line.rstrip(" ({")
            yield f"go {declaration}"
        elif re.match(r"\t[A-Z]", line):
            yield f"go {declaration}: {' '.join(line.split())}"


def surface(root: Path, main: click.Command, *, undocumented: bool = False) -> set[str]:
    """Return all names of the version in ``root``, except those of the Go package."""
    context = click.Context(main, info_name="raft-exporter", auto_envvar_prefix="RAFT_EXPORTER")
    return {
        *commands(context, undocumented=undocumented),
        *metrics(root),
        *alerts((root / _ALERTS).read_text()),
        *api(json.loads((root / "raft_exporter/web/static/openapi.json").read_text())),
    }


if __name__ == "__main__":
    checkout = Path(sys.argv[1])
    sys.path.insert(0, str(checkout))
    from raft_exporter.cli import main

    names = surface(checkout, main) | {*go(checkout / "observer")}
    sys.stdout.writelines(f"{name}\n" for name in sorted(names))
