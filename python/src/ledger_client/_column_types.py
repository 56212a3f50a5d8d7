"""The types of Arrow columns that can be stored.

A column means what it displays, which may not be how it is kept: a period is kept as an integer, and the float32 that
displays 65432.1 as 65432.1015625. So every type is either listed here or refused.
"""

from typing import Any
from uuid import UUID

import pyarrow
import pyarrow.compute as pc
from pyarrow import types

_UNCHANGED = (
    types.is_null,
    types.is_boolean,
    types.is_integer,
    types.is_float32,  # see widen_float32
    types.is_float64,
    types.is_decimal128,
    types.is_decimal256,
    types.is_string,
    types.is_timestamp,
    types.is_date,
)
_FLOAT32_DIGITS = 6  # a float32 identifies any decimal of so many digits
_FLOAT32_INTEGERS = 2.0**24  # and any integer below this


class Unsupported:
    """Stands for a column of a type that is not listed, until its name and row are known."""

    def __init__(self, kind: object, row: int = 0) -> None:
        self.kind = kind
        self.row = row  # the first that has a value


def plain(column: Any, metadata: dict[bytes, bytes] | None = None) -> Any:
    """Returns one array of a usual type with the values of a column, or Unsupported.

    metadata is that of the column's field, which alone names an extension type that pyarrow does not know.
    """
    if isinstance(column, pyarrow.ChunkedArray):
        return _joined(column, metadata)
    kind = column.type
    if column.null_count == len(column):
        return pyarrow.nulls(len(column))
    if isinstance(kind, pyarrow.BaseExtensionType):
        return _from_extension(kind.extension_name, column.storage)
    extension = (metadata or {}).get(b"ARROW:extension:name")
    if extension:
        return _from_extension(extension.decode(errors="replace"), column)
    if types.is_dictionary(kind):
        values = plain(column.dictionary)
        return Unsupported(values.kind) if isinstance(values, Unsupported) else values.take(column.indices)
    if types.is_run_end_encoded(kind):
        values = plain(column.values)
        if isinstance(values, Unsupported):
            return Unsupported(values.kind)
        runs = pyarrow.RunEndEncodedArray.from_arrays(column.run_ends, pyarrow.array(range(len(values))))
        return values.take(pc.run_end_decode(runs.slice(column.offset, len(column))))
    if str(kind) in ("large_string", "string_view"):
        return column.cast(pyarrow.string())
    if any(is_listed(kind) for is_listed in _UNCHANGED):
        return column
    if types.is_decimal(kind):  # of 32 or 64 bits, with which Arrow computes little
        return column.cast(pyarrow.decimal128(kind.precision, kind.scale))
    return Unsupported(kind, first_value(column))


def first_value(column: Any) -> int:
    """Returns the first row that is not null."""
    return max(0, int(column.is_valid().index(True).as_py())) if column.null_count else 0


def _joined(column: Any, metadata: dict[bytes, bytes] | None) -> Any:
    chunks, rows = [], 0
    for chunk in column.chunks:
        chunk = plain(chunk, metadata)
        if isinstance(chunk, Unsupported):
            return Unsupported(chunk.kind, rows + chunk.row)
        chunks.append(chunk)
        rows += len(chunk)
    kind = next((chunk.type for chunk in chunks if not types.is_null(chunk.type)), pyarrow.null())
    return pyarrow.concat_arrays([chunk.cast(kind) for chunk in chunks])


def _from_extension(name: str, storage: Any) -> Any:
    if name == "arrow.uuid":
        return pyarrow.array([value and str(UUID(bytes=value)) for value in storage.to_pylist()], pyarrow.string())
    if name == "arrow.bool8":
        return storage.cast(pyarrow.bool_())
    return Unsupported(name, first_value(storage))


def widen_float32(column: Any) -> tuple[Any, int]:
    """Returns the float64 values that a column displays, and the first row that may already be rounded, or -1."""
    texts = column.cast(pyarrow.string())  # the shortest decimals that identify the values
    wide = texts.cast(pyarrow.float64())
    digits = pc.utf8_trim(pc.replace_substring_regex(texts, r"e.*|\D", ""), "0")
    is_short = pc.less_equal(pc.utf8_length(digits), _FLOAT32_DIGITS)
    is_exact = pc.equal(wide, column.cast(pyarrow.float64()))
    is_large = pc.and_(pc.greater_equal(pc.abs(wide), _FLOAT32_INTEGERS), pc.is_finite(wide))
    is_certain = pc.if_else(is_large, pc.and_(is_short, is_exact), pc.or_(is_short, is_exact))
    return wide, int(is_certain.index(False).as_py())
