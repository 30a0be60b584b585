"""scripts/licenses.py lets no file into the archive without its licence."""

import pytest

from scripts.licenses import Package, write


@pytest.fixture
def package(tmp_path):
    def package(name, licence, has_text=True):
        (tmp_path / f"{name}.txt").write_text(f"The licence of {name}")
        return Package(
            name, licence, {tmp_path / name}, {"LICENSE": tmp_path / f"{name}.txt"} if has_text else {}
        )

    return package


def test_only_the_licences_of_bundled_packages_are_written(package, tmp_path):
    packages = [package("boot", "GPL-2.0 WITH Bootloader-exception"), package("sqlite", "blessing", False)]
    write(
        {tmp_path / "boot", tmp_path / "sqlite"},
        [*packages, package("readline", "GPL-3.0-only")],
        tmp_path / "out",
    )
    assert {path.name: path.read_text() for path in (tmp_path / "out").rglob("*") if path.is_file()} == {
        "LICENSE": "The licence of boot",
        "INDEX": "boot: GPL-2.0 WITH Bootloader-exception\nsqlite: blessing\n",
    }


@pytest.mark.parametrize(
    ("bundled", "error"),
    [
        ("readline", "expected a permissive licence"),
        ("silent", "expected the text"),
        ("other", "found none for"),
    ],
)
def test_the_build_fails_for_the_gpl_a_missing_text_and_an_unknown_file(package, tmp_path, bundled, error):
    with pytest.raises(SystemExit, match=error):
        write(
            {tmp_path / bundled},
            [package("readline", "GPL-3.0-only"), package("silent", "MIT", False)],
            tmp_path,
        )
