"""The failure detector: a table of rules that turns the facts about a member into its state.

``Member.detect`` calls :func:`detect` with the member's evidence. ``facts.py`` defines the conditions, and
the first rule whose condition holds gives the state. ``make docs`` copies the table to
docs/development/failure-detector.md.
"""

from collections.abc import Callable
from typing import Final, NamedTuple

from raft_exporter.cluster.facts import Contact, Facts, MemberEvidence, PortState
from raft_exporter.cluster.states import Detected, Reason, State
from raft_exporter.cluster.thresholds import Thresholds


class Rule(NamedTuple):
    """One rule of the failure detector: if ``applies`` is true, the member gets ``state`` and ``reason``.

    If ``state`` and ``reason`` are None, the member keeps the ones that it has.
    """

    state: State | None
    reason: Reason | None
    applies: Callable[[Facts], bool]
    text: str
    """The condition for docs/development/failure-detector.md. T is HeartbeatTimeout, from 0.3 to 1 s."""


RULES: Final = (
    Rule(
        State.UNKNOWN,
        Reason.JOINED,
        lambda f: f.is_starting,
        "It joined after the sidecar started, has never answered, and 15 T have not passed.",
    ),
    # This rule comes before those for an isolated node: a refused connection proves that the node did reach
    # the member's host.
    Rule(
        State.OFFLINE,
        Reason.REFUSED,
        lambda f: f.port is PortState.CLOSED,
        "It refused two connections, at least 0.5 T apart, without a success after the first.",
    ),
    Rule(
        State.OFFLINE,
        Reason.PROCESS_GONE,
        lambda f: f.is_reported_closed,
        "After our last contact, its own sidecar reported a closed Raft port, and our probes fail, too.",
    ),
    Rule(
        State.OFFLINE,
        Reason.PROCESS_GONE,
        lambda f: f.is_gone,
        "It has no port, its process has closed the connection to its own sidecar, and no sidecar has had "
        "contact within 3 T.",
    ),
    Rule(
        None,
        None,
        lambda f: f.port is PortState.REFUSES and f.previous.state is State.OFFLINE,
        "It was offline, and refused one connection.",
    ),
    Rule(
        State.OFFLINE,
        Reason.REFUSED,
        lambda f: f.port is PortState.REFUSES and f.previous.state is State.RECOVERING,
        "It was recovering, and refused one connection.",
    ),
    Rule(State.SUSPECT, Reason.REFUSED, lambda f: f.port is PortState.REFUSES, "It refused one connection."),
    Rule(
        State.SUSPECT,
        Reason.SILENT,
        lambda f: f.is_disconnected and not f.previous.down,
        "It is our own node, has no port, and closed the connection to us after the last reported contact.",
    ),
    Rule(
        State.RECOVERING,
        Reason.RECOVERING,
        lambda f: f.contact is not Contact.NONE and not f.has_recovered,
        "It was offline and answers again, but for less than 3 T. "
        "This does not apply after 3 T as unknown with `bad_answer`, as with TLS.",
    ),
    Rule(
        State.ONLINE,
        Reason.INSTALLING_SNAPSHOT,
        lambda f: f.contact is not Contact.NONE and f.evidence.installing_snapshot,
        "Its own sidecar reports that it installs a snapshot. Its main loop answers no probe until the end.",
    ),
    Rule(
        State.STALLED,
        Reason.MAIN_LOOP_SILENT,
        lambda f: f.contact is not Contact.NONE and f.main_loop_hangs,
        "Its main loop hangs, but a sidecar had contact with its process within 2 T. "
        "The hang lasts until the main loop works, the log changes, or the process is new.",
    ),
    Rule(
        State.ONLINE,
        Reason.FRESH,
        lambda f: f.contact is Contact.HERE or (f.contact is Contact.OTHERS and f.hangs),
        "It answered us within 2 T. Or its Raft port does not answer us, although other sidecars have "
        "contact with its process.",
    ),
    Rule(
        State.ONLINE,
        Reason.FRESH,
        lambda f: f.is_heard_by_others,
        "It has no port, a credible sidecar had contact within 3 T, and no sidecar misses it.",
    ),
    Rule(
        State.UNKNOWN,
        Reason.BAD_ANSWER,
        lambda f: f.evidence.isolated and f.is_opaque,
        "Our own node is isolated, but a process closes our probes of its Raft port.",
    ),
    Rule(
        State.UNKNOWN,
        Reason.ISOLATED,
        lambda f: f.evidence.isolated,
        "Our own node reaches no majority of the voters, itself included.",
    ),
    Rule(
        State.ASYMMETRIC,
        Reason.HEARD_BY_OTHERS,
        lambda f: f.contact is Contact.OTHERS and f.is_missed and f.link_is_broken,
        "We have had no contact for 5.5 T (15 T while its host still answers us), but a credible sidecar had "
        "contact within 2 T.",
    ),
    Rule(
        State.RECOVERING,
        Reason.RECOVERING,
        lambda f: f.contact is Contact.OTHERS and f.must_recover,
        "It was offline, and only other sidecars have had contact with it since then. "
        "This does not apply after 3 T as unknown with `bad_answer`.",
    ),
    Rule(
        State.STALLED,
        Reason.MAIN_LOOP_SILENT,
        lambda f: f.is_unwatched_stall and f.main_loop_hangs and f.host_answers,
        "Its main loop still hangs, but neither its own sidecar nor the leader's reports on its process.",
    ),
    Rule(
        State.OFFLINE,
        Reason.PROCESS_SILENT,
        lambda f: f.contact is Contact.NONE and f.hangs and f.host_answers and f.is_frozen_for_long,
        "Its process has not answered for 10 T, but its host does.",
    ),
    Rule(
        State.STALLED,
        Reason.PROCESS_SILENT,
        lambda f: f.contact is Contact.NONE and f.hangs and f.host_answers,
        "Its process does not answer, but its host does.",
    ),
    Rule(
        State.OFFLINE,
        Reason.SILENT_FOR_ALL,
        lambda f: f.contact is Contact.NONE and f.is_silent_for_all,
        "It does not answer us, and no credible sidecar has had contact for long enough (see below).",
    ),
    Rule(
        State.OFFLINE,
        Reason.SILENT_FOR_ALL,
        lambda f: f.is_silent_for_leader,
        "It has no port, does not answer the leader's heartbeats, and no credible sidecar has had contact "
        "for 5.5 T.",
    ),
    Rule(
        None,
        None,
        lambda f: (
            f.contact is Contact.NONE
            and f.previous.state in {State.OFFLINE, State.RECOVERING}
            and not f.is_opaque
        ),
        "It was offline or recovering, and there is no new evidence.",
    ),
    Rule(
        State.SUSPECT,
        Reason.SILENT,
        lambda f: f.evidence.portless and f.evidence.reported_missing,
        "It has no port, and another sidecar misses it.",
    ),
    Rule(State.UNKNOWN, Reason.NO_EVIDENCE, lambda f: not f.is_asked, "We have asked it for less than 2 T."),
    Rule(
        State.SUSPECT,
        Reason.BAD_ANSWER,
        lambda f: f.has_other_process,
        "Another process answers at an address where this member answered before.",
    ),
    Rule(
        State.SUSPECT,
        Reason.SILENT,
        lambda f: f.is_expected,
        "No contact for 2 T from a source that should have it.",
    ),
    Rule(
        State.SUSPECT, Reason.REFUSED, lambda f: bool(f.evidence.refusals), "It refused a connection before."
    ),
    # The probes get invalid answers, and the port is not known to reach the member. The member may be
    # healthy, and only require TLS from the probes. So its state is unknown, and not suspect.
    Rule(
        State.UNKNOWN,
        Reason.BAD_ANSWER,
        lambda f: bool(f.evidence.bad_answers),
        "Its Raft port has never given a correct answer. It may need TLS.",
    ),
    Rule(State.UNKNOWN, Reason.NO_EVIDENCE, lambda _: True, "There is no data about it."),
)
"""The rules in the order in which they are tested. The first rule that applies gives the state.

A rule that tests newer or more certain evidence comes earlier in the list.
"""


def detect(evidence: MemberEvidence, thresholds: Thresholds, previous: Detected, now: float) -> Detected:
    """Return the state of one member at the time ``now``. ``previous`` is its last detected state."""
    facts = Facts(evidence, thresholds, previous, now)
    # A member that was restored as offline may have returned long ago, while this sidecar was stopped. So a
    # contact makes it online without the state ``recovering`` in between.
    if previous.restored and facts.is_heard:
        previous = Detected.unknown(now)
        facts = Facts(evidence, thresholds, previous, now)
    rule = next(rule for rule in RULES if rule.applies(facts))
    state, reason = rule.state or previous.state, rule.reason or previous.reason
    # A member that is offline again before it has recovered has been down for the whole time.
    same_failure = {previous.state, state} == {State.OFFLINE, State.RECOVERING}
    return Detected(
        state=state,
        reason=reason,
        since=previous.since if same_failure or state is previous.state else now,
        down=state is State.OFFLINE or (previous.down and state is not State.ONLINE),
        restored=previous.restored and (state, reason) == (previous.state, previous.reason),
    )
