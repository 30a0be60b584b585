"""What Getting started tells a new user to load into Prometheus."""

import re
from pathlib import Path
from typing import Final, NamedTuple

import yaml

from raft_exporter.config.durations import parse_duration
from raft_exporter.runtime.packaged_files import ALERT_FILE


class Guide(NamedTuple):
    """The scrape job and the rules of one checkout. ``scrape_interval`` is in seconds."""

    checkout: Path
    scrape_interval: int
    series: str

    @classmethod
    def of(cls, checkout: Path) -> Guide:
        """Read them from the text of its guide."""
        text = (checkout / "docs/getting-started.md").read_text()
        (job,) = yaml.safe_load(re.findall(r"^scrape_configs:\n((?: .*\n)+)", text, re.MULTILINE)[0])
        (series,) = job.get("params", {}).get("series", ["all"])
        interval = round(parse_duration(job["scrape_interval"]))
        return cls(checkout, interval, series)

    @property
    def rule_files(self) -> list[Path]:
        """The files that its command ``rules`` writes."""
        return [self.checkout / "rules" / ALERT_FILE]


GUIDE: Final = Guide.of(Path(__file__).resolve().parents[1])
