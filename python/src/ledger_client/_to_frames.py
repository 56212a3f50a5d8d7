"""Results as frames of pandas and Polars."""

import contextlib
import importlib
from collections.abc import Container
from typing import Any

from ._arrow import load, narrowed, with_nulls
from ._errors import UnsupportedError
from ._meanings import Codes, unstated_sides

_POLARS_DIGITS = 38
_SUM_SCALE_MAX = 18  # leaves 20 digits for the whole part of a sum
_U64_DIGITS = 20


class ToFrames:
    """Gives a result with to_arrow its frames."""

    def to_arrow(self, *, names: bool = True) -> Any:
        raise NotImplementedError

    def _named_columns(self) -> dict[str, Codes]:
        """Returns the columns whose codes have words."""
        return {}

    def _dictionary_columns(self) -> Container[str]:
        """Returns the columns in which to_arrow has "0" for no string, and nothing else is spelled so."""
        return ()

    def to_pandas(self, *, floats: bool = False, names: bool = True) -> Any:
        """Returns to_arrow as a pandas DataFrame. Decimals stay exact, and so do integers beside nulls.

        Integers are int64, so that arithmetic does not wrap. A u64 field with larger values has Python's own.
        floats gives the nearest float64 of each decimal, which np.log and ohlc() need.

        Sides, kinds and all fields with declared values are words, such as "buy". A code without a word is its digits.
        If several values of a field share a word, the frame of a whole stream has a further column with the stored
        values, such as side_stored, by which append_table stores each of them again. names=False gives the codes.
        """
        pandas, pa = _require("pandas"), load()
        table = self._frame_table(floats, names)
        frame = table.to_pandas()
        for at, column in enumerate(table.columns):
            if column.type == pa.decimal128(_U64_DIGITS, 0):
                whole = [None if value is None else int(value) for value in column.to_pylist()]
                frame.isetitem(at, pandas.Series(whole, dtype=object))
            elif column.type == pa.int64() and column.null_count:  # which would be rounded to floats
                frame.isetitem(at, column.to_pandas(types_mapper={column.type: pandas.Int64Dtype()}.get))
        return frame

    def to_polars(self, *, floats: bool = False, names: bool = True) -> Any:
        """Returns to_arrow as a Polars DataFrame. Integers beyond int64 are decimals. See to_pandas."""
        polars, pa = _require("polars"), load()
        table = self._frame_table(floats, names)
        for at, field in enumerate(table.schema):
            if pa.types.is_decimal256(field.type):
                raise ValueError(f"{field.name} has more than the 38 digits of Polars: pass floats=True")
            if pa.types.is_decimal(field.type) and not field.type.scale:  # or 3 divided by 4 would be 1
                table = table.set_column(at, field.name, narrowed(table.column(at)))
        return polars.from_arrow(with_room_for_products(table))

    def _frame_table(self, floats: bool, names: bool) -> Any:
        pa, named = load(), self._named_columns() if names else {}
        for name, codes in named.items():
            if codes.warning:  # in pandas, a comparison of its numbers with "buy" would silently select nothing
                raise UnsupportedError(f"{unstated_sides(name)}; or pass names=False for its numbers")
        table = self.to_arrow(names=names)
        wide = pa.decimal128(_U64_DIGITS, 0)  # a u64 field in SQL
        for at, field in enumerate(table.schema):
            if field.type in (pa.uint64(), wide):  # both libraries lack many operations on the wider types
                whole = narrowed(table.column(at))
                table = table.set_column(at, field.name, whole if whole.type == pa.int64() else whole.cast(wide))
            elif field.type == pa.string() and field.name in self._dictionary_columns():
                table = table.set_column(at, field.name, with_nulls(table.column(at), "0"))
            elif floats and pa.types.is_decimal(field.type):
                nearest = table.column(at).cast(pa.string()).cast(pa.float64())  # a direct cast may miss it
                table = table.set_column(at, field.name, nearest)
            elif pa.types.is_integer(field.type):
                table = table.set_column(at, field.name, table.column(at).cast(pa.int64()))
        return table


def with_room_for_products(table: Any) -> Any:
    """Polars rounds a product to the larger scale of its factors, so 0.25 times 0.5 would be 0.12."""
    pa = load()
    kinds = {at: kind for at, kind in enumerate(table.schema.types) if pa.types.is_decimal(kind) and kind.scale}
    fields = [kind for kind in kinds.values() if kind.precision < _POLARS_DIGITS]
    with_sums = min(_product_scale(list(kinds.values())), _SUM_SCALE_MAX)
    of_fields = max(_product_scale(fields), with_sums)
    for at, kind in kinds.items():
        has_room = kind.precision - kind.scale + of_fields <= _POLARS_DIGITS
        scale = max(of_fields if has_room else with_sums, kind.scale)
        with contextlib.suppress(pa.ArrowInvalid):  # a larger sum keeps its type, and so its value
            wider = table.column(at).cast(pa.decimal128(_POLARS_DIGITS, scale), safe=not has_room)
            table = table.set_column(at, table.field(at).name, wider)
    return table


def _product_scale(kinds: list[Any]) -> int:
    scales: list[int] = sorted(kind.scale for kind in kinds)
    of_square = min(2 * max(scales, default=0), _SUM_SCALE_MAX)
    return max(sum(scales[-2:]), of_square)


def _require(name: str) -> Any:
    """Imports a library before any record is consumed."""
    try:
        return importlib.import_module(name)
    except ImportError as e:
        raise ImportError(f"to_{name}() needs {name}: pip install {name}") from e
