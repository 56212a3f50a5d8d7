"""Compare result files cell by cell, in row order."""

import filecmp
from functools import cache
from pathlib import Path

import polars as pl

# Ledger rounds quotients to four decimals. The peers compute them in floating point.
TOLERANCE = 0.000051
FLOAT_ERROR = 1e-15  # relative; it shows in averages of prices with eight decimals


def read(path: Path, columns: tuple[str, ...]) -> pl.DataFrame:
    rows = pl.read_parquet(path) if path.suffix == ".parquet" else pl.read_csv(path, infer_schema_length=1000)
    return rows.select(columns) if columns else rows


def normalize(column: pl.Series) -> pl.Series:
    """Convert times, which each engine spells differently, to nanoseconds."""
    if column.dtype == pl.String and column.name == "ts":
        text = column.str.strip_suffix("Z").str.replace(" ", "T", literal=True)
        column = text.str.to_datetime("%Y-%m-%dT%H:%M:%S%.f", time_unit="ns", cache=False)
    return column.dt.epoch("ns") if column.dtype == pl.Datetime else column


def difference(got: list[pl.Series], want: list[pl.Series]) -> str:
    """Describe the first difference, or return an empty string."""
    if (len(got), len(got[0])) != (len(want), len(want[0])):
        return f"{len(got[0])} rows of {len(got)} columns, not {len(want[0])} of {len(want)}"
    for a, b in zip(got, want, strict=True):
        differs = a.ne_missing(b)
        if a.dtype.is_float() or b.dtype.is_float():
            differs &= ((a - b).abs() > TOLERANCE + b.abs() * FLOAT_ERROR).fill_null(True)
        if differs.any():
            row = differs.arg_true()[0]
            return f"row {row + 1}, column {a.name}: {a[row]}, not {b[row]}"
    return ""


def compare(results: list[tuple[Path, tuple[str, ...]]]) -> list[str]:
    """Return how each file, reduced to the given columns, differs from the first."""

    @cache
    def table(index: int) -> list[pl.Series]:
        return [normalize(column) for column in read(*results[index])]

    found = [""]
    for i in range(1, len(results)):
        identical = filecmp.cmp(results[i - 1][0], results[i][0], shallow=False)
        found.append(found[-1] if identical else difference(table(i), table(0)))
    return found[1:]
