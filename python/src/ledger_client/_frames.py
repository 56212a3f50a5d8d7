"""The kinds of tables that can be appended, cut into slices of bounded size."""

import json
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Any, NamedTuple

import pyarrow

from ._column_types import Unsupported, plain
from ._meanings import words_in

SLICE_ROWS = 1 << 16
_UNNAMED_INDEX = "__index_level_0__"  # as pyarrow names that of a pandas frame


class Frame(NamedTuple):
    names: list[str]
    slices: Iterator[list[Any]]  # for each name, an Arrow array, a list of Python values, or Unsupported
    length: int | None  # None if only reading it tells
    library: str  # a key of _ADVICE
    from_ledger: bool = False  # it has the metadata of to_arrow() or of a dataset
    from_query: bool = False  # it has the metadata of a query's result, where "0" may be a string or none
    close: Callable[[], None] = lambda: None  # DuckDB refuses other queries until a result is closed
    words: Mapping[str, Mapping[str, str]] = {}  # by column: what its values mean in the stream that it was read from
    named: Collection[str] = ()  # the columns that have words in place of that stream's codes

    def advice(self, remedy: str, name: str, places: int = 0) -> str:
        """Returns an expression of the frame's own library that repairs a column."""
        return _ADVICE[self.library][remedy].format(name=name, places=places)


# A float32 goes through its text, because a direct conversion to float64 invents digits.
_ADVICE = {
    "Arrow": {
        "zone": 'pyarrow.compute.assume_timezone(table["{name}"], "UTC")',
        "round": 'pyarrow.compute.round(table["{name}"].cast("float64"), {places})',
        "round32": 'pyarrow.compute.round(table["{name}"].cast("string").cast("float64"), {places})',
        "text": 'table["{name}"].cast("int64").cast("string")',
    },
    "pandas": {
        "zone": 'frame["{name}"].dt.tz_localize("UTC"), or for an index frame.tz_localize("UTC")',
        "round": 'frame["{name}"].astype("float64").round({places})',
        "round32": 'frame["{name}"].astype("string").astype("Float64").round({places})',
        "text": 'frame["{name}"].astype("Int64").astype("string")',
    },
    "Polars": {
        "zone": 'polars.col("{name}").dt.replace_time_zone("UTC")',
        "round": 'polars.col("{name}").cast(polars.Float64).round({places})',
        "round32": 'polars.col("{name}").cast(polars.String).cast(polars.Float64).round({places})',
        "text": 'polars.col("{name}").cast(polars.Int64).cast(polars.String)',
    },
    "DuckDB": {
        "zone": "\"{name}\" at time zone 'UTC'",
        "round": 'round("{name}"::double, {places})',
        "round32": 'round("{name}"::varchar::double, {places})',
        "text": '"{name}"::bigint::varchar',
    },
}


def read_frame(table: Any) -> Frame:
    """Recognizes frames by their methods, so that neither pandas nor Polars is imported."""
    kind = type(table)
    if isinstance(table, pyarrow.RecordBatch):
        table = pyarrow.Table.from_batches([table])
    if isinstance(table, pyarrow.Table):
        return _from_arrow(table.schema, table.to_batches(), table.num_rows)
    if isinstance(table, pyarrow.RecordBatchReader):
        return _from_arrow(table.schema, table)
    if hasattr(kind, "scanner"):
        return _from_arrow(table.schema, table.to_batches())
    if hasattr(kind, "iter_slices"):
        return Frame(table.columns, _polars_slices(table), len(table), "Polars")
    if hasattr(kind, "collect") and hasattr(kind, "sink_parquet"):
        return read_frame(table.collect())
    if hasattr(kind, "itertuples"):
        return _from_pandas(table)
    if hasattr(kind, "__arrow_c_stream__"):
        return _from_stream(table)
    raise TypeError(
        "expected an Arrow table, dataset or stream, a pandas or Polars frame, or a DuckDB relation, "
        f"got {kind.__name__}"
    )


def _from_stream(source: Any) -> Frame:
    library = "DuckDB" if "duckdb" in type(source).__module__ else "Arrow"
    if library == "DuckDB":
        for name, kind in zip(source.columns, source.types, strict=True):
            if str(kind) == "UHUGEINT":  # its largest values would arrive as negative ones
                raise TypeError(f'column {name}: the type {kind} cannot be stored; use "{name}"::hugeint')
    try:
        reader = pyarrow.RecordBatchReader.from_stream(source)
    except pyarrow.ArrowInvalid as e:  # such as a single column
        raise TypeError(f"the {type(source).__name__} cannot be read as a table: {e}") from None
    return _from_arrow(reader.schema, reader)._replace(library=library, close=reader.close)


def _is_time_missing(names: Iterable[object]) -> bool:
    return not {"ts", "ts_ns"} & set(names)


def _from_arrow(schema: Any, batches: Iterable[Any], length: int | None = None) -> Frame:
    names = dict(enumerate(schema.names))  # by position
    if _UNNAMED_INDEX in schema.names:
        at = schema.names.index(_UNNAMED_INDEX)
        if pyarrow.types.is_timestamp(schema.field(at).type) and _is_time_missing(schema.names):
            names[at] = "ts"
        else:
            del names[at]
    slices = ([plain(part.column(at), schema.field(at).metadata) for at in names] for part in _regrouped(batches))
    metadata = schema.metadata or {}
    from_ledger, from_query = b"ledger.schema" in metadata, b"ledger.query" in metadata
    words, named = words_in(metadata), json.loads(metadata.get(b"ledger.named", b"[]"))
    return Frame([*names.values()], slices, length, "Arrow", from_ledger, from_query, words=words, named=named)


def _regrouped(batches: Iterable[Any]) -> Iterator[Any]:
    """Yields tables of SLICE_ROWS rows. Small batches are joined, because each slice costs a sync on the server."""
    held, rows = [], 0
    for batch in batches:
        while batch.num_rows:
            held.append(batch.slice(0, SLICE_ROWS - rows))
            batch = batch.slice(held[-1].num_rows)
            rows += held[-1].num_rows
            if rows == SLICE_ROWS:
                yield pyarrow.Table.from_batches(held)
                held, rows = [], 0
    if held:
        yield pyarrow.Table.from_batches(held)


def _polars_slices(frame: Any) -> Iterator[list[Any]]:
    for part in frame.iter_slices(SLICE_ROWS):
        yield [_from_polars(series) for series in part.get_columns()]


def _from_polars(series: Any) -> Any:
    if str(series.dtype) in ("Object", "Int128", "UInt128"):  # which Arrow does not have
        return series.to_list()
    if series.dtype.is_nested():  # it may hold those types
        return Unsupported(series.dtype)
    table = series.to_frame().to_arrow()
    return plain(table.column(0), table.schema.field(0).metadata)


def _from_pandas(frame: Any) -> Frame:
    levels = {}  # of the index, by the name that they get
    for level, name in enumerate(frame.index.names):
        if name is not None and name not in frame.columns:
            levels[name] = level
    for level, name in enumerate(frame.index.names):
        is_unnamed_time = name is None and frame.index.get_level_values(level).dtype.kind == "M"
        if is_unnamed_time and _is_time_missing([*levels, *frame.columns]):
            levels["ts"] = level
    return Frame([*levels, *frame.columns], _pandas_slices(frame, list(levels.values())), len(frame), "pandas")


def _pandas_slices(frame: Any, levels: list[int]) -> Iterator[list[Any]]:
    for start in range(0, len(frame), SLICE_ROWS):
        part = frame.iloc[start : start + SLICE_ROWS]
        columns = [part.index.get_level_values(level) for level in levels] + [part[name] for name in part.columns]
        yield [_from_series(column) for column in columns]


def _from_series(series: Any) -> Any:
    if str(series.dtype).startswith("Sparse"):
        series = series.array.to_dense()
    holds_objects = str(getattr(series.dtype, "categories", series).dtype) == "object"
    try:
        array = pyarrow.array(series, from_pandas=True)
    except (pyarrow.ArrowException, OverflowError, TypeError, ValueError):  # such as values of several types
        return list(series) if holds_objects else Unsupported(series.dtype)
    if not holds_objects:
        return plain(array)
    # Arrow would drop the nanoseconds of time objects, and give a zone to those that have none.
    kind = getattr(array.type, "value_type", None) if pyarrow.types.is_dictionary(array.type) else array.type
    is_exact = kind in (pyarrow.string(), pyarrow.int64(), pyarrow.date32()) or pyarrow.types.is_decimal(kind)
    if kind == pyarrow.date32():  # it also cuts a time to its date if the first value is a date
        is_exact = not any(hasattr(value, "hour") for value in series)
    return plain(array) if is_exact else list(series)
