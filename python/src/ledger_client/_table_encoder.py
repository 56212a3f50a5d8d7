"""Validation of a table, and the conversion of its slices to stored values."""

import re
import sys
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any, NamedTuple

import pyarrow
import pyarrow.compute as pc

from . import _notes
from ._arrow import integer_type
from ._column_types import Unsupported, first_value, widen_float32
from ._dictionary import SPELLING, StringCode
from ._encoder import Encoder, placed
from ._frames import Frame
from ._named_codes import NAMED_CODES
from ._portable import nanos_name, portable_column
from ._records import POSITIONS
from ._schema import Field
from ._target import Target
from ._time import Timestamp
from ._values import NotTextError, RoundedError, is_missing
from ._vector import UNITS, stored_column, units_of_counts
from ._words import code_names, stored_name

_PLACE = "row {}, column {}"
_INTEGER = re.compile("-?[0-9]+")


class Stored(NamedTuple):
    """A column of stored values. Codes can still change, so a column with strings holds positions in a list of them."""

    array: Any
    codes: list[Any]  # empty if the array has the values themselves


class TableEncoder:
    """Belongs to one table, as does its Encoder."""

    def __init__(
        self,
        encoder: Encoder,
        target: Target,
        frame: Frame,
        raw: bool,
        nulls: dict[str, int],
        exported: bool | None,
        defaults: bool,
        is_empty: Callable[[], bool],
    ) -> None:
        self._is_empty = is_empty
        self._encoder, self._target, self._frame, self._raw, self._nulls = encoder, target, frame, raw, nulls
        self._fields = target.schema.columns[1:]
        self._names = [target.name_of(name) for name in frame.names]
        self._nanos = {f.name: nanos_name(f.name, target.schema.names) for f in self._fields if f.is_time}
        self._beside = {f.name: stored_name(self._column_name(f), target.schema.names) for f in self._fields}
        self._defaults = target.defaults(zeros=defaults)
        self._check_names()
        self._exported = frame.from_ledger if exported is None else exported
        self._unstated = exported is None and not frame.from_ledger
        own_columns = ("seq", *self._nanos.values())  # other programs have no reason to write these
        self._ambiguous = self._unstated and (frame.from_query or any(name in own_columns for name in self._names))
        self._strings: dict[str, dict[str, Any]] = {f.name: {} for f in self._fields}  # those converted so far
        self._new: dict[str, dict[str, None]] = {}
        self._restored: dict[str, set[str]] = {}  # by field: what _with_stored_values has put into this slice
        self._float32: set[str] = set()  # the fields whose columns have that type
        self._units: dict[str, dict[str, int]] = {}  # by field: units_of_counts for all slices so far
        self.rows = 0  # in the slices before the current one
        self.length = sys.maxsize if frame.length is None else frame.length  # of the table, once it is known
        if not raw:
            encoder.refresh()

    def slices(self) -> Iterator[list[Stored]]:
        """Yields ts and the fields. New strings stand in the place of their codes."""
        for arrays in self._frame.slices:
            named = dict(zip(self._names, arrays, strict=True))
            count = self._count(named)
            columns = [self._column(named, field, count) for field in self._fields]
            self._encoder.check_ticks(partial(_as_list, columns), _PLACE, self.rows)
            yield columns
            self.rows += count
        self.length = self.rows

    def number_fields(self) -> str:
        return "" if self._raw else self._encoder.number_fields()

    def add_strings(self) -> dict[str, dict[str, int]]:
        """Stores the new strings of all slices, and returns the codes of their fields."""
        return {name: self._encoder.add_strings(name, list(new)) for name, new in self._new.items()}

    def _check_names(self) -> None:
        fields = self._target.schema.names[1:]
        for name in self._names:
            if name not in (*fields, *POSITIONS, *self._nanos.values(), *self._beside.values()):
                raise ValueError(f"column {name!r} is no field; {self._target.unknown_field(name)}")
            if self._names.count(name) > 1:
                raise ValueError(f"the table has two columns for {name}")
        missing = [name for name in fields if self._is_omitted(name) and name not in self._defaults]
        if missing:
            can_be_zero = self._target.defaults(zeros=True).keys() >= set(missing)
            advice = "; add the columns, or pass defaults=True to store 0" if can_be_zero else ""
            raise ValueError(f"the table lacks {', '.join(missing)}{advice}")

    def _is_omitted(self, name: str) -> bool:
        return name not in self._names and self._nanos.get(name) not in self._names

    def _count(self, named: dict[str, Any]) -> int:
        """Returns the number of rows in a slice, unless it has a column of a type that cannot be stored."""
        for name, column in named.items():
            if isinstance(column, Unsupported) and name not in POSITIONS:
                raise TypeError(
                    f"{_PLACE.format(self.rows + column.row, name)}: the type {column.kind} cannot be stored; "
                    "convert the column to integers, decimals, float64, strings or times with a zone"
                )
        return len(named["ts"] if "ts" in named else named[self._nanos["ts"]])

    def _column(self, named: dict[str, Any], field: Field, count: int) -> Stored:
        if self._is_omitted(field.name):
            stored = self._encoder.convert(self._defaults[field.name], field, self._raw)
            return Stored(_stored_array([stored], field).take(pyarrow.repeat(0, count)), [])
        column = self._source(named, field)
        if getattr(column, "type", None) == pyarrow.float32():
            self._float32.add(field.name)
            column, row = widen_float32(column)
            if row >= 0:
                value = column[row].as_py()
                raise self._placed(RoundedError(f"the float32 {value} may already be rounded", value), row, field)
        if not self._raw and self._encoder.holds_times(field):
            self._check_units(column, field)
        if not self._raw:
            self._check_words(column, field)
            column = self._with_stored_values(column, named.get(self._beside[field.name]), field)
        return self._convert(column, field)

    def _with_stored_values(self, words: Any, stored: Any, field: Field) -> Any:
        """Replaces each word by the value in a column such as side_stored, if that value has the word in this stream.

        Other rows keep their word, because the caller has edited it, or because this stream has other values.
        """
        codes = self._target.meanings.codes.get(field.name)
        if not codes or not codes.share_words or stored is None:
            return words
        if isinstance(stored, list) or getattr(words, "type", None) != pyarrow.string():
            return words
        values = stored.cast(pyarrow.string())
        agrees = pc.fill_null(pc.equal(code_names(values, codes), words), False)
        self._restored[field.name] = set(values.filter(agrees).unique().to_pylist())
        return pc.if_else(agrees, values, words)

    def _check_words(self, column: Any, field: Field) -> None:
        """Refuses a value that means something else here than in the stream from which the table was read."""
        words, codes = self._frame.words.get(self._column_name(field)), self._target.meanings.codes.get(field.name)
        if not words or not codes or not codes.are_known:
            return
        values, positions = _distinct(column)
        for position, value in enumerate(values):
            word = words.get(str(value))
            # A word is stored as this stream's own value.
            if word is None or word in (value, codes.name_of(value)):
                continue
            error = ValueError(
                f"{value!r} means {word} in the table's stream, but not in {self._target.name}; "
                "read it without names=False to append its words, or replace the values and drop the metadata"
            )
            raise self._placed(error, positions.index(position).as_py(), field)

    def _column_name(self, field: Field) -> str:
        return dict(zip(self._names, self._frame.names, strict=True)).get(field.name, field.name)

    def _check_units(self, column: Any, field: Field) -> None:
        """Refuses counts of which some would be converted as Unix times, and others be left in the stream's unit."""
        first_rows, own = self._units.setdefault(field.name, {}), self._target.schema.unit
        for unit, row in units_of_counts(column, self._nulls.get(field.name, 0)).items():
            first_rows.setdefault(unit, self.rows + row)
        others = sorted(first_rows.keys() - {"", own})
        if others and "" in first_rows:
            raise ValueError(
                f"{_PLACE.format(first_rows[''], field.name)}: the number is not between 2000 and 2100 in {others[0]}, "
                f"as that of row {first_rows[others[0]]} is, so the column's unit is unclear; "
                "convert it to times with a zone"
            )

    def _placed(self, error: Exception, row: int, field: Field) -> Exception:
        """Returns the error of a row in the current slice, with a remedy for the whole column if there is one."""
        name = self._column_name(field)
        if isinstance(error, RoundedError):
            remedy = "round32" if field.name in self._float32 else "round"
            advice = self._frame.advice(remedy, name, min(field.scale, error.places))
            error = ValueError(f"{error.args[0]}; use decimals, or round to the places that it has, as in {advice}")
        elif isinstance(error, NotTextError):
            error = TypeError(f"{error.args[0]}; if these are names, use {self._frame.advice('text', name)}")
        return placed(error, _PLACE.format(self.rows + row, field.name))

    def _source(self, named: dict[str, Any], field: Field) -> Any:
        """Returns the column of a field. A dataset's times are rounded, so ts_ns goes before ts."""
        column: Any = named.get(field.name)
        kind = getattr(column, "type", pyarrow.null())
        place = _PLACE.format(self.rows, field.name)
        if field.is_time and pyarrow.types.is_timestamp(kind) and not kind.tz:
            advice = self._frame.advice("zone", field.name)
            error = ValueError(f"the times have no time zone; add the one that they are in, as in {advice}")
            raise self._placed(error, first_value(column), field)
        if field.name == "ts" and self._exported and not self._raw and pyarrow.types.is_integer(kind):
            raise ValueError(f"{place}: the table was read with raw=True, so append it with raw=True")
        name = self._nanos.get(field.name, "")
        if name not in named:
            return column
        if getattr(named[name], "type", None) not in (pyarrow.int64(), pyarrow.null()):
            raise TypeError(f"{_PLACE.format(self.rows, name)}: expected int64, which holds nanoseconds exactly")
        exact = named[name].cast(pyarrow.timestamp("ns", "UTC"))
        if column is None:
            return exact
        if pyarrow.types.is_null(kind) and not isinstance(column, list):
            column = column.cast(exact.type)
            kind = exact.type
        row = _first_difference(column, exact) if pyarrow.types.is_timestamp(kind) else 0
        if row >= 0:
            place = _PLACE.format(self.rows + row, field.name)
            raise ValueError(f"{place}: it differs from {name}; drop the column that is out of date")
        return exact

    def _learn_from_source(self, column: Any, field: Field) -> None:
        """Gives a copy strings in the same fields as its source, unless it already has numbers there."""
        if not self._exported or self._raw or self.rows or getattr(column, "type", None) != pyarrow.string():
            return
        if field.is_id or field.scale or field.is_time or field.name == "sym" or self._encoder.holds_strings(field):
            return
        codes = self._target.meanings.codes.get(field.name)
        # A table that does not say which of its columns have words may have "buy" for a code too.
        has_words = self._column_name(field) in self._frame.named or not self._frame.from_ledger
        if codes and (codes.are_own or has_words):
            return
        if self._is_empty():
            self._encoder.learn |= {field.name}

    def _convert(self, column: Any, field: Field) -> Stored:
        self._learn_from_source(column, field)
        stored = self._at_once(column, field)
        if stored is not None:
            return Stored(stored, [])
        values, positions = _distinct(column)
        converted = []
        for position, value in enumerate(values):
            try:
                converted.append(self._value(value, field))
            except (TypeError, ValueError, OverflowError) as e:
                raise self._placed(e, positions.index(position).as_py(), field) from None
        if any(isinstance(value, (str, StringCode)) for value in converted):
            return Stored(positions, converted)
        return Stored(_stored_array(converted, field).take(positions), [])

    def _at_once(self, column: Any, field: Field) -> Any | None:
        codes = self._target.meanings.codes.get(field.name)
        has_own_strings = bool(codes and codes.are_own and codes.strings)
        only_strings = has_own_strings or (self._encoder.holds_strings(field) and field.name not in NAMED_CODES)
        if isinstance(column, list) or (only_strings and not self._raw):
            return None
        stored = stored_column(column, field, self._target.schema.unit, self._raw)
        if stored is None or not stored.null_count:
            return stored
        try:
            return stored.fill_null(pyarrow.scalar(self._value(None, field), stored.type))
        except (TypeError, ValueError):
            return None

    def _is_code(self, text: str, field: Field) -> bool:
        """Reports whether a text among words is the digits of a code. Other digits may be another program's codes."""
        codes = self._target.meanings.codes.get(field.name)
        if not codes or field.is_id or self._encoder.holds_strings(field) or not _INTEGER.fullmatch(text):
            return False
        return codes.name_of(int(text)) == text or text in self._restored.get(field.name, ())

    def _value(self, value: Any, field: Field) -> Any:
        if isinstance(value, str) and self._is_code(value, field):
            value = int(value)
        if isinstance(value, str) and not (field.is_id or field.scale or self._encoder.holds_times(field)):
            known = self._strings[field.name]
            if value not in known:
                known[value] = self._string(value, field)
            return known[value]
        if isinstance(value, pyarrow.TimestampScalar) and field.is_time:  # as_py() would need pandas for nanoseconds
            value = Timestamp.from_epoch_ns(value.value * UNITS[value.type.unit]) if value.is_valid else None
        elif isinstance(value, pyarrow.Scalar):
            value = value.as_py()
        if field.name in self._nulls and is_missing(value):
            return self._nulls[field.name]
        return self._encoder.convert(value, field, self._raw)

    def _string(self, text: str, field: Field) -> Any:
        if self._ambiguous and SPELLING.fullmatch(text):
            raise ValueError(
                f"{text!r} may be a string, or how Ledger spells a code in a table: "
                "pass exported=True if the table was read from Ledger, or else exported=False"
            )
        if self._unstated and text == "0" and self._encoder.holds_strings(field):
            _notes.warn(
                self._target.name,
                f'"0" in {field.name} is stored as a string; pass exported=True if the table was read from Ledger, '
                "where it means no string, or else exported=False",
            )
        if self._exported and SPELLING.fullmatch(text):
            if text in ("0", "(code 0)"):
                return 0
            if text.startswith("(code "):
                raise ValueError(f"{text} has no string, and could mean any string in another stream")
            text = text.removeprefix("(string ").removesuffix(")")
        stored = self._encoder.convert(text, field, self._raw)
        if isinstance(stored, str):
            new = self._new.setdefault(field.name, {})
            new[stored] = None
            if len(new) > self._encoder.free_codes(field):
                raise ValueError(f"{field} has no code left for {text!r}")
        return stored


def _stored_array(values: list[Any], field: Field) -> Any:
    if field.is_id:
        return pyarrow.array([value.ljust(field.size, b"\0") for value in values], pyarrow.binary(field.size))
    return pyarrow.array(values, integer_type(field))


def _as_list(columns: list[Stored], at: int) -> list[Any]:
    array, codes = columns[at]
    return [codes[position] for position in array.to_pylist()] if codes else list(array.to_pylist())


def _first_difference(rounded: Any, exact: Any) -> int:
    """Returns the first row in which two columns of times differ by their microseconds, or -1."""
    same = pc.equal(portable_column("ts", rounded), portable_column("ts", exact))
    lacks_exact = pc.fill_null(pc.equal(exact.cast(pyarrow.int64()), 0), True)  # a dataset has 0 there for no time
    both_absent = pc.and_(rounded.is_null(), lacks_exact)
    return int(pc.coalesce(same, both_absent).index(False).as_py())


def _distinct(column: Any) -> tuple[list[Any], Any]:
    """Returns a column's values in the order of their first rows, and the position of each row's value among them."""
    if isinstance(column, list):
        return column, pyarrow.array(range(len(column)), pyarrow.int32())
    if column.null_count == len(column):
        return [None], pyarrow.repeat(0, len(column))
    try:
        encoded = column.dictionary_encode(null_encoding="encode")
    except pyarrow.ArrowNotImplementedError:
        return _distinct(column.to_pylist())
    is_time = pyarrow.types.is_temporal(column.type)  # one beyond the year 9999 must fail in its own row
    return list(encoded.dictionary) if is_time else encoded.dictionary.to_pylist(), encoded.indices
