"""What the files of the recordings have, and what they must lack."""

import lzma
import random
import re

import pytest

from tests.exam import shapes
from tests.recordings.catalogue import CATALOGUE, FOLDER
from tests.recordings.run import examination_of

PRIVATE = re.compile(
    rb'hvs\.|"s\.\w{24}|-----BEGIN|"chain"|/(?:home|root|tmp|work)/'
    rb'|"assessment":\{|"restored"|"has_ticket":true'
)
"""Tokens of Vault and OpenBao, keys and certificates, paths of a machine, and conclusions."""


def test_each_entry_has_a_file_and_one_sentence():
    assert {each.file for each in CATALOGUE.values()} == set((FOLDER / "files").iterdir())
    assert [
        each.name for each in CATALOGUE.values() if not re.fullmatch(r"[A-Z](?!.*\. ).*\.", each.story)
    ] == []


@pytest.mark.parametrize("name", CATALOGUE)
def test_a_file_has_no_secret_no_path_of_a_machine_and_no_conclusion(name):
    assert PRIVATE.search(lzma.decompress(CATALOGUE[name].file.read_bytes())) is None


@pytest.mark.parametrize("name", CATALOGUE)
def test_the_examination_can_still_run_its_step(name):
    options = dict(each.removeprefix("--").split("=", 1) for each in examination_of(CATALOGUE[name]))
    system, variant, steps = options["system"], options["variant"], options["steps"].split(",")
    shape = shapes.drawn(system, variant, steps, random.Random(0), options["shape"])
    assert set(steps) <= set(shapes.possible(system, variant, shape))
