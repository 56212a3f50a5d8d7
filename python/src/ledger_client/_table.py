"""Appending a table.

All of it is converted before anything is stored. The converted slices wait in a temporary file, so memory is bounded,
and a source that can be read only once works too.
"""

import pickle
import tempfile
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import zip_longest
from typing import Any

import pyarrow
import pyarrow.compute as pc

from ._arrow import integer_type
from ._codes import ConfirmedCodes
from ._connection import Connection
from ._errors import LedgerError, OutcomeUnknownError, PartialTableError, ServerError
from ._pipeline import PendingAppend, Pipeline
from ._schema import Schema
from ._table_encoder import Stored, TableEncoder
from ._target import Target
from ._wire import Code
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


def append_table(writer: Writer, target: Target, reopen: Callable[[], Target], encoder: TableEncoder) -> int:
    with tempfile.SpooledTemporaryFile(_IN_MEMORY) as spool:
        for columns in encoder.slices():
            pickle.dump(columns, spool, pickle.HIGHEST_PROTOCOL)
        new = encoder.add_strings()
        spool.seek(0)
        first = 0
        while first < encoder.rows:
            part = _Slice(target.schema, pickle.load(spool), new)
            target = _append_slice(writer, target, reopen, part, range(first, encoder.rows))
            first += part.count
    return encoder.rows


def _append_slice(writer: Writer, target: Target, reopen: Callable[[], Target], part: _Slice, unsent: range) -> Target:
    """unsent are the table's rows from the start of the slice on. It returns the target for the next slice."""
    batches = _batches(target, part, pc.indices_nonzero(pyarrow.repeat(True, part.count)))
    begun = unsent.start > 0
    while batches:
        destination, rows = batches[0]
        try:
            try:
                writer.send(destination, partial(_submit, part, rows))
                batches.popleft()
                begun = True
            except ServerError as e:
                if e.code != Code.WRONG_PARTITION or not target.parts:
                    raise
                target = reopen()  # the set has grown, or a key has got another code
                if all(moved.id == destination.id for moved, _ in _route(target, part, rows)):
                    raise
                batches = _batches(target, part, pyarrow.concat_arrays([rest for _, rest in batches]).sort())
        except LedgerError as e:
            left = [positions for _, positions in batches]
            doubtful = [left.pop(0)] if isinstance(e, OutcomeUnknownError) else []
            if not begun and not doubtful:
                raise
            unknown = _ranges(doubtful, unsent.start, range(0))
            raise PartialTableError(e, unknown, _ranges(left, unsent.start, unsent[part.count :])) from e
    return target


def _batches(target: Target, part: _Slice, rows: Any) -> deque[tuple[Target, Any]]:
    return deque(
        (destination, routed.slice(start, target.batch_max))
        for destination, routed in _route(target, part, rows)
        for start in range(0, len(routed), target.batch_max)
    )


def _submit(part: _Slice, rows: Any, pipeline: Pipeline) -> PendingAppend:
    batch = _Batch(pipeline, part, rows)
    pipeline.enqueue(batch)
    return batch


def _route(target: Target, part: _Slice, rows: Any) -> Iterator[tuple[Target, Any]]:
    """Yields the stream or each partition, with its share of some positions."""
    if not target.parts:
        yield target, rows
        return
    keys = part.column(target.schema.index(target.name_of(target.key)) - 1).take(rows).dictionary_encode()
    by_key = [partition_of(key, len(target.parts)) for key in keys.dictionary.to_pylist()]
    by_row = pyarrow.array(by_key).take(keys.indices)
    for index in sorted(set(by_key)):
        yield target.parts[index], rows.filter(pc.equal(by_row, index))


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
