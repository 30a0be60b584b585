"""Renew the pictures and the command samples of the manual from a real incident (root, 15 minutes)."""

import shutil
import tempfile
from collections.abc import Iterable
from contextlib import ExitStack
from pathlib import Path
from typing import Final

import click
import msgspec
from playwright.sync_api import Page

from generators import samples
from generators.pictures import history
from generators.pictures.camera import Frame, camera
from generators.pictures.dashboards import draw_dashboards
from generators.pictures.play import play
from generators.pictures.site import installed
from generators.pictures.timeline import document
from raft_exporter.cli.exit_codes import reported
from raft_exporter.runtime.errors import DemoError
from raft_exporter.views.markdown import escaped

_REPOSITORY: Final = Path(__file__).resolve().parents[2]
FOLDER: Final = _REPOSITORY / "docs" / "pictures"
STYLES: Final = (
    _REPOSITORY / "raft_exporter" / "web" / "static" / "page.css",
    Path(__file__).with_name("alerts.css"),
)
FRAMES: Final = {"page": Frame(1440, 1), "page-outage": Frame(1440, 1), "alerts": Frame(992, 1.5)}
"""The pictures that have a light and a dark version, by name."""


@click.command(help=__doc__)
@click.option(
    "--grafana",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    help="The folder `public` of Grafana 12.2, for the pictures of the dashboards.",
)
@click.option("--logs", type=click.Path(path_type=Path), help="Keep the hosts' files in this new directory.")
@reported
def main(grafana: Path | None, logs: Path | None) -> None:
    """Run the incident. The manual changes only if the whole run succeeds."""
    if grafana is None:
        click.echo(
            "Left out: the pictures of the dashboards. "
            "They need GRAFANA=DIR, the folder `public` of Grafana 12.2."
        )
    elif not (grafana / "build" / "assets-manifest.json").exists():
        raise click.UsageError(
            f"--grafana: expected Grafana's folder `public`, with `build` in it, got {grafana}"
        )
    if logs is not None and logs.exists():
        raise click.UsageError(f"--logs: expected a new directory, but {logs} exists")
    with ExitStack() as stack:
        home = (
            logs or Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="raft-pictures-")))
        ).resolve()
        for name in ("samples", "pictures"):
            (home / name).mkdir(parents=True)
        _record(home, grafana)
        shutil.copytree(home / "samples", samples.FOLDER, dirs_exist_ok=True)
        shutil.copytree(home / "pictures", FOLDER, dirs_exist_ok=True)
    samples.main()
    click.echo("Look at docs/pictures, and check that docs/incident.md still describes its samples.")


def _record(home: Path, grafana: Path | None) -> None:
    """Write the samples and the pictures to their folders in ``home``."""

    def keep(name: str, text: str) -> None:
        click.echo(f"sample {name}")
        (home / "samples" / f"{name}.txt").write_text(text, encoding="utf-8")

    with installed(home, keep) as site, camera(home / "pictures") as taken:

        def look(name: str, url: str) -> None:
            def live(page: Page) -> None:
                page.set_extra_http_headers({"Authorization": site.authorization})
                page.goto(url)
                page.locator("#live[data-live=live]").wait_for()

            taken.take(name, FRAMES[name], live)

        moments = play(site, keep, look)
        (home / "incident.json").write_bytes(msgspec.json.encode([moments, site.receiver.notifications]))
        incident = history.incident(site.prometheus, moments, site.receiver.notifications)
        drawn = document(incident, [style.read_text() for style in STYLES])
        taken.take("alerts", FRAMES["alerts"], lambda page: page.set_content(drawn))
        if grafana is not None:
            draw_dashboards(taken, grafana, site.prometheus, moments)
        refuse_private(home / "samples", [*site.secrets, str(home), str(_REPOSITORY)])


def refuse_private(folder: Path, private: Iterable[str]) -> None:
    """Raise DemoError if a file in a folder contains one of these texts. The error does not show the text."""
    for text in private:
        for file in sorted(folder.iterdir()):
            if any(form in file.read_text(encoding="utf-8") for form in (text, escaped(text))):
                raise DemoError(f"sample {file.stem}: expected no secret, and no path of this machine")


if __name__ == "__main__":
    main()
