"""SQL on streams, which DuckDB runs. This module imports DuckDB and pyarrow at once."""

import contextlib
import json
from collections.abc import Callable, Generator, Iterator
from typing import Any

import duckdb
import pyarrow

from ._arrow import with_names
from ._columns import FOR_SQL, for_engine
from ._dataset import Dataset, Source
from ._dictionary import Dictionary
from ._errors import LedgerError, NotFoundError, UnsupportedError
from ._notes import Note
from ._portable import portable_table
from ._snapshot import Snapshot
from ._stream import Stream
from ._wire import Code

_NET_FILLS = "net_fills"
_QUERIES = ("orders", "positions")  # like _NET_FILLS, schemas that have a table for each stream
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
    streams: list[str], open_stream: Callable[[str], Stream], statement: str, params: object
) -> Generator[Any, None, None]:
    """Yields a connection of DuckDB from which the result can be fetched."""
    if isinstance(params, (str, bytes)):
        raise TypeError("params is a list with a value for each ?, or a mapping for names such as $symbol")
    streams = sorted({*streams, *(name.partition("@")[0] for name in streams)})  # a set is listed by its partitions
    with duckdb.connect(config={"autoinstall_known_extensions": False}) as db:
        db.execute("; ".join(f"set {setting}" for setting in _SETTINGS))
        nodes = list(_nodes(_parse(db, statement)))
        if any("FIRST" in str(node.get("null_order")) for node in nodes):
            db.execute("set disabled_optimizers = 'top_n'")  # see check_duckdb_filter
        tables = _Tables(db, open_stream)
        for schema, name in _named_tables(nodes, streams):
            tables.add(schema, name)
        try:
            yield db.execute(statement, params)
        except (duckdb.Error, OSError) as e:  # a reader of Arrow raises the latter
            if failure := tables.failure():
                raise failure from None
            if isinstance(e, duckdb.CatalogException) and "Table with name" in str(e):
                raise _not_found(e, streams) from None
            raise
        tables.warn()


def _not_found(error: Exception, streams: list[str]) -> LedgerError:
    first_line = str(error).splitlines()[0].removeprefix("Catalog Error: ").rstrip("!.")
    return NotFoundError(Code.NOT_FOUND, f"{first_line}; the streams are: {', '.join(streams[:50]) or 'none'}")


def _parse(db: Any, statement: str) -> Any:
    db.extract_statements(statement)  # raises a syntax error with its place
    (text,) = db.execute("select json_serialize_sql(?)", [statement]).fetchone()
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

    def __init__(self, db: Any, open_stream: Callable[[str], Stream]) -> None:
        self._db, self._open = db, open_stream
        self._pinned: dict[str, tuple[Stream, Snapshot]] = {}
        self._sources: list[Source] = []
        self._notes: dict[tuple[str, Note], None] = {}

    def add(self, schema: str, name: str) -> None:
        own, _, fills = name.partition(" ")
        stream, snapshot = self._pin(own)
        if schema in _QUERIES:
            result = stream.query(schema, fills=fills) if fills else stream.query(schema, to=snapshot.end)
            table = _for_sql(result.to_arrow(), result._named_columns())
        else:
            source = Source(stream._nodes, stream._target, {}, _scan_options(schema, stream), FOR_SQL, snapshot)
            self._sources.append(source)
            table = Dataset(source, snapshot, None)
        if schema == "main":
            self._db.register(name, table)
            return
        registered = f"{schema} of {name}"
        self._db.register(registered, table)
        self._db.execute(f"create schema if not exists {schema}")
        self._db.execute(f"create view {schema}.{_quoted(name)} as from {_quoted(registered)}")

    def _pin(self, name: str) -> tuple[Stream, Snapshot]:
        if name not in self._pinned:
            first = self._open(name)
            stream = Stream(first._nodes, first._target.with_schema(str(first.versions[-1])), ())

            def keep(note: Note) -> None:  # DuckDB's threads have no caller to warn
                self._notes[name, note] = None

            self._pinned[name] = stream, Snapshot(stream._nodes, stream._target, Dictionary(), keep).pinned()
        return self._pinned[name]

    def failure(self) -> LedgerError | None:
        return next((source.failure for source in self._sources if source.failure), None)

    def warn(self) -> None:
        for name, note in self._notes:
            text = note.text.replace(
                'amendments="apply" gives the net records', f"{_NET_FILLS}.{name} has the net fills"
            )
            note._replace(text=text).give(name)


def _scan_options(schema: str, stream: Stream) -> dict[str, Any]:
    if schema != _NET_FILLS:
        return {}
    fields = set(stream.schema.names)
    if "kind" not in fields:
        can_be_amended = "flags" in fields and fields & {"trade", "exec"}
        return {"amendments": "apply"} if can_be_amended else {}
    if "exec" not in fields:
        raise UnsupportedError(f"{stream.name} has kinds of record, but no executions: select its fills by kind")
    return {"amendments": "apply", "where": 'kind == "execute"'}


def _for_sql(result: Any, named: list[str]) -> Any:
    """Gives the result of a query the types that the tables of streams have."""
    table = portable_table(with_names(result, named))
    fields = [field.with_type(for_engine(field.type, FOR_SQL)) for field in table.schema]
    return table.cast(pyarrow.schema(fields))


def _quoted(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'
