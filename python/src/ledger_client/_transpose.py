"""Turns the rows of a scan into columns of Arrow."""

import struct
from collections.abc import Iterable, Iterator
from typing import Any

from ._arrow import counting, integer_type, load, with_nulls
from ._ids import from_id
from ._scan import Step
from ._schema import Field
from ._target import Target

_PIECE_BYTES = 1 << 20  # of rows that are cut together, and so stay in the processor's cache


def stored_table(target: Target, steps: Iterable[Step]) -> Any:
    """Returns the partitions of a set, the stored integers and the IDs. A column of integers has one chunk."""
    pa, schema = load(), target.schema
    width = schema.record.size
    chunks: dict[str, list[Any]] = {name: [] for name in (("partition",) if target.parts else ()) + schema.names}
    starts: dict[int, Any] = {}  # of the rows, in a piece that is seen as an array of values of some size
    for piece in _pieces(steps):
        rows = pa.py_buffer(b"".join(step.rows for step in piece))
        count = rows.size // width
        if not starts or len(starts[1]) <= count:
            starts = {size: counting(count + 1, width // size, pa.int32()) for size in (1, 2, 4, 8)}
        if target.parts:
            indexes = b"".join(struct.pack(f"={len(step.partitions)}H", *step.partitions) for step in piece)
            chunks["partition"].append(pa.Array.from_buffers(pa.uint16(), count, [None, pa.py_buffer(indexes)]))
        for field, offset in zip(schema.columns, schema.offsets, strict=True):
            rest = rows.slice(min(offset, rows.size))
            if field.is_id:
                chunks[field.name].append(_ids(rest, starts[1][: count + 1], field))
            else:
                values = pa.Array.from_buffers(integer_type(field), rest.size // field.size, [None, rest])
                chunks[field.name].append(pa.compute.take(values, starts[field.size][:count], boundscheck=False))
    # One column at a time, so that the next can have the memory of its chunks.
    columns = {name: pa.table({name: pa.chunked_array(chunks.pop(name))}).combine_chunks()[name] for name in [*chunks]}
    return pa.table(columns)


def joined_pages(target: Target, names: list[str], steps: Iterable[Step]) -> Any:
    """Is stored_table for a scan that has asked the server for some columns as Arrow."""
    pa, empty = load(), stored_table(target, []).select(names)
    return pa.concat_tables([empty, *(step.arrow.cast(empty.schema) for step in steps)]).combine_chunks()


def _pieces(steps: Iterable[Step]) -> Iterator[list[Step]]:
    """Yields some steps at a time. The last piece may be empty."""
    waiting, size = [], 0
    for step in steps:
        waiting.append(step)
        size += len(step.rows)
        if size >= _PIECE_BYTES:
            yield waiting
            waiting, size = [], 0
    yield waiting


def _ids(data: Any, starts: Any, field: Field) -> Any:
    """Returns the IDs that begin at all starts but the last, which may lie beyond the data."""
    pa = load()
    offsets = pa.compute.min_element_wise(starts, pa.scalar(data.size, pa.int32()))
    tails = pa.Array.from_buffers(pa.binary(), len(starts) - 1, [None, offsets.buffers()[1], data])
    stored = pa.compute.binary_slice(tails, 0, field.size)
    if field.kind != "uuid":
        texts = pa.compute.ascii_rtrim(stored.view(pa.string()), "\0")
        if pa.compute.all(pa.compute.ascii_is_printable(texts)).as_py():  # otherwise some may need escapes
            return with_nulls(texts, "")
    return pa.array([from_id(value, field) for value in stored.to_pylist()], pa.string())
