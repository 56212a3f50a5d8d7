"""SQL on streams, which DuckDB runs. This module imports DuckDB and pyarrow at once."""

import contextlib
import json
import numbers
import re
from collections.abc import Callable, Generator, Iterator, Mapping
from typing import Any

import duckdb
import pyarrow

from ._arrow import with_nulls
from ._columns import FOR_SQL, for_engine
from ._dataset import Dataset, Source
from ._dictionary import Dictionary
from ._errors import LedgerError, NotFoundError, UnsupportedError
from ._meanings import unstated_sides
from ._notes import Note
from ._portable import portable_table
from ._pruning import Ranges
from ._snapshot import Snapshot
from ._sql_result import distinct_names
from ._sql_sums import Sums
from ._sql_words import check_words, fields_in_other_case, strings_in
from ._stream import Stream
from ._wire import Code

_NET_FILLS = "net_fills"
_QUERIES = ("orders", "positions")  # like _NET_FILLS, schemas that have a table for each stream
_SUMS = ("sum", "fsum", "sumkahan", "kahan_sum", "weighted_avg", "wavg")
_AGGREGATES = (*_SUMS, "count", "count_star", "count_if", "countif", "avg", "mean", "median", "min", "max")
_SETTINGS = (
    # DuckDB takes a dataset for one row, and would join by comparing every pair of records.
    "asof_loop_join_threshold = 0",
    "nested_loop_join_threshold = 0",
    "merge_join_threshold = 0",
    "python_enable_replacements = false",  # or a misspelled stream could find a variable of this module
    "enable_progress_bar = false",
    "TimeZone = 'UTC'",
)


@contextlib.contextmanager
def execute(
    streams: list[str], open_stream: Callable[[str], Stream], statement: str, params: object, partial: bool
) -> Generator[tuple[list[str], Any]]:
    """Yields the names of the result's columns, and a relation of DuckDB from which its rows can be fetched."""
    if isinstance(params, (str, bytes)):
        raise TypeError("params is a list with a value for each ?, or a mapping for names such as $symbol")
    streams = sorted({*streams, *(name.partition("@")[0] for name in streams)})  # a set is listed by its partitions
    with duckdb.connect(config={"autoinstall_known_extensions": False}) as db:
        db.execute("; ".join(f"set {setting}" for setting in _SETTINGS))
        nodes = list(_nodes(_parse(db, statement)))
        tables = _Tables(db, open_stream, partial, strings_in(nodes, params))
        for schema, name in _named_tables(nodes, streams):
            tables.add(schema, name)
        try:
            relation = db.sql(statement, params=_bindable(params))
            names = distinct_names(relation.columns)  # materialize would also rename those that differ only in case
            functions = {str(node.get("function_name")).lower() for node in nodes}
            if functions.intersection(_AGGREGATES):
                relation = relation.materialize()  # so that a wrong number is refused before its first row
                tables.check_fills(has_sums=bool(functions.intersection(_SUMS)))
                tables.check_sides()
                yield names, relation
            else:
                yield names, relation
                tables.check_fills(has_sums=False)
        except (duckdb.Error, OSError) as e:  # a reader of Arrow raises the latter
            if failure := tables.failure():
                raise failure from None
            if isinstance(e, duckdb.CatalogException) and "Table with name" in str(e):
                raise _not_found(e, streams) from None
            if isinstance(e, duckdb.ConversionException):
                tables.check_side_words(str(e))
            raise
        tables.warn()


def _bindable(value: object) -> object:
    """Returns parameters in the forms that DuckDB reads correctly."""
    if isinstance(value, Mapping):
        return {name: _bindable(item) for name, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [_bindable(item) for item in value]
    if isinstance(value, numbers.Integral) and not isinstance(value, bool):  # such as a cell of a frame
        return int(value)
    return value


def _not_found(error: Exception, streams: list[str]) -> LedgerError:
    first_line = str(error).splitlines()[0].removeprefix("Catalog Error: ").rstrip("!.")
    return NotFoundError(Code.NOT_FOUND, f"{first_line}; the streams are: {', '.join(streams[:50]) or 'none'}")


def _parse(db: Any, statement: str) -> Any:
    db.extract_statements(statement)  # raises a syntax error with its place
    # After fetchone, DuckDB would refuse all other work on the connection.
    [(text,)] = db.execute("select json_serialize_sql(?)", [statement]).fetchall()
    tree = json.loads(text)
    if tree["error"] or len(tree["statements"]) != 1:
        raise ValueError(
            "the statement must be one select, describe or summarize; a pivot must list its values with in"
        )
    return tree


def _nodes(tree: Any) -> Iterator[dict[str, Any]]:
    pending = [tree]
    while pending:
        node = pending.pop()
        if isinstance(node, dict):
            yield node
            pending += node.values()
        elif isinstance(node, list):
            pending += node


def _named_tables(nodes: list[dict[str, Any]], streams: list[str]) -> list[tuple[str, str]]:
    """Returns the schemas and streams that a statement names. DuckDB resolves other names, such as those of files."""
    found: dict[tuple[str, str], str] = {}
    for node in nodes:
        names = []
        if node.get("type") == "BASE_TABLE":
            names = [node["table_name"]]
        elif node.get("type") == "SHOW_REF" and not node.get("query"):  # show tables
            names = streams
        schema = str(node.get("schema_name") or "main").lower()
        for name in names:
            if schema not in ("main", _NET_FILLS, *_QUERIES):
                continue
            is_pair = schema == "orders" and all(part in streams for part in name.split(" ", 1))  # with its fills
            for stream in [name] if is_pair or name in streams else [s for s in streams if s.lower() == name.lower()]:
                other = found.setdefault((schema, name.lower()), stream)
                if other != stream:
                    raise UnsupportedError(f"SQL ignores letter case, and cannot tell {other} from {stream}")
    return [(schema, stream) for (schema, _), stream in found.items()]


class _Tables:
    """The tables of one statement. All those of one stream end at the same record."""

    def __init__(self, db: Any, open_stream: Callable[[str], Stream], partial: bool, strings: set[str]) -> None:
        self._db, self._open, self._partial = db, open_stream, partial
        self._strings = strings  # the constants and parameters of the statement
        self._pinned: dict[str, tuple[Stream, Snapshot]] = {}
        self._sources: list[Source] = []
        self._net: list[Source] = []  # those of _NET_FILLS
        self._scanned: dict[Source, list[Ranges]] = {}
        self._notes: dict[tuple[str, Note], None] = {}

    def add(self, schema: str, name: str) -> None:
        own, _, fills = name.partition(" ")
        stream, snapshot = self._pin(own)
        if schema in _QUERIES:
            arguments: dict[str, Any] = {"fills": fills} if fills else {"to": snapshot.end}
            if self._partial:
                arguments["partial"] = True
            result = stream.query(schema, **arguments)
            symbol = stream._target.meanings.field_of("sym")
            table = _for_sql(result.to_arrow(), snapshot.dictionary, symbol)
        else:
            source = Source(stream._nodes, stream._target, {}, _scan_options(schema, stream), FOR_SQL, snapshot)
            self._sources.append(source)
            if schema == _NET_FILLS:
                self._net.append(source)
            source.on_scan = self._scanned.setdefault(source, []).append
            table = Dataset(source, snapshot, None)
        columns = "*" if schema in _QUERIES else _columns_of(stream)
        if schema == "main" and columns == "*":
            self._db.register(name, table)
            return
        registered = f"{schema} of {name}"
        self._db.register(registered, table)
        self._db.execute(f"create schema if not exists {schema}")
        self._db.execute(f"create view {schema}.{_quoted(name)} as select {columns} from {_quoted(registered)}")

    def _pin(self, name: str) -> tuple[Stream, Snapshot]:
        if name not in self._pinned:
            stream = self._open(name)

            def keep(note: Note) -> None:  # DuckDB's threads have no caller to warn
                self._notes[name, note] = None

            snapshot = Snapshot(stream._nodes, stream._target, keep, self._partial)
            self._pinned[name] = stream, snapshot.pinned()
        return self._pinned[name]

    def failure(self) -> LedgerError | None:
        return next((source.failure for source in self._sources if source.failure), None)

    def check_fills(self, has_sums: bool) -> None:
        """Refuses a statement that has taken other records for fills, or has added up fills that are in doubt."""
        for source, scans in self._scanned.items():
            stream, snapshot = self._pinned[source.name]
            meanings = stream._target.meanings
            if meanings.holds.what == "table":
                continue
            check_words(stream, source.fields_read, self._strings)
            adds_quantities = has_sums and meanings.field_of("qty") in source.fields_read
            sums = Sums(stream, snapshot.end, source.fields_read, scans)
            if source in self._net:
                sums.check_net(adds_quantities and not self._partial)
            elif adds_quantities:
                sums.check_stored()
            if adds_quantities:
                sums.check_once()

    def check_sides(self) -> None:
        """Refuses a statement whose aggregates have mixed two meanings of a side."""
        for source, scans in self._scanned.items():
            stream, snapshot = self._pinned[source.name]
            Sums(stream, snapshot.end, source.fields_read, scans).check_one_side(only_fills=source in self._net)

    def check_side_words(self, failure: str) -> None:
        """Explains why DuckDB could not compare a side with a word: unstated sides stay numbers."""
        for name, (stream, _) in self._pinned.items():
            for field, codes in stream._target.meanings.codes.items():
                if codes.warning and re.search("'(buy|sell)'", failure):
                    raise UnsupportedError(f"{name}: {unstated_sides(field)}") from None

    def warn(self) -> None:
        for name, note in self._notes:
            if note.kind != "amendments":  # a table has the stored records, and check_fills has judged their sums
                note.give(name)


def _scan_options(schema: str, stream: Stream) -> dict[str, Any]:
    holds = stream._target.meanings.holds
    if schema != _NET_FILLS or holds.what == "table":
        return {}
    fields = {f.name: f for version in stream.versions for f in version.fields}  # a renamed field keeps its meaning
    has_trade_flags = "trade" in fields and "flags" in fields and fields["flags"].size > 1
    options = {"amendments": "apply"} if has_trade_flags or stream._target.holds_executions else {}
    if holds.form == "executions" and stream._target.meanings.field_of("kind") not in stream.schema.names:
        raise UnsupportedError(
            f'{stream.name} no longer has the field kind, which tells its fills: use dataset(amendments="apply")'
        )
    if holds.fills:
        return {**options, "where": holds.fills}
    if holds.last_fills:
        return {"amendments": "apply", "where": holds.last_fills}
    if holds.stated and holds.what == "orders":
        raise UnsupportedError(
            f"{stream.name} holds the states of orders, and no fills; if each record is one, state that: "
            "ledgerctl alter DIR --holds fills"
        )
    if holds.what == "events":
        raise UnsupportedError(f"{stream.name} has kinds of record, but no executions: select its fills by kind")
    return options


def _columns_of(stream: Stream) -> str:
    """Returns the columns of a table. A plain table has them as they are stored."""
    meanings, names = stream._target.meanings, stream.schema.names
    # As in queries, a side of a quote with neither price nor quantity has no price.
    replaced = [
        f"if({side}_px = 0 and {side}_qty = 0, null, {side}_px) as {side}_px"
        for side in ("bid", "ask")
        if f"{side}_px" in names and f"{side}_qty" in names and meanings.holds.what != "table"
    ]
    replaced += [f"{_quoted(name)} collate nocase as {_quoted(name)}" for name in fields_in_other_case(meanings)]
    return f"* replace ({', '.join(replaced)})" if replaced else "*"


def _for_sql(result: Any, dictionary: Dictionary, symbol: str) -> Any:
    """Gives the result of a query the types and nulls that the tables of streams have."""
    table = portable_table(result)
    for at, field in enumerate(table.schema):
        texts = dictionary.texts.get(symbol if field.name == "sym" else field.name)
        if field.type == pyarrow.string() and texts is not None and "0" not in texts:
            table = table.set_column(at, field, with_nulls(table.column(at), "0"))  # as a query prints no string
    fields = [field.with_type(for_engine(field.type, FOR_SQL)) for field in table.schema]
    return table.cast(pyarrow.schema(fields))


def _quoted(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'
