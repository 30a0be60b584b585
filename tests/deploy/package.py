"""The description from which the .deb and the .rpm are built."""

from pathlib import Path

import yaml

ROOT = Path(__file__).parents[2]
PACKAGE = yaml.safe_load((ROOT / "deploy/packages/nfpm.yaml").read_text())
