"""The shapes that a seed draws."""

import random

import pytest

from tests.exam.shapes import Shape, drawn


def shapes(system, *steps, text=""):
    return [drawn(system, "example", steps, random.Random(seed), text) for seed in range(100)]


def test_the_seeds_draw_each_value_of_each_part():
    found = shapes("openbao")
    assert found == shapes("openbao")
    assert {part: {getattr(each, part) for each in found} for part in Shape.__struct_fields__} == {
        "oldest": {False, True},
        "voters": {3, 4, 5, 6},
        "non_voters": {0, 1},
        "cleanup": {False, True},
        "wal": {False},
        "write_probe": {False, True},
        "scrape_interval": {5, 15, 60},
    }
    assert {each.wal for each in shapes("vault")} == {False, True}


def test_a_shape_fits_its_system_and_its_steps():
    found = shapes("nomad", "removed-voter-stays-dead", "token-expires")
    assert {(each.oldest, each.voters, each.non_voters, each.cleanup) for each in found} == {
        (False, voters, 0, True) for voters in (4, 5, 6)
    }


def test_the_text_of_a_shape_repeats_it_with_any_seed():
    shape = Shape(oldest=True, voters=6, non_voters=1, cleanup=True, scrape_interval=30)
    assert set(shapes("openbao", text=str(shape))) == {shape}
    assert {each.voters for each in shapes("openbao", text="voters=5")} == {5}


@pytest.mark.parametrize("text", ["voters=9", "voters", "size=3", "non_voters=1"])
def test_an_impossible_shape_is_refused(text):
    with pytest.raises(ValueError, match=text.partition("=")[0]):
        shapes("vault", text=text)
