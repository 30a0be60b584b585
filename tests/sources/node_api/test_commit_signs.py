"""What shows a working leader on Consul and Nomad while the token is rejected."""

import asyncio

import pytest

from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.commit_signs import AppliedIndex, ConsistentRead
from tests.sources.node_api.fake import Direct, stop_patient_requests


def metrics(index, name="nomad.raft.appliedIndex"):
    return {"Gauges": [{"Name": "nomad.raft.lastIndex", "Value": 99}, {"Name": name, "Value": index}]}


def raw(status, body):
    return HttpAnswer(status, "application/json", body)


async def ages(sign, answers):
    """Poll each second, and give each answer for 5 s. Return the age of the last sign after each answer."""
    found = []
    for number, answer in enumerate(answers):
        api = Direct({} if answer is None else {sign.path.partition("?")[0]: answer})
        for second in range(5):
            age = sign.age(api, 100 + 5 * number + second)
            for _ in range(5):
                await asyncio.sleep(0)
        assert len(api.requests) <= 1
        found.append(age)
    await stop_patient_requests()
    return found


async def test_a_consistent_read_counts_from_its_request_and_not_if_it_fails_or_hangs():
    works, fails = raw(200, b"null"), raw(500, b"No cluster leader")
    assert await ages(ConsistentRead(), [fails, works, works, fails, None, None]) == [None, 4, 4, 9, 14, 19]


@pytest.mark.parametrize(
    ("answers", "expected"),
    [
        ([metrics(7), metrics(7), metrics(9), metrics(9)], [None, None, 4, 9]),
        ([metrics(7, "nomad.host.raft.appliedIndex"), metrics(8, "nomad.host.raft.appliedIndex")], [None, 4]),
        ([metrics(7), {"Gauges": None}, metrics(7)], [None, None, None]),
        ([metrics(7), raw(200, b"<html>"), metrics(8)], [None, None, 4]),
        ([metrics(7), metrics(2)], [None, None]),
    ],
    ids=["it grows once", "with the host's name", "an interval without it", "not JSON", "a restart"],
)
async def test_only_a_growing_applied_index_is_a_sign(answers, expected):
    assert await ages(AppliedIndex(), answers) == expected
