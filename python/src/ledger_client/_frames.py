"""The kinds of tables that can be appended, cut into slices of bounded size."""

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

import pyarrow

SLICE_ROWS = 1 << 16


class Frame(NamedTuple):
    names: list[str]
    slices: Iterator[list[Any]]  # for each name, an Arrow array or a list of Python values
    from_ledger: bool = False  # it has the metadata of to_arrow() or of a dataset
    from_query: bool = False  # it has the metadata of a query's result, where "0" may be a string or none


def read_frame(table: Any) -> Frame:
    """Recognizes frames by their methods, so that neither pandas nor Polars is imported."""
    if isinstance(table, (pyarrow.Table, pyarrow.RecordBatch)):
        return _from_arrow(table.schema, [table])
    if isinstance(table, pyarrow.RecordBatchReader):
        return _from_arrow(table.schema, table)
    if hasattr(type(table), "scanner"):
        return _from_arrow(table.schema, table.to_batches())
    if hasattr(type(table), "iter_slices"):
        return Frame(table.columns, _arrow_slices(part.to_arrow() for part in table.iter_slices(SLICE_ROWS)))
    if hasattr(type(table), "itertuples"):
        levels = [name for name in table.index.names if name is not None and name not in table.columns]
        return Frame([*levels, *table.columns], _pandas_slices(table, levels))
    raise TypeError(
        f"expected an Arrow table, reader or dataset, or a pandas or Polars DataFrame, got {type(table).__name__}"
    )


def _from_arrow(schema: Any, parts: Iterable[Any]) -> Frame:
    metadata = schema.metadata or {}
    return Frame(schema.names, _arrow_slices(parts), b"ledger.schema" in metadata, b"ledger.query" in metadata)


def _arrow_slices(parts: Iterable[Any]) -> Iterator[list[Any]]:
    for part in parts:
        for start in range(0, part.num_rows, SLICE_ROWS):
            yield [_plain(column) for column in part.slice(start, SLICE_ROWS).columns]


def _pandas_slices(frame: Any, levels: list[str]) -> Iterator[list[Any]]:
    for start in range(0, len(frame), SLICE_ROWS):
        part = frame.iloc[start : start + SLICE_ROWS]
        columns = [part.index.get_level_values(name) for name in levels] + [part[name] for name in part.columns]
        yield [_from_series(column) for column in columns]


def _from_series(series: Any) -> Any:
    try:
        array = _plain(pyarrow.array(series, from_pandas=True))
    except (pyarrow.ArrowException, OverflowError, TypeError, ValueError):  # such as values of several types
        return list(series)
    # Arrow would drop the nanoseconds of time objects, and give a zone to those that have none.
    exact = array.type in (pyarrow.string(), pyarrow.int64()) or pyarrow.types.is_decimal(array.type)
    return array if exact or str(series.dtype) != "object" else list(series)


def _plain(column: Any) -> Any:
    """Returns one array, without a dictionary and with the usual type for strings."""
    if isinstance(column, pyarrow.ChunkedArray):
        return pyarrow.concat_arrays([_plain(chunk) for chunk in column.chunks])
    if pyarrow.types.is_dictionary(column.type):
        return _plain(column.dictionary).take(column.indices)
    if str(column.type) in ("large_string", "string_view"):
        return column.cast(pyarrow.string())
    return column
