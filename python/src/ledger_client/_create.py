"""Creating a stream. The server parses the schema and validates the settings; this module only spells them."""

import re
from collections.abc import Iterable, Mapping
from datetime import timedelta
from decimal import Decimal
from typing import Any

from . import _call, _notes
from ._connection import Connection
from ._dictionary import intern
from ._encoder import Encoder
from ._errors import AccessError, ConnectionLostError, ServerError
from ._schema import Field, Schema, schema_from_json
from ._session import Nodes
from ._stream import Stream
from ._target import Target, describe, with_meanings
from ._wire import Code

_EXISTS, _INVALID_NAME, _INVALID_OPTION = 40, 41, 47  # error codes

# The place of each option in the JSON of store.Config, and the type of its argument.
_OPTIONS: dict[str, tuple[str, type]] = {
    "partitions": ("partitions", int),
    "key": ("key", str),
    "durability": ("durability", str),
    "sync_every": ("sync_every_ns", timedelta),
    "append_time": ("append_time", bool),
    "capacity": ("capacity", int),
    "layout": ("layout", str),
    "journals": ("journals", int),
    "first_seq": ("first_seq", int),
    "keep_records": ("retention.keep_records", int),
    "max_bytes": ("retention.max_bytes", int),
    "max_age": ("retention.max_age", timedelta),
    "max_write_age": ("retention.max_write_age", timedelta),
    "consumed": ("retention.consumed", bool),
    "max_lag": ("backlog.Records", int),
    "max_lag_wait": ("backlog.Wait", timedelta),
    "compact_by": ("compaction.key", str),
    "tombstone": ("compaction.tombstone", str),
    "tombstone_lifetime": ("compaction.tombstone_lifetime_ns", timedelta),
}
# Options that travel as an index into their names. A cluster stores commit as a fourth durability.
_CHOICES = {"durability": ("commit", "sealed", "os"), "layout": ("columns", "rows", "packed")}
_REPLICATED = 3
# Options that travel as Go's text for a duration. The other durations travel as nanoseconds.
_DURATION_TEXTS = ("max_age", "max_write_age")
_NANOSECONDS = {"ns": 1, "µs": 10**3, "ms": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3600 * 10**9}
# These change what the records mean, so exist_ok compares them even if the caller has left them out. The values
# are their defaults.
_ALWAYS_COMPARED = {"key": None, "append_time": False, "compact_by": None, "tombstone": None}


class ExistsError(ServerError):
    """The name is in use. With exist_ok, it is in use by a stream with another schema or other settings."""


def schema_text(
    fields: str | Iterable[str | Field] | Schema | None, shape: str | None, unit: str | None
) -> dict[str, Any]:
    """Returns the argument of the operation "schema"."""
    if unit is None:
        unit = fields.unit if isinstance(fields, Schema) else "ns"
    _check_type("unit", unit, str)
    if shape and fields is None:
        _check_type("shape", shape, str)
        return {"unit": unit, "shape": shape}
    spellings = [] if fields is None else _spellings(fields)
    if not spellings or shape is not None:
        raise ValueError('give either fields, as in "px:i64:2 qty:u32", or a shape, as in shape="fill"')
    return {"unit": unit, "fields": spellings}


def _spellings(fields: str | Iterable[str | Field] | Schema) -> list[str]:
    if isinstance(fields, Schema):
        fields = fields.fields
    elif isinstance(fields, str):
        fields = fields.split()
    elif isinstance(fields, (set, frozenset)):
        raise TypeError("fields have an order, so they cannot be a set")
    elif isinstance(fields, (Mapping, bytes)) or not isinstance(fields, Iterable):
        raise TypeError(f'fields must be a string or a list, as in ["px:i64:2", "qty:u32"], got {fields!r}')
    return [str(f) for f in fields]


def settings(**options: Any) -> dict[str, Any]:
    """Returns the options that were given. It refuses the values that the server would take for "not given"."""
    given = {option: value for option, value in options.items() if value is not None}
    for option, value in given.items():
        kind = _OPTIONS[option][1]
        _check_type(option, value, kind)
        if option in _CHOICES and value not in _CHOICES[option]:
            raise ValueError(f"{option} must be one of {', '.join(_CHOICES[option])}, got {value!r}")
        if kind is str and not value:
            raise ValueError(f"{option} must not be empty")
        least = 0 if option == "first_seq" else 1
        if kind is int and not least <= value < 2**63:
            raise ValueError(f"{option} must be from {least} to 2**63 - 1, got {value}")
        if kind is timedelta and not 0 < _nanoseconds(value) < 2**63:
            raise ValueError(f"{option} must be positive and at most 292 years, got {value}")
    if "max_lag_wait" in given and "max_lag" not in given:
        raise ValueError("max_lag_wait needs max_lag")
    return given


def create(
    nodes: Nodes, name: str, text: dict[str, Any], given: dict[str, Any], learn: Iterable[str], exist_ok: bool
) -> Stream:
    """Creates and opens a stream, given the results of schema_text and settings."""
    _check_type("name", name, str)
    _check_type("exist_ok", exist_ok, bool)
    try:
        parsed = nodes.run(lambda c, deadline: _call.value(c, {"op": "schema", "schema": text}, deadline))
        schema = schema_from_json(parsed)
        learn = Encoder(nodes, Target(name, b"", schema, 0), learn).learn  # refuses a wrong name before the change
        created = _send(nodes, name, {"schema": parsed, **_config(given)}, exist_ok)
    except ServerError as e:
        if e.code == Code.ACCESS:
            raise AccessError(e.code, f"creating {name} needs the admin role on *: {e.text}") from e
        if e.code in (_INVALID_NAME, _INVALID_OPTION, Code.WRONG_PARTITION):
            raise ValueError(f"cannot create {name}: {e.text}") from e
        raise
    # These reads are linearizable whatever the client's max_staleness: a follower may not have the stream yet.
    target = nodes.run(lambda c, deadline: describe(c, name, None, 0, deadline))
    try:
        target = target.with_schema(str(schema))
    except ValueError as e:
        raise ExistsError(_EXISTS, f"the stream exists with another schema: {e}") from None
    if target.version:
        target = with_meanings(nodes, target, 0)
    if not created:
        _compare(nodes, target, given)
    else:
        _declare(nodes, target, sorted(learn))
    return Stream(nodes, target, learn)


def _declare(nodes: Nodes, target: Target, fields: list[str]) -> None:
    """Tells other writers which fields hold strings. This one stores strings there even at a low format level."""
    if not fields:
        return
    try:
        nodes.run(lambda c, deadline: [intern(c, target, field, [], deadline) for field in fields])
    except ServerError as e:
        if "need level" not in e.text:
            raise
        names = ", ".join(fields)
        _notes.warn(target.name, f"other writers may store numbers in {names} until its first string: {e.text}")


def _check_type(option: str, value: object, kind: type) -> None:
    if not isinstance(value, kind) or isinstance(value, bool) != (kind is bool):
        raise TypeError(f"{option} must be of type {kind.__name__}, got {value!r}")


def _nanoseconds(duration: timedelta) -> int:
    return duration // timedelta(microseconds=1) * 1000


def _config(given: dict[str, Any]) -> dict[str, Any]:
    config: dict[str, Any] = {}
    for option, value in given.items():
        if option in _CHOICES:
            value = _CHOICES[option].index(value)
        elif option in _DURATION_TEXTS:
            value = f"{_nanoseconds(value)}ns"
        elif isinstance(value, timedelta):
            value = _nanoseconds(value)
        group, _, member = _OPTIONS[option][0].rpartition(".")
        place = config.setdefault(group, {}) if group else config
        place[member] = value
    return config


def _setting(config: dict[str, Any], option: str) -> Any:
    """Is the inverse of _config for one option. It returns None if the option is not set."""
    path, kind = _OPTIONS[option]
    group, _, member = path.rpartition(".")
    value = (config.get(group, {}) if group else config).get(member)
    if option in _CHOICES:
        return _CHOICES[option][0 if value == _REPLICATED else value or 0]
    if kind is bool:
        return bool(value)
    if not value:
        return None
    if option in _DURATION_TEXTS:
        value = int(sum(Decimal(n) * _NANOSECONDS[unit] for n, unit in re.findall(r"([0-9.]+)([^0-9.]+)", value)))
    return timedelta(microseconds=value // 1000) if kind is timedelta else value


def _send(nodes: Nodes, name: str, config: dict[str, Any], exist_ok: bool) -> bool:
    """Returns whether the stream is known to be new. A retry cannot tell its own stream from an older one."""
    unanswered = False

    def attempt(c: Connection, deadline: float) -> bool:
        nonlocal unanswered
        try:
            _call.value(c, {"op": "create", "name": name, "config": config}, deadline)
        except ConnectionLostError:
            unanswered = True
            raise
        except ServerError as e:
            if e.code != _EXISTS:
                unanswered |= e.unknown
                raise
            if exist_ok:
                return False
            doubt = "; an earlier attempt of this call has an unknown outcome, and may have created it"
            raise ExistsError(_EXISTS, f"{name} already exists{doubt if unanswered else ''}") from e
        return True

    return nodes.run(attempt)


def _compare(nodes: Nodes, target: Target, given: dict[str, Any]) -> None:
    """Raises ExistsError unless every partition of an existing stream has the settings."""
    for part in target.parts or (target,):
        config = _stored_config(nodes, part) | {"partitions": len(target.parts), "key": target.key}
        differences = []
        for option in _OPTIONS:
            if option == "first_seq" or option not in (*given, *_ALWAYS_COMPARED):
                continue
            found, wanted = _setting(config, option), given.get(option, _ALWAYS_COMPARED.get(option))
            if _comparable(target, option, found) != _comparable(target, option, wanted):
                differences.append(f"{option} is {found}, not {wanted}")
        if differences:
            raise ExistsError(_EXISTS, f"{target.name} exists with other settings: {'; '.join(differences)}")


def _comparable(target: Target, option: str, value: Any) -> Any:
    """Spaces do not matter, and a stream states its keys by their original names."""
    if not isinstance(value, str):
        return value
    value = "".join(value.split())
    return [target.name_of(field) for field in value.split(",")] if option in ("key", "compact_by") else value


def _stored_config(nodes: Nodes, part: Target) -> dict[str, Any]:
    description = nodes.run(lambda c, deadline: _call.value(c, part.call("describe", 0), deadline))
    return dict(description["config"])
