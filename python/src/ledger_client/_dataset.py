"""A stream as a pyarrow Dataset. This module and those that only it uses import pyarrow at once.

DuckDB, Polars and the methods of pyarrow's Dataset all read through scanner(). Arrow's own scanner is not used for
the stream: it can be read only once, and reads ahead without a limit on threads that outlive the query.
"""

import contextlib
import operator
import os
import sys
from collections.abc import Callable, Generator, Mapping, Sequence
from typing import Any, NoReturn

import pyarrow
import pyarrow.dataset
import pyarrow.fs

from ._columns import PARTITION, Columns
from ._engines import check_duckdb_filter, check_polars_filter, until_exit
from ._errors import LedgerError, UnsupportedError
from ._pruning import Ranges, mentioned
from ._session import Nodes
from ._snapshot import Snapshot
from ._target import Target
from ._to_frames import with_room_for_products

_NO_FILES = "a Ledger dataset has no files or fragments: use its scanner(), to_batches() or to_table()"


def _is_called_by_polars() -> bool:
    """Reports whether Polars has called the method that calls this. The methods of pyarrow's classes have no frames."""
    caller = sys._getframe(1).f_back
    return caller is not None and caller.f_globals.get("__name__", "").startswith("polars.")


class Source:
    """What the datasets that come from one call of Stream.dataset have in common."""

    def __init__(
        self,
        nodes: Nodes,
        target: Target,
        nulls: dict[str, int],
        options: dict[str, Any],
        engine: str | None,
        first: Snapshot | None = None,
        partial: bool = False,
        names: bool = True,
    ) -> None:
        if target.parts and "partition" in target.schema.names:
            target.require_single("reading a field named partition")
        self.name, self._nodes, self._target = target.name, nodes, target
        self._partial = partial
        self.options = options  # of each scan request
        self.columns = Columns(target, (first or self.now()).dictionary, nulls, engine, names)
        self.fields_read: set[str] = set()  # by any scan so far
        self.on_scan: Callable[[Ranges], object] = lambda _: None
        self.failure: LedgerError | None = None  # the last one, of which an engine passes on only the text

    def now(self) -> Snapshot:
        return Snapshot(self._nodes, self._target, partial=self._partial)


class Dataset(pyarrow.dataset.UnionDataset):  # type: ignore[misc, unused-ignore]
    """A stream as a table that can be scanned any number of times. Create it with Stream.dataset. It is thread safe."""

    def __init__(self, source: Source, pinned: Snapshot | None, condition: Any | None) -> None:
        # Arrow's C++ code, as in join() or Scanner.from_dataset(), bypasses scanner() and sees only the base class.
        # That must neither be uninitialized nor look empty, so it has one file that cannot exist, named for the reason.
        schema, file_format = source.columns.schema, pyarrow.dataset.IpcFileFormat()
        missing = file_format.make_fragment(f"{os.devnull}/{_NO_FILES}", pyarrow.fs.LocalFileSystem())
        super().__init__(schema, [pyarrow.dataset.FileSystemDataset([missing], schema, file_format)])
        self._source, self._pinned, self._condition = source, pinned, condition

    def __repr__(self) -> str:
        return f"<{'snapshot' if self._pinned else 'dataset'} of {self._source.name}>"

    def snapshot(self) -> Dataset:
        """Returns a dataset of the records that exist now. Every scan of it has exactly these, or fails.

        It fails with GapError, CompactedError or RewoundError after retention, compaction or a restore has taken
        records away. It holds nothing on the server. The snapshot of a snapshot has the same records.
        """
        return Dataset(self._source, self._pinned or self._source.now().pinned(), self._condition)

    def filter(self, expression: Any) -> Dataset:
        """Returns a dataset of the records for which a pyarrow expression holds."""
        return Dataset(self._source, self._pinned, self._and(expression))

    def scanner(
        self,
        columns: Sequence[str] | Mapping[str, Any] | None = None,
        filter: Any | None = None,
        batch_size: int = 1 << 17,
        batch_readahead: int = 0,
        fragment_readahead: int = 0,
        fragment_scan_options: None = None,
        use_threads: bool = True,
        cache_metadata: bool = True,
        memory_pool: Any | None = None,
    ) -> Scanner:
        """Is pyarrow's method. A scan uses no threads, files or read-ahead, so their options have no effect."""
        if fragment_scan_options is not None or memory_pool is not None:
            raise UnsupportedError("a Ledger dataset takes neither fragment_scan_options nor memory_pool")
        condition = self._condition if filter is None else self._and(filter)
        scanner = Scanner(self._source, self._pinned, columns, condition, batch_size, filter)
        if _is_called_by_polars():
            if filter is not None:
                check_polars_filter(filter, self._source.columns.schema)
            scanner.convert_to(self._polars_schema())
        return scanner

    @property
    def schema(self) -> Any:
        """The columns. Polars gets decimals with a larger scale, as from to_polars, so that its products are exact."""
        return self._polars_schema() if _is_called_by_polars() else self._source.columns.schema

    def _polars_schema(self) -> Any:
        return with_room_for_products(self._source.columns.schema.empty_table()).schema

    def _and(self, expression: Any) -> Any:
        if not isinstance(expression, pyarrow.dataset.Expression):
            raise TypeError(f"a filter is a pyarrow expression, got {type(expression).__name__}")
        return expression if self._condition is None else self._condition & expression

    def _refuse(self, *_: object, **__: object) -> NoReturn:
        raise UnsupportedError(_NO_FILES)

    get_fragments = replace_schema = sort_by = join = join_asof = _refuse
    children = property(_refuse)

    def __reduce__(self) -> NoReturn:
        raise TypeError("a Ledger dataset belongs to its client and cannot be pickled: connect in the other process")


class Scanner:
    """Has the methods of pyarrow's Scanner, and each call starts a new scan.

    It is no subclass, because Arrow's C++ code would crash on one.
    """

    def __init__(
        self,
        source: Source,
        pinned: Snapshot | None,
        columns: Sequence[str] | Mapping[str, Any] | None,
        condition: Any | None,
        batch_size: int,
        own_filter: Any | None = None,
    ) -> None:
        """own_filter is the part of the condition that was given to scanner()."""
        self._own_filter, self._converts = own_filter, False
        self._source, self._pinned, self._condition, self._batch_size = source, pinned, condition, batch_size
        self.dataset_schema = source.columns.schema
        self._projection = self.dataset_schema.names if columns is None else columns
        if batch_size < 1:
            raise ValueError(f"batch_size must be positive, got {batch_size}")
        empty = pyarrow.dataset.InMemoryDataset(self.dataset_schema.empty_table())
        self.projected_schema = empty.scanner(columns=self._projection, filter=condition).projected_schema
        expressions = [] if condition is None else [condition]
        if isinstance(self._projection, Mapping):
            expressions += self._projection.values()
        elif unknown := set(self._projection) - set(self.dataset_schema.names):  # Arrow allows __filename and others
            raise ValueError(f"{source.name} has no column {min(unknown)!r}")
        else:
            expressions += map(pyarrow.dataset.field, self._projection)
        self._needed = mentioned(source.columns, expressions) or source.columns.all[:1]  # one, for the number of rows

    def convert_to(self, schema: Any) -> None:
        """Makes the scan give its columns the types that they have in a schema."""
        self.projected_schema = pyarrow.schema(map(schema.field, self.projected_schema.names))
        self._converts = True

    def to_batches(self) -> Generator[Any]:
        """Yields the records in the order of their partitions and sequence numbers."""
        try:
            yield from self._batches()
        except LedgerError as e:
            self._source.failure = e
            raise

    def _batches(self) -> Generator[Any]:
        columns = self._source.columns
        snapshot = self._pinned or self._source.now()
        columns.check(self._needed, snapshot.dictionary)
        fields = list(dict.fromkeys(c.field.name for c in self._needed if c.field is not PARTITION)) or ["seq"]
        self._source.fields_read.update(fields)
        ranges = Ranges(columns, self._condition)
        self._source.on_scan(ranges)
        with contextlib.closing(snapshot.read(fields, ranges, self._source.options)) as batches:
            for batch in batches:
                table = self._evaluate(columns.convert(batch.stored, self._needed, batch.dictionary, batch.partition))
                if self._converts and table.num_columns:
                    table = table.cast(self.projected_schema)
                if table.num_rows:
                    yield from table.to_batches(self._batch_size)

    def _evaluate(self, table: Any) -> Any:
        if self._condition is None and not isinstance(self._projection, Mapping):
            return table.select(self._projection)
        dataset = pyarrow.dataset.InMemoryDataset(table)
        return dataset.to_table(columns=self._projection, filter=self._condition, use_threads=False)

    def to_reader(self) -> Any:
        """Returns a reader, which can be read once. Give an engine the dataset instead."""
        check_duckdb_filter(self._own_filter)  # DuckDB reads through this method
        return pyarrow.RecordBatchReader.from_batches(self.projected_schema, until_exit(self.to_batches()))

    def to_table(self) -> Any:
        return pyarrow.Table.from_batches(self.to_batches(), self.projected_schema)

    def count_rows(self) -> int:
        counter = Scanner(self._source, self._pinned, [], self._condition, self._batch_size)
        return sum(batch.num_rows for batch in counter.to_batches())

    def head(self, num_rows: int) -> Any:
        if num_rows < 0:
            raise ValueError(f"num_rows must not be negative, got {num_rows}")
        found = []
        with contextlib.closing(self.to_batches()) as batches:
            while num_rows > 0 and (batch := next(batches, None)) is not None:
                found.append(batch.slice(0, min(num_rows, batch.num_rows)))
                num_rows -= batch.num_rows
        return pyarrow.Table.from_batches(found, self.projected_schema)

    def take(self, indices: Any) -> Any:
        """Holds all rows up to the highest index in memory."""
        positions = [operator.index(i) for i in pyarrow.array(indices).to_pylist()]
        return self.head(max([-1, *positions]) + 1).take(pyarrow.array(positions, pyarrow.int64()))

    def scan_batches(self) -> NoReturn:
        raise UnsupportedError(_NO_FILES)
