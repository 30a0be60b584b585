"""What the sidecar remembers about the volume of the data directory."""

import pytest

from raft_exporter.cluster.volume import DataPlace, DataVolume, MissingVolume

DATA = "/var/lib/consul"
OWN, VAR, ROOT = DataPlace(DATA, DATA, ("/", "/var")), DataPlace(DATA, "/var", ("/",)), DataPlace(DATA, "/")


def after(*places, process="", volume=None):
    volume = volume or DataVolume()
    for place in places:
        volume.take(place, frozenset(process))
    return volume


def test_a_directory_that_never_had_a_volume_misses_none():
    assert after(ROOT, ROOT).missing is None


def test_the_volume_is_missing_on_each_file_system_beneath_it():
    assert after(OWN, VAR).missing == after(OWN, VAR, ROOT).missing == MissingVolume(OWN)


def test_a_move_to_another_volume_is_remembered_and_no_loss():
    other = DataPlace("/data/consul", "/data", ("/",))
    volume = after(OWN, other, process="a")
    assert (volume.missing, volume.known) == (None, other)


def test_a_sidecar_that_starts_before_the_mount_forgets_nothing():
    volume = DataVolume()
    volume.restore(OWN)
    assert volume.missing is None
    assert after(VAR, volume=volume).known == OWN
    assert after(OWN, process="a", volume=volume).missing is None


def test_a_database_that_opens_late_still_counts():
    volume = after(VAR)
    volume.restore(OWN)
    assert volume.missing == MissingVolume(OWN)


@pytest.mark.parametrize(("sockets", "is_late"), [("ab", True), ("abc", True), ("", False), ("cd", False)])
def test_a_mount_under_the_running_server_counts_only_for_its_next_process(sockets, is_late):
    volume = after(OWN, process=sockets, volume=after(OWN, VAR, OWN, process="ab"))
    assert volume.missing == (MissingVolume(OWN, is_mounted_late=True) if is_late else None)


def test_the_latest_process_without_the_volume_counts():
    volume = after(VAR, OWN, process="b", volume=after(OWN, VAR, process="a"))
    assert volume.missing == MissingVolume(OWN, is_mounted_late=True)


def test_an_acceptance_covers_only_the_present_place():
    volume = after(OWN, VAR, process="a")
    volume.accept()
    assert after(VAR, volume=volume).missing is None
    assert after(ROOT, volume=volume).missing == MissingVolume(VAR)
