"""Restores, recoveries and seals, in the words of real servers."""

import json

from tests.cli.diagnosis.logs import RECOVERY, SEALED, excerpt, texts
from tests.cluster.story import examples

TIME = "2020-01-01T10:00:00.000Z"
LATER = 2e9
STOP = ["==> Vault shutdown triggered", f"{TIME} [INFO]  core: marked as sealed"]
UNSEALED = f"{TIME} [INFO]  core: vault is unsealed"


@examples(
    "lines, since, shown",
    {
        "it sealed itself": (SEALED, 0, SEALED[:3]),
        "long ago, and is still sealed": (SEALED, LATER, SEALED[:3]),
        "long ago, and was unsealed": ([*SEALED, UNSEALED], LATER, []),
        "lately, and was unsealed and stopped": ([*SEALED, UNSEALED, *STOP], 0, SEALED[:3]),
        "it was only stopped": ([UNSEALED, *STOP], 0, []),
    },
)
def test_the_lines_before_a_seal_are_shown_unless_it_is_routine_or_long_over(lines, since, shown):
    assert texts(excerpt(lines, since=since).before_seal) == shown


def test_a_seal_is_found_in_a_json_log():
    lines = [json.dumps({"@module": "core", "@message": text}) for text in ("why", "marked as sealed")]
    assert texts(excerpt(lines).before_seal) == ["core: why"]


@examples(
    "line, word",
    {
        "a restore on the leader": ("nomad.raft: restored user snapshot: index=1", "restored"),
        "a restore on a follower": ("agent.server.raft: Installed remote snapshot", "leader sent"),
        "Vault's recovery": ("storage.raft: raft recovery deleted peers.json", "recovered"),
        "Consul's recovery": ("agent.server: deleted peers.json file after successful recovery", "recovered"),
        "each start": ("agent.server.raft: restored from snapshot: id=2-5-1", None),
        "an unused peers.json": ("nomad: deleted peers.json file (see peers.info for details)", None),
    },
)
def test_a_restore_and_a_recovery_are_changes(line, word):
    changes = excerpt([f"{TIME} [INFO]  {line}"]).changes
    assert [word in each.text for each in changes] == [True] * bool(word)


def test_a_recent_recovery_shows_its_members():
    members = f'{TIME} [INFO]  nomad.raft: initial configuration: index=1 servers="[{{Suffrage:Voter ID:a}}]"'
    of_nomad = [f"{TIME} [INFO]  nomad: deleted peers.json file after successful recovery", members]
    assert texts(excerpt(of_nomad).recovered_members) == [members]
    assert texts(excerpt(RECOVERY).recovered_members) == [RECOVERY[1]]
    assert not excerpt(RECOVERY, since=LATER).recovered_members
