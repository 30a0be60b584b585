"""The adapters for programs without a module of their own, whose API the configuration describes.

:class:`JsonAdapter` reads the fields that ``node.api.fields`` names from one JSON answer.
:class:`GaugeAdapter` reads from one Prometheus gauge whether the node leads. ``config/programs.yml`` has
ready-made descriptions.
"""

import re
from collections import Counter
from collections.abc import Sequence
from typing import Final

from msgspec.json import Decoder
from msgspec.structs import replace

from raft_exporter.cluster.addresses import differ
from raft_exporter.cluster.evidence import Configuration, Evidence, NodeIdentity, NodeStatus, Role, Server
from raft_exporter.config.names import parse_gauge
from raft_exporter.config.programs import PROGRAMS
from raft_exporter.health.checks import needs
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.text import shown
from raft_exporter.sources.node_api.adapter import (
    NO_SETTING,
    Adapter,
    Condition,
    OptionalHint,
    address_of,
    configuration,
    decode,
    id_at,
    successful,
)
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.json_fields import Fields
from raft_exporter.sources.raft_stats import RaftAddress
from raft_exporter.sources.telemetry.prometheus_parser import CONTENT_TYPES, samples

_ANSWER: Final = "the answer"
_GAUGE_KEY: Final = "node.api.leader_gauge"
_MAX_VALUES: Final = 8
_JSON_TYPES: Final = ("application/json", "text/plain")
"""Go's net/http sends JSON as text/plain if the service does not set the content type."""
_ANY: Final[Decoder[object]] = Decoder()
_FIELD_FOR: Final = {
    needs.LOGS: "last_log_index",
    needs.COMMITS: "commit_index",
    needs.TERMS: "term",
    needs.SNAPSHOTS: "snapshot_index",
}
_CHECK_SOURCES: Final = "check that the API of each node answers, and that the sidecars reach each other"


class DescribedAdapter(Adapter):
    """The base class of :class:`GaugeAdapter` and :class:`JsonAdapter`."""

    @classmethod
    def headers(cls, token: Secret | None) -> dict[str, str]:
        """Return the header with the token."""
        return {} if token is None else {"Authorization": f"Bearer {token.reveal()}"}

    def advice(self) -> dict[str, str]:
        """Return how to get the data that health checks need, from this program's fields or telemetry."""
        program, fields = PROGRAMS.get(self._node.system or ""), self._node.api.fields
        telemetry = needs.ADD_TELEMETRY if program is None else program.telemetry
        advice = {
            needs.LEADER: _CHECK_SOURCES,
            needs.REQUESTS: _CHECK_SOURCES,
            needs.COMMIT_TIMES: telemetry or NO_SETTING,
            needs.MAIN_LOOPS: telemetry or needs.MAIN_LOOPS.without_api,
        }
        if self.kind == "json" and not (fields.role or fields.leader_id or fields.leader_address):
            advice[needs.LEADER] = "set node.api.fields.role or node.api.fields.leader_id"
        can_add = program is None and self.kind == "json"
        for need, name in _FIELD_FOR.items():
            missing = f"set node.api.fields.{name}, if the answer has it" if can_add else NO_SETTING
            advice[need] = _CHECK_SOURCES if getattr(fields, name) else missing
        return {need.name: text for need, text in advice.items()} | super().advice()


class GaugeAdapter(DescribedAdapter):
    """Reads from a Prometheus endpoint whether the node leads."""

    kind = "prometheus"
    delivers = Adapter.delivers | {needs.REQUESTS: Condition.NEVER}

    async def ask(self, api: Api) -> Sequence[Evidence]:
        """Request the role of the node. NodeError if the response lacks the gauge."""
        gauge = self._node.api.leader_gauge or ""
        name, label = parse_gauge(gauge)
        body = successful(_ANSWER, await api.get(""), CONTENT_TYPES).body
        lines = samples(body, re.compile(re.escape(name.encode())), Counter())
        series = [(labels, value) for each, labels, value in lines if each == name.encode()]
        if not series:
            raise NodeError("malformed", f"{_ANSWER}: expected the gauge {name}, found none")
        pair = label and (label[0].encode(), label[1].encode())
        matching = [value for labels, value in series if pair is None or pair in labels]
        role = Role.LEADER if 1 in matching else Role.FOLLOWER
        self.readings, self.hints = {"role": f"{gauge}: {role}"}, {}
        if label is not None and not matching:
            found = (value for labels, _ in series for key, value in labels if key == label[0].encode())
            self._check_label(*label, sorted({each.decode(errors="replace") for each in found}))
        return [NodeStatus(role=role, heartbeats=False)]

    def _check_label(self, name: str, wanted: str, values: Sequence[str]) -> None:
        """Check ``node.api.leader_gauge`` for a mistake, after no series had the label ``name="wanted"``.

        ``values`` are the values that the series do have for that label. A missing series can be normal: some
        programs export only their present state, so a follower has no series for "leader".

        Raise NodeError if the setting is certainly wrong, for example if no series has the label at all. Add
        a hint if it may be wrong, because a value is not the name of a Raft role.
        """
        listed = ", ".join(shown(each) for each in values[:_MAX_VALUES])
        text = f"no series has {name}={shown(wanted)}: " + (f"found {listed}" if values else "no such label")
        words = {each.lower() for each in values}
        if not values or words & {wanted.lower(), Role.LEADER}:
            raise NodeError("malformed", f"{_GAUGE_KEY}: {text}")
        if not words <= set(Role):
            self.readings = {}
            self.hints[_GAUGE_KEY] = OptionalHint(f"{text}. If this node is the leader, correct the value")


class JsonAdapter(DescribedAdapter):
    """Reads any JSON endpoint. ``node.api.fields`` configures the names of the fields."""

    kind = "json"

    @property
    def may_wait(self) -> bool:
        """Whether the API may wait for other members before it answers a poll.

        This is assumed for an endpoint that the user has described. The endpoints of the programs in
        ``config/programs.yml`` answer without waiting.
        """
        return self._node.system is None

    async def ask(self, api: Api) -> Sequence[Evidence]:
        """Request the state of the node. NodeError if the response has none of the fields."""
        self._changes.begin()
        answer = await api.get("")
        if answer.status == self._node.api.no_leader_status:
            self.readings = {"leader_id": f"status {answer.status}: no leader"}
            return [NodeStatus(role=Role.UNKNOWN, leader_id="", heartbeats=False)]
        fields = Fields(
            decode(_ANSWER, successful(_ANSWER, answer, _JSON_TYPES), _ANY), self._node.api.fields
        )
        self.hints = {}
        own_id, own_address = fields.get("id", RaftAddress) or None, fields.get("address", RaftAddress)
        leader_id, leader_address = fields.leader("leader_id"), fields.leader("leader_address")
        members = _members(fields.servers(), own_address, leader_id, leader_address)
        servers = self.situation.servers if members is None else members.servers
        if own_id is None and own_address:
            own_address = self._as_listed(own_address, servers, api.host)
        if own_id is not None or own_address:
            own_id = _member_id(own_id, own_address, servers)
        elif members is not None and (own := self._find_own(servers, self._node.id, api.host)):
            own_id = own.id
        leader_id, leader_address = _leader(leader_id, leader_address, servers)
        status = _status(fields, own_id or self.situation.own_id, leader_id, leader_address)
        if program := PROGRAMS.get(self._node.system or ""):
            status = replace(status, log_in_memory=program.discards_log)
        if not fields.readings:
            raise NodeError("malformed", f"{_ANSWER}: expected the fields of node.api.fields, found none")
        self.hints |= {f"node.api.fields.{name}": hint for name, hint in fields.missing.items()}
        self.readings = fields.readings
        return [*self._changes.news(self._identity(own_id, own_address, servers), members), status]

    def _as_listed(self, address: str, servers: Sequence[Server], api_host: str) -> str:
        """Return the node's address as the list of members has it, such as 127.0.0.1 for localhost."""
        if any(each.address == address for each in servers):
            return address
        possible = [each for each in servers if not differ(address, each.address)]
        own = self._find_own(possible, self._node.id, api_host)
        return address if own is None else own.address

    def _identity(
        self, own_id: str | None, address: str | None, servers: Sequence[Server]
    ) -> NodeIdentity | None:
        if own_id is None:
            return None
        timeout = self._node.heartbeat_timeout if self._node.system else None
        return NodeIdentity(own_id, address_of(own_id, servers) if address is None else address, timeout)


def _leader(leader_id: str | None, address: str | None, servers: Sequence[Server]) -> tuple[str | None, str]:
    """Return the id and the address of the leader. A missing one is looked up in ``servers``."""
    if leader_id != "" and (leader_id or address is not None):
        leader_id = _member_id(leader_id, address, servers)
    return leader_id, address_of(leader_id or "", servers) if address is None else address


def _members(
    listed: Sequence[Server] | None,
    own_address: str | None,
    leader_id: str | None,
    leader_address: str | None,
) -> Configuration | None:
    """Return the Raft configuration from the ``listed`` servers, completed with the leader and this node.

    Some APIs list only the followers, and others only this node's peers.
    """
    if listed is None:
        return None
    servers = list(listed)
    others = [Server(leader_id, leader_address)] if leader_id and leader_address else []
    if own_address and all(each.id == each.address for each in servers):
        others.append(Server(own_address, own_address))
    for other in others if servers else ():
        if all(other.id != each.id and other.address != each.address for each in servers):
            servers.append(other)
    return configuration("servers", servers)


def _member_id(reported: str | None, address: str | None, servers: Sequence[Server]) -> str:
    """Return the server id for a ``reported`` id and an address, either of which can be missing.

    A service can report a name that is not its server id, and its node would then look like a removed one. So
    if only the address matches a member, return that member's id.
    """
    if reported is None:
        return id_at(address or "", servers)
    if address and all(each.id != reported for each in servers):
        return next((each.id for each in servers if each.address == address), reported)
    return reported


def _status(fields: Fields, own_id: str | None, leader_id: str | None, leader_address: str) -> NodeStatus:
    role = fields.role()
    if role is Role.UNKNOWN and own_id and leader_id:
        role = Role.LEADER if leader_id == own_id else Role.FOLLOWER
    last_contact = fields.last_contact()
    return NodeStatus(
        role=role,
        term=fields.count("term"),
        last_log_index=fields.count("last_log_index"),
        commit_index=fields.count("commit_index"),
        applied_index=fields.count("applied_index"),
        snapshot_index=fields.count("snapshot_index"),
        fsm_pending=fields.count("fsm_pending"),
        leader_id=leader_id,
        leader_address=leader_address,
        last_contact=None if role is Role.LEADER else last_contact,
        heartbeats=False,
    )
