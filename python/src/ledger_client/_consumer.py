"""Named positions that the server stores."""

import struct
import threading
from collections.abc import Callable, Mapping
from enum import IntEnum
from typing import TYPE_CHECKING, Any

from ._connection import Connection
from ._cursor import Span, format_cursor
from ._errors import GapError
from ._producer import check_sequence
from ._reader import Reader
from ._session import Nodes
from ._target import Target, shared_handle
from ._wire import ANY, HAS_MOVES, Type

if TYPE_CHECKING:
    from ._stream import Stream


class _Action(IntEnum):
    POSITION = 0
    COMMIT = 1
    RESET = 2
    HOLD = 3
    REMOVE = 4


class Consumer:
    """A durable position in one stream or partition. Create it with Stream.consumer. It is thread safe."""

    def __init__(self, stream: "Stream", nodes: Nodes, target: Target, name: str) -> None:
        self.name = name
        self._stream, self._nodes, self._target = stream, nodes, target
        self._lock = threading.Lock()
        self._moves = ANY  # how often the position had been reset, by the last response
        self._absent = False  # the last response said that there is no such consumer

    def position(self) -> int:
        """Returns the sequence number of the first record that has not been committed."""
        return self._do(_Action.POSITION, 0).next

    def tail(
        self,
        *,
        where: str | None = None,
        raw: bool = False,
        nulls: Mapping[str, Any] | None = None,
        on_gap: Callable[[GapError], object] | None = None,
        idle_timeout: float | None = None,
    ) -> Reader:
        """Follows the stream from the position, or for a new consumer from the oldest record. It commits nothing."""
        span = self._do(_Action.POSITION, 0)
        resume = None if self._absent else format_cursor((span,))
        return self._stream.tail(
            resume=resume, where=where, raw=raw, nulls=nulls, on_gap=on_gap, idle_timeout=idle_timeout
        )

    def commit(self, next_seq: int) -> None:
        """Records that everything below next_seq is processed. It creates the consumer and only moves forward."""
        self._do(_Action.COMMIT, next_seq)

    def reset(self, next_seq: int) -> None:
        """Sets the position, also backward."""
        self._do(_Action.RESET, next_seq)

    def hold(self, records: int) -> None:
        """Makes retention keep up to this many uncommitted records. 0 ends the hold. It needs the admin role."""
        self._do(_Action.HOLD, records)

    def remove(self) -> None:
        """Deletes the consumer."""
        self._do(_Action.REMOVE, 0)

    def _do(self, action: _Action, value: int) -> Span:
        check_sequence(f"the argument of {action.name.lower()}", value)

        def attempt(c: Connection, deadline: float) -> bytes:
            moves = struct.pack("<Q", self._moves) if c.flags & HAS_MOVES else b""
            head = struct.pack("<IHHQ", shared_handle(c, self._target, deadline), action, bool(moves), value)
            return c.ask(Type.COMMIT, head + moves + self.name.encode(), Type.END, deadline)

        with self._lock:
            body = self._nodes.run(attempt)
            position, published, lineage = struct.unpack_from("<QQ8xQ", body)
            if len(body) >= 40:
                (self._moves,) = struct.unpack_from("<Q", body, 32)
                self._absent = self._moves == ANY and position == 0
        return Span(self._target.id, lineage, position, published)
