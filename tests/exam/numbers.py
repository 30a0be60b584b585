"""The seventh rule: a number is true, or NaN. Each comparison is a pure function of one :class:`Look`."""

from dataclasses import dataclass, field
from math import inf, isnan

from tests.exam.answers import Answer

_SMALL_FILES = 2**20
_DISK_NOISE = 2**27
"""Bytes by which a data directory can differ from its Raft data, and free space can change unseen."""
_FRESH = 25.0
"""Seconds: the longest gap of any source, two intervals of the metrics of a server."""
_EARLY = 5.0
"""Seconds by which a change can seem to precede its cause: the contact before it, and the scrape."""

NOT_COMPARED = {
    "It describes the sidecar, so no server knows it.": (
        "raft_exporter_",
        "raft_peer_probe",
        "raft_peer_override",
        "raft_write_probe",
    ),
    "It is a verdict, which the other rules judge.": (
        "raft_cluster_alert",
        "raft_cluster_alone",
        "raft_cluster_acceptance",
        "raft_cluster_empty",
        "raft_cluster_identity",
        "raft_cluster_effect",
        "raft_cluster_repair",
        "raft_cluster_failure_tolerance",
        "raft_cluster_wait_seconds",
        "raft_cluster_witness",
        "raft_health_check",
        "raft_node_cluster_info",
        "raft_node_isolated",
        "raft_peer_abandoned",
        "raft_peer_flapping",
        "raft_peer_link_state",
        "raft_peer_not_counted",
        "raft_peer_transitions_total",
    ),
    "The steps that measure an outage compare it with the writer.": ("raft_cluster_writes_blocked",),
    "It repeats a compared metric for the rules.": (
        "raft_cluster_away",
        "raft_cluster_peer",
        "raft_cluster_share",
        "raft_peer_name",
        "raft_peer_state",
    ),
    "No server has a second measurement of this time.": (
        "raft_node_operation_seconds_total",
        "raft_peer_heartbeat_duration_seconds",
    ),
}
"""The beginnings of the names of the other metrics, by reason."""


@dataclass
class Scrape:
    """The samples of a sidecar at the time ``at``: the labels and the value, by name."""

    at: float
    samples: dict[str, list[tuple[dict[str, str], float]]]

    def of(self, name, **labels):
        """Return the samples with these labels that are not NaN."""
        found = self.samples.get(name, ())
        return [each for each in found if labels.items() <= each[0].items() and not isnan(each[1])]

    def total(self, name, **labels):
        """Return the sum of these samples, or None without one."""
        found = self.of(name, **labels)
        return sum(value for _, value in found) if found else None


@dataclass
class Moment:
    """The answers of the servers and the scrapes of their sidecars, by host."""

    answers: dict[str, Answer]
    scrapes: dict[str, Scrape]
    earlier: dict[str, Answer] = field(default_factory=dict)
    """The answers some seconds before, which each sidecar must know by now."""


@dataclass
class Look:
    """One sidecar between two answers of each server."""

    host: str
    before: Moment
    now: Moment
    """Its scrapes precede its answers."""
    calm: Moment
    """The end of the previous step."""
    impaired: dict[str, float] = field(default_factory=dict)
    """Since when the examination stops or impairs each host."""
    is_calm: bool = True
    """No fault lasts."""
    has_observer: bool = False

    @property
    def scrape(self):
        return self.now.scrapes[self.host]

    def steady(self, name, host=None):
        """Return a value of a server if both answers agree on it, else None."""
        first, last = self._both(name, host)
        return last if first == last else None

    def between(self, name, host=None):
        """Return the lowest and the highest value of a server in both answers."""
        values = self._both(name, host)
        return (0, inf) if None in values else (min(values), max(values))

    def works(self, host):
        """Return whether a server has a leader, and the examination leaves it alone."""
        return host not in self.impaired and bool(self.steady("leader", host))

    def is_dead(self, host):
        return self.steady("runs", host) is False

    def host_of(self, peer):
        """Return the host of a member that the sidecar names, or None if another server has replaced it."""
        found = self.scrape.of("raft_peer_info", peer=peer)
        is_member = found and found[0][0]["suffrage"] != "removed"
        host = found and found[0][0]["address"].rpartition(":")[0]
        return host if is_member or (found and self.is_dead(host)) else None

    def grown(self, name, since, **labels):
        """Return the increase of a counter since a moment, or None if the sidecar has restarted."""
        earlier, start = since.scrapes.get(self.host), "process_start_time_seconds"
        if earlier is None or earlier.total(start) != self.scrape.total(start):
            return None
        return (self.scrape.total(name, **labels) or 0) - (earlier.total(name, **labels) or 0)

    def logged(self, name, host):
        """Return how often a server has logged something since the previous step."""
        return getattr(self.now.answers[host], name) - getattr(self.calm.answers.get(host), name, 0)

    def _both(self, name, host):
        return [getattr(each.answers.get(host or self.host), name, None) for each in (self.before, self.now)]


COMPARISONS = {}
"""For each metric, a function of the look, and of the labels and the value of a sample.

It returns the lowest and the highest true value, one true value, or None if it can't tell.
"""
_NAN = (inf, -inf)


def _compares(*names):
    def register(function):
        COMPARISONS.update(dict.fromkeys(names, function))
        return function

    return register


def _while_it_runs(function):
    return lambda look, labels, value: _NAN if look.is_dead(look.host) else function(look, labels, value)


def _of_server(name):
    return _while_it_runs(lambda look, *_: look.between(name))


COMPARISONS |= {
    "raft_node_term": _of_server("term"),
    "raft_node_last_log_index": _of_server("last_log_index"),
    "raft_node_commit_index": _of_server("commit_index"),
    "raft_node_applied_index": _of_server("applied_index"),
    "raft_node_snapshot_index": _of_server("last_snapshot_index"),
    "raft_node_sealed": _of_server("sealed"),
    "raft_node_certificate_expiry_timestamp_seconds": _of_server("certificate_end"),
    "raft_node_fsm_pending": _while_it_runs(lambda look, *_: (0, look.between("commit_index")[1])),
    "raft_node_operation_p99_seconds": _while_it_runs(lambda *_: (0, inf)),
    "raft_node_thread_saturation": _while_it_runs(lambda *_: (0, 1)),
    "raft_configuration_index": lambda look, *_: (1, look.between("last_log_index")[1]),
    # Only the observer counts them, and no server has a second count.
    "raft_peer_heartbeat_failures_total": lambda look, *_: None if look.has_observer else 0,
}


@_compares("raft_up")
def _up(look, *_):
    if look.is_dead(look.host) or look.steady("sealed"):
        return 0
    return 1 if look.works(look.host) else None


@_compares("raft_node_info")
def _address(look, labels, _):
    is_other = labels["address"].rpartition(":")[0] not in {"", look.host}
    return _NAN if is_other and look.is_calm else None


@_compares("raft_node_version_info")
@_while_it_runs
def _version(look, labels, _):
    return 1 if labels["version"].startswith(look.steady("version") or "") else _NAN


@_compares("raft_node_role")
def _role(look, labels, _):
    role = "unknown" if look.is_dead(look.host) or look.steady("sealed") else look.steady("role")
    return None if role is None or labels["role"] in {role, "unknown"} else 0


@_compares("raft_node_has_leader")
@_while_it_runs
def _has_leader(look, *_):
    return None if look.steady("leader") is None else bool(look.steady("leader"))


@_compares("raft_node_leader_info")
def _leader(look, labels, _):
    leader = look.steady("leader")
    return _NAN if leader is not None and labels["address"].rpartition(":")[0] not in {"", leader} else None


@_compares("raft_cluster_leader_term")
def _term_as_leader(look, _, value):
    if value and (look.is_dead(look.host) or look.steady("role") == "follower"):
        return 0
    return look.between("term") if value else None


@_compares("raft_node_voter", "raft_node_in_configuration")
def _is_member(look, *_):
    return 1 if (look.steady("members") or {}).get(look.host) else None


@_compares("raft_cluster_members")
def _members(look, labels, _):
    votes = {"voter": True, "nonvoter": False}.get(labels["suffrage"])
    return list(members.values()).count(votes) if (members := look.steady("members")) else None


@_compares("raft_cluster_quorum")
def _quorum(look, *_):
    return sum(members.values()) // 2 + 1 if (members := look.steady("members")) else None


@_compares("raft_cluster_voters_online")
def _voters_online(look, *_):
    voters = [host for host, votes in (look.steady("members") or {}).items() if votes]
    if not voters or not look.works(look.host):
        return None
    return sum(map(look.works, voters)) if look.is_calm else 0, sum(not look.is_dead(each) for each in voters)


@_compares("raft_cluster_writes_possible")
def _writes(look, *_):
    runs = [not look.is_dead(each) for each in look.steady("members") or ()]
    return 1 if look.is_calm else 0 if sum(runs) < len(runs) / 2 else None


@_compares("raft_peer_info")
def _suffrage(look, labels, _):
    if not (members := look.steady("members")):
        return None
    suffrage = {True: "voter", False: "nonvoter"}.get(members.get(labels["address"].rpartition(":")[0]))
    return 1 if labels["suffrage"] in {suffrage, "removed"} else _NAN


@_compares("raft_peer_judged_state")
def _state(look, labels, _):
    host = look.host_of(labels["peer"])
    if labels["state"] == "online" and host and look.is_dead(host):
        return 0
    return 0 if labels["state"] == "offline" and look.is_calm and host and look.works(host) else None


def _last_known(name):
    """Of a member without contact, the sidecar has a value from the time since the previous step."""

    def compare(look, labels, _):
        host = look.host_of(labels["peer"])
        if host is None or (look.works(host) and look.works(look.host)):
            return host and look.between(name, host)
        highest = max(getattr(each, name) or 0 for each in look.now.answers.values())
        earlier = getattr(look.calm.earlier.get(host), name, None) or 0
        return (earlier if earlier <= highest else 0, inf) if look.is_dead(host) else None

    return compare


COMPARISONS |= {
    "raft_peer_term": _last_known("term"),
    "raft_peer_last_log_index": _last_known("last_log_index"),
}


@_compares("raft_peer_autopilot_healthy")
@_while_it_runs
def _autopilot(look, labels, _):
    if look.steady("role") == "follower":
        return _NAN
    return (look.steady("autopilot") or {}).get(look.host_of(labels["peer"]))


@_compares("raft_node_disk_free_bytes")
def _free(look, *_):
    lowest, highest = look.between("free_bytes")
    return lowest - _DISK_NOISE, highest + _DISK_NOISE


@_compares("raft_node_data_bytes")
def _data(look, _, value):
    """The parts together are the data directory."""
    others = look.scrape.total("raft_node_data_bytes") - value
    lowest, highest = look.between("data_bytes")
    return lowest - others - _SMALL_FILES, highest - others + _SMALL_FILES


@_compares("raft_node_leader_changes_total")
def _leader_changes(look, _, value):
    """A sidecar can miss a leader that leads only for a moment, but never invents one."""
    victories = sum(look.logged("victories", host) for host in look.now.answers)
    earlier = getattr(look.calm.answers.get(look.host), "leader", None)
    has_changed = bool(earlier) and look.steady("leader") not in {None, earlier}
    return _counted(look, "raft_node_leader_changes_total", value, has_changed, victories)


@_compares("raft_node_elections_total")
def _elections(look, _, value):
    earlier = getattr(look.calm.answers.get(look.host), "role", None)
    has_won = (earlier, look.steady("role")) == ("follower", "leader")
    return _counted(look, "raft_node_elections_total", value, has_won, look.logged("candidacies", look.host))


def _counted(look, name, value, least, most):
    if not look.is_calm:
        return None
    grown = look.grown(name, look.calm)
    return (0, most) if grown is None else (value - grown + least, value - grown + most)


def _only_as_leader(name):
    def compare(look, labels, value):
        is_idle = look.is_calm and look.steady("role") == "follower" and "store_logs" not in labels.values()
        grown = look.grown(name, look.before, **labels)
        return value - grown if is_idle and grown is not None else None

    return compare


COMPARISONS |= {
    name: _only_as_leader(name) for name in ("raft_peer_heartbeats_total", "raft_node_operations_total")
}


def _age(look, *hosts):
    """Return the limits of the time since the last contact between some servers."""
    if look.is_calm and all(map(look.works, hosts)):
        return 0, _FRESH
    began = min((each.at for each in look.calm.answers.values()), default=-inf)
    dead = [look.before.answers[each].at for each in hosts[-1:] if look.is_dead(each)]
    return (look.scrape.at - dead[0] - _EARLY if dead else 0), look.scrape.at - began + _FRESH


@_compares("raft_node_leader_silence_seconds", "raft_node_main_loop_silence_seconds")
def _node_silence(look, *_):
    leader = look.steady("leader")
    return (0, _FRESH) if leader and look.works(leader) and look.works(look.host) else _age(look, look.host)


@_compares("raft_peer_silence_seconds")
def _silence(look, labels, _):
    host = look.host_of(labels["peer"])
    if host is None or (labels["source"] == "sidecar" and not look.is_calm):
        return None
    youngest, oldest = _age(look, look.host, host)
    # A follower's sidecar has no contact with another follower that has TLS and no sidecar.
    is_unseen = look.scrape.total("raft_peer_judged_state", peer=labels["peer"], state="unknown")
    return youngest, inf if is_unseen and labels["source"] == "any" else oldest


@_compares("raft_peer_last_contact_timestamp_seconds")
def _last_contact(look, labels, value):
    if not value or (host := look.host_of(labels["peer"])) is None:
        return None
    youngest, oldest = _age(look, look.host, host)
    return look.scrape.at - oldest, look.scrape.at - youngest + _EARLY


@_compares("raft_peer_judged_state_age_seconds")
def _state_age(look, labels, _):
    host = look.host_of(labels["peer"])
    is_new = host in look.impaired and look.is_dead(host)
    return (0, look.scrape.at - look.impaired[host] + _EARLY) if is_new else None


def untrue(look):
    """Return a sentence for each sample that contradicts the servers, by its name and labels."""
    found = {}
    for name, compare in COMPARISONS.items():
        for labels, value in look.scrape.of(name):
            truth = compare(look, labels, value)
            lowest, highest = truth if isinstance(truth, tuple) else (truth, truth)
            if truth is not None and not lowest <= value <= highest:
                named = ", ".join(f"{key}={text}" for key, text in labels.items() if key != "raft_url")
                series = f"{name}{{{named}}}" if named else name
                found[series] = f"{series} is {value:.12g}, expected {_in_words(lowest, highest)}"
    return found


def _in_words(lowest, highest):
    if lowest > highest:
        return "no value"
    return f"{lowest:.12g}" if lowest == highest else f"{lowest:.12g} to {highest:.12g}"
