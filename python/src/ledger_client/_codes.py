"""The dictionary codes that hold on one connection.

A restore takes a dictionary back, and its lost codes then go to other strings. The server ends the connections that
have such codes. So the codes of an Encoder are only a guess, until the connection that sends the batch confirms them.
"""

from collections.abc import Sequence
from typing import Any

from . import _dictionary
from ._connection import Connection
from ._dictionary import StringCode
from ._errors import LedgerError
from ._target import Target

REQUEST_MAX = 4096  # so many strings fit in one request, however they are escaped


class ConfirmedCodes:
    """Is not thread safe."""

    def __init__(self, target: Target) -> None:
        self._target = target
        self._codes: dict[int, dict[str, int]] = {}  # by position in a row

    def changes(self, c: Connection, rows: Sequence[Sequence[Any]], deadline: float) -> list[tuple[int, int, int]]:
        """Returns the row, the position and the right value of each code that does not hold."""
        found: list[tuple[int, int, int]] = []
        for at, column in enumerate(zip(*rows, strict=True)):
            if StringCode not in map(type, column):
                continue
            objects = dict(zip(map(id, column), column, strict=True)).values()  # two strings may have one guess
            guesses = [value for value in objects if isinstance(value, StringCode)]
            codes = self._confirm(c, at, [guess.text for guess in guesses], deadline)
            if wrong := {id(v): StringCode.of(v.text, codes[v.text]) for v in guesses if codes[v.text] != v}:
                found += ((i, at, wrong[id(value)]) for i, value in enumerate(column) if id(value) in wrong)
        return found

    def _confirm(self, c: Connection, at: int, texts: list[str], deadline: float) -> dict[str, int]:
        field, codes = self._target.schema.columns[at + 1], self._codes.setdefault(at, {})
        missing = [text for text in dict.fromkeys(texts) if text not in codes]
        for start in range(0, len(missing), REQUEST_MAX):
            more = _dictionary.intern(c, self._target, field.name, missing[start : start + REQUEST_MAX], deadline)
            if max(more.values()) not in field.limits:
                raise LedgerError(f"{self._target.name}: a code no longer fits {field}; use a newer version")
            codes.update(more)
        return codes
