"""What the sidecar remembers about the volume of the data directory."""

from raft_exporter.cluster.evidence import NodeIdentity, StatusLost
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.cluster.volume import DataPlace, DataVolume, MissingVolume
from tests.cluster.story import N1, N2, refused

DATA = "/var/lib/consul"
OWN, VAR, ROOT = DataPlace(DATA, DATA, ("/", "/var")), DataPlace(DATA, "/var", ("/",)), DataPlace(DATA, "/")


def after(*places, server_ran=False, volume=None):
    volume = volume or DataVolume()
    for place in places:
        volume.take(place, server_ran=server_ran)
    return volume


def test_a_directory_that_never_had_a_volume_misses_none():
    assert after(ROOT, ROOT).missing is None


def test_the_volume_is_missing_on_each_file_system_beneath_it():
    assert after(OWN, VAR).missing == after(OWN, VAR, ROOT).missing == MissingVolume(OWN)


def test_a_move_to_another_volume_is_remembered_and_no_loss():
    other = DataPlace("/data/consul", "/data", ("/",))
    volume = after(OWN, other, server_ran=True)
    assert (volume.missing, volume.known) == (None, other)


def test_a_sidecar_that_starts_before_the_mount_forgets_nothing():
    volume = DataVolume()
    volume.restore(OWN)
    assert volume.missing is None
    assert after(VAR, volume=volume).known == OWN
    assert after(OWN, server_ran=True, volume=volume).missing is None


def test_a_database_that_opens_late_still_counts():
    volume = after(VAR)
    volume.restore(OWN)
    assert volume.missing == MissingVolume(OWN)


def test_a_mount_under_the_running_server_counts_only_after_its_stop():
    state = ClusterState(Thresholds.of(1.0), (), 0.0)
    after(OWN, VAR, OWN, server_ran=True, volume=state.volume)
    state.take(StatusLost(), 1.0)  # a request that fails proves no stop
    state.detect(1.0)
    assert state.volume.missing == MissingVolume(OWN, is_mounted_late=True)
    state.take(StatusLost(refused=True), 2.0)
    state.detect(2.0)
    assert state.volume.missing is None


def test_a_restart_between_two_polls_of_the_api_counts_as_a_stop():
    state = ClusterState(Thresholds.of(1.0), (N1, N2), 0.0)
    state.take(NodeIdentity("n1", N1.address), 0.0)
    after(OWN, VAR, OWN, server_ran=True, volume=state.volume)
    for at, peer, is_missing in ((1.0, "n2", True), (2.0, "n1", False)):
        state.take(refused(peer), at)
        state.detect(at + 0.2)
        assert (state.volume.missing is not None) is is_missing
    after(VAR, OWN, server_ran=True, volume=state.volume)
    state.detect(4.0)
    assert state.volume.missing == MissingVolume(OWN, is_mounted_late=True)


def test_an_acceptance_covers_only_the_present_place():
    volume = after(OWN, VAR, server_ran=True)
    volume.accept()
    assert after(VAR, volume=volume).missing is None
    assert after(ROOT, volume=volume).missing == MissingVolume(VAR)
