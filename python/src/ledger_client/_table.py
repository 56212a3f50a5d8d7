"""Appending a table.

All of it is converted before anything is stored. The converted slices wait in a temporary file, so memory is bounded,
and a source that can be read only once works too.
"""

import pickle
import tempfile
from collections.abc import Iterable, Iterator
from functools import partial
from itertools import zip_longest
from typing import Any

import pyarrow
import pyarrow.compute as pc

from ._arrow import integer_type
from ._codes import ConfirmedCodes
from ._connection import Connection
from ._errors import LedgerError, OutcomeUnknownError, PartialTableError
from ._pipeline import PendingAppend, Pipeline
from ._schema import Schema
from ._table_encoder import Stored, TableEncoder
from ._target import Target
from ._writer import Writer, partition_of

_IN_MEMORY = 16 << 20  # bytes; a smaller table needs no file


class _Slice:
    """Converted rows, which are sent in several batches."""

    def __init__(self, schema: Schema, columns: list[Stored], new: dict[str, dict[str, int]]) -> None:
        self._schema, self._columns = schema, columns
        self.count = len(columns[0].array)
        codes = [
            [new[name][code] if isinstance(code, str) else code for code in column.codes]
            for name, column in zip(schema.names[1:], columns, strict=True)
        ]
        # A Pipeline confirms and corrects the codes in rows. These rows have each code of the slice once.
        self.code_rows = [list(row) for row in zip_longest(*codes, fillvalue=0)]
        self.confirmed_by: ConfirmedCodes | None = None
        self.packed: Any | None = None

    def column(self, at: int) -> Any:
        array, codes = self._columns[at]
        if not codes:
            return array
        kind = integer_type(self._schema.columns[at + 1])
        return pyarrow.array([row[at] for row in self.code_rows], kind).take(array)

    def records(self, rows: Any) -> bytes:
        """Returns the records at some positions, as the wire has them."""
        if self.packed is None:
            self.packed = self._pack()
        return bytes(self.packed.take(rows).buffers()[1][: len(rows) * self._schema.record.size])

    def _pack(self) -> Any:
        schema, end = self._schema, 0
        parts: list[Any] = []
        for at, (field, offset) in enumerate(zip(schema.columns[1:], schema.offsets[1:], strict=True)):
            if offset > end:
                parts.append(bytes(offset - end))
            parts.append(self.column(at).view(pyarrow.binary(field.size)).cast(pyarrow.binary()))
            end = offset + field.size
        joined = pc.binary_join_element_wise(*parts, bytes(schema.record.size - end), b"")
        return pyarrow.Array.from_buffers(pyarrow.binary(schema.record.size), self.count, [None, joined.buffers()[2]])


class _Batch(PendingAppend):
    def __init__(self, pipeline: Pipeline, part: _Slice, rows: Any) -> None:
        self._part, self._positions = part, rows
        super().__init__(pipeline, part.code_rows, None)
        self._count = len(rows)

    def _pack(self) -> bytes:
        return self._part.records(self._positions)

    def _changes(self, codes: ConfirmedCodes, c: Connection, deadline: float) -> list[tuple[int, int, int]]:
        if self._part.confirmed_by is codes:
            return []
        changes = super()._changes(codes, c, deadline)
        self._part.confirmed_by = None if changes else codes
        if changes:
            self._part.packed = None
        return changes


def append_table(writer: Writer, target: Target, encoder: TableEncoder) -> int:
    with tempfile.SpooledTemporaryFile(_IN_MEMORY) as spool:
        for columns in encoder.slices():
            pickle.dump(columns, spool, pickle.HIGHEST_PROTOCOL)
        new = encoder.add_strings()
        spool.seek(0)
        first = 0
        while first < encoder.rows:
            part = _Slice(target.schema, pickle.load(spool), new)
            _append_slice(writer, target, part, range(first, encoder.rows))
            first += part.count
    return encoder.rows


def _append_slice(writer: Writer, target: Target, part: _Slice, unsent: range) -> None:
    """unsent are the table's rows from the start of the slice on."""
    batches = [
        (destination, rows.slice(start, target.batch_max))
        for destination, rows in _route(target, part)
        for start in range(0, len(rows), target.batch_max)
    ]
    for done, (destination, rows) in enumerate(batches):
        try:
            writer.send(destination, partial(_submit, part, rows))
        except LedgerError as e:
            left = [positions for _, positions in batches[done:]]
            doubtful = [left.pop(0)] if isinstance(e, OutcomeUnknownError) else []
            if not unsent.start and not done and not doubtful:
                raise
            unknown = _ranges(doubtful, unsent.start, range(0))
            raise PartialTableError(e, unknown, _ranges(left, unsent.start, unsent[part.count :])) from e


def _submit(part: _Slice, rows: Any, pipeline: Pipeline) -> PendingAppend:
    batch = _Batch(pipeline, part, rows)
    pipeline.enqueue(batch)
    return batch


def _route(target: Target, part: _Slice) -> Iterator[tuple[Target, Any]]:
    """Yields the stream or each partition, with the positions of its rows."""
    if not target.parts:
        yield target, pc.indices_nonzero(pyarrow.repeat(True, part.count))
        return
    keys = part.column(target.schema.index(target.name_of(target.key)) - 1).dictionary_encode()
    by_key = [partition_of(key, len(target.parts)) for key in keys.dictionary.to_pylist()]
    by_row = pyarrow.array(by_key).take(keys.indices)
    for index in sorted(set(by_key)):
        yield target.parts[index], pc.indices_nonzero(pc.equal(by_row, index))


def _ranges(batches: Iterable[Any], first: int, rest: range) -> list[range]:
    """Returns the table's rows for positions in the slice that starts at first, followed by rest."""
    rows = sorted(first + position for positions in batches for position in positions.to_pylist())
    joined: list[range] = []
    for following in [*(range(row, row + 1) for row in rows), rest]:
        if joined and joined[-1].stop == following.start:
            joined[-1] = range(joined[-1].start, following.stop)
        elif following:
            joined.append(following)
    return joined
