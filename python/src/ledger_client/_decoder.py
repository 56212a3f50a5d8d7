"""Turns the steps of a read into the records and tables that a caller sees."""

from collections.abc import Container, Iterable, Sequence
from functools import cached_property
from typing import Any

lazy import pyarrow

from . import _arrow
from ._ids import from_id
from ._meanings import Codes
from ._portable import portable_table
from ._scan import Scan, Step
from ._session import Nodes
from ._target import Target, with_meanings
from ._time import from_stored
from ._transpose import joined_pages, stored_table
from ._values import to_decimal
from ._words import with_names


def chosen_columns(target: Target, columns: Iterable[str]) -> list[str]:
    """Checks the argument columns of a read."""
    if isinstance(columns, str):
        raise TypeError(f"columns is a list of names, as in columns={columns.replace(',', ' ').split()}")
    names = list(columns)
    if not names:
        raise ValueError("columns is empty: name at least one, or leave it out to read all")
    for name in names:
        if name not in target.schema.names and not (target.parts and name == "partition"):
            raise ValueError(f"columns: no field {name!r:.80}; {target.unknown_field(name)}")
        if names.count(name) > 1:
            raise ValueError(f"columns has {name} twice")
    return names


class Decoder:
    """Belongs to one scan. columns are those that the caller wants, or None for all."""

    def __init__(self, nodes: Nodes, scan: Scan, nulls: dict[str, int], columns: Sequence[str] | None) -> None:
        self._nodes, self._scan, self._nulls, self._columns = nodes, scan, nulls, columns
        self._schema, self._raw = scan.target.schema, not scan.with_dictionary
        self._fields = [f for f in self._schema.columns[1:] if columns is None or f.name in columns]
        self._decodes = bool(nulls) or not self._raw or any(f.is_id for f in self._fields)
        self._page: Any = None  # the table of the last step that had one
        self._page_records: list[dict[str, Any]] = []

    @cached_property
    def target(self) -> Target:
        """Records and tables obey what was stated after the stream was opened too."""
        target = self._scan.target
        return target if self._raw else with_meanings(self._nodes, target, self._nodes.max_staleness)

    def record(self, step: Step, index: int) -> dict[str, Any]:
        record: dict[str, Any] = {"partition": step.partitions[index]} if step.partitions else {}
        if step.arrow is None:
            layout = self._schema.record
            record.update(zip(self._schema.names, layout.unpack_from(step.rows, index * layout.size), strict=True))
        else:
            if step.arrow is not self._page:
                self._page, self._page_records = step.arrow, step.arrow.to_pylist()
            record.update(self._page_records[index])
        if self._decodes:
            self._decode(record)
        return record if self._columns is None else {name: record[name] for name in self._columns}

    def named_columns(self) -> dict[str, Codes]:
        """Returns the columns whose codes have words. A raw read has none."""
        named = {} if self._raw else self.target.meanings.named()
        return {name: codes for name, codes in named.items() if self._columns is None or name in self._columns}

    def dictionary_columns(self) -> Container[str]:
        return self._scan.dictionary.texts

    def check_table(self, portable: bool) -> None:
        """Raises now what table would raise only after it has consumed records."""
        _arrow.load()
        if portable and self._raw:
            raise ValueError("portable and raw choose different types: leave out one")
        _ = self.target  # which asks the server

    def table(self, steps: Iterable[Step], portable: bool, names: bool) -> pyarrow.Table:
        target = self.target
        nulls = self._nulls if self._raw else target.meanings.nulls | self._nulls
        if self._scan.columns:
            stored = joined_pages(target, self._scan.columns, steps)
        else:
            stored = stored_table(target, steps)
        # Only now does the dictionary cover all steps.
        if self._columns:
            stored = stored.select(self._columns)
        table = _arrow.records_table(target, stored, self._scan.dictionary, nulls, self._raw)
        if self._columns:
            table = table.select(self._columns)
        if names:
            known = {name: codes for name, codes in self.named_columns().items() if not codes.warning}
            table = with_names(table, known, appendable=self._columns is None)
        if not portable:
            return table
        times = [f.name for f in target.schema.fields if f.is_time]
        with_null = target.meanings.declared_nulls() | self._nulls
        return portable_table(table, zeros=[name for name in times if name not in with_null])

    @cached_property
    def _declared_nulls(self) -> dict[str, int]:
        return {} if self._raw else self.target.meanings.declared_nulls()

    def _decode(self, record: dict[str, Any]) -> None:
        dictionary, declared = self._scan.dictionary, self._declared_nulls
        for field in self._fields:
            name = field.name
            stored = record[name]
            if stored in (self._nulls.get(name), declared.get(name)):
                record[name] = None
            elif field.is_id:
                record[name] = stored if isinstance(stored, str) else from_id(stored, field)  # Arrow has it as text
            elif self._raw:
                continue
            elif field.scale:
                record[name] = to_decimal(stored, field.scale)
            elif name in dictionary.texts:
                record[name] = dictionary.decode(name, stored)
            elif field.is_time:
                record[name] = from_stored(stored, self._schema.unit) if stored or name == "ts" else None
