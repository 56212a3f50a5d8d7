"""The forms in which a caller may give a record."""

from collections.abc import Callable, Mapping, Sequence
from operator import itemgetter
from typing import Any

from ._target import Target
from ._versions import Default

POSITIONS = ("seq", "partition")  # which the stream decides again


def refuse_table(records: object) -> None:
    """Recognizes what append_table takes, without importing a library. A single column of records is no table."""
    kind = type(records)
    if kind is list or not (hasattr(kind, "columns") or hasattr(kind, "schema")):
        return
    if any(hasattr(kind, method) for method in ("__arrow_c_stream__", "scanner", "sink_parquet")):
        raise TypeError(f"expected a list of records, got a {kind.__name__}: pass it to the stream's append_table()")


def plain_values(names: Sequence[str], defaults: Mapping[str, Default]) -> Callable[[Any], Sequence[Any] | None]:
    """Returns a quick values_of for a dict, tuple or list with nothing but the fields. Other records give None."""
    pick, count, omitted = itemgetter(*names), len(names), dict(defaults)

    def values(record: Any) -> Sequence[Any] | None:
        kind = type(record)
        if kind is dict and count > 1:  # for one name, itemgetter returns no tuple
            whole = record if len(record) == count else omitted | record
            try:
                return pick(whole) if len(whole) == count else None
            except KeyError:
                return None
        return tuple(record) if kind in (tuple, list) and len(record) == count else None

    return values


def by_name(i: int, record: Any, target: Target, defaults: Mapping[str, Default]) -> Any:
    """Returns a mapping for a row that carries the stream's names, such as a named tuple, and else the record."""
    if type(record) in (tuple, list, dict) or isinstance(record, Mapping):
        return record
    labels = record.keys() if callable(getattr(record, "keys", None)) else getattr(record, "_fields", ())
    own, names = [target.name_of(label) for label in labels], target.schema.names[1:]
    omitted = [name for name in defaults if name not in own]
    is_positional = bool(omitted) and len(own) == len(names) and not {*names, *POSITIONS, "Index"} >= set(own)
    if not is_positional and all(own.count(name) == 1 for name in names if name not in omitted):
        row = dict(zip(own, record, strict=True))
        row.pop("Index", None)  # of DataFrame.itertuples
        return row
    for at, name in enumerate(own):
        if name in names and names.index(name) != at:
            raise ValueError(
                f"record {i} has {name} in another place than {target.name}, and not all of its names: "
                f"use {', '.join(names)}, or a plain tuple"
            )
    # One other name leaves its value only one place. A label such as 0 or _1 is no name.
    unknown = [name for name in own if isinstance(name, str) and name not in names and not name.startswith("_")]
    if len(unknown) > 1:
        raise ValueError(
            f"record {i} has the names {', '.join(unknown)}, which {target.name} lacks: "
            f"use {', '.join(names)}, or a plain tuple in that order"
        )
    return record


def values_of(i: int, record: Any, target: Target, defaults: Mapping[str, Default]) -> list[Any]:
    """Returns ts and the fields of a mapping or a tuple."""
    names = target.schema.names[1:]
    if isinstance(record, Mapping):
        for name in record:
            if name not in names and name not in POSITIONS:
                raise ValueError(f"record {i}: no field {name!r}; {target.unknown_field(name)}")
        if missing := [name for name in names if name not in record and name not in defaults]:
            raise ValueError(f"record {i} lacks {', '.join(missing)}")
        return [record[name] if name in record else defaults[name] for name in names]
    if not isinstance(record, Sequence) or isinstance(record, (str, bytes, bytearray)):
        raise TypeError(f"record {i}: expected a mapping or a tuple, got {type(record).__name__}")
    if len(record) != len(names):
        raise ValueError(f"record {i} has {len(record)} values, expected {len(names)}: {', '.join(names)}")
    return list(record)
