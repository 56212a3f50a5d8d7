"""Idempotent, pipelined appends of encoded batches to one stream or partition.

docs/spec/wire.md has the rules, under "A producer's states".
"""

import os
import struct
import threading
from collections import deque
from collections.abc import Callable, Sequence
from typing import Any

from ._codes import ConfirmedCodes
from ._connection import Connection
from ._errors import (
    AbortedError,
    ConnectionLostError,
    FencedError,
    LedgerError,
    OutcomeUnknownError,
    ServerError,
    UnavailableError,
    code_of,
    from_frame,
)
from ._session import Retry, Session
from ._target import Target, open_handle
from ._wire import ANY, NEW_PRODUCER, ROWS_MAX, TAKEOVER, Code, Type

WINDOW = 256  # unacknowledged batches; if the server remembers fewer, a retry does not learn its position
_WINDOW_BYTES = 16 << 20
# The server returns these after it has looked the batch number up, so they also settle earlier attempts.
_AFTER_LOOKUP = (Code.SEQ_MISMATCH, Code.NUMBER_IN_USE, Code.WRONG_PARTITION)
# After these, the producer's batch numbers no longer match the server's.
_FINAL = (Code.FENCED, Code.CHANGED, Code.NUMBER_IN_USE, Code.NUMBER_GAP, Code.FORGOTTEN)


class PendingAppend:
    """A batch that was submitted to a Producer."""

    def __init__(self, pipeline: Pipeline, records: Sequence[Any], at: int | None) -> None:
        self.number = 0  # the producer's batch number
        self._pipeline, self._count, self._at = pipeline, len(records), at
        self._records = records
        self._rows = self._pack()
        self._numbers = pipeline.number_fields()
        self._request = 0
        self._doubts = 0  # attempts that may have appended the batch
        self._outcome: range | LedgerError | None = None

    def result(self) -> range:
        """Waits for the acknowledgement and returns the sequence numbers, or raises the batch's error."""
        try:
            self._pipeline.drive(lambda: self._outcome is not None)
        except LedgerError:
            if self._outcome is None:
                raise
        if isinstance(self._outcome, LedgerError):
            raise self._outcome
        assert self._outcome is not None
        return self._outcome

    def _is_appended(self) -> bool:
        """Holds from the acknowledgement on, even if an interrupt has cut its handling short."""
        if self._outcome is not None:
            return isinstance(self._outcome, range)
        return 0 < self.number <= self._pipeline.newest

    def _is_in_doubt(self) -> bool:
        """Reports whether the batch may have been appended, or will be by the next flush."""
        if self._outcome is not None:
            return isinstance(self._outcome, OutcomeUnknownError)
        return not self._is_appended() and self in self._pipeline.queue

    def _pack(self) -> bytes:
        pack = self._pipeline.target.schema.record.pack
        return b"".join([pack(0, *r) for r in self._records])

    def _changes(self, codes: ConfirmedCodes, c: Connection, deadline: float) -> list[tuple[int, int, int]]:
        return codes.changes(c, self._records, deadline)

    def _settle(self, outcome: range | LedgerError) -> None:
        self._outcome, self._rows, self._records = outcome, b"", ()


class Pipeline:
    """Works only within its callers' calls, which it serializes."""

    def __init__(
        self, session: Session, target: Target, producer: bytes | None = None, takeover: bool = False, new: bool = False
    ) -> None:
        self.session, self.target = session, target
        self.producer = producer or os.urandom(16)
        # The inverted ID tells the server that nobody will take the producer over.
        self.instance = os.urandom(16) if producer else bytes(b ^ 0xFF for b in self.producer)
        self.newest = 0  # the number of the last acknowledged batch
        self.failure: LedgerError | None = None  # ends the pipeline
        self.lock = threading.RLock()
        self.queue: deque[PendingAppend] = deque()
        self.on_other_codes: Callable[[], None] = lambda: None
        self.number_fields: Callable[[], str] = lambda: ""
        self._takeover, self._new = takeover, new
        # An Open that declares the producer new does not register the instance for a later takeover. A named
        # producer therefore waits until the server has refused its first batch.
        self._declare = not producer
        self._claimed = False
        self._acknowledged_in = self._lineage = 0  # of the stream at the last acknowledgement, and the last open
        self._connection: Connection | None = None  # on which _handle is valid
        self._codes = ConfirmedCodes(target)  # of that connection
        self._numbers = ""  # the fields that the handle has named
        self._handle = self._chain = 0
        self._sent = 0  # how many batches of the queue await a response on that connection
        self._queued_bytes = 0

    def claim(self) -> None:
        """Opens the producer, unless that has succeeded before."""
        self.drive(lambda: self._claimed)

    def submit(self, records: Sequence[Any], at: int | None = None) -> PendingAppend:
        batch = PendingAppend(self, records, at)
        if records:
            self.enqueue(batch)
        else:
            batch._settle(range(0))
        return batch

    def enqueue(self, batch: PendingAppend) -> None:
        """Numbers a batch, and returns when it has been sent."""
        self.session.nodes.check()
        if len(batch._rows) > ROWS_MAX:  # the server would end the connection, and so would it after each retry
            raise ValueError(f"a batch for {self.target.name} may have at most {self.target.batch_max} records")
        with self.lock:
            self._check()
            self.claim()
            batch.number = self.newest + len(self.queue) + 1
            self.queue.append(batch)
            self._queued_bytes += len(batch._rows)
            self.drive(lambda: self._sent == len(self.queue) and self._queued_bytes < _WINDOW_BYTES)

    def flush(self) -> None:
        self.session.nodes.check()
        with self.lock:
            if isinstance(self.failure, OutcomeUnknownError):
                raise self.failure
            self.drive(lambda: not self.queue)

    def close(self) -> None:
        with self.lock:
            self._give_up(LedgerError(f"the producer of {self.target.name} is closed"), final=True)
            self.session.disconnect()

    def drive(self, done: Callable[[], bool]) -> None:
        """Sends batches and handles responses until done() holds. Any failure of a batch is raised here."""
        if done():
            return
        with self.lock:
            retry = Retry(self.session)
            try:
                while not done():
                    try:
                        self._step(retry, done)
                    except LedgerError as e:
                        if not self._retries(e):
                            raise
                        retry.pause(e)
            except LedgerError as e:
                error = self._give_up(e, final=code_of(e) in _FINAL)
                raise error from error.__cause__
            except BaseException:  # an interrupt: the next call retries on a new connection
                self.session.disconnect()
                raise

    def _check(self) -> None:
        if isinstance(self.failure, OutcomeUnknownError) and isinstance(self.failure.cause, FencedError):
            raise self.failure.cause
        if self.failure:
            raise self.failure

    def _retries(self, error: LedgerError) -> bool:
        return self.session.is_transient(error) or isinstance(error, ServerError) and error.retry and self._in_doubt()

    def _in_doubt(self) -> bool:
        """Batch numbers are consecutive, so no batch can have been appended unless the first one was."""
        return bool(self.queue) and self.queue[0]._doubts > 0

    def _untouched(self) -> bool:
        """Reports whether no batch of the producer can have been appended."""
        return self.newest == 0 and not self._in_doubt()

    def _step(self, retry: Retry, done: Callable[[], bool]) -> None:
        # Responses that arrived before a connection failed are still read from it.
        c = self._connection if self._connection and self._sent else self._attach(retry.deadline)
        try:
            while self._sent < min(len(self.queue), WINDOW) and c.credit > 0:
                if not self._state_numbers(c, self.queue[self._sent]):
                    break
                self._confirm_codes(c, self.queue[self._sent], retry.deadline)
                self._send(c, self.queue[self._sent])
            if done():
                return
            frame = c.receive(self.queue[0]._request if self._sent else 0)
            if frame is None:
                c.check_deadline(retry.deadline)
                return
            if frame.type != Type.ERROR:
                self._acknowledge(c, c.body_of(frame, Type.APPENDED))
                retry.progress()
                return
        except BaseException:
            self._connection, self._sent = None, 0
            raise
        error = from_frame(frame.body)
        self._refused(c, error, retry.deadline)
        self._recover(error)
        retry.progress()

    def _attach(self, deadline: float) -> Connection:
        c = self.session.connection()
        if c is self._connection:
            return c
        target, producer = self.target, self.producer + self.instance
        flags = TAKEOVER if self._takeover and not self._claimed else 0
        if self._declare and self._untouched():
            flags |= NEW_PRODUCER
        opened = open_handle(c, target.name, deadline, of=target, producer=producer, flags=flags)
        if not self._claimed:
            self.newest, self._acknowledged_in = opened.newest_batch, opened.lineage
        elif opened.newest_batch > self.newest + sum(b._doubts > 0 for b in self.queue):
            raise FencedError(Code.FENCED, f"another instance has appended to {target.name} with this producer ID")
        self._connection, self._handle, self._claimed = c, opened.handle, True
        self._lineage = opened.lineage
        self._codes = ConfirmedCodes(target)
        self._numbers = ""
        return c

    def _state_numbers(self, c: Connection, batch: PendingAppend) -> bool:
        """Reports whether the server knows the batch's fields for numbers. A change waits for the earlier batches."""
        if batch._numbers != self._numbers and not self._sent:
            c.send(Type.NUMBERS, 0, struct.pack("<I", self._handle) + batch._numbers.encode())
            self._numbers = batch._numbers
        return batch._numbers == self._numbers

    def _confirm_codes(self, c: Connection, batch: PendingAppend, deadline: float) -> None:
        """Encodes a batch again if its codes have changed, unless an earlier attempt may have appended it."""
        changes = batch._changes(self._codes, c, deadline)
        if not changes:
            return
        self.on_other_codes()
        if batch._doubts:
            raise LedgerError(f"{self.target.name} went back, as after a restore, and its dictionary codes changed")
        for row, at, code in changes:
            batch._records[row][at] = code
        batch._rows = batch._pack()

    def _send(self, c: Connection, batch: PendingAppend) -> None:
        at = ANY if batch._at is None else batch._at
        body = struct.pack("<IQQII8x", self._handle, batch.number, at, batch._count, self._chain) + batch._rows
        batch._doubts += 1
        c.credit -= len(body) + 4
        batch._request = c.start(Type.APPEND, body)
        self._sent += 1

    def _acknowledge(self, c: Connection, body: bytes) -> None:
        batch = self.queue[0]
        (first,) = struct.unpack_from("<Q", body)
        c.finish(batch._request)
        self.newest, self._acknowledged_in = batch.number, self._lineage
        self._sent -= 1
        self._pop(range(first, first + batch._count))

    def _pop(self, outcome: range | LedgerError) -> None:
        batch = self.queue.popleft()
        self._queued_bytes -= len(batch._rows)
        batch._settle(outcome)

    def _refused(self, c: Connection, error: ServerError, deadline: float) -> None:
        """Collects the responses to the rest of the broken chain."""
        first, *rest = list(self.queue)[: self._sent]
        self._sent = 0
        self._chain += 1
        c.finish(first._request)
        if error.code in _AFTER_LOOKUP and not error.unknown:
            first._doubts = 0
        elif not error.unknown and error.code != Code.OLD_DUPLICATE:
            first._doubts -= 1
        for batch in rest:
            try:
                c.expect(batch._request, Type.APPENDED, deadline)
            except ServerError as e:
                if not e.unknown and c.alive():  # otherwise the error may be that of the connection
                    batch._doubts -= 1
            except ConnectionLostError:
                pass
            c.finish(batch._request)

    def _recover(self, error: ServerError) -> None:
        """Raises the first batch's error, unless the pipeline can continue after it."""
        if error.code == Code.OLD_DUPLICATE and self.queue[0]._doubts > 1:  # an earlier attempt appended it
            self.newest = self.queue[0].number
            self._pop(OutcomeUnknownError(self.target.name, error))
        elif error.code == Code.FORGOTTEN and self._new and not self._declare and self._untouched():
            self._declare, self._connection = True, None
        elif self._lost_batches(error):
            text = f"{self.target.name} went back, as after a restore, and has lost acknowledged batches: {error.text}"
            text += "; open the producer again, and send what the stream lacks"
            raise type(error)(error.code, text, a=error.a, b=error.b)
        else:
            raise error

    def _lost_batches(self, error: ServerError) -> bool:
        """A stream that has lost all batches does not know the producer. In the same lineage it has forgotten it."""
        lost_all = error.code == Code.FORGOTTEN and self._lineage != self._acknowledged_in
        return (lost_all or error.code == Code.NUMBER_GAP) and error.b < self.newest

    def _give_up(self, cause: LedgerError, final: bool) -> LedgerError:
        """Fails the queued batches, so that none takes the number of a refused one. Returns the error to raise."""
        error = cause
        if self._in_doubt():
            error = OutcomeUnknownError(self.target.name, cause)
            if isinstance(cause, UnavailableError) or isinstance(cause, ServerError) and cause.retry:
                self.session.disconnect()
                return error  # the batches stay queued, and the next call retries them
            final = True
        if self.queue:
            self._pop(error)
        while self.queue:
            if final and self._in_doubt():
                self._pop(OutcomeUnknownError(self.target.name, cause))
            else:
                self._pop(AbortedError(f"{self.target.name}: not appended, because an earlier batch failed: {cause}"))
        self._sent = 0
        if final:
            self.failure = self.failure or error
            self.session.disconnect()
        return error
