"""The columns of a dataset, and how they follow from the stored values."""

from collections.abc import Iterable
from typing import Any, NamedTuple

import pyarrow

from . import _arrow
from ._dictionary import Dictionary, listed
from ._errors import LedgerError
from ._meanings import Codes
from ._portable import nanos_name, portable_column, portable_table, time_in_microseconds
from ._schema import Field
from ._target import Target
from ._transpose import stored_table
from ._values import to_decimal
from ._words import code_names, stored_name, with_names

PARTITION = Field("partition", "u16")
FOR_SQL = "sql"  # DuckDB's decimals, and null for no string or time


class Column(NamedTuple):
    name: str
    field: Field  # that stores it; ts stores both ts and ts_ns
    type: Any
    nullable: bool

    @property
    def is_ordered(self) -> bool:
        """Whether every record has a value, and a greater stored integer never has a smaller one."""
        return not self.nullable and self.type != pyarrow.string()

    def value(self, stored: int, unit: str) -> Any:
        """Returns what an ordered column holds for a stored integer."""
        if pyarrow.types.is_timestamp(self.type):
            return pyarrow.scalar(time_in_microseconds(stored, unit), self.type)
        if pyarrow.types.is_decimal(self.type):
            return pyarrow.scalar(to_decimal(stored, self.field.scale), self.type)
        return pyarrow.scalar(min(stored, 2**63 - 1), self.type)  # seq is stored without a sign


def for_engine(kind: Any, decimals: str | None) -> Any:
    """Returns a decimal type with which an engine can compute. No type suits both: DuckDB cannot read 256 bits."""
    if not decimals or not pyarrow.types.is_decimal(kind):
        return kind
    if decimals == "pandas":  # a product has the digits of both factors, and Arrow does not widen the type for them
        return pyarrow.decimal256(kind.precision, kind.scale)
    # Up to 18 digits, DuckDB converts to a narrower integer, in which products overflow.
    return pyarrow.decimal128(max(kind.precision, 19), kind.scale)


class Columns:
    """The types never change, because an engine plans a query with the types before it scans."""

    def __init__(
        self, target: Target, dictionary: Dictionary, nulls: dict[str, int], decimals: str | None, names: bool
    ) -> None:
        known = {name: c for name, c in target.meanings.named().items() if names and not c.warning}  # never a guess
        # The fields whose values are shown as words.
        self.named: dict[str, Codes] = {n: c for n, c in known.items() if c.are_own or n not in dictionary.texts}
        if decimals == FOR_SQL:
            optional = [f for f in target.schema.fields if f.is_time or (f.name in dictionary.texts and not f.scale)]
            nulls = {f.name: 0 for f in optional} | target.meanings.nulls
        self._declared = target.meanings.declared_nulls()
        nulls = self._declared | nulls
        self.unit, self._stream, self._nulls = target.schema.unit, target.name, nulls
        empty = _arrow.records_table(target, stored_table(target, []), dictionary, nulls, raw=False)
        portable = portable_table(with_names(empty, self.named, appendable=decimals != FOR_SQL)).schema
        # Polars adds up an int32 column in 32 bits, and wraps without an error.
        narrow = {f.name for f in portable if f.type == pyarrow.int32() and f.name in target.schema.names}
        widened = [f.with_type(pyarrow.int64()) if f.name in narrow else f for f in portable]
        self._optional_times = {f.name for f in target.schema.fields if f.is_time and f.name != "ts"}
        widened = [f.with_nullable(True) if f.name in self._optional_times else f for f in widened]
        self.schema = pyarrow.schema([f.with_type(for_engine(f.type, decimals)) for f in widened], portable.metadata)
        fields = {f.name: f for f in ((PARTITION,) if target.parts else ()) + target.schema.columns}
        times = {nanos_name(name, fields): f for name, f in fields.items() if f.is_time}
        stored = {stored_name(name, fields): fields[name] for name in self.named}
        self.all = [Column(f.name, (times | stored | fields)[f.name], f.type, f.nullable) for f in self.schema]
        self._strings: dict[str, tuple[list[str], Any]] = {}  # by field: its texts, and an array of them by code

    def check(self, columns: Iterable[Column], dictionary: Dictionary) -> None:
        """Refuses to show the codes of a dictionary as numbers, or as the words of Ledger's own codes."""
        for column in columns:
            field, codes = column.field, self.named.get(column.name)
            expects_numbers = column.type != pyarrow.string() or (codes is not None and not codes.are_own)
            if expects_numbers and field.name in dictionary.texts and not field.scale:
                raise LedgerError(
                    f"{self._stream}: {field.name} had no strings when the dataset was created: call dataset() again"
                )

    def convert(self, stored: Any, columns: list[Column], dictionary: Dictionary, partition: int) -> Any:
        """Returns a table of the columns, given one of the stored values."""
        arrays = []
        for column in columns:
            if column.field is PARTITION:
                arrays.append(pyarrow.repeat(pyarrow.scalar(partition, column.type), stored.num_rows))
            else:
                arrays.append(self._convert(stored[column.field.name].combine_chunks(), column, dictionary))
        return pyarrow.Table.from_arrays(arrays, schema=pyarrow.schema(self.schema.field(c.name) for c in columns))

    def _convert(self, stored: Any, column: Column, dictionary: Dictionary) -> Any:
        field, codes = column.field, self.named.get(column.name)
        if field.is_id:
            return code_names(stored, codes) if codes else stored
        stored = _arrow.with_nulls(stored, self._nulls.get(field.name))
        if self._declared.get(field.name) != self._nulls.get(field.name):  # the caller has named a further one
            stored = _arrow.with_nulls(stored, self._declared.get(field.name))
        # The nanoseconds keep their 0: with a null, pandas would round the column.
        if field.is_time and column.name != field.name:
            return stored
        if field.name in self._optional_times:
            stored = _arrow.with_nulls(stored, 0)
        if codes:
            if codes.are_own and field.name in dictionary.texts:
                stored = self._decode(stored, field, dictionary.texts[field.name])
            return code_names(stored, codes)
        if column.type == pyarrow.string():
            return self._decode(stored, field, dictionary.texts.get(field.name, []))
        return portable_column(column.name, _arrow.typed(stored, field, self.unit, None)).cast(column.type)

    def _decode(self, codes: Any, field: Field, texts: list[str]) -> Any:
        known, strings = self._strings.get(field.name, (None, None))
        if strings is None or known is not texts:
            strings = pyarrow.array([listed(texts, code) for code in range(len(texts) + 1)], pyarrow.string())
            self._strings[field.name] = texts, strings
        try:
            return strings.take(codes)
        except IndexError:  # a code has no string
            return _arrow.typed(codes, field, self.unit, texts)
