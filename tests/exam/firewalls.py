"""Lasting firewalls for the Raft port. One notification must name their hosts and the direction."""

import re
import time

from lab.faults import RESET, firewall, together
from lab.judges.belief import first_messages
from lab.judges.blame import Blockade
from tests.exam.examination import names, recorded
from tests.exam.faults import await_notification

_FURTHER = 45.0
"""Seconds after the first notification in which a second one would arrive."""


def block_outgoing(exam):
    """A follower can't open connections. The leader still reaches it, so it stores each entry."""
    server = exam.follower()
    what = f"a firewall on {server.name} drops its connections to the Raft ports"
    fault = _dropped(exam, server, "OUTPUT -d")
    _suffer_outgoing(exam, what, fault, server)


def block_own_port_too(exam):
    """The same with a rule that does not exempt the loopback device, and so covers the host's own port."""
    server = exam.follower()
    what = f"a firewall on {server.name} rejects its connections to all Raft ports, including its own"
    fault = firewall(exam.cluster, server, f"OUTPUT -p tcp --dport {server.raft_port} -j {RESET}")
    _suffer_outgoing(exam, what, fault, server)


def _suffer_outgoing(exam, what, fault, server):
    """With three voters, the follower may block the next election, which pages. With five, it is a ticket."""
    effect = r"One more failure may stop writes\. " if len(exam.cluster.servers) == 3 else ""
    name = re.escape(_shown_names(exam)[server.name])
    _suffer(
        exam, what, fault, [server], rf": {effect}{name} can't connect to the Raft port of any other server"
    )


def block_incoming(exam):
    """No server can connect to a follower, so it gets no entries."""
    server = exam.follower()
    what = f"a firewall on {server.name} drops the connections to its Raft port"
    fault = _dropped(exam, server, "INPUT -s")
    _suffer(exam, what, fault, [server], "No other server can connect to the Raft port of")


def block_link(exam):
    """A follower can't connect to another one. The opposite direction is enough for an election."""
    source, target = exam.random.sample(exam.cluster.followers(), 2)
    what = f"a firewall on {source.name} drops its connections to the Raft port of {target.name}"
    shown = _shown_names(exam)
    words = re.escape(f"{shown[source.name]} can't connect to the Raft port of {shown[target.name]}")
    _suffer(
        exam, what, _dropped(exam, source, "OUTPUT -d", [target]), [source, target], words, are_away=False
    )


def block_two_hosts(exam):
    """No server can connect to two followers. Of three voters, they elect one that the third can't reach."""
    servers = exam.random.sample(exam.cluster.followers(), 2)
    what = f"firewalls on {names(servers)} drop the connections to their Raft ports"
    fault = together(*(_dropped(exam, each, "INPUT -s") for each in servers))
    _suffer(exam, what, fault, servers, "No other server can connect to the Raft port of")


def _dropped(exam, server, chain, others=()):
    """Return a firewall between a server and the ``others``. The default is all members, even non-voters."""
    others = others or (*exam.cluster.servers, *exam.cluster.bystanders)
    hosts = ",".join(each.host for each in others if each is not server)
    return firewall(exam.cluster, server, f"{chain} {hosts} -p tcp --dport {server.raft_port} -j DROP")


def _shown_names(exam):
    """Return the name that the notifications use for each server."""
    members = exam.cluster.sidecars[exam.cluster.leader().id].view()["members"]
    return {exam.cluster.by_address(each["address"]).name: each["name"] for each in members}


def _suffer(exam, what, fault, at_fault, words, *, are_away=True):
    """Cause the fault, and print each notification. The title of the first one must match ``words``."""
    history, shown = exam.history, _shown_names(exam)
    faulty = frozenset(shown[each.name] for each in at_fault)
    blockade = Blockade(what, time.time(), at_fault=faulty, healthy=frozenset(shown.values()) - faulty)
    history.blockades.append(blockade)
    exam.say(what)
    with recorded(history.absences if are_away else history.unreachable, at_fault):
        try:
            with fault:
                await_notification(exam, Blockade(what, blockade.began))
                exam.prolong_emergency()
                time.sleep(_FURTHER)
                _ask_on(exam, at_fault[0])
        finally:
            blockade.ended = time.time()
        messages = [each for each in first_messages(history.heard) if each.at > blockade.began]
        for each in messages:
            exam.say(
                f"NOTIFICATION after {each.at - blockade.began:.0f} s, {each.labels['severity']}: {each}"
            )
        if not (messages and re.search(words, messages[0].summary)):
            exam.complain(f"the first notification does not say: {words}")
        exam.say("end the fault")
        exam.cluster.until_healthy()
    exam.expect_data(blockade.began)


def _ask_on(exam, server):
    """Run the commands of an operator who has logged in to a host with a firewall."""
    exam.command(server, "status", "--details")
    exam.command(server, "safe-to-restart")
    if "may be hung" in exam.command(server, "doctor").stdout:
        exam.complain(f"doctor on {server.name} calls a server hung whose port is only blocked")
