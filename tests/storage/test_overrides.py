"""Setting, merging and expiring overrides, and the events about that."""

from unittest.mock import patch

import msgspec
import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Server
from raft_exporter.cluster.override import Override
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.sidecars.others import OtherSidecars
from raft_exporter.sources.sidecars.report import decode
from raft_exporter.storage.events import EntryKind
from tests.storage.sidecar import Sidecar

HOUR = 3600.0
MEMBERS = (Server("n1", "a:1"), Server("n2", "b:1"))


@pytest.fixture
def sidecar():
    return Sidecar(MEMBERS)


def kinds(sidecar):
    return [each.kind for each in sidecar.events()]


@pytest.mark.parametrize("reported_by_another_sidecar", [False, True])
def test_an_expiry_is_one_event(sidecar, reported_by_another_sidecar):
    override = sidecar.overrides.set("n2", "offline", HOUR, "ann", "disk swap")
    sidecar.wall += HOUR
    if reported_by_another_sidecar:
        sidecar.overrides.take([override])
    sidecar.overrides.update(members_known=True)
    sidecar.overrides.update(members_known=True)
    assert sidecar.overrides.entries(), "the other sidecars may still have it"
    assert kinds(sidecar) == [EntryKind.OVERRIDE_SET, EntryKind.OVERRIDE_EXPIRED]
    assert not sidecar.state.overrides


def test_an_override_ends_if_a_later_one_has_expired_already(sidecar):
    first = sidecar.overrides.set("n2", "offline", HOUR, "ann", "disk swap")
    sidecar.overrides.take([replace(first, set_at=first.set_at + 1, expires_at=sidecar.wall, node="n1")])
    sidecar.overrides.update(members_known=True)
    assert kinds(sidecar) == [EntryKind.OVERRIDE_SET, EntryKind.OVERRIDE_EXPIRED]


def test_the_override_of_a_member_that_left_is_removed_once_the_members_are_known(sidecar):
    sidecar.overrides.set("n2", "offline", HOUR, "ann", "disk swap")
    del sidecar.state.members["n2"]
    sidecar.overrides.update(members_known=False)
    assert sidecar.overrides.entries()
    sidecar.overrides.update(members_known=True)
    assert not sidecar.overrides.entries()


def test_a_finished_maintenance_is_cleared_but_not_a_later_one(sidecar):
    first = sidecar.overrides.set("n2", "ignore", HOUR, "ann", "upgrade", until_online=True)
    sidecar.overrides.update(members_known=True, finished={("n2", first.set_at)})
    assert kinds(sidecar) == [EntryKind.OVERRIDE_SET, EntryKind.OVERRIDE_CLEARED]
    sidecar.overrides.set("n2", "ignore", HOUR, "ann", "again", until_online=True)
    sidecar.overrides.update(members_known=True, finished={("n2", first.set_at)})
    assert "n2" in sidecar.state.overrides


@pytest.mark.parametrize(
    ("author", "until_online", "ends"), [("bob", False, True), ("bob", True, True), ("ann", True, False)]
)
def test_the_end_of_a_replaced_maintenance_is_an_event(sidecar, author, until_online, ends):
    sidecar.overrides.set("n2", "ignore", HOUR, "ann", "upgrade", until_online=True)
    sidecar.overrides.set("n2", "ignore", HOUR, author, "disk swap", until_online=until_online)
    assert kinds(sidecar)[1:] == [EntryKind.OVERRIDE_CLEARED] * ends + [EntryKind.OVERRIDE_SET]


def test_a_copy_of_a_report_does_not_bring_back_an_old_override(sidecar):
    """A sidecar with a new database does not know which overrides were cleared."""
    old = sidecar.overrides.set("n2", "offline", HOUR, "ann", "disk swap")
    sidecar.wall += 60
    cleared = sidecar.overrides.clear("n2", "ann", "done")
    assert cleared is not None
    new = Sidecar(MEMBERS, wall=sidecar.wall + 60)
    new.overrides.take([old], fresh=False)
    assert not new.overrides.entries()
    new.overrides.take([cleared], fresh=False)
    assert new.overrides.entries() == (cleared,), "a cleared override mutes nothing"
    later = replace(old, set_at=new.wall + 1)
    new.overrides.take([later], fresh=False)
    assert new.state.overrides == {"n2": later}


def test_a_copy_of_a_report_does_not_bring_back_the_override_of_a_member_that_left(sidecar):
    sidecar.wall += 60
    override = sidecar.overrides.set("n2", "offline", HOUR, "ann", "disk swap")
    member = sidecar.state.members.pop("n2")
    sidecar.wall += 60
    sidecar.overrides.update(members_known=True)
    sidecar.state.members["n2"] = member
    sidecar.overrides.take([override], fresh=False)
    assert not sidecar.state.overrides
    sidecar.overrides.take([override])
    assert sidecar.state.overrides == {"n2": override}


DAY = 24 * HOUR


def left(sidecar):
    """Return the seconds for which the override of n2 is still active."""
    sidecar.overrides.update(members_known=True)
    override = sidecar.state.overrides.get("n2")
    return override and pytest.approx(override.expires_at - sidecar.wall, abs=0.01)


def restarted(sidecar):
    new = Sidecar(MEMBERS, wall=sidecar.wall)
    new.overrides.restore(
        msgspec.json.decode(msgspec.json.encode(sidecar.overrides.entries()), type=list[Override])
    )
    return new


def sent(sidecar):
    """Return the overrides in the report of a sidecar."""
    token = Secret("0123456789abcdef")
    sidecar.state.node.id = "n1"
    peers = OtherSidecars(sidecar.state, lambda _: None, sidecar.overrides.take, lambda: token)
    with patch("time.time", return_value=sidecar.wall):
        body = peers.report(sidecar.state.report(0.0), sidecar.overrides.entries())
    assert b"ends_at" not in body
    return decode(body, sidecar.wall, token).overrides


@pytest.mark.parametrize("error", [2 * HOUR, 40 * DAY])
def test_an_expired_override_stays_expired_after_the_clock_is_corrected(sidecar, error):
    sidecar.step_clock(error)
    override = sidecar.overrides.set("n2", "ignore", 5, "ann", "test")
    sidecar.wall += 6
    assert left(sidecar) is None
    sidecar.step_clock(-error)
    sidecar.overrides.take([override])
    assert (left(sidecar), left(restarted(sidecar))) == (None, None)
    assert [each for each in sent(sidecar) if not each.cleared] == []
    sidecar.wall += error - 4
    assert left(sidecar) is None
    assert kinds(sidecar) == [EntryKind.OVERRIDE_SET, EntryKind.OVERRIDE_EXPIRED]


@pytest.mark.parametrize("step", [-10, -2 * HOUR, -40 * DAY])
def test_a_clock_that_goes_back_does_not_extend_an_override(sidecar, step):
    sidecar.overrides.set("n2", "ignore", 60, "ann", "test")
    sidecar.wall += 20
    sidecar.step_clock(step)
    assert (left(sidecar), left(restarted(sidecar))) == (40, 40)
    sidecar.step_clock(-step)
    assert left(sidecar) == 40


def test_a_clock_that_is_corrected_during_a_restart_gives_an_override_at_most_its_duration(sidecar):
    sidecar.overrides.set("n2", "ignore", 60, "ann", "test")
    sidecar.step_clock(-40 * DAY)
    assert left(restarted(sidecar)) == 60


def test_an_override_from_a_clock_that_is_ahead_lasts_for_its_duration(sidecar):
    ahead = Sidecar(MEMBERS, wall=sidecar.wall + 2 * HOUR)
    ahead.overrides.set("n2", "ignore", 10, "ann", "test")
    sidecar.overrides.take(sent(ahead))
    assert (left(sidecar), sent(sidecar)) == (10, sent(ahead))
    sidecar.wall += 10
    sidecar.overrides.take(sent(ahead))
    assert left(sidecar) is None
    later = sidecar.overrides.set("n2", "offline", HOUR, "bob", "later")
    ahead.overrides.take(sent(sidecar))
    assert (later.expires_at - sidecar.wall, left(sidecar), left(ahead)) == (HOUR, HOUR, HOUR)


@pytest.mark.parametrize("seconds", [5, 9 * HOUR])
@pytest.mark.parametrize("here", [True, False])
def test_an_override_from_far_in_the_future_does_not_block_later_ones(sidecar, seconds, here):
    other = Sidecar(MEMBERS)
    sidecar.step_clock(40 * DAY)
    sidecar.overrides.set("n2", "ignore", seconds, "ann", "test")
    sidecar.step_clock(-40 * DAY)
    sidecar.wall = other.wall = other.wall + 6
    source, target = (sidecar, other) if here else (other, sidecar)
    source.overrides.set("n2", "offline", HOUR, "bob", "later")
    target.overrides.take(sent(source))
    assert (left(sidecar), left(other)) == (HOUR, HOUR)


def test_a_clock_that_jumps_ahead_does_not_end_the_override_at_other_sidecars(sidecar):
    other = Sidecar(MEMBERS)
    other.overrides.take([sidecar.overrides.set("n2", "ignore", HOUR, "ann", "test")])
    sidecar.step_clock(2 * HOUR)
    assert left(sidecar) is None
    other.overrides.take(sent(sidecar))
    assert left(other) == HOUR


@pytest.mark.parametrize("step", [10, 2 * HOUR, 20 * DAY])
def test_a_clock_that_jumps_ahead_does_not_shorten_a_maintenance_of_its_own_sidecar(sidecar, step):
    sidecar.overrides.set("n2", "ignore", 60, "ann", "test", until_online=True)
    sidecar.wall += 20
    sidecar.step_clock(step)
    assert (left(sidecar), left(restarted(sidecar))) == (40, 40)
    sidecar.step_clock(-step)
    assert left(sidecar) == 40
    sidecar.wall += 40
    assert left(sidecar) is None


def test_a_host_that_was_suspended_does_not_prolong_the_maintenance_of_another_sidecar(sidecar):
    started = Sidecar(MEMBERS, wall=sidecar.wall).overrides.set(
        "n2", "ignore", 60, "ann", "test", until_online=True
    )
    sidecar.overrides.take([replace(started, node="n2")])
    assert left(sidecar) == 60
    sidecar.step_clock(2 * HOUR)
    assert left(sidecar) is None


def test_an_override_that_has_ended_does_not_start_at_a_sidecar_whose_clock_is_behind(sidecar):
    early, late = Sidecar(MEMBERS, wall=sidecar.wall), Sidecar(MEMBERS, wall=sidecar.wall)
    sidecar.step_clock(HOUR)
    sidecar.overrides.set("n2", "ignore", 20, "ann", "test")
    early.overrides.take(sent(sidecar))
    sidecar.wall += 21
    for other in (early, late):
        other.overrides.take(sent(sidecar))
    assert (left(early), left(late)) == (20, None)
