"""Reads and tails that continue across reconnects, as a series of encoded steps."""

import contextlib
import json
import struct
import time
from collections.abc import Callable, Generator
from dataclasses import dataclass, field
from enum import Enum
from typing import Any, NamedTuple

lazy import pyarrow

from . import _call, _dictionary, _notes
from ._call import Item
from ._connection import Connection
from ._cursor import Cursor, Span, cursor_from_json, cursor_to_json, with_sessions
from ._dictionary import Dictionary
from ._errors import CompactedError, LedgerError, RewoundError, ServerError, code_of, from_failure
from ._join import WITH_HORIZONS
from ._schema import Schema
from ._session import Retry, Session
from ._target import Target, describe
from ._wire import ANY, Code

_PROBE_SECONDS = 2.0  # an idle tail asks this often whether its node is still in contact with the quorum


class Step(NamedTuple):
    """Records, a problem after which the scan continues, or only a new cursor."""

    cursor: Cursor  # after this step
    rows: bytes | memoryview = b""
    partitions: tuple[int, ...] = ()  # of each record, for a set
    problem: ServerError | None = None
    arrow: Any = None  # a table of stored values, in place of rows

    def length(self, schema: Schema) -> int:
        """Returns the number of records."""
        return len(self.rows) // schema.record.size if self.arrow is None else len(self.arrow)

    def seq(self, index: int, schema: Schema) -> int:
        """Returns the sequence number of a record."""
        if self.arrow is not None:
            return int(self.arrow["seq"][index].as_py())
        return int(schema.record.unpack_from(self.rows, index * schema.record.size)[0])

    def without_first(self, count: int, schema: Schema) -> Step:
        if self.arrow is not None:
            return self._replace(arrow=self.arrow.slice(count))
        return self._replace(rows=self.rows[count * schema.record.size :], partitions=self.partitions[count:])


class Pause(Enum):
    """Returns control to the caller while no step is available."""

    IDLE = 1
    RECONNECTING = 2


Steps = Generator[Step | Pause]


@dataclass
class Scan:
    target: Target
    follow: bool
    start: int | None = None
    end: int | None = None
    last: int | None = None
    filters: dict[str, Any] = field(default_factory=dict)  # other options, for the rest of the scan
    cursor: Cursor = ()
    columns: list[str] | None = None  # asks for these as Arrow
    with_dictionary: bool = False
    dictionary: Dictionary = field(default_factory=Dictionary)  # covers all steps so far
    before_step: Callable[[Cursor, Cursor], None] | None = None  # gets the cursors before and after each step
    on_note: Callable[[_notes.Note], None] | None = None  # in place of a warning
    consumer: str = ""  # whose position the scan began at
    linearizable: bool = False  # whatever the client's max_staleness

    def steps(self, session: Session) -> Steps:
        retry = Retry(session)
        while True:
            try:
                c = session.connection()
                with contextlib.closing(self._attempt(c, session, retry)) as steps:
                    for step in steps:
                        suspended = time.monotonic()
                        yield step
                        retry.deadline += time.monotonic() - suspended  # the caller's time does not count
                return
            except LedgerError as e:
                lagging = code_of(e) == Code.RANGE and self.cursor and len(session.nodes.addresses) > 1
                if not lagging and not session.is_transient(e):
                    raise
                retry.pause(e)
            yield Pause.RECONNECTING

    def _attempt(self, c: Connection, session: Session, retry: Retry) -> Steps:
        nodes = session.nodes
        # A node that is cut off keeps its connections, and would look like a stream without new records.
        probes = self.follow and nodes.cluster_id and (len(nodes.addresses) > 1 or nodes.max_staleness is not None)
        quiet_since, first = time.monotonic(), True
        covered: Cursor = ()  # that the node had sent when it was asked for the dictionary
        with contextlib.closing(self._ask(c, 0 if self.linearizable else nodes.max_staleness)) as steps:
            for step in steps:
                if isinstance(step, Pause):
                    awaits_records = any(span.next < span.end < ANY for span in self.cursor)
                    if not first and not probes and not awaits_records:  # silence is all that a quiet stream has
                        retry.progress()
                    elif probes and time.monotonic() - quiet_since >= _PROBE_SECONDS:
                        self._probe(c, max(nodes.max_staleness or 0, _PROBE_SECONDS))
                        retry.progress()
                        quiet_since = time.monotonic()
                    yield step
                    continue
                has_new_records = (step.rows or step.arrow) and (self.follow or not _within(step.cursor, covered))
                if self.with_dictionary and (has_new_records or first):  # a node stores a string before its records
                    deadline = time.monotonic() + nodes.timeout
                    self.dictionary = _dictionary.fetch(nodes, c, self.target, self.dictionary, None, deadline)
                    covered = step.cursor
                if step.problem:  # such as a rewind, after which the same numbers have other records
                    covered = ()
                if self.before_step and self.cursor:
                    self.before_step(self.cursor, step.cursor)
                if self.consumer and isinstance(step.problem, RewoundError):
                    step.problem.text += (
                        f"; if the program stops at this error, run: ledgerctl consumers URL/{self.target.name}"
                        f" --name {self.consumer} --position {step.problem.to}"
                    )
                advanced, self.cursor, first = step.cursor != self.cursor, step.cursor, False
                if advanced:
                    retry.progress()
                    quiet_since = time.monotonic()
                self._keep_rest(step)
                yield step
                if self.filters.get("limit") == 0:  # which a server would take for no limit
                    return

    def _keep_rest(self, step: Step) -> None:
        """Leaves the options with which another connection continues after a step."""
        if "limit" in self.filters:
            self.filters["limit"] -= step.length(self.target.schema)
        if "reverse" in self.filters and self.filters.get("amendments") == "apply":  # the cursor's ends will move
            self.filters.setdefault("amendments_to", [span.end for span in step.cursor])

    def note(self, note: _notes.Note) -> None:
        if self.on_note:
            self.on_note(note)
        else:
            note.give(self.target.name)

    def _probe(self, c: Connection, max_staleness: float) -> None:
        describe(c, self.target.name, self.target, max_staleness, time.monotonic() + 5 * _PROBE_SECONDS)

    def _ask(self, c: Connection, max_staleness: float | None) -> Steps:
        request = {**self.filters, "follow": self.follow}
        if self.cursor and self.cursor[0].lineage == ANY:  # a saved cursor may lack it
            open_ended = self.follow or self.end == ANY  # only then does the server check for expired tombstones
            request |= {"from": self.cursor[0].next, "to": None if open_ended else self.cursor[0].end}
        elif self.cursor:
            request["resume"] = cursor_to_json(self.cursor)
        else:
            request |= {"from": self.start, "to": self.end, "last": self.last}
        sessions: tuple[int, ...] = ()
        call = self.target.call("scan", max_staleness, scan=request)
        if self.columns:
            call["arrow"] = {"columns": self.columns}
        arrow = None  # held until its cursor arrives, because a retry would repeat it
        with contextlib.closing(_call.items(c, call)) as items:
            for kind, content in items:
                if kind == Item.IDLE:
                    yield Pause.IDLE
                elif kind == Item.SESSIONS:
                    sessions = struct.unpack_from(f"<{len(content) // 8}Q", content)
                elif kind == Item.EVENT:
                    self.note(_notes.Note.of(json.loads(content), "scan"))
                elif kind == Item.ARROW:
                    arrow = pyarrow.ipc.open_stream(content).read_all()
                elif kind == Item.STEP:
                    step = _decode_step(content)
                    yield step._replace(cursor=with_sessions(step.cursor, sessions), arrow=arrow)
                    arrow = None
                elif kind == Item.PROBLEM:
                    problem = json.loads(content)
                    cursor = cursor_from_json(problem["cursor"])
                    yield Step(cursor, problem=from_failure(problem["failure"]), arrow=arrow)
                    arrow = None


def _within(cursor: Cursor, earlier: Cursor) -> bool:
    """Reports whether all records up to the ends of a cursor existed when the node sent an earlier one."""
    return len(cursor) == len(earlier) and all(
        now.end <= then.end and (now.lineage, now.session) == (then.lineage, then.session)
        for now, then in zip(cursor, earlier, strict=True)
    )


def find_rewind(c: Connection, target: Target, cursor: Cursor, deadline: float) -> int | None:
    """Returns the first sequence number that was reused, if that is before the cursor of a plain stream."""
    if cursor[0].lineage == ANY:
        return None
    call = target.call("scan", 0, scan={"follow": True, "resume": cursor_to_json(cursor)})
    # Any other problem is left to the tail.
    with contextlib.suppress(CompactedError), contextlib.closing(_call.items(c, call)) as items:
        for kind, content in items:
            if kind == Item.STEP:
                break
            if kind == Item.PROBLEM:
                problem = from_failure(json.loads(content)["failure"])
                return problem.a if isinstance(problem, RewoundError) else None
            c.check_deadline(deadline)
    return None


def _decode_step(content: bytes) -> Step:
    spans, indexes = struct.unpack_from("<II", content)
    layout = "<16sQQQQ" if spans & WITH_HORIZONS else "<16sQQQ"
    at = 8 + struct.calcsize(layout) * (spans & ~WITH_HORIZONS)
    cursor = tuple(Span(*span) for span in struct.iter_unpack(layout, content[8:at]))
    return Step(cursor, memoryview(content)[at + 2 * indexes :], struct.unpack_from(f"<{indexes}H", content, at))
