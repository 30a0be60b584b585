"""The links in the answer of a sidecar up to version 0.8.0, which a newer command can ask."""

from __future__ import annotations

from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.links import LinkState
from raft_exporter.views.cluster_view import LinkView, ReporterView, SightView

_RECENT: Final = 5.5
"""The default of ``gone_after``, in seconds."""


def with_links(reporter: ReporterView) -> ReporterView:
    """Return the reporter. If the answer lacks ``links`` and ``recent``, its contacts stand in for them."""
    if reporter.recent is not None:
        return reporter
    links = {peer: LinkView(_state(sight), sight.silence_seconds) for peer, sight in reporter.sees.items()}
    return replace(reporter, links=links, recent=reporter.age_seconds < _RECENT)


def _state(sight: SightView) -> LinkState:
    if sight.refused:
        return LinkState.REFUSED
    return LinkState.CONNECTED if sight.seen else LinkState.NO_CONNECTION
