"""The lists of members that Consul and Nomad know from their gossip."""

import pytest

from raft_exporter.cluster.evidence import ServerOpinion
from raft_exporter.sources.node_api.gossip import MEMBERS
from tests.sources.node_api.agent_answers import CONSUL, NOMAD
from tests.sources.node_api.fake import returns

both = pytest.mark.parametrize("system", [CONSUL, NOMAD], ids=["consul", "nomad"])


def own_member(system, body=None):
    return (body or system.own())["Member" if system is CONSUL else "member"]


def gossip(system, *members):
    """Answer with these members, each a name, whether it is alive, and some tags."""
    alive, failed = (1, 4) if system is CONSUL else ("alive", "failed")
    tags = own_member(system)["Tags"]
    found = [
        {
            "Name": name,
            "Addr": "10.0.0.9",
            "Status": alive if up else failed,
            "Tags": tags | {"id": name, "rpc_addr": ""} | more,
        }
        for name, up, more in members
    ]
    return {MEMBERS: returns(found if system is CONSUL else {"Members": found})}


async def opinion(system, answers):
    (found,) = (await system.poll(answers)).of(ServerOpinion)
    return found
