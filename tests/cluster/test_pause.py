"""Pauses of the sidecar itself."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from raft_exporter.cluster.evidence import SidecarPaused
from raft_exporter.cluster.states import Reason, State
from raft_exporter.runtime.observed_clock import ObservedClock
from tests.cluster.story import N1, N2, N3, N4, Story
from tests.cluster.world import PEERS, Scene, scenes

SILENCE = {Reason.SILENT_FOR_ALL, Reason.PROCESS_SILENT, Reason.HEARD_BY_OTHERS}
WELL = Scene(4)


class Sidecar(Story):
    """A story with an observed clock. ``real`` is the monotonic time."""

    def __init__(self):
        super().__init__(N1, N2, N3, N4)
        self.real = 1000.0
        self.clock = ObservedClock(self.real, 1.0)

    def play(self, scene):
        """Run a scene. Return the members that were offline at any time."""
        offline = set()
        for _ in range(scene.halves):
            self.take(*scene.evidence())
            for _ in range(5):
                self.freeze(0.1)
                offline |= self.those(State.OFFLINE)
        return offline

    def freeze(self, seconds):
        """Advance the real clock, and detect once, as a sidecar does."""
        self.real += seconds
        paused = [SidecarPaused()] if self.clock.was_paused(self.real) else []
        self.detect(*paused, at=self.clock.tick(self.real))

    def those(self, state):
        return {peer for peer in self.table.members if self.state(peer) is state}


@pytest.mark.slow
@settings(max_examples=60)
@given(st.lists(scenes(), max_size=4), st.floats(0.2, 1e6))
def test_a_pause_makes_no_online_member_offline_or_asymmetric(history, pause):
    """A port that was closed before can still make a member offline."""
    sidecar = Sidecar()
    for scene in history:
        sidecar.play(scene)
    online = sidecar.those(State.ONLINE)
    sidecar.freeze(pause)
    for peer in online:
        detected = sidecar.detected(peer)
        assert detected.state in {State.ONLINE, State.SUSPECT, State.UNKNOWN, State.STALLED} or (
            detected.reason not in SILENCE
        )


@pytest.mark.slow
@settings(max_examples=60)
@given(
    st.lists(scenes(["answers"]), min_size=1, max_size=3),
    st.lists(st.floats(0.2, 1e6), min_size=1, max_size=5),
)
def test_a_member_that_answers_around_each_pause_is_never_offline(history, pauses):
    sidecar = Sidecar()
    for scene in history:
        assert not sidecar.play(scene)
        for pause in pauses:
            sidecar.freeze(pause)
            assert not sidecar.play(WELL)
            assert sidecar.those(State.ONLINE) >= set(PEERS)


@pytest.mark.parametrize("pause", [2.0, 60.0, 86400.0])
def test_a_pause_counts_as_one_h_at_most(pause):
    sidecar = Sidecar()
    sidecar.play(WELL)
    sidecar.freeze(pause)
    assert sidecar.those(State.ONLINE) >= set(PEERS)
    sidecar.freeze(pause)
    assert sidecar.those(State.ONLINE) == set(), "two H without contact in total"
    assert sidecar.those(State.OFFLINE) == set()
