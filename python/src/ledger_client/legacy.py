"""The interface of examples/python/ledger.py. New programs should use ledger_client.connect."""

import contextlib
import os
import struct
import sys
from collections.abc import Iterator, Sequence
from typing import Any

from ._address import Address
from ._credentials import token_of
from ._errors import (
    ConnectionLostError,
    GapError,
    LedgerError,
    NotLeaderError,
    OutcomeUnknownError,
    RewoundError,
    ServerError,
    from_frame,
)
from ._pipeline import PendingAppend, Pipeline
from ._scan import Scan, Step
from ._session import Nodes, Session
from ._target import open_handle, release_handle
from ._wire import ANY, Code

__all__ = ["ANY", "Lost", "Refused", "Stream", "main"]


class Refused(Exception):
    """The server's response to a request that failed. If unknown is true, a batch may have been appended."""

    def __init__(self, body: bytes) -> None:
        e = from_frame(body)
        self.code, self.a, self.b, self.unknown, self.retry = e.code, e.a, e.b, e.unknown, e.retry
        super().__init__(f"error {e.code}: {e.text}")

    def __str__(self) -> str:
        return super().__str__() + ("; unacknowledged batches may have been appended" if self.unknown else "")


class Lost(Exception):
    """The connection broke."""


@contextlib.contextmanager
def _translated() -> Iterator[None]:
    try:
        yield
    except LedgerError as error:
        e = error.cause if isinstance(error, OutcomeUnknownError) else error
        if not isinstance(e, ServerError):
            raise Lost(str(error)) from error
        head = struct.pack("<HBB4xQQ", e.code, e.unknown or e is not error, e.retry, e.a, e.b)
        raise Refused(head + e.text.encode()) from None


class _Pipeline(Pipeline):
    """Continues with the later batches after a refusal, and leaves it to flush to report that."""

    unreported: ServerError | None = None
    _last_refusal: ServerError | None = None

    def try_claim(self) -> None:
        with contextlib.suppress(NotLeaderError):  # a follower can still be read
            self._attach(float("inf"))

    def _retries(self, error: LedgerError) -> bool:
        if not isinstance(error, ServerError):
            return isinstance(error, ConnectionLostError)
        if error is self._last_refusal:
            return error.unknown or error.code in (Code.ABORTED, Code.SHUTDOWN, Code.CLOSED)
        return error.retry and not (isinstance(error, NotLeaderError) and error.text)

    def _recover(self, error: ServerError) -> None:
        self._last_refusal = error
        if self._in_doubt() or self._retries(error):
            raise error
        self.unreported = self.unreported or error
        self._pop(error)
        for batch in self.queue:
            batch.number -= 1


class _Batch(PendingAppend):
    box: list[int]

    def _settle(self, outcome: range | LedgerError) -> None:
        super()._settle(outcome)
        if isinstance(outcome, range):
            self.box.append(outcome.start)


class Stream:
    """A stream on one server, for one thread. Values are the stored integers. It reconnects without limit."""

    def __init__(
        self, host: str, port: int, token: str, name: str, producer: bytes | None = None, schema: str | None = None
    ) -> None:
        """producer is 16 bytes that a program keeps across restarts; newest is then the number of its last batch.

        schema is the time unit and the fields that the program expects. Any others are a ValueError.
        """
        self.where, self.token, self.name, self.schema = (host, port), token, name, schema
        self._session = Session(Nodes([Address(host, port)], token_of(token)))
        self._named = bool(producer)
        try:
            with _translated():
                c = self._session.connection()
                opened = open_handle(c, name, float("inf"))
                release_handle(c, opened.handle)
                self._target = opened.target
                self._target.check_schema(schema)
                if ids := [f for f in self._target.schema.fields if f.is_id]:
                    raise ValueError(f"{name} has {ids[0]}, and legacy has only integers: use ledger_client.connect")
                self._pipeline = _Pipeline(self._session, self._target, producer)
                if producer:
                    self._pipeline.try_claim()
        except BaseException:
            self.close()
            raise
        self.producer, self.instance = self._pipeline.producer, self._pipeline.instance
        self.durability, self.batch = opened.durability, self._target.batch_max
        self.names, self.record = list(self._target.schema.names), self._target.schema.record

    def __enter__(self) -> "Stream":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def newest(self) -> int:
        """The number of the producer's last batch."""
        if self._named:
            with _translated():
                self._pipeline.claim()
        return self._pipeline.newest

    def close(self) -> None:
        self._session.disconnect()

    def connect(self) -> None:
        """Replaces the connection."""
        self.close()
        with _translated():
            self._session.connection()

    def append(self, records: Sequence[Sequence[int]]) -> int:
        """Appends tuples of ts and the fields atomically, and returns the first sequence number."""
        box = self.submit(records)
        try:
            self.flush()
        except Refused as e:  # it may concern an earlier submit, while this batch was appended
            e.unknown = e.unknown or bool(box)
            raise
        return box[0]

    def submit(self, records: Sequence[Sequence[int]]) -> list[int]:
        """Is append without the wait. After flush, the returned list has the first sequence number."""
        batch = _Batch(self._pipeline, records, None)
        batch.box = []
        with _translated():
            self._pipeline.enqueue(batch)
        return batch.box

    def flush(self) -> None:
        """Waits for all submitted batches. It raises Refused for the first refused one; the others are appended."""
        with _translated():
            self._pipeline.flush()
            refusal, self._pipeline.unreported = self._pipeline.unreported, None
            if refusal:
                raise refusal

    def read(self, start: int = 0, end: int = ANY) -> Iterator[tuple[int, ...]]:
        """Yields the records in [start, end) as tuples of seq, ts and the fields. Dropped records are skipped.

        On a compacted stream, it raises Refused if there is no end and tombstones from start on have expired.
        """
        return self._records(False, start, end)

    def tail(self, start: int = 0) -> Iterator[tuple[int, ...]]:
        """Is like read, but then waits for new records."""
        return self._records(True, start, ANY)

    def _records(self, follow: bool, start: int, end: int) -> Iterator[tuple[int, ...]]:
        if not self._pipeline.failure:
            self.flush()
        scan = Scan(self._target, follow, start, end, by_handle=True)
        with _translated(), contextlib.closing(scan.steps(self._session)) as steps:
            if start > end:
                raise ServerError(Code.RANGE, f"start {start} is greater than end {end}")
            for step in steps:
                if not isinstance(step, Step):
                    continue
                if step.problem and not isinstance(step.problem, (GapError, RewoundError)):
                    raise step.problem
                yield from self.record.iter_unpack(step.rows)


def main(address: str, name: str, verb: str, *numbers: Any) -> None:
    host, port = address.rsplit(":", 1)
    with Stream(host, int(port), os.environ.get("LEDGER_TOKEN", ""), name) as s:
        if verb == "append":
            for line in sys.stdin:
                s.submit([[int(v) for v in line.split(",")]])
            s.flush()
            return
        print(",".join(s.names), flush=True)
        for record in s.tail(*map(int, numbers)) if verb == "tail" else s.read(*map(int, numbers)):
            print(",".join(map(str, record)), flush=verb == "tail")
