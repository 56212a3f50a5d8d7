"""Conversion of many values of one type at once, in loops that mostly run in C.

Each function returns what _values and _ids do for each value, or None if it is not sure of all. They then decide, and
word the errors.
"""

import contextlib
import decimal
from collections.abc import Mapping, Sequence
from datetime import datetime
from decimal import Decimal
from itertools import repeat
from typing import Any

from ._dictionary import StringCode
from ._schema import Field
from ._time import NANOSECONDS, PLAUSIBLE, epoch_ns, epoch_ns_of_all

_FLOAT_DIGITS = 15  # no two decimals of so many digits have the same float
_EXACT = decimal.Context(prec=40, Emin=-40, Emax=40, traps=[decimal.Inexact, decimal.InvalidOperation])


def within(stored: Sequence[int], field: Field) -> Sequence[int] | None:
    return stored if field.limits.start <= min(stored) and max(stored) < field.limits.stop else None


def ids(values: Sequence[Any], kind: type, field: Field) -> list[bytes] | None:
    if field.kind == "uuid" or kind not in (str, int):
        return None
    texts = values if kind is str else list(map(str, values))
    joined = "".join(texts)
    if joined.isascii() and joined.isprintable() and max(map(len, texts)) <= field.size:
        return list(map(str.encode, texts))
    return None


def codes(texts: Sequence[str], known: Mapping[str, int], field: Field) -> Sequence[int] | None:
    """Takes only the codes that have been used before, which remember their strings."""
    found: list[Any] = list(map(known.get, texts))
    return within(found, field) if set(map(type, found)) == {StringCode} else None


def numbers(values: Sequence[Any], kind: type, field: Field) -> Sequence[int] | None:
    factor = 10**field.scale
    with contextlib.suppress(ArithmeticError, ValueError):  # a value is not finite, or has too many digits
        if kind is int:
            return within([value * factor for value in values] if field.scale else values, field)
        if kind is float:
            stored = [round(value * factor) for value in values]
            is_short = max(map(abs, stored)) < 10**_FLOAT_DIGITS
            return within(stored, field) if is_short and [n / factor for n in stored] == list(values) else None
        if kind is Decimal or (kind is str and field.scale):
            scaled = map(_EXACT.multiply, map(Decimal, values), repeat(Decimal(factor)))
            return within(list(map(int, map(_EXACT.to_integral_exact, scaled))), field)
    return None


def times(values: Sequence[Any], kind: type, field: Field, unit: str) -> Sequence[int] | None:
    nanoseconds = _nanoseconds(values, kind)
    step = NANOSECONDS[unit]
    if nanoseconds is None or (step > 1 and any(n % step for n in nanoseconds)):
        return None
    return within([n // step for n in nanoseconds] if step > 1 else nanoseconds, field)


def _nanoseconds(values: Sequence[Any], kind: type) -> Sequence[int] | None:
    if kind is int:
        least, most = min(values), max(values)
        for step in (*NANOSECONDS.values(), 10**9):
            if least * step in PLAUSIBLE and most * step in PLAUSIBLE:
                return [value * step for value in values]
    elif issubclass(kind, datetime):
        with contextlib.suppress(TypeError, ValueError):  # a value has no time zone, or is NaT
            return epoch_ns_of_all(values) if kind is datetime else list(map(epoch_ns, values))
    return None
