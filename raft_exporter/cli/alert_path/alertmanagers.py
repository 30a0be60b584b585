"""Follows the test alert through Alertmanager: which receivers get it, and whether it was sent.

Alertmanager does not report which alerts it has sent. It only counts the requests of each integration, such
as ``webhook``, for all alerts together. So this module compares those counters before and after the test. In
a cluster of Alertmanagers, any one of the peers can send the notification.
"""

from collections import Counter
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from msgspec import Struct, field
from prometheus_client.parser import text_string_to_metric_families

from raft_exporter.cli.alert_path.fit import LoadedRules, misfits, ticket_receivers
from raft_exporter.cli.alert_path.routing import parse_routing
from raft_exporter.cli.alert_path.server import HttpServer, written
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.runtime.errors import ClientError

_SENT: Final = "alertmanager_notification_requests_total"
_FAILED: Final = "alertmanager_notification_requests_failed_total"
_STARTED: Final = "process_start_time_seconds"


class _Named(Struct):
    name: str


class _State(Struct):
    state: str


class _Alert(Struct):
    labels: dict[str, str]
    receivers: list[_Named]
    status: _State
    generator: str = field(default="", name="generatorURL")
    """The link to the alert's source. Prometheus sets it, but a sidecar that sends the alert does not."""


class _Cluster(Struct):
    name: str = ""
    peers: list[_Named] | None = None

    @property
    def size(self) -> int:
        """The number of Alertmanagers. One that runs without clustering lists no peer, not even itself."""
        return len(self.peers) if self.peers else 1


class _Text(Struct):
    original: str


class _Status(Struct):
    config: _Text
    cluster: _Cluster = field(default_factory=_Cluster)


class _Counters(NamedTuple):
    """The notification requests by integration, and the start time of the process that counted them."""

    sent: Counter[str]
    failed: Counter[str]
    started: list[float]


class _Peer(HttpServer):
    """One Alertmanager, with the counters that it had when this object was created."""

    def __init__(self, url: str) -> None:
        super().__init__(url)
        status = self.json("/api/v2/status", _Status)
        self.cluster = status.cluster
        routing = parse_routing(status.config.original)
        if routing is None:
            raise ClientError(f"{self.url}/api/v2/status: expected a configuration with receivers")
        self.routing = routing
        self._receivers = routing.integrations()
        self.timed_receivers = routing.route.timed_receivers()
        self._first = self._counters()

    def alerts(self, **query: str) -> list[_Alert]:
        return self.json("/api/v2/alerts", list[_Alert], **query)

    def receivers(self, alert: _Alert) -> dict[str, Counter[str]]:
        """Return the integrations of each receiver of an alert."""
        if unknown := [each.name for each in alert.receivers if each.name not in self._receivers]:
            raise ClientError(f"{self.url}: the receiver {unknown[0]} is new in its configuration: try again")
        return {each.name: self._receivers[each.name] for each in alert.receivers}

    def requests(self) -> _Counters:
        """Return the notification requests that were sent, and that failed, since this object was created."""
        now = self._counters()
        if now.started != self._first.started:
            raise ClientError(
                f"{self.url}: a different process responded: try again, without a load balancer"
            )
        return now._replace(sent=now.sent - self._first.sent, failed=now.failed - self._first.failed)

    def _counters(self) -> _Counters:
        try:
            families = list(text_string_to_metric_families(self.text("/metrics")))
        except ValueError as error:
            raise ClientError(f"{self.url}/metrics: expected the metrics of Alertmanager") from error
        counters = _Counters(Counter(), Counter(), [])
        for sample in (sample for family in families for sample in family.samples):
            if sample.name == _STARTED:
                counters.started.append(sample.value)
            elif sample.name in {_SENT, _FAILED}:
                requests = counters.sent if sample.name == _SENT else counters.failed
                requests[sample.labels.get("integration", "")] += int(sample.value)
        return counters


class Alertmanagers:
    """The Alertmanagers at ``urls`` that answer. ``errors`` says why each of the others does not.

    Create this object before the test alert is raised. ClientError if no Alertmanager answers.
    """

    def __init__(self, urls: Sequence[str]) -> None:
        self.errors: list[str] = []
        peers: dict[str, _Peer] = {}
        for url in urls:
            try:
                peer = _Peer(url)
            except ClientError as error:
                self.errors.append(str(error))
            else:
                peers.setdefault(peer.cluster.name or peer.url, peer)
        if not peers:
            raise ClientError(f"{self.errors[0]}. Use --alertmanager to set a different URL")
        self._peers = list(peers.values())
        self._unseen = {each.name for peer in self._peers for each in peer.cluster.peers or ()} - peers.keys()

    @property
    def urls(self) -> str:
        """The URLs, without passwords."""
        return ", ".join(each.url for each in self._peers)

    def have_it(self) -> bool:
        """Return whether any of the Alertmanagers has a test alert."""
        return bool(self._copies())

    def have_it_from_prometheus(self) -> bool:
        """Return whether any Alertmanager last got the test alert from Prometheus, not from a sidecar."""
        return any(alert.generator for _, alert in self._copies())

    def receivers(self) -> str:
        """Return the receivers of the test alert, each with its integrations."""
        return _listed(self._receivers())

    def dead_end(self) -> str | None:
        """Return an error text if the test alert is routed only to receivers that send nothing, or None."""
        for peer, alert in self._copies():
            receivers = peer.receivers(alert)
            if not any(receivers.values()):
                return (
                    f"{peer.url} routes it only to {_listed(receivers)}. "
                    f"Add a route for the labels {written(alert.labels)}"
                )
        return None

    def misfits(self, rules: LoadedRules) -> list[str]:
        """Return a warning for each Alertmanager setting that can lose, delay or multiply notifications.

        If several Alertmanagers cause the same warning, it is returned once.
        """
        found = (
            text
            for peer, alert in self._copies()
            for text in misfits(peer.routing, rules, alert.labels, peer.cluster.size)
        )
        return list(dict.fromkeys(found))

    def ticket_receivers(self, rules: LoadedRules) -> str:
        """Return the names of the receivers that would send tickets."""
        found = (ticket_receivers(peer.routing, rules, alert.labels) for peer, alert in self._copies())
        return ", ".join(sorted(set().union(*found)))

    def failing(self) -> list[str]:
        """Return the integrations of the test alert's receivers that had a failed request during the test."""
        failed = _sum(each.requests().failed for each in self._peers)
        return sorted(failed.keys() & _sum(self._receivers().values()).keys())

    def why_not_accepted(self) -> str | None:
        """Return why the test alert's notification is not known to be delivered. None if it is.

        The notification counts as delivered if each integration of its receivers has sent a request, and none
        has failed.
        """
        for peer, alert in self._copies():
            if alert.status.state == "suppressed":
                return f"a silence or another alert suppresses it. See {peer.url}/#/alerts"
        wanted = _sum(self._receivers().values())
        if not wanted:
            return "Alertmanager no longer has the alert. See its log"
        # Read the sent requests before the failed ones. A request that fails in between is then not mistaken
        # for a success.
        missing = ", ".join(sorted(wanted - _sum(each.requests().sent for each in self._peers)))
        if failing := self.failing():
            whose = ", or that of another alert" if self.rivals() else ""
            return f"the receiver fails ({', '.join(failing)}){whose}. See the Alertmanager log"
        if not missing:
            return self._why_uncertain()
        if self._unseen or self.errors:
            return (
                f"can't tell whether a notification was sent ({missing}): another Alertmanager may send it. "
                "Repeat --alertmanager with the URL of each one"
            )
        return (
            f"Alertmanager has not sent a notification ({missing}). Check its route: the time intervals, "
            "a group_wait above --patience, or a group_interval that has not passed since the last test"
        )

    def rivals(self) -> list[str]:
        """Return the names of the other alerts that use the same integrations as the test alert.

        Alertmanager counts their notifications together with those of the test.
        """
        wanted = _sum(self._receivers().values()).keys()
        names = {
            alert.labels.get("alertname", "")
            for peer in self._peers
            for alert in peer.alerts(silenced="false", inhibited="false")
            if wanted & _sum(peer.receivers(alert).values()).keys()
        }
        return sorted(names - {TEST_ALERT.alert})

    def _why_uncertain(self) -> str | None:
        """Return why the request counters do not prove that the test alert was sent, or None if they do.

        Alertmanager counts the requests of all alerts together. Suppose that a route to the test alert's
        receiver has time intervals, and another alert uses the same integration. The time intervals may then
        have muted the test alert, and the counted request may be the other alert's.
        """
        timed = sorted(
            name for peer in self._peers for name in peer.timed_receivers & self._receivers().keys()
        )
        if timed and (rivals := self.rivals()):
            return (
                f"can't tell whether a notification was sent: a route to {timed[0]} has time intervals, and "
                f"Alertmanager counts its requests together with those of {rivals[0]}. Check the receiver"
            )
        return None

    def _copies(self) -> list[tuple[_Peer, _Alert]]:
        """Return each copy of the test alert, with the Alertmanager that has it.

        One Alertmanager can have two, if Prometheus and a sidecar send the alert with different labels.
        """
        wanted = f"alertname={TEST_ALERT.alert}"
        return [(peer, alert) for peer in self._peers for alert in peer.alerts(filter=wanted)]

    def _receivers(self) -> dict[str, Counter[str]]:
        return {
            name: kinds for peer, alert in self._copies() for name, kinds in peer.receivers(alert).items()
        }


def _sum(counters: Iterable[Counter[str]]) -> Counter[str]:
    return sum(counters, Counter())


def _listed(receivers: dict[str, Counter[str]]) -> str:
    return ", ".join(
        f"{name} ({', '.join(sorted(kinds)) or 'sends no notifications'})"
        for name, kinds in receivers.items()
    )
