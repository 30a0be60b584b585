"""deploy/backup/raft-backup with a stand-in for Vault's command. tests/systems runs it with real servers."""

import hashlib
import io
import os
import subprocess
import tarfile
from pathlib import Path

import pytest
from prometheus_client.parser import text_string_to_metric_families

from raft_exporter.config.names import parse_name

SCRIPT = Path(__file__).parents[2] / "deploy" / "backup" / "raft-backup"
VAULT = r"""#!/bin/sh
case $1 in
status) printf '{\n  "is_self": %s,\n  "leader_address": "%s"\n}\n' "$IS_SELF" "$LEADER" ;;
token) echo "renew $VAULT_ADDR" >> calls; exit 2 ;;
operator) echo "save $VAULT_ADDR" >> calls; [ "$VAULT_ADDR" = "$WORKS" ] && install -m 666 archive "$5" ;;
esac
"""
A, B, C = (f"https://{name}.invalid" for name in "abc")
OLD = [f"prod-2020010{day}T000000Z.snap" for day in (1, 2, 3)]


class Host:
    """A folder with the stand-in, the snapshot that it saves, and the script's two folders."""

    def __init__(self, path):
        self.path = path
        (path / "backups").mkdir()
        (path / "metrics").mkdir()
        (path / "vault").write_text(VAULT)
        (path / "vault").chmod(0o755)
        sums = "".join(f"{hashlib.sha256().hexdigest()}  {name}\n" for name in ("meta.json", "state.bin"))
        files = {"meta.json": "", "state.bin": "", "SHA256SUMS": sums, "SHA256SUMS.sealed": ""}
        with tarfile.open(path / "archive", "w:gz") as archive:
            for name, text in files.items():
                entry = tarfile.TarInfo(name)
                entry.size = len(text)
                archive.addfile(entry, io.BytesIO(text.encode()))

    def back_up(self, *options, cluster="prod", backups="backups", **variables):
        defaults = {"VAULT_ADDR": A, "LEADER": A, "WORKS": A, "IS_SELF": "false"}
        return subprocess.run(
            [SCRIPT, *options, "vault", cluster, backups, "metrics"],
            cwd=self.path,
            env={"PATH": f"{self.path}:{os.defpath}"} | defaults | variables,
            capture_output=True,
            text=True,
            check=False,
        )

    def add(self, names):
        for name in names:
            (self.path / "backups" / name).touch()

    def snapshots(self):
        return {each.name for each in (self.path / "backups").iterdir()}


@pytest.fixture
def host(tmp_path):
    return Host(tmp_path)


def saved(result):
    assert (result.returncode, result.stderr) == (0, "")
    return Path(result.stdout.removesuffix("\n")).name


@pytest.mark.parametrize(
    "names",
    [
        ["prod/eu", "prod_eu", "prod eu"],
        ["Zürich", "Zärich", "../.."],
        ['a"b', "a\\b", "a\\n\\c'$x`*`%s "],
        ["a" * 233, "a" * 234, "a" * 256],
        ["東" * 256, "--keep", "-n"],
    ],
    ids=["separators", "letters", "quotes", "long", "odd"],
)
def test_each_name_of_a_sidecar_has_its_own_files_and_label(host, names):
    files = {saved(host.back_up("--keep", "1", cluster=parse_name(name))) for name in names}
    assert (host.snapshots(), len(files)) == (files, len(names))
    labels = [
        family.samples[0].labels["backup_of"]
        for file in (host.path / "metrics").iterdir()
        for family in text_string_to_metric_families(file.read_text())
    ]
    assert sorted(labels) == sorted(names)


@pytest.mark.parametrize("name", ["Prod_1.eu-west", "a" * 233], ids=["usual", "longest"])
def test_a_simple_name_is_the_name_of_its_files(host, name):
    assert saved(host.back_up(cluster=name)).rpartition("-")[0] == name
    assert (host.path / f"metrics/raft-backup-{name}.prom").exists()


@pytest.mark.parametrize(
    ("variables", "calls"),
    [
        ({"LEADER": B, "WORKS": B}, [f"save {B}", f"renew {B}"]),
        ({"LEADER": B, "IS_SELF": "true"}, [f"save {A}", f"renew {A}"]),
        ({"LEADER": B}, [f"save {B}", f"save {A}", f"renew {A}"]),
        ({"LEADER": "", "VAULT_ADDR": f"{C} {A} {B}"}, [f"save {C}", f"save {A}", f"renew {A}"]),
        ({"LEADER": "http://b.invalid"}, [f"save {A}", f"renew {A}"]),
        ({"VAULT_ADDR": ""}, [f"save {A}", f"renew {A}"]),
    ],
    ids=["standby", "load balancer", "unreachable api_addr", "first is down", "no TLS", "default address"],
)
def test_the_token_goes_to_the_right_servers(host, variables, calls):
    assert host.back_up(**variables).returncode == 0
    assert (host.path / "calls").read_text().splitlines() == calls


@pytest.mark.parametrize(("keep", "kept"), [("", OLD), ("4", OLD), ("3", OLD[1:]), ("1", [])])
def test_only_the_oldest_snapshots_of_the_cluster_are_deleted_and_only_on_request(host, keep, kept):
    foreign = [f"prod-eu-{OLD[0][5:]}", f"pre{OLD[0]}", f"{OLD[0]}.gpg", "prod-before-upgrade.snap"]
    host.add(OLD + foreign)
    new = saved(host.back_up(*(["--keep", keep] if keep else [])))
    assert host.snapshots() == {new, *kept, *foreign}


def test_the_new_snapshot_stays_after_the_clock_was_set_back(host):
    host.add(["prod-29990101T000000Z.snap"])
    new = saved(host.back_up("--keep", "1"))
    assert host.snapshots() == {new}


@pytest.mark.parametrize("works", [A, B], ids=["damaged", "not saved"])
def test_a_failed_backup_deletes_nothing(host, works):
    host.add(OLD)
    os.truncate(host.path / "archive", 100)
    result = host.back_up("--keep", "1", WORKS=works)
    assert (result.returncode != 0, host.snapshots()) == (True, set(OLD))
    assert list((host.path / "metrics").iterdir()) == []


@pytest.mark.parametrize(
    ("options", "arguments", "words"),
    [
        *((["--keep", count], {}, "--keep: expected") for count in ("0", "00", "-1", "", "7d", "9" * 30)),
        (["--keep"], {}, "usage"),
        *(([], {"cluster": name}, "expected a cluster name") for name in ("", "a\nb", b"Z\xfcrich")),
        ([], {"backups": "missing"}, "does not exist: missing"),
    ],
)
def test_bad_input_gives_one_line_and_changes_nothing(host, options, arguments, words):
    host.add(OLD)
    result = host.back_up(*options, **arguments)
    (line,) = result.stderr.splitlines()
    assert (result.returncode, words in line, host.snapshots()) == (2, True, set(OLD))


def test_only_the_owner_can_read_a_snapshot(host):
    assert (host.path / "backups" / saved(host.back_up())).stat().st_mode & 0o777 == 0o600
