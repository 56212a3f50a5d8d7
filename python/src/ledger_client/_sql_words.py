"""Makes a word such as 'buy' in SQL select what it selects in a query, or refuses the statement.

Strings that nothing declares stay as they are stored, because statements compare with them and return them.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from ._errors import UnsupportedError
from ._meanings import Meanings
from ._stream import Stream


def fields_in_other_case(meanings: Meanings) -> list[str]:
    """Returns the fields that may have BUY for buy, so that a comparison must ignore the case."""
    return [
        name
        for name, codes in meanings.spelled().items()
        if any(text != word and text.lower() == word for text, word in codes.words.items())
    ]


def strings_in(nodes: list[dict[str, Any]], params: object) -> set[str]:
    """Returns the strings among the constants and the parameters of a parsed statement."""
    literals = [node["literal"] for node in nodes if node.get("class") == "CONSTANT"]
    return {*(literal["text"] for literal in literals if literal["kind"] == "STRING"), *_strings(params)}


def _strings(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, Mapping):
        yield from _strings(list(value.values()))
    elif isinstance(value, (list, tuple)):
        for item in value:
            yield from _strings(item)


def check_words(stream: Stream, fields_read: set[str], strings: set[str]) -> None:
    """Refuses a word that would miss the records which spell it otherwise, as 'buy' misses B."""
    named = {text.lower() for text in strings}
    for name, codes in stream._target.meanings.spelled().items():
        words = strings.intersection(codes.words.values())
        missed = {text for text, word in codes.words.items() if word in words and text.lower() not in named}
        if name not in fields_read or not missed:
            continue
        held = {row[name] for row in stream._run_query("query", {"by": name, "partial": "true"}, raw=False)}
        if text := min(missed & held, default=None):
            raise UnsupportedError(
                f"{stream.name}: '{codes.words[text]}' does not match {text!r} in the {codes.role} {name}; "
                f"compare with the stored strings, which are {', '.join(sorted(filter(None, held)))}"
            )
