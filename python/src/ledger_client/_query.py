"""Queries that run on the server, and their results."""

import base64
import contextlib
import json
from collections.abc import Iterator, Mapping
from datetime import date, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import TYPE_CHECKING, Any
from uuid import UUID

from . import _arrow, _call
from ._call import Item
from ._connection import Connection
from ._errors import GapError, ProtocolError
from ._notes import Note
from ._portable import portable_table
from ._schema import Field, Schema
from ._time import Timestamp, epoch_ns, parse_rfc3339
from ._to_frames import ToFrames
from ._values import to_integer
from ._wire import Code

if TYPE_CHECKING:
    import pyarrow

_KINDS: dict[int, type] = {0: str, 1: int, 2: Decimal, 3: Timestamp, 4: bool}  # by listing.Kind


class QueryResult(ToFrames):
    """The complete result of a query. Iterating yields each row as a dict."""

    def __init__(self, schema: Schema) -> None:
        self.columns: list[str] = []
        self.rows: list[tuple[Any, ...]] = []
        self.notes: list[str] = []  # the server's warnings
        self.gaps: list[GapError] = []  # dropped records within the requested range
        self.state: bytes | None = None  # the result of save=True
        self._schema = schema
        self._notes: list[Note] = []
        self._types: list[tuple[type, Field | None]] = []

    def __len__(self) -> int:
        return len(self.rows)

    def __iter__(self) -> Iterator[dict[str, Any]]:
        return (dict(zip(self.columns, row, strict=True)) for row in self.rows)

    def to_arrow(self, *, portable: bool = False) -> "pyarrow.Table":
        """Returns the rows as a table, with exact decimals and nulls. For SQL, set portable: see Reader.to_arrow."""
        arrays = [
            _arrow.result_column([row[i] for row in self.rows], kind, field, self._schema)
            for i, (kind, field) in enumerate(self._types)
        ]
        table = _arrow.load().Table.from_arrays(arrays, names=self.columns, metadata={"ledger.query": "1"})
        return portable_table(table) if portable else table


def _file_text(name: str, content: bytes) -> str:
    if content.startswith((b"PK\x03\x04", b"\xd0\xcf\x11\xe0")):
        raise ValueError(f"{name} is a workbook or an archive: pass CSV, as from pandas.read_excel(path).to_csv()")
    if content.startswith((b"\xff\xfe", b"\xfe\xff")):
        return content.decode("utf-16")
    try:
        return content.decode()
    except UnicodeDecodeError:  # as a spreadsheet saves it, and as ledgerctl reads it
        return content.decode("cp1252", errors="replace")


def format_argument(name: str, value: object) -> str:
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, (str, int, float, UUID)):
        return str(value)
    if isinstance(value, Decimal):
        return format(value, "f")
    if isinstance(value, Path):
        value = value.read_bytes() or b"\n"  # an empty file is not an absent argument
    if isinstance(value, bytes):
        return _file_text(name, value)
    if isinstance(value, datetime):
        return Timestamp.from_epoch_ns(epoch_ns(value)).isoformat()
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, timedelta):
        microseconds = value // timedelta(microseconds=1)
        return f"{microseconds}us" if microseconds % 10**6 else f"{microseconds // 10**6}s"
    if isinstance(value, (list, tuple)):
        return ",".join(format_argument(name, item) for item in value)
    if isinstance(value, Mapping):
        return ",".join(f"{key}={format_argument(name, item)}" for key, item in value.items())
    raise TypeError(f"query argument {name} cannot be a {type(value).__name__}")


def run(c: Connection, call: dict[str, Any], schema: Schema, raw: bool) -> QueryResult:
    result = QueryResult(schema)
    head: list[dict[str, Any]] = []
    rows: list[list[str]] = []
    with contextlib.closing(_call.items(c, call)) as items:
        for kind, content in items:
            if kind == Item.COLUMNS:
                head = json.loads(content)
            elif kind == Item.ROW:
                rows.append(_cells(content))
            elif kind == Item.EVENT:
                _add_event(result, json.loads(content))
    if any(len(row) != len(head) for row in rows):
        raise ProtocolError(f"{c.address}: a row does not have {len(head)} cells")
    columns = []
    for i, column in enumerate(head):
        values, value_type, field = _parse_column(column, [row[i] for row in rows], schema, raw)
        columns.append(values)
        result.columns.append(column["Name"])
        result._types.append((value_type, field))
    result.rows = list(zip(*columns, strict=True))
    return result


def _add_event(result: QueryResult, event: dict[str, Any]) -> None:
    if (gap := event.get("gap")) and not gap["Prefix"]:
        result.gaps.append(GapError(Code.DROPPED, gap["Reason"], a=gap["From"], b=gap["To"]))
    if "note" in event:
        note = Note.of(event, "query")
        result._notes.append(note)
        result.notes.append(note.text)
    if "state" in event:
        result.state = base64.b64decode(event["state"])


def _cells(content: bytes) -> list[str]:
    cells, at = [], 0
    while at < len(content):
        size = shift = 0
        for byte in content[at : at + 10]:
            size |= (byte & 127) << shift
            shift += 7
            at += 1
            if byte < 128:
                break
        cells.append(content[at : at + size].decode())
        at += size
    return cells


def _parse_column(
    column: dict[str, Any], cells: list[str], schema: Schema, raw: bool
) -> tuple[list[Any], type, Field | None]:
    kind = _KINDS.get(column["Kind"], str)
    if kind is str:
        return [None if column["Null"] and not cell else cell for cell in cells], kind, None
    if kind is bool:
        return [cell == "true" if cell else None for cell in cells], kind, None
    if kind is Timestamp:
        # A field such as venue_ts is printed as 0 where it has no time.
        return [None if cell in ("", "0") else parse_rfc3339(cell) for cell in cells], kind, None
    numbers = [Decimal(cell) if cell else None for cell in cells]
    field = None if raw else _holding_field(column["Name"], numbers, schema)
    if field:
        kind = Decimal if field.scale else int
    elif any("." in cell for cell in cells):
        kind = Decimal
    return [n if n is None or kind is Decimal else int(n) for n in numbers], kind, field


def _holding_field(name: str, numbers: list[Decimal | None], schema: Schema) -> Field | None:
    """Returns the field of that name, unless the column is an aggregate with values that the field cannot hold."""
    try:
        field = schema.columns[schema.index(name)]
        for number in numbers:
            if number is not None:
                to_integer(number, field, schema.unit)
    except (TypeError, ValueError):
        return None
    return None if field.is_time or field.is_id else field
