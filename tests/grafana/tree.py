"""The syntax tree of a PromQL expression."""

from functools import cache

import promql_parser


@cache
def nodes(expression):
    """Return each node with its ancestors, outermost first. Raise ValueError for invalid PromQL."""
    return tuple(_below(promql_parser.parse(expression), ()))


def _below(node, above):
    yield node, above
    for child in _children(node):
        yield from _below(child, (*above, node))


def _children(node):
    match node:
        case promql_parser.AggregateExpr():
            return [node.expr, *([node.param] if node.param is not None else [])]
        case promql_parser.BinaryExpr():
            return [node.lhs, node.rhs]
        case promql_parser.UnaryExpr() | promql_parser.ParenExpr() | promql_parser.SubqueryExpr():
            return [node.expr]
        case promql_parser.Call():
            return list(node.args)
        case promql_parser.MatrixSelector():
            return [node.vector_selector]
        case _:
            return []


def selectors(expression):
    """Return each vector selector with its ancestors."""
    for node, above in nodes(expression):
        if isinstance(node, promql_parser.VectorSelector):
            yield node, above
