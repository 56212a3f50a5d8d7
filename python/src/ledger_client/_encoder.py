"""Validation of records, and their conversion to stored integers and the bytes of IDs."""

import contextlib
import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from decimal import Decimal
from fractions import Fraction
from functools import partial
from typing import Any

from . import _call, _dictionary, _usual_values
from ._codes import REQUEST_MAX
from ._connection import Connection
from ._dictionary import SPELLING, Dictionary, StringCode
from ._errors import LedgerError
from ._ids import to_id
from ._named_codes import NAMED_CODES, parse_code
from ._outage import LOG
from ._records import by_name, plain_values, refuse_table, values_of
from ._schema import Field
from ._session import Nodes
from ._target import Target
from ._time import NANOSECONDS, Timestamp
from ._values import NotTextError, is_missing, to_day, to_decimal, to_integer, to_time
from ._versions import Default

Record = Mapping[str, Any] | Sequence[Any]

_STRING_MAX = 256  # bytes
_BY_COLUMN_MIN = 8  # values, below which looking at a whole column does not pay
_YEAR_1980 = 315_532_800 * 10**9


def placed(error: Exception, place: str) -> Exception:
    """Returns the error of a value with its place in front."""
    kind = TypeError if isinstance(error, TypeError) else ValueError
    return kind(f"{place}: {error}")


def _strings_in(values: Sequence[Any]) -> list[str]:
    """Returns the distinct strings among some values, in order."""
    strings = [value for value in values if isinstance(value, str)]
    return strings and list(dict.fromkeys(strings))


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
        self._nulls, self._awaits_sides = target.meanings.nulls, target.meanings.lacks_sides()
        self._own = {name: codes for name, codes in target.meanings.codes.items() if codes.are_own}
        self._standard = {name: codes.role for name, codes in target.meanings.codes.items() if not codes.are_own}
        self._with_strings = self.learn | {name for name, codes in self._own.items() if codes.strings}
        numbers = [f.name for f in self._schema.fields if not (f.is_id or f.scale)]
        self._integers = [name for name in numbers if name not in self._with_strings]
        self._plain_values = plain_values(self._schema.names[1:], self._defaults)
        self._day = target.name_of("day")
        self._doubted: set[str] = set()  # the fields whose distant date is in the log
        self._lock = threading.Lock()
        self._dictionary: Dictionary | None = None
        self._codes: dict[str, dict[str, int]] = {}  # a code becomes a StringCode on its first use
        self._was_raw = False  # a batch may have had codes as integers

    def encode(self, records: Iterable[Record], raw: bool, limit: int) -> list[list[Any]]:
        """Returns ts and the fields of each record. New strings are stored only if all records are valid."""
        if isinstance(records, Mapping):
            raise TypeError("expected a list of records, got one mapping")
        refuse_table(records)
        rows = []
        for i, record in enumerate(records):
            if i == limit:
                raise ValueError(f"a batch for {self._target.name} may have at most {limit} records: send several")
            rows.append(self._plain_values(record) or self._values_of(i, record))
        self._nodes.check()
        with self._lock:
            self._was_raw = self._was_raw or raw
            if not rows:
                return []
            given = list(zip(*rows, strict=True))
            if not raw and (self._dictionary is None or self._has_unknown_field(given)):
                self.refresh()
            fields = self._schema.columns[1:]
            try:
                columns = [self._convert_column(values, f, raw) for values, f in zip(given, fields, strict=True)]
            except (TypeError, ValueError):
                self._raise_first_error(rows, raw)
                raise
            if not raw:
                self.check_ticks(columns.__getitem__, "record {}, field {}")
            for at, field in enumerate(fields):
                takes_strings = self._learns(field.name) or field.name in self._own
                if takes_strings and (new := _strings_in(columns[at])):
                    codes = self.add_strings(field.name, new)
                    columns[at] = [codes[value] if isinstance(value, str) else value for value in columns[at]]
        return list(map(list, zip(*columns, strict=True)))

    def _values_of(self, i: int, record: Record) -> Sequence[Any]:
        named = by_name(i, record, self._target, self._defaults)
        values = values_of(i, named, self._target, self._defaults)
        if isinstance(named, Mapping) and "seq" in named and not isinstance(named["ts"], Timestamp):
            self._check_spellings(i, named)
        return values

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
        """Stores new strings, and returns their codes."""
        for start in range(0, len(texts), REQUEST_MAX):
            added = self._nodes.run(partial(self._intern, name, texts[start : start + REQUEST_MAX]))
            self._codes.setdefault(name, {}).update(added)
        return {text: self._codes[name][text] for text in texts}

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
        nodes, known = self._nodes, self._dictionary or Dictionary()
        self._dictionary = nodes.run(lambda c, deadline: _dictionary.fetch(nodes, c, self._target, known, 0, deadline))
        if self._dictionary is not known:
            self._codes = {
                name: dict(zip(texts, range(1, len(texts) + 1), strict=True))
                for name, texts in self._dictionary.texts.items()
            }

    def _has_unknown_field(self, columns: Sequence[Sequence[Any]]) -> bool:
        """Reports whether a string would be refused, although another client may have added it meanwhile."""
        return any(
            text not in self._known(f.name)
            for at, f in enumerate(self._schema.fields, 1)
            if not (f.scale or f.is_id or f.is_time or self._learns(f.name) or f.name in self._own)
            for text in _strings_in(columns[at])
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

    def _raise_first_error(self, rows: Sequence[Sequence[Any]], raw: bool) -> None:
        for i, row in enumerate(rows):
            for value, field in zip(row, self._schema.columns[1:], strict=True):
                try:
                    self.convert(value, field, raw)
                except (TypeError, ValueError) as e:
                    raise placed(e, f"record {i}, field {field.name}") from None

    def _convert_column(self, values: Sequence[Any], field: Field, raw: bool) -> Sequence[Any]:
        """Returns what convert does for each value."""
        if len(values) < _BY_COLUMN_MIN:
            return [self.convert(value, field, raw) for value in values]
        kinds = set(map(type, values))
        if len(kinds) > 1:
            parts = {k: iter(self._convert_column([v for v in values if type(v) is k], field, raw)) for k in kinds}
            return [next(parts[type(value)]) for value in values]
        (kind,) = kinds
        if stored := self._convert_usual(values, kind, field, raw):
            return stored
        if kind in (str, int, bool, type(None), Default):  # equal values of other types may differ, as in their zone
            distinct = {value: self.convert(value, field, raw) for value in dict.fromkeys(values)}
            return list(map(distinct.__getitem__, values))
        return [self.convert(value, field, raw) for value in values]

    def _convert_usual(self, values: Sequence[Any], kind: type, field: Field, raw: bool) -> Sequence[Any] | None:
        """Returns None unless all values are valid, and no rule but that of their type applies."""
        if field.name in self._own and kind is str:
            return None
        if field.is_id:
            return _usual_values.ids(values, kind, field)
        if raw:
            return _usual_values.within(values, field) if kind is int else None
        if self.holds_strings(field):
            is_text = kind is str and not field.scale and not field.is_time
            return _usual_values.codes(values, self._codes.get(field.name, {}), field) if is_text else None
        if field.is_time:
            return _usual_values.times(values, kind, field, self._schema.unit)
        return _usual_values.numbers(values, kind, field)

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
            if self._awaits_sides and not strings and self._standard.get(name) == "side":
                self._declare_sides()
            code = self._known(name).get(value)
            if code is None and not self._learns(name) and not self._is_stated(name, value):
                return self._named_code(value, field)
            if code is None and not value:
                raise ValueError("the empty string is code 0, and cannot have an entry")
            if code is None and len(value.encode()) > _STRING_MAX:
                raise ValueError(f"the string {value!r:.40} is too long: the limit is {_STRING_MAX} bytes")
            if code is not None and int(code) not in field.limits:
                raise ValueError(f"{value!r} has the code {code}, which does not fit {field}; use a newer version")
            if code is None:
                return value
            if name in self._codes and not isinstance(code, StringCode):
                code = self._codes[name][value] = StringCode.of(str.__str__(value), code)
            return code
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

    def _declare_sides(self) -> None:
        """Lets a new stream declare the codes that the words get. After a failure, a query asks what they mean."""
        self._awaits_sides = False
        with contextlib.suppress(LedgerError):
            self._nodes.run(lambda c, deadline: _call.value(c, self._target.call("sides"), deadline))

    def check_ticks(self, column: Callable[[int], Sequence[Any]], place: str, first: int = 0) -> None:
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
