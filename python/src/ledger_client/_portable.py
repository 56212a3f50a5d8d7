"""The types of `export --portable`, which SQL engines compare and subtract correctly.

DuckDB holds a time with a zone in microseconds. It converts any other unit, and then compares the converted value with
the original. It also fails on unsigned differences below zero, and on lists of unsigned values from 2**63 on.
"""

from collections.abc import Container
from typing import Any

from ._arrow import load

_MICROSECONDS_MAX = 2**63 - 1


def nanos_name(time: str, taken: Container[str]) -> str:
    """Returns the name of the column that has a time's nanoseconds as an integer."""
    name = time + "_ns"
    while name in taken:
        name += "_"
    return name


def portable_table(table: Any, zeros: Container[str] = ()) -> Any:
    """The times in zeros keep 0 for no time in their nanoseconds: with a null, pandas would round that column."""
    pa = load()
    fields, columns = [], []
    for field, column in zip(table.schema, table.columns, strict=True):
        columns.append(portable_column(field.name, column))
        fields.append(field.with_type(columns[-1].type))
        if field.type == pa.timestamp("ns", "UTC"):
            keeps_zero = field.name in zeros
            nanos = column.cast(pa.int64())
            columns.append(nanos.fill_null(0) if keeps_zero else nanos)
            name = nanos_name(field.name, table.column_names)
            fields.append(pa.field(name, pa.int64(), field.nullable and not keeps_zero))
    return pa.Table.from_arrays(columns, schema=pa.schema(fields, table.schema.metadata))


def portable_column(name: str, column: Any) -> Any:
    pa = load()
    if pa.types.is_timestamp(column.type):
        return _in_microseconds(name, column)
    if not pa.types.is_integer(column.type):
        return column
    if column.type == pa.uint64() and name != "seq":
        return column.cast(pa.decimal128(20, 0))
    return column.cast(pa.int32() if column.type.bit_width < 32 or column.type == pa.int32() else pa.int64())


def _in_microseconds(name: str, times: Any) -> Any:
    pa = load()
    values = times.cast(pa.int64())
    if times.type.unit == "ns":
        values = _divide_down(values, 1000)
    elif times.type.unit == "ms":
        try:
            values = pa.compute.multiply_checked(values, 1000)
        except pa.ArrowInvalid:
            raise ValueError(f"{name} has a time beyond the year 294,000, which microseconds cannot hold") from None
    return values.cast(pa.timestamp("us", "UTC"))


def _divide_down(values: Any, divisor: int) -> Any:
    compute = load().compute
    quotients = compute.divide(values, divisor)  # toward zero
    if (compute.min(values).as_py() or 0) >= 0:
        return quotients
    too_high = compute.greater(compute.multiply(quotients, divisor), values)
    return compute.subtract(quotients, too_high.cast(quotients.type))


def time_in_microseconds(stored: int, unit: str) -> int:
    """Is the conversion of a column for one time, or the nearest value if that would fail."""
    value = {"ns": stored // 1000, "us": stored, "ms": stored * 1000}[unit]
    return max(-_MICROSECONDS_MAX - 1, min(value, _MICROSECONDS_MAX))
