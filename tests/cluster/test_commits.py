"""What shows that entries are committed."""

from raft_exporter.cluster.states import NEVER
from tests.cluster.story import N1, N2, N3, Story, leading


def test_without_a_commit_index_only_applied_entries_count_and_not_those_that_a_cut_off_leader_stores():
    state = Story(N1, N2, N3).table
    for now, stored in enumerate((61, 90, 114)):
        state.take(leading(commit_index=None, last_log_index=stored, applied_index=61), now)
    assert state.node.committed_at == NEVER
    state.take(leading(commit_index=None, last_log_index=114, applied_index=114), 3)
    assert state.node.committed_at == 3
