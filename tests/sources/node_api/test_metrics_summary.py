"""The requests in the servers' in-memory metrics. The names are those of real servers."""

from types import SimpleNamespace

from raft_exporter.sources.node_api.metrics_summary import MetricsSummary, Requests
from tests.cluster.story import examples


def sample(name, count, **labels):
    return SimpleNamespace(name=name, count=count, labels=labels or None)


@examples(
    "samples, kind",
    {
        "Vault": (
            [sample("vault.route.update.auth-token-", 50), sample("vault.route.rollback.sys-", 90)],
            "update on auth-token",
        ),
        "Vault, with fewer requests than measurements of its state machine": (
            [
                sample("vault.route.update.kv-", 50),
                sample("vault.raft.thread.fsm.saturation", 90),
                sample("vault.raft_storage.fsm.get", 90),
                sample("vault.raft_storage.bolt.write.time.fsm.vault", 90),
            ],
            "update on kv",
        ),
        "Consul, directly": (
            [
                sample("consul.api.http", 50, method="GET", path="v1_kv_"),
                sample("consul.fsm.kvs", 9, op="set"),
            ],
            "GET v1_kv_",
        ),
        "Consul, through other agents": (
            [sample("consul.fsm.register", 50), sample("consul.raft.fsm.apply", 90)],
            "a write of the type register",
        ),
        "Nomad, with two tokens": (
            [
                *(sample("nomad.nomad.rpc.job.write", 25, identity=each) for each in "ab"),
                sample("nomad.nomad.fsm.update_eval", 90),
                sample("nomad.nomad.rpc.eval.write", 98),
            ],
            "write on job",
        ),
        "a name that is no plain text": (
            [sample("vault.route.read.kv-", 50), sample("vault.route.read.\x1b[2J-", 90)],
            "read on kv",
        ),
    },
)
def test_the_most_frequent_request_is_named_for_a_while(samples, kind):
    summary = MetricsSummary()
    summary.add([sample("vault.barrier.get", 900), *samples], 10.0, 100.0)
    assert (summary.busiest(110.0), summary.busiest(200.0)) == (Requests(kind, 5.0), Requests())


def test_raft_metrics_are_missing_only_if_two_intervals_lack_them_and_none_had_them():
    summary, of_store = MetricsSummary(), [sample("consul.raft.boltdb.storeLogs", 3)]
    found = []
    for samples in (of_store, of_store, [sample("consul.raft.rpc.appendEntries", 1)], of_store, of_store):
        summary.add(samples, 10.0, 0.0)
        found.append(summary.lacks_raft)
    assert found == [False, True, False, False, False]
