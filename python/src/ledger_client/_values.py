"""Exact conversion between Python values and stored integers."""

import operator
import re
from collections.abc import Mapping
from datetime import date, datetime, time
from decimal import Decimal, InvalidOperation
from typing import Any

from ._schema import Field, Schema
from ._time import from_unix, parse_age, parse_bound, parse_iso, to_stored

_DATE = re.compile(r"(\d{4})-?(\d\d)-?(\d\d)", re.ASCII)
_NO_TRUTH_VALUES = ("px", "qty", "sym")


class RoundedError(ValueError):
    """A float does not identify a value of its field. A table words its own advice for this."""

    def __init__(self, message: str, value: float = 0.0) -> None:
        super().__init__(message)
        self.places = max(0, 15 - len(f"{abs(value):.0f}"))  # that a float64 of this size has for certain

    def __str__(self) -> str:
        return f"{self.args[0]}: round it, or pass an int or a Decimal"


class NotTextError(TypeError):
    """A number was given for a string or an ID. A table words its own advice for this."""

    def __str__(self) -> str:
        return f"{self.args[0]}; pass a name as a str"


def to_decimal(stored: int, scale: int) -> Decimal:
    return Decimal(f"{stored}E-{scale}")  # unlike arithmetic, this ignores the context's precision


def to_integer(value: Any, field: Field, unit: str, raw: bool = False) -> int:
    """Returns the integer that a field stores for a number or a time. It never rounds."""
    is_amount = field.scale or field.is_time or field.name in _NO_TRUTH_VALUES
    if isinstance(value, bool) and is_amount:
        raise TypeError(f"{value} is a truth value, which has no meaning here")
    if hasattr(value, "__index__"):
        stored: int = operator.index(value) * (1 if raw else 10**field.scale)
    elif raw:
        raise TypeError(f"expected an int with raw=True, got {type(value).__name__}")
    elif field.is_time:
        if not isinstance(value, datetime):
            raise TypeError(f"expected a datetime, an ISO string or an int in {unit}, got {type(value).__name__}")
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
    if isinstance(value, str):
        value = parse_iso(value)
    elif hasattr(value, "__index__") and not isinstance(value, bool):
        value = from_unix(operator.index(value), unit)
    elif value is not None and is_missing(value):
        raise ValueError(f"expected a time, got {value!r}")
    return to_integer(value, field, unit)


def to_bound(value: Any, field: Field, unit: str, raw: bool) -> int:
    """Returns the stored time of since or until. With raw, an int is in the stream's unit whatever its size."""
    return (to_integer if raw else to_time)(parse_bound(parse_age(value)), field, unit)


def to_day(value: Any) -> Any:
    """Returns a date as the number that the field day has, such as 20261012, and any other value unchanged."""
    spelled = _DATE.fullmatch(value) if isinstance(value, str) else None
    if spelled:
        value = date(*map(int, spelled.groups()))
    if not isinstance(value, date) or is_missing(value):
        return value
    nanosecond: int = getattr(value, "nanosecond", 0)
    if isinstance(value, datetime) and (value.time(), nanosecond) != (time(), 0):
        raise ValueError(f"{value} has a time of day: pass the date of the trading day")
    return value.year * 10_000 + value.month * 100 + value.day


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
        message = f"{value} has more than {field.scale} decimal places"
        raise RoundedError(message, value) if isinstance(value, float) else ValueError(message)
    if isinstance(value, float) and (abs(value) >= 2**53 or len(str(abs(stored)).rstrip("0")) > 15):
        raise RoundedError(f"the float {value} may already be rounded", value)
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
