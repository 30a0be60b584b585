"""The commands of the manual, which the tests run as they stand there."""

import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs" / "getting-started.md").read_text()
BY_HAND = (
    (ROOT / "deploy/examples/README.md").read_text().partition("\n## Set up by hand")[2].partition("\n## ")[0]
)


def blocks(language, page=PAGE):
    return re.findall(rf"^ *```{language}\n(.*?)^ *```$", page, re.MULTILINE | re.DOTALL)
