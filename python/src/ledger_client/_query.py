"""Queries that run on the server, and their results."""

import base64
import contextlib
import json
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from datetime import date, datetime, timedelta
from decimal import Decimal
from functools import cached_property
from pathlib import Path
from typing import Any
from uuid import UUID

lazy import pyarrow

from . import _arrow, _call
from ._call import Item
from ._connection import Connection
from ._errors import GapError, IncompleteError, LedgerError
from ._meanings import Codes
from ._notes import Note
from ._portable import portable_table
from ._printed import PrintedRows
from ._schema import Field, Schema
from ._session import Nodes, Retry
from ._target import Target
from ._time import Timestamp, epoch_ns, parse_rfc3339
from ._to_frames import ToFrames
from ._values import to_integer
from ._wire import Code
from ._words import with_names

_KINDS: dict[int, type] = {0: str, 1: int, 2: Decimal, 3: Timestamp, 4: bool}  # by listing.Kind


class QueryResult(ToFrames):
    """The result of a query. Iterating yields each row as a dict."""

    def __init__(self, schema: Schema) -> None:
        self.columns: list[str] = []
        self.notes: list[str] = []  # the server's warnings
        self.gaps: list[GapError] = []  # dropped records within the requested range
        self.state: bytes | None = None  # the result of save=True
        self.stats: dict[str, int] = {"amendments_applied": 0}
        self._schema = schema
        self._notes: list[Note] = []
        self._raw = False
        self._undecided: IncompleteError | None = None  # until Stream.query raises it
        self._codes: Callable[[], dict[str, Codes]] = dict  # by column; it asks the server
        self._heads: list[dict[str, Any]] = []  # of the columns
        self._printed = PrintedRows()

    @cached_property
    def rows(self) -> list[tuple[Any, ...]]:
        """Is computed on first use, because a large result becomes a table much faster without it."""
        return list(self._received)

    @cached_property
    def _received(self) -> list[tuple[Any, ...]]:
        printed = zip(self._heads, self._printed.lists(len(self._heads)), strict=True)
        columns = [_parse_column(head, cells, self._schema, self._raw)[0] for head, cells in printed]
        return list(zip(*columns, strict=True))

    def __getstate__(self) -> dict[str, Any]:
        """A copy has no client to ask."""
        return {**vars(self), "_codes": self._codes().copy}

    def __len__(self) -> int:
        return len(self.rows)

    def __iter__(self) -> Iterator[dict[str, Any]]:
        return (dict(zip(self.columns, row, strict=True)) for row in self.rows)

    def to_arrow(self, *, portable: bool = False, names: bool = True) -> pyarrow.Table:
        """Returns the rows as a table, with exact decimals and nulls. The arguments are as for Reader.to_arrow."""
        is_edited = "rows" in vars(self) and self.rows != self._received  # the caller may have sorted them
        arrays = [self._array(at, cells, is_edited) for at, cells in enumerate(self._printed.arrays(len(self._heads)))]
        table = _arrow.load().Table.from_arrays(arrays, names=self.columns, metadata={"ledger.query": "1"})
        if names:
            known = {name: codes for name, codes in self._named_columns().items() if not codes.warning}
            table = with_names(table, known)
        return portable_table(table) if portable else table

    def _array(self, at: int, cells: Any, is_edited: bool) -> Any:
        head = self._heads[at]
        if head.get("Type") and not is_edited:
            with contextlib.suppress(_arrow.load().ArrowInvalid):  # beyond 38 digits, the values need a wider type
                return _arrow.declared_column(head, cells, self._schema)
        if _KINDS.get(head["Kind"], str) is str and not is_edited:
            return _arrow.with_nulls(cells, "" if head["Null"] else None)
        values, kind, field = _parse_column(head, cells.to_pylist(), self._schema, self._raw)
        return _arrow.result_column([row[at] for row in self.rows] if is_edited else values, kind, field, self._schema)

    def _named_columns(self) -> dict[str, Codes]:
        if self._raw:
            return {}
        # A computed column has the user's own heading, as in "count() as kind".
        own = [head["Name"] for head in self._heads if not head.get("Type", "").startswith("decimal")]
        return {name: codes for name, codes in self._codes().items() if name in own}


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
    try:
        with contextlib.closing(_call.items(c, call, result._printed.take)) as items:
            for kind, content in items:
                if kind == Item.COLUMNS:
                    result._heads = json.loads(content)
                elif kind == Item.EVENT:
                    _add_event(result, json.loads(content))
    except IncompleteError as e:  # which follows the last row
        result._undecided = e
    result.columns, result._raw = [head["Name"] for head in result._heads], raw
    return result


def follow(nodes: Nodes, target: Target, name: str, args: dict[str, str]) -> Generator[QueryResult]:
    """Yields the rows up to each point from which another connection can continue."""
    raw = args.get("raw") in ("true", "1")
    with nodes.borrow() as session:
        retry = Retry(session)
        while True:
            call = target.call("query", nodes.max_staleness, query={"name": name, "args": args})
            try:
                with contextlib.closing(_rounds(session.connection(), call, target.schema, retry)) as rounds:
                    for result, resume in rounds:
                        result._raw, args = raw, resume
                        yield result
                        retry.progress()
                return
            except LedgerError as e:
                if not session.is_transient(e):
                    raise
                retry.pause(e)


def _rounds(
    c: Connection, call: dict[str, Any], schema: Schema, retry: Retry
) -> Generator[tuple[QueryResult, dict[str, str]]]:
    result = QueryResult(schema)
    heads: list[dict[str, Any]] = []

    def take_rows(pending: bytearray) -> None:
        result._printed.take(pending)

    with contextlib.closing(_call.items(c, call, take_rows)) as items:
        for kind, content in items:
            if kind == Item.COLUMNS:
                heads = json.loads(content)
            elif kind == Item.IDLE and heads:  # silence is all that a quiet stream has
                retry.progress()
            elif kind == Item.EVENT and "resume" in (event := json.loads(content)):
                result._heads, result.columns = heads, [head["Name"] for head in heads]
                yield result, event["resume"]
                result = QueryResult(schema)
            elif kind == Item.EVENT:
                _add_event(result, event)


def _add_event(result: QueryResult, event: dict[str, Any]) -> None:
    if (gap := event.get("gap")) and not gap["Prefix"]:
        result.gaps.append(GapError(Code.DROPPED, gap["Reason"], a=gap["From"], b=gap["To"]))
    if "note" in event:
        note = Note.of(event, "query")
        result._notes.append(note)
        result.notes.append(note.text)
    result.stats |= event.get("stats", {})
    if "state" in event:
        result.state = base64.b64decode(event["state"])


def _parse_column(
    column: dict[str, Any], cells: Sequence[str], schema: Schema, raw: bool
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
    except TypeError, ValueError:
        return None
    return None if field.is_time or field.is_id else field
