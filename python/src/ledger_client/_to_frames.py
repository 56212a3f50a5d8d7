"""Results as frames of pandas and Polars."""

import importlib
from typing import Any

from ._arrow import load, with_names

_POLARS_DIGITS = 38


class ToFrames:
    """Gives a result with to_arrow its frames."""

    def to_arrow(self) -> Any:
        raise NotImplementedError

    def _named_columns(self) -> list[str]:
        """Returns the columns that have the codes of sides or kinds, unless they have strings."""
        return []

    def to_pandas(self, *, floats: bool = False, names: bool = False) -> Any:
        """Returns to_arrow as a pandas DataFrame. Decimals stay exact, and so do integers beside nulls.

        Integers are int64, so that arithmetic does not wrap. Those of a u64 field are Python's own.
        floats gives the nearest float64 of each decimal, which np.log and ohlc() need.
        names gives sides and kinds as strings, such as "buy", instead of their codes.
        """
        pandas, pa = _require("pandas"), load()
        table = self._frame_table(floats, names)
        frame = table.to_pandas()
        for at, column in enumerate(table.columns):
            if column.type == pa.uint64():
                frame.isetitem(at, pandas.Series(column.to_pylist(), dtype=object))
            elif column.type == pa.int64() and column.null_count:  # which would be rounded to floats
                frame.isetitem(at, column.to_pandas(types_mapper={column.type: pandas.Int64Dtype()}.get))
        return frame

    def to_polars(self, *, floats: bool = False, names: bool = False) -> Any:
        """Returns to_arrow as a Polars DataFrame. A u64 field is a decimal. The rest is as for to_pandas."""
        polars, pa = _require("polars"), load()
        table = self._frame_table(floats, names)
        for at, field in enumerate(table.schema):
            if pa.types.is_decimal256(field.type):
                raise ValueError(f"{field.name} has more than the 38 digits of Polars: pass floats=True")
            if field.type == pa.uint64():
                table = table.set_column(at, field.name, table.column(at).cast(pa.decimal128(20, 0)))
        return polars.from_arrow(_with_room_for_products(table))

    def _frame_table(self, floats: bool, names: bool) -> Any:
        pa, named = load(), self._named_columns() if names else []
        table = with_names(self.to_arrow(), named)
        for at, field in enumerate(table.schema):
            needs_64_bits = field.type == pa.uint64() and field.name != "seq"
            if floats and pa.types.is_decimal(field.type):
                nearest = table.column(at).cast(pa.string()).cast(pa.float64())  # a direct cast may miss it
                table = table.set_column(at, field.name, nearest)
            elif pa.types.is_integer(field.type) and not needs_64_bits:
                table = table.set_column(at, field.name, table.column(at).cast(pa.int64()))
        return table


def _with_room_for_products(table: Any) -> Any:
    """Polars rounds a product to the larger scale of its factors, so 0.25 times 0.5 would be 0.12.

    Only the types of fields have digits to spare. Those of sums already have all 38.
    """
    pa = load()
    fields = {
        at: field
        for at, field in enumerate(table.schema)
        if pa.types.is_decimal(field.type) and field.type.scale and field.type.precision < _POLARS_DIGITS
    }
    if len(fields) < 2:
        return table
    scale = sum(sorted(field.type.scale for field in fields.values())[-2:])
    for at, field in fields.items():
        if field.type.precision - field.type.scale + scale <= _POLARS_DIGITS:
            table = table.set_column(at, field.name, table.column(at).cast(pa.decimal128(_POLARS_DIGITS, scale)))
    return table


def _require(name: str) -> Any:
    """Imports a library before any record is consumed."""
    try:
        return importlib.import_module(name)
    except ImportError as e:
        raise ImportError(f"to_{name}() needs {name}: pip install {name}") from e
