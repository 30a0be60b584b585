"""Checks that Prometheus scrapes exactly one sidecar for each member, all with the same cluster labels.

The rules group the sidecars by those labels, so a missing or foreign sidecar can hide real alerts.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from raft_exporter.cli.alert_path.server import written
from raft_exporter.views.api_types import ClusterView, MemberView


class Target(NamedTuple):
    """A sidecar as a target in Prometheus.

    ``cluster`` has its values for the labels by which the rules distinguish clusters. ``node`` is the id of
    its node, or empty. ``raised`` is whether it exports the test alert. Only the test alert identifies the
    tested sidecar for certain, because different clusters can use the same ids.
    """

    job: str
    instance: str
    cluster: dict[str, str]
    node: str
    raised: bool
    is_outside: bool
    """Whether the node reports that it is not in its Raft configuration.

    The alert rules ignore the sidecar of such a node when they count how many sidecars report a problem.
    """


class ScrapeFinding(NamedTuple):
    """A mistake in the scrape configuration (``is_mistake``), or else a warning that it may be wrong."""

    text: str
    is_mistake: bool = False
    can_end: bool = False
    """Whether the finding may disappear by itself, because a target may only await its next scrape."""


def own_clusters(view: ClusterView, targets: Sequence[Target]) -> list[dict[str, str]]:
    """Return the cluster labels of the tested sidecar.

    There are several sets of labels if Prometheus scrapes the sidecar as several targets with different
    labels.
    """
    own = (each.cluster for each in targets if each.raised and each.node == (view.node.id or ""))
    return list({written(each): each for each in own}.values())


def findings(view: ClusterView, targets: Sequence[Target]) -> list[ScrapeFinding]:
    """Return what is wrong with the targets of this cluster.

    The list is empty if the cluster's labels select one sidecar for each member, and no other sidecar.
    """
    members = {each.id: each for each in view.members if not each.removed}
    clusters = own_clusters(view, targets)
    if not clusters:
        return [ScrapeFinding("can't check the targets: Prometheus has no raft_node_info from this sidecar")]
    if view.node.removed or view.node.id not in members:
        return [
            ScrapeFinding("can't check the targets: this sidecar does not know the members. Run doctor there")
        ]
    found: list[ScrapeFinding] = []
    for cluster in clusters:
        found += _strangers(view, [each for each in targets if each.cluster == cluster])
        for member in members.values():
            found += _of_member(view, member, cluster, targets)
    return found


def _strangers(view: ClusterView, targets: Sequence[Target]) -> Iterator[ScrapeFinding]:
    """Yield findings for the targets that have this cluster's labels, but whose nodes are not members."""
    targets = [each for each in targets if not each.is_outside]
    if nameless := [each for each in targets if not each.node]:
        yield ScrapeFinding(
            f"can't tell the cluster of {_listed(nameless)}: the node has no id. Run doctor there"
        )
    member_ids = {id_ for each in view.members for id_ in (each.id, each.address, each.raft_id)}
    if others := [each for each in targets if each.node and each.node not in member_ids]:
        yield ScrapeFinding(
            f"the labels {written(targets[0].cluster)} are also on sidecars of nodes that are not members: "
            f"{_listed(others)}. Give each cluster its own label, or remove the targets of former members",
            is_mistake=True,
        )


def _of_member(
    view: ClusterView, member: MemberView, cluster: dict[str, str], targets: Sequence[Target]
) -> Iterator[ScrapeFinding]:
    """Yield a finding unless exactly one target with the labels ``cluster`` is the sidecar of ``member``."""
    ids = {member.id, member.address, member.raft_id} - {""}
    found = [each for each in targets if each.node in ids]
    here = [each for each in found if each.cluster == cluster]
    # Another cluster can use the same node ids, such as n1 to n3. Its targets must not be mistaken for
    # mislabelled sidecars of this cluster. So ignore each set of cluster labels that has a target with the
    # tested node's id.
    twins = [each.cluster for each in targets if each.node == view.node.id]
    elsewhere = [each for each in found if each.cluster not in twins]
    # Targets with the same instance and different jobs are taken to be one sidecar that is scraped several
    # times. For the tested sidecar there is a further check: each of its targets must show the test alert.
    is_one = len({each.instance for each in here}) == 1 and len({each.job for each in here}) == len(here)
    is_late = member.id == view.node.id and not all(each.raised for each in here)
    if len(here) > 1 and (not is_one or is_late):
        yield ScrapeFinding(
            f"{len(here)} sidecars with the labels {written(cluster)} have the node {member.name}: "
            f"{_listed(here)}. Give each cluster its own label, and scrape each sidecar once",
            is_mistake=True,
            can_end=is_one,
        )
    elif len(here) > 1:
        jobs = ", ".join(sorted(each.job for each in here))
        yield ScrapeFinding(
            f"the sidecar of {member.name} has a vote for each of the jobs {jobs}. Scrape it once"
        )
    elif here:
        return
    elif elsewhere:
        yield ScrapeFinding(
            f"the sidecar of {member.name} has the labels {written(elsewhere[0].cluster)}, and this one has "
            f"{written(cluster)}. Give all sidecars of a cluster the same labels",
            is_mistake=True,
        )
    elif any(each.id == member.id and each.credible for each in view.reporters):
        yield ScrapeFinding(
            f"the sidecar of {member.name} runs, but Prometheus does not scrape it with the labels "
            f"{written(cluster)}. Check its target, and the firewall or network policy",
            is_mistake=True,
            can_end=True,
        )
    else:
        yield ScrapeFinding(
            f"Prometheus scrapes no sidecar for {member.name}. Check that it runs, and is a target"
        )


def _listed(targets: Sequence[Target]) -> str:
    """Return the addresses of the first few targets."""
    addresses = sorted({each.instance for each in targets})
    more = f" and {len(addresses) - 5} more" if len(addresses) > 5 else ""
    return ", ".join(addresses[:5]) + more
