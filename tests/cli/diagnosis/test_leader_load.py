"""The line of ``doctor`` about the load, from the sidecars' checkups."""

from types import SimpleNamespace

from raft_exporter.cli.diagnosis.leader_load import leader_load
from raft_exporter.runtime.errors import ClientError
from raft_exporter.sources.node_api.metrics_summary import Requests
from raft_exporter.views.api_responses import Checkup, WriteLoad
from raft_exporter.views.write_load import write_load
from tests.cluster.story import examples
from tests.health.sidecars import ProbingSidecars, Sidecars

RATES = "Raft adds 310 entries a second, usually 1.2."
REQUEST = "The leader's most frequent request is write on job, 300 a second."
OF_LEADER = WriteLoad(310.0, 1.24, "write on job", 300.0)


def no_answer():
    raise ClientError("no answer")


@examples(
    "node, own, checkup, line",
    {
        "writes are quick": ("n2", None, no_answer, ""),
        "on the leader": ("n1", OF_LEADER, no_answer, f"{RATES} {REQUEST}"),
        "beside a new sidecar": (
            "n2",
            WriteLoad(5.0),
            lambda: Checkup((), load=OF_LEADER),
            f"{RATES} {REQUEST}",
        ),
        "the leader's sidecar is older": ("n2", WriteLoad(310.0, 1.24), lambda: Checkup(()), RATES),
        "it does not answer": ("n2", WriteLoad(0.0), no_answer, "Raft adds 0 entries a second."),
    },
)
def test_any_host_shows_the_leaders_load(node, own, checkup, line):
    client = SimpleNamespace(sidecars=lambda: {"n1": SimpleNamespace(checkup=checkup)})
    assert leader_load(client, Sidecars().view(node), own) == line


def test_a_sidecar_reports_the_load_only_while_writes_are_slow_and_the_requests_only_as_leader():
    sidecars = ProbingSidecars().run(10)

    def load(node):
        return write_load(
            sidecars[node].table, sidecars[node].health, Requests("read on kv", 9.0), sidecars.now
        )

    assert load("n1") is None
    sidecars.write_takes = 1.5
    sidecars.run(10)
    assert (load("n1"), load("n2")) == (WriteLoad(2.0, None, "read on kv", 9.0), WriteLoad(2.0))
