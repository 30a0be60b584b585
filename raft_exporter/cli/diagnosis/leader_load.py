"""The line of ``doctor`` about the load on the leader, while writes are slow or fail."""

from contextlib import suppress

from raft_exporter.runtime.errors import ClientError
from raft_exporter.views.api_responses import WriteLoad
from raft_exporter.views.api_types import ClusterView
from raft_exporter.web.client import SidecarClient


def leader_load(client: SidecarClient, view: ClusterView, own: WriteLoad | None) -> str:
    """Return the line, or an empty text. ``own`` is the load according to the sidecar of ``client``.

    Only the leader's sidecar knows the requests, so a follower's asks that one. A new sidecar there lacks the
    usual rate, so the rates come from ``own`` if it has them.
    """
    if own is None:
        return ""
    leader, of_leader = view.health.leader, own
    if leader and leader != view.node.id:
        of_leader = WriteLoad()
        with suppress(ClientError, KeyError):
            of_leader = client.sidecars()[leader].checkup().load or of_leader
    rates = of_leader if own.usual_entries is None and of_leader.entries is not None else own
    sentences = []
    if rates.entries is not None:
        usually = "" if rates.usual_entries is None else f", usually {_rate(rates.usual_entries)}"
        sentences.append(f"Raft adds {_rate(rates.entries)} entries a second{usually}.")
    if of_leader.request:
        rate = _rate(of_leader.requests)
        sentences.append(f"The leader's most frequent request is {of_leader.request}, {rate} a second.")
    return " ".join(sentences)


def _rate(per_second: float) -> str:
    return f"{per_second:.0f}" if per_second >= 10 else f"{round(per_second, 1):g}"
