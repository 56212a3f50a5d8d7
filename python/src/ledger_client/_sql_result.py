"""The result of a statement of SQL."""

import importlib
from collections.abc import Iterator
from functools import cached_property
from typing import Any

lazy import pyarrow

from ._arrow import narrowed
from ._to_frames import ToFrames


def load_duckdb() -> Any:
    try:
        importlib.import_module("pyarrow")
        duckdb = importlib.import_module("duckdb")
    except ImportError as e:
        raise ImportError("SQL needs DuckDB and pyarrow: pip install duckdb pyarrow") from e
    if not hasattr(duckdb.DuckDBPyRelation, "materialize"):
        raise ImportError(f"SQL needs DuckDB 2 or later, not {duckdb.__version__}: pip install --upgrade duckdb")
    return duckdb


class SQLResult(ToFrames):
    """The complete result of Client.sql. Iterating yields each row as a dict."""

    def __init__(self, columns: list[str], executed: Any) -> None:
        sums = [at for at, column in enumerate(executed.description) if str(column[1]) == "HUGEINT"]
        table = executed.to_arrow_table()
        for at in sums:  # Arrow has them as decimals, which Polars would divide without a fraction
            table = table.set_column(at, table.field(at).name, narrowed(table.column(at)))
        self.columns = columns
        self._table = table.rename_columns(self.columns)

    @cached_property
    def rows(self) -> list[tuple[Any, ...]]:
        return list(zip(*(column.to_pylist() for column in self._table.columns), strict=True))

    def __len__(self) -> int:
        return int(self._table.num_rows)

    def __iter__(self) -> Iterator[dict[str, Any]]:
        return (dict(zip(self.columns, row, strict=True)) for row in self.rows)

    def __repr__(self) -> str:
        return f"<SQLResult of {len(self)} rows: {', '.join(self.columns)}>"

    def to_arrow(self, *, names: bool = True) -> pyarrow.Table:
        """Returns the rows as a table. SQL has computed with words such as 'buy', so names must be true."""
        if not names:
            raise ValueError("the result of SQL has words and no codes: leave out names, or use dataset(names=False)")
        return self._table


def distinct_names(names: list[str]) -> list[str]:
    """Numbers the repeated names of a join, as in px and px_1. A dict would keep only one of them."""
    distinct: list[str] = []
    for name in names:
        own, number = name, 0
        while own in distinct or (number and own in names):
            number += 1
            own = f"{name}_{number}"
        distinct.append(own)
    return distinct
