"""The iterator over the records of a read or a tail."""

import itertools
import threading
import time
from collections.abc import Callable, Container, Generator, Iterator, Sequence
from typing import Any, Self

lazy import pyarrow

from ._cursor import format_cursor
from ._decoder import Decoder
from ._errors import GapError, LedgerError, RewoundError, UnavailableError, UnsupportedError
from ._meanings import Codes
from ._once import Once
from ._scan import Pause, Scan, Step, Steps
from ._session import Nodes
from ._to_frames import ToFrames


class Reader(ToFrames):
    """Yields each record as a dict of seq, ts and the fields, and for a set also partition.

    A reader gives each record once. A second loop continues where the first one has stopped. A loop that begins after
    the end raises ValueError, and so does a table or a frame that would lack records which were already taken.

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
        columns: Sequence[str] | None = None,
    ) -> None:
        self._scan, self._schema = scan, scan.target.schema
        self._on_gap, self._idle_timeout = on_gap, idle_timeout
        if scan.target.parts and "partition" in self._schema.names:
            scan.target.require_single("reading a field named partition")
        self._decoder = Decoder(nodes, scan, nulls, columns)
        self._nodes = nodes
        self._steps = _steps(nodes, scan)
        self._lock = threading.Lock()  # held while _steps runs
        self._closed = False
        self._ended = False  # a loop has reached the end
        self._taken = False  # the caller has got a record
        self._failure: BaseException | None = None
        self._step = Step(())
        self._index = 0  # of the next record in _step
        while not self._step.cursor and (step := next(self._steps, None)) is not None:  # this fixes the start
            if isinstance(step, Step):
                self._step = step
        self._length = self._step.length(self._schema)

    def __iter__(self) -> Iterator[dict[str, Any]]:
        self._check_loop()
        # Unlike a generator, this iterator continues after an error. Unlike the reader, islice can pass its end.
        return iter(self.__next__, None)

    def __next__(self) -> dict[str, Any]:
        if not self._advance():
            raise StopIteration
        record = self._decoder.record(self._step, self._index)
        self._index += 1
        self._taken = True
        return record

    def batches(self) -> Once[list[dict[str, Any]]]:
        """Yields the remaining records in lists of those that have arrived. A consumer commits once for each."""
        self._check_loop()
        return Once(self._batches(), self._remedy())

    @property
    def cursor(self) -> str:
        """The position after the records returned so far. Pass it as resume to Stream.read or Stream.tail."""
        step = self._step
        spans, reverse = list(step.cursor), "reverse" in self._scan.filters
        for i in reversed(range(self._index, self._length)):
            partition = step.partitions[i] if step.partitions else 0
            seq, span = step.seq(i, self._schema), spans[partition]
            spans[partition] = span._replace(end=seq + 1) if reverse else span._replace(next=seq)
        return format_cursor(tuple(spans), self._scan.filters.get("amendments_to", ()))

    def to_arrow(self, *, portable: bool = False, names: bool = True) -> pyarrow.Table:
        """Returns all records as a table. names is as for to_pandas, and other columns have the server's Arrow types.

        DuckDB compares times in nanoseconds or milliseconds wrongly, without an error. For SQL, set portable, which
        gives the types of Stream.dataset, except that narrow integers are int32.
        """
        if self._scan.follow and self._idle_timeout is None and "limit" not in self._scan.filters:
            raise UnsupportedError("a tail has no end: use arrow_batches(), or set idle_timeout")
        if self._failure:
            raise self._failure
        if self._taken or self._closed:
            raise self._used_error()
        self._decoder.check_table(portable)
        return self._decoder.table(self._remaining(), portable, names)

    def arrow_batches(self, *, portable: bool = False, names: bool = True) -> Once[pyarrow.RecordBatch]:
        """Yields the remaining records in batches, as they arrive, with the types of to_arrow."""
        self._check_loop()
        return Once(self._arrow_batches(portable, names), self._remedy())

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

    def _check_loop(self) -> None:
        # Another thread may close a tail just before its loop begins, which only means that the loop should stop.
        if self._ended or (self._closed and not self._scan.follow):
            raise self._used_error()

    def _used_error(self) -> ValueError:
        return ValueError(f"this reader of {self._scan.target.name} is already used or closed: {self._remedy()}")

    def _remedy(self) -> str:
        method = "tail" if self._scan.follow else "read"
        return f"a reader gives its records only once, so call {method}() again, or keep the first result"

    def _named_columns(self) -> dict[str, Codes]:
        return self._decoder.named_columns()

    def _dictionary_columns(self) -> Container[str]:
        return self._decoder.dictionary_columns()

    def _batches(self) -> Generator[list[dict[str, Any]]]:
        self._check_loop()
        while self._advance():
            start = self._index
            try:
                records = list(itertools.islice(iter(self.__next__, None), self._length - start))
            except BaseException:
                self._index = start  # the caller has got none of them
                raise
            if records:  # else another thread has closed the reader
                yield records

    def _arrow_batches(self, portable: bool, names: bool) -> Generator[pyarrow.RecordBatch]:
        self._check_loop()
        self._decoder.check_table(portable)
        for step in self._remaining():
            yield from self._decoder.table([step], portable, names).to_batches()

    def _remaining(self) -> Iterator[Step]:
        while self._advance():
            step, start = self._step, self._index
            self._index, self._taken = self._length, True
            yield step.without_first(start, self._schema)

    def _advance(self) -> bool:
        """Makes a record available, and reports whether there is one."""
        idle_since, connected = time.monotonic(), True
        while not self._closed:
            if problem := self._step.problem:
                self._step = self._step._replace(problem=None)
                if not isinstance(problem, GapError) or self._on_gap is None:
                    raise problem
                self._on_gap(problem)
            if self._index < self._length:
                return True
            step = self._pull()
            if step is None:
                break
            if isinstance(step, Step):
                self._step, self._index, connected = step, 0, True
                self._length = step.length(self._schema)
                if self._length or step.problem:
                    continue
            elif step is Pause.RECONNECTING:
                connected = False
            if connected and self._is_idle(time.monotonic() - idle_since):
                break
        self._ended = True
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


def _steps(nodes: Nodes, scan: Scan) -> Steps:
    with nodes.borrow() as session:
        yield from scan.steps(session)
