"""The IDs that Stream.find is given. An empty result must mean that no record has them."""

from decimal import Decimal
from numbers import Integral
from typing import Any
from uuid import UUID

from . import _notes
from ._params import as_list, exact_item
from ._schema import Field
from ._values import is_missing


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
