"""The iterator over the records of a read or a tail."""

import itertools
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from functools import cached_property
from typing import Any, Self

lazy import pyarrow

from . import _arrow
from ._cursor import format_cursor
from ._errors import GapError, LedgerError, RewoundError, UnavailableError, UnsupportedError
from ._ids import from_id
from ._meanings import Codes
from ._portable import portable_table
from ._scan import Pause, Scan, Step, Steps
from ._session import Nodes
from ._target import Target, with_meanings
from ._time import from_stored
from ._to_frames import ToFrames
from ._transpose import stored_table
from ._values import to_decimal


class Reader(ToFrames):
    """Yields each record as a dict of seq, ts and the fields, and for a set also partition.

    After a GapError, a RewoundError or an UnavailableError, iteration may continue. Any other error is raised again by
    later calls. One thread may iterate. Any thread may call close.
    """

    def __init__(
        self,
        nodes: Nodes,
        scan: Scan,
        nulls: dict[str, int],
        on_gap: Callable[[GapError], object] | None,
        idle_timeout: float | None = None,
    ) -> None:
        self._scan, self._schema, self._nulls = scan, scan.target.schema, nulls
        self._raw, self._on_gap, self._idle_timeout = not scan.with_dictionary, on_gap, idle_timeout
        self._decodes = bool(nulls) or not self._raw or any(f.is_id for f in self._schema.fields)
        if scan.target.parts and "partition" in self._schema.names:
            scan.target.require_single("reading a field named partition")
        self._nodes = nodes
        self._steps = _steps(nodes, scan)
        self._lock = threading.Lock()  # held while _steps runs
        self._closed = False
        self._failure: BaseException | None = None
        self._step = Step(())
        self._index = 0  # of the next record in _step
        while not self._step.cursor and (step := next(self._steps, None)) is not None:  # this fixes the start
            if isinstance(step, Step):
                self._step = step

    def __iter__(self) -> Reader:
        return self

    def __next__(self) -> dict[str, Any]:
        if not self._advance():
            raise StopIteration
        step, layout = self._step, self._schema.record
        record: dict[str, Any] = {"partition": step.partitions[self._index]} if step.partitions else {}
        record.update(zip(self._schema.names, layout.unpack_from(step.rows, self._index * layout.size), strict=True))
        if self._decodes:
            self._decode(record)
        self._index += 1
        return record

    def batches(self) -> Iterator[list[dict[str, Any]]]:
        """Yields the remaining records in lists of those that have arrived. A consumer commits once for each."""
        while self._advance():
            waiting = len(self._step.rows) // self._schema.record.size - self._index
            start = self._index
            try:
                records = list(itertools.islice(self, waiting))
            except BaseException:
                self._index = start  # the caller has got none of them
                raise
            if records:  # else another thread has closed the reader
                yield records

    @property
    def cursor(self) -> str:
        """The position after the records returned so far. Pass it as resume to Stream.read or Stream.tail."""
        step, layout = self._step, self._schema.record
        spans, reverse = list(step.cursor), "reverse" in self._scan.filters
        for i in reversed(range(self._index, len(step.rows) // layout.size)):
            partition = step.partitions[i] if step.partitions else 0
            seq, span = layout.unpack_from(step.rows, i * layout.size)[0], spans[partition]
            spans[partition] = span._replace(end=seq + 1) if reverse else span._replace(next=seq)
        return format_cursor(tuple(spans), self._scan.filters.get("amendments_to", ()))

    def to_arrow(self, *, portable: bool = False) -> pyarrow.Table:
        """Returns the remaining records as a table, with the types of the server's Arrow output.

        DuckDB compares times in nanoseconds or milliseconds wrongly, without an error. For SQL, set portable, which
        gives the types of Stream.dataset, except that narrow integers are int32.
        """
        if self._scan.follow and self._idle_timeout is None and "limit" not in self._scan.filters:
            raise UnsupportedError("a tail has no end: use arrow_batches(), or set idle_timeout")
        self._check_arrow(portable)
        target = self._present_target  # before any record is consumed, since it may fail
        return self._table(target, self._remaining(), portable)

    def arrow_batches(self, *, portable: bool = False) -> Iterator[pyarrow.RecordBatch]:
        """Yields the remaining records in batches, as they arrive, with the types of to_arrow."""
        self._check_arrow(portable)
        target = self._present_target
        for step in self._remaining():
            yield from self._table(target, [step], portable).to_batches()

    def close(self) -> None:
        """Ends the iteration, also in another thread."""
        self._closed = True
        if self._lock.acquire(blocking=False):  # otherwise the iterating thread cleans up
            try:
                self._steps.close()
            finally:
                self._lock.release()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @cached_property
    def _present_target(self) -> Target:
        """Records and tables obey what was stated after the stream was opened too."""
        target = self._scan.target
        return target if self._raw else with_meanings(self._nodes, target, self._nodes.max_staleness)

    @cached_property
    def _declared_nulls(self) -> dict[str, int]:
        return {} if self._raw else self._present_target.meanings.declared_nulls()

    def _named_columns(self) -> dict[str, Codes]:
        if self._raw:
            raise ValueError("names and raw choose different values: leave out one")
        return self._present_target.meanings.named()

    def _check_arrow(self, portable: bool) -> None:
        _arrow.load()
        if portable and self._raw:
            raise ValueError("portable and raw choose different types: leave out one")

    def _table(self, target: Target, steps: Iterable[Step], portable: bool) -> pyarrow.Table:
        nulls = self._nulls if self._raw else target.meanings.nulls | self._nulls
        stored = stored_table(target, steps)  # which may bring a newer dictionary
        table = _arrow.records_table(target, stored, self._scan.dictionary, nulls, self._raw)
        if not portable:
            return table
        times = [f.name for f in target.schema.fields if f.is_time]
        named = target.meanings.declared_nulls() | self._nulls
        return portable_table(table, zeros=[name for name in times if name not in named])

    def _remaining(self) -> Iterator[Step]:
        width = self._schema.record.size
        while self._advance():
            step, start = self._step, self._index
            self._index = len(step.rows) // width
            yield step._replace(rows=step.rows[start * width :], partitions=step.partitions[start:])

    def _advance(self) -> bool:
        """Makes a record available, and reports whether there is one."""
        idle_since, connected = time.monotonic(), True
        while not self._closed:
            if problem := self._step.problem:
                self._step = self._step._replace(problem=None)
                if not isinstance(problem, GapError) or self._on_gap is None:
                    raise problem
                self._on_gap(problem)
            if self._index * self._schema.record.size < len(self._step.rows):
                return True
            step = self._pull()
            if step is None:
                break
            if isinstance(step, Step):
                self._step, self._index, connected = step, 0, True
                if step.rows or step.problem:
                    continue
            elif step is Pause.RECONNECTING:
                connected = False
            if connected and self._is_idle(time.monotonic() - idle_since):
                break
        self.close()
        return False

    def _is_idle(self, waited: float) -> bool:
        caught_up = all(span.next >= span.end for span in self._step.cursor)
        return caught_up and self._idle_timeout is not None and waited >= self._idle_timeout

    def _pull(self) -> Step | Pause | None:
        if self._failure:  # a finished generator would look like the end of the stream
            raise self._failure
        with self._lock:
            try:
                return next(self._steps, None)
            except UnavailableError:
                self._steps = _steps(self._nodes, self._scan)  # which continues at the scan's cursor
                raise
            except (GapError, RewoundError) as e:  # a caller that skips these would meet them for ever
                self._failure = LedgerError(f"the read cannot continue: {e}")
                raise
            except BaseException as e:
                self._failure = e if isinstance(e, Exception) else LedgerError("the read was interrupted")
                raise

    def _decode(self, record: dict[str, Any]) -> None:
        dictionary, declared = self._scan.dictionary, self._declared_nulls
        for field in self._schema.columns[1:]:
            name = field.name
            stored = record[name]
            if stored in (self._nulls.get(name), declared.get(name)):
                record[name] = None
            elif field.is_id:
                record[name] = from_id(stored, field)
            elif self._raw:
                continue
            elif field.scale:
                record[name] = to_decimal(stored, field.scale)
            elif name in dictionary.texts:
                record[name] = dictionary.decode(name, stored)
            elif field.is_time:
                record[name] = from_stored(stored, self._schema.unit) if stored or name == "ts" else None


def _steps(nodes: Nodes, scan: Scan) -> Steps:
    with nodes.borrow() as session:
        yield from scan.steps(session)
