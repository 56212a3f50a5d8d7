"""Validation of records, and their conversion to stored integers and the bytes of IDs."""

import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from decimal import Decimal
from fractions import Fraction
from functools import partial
from typing import Any

from . import _dictionary
from ._codes import REQUEST_MAX
from ._connection import Connection
from ._dictionary import SPELLING, Dictionary, StringCode
from ._ids import to_id
from ._named_codes import NAMED_CODES, parse_code
from ._outage import LOG
from ._records import by_name, values_of
from ._schema import Field
from ._session import Nodes
from ._target import Target
from ._time import NANOSECONDS, Timestamp
from ._values import NotTextError, is_missing, to_day, to_decimal, to_integer, to_time
from ._versions import Default

Record = Mapping[str, Any] | Sequence[Any]

_STRING_MAX = 256  # bytes
_YEAR_1980 = 315_532_800 * 10**9


def placed(error: Exception, place: str) -> Exception:
    """Returns the error of a value with its place in front."""
    kind = TypeError if isinstance(error, TypeError) else ValueError
    return kind(f"{place}: {error}")


class Encoder:
    """Caches the stream's dictionary, whose codes a Pipeline confirms. Encode, declare and forget are thread safe."""

    def __init__(self, nodes: Nodes, target: Target, learn: Iterable[str]) -> None:
        self._nodes, self._target, self._schema = nodes, target, target.schema
        self.learn = frozenset([learn] if isinstance(learn, str) else learn)
        for name in self.learn:
            field = self._schema.columns[self._schema.index(name)]
            if field.is_id:
                raise ValueError(f"{field} is an ID, which records hold as it is: it has no dictionary to add to")
            if field.scale or field.is_time or name == "seq":
                raise ValueError(f"{field} cannot hold strings")
        self._defaults = target.defaults()
        self._nulls = target.meanings.nulls
        self._own = {name: codes for name, codes in target.meanings.codes.items() if codes.are_own}
        self._standard = {name: codes.role for name, codes in target.meanings.codes.items() if not codes.are_own}
        self._with_strings = self.learn | {name for name, codes in self._own.items() if codes.strings}
        numbers = [f.name for f in self._schema.fields if not (f.is_id or f.scale)]
        self._integers = [name for name in numbers if name not in self._with_strings]
        self._day = target.name_of("day")
        self._doubted: set[str] = set()  # the fields whose distant date is in the log
        self._lock = threading.Lock()
        self._dictionary: Dictionary | None = None
        self._codes: dict[str, dict[str, int]] = {}
        self._was_raw = False  # a batch may have had codes as integers

    def encode(self, records: Iterable[Record], raw: bool, limit: int) -> list[list[Any]]:
        """Returns ts and the fields of each record. New strings are stored only if all records are valid."""
        if isinstance(records, Mapping):
            raise TypeError("expected a list of records, got one mapping")
        rows = []
        for i, record in enumerate(records):
            if i == limit:
                raise ValueError(f"a batch for {self._target.name} may have at most {limit} records: send several")
            named = by_name(i, record, self._target, self._defaults)
            rows.append(values_of(i, named, self._target, self._defaults))
            if isinstance(named, Mapping) and "seq" in named and not isinstance(named["ts"], Timestamp):
                self._check_spellings(i, named)
        self._nodes.check()
        with self._lock:
            self._was_raw = self._was_raw or raw
            if not raw and rows and (self._dictionary is None or self._has_unknown_field(rows)):
                self.refresh()
            new: dict[str, dict[str, None]] = {}
            for i, row in enumerate(rows):
                self._convert(i, row, raw, new)
            if not raw:
                self.check_ticks(lambda at: [row[at] for row in rows], "record {}, field {}")
            for name, texts in new.items():
                codes = self.add_strings(name, list(texts))
                at = self._schema.index(name) - 1
                for row in rows:
                    if isinstance(row[at], str):
                        row[at] = codes[row[at]]
        return rows

    def declare(self, name: str, texts: Iterable[str]) -> None:
        field = self._schema.columns[self._schema.index(name)]
        if isinstance(texts, str):
            raise TypeError("expected a list of strings, got one string")
        self._nodes.check()
        with self._lock:
            self.refresh()
            if field.is_id or field.scale or not (self._learns(name) or name in self._with_strings):
                raise ValueError(f"{field} takes no new strings; an integer field does with learn=[{name!r}]")
            new: dict[str, None] = {}
            for text in texts:
                if not isinstance(text, str):
                    raise TypeError(f"expected a string, got {type(text).__name__}")
                if isinstance(self.convert(text, field, raw=False), str):
                    new[text] = None
            if new:
                self.add_strings(name, list(new))

    def forget(self) -> None:
        """Makes the next batch load the dictionary again."""
        with self._lock:
            self._dictionary = None

    def add_strings(self, name: str, texts: list[str]) -> dict[str, int]:
        """Stores new strings, and returns all codes of the field."""
        for start in range(0, len(texts), REQUEST_MAX):
            added = self._nodes.run(partial(self._intern, name, texts[start : start + REQUEST_MAX]))
            self._codes.setdefault(name, {}).update(added)
        return self._codes[name]

    def free_codes(self, field: Field) -> int:
        return field.limits.stop - 1 - len(self._codes.get(field.name, ()))

    def holds_strings(self, field: Field) -> bool:
        return field.name in self._codes or field.name in self._with_strings

    def number_fields(self) -> str:
        """Names the fields whose integers are known to be no codes, as the frame Numbers does."""
        if self._was_raw:
            return ""
        return ",".join(name for name in self._integers if name not in self._codes)

    def holds_times(self, field: Field) -> bool:
        return field.is_time and not self.holds_strings(field)

    def _intern(self, name: str, texts: list[str], c: Connection, deadline: float) -> dict[str, int]:
        codes = _dictionary.intern(c, self._target, name, texts, deadline)
        return {text: StringCode.of(text, code) for text, code in codes.items()}

    def refresh(self) -> None:
        known = self._dictionary or Dictionary()
        self._dictionary = self._nodes.run(lambda c, deadline: _dictionary.fetch(c, self._target, known, 0, deadline))
        if self._dictionary is not known:
            self._codes = {
                name: {text: StringCode.of(text, code) for code, text in enumerate(texts, 1)}
                for name, texts in self._dictionary.texts.items()
            }

    def _has_unknown_field(self, rows: list[list[Any]]) -> bool:
        """Reports whether a string would be refused, although another client may have added it meanwhile."""
        return any(
            isinstance(row[at], str) and row[at] not in self._known(f.name)
            for at, f in enumerate(self._schema.fields, 1)
            if not (f.scale or f.is_id or f.is_time or self._learns(f.name) or f.name in self._own)
            for row in rows
        )

    def _known(self, name: str) -> dict[str, int]:
        return self._codes.get(name, {} if name in self.learn else NAMED_CODES.get(self._standard.get(name, ""), {}))

    def _learns(self, name: str) -> bool:
        has_words = name in NAMED_CODES or name in self._own
        return name in self.learn or name == "sym" or (name in self._codes and not has_words)

    def _is_stated(self, name: str, text: str) -> bool:
        return name in self._own and text in self._own[name].words

    def _check_spellings(self, i: int, record: Mapping[str, Any]) -> None:
        """Checks a record that was read and has been through a table, where "0" stands for no string."""
        for f in self._schema.fields:
            value = record.get(f.name)
            if isinstance(value, str) and not f.scale and not f.is_id and SPELLING.fullmatch(value):
                raise ValueError(
                    f"record {i}, field {f.name}: {value!r} may be a string, or how an Arrow table spells a code; "
                    f"read with nulls={{{f.name!r}: 0}} to get None for no string, or leave out seq to store it"
                )

    def _convert(self, i: int, row: list[Any], raw: bool, new: dict[str, dict[str, None]]) -> None:
        for at, field in enumerate(self._schema.columns[1:]):
            try:
                row[at] = stored = self.convert(row[at], field, raw)
            except (TypeError, ValueError) as e:
                raise placed(e, f"record {i}, field {field.name}") from None
            if isinstance(stored, str):
                new.setdefault(field.name, {})[stored] = None

    def convert(self, value: Any, field: Field, raw: bool) -> int | bytes | str:
        """Returns what the field stores for a value, or a string that still needs a code."""
        if isinstance(value, Default):
            return b"" if field.is_id else value.stored
        if not raw and field.name in self._nulls and is_missing(value):
            return self._nulls[field.name]
        if not raw and field.name in self._own and isinstance(value, str):
            value = self._own[field.name].stored(value)
        if field.is_id:
            return to_id(None if is_missing(value) else value, field)
        if raw:
            return to_integer(value, field, self._schema.unit, raw)
        name = field.name
        strings = self.holds_strings(field)
        optional = strings or name == "sym" or field.is_time and name != "ts"
        if optional and (not value if isinstance(value, str) else is_missing(value)):
            return 0
        if self.holds_times(field):
            stored = to_time(value, field, self._schema.unit)
            if stored * NANOSECONDS[self._schema.unit] < _YEAR_1980 and hasattr(value, "__index__"):
                self._log_distant_date(name, stored)
            return stored
        if name == self._day and not strings and not field.scale:
            value = to_day(value)
        if isinstance(value, str) and not field.scale and not field.is_time:
            code = self._known(name).get(value)
            if code is None and not self._learns(name) and not self._is_stated(name, value):
                return self._named_code(value, field)
            if code is None and not value:
                raise ValueError("the empty string is code 0, and cannot have an entry")
            if code is None and len(value.encode()) > _STRING_MAX:
                raise ValueError(f"the string {value!r:.40} is too long: the limit is {_STRING_MAX} bytes")
            if code is not None and int(code) not in field.limits:
                raise ValueError(f"{value!r} has the code {code}, which does not fit {field}; use a newer version")
            return value if code is None else code
        if strings and (name not in NAMED_CODES or name in self._own):
            kind = NotTextError if isinstance(value, (int, float)) else TypeError
            raise kind(f"expected a string, got {type(value).__name__}; stored codes need raw=True")
        if is_missing(value):
            raise TypeError(f"expected a number, got {value}; fill it in, or name a value in append_table's nulls")
        if isinstance(value, bool) and self._standard.get(name) == "side" and self._is_known(name):
            raise TypeError(f'the side {value} may be either; pass "buy" or "sell"')
        return to_integer(value, field, self._schema.unit)

    def _is_known(self, name: str) -> bool:
        """Reports whether the field's codes have a meaning. Otherwise a later statement can give True and False one."""
        return self._target.meanings.codes[name].are_known

    def _log_distant_date(self, name: str, count: int) -> None:
        """Uses the log, because a program may mean the count and turn warnings into errors."""
        # ts often counts from midnight, so there only the size of milliseconds is suspect.
        is_suspect = 10**12 <= count < 10**13 if name == "ts" else count >= 10**8
        if is_suspect and name not in self._doubted:
            self._doubted.add(name)
            text = "%s: %s: %d is read in %s, the stream's unit, so it is before 1980; otherwise pass a datetime"
            LOG.warning(text, self._target.name, name, count, self._schema.unit)

    def _named_code(self, text: str, field: Field) -> int:
        """Returns the code of a side or kind in any spelling, and explains why another string has none."""
        role = self._standard.get(field.name, "")
        names = {} if self.holds_strings(field) else NAMED_CODES.get(role, {})
        if names and (code := parse_code(role, text)) is not None:
            return code
        if names:
            raise ValueError(f"{text!r:.80} has no code; use one of {', '.join(names)}")
        advice = f"to store new strings, open the stream with learn=[{field.name!r}]"
        if text.removeprefix("-").isdecimal():
            advice = f"convert it to an int, or {advice}"
        raise ValueError(f"{text!r:.80} has no code; {advice}")

    def check_ticks(self, column: Callable[[int], list[Any]], place: str, first: int = 0) -> None:
        """column returns the stored values at a position of the rows. place is a format for a row and a field."""
        symbols, prices = self._target.name_of("sym"), self._target.name_of("px")
        if not self._dictionary or not self._dictionary.ticks or not {symbols, prices} <= set(self._schema.names):
            return
        sym, px = self._schema.index(symbols) - 1, self._schema.index(prices) - 1
        scale = self._schema.columns[px + 1].scale
        steps: dict[str, int] = {}  # by tick: the least stored price that is a multiple of it
        for i, (symbol, stored) in enumerate(zip(column(sym), column(px), strict=True), first):
            tick = self._dictionary.ticks.get(symbol)
            if not tick or stored == self._nulls.get(prices):
                continue
            if tick not in steps:
                steps[tick] = (Fraction(Decimal(tick)) * 10**scale).numerator
            if stored % steps[tick]:
                price = to_decimal(stored, scale)
                raise ValueError(f"{place.format(i, prices)}: {price} is not a multiple of the symbol's tick, {tick}")
