"""The command ``probe``."""

import asyncio
import sys
from typing import get_args

import click
import msgspec

from raft_exporter import config as configuration
from raft_exporter.cli.duration import Duration
from raft_exporter.cli.output import json_option, show, show_json
from raft_exporter.config.schema import ProbePort, TlsConfig
from raft_exporter.runtime.errors import ClientError, TlsError, WireError, system_reason
from raft_exporter.sources.node_api.registry import class_of
from raft_exporter.sources.probe.connection import Connection
from raft_exporter.sources.probe.raft_port import USUAL_PORTS, PortProtocol, usual_port
from raft_exporter.sources.probe.raft_probe import RaftConnection, Reply
from raft_exporter.sources.probe.timing import Timing
from raft_exporter.sources.probe.tls_probe import HelloConnection, TlsAlert


@click.command(epilog="Example: raft-exporter probe 10.0.0.2:8300")
@click.argument("address")
@click.option(
    "--timeout",
    type=Duration(),
    default="2s",
    show_default=True,
    help="Timeout for the connection, and for the response.",
)
@click.option(
    "--port",
    type=click.Choice([port for port in get_args(ProbePort) if port != "tcp"]),
    help='Protocol of the Raft port: "plain" for hashicorp/raft itself, "vault" also for OpenBao. Default: '
    f"by port number ({USUAL_PORTS}, others plain).",
)
@click.option("--tls", is_flag=True, help="Use TLS. The options below imply it.")
@click.option("--ca-file", help="CA certificates. Default: those of the system.")
@click.option("--cert-file", help="Client certificate.")
@click.option("--key-file", help="Key of the client certificate. Default: --cert-file.")
@click.option("--server-name", help="Expected name in the certificate. Default: the host.")
@click.option("--no-verify", is_flag=True, help="Do not verify the certificate.")
@json_option("RAFT_EXPORTER_PROBE_JSON")
def probe(
    address: str,
    *,
    timeout: float,
    port: ProbePort | None,
    tls: bool,
    no_verify: bool,
    as_json: bool,
    **files: str | None,
) -> None:
    """Query the Raft port of a node.

    Shows the id, term and last log index at ADDRESS (HOST:PORT). It needs no sidecar, and changes nothing.
    For Vault and OpenBao, it only shows whether the node runs unsealed.
    """
    host, number = configuration.parse_address(address)
    port = port or usual_port(number)
    settings = TlsConfig(**files, verify=not no_verify) if tls or no_verify or any(files.values()) else None
    only_members = class_of(port).answers_only_members
    if only_members and settings is not None:
        raise click.UsageError(f"--port {port} supports no TLS options")
    limit = configuration.format_duration(timeout)

    async def ask() -> Reply | TlsAlert:
        timing = Timing.once(timeout)
        connection: Connection[Reply] | Connection[TlsAlert]
        try:
            if only_members:
                connection = await HelloConnection.open(host, number, timing)
            else:
                connection = await RaftConnection.open(host, number, timing, PortProtocol.of(port, settings))
        except TimeoutError as error:
            raise ClientError(f"{address}: no connection within {limit}") from error
        return await connection.ask_once(timeout)

    try:
        reply = asyncio.run(ask())
    except TimeoutError as error:
        hint = ". Some systems need --port" if port == "plain" else f" with --port {port}"
        silent = f"accepts connections, but Raft does not answer within {limit}: it may be stalled"
        raise ClientError(f"{address}: {silent}{hint}") from error
    except OSError as error:
        raise ClientError(f"{address}: {system_reason(error)}") from error
    except TlsError as error:
        raise ClientError(f"{address}: {error}") from error
    except WireError as error:
        raise ClientError(f"{address}: not the answer of a hashicorp/raft node: {error}") from error
    if isinstance(reply, TlsAlert):
        _print_alert(address, reply, json=as_json)
        return
    if as_json:
        show_json(msgspec.to_builtins(reply.answer) | {"round_trip_seconds": reply.round_trip})
    else:
        show(*_lines(reply))
    if reply.answer.error:
        sys.exit(1)


def _print_alert(address: str, alert: TlsAlert, *, json: bool) -> None:
    if not alert.serves_raft:
        raise ClientError(f"{address}: {alert.meaning}")
    if json:
        show_json({"alert": alert.number, "round_trip_seconds": alert.round_trip})
    else:
        show(alert.meaning, f"round trip:     {alert.round_trip * 1000:.2f} ms")


def _lines(reply: Reply) -> list[str]:
    answer = reply.answer
    if answer.error:
        return [f"error: {answer.error}"]
    return [
        f"id:             {answer.id or '(unknown: needs hashicorp/raft 1.3.7 or later)'}",
        f"address:        {answer.address}",
        f"term:           {answer.term}",
        f"last log index: {answer.last_log_index}",
        f"round trip:     {reply.round_trip * 1000:.2f} ms",
    ]
