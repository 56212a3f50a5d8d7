"""Exact conversion between datetimes and stored times."""

import re
from collections.abc import Iterable
from datetime import UTC, date, datetime, timedelta
from typing import Any, SupportsIndex

NANOSECONDS = {"ns": 1, "us": 1000, "ms": 1_000_000}
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MICROSECOND = timedelta(microseconds=1)
PLAUSIBLE = range(946_684_800 * 10**9, 4_102_444_800 * 10**9)  # 2000 to 2099, where no count is a time in two units
ISO_8601 = re.compile(r"(\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d)?)(?:\.(\d{1,9}))?(Z|[+-]\d\d(?::?\d\d)?)?", re.ASCII)
_DAYS = {"yesterday": -1, "today": 0, "tomorrow": 1}
_AGE_PART = re.compile(r"(\d{1,9}) ?([A-Za-z]+) ?", re.ASCII)
_AGE_UNITS = {
    name: unit
    for unit, names in {
        timedelta(weeks=1): "w W week weeks",
        timedelta(days=1): "d D day days",
        timedelta(hours=1): "h H hr hrs hour hours",
        timedelta(minutes=1): "m min mins minute minutes",
        timedelta(seconds=1): "s sec secs second seconds",
        timedelta(milliseconds=1): "ms",
    }.items()
    for name in names.split()
}


def epoch_ns(value: datetime) -> int:
    """Includes the nanosecond attribute of Timestamp and of pandas.Timestamp."""
    if value.tzinfo is None or value.utcoffset() is None:
        raise ValueError(f"{value!r} has no time zone")
    nanosecond: int = getattr(value, "nanosecond", 0)
    return datetime.__sub__(value, _EPOCH) // _MICROSECOND * 1000 + nanosecond


def epoch_ns_of_all(values: Iterable[datetime]) -> list[int]:
    """Is epoch_ns for values that are of no subclass. A value without a time zone is a TypeError."""
    return [(value - _EPOCH) // _MICROSECOND * 1000 for value in values]


class Timestamp(datetime):
    """A datetime with nanoseconds.

    Comparisons, isoformat, astimezone, pickling and adding a timedelta respect them. Other methods of datetime,
    including the difference of two times, work in microseconds: use epoch_ns for exact arithmetic.
    """

    nanosecond: int = 0  # 0 to 999, in addition to microsecond

    @classmethod
    def from_epoch_ns(cls, ns: int) -> Timestamp:
        """Returns the time in UTC that is ns nanoseconds after the start of 1970."""
        return cls._of(_EPOCH + timedelta(microseconds=ns // 1000), ns % 1000)

    @classmethod
    def _of(cls, t: datetime, nanosecond: int) -> Timestamp:
        result = cls(t.year, t.month, t.day, t.hour, t.minute, t.second, t.microsecond, t.tzinfo, fold=t.fold)
        result.nanosecond = nanosecond
        return result

    @property
    def epoch_ns(self) -> int:
        """Nanoseconds since the start of 1970."""
        return epoch_ns(self)

    def isoformat(self, sep: str = "T", timespec: str = "auto") -> str:
        if timespec != "auto" or not self.nanosecond:
            return super().isoformat(sep, timespec)
        text = super().isoformat(sep, "microseconds")
        return f"{text[:26]}{self.nanosecond:03}{text[26:]}"

    def astimezone(self, tz: Any = None) -> Timestamp:
        return self._of(super().astimezone(tz), self.nanosecond)

    def __repr__(self) -> str:
        return f"<Timestamp {self.isoformat()}>"

    def __reduce_ex__(self, protocol: SupportsIndex) -> tuple[Any, ...]:
        return (*super().__reduce_ex__(protocol)[:2], {"nanosecond": self.nanosecond})

    def __add__(self, other: timedelta) -> Timestamp:
        if not isinstance(other, timedelta):
            return NotImplemented
        return self._of(super().__add__(other), self.nanosecond)

    __radd__ = __add__

    def __sub__(self, other: Any) -> Any:
        return self + -other if isinstance(other, timedelta) else super().__sub__(other)

    def __hash__(self) -> int:
        return super().__hash__()

    def _has_microsecond_of(self, other: object) -> bool:
        # Across zones, datetime copies an operand through its class, with arguments that pandas.Timestamp misreads.
        if isinstance(other, datetime) and type(other) not in (datetime, Timestamp):
            other = datetime.combine(datetime.date(other), datetime.timetz(other))
        return super().__eq__(other)

    def _tie(self, other: object) -> int:
        """Orders two times within the same microsecond. Otherwise it returns 0."""
        return self.nanosecond - getattr(other, "nanosecond", 0) if self._has_microsecond_of(other) is True else 0

    def __eq__(self, other: object) -> bool:
        return False if self._tie(other) else self._has_microsecond_of(other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __lt__(self, other: Any) -> bool:
        return tie < 0 if (tie := self._tie(other)) else super().__lt__(other)

    def __le__(self, other: Any) -> bool:
        return tie < 0 if (tie := self._tie(other)) else super().__le__(other)

    def __gt__(self, other: Any) -> bool:
        return tie > 0 if (tie := self._tie(other)) else super().__gt__(other)

    def __ge__(self, other: Any) -> bool:
        return tie > 0 if (tie := self._tie(other)) else super().__ge__(other)


def to_stored(value: datetime, unit: str) -> int:
    count, rest = divmod(epoch_ns(value), NANOSECONDS[unit])
    if rest:
        raise ValueError(f"{value.isoformat()} is more precise than the stream's unit, {unit}")
    return count


def from_unix(count: int, unit: str) -> int:
    """Converts a count that is a plausible date in seconds or in any unit. Any other count is in the unit already."""
    for nanoseconds in (*NANOSECONDS.values(), 10**9):
        if count * nanoseconds in PLAUSIBLE:
            stored, rest = divmod(count * nanoseconds, NANOSECONDS[unit])
            if rest:
                raise ValueError(f"the Unix time {count} is more precise than the stream's unit, {unit}")
            return stored
    return count


def from_stored(count: int, unit: str) -> Timestamp:
    try:
        return Timestamp.from_epoch_ns(count * NANOSECONDS[unit])
    except OverflowError:
        raise ValueError(f"{count} {unit} is outside the range of datetime: read with raw=True") from None


def parse_iso(text: str) -> Timestamp:
    """Reads a time with a zone. Unlike datetime.fromisoformat, it keeps the nanoseconds."""
    match = ISO_8601.fullmatch(text)
    is_fraction_of_minute = match and match[2] and match[1].count(":") == 1
    if not match or is_fraction_of_minute or text[11:13] == "24":  # which only fromisoformat takes for an hour
        raise ValueError(f"{text!r:.80} is not a time such as 2026-10-12T14:30:00.5Z")
    clock, fraction, zone = match.groups("")
    if not zone:
        raise ValueError(f'{text!r} has no time zone; add "Z" for UTC, or an offset such as "-04:00"')
    seconds = datetime.fromisoformat(clock + zone)
    return Timestamp.from_epoch_ns(epoch_ns(seconds) + int(fraction.ljust(9, "0")))


def is_day(value: object) -> bool:
    """Reports whether a bound names a day without a time."""
    return bool(re.fullmatch(r"\d{4}-\d\d-\d\d|today|yesterday|tomorrow", str(value)))


def parse_age(value: Any) -> Any:
    """Returns text such as "5m", "now-30s" or "2 hours ago" as a timedelta, and any other value unchanged."""
    if not isinstance(value, str):
        return value
    if value == "now":
        return timedelta()
    if re.fullmatch(r"-?\d+m?s", value):  # in a query, it counts from 1970
        raise ValueError(f'{value!r:.80} may be an age or a Unix time: write an age as in "now-30s", or give an int')
    age = re.sub(r"^(now)?-| ago$", "", value)
    parts = _AGE_PART.findall(age)
    if not parts or _AGE_PART.sub("", age) or any(unit not in _AGE_UNITS for _, unit in parts):
        return value
    microseconds = sum(int(count) * (_AGE_UNITS[unit] // _MICROSECOND) for count, unit in parts)
    if microseconds * 1000 > 2**62:  # the limit of queries
        raise ValueError(f"the age {value!r:.80} is above 146 years")
    return microseconds * _MICROSECOND


def parse_bound(value: Any) -> Any:
    """Returns an age, a date or an ISO string as a time, and any other value unchanged. Dates are in UTC."""
    now = datetime.now(UTC)
    if isinstance(value, timedelta):
        return now.replace(microsecond=now.microsecond // 1000 * 1000) - abs(value)  # every unit has milliseconds
    if isinstance(value, str) and value in _DAYS:
        value = now.date() + timedelta(days=_DAYS[value])
    if isinstance(value, date) and not isinstance(value, datetime):
        value = value.isoformat()
    if not isinstance(value, str):
        return value
    return parse_iso(f"{value}T00:00Z" if re.fullmatch(r"\d{4}-\d\d-\d\d", value) else value)


def parse_rfc3339(text: str) -> Timestamp:
    """Reads a time that the server has printed."""
    if not ISO_8601.fullmatch(text):
        raise ValueError(f"{text!r} is not a time that datetime can hold: query with raw=True")
    return parse_iso(text)
