"""Finds the summaries that only repeat a headline, so that a terminal can leave them out."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Final

_VERB: Final = re.compile(r" (?:is|are|has|have) ")
_FILLERS: Final = {"a", "an", "is", "are", "has", "have"}


def without_repetitions(summaries: Iterable[str], headline: str) -> Iterator[str]:
    """Yield each summary whose first sentence is neither in the headline nor in an earlier summary.

    For example, "n2 and n3 have a full disk" already says "n3 has a full disk" and "n3's disk is full".
    """
    said = _sentences(headline)
    for summary in summaries:
        sentences = _sentences(summary)
        if not any(_repeats(sentences[0], each) for each in said):
            said += sentences
            yield summary


def _repeats(sentence: str, earlier: str) -> bool:
    """Return whether a sentence equals an earlier one, or says the same about one of its subjects."""
    subjects, *predicate = _VERB.split(earlier, maxsplit=1)
    subject, *rest = _words(sentence) or [""]
    is_same_claim = bool(predicate) and sorted(rest) == sorted(_words(predicate[0]))
    return sentence == earlier or (subject in _words(subjects) and is_same_claim)


def _sentences(text: str) -> list[str]:
    return text.removesuffix(".").split(". ")


def _words(text: str) -> list[str]:
    return [word.removesuffix(",").removesuffix("'s") for word in text.split() if word not in _FILLERS]
