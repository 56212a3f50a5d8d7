"""The records that a stream had at one moment, read one partition after the other.

A snapshot is only a set of positions, so it holds nothing on the server and survives a failover. In return its records
can disappear. Every way in which they can is an error here.
"""

import contextlib
import copy
from collections.abc import Callable, Generator
from typing import Any, NamedTuple

import pyarrow

from . import _query
from ._columns import PARTITION
from ._cursor import Span
from ._dictionary import Dictionary
from ._errors import CompactedError, GapError, IncompleteError, ProtocolError
from ._notes import Note
from ._pruning import Ranges
from ._scan import Scan, Step
from ._session import Nodes
from ._target import Target, describe
from ._transpose import stored_table
from ._wire import ANY, Code

_BATCH_RECORDS = 1 << 17  # pages are joined up to about this size, because each batch has a fixed cost in Python


class Batch(NamedTuple):
    partition: int
    stored: Any  # a table of stored values
    dictionary: Dictionary  # has their strings


class _Pin(NamedTuple):
    start: int
    records: int | None  # counted only on a compacted stream


class Snapshot:
    """Is immutable. Unless it is pinned, a partition starts at whatever is oldest when it is read."""

    def __init__(
        self,
        nodes: Nodes,
        target: Target,
        on_note: Callable[[Note], None] | None = None,
        partial: bool = False,
    ) -> None:
        self._nodes, self._on_note, self._partial = nodes, on_note, partial
        scan = Scan(target, follow=False, last=0, with_dictionary=True)
        self._ends = self._resolve(scan)
        self.dictionary = scan.dictionary  # from the node that had these ends, so it has all their strings
        if target.parts and len(target.parts) < len(self._ends):
            opened = target
            target = nodes.run(lambda c, deadline: describe(c, opened.name, opened, 0, deadline))
        self._target = target
        self._is_set, self._parts = bool(target.parts), target.parts or (target,)
        self._pins: list[_Pin] = []

    @property
    def end(self) -> int | None:
        """The sequence number after the last record, or None for a set."""
        return None if self._is_set else self._ends[0].end

    def pinned(self) -> Snapshot:
        """Returns a snapshot of which every read has the same records or fails."""
        pinned = copy.copy(self)
        pinned._pins = []
        for index in range(len(self._ends)):
            start, compacted = self._oldest(index)
            pinned._pins.append(_Pin(start, self._count(index) if compacted else None))
        return pinned

    def read(self, fields: list[str], ranges: Ranges, options: dict[str, Any]) -> Generator[Batch]:
        """Yields at least the records within the ranges. options are further members of each scan request."""
        if options.get("amendments") == "apply":  # the same ones, whatever the range and however late the request
            options = {**options, "amendments_to": [span.end for span in self._ends]}
        for index in range(len(self._ends)):
            if ranges.is_empty or (self._is_set and index not in ranges.of(PARTITION)):
                continue
            self._check_pin(index)
            scan = self._scan(index, fields, ranges, options.get("where"))
            bounds = scan.filters.get("where")
            scan.filters |= options
            if bounds and "where" in options:
                scan.filters["where"] = f"({options['where']}) && {bounds}"
            yield from self._batches(index, scan, fields)
            self._check_pin(index)

    def _scan(self, index: int, fields: list[str], ranges: Ranges, where: str | None) -> Scan:
        part, end = self._parts[index], self._ends[index]
        if self._pins:
            start, compacted = self._pins[index].start, self._pins[index].records is not None
        else:
            start, compacted = self._oldest(index)
        seq = part.schema.columns[0]
        seqs = ranges.of(seq)
        if start:
            if seqs != seq.limits:
                where = f"({where}) && seq >= {seqs.start}" if where else f"seq >= {seqs.start}"
            start = min(start, self._dropped_in_range(index, {**ranges.filters(), "where": where}))
        stop = min(end.end, seqs.stop)
        first = min(max(start, seqs.start), stop)
        # A pass may replace a record by one after the end. Unless the horizon marks a fixed range, the server then
        # extends the scan to that one, so that the key does not go missing.
        extends = compacted and not self._pins and stop == end.end
        horizon = 0
        if extends:
            horizon = end.end  # the scan continues no earlier read, so it need not see earlier tombstones
        elif compacted:
            horizon = ANY
        return Scan(
            part,
            follow=False,
            filters=ranges.filters(),
            cursor=(end._replace(next=first, end=stop, horizon=horizon),),
            columns=fields,
            with_dictionary=extends,
            dictionary=self.dictionary,
            on_note=self._on_note,
        )

    def _batches(self, index: int, scan: Scan, fields: list[str]) -> Generator[Batch]:
        pages, records, wanted = [], 0, 1  # the first batches are small, in case the reader needs no more
        with self._nodes.borrow() as session, contextlib.closing(scan.steps(session)) as steps:
            for step in steps:
                if not isinstance(step, Step):
                    continue
                if isinstance(step.problem, (GapError, IncompleteError)) and self._partial:
                    scan.note(Note(str(step.problem), "result", "warning"))
                elif step.problem:
                    raise step.problem
                if step.arrow:
                    pages.append(step.arrow)
                elif step.rows:
                    pages.append(stored_table(scan.target, [step]).select(fields))
                else:
                    continue
                records += pages[-1].num_rows
                if records >= wanted:
                    yield Batch(index, pyarrow.concat_tables(pages), scan.dictionary)
                    pages, records, wanted = [], 0, min(2 * records, _BATCH_RECORDS)
        if pages:
            yield Batch(index, pyarrow.concat_tables(pages), scan.dictionary)

    def _check_pin(self, index: int) -> None:
        """Finds the changes that a scan does not report. It reports the records that retention has dropped."""
        if not self._pins:
            return
        part, end, pin = self._parts[index], self._ends[index], self._pins[index]
        self._resolve(Scan(part, follow=False, cursor=(end,)))  # fails if a number below the end was reused
        if pin.records is not None and self._count(index) != pin.records:  # a pass only ever removes records
            text = f"{part.name}: compaction has removed records of the snapshot: take a new one"
            raise CompactedError(Code.DROPPED, text, a=pin.start, b=end.end, kinds=("compacted",))

    def _oldest(self, index: int) -> tuple[int, bool]:
        """Returns where a partition starts now, and whether it is compacted by key."""
        (span,) = self._resolve(Scan(self._parts[index], follow=False, end=0))
        return span.next, span.horizon == ANY

    def _dropped_in_range(self, index: int, filters: dict[str, Any]) -> int:
        """Returns the first dropped record that a range reaches, or ANY. A scan from there reports the gap."""
        if all(value is None for value in filters.values()):
            return ANY
        filters = {name: value for name, value in filters.items() if value is not None}
        oldest, _ = self._oldest(index)
        probe = Scan(self._parts[index], follow=False, end=0, filters=filters, on_note=lambda _: None)
        (span,) = self._resolve(probe)
        return span.next if span.next < oldest else ANY

    def _count(self, index: int) -> int:
        part, end = self._parts[index], self._ends[index].end
        if not end:
            return 0
        query = {"name": "query", "args": {"select": "count()", "to": str(end), "amendments": "ignore"}}
        call = part.call("query", self._nodes.max_staleness, query=query)
        return int(self._nodes.run(lambda c, _: _query.run(c, call, part.schema, True)).rows[0][0])

    def _resolve(self, scan: Scan) -> tuple[Span, ...]:
        """Runs a scan that has no records, and returns its cursor."""
        with self._nodes.borrow() as session, contextlib.closing(scan.steps(session)) as steps:
            for step in steps:
                if isinstance(step, Step) and step.problem:
                    raise step.problem
        if not scan.cursor:
            raise ProtocolError(f"{scan.target.name}: a scan ended without a cursor")
        return scan.cursor
