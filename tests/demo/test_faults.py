"""The commands that the user of the demo types."""

import os

import pytest

from raft_exporter.demo.cluster import RaftCluster
from raft_exporter.demo.faults import NodeFaults, Typed
from raft_exporter.demo.openbao import OpenBaoNode
from raft_exporter.runtime.errors import DemoError


def test_only_complete_lines_are_commands():
    reading, writing = os.pipe()
    with os.fdopen(reading) as file:
        typed = Typed(file)
        assert list(typed.lines()) == []
        os.write(writing, b"kill n1\n\nheal")
        assert list(typed.lines()) == ["kill n1"]
        os.write(writing, b" n1\n")
        os.close(writing)
        assert list(typed.lines()) == ["heal n1"]
        assert list(typed.lines()) == []


def test_without_a_standard_input_there_are_no_commands():
    assert list(Typed(None).lines()) == []


@pytest.mark.parametrize("command", ["", "kill", "kill n9", "burn n1", "n1 kill"])
def test_a_wrong_command_is_an_error(tmp_path, command):
    with pytest.raises(DemoError, match="expected an action"):
        NodeFaults(RaftCluster(tmp_path)).apply(command)


@pytest.mark.parametrize("action", ["stall", "cut"])
def test_some_faults_are_not_possible_with_openbao(action, tmp_path):
    cluster = RaftCluster(tmp_path)
    cluster.nodes["n1"] = Sleeper("n1", tmp_path)
    with pytest.raises(DemoError, match="not supported with OpenBao"):
        NodeFaults(cluster).apply(f"{action} n1")


def test_a_node_that_does_not_answer_must_be_healed_first(tmp_path):
    cluster = RaftCluster(tmp_path)
    for each in ("n1", "n2"):
        cluster.nodes[each] = Sleeper(each, tmp_path)
    faults = NodeFaults(cluster)
    with cluster:
        assert faults.offered(cluster.nodes["n1"]) == ("kill", "freeze")
        assert faults.apply("kill n1") == "n1 is killed"
        assert faults.apply("freeze n2") == "n2 is frozen"
        assert [faults.offered(node) for node in cluster.nodes.values()] == [("heal",), ("kill", "heal")]
        for action in ("kill", "freeze", "stall", "cut"):
            with pytest.raises(DemoError, match=r"^n1 is not running: heal it first$"):
                faults.apply(f"{action} n1")
        with pytest.raises(DemoError, match=r"^n2 is frozen: heal it first$"):
            faults.apply("stall n2")
        assert faults.apply("heal all") == "n1 is started again, n2 is healed"
        assert faults.apply("heal all") == "no node has a fault"


class Sleeper(OpenBaoNode):
    """A process that does nothing."""

    def __init__(self, node_id, home):
        super().__init__(node_id, "", "", home)

    def command(self):
        return ["sleep", "60"]

    def unseal(self):
        pass


def test_a_drill_hides_its_fault_until_the_answer(tmp_path):
    cluster = RaftCluster(tmp_path)
    cluster.nodes["n1"] = Sleeper("n1", tmp_path)
    faults = NodeFaults(cluster)
    with cluster:
        assert "n1" not in faults.apply("drill")
        assert not faults.faulty
        assert faults.offered(cluster.nodes["n1"]) == ()
        with pytest.raises(DemoError, match="heal all nodes first"):
            faults.apply("drill")
        assert faults.apply("answer") in {"the hidden fault: n1 is killed", "the hidden fault: n1 is frozen"}
        assert [node.id for node in faults.faulty] == ["n1"]
        with pytest.raises(DemoError, match="no drill has begun"):
            faults.apply("answer")
