"""Adds the sidecars' answers of /api/v1/cluster to a history."""

from collections import Counter

from lab.judges.claims import contradictions, denies_writes
from lab.judges.history import Poll
from lab.timeline import Span
from raft_exporter.cluster.addresses import host_of
from raft_exporter.cluster.quorum import majority


def note_views(history, views, size, server_at, asked):
    """``views`` has the answers by server, in a cluster of ``size`` members. ``asked`` is the time they took.

    ``server_at`` returns the name of the server at an IP address, or None.
    """
    online, failed, at = Counter(), Counter(), asked.began
    for name, view in views.items():
        for member in view["members"]:
            if server := server_at(host_of(member["address"])):
                online[server] += member["state"] == "online"
                failed[server] += member["state"] in {"stalled", "offline"} and not member["removed"]
        history.contradictions += [Span(text, at, at) for text in contradictions(view)]
        history.denials += [Span(name, at, at)] * denies_writes(view)
    healthy = frozenset(name for name, count in online.items() if count > len(views) / 2)
    history.opinions.append((asked.ended, healthy))
    history.blames += [Span(name, at, at) for name, count in failed.items() if count >= majority(size)]
    statuses = {name: view["health"]["status"] for name, view in views.items()}
    history.polls.append(Poll(at, asked.ended, statuses))
