"""Run the parts of a tier. The result of each is recorded, so a second run continues the first one.

``make test-PART`` runs one part. tests/parts.py assigns each test to its part.
"""

import argparse
import json
import os
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Final

TIERS: Final = {
    "nightly": ("lab", "exam"),
    "release": (
        *("packages", "image", "charts", "slow-engine", "other", "alone", "year", "chaos"),
        *("vault", "openbao", "nomad", "consul", "rqlite"),
    ),
}
"""The tier of each change is .ci/run."""

RESULTS: Final = Path("build/results")


def current_commit() -> str | None:
    """Return the commit of the checkout. None if it has changes, because no name describes those."""
    if _git("status", "--porcelain"):
        return None
    return _git("rev-parse", "HEAD")


def _git(*words: str) -> str:
    return subprocess.check_output(["git", *words], text=True).strip()


def result_of(part: str, commit: str | None) -> tuple[str, int]:
    """Return the last result of a part on a commit, and the seconds that it took."""
    try:
        record = json.loads(_file_of(part, commit).read_text())
    except FileNotFoundError, ValueError:
        return "not run", 0
    return record["result"], record["seconds"]


def _file_of(part: str, commit: str | None) -> Path:
    return RESULTS / (commit or "uncommitted") / f"{part}.json"


def run_part(part: str, commit: str | None) -> None:
    """Run all tests of a part, and record the result. A missing program is a failure."""
    began = time.monotonic()
    environment = os.environ | {"CI": "true", "PYTEST_ADDOPTS": ""}
    code = subprocess.call(["make", f"test-{part}", "ARGS="], env=environment)
    result = "failed" if code else "passed"
    if current_commit() != commit:
        result = "files changed"
    record = {"commit": commit, "result": result, "seconds": round(time.monotonic() - began)}
    file = _file_of(part, commit)
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(f"{json.dumps(record)}\n")


def run_tier(tier: str, chosen: Sequence[str] = ()) -> bool:
    """Run the ``chosen`` parts, or all that have not passed on this commit. Return whether they pass."""
    commit = current_commit()
    due = chosen or [part for part in TIERS[tier] if not commit or result_of(part, commit)[0] != "passed"]
    for part in due:
        run_part(part, commit)
    print(f"\nThe {tier} tier, on {commit or 'uncommitted changes'}:")
    for part in TIERS[tier] if commit else due:
        result, seconds = result_of(part, commit)
        print(f"  {part:12} {result:14} {seconds / 60:5.1f} min")
    return all(result_of(part, commit)[0] == "passed" for part in due)


def main() -> int:
    """Return 1 if a part has failed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tier", choices=TIERS)
    parser.add_argument("parts", nargs="*", help="run only these, even if they have passed")
    parser.add_argument("--list", action="store_true", help="print the parts as JSON")
    options = parser.parse_args()
    parts = TIERS[options.tier]
    if unknown := [part for part in options.parts if part not in parts]:
        parser.error(f"expected one of {', '.join(parts)}, got {unknown[0]}")
    if options.list:
        print(json.dumps(parts))
        return 0
    return 0 if run_tier(options.tier, options.parts) else 1


if __name__ == "__main__":
    sys.exit(main())
