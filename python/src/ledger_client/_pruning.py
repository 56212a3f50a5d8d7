"""Finds the records that an Arrow filter may accept, as one range of stored integers for each field.

Arrow has no public way to look into an expression. It can tell, though, whether a filter rules out a fragment whose
values have a known bound, so a binary search finds the widest bounds that it rules out. The server then skips segments
by these ranges. They may be too wide, because the filter itself is applied to whatever arrives.
"""

import re
from collections.abc import Callable, Iterable
from typing import Any

import pyarrow
import pyarrow.dataset

from ._columns import PARTITION, Column, Columns
from ._schema import Field
from ._values import to_decimal

_CONDITIONS_MAX = 16  # fields, which keeps a condition within the server's limit of 4 KiB


def mentioned(columns: Columns, expressions: Iterable[Any]) -> list[Column]:
    """Returns the columns that the expressions use, and perhaps others."""
    words = set(re.findall(r"\w+", " ".join(map(str, expressions))))
    by_position = "FieldPath" in words
    return [column for column in columns.all if by_position or column.name in words]


class Ranges:
    """The stored integers that a filter may accept."""

    def __init__(self, columns: Columns, expression: Any | None) -> None:
        self._columns, self._expression = columns, expression
        self._fields: dict[Field, range] = {}
        for column in mentioned(columns, [] if expression is None else [expression]):
            codes = columns.named.get(column.name)
            if column.is_ordered:
                self._fields[column.field] = self._narrow(column, self.of(column.field))
            elif codes and not codes.strings and column.field.size == 1 and not column.nullable:
                self._fields[column.field] = self._codes(column)

    def of(self, field: Field) -> range:
        return self._fields.get(field, field.limits)

    @property
    def is_empty(self) -> bool:
        return not all(self._fields.values())

    def filters(self) -> dict[str, Any]:
        """Returns the since, until and where of a scan. seq and the partition are left to its cursor."""
        filters: dict[str, Any] = {}
        conditions = []
        for field, values in self._fields.items():
            if field.name == "ts":
                filters["since"] = values.start if values.start > field.limits.start else None
                filters["until"] = values.stop if values.stop < field.limits.stop else None
            elif values != field.limits and field is not PARTITION and field.name != "seq":
                low, high = (to_decimal(value, field.scale) for value in (values.start, values.stop - 1))
                condition = f"{field.name} >= {low:f} && {field.name} <= {high:f}"
                if field.is_time and 0 in values:  # an absent time is in no range, but has 0 nanoseconds
                    condition = f"({condition} || {field.name} == 0)"
                conditions.append(condition)
        if conditions and not any(c.name[0].isdigit() for c in self._columns.all):  # a number could name such a field
            filters["where"] = " && ".join(conditions[:_CONDITIONS_MAX])
        return filters

    def equalities(self) -> list[str]:
        """Returns conditions such as sym == "ACME", for the strings that the filter demands."""
        texts = set(re.findall(r'"([\w .:/-]+)"', str(self._expression)))
        if not 0 < len(texts) <= _CONDITIONS_MAX:
            return []
        found = []
        for column in mentioned(self._columns, [self._expression]):
            if column.type != pyarrow.string() or column.field in self._fields:
                continue
            value = pyarrow.dataset.field(column.name)
            for text in texts:
                if all(map(self._excludes, (value < text, value > text, value.is_null()))):
                    found.append(f'{column.field.name} == "{text}"')
        return found

    def _narrow(self, column: Column, values: range) -> range:
        reference, unit = pyarrow.dataset.field(column.name), self._columns.unit
        below = _ruled_out(values, lambda v: self._excludes(reference <= column.value(v, unit)))
        values = values[below:]
        above = _ruled_out(values[::-1], lambda v: self._excludes(reference >= column.value(v, unit)))
        return range(values.start, values.stop - above)

    def _codes(self, column: Column) -> range:
        """Names are not in the order of their codes, so each is tried."""
        reference = pyarrow.dataset.field(column.name)
        name_of = self._columns.named[column.name].name_of
        codes = [code for code in column.field.limits if not self._excludes(reference == name_of(code))]
        return range(codes[0], codes[-1] + 1) if codes else range(0)

    def _excludes(self, guarantee: Any) -> bool:
        """Reports whether Arrow proves that the filter accepts no record for which the guarantee holds."""
        file_format = pyarrow.dataset.IpcFileFormat()
        fragment = file_format.make_fragment(pyarrow.py_buffer(b""), partition_expression=guarantee)
        dataset = pyarrow.dataset.FileSystemDataset([fragment], self._columns.schema, file_format)
        try:
            return not list(dataset.get_fragments(self._expression))
        except pyarrow.ArrowException:  # such as a bound that has no exact value in the type of a literal
            return False


def _ruled_out(values: range, excludes: Callable[[int], bool]) -> int:
    """Returns how many of the first values are ruled out. excludes reports that for all values up to one."""
    if not values or not excludes(values.start):
        return 0
    proven, most = 1, abs(values.stop - values.start)  # len() is limited to 63 bits
    while proven < most:
        middle = (proven + most + 1) // 2
        if excludes(values[middle - 1]):
            proven = middle
        else:
            most = middle - 1
    return proven
