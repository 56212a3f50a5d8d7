"""Tables, CSV and JSON by the rules of ledgerctl, which docs/reference/values.md has."""

import itertools
import json
import re
import unicodedata
from collections.abc import Iterator, Sequence
from decimal import Decimal
from typing import Any

from ._arrow import load

FORMATS = ("table", "csv", "json", "jsonl")

_CENT_DECIMALS = 2  # a table keeps them even if they are zeros, so that money reads 10.50
_UNPRINTABLE = re.compile("[\x00-\x09\x0b-\x1f\x7f-\x9f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]")
_FORMULA = re.compile("'*\\s*[=+@\uff1d\uff0b\uff0d\uff20-]")
_NUMBER = re.compile(r"'*[+-](\d+\.?\d*|\.\d+)([eE][+-]?\d+)?", re.ASCII)
_TICKER = re.compile(r"@[\w#.@=-]*|[+-]([A-Za-z][\w#.@-]*)?", re.ASCII)  # it cannot call a function
_NEEDS_QUOTES = re.compile(r'[,"\r\n]|^[ \t]|[ \t]$')

Row = Sequence[str | None]


def printable_lines(text: str) -> str:
    """Escapes what a terminal would obey, except the ends of lines."""
    return _UNPRINTABLE.sub(lambda found: f"\\u{ord(found[0]):04x}", text)


def lines(form: str, names: list[str], batches: Any, escape: bool) -> Iterator[str]:
    """Yields the lines of a listing. batches is a reader of Arrow."""
    pages = (list(zip(*map(_texts, batch.columns), strict=True)) for batch in batches)
    if form == "table":
        return _table(names, batches.schema.types, pages)
    rows = itertools.chain.from_iterable(pages)
    if form == "csv":
        return (_csv(row, escape) for row in itertools.chain([tuple(names)], rows))
    plain = [_is_plain(kind) for kind in batches.schema.types]
    objects = (_object(names, plain, row) for row in rows)
    return objects if form == "jsonl" else _array(objects)


def _texts(column: Any) -> list[str | None]:
    pa = load()
    if pa.types.is_timestamp(column.type):
        zone = "Z" if column.type.tz else ""  # a statement runs in UTC
        written = column.cast(pa.timestamp(column.type.unit)).cast(pa.string()).to_pylist()
        return [text and text.replace(" ", "T") + zone for text in written]
    if pa.types.is_interval(column.type):
        return [value and _duration(*value) for value in column.to_pylist()]
    return [_text(value) for value in column.to_pylist()]


def _duration(months: int, days: int, nanoseconds: int) -> str:
    seconds = Decimal(days * 86400 * 10**9 + nanoseconds).scaleb(-9).normalize()
    return f"{months} months {seconds:f}s" if months else f"{seconds:f}s"


def _text(value: object) -> str | None:
    if value is None:
        return None
    if isinstance(value, Decimal):
        return format(value, "f")
    if isinstance(value, (bool, list, dict)):
        return json.dumps(value, ensure_ascii=False, default=_text)
    return str(value)


def _csv(row: Row, escape: bool) -> str:
    cells = []
    for value in row:
        cell = value or ""
        if escape and _FORMULA.match(cell) and not _NUMBER.fullmatch(cell) and not _TICKER.fullmatch(cell):
            cell = "'" + cell
        if _NEEDS_QUOTES.search(cell):
            cell = '"' + cell.replace('"', '""') + '"'
        cells.append(cell)
    return ",".join(cells) or '""'  # an empty line would be no row


def _is_plain(kind: Any) -> bool:
    """Reports whether JSON has a type without quotes. A float may not hold a decimal or an integer of 64 bits."""
    types = load().types
    if types.is_integer(kind):
        return bool(kind.bit_width < 64)
    return bool(types.is_boolean(kind) or types.is_floating(kind))


def _object(names: list[str], plain: list[bool], row: Row) -> str:
    members = {}
    for name, is_plain, cell in zip(names, plain, row, strict=True):
        is_literal = is_plain and cell not in ("nan", "inf", "-inf")
        members[name] = json.loads(cell) if cell and is_literal else cell
    return json.dumps(members, ensure_ascii=False, separators=(",", ":"))


def _array(objects: Iterator[str]) -> Iterator[str]:
    last = next(objects, None)
    if last is None:
        yield "[]"
        return
    yield "["
    for following in objects:
        yield last + ","
        last = following
    yield last
    yield "]"


def _table(names: list[str], kinds: list[Any], pages: Iterator[Sequence[Row]]) -> Iterator[str]:
    types = load().types
    numeric = [types.is_integer(kind) or types.is_decimal(kind) or types.is_floating(kind) for kind in kinds]
    widths = [0] * len(names)
    pages = _without_zeros(kinds, pages)
    first: Sequence[Row] = [names, *next(pages, [])]
    for page in itertools.chain([first], pages):
        rows = [[printable_lines(cell or "").replace("\n", "\\u000a") for cell in row] for row in page]
        for row in rows:
            widths = [max(width, _width(cell)) for width, cell in zip(widths, row, strict=True)]
        for row in rows:
            yield "  ".join(map(_padded, row, widths, numeric, strict=True)).rstrip()


def _without_zeros(kinds: list[Any], pages: Iterator[Sequence[Row]]) -> Iterator[Sequence[Row]]:
    """Gives the numbers of a column as many decimals as any of them has needed so far."""
    kept = {i: min(kind.scale, _CENT_DECIMALS) for i, kind in enumerate(kinds) if load().types.is_decimal(kind)}
    for page in pages:
        rows = [list(row) for row in page]
        for i, so_far in kept.items():
            fractions = [(row[i] or "").partition(".")[2] for row in rows]
            kept[i] = max([so_far, *(len(fraction.rstrip("0")) for fraction in fractions)])
            for row, fraction in zip(rows, fractions, strict=True):
                cell = row[i]
                if cell:
                    row[i] = cell.removesuffix(fraction[kept[i] :])
        yield rows


def _width(text: str) -> int:
    return len(text) + sum(unicodedata.east_asian_width(c) in "WF" for c in text if not c.isascii())


def _padded(cell: str, width: int, to_right: bool) -> str:
    blanks = " " * (width - _width(cell))
    return blanks + cell if to_right else cell + blanks
