"""The failure detector: properties for all evidence, previous results and times. H is one second."""

from hypothesis import assume, given
from hypothesis import strategies as st
from msgspec.structs import replace

from raft_exporter.cluster.facts import MemberEvidence
from raft_exporter.cluster.rules import detect
from raft_exporter.cluster.states import NEVER, Detected, Reason, State
from raft_exporter.cluster.thresholds import Thresholds
from tests.cluster.moment import NOW
from tests.cluster.story import POLICY

H = 1.0
DOWN = {State.OFFLINE, State.RECOVERING}
TIMES = st.one_of(st.just(NEVER), st.floats(NOW - 30, NOW))
COUNTS = st.integers(0, 5)
EVIDENCE = st.builds(
    MemberEvidence,
    armed_at=st.floats(NOW - 30, NOW),
    grace_until=TIMES,
    heartbeat_at=TIMES,
    contact_at=TIMES,
    status_at=TIMES,
    main_loop_at=TIMES,
    host_at=TIMES,
    asked_at=TIMES,
    unanswered=COUNTS,
    bad_answers=COUNTS,
    refusals=COUNTS,
    first_refusal_at=TIMES,
    last_refusal_at=TIMES,
    path_proven=st.booleans(),
    installing_snapshot=st.booleans(),
    run_first_at=TIMES,
    run_last_at=TIMES,
    isolated=st.booleans(),
    reported_at=TIMES,
    reported_since=TIMES,
    reported_main_loop_at=TIMES,
    reported_host_at=TIMES,
    sidecar_host_at=TIMES,
    silent_reporters=COUNTS,
    reporters_needed=st.integers(1, 4),
)
ALONE = EVIDENCE.map(
    lambda e: replace(
        e, reported_at=NEVER, reported_main_loop_at=NEVER, reported_host_at=NEVER, isolated=False
    )
)
PREVIOUS = st.builds(
    Detected,
    state=st.sampled_from(State),
    reason=st.sampled_from(Reason),
    since=st.floats(0, NOW - 30),
    down=st.booleans(),
    restored=st.booleans(),
).map(lambda v: replace(v, down=v.state in DOWN or (v.down and v.state is not State.ONLINE)))


def newest_success(evidence):
    return max(evidence.heartbeat_at, evidence.status_at, evidence.main_loop_at)


@given(EVIDENCE, PREVIOUS)
def test_online_needs_a_recent_contact_or_a_snapshot(evidence, previous):
    result = detect(evidence, POLICY, previous, NOW)
    vouched = evidence.installing_snapshot and NOW - evidence.reported_at < 2 * H
    assert result.state is not State.ONLINE or NOW - newest_success(evidence) < 2 * H or vouched


@given(EVIDENCE, PREVIOUS)
def test_offline_needs_a_closed_port_or_long_silence_or_an_earlier_offline(evidence, previous):
    result = detect(evidence, POLICY, previous, NOW)
    if result.state is not State.OFFLINE or previous.state in DOWN:
        return
    success_at = newest_success(evidence)
    silence = NOW - max(success_at, evidence.contact_at, evidence.armed_at, evidence.reported_at)
    host_at = max(evidence.host_at, evidence.sidecar_host_at, evidence.reported_host_at)
    acceptable = {
        Reason.REFUSED: evidence.refusals >= 2
        and evidence.last_refusal_at - evidence.first_refusal_at >= 0.5 * H,
        Reason.PROCESS_SILENT: NOW - host_at < 2.5 * H and silence >= 10 * H and not evidence.isolated,
        Reason.SILENT_FOR_ALL: evidence.unanswered + evidence.bad_answers > 0
        and silence >= (5.5 if evidence.silent_reporters >= evidence.reporters_needed else 15) * H
        and not evidence.isolated,
    }
    assert acceptable[result.reason]


@given(EVIDENCE, PREVIOUS)
def test_silence_makes_no_member_offline_while_isolated_or_while_others_reach_it(evidence, previous):
    result = detect(evidence, POLICY, previous, NOW)
    if previous.state is State.OFFLINE and result.reason is previous.reason:
        return
    if evidence.isolated:
        assert result.reason not in {Reason.SILENT_FOR_ALL, Reason.PROCESS_SILENT, Reason.HEARD_BY_OTHERS}
    if NOW - evidence.reported_at < 2 * H:
        assert result.reason not in {Reason.SILENT_FOR_ALL, Reason.PROCESS_SILENT}


@given(EVIDENCE, PREVIOUS)
def test_a_member_is_down_until_it_is_online(evidence, previous):
    result = detect(evidence, POLICY, previous, NOW)
    if result.state is State.OFFLINE:
        assert result.down
    if result.state is State.ONLINE:
        assert not result.down
    if previous.down and not previous.restored:
        assert result.down or result.state is State.ONLINE


@given(EVIDENCE, PREVIOUS)
def test_since_is_the_time_of_the_last_change(evidence, previous):
    result = detect(evidence, POLICY, previous, NOW)
    same = result.state is previous.state or {result.state, previous.state} == DOWN
    assert result.since == (previous.since if same else NOW) or (previous.restored and result.since == NOW)


LATER = st.lists(st.floats(0.05, 3), min_size=2, max_size=12)


def ranks(results):
    """Return the severity of each state, without unknown. All states between online and offline are equal."""
    limits = {State.ONLINE: 0, State.OFFLINE: 2}
    return [limits.get(each.state, 1) for each in results if each.state is not State.UNKNOWN]


@given(ALONE, PREVIOUS, LATER)
def test_silence_alone_never_makes_a_member_better(evidence, previous, steps):
    """Without new evidence, the severity of the state never decreases.

    A stalled member becomes suspect if its host is silent too. Members that are down but not offline are
    excluded: their first detected can still depend on earlier reports.
    """
    assume(previous.state is State.OFFLINE or not previous.down)
    silent = replace(evidence, host_at=NEVER, sidecar_host_at=NEVER, asked_at=NOW)
    now, results = NOW, [detect(silent, POLICY, previous, NOW)]
    for step in steps:
        now += step
        results.append(detect(silent, POLICY, results[-1], now))
    assert ranks(results) == sorted(ranks(results))
    assert State.ONLINE not in {each.state for each in results[1:]} or results[0].state is State.ONLINE


AGES = st.tuples(st.floats(0, 4), st.floats(0, 4), st.floats(0, 4))


@given(EVIDENCE, AGES, st.booleans(), LATER)
def test_silence_never_makes_a_member_better_while_host_and_reports_stay_the_same(
    evidence, ages, reaches, steps
):
    """The same if the last answer of the host and the last contact of others have a constant age.

    Offline members are excluded because contacts of others bring them back, and so are members whose main
    loop answers only others: these are stalled only while this sidecar has contact.
    """
    host, witness, main_loop = ages
    heard = NOW - max(evidence.heartbeat_at, evidence.status_at) < 2
    assume(not (reaches and heard and witness + main_loop < 2))

    def at(now):
        reported = {"reported_at": now - witness, "reported_main_loop_at": now - witness - main_loop}
        return replace(
            evidence, host_at=now - host, asked_at=NOW - 5, refusals=0,
            installing_snapshot=False, isolated=False, **(reported if reaches else {"reported_at": NEVER}),
        )  # fmt: skip

    first = Detected(state=State.UNKNOWN, reason=Reason.NO_EVIDENCE, since=0.0)
    now, results = NOW, [detect(at(NOW), POLICY, first, NOW)]
    for step in steps:
        now += step
        results.append(detect(at(now), POLICY, results[-1], now))
    assert ranks(results) == sorted(ranks(results))


@given(EVIDENCE, PREVIOUS, st.sampled_from([0.3, 0.5, 0.9]))
def test_verdicts_scale_with_the_heartbeat_timeout(evidence, previous, factor):
    """Ages with the same number of H give the same state, except below the keepalive's 2.5 s."""

    def scaled(at):
        return NOW - (NOW - at) * factor

    times_of = [
        name for name in MemberEvidence.__struct_fields__ if name.endswith(("_at", "_until", "_since"))
    ]
    other = replace(evidence, **{name: scaled(getattr(evidence, name)) for name in times_of})
    one, many = Thresholds.of(H), Thresholds.of(H * factor)
    one = replace(one, host_fresh=2 * H)
    many = replace(many, host_fresh=2 * H * factor, gone_after=5.5 * H * factor, alone_after=15 * H * factor)
    edges = (0.5, 2, 3, 5.5, 10, 15)
    ages = [NOW - getattr(evidence, name) for name in times_of]
    ages += [
        evidence.last_refusal_at - evidence.first_refusal_at,
        evidence.run_last_at - evidence.run_first_at,
    ]
    if any(abs(age - edge) < 1e-6 for age in ages for edge in edges):
        return  # at the limit, rounding decides
    first, second = detect(evidence, one, previous, NOW), detect(other, many, previous, NOW)
    assert (first.state, first.reason) == (second.state, second.reason)
