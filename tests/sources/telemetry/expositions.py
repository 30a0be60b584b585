"""A server's metrics in the text format of Prometheus."""

from tests.sources.telemetry.captured import text

LEADER = text("openbao-2.7.2-prometheus-leader")


def body(*lines):
    return "".join(f"{line}\n" for line in lines).encode()


def beats(peer, count, total=0.0, *, prefix="vault_"):
    """Return a leader's metrics of one peer, with its id in a label. ``total`` is in milliseconds."""
    name = f"{prefix}raft_replication_heartbeat"
    return (
        f"# TYPE {name} summary",
        f'{name}{{peer_id="{peer}",quantile="0.5"}} 0.3',
        f'{name}_sum{{peer_id="{peer}"}} {total}',
        f'{name}_count{{peer_id="{peer}"}} {count}',
    )


ALIVE = ("vault_raft_thread_main_saturation_count 39",)
