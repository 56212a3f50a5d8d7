"""Fills parameters into a condition, as query.Fill does in Go."""

import re
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from decimal import Decimal
from numbers import Integral
from typing import Any
from uuid import UUID

from ._query import format_argument
from ._values import is_missing

_FLOAT_INTEGERS = 2**53  # a float identifies any integer below this
_STRING_OR_MARK = re.compile(r"""'[^']*'?|"[^"]*"?|\?""")


def fill(where: str | None, params: object) -> str | None:
    """Replaces each ? outside quotes by the next parameter, which stays one value or one list whatever it holds."""
    if params is None:
        return where
    if not isinstance(params, (list, tuple)):
        raise TypeError(f"params must be a list or a tuple, got {type(params).__name__}")
    marks = _STRING_OR_MARK.findall(where or "").count("?")
    if marks != len(params):
        raise ValueError(f"where takes {marks} parameters, one for each ? outside quotes, but has got {len(params)}")
    texts = map(_parameter, params)
    return where and _STRING_OR_MARK.sub(lambda found: f" {next(texts)} " if found[0] == "?" else found[0], where)


def as_list(value: Any) -> list[object] | None:
    """Returns the items of a collection, or None for a single value."""
    if hasattr(value, "columns"):  # the items of a frame are its columns or their names
        raise TypeError(f'expected a list or one column, as in frame["client"], got a {type(value).__name__}')
    if not isinstance(value, Iterable) or isinstance(value, (str, bytes, bytearray, memoryview, Mapping)):
        return None
    if "float16" in str(getattr(value, "dtype", "")).lower() or _is_float32(value):
        raise TypeError("floats of fewer than 64 bits may have lost digits: read the column as strings or integers")
    items = value.to_pylist() if hasattr(value, "to_pylist") else value
    return [exact_item(item) for item in items]


def _is_float32(column: Any) -> bool:
    return "float32" in str(getattr(column, "dtype", "")).lower() or str(getattr(column, "type", "")) == "float"


def exact_item(item: object) -> object:
    """Returns a whole float as an int. One blank cell makes pandas read IDs as floats, and no ID is spelled 7.0."""
    if isinstance(item, Decimal) and item.is_finite() and item == item.to_integral_value():
        return int(item)
    if not isinstance(item, float) or not item.is_integer():
        return item
    if abs(item) >= _FLOAT_INTEGERS:
        raise ValueError(f"the float {item} may have lost digits: read the column as strings, as with dtype=str")
    return int(item)


def _parameter(value: object) -> str:
    items = as_list(value)
    return _literal(value) if items is None else f"[{','.join(map(_literal, items))}]"


def _literal(value: object) -> str:
    if isinstance(value, str):
        return _quoted(value)
    if isinstance(value, (UUID, datetime)):
        return _quoted(format_argument("params", value))
    if isinstance(value, timedelta):  # with minutes it is an age beside ts, and no Unix time
        minutes, rest = divmod(abs(value), timedelta(minutes=1))
        return f"{'-' if value < timedelta() else ''}{minutes}m{format_argument('params', rest)}"
    if isinstance(value, Integral):
        return str(int(value))
    if isinstance(value, (float, Decimal)) and Decimal(str(value)).is_finite():
        return format(Decimal(str(value)), "f")
    if is_missing(value):
        raise TypeError(f"a parameter is {value}: leave out missing values, as with dropna()")
    raise TypeError(f"a parameter must be a string, a number, a UUID or a time, got {value!r:.80}")


def _quoted(text: str) -> str:
    """Literals have no escapes, so a string that fits in no quotes is written in hexadecimal."""
    for mark in "'\"":
        if mark not in text:
            return mark + text + mark
    return f"x'{text.encode().hex()}'"
