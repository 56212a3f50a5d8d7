"""Conversion of whole columns to stored values.

These are shortcuts for the usual types. Encoder.convert defines the result, so they give up at any value about which
they are unsure, and leave it to decide and to word the error.
"""

from numbers import Integral
from typing import Any

import pyarrow
import pyarrow.compute as pc

from ._arrow import integer_type
from ._schema import Field
from ._time import ISO_8601, NANOSECONDS, PLAUSIBLE

UNITS = {**NANOSECONDS, "s": 10**9}
_UUID = r"^[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$"
_NO_UUID = "00000000-0000-0000-0000-000000000000"
_FLOAT_DIGITS = 15  # a float identifies any decimal of so many digits


def stored_column(array: Any, field: Field, unit: str, raw: bool) -> Any | None:
    """Returns integers or the padded bytes of IDs, or None if it gives up. Only IDs have their nulls replaced."""
    try:
        if field.is_id:
            if pyarrow.types.is_integer(array.type) and field.kind != "uuid":
                array = array.cast(pyarrow.string())
            return _ids(array, field) if array.type == pyarrow.string() else None
        if raw:
            stored = array if pyarrow.types.is_integer(array.type) else None
        elif field.is_time:
            stored = _times(array, unit)
        else:
            stored = _numbers(array, field.scale)
        return None if stored is None else stored.cast(integer_type(field))
    except (pyarrow.ArrowException, OverflowError):
        return None


def units_of_counts(column: Any, null: int) -> dict[str, int]:
    """Returns the first row whose integer is a Unix time in each unit, and under "" the first that is none.

    The value for null, and a placeholder such as 0 or -1, are no time in any unit.
    """
    if isinstance(column, list):
        counts = (int(value) if isinstance(value, Integral) else 0 for value in column)
        column = pyarrow.array([count if count.bit_length() < 64 else 0 for count in counts], pyarrow.int64())
    if not pyarrow.types.is_integer(column.type):
        return {}
    column = column.cast(pyarrow.int64(), safe=False)
    smallest = PLAUSIBLE.start // UNITS["s"] // 100
    masks = {"": pc.and_(pc.greater(pc.abs(column), smallest), pc.not_equal(column, null))}
    for unit, size in UNITS.items():
        start, stop = PLAUSIBLE.start // size, PLAUSIBLE.stop // size
        masks[unit] = pc.and_(pc.greater_equal(column, start), pc.less(column, stop))
        masks[""] = pc.and_not(masks[""], masks[unit])
    return {unit: mask.index(True).as_py() for unit, mask in masks.items() if pc.any(mask).as_py()}


def _ids(texts: Any, field: Field) -> Any | None:
    if field.kind == "uuid":
        texts = texts.fill_null(_NO_UUID)
        if not pc.all(pc.match_substring_regex(texts, _UUID)).as_py():
            return None
        joined = pc.binary_join(pyarrow.ListArray.from_arrays([0, len(texts)], texts), "")[0].as_py()
        data = pyarrow.py_buffer(bytes.fromhex(joined.replace("-", "")))
        return pyarrow.Array.from_buffers(pyarrow.binary(field.size), len(texts), [None, data])
    texts = texts.fill_null("")
    if not pc.all(pc.ascii_is_printable(texts)).as_py():
        return None
    return pc.ascii_rpad(texts, field.size, "\0").cast(pyarrow.binary(field.size))  # fails for a longer one


def _times(array: Any, unit: str) -> Any | None:
    if pyarrow.types.is_integer(array.type):
        extremes = pc.min_max(array).as_py().values()
        for name, nanoseconds in UNITS.items():
            if all((count or 0) * nanoseconds in PLAUSIBLE for count in extremes):
                return _times(array.cast(pyarrow.int64()).view(pyarrow.timestamp(name, "UTC")), unit)
    if array.type == pyarrow.string() and pc.all(pc.match_substring_regex(array, f"^{ISO_8601.pattern}$")).as_py():
        array = array.cast(pyarrow.timestamp("ns", "UTC"))  # fails without a zone
    if pyarrow.types.is_timestamp(array.type):
        return array.cast(pyarrow.timestamp(unit, "UTC"))
    return None


def _numbers(array: Any, scale: int) -> Any | None:
    if pyarrow.types.is_integer(array.type):
        return pc.multiply_checked(array.cast(pyarrow.int64()), 10**scale) if scale else array
    if pyarrow.types.is_decimal(array.type):
        return array.cast(pyarrow.decimal128(38, scale)).view(pyarrow.decimal128(38, 0))
    if array.type == pyarrow.float64():
        factor = float(10**scale)
        scaled = pc.round(pc.multiply(array, factor))
        exact = pc.and_(pc.equal(pc.divide(scaled, factor), array), pc.less(pc.abs(scaled), 10.0**_FLOAT_DIGITS))
        return scaled if pc.all(exact).as_py() else None
    return None
