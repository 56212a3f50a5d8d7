"""Results as frames of pandas and Polars."""

import importlib
from typing import Any

from ._arrow import load


class ToFrames:
    """Gives a result with to_arrow its frames."""

    def to_arrow(self) -> Any:
        raise NotImplementedError

    def to_pandas(self, *, floats: bool = False) -> Any:
        """Returns to_arrow as a pandas DataFrame. Decimals stay exact, and so do integers beside nulls.

        floats gives the nearest float64 of each decimal, which np.log and ohlc() need.
        """
        pandas, pa = _require("pandas"), load()
        table = self._frame_table(floats)
        frame = table.to_pandas()
        for at, column in enumerate(table.columns):
            if pa.types.is_integer(column.type) and column.null_count:  # which would be rounded to floats
                kind = ("UInt" if pa.types.is_unsigned_integer(column.type) else "Int") + str(column.type.bit_width)
                nullable = {column.type: pandas.api.types.pandas_dtype(kind)}
                frame.isetitem(at, column.to_pandas(types_mapper=nullable.get))
        return frame

    def to_polars(self, *, floats: bool = False) -> Any:
        """Returns to_arrow as a Polars DataFrame. floats is as for to_pandas."""
        polars = _require("polars")
        table = self._frame_table(floats)
        for field in table.schema:
            if load().types.is_decimal256(field.type):
                raise ValueError(f"{field.name} has more than the 38 digits of Polars: pass floats=True")
        return polars.from_arrow(table)

    def _frame_table(self, floats: bool) -> Any:
        pa, table = load(), self.to_arrow()
        for at, field in enumerate(table.schema):
            if floats and pa.types.is_decimal(field.type):
                nearest = table.column(at).cast(pa.string()).cast(pa.float64())  # a direct cast may miss it
                table = table.set_column(at, field.name, nearest)
        return table


def _require(name: str) -> Any:
    """Imports a library before any record is consumed."""
    try:
        return importlib.import_module(name)
    except ImportError as e:
        raise ImportError(f"to_{name}() needs {name}: pip install {name}") from e
