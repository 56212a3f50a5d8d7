"""Appending a table.

All of it is converted before anything is stored. The converted slices wait in a Spool, so memory is bounded, and a
source that can be read only once works too.
"""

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
from ._errors import LedgerError, OutcomeUnknownError, PartialTableError, ServerError, describe_interrupt
from ._pipeline import PendingAppend, Pipeline
from ._schema import Schema
from ._spool import Spool
from ._table_encoder import Stored, TableEncoder
from ._target import Target
from ._wire import Code
from ._writer import Writer, partition_of


class _Slice:
    """Converted rows, which are sent in several batches."""

    def __init__(self, schema: Schema, columns: list[Stored], new: dict[str, dict[str, int]], numbers: str) -> None:
        self.numbers = numbers  # see Encoder.number_fields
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
        self._part, self.positions = part, rows
        super().__init__(pipeline, part.code_rows, None)
        self._count, self._numbers = len(rows), part.numbers

    def _pack(self) -> bytes:
        return self._part.records(self.positions)

    def _changes(self, codes: ConfirmedCodes, c: Connection, deadline: float) -> list[tuple[int, int, int]]:
        if self._part.confirmed_by is codes:
            return []
        changes = super()._changes(codes, c, deadline)
        self._part.confirmed_by = None if changes else codes
        if changes:
            self._part.packed = None
        return changes


class _Progress:
    """Tells which rows are stored. An interrupt can come after any statement, so it asks the batches themselves."""

    def __init__(self) -> None:
        self._slice: tuple[int, list[_Batch]] = (0, [])  # its first row and its batches; all earlier rows are stored

    def start_slice(self, first: int) -> None:
        self._slice = (first, [])

    def submit(self, part: _Slice, rows: Any, pipeline: Pipeline) -> PendingAppend:
        batch = _Batch(pipeline, part, rows)
        self._slice[1].append(batch)
        pipeline.enqueue(batch)
        return batch

    def outcome(self, rows: int) -> tuple[list[range], list[range]]:
        """Returns the attributes unknown and remaining of a PartialTableError."""
        first, batches = self._slice
        doubtful = [batch for batch in batches if batch._is_in_doubt()]
        appended = [batch for batch in batches if batch._is_appended()]
        remaining, start = [], first
        for taken in [*_ranges(appended + doubtful, first), range(rows, rows)]:
            if taken.start > start:
                remaining.append(range(start, taken.start))
            start = taken.stop
        return _ranges(doubtful, first), remaining


def append_table(writer: Writer, target: Target, reopen: Callable[[], Target], encoder: TableEncoder) -> int:
    progress = _Progress()
    try:
        with Spool() as spool:
            for columns in encoder.slices():
                spool.write(columns)
            new = encoder.add_strings()
            first = 0
            for columns in spool.read():
                progress.start_slice(first)
                part = _Slice(target.schema, columns, new, encoder.number_fields())
                target = _append_slice(writer, target, reopen, part, progress)
                first += part.count
    except LedgerError as e:
        unknown, remaining = progress.outcome(encoder.length)
        if remaining == [range(encoder.length)] and not isinstance(e, OutcomeUnknownError):
            raise
        raise PartialTableError(e, unknown, remaining) from e
    except (KeyboardInterrupt, SystemExit) as e:
        unknown, remaining = progress.outcome(encoder.length)
        text = f"{sum(map(len, remaining))} rows were not appended, and {sum(map(len, unknown))} more are in doubt"
        if remaining == [range(encoder.length)]:
            text = "no row was appended"
        describe_interrupt(e, text, unknown=unknown, remaining=remaining)
        raise
    return encoder.rows


def _append_slice(
    writer: Writer, target: Target, reopen: Callable[[], Target], part: _Slice, progress: _Progress
) -> Target:
    """Returns the target for the next slice."""
    batches = _batches(target, part, pc.indices_nonzero(pyarrow.repeat(True, part.count)))
    while batches:
        destination, rows = batches[0]
        try:
            writer.send(destination, partial(progress.submit, part, rows))
            batches.popleft()
        except ServerError as e:
            if e.code != Code.WRONG_PARTITION or not target.parts:
                raise
            target = reopen()  # the set has grown, or a key has got another code
            if all(moved.id == destination.id for moved, _ in _route(target, part, rows)):
                raise
            batches = _batches(target, part, pyarrow.concat_arrays([rest for _, rest in batches]).sort())
    return target


def _batches(target: Target, part: _Slice, rows: Any) -> deque[tuple[Target, Any]]:
    return deque(
        (destination, routed.slice(start, target.batch_max))
        for destination, routed in _route(target, part, rows)
        for start in range(0, len(routed), target.batch_max)
    )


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


def _ranges(batches: Iterable[_Batch], first: int) -> list[range]:
    """Returns the table's rows in some batches of the slice that starts at first."""
    joined: list[range] = []
    for row in sorted(first + position for batch in batches for position in batch.positions.to_pylist()):
        if joined and joined[-1].stop == row:
            joined[-1] = range(joined[-1].start, row + 1)
        else:
            joined.append(range(row, row + 1))
    return joined
