"""Arrow tables. pyarrow is imported on first use."""

import importlib
from collections.abc import Sequence
from decimal import Decimal
from typing import Any

from ._dictionary import Dictionary, listed
from ._schema import Field, Schema
from ._target import Target
from ._time import NANOSECONDS, epoch_ns

_DIGITS = {"i8": 3, "u8": 3, "i16": 5, "u16": 5, "i32": 10, "u32": 10, "i64": 19, "u64": 20}


def load() -> Any:
    try:
        importlib.import_module("pyarrow.compute")
        return importlib.import_module("pyarrow")
    except ImportError as e:
        raise ImportError("Arrow tables need pyarrow: pip install pyarrow") from e


def integer_type(field: Field) -> Any:
    return getattr(load(), ("uint" if field.kind[0] == "u" else "int") + field.kind[1:])()


def field_type(field: Field, unit: str) -> Any:
    """Returns the type that the server's Arrow output has for a field without strings."""
    if field.is_time:
        return load().timestamp(unit, "UTC")
    if field.scale:
        return load().decimal128(max(_DIGITS[field.kind], field.scale), field.scale)
    return integer_type(field)


def records_table(target: Target, stored: Any, dictionary: Dictionary, nulls: dict[str, int], raw: bool) -> Any:
    """Converts the result of stored_table, or some of its columns."""
    pa, schema = load(), target.schema
    declared = target.meanings.declared_nulls()
    fields, arrays = [], []
    if target.parts and "partition" in stored.column_names:
        fields.append(pa.field("partition", pa.uint16(), nullable=False))
        arrays.append(stored["partition"])
    for field in schema.columns:
        if field.name not in stored.column_names:
            continue
        if field.is_id:
            fields.append(pa.field(field.name, pa.string()))
            arrays.append(stored[field.name])
            continue
        array = with_nulls(stored[field.name].chunk(0), nulls.get(field.name))
        if not raw:
            array = with_nulls(array, declared.get(field.name))  # also if the caller has named another
            if field.is_time and field.name != "ts":
                array = with_nulls(array, 0)  # which means no time, and would read as 1970
            array = typed(array, field, schema.unit, dictionary.texts.get(field.name))
        fields.append(pa.field(field.name, array.type, nullable=field.name in nulls))
        arrays.append(array)
    metadata = {"ledger.schema": str(schema)} | target.meanings.metadata()
    return pa.Table.from_arrays(arrays, schema=pa.schema(fields, metadata))


def counting(count: int, step: int, kind: Any) -> Any:
    """Returns an array of the first multiples of step, from 0 on."""
    pa = load()
    return pa.compute.cumulative_sum(pa.repeat(pa.scalar(step, kind), count), start=pa.scalar(-step, kind))


def with_nulls(stored: Any, null: int | str | None) -> Any:
    if null is None:
        return stored
    pa = load()
    is_null = pa.compute.equal(stored, pa.scalar(null, stored.type))
    if not pa.compute.any(is_null).as_py():
        return stored
    return pa.compute.if_else(is_null, pa.scalar(None, stored.type), stored)


def typed(stored: Any, field: Field, unit: str, texts: list[str] | None) -> Any:
    pa = load()
    if field.scale:
        unscaled = stored.cast(pa.decimal128(38, 0))
        return pa.Array.from_buffers(field_type(field, unit), len(stored), unscaled.buffers())
    if texts is not None:
        codes = stored.dictionary_encode()
        names = [listed(texts, n) for n in codes.dictionary.to_pylist()]
        return pa.array(names, pa.string()).take(codes.indices)
    return stored.view(field_type(field, unit))


def narrowed(whole: Any) -> Any:
    """Returns whole decimals as int64. A sum beyond 64 bits keeps its wider type, and so its value."""
    try:
        return whole.cast(load().int64())
    except load().ArrowInvalid:
        return whole


def declared_column(head: dict[str, Any], cells: Any, schema: Schema) -> Any:
    """Converts the numbers or times of a query to the Type of docs/spec/wire.md, or raises ArrowInvalid."""
    pa, name = load(), head["Name"]
    texts = with_nulls(cells, "")
    if head["Type"] in NANOSECONDS:
        return with_nulls(texts, "0").cast(pa.timestamp(head["Type"], "UTC"))  # a field is 0 where it has no time
    kind, scale = head["Type"].split(":")
    field = Field(name, kind, int(scale))
    numbers = texts.cast(pa.decimal256(76, field.scale)).cast(pa.decimal128(38, field.scale))
    if field in schema.columns and not field.is_time:
        return numbers.cast(field_type(field, schema.unit))
    is_narrow = head["Kind"] == 1
    has_integers_name = any(f.name == name and not f.scale for f in schema.columns)  # as in "sum(qty) as qty"
    if not field.scale and (is_narrow or has_integers_name):
        return narrowed(numbers)
    return numbers


def result_column(values: Sequence[Any], kind: type, field: Field | None, schema: Schema) -> Any:
    """Converts a column without a declared type. field is the stream's field that holds all its values, if any."""
    pa = load()
    if kind in (str, bool):
        return pa.array(values, pa.string() if kind is str else pa.bool_())
    if field:
        return pa.array(values, field_type(field, schema.unit))
    if kind is int:
        return pa.array(values, pa.int64())
    if kind is Decimal:
        shapes = [v.as_tuple() for v in values if v is not None]
        scale = max((-s.exponent for s in shapes), default=0)
        digits = max((len(s.digits) + s.exponent for s in shapes), default=0) + scale
        return pa.array(values, pa.decimal128(38, scale) if max(digits, scale) <= 38 else pa.decimal256(76, scale))
    times = [None if v is None else epoch_ns(v) for v in values]
    unit = "ns" if any(t and t % NANOSECONDS[schema.unit] for t in times) else schema.unit
    return pa.array([t and t // NANOSECONDS[unit] for t in times], pa.timestamp(unit, "UTC"))
