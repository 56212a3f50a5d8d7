"""The operations on an open stream."""

import contextlib
import functools
import importlib.util
import sys
import uuid
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from datetime import date, timedelta
from typing import Any

from . import _arrow, _call, _find, _query
from ._consumer import Consumer
from ._cursor import amendments_of, parse_cursor
from ._decoder import chosen_columns
from ._encoder import Encoder, Record
from ._errors import (
    CompactedError,
    GapError,
    IncompleteError,
    LedgerError,
    ServerError,
    StreamChangedError,
    UnsupportedError,
    describe_interrupt,
)
from ._meanings import Codes
from ._once import Once
from ._params import fill
from ._pipeline import Pipeline
from ._producer import Producer, check_sequence, id_of
from ._query import QueryResult
from ._reader import Reader
from ._records import refuse_table
from ._scan import Scan
from ._session import Nodes, Session
from ._target import Target, describe, with_meanings
from ._time import is_day, parse_bound
from ._values import stored_nulls, to_bound
from ._wire import Code
from ._writer import Writer

# These import pyarrow, which is optional.
lazy from . import _frames, _table, _table_encoder
lazy from ._dataset import Dataset, Source


class Stream:
    """A stream, a partition set or one partition. Open it with Client.stream. It is thread safe."""

    def __init__(self, nodes: Nodes, target: Target, learn: Iterable[str]) -> None:
        self.name, self.id, self.schema = target.name, target.id, target.schema
        self.versions = tuple(v.schema for v in target.versions) or (target.schema,)  # at open, oldest first
        self.batch_max = target.batch_max  # the most records in one append
        self._nodes, self._target = nodes, target
        self._encoder = Encoder(nodes, target, learn)
        self._writer = Writer(nodes, self._encoder.forget, self._encoder.number_fields)

    def __repr__(self) -> str:
        partitions = f", {len(self._target.parts)} partitions" if self._target.parts else ""
        return f"<Stream {self.name!r}{partitions}: {self.schema}>"

    def partition_count(self) -> int:
        """Returns the current number of partitions of a set, or 0."""
        return len(self._reopen().parts)

    def partition(self, index: int) -> Stream:
        """Opens one partition of a set."""
        parts = self._target.parts if index < len(self._target.parts) else self._reopen().parts
        if not 0 <= index < len(parts):
            raise ValueError(f"{self.name} has {len(parts)} partitions, and none has index {index}")
        return Stream(self._nodes, parts[index], self._encoder.learn)

    def declare(self, field: str, strings: Iterable[str]) -> None:
        """Stores the strings of a field now. Otherwise the first append of each waits for the server's disk."""
        self._encoder.declare(field, strings)

    def append(self, records: Iterable[Record], *, at: int | None = None, raw: bool = False) -> range:
        """Appends one batch atomically and exactly once, and returns its sequence numbers.

        A record is a mapping, a row with names, or a tuple of ts and the fields. With raw, values are stored integers.
        With at, the batch is refused unless its first record gets that sequence number.
        After any error but OutcomeUnknownError, the batch was not appended.
        """
        if self._target.parts:
            refuse_table(records)
            raise UnsupportedError(
                f"{self.name} is a partition set, where a batch is not atomic: use append_by_key() or partition(i)"
            )
        check_sequence("at", at)
        return self._writer.append(self._target, self._encoder.encode(records, raw, self.batch_max), at)

    def append_by_key(self, records: Iterable[Record], *, raw: bool = False) -> dict[int, range]:
        """Appends each record to its key's partition, and returns the sequence numbers by partition.

        It is atomic within each partition. PartialAppendError tells which records remain, and a
        KeyboardInterrupt gets the same attributes.
        """
        refuse_table(records)
        self._require_key()
        rows = self._encoder.encode(records, raw, self._target.records_max)
        return self._writer.append_by_key(self._target, rows, self._reopen)

    def append_table(
        self,
        table: Any,
        *,
        raw: bool = False,
        nulls: Mapping[str, Any] | None = None,
        exported: bool | None = None,
        defaults: bool = False,
    ) -> int:
        """Appends an Arrow table, dataset or stream, a pandas or Polars frame, or a DuckDB relation.

        Columns go by name. Every value is checked before anything is stored. The rows are then sent in batches, and
        PartialTableError tells which remain after a failure. A KeyboardInterrupt gets the same attributes.
        A partition set routes the rows by its key. It returns the number of rows.
        raw and nulls are as for read. exported says whether the table was read from Ledger, which spells no string
        as "0". An Arrow table says so itself. defaults stores 0 in omitted fields that have no default of their own.
        """
        with contextlib.ExitStack() as stack:
            try:
                _arrow.load()
                frame = stack.enter_context(contextlib.closing(_frames.read_frame(table)))
                target = self._target
                if target.parts:
                    self._require_key()
                    target = self._reopen()  # the set may have grown
                values = Encoder(self._nodes, target, self._encoder.learn)
                null_values = stored_nulls(self.schema, nulls, raw)
                encoder = _table_encoder.TableEncoder(
                    values, target, frame, raw, null_values, exported, defaults, self._is_empty
                )
            except (KeyboardInterrupt, SystemExit) as e:  # as while a lazy frame is computed; its length is unknown
                describe_interrupt(e, "no row was appended", unknown=[], remaining=[range(sys.maxsize)])
                raise
            return _table.append_table(self._writer, target, self._reopen, encoder)

    def _is_empty(self) -> bool:
        scan = Scan(self._target, follow=False, last=1, filters={"amendments": "ignore"})
        return not list(Reader(self._nodes, scan, {}, None))

    def flush(self) -> None:
        """Retries the batches whose append ended with OutcomeUnknownError. If it returns, they are appended."""
        self._writer.flush()

    def producer(
        self, id: str | bytes | uuid.UUID | None = None, *, takeover: bool = False, new: bool = False
    ) -> Producer:
        """Opens a producer, with a random ID unless a name or 16 bytes are given. A name is the same in all languages.

        takeover fences another instance that uses the ID. new promises that the ID has never been used.
        """
        self._target.require_single("a producer")
        key = id.bytes if isinstance(id, uuid.UUID) else id
        if isinstance(key, str):
            key = id_of(key)
        if key is not None and (not isinstance(key, bytes) or len(key) != 16 or not any(key)):
            raise ValueError(f"a producer ID is a name, a UUID or 16 bytes that are not all zero, got {id!r}")
        if takeover and (key is None or new):
            raise ValueError("takeover needs the ID of an existing producer")
        pipeline = Pipeline(Session(self._nodes), self._target, key, takeover, new)
        pipeline.on_other_codes = self._encoder.forget
        pipeline.number_fields = self._encoder.number_fields
        try:
            pipeline.claim()
        except BaseException:
            pipeline.close()
            raise
        producer = Producer(pipeline, self._encoder)
        producer._last_record = lambda: self._last_record(pipeline.producer, new or key is None)
        return producer

    def _last_record(self, producer: bytes, new: bool) -> dict[str, Any] | None:
        request = self._target.call("producer_batch", producer=list(producer))
        batch = self._nodes.run(lambda c, deadline: _call.value(c, request, deadline))
        if batch["Forgotten"] and not new:
            raise ServerError(Code.FORGOTTEN, f"{self.name} may have forgotten the producer")
        if batch["Newest"] == 0:
            return None
        start, end = max(0, batch["End"] - 1), batch["End"]
        scan = self._scan(False, start, end, None, None, False, amendments="ignore")
        scan.linearizable = True
        with contextlib.suppress(CompactedError):
            if records := list(Reader(self._nodes, scan, {}, None)):
                return records[0]
        raise GapError(Code.DROPPED, "the producer's last record is gone", a=start, b=end)

    def consumer(self, name: str) -> Consumer:
        """Returns the consumer of that name. Without the admin role, the name must start with "PRINCIPAL."."""
        self._target.require_single("a consumer")
        return Consumer(self._nodes, self._target, name)

    def read(
        self,
        start: int | None = None,
        end: int | None = None,
        *,
        since: date | timedelta | int | str | None = None,
        until: date | timedelta | int | str | None = None,
        where: str | None = None,
        params: Sequence[object] | None = None,
        last: int | None = None,
        resume: str | bytes | None = None,
        raw: bool = False,
        nulls: Mapping[str, Any] | None = None,
        on_gap: Callable[[GapError], object] | None = None,
        amendments: str | None = None,
        limit: int | None = None,
        reverse: bool = False,
        columns: Iterable[str] | None = None,
    ) -> Reader:
        """Reads the records in [start, end) and [since, until) that match where. The default is all that exist.

        params has a value for each ? in where, as in where="client in ? && qty > ?", params=[ids, 100].
        last keeps only that many of the newest. resume is a Reader.cursor, in place of start, end and last.
        raw returns the stored integers. nulls names the value that means null, by field.
        on_gap receives each GapError, which is otherwise raised.
        amendments is "apply" for the net records after busts and corrections, or "ignore" for no warning of them.
        limit ends the read after that many records. reverse reads the newest first. A date begins at midnight in UTC.
        columns selects and orders the columns. The server sends only those, except for a partition set or if pyarrow
        is not installed.
        """
        filters = {"since": since, "until": until, "where": fill(where, params), "amendments": amendments}
        scan = self._scan(False, start, end, last, resume, raw, limit=limit, reverse=bool(reverse) or None, **filters)
        chosen = None if columns is None else chosen_columns(self._target, columns)
        if chosen and not self._target.parts and importlib.util.find_spec("pyarrow"):
            scan.columns = list(dict.fromkeys(["seq", *chosen]))  # the reader's cursor needs seq
        return Reader(self._nodes, scan, stored_nulls(self.schema, nulls, raw), on_gap, columns=chosen)

    def find(
        self,
        field: str,
        ids: object,
        *,
        raw: bool = False,
        on_gap: Callable[[GapError], object] | None = None,
        amendments: str | None = None,
    ) -> _find.Found:
        """Returns the stored records in which a field has an ID, or one of a collection of IDs.

        The result is a list of dicts that also has to_pandas, to_polars and to_arrow.
        It sees all that was acknowledged before the call, whatever the client's max_staleness.
        amendments is as for read.
        """
        if field not in self.schema.names:
            raise ValueError(f"{self.name} has no field {field!r:.80}; {self._target.unknown_field(field)}")
        column = self.schema.columns[self.schema.index(field)]
        values = _find.id_list(ids, column)
        where = fill(f"{field} in ?", [values])
        scan = self._scan(False, None, None, None, None, raw, where=where, amendments=amendments)
        scan.linearizable = True
        records = _find.Found(Reader(self._nodes, scan, {}, on_gap))
        _find.warn_of_misses(self.name, column, values, records)
        return records

    def tail(
        self,
        start: int | None = None,
        *,
        since: date | timedelta | int | str | None = None,
        where: str | None = None,
        params: Sequence[object] | None = None,
        last: int | None = None,
        resume: str | bytes | None = None,
        raw: bool = False,
        nulls: Mapping[str, Any] | None = None,
        on_gap: Callable[[GapError], object] | None = None,
        idle_timeout: float | None = None,
        amendments: str | None = None,
        until: date | timedelta | int | str | None = None,
        limit: int | None = None,
    ) -> Reader:
        """Is like read, but then waits for new records. last=0 returns only those appended after this call.

        It ends when it is closed, or after idle_timeout seconds without a record. It cannot apply amendments.
        """
        filters = {"since": since, "until": until, "where": fill(where, params), "amendments": amendments}
        scan = self._scan(True, start, None, last, resume, raw, limit=limit, **filters)
        return Reader(self._nodes, scan, stored_nulls(self.schema, nulls, raw), on_gap, idle_timeout)

    def dataset(
        self,
        *,
        where: str | None = None,
        params: Sequence[object] | None = None,
        nulls: Mapping[str, Any] | None = None,
        amendments: str | None = None,
        decimals: str | None = None,
        partial: bool = False,
        names: bool = True,
    ) -> Dataset:
        """Returns a pyarrow Dataset for DuckDB, Polars and pandas. Each scan has the records that exist at its start.

        A query that scans it twice, such as a self-join, needs its snapshot(). Times are in microseconds, and
        columns such as ts_ns have the nanoseconds. The arguments are as for read. The server applies where, so
        unlike a filter in SQL it finds IDs by the index. See docs/reference/sql.md.
        decimals is "duckdb" or "pandas", for wider decimal types with which that engine can compute.
        With partial, a scan skips dropped and lost records with a warning, and raises no GapError.
        names=False gives the codes of sides, kinds and declared values, instead of words such as "buy".
        """
        _arrow.load()
        if amendments not in (None, "apply", "ignore"):
            raise ValueError(f'amendments is "apply" or "ignore", got {amendments!r}')
        if decimals not in (None, "duckdb", "pandas"):
            raise ValueError(f'decimals is "duckdb" or "pandas", got {decimals!r}')
        options = {"amendments": amendments} if amendments else {}
        where = fill(where, params)
        if where and where.strip():
            list(self.read(where=where, last=0))  # raises a mistake now, and not inside an engine
            options["where"] = where
        target = with_meanings(self._nodes, self._target, self._nodes.max_staleness)
        null_values = stored_nulls(self.schema, nulls, False)
        source = Source(self._nodes, target, null_values, options, decimals, partial=partial, names=names)
        return Dataset(source, None, None)

    def query(
        self, name: str = "query", /, *, on_gap: Callable[[GapError], object] | None = None, **arguments: object
    ) -> QueryResult:
        """Runs a query, such as "query", "candles" or "latest", on the server.

        The arguments are the parameters of the HTTP API; write from_ for from. params is as for read.
        If dropped records are missing from the result, it raises GapError, unless on_gap or partial is given.
        If the records do not decide some cells, it raises IncompleteError, which has the result, unless partial is.
        """
        args = _query_args(arguments)
        follow, raw, partial = (args.get(flag) in ("true", "1") for flag in ("follow", "raw", "partial"))
        if follow:
            raise UnsupportedError("query returns one complete result: use follow()")
        try:
            result = self._run_query(name, args, raw)
        except GapError:
            if on_gap is None or partial:
                raise
            result = self._run_query(name, {**args, "partial": "true"}, raw)
            for note in result._notes:
                if note.kind == "incomplete":  # on_gap accepts only gaps
                    result._undecided = IncompleteError(0, note.text, kinds=("incomplete", "undecided"))
        result._codes = functools.partial(self._codes_in, name, args)
        for note in result._notes:
            note.give(self.name)
        for gap in result.gaps:
            if on_gap:
                on_gap(gap)
            elif not partial:
                raise gap
        if error := result._undecided:
            error.result, result._undecided = result, None
            raise error
        return result

    def follow(self, name: str, /, **arguments: object) -> Once[QueryResult]:
        """Follows the query "positions", "orders" or "candles". It yields all rows, and then those that have changed.

        The arguments are as for query. A row's column note says why a cell is undecided. It continues across
        reconnects, and ends when it is closed. See docs/live.md.
        """
        return Once(self._follow(name, arguments), "call follow() again")

    def _follow(self, name: str, arguments: dict[str, object]) -> Generator[QueryResult]:
        args = _query_args(arguments | {"follow": True})
        for result in _query.follow(self._nodes, self._target, name, args):
            result._codes = functools.partial(self._codes_in, name, args)
            for note in result._notes:
                note.give(self.name)
            yield result

    def _run_query(self, name: str, args: dict[str, str], raw: bool) -> QueryResult:
        call = self._target.call("query", self._nodes.max_staleness, query={"name": name, "args": args})
        return self._nodes.run(lambda c, _: _query.run(c, call, self.schema, raw))

    def _codes_in(self, query: str, args: dict[str, str]) -> dict[str, Codes]:
        """Returns what the codes in the result of a query mean."""
        has_states = query == "orders" or args.get("state") in ("true", "1")
        if has_states:  # the server has translated their sides
            return {"side": Codes("side", stated=True)}
        target = self._target
        with contextlib.suppress(LedgerError):  # a result outlives its client
            target = with_meanings(self._nodes, target, self._nodes.max_staleness)
        side = target.meanings.codes.get(target.meanings.field_of("side"), Codes("side"))
        alias = {} if "side" in self.schema.names else {"side": side}  # as in "last(way) as side"
        return alias | target.meanings.named()

    def _require_key(self) -> None:
        if not self._target.key:
            reason = "is routed by a Go function: use partition(i)" if self._target.parts else "is not a partition set"
            raise UnsupportedError(f"{self.name} {reason}")

    def _reopen(self) -> Target:
        self._target = self._nodes.run(lambda c, deadline: describe(c, self.name, self._target, 0, deadline))
        return self._target

    def _scan(
        self,
        follow: bool,
        start: int | None,
        end: int | None,
        last: int | None,
        resume: str | bytes | None,
        raw: bool,
        **filters: Any,
    ) -> Scan:
        for name, number in (("start", start), ("end", end), ("last", last)):
            check_sequence(name, number)
            if number is not None and resume is not None:
                raise ValueError(f"resume has its own range and cannot be combined with {name}")
        if self._target.meanings.lacks_sides():  # the first append of a word may have declared them since
            self._reopen()
        if start is not None or end is not None:
            self._target.require_single("a range of sequence numbers")
        if start is not None and end is not None and start > end:
            raise ValueError(f"start {start} is greater than end {end}")
        filters = {name: value for name, value in filters.items() if value is not None}
        for name in filters.keys() & {"since", "until"}:
            filters[name] = to_bound(filters[name], self.schema.columns[1], self.schema.unit, raw)
        check_sequence("limit", filters.get("limit"))
        if filters.get("limit") == 0:
            raise ValueError("limit must be at least 1, or None for all records")
        cursor = () if resume is None else parse_cursor(resume)
        if cursor and cursor[0].stream != (self._target.parts or (self._target,))[0].id:
            raise StreamChangedError(Code.CHANGED, f"the cursor belongs to a different stream than {self.name}")
        if resume and filters.get("amendments") == "apply" and (ends := amendments_of(resume)):
            filters["amendments_to"] = ends
        return Scan(self._target, follow, start, end, last, filters, cursor, with_dictionary=not raw)


def _query_args(arguments: dict[str, object]) -> dict[str, str]:
    if arguments.get("params") is not None:
        arguments["where"] = fill(str(arguments.get("where") or ""), arguments.pop("params"))
    for bound in arguments.keys() & {"since", "until"}:
        if arguments.get("tz") and is_day(arguments[bound]):  # it begins at that zone's midnight
            continue
        with contextlib.suppress(ValueError):  # the server has more forms, such as an age
            arguments[bound] = parse_bound(arguments[bound])
    return {k.removesuffix("_"): _query.format_argument(k, v) for k, v in arguments.items() if v is not None}
