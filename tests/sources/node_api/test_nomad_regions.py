"""A Nomad server without a leader compares its region with that of its cluster."""

import json
from unittest.mock import Mock

import pytest

from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import FULL_POLL_EVERY
from raft_exporter.sources.node_api.nomad_regions import REGIONS, RegionTest

A, B, C, FAR = (f"10.0.0.{number}:4647" for number in (1, 2, 3, 9))
FOUND = "eu", "global"


def server_in(region, peers):
    async def get(path):
        body = list(peers) if path == REGIONS else peers[path.partition("&region=")[2] or region]
        return HttpAnswer(500 if body == "error" else 200, "application/json", json.dumps(body).encode())

    return Mock(timeout=3600.0, get=Mock(side_effect=get))


SITUATIONS = {
    "moved with its data": ({"eu": [A, B, C], "global": [A, B]}, {A, B, C}, FOUND),
    "moved without its data": ({"eu": None, "global": [A, B]}, {A, B, C}, FOUND),
    "has never joined": ({"eu": [], "global": [A, B]}, set(), FOUND),
    "a third region": ({"eu": [], "global": [A, B], "us": [FAR]}, {A, B, C}, FOUND),
    "two clusters that it could belong to": ({"eu": [], "global": [A], "us": [FAR]}, set(), None),
    "a federated region has lost its leader": ({"eu": [A, B, C], "global": [FAR]}, {A, B, C}, None),
    "another region has not formed yet": ({"eu": [A, B, C], "us": []}, {A, B, C}, None),
    "only one region": ({"eu": []}, set(), None),
    "the other region does not answer": ({"eu": [], "global": "error"}, set(), None),
    "an invalid name": ({"eu": [], "a&b": [A]}, set(), None),
}


@pytest.mark.parametrize(("peers", "members", "found"), SITUATIONS.values(), ids=SITUATIONS)
async def test_the_regions_are_named_only_if_they_are_certain(peers, members, found):
    test, api = RegionTest(), server_in("eu", peers)
    assert [await test.update(api, members) for _ in range(FULL_POLL_EVERY + 1)][-1] == found


async def test_an_election_causes_no_request():
    test, api = RegionTest(), server_in("eu", {})
    for _ in range(FULL_POLL_EVERY - 1):
        await test.update(api, set())
    api.get.assert_not_called()
