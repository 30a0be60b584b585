"""The names and hosts in the texts."""

import pytest

from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.templates import TemplateContext
from tests.cluster.story import Server, Story

HOUR, DAY = 3600, 86_400


def test_a_node_without_an_id_is_named_by_its_host():
    state = Story.without_node().table
    assert (
        TemplateContext.of(state.members, state.name_of, SidecarStatus(host="vault-1"), [""]).text(
            "{member}."
        )
        == "vault-1."
    )


@pytest.mark.parametrize(
    ("addresses", "located"),
    [
        (("10.0.0.1:1", "10.0.0.2:1"), "n2 (10.0.0.2)"),
        (("127.0.0.1:1", "127.0.0.1:2"), "n2 (127.0.0.1:2)"),
        (("n1.internal:1", "n2.internal:1"), "n2"),
    ],
)
def test_a_step_says_once_where_a_member_is(addresses, located):
    servers = [Server(f"n{number}", each) for number, each in enumerate(addresses, 1)]
    state = Story(*servers, node=servers[0]).table
    about = TemplateContext.of(state.members, state.name_of, SidecarStatus(), ["n2"])
    assert about.step("{member}, {member}") == f"{located}, n2"


def test_a_name_stays_text():
    assert TemplateContext(["{start} {0}"]).step("Ping {member}.") == "Ping {start} {0}."
