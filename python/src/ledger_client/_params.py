"""Fills parameters into a condition, as query.Fill does in Go."""

import re
from collections.abc import Iterable, Mapping
from datetime import datetime, timedelta
from decimal import Decimal
from numbers import Integral
from uuid import UUID

from ._query import format_argument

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


def as_list(value: object) -> list[object] | None:
    """Returns the items of a collection, or None for a single value."""
    return list(value) if isinstance(value, Iterable) and not isinstance(value, (str, bytes, Mapping)) else None


def _parameter(value: object) -> str:
    items = as_list(value)
    return _literal(value) if items is None else f"[{','.join(map(_literal, items))}]"


def _literal(value: object) -> str:
    if isinstance(value, str):
        return _quoted(value)
    if isinstance(value, (UUID, datetime)):
        return _quoted(format_argument("params", value))
    if isinstance(value, timedelta):
        return format_argument("params", value)
    if isinstance(value, Integral):
        return str(int(value))
    if isinstance(value, (float, Decimal)) and Decimal(str(value)).is_finite():
        return format(Decimal(str(value)), "f")
    raise TypeError(f"a parameter must be a string, a number, a UUID or a time, got {value!r:.80}")


def _quoted(text: str) -> str:
    """Literals have no escapes, so a string that fits in no quotes is written in hexadecimal."""
    for mark in "'\"":
        if mark not in text:
            return mark + text + mark
    return f"x'{text.encode().hex()}'"
