"""The commands in the tables of Recovery, which the tests run as they stand there."""

import re

from tests.systems.manual import ROOT


def table_commands(heading, system):
    """Return the commands in a system's row of the first table below a heading. OpenBao has Vault's row."""
    section = re.split(rf"(?m)^#+ {heading}\n", (ROOT / "docs/recovery.md").read_text())[1]
    name = "Vault" if system == "openbao" else system.title()
    return re.findall(r"`(\w+ [^`]+)`", re.search(rf"(?m)^ *\| {name}\b.*", section)[0])
