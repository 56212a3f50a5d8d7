"""Named positions that the server stores."""

import struct
import threading
from collections.abc import Callable, Mapping, Sequence
from enum import IntEnum
from typing import Any

from ._connection import Connection
from ._cursor import Cursor, Span
from ._errors import GapError, ServerError
from ._params import fill
from ._producer import check_sequence
from ._reader import Reader
from ._scan import Scan, find_rewind
from ._session import Nodes
from ._target import Target, shared_handle
from ._tombstones import TombstoneGuard
from ._values import stored_nulls
from ._wire import ANY, Code, Type


class _Action(IntEnum):
    POSITION = 0
    COMMIT = 1
    RESET = 2
    HOLD = 3
    REMOVE = 4


class Consumer:
    """A durable position in one stream or partition. Create it with Stream.consumer. It is thread safe.

    It does not lock the name: run one reader per consumer.
    """

    def __init__(self, nodes: Nodes, target: Target, name: str) -> None:
        self.name = name
        self._nodes, self._target = nodes, target
        self._lock = threading.Lock()
        self._moves = ANY  # how often the position had been reset, by the last response
        self._absent = False  # the last response said that there is no such consumer
        self._position = self._lineage = 0  # by the last response
        self._scan: Scan | None = None  # of the newest tail, until a reset
        self._checked: Connection | None = None  # on which the stream still had the records of that tail

    def position(self) -> int:
        """Returns the sequence number of the first record that has not been committed."""
        return self._do(_Action.POSITION, 0).next

    def tail(
        self,
        *,
        where: str | None = None,
        params: Sequence[object] | None = None,
        raw: bool = False,
        nulls: Mapping[str, Any] | None = None,
        on_gap: Callable[[GapError], object] | None = None,
        idle_timeout: float | None = None,
    ) -> Reader:
        """Follows the stream from the position, or for a new consumer from the oldest record. It commits no record.

        On a compacted stream it raises CompactedError if the consumer may have missed a deletion, also of a record
        that it has not committed. Discard its state, and call reset(0).
        """
        span = self._do(_Action.POSITION, 0)
        scan = Scan(self._target, follow=True, cursor=() if self._absent else (span,), with_dictionary=not raw)
        where = fill(where, params)
        if where is not None:
            scan.filters["where"] = where
        guard = TombstoneGuard(self._nodes, self._target, span.horizon, self._store_horizon)

        def before_step(before: Cursor, after: Cursor) -> None:
            # After a restore, the commit of a lost record would pass over the one that has its number now.
            if after[0].next < before[0].next and self.position() > after[0].next:
                self._do(_Action.RESET, after[0].next)
            guard.before_step(before, after)

        scan.before_step, scan.consumer = before_step, self.name
        self._scan = scan
        return Reader(self._nodes, scan, stored_nulls(self._target.schema, nulls, raw), on_gap, idle_timeout)

    def commit(self, next_seq: int) -> None:
        """Records that everything below next_seq is processed. It creates the consumer and only moves forward.

        It leaves out the records of its tail that a restore has lost, because other records get their numbers.
        """
        lineage = self._lineage
        stored = self._do(_Action.COMMIT, next_seq)
        if stored.lineage != lineage:  # a restore under a running server keeps the connection
            self._checked = None
            surviving = self._nodes.run(lambda c, deadline: self._surviving(c, stored.next, deadline))
            if surviving < stored.next:
                self._do(_Action.RESET, surviving)

    def reset(self, next_seq: int) -> None:
        """Sets the position, also backward."""
        self._do(_Action.RESET, next_seq)
        self._scan = None

    def hold(self, records: int) -> None:
        """Makes retention keep up to this many uncommitted records. 0 ends the hold. It needs the admin role."""
        self._do(_Action.HOLD, records)

    def remove(self) -> None:
        """Deletes the consumer."""
        self._do(_Action.REMOVE, 0)

    def _store_horizon(self, first: int, horizon: int) -> None:
        """Commits the position again, with a horizon. first is the position of a new consumer."""
        try:
            self._do(_Action.COMMIT, max(self._position, first), horizon)
        except ServerError as e:
            if e.code not in (Code.RANGE, Code.READ_ONLY):  # another commit is ahead, or there will be none
                raise

    def _surviving(self, c: Connection, next_seq: int, deadline: float) -> int:
        """Lowers a commit to where a restore has cut the tail's records. It asks once on each connection."""
        cursor = self._scan.cursor if self._scan else ()
        if c is self._checked or not cursor or next_seq > cursor[0].next:
            return next_seq
        cut = find_rewind(c, self._target, cursor, deadline)
        if cut is None:
            self._checked = c
            return next_seq
        return min(next_seq, cut)

    def _do(self, action: _Action, value: int, horizon: int = 0) -> Span:
        check_sequence(f"the argument of {action.name.lower()}", value)

        def attempt(c: Connection, deadline: float) -> bytes:
            flags, optional = 3, struct.pack("<QQ", self._moves, horizon)  # both are present
            argument = self._surviving(c, value, deadline) if action == _Action.COMMIT else value
            head = struct.pack("<IHHQ", shared_handle(c, self._target, deadline), action, flags, argument)
            return c.ask(Type.COMMIT, head + optional + self.name.encode(), Type.END, deadline)

        with self._lock:
            body = self._nodes.run(attempt)
            position, published, lineage, self._moves, horizon = struct.unpack_from("<QQ8xQQQ", body)
            self._absent = self._moves == ANY and position == 0
            self._position, self._lineage = position, lineage
        return Span(self._target.id, lineage, position, published, horizon)
