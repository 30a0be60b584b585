"""The recipes in Operations, which the tests run as they stand there."""

import re
import textwrap

from tests.systems.manual import ROOT, blocks

PAGE = (ROOT / "docs/operations.md").read_text()


def recipe(heading):
    section = re.split(r"(?m)^##", re.split(rf"(?m)^#+ {heading}\n", PAGE)[1])[0]
    return [textwrap.dedent(each) for each in blocks("sh", section)]
