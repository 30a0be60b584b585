"""On which file system a data directory is, according to tables of mounts."""

import asyncio
import socket
from contextlib import ExitStack

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.volume import DataPlace, DataVolume, MissingVolume
from raft_exporter.config import NodeConfig
from raft_exporter.config.schema import StoreConfig
from raft_exporter.sources import volume as source
from raft_exporter.sources.volume import VolumeWatch, place_of
from tests.running_sidecar import config, running

DATA = "/srv/my vault/data"
ROOT = "1 0 8:1 / /"
VOLUME = r"2 1 8:16 / /srv/my\040vault/data"
ON_VOLUME, ON_ROOT = DataPlace(DATA, DATA, ("/",)), DataPlace(DATA, "/")


@pytest.fixture
def mount(tmp_path, monkeypatch):
    """Return a function that replaces the table of mounts, and returns its folder /proc."""
    (tmp_path / "self").mkdir()
    monkeypatch.setattr(source, "_PROC", tmp_path)

    def write(*rows):
        lines = (f"{row} ro,relatime master:1 - ext4 /dev/any rw\n" for row in rows)
        (tmp_path / "self/mountinfo").write_text("".join(lines))
        return tmp_path

    return write


TABLES = {
    "no volume": ([ROOT], ON_ROOT),
    "a volume": ([ROOT, VOLUME], ON_VOLUME),
    "a new device name": ([ROOT, VOLUME.replace("8:16", "259:3")], ON_VOLUME),
    "a bind mount of a volume": ([ROOT, "3 1 8:16 / /mnt", VOLUME.replace(" / ", " /vault ")], ON_VOLUME),
    "a bind mount of the root": ([ROOT, VOLUME.replace("8:16 / ", "8:1 /mnt/vault ")], ON_ROOT),
    "a bind mount within the volume": (
        [ROOT, "3 1 8:16 / /srv", VOLUME.replace("2 1", "2 3")],
        DataPlace(DATA, "/srv", ("/",)),
    ),
    "a volume below another": (
        [ROOT, "3 1 8:2 / /srv", VOLUME.replace("2 1", "2 3")],
        DataPlace(DATA, DATA, ("/", "/srv")),
    ),
    "a volume that a later mount hides": ([ROOT, VOLUME, "3 1 8:1 /other /srv"], ON_ROOT),
    "a mount over the volume": ([ROOT, r"3 2 8:1 /x /srv/my\040vault/data", VOLUME], ON_ROOT),
    "a volume for the folder raft": ([ROOT, f"{VOLUME}/raft"], DataPlace(DATA, f"{DATA}/raft", ("/",))),
    "a volume for something else": ([ROOT, f"{VOLUME}2", f"{VOLUME}/audit"], ON_ROOT),
    "a folder that systemd hides": ([ROOT, "3 1 0:25 /systemd/inaccessible/dir /srv"], None),
    "no table": ([], None),
}


@pytest.mark.parametrize(("rows", "place"), TABLES.values(), ids=TABLES)
def test_the_place_depends_only_on_the_file_systems(mount, rows, place):
    assert place_of(DATA, mount(*rows)) == place


def test_a_link_leads_to_its_target_even_if_that_is_missing(mount, tmp_path):
    (link := tmp_path / "link").symlink_to(DATA)
    assert place_of(str(link), mount(ROOT, VOLUME)).point == DATA


@pytest.mark.parametrize("directory", ["", "data"])
def test_a_directory_that_is_unknown_or_relative_has_no_place(mount, directory):
    assert place_of(directory, mount(ROOT)) is None


async def test_the_directory_of_a_server_that_is_down_comes_from_the_database(mount):
    volume, saves = DataVolume(), []
    volume.restore(ON_VOLUME)
    mount(ROOT)
    await VolumeWatch(volume, str, bool, lambda: saves.append(1)).measure()
    assert (volume.missing.expected, saves) == (ON_VOLUME, [])


async def test_a_new_volume_is_saved_at_once(mount):
    saves = []
    watch = VolumeWatch(DataVolume(), lambda: DATA, bool, lambda: saves.append(1))
    mount(ROOT, VOLUME)
    await watch.measure()
    await watch.measure()
    assert saves == [1]


@pytest.mark.parametrize("restarts", [False, True])
async def test_a_restart_between_two_measurements_shows_in_the_listening_socket(mount, tmp_path, restarts):
    (tmp_path / "net").symlink_to("/proc/self/net")
    volume = DataVolume()
    volume.restore(ON_VOLUME)
    with ExitStack() as stack:
        server = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        address = server.getsockname()
        watch = VolumeWatch(volume, str, lambda: address[1], bool)
        mount(ROOT)
        await watch.measure()
        await watch.measure()
        mount(ROOT, VOLUME)
        if restarts:
            server.close()
            stack.enter_context(socket.create_server(address))
        await watch.measure()
    assert volume.missing == (None if restarts else MissingVolume(ON_VOLUME, is_mounted_late=True))


async def test_a_sidecar_remembers_the_volume_and_its_acceptance_across_restarts(mount, tmp_path):
    settings = replace(config(NodeConfig(data_dir=DATA)), store=StoreConfig(path=str(tmp_path / "db")))

    async def misses_volume(*rows, accept=False):
        mount(*rows)
        async with running(settings) as (sidecar, _), asyncio.timeout(10):
            while sidecar.state.volume._present is None:
                await asyncio.sleep(0.01)
            if accept:
                sidecar.state.volume.accept()
            return sidecar.state.volume.missing is not None

    assert not await misses_volume(ROOT, VOLUME)
    assert await misses_volume(ROOT)
    assert await misses_volume(ROOT)
    assert not await misses_volume(ROOT, accept=True)
    assert not await misses_volume(ROOT)
