"""Record a release: ``python -m tests.upgrade.record VERSION``. It needs root, Go, Vault and systemd-nspawn.

The release itself writes each file. ``releases.py`` says where they go.
"""

import asyncio
import io
import json
import shutil
import subprocess
import sys
import tarfile
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory

from lab.commits import extract
from lab.home import Home
from lab.machines import booted, released_package
from lab.programs import find
from lab.waiting import require
from lab.walkthrough import JOIN_FILE, clusters_on
from tests.systems.setup_hosts import CONFIG, YES
from tests.upgrade import surface
from tests.upgrade.fake_cluster import LONG, fake_cluster
from tests.upgrade.observer_stream import record_observer
from tests.upgrade.raft_ports import PortState
from tests.upgrade.releases import LAST, RECORDED
from tests.upgrade.side_by_side import Version, beside_nodes, until_all
from tests.upgrade.sidecars import H


async def record_sidecar(package: Path, home: Path, to: Path) -> None:
    """Run a sidecar while n3 goes offline and the overrides of n3 and n4 change. Keep what it stores."""
    async with fake_cluster(home) as cluster:
        async with cluster.sidecar("n1", package) as n1:
            await cluster.until_detected((n1, {}), within=4 * H)
            await n1.override("n3", "offline", LONG, "bob")
            await n1.clear("n3", "bob")
            await n1.override("n4", "ignore", LONG, "ann")
            await cluster.set_state(PortState.CLOSED, ("n1", "n3"))
            await cluster.until_detected((n1, {"n3": "offline: refused"}), within=5 * H)
            (to / "evidence.gz").write_bytes(await n1.content("/api/v1/evidence"))
        shutil.copy(cluster.store("n1"), to / "state.db")


async def record_reports(package: Path, home: Path, to: Path) -> None:
    """Keep the evidence of n1 during two faults that it can explain only with the reports of n2."""
    async with (
        fake_cluster(home) as cluster,
        cluster.sidecar("n1", package) as n1,
        cluster.sidecar("n2", package) as n2,
    ):
        await cluster.until_detected((n1, {}), (n2, {}), within=4 * H)
        await cluster.set_state(PortState.SILENT, ("n1", "n3"))
        await cluster.until_detected((n1, {"n3": "asymmetric: heard_by_others"}), within=15 * H)
        await cluster.clock.run_to(cluster.clock.now + 8 * H)  # a later version may need longer
        await cluster.set_state(PortState.OPEN, ("n1", "n3"))
        await cluster.until_detected((n1, {}), within=4 * H)
        await cluster.set_state(PortState.CLOSED, ("n2", "n2"))
        await cluster.set_state(PortState.SILENT, ("n1", "n2"))
        await cluster.until_detected((n1, {"n2": "offline: process_gone"}), within=5 * H)
        await cluster.set_state(PortState.OPEN, ("n2", "n2"), ("n1", "n2"))
        await cluster.until_detected((n1, {}), (n2, {}), within=8 * H)
        (to / "evidence-with-reports.gz").write_bytes(await n1.content("/api/v1/evidence"))


def record_bundle(package: Path, path: Path, to: Path) -> None:
    """Keep a bundle of two sidecars beside real nodes, after n3 and then n2 were killed."""
    with closing(Home(path)) as home:
        version = Version(package, path / "sidecars")
        cluster = beside_nodes([version], home)
        cluster.nodes["n3"].kill()
        until_all([version], "n1 raft_health_check{check=peer_offline,peer=n3} 1")
        cluster.nodes["n2"].kill()
        until_all([version], "n1 raft_health_check{check=quorum_lost} 1")
        words = ("override", "set", "n3", "ignore", "--reason", "new disk", "--author", "ann")
        assert version.run(*words, "--url", version.url)[0] == 0
        assert version.run("bundle", "--to", str(path / "bundle.tar.gz"), "--url", version.url)[0] == 0
    copy_with_paths(path / "bundle.tar.gz", to / "bundle.tar.gz", {path: "/var/lib"})


def record_host(version: str, home: Path, to: Path) -> None:
    """Keep the files of a host on which ``setup`` has run beside a secured Vault, which is then killed."""
    with booted(1, home, "vault") as (host,), clusters_on([host], home, "vault"):
        host.run(f"apt install {released_package(home, version)}")
        host.run(YES)
        (to / "raft-exporter.join").write_text(without_secrets((host.root / JOIN_FILE).read_text()))
        shutil.copyfile(host.root / CONFIG, to / "raft-exporter.yml")
        require("the cluster is healthy", lambda: host.sh("raft-exporter health").stdout.startswith("ok"))
        host.run("systemctl kill --signal KILL vault")
        require(
            "the sidecar finds the outage", lambda: "quorum_lost" in host.run("raft-exporter events --json")
        )
        host.run("raft-exporter bundle --to bundle.tar.gz && systemctl stop raft-exporter")
        usual = {Path(find("vault")).parent: "/usr/bin", home: "/etc"}
        copy_with_paths(host.root / "root/bundle.tar.gz", to / "host-bundle.tar.gz", usual)
        (database,) = host.root.glob("var/lib/raft-exporter/*.db")
        shutil.copyfile(database, to / "host-state.db")


def copy_with_paths(bundle: Path, to: Path, paths: dict[Path, str]) -> None:
    """Copy a bundle, and replace the folders of this machine in its JSON files."""
    with tarfile.open(bundle) as source, tarfile.open(to, "w:gz") as target:
        for member in source:
            content = source.extractfile(member).read()
            for folder, usual in paths.items() if member.name.endswith(".json") else ():
                content = content.replace(bytes(folder), usual.encode())
            member.size = len(content)
            target.addfile(member, io.BytesIO(content))


def without_secrets(text: str) -> str:
    """Return a join file with other tokens and passwords of the same length.

    The key of the CA stays, because later versions must be able to sign with it. No cluster trusts that CA.
    """
    for name, content in json.loads(text)["raft_exporter_join"]["vault"]["files"].items():
        if not content.startswith("-----BEGIN CERTIFICATE"):
            secret = content.strip()
            text = text.replace(json.dumps(secret)[1:-1], f"example-{name}".ljust(len(secret), "x"))
    return text


def main(version: str) -> None:
    """Record a release, which replaces the record of the user docs of the release before it."""
    to = RECORDED / version
    to.mkdir(exist_ok=True)
    with TemporaryDirectory() as name:

        def folder(name_of_folder: str) -> Path:
            (path := Path(name, name_of_folder)).mkdir()
            return path

        checkout = extract(version, Path(name, version))
        (LAST / "surface.txt").write_bytes(
            subprocess.check_output([sys.executable, surface.__file__, checkout])
        )
        shutil.copy(checkout / "docs/every-key.yml", LAST)
        (LAST / "observer.jsonl").write_bytes(record_observer(checkout, folder("observer")))
        asyncio.run(record_sidecar(checkout, folder("sidecar"), to))
        asyncio.run(record_reports(checkout, folder("reports"), to))
        record_bundle(checkout, folder("bundle"), to)
        record_host(version, folder("host"), to)


if __name__ == "__main__":
    main(*sys.argv[1:])
