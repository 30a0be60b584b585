"""The recipes in the manual and in deploy/, which the tests run as they stand there."""

import re
import textwrap

from tests.systems.manual import ROOT, blocks

BACKUP, EXAMPLES = "../deploy/backup/README", "../deploy/examples/README"
WRITE_PROBE_BY_HAND = "Turn on the write probe by hand", EXAMPLES


def recipe(heading, page="operations"):
    text = (ROOT / "docs" / f"{page}.md").read_text()
    section = re.split(r"(?m)^##", re.split(rf"(?m)^#+ {heading}\n", text)[1])[0]
    return [textwrap.dedent(each) for each in blocks("sh", section)]
