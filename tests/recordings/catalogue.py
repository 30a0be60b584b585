"""The list of the recordings, from catalogue.yml."""

from pathlib import Path

import msgspec
import yaml

FOLDER = Path(__file__).parent


class Entry(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """``wrong`` has the answers that today's code gets wrong, each with the reason."""

    name: str
    story: str
    steps: str = ""
    variant: str = ""
    has: str = ""
    wrong: dict[str, str] = {}

    @property
    def system(self):
        return self.name.partition("-")[0]

    @property
    def all_steps(self):
        return self.steps or self.name.partition("-")[2]

    @property
    def file(self):
        return FOLDER / "files" / f"{self.name}.json.xz"


CATALOGUE = {
    name: msgspec.convert(fields | {"name": name}, Entry)
    for name, fields in yaml.safe_load((FOLDER / "catalogue.yml").read_text()).items()
}
