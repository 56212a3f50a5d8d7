"""The IDs that Stream.find is given, and its result. An empty result must mean that no record has the IDs."""

from collections.abc import Container
from decimal import Decimal
from numbers import Integral
from typing import Any
from uuid import UUID

lazy import pyarrow

from . import _notes
from ._meanings import Codes
from ._params import as_list, exact_item
from ._reader import Reader
from ._schema import Field
from ._to_frames import ToFrames
from ._values import is_missing


class Found(list[dict[str, Any]], ToFrames):
    """The records of Stream.find. Its frames and tables have all of them, even after a change to the list."""

    def __init__(self, reader: Reader) -> None:
        self._decoder, self._steps = reader._decoder, list(reader._remaining())
        for step in self._steps:
            self.extend(self._decoder.record(step, index) for index in range(step.length(reader._schema)))

    def __reduce__(self) -> tuple[Any, ...]:
        """A copy is a plain list, because it has no client."""
        return list, (list(self),)

    def to_arrow(self, *, portable: bool = False, names: bool = True) -> pyarrow.Table:
        """Returns the records as a table. See Reader.to_arrow."""
        self._decoder.check_table(portable)
        return self._decoder.table(self._steps, portable, names)

    def _named_columns(self) -> dict[str, Codes]:
        return self._decoder.named_columns()

    def _dictionary_columns(self) -> Container[str]:
        return self._decoder.dictionary_columns()


def id_list(ids: object, field: Field) -> list[Any]:
    values = as_list(ids)
    if values is None:
        values = [exact_item(ids)]
    kinds = (str, UUID, Integral, Decimal, float) if field.scale else (str, UUID, Integral)
    for at, value in enumerate(values):
        if is_missing(value):
            raise TypeError(f"ID {at} is {value}: leave out missing values, as with dropna()")
        is_time = field.is_time and hasattr(value, "tzinfo")
        is_mask = isinstance(value, bool) and field.size > 1  # a field of one byte may hold truth values
        if is_mask or not (isinstance(value, kinds) or is_time):
            raise TypeError(f"ID {at} must be a string, an int or a UUID, got {value!r:.80}")
        if value == "":
            raise ValueError("an empty string is no ID")
    return values


def warn_of_misses(stream: str, field: Field, values: list[Any], records: list[dict[str, Any]]) -> None:
    """Warns of the IDs without a record that were probably changed when they were read from a file."""
    found = {str(record[field.name]) for record in records}
    missed = [value for value in values if str(value) not in found]
    numbers = [value for value in missed if isinstance(value, Integral)]
    padded = [value for value in missed if isinstance(value, str) and value != value.strip()]
    if numbers and field.is_id:
        reason = "IDs are text, and a number has lost any leading zeros: read them as strings"
        _notes.warn(stream, f"no record has the {field.name} {numbers[0]}; {reason}")
    if padded:
        _notes.warn(stream, f"no record has the {field.name} {padded[0]!r:.80}, which begins or ends with a space")
