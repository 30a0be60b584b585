"""The lines that a command adds if its host runs the sidecars of several systems."""

from collections.abc import Iterator

from raft_exporter.cli.sidecar_options import SidecarChoice
from raft_exporter.health.inputs.templates import for_system
from raft_exporter.health.verdict.status import MUTED, OK, UNKNOWN, headline
from raft_exporter.runtime.errors import ClientError
from raft_exporter.views.api_types import HealthView
from raft_exporter.views.problems import SUSPECTED, problem_texts
from raft_exporter.views.terminal.problems import Paragraph
from raft_exporter.web.client import SidecarClient


def health_of(client: SidecarClient) -> HealthView:
    """Return the health that a sidecar reports. It is unknown if the sidecar does not answer."""
    try:
        return client.health()
    except ClientError as error:
        return HealthView(UNKNOWN, (), str(error))


def other_systems(
    sidecars: SidecarChoice, asked: SidecarClient, command: str, *, only_problems: bool = False
) -> Iterator[Paragraph]:
    """Yield the lines that tell the user about the other systems on this host.

    The first line names the system that the output is about, such as Consul. For each other system that is
    not ok, two lines follow: its first problem, and the command that shows the details.

    With ``only_problems``, yield nothing if all other systems are ok.
    """
    if asked.system not in sidecars.candidates:
        return
    problems = list(_problems_of_others(sidecars, asked, command))
    if problems or not only_problems:
        yield Paragraph(f"This answer is about {asked.system}.")
    yield from problems


def _problems_of_others(sidecars: SidecarChoice, asked: SidecarClient, command: str) -> Iterator[Paragraph]:
    others = {system: health_of(each) for system, each in sidecars.candidates.items() if each is not asked}
    for system, found in others.items():
        word = headline(found.status, found.checks, found.confirming)
        if word not in {OK, MUTED}:
            first = next(
                (each.text for each in problem_texts(found) if each.stage in {word, SUSPECTED}), found.unknown
            )
            yield Paragraph(f"{system} also runs on this host. {word}: {first}", "bold")
            yield Paragraph(for_system(f"Run raft-exporter {command}", system), indented=True)
