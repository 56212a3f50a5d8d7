"""Exact conversion between Python values and stored integers."""

import operator
from collections.abc import Mapping
from datetime import datetime
from decimal import Decimal, InvalidOperation
from typing import Any

from ._schema import Field, Schema
from ._time import from_unix, to_stored


def to_decimal(stored: int, scale: int) -> Decimal:
    return Decimal(f"{stored}E-{scale}")  # unlike arithmetic, this ignores the context's precision


def to_integer(value: Any, field: Field, unit: str, raw: bool = False) -> int:
    """Returns the integer that a field stores for a number or a time. It never rounds."""
    if hasattr(value, "__index__"):
        stored: int = operator.index(value) * (1 if raw else 10**field.scale)
    elif raw:
        raise TypeError(f"expected an int with raw=True, got {type(value).__name__}")
    elif field.is_time:
        if not isinstance(value, datetime):
            raise TypeError(f"expected a datetime or an int in {unit}, got {type(value).__name__}")
        stored = to_stored(value, unit)
    elif isinstance(value, (Decimal, float)) or isinstance(value, str) and field.scale:
        stored = _scaled(value, field)
    else:
        raise TypeError(f"expected a number, got {type(value).__name__}")
    if stored not in field.limits:
        raise ValueError(f"{value} is out of range for {field}")
    return stored


def to_time(value: Any, field: Field, unit: str) -> int:
    """Is to_integer for a time, which may be a Unix time in another unit than the stream's."""
    if hasattr(value, "__index__"):
        value = from_unix(operator.index(value), unit)
    elif value is not None and is_missing(value):
        raise ValueError(f"expected a time, got {value!r}")
    return to_integer(value, field, unit)


def is_missing(value: Any) -> bool:
    """Reports whether a value is None, NaN, or the NaT or NA of pandas or NumPy."""
    if value is None or type(value).__name__ in ("NAType", "NaTType"):
        return True
    if isinstance(value, Decimal):
        return value.is_nan()
    is_scalar = isinstance(value, float) or getattr(value, "shape", None) == ()
    return is_scalar and bool(operator.ne(value, value))  # only NaN and NaT differ from themselves


def _scaled(value: Decimal | float | str, field: Field) -> int:
    try:
        number = Decimal(float.__repr__(value) if isinstance(value, float) else value)
    except InvalidOperation:
        raise ValueError(f"{value!r} is not a number") from None
    if not number.is_finite():
        raise ValueError(f"{value!r} is not a finite number")
    if not number:
        return 0
    if number.adjusted() > 20:
        raise ValueError(f"{value} is out of range for {field}")
    stored, rest = 0, 1
    if number.adjusted() >= -field.scale:
        numerator, denominator = number.as_integer_ratio()
        stored, rest = divmod(numerator * 10**field.scale, denominator)
    if rest:
        raise ValueError(f"{value} has more than {field.scale} decimal places")
    if isinstance(value, float) and (abs(value) >= 2**53 or len(str(abs(stored)).rstrip("0")) > 15):
        raise ValueError(f"the float {value} may already be rounded: pass an int or a Decimal")
    return stored


def stored_nulls(schema: Schema, nulls: Mapping[str, Any] | None, raw: bool) -> dict[str, int]:
    """Converts the values that a caller has declared to mean null."""
    result = {}
    for name, value in (nulls or {}).items():
        index = schema.index(name)
        if index < 2:
            raise ValueError(f"{name} cannot be null")
        if schema.columns[index].is_id:
            raise ValueError(f"{name} is an ID, which is null only where a record has none")
        result[name] = to_integer(value, schema.columns[index], schema.unit, raw)
    return result
