"""Copies the command samples in docs/samples into the manual. ``make pictures`` records those files.

A page asks for the sample docs/samples/NAME.txt with the line ``<!-- sample: NAME -->`` above a code block.
"""

import re
from collections.abc import Mapping
from pathlib import Path
from typing import Final

_REPOSITORY: Final = Path(__file__).resolve().parents[1]
FOLDER: Final = _REPOSITORY / "docs" / "samples"
MARKER: Final = re.compile(r"<!-- sample: (\S+) -->")
_BLOCK: Final = re.compile(rf"^{MARKER.pattern}\n```text\n(?s:.*?)^```$", re.MULTILINE)


def pages() -> list[Path]:
    """Return the pages that can show samples."""
    return [_REPOSITORY / "README.md", *sorted((_REPOSITORY / "docs").glob("*.md"))]


def recorded() -> dict[str, str]:
    """Return the text of each sample by its name."""
    return {file.stem: file.read_text(encoding="utf-8") for file in sorted(FOLDER.glob("*.txt"))}


def embedded(page: str, samples: Mapping[str, str]) -> str:
    """Return the text of a page with these samples. ValueError if a marker lacks its block or its sample."""

    def filled(block: re.Match[str]) -> str:
        if block[1] not in samples:
            raise ValueError(f"sample {block[1]}: expected the file docs/samples/{block[1]}.txt")
        return f"<!-- sample: {block[1]} -->\n```text\n{samples[block[1]]}```"

    if without_block := MARKER.findall(_BLOCK.sub("", page)):
        raise ValueError(
            f"sample {without_block[0]}: expected a block of ```text on the line below its marker"
        )
    return _BLOCK.sub(filled, page)


def main() -> None:
    """Update all pages."""
    samples = recorded()
    for page in pages():
        page.write_text(embedded(page.read_text(encoding="utf-8"), samples), encoding="utf-8")


if __name__ == "__main__":
    main()
